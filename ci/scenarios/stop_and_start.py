"""`stopped` in the five server charts."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager

from .bed import merged, values_file
from .chart_release import ChartRelease
from .lanes import in_lanes
from .member_operations import REDIS, act, refuse
from .rabbitmq_release import RabbitMQ, declared
from .redis_load import Filling, RedisLoad
from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .release import Release
from .rocketmq_controllers import ELECTED
from .rocketmq_lost_master import MASTER, count_messages, send_to_new_topic, shell
from .rocketmq_outage import check_new_epoch
from .trial import Trial, scenario, until

DELETE = {"persistence": {"storage": {"onScaleIn": "Delete", "onUninstall": "Delete"}}}


@scenario("stop-and-start", alone=True)
def stop_and_start(trial: Trial) -> None:
    """Each server chart stops and starts with all its data, also with `onScaleIn: Delete` and without hooks."""
    in_lanes(trial, "accept-stop", (rocketmq, standalone, sentinel, cluster, rabbitmq, controllers))


@contextmanager
def stopped(release: ChartRelease, *flags: str) -> Iterator[None]:
    """Stops a release, and starts it afterward. The Services, Secrets and PVCs must stay."""
    trial, api, selector = release.trial, release.bed.api, f"midships/cluster={release.full_name}"

    def kept() -> list[str]:
        kinds = ("services", "secrets", "persistentvolumeclaims")
        return sorted(item["metadata"]["uid"] for kind in kinds for item in api.list(kind, release.namespace, selector))

    def apply(*, is_stopped: bool) -> None:
        with values_file(release.ask({"stopped": is_stopped})) as file:
            result = release.helm("upgrade", *release.chart, "--values", str(file), "--timeout", "10m", *flags)
        trial.equal(result.returncode, 0, f"exit code of the upgrade to stopped={is_stopped}: {result.stderr[-3000:]}")

    before, pods = kept(), len(release.pods())
    apply(is_stopped=True)
    until("no pod is left", lambda: not release.pods(), 300 if flags else 1)
    trial.equal(json.loads(act(release, "releases", "--output", "json"))["releases"][0]["health"], "Stopped", "health")
    trial.check(all(job["spec"]["suspend"] for job in api.list("cronjobs", release.namespace, selector)), "a CronJob is not suspended")
    yield
    apply(is_stopped=False)
    until("all pods exist", lambda: len(release.pods()) == pods, 60)
    release.await_ready(300)
    trial.equal(kept(), before, "Services, Secrets and PVCs")


def standalone(trial: Trial, namespace: str) -> None:
    """Without hooks, Kubernetes must not take the stop for a scale-in."""
    release = RedisRelease(trial, namespace, REDIS, values=DELETE)
    release.install()
    filling = Filling(trial, release.target(), 5)
    with stopped(release, "--no-hooks"):
        refuse(release, "stopped", "restart")
    filling.check()


def sentinel(trial: Trial, namespace: str) -> None:
    """Writes continue until the servers go. A new size is refused meanwhile."""
    release = RedisRelease(trial, namespace, REDIS, chart_name=SENTINEL, values={**DELETE, "selfHealing": {"enabled": True}})
    release.install()
    load = RedisLoad(trial, release.target(), rate=500, keys=5_000)
    with stopped(release):
        trial.check("is stopped" in act(release, "doctor"), "doctor does not say that the release is stopped")
        said = release.refused("upgrade", {"stopped": False, "servers": {"replicas": 1}})
        trial.check("servers.replicas" in said, "the refusal does not name the field")
    load.finish(failed=None, least_rate=0, has_outages=True)


def cluster(trial: Trial, namespace: str) -> None:
    """The same under load and without hooks."""
    release = RedisRelease(trial, namespace, REDIS, chart_name=CLUSTER, values=DELETE)
    release.install()
    load = RedisLoad(trial, release.target(), rate=500, keys=5_000)
    with stopped(release, "--no-hooks"):
        pass
    load.finish(failed=None, least_rate=0, has_outages=True)


def rabbitmq(trial: Trial, namespace: str) -> None:
    """Messages are published until the nodes go."""
    release = RabbitMQ(trial, namespace, values=merged(declared(["orders"]), DELETE))
    release.install()
    load = release.load(["orders"])
    with stopped(release):
        pass
    load.await_progress()
    load.verify()


def rocketmq(trial: Trial, namespace: str) -> None:
    """A stop that seems to have lasted five days leaves the messages their remaining retention."""
    release = Release(trial, namespace, "5.4.0", values={"brokers": {"groups": 1, "replicasPerGroup": 0}})
    release.install()
    send_to_new_topic(release, "orders")
    # The broker rewrites its offsets until it ends, so a script that runs before it backdates the files.
    backdate = "touch -d @$(($(date +%s) - 432000)) /data/store/commitlog/0* /data/store/config/* /data/store/checkpoint"
    mount = {"name": "data", "mountPath": "/data"}
    image = f"{release.bed.mirror}/apache/rocketmq:{release.version}"
    with stopped(release):
        container = {"name": "backdate", "image": image, "command": ["sh", "-c", backdate], "volumeMounts": [mount]}
        release.change({"brokers": {"pod": {"initContainers": [container]}}})
    trial.equal(shell(release, MASTER, "find /data/store/commitlog -type f -mmin +60").strip(), "", "commit log files that look old")
    trial.equal(count_messages(release, "orders"), 1, "messages after the start")


def controllers(trial: Trial, namespace: str) -> None:
    """The elected master is closed before the stop. After the start, a master accepts messages in a new epoch, and its replica follows."""
    release = Release(trial, namespace, "5.4.0", values=merged(ELECTED, {"brokers": {"groups": 1}}))
    release.install()
    release.helm_test()
    with stopped(release):
        trial.check("stop_writes" in release.journal().get("actions.history", ""), "the master was not closed")
    check_new_epoch(release)
