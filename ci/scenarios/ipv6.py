"""Each family in a cluster whose pods and Services have only IPv6 addresses."""

from __future__ import annotations

from .chart_release import ChartRelease
from .rabbitmq_release import RabbitMQ, declared
from .redis_cluster import to_shards
from .redis_load import Filling
from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .redis_sentinel import Set
from .release import Release
from .trial import Trial, scenario, until

VARIABLE = "MIDSHIPS_IPV6"


def install(release: ChartRelease) -> None:
    """Installs a release, checks that it has no IPv4 address to fall back on, and runs `helm test`."""
    release.install()
    addresses = [address["ip"] for pod in release.pods() for address in pod["status"]["podIPs"]]
    release.trial.check(all(":" in ip for ip in addresses), f"pods have IPv4 addresses; boot the test bed with {VARIABLE}=1: {addresses}")
    release.helm_test()


@scenario("redis-ipv6", needs_variable=VARIABLE)
def redis(trial: Trial) -> None:
    """Over IPv6, Redis Cluster gains a shard and Sentinel replaces its master. Both keep their keys."""
    with trial.bed.namespace("accept-redis-ipv6") as namespace:
        cluster = RedisRelease(trial, namespace, "Redis 7.4", values={"shards": {"replicasPerShard": 0}}, chart_name=CLUSTER)
        install(cluster)
        filling = Filling(trial, cluster.target(), 1, (1_000,))
        to_shards(cluster, 4)
        filling.check()

        sentinel = Set(trial, namespace, "Redis 8.6", name="watched", values={"servers": {"replicas": 1}}, chart_name=SENTINEL)
        install(sentinel)
        master, filling = sentinel.await_master(), Filling(trial, sentinel.target(), 1, (1_000,))
        trial.bed.api.delete("pods", namespace, master)
        until("the old master is a replica", lambda: sentinel.roles().get(master) == "slave", 180, every=2)
        sentinel.await_master()
        filling.check()


@scenario("rabbitmq-ipv6", needs_variable=VARIABLE)
def rabbitmq(trial: Trial) -> None:
    """Over IPv6, three nodes form one cluster that serves a quorum queue and a stream."""
    with trial.bed.namespace("accept-rabbitmq-ipv6") as namespace:
        release = RabbitMQ(trial, namespace, values=declared(["orders"], ["events"]))
        install(release)
        release.check_one_cluster()
        release.load(["orders"], ["events"]).verify()


@scenario("rocketmq-ipv6", needs_variable=VARIABLE)
def rocketmq(trial: Trial) -> None:
    """Over IPv6, a master and its replica register and pass `helm test`."""
    with trial.bed.namespace("accept-rocketmq-ipv6") as namespace:
        release = Release(trial, namespace, "5.4.0", values={"brokers": {"groups": 1}})
        install(release)
        release.succeed("upgrade")
