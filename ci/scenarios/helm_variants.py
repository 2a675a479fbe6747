"""Helm with --no-hooks, and Helm as helmfile runs it."""

from __future__ import annotations

import json
import tempfile
from pathlib import Path

from .application import Values, tool
from .bed import output, values_file
from .chart_release import ChartRelease
from .gitops import DELETED, HUGE, TOPICS, await_counts, check_keys, consume, master, write_keys
from .kubernetes import lives
from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .release import Release
from .rocketmq_faults import uninstalled
from .trial import Trial, scenario, until


def upgrade_without_hooks(release: ChartRelease, change: Values, major: int = 4) -> None:
    """Runs `helm upgrade --no-hooks`."""
    release.succeed("upgrade", change, chart=[*release.chart, "--no-hooks"], major=major)


@scenario("no-hooks-redis", product="redis")
def no_hooks_redis(trial: Trial) -> None:
    """A scale-in with --no-hooks keeps shards and volumes. Restoring the value undoes it, and an upgrade with hooks finishes it."""
    with trial.bed.namespace("accept-no-hooks-cluster") as namespace:
        values: Values = {"shards": {"count": 5, "replicasPerShard": 0, "announceHostnames": True}, "persistence": DELETED}
        release = RedisRelease(trial, namespace, "Redis 8.8", values=values, chart_name=CLUSTER)
        release.install()
        write_keys(release)
        before = lives(release.pods())
        upgrade_without_hooks(release, {"shards": {"count": 4}})
        release.succeed("upgrade", {"shards": {"count": 5}})
        upgrade_without_hooks(release, {"shards": {"count": 4}}, major=3)
        trial.check("Insufficient cpu" in release.refused("upgrade", {"server": HUGE}), "the refusal lacks the scheduler's reason")
        trial.equal(lives(release.pods()), before, "the pods after scale-ins without hooks")
        check_keys(release)
        release.succeed("upgrade", major=3)
        await_counts(release, pods=4, claims=4)
        trial.equal(trial.bed.api.list("services", namespace, "midships/shard=4"), [], "Services of the drained shard")
        check_keys(release)
        upgrade_without_hooks(release, {"shards": {"count": 3}}, major=3)
        trial.equal(release.helm("uninstall").returncode, 0, "exit code of helm uninstall")
        await_counts(release, pods=0, claims=0)
    with trial.bed.namespace("accept-no-hooks-sentinel") as namespace:
        values = {"servers": {"replicas": 2}, "persistence": DELETED, "metrics": {"enabled": True}}
        values["alerts"] = {"enabled": True, "format": "ConfigMap"}
        release = RedisRelease(trial, namespace, "Redis 8.8", values=values, chart_name=SENTINEL)
        trial.bed.images("redis_exporter:1")
        release.change({"metrics": {"image": {"tag": "1"}}})
        release.install()
        write_keys(release)
        upgrade_without_hooks(release, {"servers": {"replicas": 1}})
        await_counts(release, pods=5, claims=6)
        trial.check(has_skipped_hooks(release), "HooksSkipped would not fire")
        for replicas in (2, 1):
            release.succeed("upgrade", {"servers": {"replicas": replicas}})
        trial.check(not has_skipped_hooks(release), "HooksSkipped would still fire")
        await_counts(release, pods=5, claims=5)
        check_keys(release)


def has_skipped_hooks(release: ChartRelease) -> bool:
    """Compares what kube-state-metrics exports for the alert HooksSkipped."""
    maps = {item["metadata"]["name"]: item["metadata"] for item in release.bed.api.list("configmaps", release.namespace)}
    applied, synced = (int(maps[f"{release.full_name}-{suffix}"]["resourceVersion"]) for suffix in ("after", "synced"))
    return applied > synced


@scenario("no-hooks-rocketmq", product="rocketmq")
def no_hooks_rocketmq(trial: Trial) -> None:
    """A broker survives a scale-in with --no-hooks, and the same upgrade with hooks drains and deletes it."""
    with trial.bed.namespace("accept-no-hooks-rocketmq") as namespace:
        release = Release(trial, namespace, "5.4.0", values={"brokers": {"replicasPerGroup": 0}, **TOPICS})
        release.install()
        master(release, 1).send("orders", 0, "order-1")
        upgrade_without_hooks(release, {"brokers": {"groups": 1}})
        consume(release, 1)
        release.succeed("upgrade")
        await_counts(release, pods=2, claims=3)
        trial.equal(trial.bed.api.list("services", namespace, "midships/group=1"), [], "Services of the removed group")
        trial.equal(release.helm("uninstall").returncode, 0, "exit code of helm uninstall")
        uninstalled(trial, release, "helm uninstall")


@scenario("helmfile", product="redis")
def helmfile(trial: Trial) -> None:
    """With kustomize patches, helmfile installs, restarts and destroys a release, and leaves no hook objects."""
    bed = trial.bed
    with bed.namespace("accept-helmfile") as namespace, tempfile.TemporaryDirectory() as directory:
        release = RedisRelease(trial, namespace, "Redis 8.8")
        bed.images(release.image)
        output([*bed.helm(), "pull", *release.chart, "--untar", "--untardir", directory])
        metadata = {"name": release.full_name, "namespace": namespace, "labels": {"patched": "true"}}
        entry: Values = {"name": release.name, "namespace": namespace, "chart": f"{directory}/redis"}
        entry["strategicMergePatches"] = [{"apiVersion": "v1", "kind": "Service", "metadata": metadata}]

        def run(command: str) -> None:
            state = Path(directory, "helmfile.yaml")
            with values_file(release.values) as values:
                state.write_text("releases:\n- " + json.dumps({**entry, "values": [values]}))
                programs = ["--helm-binary", tool(bed, "helm4"), "--kustomize-binary", tool(bed, "kustomize")]
                output([*bed.net(tool(bed, "helmfile"), "--file", state, *programs, command)])

        run("sync")
        trial.equal(len(bed.api.list("services", namespace, "patched=true")), 1, "patched Services")
        write_keys(release)
        release.change({"server": {"resources": {"requests": {"cpu": "60m"}}}})
        run("sync")
        trial.equal(release.pods()[0]["spec"]["containers"][0]["resources"]["requests"]["cpu"], "60m", "the pod's CPU request")
        check_keys(release)
        run("destroy")
        kinds = ("configmaps", "serviceaccounts", "roles", "rolebindings", "pods")
        until("the release is gone", lambda: not any(bed.api.list(kind, namespace, "midships/cluster") for kind in kinds), 120, every=1)
