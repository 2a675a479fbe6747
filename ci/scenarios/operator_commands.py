"""The commands of one family, as an operator runs them on a workstation."""

from __future__ import annotations

import json
import shlex
from dataclasses import dataclass
from typing import Any

from .chart_release import ChartRelease
from .workstation import Workstation

REFUSED = 10


@dataclass
class Operator:
    """Runs one family's commands for a release on a workstation."""

    laptop: Workstation
    release: ChartRelease
    family: str
    flags: str

    def run(self, command: str, *words: str, code: int = 0) -> str:
        """Runs a command that must exit with `code`, and returns its standard output."""
        line = f"kubectl midships {shlex.join([self.family, command, self.release.name, *words])} {self.flags}"
        result = self.laptop.run(line)
        self.release.trial.check(result.returncode == code, f"`{line}` exited with {result.returncode}: {result.stdout}{result.stderr}")
        return result.stdout

    def json(self, command: str, *words: str, code: int = 0) -> dict[str, Any]:
        """The same with JSON output."""
        return dict(json.loads(self.run(command, *words, "--output", "json", code=code)))

    def refused(self, phrase: str, command: str, *words: str) -> None:
        """Checks that a write is refused with a phrase."""
        message = self.json(command, *words, code=REFUSED)["message"]
        self.release.trial.check(phrase in message, f"the refusal of {command} lacks {phrase!r}: {message}")

    def check_events(self, *reasons: str) -> None:
        """Checks that there is an Event with each reason."""
        found = {event.get("reason") for event in self.release.bed.api.list("events", self.release.namespace)}
        self.release.trial.equal(set(reasons) - found, set(), "missing Events")
