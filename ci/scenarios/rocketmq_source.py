"""Two RocketMQ broker groups on loopback, and the incidents that can happen to them."""

from __future__ import annotations

import json
import os
import signal
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass

from judges.rocketmq_brokers import READ, WRITE, Request

from .release import IDLER, ONE_COMPILER
from .rocketmq_loopback import CLUSTER_INFO, CONFIGURATION, Loopback, Process, await_route, free_port
from .trial import until

REPLICATION_STATUS, ELECT_MASTER, ELECTIONS = 907, 1002, 1006
CLUSTER = "source"
# The recorder marks a log every 16 MiB. With this size, a mark is in the middle of a file.
FILE_BYTES = 7 << 18
SETTINGS: dict[str, object] = {
    **IDLER["configuration"],
    "mappedFileSizeCommitLog": FILE_BYTES,
    "mappedFileSizeTimerLog": 1 << 20,
    "maxHashSlotNum": 1_000,
    "maxIndexNum": 20_000,
    "messageDelayLevel": "1s 6s 2s 2s 2s 2s 30m 1h",
    "transactionCheckInterval": 2_000,
    "transactionTimeOut": 3_000,
    "transactionCheckMax": 1_000,
    "brokerFastFailureEnable": "false",
    "registerNameServerPeriod": 10_000,
}
# A broker that closes its connection to the controller after a timeout is taken for dead.
JVM_OPTIONS = ["-Xmx256m", ONE_COMPILER, "-Dcom.rocketmq.remoting.client.closeSocketIfTimeout=false"]
# A master reports its timer progress as of its last flush. The default of one second costs a quarter of a CPU for each broker.
TIMER_FLUSH_SECONDS = 5
SOURCE_SETTINGS: dict[str, object] = {
    "timerFlushIntervalMs": TIMER_FLUSH_SECONDS * 1_000,
    "deleteWhen": ";".join(f"{hour:02}" for hour in range(24)),
    "cleanResourceInterval": 2_000,
    "haSendHeartbeatInterval": 1_000,
}
ELECTED_SETTINGS: dict[str, object] = {
    "enableControllerMode": "true",
    "brokerId": -1,
    "brokerRole": "SLAVE",
    "allAckInSyncStateSet": "true",
    "syncBrokerMetadataPeriod": 1_000,
    "checkSyncStateSetPeriod": 1_000,
    # A hung replica stays in the in-sync set, and a busy machine causes no election.
    **dict.fromkeys(("controllerHeartBeatTimeoutMills", "haMaxTimeSlaveNotCatchup", "haHousekeepingInterval"), 300_000),
}
PATIENCE = 180


def log_start(broker: Process) -> int:
    """The offset of the oldest commit log file."""
    return min(int(file.name) for file in (broker.home / "store/commitlog").iterdir())


def is_master(broker: Process) -> bool:
    """Whether a broker has ID 0."""
    return b"brokerId=0" in broker.call(CONFIGURATION)[1].splitlines()


def expire(brokers: Sequence[Process], files: int) -> None:
    """Makes each broker's oldest files older than its retention, and waits until it has deleted them."""
    old = [file for broker in brokers for file in sorted((broker.home / "store/commitlog").iterdir())[:files]]
    past = time.time() - 5 * 86_400
    for file in old:
        os.utime(file, (past, past))
    # A broker first cleans up one minute after its start.
    until("the old files have expired", lambda: not any(file.exists() for file in old), PATIENCE)


@dataclass
class Source:
    """Group 0 replicates synchronously, with a controller on 5.x. Group 1 is a single broker."""

    name_server: Process
    controller: Process | None
    master: Process
    replica: Process
    single: Process

    @classmethod
    def start(cls, servers: Loopback) -> Source:
        """Starts the servers, and waits until the replica is in sync."""
        controller, embedded = None, {}
        roles: list[dict[str, object]] = [{"brokerRole": "SYNC_MASTER"}, {"brokerRole": "SLAVE", "brokerId": 1}]
        if not servers.version.startswith("4."):
            controller = Process([], servers.home / CLUSTER, free_port())
            raft = {"controllerDLegerGroup": "group", "controllerDLegerPeers": f"n0-{controller.address}", "controllerDLegerSelfId": "n0"}
            embedded = {"enableControllerInNamesrv": "true", "controllerStorePath": controller.home / "store", **raft}
            roles = [{**ELECTED_SETTINGS, "controllerAddr": controller.address}] * 2
        name_server = servers.name_server(CLUSTER, **embedded)
        pair = [servers.broker(f"broker-0-{number}", name_server, **SOURCE_SETTINGS, **role) for number, role in enumerate(roles)]
        single = servers.broker("broker-1-0", name_server, **SOURCE_SETTINGS, brokerName=f"{CLUSTER}-1")
        await_route(name_server, *pair, single)
        until("group 0 has a master", lambda: any(map(is_master, pair)), PATIENCE)
        replica, master = sorted(pair, key=is_master)
        source = cls(name_server, controller, master, replica, single)
        master.put_topic("filler", 1)
        source.await_sync()
        return source

    @property
    def masters(self) -> list[Process]:
        """The master of each group."""
        return [self.master, self.single]

    @property
    def brokers(self) -> list[Process]:
        """All brokers, by group."""
        return [self.master, self.replica, self.single]

    def in_sync(self) -> dict[str, int]:
        """The controller's in-sync set of group 0, as IDs by address."""
        assert self.controller
        table = json.loads(self.controller.call(ELECTIONS, json.dumps([f"{CLUSTER}-0"]))[1])["replicasInfoTable"]
        return {it["brokerAddress"]: it["brokerId"] for it in table[f"{CLUSTER}-0"]["inSyncReplicas"]}

    def await_sync(self) -> None:
        """Waits until the replica confirms the master's messages."""
        if self.controller:
            until("the replica is in the in-sync set", lambda: self.replica.address in self.in_sync(), PATIENCE)
        until("the master acknowledges a send", lambda: self.master.send("filler", 0), PATIENCE, 1)

    def delete_on_replica(self, topic: str) -> None:
        """Deletes a topic on a replica that may be elected. Deletions are not replicated, so `reconcile` does this in a release."""
        if self.controller:
            count = json.loads(self.master.call(Request.TOPICS)[1])["topicConfigTable"][topic]["writeQueueNums"]
            ends = {queue: self.master.queue_end(topic, queue) for queue in range(count)}
            until(f"the replica has indexed {topic}", lambda: ends == {it: self.replica.queue_end(topic, it) for it in ends}, PATIENCE)
            self.replica.call(Request.DELETE_TOPIC, topic=topic)

    def delete(self, topic: str) -> None:
        """Deletes a topic with its messages."""
        self.delete_on_replica(topic)
        for master in self.masters:
            master.call(Request.DELETE_TOPIC, topic=topic)

    @contextmanager
    def hung_replica(self) -> Iterator[None]:
        """Suspends the replica, whose connections stay open."""
        assert self.replica.running
        self.replica.running.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.replica.running.send_signal(signal.SIGCONT)
        self.await_sync()

    @contextmanager
    def killed_replica(self) -> Iterator[None]:
        """Kills the replica, and starts it again afterwards."""
        self.replica.stop()
        yield
        await_route(self.name_server, self.replica.start())
        self.await_sync()

    def switch_over(self) -> None:
        """Elects the replica as the hook does: once it has the master's tables, and while the master rejects sends."""
        assert self.controller
        old, new = self.master, self.replica

        def definitions(broker: Process) -> list[object]:
            tables = {Request.TOPICS: "topicConfigTable", Request.GROUPS: "subscriptionGroupTable"}
            return [json.loads(broker.call(request)[1])[name] for request, name in tables.items()]

        def fence(end: int, permission: int) -> None:
            old.call(Request.PUT_CONFIGURATION, f"startAcceptSendRequestTimeStamp={end}\nbrokerPermission={permission}\n")

        until("the replica has the master's topics and groups", lambda: definitions(old) == definitions(new), PATIENCE, 1)
        fence(int(time.time() + PATIENCE) * 1_000, READ)
        end = json.loads(old.call(REPLICATION_STATUS)[1])["masterCommitLogMaxOffset"]
        until("the replica has the master's log", lambda: new.log_end() >= end, PATIENCE)
        names = {"clusterName": CLUSTER, "brokerName": f"{CLUSTER}-0"}
        self.controller.call(ELECT_MASTER, brokerId=self.in_sync()[new.address], designateElect="true", **names)
        until("the roles have changed", lambda: is_master(new) and not is_master(old), PATIENCE)
        fence(0, READ | WRITE)
        self.master, self.replica = new, old
        route = f'0:"{new.address}"'.encode()
        until("the new master is registered", lambda: route in self.name_server.call(CLUSTER_INFO)[1].replace(b'"0":', b"0:"), PATIENCE)
        self.await_sync()
