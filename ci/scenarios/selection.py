"""Selects scenarios by tag and by time budget, and draws their variants."""

from __future__ import annotations

import json
import tomllib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from random import Random

from .bed import CI, VERSION, commit_seed
from .trial import Failed, Scenario

CATALOG = Path(__file__).with_name("catalog.toml")
SLOW_MINUTES = 5
PARTS = 8  # of the rotation; each release runs two
FORMER_NAMES = {
    "recover-from-mistakes": ["redis-recovery", "redis-sentinel-recovery", "redis-cluster-recovery", "rocketmq-recovery"],
    "redis-backup-servers": ["redis-replay-versions"],
    "redis-cluster-to-valkey": ["redis-cluster-upgrade-to-valkey"],
    "redis-sentinel-power": ["zone-loss"],
    "redis-sentinel-to-valkey": ["redis-sentinel-upgrade-to-valkey"],
    "rocketmq-kill-name-server-restarts": ["rocketmq-restart-killed"],
}


class SelectionError(Exception):
    """The command line names something unknown, or selects nothing."""


@dataclass(frozen=True)
class Entry:
    """A scenario's row in the catalog."""

    minutes: float
    charts: list[str]
    operations: list[str]
    sweep: int | str = ""  # a part of the rotation, "core" or "separate"
    release: int = 0  # the number of the release that the tags refer to

    @property
    def tags(self) -> list[str]:
        """Everything that `--tag` and `--without` match."""
        flags = {
            "slow": self.minutes > SLOW_MINUTES,
            "release": self.sweep in ("core", self.release % PARTS),
            "release-extra": self.sweep == (self.release + PARTS // 2) % PARTS,
        }
        return [*self.charts, *self.operations, *(tag for tag, is_set in flags.items() if is_set)]


def release_number() -> int:
    """This version's position among the released versions, counted from 1. Patch releases count too."""
    released = tomllib.loads((CI / "released.toml").read_text())["release"]
    return len({release["version"] for release in released} | {VERSION})


def read_catalog(defined: Iterable[str]) -> dict[str, Entry]:
    """Reads the catalog, which must list exactly the defined scenarios."""
    release = release_number()
    catalog = {name: Entry(**row, release=release) for name, row in tomllib.loads(CATALOG.read_text()).items()}
    if differing := sorted(catalog.keys() ^ set(defined)):
        raise Failed(f"ci/scenarios/catalog.toml needs one row per scenario; add or remove: {', '.join(differing)}")
    return catalog


def variants_of(table: Mapping[str, Scenario], name: str) -> list[str]:
    """The names of a scenario's variants."""
    return sorted(variant.name for variant in table.values() if variant.variant_of == name)


def resolve(table: Mapping[str, Scenario], names: list[str], *, draw: bool) -> list[str]:
    """One variant for each name. A name that is both a scenario's and a variant's selects that variant, unless `draw` is set."""
    resolved = []
    for name in (current for given in names for current in FORMER_NAMES.get(given, [given])):
        variants = variants_of(table, name)
        is_drawn = variants and (draw or name not in table)
        resolved.append(Random(f"{commit_seed()} {name}").choice(variants) if is_drawn else name)
    return resolved


def by_tags(catalog: dict[str, Entry], names: list[str], required: list[str], excluded: list[str]) -> list[str]:
    """The named scenarios that have every required tag and no excluded tag."""
    if unknown := [name for name in names if name not in catalog]:
        raise SelectionError(f"unknown scenario {', '.join(unknown)}; `ci/accept --list` shows the names")
    known = {tag for entry in catalog.values() for tag in entry.tags}
    if unknown := [tag for tag in [*required, *excluded] if tag not in known]:
        raise SelectionError(f"unknown tag {', '.join(unknown)}; use one of: {', '.join(sorted(known))}")
    chosen = [name for name in names if set(required).issubset(catalog[name].tags) and set(excluded).isdisjoint(catalog[name].tags)]
    if not chosen:
        raise SelectionError("no scenario matches; a scenario must have every --tag and no --without tag")
    return chosen


def within(catalog: dict[str, Entry], names: list[str], results: Path, minutes: float) -> list[str]:
    """The least recently run scenarios whose expected durations fit into a budget."""
    runs = {name: last_run(results / f"{name}.json", catalog[name].minutes) for name in names}
    chosen, left = [], minutes
    for name in sorted(names, key=lambda name: runs[name][0]):
        _, expected = runs[name]
        if expected <= left:
            chosen.append(name)
            left -= expected
    if not chosen:
        raise SelectionError(f"no selected scenario fits into {minutes:g} minutes; raise --minutes")
    return chosen


def last_run(file: Path, estimate: float) -> tuple[float, float]:
    """When a scenario last ran (0 for never) and its expected minutes. A failed run ends early, so its duration is ignored."""
    try:
        result = json.loads(file.read_text())
    except (FileNotFoundError, json.JSONDecodeError):
        return 0, estimate
    return file.stat().st_mtime, result["seconds"] / 60 if result["passed"] else estimate
