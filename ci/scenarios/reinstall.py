"""Reinstalls on kept volumes with a version that must not touch them."""

from __future__ import annotations

from typing import Any

from .bed import command_result, merged, values_file
from .chart_release import ChartRelease
from .metadata_backup import stop_servers
from .rabbitmq_release import RabbitMQ, declared
from .redis_release import RedisRelease
from .release import OpenRelease
from .rocketmq_client import ONE_BROKER, PUT_GROUP, Server
from .trial import Trial, scenario, until


def reinstall(release: ChartRelease, wrong: dict[str, Any], component: str, writer: str) -> None:
    """Reinstalls with wrong values and without hooks, waits for the pod to name the right version, then corrects the values."""
    trial = release.trial
    pod = release.pods(component)[0]["metadata"]["name"]
    trial.equal(release.helm("uninstall").returncode, 0, "exit code of helm uninstall")
    until("the servers are gone", lambda: not release.pods(), 180)
    with values_file(merged(release.values, wrong)) as values:
        result = release.helm("install", *release.chart, "--no-hooks", "--values", values)
    trial.check(result.returncode == 0, f"helm install failed: {result.stderr}")
    logs: list[object] = [*trial.bed.kubectl, "logs", "-n", release.namespace, pod, "--all-containers"]
    until(f"{pod} refuses to start", lambda: f"written by {writer}" in command_result(logs).stdout, 120, every=2)
    release.succeed("upgrade")
    release.await_ready()


def rabbitmq(trial: Trial, namespace: str) -> None:
    """4.3 on the data of 3.13."""
    values = declared(["orders"])
    values["topology"]["queues"].append({"name": "mails", "type": "classic"})
    release = RabbitMQ(trial, namespace, "3.13", "queue", {**values, "replicas": 1})
    release.install()
    load = release.load(["orders", "mails"])
    load.stop()
    reinstall(release, {"version": "4.3"}, "server", "3.13")
    load.verify()
    stop_servers(release)


def redis(trial: Trial, namespace: str) -> None:
    """7.0 on the data of 8.8."""
    release = RedisRelease(trial, namespace, "Redis 8.8", "cache")
    release.install()
    [pod] = release.pod_names()
    release.cli(pod, "set", "order", "paid")
    reinstall(release, {"version": "Redis 7.0"}, "server", "redis 8.8")
    trial.equal(release.cli(pod, "get", "order").strip(), "paid", "the key")


def rocketmq(trial: Trial, namespace: str) -> None:
    """4.5 on the data of 5.4."""
    release = OpenRelease(trial, namespace, "5.4.0", "topics", {"brokers": ONE_BROKER, "topics": [{"name": "orders", "queues": 1}]})
    release.install()

    def broker() -> Server:
        return Server(f"{release.pods('broker')[0]['status']['podIP']}:10911")

    broker().call(PUT_GROUP, '{"groupName": "billing"}')
    broker().send("orders", 0, "paid")
    reinstall(release, {"brokers": {"image": {"tag": "4.5.0"}}}, "broker", "5.4.0")
    trial.check("paid" in broker().read("orders", 0, "billing"), "the message is gone")


@scenario("reinstall-other-version", product="rocketmq")
def other_version(trial: Trial) -> None:
    """Even without hooks, no server starts on data that its version cannot use. The right version then serves all of it."""
    trial.bed.images("rabbitmq:4.3", "redis:7.0", "rocketmq:4.5.0")
    with trial.bed.namespace("accept-reinstall") as namespace:
        for family in (redis, rabbitmq, rocketmq):
            family(trial, namespace)
