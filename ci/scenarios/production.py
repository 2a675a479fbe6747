"""Default releases of 0.5.0 follow the page "From defaults to production", and then lose a master."""

from __future__ import annotations

import json
import secrets
import signal
from datetime import UTC, datetime

from .authority import Authority
from .bed import command_result, output, program
from .chart_release import ChartRelease, Helm
from .compatibility import released_chart
from .guide import Guide
from .judging import JUDGED_BROKERS, LOAD_NAMES, RABBITMQ_PLUGINS, UNREPLICATED, Baseline, expect_none, judge_of, judged
from .kubernetes import lives
from .load import Load
from .object_store import ObjectStore
from .rabbitmq_release import RabbitMQ
from .redis_release import SENTINEL, RedisRelease
from .release import OpenRelease, Release
from .rocketmq_client import Server
from .sabotage import hook_processes
from .safe_defaults import kill
from .trial import Trial, scenario, until

PAGE, RELEASED = "production.md", "3999e7f"
CONSUMER_OFFSET, BROKER_CONFIGURATION, CREATE_USER, LIST_USERS, NO_PERMISSION = 14, 26, 3001, 3005, 16


@scenario("defaults-to-production", needs_power=True)
def defaults_to_production(trial: Trial) -> None:
    """In each family, a default release of 0.5.0 follows the page's commands, and keeps its data when a master is then killed."""
    for part in (redis, rabbitmq, rocketmq):
        part(trial)


def install_released(release: ChartRelease) -> None:
    """Installs 0.5.0, which must be the first revision."""
    release.install(chart=released_chart(release, RELEASED))


def findings(release: ChartRelease) -> set[str]:
    """The IDs of all findings of `doctor`."""
    command = release.bed.net(program("midships-hook"), "doctor", release.name, "-n", release.namespace, "--output", "json")
    return {finding["id"] for finding in json.loads(command_result([*command]).stdout)["findings"]}


def expect_notices(release: ChartRelease, *expected: str) -> None:
    """Expects exactly these of the notices about production."""
    found = findings(release) & {"no-failover", "no-backup", "queues-unreplicated"}
    release.trial.equal(found, set(expected), "notices of doctor")


def create_certificate(guide: Guide) -> None:
    """Creates the page's TLS Secret."""
    release = guide.release
    body = {"metadata": {"name": "orders-tls"}, "stringData": Authority(guide.home / "ca").secret()}
    release.bed.api.create("secrets", release.namespace, body)


def redis(trial: Trial) -> None:
    """From a standalone server to Sentinel behind the old address, and then TLS."""
    trial.bed.images("haproxy:3.0")
    with trial.bed.namespace("accept-production-redis") as namespace:
        old = RedisRelease(trial, namespace, "Redis 7.0", name="orders")
        install_released(old)
        with judge_of(old) as judge:
            before, address = judge.fill(), old.target()
        old.succeed("upgrade")
        expect_notices(old, "no-failover", "no-backup")
        guide = Guide(old, PAGE)
        values = guide.save("sentinel.yaml", "takeover:", {"haproxy": {"image": {"tag": "3.0"}}})
        guide.run("helm install orders-ha")
        guide.run("takeover.sourceWrites=Stop")
        new = RedisRelease(trial, namespace, old.version, name="orders-ha", values=values, chart_name=SENTINEL)
        trial.equal(new.password(), address.password, "the password")
        pods = new.pod_names()
        ask = 'REDISCLI_AUTH="$(cat /config/password/password)" redis-cli -h orders-redis role'
        until("the old address leads to the master", lambda: new.run(pods[0], f"{ask} || true").startswith("master"), 60, every=2)
        guide.run("replication.role=None")
        create_certificate(guide)
        guide.run("tls.enforced=true")
        new.change({"tls": {"enforced": True}})
        expect_notices(new, "no-backup")
        [master] = [pod for pod in pods if new.information(pod, "replication")["role"] == "master"]
        kill(new, master, "redis-server")
        until("doctor finds only the crash", lambda: findings(new) <= {"no-backup", "pod-crashed", "version-unmaintained"}, 120, every=3)
        with judge_of(new) as judge:
            Baseline(judge, before).check("in the end")
            expect_none(judge.finish(before), "when they continue")


def rabbitmq(trial: Trial) -> None:
    """Backups, quorum queues by default, and inter-node TLS."""
    with trial.bed.namespace("accept-production-rabbitmq") as namespace:
        release = RabbitMQ(trial, namespace, name="orders", values={"plugins": RABBITMQ_PLUGINS})
        install_released(release)
        with judged(release, ignore=("/", "jobs"), without=UNREPLICATED):
            release.succeed("upgrade")
            guide, queue = Guide(release, PAGE), ("queues/%2F/jobs", "PUT", {"durable": True})
            release.api(*queue)
            expect_notices(release, "no-backup", "queues-unreplicated")
            said = guide.run("topology.vhosts=", succeeds=False)
            trial.check("jobs" in said, f"the refusal does not name the queue: {said}")
            reproduce_rejection(release)
            release.api(queue[0], "DELETE")
            guide.run("topology.vhosts=")
            release.api(*queue)
            trial.equal(release.api(queue[0])["type"], "quorum", "the type of a new queue")
            guide.save("backup.yaml", "backup:", {"backup": {"destination": ObjectStore(trial, namespace).location}})
            guide.run("backup.yaml")
            create_certificate(guide)
            guide.run("tls.interNode=true")
            trial.check("inet_tls" in release.run(0, "rabbitmqctl", "eval", "init:get_argument(proto_dist)."), "nodes do not use TLS")
            expect_notices(release)
            kill(release, release.pod(0), "beam.smp")
            release.check_one_cluster(300)


def reproduce_rejection(release: RabbitMQ) -> None:
    """The reason for the refusal: after such a change, the server rejects the declaration that has created a queue."""
    release.api("vhosts/trial", "PUT", {})
    queue = ("queues/trial/jobs", "PUT", {"durable": True})
    release.api(*queue)
    release.api(*queue)
    release.api("vhosts/trial", "PUT", {"default_queue_type": "quorum"})
    said = str(release.request(*queue))
    release.trial.check("inequivalent arg" in said and "x-queue-type" in said, f"the same declaration is still accepted: {said}")
    release.api("vhosts/trial", "DELETE")


def brokers(release: Release) -> dict[str, Server]:
    """Each broker, by its pod."""
    return {pod["metadata"]["name"]: Server(f"{pod['status']['podIP']}:10911") for pod in release.pods("broker")}


def with_setting(release: Release, line: str) -> list[str]:
    """The pods whose brokers have a setting."""
    return [pod for pod, broker in brokers(release).items() if line in broker.call(BROKER_CONFIGURATION).splitlines()]


def rocketmq(trial: Trial) -> None:
    """Controllers for a recorded release: first without hooks, then under load and with a killed Job."""
    with trial.bed.namespace("accept-production-rocketmq") as namespace:
        values = {"brokers": {**JUDGED_BROKERS["brokers"], "groups": 2}, "controllers": {"count": 1}}
        release = OpenRelease(trial, namespace, "5.4.0", name="orders", values=values)
        install_released(release)
        with judged(release, LOAD_NAMES, without=["scheduled messages"]):
            backup = {"enabled": True, "continuous": {"enabled": True}, "destination": ObjectStore(trial, namespace).location}
            release.succeed("upgrade", {"backup": backup})
            fixed = release.last_deployed()
            expect_notices(release, "no-failover")
            trial.check("brokers.naming: Roles" in release.refused("upgrade", {"controllers": {"enabled": True}}), "no remedy is named")
            skip_hooks(release)
            roll_back_while_draining(release, fixed)
            load, guide, begun = Load(release, watched=1, rate=50), Guide(release, PAGE), datetime.now(UTC)
            upgrade = guide.start("brokers.naming=Roles")
            until("a master registers", lambda: upgrade.poll() is not None or "as the master" in release.hook_logs(begun), 1200, every=1)
            for process in hook_processes(release):
                process.signal(signal.SIGKILL)
            guide.finish(upgrade)
            release.change({"controllers": {"enabled": True}})
            trial.figure("load", load.finish(send_errors=None))
            trial.equal(len(with_setting(release, "enableControllerMode=true")), 4, "brokers with controllers")
            trial.equal(findings(release) & {"no-failover", "recording-gap", "recording-behind", "server-drift"}, set(), "findings")
            refuse_rollback(release, fixed, "has been converted")
            refuse_rollback(release, 1, "CONTROLLERS_NEED_CHART")
            master = with_setting(release, "brokerId=0")[0]
            kill(release, master, "java")
            until("another broker is the master", lambda: len(set(with_setting(release, "brokerId=0")) - {master}) == 2, 120, every=2)


def skip_hooks(release: Release) -> None:
    """Applies the controllers without hooks. A new replica pod and a restarted master keep their roles."""
    values, stem = release.values, f"{release.full_name}-broker-0"
    change = {"controllers": {"enabled": True}, "brokers": {"naming": "Roles"}}
    release.succeed("upgrade", change, chart=[*release.chart, "--no-hooks"])
    release.values = values
    before = lives(release.pods("broker"))[f"{stem}-replica-1-0"]
    release.bed.api.delete("pods", release.namespace, f"{stem}-replica-1-0")
    until("the replica is replaced", lambda: lives(release.pods("broker")).get(f"{stem}-replica-1-0", before) != before, 120, every=2)
    release.await_ready(300)
    kill(release, f"{stem}-master-0", "java")
    release.trial.equal(with_setting(release, "enableControllerMode=true"), [], "brokers with controllers, without hooks")
    release.trial.check(f"{stem}-master-0" in with_setting(release, "brokerId=0"), "the master has lost its role")


def roll_back_while_draining(release: Release, revision: int) -> None:
    """A rollback before any broker has stopped succeeds, and leaves no master read-only."""
    begun = datetime.now(UTC)
    upgrade = Guide(release, PAGE).start("brokers.naming=Roles")
    until("a master is closed", lambda: upgrade.poll() is not None or "for producers to leave" in release.hook_logs(begun), 900, every=1)
    output([*release.bed.kubectl, "delete", "job", f"{release.full_name}-after", "-n", release.namespace, "--cascade=foreground"])
    upgrade.terminate()
    upgrade.communicate()
    result = Helm.rollback(release, revision).finish()
    release.trial.check(result.returncode == 0, f"the rollback is refused: {result.stderr[-2000:]}")
    release.trial.equal(with_setting(release, "brokerPermission=4"), [], "read-only brokers after the rollback")
    release.trial.equal(with_setting(release, "enableControllerMode=true"), [], "brokers with controllers after the rollback")


def refuse_rollback(release: Release, revision: int, phrase: str) -> None:
    """Expects that a rollback to fixed roles changes no pod."""
    before, begun = lives(release.pods()), datetime.now(UTC)
    result = Helm.rollback(release, revision).finish()
    said = release.hook_logs(begun) + result.stderr
    release.trial.check(result.returncode != 0 and phrase in said, f"the rollback to revision {revision} is not refused: {said[-2000:]}")
    release.trial.equal(lives(release.pods()), before, "pods after the refused rollback")
    if json.loads(release.helm("status", "--output", "json").stdout)["info"]["status"].startswith("pending"):
        release.unlock()


@scenario("rocketmq-users")
def users(trial: Trial) -> None:
    """Declared users are added, changed and removed on every broker without a restart, and another user is left alone."""
    with trial.bed.namespace("accept-rocketmq-users") as namespace:
        keys = {name: secrets.token_hex(16) for name in ("secretKey", "first", "second")}
        body = {"metadata": {"name": "keys"}, "stringData": {"accessKey": "administrator", **keys}}
        trial.bed.api.create("secrets", namespace, body)
        shop = {"name": "shop", "secretName": "keys", "secretKey": "first", "publish": ["orders"], "subscribe": ["orders"], "groups": ["g"]}
        access = {"secretName": "keys", "enforced": True, "users": [shop]}
        topics = {"topics": [{"name": "orders"}, {"name": "bills"}], "consumerGroups": [{"name": "g"}]}
        release = OpenRelease(trial, namespace, "5.4.0", values={"brokers": {"groups": 1}, "accessControl": access, **topics})
        release.install()
        addresses, before = [broker.address for broker in brokers(release).values()], lives(release.pods())

        def as_user(name: str, key: str) -> list[Server]:
            return [Server(address, keys=f"{name} {keys[key]}") for address in addresses]

        def may_use(key: str, topic: str) -> list[bool]:
            fields = {"producerGroup": "p", "defaultTopic": "TBW102", "defaultTopicQueueNums": 1}
            fields |= {"sysFlag": 0, "bornTimestamp": 1, "flag": 0}
            master, replica = as_user("shop", key)
            # A replica rejects a message before it checks any permission, so it gets a consumer's request.
            sent = master.response(10, "a", topic=topic, queueId=0, **fields)
            asked = replica.response(CONSUMER_OFFSET, topic=topic, queueId=0, consumerGroup="g")
            return [it["code"] != NO_PERMISSION for it in (sent, asked)]

        trial.equal([may_use("first", "orders"), may_use("first", "bills")], [[True] * 2, [False] * 2], "permissions at first")
        trial.check(as_user("shop", "first")[0].read("orders", 0, "g"), "the user reads nothing")
        for broker in as_user("administrator", "secretKey"):
            broker.call(CREATE_USER, json.dumps({"username": "manual", "password": keys["first"]}), username="manual")
        for mistake, phrase in (({"secretKey": "absent"}, "is missing or empty"), ({"name": "administrator"}, "has this user too")):
            trial.check(phrase in release.refused("upgrade", {"accessControl": {"users": [shop | mistake]}}), f"no refusal: {phrase}")
        changed = shop | {"secretKey": "second", "publish": ["bill*"], "subscribe": ["bill*"]}
        release.succeed("upgrade", {"accessControl": {"users": [changed]}})
        found = [may_use("first", "bills"), may_use("second", "orders"), may_use("second", "bills")]
        trial.equal(found, [[False] * 2, [False] * 2, [True] * 2], "permissions after the change")
        release.succeed("upgrade", {"accessControl": {"users": []}})
        for broker in as_user("administrator", "secretKey"):
            trial.equal({it["username"] for it in json.loads(broker.call(LIST_USERS))}, {"administrator", "manual"}, "users in the end")
        trial.equal(lives(release.pods()), before, "UID and restarts of each pod")
