"""Faults of all three families, diagnosed and fixed from a workstation that reaches only the API server."""

from __future__ import annotations

import base64
import hmac
import json
import secrets
import ssl
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from typing import Any

from . import alerts_rocketmq as remoting
from .alerts_rabbitmq import publish
from .bed import output
from .on_call_engineer import Engineer
from .rabbitmq_clients import connected
from .rabbitmq_release import RabbitMQ, declared
from .redis_backup import VOLUME, create_volume
from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .release import Release
from .trial import Failed, Trial, scenario, until
from .workstation import workstation
from .zone_loss import outage

REDIS = "Redis 8.8"
LOG_FILES = {"logFiles": {"enabled": True}}
# Fills a volume to a percentage.
FILL = 'set -- $(df -Pk "$1" | tail -n 1) "$2"; head -c "$(((($3 + $4) * $7 / 100 - $3) * 1024))" /dev/zero >"$6/ballast"'


@scenario("on-call", needs_power=True, alone=True)
def on_call(trial: Trial) -> None:
    """With TLS and passwords on, `doctor` ranks the true cause of each fault first, and its commands fix them."""
    bed = trial.bed
    bed.publish()
    with ExitStack() as stack, ThreadPoolExecutor() as threads:
        laptop = stack.enter_context(workstation(bed))
        spaces = [stack.enter_context(bed.namespace(f"accept-on-call-{name}")) for name in ("sentinel", "cluster", "rocketmq", "rabbitmq")]
        releases = (
            RedisRelease(trial, spaces[0], REDIS, chart_name=SENTINEL, values={"servers": {"replicas": 1}}),
            RedisRelease(trial, spaces[1], REDIS, chart_name=CLUSTER),
            Release(trial, spaces[2], "5.4.0", values={"brokers": {"groups": 1}}),
            RabbitMQ(trial, spaces[3], values={**declared(["orders"]), **LOG_FILES}),
        )
        sentinel, cluster, rocketmq, rabbitmq = engineers = [Engineer(release, laptop) for release in releases]
        for release in releases:
            bed.images(release.image)
            laptop.pull(release.chart_name)
        # Two releases at a time: the probes of more would saturate a small machine.
        lanes = (((sentinel_faults, sentinel), (cluster_faults, cluster)), ((rocketmq_faults, rocketmq), (rabbitmq_faults, rabbitmq)))
        trial.equal([failure for failures in threads.map(in_turn, lanes) for failure in failures], [], "failures")
        for engineer in (cluster, rabbitmq):
            engineer.is_healthy()
        node_faults(cluster, rabbitmq)
        found = [fault for engineer in engineers for fault in engineer.faults]
        trial.figure("faults", f"{len(found)}, of {len(set(found))} kinds")


def in_turn(lane: Sequence[tuple[Callable[[Engineer], None], Engineer]]) -> list[str]:
    """Runs the faults of each release, and returns the failures. Only the last release stays."""
    failures = []
    for faults, engineer in lane:
        try:
            faults(engineer)
            engineer.await_findings(None)
        except Failed as failure:
            engineer.trial.note(f"{engineer.release.chart_name} failed: {failure}")
            failures.append(str(failure))
        if engineer is not lane[-1][1]:
            engineer.release.bed.remove_namespace(engineer.release.namespace)
    return failures


def sentinel_faults(engineer: Engineer) -> None:
    """Full memory, lost Sentinels, a backup that is overdue and a certificate that expires."""
    release = engineer.release
    assert isinstance(release, RedisRelease)
    create_volume(release.trial, release.namespace)
    release.change({"backup": {"enabled": True, "destination": VOLUME}, "memory": {"percent": 15}, **LOG_FILES})
    release.install()
    engineer.await_findings(None)
    master = next(pod for pod in release.pod_names() if release.information(pod, "replication")["role"] == "master")
    release.cli(master, "SET", "cart", "shoes")
    engineer.trial.check("shoes" in engineer.cli("redis value", "cart"), "the value of a key is not shown")
    viewer = engineer.laptop.run(f"kubectl midships topology {release.name} {engineer.laptop.log_in(release.namespace, 'view')}")
    engineer.trial.check("pods/portforward" in viewer.stderr, f"the missing permission is not named: {viewer.stderr}")

    release.cli(master, "SETRANGE", "ballast", 42_000_000, "x")
    engineer.trial.check("OOM" in release.cli(master, "SET", "cart", "socks"), "the full server accepts writes")
    engineer.fixes("memory-full", health="Degraded")

    engineer.kubectl("scale", "statefulset", f"{release.full_name}-sentinel", "--replicas=1")
    engineer.fixes("workload-scaled")

    status = json.dumps({"status": {"lastSuccessfulTime": "2020-01-01T00:00:00Z"}})
    engineer.kubectl("patch", "cronjob", f"{release.full_name}-backup", "--subresource=status", "--type=merge", "--patch", status)
    engineer.fixes("backup-old", health="Serving")

    engineer.authority.issue_expiring(hours=48)
    engineer.kubectl("patch", "secret", "certificates", "--patch", json.dumps({"stringData": engineer.authority.secret()}))
    engineer.authority.renew(new_key=False)
    for name, content in engineer.authority.secret().items():
        (engineer.authority.directory / name).write_text(content)
    engineer.fixes("certificate-expiring", directory=engineer.authority.directory)
    engineer.check_report("shoes", "ballast")


def cluster_faults(engineer: Engineer) -> None:
    """A lost volume, skipped hooks, a restart that nothing performs, and a killed Helm client."""
    release = engineer.release
    release.install()
    engineer.await_findings(None)
    engineer.trial.check("16384 of 16384" in engineer.cli("topology"), "the topology lacks slots")

    pod = f"{release.full_name}-shard-1-1"
    engineer.kubectl("delete", "pvc", f"data-{pod}", "--wait=false")
    engineer.kubectl("delete", "pod", pod)
    engineer.fixes("volume-lost")

    changed = release.helm("upgrade", *release.chart, "--reuse-values", "--no-hooks", "--set", "tuning.slowRemembered=64")
    engineer.trial.equal(changed.returncode, 0, f"exit code of an upgrade without hooks: {changed.stderr}")
    engineer.fixes("hooks-skipped")

    engineer.kubectl("rollout", "restart", "statefulset", f"{release.full_name}-shard-0")
    engineer.await_findings("restart-pending")
    engineer.trial.check("restart" in engineer.cli("status"), "status does not show the pending restart")
    engineer.fixes("restart-pending")
    saved = engineer.cli("logs", f"{release.full_name}-shard-0-0 --saved")
    engineer.trial.check("Ready to accept connections" in saved, f"the replaced pod's log was not saved: {saved}")

    helm = release.begin("upgrade")
    until("the pre-upgrade Job exists", lambda: release.bed.api.get("jobs", release.namespace, f"{release.full_name}-before"), 120, 0.1)
    helm.kill()
    helm.finish()
    engineer.fixes("helm-pending", then="helm-failed")
    engineer.fixes("helm-failed")


class SecureClient(remoting.Client):
    """A remoting connection with TLS and signatures."""

    def __init__(self, release: Release, keys: dict[str, str], authority: str) -> None:
        super().__init__(release)
        context = ssl.create_default_context(cadata=authority)
        context.check_hostname, context.verify_flags = False, ssl.VERIFY_DEFAULT
        self.reader.close()
        self.socket = context.wrap_socket(self.socket)
        self.reader, self.keys = self.socket.makefile("rb"), keys

    def call(self, code: int, fields: dict[str, Any], body: str = "", *, check: bool = True) -> dict[str, Any]:
        """Signs and sends a request."""
        fields = {**fields, "AccessKey": self.keys["accessKey"]}
        signed = "".join(str(value) for _, value in sorted(fields.items())) + body
        signature = base64.b64encode(hmac.digest(self.keys["secretKey"].encode(), signed.encode(), "sha1")).decode()
        return super().call(code, {**fields, "Signature": signature}, body, check=check)


def rocketmq_faults(engineer: Engineer) -> None:
    """A consumer that stalls and then leaves, a read-only master and a full disk."""
    release, keys = engineer.release, {"accessKey": "administrator", "secretKey": secrets.token_hex(24)}
    assert isinstance(release, Release)
    engineer.create_secret("administrator", keys)
    release.change({"accessControl": {"secretName": "administrator", "enforced": True}})
    release.install()
    engineer.await_findings(None)

    def client() -> closing[SecureClient]:
        return closing(SecureClient(release, keys, engineer.authority.certificate()))

    with client() as consumer:
        queues = {"readQueueNums": 1, "writeQueueNums": 1, "perm": 6, "topicFilterType": "SINGLE_TAG", "order": "false"}
        consumer.call(remoting.CREATE_TOPIC, {"topic": remoting.TOPIC, "defaultTopic": "TBW102", **queues})
        until("the broker accepts a message", lambda: consumer.send()["code"] == 0, 120, 2)
        consumer.join()
        consumer.call(remoting.COMMIT, {**remoting.QUEUE, "commitOffset": 0})
        engineer.paste(engineer.finds("consumers-stuck", health="Serving")["command"])
    engineer.finds("consumers-missing")
    with client() as consumer:
        consumer.catch_up()
        consumer.call(remoting.CONFIGURE, {}, "brokerPermission=4")
    engineer.fixes("broker-read-only", health="Degraded")

    engineer.kubectl("exec", f"{release.full_name}-broker-0-master-0", "-c", "broker", "--", "sh", "-c", FILL, "fill", "/data", 94)
    with client() as producer:
        until("the broker rejects messages", lambda: producer.send()["code"] != 0, 180, 3)
    engineer.fixes("disk-full", health="Degraded", then="consumers-missing")
    with client() as consumer:
        until("the broker accepts messages again", lambda: consumer.send()["code"] == 0, 120, 2)
        consumer.catch_up()
    engineer.check_report()


def rabbitmq_faults(engineer: Engineer) -> None:
    """Messages without a consumer and with a stuck one, a node in maintenance mode and a disk alarm."""
    release = engineer.release
    assert isinstance(release, RabbitMQ)
    release.install()
    engineer.await_findings(None)

    for _ in range(3):
        publish(release, "orders")
    engineer.trial.check("orders" in engineer.paste(engineer.finds("consumers-missing")["command"]), "the queue is not listed")
    consume = "channel.basic_qos(0, 1, False); channel.basic_consume('orders', callback=id); connection.drain_events()"
    with connected(release, consume, release.uri(f"{release.host()}:5671")):
        engineer.finds("consumers-stuck")
    release.api("queues/%2F/orders/contents", "DELETE")

    release.run(2, "rabbitmq-upgrade", "drain")
    engineer.fixes("maintenance-mode")

    release.run(0, "sh", "-c", FILL, "fill", "/var/lib/rabbitmq", 96)
    engineer.fixes("disk-full", health="Degraded")
    engineer.check_report()


def node_faults(cluster: Engineer, rabbitmq: Engineer) -> None:
    """A cordoned node that a pod's volume is on, and a node that loses power."""
    pod, bed = cluster.release.pods()[0], cluster.release.bed
    node, name = pod["spec"]["nodeName"], cluster.release.namespace
    cluster.kubectl("create", "clusterrole", name, "--verb=get,list,patch", "--resource=nodes")
    cluster.kubectl("create", "clusterrolebinding", name, "--clusterrole", name, "--serviceaccount", f"{name}:on-call-admin")
    try:
        cluster.kubectl("cordon", node)
        cluster.kubectl("delete", "pod", pod["metadata"]["name"])
        cluster.fixes("pod-not-starting")
        with outage(cluster.release, node):
            # Only the first engineer may read nodes.
            for engineer in (cluster, rabbitmq):
                evidence = engineer.finds("node-down", seconds=180)["evidence"]
                engineer.trial.check(all(node in line for line in evidence), f"{node} is not named: {evidence}")
    finally:
        output([*bed.kubectl, "uncordon", node])
        output([*bed.kubectl, "delete", "clusterrole,clusterrolebinding", name])
