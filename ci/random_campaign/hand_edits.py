"""Changes a live setting before a preview, as someone on call would."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from scenarios.bed import output
from scenarios.chart_release import ChartRelease
from scenarios.rabbitmq_release import RabbitMQ
from scenarios.redis_release import RedisRelease
from scenarios.release import Release

from .settings import of_pod


@dataclass
class HandEdit:
    """A setting that clients do not notice, with the functions that read and write it."""

    name: str
    value: str
    read: Callable[[], str]
    write: Callable[[str], object]


def hand_edit(release: ChartRelease, *, protects_data: bool) -> HandEdit | None:
    """A setting of the first server, if the release has one."""
    if isinstance(release, RabbitMQ):
        path = f"permissions/%2F/{release.api('whoami')['name']}"

        def write(pattern: str) -> object:
            return release.api(path, "PUT", {"configure": pattern, "write": ".*", "read": ".*"})

        return HandEdit("configure", "^.*$", lambda: str(release.api(path)["configure"]), write)
    pods = release.pods("broker" if isinstance(release, Release) else "server")
    if not pods:
        return None
    pod = pods[0]["metadata"]["name"]
    if isinstance(release, RedisRelease):
        key, text = ("maxmemory", "0") if protects_data else ("lfu-log-factor", "11")
        return HandEdit(key, text, lambda: of_pod(release, pod)[key], lambda it: release.cli(pod, "CONFIG", "SET", key, it))
    name, value = ("transactionCheckMax", "16") if protects_data else ("maxTransferCountOnMessageInDisk", "9")
    client = ["exec", "-n", release.namespace, pod, "-c", "broker", "--", "sh", "/scripts/cli.sh", "updateBrokerConfig", "-k", name]

    def update(new: str) -> object:
        address = f"127.0.0.1:{of_pod(release, pod)['listenPort']}"
        return output([*release.bed.kubectl, *client, "-b", address, "-v", new])

    return HandEdit(name, value, lambda: of_pod(release, pod)[name], update)
