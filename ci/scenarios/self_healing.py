"""Self-healing: scheduled Jobs repair a release without Helm, and leave a healthy one alone."""

from __future__ import annotations

import re

from .kubernetes import lives, ready
from .redis_release import CLUSTER, SIGN_IN, RedisRelease
from .trial import Trial, scenario, until

KEYS = 100
# A few runs of the schedule, which fires every minute.
REPAIR_SECONDS = 420


@scenario("self-healing", product="redis")
def self_healing(trial: Trial) -> None:
    """Redis Cluster: the schedule writes nothing when healthy, closes an open slot, and rejoins a member that lost its PVC."""
    values = {"shards": {"count": 3, "replicasPerShard": 1}, "selfHealing": {"enabled": True, "schedule": "* * * * *"}}
    with trial.bed.namespace("accept-self-healing") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.4", values=values, chart_name=CLUSTER)
        release.install()
        trial.equal(for_each_key(release, "SET key$i value").count("OK"), KEYS, "keys written")
        check_no_writes(release)
        check_open_slot_is_closed(release)
        check_lost_member_rejoins(release)
        trial.equal(for_each_key(release, "GET key$i").count("value"), KEYS, "keys readable after the repairs")
        trial.equal(release.last_deployed(), 1, "the Helm revision")


def server(release: RedisRelease, shard: int, number: int = 0) -> str:
    """The name of a server pod."""
    return f"{release.full_name}-shard-{shard}-{number}"


def for_each_key(release: RedisRelease, command: str) -> list[str]:
    """Runs a command for each test key, following redirects, and returns the output lines."""
    script = f'{SIGN_IN}for i in $(seq {KEYS}); do echo "{command}"; done | "$client" -c'
    return release.run(server(release, 0), script).splitlines()


def check_no_writes(release: RedisRelease) -> None:
    """A scheduled run on a healthy release changes no ConfigMap or pod, and creates no Event."""
    api, namespace = release.bed.api, release.namespace

    def state() -> object:
        versions = {item["metadata"]["name"]: item["metadata"]["resourceVersion"] for item in api.list("configmaps", namespace)}
        events = [item["metadata"]["name"] for item in api.list("events", namespace) if item.get("reportingComponent") == "midships-hook"]
        return versions, events, lives(release.pods())

    before, earlier = state(), lives(api.list("pods", namespace, "job-name"))

    def next_run() -> str:
        finished = (pod["metadata"]["name"] for pod in api.list("pods", namespace, "job-name") if pod["status"]["phase"] == "Succeeded")
        return next((name for name in finished if name not in earlier), "")

    log = api.log(namespace, str(until("a scheduled Job succeeds", next_run, REPAIR_SECONDS, every=1)))
    release.trial.check("self-healing: nothing to repair" in log, f"the scheduled Job logged: {log}")
    release.trial.equal(state(), before, "ConfigMaps, Events and pods after a run on a healthy release")


def check_open_slot_is_closed(release: RedisRelease) -> None:
    """Starts a slot migration by hand and abandons it."""
    source, target = server(release, 0), server(release, 1)
    source_id, target_id = (release.cli(pod, "CLUSTER", "MYID").strip() for pod in (source, target))
    for pod, state, peer in ((target, "IMPORTING", source_id), (source, "MIGRATING", target_id)):
        release.trial.equal(release.cli(pod, "CLUSTER", "SETSLOT", 0, state, peer).strip(), "OK", f"SETSLOT {state}")

    def is_closed() -> bool:
        return not any(re.search(r"\[\d+-[<>]-", release.cli(pod, "CLUSTER", "NODES")) for pod in (source, target))

    until("the open slot is closed", is_closed, REPAIR_SECONDS, every=5)
    release.trial.note("the open slot was closed")


def check_lost_member_rejoins(release: RedisRelease) -> None:
    """Deletes a replica together with its PVC."""
    lost, before = server(release, 2, 1), lives(release.pods())
    old_id = release.cli(lost, "CLUSTER", "MYID").strip()
    release.bed.api.delete("persistentvolumeclaims", release.namespace, f"data-{lost}")
    release.bed.api.delete("pods", release.namespace, lost)

    def has_rejoined() -> bool:
        nodes = release.cli(server(release, 0), "CLUSTER", "NODES")
        if old_id in nodes or len(nodes.strip().splitlines()) != len(before) or not all(map(ready, release.pods())):
            return False
        return release.information(lost, "replication").get("master_link_status") == "up"

    until("the member rejoins as a replica and its old ID is forgotten", has_rejoined, REPAIR_SECONDS, every=5)
    restarted = [name for name, life in lives(release.pods()).items() if life != before[name]]
    release.trial.equal(restarted, [lost], "pods that restarted")
    release.trial.note("the lost member rejoined")
