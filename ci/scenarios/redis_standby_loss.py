"""A standby whose primary returns empty. These are parts of the scenario redis-standby."""

from __future__ import annotations

from .bed import output, program
from .kubernetes import lives, ready
from .object_store import backup_command
from .redis_backup import VOLUME, contents, create_volume, directory, restorer
from .redis_release import RedisRelease
from .trial import Trial, until

# The persistence mode, version and password source. Each way of locking a server appears once. The failover test covers AppendOnly.
MODES = [("None", "Redis 8.8", "Secret"), ("Snapshots", "Redis 7.0", "None"), ("Both", "Redis 5.0.6", "Secret")]


def hook(release: RedisRelease, *words: str) -> str:
    """The output of the hook program."""
    return output([*release.bed.net(program("midships-hook"), *words, "--namespace", release.namespace)])


def replace_pod(release: RedisRelease, *, keeps_volume: bool) -> None:
    """Deletes the only server's pod and waits for the next one."""
    [pod], before = release.pod_names(), lives(release.pods())
    if not keeps_volume:
        release.bed.api.delete("persistentvolumeclaims", release.namespace, f"data-{pod}")
    release.bed.api.delete("pods", release.namespace, pod)
    until(f"{pod} is back", lambda: lives(list(filter(ready, release.pods()))) not in ({}, before), 180, every=1)


def lose_primary(primary: RedisRelease, standby: RedisRelease) -> None:
    """The primary returns empty. The standby keeps its keys and reports why it does not replicate."""
    trial, [pod] = standby.trial, standby.pod_names()
    keys = int(standby.cli(pod, "DBSIZE"))
    replace_pod(primary, keeps_volume=False)
    until("the standby declines to sync", lambda: "was declined" in hook(standby, "status", "--release", standby.name), 90, every=1)
    trial.check("Degraded" in hook(standby, "releases"), "the standby is not listed as Degraded")
    trial.check(keys > 0 and int(standby.cli(pod, "DBSIZE")) == keys and ready(standby.pods()[0]), "the standby does not serve its keys")


def survive(trial: Trial, namespace: str, mode: str, version: str, source: str) -> None:
    """The standby's copy survives the loss, a restart and an upgrade. Its backup then repairs the primary."""
    trial.bed.api.create("secrets", namespace, {"metadata": {"name": "shared"}, "stringData": {"password": "shared-by-both-sites"}})
    create_volume(trial, namespace)
    storage = {"mode": "EmptyDir" if mode == "None" else "StorageClass"}
    values = {"persistence": {"mode": mode, "storage": storage}, "authentication": {"source": source, "secretName": "shared"}}
    primary, standby = (RedisRelease(trial, namespace, version, name, values) for name in ("east", "west"))
    primary.install()
    expected = contents(primary, fill=100)
    standby.change({"replication": {"role": "Standby", "primaryHost": primary.host(primary.full_name)}})
    standby.install()
    [pod] = standby.pod_names()

    def is_linked() -> bool:
        return standby.information(pod, "replication")["master_link_status"] == "up"

    if mode != "None":
        replace_pod(primary, keeps_volume=True)
        until("the standby follows a primary that kept its data", is_linked, 90, every=1)
    lose_primary(primary, standby)
    if mode == "None":
        message = standby.refused("upgrade", {"tuning": {"disabledCommands": ["KEYS", "SWAPDB"]}})
        trial.check("accepts SWAPDB, which" in message, "a command that only the standby disables was not refused")
        trial.check("last copy" in standby.refused("upgrade", {"server": {"pod": {"labels": {"a": "b"}}}}), "a restart was not refused")
    else:
        replace_pod(standby, keeps_volume=True)
    standby.succeed("upgrade", {"backup": {"enabled": True, "schedule": "", "destination": VOLUME}})
    backup_command(standby, "create")
    secret = {"secretName": "shared"} if source == "Secret" else {}
    restorer(primary, {"source": VOLUME, "release": directory(standby), "authentication": secret}).succeed("install")
    trial.equal(contents(primary), expected, f"{mode}: the data restored from the standby")
    trial.check(not is_linked(), "the standby synced without a confirmation")
    standby.succeed("upgrade", {"replication": {"discardLocalData": True}})
    trial.check(is_linked(), "the standby did not sync after the confirmation")
