"""Proves each judge on a minimal real server: it reports nothing after a restart, and it reports each kind of sabotage."""

from __future__ import annotations

import json
import shutil
import socket
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from judges.comparison import Difference, Observation, Subject, report
from judges.judge import Judge
from judges.rocketmq_brokers import Request
from judges.rocketmq_client import BEHIND, CAUGHT_UP, EMPTY, EXPIRED, ORDERS, RECREATED_LATE, SCHEDULED, UNREAD, USER, RocketMQ
from judges.worker import Worker

from .judging import LOAD_NAMES, RABBITMQ_PLUGINS, REDIS_CLIENT, expect_none, judge_of, rabbitmq_client, witness_in, worker_in
from .rabbitmq_release import RabbitMQ
from .release import IDLER, ONE_COMPILER
from .rocketmq_loopback import CLUSTER_INFO, Process, free_port, loopback
from .trial import Trial, scenario, until

KEYS = {"accessKey": "administrator", "secretKey": "loopback-secret"}
PENDING_SECONDS = 40
BROKER: dict[str, object] = {
    **IDLER["configuration"],
    "mappedFileSizeCommitLog": 1 << 20,
    "mappedFileSizeConsumeQueue": 60_000,
    "mappedFileSizeTimerLog": 1 << 20,
    "maxHashSlotNum": 1_000,
    "maxIndexNum": 20_000,
    "messageDelayLevel": f"1s {PENDING_SECONDS // 2}s {PENDING_SECONDS}s",
}
ACL_4: dict[str, object] = {"aclEnable": "true"}
ACL_5: dict[str, object] = {
    "authenticationEnabled": "true",
    "authenticationMetadataProvider": "org.apache.rocketmq.auth.authentication.provider.LocalAuthenticationMetadataProvider",
    "authorizationEnabled": "true",
    "authorizationMetadataProvider": "org.apache.rocketmq.auth.authorization.provider.LocalAuthorizationMetadataProvider",
    "innerClientAuthenticationCredentials": json.dumps(KEYS),
}


def expect(trial: Trial, differences: list[Difference], *findings: str) -> None:
    """Checks that each finding, written as `CHANGE KIND NAME`, is reported, and that no other object is."""
    found = {f"{it.change} {it.subject.kind} {it.subject.name}" for it in differences}
    trial.check(found >= set(findings), f"the judge overlooks {sorted(set(findings) - found)}; it reports:\n{report(differences)}")
    names = {finding.split()[-1] for finding in findings}
    expect_none([it for it in differences if it.subject.name not in names], "in objects that were not sabotaged")
    trial.note(f"reported: {', '.join(findings)}")


def expect_intact(trial: Trial, judge: Judge, before: Observation) -> None:
    """Checks that repeated observations and the final check find nothing."""
    for when in ("after a restart", "after an observation"):
        expect_none(judge.compare(before, judge.observe()), when)
    expect_none(judge.finish(before), "in the final check")
    trial.note(f"no difference in {sum(map(len, before.values()))} items")


@contextmanager
def running(server: Process) -> Iterator[None]:
    """Runs a server, and stops it cleanly."""

    def has_loaded() -> bool:
        with suppress(OSError), socket.create_connection(("127.0.0.1", server.port), 5) as connection:
            connection.sendall(b"PING\r\n")
            return connection.recv(16).startswith(b"+PONG")
        return False

    server.start()
    try:
        until("Redis has loaded its data", has_loaded, 60)
        yield
    finally:
        server.stop(is_killed=False)


@scenario("redis-judge", needs_program="redis-server")
def redis(trial: Trial) -> None:
    """On loopback, the judge reports nothing after a restart, and reports sabotaged keys, TTLs, stream groups and functions."""
    with TemporaryDirectory(prefix="midships-judge-") as home:
        port = free_port()
        server = Process(["redis-server", "--bind", "127.0.0.1", "--port", port, "--dir", home, "--appendonly", "yes"], Path(home), port)
        client = worker_in(None, REDIS_CLIENT, mode="standalone", host="127.0.0.1", port=port)
        judge = Judge(lambda: client, LOAD_NAMES)
        with running(server):
            before = judge.fill()
            client.call("run", 0, ("SET", "load:1", "ignored"))
        with running(server):
            expect_intact(trial, judge, before)
            sabotage_redis(trial, judge, client)


def sabotage_redis(trial: Trial, judge: Judge, client: Worker) -> None:
    """Damages each kind of state, in the last database."""
    before, stream = judge.observe(), "judge:stream:events"
    commands = {
        "missing key judge:string:7": ("DEL", "judge:string:7"),
        "extra key judge:deleted": ("SET", "judge:deleted", "old"),
        "changed key judge:session:3": ("PERSIST", "judge:session:3"),
        "changed value judge:string:39": ("SETRANGE", "judge:string:39", 50_000, "damage"),
        "changed value judge:counter:1": ("INCR", "judge:counter:1"),
        "repeated value judge:list:3": ("RPUSH", "judge:list:3", "member-1"),
        "changed value judge:list:700": ("RPOPLPUSH", "judge:list:700", "judge:list:700"),
        "missing value judge:set:700": ("SPOP", "judge:set:700"),
        "changed value judge:zset:3": ("ZINCRBY", "judge:zset:3", 1e-9, "member-1"),
        "changed value judge:hash:700": ("HSET", "judge:hash:700", "member-1", "damage"),
        f"missing pending entry {stream}": ("XGROUP DELCONSUMER", stream, "behind", "third"),
        f"changed stream group {stream}": ("XGROUP SETID", stream, "caught-up", 0),
        "missing stream end judge:stream:trimmed": ("DEL", "judge:stream:trimmed"),
    }
    client.call("run", 15, *commands.values())
    expect(trial, judge.compare(before, judge.observe()), *commands)
    findings = ["changed new write judge:counter:1", f"extra delivery {stream}", "missing delivery judge:stream:trimmed"]
    expect(trial, judge.finish(before), *findings)
    before = judge.observe()
    client.call("run", 0, ("FUNCTION", "FLUSH"))
    expect(trial, judge.compare(before, judge.observe()), "missing function judge")


@scenario("rabbitmq-judge")
def rabbitmq(trial: Trial) -> None:
    """On one node, the judge reports nothing after a restart, and reports sabotaged definitions, messages and stream offsets."""
    with trial.bed.namespace("accept-rabbitmq-judge") as namespace:
        release = RabbitMQ(trial, namespace, values={"replicas": 1, "plugins": RABBITMQ_PLUGINS})
        release.install()
        with judge_of(release, LOAD_NAMES) as judge:
            before = judge.fill()
            release.api("queues/%2F/load", "PUT", {"durable": True})
            release.upgrade({"server": {"pod": {"annotations": {"restart": "once"}}}}, restarts=True)
            expect_intact(trial, judge, before)
            sabotage_rabbitmq(trial, judge, rabbitmq_client(release), release.host(0))


def sabotage_rabbitmq(trial: Trial, judge: Judge, client: Worker, host: str) -> None:
    """Damages each kind of state. One queue keeps its length, so only the final check can notice."""
    before = judge.observe()
    calls = {
        "missing retained message judge/retained/0": ("retained", host, {"judge/retained/0": b""}),
        "changed retained message judge/retained/1": ("retained", host, {"judge/retained/1": b"damage"}),
        "missing policy judge-length": ("api", "DELETE", "policies/judge/judge-length"),
        "missing exchange judge-audit": ("api", "DELETE", "exchanges/judge/judge-audit"),
        "changed user judge-application": ("api", "PUT", "users/judge-application", {"password": "judge-password", "tags": ""}),
        "missing queue judge-classic-empty": ("api", "DELETE", "queues/judge/judge-classic-empty"),
        "missing queued message judge-classic": ("take", "judge-classic", 1),
        "extra queued message judge-quorum-recreated": ("publish", "judge-quorum-recreated", ["deleted-0"]),
        "changed stream offset judge-stream": ("stream_offsets", {"behind": 40}),
        "repeated stream message judge-stream": ("publish", "judge-stream", ["message-3"]),
    }
    for call in (*calls.values(), ("take", "judge-quorum", 1), ("publish", "judge-quorum", ["message-20"])):
        client.call(*call)
    expect(trial, judge.compare(before, judge.observe()), *calls)
    missing = [f"missing delivery judge-{name}" for name in ("quorum", "classic", "classic-empty", "stream")]
    expect(trial, judge.finish(before), *missing, "repeated delivery judge-quorum", "extra delivery judge-quorum-recreated")


@scenario("rocketmq-judge", {"": "5.4.0", "4-9-7": "4.9.7"})
def rocketmq(trial: Trial, version: str) -> None:
    """On loopback, the judge reports nothing after a restart, and reports sabotaged topics, messages, offsets and, on 5.x, users."""
    settings = BROKER | (ACL_4 if version.startswith("4.") else ACL_5)
    with loopback(version, Path(), settings, ["-Xmx256m", ONE_COMPILER]) as servers, witness_in(None) as witness:
        name_server = servers.name_server("proof")
        accounts = servers.home / "broker/conf/plain_acl.yml"
        accounts.parent.mkdir(parents=True)
        accounts.write_text(json.dumps({"accounts": [{**KEYS, "admin": True}]}))
        broker = servers.broker("broker", name_server)

        def await_broker() -> None:
            until("the broker is registered", lambda: broker.address.encode() in name_server.call(CLUSTER_INFO)[1], 300, 1)

        def restart(*lost: str) -> None:
            broker.stop(is_killed=False)
            for path in (path for pattern in lost for path in (broker.home / "store").glob(pattern)):
                shutil.rmtree(path) if path.is_dir() else path.unlink()
            broker.start()
            await_broker()

        options = {"keys": list(KEYS.values()), "pending_seconds": PENDING_SECONDS, "patience_seconds": 20}
        connect = partial(RocketMQ, witness, [name_server.address], "proof-", **options)
        judge = Judge(connect, LOAD_NAMES)
        await_broker()
        before = judge.fill()
        expired = [before[Subject(kind, EXPIRED, "0/0")] for kind in ("message", "queue end")]
        trial.equal(expired, [[], [("offset", "20")]], "the messages and the end of an expired queue")
        connect().masters["0"].put_topic("load", 1)
        restart()
        expect_intact(trial, judge, before)

        connect().schedule("pending-again", PENDING_SECONDS)
        connect().send(*connect().drafts(UNREAD, "last", 1))
        before = judge.observe()
        restart(f"consumequeue/{EXPIRED}", "consumequeue/SCHEDULE_TOPIC_XXXX/2", "config/delayOffset.json*")
        time.sleep(5)  # The broker now delivers the delayed messages of the other levels again.
        sabotage_rocketmq(trial, judge, connect(), before)


def sabotage_rocketmq(trial: Trial, judge: Judge, client: RocketMQ, before: Observation) -> None:
    """Adds to the damage of a broker that has lost an idle queue, its pending delayed messages and its delay offsets."""
    master = client.masters["0"]
    findings = [f"changed queue end {EXPIRED}", f"repeated scheduled message {SCHEDULED}"]
    master.put_topic(EMPTY, 1)
    master.commit(BEHIND, ORDERS, 0, 6)
    master.call(Request.DELETE_GROUP, groupName="judge-disabled")
    findings += [f"changed topic {EMPTY}", f"changed offset {BEHIND}", "missing group judge-disabled"]
    client.delete(f"%DLQ%{BEHIND}")
    client.send(*client.drafts(UNREAD, "unread", 1))
    findings += [f"missing message %DLQ%{BEHIND}", f"repeated message {UNREAD}"]
    client.delete(RECREATED_LATE)
    client.create(RECREATED_LATE)
    client.send(*client.drafts(RECREATED_LATE, "real", 1), *client.drafts(RECREATED_LATE, "deleted", 20))
    master.commit(CAUGHT_UP, RECREATED_LATE, 0, 0)
    findings += [f"changed offset {CAUGHT_UP}", *(f"{change} message {RECREATED_LATE}" for change in ("missing", "extra", "changed"))]
    if master.configuration().get("authenticationEnabled") == "true":
        master.call(Request.DELETE_USER, username=USER)
        findings += [f"missing user {USER}", f"missing acl {USER}"]
    expect(trial, judge.compare(before, judge.observe()), *findings)
    writes = [f"changed new write {topic}" for topic in (EXPIRED, EMPTY, UNREAD, RECREATED_LATE)]
    deliveries = [f"missing delivery {EXPIRED}", f"extra delivery {ORDERS}", f"missing scheduled message {SCHEDULED}"]
    expect(trial, judge.finish(before), *writes, *deliveries)
