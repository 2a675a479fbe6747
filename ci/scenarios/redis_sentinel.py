"""Masters of Redis and Valkey with replicas and Sentinels: the master goes in every way, while a real client writes."""

from __future__ import annotations

import itertools
import os
import random
import time
from contextlib import suppress

from .kubernetes import ready
from .redis_load import RedisLoad
from .redis_release import MASTER, SENTINEL, RedisRelease
from .trial import Failed, Trial, scenario, until

VALUES = {
    "server": {"resources": {"requests": {"cpu": "50m", "memory": "64Mi"}, "limits": {"memory": "128Mi"}}},
    "sentinels": {"resources": {"requests": {"memory": "16Mi"}, "limits": {"memory": "64Mi"}}},
}
# How often all pods are deleted.
ROUNDS = int(os.environ.get("MIDSHIPS_ROUNDS", "20"))
# Within how many seconds there is one master again.
HEALED = 120
# What an unplanned loss of the master may cost: what was on its way to the replicas.
ON_THE_WAY = 5_000
# Asks a Sentinel in the way that pods with and without the pod program have.
ASK_SENTINEL = 'sh /scripts/cli.sh "$@" 2>&1'
# Tells a Sentinel the right password, and does not reset it.
TELL_PASSWORD = f'printf %s "$(cat /config/password/password)" | sh /scripts/cli.sh -x SENTINEL set {MASTER} auth-pass'


class Set(RedisRelease):
    """A release of the chart, and what its Sentinels and servers say of the master."""

    def sentinel(self, pod: str, *words: object) -> str:
        """Asks the Sentinel of a pod."""
        return self.run(pod, ASK_SENTINEL, *words, container="sentinel")

    def roles(self) -> dict[str, str]:
        """The role of each server that answers."""
        found = {}
        for pod in self.pod_names():
            try:
                found[pod] = self.information(pod, "replication").get("role", "")
            except (Failed, OSError):
                found[pod] = "silent"
        return found

    def named(self) -> set[str]:
        """Whom the Sentinels name, by the pods of its address or name."""
        found = set()
        for pod in self.pod_names("sentinel"):
            try:
                lines = self.sentinel(pod, "SENTINEL", "get-master-addr-by-name", MASTER).split()
            except (Failed, OSError):
                lines = []
            found.add(self.pod_at(lines[0]) if len(lines) == 2 else "")
        return found

    def flags(self, pod: str) -> str:
        """What the Sentinel of a pod thinks of the master, such as `master` or `s_down,master`."""
        lines = self.sentinel(pod, "SENTINEL", "master", MASTER).splitlines()
        return next(value for name, value in itertools.pairwise(lines) if name == "flags")

    def priorities(self, pod: str) -> list[str]:
        """The priority of each replica that the Sentinel of a pod knows."""
        lines = self.sentinel(pod, "SENTINEL", "replicas", MASTER).splitlines()
        return [value for name, value in itertools.pairwise(lines) if name == "slave-priority"]

    def pod_at(self, place: str) -> str:
        """The pod that others know by a name or an address."""
        for pod in self.pod_names():
            service = self.bed.api.get("services", self.namespace, pod)
            if place.startswith(f"{pod}.") or (service and service["spec"]["clusterIP"] == place):
                return pod
        return place

    def master(self) -> str:
        """The one server that is the master and that every Sentinel names, or nothing."""
        masters = [pod for pod, role in self.roles().items() if role == "master"]
        return masters[0] if len(masters) == 1 and self.named() == set(masters) else ""

    def await_master(self, seconds: float = HEALED) -> str:
        """Waits until there is one master, with all servers ready, and returns its pod."""

        servers, sentinels = self.values.get("servers", {}), self.values.get("sentinels", {})
        expected = 1 + servers.get("replicas", 2) + sentinels.get("count", 3)

        def settled() -> str:
            pods = self.pods()
            if len(pods) != expected or not all(ready(pod) and "deletionTimestamp" not in pod["metadata"] for pod in pods):
                return ""
            return self.master()

        return str(until("there is one master, and all pods are ready", settled, seconds, every=1))


def install(trial: Trial, namespace: str, version: str) -> Set:
    """A new set of three servers and three Sentinels, which has one master."""
    # Since 7.0 a server takes the command that makes it crash only if it is told to.
    older = version in ("Redis 5.0.6", "Redis 6.0", "Redis 6.2")
    tuning = {} if older else {"configuration": {"enable-debug-command": "local"}}
    release = Set(trial, namespace, version, chart_name=SENTINEL, values={**VALUES, "tuning": tuning})
    begun = time.monotonic()
    release.install()
    master = release.await_master()
    trial.figure("seconds until all are ready", round(time.monotonic() - begun, 1))
    trial.note(f"the master is {master}")
    return release


@scenario("redis-sentinel", {"5-0": "Redis 5.0.6", "6-2": "Redis 6.2", "7-0": "Redis 7.0", "8-0": "Redis 8.0", "valkey-9-1": "Valkey 9.1"})
def losses(trial: Trial, version: str) -> None:
    """Its Jobs run again; the master's pod is deleted, which loses nothing; its server crashes, which loses what was on its way at most."""
    with trial.bed.namespace(f"accept-{trial.scenario}") as namespace:
        release = install(trial, namespace, version)
        check_password_comes_late(release)
        target = release.target()
        load = RedisLoad(trial, target)
        for _ in range(3):
            release.check_nothing_changes()
        first = release.master()
        trial.bed.api.delete("pods", namespace, first)
        second = str(until("another server is the master", lambda: other(release, first), 60))
        trial.note(f"after its pod was deleted the master is {second}")
        load.go_on()
        release.await_master()
        load.finish(failed=None, has_outages=True)

        load = RedisLoad(trial, target)
        crash(release, second)
        third = str(until("another server is the master", lambda: other(release, second), 60))
        trial.note(f"after its server crashed the master is {third}")
        load.go_on()
        release.await_master()
        check_gone(load, "with the server that crashed")


def check_password_comes_late(release: Set) -> None:
    """A Sentinel that has forgotten the master watches it again, and so does one that has connected with a wrong password."""
    pod = release.pod_names("sentinel")[0]

    def watches(seconds: int) -> None:
        # Only a master that has taken the password tells of its replicas.
        until(f"{pod} knows the replicas again", lambda: len(release.priorities(pod)) == 2 and release.flags(pod) == "master", seconds)

    trial, removed = release.trial, release.sentinel(pod, "SENTINEL", "remove", MASTER)
    trial.equal(removed.strip(), "OK", "the removal of the master")
    watches(30)
    release.sentinel(pod, "SENTINEL", "set", MASTER, "auth-pass", "wrong")
    release.sentinel(pod, "SENTINEL", "reset", MASTER)
    until(f"{pod} misses the master", lambda: "s_down" in release.flags(pod), 30)
    trial.equal(release.run(pod, TELL_PASSWORD, container="sentinel").strip(), "OK", "the change of the password")
    watches(120)


def check_gone(load: RedisLoad, when: str, most: int = ON_THE_WAY) -> None:
    """Ends a load, which may have lost what was on its way to replicas."""
    summary = load.finish(lost=None, stale=None, failed=None, has_outages=True)
    gone = summary["lost"] + summary["stale"]
    load.trial.figure(f"writes that went {when}", gone)
    load.trial.check(gone <= most, f"{gone} acknowledged writes are gone, more than were on their way to replicas")


def other(release: Set, than: str) -> str:
    """The master that all Sentinels name, if it is another one than before."""
    named = release.named()
    only = next(iter(named)) if len(named) == 1 else ""
    return only if only and only != than else ""


def crash(release: Set, pod: str) -> None:
    """Has the server of a pod crash where it is: nothing more is written, and no replica is waited for."""
    with suppress(Failed):  # it does not answer
        release.cli(pod, "DEBUG", "SEGFAULT")


@scenario("redis-sentinel-all-deleted", {"7-0": "Redis 7.0", "5-0": "Redis 5.0.6"})
def all_deleted(trial: Trial, version: str) -> None:
    """All pods deleted in random order, again and again: one master, with the newest data."""
    with trial.bed.namespace(f"accept-{trial.scenario}") as namespace:
        release = install(trial, namespace, version)
        seed = int(os.environ.get("MIDSHIPS_SEED", "1"))
        numbers = random.Random(seed)
        times = []
        load = RedisLoad(trial, release.target())
        for number in range(1, ROUNDS + 1):
            master = release.await_master()
            load.go_on(seconds=120)
            release.cli(master, "SET", "round", number)
            release.cli(master, "SET", f"round-{number}", "x" * 100)
            trial.check(release.cli(master, "WAIT", 1, 5000).strip() != "0", "no replica has the write")
            pods = release.pod_names() + release.pod_names("sentinel")
            numbers.shuffle(pods)
            begun = time.monotonic()
            for pod in pods:
                trial.bed.api.delete("pods", namespace, pod, seconds_of_grace=numbers.choice((None, 0)))
                time.sleep(numbers.choice((0, 0, 0.3, 2, 7)))
            deleted = time.monotonic()
            now = release.await_master(240)
            times.append(time.monotonic() - deleted)
            trial.equal(release.cli(now, "GET", "round").strip(), str(number), f"what {now} has of round {number} after {pods} (seed {seed})")
            keys = {f"round-{one}" for one in range(1, number + 1)}
            found = set(release.cli(now, "KEYS", "round-*").split())
            trial.equal(found, keys, f"keys of all rounds on {now}")
            trial.note(f"round {number}: {master} → {now}, {deleted - begun:.0f} s of deletions, one master after {times[-1]:.0f} s")
        load.go_on(seconds=120)
        check_gone(load, "in all rounds", ROUNDS * ON_THE_WAY)
        trial.figure("rounds", ROUNDS)
        trial.figure("seconds until one master", f"{min(times):.1f} to {max(times):.1f}, mean {sum(times) / len(times):.1f}")
