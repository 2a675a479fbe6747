"""Small releases of each family with what an application needs, and that application."""

from __future__ import annotations

import os
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .bed import CI, command_result, merged
from .chart_release import ChartRelease
from .programs import python_programs
from .rabbitmq_release import RabbitMQ
from .redis_release import CLUSTER, SENTINEL, STANDALONE, RedisRelease
from .release import OpenRelease
from .round_trip import GROUP, TOPIC
from .trial import Trial

PASSWORD = "shop-password"
USER = {"name": "shop", "secretName": "users", "secretKey": "shop"}
TOPOLOGY = {
    "vhosts": [{"name": "shop"}],
    "users": [USER],
    "permissions": [{"user": "shop", "vhost": "shop", "configure": ".*", "write": ".*", "read": ".*"}],
    "exchanges": [{"name": "events", "vhost": "shop"}],
    "queues": [{"name": TOPIC, "vhost": "shop"}],
    "bindings": [{"source": "events", "destination": TOPIC, "routingKey": "new", "vhost": "shop"}],
    "policies": [{"name": "limits", "vhost": "shop", "pattern": TOPIC, "definition": {"max-length": 1000}}],
}
# The client of each chart, the suffix of its Service, and its ports without and with TLS.
ENTRANCES = {
    STANDALONE: ("redis", "", 6379, 6380),
    SENTINEL: ("sentinel", "-sentinel", 26379, 26380),
    CLUSTER: ("cluster", "", 6379, 6380),
    "rocketmq": ("rocketmq", "-name-server", 9876, 9876),
    "rabbitmq": ("rabbitmq", "", 5672, 5671),
}


def release_of(trial: Trial, namespace: str, chart: str, values: dict[str, Any]) -> ChartRelease:
    """A release that is not installed yet."""
    if chart == "rocketmq":
        own = {"brokers": {"groups": 1}, "topics": [{"name": TOPIC, "queues": 2}], "consumerGroups": [{"name": GROUP}]}
        return OpenRelease(trial, namespace, "5.4.0", values=merged(own, values))
    if chart == "rabbitmq":
        trial.bed.api.create("secrets", namespace, {"metadata": {"name": "users"}, "stringData": {"shop": PASSWORD}})
        return RabbitMQ(trial, namespace, values=merged({"replicas": 1, "topology": TOPOLOGY}, values))
    return RedisRelease(trial, namespace, "Redis 8.8", chart_name=chart, values=values)


@dataclass
class Shop:
    """An application that has read its password once. With the path of a CA, it uses TLS."""

    release: ChartRelease
    authority: Path | None = None

    def __post_init__(self) -> None:
        release = self.release
        kind, suffix, port, tls_port = ENTRANCES[release.chart_name]
        python = python_programs(CI / "load-rabbitmq/celery.txt") / "python" if kind == "rabbitmq" else "python3"
        address = f"{release.full_name}{suffix}.{release.namespace}.svc.cluster.local:{tls_port if self.authority else port}"
        self._command = release.bed.net("timeout", 30, python, "-I", Path(__file__).with_name("round_trip.py"), kind, address)
        password = release.password() if isinstance(release, RedisRelease) else PASSWORD
        self._environment = {**os.environ, "PASSWORD": password, "AUTHORITY": str(self.authority or "")}
        self.addresses: list[str] = []

    def failure(self) -> str:
        """Why a round trip fails, or an empty text."""
        result = command_result([*self._command], env=self._environment)
        self.addresses = result.stdout.split()
        return "" if result.returncode == 0 else (result.stderr.strip() or "timeout").splitlines()[-1][:200]
