"""Pods of Redis that must keep apart, on the three nodes of the test bed."""

from __future__ import annotations

from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .trial import Trial, scenario


@scenario("redis-cluster-too-few-nodes", needs_power=True)
def cluster(trial: Trial) -> None:
    """7.2: an installation with four servers of a shard that must keep apart is refused, and has made nothing."""
    with trial.bed.namespace("accept-redis-cluster-nodes") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.2", chart_name=CLUSTER)
        said = release.refused("install", {"shards": {"antiAffinity": "Hard", "replicasPerShard": 3}})
        check_told(trial, said, "shards.antiAffinity", 4)
        for kind in ("statefulsets", "services", "persistentvolumeclaims"):
            trial.equal(trial.bed.api.list(kind, namespace), [], f"{kind} after the refusal")


@scenario("redis-sentinel-too-few-nodes", needs_power=True)
def sentinel(trial: Trial) -> None:
    """7.2: three servers and three Sentinels that must keep apart are installed; five Sentinels are refused."""
    with trial.bed.namespace("accept-redis-sentinel-nodes") as namespace:
        values = {"servers": {"antiAffinity": "Hard"}, "sentinels": {"pod": {"antiAffinity": "Hard"}}}
        release = RedisRelease(trial, namespace, "Redis 7.2", chart_name=SENTINEL, values=values)
        release.install()
        check_told(trial, release.refused("upgrade", {"sentinels": {"count": 5}}), "sentinels.pod.antiAffinity", 5)
        release.check_nothing_changes()


def check_told(trial: Trial, said: str, field: str, wanted: int) -> None:
    """A refusal names the field, both numbers and the remedy."""
    words = (f"{field}: Hard needs {wanted} nodes", "the scheduler found 3", f"set {field} to Soft")
    trial.check(all(word in said for word in words), f"the refusal does not say {words}: {said}")
