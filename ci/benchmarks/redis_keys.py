"""The key report from a backup, compared with `redis-cli --memkeys` on the server that the backup is of."""

from __future__ import annotations

import json
import os
import random
import re
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from itertools import islice
from pathlib import Path

from .measure import Failed, built, measure, run_once, wait_for
from .redis_backup import server_programs
from .redis_datasets import DATASETS, Command, Dataset, text

MOST_RUNS = 3
SESSIONS = 2_000_000
# The SCAN batch sizes that redis-cli is tried with. Its default is 10.
BATCHES = (100, 1_000, 10_000)


def sessions(generator: random.Random) -> Iterator[Command]:
    """Small strings with a TTL, as in a cache."""
    for number in range(SESSIONS):
        yield [b"SET", b"session:%09d" % number, text(generator, 40), b"EX", b"86400"]


def row(hook: Path, cli: list[str], port: int, work: Path, dataset: Dataset, runs: int, most_commands: int | None) -> str:
    """Fills the server, takes a backup, and measures both programs."""
    commands, result, nothing = work / "commands", work / "result", Path(os.devnull)
    with commands.open("wb") as file:
        for words in islice(dataset.commands(random.Random(1)), most_commands):
            file.write(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in words))
    run_once([*cli, "FLUSHALL", "SYNC"], nothing, result, work)
    run_once([*cli, "--pipe"], commands, result, work)
    with tempfile.TemporaryDirectory(dir=work) as store:
        begun = time.monotonic()
        run_once([hook, "backup", "create", "--servers", f"127.0.0.1:{port}", "--store", store], nothing, result, work)
        backup = time.monotonic() - begun
        ours = measure([hook, "backup", "keys", "--store", store, "--output", "json"], nothing, result, work, runs)
    keys = json.loads(result.read_text())["keys"]
    theirs = {}
    for batch in BATCHES:
        theirs[batch] = measure([*cli, "--memkeys", "--count", batch], nothing, result, work, runs).seconds
        sampled = re.search(r"Sampled (\d+) keys in the keyspace", result.read_text())
        if not sampled or int(sampled[1]) != keys:
            raise Failed(f"the report has {keys} keys, but redis-cli says: {result.read_text()[-500:]}")
    best = min(theirs, key=theirs.__getitem__)
    cells = f"{ours.seconds:.2f} s | {ours.megabytes:.0f} MB | {theirs[best]:.2f} s with `--count {best}`"
    return f"| {dataset.title} | {keys:,} | {cells} | {theirs[best] / ours.seconds:.2f}x | {backup:.2f} s |"


def compare(hook: Path, runs: int, most_commands: int | None = None) -> None:
    """Prints the table. `most_commands` shortens each dataset, to try the benchmark itself."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    # All files are in memory, so that the disk limits neither side.
    with server_programs() as programs, tempfile.TemporaryDirectory(dir="/dev/shm") as work:
        cli = [str(programs / "redis-cli"), "-p", str(port)]
        options = ["--port", str(port), "--bind", "127.0.0.1", "--save", "", "--repl-diskless-sync-delay", "0"]
        with subprocess.Popen([programs / "redis-server", *options], cwd=work, stdout=subprocess.DEVNULL) as server:
            try:
                wait_for("the server", lambda: b"PONG" in subprocess.run([*cli, "PING"], capture_output=True, check=False).stdout)
                print("| Data | Keys | `backup keys` | Peak memory | `redis-cli --memkeys` | Speedup | `backup create` |")
                print("| --- " * 7 + "|")
                # The second dataset repeats the first, and the last has a single key.
                for dataset in (Dataset(f"{SESSIONS:,} strings of 40 bytes", SESSIONS, sessions), DATASETS[0], *DATASETS[2:4]):
                    print(row(hook, cli, port, Path(work), dataset, runs, most_commands), flush=True)
            finally:
                server.kill()


def run(runs: int) -> None:
    """Measures the release build."""
    compare(built("--bin", "midships-hook"), min(runs, MOST_RUNS))
