"""On loopback: the recording and the restore of a RocketMQ broker on IPv6, with a static topic and its own delay levels."""

from __future__ import annotations

import json
import socket
import time

from .bed import output, program
from .release import IDLER, ONE_COMPILER
from .rocketmq_loopback import CONFIGURATION, Loopback, Process, loopback, written
from .trial import Trial, scenario, until

PUT_STATIC_TOPIC = 513
# As in the chart, the broker has a name instead of an address.
HOST = "broker.test"
# By default, level 1 is one second, and there are only 18 levels.
LAST_LEVEL, LAST_LEVEL_SECONDS = 20, 20
LEVELS = " ".join(["24h", *["1m"] * (LAST_LEVEL - 2), f"{LAST_LEVEL_SECONDS}s"])
SETTINGS: dict[str, object] = {
    **IDLER["configuration"],
    "bindAddress": "::1",
    "brokerIP1": HOST,
    "mappedFileSizeCommitLog": 1 << 20,
    "maxHashSlotNum": 1_000,
    "maxIndexNum": 20_000,
    "messageDelayLevel": LEVELS,
    "brokerFastFailureEnable": "false",
}
# The flags of a stored message whose producer and broker have IPv6 addresses.
IPV6_FLAGS = 0x30


def start_source(servers: Loopback, name_server: Process) -> Process:
    """Starts a broker that hosts logical queue 1 of the topic `static`, in its physical queue 0."""
    broker = servers.broker("broker", name_server)
    broker.await_response(CONFIGURATION)
    for topic in ("orders", "tomorrow", "soon"):
        broker.put_topic(topic, 1)
    hosted = {"gen": 0, "queueId": 0, "bname": "source-0", "logicOffset": 0, "startOffset": 0, "endOffset": -1}
    mapping = {"topic": "static", "totalQueues": 2, "bname": "source-0", "epoch": 1, "scope": "__global__", "hostedQueues": {1: [hosted]}}
    fields = {"readQueueNums": 1, "writeQueueNums": 1, "perm": 6, "topicFilterType": "SINGLE_TAG", "order": False, "force": False}
    broker.call(PUT_STATIC_TOPIC, json.dumps(mapping), topic="static", defaultTopic="TBW102", **fields)
    return broker


def send(source: Process, count: int) -> None:
    """Sends to the ordinary and to the static topic."""
    for number in range(count):
        source.send("orders", 0, f"order {number}")
        source.send("static", 1, f"entry {number}")


@scenario("rocketmq-unusual-source")
def unusual_source(trial: Trial) -> None:
    """On loopback, a broker on IPv6 with a static topic and its own delay levels is recorded, drilled and restored."""
    with loopback("5.4.0", program("midships-hook"), SETTINGS, ["-Xmx256m", ONE_COMPILER]) as servers:
        (servers.home / "hosts").write_text(f"127.0.0.1 localhost {socket.gethostname()}\n::1 {HOST}\n")
        servers.options.append(f"-Djdk.net.hosts.file={servers.home / 'hosts'}")
        name_server = servers.name_server("source")
        source = start_source(servers, name_server)
        send(source, 3)
        recorder = servers.recorder(source)
        servers.await_recorded()
        send(source, 2)
        for topic, level in (("tomorrow", 1), ("soon", LAST_LEVEL)):
            source.send(topic, 0, topic, f"DELAY\x01{level}\x02")
        moment = time.time() + 0.001
        servers.await_recorded()
        expected = {"orders": source.queue("orders", 0), "static": source.queue("static", 1)}
        flags = {topic: [int.from_bytes(record[36:40]) & IPV6_FLAGS for record in records] for topic, (_, records) in expected.items()}
        trial.equal(flags, {topic: [IPV6_FLAGS] * 5 for topic in expected}, "the address flags of the source's messages")
        recorder.stop(is_killed=False)
        source.stop()

        trial.check("drill passed" in output(servers.drill()), "the drill did not pass")
        settings = (servers.home / "drill/settings").read_text().splitlines()
        trial.check(f"messageDelayLevel={LEVELS}" in settings, f"the drill's broker lacks the recorded delay levels: {settings}")
        trial.note(output(servers.backup("download", "--at", written(moment), "--to", servers.home / "restored")))
        restored = servers.broker("restored/group-0", name_server, brokerName="restored-0")
        restored.await_response(CONFIGURATION)
        # A static topic loses its mapping, so its messages are in the physical queue.
        trial.equal({topic: restored.queue(topic, 0) for topic in expected}, expected, "the restored queues")
        until("the message of the last delay level arrives", lambda: restored.queue_end("soon", 0), 120)
        trial.equal([restored.queue_end(topic, 0) for topic in ("soon", "tomorrow")], [1, 0], "the delivered delayed messages")
