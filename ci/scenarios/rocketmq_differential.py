"""On loopback: RocketMQ messages of every kind are recorded through faults, restored at random times, and compared with the source."""

from __future__ import annotations

import json
import re
import shlex
import time
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from random import Random
from typing import Any

from .bed import command_result, commit_seed, output, program
from .java_program import JavaProgram, java_program
from .release import IDLER, ONE_COMPILER
from .rocketmq_client import TOPICS
from .rocketmq_loopback import CLUSTER_INFO, Loopback, Process, loopback, stored_at
from .trial import Trial, scenario, until

DELETE_TOPIC, REQUEST_MODE = 215, 401
KINDS = "plain,plain,batch,compressed,ordered,delayed,committed,open,aborted,retried,dead"
# The topic of each group.
GROUPS = {"push": "orders", "orderly": "ledger", "pop": "orders"}
SETTINGS: dict[str, object] = {
    **IDLER["configuration"],
    "timerFlushIntervalMs": 1_000,
    "mappedFileSizeCommitLog": 1 << 20,
    "mappedFileSizeTimerLog": 1 << 20,
    "maxHashSlotNum": 1_000,
    "maxIndexNum": 20_000,
    "messageDelayLevel": "1s 6s 2s 2s 2s 2s",
    "transactionCheckInterval": 2_000,
    "transactionTimeOut": 3_000,
    "inSyncReplicas": 1,
}
# A group may read again what it accepted in this many seconds before the restored time: a tick, and the client's own delay.
REREAD = 8
RESTORES = 3
Queues = dict[tuple[str, int], tuple[int, list[bytes]]]


def times(words: list[str]) -> dict[str, float]:
    """The keys that the client prints, with their times."""
    return {key: int(time) / 1_000 for key, _, time in (word.partition("=") for word in words)}


def seconds(text: str) -> float:
    """A time that the hook prints."""
    return datetime.fromisoformat(text).timestamp()


def queues(broker: Process) -> Queues:
    """Every queue that clients can read."""
    table = json.loads(broker.call(TOPICS)[1])["topicConfigTable"]
    names = [name for name in table if re.match("orders|ledger|idle|recycled|gone|%RETRY%p|%DLQ%", name)]
    return {(name, queue): broker.queue(name, queue) for name in names for queue in range(table[name]["readQueueNums"])}


def await_route(name_server: Process, *brokers: Process) -> None:
    """Waits until the brokers are registered."""
    for broker in brokers:
        broker.await_response()
    listed = lambda: all(it.address.encode() in name_server.call(CLUSTER_INFO)[1] for it in brokers)  # noqa: E731
    until("the brokers are registered", listed, 60)


@dataclass
class History:
    """What happened at the source."""

    queues: Queues
    sent: dict[str, float]
    accepted: dict[str, dict[str, float]]
    window: dict[str, Any]

    def settled(self, moment: float) -> float:
        """What was delivered before this time must not be delivered again."""
        periods = [(seconds(it["from"]), seconds(it["to"])) for it in self.window["inexact"]]
        return min([moment, *(start for start, end in periods if start <= moment <= end + REREAD)]) - REREAD


def recycle(client: JavaProgram, master: Process, count: int) -> None:
    """Deletes a topic with its messages, and creates it again."""
    master.call(DELETE_TOPIC, topic="recycled")
    time.sleep(4)
    master.put_topic("recycled", 4)
    time.sleep(2)
    client("send", "recycled", "new", count, 10)


def prepare(client: JavaProgram, name_server: Process, master: Process, replica: Process) -> None:
    """Leaves a queue whose messages have all expired, and deleted messages in the log."""
    for topic, count in {"orders": 4, "ledger": 1, "idle": 1, "recycled": 4, "gone": 1, "filler": 1}.items():
        master.put_topic(topic, count)
    time.sleep(1)
    # RocketMQ 4 returns other bytes for an expired message at commit log offset 0.
    client("send", "filler", "filler", 1, 10)
    client("send", "idle", "idle", 7, 10)
    client("send", "filler", "filler", 25, 100_000)
    for topic in ("recycled", "gone"):
        client("send", topic, "deleted", 12, 10)
    master.call(DELETE_TOPIC, topic="gone")
    recycle(client, master, 2)
    until("the replica has caught up", lambda: replica.log_end() == master.log_end(), 60)
    for broker in (master, replica):
        broker.stop()
        min((broker.home / "store/commitlog").iterdir()).unlink()
        broker.start()
    await_route(name_server, master, replica)


def record(trial: Trial, servers: Loopback, groups: dict[str, str]) -> History:
    """Records a synchronous master, while its replica and the recorder are killed."""
    name_server = servers.name_server("source")
    master = servers.broker("master", name_server, brokerRole="SYNC_MASTER", inSyncReplicas=2)
    await_route(name_server, master)
    replica = servers.broker("replica", name_server, brokerRole="SLAVE", brokerId=1)
    await_route(name_server, replica)
    with java_program(None, servers.home, ["Archivist", name_server.address]) as client:
        time.sleep(5)
        prepare(client, name_server, master, replica)
        if "pop" in groups:
            master.call(REQUEST_MODE, json.dumps({"topic": "orders", "consumerGroup": "pop", "mode": "POP", "popShareQueueNum": 0}))
        for group, topic in groups.items():
            client("consume", group, topic)
        client("flow", KINDS + ",timer" * ("pop" in groups))
        until("sends succeed", lambda: any(key.startswith("batch") for key in client("sent")), 60)
        recorder = servers.recorder(master, replica)
        until("the first window", lambda: servers.listed().get("windows"), 60, 1)
        recycle(client, master, 1)
        recycled = time.time()
        time.sleep(10)
        recorder.stop()
        recorder.start()
        time.sleep(10)
        replica.stop()
        down = time.time()
        time.sleep(8)
        acknowledged = [key for key, sent in times(client("sent")).items() if sent > down + 1]
        trial.equal(acknowledged, [], "the sends that succeeded without a replica")
        replica.start().await_response()
        until("sends succeed again", lambda: max(times(client("sent")).values()) > down + 8, 90, 1)
        time.sleep(12)
        client("pause")
        end = time.time()
        until("the recorder has caught up", lambda: seconds(servers.listed()["windows"][0]["to"]) > end, 60, 1)
        listed = servers.listed()
        trial.equal((len(listed["windows"]), listed["gaps"]), (1, []), "windows and gaps")
        window = {**listed["windows"][0], "from": recycled + REREAD, "to": end}
        history = History(queues(master), times(client("sent")), {group: times(client("accepted", group)) for group in groups}, window)
    for process in servers.processes:
        process.stop()
    return history


def compare_queues(trial: Trial, history: History, restored: Queues, moment: float, begun: float) -> None:
    """Each queue has the source's messages of that time, byte for byte. Only the restored broker has added more."""
    for place, (end, records) in history.queues.items():
        expected = [record for record in records if stored_at(record) <= moment]
        found_end, found = restored.get(place, (0, []))
        earlier = [record for record in found if stored_at(record) < begun]
        trial.check(earlier == expected, f"{place} has {len(earlier)} messages of the source instead of these {len(expected)}")
        trial.equal(found_end - len(found), end - len(records), f"the first offset of {place}")
    trial.equal(set(restored) - set(history.queues), set(), "the queues that the source lacks")


def compare_groups(trial: Trial, history: History, client: JavaProgram, restored: Queues, moment: float) -> None:
    """Each group receives what it had not accepted, and a push group nothing that it had accepted long before."""
    dead = b"".join(record for (topic, _), (_, records) in restored.items() if topic.startswith("%DLQ%") for record in records)
    sent = {key for key, time in history.sent.items() if time <= moment and key.partition("-")[0] in [*KINDS.split(","), "timer"]}
    for group, accepted in history.accepted.items():
        client("consume", group, GROUPS[group])
        own = {key for key in sent if key.startswith("ordered") == (group == "orderly")}
        done = {key for key in own if accepted.get(key, moment + 1) <= moment or (group == "push" and f"\1{key}\2".encode() in dead)}
        due = {key for key in own - done if not key.startswith("aborted")}
        lacking = partial(lambda group, due: due - set(times(client("accepted", group))), group, due)
        deadline = time.time() + 60
        while lacking() and time.time() < deadline:
            time.sleep(0.5)
        trial.equal(sorted(lacking()), [], f"the messages that group {group} has lost")
        again = set(times(client("accepted", group)))
        trial.equal([key for key in again if key.startswith("aborted")], [], "the delivered transactions that were rolled back")
        # A pop group returns to its oldest open message, and the broker checks recent transactions again.
        old = [key for key in again if accepted.get(key, moment) < history.settled(moment) and not key.startswith(("open", "committed"))]
        trial.equal(old * (group != "pop"), [], f"the old messages that group {group} reads again")
        trial.note(f"group {group}: {len(due)} messages were due, and {len(again - due)} came again")


def restore(trial: Trial, servers: Loopback, history: History, number: int, moment: float) -> None:
    """Starts a broker of another cluster on the store of a time."""
    text, begun = datetime.fromtimestamp(moment, UTC).isoformat(), time.time()
    trial.note(output(servers.backup("download", "--at", text, "--to", servers.home / f"restored-{number}")).splitlines()[-2])
    again = command_result(servers.backup("download", "--at", text, "--to", servers.home / f"restored-{number}"))
    trial.check("already there" in again.stdout + again.stderr, f"a second download is not refused: {again}")
    name_server = servers.name_server(f"target-{number}")
    broker = servers.broker(f"restored-{number}/group-0", name_server)
    await_route(name_server, broker)
    restored = queues(broker)
    compare_queues(trial, history, restored, moment, begun)
    with java_program(None, servers.home, ["Archivist", name_server.address]) as client:
        client("relent")
        client("send", "idle", "idle", 1, 10)
        trial.equal(broker.queue("idle", 0)[0], 8, "the end of the expired queue after one more message")
        first = min((key for key in history.sent if key.startswith("batch")), key=history.sent.__getitem__)
        trial.equal(client("find", "orders", first), [first], "the oldest message, by its key")
        compare_groups(trial, history, client, restored, moment)
    broker.stop()
    name_server.stop()


def drill(trial: Trial, servers: Loopback) -> None:
    """The drill passes, and fails on a damaged segment before it writes."""
    script = servers.home / "mqbroker"
    command = shlex.join(map(str, servers.java(servers.home / "drill", "broker.BrokerStartup")))
    script.write_text(f'#!/bin/sh\n{command} "$@"\n')
    script.chmod(0o755)
    trial.check("drill passed" in output(servers.backup("drill", "--server-program", script)), "the drill did not pass")
    segment = max(servers.home.glob("backups.continuous/*/log-0/*"), key=lambda path: path.stat().st_size)
    content = bytearray(segment.read_bytes())
    content[len(content) // 2] ^= 1
    segment.write_bytes(content)
    refused = command_result(servers.backup("download", "--at", "latest", "--to", servers.home / "damaged"))
    trial.equal((refused.returncode, (servers.home / "damaged").exists()), (10, False), f"a damaged segment: {refused.stdout}")


def compare(trial: Trial, version: str) -> None:
    """Runs the test on a version."""
    trial.note(f"MIDSHIPS_SEED={commit_seed()}")
    random, groups = Random(commit_seed()), {name: topic for name, topic in GROUPS.items() if name != "pop" or version.startswith("5.")}
    with loopback(version, program("midships-hook"), SETTINGS, ["-Xmx256m", ONE_COMPILER]) as servers:
        history = record(trial, servers, groups)
        trial.note((servers.home / "output").read_text())
        for number in range(RESTORES):
            moment = round(random.uniform(history.window["from"], history.window["to"]), 3) + 0.0005
            restore(trial, servers, history, number, moment)
        drill(trial, servers)


@scenario("rocketmq-differential")
def on_5(trial: Trial) -> None:
    """5.4.0: every queue and group of a restored broker matches the source at a random time, for all kinds of messages and consumers."""
    compare(trial, "5.4.0")


@scenario("rocketmq-differential-4-9-7")
def on_4(trial: Trial) -> None:
    """4.9.7: the same, without timer messages and pop consumers."""
    compare(trial, "4.9.7")
