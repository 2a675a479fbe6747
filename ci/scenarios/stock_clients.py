"""Runs the applications in examples/ through the changes of a release, and judges them by their output.

An application prints `acknowledged ID` after each successful write, `received ID` after each delivery, and `failed REASON` after an error.
"""

from __future__ import annotations

import base64
import os
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from itertools import pairwise
from pathlib import Path

from .bed import output
from .chart_release import ChartRelease
from .trial import Failed, until

RESUME_SECONDS = 180


@dataclass
class Application:
    """One example application, and what it has printed in all its runs."""

    name: str
    command: Sequence[str]
    consumes: bool = False  # whether it must receive every message that it sent
    acknowledged: dict[str, float] = field(default_factory=dict)
    received: dict[str, float] = field(default_factory=dict)
    failures: list[str] = field(default_factory=list)
    process: subprocess.Popen[str] | None = None

    def start(self, command: Sequence[str], environment: Mapping[str, str], log: Path) -> None:
        """Starts a run, in the directory of its log."""
        pipe, merged = subprocess.PIPE, subprocess.STDOUT
        self.process = subprocess.Popen(command, env=environment, cwd=log.parent, stdout=pipe, stderr=merged, text=True, process_group=0)
        threading.Thread(target=self._read, args=(self.process, log), daemon=True).start()

    def _read(self, process: subprocess.Popen[str], log: Path) -> None:
        with log.open("a", buffering=1) as copy:
            for line in process.stdout or ():
                copy.write(f"{time.strftime('%T')} {line}")
                match line.strip().partition(" "):
                    case ("acknowledged", _, name):
                        self.acknowledged[name] = time.monotonic()
                    case ("received", _, name):
                        self.received.setdefault(name, time.monotonic())
                    case ("failed", _, reason):
                        self.failures.append(reason)

    def stop(self) -> None:
        """Ends the run as the kubelet does."""
        if self.process is not None:
            with suppress(ProcessLookupError, subprocess.TimeoutExpired):
                os.killpg(self.process.pid, signal.SIGTERM)
                self.process.wait(30)
            with suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()

    def works_since(self, moment: float) -> bool:
        """Whether two seconds' worth of consecutive writes have succeeded since then. A consumer must have received them too."""
        if self.process is None or self.process.poll() is not None:
            raise Failed(f"{self.name} has exited; its last error: {self.failures[-1:]}")
        newest = [(name, at) for name, at in list(self.acknowledged.items()) if at > moment][-30:]
        delivered = [at for name, at in newest if not self.consumes or name in self.received]
        return len(delivered) >= 10 and time.monotonic() - delivered[-1] < 5

    def missing(self, before: float) -> list[str]:
        """The messages that were acknowledged before a moment, and have not been received."""
        return [name for name, at in list(self.acknowledged.items()) if self.consumes and at < before and name not in self.received]


def longest_pause(moments: Sequence[float], begun: float) -> float:
    """The longest time without an event since `begun`."""
    return max((later - earlier for earlier, later in pairwise([begun, *sorted(at for at in moments if at > begun)])), default=0.0)


@dataclass
class Applications:
    """The applications of one release. Each key of its connection Secret is an environment variable, as with `envFrom` and a prefix."""

    release: ChartRelease
    prefix: str
    members: Sequence[Application]
    trust: Mapping[str, str]

    def connection(self) -> dict[str, str]:
        """The keys of the connection Secret."""
        secret = self.release.bed.api.get("secrets", self.release.namespace, f"{self.release.full_name}-connection") or {"data": {}}
        return {key: base64.b64decode(value).decode() for key, value in secret["data"].items()}

    def start(self) -> None:
        """Starts the applications with the current Secret, and waits until they work."""
        begun = time.monotonic()
        self.launch()
        self.await_work(begun, "a start")

    def launch(self) -> None:
        """Starts the applications with the current Secret."""
        bed = self.release.bed
        logs = bed.explanations / self.release.namespace / "applications"
        logs.mkdir(parents=True, exist_ok=True)
        variables = {self.prefix + key: value for key, value in self.connection().items()}
        # The search path of a pod, which short host names need.
        domains = f"search {self.release.namespace}.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n"
        (logs / "resolv.conf").write_text(output(bed.net("grep", "^nameserver", "/etc/resolv.conf")) + domains)
        as_in_pod = ["sh", "-c", 'mount --bind resolv.conf /etc/resolv.conf && exec "$@"', "application"]
        for member in self.members:
            environment = {**os.environ, "PYTHONUNBUFFERED": "1", **self.trust, **variables}
            member.start(bed.net(*as_in_pod, *member.command), environment, logs / f"{member.name}.log")

    def stop(self) -> None:
        """Ends the applications."""
        for member in self.members:
            member.stop()

    def restart(self) -> None:
        """Replaces the applications, as `kubectl rollout restart` does after a change of the Secret."""
        self.stop()
        self.start()

    def survive(self, event: str, cause: Callable[[], object]) -> None:
        """Causes an event. Every application must resume by itself, and receive all that was acknowledged. Records the pauses."""
        trial, begun, errors = self.release.trial, time.monotonic(), [len(member.failures) for member in self.members]
        cause()
        self.await_work(time.monotonic(), event)
        for member, before in zip(self.members, errors, strict=True):
            figure = f"writes paused {longest_pause(list(member.acknowledged.values()), begun):.1f} s"
            if member.consumes:
                figure += f", deliveries {longest_pause(list(member.received.values()), begun):.1f} s"
            trial.figure(f"{member.name}, {event}", f"{figure}, {len(member.failures) - before} errors")
        trial.note(f"{self.release.full_name}: all applications work after {event}")

    def await_work(self, moment: float, event: str) -> None:
        """Waits until every application has written since a moment, and has received all that was acknowledged before it."""

        def stalled() -> list[Application]:
            return [member for member in self.members if not member.works_since(moment) or member.missing(moment)]

        try:
            until("the applications work", lambda: not stalled(), RESUME_SECONDS)
        except Failed as failure:
            details = [
                f"{member.name} lacks {len(member.missing(moment))} messages, last error: {member.failures[-1:]}" for member in stalled()
            ]
            raise Failed(f"after {event}: {failure}: {'; '.join(details)}") from failure


@contextmanager
def running(release: ChartRelease, prefix: str, members: Sequence[Application], authority: str = "") -> Iterator[Applications]:
    """Runs applications. Each runtime trusts the CA certificate `authority` in the way that the manual describes."""
    with tempfile.TemporaryDirectory() as directory:
        trust = {}
        if authority:
            certificate, store = Path(directory) / "ca.crt", Path(directory) / "truststore.p12"
            certificate.write_text(authority)
            output(["keytool", "-importcert", "-noprompt", "-file", certificate, "-keystore", store, "-storepass", "changeit"])
            trust = {
                "SSL_CERT_FILE": str(certificate),
                "NODE_EXTRA_CA_CERTS": str(certificate),
                "JAVA_TOOL_OPTIONS": f"-Djavax.net.ssl.trustStore={store} -Djavax.net.ssl.trustStorePassword=changeit",
            }
        applications = Applications(release, prefix, members, trust)
        try:
            applications.start()
            yield applications
        finally:
            applications.stop()
