"""An upgrade that changes nothing, with hooks and with `--no-hooks`."""

from __future__ import annotations

import statistics
from collections.abc import Callable
from contextlib import closing
from functools import partial

from scenarios.bed import Bed
from scenarios.chart_release import ChartRelease
from scenarios.rabbitmq_release import RabbitMQ
from scenarios.redis_release import CLUSTER, RedisRelease
from scenarios.release import Release
from scenarios.trial import Trial

NAME = "bench-no-change"
MOST_RUNS = 5
FAMILIES: dict[str, Callable[[Trial, str], ChartRelease]] = {
    "redis": partial(RedisRelease, version="Redis 8.8", chart_name=CLUSTER),
    "rabbitmq": RabbitMQ,
    "rocketmq": partial(Release, version="5.4.0", values={"brokers": {"groups": 1, "replicasPerGroup": 0}}),
}


def measure(release: ChartRelease, runs: int) -> str:
    """Alternates the two upgrades, and returns a table row."""
    release.change({"hook": {"outputLogs": "Auto"}})
    release.install()
    hooked, bare = [], []
    for _ in range(runs):
        hooked.append(release.succeed("upgrade"))
        bare.append(release.succeed("upgrade", chart=[*release.chart, "--no-hooks"]))
    cells = " | ".join(f"{statistics.median(times):.1f} s ({min(times):.1f} to {max(times):.1f})" for times in (hooked, bare))
    return f"| {release.chart_name} | {cells} | {statistics.median(hooked) / statistics.median(bare):.2f} | {runs} |"


def run(runs: int, families: tuple[str, ...] = tuple(FAMILIES)) -> None:
    """Measures on the running test bed, and prints a table."""
    rows = []
    with closing(Bed()) as bed:
        for family in families:
            with bed.namespace(NAME) as namespace:
                rows.append(measure(FAMILIES[family](Trial(bed, NAME), namespace), min(runs, MOST_RUNS)))
    print("| Chart | With hooks | --no-hooks | Ratio | Runs |", "| --- " * 5 + "|", *rows, sep="\n")
