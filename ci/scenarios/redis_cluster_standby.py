"""A Redis Cluster standby that follows its primary through a bucket."""

from __future__ import annotations

import re
import signal
import time
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory

from .bed import merged
from .chart_release import journal_entries
from .fleet import Laptop
from .object_store import ObjectStore, backup_command
from .redis_cluster_site import ClusterSite, Ledger, Writer, age_key, source
from .redis_load import Filling
from .redis_point_in_time import await_recorded, flush
from .second_cluster import access, second_cluster, write_kubeconfig
from .trial import Trial, scenario, until

PAIR = "midships-hook doctor orders --context east --context west"
FORCED = {"replication": {"role": "Primary", "forcePromotion": True}}
RATE = 5_000


@scenario("redis-cluster-standby", needs_power=True, alone=True, product="redis")
def standby(trial: Trial) -> None:
    """Two clusters, TLS and encryption: a failover and a scale-out at the primary, a switchover and back, then the primary's loss."""
    with second_cluster(trial.bed) as second, TemporaryDirectory() as home, trial.bed.namespace("accept-redis-sites") as namespace:
        second.api.ask("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
        store, beds = ObjectStore(trial, namespace, is_shared=True), {"east": trial.bed, "west": second}
        store.share(namespace, second)
        write_kubeconfig(Path(home, "config"), namespace, {name: access(bed) for name, bed in beds.items()})
        east, west = (ClusterSite(replace(trial, bed=bed), namespace, "Redis 8.8", "orders") for bed in beds.values())
        key = age_key(store, "identity")
        for name, site in (("east", east), ("west", west)):
            site.prepare(store, name, key)
            site.secure(Path(home, name))
        east.change({"replication": {"role": "Primary"}})
        east.install()
        west.change({"replication": {"role": "Standby", "source": source(store, "east"), "identitySecretName": "age"}})
        west.install()
        ledger, laptop = Ledger(), Laptop(trial, Path(home))
        measure_lag(east, west, ledger)
        check_standby(west)
        follow_changes(east, west, ledger)
        switch_over(laptop, east, west, ledger)
        east.change({"replication": {"role": "Standby", "source": source(store, "west"), "identitySecretName": "age"}})
        switch_back(east, west, ledger)
        fail_over(east, west, ledger)


def measure_lag(east: ClusterSite, west: ClusterSite, ledger: Ledger) -> None:
    """The age of the standby's data, as its feeder reports it, under the target load."""
    trial, writer, lags = east.trial, Writer(east, RATE), {}
    west.await_following(3)
    for _ in range(45):
        status = west.state()
        lags[status["updated"]] = (status["updated"] - status["applied"]) / 1e6
        time.sleep(1)
    trial.figure("writes per second", round(ledger.close(writer)["rate"]))
    trial.figure("highest reported lag, seconds", round(max(lags.values()), 1))
    trial.figure("peak resident memory of the feeder, MB", west.feeder_megabytes("VmHWM"))
    # The test bed keeps images in memory, so the mapped binary counts as shared memory.
    trial.figure("of which the mapped binary, MB", west.feeder_megabytes("RssFile") + west.feeder_megabytes("RssShmem"))


def check_standby(west: ClusterSite) -> None:
    """It rejects writes, is healthy, and is not promoted while its primary runs."""
    trial = west.trial
    trial.check("READONLY" in west.cli(west.pod_names()[0], "SET", "a", "1"), "the standby accepted a write")
    # The second cluster has one node.
    trial.equal(sorted(west.findings()), ["single-node", "site-role"], "the findings of a healthy standby")
    trial.check("still a primary" in west.failure("upgrade", {"replication": {"role": "Primary"}}), "promoted beside the primary")


def follow_changes(east: ClusterSite, west: ClusterSite, ledger: Ledger) -> None:
    """A failover at the primary, restarts at the standby, and a scale-out that the standby learns about only afterwards."""
    trial, writer, chain = east.trial, Writer(east), west.state()["chain"]
    replica = next(pod for pod in east.pod_names() if east.information(pod, "replication")["role"] == "slave")
    east.cli(replica, "CLUSTER", "FAILOVER")
    until("the failover", lambda: east.information(replica, "replication")["role"] == "master", 60)
    for pod in [west.pod_names()[0], *(name for name in west.pod_names("hook") if "-standby-" in name)]:
        west.bed.api.delete("pods", west.namespace, pod)
    time.sleep(5)
    west.await_following(3)
    trial.equal(west.state()["chain"], chain, "the chain after a failover and restarts")
    trial.equal(west.findings().get("server-drift"), None, "the drift of a restarted standby server")
    east.succeed("upgrade", {"shards": {"count": 4}})
    west.await_trouble("set shards.count to 4")
    trial.check("standby-disconnected" in west.findings(), "doctor does not report the missing shard")
    west.succeed("upgrade", {"shards": {"count": 4}})
    west.await_following(4)
    ledger.close(writer)


def switch_over(laptop: Laptop, east: ClusterSite, west: ClusterSite, ledger: Ledger) -> None:
    """Runs the commands that `doctor` prints, under writes."""
    # The warnings are the gap of the scale-out, and the second cluster's single node.
    trial, text = east.trial, laptop.run(PAIR, 1)
    trial.check("Replication, up, lag" in text, "the pair has no link with a lag")
    commands = [line.strip() for line in text.partition("is safe now")[2].splitlines() if line.strip().startswith("midships ")]
    trial.equal([command.rpartition("--context ")[2] for command in commands], ["east", "west"], "the contexts of the commands")
    old, new = Writer(east), Writer(west)
    laptop.run(commands[0])
    trial.equal(laptop.finding()["id"], "primary-missing", "the finding between the two steps")
    laptop.run(commands[1])
    trial.figure("switchover: seconds without writes", round(ledger.close(new)["first"] - ledger.close(old)["last"], 1))
    ledger.check(west, "the switchover")
    east.await_following(4)


def switch_back(east: ClusterSite, west: ClusterSite, ledger: Ledger) -> None:
    """The Job of the promotion is killed while it restarts the masters."""
    old, new = Writer(west), Writer(east)
    time.sleep(3)
    west.succeed("upgrade")
    helm = east.begin("upgrade", {"replication": {"role": "Primary"}})
    until("the masters restart", lambda: ("started", "masters_restarted") in journal_entries(east.journal()), 180, every=0.1)
    for pod in east.bed.api.list("pods", east.namespace, f"job-name={east.full_name}-before"):
        east.bed.api.delete("pods", east.namespace, pod["metadata"]["name"], 0)
    result = helm.finish()
    east.trial.equal(result.returncode, 0, f"exit code of the promotion with a killed Job ({result.stderr[-2000:]})")
    ledger.close(old)
    ledger.close(new)
    ledger.check(east, "the switchover back")
    west.await_following(4)


def fail_over(east: ClusterSite, west: ClusterSite, ledger: Ledger) -> None:
    """All processes of the primary stop at once under the target load."""
    trial, writer = east.trial, Writer(east, RATE)
    time.sleep(15)
    # Stopped processes are not restarted, and the recorder cannot store its buffer.
    processes = east.processes()
    for process in processes:
        process.signal(signal.SIGSTOP)
    writer.end()
    new, began = Writer(west), time.time()
    west.succeed("upgrade", FORCED)
    first = new.stop()
    for process in processes:
        process.signal(signal.SIGKILL)
    ledger.close(writer)
    lost = ledger.acknowledged.total() - (sum(west.counters().values()) - sum(first["acknowledged"].values()))
    trial.figure("failover: RPO, acknowledged writes", lost)
    trial.figure("failover: RPO, seconds", round(lost / RATE, 1))
    trial.figure("failover: RTO, seconds from the start of helm upgrade", round(first["first"] - began, 1))
    trial.check(lost >= -ledger.unknown.total() - sum(first["unknown"].values()), f"{-lost} increments were doubled")
    trial.check("promoted with the data of 20" in west.findings().get("site-role", ""), "the time of the promotion is not reported")


@scenario("redis-cluster-standby-gigabyte", needs_power=True, alone=True, product="redis")
def gigabyte(trial: Trial) -> None:
    """Measures the lag and the feeder's memory with 1 GB of data, and a forced promotion against an install with a restore."""
    with trial.bed.namespace("accept-redis-gigabyte") as namespace:
        store = ObjectStore(trial, namespace)
        east, west, restored = (ClusterSite(trial, namespace, "Redis 8.8", name) for name in ("east", "west", "restored"))
        east.prepare(store, "east", age_key(store, "identity"))
        east.change({"server": {"resources": {"limits": {"memory": "1280Mi"}}}, "persistence": {"storage": {"size": "5Gi"}}})
        values, primary = east.values, f"{namespace}/{east.full_name}"
        east.change({"replication": {"role": "Primary"}, "backup": {"continuous": {"enabled": False}}})
        east.install()
        filling = Filling(trial, east.target(), 1_000, (100, 16_384))
        east.succeed("upgrade", {"backup": {"continuous": {"enabled": True}}})
        await_recorded(east)
        follow = {"role": "Standby", "source": source(store, "east"), "primaryRelease": primary, "identitySecretName": "age"}
        west.change(merged(values, {"backup": {"destination": {"prefix": "west"}}, "replication": follow}))
        trial.figure("install and first sync, seconds", round(west.succeed("install"), 1))
        measure_lag(east, west, Ledger())
        east.helm("uninstall", "--wait")

        writer, began = Writer(west), time.time()
        result = west.apply("upgrade", FORCED)
        trial.equal(result.returncode, 0, f"exit code of the promotion ({result.stderr[-2000:]})")
        promotion = writer.stop()["first"] - began
        steps = re.findall(r"([\dT:-]{19}Z) step \d+ of \d+ (\w+): done in (\d+) s", result.stderr)
        for end, step, seconds in steps:
            trial.note(f"{step} took {seconds} s, until second {datetime.fromisoformat(end).timestamp() - began:.0f} of the promotion")
        filling.check(west.target())
        west.helm("uninstall", "--wait")

        # The restore is the fastest one: a recent base, and no recorder in the new release.
        restored.change(merged(values, {"backup": {"continuous": {"enabled": False}}}))
        began = time.time()
        restored.succeed("install")
        backup_command(restored, "restore", "--from", primary, "--to", "latest")
        restore = time.time() - began
        trial.figure("writes succeed after a forced promotion, seconds", round(promotion, 1))
        trial.figure("writes succeed after an install and a restore, seconds", round(restore, 1))
        trial.figure("ratio", round(promotion / restore, 2))


@scenario("redis-cluster-standby-mistakes", needs_power=True, product="redis")
def mistakes(trial: Trial) -> None:
    """Wrong values are refused with their fix, no apply promotes, a delay undoes a FLUSHALL, and the old primary rejoins."""
    with trial.bed.namespace("accept-redis-delayed") as namespace:
        store = ObjectStore(trial, namespace)
        east, west = (ClusterSite(trial, namespace, "Valkey 9.1", name) for name in ("east", "west"))
        east.prepare(store, "east", age_key(store, "identity"))
        east.change({"replication": {"role": "Primary"}, "shards": {"replicasPerShard": 0}})
        east.install()
        ledger, writer = Ledger(), Writer(east)
        follow = {"role": "Standby", "source": source(store, "east"), "primaryRelease": f"{namespace}/{east.full_name}"}
        west.change(merged(east.values, {"backup": {"destination": {"prefix": "west"}}, "replication": follow}))
        refuse_wrong_values(west, store)
        west.succeed("upgrade", {"replication": {"delayMinutes": 10}})
        trial.check("standby of a Redis Cluster" in backup_command(west, "create", exit_code=10), "a standby was backed up")
        check_no_hooks(west)

        ledger.close(writer)
        moment = await_recorded(east)
        flush(east)
        await_recorded(east)
        west.succeed("upgrade", merged(FORCED, {"replication": {"promoteAt": moment.astimezone(UTC).isoformat()}}))
        ledger.check(west, "the promotion to a time")
        trial.equal(datetime.fromisoformat(west.state("promoted").rpartition(" ")[2]), moment, "the reported time")
        rejoin(east, west, store)


@scenario("redis-cluster-standby-canceled", needs_power=True, product="redis")
def canceled(trial: Trial) -> None:
    """A full volume and a mistyped source fail a demotion. It is then canceled and repeated, and never gives two primaries."""
    with trial.bed.namespace("accept-redis-canceled") as namespace:
        store = ObjectStore(trial, namespace)
        east, west = (ClusterSite(trial, namespace, "Redis 8.8", name) for name in ("east", "west"))
        east.prepare(store, "east", age_key(store, "identity"))
        east.change({"replication": {"role": "Primary"}, "shards": {"replicasPerShard": 0}})
        east.change({"persistence": {"storage": {"size": "100Mi"}}, "memory": {"percent": 10}})
        east.install()

        def following(other: ClusterSite, prefix: str = "") -> dict[str, object]:
            follow = {"source": source(store, prefix or other.name), "primaryRelease": f"{namespace}/{other.full_name}"}
            return {"replication": {"role": "Standby", "identitySecretName": "age", **follow}}

        west.change(merged(east.values, {"backup": {"destination": {"prefix": "west"}}, **following(east)}))
        west.install()
        ledger, pod, primary = Ledger(), east.pod_names()[0], {"replication": {"role": "Primary"}}

        def write() -> None:
            writer, before = Writer(east), east.counters()
            until("the site accepts writes", lambda: east.counters() != before, 60, every=1)
            trial.check(bool(ledger.close(writer)["acknowledged"]), "no write was acknowledged")

        write()
        east.run(pod, "for size in 1048576 4096; do dd if=/dev/zero of=/data/ballast-$size bs=$size || true; done")
        trial.check("room for two RDB files" in east.failure("upgrade", following(west)), "the full volume is not named")
        east.run(pod, "rm /data/ballast-*")

        trial.check("cannot follow the other one" in east.failure("upgrade", following(west, "wset")), "the typo is not reported")
        trial.check("nothing proves" in east.failure("upgrade", primary), "the site was promoted without evidence")
        trial.check("its own recording" in east.failure("upgrade", following(east)), "the site accepted itself as its source")
        for round_number in range(3):
            east.succeed("upgrade", following(west))
            if round_number < 2:
                trial.figure(f"cancellation {round_number + 1}, seconds", round(east.succeed("upgrade", primary)))
                write()
                ledger.check(east, "a canceled demotion")
                west.await_following(3)
        west.succeed("upgrade", primary)
        trial.check("a primary" in east.failure("upgrade", primary), "both sites were promoted")
        ledger.check(west, "the switchover")


def refuse_wrong_values(west: ClusterSite, store: ObjectStore) -> None:
    """Each mistake fails the command with its fix. The last upgrade has the right values."""
    wrong_key = {"metadata": {"name": "other"}, "stringData": {"identity": age_key(store, "other")[0]}}
    west.bed.api.create("secrets", west.namespace, wrong_key)
    west.change({"replication": {"identitySecretName": "age"}})
    for action, change, fix in (
        ("install", {"replication": {"source": {"prefix": "typo"}}}, "including the prefix"),
        ("upgrade", {"replication": {"identitySecretName": "other"}}, "the primary's age private key"),
        ("upgrade", {"shards": {"count": 4}, "replication": {"identitySecretName": "other"}}, "set shards.count to 3"),
    ):
        said = west.failure(action, change)
        west.trial.check(fix in said, f"the refusal of {change} lacks {fix!r}: {said[-2000:]}")
    west.succeed("upgrade")
    west.await_following(3)


def check_no_hooks(west: ClusterSite) -> None:
    """The role Primary without hooks promotes nothing, also in a new pod."""
    trial, pod = west.trial, west.pod_names()[0]
    result = west.helm("upgrade", *west.chart, "--reuse-values", "--no-hooks", "--set", "replication.role=Primary")
    trial.equal(result.returncode, 0, f"exit code without hooks ({result.stderr})")
    west.bed.api.delete("pods", west.namespace, pod)
    time.sleep(5)
    west.await_ready()
    trial.check("READONLY" in west.cli(pod, "SET", "a", "1"), "an apply without hooks promoted a server")
    trial.check("still a standby" in west.findings().get("no-master", ""), "doctor does not report the missing promotion")
    west.succeed("upgrade")


def rejoin(east: ClusterSite, west: ClusterSite, store: ObjectStore) -> None:
    """The old primary has a write of its own, so it syncs only after a confirmation."""
    trial = east.trial
    east.run(east.pod_names()[0], "sh /scripts/cli.sh SET stray 1")
    await_recorded(west)
    follow = {"role": "Standby", "source": source(store, "west"), "primaryRelease": f"{west.namespace}/{west.full_name}"}
    east.change({"replication": {**follow, "identitySecretName": "age"}})
    said = east.failure("upgrade", {})
    trial.check("replication.discardLocalData" in said, f"the refusal lacks the way out: {said[-2000:]}")
    trial.equal(east.keys(), 1, "the keys of the old primary before the confirmation")
    east.succeed("upgrade", {"replication": {"discardLocalData": True}})
    trial.equal(east.keys(), west.keys(), "the keys after the sync")
