"""Writes to new servers the way a client of each product would. It runs in the cluster's network, and needs only the standard library.

Each line of the standard input is a JSON list of a chart's name, a password and pod IPs. The response is `true` if a write was accepted.
"""

from __future__ import annotations

import base64
import http.client
import json
import socket
import sys
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from scenarios import rocketmq_remoting  # noqa: E402 (this file runs as a program)

SEND, ROUTE = 10, 105
# Every broker has this topic.
TOPIC = "BenchmarkTest"


def redis(host: str, port: int, password: str, command: str) -> list[str]:
    """The lines of a server's response to an inline command."""
    with socket.create_connection((host, port), 1) as connection, connection.makefile() as stream:
        connection.sendall(f"AUTH {password}\r\n{command}\r\n".encode())
        connection.shutdown(socket.SHUT_WR)
        return stream.read().splitlines()[1:]


def write_redis(host: str, password: str) -> bool:
    """In a cluster, only the master of the key's slot accepts it."""
    return redis(host, 6379, password, "SET first write")[0] == "+OK"


def write_sentinel(host: str, password: str) -> bool:
    """Writes to the master that a Sentinel names."""
    master = redis(host, 26379, password, "SENTINEL MASTERS")
    return write_redis(master[master.index("ip") + 2], password)


def write_rabbitmq(host: str, password: str) -> bool:
    """Declares a quorum queue, and publishes to it."""

    def request(method: str, path: str, body: dict[str, Any]) -> bytes:
        login = base64.b64encode(f"admin:{password}".encode()).decode()
        with closing(http.client.HTTPConnection(host, 15672, timeout=5)) as connection:
            connection.request(method, f"/api/{path}", json.dumps(body), {"authorization": f"Basic {login}"})
            return connection.getresponse().read()

    request("PUT", "queues/%2F/first", {"durable": True, "arguments": {"x-queue-type": "quorum"}})
    message = {"properties": {}, "routing_key": "first", "payload": "write", "payload_encoding": "string"}
    return json.loads(request("POST", "exchanges/%2F/amq.default/publish", message)).get("routed") is True


def write_rocketmq(host: str, login: str) -> bool:
    """Sends to a master that a name server routes to, with a signature if there are two keys."""
    keys = login.split(":", 1) if ":" in login else []
    route = json.loads(rocketmq_remoting.call(f"{host}:9876", ROUTE, {"topic": TOPIC, "acceptStandardJsonOnly": "true"}, b"", [])["body"])
    writable = {queues["brokerName"] for queues in route["queueDatas"] if queues["perm"] & 2}
    masters = [group["brokerAddrs"].get("0") for group in route["brokerDatas"] if group["brokerName"] in writable]
    fields = {"topic": TOPIC, "producerGroup": "first", "defaultTopic": "TBW102", "defaultTopicQueueNums": "1", "properties": ""}
    fields |= {"queueId": "0", "sysFlag": "0", "flag": "0", "bornTimestamp": "1"}
    return any(rocketmq_remoting.call(master, SEND, fields, b"write", keys)["code"] == 0 for master in masters if master)


def is_accepted(chart: str, password: str, hosts: list[str]) -> bool:
    """Tries each pod. One that has another role, or has not started, refuses the connection."""
    write = {"redis-sentinel": write_sentinel, "rabbitmq": write_rabbitmq, "rocketmq": write_rocketmq}.get(chart, write_redis)
    for host in hosts:
        with suppress(OSError, ValueError, LookupError, http.client.HTTPException):
            if write(host, password):
                return True
    return False


if __name__ == "__main__":
    for line in sys.stdin:
        print(json.dumps(is_accepted(*json.loads(line))), flush=True)
