"""RabbitMQ: version upgrades under load."""

from __future__ import annotations

from .rabbitmq_release import RabbitMQ, declared
from .trial import Trial, scenario

QUEUES, STREAMS = ["orders", "payments", "shipments"], ["audit"]


@scenario("rabbitmq-upgrade")
def upgrade(trial: Trial) -> None:
    """3.13 to 4.2 to 4.3 loses no confirmed message; skipping 4.2, downgrading and an unconfirmed move to Khepri are refused."""
    trial.bed.images("rabbitmq:4.2", "rabbitmq:4.3")
    with trial.bed.namespace("accept-rabbitmq-upgrade") as namespace:
        release = RabbitMQ(trial, namespace, "3.13", values=declared(QUEUES, STREAMS))
        release.install()
        load = release.load(QUEUES, STREAMS)
        release.check_refused({"version": "4.3"}, "version", "4.2")
        release.upgrade({"version": "4.2"}, restarts=True)
        check_nodes(release, "4.2", khepri="disabled")
        load.await_progress()
        release.check_refused({"version": "3.13"}, "downgrade")
        release.check_refused({"version": "4.3"}, "featureFlags.khepri")
        release.upgrade({"version": "4.3", "featureFlags": {"khepri": True}}, restarts=True)
        check_nodes(release, "4.3", khepri="enabled")
        load.await_progress()
        load.verify()


def check_nodes(release: RabbitMQ, series: str, khepri: str) -> None:
    """All nodes run the series in one cluster, with the Khepri feature flag in the given state."""
    release.check_one_cluster()
    found = {release.api("overview", ordinal=ordinal)["rabbitmq_version"].rpartition(".")[0] for ordinal in release.ordinals}
    release.trial.equal(found, {series}, "versions of the nodes")
    flags = {flag["name"]: flag["state"] for flag in release.api("feature-flags")}
    release.trial.equal(flags["khepri_db"], khepri, "state of khepri_db")
