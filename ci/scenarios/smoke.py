"""The short Redis and RocketMQ scenarios that ci/test runs."""

import signal

from .load import Load
from .redis_cluster import check_slots, to_shards
from .redis_cluster_changes import is_master
from .redis_load import Filling, RedisLoad
from .redis_release import CLUSTER, RedisRelease
from .release import Release
from .rocketmq_name_servers import change
from .sabotage import pod_processes
from .trial import Trial, scenario, until


@scenario("redis-smoke", needs_power=True)
def redis(trial: Trial) -> None:
    """A Redis 8.8 Cluster with replicas scales from 3 to 4 shards and back, and fails over once. No write fails or is lost."""
    with trial.bed.namespace("accept-redis-smoke") as namespace:
        release = RedisRelease(trial, namespace, "Redis 8.8", chart_name=CLUSTER)
        release.install()
        check_slots(release, 3)
        filling = Filling(trial, release.target(), 5, (100, 16_384))
        load = RedisLoad(trial, release.target(), rate=1_500, keys=5_000)
        for shards in (4, 3):
            to_shards(release, shards)
        load.finish(repeated=0, least_rate=0)
        fail_over(release)
        filling.check()


def fail_over(release: RedisRelease) -> None:
    """Freezes a master until its replica has been elected."""
    replica, master = sorted(release.pod_names()[:2], key=lambda pod: is_master(release, pod))
    process, *_ = pod_processes(release, f"statefulset.kubernetes.io/pod-name={master}", "redis-server")
    process.signal(signal.SIGSTOP)
    try:
        until(f"{replica} is the master", lambda: is_master(release, replica), 90, every=1)
    finally:
        process.signal(signal.SIGCONT)
    until(f"{master} is a replica", lambda: release.information(master, "replication").get("master_link_status") == "up", 90, every=1)
    release.await_ready()


@scenario("rocketmq-smoke")
def rocketmq(trial: Trial) -> None:
    """RocketMQ gets a second name server under load. No broker restarts, and no send fails or is lost."""
    with trial.bed.namespace("accept-rocketmq-smoke") as namespace:
        release = Release(trial, namespace, "5.4.0", values={"brokers": {"groups": 1, "replicasPerGroup": 0}})
        release.install()
        before = release.broker_lives()
        load = Load(release, watched=2)
        change(trial, release, load, 2)
        load.finish()
        trial.equal(release.broker_lives(), before, "uid and restarts of the broker")
