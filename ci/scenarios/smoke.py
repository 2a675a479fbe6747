"""The short Redis and RocketMQ scenarios that ci/test runs."""

from .load import Load
from .redis_cluster import check_slots, to_shards
from .redis_load import Filling, RedisLoad
from .redis_release import CLUSTER, RedisRelease
from .release import Release
from .rocketmq_name_servers import change
from .trial import Trial, scenario


@scenario("redis-smoke")
def redis(trial: Trial) -> None:
    """A Redis Cluster scales from 3 to 4 shards and back under light load. No write fails or is lost."""
    with trial.bed.namespace("accept-redis-smoke") as namespace:
        values = {"shards": {"replicasPerShard": 0}}
        release = RedisRelease(trial, namespace, "Redis 7.0", chart_name=CLUSTER, values=values)
        trial.bed.images(release.image)
        release.install()
        check_slots(release, 3)
        filling = Filling(trial, release.target(), 5, (100, 16_384))
        load = RedisLoad(trial, release.target(), rate=1_500, keys=5_000)
        for shards in (4, 3):
            to_shards(release, shards)
        load.finish(repeated=0, least_rate=0)
        filling.check()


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
