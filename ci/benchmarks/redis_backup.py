"""Backup and restore of three Redis shards, compared with redis-cli, zstd and curl."""

from __future__ import annotations

import random
import shlex
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from .measure import ROOT, TIME, Failed, built, given_inside, measure_apart
from .redis_datasets import DATASETS, SLOTS, Dataset, slot_of

sys.path.insert(0, str(ROOT / "ci/testbed-parts"))

import binaries  # noqa: E402 (the parts of the test bed are in another directory)
import images  # noqa: E402
import seaweedfs  # noqa: E402

IMAGE = "redis:8.8"
PORTS = [7_000, 7_001, 7_002]
MOST_RUNS = 3


def shard_of(slot: int) -> int:
    """The index of the master that owns a slot."""
    return slot * len(PORTS) // SLOTS


@contextmanager
def server_programs() -> Iterator[Path]:
    """The directory with redis-server and its tools."""
    with images.unpacked(IMAGE) as root:
        yield root / "usr/local/bin"


@contextmanager
def work_and_bucket() -> Iterator[tuple[Path, int]]:
    """A directory and the port of an S3 server. All files are in memory, so that the disk limits neither side."""
    with tempfile.TemporaryDirectory(dir="/dev/shm") as work, seaweedfs.server(Path(work)) as port:
        yield Path(work), port


def measure_with_bucket(name: str, runs: int, *hooks: Path) -> None:
    """Installs the servers, and starts a benchmark again in its own network, with the hooks and then the directory of Redis."""
    binaries.build(["weed"])
    with server_programs() as programs:
        measure_apart(name, runs, *hooks, programs)


class Bench:
    """The programs and servers of one measurement."""

    def __init__(self, hook: Path, programs: Path, work: Path, s3_port: int) -> None:
        self.hook, self.programs, self.work, self.endpoint = hook, programs, work, f"http://127.0.0.1:{s3_port}"
        self.megabytes: dict[str, float] = {}

    def cli(self, port: int, *words: object) -> str:
        """A server's reply."""
        command = [str(word) for word in (self.programs / "redis-cli", "-p", port, *words)]
        return subprocess.run(command, capture_output=True, text=True, check=False).stdout

    def await_reply(self, text: str, *words: str) -> None:
        """Waits until every server's reply contains a text."""
        deadline = time.monotonic() + 60
        while not all(text in self.cli(port, *words) for port in PORTS):
            if time.monotonic() > deadline:
                raise Failed(f"the servers do not report {text}")
            time.sleep(0.1)

    @contextmanager
    def cluster(self) -> Iterator[None]:
        """Three masters without persistence. The fork delay is off, which favors redis-cli."""
        with ExitStack() as stack:
            for port in PORTS:
                options = f"--port {port} --cluster-enabled yes --cluster-config-file {port}.conf --repl-diskless-sync-delay 0"
                command = [str(self.programs / "redis-server"), *options.split(), "--bind", "127.0.0.1", "--save", ""]
                stack.callback(subprocess.Popen(command, cwd=self.work, stdout=subprocess.DEVNULL).kill)
            self.await_reply("PONG", "PING")
            for index, port in enumerate(PORTS):
                self.cli(port, "CLUSTER", "ADDSLOTS", *(slot for slot in range(SLOTS) if shard_of(slot) == index))
                self.cli(port, "CLUSTER", "MEET", "127.0.0.1", PORTS[0])
            self.await_reply("cluster_state:ok", "CLUSTER", "INFO")
            yield

    def write_commands(self, dataset: Dataset) -> None:
        """Writes each shard's input for `redis-cli --pipe`."""
        with ExitStack() as stack:
            files = [stack.enter_context((self.work / f"{port}.resp").open("wb")) for port in PORTS]
            for words in dataset.commands(random.Random(1)):
                command = b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in words)
                files[shard_of(slot_of(words[1]))].write(command)

    def per_shard(self, script: str) -> float:
        """Runs a shell script for all shards at once, with the client in $0 and the port in $1. Returns the seconds."""
        begun, client = time.monotonic(), str(self.programs / "redis-cli")
        commands = [["bash", "-eo", "pipefail", "-c", script, client, str(port)] for port in PORTS]
        processes = [subprocess.Popen(command, cwd=self.work, stdout=subprocess.DEVNULL) for command in commands]
        if any(process.wait() for process in processes):
            raise Failed(f"`{script}` failed")
        return time.monotonic() - begun

    def midships(self, verb: str, keys: int) -> float:
        """Runs a backup subcommand, records its peak memory, and returns the seconds."""
        command = [str(TIME), "--format=%M", str(self.hook), "backup", verb, "--servers", f"127.0.0.1:{PORTS[0]}"]
        # `latest` refuses a backup with far fewer keys than an older one in its directory.
        command += ["--store", f"s3://{seaweedfs.BUCKET}/{keys}", "--endpoint", self.endpoint]
        login = {"AWS_ACCESS_KEY_ID": seaweedfs.ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": seaweedfs.SECRET_KEY}
        begun = time.monotonic()
        result = subprocess.run(command, env=login | {"TMPDIR": str(self.work)}, capture_output=True, text=True, check=False)
        if result.returncode != 0:
            raise Failed(f"backup {verb} failed: {result.stdout}{result.stderr}")
        self.megabytes[verb] = max(self.megabytes.get(verb, 0), int(result.stderr.split()[-1]) * 1_024 / 1e6)
        return time.monotonic() - begun

    @contextmanager
    def refilled(self, keys: int) -> Iterator[None]:
        """Empties the servers, and checks their key count after the block."""
        for port in PORTS:
            self.cli(port, "FLUSHALL", "SYNC")
        yield
        if (found := sum(int(self.cli(port, "DBSIZE")) for port in PORTS)) != keys:
            raise Failed(f"the servers have {found} keys instead of {keys}")

    def load_at_startup(self, keys: int) -> float:
        """How long three new servers take to load the shards' RDB files, which no restore over a connection can beat."""
        self.per_shard('"$0" -p $1 --rdb $1.rdb 2>/dev/null')
        begun, ports = time.monotonic(), {port + len(PORTS): f"{port}.rdb" for port in PORTS}
        with ExitStack() as stack:
            servers = []
            for port, file in ports.items():
                options = f"--port {port} --bind 127.0.0.1 --dbfilename {file} --cluster-enabled yes --cluster-config-file {port}.conf"
                command = [str(self.programs / "redis-server"), *options.split(), "--save", ""]
                servers.append(stack.enter_context(subprocess.Popen(command, cwd=self.work, stdout=subprocess.PIPE, text=True)))
                stack.callback(servers[-1].kill)
            if not all(any("Ready to accept" in line for line in server.stdout or ()) for server in servers):
                raise Failed("a server did not load its RDB file")
            seconds = time.monotonic() - begun
            if (found := sum(int(self.cli(port, "DBSIZE")) for port in ports)) != keys:
                raise Failed(f"the servers loaded {found} keys instead of {keys}")
        return seconds

    def upload_commands(self) -> None:
        """Stores each shard's compressed commands in the bucket, and keeps their checksum."""
        upload = f"{shlex.join(seaweedfs.CURL)} --retry 2 --upload-file $1.zst {self.endpoint}/{seaweedfs.BUCKET}/$1.resp.zst"
        self.per_shard(f"zstd -1 <$1.resp >$1.zst; openssl dgst -sha256 <$1.zst >$1.sha256; {upload}")

    def pipe_from_bucket(self, keys: int) -> float:
        """How long a script takes that downloads and checks all shards, and then decompresses and pipes them."""
        download = f"{shlex.join(seaweedfs.CURL)} {self.endpoint}/{seaweedfs.BUCKET}/$1.resp.zst"
        with self.refilled(keys):
            seconds = self.per_shard(f"{download} | tee $1.zst | openssl dgst -sha256 | cmp - $1.sha256")
            return seconds + self.per_shard('zstd -dc $1.zst | "$0" -p $1 --pipe')

    def once(self, keys: int) -> list[float]:
        """The seconds of: our backup, the baseline backup, our restore, the restore from the bucket, the local one, the load at startup."""
        with self.refilled(keys):
            pipe = self.per_shard('"$0" -p $1 --pipe <$1.resp')
        # SeaweedFS can fail its first parallel uploads. curl reports each retry, and the median leaves that run out.
        upload = f"{shlex.join(seaweedfs.CURL)} --retry 2 --upload-file $1.zst {self.endpoint}/{seaweedfs.BUCKET}/$1.zst"
        baseline = self.per_shard(f'"$0" -p $1 --rdb - 2>/dev/null | zstd -1 >$1.zst; {upload}')
        backup = self.midships("create", keys)
        with self.refilled(keys):
            restore = self.midships("restore", keys)
        return [backup, baseline, restore, self.pipe_from_bucket(keys), pipe, self.load_at_startup(keys)]

    def report(self, dataset: Dataset, runs: int) -> None:
        """Measures one dataset and prints its rows."""
        self.write_commands(dataset)
        self.upload_commands()
        self.megabytes.clear()
        seconds = [statistics.median(column) for column in zip(*(self.once(dataset.keys) for _ in range(runs)), strict=True)]
        backup, baseline, restore, script, pipe, startup = seconds
        for verb, ours, theirs, name in (
            ("create", backup, baseline, "`redis-cli --rdb`, `zstd -1`, upload"),
            ("restore", restore, script, "download, SHA-256, `zstd -d`, `redis-cli --pipe`"),
            ("restore", restore, pipe, "`redis-cli --pipe`"),
            ("restore", restore, startup, "RDB load at startup"),
        ):
            cells = f"{ours:.2f} s | {self.megabytes[verb]:.0f} MB | {name}: {theirs:.2f} s | {theirs / ours:.2f}x"
            print(f"| {dataset.title} | `backup {verb}` | {cells} | {runs} |", flush=True)


def measure(hook: Path, programs: Path, runs: int) -> None:
    """Prints the table."""
    with work_and_bucket() as (work, port):
        bench = Bench(hook, programs, work, port)
        print("| Data | Command | Time | Peak memory | Baseline | Speedup | Runs |\n" + "| --- " * 7 + "|")
        with bench.cluster():
            for dataset in DATASETS:
                bench.report(dataset, runs)


def run(runs: int) -> None:
    """Measures in a network namespace of its own."""
    if given := given_inside():
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        measure(given[0], given[1], min(runs, MOST_RUNS))
        return
    measure_with_bucket("redis-backup", runs, built("--bin", "midships-hook"))
