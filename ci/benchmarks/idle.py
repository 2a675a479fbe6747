"""What each server chart costs while no client uses it. All variants of a chart are measured during the same minutes."""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from release_check.releases import RELEASES
from scenarios.bed import Bed
from scenarios.compatibility import released_chart
from scenarios.default_installs import IMAGES, Default
from scenarios.kubernetes import lives
from scenarios.object_store import ObjectStore
from scenarios.trial import Trial

from . import plain_install
from .measure import Failed

NAME = "bench-idle"
RELEASED = RELEASES[-1]
# The window is one period of self-healing.
SETTLE_SECONDS, WINDOW_SECONDS = 60, 300
CGROUPS = Path("/sys/fs/cgroup")
IS_V2 = (CGROUPS / "cgroup.controllers").exists()


@dataclass(frozen=True)
class Cost:
    """The use of all pods of a namespace, including those of Jobs."""

    millicores: float
    mebibytes: float
    requests_per_minute: float


def pod_cgroups(controller: str) -> Iterator[tuple[str, Path]]:
    """The UID and the cgroup of each pod of the test bed."""
    for depth in ("*/kubepods/pod*", "*/kubepods/*/pod*"):
        for cgroup in (CGROUPS / ("" if IS_V2 else controller) / "testbed").glob(depth):
            yield cgroup.name.removeprefix("pod"), cgroup


def statistic(file: Path, key: str) -> int:
    """One figure of a cgroup's file of statistics."""
    return int(re.findall(rf"^{key} (\d+)", file.read_text(), re.MULTILINE)[0])


def cpu_seconds() -> dict[str, float]:
    """The CPU time of each pod so far."""
    found = {}
    for uid, cgroup in pod_cgroups("cpuacct"):
        # The pod of a Job may have just ended.
        with suppress(OSError):
            found[uid] = statistic(cgroup / "cpu.stat", "usage_usec") / 1e6 if IS_V2 else int((cgroup / "cpuacct.usage").read_text()) / 1e9
    return found


def mebibytes() -> dict[str, float]:
    """The anonymous memory of each pod. Pods share their page cache, so it is left out."""
    found = {}
    for uid, cgroup in pod_cgroups("memory"):
        with suppress(OSError):
            found[uid] = statistic(cgroup / "memory.stat", "anon" if IS_V2 else "total_rss") / 2**20
    return found


def requests(bed: Bed) -> Counter[str]:
    """The number of API requests so far, by the namespace of their ServiceAccount."""
    users = {event["auditID"]: event.get("user", {}).get("username", "") for event in bed.audit_events()}
    return Counter(user.split(":")[2] for user in users.values() if user.startswith("system:serviceaccount:"))


def measure(bed: Bed, namespaces: list[str], seconds: int) -> list[Cost]:
    """The cost of each namespace. Polling also sees the pods of Jobs, whose cgroups exist only while they run."""

    def pods() -> list[dict[str, Any]]:
        return [pod for namespace in namespaces for pod in bed.api.list("pods", namespace)]

    def servers() -> list[object]:
        return [lives(bed.api.list("pods", namespace, "!job-name")) for namespace in namespaces]

    before, earlier, first, begun = servers(), requests(bed), cpu_seconds(), time.monotonic()
    last, homes = dict[str, float](), dict[str, str]()
    while time.monotonic() < begun + seconds:
        time.sleep(0.25)
        current = cpu_seconds()
        if current.keys() - last.keys():
            homes |= {pod["metadata"]["uid"]: pod["metadata"]["namespace"] for pod in pods()}
        last |= current
    elapsed, memory, sent = time.monotonic() - begun, mebibytes(), requests(bed) - earlier
    if servers() != before:
        raise Failed("a pod restarted during the measurement")
    costs = []
    for namespace in namespaces:
        own = [uid for uid in last if homes.get(uid) == namespace]
        if not own:
            raise Failed(f"no pod of the namespace {namespace} has a cgroup on the test bed")
        used = sum(last[uid] - first.get(uid, 0) for uid in own)
        costs.append(Cost(used / elapsed * 1000, sum(memory.get(uid, 0) for uid in own), sent[namespace] / elapsed * 60))
    return costs


def equipment(release: Default) -> dict[str, Any]:
    """The values for metrics, self-healing and a recorder. RabbitMQ has no recorder."""
    values: dict[str, Any] = {"metrics": {"enabled": True}, "selfHealing": {"enabled": True}}
    if release.chart_name.startswith("redis"):
        release.bed.images("redis_exporter:1")
        values["metrics"]["image"] = {"tag": "1"}
    if release.chart_name != "rabbitmq":
        destination = ObjectStore(release.trial, release.namespace).location
        values["backup"] = {"enabled": True, "schedule": "", "continuous": {"enabled": True}, "destination": destination}
    return values


@contextmanager
def variants(bed: Bed, chart: str) -> Iterator[dict[str, str]]:
    """Installs each variant of a chart, and yields their namespaces. The baseline is first."""
    with ExitStack() as stack:

        def release_in(suffix: str) -> Default:
            namespace = stack.enter_context(bed.namespace(f"{NAME}-{suffix}"))
            return Default(Trial(bed, NAME), namespace, "", values={"imageRegistry": bed.registry}, chart_name=chart)

        default, equipped = release_in("default"), release_in("equipped")
        default.succeed("install")
        equipped.succeed("install", equipment(equipped))
        found = {"Baseline": stack.enter_context(plain_install.beside(default)), "Defaults": default.namespace}
        found["Equipped"] = equipped.namespace
        # Only Redis is compared with its released scripts. No hook runs while it is idle, so a development build will do.
        if chart.startswith("redis"):
            released = release_in("released")
            released.succeed("install", chart=released_chart(released, RELEASED.commit))
            found[f"Defaults of {RELEASED.version}"] = released.namespace
        yield found


def run(_runs: int, charts: Iterable[str] = tuple(IMAGES)) -> None:
    """Measures on the running test bed, and prints a table."""
    print("| Chart | Variant | CPU | Ratio | Memory | API requests per minute |", "| --- " * 6 + "|", sep="\n", flush=True)
    with closing(Bed()) as bed:
        if bed.foreign:
            raise Failed("this benchmark reads the cgroups of the test bed; unset KUBECONFIG")
        for chart in charts:
            bed.images(IMAGES[chart])
            with variants(bed, chart) as namespaces:
                time.sleep(SETTLE_SECONDS)
                costs = measure(bed, list(namespaces.values()), WINDOW_SECONDS)
            for title, cost in zip(namespaces, costs, strict=True):
                cpu = f"{cost.millicores:.1f}m | {cost.millicores / costs[0].millicores:.2f}"
                print(f"| {chart} | {title} | {cpu} | {cost.mebibytes:.0f} MiB | {cost.requests_per_minute:.0f} |", flush=True)
