"""Runs the stages of ci/test and reports what passed, failed, was skipped and was left out."""

import re
import resource
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO

ROOT = Path(__file__).resolve().parents[2]
IDLE = ("nice", "-n", "19")
TESTS = re.compile(r"^(?:test result: \w+\. )?(\d+) passed[;,] (\d+) failed")


def missing(*programs: str) -> str:
    """A reason to skip a stage if any of the programs is not installed, or an empty string."""
    absent = [program for program in programs if not shutil.which(program)]
    return f"not installed: {', '.join(absent)}" if absent else ""


def spawn(command: tuple[object, ...], output: int | IO[str]) -> subprocess.Popen[str]:
    """Starts a command in the repository, with both of its streams in one."""
    return subprocess.Popen([str(word) for word in command], cwd=ROOT, stdout=output, stderr=subprocess.STDOUT, errors="replace")


def cpu_seconds() -> float:
    """The CPU time of the commands that have been waited for. The test bed's processes are not among them."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


@dataclass
class Stages:
    """The results so far. In strict mode a skipped stage counts as a failure, but one that is left out does not."""

    strict: bool
    passed: int = 0
    failed: int = 0
    failures: list[str] = field(default_factory=list)
    skipped: dict[str, str] = field(default_factory=dict)
    left_out: dict[str, str] = field(default_factory=dict)
    times: dict[str, tuple[float, float]] = field(default_factory=dict)  # elapsed and CPU seconds
    background: dict[str, tuple[subprocess.Popen[str], IO[str]]] = field(default_factory=dict)
    warming: list[subprocess.Popen[str]] = field(default_factory=list)

    def run(self, title: str, *command: object, skip: str = "", leave_out: str = "") -> bool:
        """Runs a stage unless it is not needed (`leave_out`) or cannot run (`skip`). Counts its tests, or else the stage itself."""
        if leave_out:
            self.left_out[title] = leave_out
            print(f"== {title}: left out ({leave_out})\n", flush=True)
            return False
        return not self._skips(title, skip) and self._count(title, *self._follow(title, spawn(command, subprocess.PIPE)))

    def start(self, title: str, *command: object, skip: str = "") -> None:
        """Starts a stage on the CPU time that other stages leave idle. `finish` counts it."""
        if not self._skips(title, skip):
            log = tempfile.TemporaryFile("w+", errors="replace")  # noqa: SIM115 (`finish` closes it)
            self.background[title] = (spawn((*IDLE, *command), log), log)

    def warm(self, *command: object) -> None:
        """Fills a cache on idle CPU time. The result is ignored: the stage that needs the cache repeats a failed command."""
        self.warming.append(spawn((*IDLE, *command), subprocess.DEVNULL))

    def finish(self) -> None:
        """Waits for what `start` and `warm` began, and prints the output of the stages."""
        while self.background:
            title, (process, log) = self.background.popitem()
            with log:
                self._count(title, *self._follow(f"{title}, after the other stages", process, log))
        if self.warming:
            with self._timed("build the tools, after the other stages"):
                while self.warming:
                    self.warming.pop().wait()

    def prepare(self, title: str, *command: object) -> str:
        """Runs a set-up command. If it fails, returns the reason to skip the stages that depend on it."""
        good, lines = self._follow(title, spawn(command, subprocess.PIPE))
        return "" if good else f"could not {title}: {lines[-1].strip() if lines else 'no output'}"

    @contextmanager
    def _timed(self, title: str) -> Iterator[None]:
        begun, used = time.monotonic(), cpu_seconds()
        yield
        self.times[title] = (time.monotonic() - begun, cpu_seconds() - used)

    def _skips(self, title: str, reason: str) -> bool:
        if reason:
            self.skipped[title] = reason
            print(f"== {title}: skipped ({reason})\n", flush=True)
        return bool(reason)

    def _count(self, title: str, good: bool, lines: list[str]) -> bool:
        counts = [match for line in lines if (match := TESTS.match(line))]
        self.passed += sum(int(match[1]) for match in counts) if counts else good
        self.failed += max(sum(int(match[2]) for match in counts), not good)
        if not good:
            self.failures.append(title)
        return good

    def _follow(self, title: str, process: subprocess.Popen[str], log: IO[str] | None = None) -> tuple[bool, list[str]]:
        print(f"== {title}", flush=True)
        lines = []
        with self._timed(title), process:
            if log:
                process.wait()
                log.seek(0)
            for line in log or process.stdout or ():
                print(line, end="", flush=True)
                lines.append(line)
        good = process.returncode == 0
        print(f"== {title}: {'passed' if good else 'FAILED'} in {self.times[title][0]:.0f} s\n", flush=True)
        return good, lines

    def report(self) -> int:
        """Prints the summary and returns the exit code."""
        self.finish()
        total = (sum(elapsed for elapsed, _ in self.times.values()), sum(cpu for _, cpu in self.times.values()))
        for title, (elapsed, cpu) in [*self.times.items(), ("total", total)]:
            print(f"{elapsed:6.0f} s {cpu:6.0f} CPU s  {title}")
        for title, reason in self.left_out.items():
            print(f"left out: {title}: {reason}")
        for title in self.failures:
            print(f"failed: {title}")
        for title, reason in self.skipped.items():
            print(f"{'failed, because CI=true forbids skipping' if self.strict else 'skipped'}: {title}: {reason}")
        failed = self.failed + (len(self.skipped) if self.strict else 0)
        skipped = f", {len(self.skipped)} skipped" if self.skipped and not self.strict else ""
        print(f"{self.passed} passed, {failed} failed{skipped}")
        return 1 if failed else 0
