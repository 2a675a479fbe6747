"""Makes pods late, as a slow scheduler or volume attachment does."""

from __future__ import annotations

import time
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager, suppress
from threading import Event

from scenarios.chart_release import ChartRelease
from scenarios.kubernetes import Refusal

from .surroundings import mutating

# The API server needs a moment to notice a change of its webhooks.
PROPAGATION_SECONDS = 0.5


def waiting(release: ChartRelease) -> list[str]:
    """The pods that are held back."""
    return [pod["metadata"]["name"] for pod in release.bed.api.list("pods", release.namespace) if pod["spec"].get("schedulingGates")]


def admit(release: ChartRelease, pod: str) -> None:
    """Lets a pod be scheduled, if it still exists."""
    api = release.bed.api
    with suppress(Refusal):
        api.ask("PATCH", api.path("pods", release.namespace, pod), {"spec": {"schedulingGates": None}}, "application/merge-patch+json")


@contextmanager
def held_back(release: ChartRelease, pods: Collection[str]) -> Iterator[None]:
    """New pods with these names wait until they are admitted, or until the block ends."""
    selector = {"key": "statefulset.kubernetes.io/pod-name", "operator": "In", "values": list(pods)}
    try:
        with mutating(release, "gate", {"matchExpressions": [selector]}):
            time.sleep(PROPAGATION_SECONDS)
            yield
    finally:
        time.sleep(PROPAGATION_SECONDS)
        for pod in waiting(release):
            admit(release, pod)


def admit_late(release: ChartRelease, delays: Mapping[str, float], has_ended: Event) -> bool:
    """Admits each pod so many seconds after it first waited, until the event is set and none waits. Returns whether any has waited."""
    since: dict[str, float] = {}
    while (pods := waiting(release)) or not has_ended.is_set():
        for pod in pods:
            if time.monotonic() >= since.setdefault(pod, time.monotonic()) + delays[pod]:
                admit(release, pod)
        time.sleep(0.5)
    return bool(since)
