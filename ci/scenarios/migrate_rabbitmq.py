"""RabbitMQ: the migration from a cluster that midships does not manage."""

from __future__ import annotations

import json
import signal
from typing import Any

from .bed import CACHE, output
from .kubernetes import ready
from .rabbitmq_release import RabbitMQ
from .sabotage import PROGRAM, pod_processes
from .thorough import ends_well
from .trial import Trial, scenario, until

PASSWORD = "old p@ss/word"
QUEUES = ["orders", "payments", "transient"]
DEFINITIONS = {
    "vhosts": [{"name": "/"}],
    "users": [{"name": name, "password": PASSWORD, "tags": ["administrator"]} for name in ("user", "admin")],
    "permissions": [{"user": "user", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}],
    "policies": [
        {"vhost": "/", "name": "ha", "pattern": ".", "priority": 0, "definition": {"ha-mode": "all", "queue-master-locator": "min-masters"}}
    ],
    "queues": [
        {"vhost": "/", "name": name, "durable": name != "transient", "auto_delete": False, "arguments": arguments}
        for name, arguments in [("orders", {}), ("payments", {"x-queue-type": "quorum"}), ("transient", {})]
    ],
    "bindings": [
        {"vhost": "/", "source": "amq.topic", "destination": "payments", "destination_type": "queue", "routing_key": "#", "arguments": {}}
    ],
}
FILES = {
    "enabled_plugins": "[rabbitmq_management].",
    "rabbitmq.conf": "cluster_partition_handling = autoheal\nqueue_master_locator = min-masters\nlog.console = true\n"
    "load_definitions = /etc/rabbitmq/definitions.json\n",
    "definitions.json": json.dumps(DEFINITIONS),
}
VALUES = {
    "plugins": ["rabbitmq_shovel_management"],
    "tuning": {"permitDeprecatedFeatures": True},
    "networkPolicy": {"egress": {"enabled": True}},
    "migration": {
        "enabled": True,
        "managementUrl": "http://old-headless:15672",
        "username": "user",
        "secretName": "old",
        "secretKey": "rabbitmq-password",
    },
}


class Source(RabbitMQ):
    """A plain server with the user, UID and settings of Bitnami's chart."""

    def host(self, ordinal: int | None = None) -> str:  # noqa: ARG002 (it has one pod)
        """The DNS name of its headless Service."""
        return f"old-headless.{self.namespace}.svc.cluster.local"

    def login(self) -> tuple[str, str]:
        """The administrator."""
        return "user", PASSWORD

    def start(self) -> None:
        """Creates its objects, and waits until it is ready."""
        api, labels = self.bed.api, {"app.kubernetes.io/name": "rabbitmq", "app.kubernetes.io/instance": "old"}
        container = {
            "name": "rabbitmq",
            "image": f"{self.bed.registry}/library/{self.image}",
            "env": [{"name": "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", "value": "+S 1:1"}],
            "readinessProbe": {"tcpSocket": {"port": 5672}, "periodSeconds": 3},
            "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
            "volumeMounts": [{"name": "files", "mountPath": "/etc/rabbitmq"}, {"name": "data", "mountPath": "/var/lib/rabbitmq"}],
        }
        pod: dict[str, Any] = {
            "containers": [container],
            "terminationGracePeriodSeconds": 1,
            "securityContext": {"runAsNonRoot": True, "runAsUser": 1001, "seccompProfile": {"type": "RuntimeDefault"}},
            "volumes": [{"name": "files", "configMap": {"name": "old"}}, {"name": "data", "emptyDir": {}}],
        }
        api.create("configmaps", self.namespace, {"metadata": {"name": "old"}, "data": FILES})
        api.create("pods", self.namespace, {"metadata": {"name": "old", "labels": labels}, "spec": pod})
        api.create("services", self.namespace, {"metadata": {"name": "old-headless"}, "spec": {"clusterIP": "None", "selector": labels}})
        until("the source is ready", lambda: ready(api.get("pods", self.namespace, "old") or {}), 240, every=2)


@scenario("migrate-rabbitmq")
def migrate(trial: Trial) -> None:
    """A move from 3.13 under load, with a wrong password first and a killed Job, loses no confirmed message."""
    with trial.bed.namespace("accept-migrate-rabbitmq") as namespace:
        source, release = Source(trial, namespace, version="3.13"), RabbitMQ(trial, namespace, values=VALUES)
        trial.bed.images(source.image, release.image)
        source.start()
        load = source.load(QUEUES)

        release.put_secret("old", {"rabbitmq-password": "wrong"})
        result = release.apply("install")
        trial.check(result.returncode != 0 and "rejected the login" in report(release), f"no refusal of the password: {result.stderr}")
        trial.equal(types(release), {}, "queues after the refusal")
        release.put_secret("old", {"rabbitmq-password": PASSWORD})
        release.upgrade(restarts=False)
        trial.equal(types(release), types(source), "queue types")
        trial.check("skipped ha-mode" in report(release), f"the mirroring policy is not reported: {report(release)}")

        helm = release.begin("upgrade", {"migration": {"moveMessages": True}})
        first = await_shovels(release, set())
        interrupt(release, signal.SIGKILL)
        await_shovels(release, first)
        interrupt(release, signal.SIGTERM)
        trial.equal(release.api("parameters"), [], "shovels after the Job's pod was terminated")
        await_shovels(release, first)
        load.await_progress()
        trial.check(helm.running(), "the migration ended while a publisher was connected")
        load.stop()
        result = helm.finish()
        trial.check(result.returncode == 0, f"the migration failed: {result.stderr[-3000:]}")
        trial.note(report(release))
        trial.equal(release.api("parameters"), [], "shovels after the migration")
        left = {queue["name"]: queue["messages"] for queue in source.api("queues")}
        trial.equal(left, dict.fromkeys(types(release), 0), "messages on the source")
        load.verify(release.uri(login=source.login()))

        trial.bed.api.delete("pods", namespace, "old")
        trial.bed.api.delete("secrets", namespace, "old")
        release.upgrade(restarts=False)
        trial.check("no messages remain" in report(release), "a later upgrade changed the report")
        release.upgrade({"migration": {"enabled": False}}, restarts=False)
        trial.check("midships-migration" not in json.dumps(release.api("definitions")), "the disabled migration left objects")


def interrupt(release: RabbitMQ, number: signal.Signals) -> None:
    """Signals the Job's process, and waits until its pod has failed."""
    selector = f"job-name={release.full_name}-migrate"

    def failed() -> int:
        return sum(pod["status"]["phase"] == "Failed" for pod in release.bed.api.list("pods", release.namespace, selector))

    before = failed()
    [process] = pod_processes(release, selector, PROGRAM)
    release.trial.check(process.signal(number), "the Job ended before the signal")
    until("the Job's pod has failed", lambda: failed() > before, 60, every=1)


def report(release: RabbitMQ) -> str:
    """The report of the last run."""
    stored = release.bed.api.get("configmaps", release.namespace, f"{release.full_name}-migrate") or {}
    return str(stored.get("data", {}).get("report", ""))


def types(cluster: RabbitMQ) -> dict[str, str]:
    """The type of each queue."""
    return {queue["name"]: queue["type"] for queue in cluster.api("queues")}


def await_shovels(release: RabbitMQ, earlier: set[str]) -> set[str]:
    """Waits until every queue has a new, running shovel, and returns their names."""

    def running() -> set[str]:
        return {shovel["name"] for shovel in release.api("shovels") if shovel["state"] == "running"} - earlier

    until("the shovels run", lambda: len(running()) == len(QUEUES), 240, every=2)
    return running()


@scenario("migrate-rabbitmq-servers", alone=True)
def against_servers(trial: Trial) -> None:
    """Refusals, length limits, TLS and late queues, between servers from conda-forge on loopback. It needs micromamba."""
    variables = []
    for version in ("3.13.7", "4.2.5"):
        prefix = CACHE / f"rabbitmq-{version}"
        if not (prefix / "lib/rabbitmq").exists():
            output(["micromamba", "create", "-y", "-q", "-p", prefix, "-c", "conda-forge", f"rabbitmq-server={version}"])
        variables.append(f"MIDSHIPS_RABBITMQ_{version[0]}={prefix}")
    ends_well(trial, "env", *variables, "cargo", "test", "-p", "midships-backup-brokers", "--test", "migration", "--", "--ignored")
