"""The restore at install in each Redis mode: early clients, a restore that is turned off, and a reinstall on kept volumes."""

from __future__ import annotations

from .bed import merged, output, program
from .object_store import backup_command
from .redis_backup import HOOK, VOLUME, Values, check_restored, contents, create_volume, directory, installed
from .redis_release import CLUSTER, SENTINEL, STANDALONE, RedisRelease
from .trial import Trial, scenario

VERSION = "Redis 7.4"


def rejects_clients(release: RedisRelease) -> set[bool]:
    """Whether each server denies access to keys."""
    return {"NOPERM" in release.run(pod, "sh /scripts/cli.sh --local get heartbeat 2>&1; true") for pod in release.pod_names()}


def waiting(trial: Trial, namespace: str, chart: str, values: Values) -> RedisRelease:
    """Installs a release whose restore finds no backup."""
    values = merged({"hook": HOOK, "restore": {"enabled": True, "source": VOLUME}}, values)
    release = RedisRelease(trial, namespace, VERSION, "new", values, chart)
    result = release.apply("install")
    trial.check("no backup found" in result.stderr, f"{chart}: the restore was not refused: {result.stderr[-2000:]}")
    # `helm install --wait` runs the restore only after this.
    release.await_ready()
    trial.equal(rejects_clients(release), {True}, f"{chart}: clients are rejected before the restore")
    return release


@scenario("redis-restore-at-install", needs_power=True)
def restore_at_install(trial: Trial) -> None:
    """Clients are kept out until the restore has finished or is turned off, and a reinstall does not repeat it."""
    with trial.bed.namespace("accept-redis-restore") as namespace:
        create_volume(trial, namespace)
        old = installed(trial, namespace, "old", STANDALONE, VERSION, {"backup": {"enabled": True, "destination": VOLUME}})
        expected = contents(old, fill=10)
        backup_command(old, "create")
        old.helm("uninstall", "--no-hooks")
        source = {"restore": {"release": directory(old)}}

        single = waiting(trial, namespace, STANDALONE, {"persistence": {"mode": "None", "storage": {"mode": "EmptyDir"}}})
        single.succeed("upgrade", {"restore": {"enabled": False}})
        trial.equal(rejects_clients(single), {False}, "clients are rejected after the restore was turned off")
        listed = output(trial.bed.net(program("midships-hook"), "releases", "--namespace", namespace))
        trial.check("Failed" not in listed, f"the repaired release is listed as failed: {listed}")
        single.apply("upgrade", {"restore": {"enabled": True}, "tuning": {"databases": 20}})
        trial.equal(rejects_clients(single), {False}, "clients are rejected by a release that has served them")
        single.helm("uninstall", "--no-hooks")

        sentinel = waiting(trial, namespace, SENTINEL, {"servers": {"replicas": 1}})
        sentinel.succeed("upgrade", source)
        check_restored(sentinel, expected, 0, "Sentinel")
        sentinel.succeed("upgrade", {"servers": {"replicas": 2}})
        trial.equal(rejects_clients(sentinel), {False}, "clients are rejected after a replica was added")
        sentinel.helm("uninstall", "--no-hooks")

        cluster = waiting(trial, namespace, CLUSTER, {"shards": {"replicasPerShard": 0}})
        cluster.succeed("upgrade", source)
        check_restored(cluster, expected, 0, "Cluster")
        newer = contents(cluster, fill=20)
        cluster.helm("uninstall", "--wait", "--cascade", "foreground")
        cluster.install()
        trial.equal(contents(cluster), newer, "data after a reinstall on the kept volumes")
