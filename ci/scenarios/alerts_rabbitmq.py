"""RabbitMQ alerts, from real faults to a webhook."""

from __future__ import annotations

import tempfile
from pathlib import Path

from .alerting import TIMEOUT, Alerting, alert_values
from .authority import Authority
from .prometheus import monitoring
from .rabbitmq_release import RabbitMQ, declared
from .trial import Trial, scenario, until

QUICK = "Down NodesMissing QuorumLost ClusterSplit MemoryAlarm MemoryHigh DiskAlarm Backlog NoConsumers CertificateExpiring"
QUEUE = "orders"


@scenario("alerts-rabbitmq", needs_power=True, product="rabbitmq")
def alerts_rabbitmq(trial: Trial) -> None:
    """A backlog, alarms, an expiring certificate and lost nodes reach a webhook and resolve. Planned changes fire no critical alert."""
    values = alert_values("RabbitMQ", QUICK, backlogMessages=2) | declared([QUEUE]) | {"tls": {"secretName": "tls"}}
    with (
        trial.bed.namespace("accept-alerts-rabbitmq") as namespace,
        monitoring(trial.bed, namespace) as stack,
        tempfile.TemporaryDirectory() as directory,
    ):
        release = RabbitMQ(trial, namespace, values=values)
        authority = Authority(Path(directory, "ca"), (release.host(),))
        release.put_secret("tls", authority.secret())
        alerts = Alerting(release, stack, "RabbitMQ")
        alerts.planned("install", {"replicas": 1})
        load = release.load([QUEUE])
        until("a channel is scraped", lambda: stack.query("rabbitmq_channel_messages_unconfirmed"), TIMEOUT, 2)
        load.stop()
        node_faults(release, alerts)
        expiring_certificate(release, alerts, authority)

        alerts.planned("upgrade", {"replicas": 3})
        alerts.scale("server", 1)
        for ordinal in (1, 2):
            trial.bed.api.delete("pods", namespace, release.pod(ordinal), seconds_of_grace=1)
        alerts.fires("NodesMissing", "QuorumLost")
        alerts.scale("server", 3)
        alerts.resolves("NodesMissing", "QuorumLost")
        alerts.check_queries()


def publish(release: RabbitMQ, queue: str) -> None:
    """Publishes one message through the default exchange."""
    message = {"properties": {}, "routing_key": queue, "payload": "order", "payload_encoding": "string"}
    release.api("exchanges/%2F/amq.default/publish", "POST", message)


def node_faults(release: RabbitMQ, alerts: Alerting) -> None:
    """Messages wait without a consumer, and the node exceeds its memory and disk limits."""
    for _ in range(3):
        publish(release, QUEUE)
    release.run(0, "rabbitmqctl", "set_vm_memory_high_watermark", "absolute", "10MB")
    release.run(0, "rabbitmqctl", "set_disk_free_limit", "100GB")
    faults = ("Backlog", "NoConsumers", "MemoryHigh", "MemoryAlarm", "DiskAlarm")
    alerts.fires(*faults)
    release.run(0, "rabbitmqctl", "set_vm_memory_high_watermark", "absolute", "500MB")
    release.run(0, "rabbitmqctl", "set_disk_free_limit", "64MB")
    release.api(f"queues/%2F/{QUEUE}/contents", "DELETE")
    alerts.resolves(*faults)


def expiring_certificate(release: RabbitMQ, alerts: Alerting, authority: Authority) -> None:
    """A certificate with one day left fires both alerts and fails `helm test`, until it is renewed."""
    authority.issue_expiring(hours=23)
    release.put_secret("tls", authority.secret())
    faults = ("CertificateExpiring", "CertificateExpiryImminent")
    alerts.fires(*faults)
    result = release.helm("test", "--logs")
    said = result.stdout + result.stderr
    release.trial.check(result.returncode != 0 and "expires within 7 days" in said, f"helm test does not report the expiry: {said}")
    authority.renew(new_key=False)
    release.put_secret("tls", authority.secret())
    alerts.resolves(*faults)
