"""Celery and its AMQP library, as clients of a RabbitMQ release."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

from .bed import CI
from .programs import python_programs
from .rabbitmq_release import RabbitMQ
from .trial import Failed

CHANNEL = """
import kombu, os, ssl, sys
tls = ":5671/" in os.environ["URI"] and {"cert_reqs": ssl.CERT_NONE}
connection = kombu.Connection(os.environ["URI"], ssl=tls)
channel = connection.channel()
"""
# Reports that it is connected from within its first task.
WORKER = """
import celery, celery.signals
app = celery.Celery("shop", broker=os.environ["URI"], broker_connection_retry=False)
@app.task(name="report")
def report():
    os.write(1, b"connected\\n")
    os.read(0, 1)
    os._exit(0)
celery.signals.worker_ready.connect(lambda **_: report.delay(), weak=False)
app.worker_main(["--quiet", "worker", "--pool", "solo", "--loglevel", "error"])
"""


def start(release: RabbitMQ, code: str, uri: str = "") -> subprocess.Popen[str]:
    """Starts Python code that has an open `channel`."""
    python = python_programs(CI / "load-rabbitmq/celery.txt") / "python"
    command = release.bed.net("timeout", 900, python, "-u", "-W", "ignore", "-c", CHANNEL + code)
    environment = {**os.environ, "URI": uri or release.uri(), "C_FORCE_ROOT": "1"}
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=environment)
    release.bed.leave_to_end(process.terminate)
    return process


def run(release: RabbitMQ, code: str) -> str:
    """Runs such code and returns its output."""
    return start(release, code).communicate(timeout=120)[0]


@contextmanager
def connected(release: RabbitMQ, code: str, uri: str = "") -> Iterator[None]:
    """Runs such code, and keeps its connection open."""
    with start(release, f"{code}\nprint('connected'); sys.stdin.read()", uri) as process:
        if process.stdout and (line := process.stdout.readline()) != "connected\n":
            raise Failed(f"the client did not connect: {line}{process.communicate('', 30)[0]}")
        yield
