"""Moves releases to another StorageClass and to smaller volumes, under load."""

from __future__ import annotations

import json
import signal
from datetime import datetime
from typing import Any

from judges.judge import Part

from .bed import merged, output, values_file
from .chart_release import ChartRelease, Helm
from .judge_proofs import KEYS
from .judging import JUDGED_BROKERS, JUDGED_ELECTED, RABBITMQ_PLUGINS, UNREPLICATED, judged
from .lanes import in_lanes
from .load import RATE, Load
from .member_operations import REDIS, act
from .rabbitmq_maintenance import retain_message
from .rabbitmq_release import RabbitMQ, declared
from .redis_load import RedisLoad
from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .release import Release
from .sabotage import pod_processes
from .trial import Trial, scenario, until

OLD, NEW = "local", "host-directory"


@scenario("storage-class-change", needs_power=True, alone=True)
def storage_class_change(trial: Trial) -> None:
    """Each family moves to another StorageClass under load, with a killed Job and a rollback, and looks the same to clients."""
    # Brokers under full load stop responding on a small machine that also runs another release.
    for parts in ((sentinel, cluster, rabbitmq, standalone), (rocketmq,), (controllers, rocketmq4)):
        in_lanes(trial, "accept-class", parts)


def storage(*sections: str, **fields: object) -> dict[str, Any]:
    """Values for the `storage` groups of some sections."""
    return {section: {"storage": fields} for section in sections}


def claims(release: ChartRelease) -> dict[str, dict[str, Any]]:
    """The release's PVCs, by pod."""
    found = release.bed.api.list("persistentvolumeclaims", release.namespace, f"midships/cluster={release.full_name}")
    return {claim["metadata"]["name"].removeprefix("data-"): claim for claim in found}


def uids(release: ChartRelease) -> dict[str, str]:
    """The UID of each pod's PVC."""
    return {pod: claim["metadata"]["uid"] for pod, claim in claims(release).items()}


def shapes(release: ChartRelease, part: str = "") -> set[tuple[str, str]]:
    """The classes and sizes of the PVCs whose names contain `part`."""
    specs = [claim["spec"] for pod, claim in claims(release).items() if part in pod]
    return {(spec["storageClassName"], spec["resources"]["requests"]["storage"]) for spec in specs}


def refuse(release: ChartRelease, change: dict[str, Any], *phrases: str) -> None:
    """Expects a refusal that changes no PVC."""
    before, said = uids(release), release.refused("upgrade", change)
    release.trial.equal([phrase for phrase in phrases if phrase not in said], [], f"phrases that are missing in {said[-1500:]}")
    release.trial.equal(uids(release), before, "PVCs after a refusal")


def begin(release: ChartRelease, change: dict[str, Any]) -> Helm:
    """Starts an upgrade, and waits until it has deleted its first PVC."""
    before, helm = uids(release), release.begin("upgrade", change)
    until("a PVC is replaced", lambda: uids(release) != before or not helm.running(), 600, 0.2)
    return helm


def finish(release: ChartRelease, helm: Helm) -> None:
    """Expects Helm to succeed, and to leave no plan open."""
    result = helm.finish()
    release.trial.equal(result.returncode, 0, f"exit code of Helm: {result.stderr[-3000:]}")
    release.await_ready()
    release.trial.check("actions.plan" not in release.journal(), "a plan is left open")


def sentinel(trial: Trial, namespace: str) -> None:
    """Also makes the usual mistakes, labels the PVCs and kills the Job."""
    release = RedisRelease(trial, namespace, REDIS, chart_name=SENTINEL)
    release.install()
    with judged(release):
        load = RedisLoad(trial, release.target(), rate=300, keys=5_000)
        refuse(release, storage("persistence", className=NEW), "persistence.storage.replaceVolumes")
        refuse(release, storage("persistence", className="typo", replaceVolumes=True), "StorageClass typo does not exist")
        quota = [*release.bed.kubectl, "--namespace", namespace]
        output([*quota, "create", "quota", "none", f"--hard={NEW}.storageclass.storage.k8s.io/persistentvolumeclaims=0"])
        refuse(release, storage("persistence", className=NEW, replaceVolumes=True), "a PVC of it was denied")
        output([*quota, "delete", "quota", "none"])
        marks = {"labels": {"backup": "daily"}, "annotations": {"a/b": "c d"}}
        move = storage("persistence", "sentinels", className=NEW, replaceVolumes=True, **marks)
        before = uids(release)
        with values_file(merged(release.values, move)) as file:
            release.helm("upgrade", *release.chart, "--values", str(file), "--no-hooks")
        trial.equal(uids(release), before, "PVCs after an upgrade without hooks")

        helm = begin(release, move)
        for job in pod_processes(release, "job-name", "midships-hook"):
            job.signal(signal.SIGKILL)
        finish(release, helm)
        trial.equal({name for name, _ in shapes(release)}, {NEW}, "StorageClasses")
        metadata = [claim["metadata"] for claim in claims(release).values()]
        found = {(it["labels"].get("backup"), it["annotations"].get("a/b")) for it in metadata}
        trial.equal(found, {("daily", "c d")}, "metadata of the PVCs")
        moved = uids(release)
        release.values["persistence"]["storage"]["labels"] = {}
        release.succeed("upgrade")
        trial.equal(uids(release), moved, "PVCs after another upgrade")
        labeled = {pod for pod, claim in claims(release).items() if "backup" in claim["metadata"]["labels"]}
        trial.equal(labeled, {pod for pod in moved if "-sentinel-sentinel-" in pod}, "labeled PVCs")
        load.finish(failed=None, least_rate=0, has_outages=True)


def cluster(trial: Trial, namespace: str) -> None:
    """Also keeps the size of a PVC that a resizer has grown, and rolls back midway."""
    values = {**storage("persistence", className=OLD, size="200Mi"), "memory": {"percent": 15}}
    release = RedisRelease(trial, namespace, REDIS, chart_name=CLUSTER, values=values)
    release.install()
    with judged(release):
        load = RedisLoad(trial, release.target(), rate=300, keys=5_000)
        grown = release.pod_names()[1]
        patch = json.dumps({"spec": {"resources": {"requests": {"storage": "300Mi"}}}})
        output([*release.bed.kubectl, "patch", "pvc", f"data-{grown}", "-n", namespace, "--patch", patch])
        before = uids(release)
        release.succeed("upgrade", storage("persistence", replaceVolumes=True))
        trial.equal(uids(release), before, "PVCs after an upgrade that only allows their replacement")
        act(release, "rebuild", grown)
        trial.equal(shapes(release, grown), {(OLD, "300Mi")}, "the replacement of a grown PVC")
        refuse(release, storage("persistence", className=NEW), "at least 300Mi")

        move, good = storage("persistence", className=NEW, size="300Mi"), release.last_deployed()
        helm = begin(release, move)
        until("a PVC has the new class", lambda: (NEW, "300Mi") in shapes(release) or not helm.running(), 300, 0.2)
        helm.kill()
        finish(release, Helm.rollback(release, good))
        trial.check((OLD, "200Mi") in shapes(release), f"the rollback came too late: {shapes(release)}")
        finish(release, release.begin("upgrade", move))
        trial.equal(shapes(release), {(NEW, "300Mi")}, "classes and sizes")
        load.finish(failed=None, least_rate=0, has_outages=True)


def rabbitmq(trial: Trial, namespace: str) -> None:
    """Also shrinks the volumes, after refusing a classic queue and a size that is too small. A retained message forbids the way back."""
    queues, streams = ["orders", "payments"], ["audit"]
    release = RabbitMQ(trial, namespace, values={**declared(queues, streams), "plugins": RABBITMQ_PLUGINS})
    release.install()
    with judged(release, [*queues, *streams], UNREPLICATED):
        load = release.load(queues, streams)
        move = storage("persistence", className=NEW, size="512Mi", replaceVolumes=True)
        release.api("queues/%2F/single", "PUT", {"durable": True, "arguments": {"x-queue-type": "classic"}})
        until("the classic queue is listed", lambda: "single" in json.dumps(release.api("queues")), 30)
        refuse(release, move, "single", "migration")
        release.api("queues/%2F/single", "DELETE")
        release.run(0, "dd", "if=/dev/zero", "of=/var/lib/rabbitmq/ballast", "bs=1M", "count=400")
        refuse(release, move, "does not fit")
        release.run(0, "rm", "/var/lib/rabbitmq/ballast")
        finish(release, release.begin("upgrade", move))
        trial.equal(shapes(release), {(NEW, "512Mi")}, "classes and sizes")
        load.await_progress()
        load.verify()
    retain_message(release, 2)
    refuse(release, storage("persistence", className=OLD), "1 MQTT retained messages")


def move_brokers(release: Release, *without: Part, rate: int = 30) -> None:
    """Moves one group right after its fill, before the old replica has fetched the metadata."""
    release.install()
    with judged(release, without=without) as baseline:
        load = Load(release, watched=1, rate=rate)
        finish(release, release.begin("upgrade", storage("brokers", className=NEW, replaceVolumes=True)))
        release.trial.equal(shapes(release, "-broker-"), {(NEW, "1Gi")}, "classes and sizes")
        last = max(datetime.fromisoformat(it["metadata"]["creationTimestamp"]).timestamp() for it in claims(release).values())
        baseline.excuse_scheduled(last - 45, last)
        baseline.check("after the move")
        load.finish(send_errors=None)


def rocketmq(trial: Trial, namespace: str) -> None:
    """Without controllers, and with users. The log has one file, so a new replica receives all of it by replication."""
    trial.bed.api.create("secrets", namespace, {"metadata": {"name": "acl"}, "stringData": KEYS})
    values = merged(JUDGED_BROKERS, {"accessControl": {"secretName": "acl", "enforced": False}})
    move_brokers(Release(trial, namespace, "5.4.0", values=values), "several files", rate=RATE)


def controllers(trial: Trial, namespace: str) -> None:
    """With controllers, the replica that has just been moved is elected."""
    move_brokers(Release(trial, namespace, "5.4.0", values=JUDGED_ELECTED))


def rocketmq4(trial: Trial, namespace: str) -> None:
    """The master is restored from a replica that has needed the older files."""
    move_brokers(Release(trial, namespace, "4.9.7", values={"brokers": {"groups": 1}}))


def standalone(trial: Trial, namespace: str) -> None:
    """The only copy is refused, with the way to move it."""
    release = RedisRelease(trial, namespace, REDIS)
    release.install()
    refuse(release, storage("persistence", className=NEW, replaceVolumes=True), "only copy", "takeover")
