"""RocketMQ: a topic returns to a group that has had it before."""

from __future__ import annotations

from .dead_node import findings
from .load import TOPIC, Load
from .member_operations import act
from .release import Release
from .rocketmq_transfer import Transfer, beside, kept
from .trial import Trial, scenario


@scenario("rocketmq-transfer-return")
def return_to_old_replica(trial: Trial) -> None:
    """4.9.7: a topic returns to its first group only after a rebuild of the replica, which has kept the topic's queues."""
    with trial.bed.namespace("accept-transfer-return") as namespace:
        source = Release(trial, namespace, "4.9.7", name="old", values={"brokers": {"groups": 1, "replicasPerGroup": 1}})
        source.install()
        load = Load(source, watched=1)
        target = beside(source, namespace, {"groups": 1, "replicasPerGroup": 0})
        Transfer(source, target).succeed("install")
        back = Transfer(target, source, "back", nameServers={"addresses": [source.name_server(0)]})
        said = back.refused("install", {})
        trial.check("queues of an earlier topic" in said, f"the refusal does not name the replica's queues: {said}")
        trial.check(TOPIC not in kept(source)["topics"], "the refused transfer has created the topic")
        act(source, "rebuild", "broker-0-replica-1-0")
        back.succeed("upgrade")
        load.finish()
        trial.check("replica-inconsistent" not in findings(source), "the replica differs from its master")
