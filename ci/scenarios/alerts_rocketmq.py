"""RocketMQ alerts, from real faults to a webhook."""

from __future__ import annotations

import json
import signal
import socket
import struct
import time
from contextlib import closing

from .alerting import Alerting, alert_values
from .prometheus import in_network, monitoring
from .release import Release
from .sabotage import pod_processes
from .trial import Failed, Trial, scenario, until

# NoWritableBroker keeps its default: while new JVMs start on a busy machine, scrapes of the only master can time out.
QUICK = "BrokersMissing BrokerReadOnly ReplicaAwaited ReplicationFailing ConsumerLag ConsumerDelay ConsumerGroupOffline"
TOPIC, GROUP = "orders", "billing"
SEND, PULL, COMMIT, CREATE_TOPIC, CONFIGURE, MAX_OFFSET, HEARTBEAT, SEND_BACK = 10, 11, 15, 17, 25, 30, 34, 36
QUEUE = {"topic": TOPIC, "queueId": 0, "consumerGroup": GROUP}


class Client:
    """A remoting connection to the first master. Unlike the Java client, it can stay registered without consuming."""

    def __init__(self, release: Release) -> None:
        address = release.pods("broker")[0]["status"]["podIP"]
        self.socket = in_network(lambda: socket.create_connection((address, 10911), 60))
        self.reader = self.socket.makefile("rb")

    def close(self) -> None:
        """Disconnects, which removes the consumer from its group."""
        self.reader.close()
        self.socket.close()

    def call(self, code: int, fields: dict, body: str = "", *, check: bool = True) -> dict:
        """Sends a request and returns the header of its response."""
        extra = {name: str(value) for name, value in fields.items()}
        header = json.dumps({"code": code, "language": "JAVA", "version": 401, "opaque": 1, "flag": 0, "extFields": extra}).encode()
        self.socket.sendall(struct.pack(">ii", 4 + len(header) + len(body), len(header)) + header + body.encode())
        while True:
            length, header_length = struct.unpack(">ii", self.reader.read(8))
            response: dict = json.loads(self.reader.read(length - 4)[:header_length])
            # The broker also sends requests of its own when the group changes.
            if response["flag"] & 1:
                if check and response["code"] != 0:
                    raise Failed(f"request {code} failed: {response}")
                return response

    def send(self) -> dict:
        """Sends one message, which may be refused."""
        fields = {"producerGroup": "shop", "defaultTopic": "TBW102", "defaultTopicQueueNums": 1, "sysFlag": 0, "flag": 0}
        return self.call(SEND, {**QUEUE, **fields, "bornTimestamp": int(time.time() * 1000), "properties": ""}, "order", check=False)

    def join(self) -> None:
        """Registers as a consumer, or renews the registration."""
        subscription = {"topic": TOPIC, "subString": "*", "expressionType": "TAG", "subVersion": 1}
        consumer = {"groupName": GROUP, "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING"}
        self.call(HEARTBEAT, {}, json.dumps({"clientID": "one", "consumerDataSet": [{**consumer, "subscriptionDataSet": [subscription]}]}))

    def catch_up(self) -> None:
        """Pulls messages and commits the end of the queue."""
        self.join()
        pull = {"queueOffset": 0, "maxMsgNums": 32, "sysFlag": 0, "commitOffset": 0, "suspendTimeoutMillis": 0, "subVersion": 1}
        self.call(PULL, {**QUEUE, **pull})
        self.call(COMMIT, {**QUEUE, "commitOffset": self.call(MAX_OFFSET, QUEUE)["extFields"]["offset"]})


@scenario("alerts-rocketmq", needs_power=True, product="rocketmq")
def alerts_rocketmq(trial: Trial) -> None:
    """Broker and consumer faults reach a webhook and resolve. The install and a scale-out fire no critical alert."""
    values = alert_values("RocketMQ", QUICK, consumerLagMessages=3, consumerDelaySeconds=5)
    with trial.bed.namespace("accept-alerts-rocketmq") as namespace, monitoring(trial.bed, namespace) as stack:
        release = Release(trial, namespace, "5.4.0", values=values)
        alerts = Alerting(release, stack, "RocketMQ")
        alerts.planned("install", {"brokers": {"groups": 1, "replicasPerGroup": 1, "replication": "Synchronous"}})
        consumer_faults(release, alerts)
        with closing(Client(release)) as client:
            broker_faults(client, alerts)
        alerts.check_queries()
        # These two report the test's own consumer and dead letter for longer than the scenario runs.
        lasting = ["RocketMQDeadLetters", "RocketMQConsumerGroupOffline"]
        alerts.planned("upgrade", {"brokers": {"groups": 2}, "alerts": {"disabled": lasting}})


def consumer_faults(release: Release, alerts: Alerting) -> None:
    """A consumer stalls, dead-letters a message, leaves with messages waiting, and returns."""
    with closing(Client(release)) as client:
        queues = {"readQueueNums": 1, "writeQueueNums": 1, "perm": 6, "topicFilterType": "SINGLE_TAG", "order": "false"}
        client.call(CREATE_TOPIC, {"topic": TOPIC, "defaultTopic": "TBW102", **queues})
        until("the broker accepts a message", lambda: client.send()["code"] == 0, 120, 2)
        client.join()
        client.call(COMMIT, {**QUEUE, "commitOffset": 0})
        offset = int(client.send()["extFields"]["msgId"][-16:], 16)
        client.call(SEND_BACK, {"offset": offset, "group": GROUP, "delayLevel": -1, "originTopic": TOPIC, "maxReconsumeTimes": 0})

        def stall() -> None:
            client.join()
            client.send()

        alerts.fires("ConsumerLag", "ConsumerDelay", "DeadLetters", traffic=stall)
    alerts.fires("ConsumerGroupOffline")
    with closing(Client(release)) as client:
        alerts.resolves("ConsumerGroupOffline", "ConsumerLag", "ConsumerDelay", traffic=client.catch_up)


def broker_faults(client: Client, alerts: Alerting) -> None:
    """The replica stops, first while the master's agent is frozen and cannot stop the sends. Then the master becomes read-only."""
    # The supervisor starts the agent from /proc/self/exe.
    [agent] = pod_processes(alerts.release, "midships/role=master", "exe")
    agent.signal(signal.SIGSTOP)
    try:
        alerts.scale("broker-0-replica-1", 0)
        alerts.fires("BrokersMissing", "ReplicationFailing", traffic=client.send)
    finally:
        agent.signal(signal.SIGCONT)
    alerts.fires("ReplicaAwaited", traffic=client.send)
    alerts.scale("broker-0-replica-1", 1)
    client.call(CONFIGURE, {}, "brokerPermission=4")
    alerts.fires("BrokerReadOnly", "NoWritableBroker", traffic=client.send)
    client.call(CONFIGURE, {}, "brokerPermission=6")
    alerts.resolves("BrokersMissing", "ReplicaAwaited", "ReplicationFailing", "BrokerReadOnly", "NoWritableBroker", traffic=client.send)
    client.catch_up()
