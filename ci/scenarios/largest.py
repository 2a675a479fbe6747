"""The Jobs of the largest Redis Cluster, and of a RocketMQ release with very many topics, within the default memory limit."""

from __future__ import annotations

import json

from .bed import output
from .member_operations import act
from .metadata_backup import backing_up
from .object_store import ObjectStore, backup_command
from .rabbitmq_large import peak_megabytes
from .redis_cluster import check_slots
from .redis_release import CLUSTER, RedisRelease
from .release import Release
from .rocketmq_recovery import SINGLE
from .trial import Trial, scenario

SHARDS, TOPICS, TOPICS_PER_REQUEST = 64, 10_000, 500
PUT_TOPICS = 18
# Probes of so many servers would leave a small machine no time for anything else.
RARE = {"periodSeconds": 60, "timeoutSeconds": 30}
TINY_SERVER = {
    "resources": {"requests": {"cpu": "10m", "memory": "32Mi"}, "limits": {"memory": "128Mi"}},
    "pod": {"livenessProbe": RARE, "readinessProbe": {**RARE, "periodSeconds": 20}},
}


@scenario("redis-large", needs_power=True)
def redis_large(trial: Trial) -> None:
    """A cluster of 64 shards is installed with the default resources of the Jobs."""
    with trial.bed.namespace("accept-redis-large") as namespace:
        values = {"shards": {"count": SHARDS, "replicasPerShard": 0}, "server": TINY_SERVER}
        release = RedisRelease(trial, namespace, "Redis 7.0", chart_name=CLUSTER, values=values)
        trial.figure("peak MB of the install Jobs", peak_megabytes(release, release.install))
        check_slots(release, SHARDS)


@scenario("rocketmq-large", needs_power=True)
def rocketmq_large(trial: Trial) -> None:
    """With 10,000 topics, a scale-out, a backup and the copy and comparison of a replica work with the default resources of the Jobs."""
    with trial.bed.namespace("accept-rocketmq-large") as namespace:
        names = {"heapMegabytes": 256, "resources": {"limits": {"memory": "640Mi"}}}
        values = {"brokers": SINGLE, "nameServers": names, **backing_up(ObjectStore(trial, namespace))}
        release = Release(trial, namespace, "5.4.0", values=values)
        release.install()
        for first in range(0, TOPICS, TOPICS_PER_REQUEST):
            numbers = range(first, first + TOPICS_PER_REQUEST)
            topics = [{"topicName": f"meter-{number}", "readQueueNums": 4, "writeQueueNums": 4, "perm": 6} for number in numbers]
            trial.equal(release.tell("broker-0-master-0", 10911, PUT_TOPICS, {}, json.dumps({"topicConfigList": topics})), 0, "response")
        release.change({"brokers": {"groups": 2}})
        trial.figure("peak MB of the scale-out Jobs", peak_megabytes(release, lambda: release.succeed("upgrade")))
        count = ["exec", "-n", namespace, f"{release.full_name}-broker-1-master-0", "--", "grep", "-c", '"meter-[0-9]*":']
        trial.equal(int(output([*trial.bed.kubectl, *count, "/data/store/config/topics.json"])), TOPICS, "topics of the new group")
        trial.figure("peak MB of the backup Job", peak_megabytes(release, lambda: backup_command(release, "create")))
        release.change({"brokers": {"replicasPerGroup": 1}})
        trial.figure("peak MB of the Jobs that add replicas", peak_megabytes(release, lambda: release.succeed("upgrade")))
        trial.figure("peak MB of a rebuild Job", peak_megabytes(release, lambda: act(release, "rebuild", "broker-0-replica-1-0")))
