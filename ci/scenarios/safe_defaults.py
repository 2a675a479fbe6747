"""A release that sets only sizes loses nothing acknowledged, takes writes again by itself, and shows a stranger nothing."""

from __future__ import annotations

import signal
from typing import Any

from .bed import command_result, output
from .chart_release import ChartRelease
from .dead_node import lost, nodes
from .kubernetes import lives, ready
from .load import TOPIC, Load
from .member_operations import act, masters
from .network_policy import connects, start_client
from .rabbitmq_faults import lose_disks
from .rabbitmq_release import RabbitMQ
from .redis_load import RedisLoad
from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .release import Release
from .rocketmq_client import PULL, Server
from .rocketmq_lost_master import MASTER, count_messages, lose_volume
from .sabotage import pod_processes
from .trial import Trial, scenario, until

NO_PERMISSION = 16
REDIS = "Redis 7.2"


def kill(release: ChartRelease, pod: str, server: str) -> None:
    """Kills a pod's server, and waits until it is ready again."""

    def state() -> dict[str, Any]:
        return next(it for it in release.pods() if it["metadata"]["name"] == pod)

    before = lives([state()])
    for process in pod_processes(release, f"statefulset.kubernetes.io/pod-name={pod}", server):
        process.signal(signal.SIGKILL)
    until(f"{pod} has restarted", lambda: lives([state()]) != before and ready(state()), 300, every=2)


def check_apart(release: ChartRelease, pods: list[str]) -> None:
    """No two of these pods share a node."""
    places = {pod: nodes(release)[pod] for pod in pods}
    release.trial.equal(len(set(places.values())), len(pods), f"nodes of {places}")


def await_sends(load: Load) -> None:
    """Waits for new acknowledgements."""
    before = load.acknowledged()
    until("sends are acknowledged", lambda: load.acknowledged() > before + 300, 240, every=2)


def check_closed(release: Release) -> None:
    """A stranger cannot connect from another namespace, and cannot read without keys."""
    trial, broker = release.trial, release.pods("broker")[0]
    with trial.bed.namespace("accept-safe-stranger", standard="baseline") as outside:
        stranger = start_client(trial, outside, "stranger")
        trial.check(not connects(trial, stranger, broker, 10911), "a pod of another namespace connects")
        release.succeed("upgrade", {"networkPolicy": {"namespaces": [outside]}})
        until("the admitted namespace connects", lambda: connects(trial, stranger, broker, 10911), 60)
    fields = {"queueOffset": 0, "maxMsgNums": 1, "sysFlag": 4, "commitOffset": 0, "suspendTimeoutMillis": 0, "subVersion": 0}
    server = Server(f"{broker['status']['podIP']}:10911")
    response = server.response(PULL, topic=TOPIC, queueId=0, consumerGroup="load-a", subscription="*", expressionType="TAG", **fields)
    trial.equal(response["code"], NO_PERMISSION, "response code of an unsigned pull")


@scenario("safe-defaults-rocketmq", needs_power=True, alone=True)
def rocketmq(trial: Trial) -> None:
    """The application user's messages survive a killed master, a dead node and a lost volume, and sends continue in each case."""
    with trial.bed.namespace("accept-safe-rocketmq") as namespace:
        release = Release(trial, namespace, "5.4.0")
        del release.values["brokers"]["replicasPerGroup"], release.values["nameServers"]["count"]
        release.install()
        master, places = f"{release.full_name}-{MASTER}", nodes(release)
        for part in ("-broker-0-", "-broker-1-", "-master-", "-name-server-"):
            check_apart(release, [pod for pod in places if part in pod])
        release.helm_test()
        load = Load(release, watched=1, known=2, node=min(set(places.values()) - {places[master]}), rate=50)
        check_closed(release)
        kill(release, master, "java")
        with lost(trial, places[master]):
            await_sends(load)
        release.await_ready(600)
        lose_volume(release)
        await_sends(load)
        act(release, "reconcile")
        release.await_ready(300)
        figures = load.finish(send_errors=None, least=3_000)
        replicated = figures["acknowledged"] - figures["notReplicated"]
        trial.check(count_messages(release, TOPIC) >= replicated, f"the brokers have fewer than {replicated} messages")


@scenario("safe-defaults-rabbitmq", needs_power=True, alone=True)
def rabbitmq(trial: Trial) -> None:
    """A queue without a type keeps its confirmed messages through a killed node, a dead one, a lost volume and 25 failed deliveries."""
    with trial.bed.namespace("accept-safe-rabbitmq") as namespace:
        release = RabbitMQ(trial, namespace)
        release.install()
        check_apart(release, list(nodes(release)))
        for queue in ("orders", "poison"):
            release.api(f"queues/%2F/{queue}", "PUT", {"durable": True})
        message = {"properties": {"delivery_mode": 2}, "routing_key": "poison", "payload": "parcel", "payload_encoding": "string"}
        release.api("exchanges/%2F/amq.default/publish", "POST", message)
        for attempt in range(25):
            found = release.api("queues/%2F/poison/get", "POST", {"count": 1, "ackmode": "reject_requeue_true", "encoding": "auto"})
            trial.equal(len(found), 1, f"messages after {attempt} failed deliveries")
        trial.equal(release.request("queues", login=("guest", "guest"))[0], 401, "HTTP status for a stranger")
        load = release.load(["orders"])
        kill(release, release.pod(0), "beam.smp")
        with lost(trial, nodes(release)[release.pod(1)]):
            load.await_progress(300)
        release.check_one_cluster(600)
        lose_disks(release, 2)
        load.await_progress()
        act(release, "reconcile")
        release.check_one_cluster(300)
        load.verify()


def default_redis(trial: Trial, namespace: str, chart: str) -> RedisRelease:
    """Installs the default version."""
    release = RedisRelease(trial, namespace, REDIS, chart_name=chart)
    del release.values["version"]
    release.install()
    pod = release.pod_names()[0]
    trial.check(release.information(pod, "server")["redis_version"].startswith("7.2."), "the default version is not 7.2")
    trial.check("NOAUTH" in release.run(pod, "env -u REDISCLI_AUTH redis-cli get key 2>&1 || true"), "a stranger can read")
    return release


@scenario("safe-defaults-redis", needs_power=True, alone=True)
def redis(trial: Trial) -> None:
    """A standalone server loses nothing when it is killed. Sentinel and Cluster take writes again after the loss of a master's node."""
    with trial.bed.namespace("accept-safe-redis") as namespace:
        release = default_redis(trial, namespace, "redis")
        [pod], load = release.pod_names(), RedisLoad(trial, release.target(), rate=2_000, keys=5_000)
        trial.check("always" in release.cli(pod, "CONFIG", "GET", "appendfsync"), "writes are not synced")
        load.go_on()
        kill(release, pod, "redis-server")
        load.finish(failed=None, least_rate=0, has_outages=True)
    with trial.bed.namespace("accept-safe-sentinel") as first, trial.bed.namespace("accept-safe-cluster") as second:
        sentinel, cluster = default_redis(trial, first, SENTINEL), default_redis(trial, second, CLUSTER)
        for pods in (sentinel.pod_names(), sentinel.pod_names("sentinel")):
            check_apart(sentinel, pods)
        check_apart(cluster, masters(cluster))
        loads = [RedisLoad(trial, release.target(), rate=1_000, keys=5_000) for release in (sentinel, cluster)]
        for load in loads:
            load.go_on()
        with lost(trial, nodes(sentinel)[masters(sentinel)[0]]):
            until("the Cluster has three masters that run", lambda: has_failed_over(cluster), 180, every=3)
            for load in loads:
                load.go_on(seconds=180)
        for release, load in zip((sentinel, cluster), loads, strict=True):
            release.await_ready(300)
            summary = load.finish(lost=None, stale=None, failed=None, least_rate=0, has_outages=True)
            # Replication is asynchronous, so a failover can lose the writes of its last moment.
            trial.check(summary["lost"] + summary["stale"] <= 100, f"more than 0.1 s of writes are lost: {summary['findings']}")
    check_one_usable_node(trial)


def check_one_usable_node(trial: Trial) -> None:
    """The spread over nodes does not count a cordoned or a tainted one."""
    kubectl = trial.bed.kubectl
    output([*kubectl, "cordon", "node2"])
    output([*kubectl, "taint", "node", "node3", "reserved:NoSchedule"])
    try:
        with trial.bed.namespace("accept-safe-one-node") as namespace:
            trial.equal(set(nodes(default_redis(trial, namespace, SENTINEL)).values()), {"node1"}, "the nodes of the pods")
    finally:
        output([*kubectl, "uncordon", "node2"])
        output([*kubectl, "taint", "node", "node3", "reserved-"])


def has_failed_over(release: RedisRelease) -> bool:
    """Whether a server sees a failed peer, and every slot served."""
    for pod in release.pod_names():
        command = ["exec", "-n", release.namespace, pod, "--request-timeout=5s", "--", "sh", "/scripts/cli.sh", "CLUSTER"]
        info, peers = (command_result([*release.bed.kubectl, *command, word]).stdout for word in ("INFO", "NODES"))
        if "cluster_slots_ok:16384" in info and ",fail " in peers:
            return True
    return False


@scenario("defaults-on-kept-volumes")
def kept_volumes(trial: Trial) -> None:
    """An install with the default version waits on the volume of an older one, and the stated version then starts with its keys."""
    with trial.bed.namespace("accept-kept-defaults") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.0")
        trial.bed.images("redis:7.2")
        release.install()
        [pod] = release.pod_names()
        release.cli(pod, "SET", "order", "1")
        trial.equal(release.helm("uninstall", "--wait").returncode, 0, "exit code of the uninstall")
        del release.values["version"]
        release.succeed("install", chart=[*release.chart, "--no-hooks"])
        logs = [*trial.bed.kubectl, "logs", "-n", namespace, pod]
        until("the pod waits", lambda: 'set version="Redis 7.0" with helm' in command_result(logs).stdout, 120, every=2)
        release.succeed("upgrade", {"version": "Redis 7.0"})
        trial.check(release.information(pod, "server")["redis_version"].startswith("7.0."), "the server runs another version")
        trial.equal(release.cli(pod, "GET", "order").strip(), "1", "the key")
