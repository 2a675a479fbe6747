"""`helm install` of each server chart at its defaults, beside plain manifests; and two upgrades of a Redis Cluster."""

from __future__ import annotations

import statistics
import time
from collections.abc import Iterable
from contextlib import closing
from dataclasses import dataclass
from typing import Any

from scenarios.bed import Bed
from scenarios.chart_release import ChartRelease
from scenarios.kubernetes import ready
from scenarios.trial import Trial

from . import plain_install
from .measure import Failed

NAME = "bench-install"
MOST_RUNS = 3
IMAGES = {
    "redis": "redis:7.0",
    "redis-sentinel": "redis:7.0",
    "redis-cluster": "redis:7.0",
    "rabbitmq": "rabbitmq:4.3",
    "rocketmq": "rocketmq:5.4.0",
}
UPGRADES: dict[str, dict[str, Any]] = {
    "adding a shard": {"shards": {"count": 4}},
    "rolling restart": {"server": {"pod": {"annotations": {"bench": "restarted"}}}},
}
MILESTONES = ("Pods created", "Pods running", "Pods ready", "Job ended", "Helm returned")


@dataclass
class Default(ChartRelease):
    """A release of any chart."""

    chart_name: str = ""  # type: ignore[misc]


def milestones(pods: list[dict[str, Any]]) -> list[bool]:
    """Which of the first four milestones the pods of a namespace show."""
    servers = [pod for pod in pods if pod["metadata"]["labels"]["midships/component"] != "hook"]
    jobs = [pod for pod in pods if pod["metadata"]["labels"].get("job-name", "").endswith("-after")]
    is_applied = bool(jobs and servers)
    return [
        bool(servers),
        is_applied and all(pod["status"]["phase"] == "Running" for pod in servers),
        is_applied and all(map(ready, servers)),
        any("terminated" in status["state"] for pod in jobs for status in pod["status"].get("containerStatuses", [])),
    ]


def timeline(release: Default) -> list[float]:
    """Installs a release, and returns the seconds until each milestone."""
    begun, reached = time.monotonic(), dict[int, float]()
    helm = release.begin("install")
    while helm.running():
        for index, holds in enumerate(milestones(release.bed.api.list("pods", release.namespace))):
            if holds:
                reached.setdefault(index, time.monotonic() - begun)
        time.sleep(0.25)
    total, result = time.monotonic() - begun, helm.finish()
    if result.returncode != 0:
        raise Failed(f"helm install of {release.chart_name} failed: {result.stderr[-2000:]}")
    return [reached.get(index, total) for index in range(len(MILESTONES))]


def measure(bed: Bed, chart: str, runs: int, upgrades: dict[str, list[float]]) -> str:
    """Alternates the chart and its baseline, and returns a table row."""
    bed.images(IMAGES[chart])
    results = []
    for _ in range(runs):
        with bed.namespace(NAME) as namespace:
            release = Default(Trial(bed, NAME), namespace, "", values={"imageRegistry": bed.registry}, chart_name=chart)
            pull_images(release)
            times, originals = timeline(release), bed.api.list("statefulsets", namespace)
            for title, change in UPGRADES.items() if chart == "redis-cluster" else ():
                upgrades.setdefault(title, []).append(release.succeed("upgrade", change))
        with bed.namespace(NAME) as namespace:
            results.append([*times, plain_install.install(bed, namespace, chart, originals)])
    medians = [statistics.median(column) for column in zip(*results, strict=True)]
    return f"| {chart} | {' | '.join(f'{seconds:.1f} s' for seconds in medians)} | {medians[-2] / medians[-1]:.2f} | {runs} |"


def pull_images(release: Default) -> None:
    """Pulls the images on every node, so that neither side waits for a download."""
    rendered = release.helm("template", *release.chart, "--set", f"imageRegistry={release.bed.registry}").stdout
    images = {line.split()[-1].strip('"') for line in rendered.splitlines() if line.strip().startswith("image: ")}
    for node in release.bed.api.ask("GET", "/api/v1/nodes")["items"]:
        for image in images:
            pull = ("ctr", "-n", "k8s.io", "images", "pull", "--hosts-dir", "/etc/containerd/certs.d", image)
            release.bed.testbed("node", node["metadata"]["name"], *pull)


def run(runs: int, charts: Iterable[str] = tuple(IMAGES)) -> None:
    """Measures on the running test bed, and prints two tables."""
    upgrades: dict[str, list[float]] = {}
    print(f"| Chart | {' | '.join(MILESTONES)} | Baseline | Ratio | Runs |", "| --- " * 9 + "|", sep="\n")
    with closing(Bed()) as bed:
        for chart in charts:
            print(measure(bed, chart, min(runs, MOST_RUNS), upgrades), flush=True)
    print("", "| Redis Cluster without data | Helm returned |", "| --- | --- |", sep="\n")
    for title, times in upgrades.items():
        print(f"| {title} | {statistics.median(times):.1f} s |")
