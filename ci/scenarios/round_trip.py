"""Writes and reads back as an application does, starting from a release's DNS name. It shares no code with midships.

Scenarios run it as a program in the cluster's network, with the password in PASSWORD and the path of a CA, if any, in AUTHORITY:

  round_trip.py redis|sentinel|cluster|rocketmq|rabbitmq HOST:PORT

It prints the addresses that it has used. RabbitMQ needs the Python environment with kombu.
"""

from __future__ import annotations

import importlib
import json
import os
import re
import secrets
import socket
import ssl
import struct
import subprocess
import sys
import time
from typing import Any

TOPIC, GROUP = "orders", "billing"
AUTHORITY, PASSWORD = os.environ.get("AUTHORITY", ""), os.environ.get("PASSWORD", "")
ROUTE, SEND, PULL = 105, 10, 11
SECONDS = 5


def require(truth: object, why: object) -> None:
    """Ends the program unless the truth holds."""
    if not truth:
        sys.exit(str(why))


def redis_cli(address: str, *words: str) -> str:
    """Runs the real client."""
    host, _, port = address.rpartition(":")
    options = ["-c", "-h", host, "-p", port, *(["--tls", "--cacert", AUTHORITY] if AUTHORITY else [])]
    environment = {**os.environ, "REDISCLI_AUTH": PASSWORD}
    done = subprocess.run(["redis-cli", *options, *words], capture_output=True, text=True, timeout=SECONDS, env=environment, check=False)
    return (done.stdout + done.stderr).strip()


def redis(address: str, keys: int = 1) -> list[str]:
    """Sets and gets keys."""
    for number in range(keys):
        key, value = f"shop:{number}", secrets.token_hex(4)
        said = redis_cli(address, "SET", key, value)
        require(said.endswith("OK") and redis_cli(address, "GET", key).endswith(value), said)
    return [address]


def sentinel(address: str) -> list[str]:
    """Asks the Sentinels for the master first."""
    said = redis_cli(address, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster").split()
    require(len(said) == 2, f"no master: {said}")
    return [address, *redis(":".join(said))]


def remoting(address: str, code: int, fields: dict[str, object], body: bytes = b"") -> tuple[dict[str, Any], bytes]:
    """Sends a RocketMQ request, which must succeed, and returns the response's fields and body."""
    extra = {name: str(value) for name, value in fields.items()}
    header = json.dumps({"code": code, "language": "JAVA", "version": 401, "opaque": 1, "flag": 0, "extFields": extra}).encode()
    host, _, port = address.rpartition(":")
    connection = socket.create_connection((host, int(port)), SECONDS)
    if AUTHORITY:
        context = ssl.create_default_context(cafile=AUTHORITY)
        context.check_hostname = False  # RocketMQ clients verify only the CA.
        connection = context.wrap_socket(connection)
    with connection, connection.makefile("rb") as stream:
        connection.sendall(struct.pack(">ii", 4 + len(header) + len(body), len(header)) + header + body)
        total, length = struct.unpack(">ii", stream.read(8))
        response = json.loads(stream.read(length))
        require(response["code"] == 0, f"request {code}: {response.get('remark')}")
        return response.get("extFields") or {}, stream.read(total - length - 4)


def rocketmq(address: str) -> list[str]:
    """Follows the route of a topic with one broker group, sends a message and pulls it."""
    route = json.loads(re.sub(rb"([{,])(\d+):", rb'\1"\2":', remoting(address, ROUTE, {"topic": TOPIC})[1]))
    [queues], [group] = route["queueDatas"], route["brokerDatas"]
    require(queues["perm"] & 6 == 6 and queues["writeQueueNums"] and queues["readQueueNums"], f"no usable route: {queues}")
    master, body, queue = group["brokerAddrs"]["0"], secrets.token_hex(8).encode(), {"topic": TOPIC, "queueId": 0}
    producer = {"producerGroup": "shop", "defaultTopic": "TBW102", "defaultTopicQueueNums": 1, "sysFlag": 0, "flag": 0, "properties": ""}
    offset = int(remoting(master, SEND, {**queue, **producer, "bornTimestamp": int(time.time() * 1000)}, body)[0]["queueOffset"])
    # The flags commit the offset, allow waiting, and carry the subscription.
    pull = {"queueOffset": offset, "maxMsgNums": 1, "sysFlag": 7, "commitOffset": offset + 1, "suspendTimeoutMillis": 3000}
    subscription = {"consumerGroup": GROUP, "subscription": "*", "subVersion": 0, "expressionType": "TAG"}
    require(body in remoting(master, PULL, {**queue, **pull, **subscription})[1], "another message was pulled")
    return [address, master]


def rabbitmq(address: str) -> list[str]:
    """Publishes to the exchange `events` with a confirm, and gets the message from the queue that is bound to it."""
    amqp = importlib.import_module("amqp")
    tls = AUTHORITY and {"ca_certs": AUTHORITY, "cert_reqs": ssl.CERT_REQUIRED, "server_hostname": address.rpartition(":")[0]}
    limits = {"connect_timeout": SECONDS, "read_timeout": SECONDS, "write_timeout": SECONDS}
    with amqp.Connection(address, "shop", PASSWORD, virtual_host="shop", ssl=tls or False, confirm_publish=True, **limits) as connection:
        channel, body = connection.channel(), secrets.token_hex(8)
        channel.basic_publish(amqp.Message(body), "events", "new", confirm_timeout=SECONDS)
        bodies = [message.body for message in iter(lambda: channel.basic_get(TOPIC, no_ack=True), None)]
        require(body in bodies, "the message did not arrive")
    return [address]


if __name__ == "__main__":
    kinds = {"redis": redis, "sentinel": sentinel, "cluster": lambda address: redis(address, 6), "rocketmq": rocketmq, "rabbitmq": rabbitmq}
    print(*kinds[sys.argv[1]](sys.argv[2]))
