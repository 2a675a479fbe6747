"""Redis releases recover from failed installs and upgrades with Helm alone, and keep their data."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from .chart_release import Helm
from .kubernetes import ready
from .redis_release import CLUSTER, SENTINEL, SIGN_IN, STANDALONE, RedisRelease
from .trial import Trial, scenario, until

Values = dict[str, Any]

KEYS = 200
SMALLEST: dict[str, Values] = {
    STANDALONE: {},
    SENTINEL: {"servers": {"replicas": 1, "minReplicas": 0}},
    CLUSTER: {"shards": {"replicasPerShard": 0}},
}
SCALED_OUT: dict[str, Values] = {
    SENTINEL: {"servers": {"replicas": 2}, "sentinels": {"count": 5}},
    CLUSTER: {"shards": {"count": 4, "replicasPerShard": 1}},
}
NO_SUCH_NODE: Values = {"pod": {"nodeSelector": {"disk": "typo"}}}


@scenario("redis-recovery")
def standalone(trial: Trial) -> None:
    """Standalone: Helm alone recovers from a wrong StorageClass and from a Pending pod."""
    recover(trial, STANDALONE)


@scenario("redis-sentinel-recovery")
def sentinel(trial: Trial) -> None:
    """Sentinel: Helm alone recovers from a wrong StorageClass, Pending pods and a scale-out that never starts."""
    recover(trial, SENTINEL)


@scenario("redis-cluster-recovery")
def cluster(trial: Trial) -> None:
    """Cluster: Helm alone recovers from a wrong StorageClass, a Pending pod and a scale-out that never starts."""
    recover(trial, CLUSTER)


def recover(trial: Trial, chart: str) -> None:
    """Makes one mistake after another in a release of a chart, and corrects each with `helm upgrade` or `helm rollback`."""
    with trial.bed.namespace(f"accept-recover-{chart}") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.2", values=SMALLEST[chart], chart_name=chart)
        trial.bed.images(release.image)
        wrong: Values = {"persistence": {"storage": {"className": "typo"}}}
        fail(release, "install", wrong | ({"sentinels": NO_SUCH_NODE} if chart == SENTINEL else {}))
        release.succeed("upgrade", major=3)
        trial.equal(count_replies(release, "SET key%g value", "OK"), KEYS, "keys written after the corrected install")
        pods = release.pod_names("")

        def check(what: str, correct: Callable[[], object]) -> None:
            correct()
            until(f"only the original pods exist after {what}", lambda: release.pod_names("") == pods, 60)
            trial.check(all(map(ready, release.pods())), f"a pod is not ready after {what}")
            until(f"all keys are served after {what}", lambda: count_replies(release, "GET key%g", "value") == KEYS, 30, every=1)
            trial.note(f"recovered by {what}")

        # Helm 3 would keep the nodeSelector, because it compares with the last deployed revision.
        fail(release, "upgrade", {"server": NO_SUCH_NODE})
        check("an upgrade without the wrong nodeSelector", lambda: release.succeed("upgrade", major=3))
        fail(release, "upgrade", {"server": {"resources": {"requests": {"cpu": "500"}}}} | SCALED_OUT.get(chart, {}))
        check("a rollback", lambda: roll_back(release))


def fail(release: RedisRelease, action: str, mistake: Values) -> None:
    """Applies values that leave a pod unschedulable. Helm times out, and its Job is left waiting."""
    good = release.values
    result = release.begin(action, {**mistake, "checkReplacements": False}, major=3, timeout="30s").finish()
    release.values = good
    release.trial.check(result.returncode != 0, f"helm {action} with {mistake} succeeded")

    def is_unschedulable() -> bool:
        conditions = (condition for pod in release.pods() for condition in pod["status"].get("conditions", []))
        return any(condition.get("reason") == "Unschedulable" for condition in conditions)

    until(f"a pod is unschedulable after Helm reported {result.stderr[-500:]}", is_unschedulable, 90)
    release.trial.note(f"helm {action} with {mistake} failed")


def roll_back(release: RedisRelease) -> None:
    """Rolls back to the last deployed revision, which must succeed."""
    result = Helm.rollback(release, major=3).finish()
    release.trial.equal(result.returncode, 0, f"exit code of helm rollback, which reported {result.stderr[-3000:]}")


def count_replies(release: RedisRelease, command: str, expected: str) -> int:
    """Sends a command for each key to a master, following redirects, and counts the expected replies."""
    master = next(pod for pod in release.pod_names() if release.information(pod, "replication")["role"] == "master")
    commands = [command % number for number in range(KEYS)]
    return release.run(master, SIGN_IN + """printf '%s\\n' "$@" | "$client" -c""", *commands).splitlines().count(expected)
