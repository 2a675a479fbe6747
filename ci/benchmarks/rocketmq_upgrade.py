"""A RocketMQ upgrade that changes nothing, with hooks and with `--no-hooks`."""

from __future__ import annotations

import statistics

from scenarios.bed import Bed
from scenarios.release import Release
from scenarios.trial import Trial

NAME = "bench-rocketmq-upgrade"
MOST_RUNS = 5
VALUES = {"hook": {"outputLogs": "Auto"}, "brokers": {"groups": 1, "replicasPerGroup": 0}}


def run(runs: int) -> None:
    """Alternate the two upgrades on the running test bed, and print a table."""
    bed = Bed()
    took: dict[str, list[float]] = {"with hooks": [], "--no-hooks": []}
    try:
        with bed.namespace(NAME) as namespace:
            release = Release(Trial(bed, NAME), namespace, "5.4.0", values=VALUES)
            release.install()
            for _ in range(min(runs, MOST_RUNS)):
                took["with hooks"].append(release.succeed("upgrade"))
                took["--no-hooks"].append(release.succeed("upgrade", chart=[*release.chart, "--no-hooks"]))
    finally:
        bed.close()
    print("| upgrade | median | range | ratio | runs |\n| --- | --- | --- | --- | --- |")
    for title, seconds in took.items():
        median = statistics.median(seconds)
        ratio = median / statistics.median(took["--no-hooks"])
        print(f"| {title} | {median:.1f} s | {min(seconds):.1f} to {max(seconds):.1f} s | {ratio:.2f} | {len(seconds)} |")
