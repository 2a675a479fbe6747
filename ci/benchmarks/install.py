"""`helm install` of each server chart at its defaults, beside the last release and a plain chart.

Each release is then upgraded without a change. A Redis Cluster also gets two upgrades that change it.
"""

from __future__ import annotations

import base64
import json
import statistics
import subprocess
import tempfile
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing, contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from release_check.releases import RELEASES
from scenarios.bed import Bed, output
from scenarios.compatibility import released_chart
from scenarios.default_installs import IMAGES, Default
from scenarios.kubernetes import ready
from scenarios.trial import Trial

from . import plain_install
from .measure import wait_for

NAME = "bench-install"
MOST_RUNS = 3
UPGRADES: dict[str, dict[str, Any]] = {
    "adding a shard": {"shards": {"count": 4}},
    "rolling restart": {"server": {"pod": {"annotations": {"bench": "restarted"}}}},
}
NO_CHANGE: dict[str, list[str]] = {"no change": [], "no change, --no-hooks": ["--no-hooks"]}
REPEATS = 3
RELEASED = RELEASES[-1]
CREATED, RUNNING, READY, JOB_ENDED, WRITTEN, DONE = "Pods created", "Pods running", "Pods ready", "Job ended", "First write", "Done"
Timeline = dict[str, float]


def servers_of(pods: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """The pods that belong to no Job."""
    return [pod for pod in pods if "job-name" not in pod["metadata"]["labels"]]


def milestones(pods: list[dict[str, Any]]) -> dict[str, bool]:
    """Which milestones the pods of a release show."""
    servers = servers_of(pods)
    jobs = [pod for pod in pods if pod["metadata"]["labels"].get("job-name", "").endswith("-after")]
    is_applied = bool(jobs and servers)
    return {
        CREATED: bool(servers),
        RUNNING: is_applied and all(pod["status"]["phase"] == "Running" for pod in servers),
        READY: is_applied and all(map(ready, servers)),
        JOB_ENDED: any("terminated" in status["state"] for pod in jobs for status in pod["status"].get("containerStatuses", [])),
    }


@contextmanager
def observed(release: Default, password: Callable[[], str]) -> Iterator[Timeline]:
    """Records the seconds until each milestone of the install in the block, while a client tries to write four times per second."""
    timeline, ended = Timeline(), threading.Event()
    command = release.bed.net("python3", "-I", Path(__file__).with_name("first_write.py"))
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:

        def is_written(pods: list[dict[str, Any]]) -> bool:
            hosts = [pod["status"]["podIP"] for pod in servers_of(pods) if "podIP" in pod["status"]]
            print(json.dumps([release.chart_name, password() if hosts else "", hosts]), file=client.stdin, flush=True)
            return client.stdout is not None and json.loads(client.stdout.readline()) is True

        def observe() -> None:
            while not ended.wait(0.25):
                pods = release.bed.api.list("pods", release.namespace)
                for name, holds in {**milestones(pods), WRITTEN: WRITTEN in timeline or is_written(pods)}.items():
                    if holds:
                        timeline.setdefault(name, time.monotonic() - begun)

        begun, observer = time.monotonic(), threading.Thread(target=observe)
        observer.start()
        try:
            yield timeline
            timeline[DONE] = time.monotonic() - begun
            wait_for(f"{release.chart_name} to accept a write", lambda: WRITTEN in timeline, 60)
        finally:
            ended.set()
            observer.join()


def generated_password(release: Default) -> str:
    """The password, or an empty string while its Secret does not exist."""
    secret = release.bed.api.get("secrets", release.namespace, f"{release.full_name}-password")
    return base64.b64decode(secret["data"]["password"]).decode() if secret else ""


def login(release: Default, keys: str) -> str:
    """The password or, for RocketMQ with access control, `ACCESS_KEY:SECRET_KEY` from the Secret whose name ends with `keys`."""
    secret = release.bed.api.get("secrets", release.namespace, f"{release.full_name}-{keys}")
    if not secret:
        return generated_password(release)
    return ":".join(base64.b64decode(secret["data"][key]).decode() for key in ("accessKey", "secretKey"))


def pull_images(release: Default, chart: list[str]) -> None:
    """Pulls the images on every node, so that no side waits for a download."""
    rendered = release.helm("template", *chart, "--set", f"imageRegistry={release.bed.registry}").stdout
    images = {line.split()[-1].strip('"') for line in rendered.splitlines() if line.strip().startswith("image: ")}
    for node in release.bed.api.ask("GET", "/api/v1/nodes")["items"]:
        for image in images:
            pull = ("ctr", "-n", "k8s.io", "images", "pull", "--hosts-dir", "/etc/containerd/certs.d", image)
            release.bed.testbed("node", node["metadata"]["name"], *pull)


def install(release: Default, source: list[str], has_upgrades: bool) -> tuple[Timeline, list[dict[str, Any]]]:
    """Installs one version of a chart, and returns its timeline and its StatefulSets."""
    pull_images(release, source)
    with observed(release, partial(login, release, "keys")) as timeline:
        release.succeed("install", chart=source)
    sets = release.bed.api.list("statefulsets", release.namespace)
    for title, flags in NO_CHANGE.items():
        timeline[title] = statistics.median(release.succeed("upgrade", chart=[*source, *flags]) for _ in range(REPEATS))
    for title, change in UPGRADES.items() if has_upgrades else ():
        timeline[title] = release.succeed("upgrade", change, chart=source)
    return timeline, sets


def install_each(bed: Bed, chart: str, has_upgrades: bool) -> list[Timeline]:
    """The timelines of this version, the last release and the baseline. All are installed from a directory, each into a new namespace."""

    def release_in(namespace: str) -> Default:
        return Default(Trial(bed, NAME), namespace, "", values={"imageRegistry": bed.registry}, chart_name=chart)

    with bed.namespace(NAME) as namespace, tempfile.TemporaryDirectory() as directory:
        release = release_in(namespace)
        output([*bed.helm(), "pull", *release.chart, "--untar", "--untardir", directory])
        current, sets = install(release, [f"{directory}/{chart}"], has_upgrades)
    with bed.namespace(NAME) as namespace:
        release = release_in(namespace)
        released, _ = install(release, released_chart(release, RELEASED.commit, "release"), has_upgrades)
    with bed.namespace(NAME) as namespace, plain_install.chart_of(chart, namespace, sets) as directory:
        with observed(release_in(namespace), lambda: plain_install.PASSWORD) as baseline:
            plain_install.install(bed, namespace, chart, directory)
        plain_install.check(bed, namespace, chart)
    return [current, released, baseline]


def medians(timelines: Iterable[Timeline]) -> Timeline:
    """The median of each milestone that was seen."""
    seconds = defaultdict(list)
    for timeline in timelines:
        for name, value in timeline.items():
            seconds[name].append(value)
    return {name: statistics.median(values) for name, values in seconds.items()}


def run(runs: int, charts: Iterable[str] = tuple(IMAGES)) -> None:
    """Measures on the running test bed, and prints a table. Only the first run has the upgrades that change a release."""
    runs, version = min(runs, MOST_RUNS), RELEASED.version
    print(f"| Chart | Until | This version | {version} | Ratio | Baseline | Ratio | Runs |", "| --- " * 8 + "|", sep="\n")
    with closing(Bed()) as bed:
        for chart in charts:
            bed.images(IMAGES[chart])
            results = [install_each(bed, chart, chart == "redis-cluster" and index == 0) for index in range(runs)]
            current, *others = map(medians, zip(*results, strict=True))
            for name, seconds in current.items():
                cells = " | ".join(f"{other[name]:.1f} s | {seconds / other[name]:.2f}" if name in other else " | " for other in others)
                print(f"| {chart} | {name} | {seconds:.1f} s | {cells} | {1 if name in UPGRADES else runs} |", flush=True)
