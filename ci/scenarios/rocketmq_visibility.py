"""RocketMQ: the topics and users that make a message readable follow it through failovers, to new groups and to a transfer's target."""

from __future__ import annotations

import json
import signal
import time
from typing import Any

from .bed import merged
from .release import OpenRelease, Release
from .rocketmq_access import ADMINISTRATOR, make_secrets
from .rocketmq_client import PUT_GROUP, PUT_TOPIC, Server
from .rocketmq_transfer import Transfer
from .sabotage import pod_processes
from .trial import Failed, Trial, scenario, until

ACCESS = {"accessControl": {"secretName": ADMINISTRATOR, "enforced": True}}
BROKERS = {"groups": 1, "replicasPerGroup": 1, "replication": "Synchronous"}
COMMIT, SETTINGS, DELETE_TOPIC, CREATE_USER, CREATE_ACL = 15, 26, 215, 3001, 3006
USER, GROUP = "depot depot-secret-key", "couriers"
# A new master may restore a topic that was deleted within this many seconds before the failover.
DOUBT_SECONDS = 45


class Group:
    """The brokers of one group, as the administrator reaches them."""

    def __init__(self, release: Release, keys: str, number: int = 0) -> None:
        self.release, self.keys, self.number = release, keys, str(number)

    def members(self) -> dict[str, Server]:
        """The brokers by pod."""
        pods = [pod for pod in self.release.pods("broker") if pod["metadata"]["labels"]["midships/group"] == self.number]
        return {pod["metadata"]["name"]: Server(f"{pod['status'].get('podIP')}:10911", keys=self.keys) for pod in pods}

    def master(self, other_than: str = "") -> tuple[str, Server]:
        """Waits for a master."""

        def find() -> tuple[str, Server] | None:
            for pod, server in self.members().items():
                try:
                    if pod != other_than and "\nbrokerId=0\n" in server.call(SETTINGS):
                        return pod, server
                except Failed:
                    continue
            return None

        found: Any = until("the group has a master", find, 180, every=1)
        return found[0], found[1]


def put_topic(broker: Server, name: str, queues: int) -> None:
    """Creates or changes a topic."""
    fields = {"readQueueNums": queues, "writeQueueNums": queues, "perm": 6, "topicFilterType": "SINGLE_TAG", "topicSysFlag": 0}
    broker.call(PUT_TOPIC, topic=name, defaultTopic="TBW102", order="false", **fields)


def serves(broker: Server, topic: str, queue: int) -> bool:
    """Whether a consumer gets the message that is named after its topic."""
    try:
        return f"of-{topic}" in broker.read(topic, queue, GROUP)
    except Failed:
        return False


def fail_over(group: Group, name: str, is_crash: bool) -> None:
    """Ends the master just after it has acknowledged a message in a new topic, and one in a new queue of an old topic."""
    pod, master = group.master()
    processes = pod_processes(group.release, f"statefulset.kubernetes.io/pod-name={pod}", "java")
    replica = next(server for other, server in group.members().items() if other != pod)
    put_topic(master, f"{name}-grown", 1)
    until("the replica has fetched the topics", lambda: f"{name}-grown" in replica.topics(), 60, every=0.2)
    for topic in (name, f"{name}-grown"):
        put_topic(master, topic, 4)
        master.send(topic, 2, f"of-{topic}")
    group.release.trial.check(name not in replica.topics(), "the replica lacks the topic when the master ends")
    for process in processes if is_crash else []:
        process.signal(signal.SIGKILL)
    group.release.bed.api.delete("pods", group.release.namespace, pod)
    _, master = group.master(other_than=pod)
    until("the new master serves both messages", lambda: serves(master, name, 2) and serves(master, f"{name}-grown", 2), 30, every=1)
    group.release.trial.equal(master.topics()[name]["readQueueNums"], 3 if is_crash else 4, "queues of the new topic")
    group.release.trial.check("deleted" not in master.topics(), "a deleted topic stays deleted")
    group.release.await_ready(300)
    until("the former master has the topic", lambda: name in group.members()[pod].topics(), 120, every=2)


@scenario("rocketmq-visibility")
def visibility(trial: Trial) -> None:
    """5.4.0, elected masters, access control: new topics survive failovers, and users reach a new group and a transfer's target."""
    with trial.bed.namespace("accept-visibility") as namespace:
        values = {**ACCESS, "controllers": {"enabled": True, "count": 1}, "nameServers": {"count": 1}, "brokers": BROKERS}
        release = OpenRelease(trial, namespace, "5.4.0", name="old", values=values)
        keys = "{accessKey} {secretKey}".format(**make_secrets(release)[ADMINISTRATOR])
        release.install()
        group = Group(release, keys)
        _, master = group.master()
        master.call(PUT_GROUP, json.dumps({"groupName": GROUP}))
        for topic in ("deleted", "parcels"):
            put_topic(master, topic, 1)
        master.send("deleted", 0, "unread")
        master.call(DELETE_TOPIC, topic="deleted")
        name, password = USER.split()
        entries = [{"resource": it, "actions": ["Pub", "Sub"], "decision": "Allow"} for it in ("Topic:parcels*", f"Group:{GROUP}")]
        acl = {"subject": f"User:{name}", "policies": [{"policyType": "Custom", "entries": entries}]}
        for broker in group.members().values():
            broker.call(CREATE_USER, json.dumps({"username": name, "password": password, "userType": "Normal"}), username=name)
            broker.call(CREATE_ACL, json.dumps(acl), subject=acl["subject"])
        time.sleep(DOUBT_SECONDS)
        fail_over(group, "planned", is_crash=False)
        fail_over(group, "crashed", is_crash=True)

        release.succeed("upgrade", {"brokers": {"groups": 2}})
        added = Group(release, keys, 1)
        Server(added.master()[1].address, keys=USER).send("parcels", 0, "of-parcels")
        for broker in added.members().values():
            client = Server(broker.address, keys=USER)
            until("the user reads on the new group", lambda client=client: serves(client, "parcels", 0), 60, every=2)  # type: ignore[misc]
        for side, offset in ((group, 0), (added, 1)):
            side.master()[1].call(COMMIT, consumerGroup=GROUP, topic="parcels", queueId=0, commitOffset=offset)

        shared = {"source": "Release", "release": {"name": release.name, "namespace": namespace, "count": 1}}
        values = merged(ACCESS, {"brokers": {"groups": 1, "replicasPerGroup": 0}, "nameServers": shared})
        target = OpenRelease(trial, namespace, "5.4.0", name="new", values=values)
        target.install()
        Transfer(release, target, topic="parcels", accessControl={"secretName": ADMINISTRATOR}).succeed("install")
        _, master = Group(target, keys).master()
        client = Server(master.address, keys=USER)
        client.send("parcels", 0, "of-parcels")
        trial.check(serves(client, "parcels", 0), "the user reads on the target")
        put_topic(master, "parcels-of-others", 1)
        master.send("parcels-of-others", 0, "of-parcels-of-others")
        trial.check(not serves(client, "parcels-of-others", 0), "the user has no right on another topic of the target")
