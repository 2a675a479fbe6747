"""Backups and restores that are killed, lose their store, meet a damaged object, or collide with a scale-out."""

from __future__ import annotations

import json
import math
import re
import signal

from .bed import output
from .object_store import ObjectStore, backup_command, listed_backups
from .redis_backup import Values, check_restored, contents, directory, installed, restorer
from .redis_release import CLUSTER, RedisRelease
from .sabotage import PROGRAM, pod_processes
from .trial import Trial, scenario, until

# At these rates, a shard of 4 MB takes long enough to be interrupted.
CRAWL, SLOW = 50_000, 150_000


@scenario("redis-backup-faults", needs_power=True)
def backup_faults(trial: Trial) -> None:
    """A killed backup, a store that is down, a scale-out, a damaged object and a killed restore lose nothing."""
    with trial.bed.namespace("accept-redis-backup-faults") as namespace:
        store = ObjectStore(trial, namespace)
        backup = {"enabled": True, "destination": store.location, "retention": {"keepLast": 1}}
        release = installed(trial, namespace, "shop", CLUSTER, "Redis 7.2", {"shards": {"replicasPerShard": 0}, "backup": backup})
        expected = contents(release, fill=3_000)
        first = killed_backup(release, store)
        store.limit(0)
        trial.check("s3://backups" in backup_command(release, "create", exit_code=10), "the refusal does not name the store")
        store.limit(math.inf)
        trial.equal(listed_backups(release), [first], "backups after the store was down")
        second = during_scale_out(release, store)
        trial.equal((second["objects"], second["items"]), (4, len(expected["keys"])), "files and keys after the scale-out")
        damaged_and_killed_restore(release, store, second["id"], expected)


def record(release: RedisRelease, task: str) -> Values:
    """A task's record in the journal."""
    return dict(json.loads(release.journal().get(f"task.{task}", "{}")))


def await_streaming(release: RedisRelease) -> None:
    """Waits until a backup is uploading."""
    until("the backup is streaming", lambda: "streaming" in record(release, "create_backup").get("status", ""), 300, every=1)


def kill(release: RedisRelease, job: str) -> None:
    """Sends SIGKILL to the process of a Job, which leaves its lease held."""
    [process] = pod_processes(release, f"job-name={job}", PROGRAM)  # type: ignore[arg-type]
    release.trial.check(process.signal(signal.SIGKILL), f"Job {job} ended before it was killed")
    release.trial.note(f"killed Job {job}")


def await_success(release: RedisRelease, job: str) -> str:
    """Waits until a Job has succeeded, and returns its last pod's log."""

    def succeeded() -> str:
        pods = release.bed.api.list("pods", release.namespace, f"job-name={job}")
        return next((pod["metadata"]["name"] for pod in pods if pod["status"]["phase"] == "Succeeded"), "")

    return release.bed.api.log(release.namespace, str(until(f"Job {job} succeeds", succeeded, 400, every=2)))


def killed_backup(release: RedisRelease, store: ObjectStore) -> Values:
    """A killed backup is not listed, and the Job's next pod takes a complete one."""
    store.limit(CRAWL)
    output([*release.bed.kubectl, "-n", release.namespace, "create", "job", "killed", f"--from=cronjob/{release.full_name}-backup"])
    await_streaming(release)
    kill(release, "killed")
    store.limit(math.inf)
    log = await_success(release, "killed")
    [backup] = listed_backups(release)
    release.trial.check(f"created backup {backup['id']}" in log and "deleted backup" not in log, f"the retry logged: {log}")
    return backup


def during_scale_out(release: RedisRelease, store: ObjectStore) -> Values:
    """A running scheduled backup yields to the upgrade and starts again afterwards. Retention then removes the first backup."""
    store.limit(SLOW)
    release.succeed("upgrade", {"backup": {"schedule": "* * * * *"}})
    await_streaming(release)
    jobs = [job for job in release.bed.api.list("jobs", release.namespace) if job["status"].get("active")]
    [job] = [job["metadata"]["name"] for job in jobs if re.search(r"-backup-\d{8}$", job["metadata"]["name"])]
    store.limit(CRAWL)
    upgrade = release.begin("upgrade", {"shards": {"count": 4}, "backup": {"schedule": ""}})
    until("the upgrade adds a shard", lambda: len(release.pods()) == 4 or not upgrade.running(), 400, every=2)
    store.limit(math.inf)
    result = upgrade.finish()
    release.trial.equal(result.returncode, 0, f"exit code of the scale-out ({result.stderr[-2000:]})")
    log = await_success(release, job)
    release.trial.check("waiting for an install, upgrade or rollback" in log, f"the backup did not yield: {log}")
    [backup] = listed_backups(release)
    release.trial.equal(backup["trigger"], "schedule", "the trigger")
    return backup


def damaged_and_killed_restore(release: RedisRelease, store: ObjectStore, backup: str, expected: Values) -> None:
    """A damaged last object is refused before the target is flushed. A killed restore resumes, and is not repeated."""
    trial, path = release.trial, f"{directory(release)}/{backup}/shard-3.rdb.zst"
    intact = store.get(path)
    store.put(path, intact[:-100] + bytes([intact[-100] ^ 1]) + intact[-99:])
    trial.check("SHA-256" in backup_command(release, "verify", exit_code=1), "verify does not name the checksum")
    newer = contents(release, fill=3_010)
    # Without space for a local copy of a shard, the restore downloads it again while it writes, so a slow store delays the writes.
    hook = {"outputLogs": "Always", "resources": {"limits": {"ephemeral-storage": "4Mi"}}}
    values = {"source": store.location, "overwrite": "Everything", "backupFirst": False, "hook": hook}
    recover = restorer(release, values)
    trial.check("SHA-256" in recover.refused("install", {}), "the refusal does not name the checksum")
    trial.equal(contents(release), newer, "the target after the refusal")
    store.put(path, intact)

    def restored_keys() -> int:
        return sum(((record(release, "restore_backup").get("checkpoint") or {}).get("position") or {}).get("keys", []))

    store.limit(SLOW)
    helm = recover.begin("upgrade")
    until("the restore saves a position", restored_keys, 400, every=1)
    store.limit(CRAWL)
    kill(release, f"{recover.full_name}-run")
    position = restored_keys()
    trial.check(position < len(expected["keys"]), "the restore finished before it was killed")
    store.limit(math.inf)
    result = helm.finish()
    trial.check(result.returncode == 0 and f"resuming after {position} keys" in result.stderr, f"no resume: {result.stderr[-3000:]}")
    check_restored(release, expected, 0, "the resumed restore")
    release.cli(release.pod_names()[0], "FLUSHALL")
    recover.succeed("upgrade")
    trial.equal(release.cli(release.pod_names()[0], "DBSIZE").strip(), "0", "keys after an upgrade, which must not repeat the restore")
