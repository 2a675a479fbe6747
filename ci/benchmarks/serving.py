"""The throughput and latency of each family's defaults, beside a plain chart with the same resources and durability."""

from __future__ import annotations

import csv
import statistics
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing, contextmanager
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from scenarios.bed import Bed, merged, output
from scenarios.default_installs import IMAGES, Default
from scenarios.java_program import java_program
from scenarios.release import OPEN
from scenarios.trial import Trial

from . import plain_install
from .install import generated_password, servers_of

NAME = "bench-serving"
CHARTS = ("redis", "rabbitmq", "rocketmq")
MOST_RUNS, WARM_UP_SECONDS, RUN_SECONDS = 5, 40, 10
AMQP_JARS = ("com.rabbitmq:amqp-client:5.25.0", "org.slf4j:slf4j-api:1.7.36")
# About as many as a server takes on two shared cores, which sets the length of a run.
REDIS_WRITES_PER_SECOND = 40_000
# The values that buy back the speed of the safe defaults.
FAST: dict[str, dict[str, object]] = {
    "redis": {"persistence": {"flush": "EverySecond"}},
    "rabbitmq": {"topology": {"vhosts": [{"name": "/", "defaultQueueType": "classic"}]}},
    "rocketmq": merged(OPEN, {"brokers": {"replicasPerGroup": 1}}),
}
# Writes per second, and the 99th percentile in milliseconds.
Result = tuple[float, float]
# Its arguments are a pod IP, a password and a number of seconds.
Client = Callable[[str, str, int], Result]


def write_redis(bed: Bed, host: str, password: str, seconds: int) -> Result:
    """`SET` from 50 connections, without pipelining."""
    load = ["-t", "set", "-d", 100, "-r", 100_000, "-n", REDIS_WRITES_PER_SECOND * seconds]
    [row] = csv.DictReader(output([*bed.net("redis-benchmark", "-h", host, "-a", password, *load, "--csv")]).splitlines())
    return float(row["rps"]), float(row["p99_latency_ms"])


@contextmanager
def client_of(bed: Bed, chart: str) -> Iterator[Client]:
    """The load generator of a family. Both releases share it, so neither gets a colder JVM."""
    if chart == "redis":
        yield partial(write_redis, bed)
        return
    with TemporaryDirectory(prefix="midships-serving-") as home:
        for jar in AMQP_JARS:
            output(["mvn", "-q", "-B", "dependency:copy", f"-Dartifact={jar}", f"-DoutputDirectory={home}"], cwd=home)
        with java_program(bed, Path(home), ["Publishers"], sources=Path(__file__).parent) as program:

            def publish(host: str, password: str, seconds: int) -> Result:
                rate, latency = program(chart, host, password or "none", seconds)
                return float(rate), float(latency)

            yield publish


def entry_of(bed: Bed, namespace: str) -> str:
    """The IP of the first name server, or else of the first server."""
    pods = servers_of(bed.api.list("pods", namespace))
    return str(min(pods, key=lambda pod: ("name-server" not in pod["metadata"]["name"], pod["metadata"]["name"]))["status"]["podIP"])


def in_turns(client: Client, sides: list[tuple[str, str]], runs: int, warm_up: int = WARM_UP_SECONDS) -> list[Result]:
    """The medians of each host with its password. They take turns, in alternating order."""
    results: dict[tuple[str, str], list[Result]] = {side: [] for side in sides}
    for side in sides:
        client(*side, warm_up)
    for index in range(runs):
        for side in reversed(sides) if index % 2 else sides:
            results[side].append(client(*side, RUN_SECONDS))
    return [(statistics.median(rate for rate, _ in own), statistics.median(latency for _, latency in own)) for own in results.values()]


def compare(bed: Bed, chart: str, runs: int) -> list[Result]:
    """The medians of the chart and of the baseline, which has the durability of the fast settings."""
    bed.images(IMAGES[chart])
    with bed.namespace(NAME) as namespace, client_of(bed, chart) as client:
        release = Default(Trial(bed, NAME), namespace, "", values={"imageRegistry": bed.registry, **FAST[chart]}, chart_name=chart)
        release.succeed("install")
        with plain_install.beside(release) as baseline:
            sides = [(entry_of(bed, namespace), generated_password(release)), (entry_of(bed, baseline), plain_install.PASSWORD)]
            return in_turns(client, sides, runs)


def run(runs: int, charts: Iterable[str] = CHARTS) -> None:
    """Measures on the running test bed, and prints a table."""
    print("| Chart | Writes/s | Baseline | Ratio | 99th percentile | Baseline | Ratio |", "| --- " * 7 + "|", sep="\n", flush=True)
    with closing(Bed()) as bed:
        for chart in charts:
            (rate, latency), (plain_rate, plain_latency) = compare(bed, chart, min(runs, MOST_RUNS))
            rates = f"{rate:,.0f} | {plain_rate:,.0f} | {rate / plain_rate:.2f}"
            print(f"| {chart} | {rates} | {latency:.1f} ms | {plain_latency:.1f} ms | {latency / plain_latency:.2f} |", flush=True)
