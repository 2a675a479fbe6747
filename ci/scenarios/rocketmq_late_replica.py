"""RocketMQ: a master whose sends wait for a replica comes back before the replica has found it again."""

from __future__ import annotations

import signal
import time
from collections.abc import Iterator
from contextlib import contextmanager

from .bed import output
from .chart_release import POD_PROGRAM
from .kubernetes import ready
from .load import Load, now
from .release import ROUTE_REFRESH_SECONDS, Release
from .rocketmq_access import ADMINISTRATOR, APPLICATION, make_secrets
from .rocketmq_restarts import SYNCHRONOUS
from .rocketmq_tls import CERTIFICATES, ENFORCED_FROM_START, authorities
from .sabotage import pod_processes
from .trial import Trial, scenario, until

# Producers find the master, and what they send there runs into their timeout of 3 s.
LATE_SECONDS = ROUTE_REFRESH_SECONDS + 3 + 2
WRITE, WRITABLE = 2, 6


@scenario("rocketmq-late-replica", needs_power=True)
def late(trial: Trial) -> None:
    """5.5.0: a master that is back takes no messages until its replica is connected."""
    with trial.bed.namespace("accept-late-replica") as namespace:
        release = Release(trial, namespace, "5.5.0", values=SYNCHRONOUS)
        release.install()
        check_late(release, Load(release, watched=1))


@scenario("rocketmq-late-replica", {"4-9-7": ()}, needs_power=True)
def late_of_four(trial: Trial) -> None:
    """4.9.7: the same, although RocketMQ would answer with one copy. If the replica stays away, only consent opens the master."""
    with trial.bed.namespace("accept-late-replica-4-9-7") as namespace:
        release = Release(trial, namespace, "4.9.7", values=SYNCHRONOUS)
        release.install()
        load = Load(release, watched=1)
        check_late(release, load)
        load.remove()
        load = Load(release, watched=1, prepare=False)
        with master_alone(release, load):
            master = f"{release.full_name}-broker-0-master-0"
            until("the master is ready for consumers", lambda: ready(trial.bed.api.get("pods", namespace, master) or {}), 90)
            trial.check(not permission(release, load) & WRITE, "the master takes messages without a replica or consent")
            output([*trial.bed.kubectl, "exec", "-n", namespace, master, "-c", "broker", "--", POD_PROGRAM, "accept-single-copy"])
            until("the master takes messages without its replica", lambda: permission(release, load) == WRITABLE, 90)


@scenario("rocketmq-late-replica-tls", needs_power=True)
def late_with_tls(trial: Trial) -> None:
    """5.5.0: the same where masters speak nothing but TLS and ask who opens them."""
    with trial.bed.namespace("accept-late-replica-tls") as namespace:
        asking = {"accessControl": {"secretName": ADMINISTRATOR, "enforced": True}}
        release = Release(trial, namespace, "5.5.0", values={**SYNCHRONOUS, **ENFORCED_FROM_START, **asking})
        make_secrets(release)
        with authorities(release):
            release.install()
            check_late(release, Load(release, watched=1, secrets=(ADMINISTRATOR, APPLICATION), tls=CERTIFICATES))


def check_late(release: Release, load: Load) -> None:
    """Has the replica come late, and checks that no send has failed or was left with one copy."""
    with master_alone(release, load):
        time.sleep(LATE_SECONDS)  # how long the fault lasts
    load.await_listed(1)
    release.await_ready()
    figures = load.finish()
    release.trial.equal(figures["notReplicated"], 0, "messages that were acknowledged with one copy")


@contextmanager
def master_alone(release: Release, load: Load) -> Iterator[None]:
    """Evicts the first master, and lets its replica stand still from when it is gone; begins when the master is listed again."""
    api, name = release.bed.api, f"{release.full_name}-broker-0-master-0"
    uid = api.get("pods", release.namespace, name)["metadata"]["uid"]
    [replica] = pod_processes(release, "midships/group=0,midships/role=replica-1", "java")
    api.evict(release.namespace, name)
    until(f"another pod {name}", lambda: (pod := api.get("pods", release.namespace, name)) and pod["metadata"]["uid"] != uid, 180)
    replica.signal(signal.SIGSTOP)
    try:
        until("the name server has forgotten the master", lambda: not is_listed(release, load), 30)
        until("the name server lists the master again", lambda: is_listed(release, load), 180)
        release.trial.note(f"{name} is listed with the permission {permission(release, load)}, while its replica stands still")
        yield
    finally:
        replica.signal(signal.SIGCONT)


def is_listed(release: Release, load: Load) -> bool:
    """Whether the name server lists the first master."""
    return "0" in load.last_view(release.name_server(0), now())["brokers"][min(release.brokers())]


def permission(release: Release, load: Load) -> int:
    """What the name server tells clients that they may do with the topic at the first group."""
    return load.last_view(release.name_server(0), now())["route"][min(release.brokers())]["permission"]
