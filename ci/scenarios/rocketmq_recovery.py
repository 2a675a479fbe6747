"""RocketMQ: Helm alone recovers from mistakes, and stored messages survive."""

from __future__ import annotations

import secrets
from collections.abc import Callable

from .chart_release import Helm
from .helm_variants import upgrade_without_hooks
from .kubernetes import lives
from .release import Release
from .rocketmq_groups import RUNTIME, asked
from .rocketmq_variants import replace
from .trial import Trial, scenario, until

SINGLE = {"groups": 1, "replicasPerGroup": 0}
PUT_TOPIC, SEND_MESSAGE = 17, 10
NOWHERE = {"pod": {"nodeSelector": {"midships/no-such-node": "true"}}}


def send(release: Release) -> None:
    """Sends one message to the topic `orders`, which must exist."""
    fields = {"producerGroup": "shop", "topic": "orders", "defaultTopic": "TBW102", "defaultTopicQueueNums": "1", "queueId": "0"}
    fields |= {"sysFlag": "0", "bornTimestamp": "1", "flag": "0", "properties": ""}
    release.trial.equal(release.tell("broker-0-master-0", 10911, SEND_MESSAGE, fields, "order"), 0, "response code of a send")


def stored_bytes(release: Release) -> int:
    """The length of the first master's commit log."""
    return int(asked(release, 0, RUNTIME)["table"]["commitLogMaxOffset"])


def store_message(release: Release) -> int:
    """Creates the topic `orders`, sends one message, and returns the length of the commit log."""
    fields = {"topic": "orders", "defaultTopic": "TBW102", "readQueueNums": "1", "writeQueueNums": "1", "perm": "6"}
    fields |= {"topicFilterType": "SINGLE_TAG", "order": "false"}
    release.trial.equal(release.tell("broker-0-master-0", 10911, PUT_TOPIC, fields), 0, "response code of creating a topic")
    send(release)
    return stored_bytes(release)


def fail(release: Release, action: str, change: dict[str, object], *, major: int = 4) -> None:
    """Applies values with which a broker stays Pending, and forgets them. Helm times out while its Job still waits."""
    release.trial.note(f"helm {action} with {change}")
    good = release.values
    result = release.begin(action, {**change, "checkReplacements": False}, major=major, timeout="30s").finish()
    release.values = good
    release.trial.check(result.returncode != 0, f"helm {action} with {change} succeeded")
    until("a broker cannot be scheduled", lambda: any("nodeName" not in pod["spec"] for pod in release.pods("broker")), 120)


def roll_back(release: Release) -> None:
    """Rolls back to the last successful revision."""
    release.trial.note("helm rollback")
    result = Helm.rollback(release).finish()
    release.trial.equal(result.returncode, 0, f"exit code of helm rollback ({result.stderr.strip()[-1500:]})")


@scenario("rocketmq-recovery")
def recover(trial: Trial) -> None:
    """A wrong StorageClass, a scale-out that never starts and an unschedulable broker are all fixed with Helm alone."""
    with trial.bed.namespace("accept-rocketmq-recovery") as namespace:
        release = Release(trial, namespace, "5.4.0", values={"brokers": SINGLE})
        trial.bed.images(release.image)
        missing = {"storage": {"className": "no-such-class"}}
        fail(release, "install", {"brokers": missing, "nameServers": missing})
        release.succeed("upgrade")
        stored, before = store_message(release), lives(release.pods())

        fail(release, "upgrade", {"brokers": {"groups": 2, "replicasPerGroup": 1, **NOWHERE}, "nameServers": {"count": 2, **NOWHERE}})
        roll_back(release)
        until("only the original pods remain, without a restart", lambda: lives(release.pods()) == before, 60)

        # Helm 3 by itself would keep the node selector of the failed revision.
        fail(release, "upgrade", {"brokers": NOWHERE}, major=3)
        release.succeed("upgrade", major=3)
        trial.equal(stored_bytes(release), stored, "length of the commit log")
        send(release)


@scenario("rocketmq-host-path-pinning", needs_power=True)
def host_path_pinning(trial: Trial) -> None:
    """A HostPath broker returns to its node, refuses to start on another, and moves only when its node is declared lost."""
    with trial.bed.namespace("accept-rocketmq-pinning", standard="privileged") as namespace:
        # The nodes of the test bed share all other directories.
        storage = {"storage": {"mode": "HostPath", "hostPath": f"/var/lib/kubelet/pinning-{secrets.token_hex(4)}"}}
        release = Release(trial, namespace, "5.4.0", values={"brokers": {**SINGLE, **storage}, "nameServers": {"count": 2, **storage}})
        release.install()
        stored, before, placed = store_message(release), lives(release.pods()), nodes(release)
        for major in (4, 3):
            release.succeed("upgrade", major=major)
            trial.equal(lives(release.pods()), before, f"pods after an unchanged upgrade with Helm {major}")

        broker = f"{release.full_name}-broker-0-master-0"
        replace(trial, release, broker, evicted=True)
        trial.equal(nodes(release), placed, "nodes after an eviction")

        term = {"matchFields": [{"key": "metadata.name", "operator": "NotIn", "values": [placed[broker]]}]}
        required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
        elsewhere = {"pod": {"affinity": {"nodeAffinity": required}}}
        trial.note("helm upgrade with a node affinity that excludes the data")
        trial.check("cannot be scheduled" in release.refused("upgrade", {"brokers": elsewhere}), "the refusal has another reason")
        release.change({"checkReplacements": False})
        trial.check(release.begin("upgrade", {"brokers": elsewhere}, timeout="30s").finish().returncode != 0, "the broker was moved")
        until("the moved broker exits", lambda: release.broker_lives().get(broker, ("", 0))[1], 120)
        until("it says why", lambda: "refusing to start" in trial.bed.api.log(namespace, broker), 60)
        roll_back(release)
        trial.equal((nodes(release), stored_bytes(release)), (placed, stored), "nodes and commit log after the rollback")

        trial.note("helm upgrade with the node declared lost")
        release.succeed("upgrade", {"brokers": {"storage": {"lostNodes": [placed[broker]]}}})
        trial.check(nodes(release)[broker] != placed[broker], "the broker stayed on the lost node")


def nodes(release: Release) -> dict[str, str]:
    """The node of each server."""
    return {pod["metadata"]["name"]: pod["spec"].get("nodeName", "") for pod in release.pods()}


def revert_mistake(release: Release, mistake: dict[str, object], is_stuck: Callable[[dict], bool]) -> None:
    """Applies and reverts a mistake in the only broker and name server without hooks. An upgrade must then replace both pods."""
    good, stored = release.values, store_message(release)
    upgrade_without_hooks(release, {"brokers": mistake, "nameServers": mistake})
    for pod in release.pods():
        release.bed.api.delete("pods", release.namespace, pod["metadata"]["name"])
    until("both pods are stuck", lambda: sum(map(is_stuck, release.pods())) == 2, 180)
    release.values = good
    upgrade_without_hooks(release, {})
    release.succeed("upgrade")
    release.trial.equal(stored_bytes(release), stored, "length of the commit log")


@scenario("rocketmq-revert-without-hooks")
def revert_without_hooks(trial: Trial) -> None:
    """A mistake is applied and reverted without hooks. The next upgrade changes no value, but replaces the pods that are left Pending."""
    with trial.bed.namespace("accept-rocketmq-revert") as namespace:
        release = Release(trial, namespace, "5.4.0", values={"brokers": SINGLE})
        release.install()
        revert_mistake(release, {**NOWHERE}, lambda pod: "nodeName" not in pod["spec"])
