"""Slots that go to a fourth master and come back, by the client of midships-hook and by the products' own clients."""

from __future__ import annotations

import json
import multiprocessing
import os
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from .delay import delayed
from .measure import CACHE, ROOT, Failed, built, given_inside, measure_apart

sys.path.insert(0, str(ROOT / "ci/testbed-parts"))

import images  # noqa: E402 (the parts of the test bed are in another directory)

# Where servers keep their files. Each writes down who has which slots at every change, so that a disk, which every cluster of the chart has,
# costs most to who changes one slot at a time; in memory the programs alone are compared.
PLACES = {"on a disk": CACHE, "in memory": Path("/dev/shm")}
# Milliseconds that are added to a round trip, as within one zone. It costs most to who waits for each answer.
DELAY = 0.3
SERVERS, NEWEST = "redis:7.0", "redis:8.0"
ATOMIC = "valkey:9.1"  # its servers move slots by themselves
IMPORTING = "redis:8.8"  # has CLUSTER MIGRATION, which its redis-cli does not use
MASTERS = 4
SLOTS = 16_384
FIRST_PORT = 7_000
MOST_RUNS = 3  # each program moves for up to a minute
ATOMIC_RUNS = 9  # a move takes about a second, and one run says little
PATIENCE_SECONDS = 60
QUIET_SECONDS = 10  # of the load while nothing moves


@dataclass(frozen=True)
class Data:
    """Values that are moved, and the paced load beside them."""

    size: int  # bytes of a value
    megabytes: int
    rate: int  # writes a second, which leave processor time on two cores


DATA = [Data(100, 40, 5_000), Data(16_384, 200, 500)]


@dataclass(frozen=True)
class Program:
    """One way of moving slots."""

    title: str
    out: list[object]  # to four masters
    back: list[object]  # to three


def cli(root: Path, *words: object, check: bool = True) -> str:
    """What the client of an image says."""
    command = ["chroot", str(root), "/usr/local/bin/redis-cli", *map(str, words)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if check and done.returncode != 0:
        raise Failed(f"`redis-cli {' '.join(map(str, words))}` ended with {done.returncode}: {(done.stdout + done.stderr)[-800:]}")
    return done.stdout


def ask(root: Path, number: int, *words: object) -> str:
    """What a server answers."""
    return cli(root, "-p", FIRST_PORT + number, *words)


def await_all(what: str, condition: object) -> None:
    """Waits for a condition of all servers."""
    end = time.monotonic() + PATIENCE_SECONDS
    while not all(condition(number) for number in range(MASTERS)):
        if time.monotonic() > end:
            raise Failed(f"after {PATIENCE_SECONDS} s still not: {what}")
        time.sleep(0.05)


@contextmanager
def cluster(root: Path) -> Iterator[list[str]]:
    """Four masters, of which the first three have the slots; their addresses."""
    processes = []
    try:
        for number in range(MASTERS):
            port = FIRST_PORT + number
            (root / f"data/{port}").mkdir(parents=True, exist_ok=True)
            options = ["--port", port, "--dir", f"/data/{port}", "--cluster-enabled", "yes", "--save", "", "--appendonly", "yes"]
            # Else a master without slots would become a replica.
            options += ["--cluster-allow-replica-migration", "no"]
            command = ["chroot", root, "/usr/local/bin/redis-server", *options]
            # Redis 7.2 and later do not start with a locale that the image lacks.
            environment = {**os.environ, "LC_ALL": "C"}
            processes.append(subprocess.Popen([str(word) for word in command], stdout=subprocess.DEVNULL, env=environment))
        await_all("the servers answer", lambda number: "PONG" in cli(root, "-p", FIRST_PORT + number, "PING", check=False))
        for number in range(3):
            ask(root, number, "CLUSTER", "ADDSLOTSRANGE", number * SLOTS // 3, (number + 1) * SLOTS // 3 - 1)
        for number in range(MASTERS):
            ask(root, number, "CLUSTER", "SET-CONFIG-EPOCH", number + 1)
            ask(root, 0, "CLUSTER", "MEET", "127.0.0.1", FIRST_PORT + number)
        await_all("they know each other", lambda number: f"cluster_known_nodes:{MASTERS}" in ask(root, number, "CLUSTER", "INFO"))
        await_all("the cluster serves", lambda number: "cluster_state:ok" in ask(root, number, "CLUSTER", "INFO"))
        yield [f"127.0.0.1:{FIRST_PORT + number}" for number in range(MASTERS)]
    finally:
        for process in processes:
            process.kill()
            process.wait()
        shutil.rmtree(root / "data")  # else the next cluster began with this one's keys


@contextmanager
def filled(load: Path, addresses: list[str], megabytes: int, size: int) -> Iterator[None]:
    """Writes so many megabytes of values of a size, which must all be there at the end."""
    words = ["--mode", "cluster", "--servers", ",".join(addresses), "--megabytes", str(megabytes), "--sizes", str(size)]
    subprocess.run([load, "fill", *words], check=True, stdout=subprocess.DEVNULL)
    yield
    subprocess.run([load, "verify", *words], check=True, stdout=subprocess.DEVNULL)


def spin(core: int) -> None:
    """Takes what nobody else wants of a core."""
    os.sched_setaffinity(0, {core})
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    while True:
        pass


@contextmanager
def awake() -> Iterator[None]:
    """Keeps all cores from sleeping. A virtual one may take longer to wake than a write takes while slots move."""
    spinners = [multiprocessing.get_context("fork").Process(target=spin, args=(core,), daemon=True) for core in os.sched_getaffinity(0)]
    for spinner in spinners:
        spinner.start()
    try:
        yield
    finally:
        for spinner in spinners:
            spinner.kill()
            spinner.join()


def owned(root: Path) -> list[int]:
    """How many slots each master has, by what the first one says."""
    numbers = {}
    for line in ask(root, 0, "CLUSTER", "NODES").splitlines():
        parts = line.split()
        ends = [part.split("-") for part in parts[8:] if not part.startswith("[")]
        port = int(parts[1].split("@")[0].rpartition(":")[2])
        numbers[port - FIRST_PORT] = sum(int(end[-1]) - int(end[0]) + 1 for end in ends)
    return [numbers[number] for number in range(MASTERS)]


def moved(root: Path, command: list[object], masters: int) -> float:
    """How many seconds a command took, after which so many masters must have the slots, as evenly as redis-cli has it."""
    begun = time.monotonic()
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False)
    seconds = time.monotonic() - begun
    if done.returncode != 0:
        raise Failed(f"`{command[0]}` ended with {done.returncode}: {(done.stdout + done.stderr)[-800:]}")
    expected = [SLOTS / masters if number < masters else 0 for number in range(MASTERS)]
    found = owned(root)
    if any(abs(has - wanted) > wanted * 0.03 for has, wanted in zip(found, expected, strict=True)):
        told = f"it said: {(done.stdout + done.stderr)[-500:]}"
        raise Failed(f"after `{command[0]}` the masters have {found} slots, wanted were about {expected}; {told}")
    return seconds


def under_load(load: Path, addresses: list[str], data: Data) -> subprocess.Popen:
    """Starts the paced load, and waits until it runs."""
    # All keys are written within ten seconds, so that few come while slots move.
    words = [load, "run", "--mode", "cluster", "--servers", ",".join(addresses), "--rate", data.rate, "--keys", data.rate * 10]
    process = subprocess.Popen(
        [*map(str, words), "--value-size", str(data.size)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    )
    for line in process.stdout:
        if json.loads(line).get("acknowledged", 0) > data.rate:
            return process
    raise Failed("the load ended early")


def ended(load: subprocess.Popen) -> dict:
    """Ends the load, and returns its summary, in which nothing may be lost."""
    said, _ = load.communicate("end\n")
    summary = json.loads(said.splitlines()[-1])
    if summary["lost"] or summary["stale"]:
        raise Failed(f"acknowledged writes are missing: {summary['findings']}")
    return summary


def noticed(summary: dict) -> list[object]:
    """What the clients of a load have noticed: the p99.9 of a write, and how many failed."""
    return [f"{summary['latency']['p999']:.3g} ms", summary["failed"]]


def row(words: list[object]) -> str:
    """A row of the table."""
    return f"| {' | '.join(map(str, words))} |"


def print_head() -> None:
    """Prints the head of the table."""
    head = ["servers", "values", "clients", "way", "program", "median", "beside midships", "p99.9 of a write", "failed writes", "runs"]
    print(f"{row(head)}\n{row(['---'] * len(head))}", flush=True)


def inside(runs: int, mover: Path, load: Path) -> None:
    """Measures all and prints the table, where the network holds nothing but these servers."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    print_head()
    with awake():
        for place in PLACES:
            measure_at(place, PLACES[place], runs, mover, load)
        with delayed(DELAY):
            measure_at(f"on a disk, {DELAY} ms apart", CACHE, runs, mover, load)


def measure_at(place: str, files: Path, runs: int, mover: Path, load: Path) -> None:
    """Measures all with the servers' files at one place."""
    with ExitStack() as stack:
        root, newest, atomic = (stack.enter_context(images.unpacked(image, files)) for image in (SERVERS, NEWEST, ATOMIC))
        of_redis = {"redis-cli of 7.0": [root], "redis-cli of 8.0": [newest]}
        of_valkey = {"valkey-cli of 9.1, atomic": [atomic, "--cluster-use-atomic-slot-migration"]}
        for image, where, others, times in ((SERVERS, root, of_redis, min(runs, MOST_RUNS)), (ATOMIC, atomic, of_valkey, ATOMIC_RUNS)):
            measure_data(f"{image} {place}", where, others, times, mover, load)
    measure_imports(place, files, runs, mover, load)


def measure_imports(place: str, files: Path, runs: int, mover: Path, load: Path) -> None:
    """Measures Redis 8.8 with its files at one place."""
    with images.unpacked(IMPORTING, files) as root:
        # Without /proc in the chroot, the loader cannot resolve the programs' relative library path.
        shutil.copytree(root / "usr/local/lib", root / "usr/lib", dirs_exist_ok=True)
        measure_data(f"{IMPORTING} {place}", root, {"redis-cli of 8.8": [root]}, min(runs, MOST_RUNS), mover, load)


def measure_data(servers: str, root: Path, others: dict[str, list[object]], runs: int, mover: Path, load: Path) -> None:
    """Measures one server version with each kind of data, idle and under load."""
    for data in DATA:
        with cluster(root) as addresses, filled(load, addresses, data.megabytes, data.size):
            ways = programs(mover, root, others, addresses)
            for is_loaded in (False, True):
                measure(servers, root, ways, load if is_loaded else None, data, runs)


def programs(mover: Path, root: Path, others: dict[str, list[object]], addresses: list[str]) -> list[Program]:
    """What is measured, ours first; the others by where they are and what they are told in addition."""
    last = ask(root, MASTERS - 1, "CLUSTER", "MYID").strip()

    def of_product(title: str, where: Path, *options: str) -> Program:
        command = ["chroot", where, "/usr/local/bin/redis-cli", "--cluster", "rebalance", addresses[0], *options]
        return Program(title, [*command, "--cluster-use-empty-masters"], [*command, "--cluster-weight", f"{last}=0"])

    ours = Program("midships", [mover, 0, *addresses], [mover, 1, *addresses])
    return [ours, *(of_product(title, *words) for title, words in others.items())]


def measure(servers: str, root: Path, ways: list[Program], load: Path | None, data: Data, runs: int) -> None:
    """Has each program move slots out and back, and prints what it took."""
    first: dict[int, float] = {}
    setting = [servers, f"{data.size} bytes", f"{data.rate:,} writes a second" if load else "none"]
    if load:
        # It also writes each of its keys once, so that the first program has as many to move as the last.
        clients = under_load(load, [f"127.0.0.1:{FIRST_PORT}"], data)
        time.sleep(QUIET_SECONDS)
        print(row([*setting, "nothing moves", "", "", "", *noticed(ended(clients)), 1]), flush=True)
    for program in ways:
        took: dict[int, list[float]] = {MASTERS: [], MASTERS - 1: []}
        clients = under_load(load, [f"127.0.0.1:{FIRST_PORT}"], data) if load else None
        for _ in range(runs):
            for masters, command in ((MASTERS, program.out), (MASTERS - 1, program.back)):
                took[masters].append(moved(root, command, masters))
        of_clients = noticed(ended(clients)) if clients else ["", ""]
        for masters, seconds in took.items():
            median = statistics.median(seconds)
            first.setdefault(masters, median)
            ratio = "" if program is ways[0] else f"{median / first[masters]:.1f} times"
            way = "3 to 4" if masters == MASTERS else "4 to 3"
            print(row([*setting, way, program.title, f"{median:.3g} s", ratio, *of_clients, runs]), flush=True)


def prepared(*names: str) -> tuple[Path, Path]:
    """Builds some images, the program that moves slots and that of the load; where these two are."""
    mover = built("--workspace", "--example", "place-slots")
    built_load = subprocess.run([ROOT / "ci/load-redis/build"], stdout=subprocess.PIPE, text=True, check=True)
    for name in names:
        images.built(name)
    return mover, Path(built_load.stdout.strip(), "load-redis")


def run_imports(runs: int) -> None:
    """Like `run`, but only Redis 8.8 on a disk."""
    if given := given_inside():
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        print_head()
        with awake():
            measure_imports("on a disk", CACHE, runs, *given)
        return
    measure_apart("redis-migration-8-8", runs, *prepared(IMPORTING))


def run(runs: int) -> None:
    """Prepares all outside, and measures in a network and with processes of its own. Needs root."""
    if given := given_inside():
        inside(runs, *given)
        return
    measure_apart("redis-migration", runs, *prepared(SERVERS, NEWEST, ATOMIC, IMPORTING))
