"""Runs the stages of ci/test and reports what passed, failed and was skipped."""

import re
import shutil
import subprocess
import time
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TESTS = re.compile(r"^(?:test result: \w+\. )?(\d+) passed[;,] (\d+) failed")


def missing(*programs: str) -> str:
    """A reason to skip a stage if any of the programs is not installed, or an empty string."""
    absent = [program for program in programs if not shutil.which(program)]
    return f"not installed: {', '.join(absent)}" if absent else ""


@dataclass
class Stages:
    """The results so far. In strict mode a skipped stage counts as a failure."""

    strict: bool
    passed: int = 0
    failed: int = 0
    failures: list[str] = field(default_factory=list)
    skipped: dict[str, str] = field(default_factory=dict)
    seconds: dict[str, float] = field(default_factory=dict)

    def run(self, title: str, *command: object, skip: str = "") -> bool:
        """Runs a stage unless there is a reason to skip it. Counts its tests, or else the stage itself."""
        if skip:
            self.skipped[title] = skip
            print(f"== {title}: skipped ({skip})\n", flush=True)
            return False
        good, lines = self._execute(title, command)
        counts = [match for line in lines if (match := TESTS.match(line))]
        self.passed += sum(int(match[1]) for match in counts) if counts else good
        self.failed += max(sum(int(match[2]) for match in counts), not good)
        if not good:
            self.failures.append(title)
        return good

    def prepare(self, title: str, *command: object) -> str:
        """Runs a set-up command. If it fails, returns the reason to skip the stages that depend on it."""
        good, lines = self._execute(title, command)
        return "" if good else f"could not {title}: {lines[-1].strip() if lines else 'no output'}"

    def _execute(self, title: str, command: tuple[object, ...]) -> tuple[bool, list[str]]:
        print(f"== {title}", flush=True)
        begun, lines = time.monotonic(), []
        words = [str(word) for word in command]
        with subprocess.Popen(words, cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace") as process:
            for line in process.stdout or ():
                print(line, end="", flush=True)
                lines.append(line)
        good = process.returncode == 0
        self.seconds[title] = time.monotonic() - begun
        print(f"== {title}: {'passed' if good else 'FAILED'} in {self.seconds[title]:.0f} s\n", flush=True)
        return good, lines

    def report(self) -> int:
        """Prints the summary and returns the exit code."""
        for title, seconds in self.seconds.items():
            print(f"{seconds:6.0f} s  {title}")
        print(f"{sum(self.seconds.values()):6.0f} s  total")
        for title in self.failures:
            print(f"failed: {title}")
        for title, reason in self.skipped.items():
            print(f"{'failed, because CI=true forbids skipping' if self.strict else 'skipped'}: {title}: {reason}")
        failed = self.failed + (len(self.skipped) if self.strict else 0)
        skipped = f", {len(self.skipped)} skipped" if self.skipped and not self.strict else ""
        print(f"{self.passed} passed, {failed} failed{skipped}")
        return 1 if failed else 0
