"""Redis alerts, from real faults to a webhook."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from .alerting import Alerting, alert_values
from .prometheus import monitoring
from .redis_release import CLUSTER, SENTINEL, SIGN_IN, RedisRelease
from .trial import Trial, scenario

VERSION = "Redis 7.4"
QUICK = (
    "Down NoMaster ServersMissing PersistenceFailing MemoryHigh WritesRejected ReplicationBroken ReplicasMissing "
    "SentinelsMissing SentinelQuorumLost ClusterSlotsUnavailable VolumeFillingUp"
)


@scenario("alerts-redis", needs_power=True, product="redis")
def alerts_redis(trial: Trial) -> None:
    """Faults of Sentinel and Cluster releases reach a webhook and resolve. Installs and a scale-out fire no critical alert."""
    trial.bed.images("redis_exporter:1")
    trial.bed.publish()
    # Both releases mostly wait for scrapes, so they run at the same time.
    with ExitStack() as stack, ThreadPoolExecutor() as threads:
        runs = []
        for chart, run in ((SENTINEL, sentinel_faults), (CLUSTER, cluster_faults)):
            namespace = stack.enter_context(trial.bed.namespace(f"accept-alerts-{chart}"))
            release = RedisRelease(trial, namespace, VERSION, values=alert_values("Redis", QUICK, volumePercent=70), chart_name=chart)
            release.change({"metrics": {"image": {"tag": "1"}}})
            runs.append(threads.submit(run, release, Alerting(release, stack.enter_context(monitoring(trial.bed, namespace)), "Redis")))
        for result in runs:
            result.result()


def sentinel_faults(release: RedisRelease, alerts: Alerting) -> None:
    """A full volume, a failing snapshot, exhausted memory, broken replication and lost Sentinels."""
    alerts.planned("install", {"servers": {"replicas": 1, "minReplicas": 0}, "sentinels": {"downAfterMilliseconds": 15_000}})
    master, replica = sorted(release.pod_names(), key=lambda pod: release.information(pod, "replication")["role"])
    sentinel = release.pod_names("sentinel")[0]
    release.cli(master, "SET", "key", "value")
    release.cli(master, "GET", "key")

    fill = 'set -- $(df -Pk /data | tail -n 1); dd if=/dev/zero of=/data/ballast bs=1M count="$(($4 * 8 / 10240))"'
    release.run(sentinel, fill, container="sentinel")
    release.run(master, "rm -f /data/dump.rdb && mkdir /data/dump.rdb")
    release.cli(master, "BGSAVE", "SCHEDULE")
    release.cli(master, "CONFIG", "SET", "stop-writes-on-bgsave-error", "no", "maxmemory", "500kb")
    release.cli(replica, "CONFIG", "SET", "masterauth", "wrong")
    release.cli(replica, "CLIENT", "KILL", "TYPE", "master")
    faults = ("PersistenceFailing", "MemoryHigh", "WritesRejected", "ReplicationBroken", "ReplicasMissing")
    alerts.fires(*faults, traffic=lambda: release.cli(master, "-r", 55, "-i", 1, "SET", "key", "value"))
    release.run(master, "rmdir /data/dump.rdb")
    release.cli(master, "CONFIG", "SET", "maxmemory", "100mb")
    release.cli(master, "BGSAVE", "SCHEDULE")
    release.run(replica, f'{SIGN_IN}printf %s "$REDISCLI_AUTH" | "$client" -s /run/redis/redis.sock -x CONFIG SET masterauth')
    alerts.resolves(*faults)

    alerts.scale("sentinel", 1)
    alerts.fires("VolumeFillingUp")
    release.run(sentinel, "rm /data/ballast", container="sentinel")
    alerts.fires("SentinelsMissing", "SentinelQuorumLost")
    alerts.scale("sentinel", 3)
    alerts.resolves("SentinelsMissing", "SentinelQuorumLost", "VolumeFillingUp")
    alerts.check_queries(empty_panels=("Served slots",))


def cluster_faults(release: RedisRelease, alerts: Alerting) -> None:
    """A planned scale-out, then the loss of a shard."""
    alerts.planned("install", {"shards": {"count": 3, "replicasPerShard": 0}})
    # One server stores the key, and the others count a MOVED error.
    for pod in release.pod_names():
        release.cli(pod, "SET", "key", "value")
    alerts.planned("upgrade", {"shards": {"count": 4}})
    alerts.scale("shard-1", 0)
    alerts.fires("ServersMissing", "ClusterSlotsUnavailable")
    alerts.scale("shard-1", 1)
    alerts.resolves("ServersMissing", "ClusterSlotsUnavailable")
    # This release has no replicas. The Sentinel release verifies their metrics.
    of_replicas = ("redis_connected_slave_lag_seconds", "redis_master_link_up")
    alerts.check_queries(empty_panels=("Replication lag", "Reachable Sentinels"), absent_metrics=of_replicas)
