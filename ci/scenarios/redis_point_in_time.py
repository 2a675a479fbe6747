"""Point-in-time recovery: a Redis Cluster that is recorded under writes, the restore command, and the replay of each version."""

from __future__ import annotations

import json
import math
import time
from datetime import UTC, datetime, timedelta
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from .bed import command_result, program
from .chart_release import ChartRelease
from .kubernetes import lives
from .object_store import ObjectStore, backup_command
from .redis_backup import check_restored, contents, directory, installed
from .redis_load import RedisLoad
from .redis_release import CLUSTER, STANDALONE, RedisRelease
from .thorough import ends_well
from .trial import Trial, scenario, until

VERSION = "Redis 8.8"
REPLAYED_SERVERS = ["redis-server=7.4", "redis-server=8.8", "valkey-server=9.1"]
REFUSED, USAGE = 10, 64
TARGET_LOSS_SECONDS = 10
DEFAULT_BACKLOG = 1 << 20
# Replicas reject the command.
FLUSH = 'for host; do sh /scripts/cli.sh -h "$host" FLUSHALL || true; done'
CLOCK = 'while sh /scripts/cli.sh SET clock "$(date +%s.%N)"; do sleep 0.05; done'


def status(release: ChartRelease) -> dict[str, str]:
    """What the recorder publishes."""
    found = release.bed.api.get("configmaps", release.namespace, f"{release.full_name}-recorder") or {}
    return dict(found.get("data", {}))


def await_recorded(release: ChartRelease) -> datetime:
    """Waits until the writes so far can be restored, and returns a time after them."""
    moment = datetime.now(UTC) + timedelta(seconds=1)
    never = "2000-01-01T00:00:00Z"
    until("the recorder has caught up", lambda: datetime.fromisoformat(status(release).get("recoverable", never)) > moment, 180)
    return moment


def listed(release: ChartRelease) -> dict[str, Any]:
    """The windows and the gaps."""
    return dict(json.loads(backup_command(release, "list", "--output", "json")))


def findings(release: ChartRelease) -> str:
    """The output of `doctor`."""
    return command_result(release.bed.net(program("midships-hook"), "doctor", release.name, "-n", release.namespace, "-o", "json")).stdout


@scenario("redis-point-in-time", needs_power=True, product="redis")
def point_in_time(trial: Trial) -> None:
    """The recording survives a failover, a store outage and a scale-out. A key, a flushed cluster and a deleted namespace come back."""
    with trial.bed.namespace("accept-redis-recovered") as second:
        store = ObjectStore(trial, second)
        backup = {"enabled": True, "destination": store.location}
        # Leaving a namespace would stop the store.
        with trial.bed.lane().namespace("accept-redis-recorded") as first:
            store.share(first)
            values = {"backup": {**backup, "drill": {"enabled": True}}}
            release = installed(trial, first, "orders", CLUSTER, VERSION, values)
            record_through_faults(release, store)
            expected = recover_from_mistakes(release)
            last_write = lose_everything(release, store)
        store.limit(math.inf)
        target = installed(trial, second, "orders", STANDALONE, VERSION, {"backup": backup})
        trial.check("--from" in backup_command(target, "restore", "--to", "latest", exit_code=REFUSED), "no hint at the other release")
        origin = ["--from", directory(release)]
        window = json.loads(backup_command(target, "list", *origin, "--output", "json"))["windows"][0]["id"]
        said = backup_command(target, "restore", "--to", "latest", *origin, exit_code=REFUSED)
        trial.check(f"--to {window}" in said, f"the keys of the load are gone, but latest does not ask for the window: {said}")
        backup_command(target, "restore", "--to", window, *origin)
        [pod] = target.pod_names()
        loss = last_write - float(target.cli(pod, "GETDEL", "clock"))
        trial.figure("acknowledged writes lost with the namespace, seconds", round(loss, 1))
        trial.check(-1 < loss < TARGET_LOSS_SECONDS, f"{loss:.1f} seconds of writes were lost")
        check_restored(target, expected, 0, "the deleted namespace")


@scenario("redis-replay-versions", alone=True, needs_program="micromamba")
def replay_versions(trial: Trial) -> None:
    """On loopback, every write command of Redis 7.4, Redis 8.8 and Valkey 9.1 restores to what the server held."""
    on_each_server(trial, "-p", "midships-backup-redis", "--test=servers", "--", "--ignored", "continuous::")


def on_each_server(trial: Trial, *arguments: str) -> None:
    """Runs `cargo test` with each of the newer servers from conda-forge."""
    tests = ["cargo", "test", "--locked", *arguments]
    for package in REPLAYED_SERVERS:
        trial.note(package)
        with TemporaryDirectory() as directory:
            prefix = Path(directory) / "server"
            ends_well(trial, "micromamba", "create", "-y", "-q", "-p", prefix, "-c", "conda-forge", package)
            ends_well(trial, "env", f"MIDSHIPS_REDIS_SERVER={prefix / 'bin' / package.partition('=')[0]}", *tests)


def record_through_faults(release: RedisRelease, store: ObjectStore) -> None:
    """Only the scale-out leaves a gap."""
    trial, api, before = release.trial, release.bed.api, lives(release.pods("server"))
    release.succeed("upgrade", {"backup": {"continuous": {"enabled": True}}})
    trial.equal(lives(release.pods("server")), before, "UID and restarts of each server")
    load = RedisLoad(trial, release.target(), rate=500, keys=2_000)
    until("the first window", lambda: "recoverable" in status(release), 180)

    backlogs = [int(release.information(pod, "replication")["repl_backlog_size"]) for pod in release.pod_names()]
    trial.check(min(backlogs) > DEFAULT_BACKLOG, f"the recorder has not enlarged every backlog: {backlogs}")

    replica = next(pod for pod in release.pod_names() if release.information(pod, "replication")["role"] == "slave")
    release.cli(replica, "CLUSTER", "FAILOVER")
    until("the failover", lambda: release.information(replica, "replication")["role"] == "master", 60)
    api.delete("pods", release.namespace, recorder(release), 0)
    await_recorded(release)
    store.limit(0)
    until("doctor reports the outage", lambda: "recording-behind" in findings(release), 240, every=10)
    store.limit(math.inf)
    await_recorded(release)
    found = listed(release)
    trial.equal((len(found["windows"]), found["gaps"]), (1, []), "windows and gaps after a failover, a new recorder and an outage")

    release.succeed("upgrade", {"shards": {"count": 4}})
    load.finish(failed=None, least_rate=0)
    await_recorded(release)
    until("doctor reports the gap", lambda: "recording-gap" in findings(release), 60, every=3)
    gap = listed(release)["gaps"][0]
    trial.check("slots moved" in gap["cause"], f"the cause of the gap: {gap}")
    start, end = (datetime.fromisoformat(gap[side]) for side in ("from", "to"))
    trial.figure("gap of the scale-out, seconds", round((end - start).total_seconds()))
    said = backup_command(release, "restore", "--to", (start + (end - start) / 2).isoformat(), exit_code=REFUSED)
    trial.check(gap["from"] in said and gap["to"] in said, f"the refusal lacks the nearest times: {said}")


def recorder(release: ChartRelease) -> str:
    """The name of the recorder's pod."""
    [name] = [pod["metadata"]["name"] for pod in release.pods("hook") if "-recorder-" in pod["metadata"]["name"]]
    return name


def flush(release: RedisRelease) -> None:
    """Runs FLUSHALL on one master after another, as a Cluster client does."""
    release.run(release.pod_names()[0], FLUSH, *(pod["status"]["podIP"] for pod in release.pods("server")))


def command(release: RedisRelease, *words: object) -> None:
    """Runs a command on the master of its key."""
    release.run(release.pod_names()[0], 'sh /scripts/cli.sh "$@"', *words)


def recover_from_mistakes(release: RedisRelease) -> dict[str, Any]:
    """Recovers a deleted key, and then a flushed cluster. Returns the data."""
    trial = release.trial
    flush(release)
    expected = contents(release, fill=50)
    command(release, "DEL", "HSET:600")
    time.sleep(5)
    backup_command(release, "restore", "--keys", "HSET:600", "--to", "before-delete")
    check_restored(release, expected, 0, "the deleted key")

    flush(release)
    command(release, "SET", "after-the-flush", 1)
    time.sleep(5)
    event = json.loads(backup_command(release, "history", "--output", "json"))["events"][-1]
    trial.equal((event["command"], event["shards"]), ("FLUSHALL", [0, 1, 2, 3]), "the last event")
    backup_command(release, "restore", "--to", "14:03", exit_code=USAGE)
    trial.check("--overwrite everything" in backup_command(release, "restore", "--before", event["id"], exit_code=REFUSED), "no way out")
    trial.check("to undo" in backup_command(release, "restore", "--before", event["id"], "--overwrite", "everything"), "no backup first")
    check_restored(release, expected, 0, "the flushed cluster")
    trial.check("drill passed: the data of" in backup_command(release, "drill"), "the drill did not replay the chain")
    return expected


def lose_everything(release: RedisRelease, store: ObjectStore) -> float:
    """Cuts the store off during writes, so that the recorder cannot save its buffer when the namespace goes. Returns that time."""
    release.run(release.pod_names()[0], f"({CLOCK}) >/dev/null 2>&1 &")
    time.sleep(12)
    store.limit(0)
    return time.time()
