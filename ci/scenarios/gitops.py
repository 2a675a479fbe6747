"""Each family under Argo CD's sync library: scaling, skipped hooks and bad commits lose no data."""

from __future__ import annotations

import threading

from release_check.releases import RELEASES

from .application import Application, Values
from .bed import output, program
from .chart_release import ChartRelease
from .compatibility import released_chart
from .kubernetes import lives, ready
from .rabbitmq_release import RabbitMQ, declared
from .redis_recovery import KEYS, count_replies
from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .release import Release
from .rocketmq_client import ONE_BROKER, Server
from .trial import Trial, scenario, until

HUGE: Values = {"resources": {"requests": {"cpu": "500"}, "limits": {"cpu": ""}}}
DELETED: Values = {"storage": {"onScaleIn": "Delete", "onUninstall": "Delete"}}
TOPICS: Values = {"topics": [{"name": "orders"}], "consumerGroups": [{"name": "billing"}]}
COMMIT_OFFSET = 15


def write_keys(release: RedisRelease) -> None:
    """Writes keys to all shards."""
    until("all keys are written", lambda: count_replies(release, "SET key%g value", "OK") == KEYS, 30, every=2)


def check_keys(release: RedisRelease) -> None:
    """Reads all keys back."""
    until("all keys are served", lambda: count_replies(release, "GET key%g", "value") == KEYS, 30, every=2)


def await_counts(release: ChartRelease, *, pods: int, claims: int) -> None:
    """Waits until there are this many servers and PVCs."""
    api = release.bed.api
    until(f"there are {pods} servers", lambda: len(release.pods()) == pods, 300, every=2)
    until(f"there are {claims} PVCs", lambda: len(api.list("persistentvolumeclaims", release.namespace)) == claims, 60, every=1)


def master(release: Release, group: int) -> Server:
    """The master of a group, reached through its Service."""
    return Server(f"{release.full_name}-broker-{group}-master.{release.namespace}.svc.cluster.local:10911", keys=release.administrator)


def consume(release: Release, group: int) -> None:
    """Reads and acknowledges the message that was sent to a group."""
    release.trial.check(f"order-{group}" in master(release, group).read("orders", 0, "billing"), f"group {group} lost its message")
    master(release, group).call(COMMIT_OFFSET, topic="orders", queueId=0, consumerGroup="billing", commitOffset=1)


@scenario("gitops-redis", product="redis")
def gitops_redis(trial: Trial) -> None:
    """Redis Cluster keeps its keys through scaling, a scale-in without hooks, a rename and an impossible CPU request."""
    values = {"shards": {"replicasPerShard": 0, "announceHostnames": True}, "persistence": DELETED}
    values["commonAnnotations"] = {"argocd.argoproj.io/sync-wave": "1"}
    with trial.bed.namespace("accept-gitops-redis") as namespace:
        release = RedisRelease(trial, namespace, "Redis 8.8", values=values, chart_name=CLUSTER)
        trial.bed.images(release.image)
        application = Application(release)
        application.sync()
        write_keys(release)
        application.sync({"shards": {"count": 4}})
        kept = application.sync_without_hooks({"shards": {"count": 3}})
        shard = f"{release.full_name}-shard-3"
        trial.equal(sorted(kept), [f"Service/{shard}-0-outside", f"StatefulSet/{shard}"], "objects that wait for a drain")
        check_keys(release)
        application.sync()
        await_counts(release, pods=3, claims=3)
        application.refuse({"fullnameOverride": "cache"}, "cannot rename")
        trial.figure("bad commit and revert", f"{application.refuse({'server': HUGE}, 'Insufficient cpu') + application.sync():.0f} s")
        check_keys(release)


@scenario("gitops-rocketmq", product="rocketmq")
def gitops_rocketmq(trial: Trial) -> None:
    """RocketMQ keeps its messages through scaling, a scale-in without hooks, new global values and a missing image."""
    with trial.bed.namespace("accept-gitops-rocketmq") as namespace:
        release = Release(trial, namespace, "5.4.0", values={"brokers": ONE_BROKER, **TOPICS})
        trial.bed.images(release.image)
        application, good = Application(release, ["-server-side"]), release.values
        # Protected StatefulSets that never started must not outlive a corrected commit.
        unbound = {"storage": {"className": "typo"}}
        release.change({"controllers": {"enabled": True, **unbound}, "brokers": {"replicasPerGroup": 1, **unbound}})
        application.run("sync", terminate=lambda: any(map(ready, release.pods())))
        release.values = good
        application.sync()
        application.sync({"brokers": {"groups": 2}})
        for group in (0, 1):
            master(release, group).send("orders", 0, f"order-{group}")
        kept = application.sync_without_hooks({"brokers": {"groups": 1}})
        trial.equal(kept, [f"{kind}/{release.full_name}-broker-1-master" for kind in ("Service", "StatefulSet")], "kept objects")
        consume(release, 1)
        application.sync()
        before = lives(release.pods())
        trial.equal(len(before), 2, "servers after the scale-in")
        application.refuse({"brokers": {"configuration": {"flushIntervalCommitLogg": 500}}}, "flushIntervalCommitLogg")
        application.refuse({"brokers": {"image": {"repository": f"{trial.bed.registry}/typo"}}}, "cannot be started", "typo")
        application.sync_without_hooks({"global": {"imagePullSecrets": ["first"]}})
        application.sync({"global": {"imagePullSecrets": ["second"]}})
        trial.equal(lives(release.pods()), before, "the pods after changes that an older chart ignored")
        application.sync({"nameServers": {"pod": {"annotations": {"restarted": "once"}}}})
        consume(release, 0)


@scenario("gitops-rabbitmq", product="rabbitmq")
def gitops_rabbitmq(trial: Trial) -> None:
    """RabbitMQ keeps its volumes when replicas drop without hooks, and its messages through scaling and a wrong node selector."""
    with trial.bed.namespace("accept-gitops-rabbitmq") as namespace:
        release = RabbitMQ(trial, namespace, values={"replicas": 1, "persistence": DELETED, **declared(["orders"])})
        trial.bed.images(release.image)
        application = Application(release)
        application.sync()
        application.sync({"replicas": 3})
        load = release.load(["orders"])
        load.await_progress()
        load.stop()
        application.sync_without_hooks({"replicas": 1})
        await_counts(release, pods=1, claims=3)
        application.refuse({}, "replicas")
        application.sync({"replicas": 3})
        release.check_one_cluster()
        application.refuse({"server": {"pod": {"nodeSelector": {"disk": "typo"}}}}, "cannot be scheduled")
        application.sync({"replicas": 1})
        await_counts(release, pods=1, claims=1)
        load.verify()


def password(name: str, **keys: str) -> Values:
    """A Secret."""
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": keys}


@scenario("gitops-mistakes", product="redis")
def gitops_mistakes(trial: Trial) -> None:
    """A bad first sync ends, Secrets may arrive with or after a sync, and a pod that crashes holds up the revert only briefly."""
    with trial.bed.namespace("accept-gitops-mistakes") as namespace:
        release = RedisRelease(trial, namespace, "Redis 8.8")
        trial.bed.images(release.image)
        application = Application(release)
        trial.figure("bad first sync", f"{application.refuse({'server': HUGE}, 'Insufficient cpu'):.0f} s")
        application.sync()
        write_keys(release)
        application.refuse({"server": {"pod": {"containerSecurityContext": {"allowPrivilegeEscalation": True}}}}, "PodSecurity")
        application.objects = [password("own", **{"password": "correct-horse", "previous-password": release.password()})]
        controller = threading.Timer(45, trial.bed.api.create, ("secrets", namespace, password("shop", password="battery-staple")))
        controller.start()
        trial.bed.leave_to_end(controller.cancel)
        user = {"name": "shop", "secretName": "shop", "rules": "~* +@read"}
        application.sync({"authentication": {"source": "Secret", "secretName": "own", "users": [user]}})
        trial.equal(release.cli(release.pod_names()[0], "AUTH", "shop", "battery-staple").strip(), "OK", "login of the new user")
        crash = {"name": "crash", "image": release.pods()[0]["spec"]["containers"][0]["image"], "command": ["sh", "-c", "exit 3"]}
        seconds = application.fail({"server": {"pod": {"initContainers": [crash]}}}, "unable to start", "code 3", "terminate-op")
        trial.figure("crashing pod and revert", f"{seconds + application.sync():.0f} s")
        check_keys(release)


@scenario("gitops-backup", product="redis")
def gitops_backup(trial: Trial) -> None:
    """The PVC of the pre-upgrade backup is part of the Application, and a preflight Job without an image ends with its reason."""
    with trial.bed.namespace("accept-gitops-backup") as namespace:
        backup = {"enabled": True, "beforeUpgrade": True, "destination": {"type": "PVC", "claimName": "backups"}}
        release = RedisRelease(trial, namespace, "Redis 8.8", values={"backup": backup})
        trial.bed.images(release.image)
        # Argo CD waits for a PVC to be bound, so it is provisioned without a consumer.
        metadata = {"name": "backups", "annotations": {"volume.kubernetes.io/selected-node": "node1"}}
        spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "64Mi"}}}
        claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec}
        application = Application(release, objects=[claim])
        application.sync()
        write_keys(release)
        application.refuse({"backup": {"destination": {"claimName": "typo"}}}, "PVC typo does not exist")
        application.sync()
        listed = output([*trial.bed.net(program("midships-hook"), "backup", "list", release.full_name, "--namespace", namespace)])
        trial.equal(listed.count("upgrade"), 1, f"pre-upgrade backups in {listed}")
        application.refuse({"tuning": {"configuration": {"hz": 20}}, "server": {"image": {"repository": "typo"}}}, "timed out", "typo")


@scenario("gitops-from-released", product="redis")
def gitops_from_released(trial: Trial) -> None:
    """With `platform.legacyDefaults`, an update from 0.1.0 still ignores global values, and keeps the only copy on an EmptyDir running."""
    for commit, mode in (("b7b359a", "EmptyDir"), ("b7b359a", "StorageClass"), ("2b5d7e4", "EmptyDir")):
        values = {"persistence": {"storage": {"mode": mode}}, "global": {"imagePullSecrets": ["shared"], "storageClass": "other"}}
        with trial.bed.namespace(f"accept-gitops-{commit}-{mode.lower()}") as namespace:
            release = RedisRelease(trial, namespace, "Redis 7.0", values=values)
            trial.bed.images(release.image)
            application = Application(release, chart=released_chart(release, commit))
            if commit == "b7b359a":  # its pre-upgrade Job fails until the lease has been applied
                application.sync_without_hooks({})
            application.sync()
            write_keys(release)
            before, application.chart = lives(release.pods()), None
            application.sync({"platform": {"legacyDefaults": "Enabled" if commit == "b7b359a" else "Auto"}})
            if mode != "EmptyDir":
                before = lives(release.pods())
            application.sync()
            trial.equal(lives(release.pods()), before, f"the pods after the update from {commit} on {mode}")
            scripts = trial.bed.api.get("configmaps", namespace, f"{release.full_name}-scripts")
            trial.equal(scripts is not None, mode == "EmptyDir", "whether the scripts stay, as only an old pod needs them")
            check_keys(release)


@scenario("gitops-revert", product="redis")
def gitops_revert(trial: Trial) -> None:
    """The update from the last release and its revert keep the keys, and a second sync restarts nothing."""
    with trial.bed.namespace("accept-gitops-revert") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.0", chart_name=SENTINEL)
        trial.bed.images(release.image)
        released = released_chart(release, RELEASES[-1].commit)
        application = Application(release, chart=released)
        application.sync()
        write_keys(release)
        for application.chart in (None, released, None):
            application.sync()
            before = lives(release.pods())
            application.sync()
            trial.equal(lives(release.pods()), before, "the pods after a sync without a change")
            check_keys(release)
