"""The throughput and latency of each family's defaults, beside a release with the fast settings."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import ExitStack, closing

from scenarios.bed import Bed, merged
from scenarios.default_installs import IMAGES, Default
from scenarios.trial import Trial

from .install import login
from .serving import CHARTS, FAST, MOST_RUNS, Result, client_of, entry_of, in_turns

NAME = "bench-defaults"
# Two cores cannot run two whole RocketMQ releases.
SIZES: dict[str, dict[str, object]] = {"rocketmq": {"nameServers": {"count": 1}, "brokers": {"groups": 1, "commitLogFileMegabytes": 128}}}
CLIENTS = {"rabbitmq": "rabbitmq-untyped"}
WARM_UP_SECONDS = {"redis": 1, "rabbitmq": 10, "rocketmq": 30}


def compare(bed: Bed, chart: str, runs: int) -> list[Result]:
    """The medians of the defaults and of the fast settings."""
    bed.images(IMAGES[chart])
    with ExitStack() as stack:
        sides = []
        for name, values in (("safe", {}), ("fast", FAST[chart])):
            namespace = stack.enter_context(bed.namespace(f"{NAME}-{name}"))
            own = merged({"imageRegistry": bed.registry, **SIZES.get(chart, {})}, values)
            release = Default(Trial(bed, NAME), namespace, "", values=own, chart_name=chart)
            release.succeed("install")
            sides.append((entry_of(bed, namespace), login(release, "application")))
        return in_turns(stack.enter_context(client_of(bed, CLIENTS.get(chart, chart))), sides, runs, WARM_UP_SECONDS[chart])


def run(runs: int, charts: Iterable[str] = CHARTS) -> None:
    """Measures on the running test bed, and prints a table."""
    print("| Chart | Writes/s | Fast settings | Ratio | 99th percentile | Fast settings |", "| --- " * 6 + "|", sep="\n", flush=True)
    with closing(Bed()) as bed:
        for chart in charts:
            (rate, latency), (fast_rate, fast_latency) = compare(bed, chart, min(runs, MOST_RUNS))
            rates = f"{rate:,.0f} | {fast_rate:,.0f} | {rate / fast_rate:.2f}"
            print(f"| `{chart}` | {rates} | {latency:.1f} ms | {fast_latency:.1f} ms |", flush=True)
