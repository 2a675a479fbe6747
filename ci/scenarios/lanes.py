"""Runs the independent parts of a scenario side by side, each in a namespace of its own."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from .trial import Failed, Trial

Part = Callable[[Trial, str], None]


def in_lanes(trial: Trial, prefix: str, parts: Sequence[Part]) -> None:
    """Runs two parts at a time, because the probes of more releases would saturate a small machine. Reports every failure."""

    def run(part: Part) -> str:
        name, own = part.__name__, replace(trial, bed=trial.bed.lane())
        try:
            with own.bed.namespace(f"{prefix}-{name}") as namespace:
                part(own, namespace)
        except Failed as failure:
            trial.note(f"{name} failed: {failure}")
            return f"{name}: {failure}"
        trial.note(f"{name} passed")
        return ""

    trial.bed.publish()
    with ThreadPoolExecutor(2) as threads:
        trial.equal([failure for failure in threads.map(run, parts) if failure], [], "failures")
