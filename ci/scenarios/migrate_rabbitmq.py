"""RabbitMQ: the migration from a cluster that midships does not manage."""

from __future__ import annotations

import json
import signal
import tempfile
from pathlib import Path
from typing import Any

from .authority import Authority
from .bed import CACHE, output
from .guide import Guide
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
NODES = 3
TAKE = {"count": 9, "ackmode": "ack_requeue_false", "encoding": "auto"}
FILES = {
    "enabled_plugins": "[rabbitmq_management].",
    "rabbitmq.conf": "cluster_partition_handling = autoheal\nqueue_master_locator = min-masters\nlog.console = true\n"
    f"default_user = user\ndefault_pass = {PASSWORD}\ncluster_formation.peer_discovery_backend = classic_config\n"
    "listeners.ssl.default = 5671\nssl_options.certfile = /etc/rabbitmq/tls.crt\nssl_options.keyfile = /etc/rabbitmq/tls.key\n"
    "ssl_options.verify = verify_none\n",
}
BITNAMI = "replicaCount: 3\nauth: {username: user, existingPasswordSecret: old-rabbitmq}\nresources: {limits: {memory: 1Gi}}\n"
VALUES = {"replicas": 1, "tuning": {"permitDeprecatedFeatures": True}, "networkPolicy": {"egress": {"enabled": True}}}


class Source(RabbitMQ):
    """Three plain servers with the user, UID and settings of Bitnami's chart, and a wildcard certificate."""

    @property
    def domain(self) -> str:
        """The DNS name of its headless Service."""
        return f"old-rabbitmq-headless.{self.namespace}.svc.cluster.local"

    def host(self, ordinal: int | None = None) -> str:
        """The DNS name of a node."""
        return f"old-{ordinal or 0}.{self.domain}"

    def login(self) -> tuple[str, str]:
        """The administrator."""
        return "user", PASSWORD

    def start(self) -> None:
        """Creates its objects, and waits until it is ready."""
        api, labels = self.bed.api, {"app.kubernetes.io/name": "rabbitmq", "app.kubernetes.io/instance": "old"}
        container = {
            "name": "rabbitmq",
            "image": f"{self.bed.mirror}/library/{self.image}",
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
        with tempfile.TemporaryDirectory() as directory:
            certificates = Authority(Path(directory) / "authority", (f"*.{self.domain}",)).secret()
        self.put_secret("old-ca", {"ca.crt": certificates["ca.crt"]})
        files = {**FILES, **certificates}
        files["rabbitmq.conf"] += f"cluster_formation.classic_config.nodes.1 = rabbit@{self.host(0)}\n"
        api.create("configmaps", self.namespace, {"metadata": {"name": "old"}, "data": files})
        service = {"clusterIP": "None", "publishNotReadyAddresses": True, "selector": labels}
        api.create("services", self.namespace, {"metadata": {"name": "old-rabbitmq-headless"}, "spec": service})
        for ordinal in range(NODES):
            name, node = f"old-{ordinal}", {"USE_LONGNAME": "true", "NODENAME": f"rabbit@{self.host(ordinal)}"}
            variables = {**node, "SERVER_ADDITIONAL_ERL_ARGS": "+S 1:1", "ERLANG_COOKIE": "cookie-of-the-source"}
            container["env"] = [{"name": f"RABBITMQ_{key}", "value": value} for key, value in variables.items()]
            spec = {**pod, "hostname": name, "subdomain": "old-rabbitmq-headless"}
            api.create("pods", self.namespace, {"metadata": {"name": name, "labels": labels}, "spec": spec})
            until(f"{name} is ready", lambda name=name: ready(api.get("pods", self.namespace, name) or {}), 240, every=2)  # type: ignore[misc]
        until("the source has all its nodes", lambda: len(self.api("nodes")) == NODES, 60, every=2)
        self.api("definitions", "POST", DEFINITIONS)


@scenario("migrate-rabbitmq")
def migrate(trial: Trial) -> None:
    """A move from three 3.13 nodes under load, as the guide says, with a wrong password and a killed Job, loses and copies no message."""
    with trial.bed.namespace("accept-migrate-rabbitmq") as namespace:
        source, release = Source(trial, namespace, version="3.13"), RabbitMQ(trial, namespace, name="orders", values=VALUES)
        trial.bed.images(source.image, release.image)
        source.start()
        for name in ("archive", "billing"):
            source.api(f"queues/%2F/{name}", "PUT", {"durable": True})
        copied = {"routing_key": "archive", "payload": "1", "payload_encoding": "string", "properties": {"headers": {"CC": ["billing"]}}}
        source.api("exchanges/%2F/amq.default/publish", "POST", copied)
        trial.equal(len(source.api("queues/%2F/billing/get", "POST", TAKE)), 1, "copies that the source has delivered")
        load = source.load(QUEUES)

        guide = Guide(release, "rabbitmq/migrate.md")
        guide.import_values({"bitnami.yaml": BITNAMI}, "--release", "old", "--source-version", release.version)
        secured = {"migration": {"amqpUrl": f"amqps://{source.host()}:5671", "tlsSecretName": "old-ca"}}
        release.change(guide.save("migrate.yaml", "migration:", secured))
        release.put_secret("old-rabbitmq", {"rabbitmq-password": PASSWORD})
        said = guide.run("helm install orders")
        trial.equal(types(release), types(source), "queue types")
        for phrase in ("skipped ha-mode", "default delivery limit", "queue up behind"):
            trial.check(phrase in said, f"the report lacks {phrase!r}: {said[-3000:]}")
        release.put_secret("wrong", {"rabbitmq-password": "wrong"})
        result = release.apply("upgrade", {"migration": {"secretName": "wrong", "moveMessages": True}})
        trial.check(result.returncode != 0 and "rejected the login" in report(release), f"no refusal of the password: {result.stderr}")
        said = guide.run("migration.moveMessages=true", succeeds=False)
        trial.check("its change of migration.secretName" in said, f"the failed upgrade's value is not named: {said[-3000:]}")
        release.upgrade({"migration": {"secretName": "old-rabbitmq", "moveMessages": False}}, restarts=False)
        release.change({"migration": {"moveMessages": True}})

        upgrade = guide.start("migration.moveMessages=true")
        first = await_shovels(release, set())
        interrupt(release, signal.SIGKILL)
        await_shovels(release, first)
        interrupt(release, signal.SIGTERM)
        trial.equal(release.api("parameters"), [], "shovels after the Job's pod was terminated")
        await_shovels(release, first)
        load.await_progress()
        trial.check(upgrade.poll() is None, "the migration ended while a publisher was connected")
        load.stop()
        guide.finish(upgrade)
        trial.note(report(release))
        trial.equal(release.api("parameters"), [], "shovels after the migration")
        left = {queue["name"]: queue["messages"] for queue in source.api("queues")}
        trial.equal(left, dict.fromkeys(types(release), 0), "messages on the source")
        load.verify(release.uri(login=source.login()))
        taken = [release.api(f"queues/%2F/{name}/get", "POST", TAKE) for name in ("archive", "billing")]
        trial.equal([[message["properties"] for message in queue] for queue in taken], [[copied["properties"]], []], "the message with CC")

        for ordinal in range(NODES):
            trial.bed.api.delete("pods", namespace, f"old-{ordinal}")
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

    until("the shovels run", lambda: len(running()) >= len(QUEUES), 240, every=2)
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
