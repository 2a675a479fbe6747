"""A Redis Cluster of four masters on loopback."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from .measure import ROOT, Failed, built

sys.path.insert(0, str(ROOT / "ci/testbed-parts"))

import images  # noqa: E402 (the parts of the test bed are in another directory)

SERVERS = "redis:7.0"
MASTERS = 4
SLOTS = 16_384
FIRST_PORT = 7_000
PATIENCE_SECONDS = 60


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


def await_all(what: str, condition: Callable[[int], bool]) -> None:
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


def row(words: list[object]) -> str:
    """A row of the table."""
    return f"| {' | '.join(map(str, words))} |"


def prepared(*names: str) -> tuple[Path, Path]:
    """Builds some images, the program that moves slots and that of the load; where these two are."""
    mover = built("--workspace", "--example", "place-slots")
    built_load = subprocess.run([ROOT / "ci/load-redis/build"], stdout=subprocess.PIPE, text=True, check=True)
    for name in names:
        images.built(name)
    return mover, Path(built_load.stdout.strip(), "load-redis")
