"""Load for RabbitMQ: numbered messages with publisher confirms, and the check that none is lost."""

from __future__ import annotations

import hashlib
import itertools
import os
import shutil
import subprocess
import threading
import time
from collections.abc import Sequence
from functools import cache
from pathlib import Path

from .bed import CACHE, CI, ROOT, output
from .trial import Failed, Trial, until

SOURCES = CI / "load-rabbitmq"


@cache
def load_program() -> Path:
    """The client binary, built once per version of its sources."""
    files = [SOURCES / "Cargo.toml", SOURCES / "Cargo.lock", *sorted(SOURCES.glob("src/*.rs"))]
    cached = CACHE / "load-rabbitmq" / hashlib.sha256(b"".join(file.read_bytes() for file in files)).hexdigest()[:16]
    if not cached.exists():
        print("building the RabbitMQ load generator, once", flush=True)
        target = ROOT / "target/load-rabbitmq"
        output(["cargo", "build", "--locked", "--manifest-path", files[0], "--target-dir", target], cwd=ROOT)
        cached.parent.mkdir(parents=True, exist_ok=True)
        partial = cached.with_suffix(f".{os.getpid()}")
        shutil.copy2(next(target.glob("*/debug/load-rabbitmq")), partial)
        partial.rename(cached)
    return cached


class Client:
    """One running publisher or consumer. It reconnects until it is stopped."""

    def __init__(self, trial: Trial, action: str, uri: str, queues: Sequence[str]) -> None:
        self.messages: list[str] = []  # confirmed or received
        self.times: list[float] = []
        self.errors: list[str] = []
        command, pipe = trial.bed.net(load_program(), action, *queues), subprocess.PIPE
        environment = {**os.environ, "AMQP_URI": uri}
        self._process = subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=subprocess.STDOUT, text=True, env=environment)
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()
        trial.bed.leave_to_end(self.stop)

    def _read(self) -> None:
        for line in self._process.stdout or ():
            event, _, body = line.strip().partition(" ")
            if event in ("confirmed", "received"):
                self.times.append(time.monotonic())
                self.messages.append(body)
            else:
                self.errors.append(line.strip())

    def stop(self) -> None:
        """Stops the client and reads its remaining events."""
        if self._process.stdin:
            self._process.stdin.close()
        self._process.wait(60)
        self._reader.join()


class Load:
    """Publishes up to ten messages a second to existing queues, starting at once.

    Nothing is consumed before `verify`, so every message has to survive all that happens in between.
    """

    def __init__(self, trial: Trial, uri: str, queues: Sequence[str], streams: Sequence[str] = ()) -> None:
        self.trial, self._uri = trial, uri
        self._names = {*queues, *streams}
        self._queues = [*queues, *(f"stream:{name}" for name in streams)]
        self.publisher = Client(trial, "publish", uri, self._queues)
        self.await_progress()

    def await_progress(self, seconds: float = 180) -> None:
        """Waits until every queue has confirmed another message."""
        start = len(self.publisher.messages)

        def silent() -> set[str]:
            return self._names - {message.rpartition(" ")[0] for message in self.publisher.messages[start:]}

        try:
            until("confirms", lambda: not silent(), seconds, every=1)
        except Failed as timeout:
            raise Failed(f"no confirms from {sorted(silent())} in {seconds} s; last errors: {self.publisher.errors[-3:]}") from timeout

    def stop(self) -> None:
        """Stops publishing."""
        self.publisher.stop()

    def verify(self, uri: str = "", label: str = "load", seconds: float = 180) -> None:
        """Stops publishing and consumes, optionally from another URI. Fails unless every confirmed message arrives."""
        self.stop()
        confirmed = set(self.publisher.messages)
        consumer = Client(self.trial, "consume", uri or self._uri, self._queues)
        try:
            until("messages", lambda: confirmed <= set(consumer.messages), seconds, every=1)
        except Failed as timeout:
            lost = sorted(confirmed - set(consumer.messages))
            raise Failed(f"lost {len(lost)} of {len(confirmed)} confirmed messages: {lost[:5]}; {consumer.errors[-3:]}") from timeout
        finally:
            consumer.stop()
        duplicates = len(consumer.messages) - len(set(consumer.messages))
        gap = max((later - earlier for earlier, later in itertools.pairwise(self.publisher.times)), default=0)
        self.trial.figure(label, f"{len(confirmed)} confirmed, none lost, {duplicates} duplicates, longest gap {gap:.1f} s")
