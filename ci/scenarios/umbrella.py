"""A parent chart with two Redis subcharts and one RabbitMQ subchart."""

from __future__ import annotations

import json
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .bed import merged, output, program
from .chart_release import ChartRelease
from .kubernetes import lives
from .rabbitmq_release import RabbitMQ, declared
from .redis_release import RedisRelease
from .trial import Trial, scenario

# As OpenShift assigns them: a large UID with no passwd entry, in the root group.
UID = 1_000_680_000
SECURITY = {"runAsUser": UID, "runAsGroup": 0, "fsGroup": UID}
CACHE, SESSIONS, BROKER = "trial-redis", "trial-sessions", "broker"


@dataclass
class Umbrella(ChartRelease):
    """A release of the parent chart in `directory`."""

    directory: str = ""

    @property
    def chart(self) -> list[str]:
        """The parent chart, as Helm's arguments."""
        return [self.directory]

    def pods(self, component: str = "") -> list[dict[str, Any]]:
        """The pods of all subcharts."""
        return self.bed.api.list("pods", self.namespace, f"midships/component={component or 'server'}")

    def hook(self, *arguments: str) -> str:
        """Runs a `midships-hook` command in the release's namespace."""
        return output(self.bed.net(program("midships-hook"), *arguments, "--namespace", self.namespace))


class Broker(RabbitMQ):
    """The RabbitMQ subchart."""

    @property
    def full_name(self) -> str:
        """Its `fullnameOverride`."""
        return BROKER


def write_parent(trial: Trial, directory: Path) -> None:
    """Writes a parent chart that depends on the published charts."""
    (directory / "charts").mkdir()
    for chart in ("redis", "rabbitmq"):
        output([*trial.bed.helm(), "pull", f"{trial.bed.publish()}/{chart}", *trial.bed.plain, "--destination", directory / "charts"])
    aliases = {"cache": "redis", "sessions": "redis", "broker": "rabbitmq"}
    dependencies = [{"name": chart, "version": "*", "alias": alias} for alias, chart in aliases.items()]
    metadata = {"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": dependencies}
    (directory / "Chart.yaml").write_text(json.dumps(metadata))


def parent_values(redis: RedisRelease, broker: Broker, storage_class: str) -> dict[str, Any]:
    """Values in which only `global` names the registry, and the two Redis subcharts still collide."""
    shared = {"imageRegistry": None, "podSecurityContext": SECURITY}
    image = f"{redis.bed.mirror}/library/{redis.image}"
    data = [{"name": "data", "mountPath": "/data"}]
    extended = {
        "server": {
            "resources": {"requests": {"cpu": 0.05}, "limits": {"memory": "0.3Gi", "ephemeral-storage": "1G"}},
            "pod": {
                "annotations": None,
                "initContainers": [{"name": "mark", "image": image, "command": ["sh", "-c", "id -u >/data/mark"], "volumeMounts": data}],
                "sidecars": [
                    {"name": "reader", "image": image, "command": ["sh", "-c", "trap exit TERM; sleep 86400 & wait"], "volumeMounts": data}
                ],
            },
        },
        "persistence": {"storage": {"size": "1G"}},
        "extraManifests": ["apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ .Release.Name }}-extra"],
    }
    return {
        "global": {"imageRegistry": redis.bed.mirror, "imagePullSecrets": [{"name": "pull"}], "storageClass": storage_class},
        "cache": {**redis.values, **shared},
        "sessions": merged({**redis.values, **shared}, extended),
        "broker": {**broker.values, **shared, "fullnameOverride": BROKER},
    }


def check_installed(parent: Umbrella, redis: RedisRelease) -> None:
    """Checks that the global values and the pod extensions took effect, and that the CLI finds each subchart."""
    trial, api = parent.trial, parent.bed.api
    trial.equal(set(lives(parent.pods())), {f"{name}-server-0" for name in (CACHE, SESSIONS, BROKER)}, "server pods")
    for pod in parent.pods():
        name, spec = pod["metadata"]["name"], pod["spec"]
        trial.equal(int(redis.run(name, "id -u", container=spec["containers"][0]["name"])), UID, f"the UID in {name}")
        trial.equal(spec["imagePullSecrets"], [{"name": "pull"}], f"the pull Secrets of {name}")
        trial.check(all(one["image"].startswith(parent.bed.mirror) for one in spec["containers"]), f"{name} uses another registry")
    classes = {one["spec"]["volumeClaimTemplates"][0]["spec"].get("storageClassName") for one in api.list("statefulsets", parent.namespace)}
    trial.equal(classes, {parent.values["global"]["storageClass"]}, "the storage classes")
    trial.equal(int(redis.run(f"{SESSIONS}-server-0", "cat /data/mark", container="reader")), UID, "the init container's file")
    trial.check(api.get("configmaps", parent.namespace, "trial-extra"), "the extra manifest is missing")
    status = parent.hook("status", "--release", parent.name)
    trial.check(all(f"cluster {name}," in status for name in (CACHE, SESSIONS, BROKER)), f"status lacks a subchart: {status}")
    topology = parent.hook("topology", f"{parent.name}/{SESSIONS}")
    trial.check(SESSIONS in topology and CACHE not in topology, f"topology shows another subchart: {topology}")


@scenario("umbrella")
def umbrella(trial: Trial) -> None:
    """Two Redis and one RabbitMQ in a parent chart, with global values and an arbitrary UID; name collisions and renames are refused."""
    bed = trial.bed
    with bed.namespace("accept-umbrella") as namespace, tempfile.TemporaryDirectory(prefix="midships-umbrella-") as directory:
        redis = RedisRelease(trial, namespace, "Redis 7.0")
        broker = Broker(trial, namespace, values={"replicas": 1, **declared(["orders"])})
        bed.images(redis.image, broker.image)
        write_parent(trial, Path(directory))
        pull = {"metadata": {"name": "pull"}, "type": "kubernetes.io/dockerconfigjson", "stringData": {".dockerconfigjson": '{"auths":{}}'}}
        bed.api.create("secrets", namespace, pull)
        classes = json.loads(output([*bed.kubectl, "get", "storageclasses", "--output", "json"]))["items"]
        storage_class = next(one["metadata"]["name"] for one in classes if one.get("allowVolumeExpansion"))
        parent = Umbrella(trial, namespace, "1.0.0", values=parent_values(redis, broker, storage_class), directory=directory)

        trial.check("nameOverride" in parent.refused("install", {}), "the refusal of two aliases does not point to nameOverride")
        parent.succeed("install", {"sessions": {"nameOverride": "sessions"}})
        parent.await_ready(300)
        check_installed(parent, redis)
        for name in (CACHE, SESSIONS):
            redis.cli(f"{name}-server-0", "SET", "owner", name)
        message = {"routing_key": "orders", "payload": "first", "payload_encoding": "string", "properties": {}}
        trial.equal(broker.api("exchanges/%2F/amq.default/publish", "POST", message), {"routed": True}, "the published message")

        trial.check("cannot rename" in parent.refused("upgrade", {"sessions": {"nameOverride": "other"}}), "the rename failed differently")
        before = lives(parent.pods())
        larger = {"server": {"resources": {"limits": {"memory": "400M"}}}, "persistence": {"storage": {"size": "1.5Gi"}}}
        parent.succeed("upgrade", {"sessions": larger})
        restarted = [name for name, life in lives(parent.pods()).items() if life != before[name]]
        trial.equal(restarted, [f"{SESSIONS}-server-0"], "restarted pods")
        claim = bed.api.get("persistentvolumeclaims", namespace, f"data-{SESSIONS}-server-0") or {}
        trial.equal(claim["status"]["capacity"]["storage"], "1536Mi", "the expanded volume")
        for name in (CACHE, SESSIONS):
            trial.equal(redis.cli(f"{name}-server-0", "GET", "owner").strip(), name, f"the key in {name}")
        received = broker.api("queues/%2F/orders/get", "POST", {"count": 2, "ackmode": "ack_requeue_false", "encoding": "auto"})
        trial.equal([one["payload"] for one in received], ["first"], "the queued messages")

        trial.equal(parent.helm("uninstall").returncode, 0, "the exit code of helm uninstall")
        trial.equal(output([*bed.kubectl, "get", "roles", "--namespace", namespace, "--output", "name"]), "", "Roles left behind")
