"""Servers of Redis that are in no cluster: settings change, volumes grow and pods are renewed, while a real client writes."""

from __future__ import annotations

import signal

from .kubernetes import lives
from .redis_cluster import LONGEST_GAP, check_kept_over_uninstall, drain_in_turn
from .redis_cluster_changes import TOLD, check_growth, check_settings, told, with_renewed_certificate
from .redis_cluster_faults import server_of
from .redis_load import RedisLoad
from .redis_release import RedisRelease
from .redis_sentinel import install
from .trial import Trial, scenario, until

MORE_MEMORY = {"server": {"resources": {"limits": {"memory": "288Mi"}}}}
# The longest time in milliseconds for which no write may be acknowledged where another server takes the place of the master, beside other
# scenarios: Sentinels look once a second at the one that they promote, and one that is late has to look again.
LONGEST_GAP_BESIDE_OTHERS = 4_000


@scenario("redis-steady-7-0")
def single(trial: Trial) -> None:
    """7.0: one server takes settings and a larger volume as it runs, is renewed once for more memory, and loses no write."""
    with trial.bed.namespace("accept-redis-steady") as namespace:
        # What is acknowledged is on the disk, whatever becomes of the process.
        values = {"persistence": {"flush": "Always", "storage": {"size": "1Gi"}}}
        release = RedisRelease(trial, namespace, "Redis 7.0", values=values)
        release.install()
        load = RedisLoad(trial, release.target())
        check_settings(release)
        check_growth(release)
        load.go_on()
        release.renew("memory", MORE_MEMORY)
        load.go_on()
        release.check_nothing_changes()
        load.finish(failed=None, has_outages=True)
        for pod in release.pod_names():
            trial.equal(told(release, pod), TOLD, f"settings of {pod} after it was renewed")


@scenario("redis-certificates-8-0")
def certificates(trial: Trial) -> None:
    """8.0: the certificate of one server that speaks TLS only is renewed under load, without a restart."""
    with trial.bed.namespace("accept-redis-certificate") as namespace:
        release = RedisRelease(trial, namespace, "Redis 8.0")
        load, before = with_renewed_certificate(release)
        trial.equal(lives(release.pods()), before, "uid and restarts of the server")
        load.finish(repeated=0)


@scenario("redis-unkept-7-0")
def unkept(trial: Trial) -> None:
    """7.0 with `persistence.mode: None`: one server writes no keys to its volume, and its next pod begins empty."""
    with trial.bed.namespace("accept-redis-unkept") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.0", values={"persistence": {"mode": "None", "storage": {"mode": "EmptyDir"}}})
        release.install()
        RedisLoad(trial, release.target()).finish(repeated=0)
        [pod], find = release.pod_names(), "find /data -name '*.rdb' -o -name '*.aof'"
        # The volume goes with the pod, so that only this one can have files of what was written.
        trial.equal(release.run(pod, find).split(), [], "files with keys")
        release.renew("memory", MORE_MEMORY)
        trial.equal(release.cli(pod, "DBSIZE").strip(), "0", "keys after a restart")
        trial.equal(release.run(pod, find).split(), [], "files with keys after a restart")


@scenario("redis-killed-7-0", needs_power=True)
def killed(trial: Trial) -> None:
    """7.0 with `flush: Always`: one server is killed with -9 under load, and then brought to 8.0; no acknowledged write is lost."""
    with trial.bed.namespace("accept-redis-killed") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.0", values={"persistence": {"flush": "Always"}})
        release.install()
        trial.bed.images("redis:8.0")
        load = RedisLoad(trial, release.target())
        load.go_on()
        [pod], before = release.pod_names(), lives(release.pods())
        trial.check(server_of(release, pod).signal(signal.SIGKILL), f"the server of {pod} was gone before it was killed")
        until("the server has started again", lambda: lives(release.pods()) != before, 120)
        release.await_ready()
        load.go_on()
        release.renew("Redis 8.0", {"version": "Redis 8.0"})
        load.go_on()
        load.finish(failed=None, has_outages=True)


@scenario("redis-sentinel-steady")
def watched(trial: Trial) -> None:
    """7.4: a set takes settings and larger volumes as it runs; for more memory its servers are renewed in turn, and no write is lost."""
    with trial.bed.namespace("accept-redis-sentinel-steady") as namespace:
        release = install(trial, namespace, "Redis 7.4")
        load = RedisLoad(trial, release.target())
        check_settings(release)
        check_growth(release)
        load.go_on()
        release.renew("memory", MORE_MEMORY, "server")
        release.await_master()
        load.go_on()
        release.check_nothing_changes()
        load.finish(failed=None, longest_gap=LONGEST_GAP_BESIDE_OTHERS)


@scenario("redis-sentinel-upgrade", {"": "Redis 8.0", "to-valkey": "Valkey 8.1"}, alone=True)
def check_upgrade(trial: Trial, version: str) -> None:
    """From Redis 7.0 under load: replicas first, the master after a failover, then the Sentinels. No write is lost."""
    with trial.bed.namespace("accept-redis-sentinel-upgrade") as namespace:
        release = install(trial, namespace, "Redis 7.0")
        trial.bed.images(version.lower().replace(" ", ":"))
        load = RedisLoad(trial, release.target())
        release.renew(version, {"version": version})
        trial.note(f"the master is {release.await_master()}")
        load.go_on()
        load.finish(failed=None, longest_gap=LONGEST_GAP)


@scenario("redis-sentinel-node-drain", needs_power=True, alone=True)
def node_drain(trial: Trial) -> None:
    """7.4: each node is drained in turn under load; the master hands over as its pod stops, and no write is lost."""
    with trial.bed.namespace("accept-redis-sentinel-drain") as namespace:
        release = install(trial, namespace, "Redis 7.4")
        load = RedisLoad(trial, release.target())
        drain_in_turn(release, load)
        release.await_master()
        load.finish(failed=None, longest_gap=LONGEST_GAP_BESIDE_OTHERS)


@scenario("redis-sentinel-installed-again")
def installed_again(trial: Trial) -> None:
    """7.4: a set that is uninstalled and installed again has one master with all its keys."""
    with trial.bed.namespace("accept-redis-sentinel-again") as namespace:
        release = install(trial, namespace, "Redis 7.4")
        check_kept_over_uninstall(release)
        release.await_master()
