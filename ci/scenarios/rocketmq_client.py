"""Reads and changes RocketMQ servers from a scenario, from inside or outside the cluster."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Any

from . import rocketmq_remoting
from .bed import TESTBED, output
from .release import Release
from .rocketmq_outside import ingress_of
from .trial import Failed, until

SEND, PULL, PUT_TOPIC, TOPICS, ROUTE, PUT_GROUP, GROUPS = 10, 11, 17, 21, 105, 200, 201
ONE_BROKER = {"groups": 1, "replicasPerGroup": 0}


@dataclass
class Server:
    """A broker or name server. `network` is the test bed's `net` (in the cluster) or `client` (outside, without cluster DNS)."""

    address: str
    network: str = "net"
    keys: str = ""

    def response(self, code: int, body: str = "", **fields: object) -> dict[str, Any]:
        """Return the response to a request, whatever its code."""
        header = json.dumps({name: str(value) for name, value in fields.items()})
        command: list[object] = [TESTBED, self.network, "python3", "-I", rocketmq_remoting.__file__, self.address, code, header, body]
        return dict(json.loads(output(command, input=self.keys)))

    def call(self, code: int, body: str = "", /, **fields: object) -> str:
        """Return the response body of a request that must succeed."""
        response = self.response(code, body, **fields)
        if response["code"] != 0:
            raise Failed(f"{self.address} rejected request {code}: {response}")
        return str(response["body"])

    def topics(self) -> dict[str, Any]:
        """Return a broker's topics by name."""
        return dict(json.loads(self.call(TOPICS))["topicConfigTable"])

    def groups(self) -> dict[str, Any]:
        """Return a broker's consumer groups by name."""
        return dict(json.loads(self.call(GROUPS))["subscriptionGroupTable"])

    def route(self, topic: str) -> dict[str, Any]:
        """Return a name server's route for a topic."""
        return dict(json.loads(self.call(ROUTE, topic=topic, acceptStandardJsonOnly="true")))

    def masters(self, topic: str) -> dict[str, str]:
        """Return the master addresses in a topic's route, by broker name."""
        return {group["brokerName"]: group["brokerAddrs"].get("0", "") for group in self.route(topic)["brokerDatas"]}

    def send(self, topic: str, queue: int, text: str) -> None:
        """Store a message."""
        fields = {"producerGroup": "scenario", "defaultTopic": "TBW102", "defaultTopicQueueNums": 1, "sysFlag": 0, "bornTimestamp": 1}
        self.call(SEND, text, topic=topic, queueId=queue, flag=0, properties="", **fields)

    def read(self, topic: str, queue: int, group: str) -> str:
        """Return the first messages of a queue, still encoded."""
        fields = {"queueOffset": 0, "maxMsgNums": 32, "sysFlag": 6, "commitOffset": 0, "suspendTimeoutMillis": 10_000, "subVersion": 0}
        return self.call(PULL, topic=topic, queueId=queue, consumerGroup=group, subscription="*", expressionType="TAG", **fields)


def balanced_ip(release: Release, server: str) -> str:
    """Return the load balancer IP of a server, such as `name-server`."""
    service = f"{release.full_name}-{server}-outside"
    ingress: Any = until(f"{service} has an address", lambda: ingress_of(release, service), 120, every=1)
    return str(ingress[0]["ip"])
