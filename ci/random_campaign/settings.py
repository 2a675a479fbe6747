"""Reads the settings of running servers, to compare a release that has a history with a fresh install."""

from __future__ import annotations

import re

from scenarios.bed import command_result
from scenarios.chart_release import POD_PROGRAM, ChartRelease
from scenarios.rabbitmq_release import RabbitMQ
from scenarios.redis_release import CLUSTER, RedisRelease

# These follow from a server's role, address, password or history, which two installs do not share.
INDIVIDUAL = re.compile(
    r"pidfile|replicaof|slaveof|.*auth|requirepass|.*announce-.*|default_pass|broker(Id|Role|IP.)|haMasterAddress|.*[sS]ecretKey"
    r"|cluster_nodes|midshipsLastMessage"
    # A broker that has files also gets their size under its name before RocketMQ 4.5.2. The current name is compared.
    r"|mapedFileSizeConsumeQueue"
    # This is set only for a start that rebuilds the index, and has no effect afterwards.
    r"|commitLogRecoverMaxNum"
)


def of_pod(release: ChartRelease, pod: str) -> dict[str, str]:
    """The settings of one server."""
    if isinstance(release, RedisRelease):
        lines = release.cli(pod, "CONFIG", "GET", "*").split("\n")
        # A Cluster replica that has restarted publishes the time of its data as its priority, which only Sentinel uses.
        history = ("replica-priority", "slave-priority") if release.chart_name == CLUSTER else ()
        return {key: value for key, value in zip(lines[::2], lines[1::2], strict=False) if key not in history}
    if isinstance(release, RabbitMQ):
        # Without `k`, the order of a map's keys differs between two Erlang VMs.
        script = '[io:format("~p=~0kp~n", [K, V]) || {K, V} <- application:get_all_env(rabbit)], ok.'
        text = release.run(int(pod.rpartition("-")[2]), "rabbitmqctl", "eval", script)
    else:
        is_old = pod in release.without_program()
        request = ["bash", "/scripts/remoting.bash"] if is_old else [POD_PROGRAM, "request"]
        ask = ["exec", "-n", release.namespace, pod, "-c", "broker", "--", *request, "127.0.0.1:10911", "26", ""]
        text = command_result([*release.bed.kubectl, *ask], errors="replace").stdout
    return dict(re.findall(r"^(\w+)=(.*)$", text, re.MULTILINE))


def of_release(release: ChartRelease) -> dict[str, str]:
    """The settings of each server, by pod and name, without the namespace."""
    found: dict[str, str] = {}
    for pod in release.pods("broker" if "broker" in release.components else "server"):
        name = pod["metadata"]["name"]
        settings = of_pod(release, name)
        release.trial.check(settings, f"pod {name} reports no settings")
        found |= {f"{name} {key}": text.replace(release.namespace, "") for key, text in settings.items() if not INDIVIDUAL.fullmatch(key)}
    return found
