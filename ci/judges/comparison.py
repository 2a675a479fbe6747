"""What clients saw, and how two such observations differ. No I/O."""

from __future__ import annotations

import hashlib
import json
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Literal, NamedTuple

Change = Literal["missing", "extra", "repeated", "changed"]
# The items that stand for a subject itself, and for the order of its items.
WHOLE, ORDER = "(whole)", "(order)"
REPORTED_LINES = 50


class Subject(NamedTuple):
    """One aspect of a topic, queue, key or other object. `place` is its broker group and queue, virtual host or database."""

    kind: str
    name: str
    place: str = ""

    def __str__(self) -> str:
        return f"{self.kind} {self.name}" + (f" at {self.place}" if self.place else "")


# The identity and the content of each message, field or member. Order counts, so observers sort what has none.
Items = list[tuple[str, str]]
Observation = dict[Subject, Items]


@dataclass(frozen=True)
class Difference:
    """One item that differs, with the content of each of its occurrences."""

    change: Change
    subject: Subject
    item: str
    before: tuple[str, ...] = ()
    after: tuple[str, ...] = ()


@dataclass(frozen=True)
class Excuse:
    """Differences that an operation may cause. `reason` cites the documented limit, and the fields after `change` are glob patterns."""

    reason: str
    change: Change
    kind: str
    name: str = "*"
    place: str = "*"
    item: str = "*"

    def covers(self, difference: Difference) -> bool:
        """Whether the difference is allowed."""
        patterns = (self.kind, self.name, self.place, self.item)
        return difference.change == self.change and all(map(fnmatchcase, (*difference.subject, difference.item), patterns))


def matches(name: str, patterns: Iterable[str]) -> bool:
    """Whether a name matches any glob pattern."""
    return any(fnmatchcase(name, pattern) for pattern in patterns)


def digest(content: bytes) -> str:
    """A short stand-in for large or secret content."""
    return f"{len(content)} bytes {hashlib.sha256(content).hexdigest()[:16]}"


def settings(table: Mapping[str, object]) -> Items:
    """The fields of a JSON object. Servers omit empty fields inconsistently, so those count as absent."""
    return sorted((name, json.dumps(value, sort_keys=True)) for name, value in table.items() if value not in (None, {}, []))


def compare(before: Observation, after: Observation, excuses: Collection[Excuse] = (), ignore: Collection[str] = ()) -> list[Difference]:
    """Every difference that is not excused, except in subjects whose name matches a pattern in `ignore`."""
    differences: list[Difference] = []
    for subject in sorted(before.keys() | after.keys()):
        if matches(subject.name, ignore):
            continue
        if subject not in before or subject not in after:
            differences.append(Difference("missing" if subject in before else "extra", subject, WHOLE))
        differences += _compare_items(subject, before.get(subject, []), after.get(subject, []))
    return [difference for difference in differences if not any(excuse.covers(difference) for excuse in excuses)]


def _occurrences(items: Items) -> dict[str, tuple[str, ...]]:
    found = defaultdict(list)
    for item, content in items:
        found[item].append(content)
    return {item: tuple(contents) for item, contents in found.items()}


def _compare_items(subject: Subject, before: Items, after: Items) -> Iterator[Difference]:
    old, new = _occurrences(before), _occurrences(after)
    for item in old | new:
        was, now = old.get(item, ()), new.get(item, ())
        if len(now) < len(was):
            yield Difference("missing", subject, item, was, now)
        if not was:
            yield Difference("extra", subject, item, was, now)
        if len(now) > max(len(was), 1):
            yield Difference("repeated", subject, item, was, now)
        # Checked separately, so that an excuse for duplicates does not hide a changed original.
        shorter, longer = sorted((was, now), key=len)
        remaining = iter(longer)
        if not all(content in remaining for content in shorter):
            yield Difference("changed", subject, item, was, now)
    kept = {item for item in old if len(old[item]) == len(new.get(item, ()))}
    orders = ([item for item, _ in items if item in kept] for items in (before, after))
    for expected, found in zip(*orders, strict=True):
        if expected != found:
            yield Difference("changed", subject, ORDER, (expected,), (found,))
            break


def report(differences: Iterable[Difference]) -> str:
    """One line for each subject and kind of change, with a count and an example. Only the first lines are listed."""
    groups = defaultdict(list)
    for difference in differences:
        groups[difference.subject, difference.change].append(difference)
    lines = []
    for (subject, change), (first, *others) in groups.items():
        contents = f" was {list(first.before)}, is {list(first.after)}" if first.item != WHOLE else ""
        lines.append(f"{change}: {subject}: {first.item}{contents}" + (f", and {len(others)} more" if others else ""))
    omitted = len(lines) - REPORTED_LINES
    return "\n".join(lines[:REPORTED_LINES]) + (f"\nand {omitted} more lines" if omitted > 0 else "")
