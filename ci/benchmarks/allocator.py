"""The hook with the system allocator, which it ships with, and with mimalloc."""

from __future__ import annotations

import shutil
import statistics
import subprocess
import tempfile
from pathlib import Path

from .measure import Failed, built, given_inside
from .redis_backup import measure_with_bucket, work_and_bucket
from .redis_datasets import DATASETS
from .redis_recorder import Recording

MOST_RUNS = 5
MIMALLOC = ("--package=midships-hook", "--features=mimalloc")
TASKS = ("create", "restore", "record")
DATASET = DATASETS[0]


def once(bench: Recording) -> list[float]:
    """The seconds of a backup and of a restore, and those per million recorded writes."""
    backup = bench.midships("create", DATASET.keys)
    bench.per_shard('"$0" -p $1 FLUSHALL SYNC')
    (bench.work / "store").mkdir()
    with bench.recorder():
        recording = 1e6 / bench.write_rate()
    # The next recorder must start a window, rather than continue this one.
    for directory in bench.work.glob("store*"):
        shutil.rmtree(directory)
    with bench.refilled(DATASET.keys):
        return [backup, bench.midships("restore", DATASET.keys), recording]


def measure(hooks: list[Path], programs: Path, runs: int) -> None:
    """Prints the table. The two builds take turns on the same servers."""
    with work_and_bucket() as (work, port):
        ours, other = (Recording(hook, programs, work, port) for hook in hooks)
        with ours.cluster():
            ours.write_commands(DATASET)
            ours.per_shard('"$0" -p $1 --pipe <$1.resp')
            results = [(once(ours), once(other)) for _ in range(runs)]
    print("| Command | Time | With mimalloc | Ratio | Peak memory | With mimalloc | Ratio |", "| --- " * 7 + "|", sep="\n")
    for index, task in enumerate(TASKS):
        own, its = (statistics.median(seconds[index] for seconds in side) for side in zip(*results, strict=True))
        used, by_it = ours.megabytes[task], other.megabytes[task]
        print(f"| `backup {task}` | {own:.2f} s | {its:.2f} s | {own / its:.2f} | {used:.0f} MB | {by_it:.0f} MB | {used / by_it:.2f} |")


def run(runs: int) -> None:
    """Measures in a network namespace of its own."""
    if given := given_inside():
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        measure(given[:2], given[2], min(runs, MOST_RUNS))
        return
    with tempfile.TemporaryDirectory() as directory:
        # Both builds write the same file. The shipped one is last, so that it stays there.
        other = Path(shutil.copy(built(*MIMALLOC, "--bin", "midships-hook"), directory))
        hooks = [built("--bin", "midships-hook"), other]
        if [b"mimalloc" in hook.read_bytes() for hook in hooks] != [False, True]:
            raise Failed("the two builds do not have the expected allocators")
        measure_with_bucket("allocator", runs, *hooks)
