"""Runs a client in another process, which has the packages of `requirements.txt` and reaches the servers' network."""

from __future__ import annotations

import pickle
import pkgutil
import subprocess
import sys
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import cast

from .comparison import Observation
from .judge import JudgeError, Part

REQUIREMENTS = Path(__file__).with_name("requirements.txt")
TIMEOUT_SECONDS = 600


@dataclass(frozen=True)
class Worker:
    """A proxy for the class that `client` names as `module:Class`. `python` is the command that starts the interpreter."""

    python: Sequence[str]
    client: str
    arguments: Mapping[str, object]

    def fill(self, without: Collection[Part]) -> None:
        """See `Client`."""
        self.call("fill", without)

    def enlarge(self, count: int) -> None:
        """See `Client`."""
        self.call("enlarge", count)

    def mark(self, label: str) -> None:
        """See `Client`."""
        self.call("mark", label)

    def observe(self, ignore: Collection[str]) -> Observation:
        """See `Client`."""
        return cast(Observation, self.call("observe", ignore))

    def exercise(self, before: Observation) -> tuple[Observation, Observation]:
        """See `Client`."""
        return cast(tuple[Observation, Observation], self.call("exercise", before))

    def call(self, method: str, *values: object) -> object:
        """Calls a method of a new client."""
        start = f"import sys; sys.path.insert(0, {str(Path(__file__).parents[1])!r}); import {__name__}; {__name__}.serve()"
        command, request = [*self.python, "-I", "-c", start], pickle.dumps((self.client, self.arguments, method, values))
        try:
            result = subprocess.run(command, input=request, capture_output=True, check=True, timeout=TIMEOUT_SECONDS)
        except (subprocess.CalledProcessError, subprocess.TimeoutExpired) as error:
            details = (error.stderr or b"no result").decode(errors="replace")[-3000:]
            raise JudgeError(f"{self.client}.{method} failed: {details}") from None
        return pickle.loads(result.stdout)


def serve() -> None:
    """Answers the request on standard input."""
    client, arguments, method, values = pickle.load(sys.stdin.buffer)
    results, sys.stdout = sys.stdout.buffer, sys.stderr
    pickle.dump(getattr(pkgutil.resolve_name(client)(**arguments), method)(*values), results)
    results.flush()
