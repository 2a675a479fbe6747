"""RabbitMQ: lost volumes, a full outage and a network partition."""

from __future__ import annotations

import re
import time
from contextlib import suppress

from .chart_release import Helm
from .kubernetes import Refusal, lives, ready
from .rabbitmq_release import NEWEST, RabbitMQ, declared
from .rabbitmq_scale import add_classic_queue, check_classic_queue, check_replicas, replicated
from .trial import Failed, Trial, scenario, until

QUEUES, STREAMS = ["orders", "payments", "refunds"], ["audit"]


def lose_disks(release: RabbitMQ, *ordinals: int) -> None:
    """Deletes pods with their PVCs, and checks that their successors wait without serving."""
    api, namespace = release.bed.api, release.namespace
    for ordinal in ordinals:
        api.delete("persistentvolumeclaims", namespace, f"data-{release.pod(ordinal)}")
        api.delete("pods", namespace, release.pod(ordinal), 1)

    def is_held(ordinal: int) -> bool:
        with suppress(Refusal):
            status = api.log(namespace, release.pod(ordinal), container="agent", tailLines=1)
            return "has lost its data" in status or "waiting for a majority of the cluster" in status
        return False

    until("the blank pods wait", lambda: all(map(is_held, ordinals)), 300, every=2)
    for ordinal in ordinals:
        release.trial.check(not ready(release.pods()[ordinal]) and not release.members(ordinal), f"the blank pod {ordinal} is serving")
    release.trial.note(f"pods {ordinals} lost their volumes and receive no clients")


def upgrade_waiting(release: RabbitMQ) -> None:
    """Upgrades with --wait, where the post-upgrade Job runs only after all pods are ready."""
    result = Helm(release, ["upgrade", release.name, *release.chart, "--wait"], 4, release.values).finish()
    release.trial.check(result.returncode == 0, f"helm upgrade --wait failed: {result.stderr[-3000:]}")
    check_replicas(release)


@scenario("rabbitmq-lost-disk")
def lost_disk(trial: Trial) -> None:
    """Pod 0 loses its volume and `helm upgrade --wait` replaces it; then pod 2 does, and self-healing replaces it."""
    with trial.bed.namespace("accept-rabbitmq-lost-disk") as namespace:
        release = RabbitMQ(trial, namespace, values=declared(QUEUES, STREAMS))
        release.install()
        load = release.load(QUEUES, STREAMS)
        add_classic_queue(release, 0)
        lose_disks(release, 0)
        load.await_progress()
        trial.check(release.helm("test", "--timeout", "5m").returncode != 0, "helm test passed without pod 0")
        release.change({"selfHealing": {"enabled": True, "schedule": "* * * * *"}})
        upgrade_waiting(release)
        check_classic_queue(release)
        release.check_loss_is_named("invoices")
        lose_disks(release, 2)
        release.check_one_cluster(600)
        until("self-healing restores the replicas", lambda: all(len(one["members"]) == 3 for one in replicated(release)), 300, every=3)
        check_replicas(release)
        load.await_progress()
        load.verify()


@scenario("rabbitmq-lost-majority", {"": NEWEST, "3-13": "3.13"})
def lost_majority(trial: Trial, version: str) -> None:
    """A confirmed forced recovery after two of three volumes are lost, then a scale-in to pod 0, which has only the recovered copies."""
    with trial.bed.namespace(f"accept-rabbitmq-majority-{version.replace('.', '-')}") as namespace:
        release = RabbitMQ(trial, namespace, version, values=declared(QUEUES, STREAMS))
        release.install()
        load = release.load(QUEUES, STREAMS)
        load.stop()
        # A forced recovery keeps only what the survivor has received.
        time.sleep(5)
        lose_disks(release, 0, 2)
        confirmation = re.search(r"recovery\.confirmation=([\w-]+)", release.refused("upgrade", {}))
        if confirmation is None:
            raise Failed("the refusal does not say how to confirm the recovery")
        release.change({"recovery": {"confirmation": confirmation[1]}})
        upgrade_waiting(release)
        trial.note("recovered from pod 1")
        release.api("users/midships", "DELETE")
        trial.check("internal user" in release.refused("upgrade", {"replicas": 1}), "the refusal does not name the deleted user")
        release.succeed("upgrade")
        release.succeed("upgrade", {"replicas": 1})
        check_replicas(release)
        load.verify()


def set_link(release: RabbitMQ, ordinal: int, state: str) -> None:
    """Sets the host side of a pod's network interface up or down."""
    node = release.pods()[ordinal]["spec"]["nodeName"]
    index = release.run(ordinal, "cat", "/sys/class/net/eth0/iflink").strip()
    links = release.bed.testbed("node", node, "ip", "-oneline", "link").splitlines()
    name = next(line.split(": ")[1].partition("@")[0] for line in links if line.startswith(f"{index}: "))
    release.bed.testbed("node", node, "ip", "link", "set", name, state)


@scenario("rabbitmq-outage", {"": NEWEST, "3-13": "3.13"}, needs_power=True)
def outage(trial: Trial, version: str) -> None:
    """All pods are killed at once, then a network partition heals. No Job is needed, and no confirmed message is lost."""
    with trial.bed.namespace(f"accept-rabbitmq-outage-{version.replace('.', '-')}") as namespace:
        release = RabbitMQ(trial, namespace, version, values=declared(QUEUES, STREAMS))
        release.install()
        load = release.load(QUEUES, STREAMS)
        killed = {uid for uid, _ in lives(release.pods()).values()}
        for ordinal in release.ordinals:
            trial.bed.api.delete("pods", namespace, release.pod(ordinal), 1)
        until("all pods are gone", lambda: killed.isdisjoint(uid for uid, _ in lives(release.pods()).values()), 180, every=1)
        release.check_one_cluster(600)
        load.await_progress()
        trial.note("the cluster restarted after all pods were killed")

        before = lives(release.pods())
        set_link(release, 0, "down")
        try:
            until("the majority notices the partition", lambda: release.members(1).get(release.node(0)) is False, 300, every=3)
            load.await_progress(300)
            trial.note("the majority confirms messages while pod 0 is isolated")
        finally:
            set_link(release, 0, "up")
        release.check_one_cluster(600)
        trial.equal(lives(release.pods()), before, "UID and container restarts of each pod after the partition")
        check_replicas(release)
        load.await_progress()
        load.verify()
