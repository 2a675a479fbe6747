"""Installs each server chart with its defaults on a machine that has no CPU to spare."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass

from .chart_release import ChartRelease
from .kubernetes import ready
from .trial import Trial, scenario

INSTALLS = 5
BUSY_LOOPS = 2
IMAGES = {
    "redis": "redis:7.2",
    "redis-sentinel": "redis:7.2",
    "redis-cluster": "redis:7.2",
    "rabbitmq": "rabbitmq:4.3",
    "rocketmq": "rocketmq:5.4.0",
}


@dataclass
class Default(ChartRelease):
    """A release of any chart."""

    chart_name: str = ""  # type: ignore[misc]


@contextmanager
def busy_machine() -> Iterator[None]:
    """Runs loops that end with this process at the latest. On the test bed, pods have a higher CPU weight."""
    with ExitStack() as stack:
        for _ in range(BUSY_LOOPS):
            loop = stack.enter_context(subprocess.Popen(["sh", "-c", 'while kill -0 "$PPID"; do :; done']))
            stack.callback(loop.kill)
        yield


def install_repeatedly(trial: Trial, chart: str) -> None:
    """Every install must succeed, with all servers ready when Helm returns."""
    bed, seconds = trial.bed, []
    bed.images(IMAGES[chart])
    bed.publish()
    for _ in range(INSTALLS):
        with bed.namespace(f"accept-defaults-{chart}") as namespace, busy_machine():
            release = Default(trial, namespace, "", values={"imageRegistry": bed.mirror}, chart_name=chart)
            seconds.append(round(release.succeed("install")))
            servers = bed.api.list("pods", namespace, "statefulset.kubernetes.io/pod-name")
            trial.equal({ready(pod) for pod in servers}, {True}, f"readiness of the {chart} pods")
            trial.note(f"installed {chart} in {seconds[-1]} s")
    trial.figure(f"{chart} install seconds", seconds)


@scenario("default-installs-redis", alone=True)
def redis(trial: Trial) -> None:
    """Each Redis chart installs five times in a row with its defaults, beside two busy loops."""
    for chart in ("redis-sentinel", "redis", "redis-cluster"):
        install_repeatedly(trial, chart)


@scenario("default-installs-rabbitmq", alone=True)
def rabbitmq(trial: Trial) -> None:
    """RabbitMQ installs five times in a row with its defaults, beside two busy loops."""
    install_repeatedly(trial, "rabbitmq")


@scenario("default-installs-rocketmq", alone=True)
def rocketmq(trial: Trial) -> None:
    """RocketMQ installs five times in a row with its defaults, beside two busy loops."""
    install_repeatedly(trial, "rocketmq")
