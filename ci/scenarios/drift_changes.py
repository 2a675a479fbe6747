"""Changes that a person might make by hand, to a rendered object or to a server."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from random import Random
from typing import Any

from .bed import command_result, output
from .chart_release import ChartRelease
from .rabbitmq_release import RabbitMQ
from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .release import Release
from .round_trip import GROUP, TOPIC
from .trial import Failed

# Clients depend on these kinds, so they are drawn more often than the others.
WEIGHTS = {"Service": 6, "NetworkPolicy": 3, "StatefulSet": 2, "ConfigMap": 2}


@dataclass(frozen=True)
class Change:
    """A change, and the words of which `doctor` must use one to name it."""

    description: str
    words: tuple[str, ...]
    make: Callable[[], object]
    heals: bool = False  # whether the servers may undo it by themselves


def leaves(value: object, pointer: str) -> Iterator[tuple[str, object]]:
    """The JSON pointer and the value of each scalar."""
    if isinstance(value, dict | list):
        for key, child in value.items() if isinstance(value, dict) else enumerate(value):
            yield from leaves(child, f"{pointer}/{str(key).replace('/', '~1')}")
    else:
        yield pointer, value


def edits(manifest: dict[str, Any]) -> list[dict[str, object]]:
    """JSON Patch operations, each of which changes, removes or adds one field."""
    found: list[dict[str, object]] = []
    for pointer, value in (leaf for part in ("spec", "data", "rules", "subjects") for leaf in leaves(manifest.get(part, {}), f"/{part}")):
        other = not value if isinstance(value, bool) else value + 1 if isinstance(value, int) else f"{value}x"
        found.append({"op": "replace", "path": pointer, "value": 0 if pointer.endswith("/replicas") else other})
    if manifest["kind"] == "Service":
        found.append({"op": "add", "path": "/spec/selector/track", "value": "blue"})
    rules = manifest.get("spec", {}).get("ingress", [])
    return found + [{"op": "remove", "path": f"/spec/ingress/{index}"} for index in range(len(rules))]


def object_change(release: ChartRelease, manifests: list[dict[str, Any]], random: Random) -> Change:
    """Deletes a rendered object, or edits any field of it that the API server lets change."""
    kubectl = [*release.bed.kubectl, "--namespace", release.namespace]
    kinds = sorted({manifest["kind"] for manifest in manifests})
    [kind] = random.choices(kinds, [WEIGHTS.get(kind, 0.5) for kind in kinds])
    manifest = random.choice([manifest for manifest in manifests if manifest["kind"] == kind])
    name, candidates = manifest["metadata"]["name"], edits(manifest) if random.random() < 0.7 else []
    for edit in random.sample(candidates, len(candidates)):
        command = [*kubectl, "patch", kind, name, "--type", "json", "--patch", json.dumps([edit])]
        if command_result([*command, "--dry-run=server"]).returncode == 0:
            return Change(f"{edit['op']} {edit['path']} of {kind} {name}", (name,), partial(output, command))
    # A missing StatefulSet is named by its component.
    words = (name, "StatefulSets exist") if kind == "StatefulSet" else (name,)
    return Change(f"delete {kind} {name}", words, partial(output, [*kubectl, "delete", kind, name]))


def server_changes(release: ChartRelease) -> list[Change]:
    """Changes to the settings, roles, permissions and definitions of a release's servers."""
    if isinstance(release, RedisRelease):
        return redis_changes(release)
    if isinstance(release, RabbitMQ):
        return rabbitmq_changes(release)
    if isinstance(release, Release):
        return rocketmq_changes(release)
    raise Failed(f"no changes are known for {release.chart_name}")


def redis_changes(release: RedisRelease) -> list[Change]:
    """Commands for a master."""

    def tell(words: list[str]) -> None:
        master = next(pod for pod in release.pod_names() if release.information(pod, "replication")["role"] == "master")
        release.trial.equal(release.cli(master, *words).strip(), "OK", f"the response to {words}")

    settings = ["maxmemory 1", "min-replicas-to-write 5", "appendonly no", "maxmemory-policy allkeys-lru", "timeout 1", "hz 50"]
    commands = {f"CONFIG SET {setting}": setting.split()[0] for setting in settings}
    commands |= {"CLIENT PAUSE 600000 WRITE": "PAUSE", "ACL SETUSER default -set": "default", "ACL SETUSER default resetkeys": "default"}
    if release.chart_name not in (SENTINEL, CLUSTER):
        commands["REPLICAOF 127.0.0.1 1"] = "replica of"
    return [Change(command, (word,), partial(tell, command.split())) for command, word in commands.items()]


def rabbitmq_changes(release: RabbitMQ) -> list[Change]:
    """Requests to the management API, and commands for a node."""
    closed = {"configure": "", "write": "", "read": ""}
    policy = {"pattern": TOPIC, "definition": {"max-length": 0, "overflow": "reject-publish"}}
    requests: list[tuple[str, str, object, str]] = [
        ("DELETE", f"bindings/shop/e/events/q/{TOPIC}/new", None, "binding"),
        ("DELETE", "exchanges/shop/events", None, "events"),
        ("DELETE", f"queues/shop/{TOPIC}", None, TOPIC),
        ("DELETE", "permissions/shop/shop", None, "permissions"),
        ("PUT", "permissions/shop/shop", closed, "permissions"),
        ("DELETE", "users/shop", None, 'user "shop"'),
        ("PUT", "users/shop", {"password": "another", "tags": ""}, "password"),
        ("DELETE", "vhosts/shop", None, 'vhost "shop"'),
        ("PUT", "policies/shop/limits", policy, "limits"),
        ("PUT", "vhost-limits/shop/max-connections", {"value": 0}, "max-connections"),
    ]
    commands = {"set_vm_memory_high_watermark absolute 10MB": "vm_memory_high_watermark", "set_disk_free_limit 900GB": "disk_free_limit"}
    return [
        *(Change(f"{method} {path}", (word,), partial(release.api, path, method, body)) for method, path, body, word in requests),
        *(Change(command, (word,), partial(release.run, 0, "rabbitmqctl", *command.split())) for command, word in commands.items()),
    ]


def rocketmq_changes(release: Release) -> list[Change]:
    """Requests to the master and to the name server."""

    def change(description: str, word: str, code: int, fields: dict[str, str], body: str = "") -> Change:
        # Brokers register with the name servers again every few seconds.
        is_route = code in (205, 216)
        server = ("name-server-0", 9876) if is_route else ("broker-0-master-0", 10911)
        equal = release.trial.equal
        return Change(description, (word,), lambda: equal(release.tell(*server, code, fields, body), 0, description), is_route)

    topic = {"topic": TOPIC, "defaultTopic": "TBW102", "readQueueNums": "2", "writeQueueNums": "2", "perm": "6"}
    topic |= {"topicFilterType": "SINGLE_TAG", "topicSysFlag": "0", "order": "false"}
    settings = ["brokerPermission=4", "brokerPermission=2", "startAcceptSendRequestTimeStamp=9999999999999", "slaveReadEnable=false"]
    return [
        *(change(setting, setting.partition("=")[0], 25, {}, setting) for setting in settings),
        *(change(f"topic {key}={value}", TOPIC, 17, {**topic, key: value}) for key, value in (("perm", "4"), ("perm", "2"))),
        change("topic writeQueueNums=0", TOPIC, 17, {**topic, "writeQueueNums": "0"}),
        change("delete the topic", TOPIC, 215, {"topic": TOPIC}),
        change("pause the group", GROUP, 200, {}, json.dumps({"groupName": GROUP, "consumeEnable": False})),
        change("wipe the write permission", TOPIC, 205, {"brokerName": next(iter(release.brokers()))}),
        change("delete the route", TOPIC, 216, {"topic": TOPIC}),
    ]
