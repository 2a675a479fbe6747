"""Runs a program of this directory that uses RocketMQ's Java client and takes its commands on standard input."""

from __future__ import annotations

import os
import subprocess
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from .bed import CI, Bed, output
from .trial import Failed, until


@dataclass
class JavaProgram:
    """The running Java program."""

    process: subprocess.Popen[str]

    def __call__(self, *words: object) -> list[str]:
        """Runs one of its commands."""
        assert self.process.stdin
        assert self.process.stdout
        print(*words, file=self.process.stdin, flush=True)
        said = ""
        for line in self.process.stdout:
            if line.startswith("="):
                return line.split()[1:]
            said += line
        raise Failed(f"the Java client has ended at {words}: {said[-3000:]}")

    def receives(self, group: str, expected: set[str]) -> Counter[str]:
        """Waits until a group has accepted these messages, and returns all that it has accepted."""
        until(f"{group} has accepted {len(expected)} messages", lambda: expected <= set(self("accepted", group)), 180, 0.5)
        return Counter(self("accepted", group))


@contextmanager
def java_program(
    bed: Bed | None, home: Path, words: list[str], environment: dict[str, str] | None = None, *, sources: Path = Path(__file__).parent
) -> Iterator[JavaProgram]:
    """Compiles the class that the first word names, and starts it in the cluster's network, or without a bed on this machine.

    It can use the RocketMQ client, and the jars in `home`.
    """
    libraries = f"{output([CI / 'load/build']).strip()}/lib/*:{home}/*"
    output(["javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", libraries, "-d", home, sources / f"{words[0]}.java"])
    options = ["-Xmx200m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Duser.home={home}"]
    options.append("-Drocketmq.client.rebalance.waitInterval=2000")
    command = ["java", *options, "-cp", f"{home}:{libraries}", *words]
    command = bed.net(*command) if bed else command
    with subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env={**os.environ, **(environment or {})}
    ) as process:
        yield JavaProgram(process)
