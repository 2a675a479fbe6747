"""Backups of each Redis mode under writes, restored into other modes, shard counts and versions."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from .bed import CI, merged, output, program
from .chart_release import ChartRelease
from .object_store import ObjectStore, backup_command, listed_backups
from .redis_release import CLUSTER, SENTINEL, STANDALONE, RedisRelease
from .trial import Trial, scenario

Values = dict[str, Any]
CLIENT = [sys.executable, CI / "scenarios/redis_contents.py"]
VOLUME = {"type": "PVC", "claimName": "backups"}
# With the default request, hook Jobs time out on a busy machine.
HOOK = {"resources": {"requests": {"cpu": "200m"}}}


class RestoreRelease(ChartRelease):
    """A release of the redis-restore chart."""

    chart_name = "redis-restore"
    components = ("server",)


def restorer(target: RedisRelease, values: Values, name: str = "recover") -> RestoreRelease:
    """A restore into a release, not installed yet."""
    return RestoreRelease(target.trial, target.namespace, "", name, merged({"target": target.full_name, "hook": HOOK}, values))


def directory(release: RedisRelease) -> str:
    """Where a release's backups are."""
    return f"{release.namespace}/{release.full_name}"


def request(release: RedisRelease, action: str, count: int = 0) -> str:
    """The input of the independent client."""
    hosts = [pod["status"]["podIP"] for pod in release.pods("server")]
    return json.dumps({"action": action, "hosts": hosts, "password": release.password(), "count": count})


def contents(release: RedisRelease, fill: int = 0) -> Values:
    """What a release holds, optionally after writing sample data with `fill` strings."""
    return dict(json.loads(output([*release.bed.net(*CLIENT)], input=request(release, "fill" if fill else "read", fill))))


@contextmanager
def writing(release: RedisRelease) -> Iterator[int]:
    """Writes a numbered sequence of keys in the background, and yields how many were acknowledged at the start."""
    with subprocess.Popen(release.bed.net(*CLIENT), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        print(request(release, "write"), file=process.stdin, flush=True)
        yield int(next(iter(process.stdout or ())))
    release.trial.equal(process.returncode, 0, "exit code of the writer")


def check_restored(release: RedisRelease, expected: Values, acknowledged: int, what: str) -> None:
    """The sample data is equal, and the sequence has no gap, which shows that all shards are from one instant."""
    trial, found = release.trial, contents(release)
    trial.equal(found["keys"], expected["keys"], f"{what}: keys")
    trial.equal(found["functions"], expected["functions"], f"{what}: functions on each master")
    trial.equal(found["sequence"], list(range(max(acknowledged, len(found["sequence"])))), f"{what}: concurrent writes")
    trial.note(f"{what}: {len(found['keys'])} keys and {len(found['sequence'])} concurrent writes match")


def installed(trial: Trial, namespace: str, name: str, chart: str, version: str, values: Values) -> RedisRelease:
    """Installs a release whose backups run on demand."""
    release = RedisRelease(trial, namespace, version, name, merged({"backup": {"schedule": ""}, "hook": HOOK}, values), chart)
    release.install()
    return release


def create_volume(trial: Trial, namespace: str) -> None:
    """Creates the PVC for backups."""
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    trial.bed.api.create("persistentvolumeclaims", namespace, {"metadata": {"name": "backups"}, "spec": claim})


@scenario("redis-backup-jobs", needs_power=True)
def backup_jobs(trial: Trial) -> None:
    """Each kind of backup and restore Job runs once, with single servers and a PVC."""
    with trial.bed.namespace("accept-redis-backup-jobs") as namespace:
        create_volume(trial, namespace)
        backup = {"enabled": True, "beforeUpgrade": True, "destination": VOLUME, "drill": {"enabled": True}}
        first = installed(trial, namespace, "first", STANDALONE, "Redis 8.6", {"backup": backup})
        expected = contents(first, fill=10)
        backup_command(first, "create")
        first.succeed("upgrade")
        trial.equal([backup["trigger"] for backup in listed_backups(first)], ["upgrade", "manual"], "triggers of the backups")
        backup_command(first, "drill")
        source = {"source": VOLUME, "release": directory(first)}
        second = installed(trial, namespace, "second", STANDALONE, "Redis 8.6", {"restore": {"enabled": True, **source}})
        check_restored(second, expected, 0, "the restore at install")
        contents(second, fill=20)
        recover = restorer(second, {**source, "overwrite": "Everything"})
        recover.succeed("install")
        check_restored(second, expected, 0, "redis-restore")
        later = contents(second, fill=20)
        for release in (recover, second):
            release.succeed("upgrade")
        moved = recover.refused("upgrade", {"source": {"prefix": "other"}})
        trial.check("already restored from PVC backups" in moved, "a changed source was not refused")
        status = output(trial.bed.net(program("midships-hook"), "status", "--release", second.full_name, "--namespace", namespace))
        trial.check("restore_backup" in status, f"the status by full name lacks the restore: {status}")
        trial.equal(contents(second), later, "data after upgrades, which must not repeat a restore")
        undo_overwrite(first, expected)


def undo_overwrite(release: RedisRelease, backed_up: Values) -> None:
    """An overwrite is preceded by a backup, and the advice in the journal brings the newer data back."""
    newer = contents(release, fill=30)
    rewind = restorer(release, {"source": VOLUME, "overwrite": "Everything"}, "rewind")
    rewind.succeed("install")
    check_restored(release, backed_up, 0, "the overwrite")
    [backup] = re.findall(r"to undo, .*backup=([\w-]+)", json.loads(release.journal()["task.restore_backup"])["status"])
    rewind.succeed("upgrade", {"backup": backup, "backupFirst": False})
    check_restored(release, newer, 0, "the undone overwrite")


@scenario("redis-backup-restore", needs_power=True)
def backup_restore(trial: Trial) -> None:
    """Each mode is backed up under writes; 3 shards are restored into 5, a cluster into one server, and 5.0 into 8."""
    with trial.bed.namespace("accept-redis-backup") as namespace:
        store = ObjectStore(trial, namespace)
        source, expected, acknowledged = back_up_cluster(trial, namespace, store)

        values = {"shards": {"count": 5, "replicasPerShard": 0}, "restore": {"enabled": True, **source}}
        five = installed(trial, namespace, "five", CLUSTER, "Redis 8.6", values)
        check_restored(five, expected, acknowledged, "3 shards into 5")
        for pod in five.pod_names():
            five.cli(pod, "FLUSHALL")
        five.succeed("upgrade", major=3)
        trial.equal(contents(five)["keys"], {}, "keys after an upgrade, which must not repeat the restore")
        five.helm("uninstall", "--no-hooks")

        create_volume(trial, namespace)
        backup = {"enabled": True, "beforeUpgrade": True, "destination": VOLUME, "compression": "Gzip"}
        single = installed(trial, namespace, "single", STANDALONE, "Redis 8.8", {"backup": backup})
        recover = restorer(single, source)
        recover.succeed("install")
        check_restored(single, expected, acknowledged, "a cluster into one server")
        expected = contents(single, fill=120)
        with writing(single) as acknowledged:
            single.succeed("upgrade")

        from_sentinel(single, store, recover)
        recover.succeed("upgrade", {"source": VOLUME, "release": ""})
        check_restored(single, expected, acknowledged, "the pre-upgrade backup from a PVC")
        trial.check("restored it earlier" in recover.refused("upgrade", source), "reverted values were not refused")


def back_up_cluster(trial: Trial, namespace: str, store: ObjectStore) -> tuple[Values, Values, int]:
    """Takes an encrypted, consistent backup and removes the cluster. Returns the restore values and what to expect."""
    key = store.directory / "identity"
    trial.bed.testbed("build", "age")
    age, keygen = (trial.bed.testbed("program", name).strip() for name in ("age", "age-keygen"))
    key.write_text(output([keygen]))
    trial.bed.api.create("secrets", namespace, {"metadata": {"name": "age"}, "stringData": {"identity": key.read_text()}})
    backup = {
        "enabled": True,
        "destination": store.location,
        "encryption": {"recipients": output([keygen, "-y", key]).split(), "identitySecretName": "age"},
        "writePauseMilliseconds": 30_000,
        "drill": {"enabled": True},
    }
    release = installed(trial, namespace, "three", CLUSTER, "Redis 8.6", {"backup": backup})
    expected = contents(release, fill=100)
    with writing(release) as acknowledged:
        trial.equal(backup_command(release, "create").count("reading from replica"), 3, "shards read from a replica")
    [listed] = listed_backups(release)
    trial.equal((listed["objects"], listed["consistent"], listed["encrypted"]), (3, True, True), "files, consistency and encryption")
    trial.check("is intact" in backup_command(release, "verify"), "verify did not check the content")
    trial.check(f"restores {listed['items']} keys" in backup_command(release, "drill"), "the drill found another key count")
    release.helm("uninstall", "--no-hooks")

    content = store.get(f"{directory(release)}/{listed['id']}/shard-0.rdb.zst.age")
    for command in ([age, "-d", "-i", str(key)], ["zstd", "-d"]):
        content = subprocess.run(command, input=content, stdout=subprocess.PIPE, check=True).stdout
    trial.equal(content[:9], b"REDIS0013", "the header after `age -d | zstd -d`")
    return {"source": store.location, "release": directory(release), "identitySecretName": "age"}, expected, acknowledged


def from_sentinel(single: RedisRelease, store: ObjectStore, recover: RestoreRelease) -> None:
    """Restores a backup of Sentinel on 5.0 into itself and into a server of version 8."""
    trial = single.trial
    values = {"servers": {"replicas": 1}, "backup": {"enabled": True, "destination": store.location}}
    old = installed(trial, single.namespace, "old", SENTINEL, "Redis 5.0.6", values)
    expected = contents(old, fill=50)
    with writing(old) as acknowledged:
        trial.check("reading from replica" in backup_command(old, "create"), "the backup did not use the replica")
    contents(old, fill=60)
    restorer(old, {"source": store.location, "overwrite": "Everything"}, "rewind").succeed("install", major=3)
    check_restored(old, expected, acknowledged, "Sentinel into itself")
    old.helm("uninstall", "--no-hooks")

    before = contents(single)
    trial.check("the target is not empty" in recover.refused("upgrade", {"release": directory(old)}), "no refusal of a non-empty target")
    trial.equal(contents(single), before, "the target after the refusal")
    recover.succeed("upgrade", {"release": directory(old), "overwrite": "Everything"})
    check_restored(single, expected, acknowledged, "5.0 into 8")
