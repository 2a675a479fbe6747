"""Settings that someone has changed by hand to keep data outlast upgrades, until their values change."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass

from .chart_release import ChartRelease
from .kubernetes import lives
from .on_call_engineer import Engineer
from .rabbitmq_release import RabbitMQ
from .redis_release import RedisRelease
from .release import Release
from .rocketmq_recovery import SINGLE
from .rocketmq_restarts import setting
from .trial import Trial, scenario, until
from .upgrade_command_user import REFUSED, UpgradeCommand
from .workstation import workstation

COUNT = 700


@dataclass
class ChangeByHand:
    """A release whose data needs a change by hand, and which has a second, harmless one."""

    name: str  # of the setting that protects data
    harmless: str
    is_intact: Callable[[], bool]
    new_value: str  # a flag that changes the setting's value, and so gives up the data
    restart: str = ""  # a flag that restarts the servers, if that resets the setting


def redis(release: RedisRelease) -> ChangeByHand:
    """A cache that holds more than its configured `maxmemory`."""
    [pod] = release.pod_names()
    for name, value in (("maxmemory", "120mb"), ("hz", "33")):
        release.cli(pod, "CONFIG", "SET", name, value)
    release.cli(pod, "EVAL", f"for n = 1, {COUNT} do redis.call('set', 'key:' .. n, string.rep('x', 100000)) end", 0)

    def is_intact() -> bool:
        return int(release.cli(pod, "DBSIZE")) == COUNT

    return ChangeByHand("maxmemory", "hz", is_intact, "--set memory.percent=11", "--set server.pod.annotations.again=once")


def rabbitmq(release: RabbitMQ) -> ChangeByHand:
    """A queue that is longer than its declared policy allows."""
    release.api("policies/shop/cap", "PUT", {"pattern": "^orders$", "apply-to": "all", "definition": {"max-length": 100}})
    release.api("vhosts/shop", "PUT", {"description": "by hand", "default_queue_type": "quorum"})
    message = {"properties": {"delivery_mode": 2}, "routing_key": "orders", "payload": "a", "payload_encoding": "string"}
    for _ in range(20):
        release.api("exchanges/shop/amq.default/publish", "POST", message)

    def is_intact() -> bool:
        return "20" in release.run(0, "rabbitmqctl", "list_queues", "--quiet", "--vhost", "shop", "messages").split()

    return ChangeByHand("cap", "description", is_intact, "--set-json 'topology.policies=" + policies(6) + "'")


def policies(length: int) -> str:
    """The declared policy, as JSON."""
    return f'[{{"name": "cap", "vhost": "shop", "pattern": "^orders$", "definition": {{"max-length": {length}}}}}]'


def rocketmq(release: Release) -> ChangeByHand:
    """A broker that keeps its messages for longer than the values say."""
    body = "fileReservedTime=240\nmaxTransferCountOnMessageInDisk=9"
    release.trial.equal(release.tell("broker-0-master-0", 10911, 25, {}, body), 0, "the response to the new settings")

    def is_intact() -> bool:
        return setting(release, "broker-0-master", "fileReservedTime") == "240"

    shorter, restart = "--set brokers.configuration.fileReservedTime=96", "--set brokers.pod.annotations.again=once"
    return ChangeByHand("fileReservedTime", "maxTransferCountOnMessageInDisk", is_intact, shorter, restart)


@scenario("live-settings", {name: name for name in ("redis", "redis-5", "rabbitmq", "rocketmq")}, needs_power=True, product="redis")
def live_settings(trial: Trial, family: str) -> None:
    """Helm, `reconcile` and `midships upgrade` leave a change by hand that keeps data. The preview names each setting that is reset."""
    with trial.bed.namespace("accept-live-settings") as namespace:
        if family.startswith("redis"):
            version = "Redis 5.0.6" if family == "redis-5" else "Redis 7.2"
            cache = RedisRelease(trial, namespace, version, values={"memory": {"percent": 10, "policy": "allkeys-lru"}})
            cache.install()
            check(cache, redis(cache))
        elif family == "rabbitmq":
            topology = {"vhosts": [{"name": "shop"}], "queues": [{"name": "orders", "vhost": "shop"}], "policies": json.loads(policies(5))}
            queues = RabbitMQ(trial, namespace, values={"replicas": 1, "topology": topology})
            queues.install()
            check(queues, rabbitmq(queues))
        else:
            brokers = Release(trial, namespace, "5.4.0", values={"brokers": SINGLE, "nameServers": {"count": 1}})
            brokers.install()
            check(brokers, rocketmq(brokers))


def check(release: ChartRelease, change: ChangeByHand) -> None:
    """Upgrades in each way, and then changes the value."""
    trial = release.trial
    until("the release has its data", change.is_intact, 30)
    with workstation(trial.bed) as laptop:
        engineer = Engineer(release, laptop, has_tls=False)
        command = UpgradeCommand(engineer, engineer.flags)

        def previewed() -> dict[str, list[bool]]:
            found = command.preview("")["liveSettings"]
            return {name: [it["isKept"] for it in found if name in it["text"]] for name in (change.name, change.harmless)}

        trial.equal(previewed(), {change.name: [True], change.harmless: [False]}, "which live settings are kept")
        command.run("--set commonLabels.team=shop --fail-on-data-loss", 0, "Live setting kept", "Live setting reset")
        trial.equal(previewed(), {change.name: [True], change.harmless: []}, "the live settings after the upgrade")
        release.succeed("upgrade")
        trial.check("is left as it is" in engineer.cli("reconcile"), "`reconcile` does not report the setting")
        [finding] = [it for it in engineer.diagnose()["findings"] if it["id"] == "server-drift"]
        trial.check(not finding["isFix"] and "reconcile" not in finding["command"], f"doctor advises: {finding}")
        if change.restart:
            command.run(change.restart, REFUSED, "REFUSED: ", "would undo that")
            said = laptop.run(f"midships restart {release.name} {engineer.flags}")
            trial.check(said.returncode != 0 and "would undo that" in said.stdout + said.stderr, f"`restart` is not refused: {said}")
            trial.equal(command.preview("")["pods"]["restart"], [], "the pods that restart after the refusal")
            engineer.cli("reconcile")
            command.run(f"{change.restart} --skip-plan", REFUSED, "the upgrade has failed", "would undo that")
            check_job_alone(engineer)
        command.run(f"{change.new_value} --fail-on-data-loss", REFUSED, "DATA LOSS", "Live setting reset")
        trial.check(change.is_intact(), "the change by hand was undone")
        command.run(change.new_value)
        trial.equal(previewed(), {change.name: [], change.harmless: []}, "the live settings after the new value")


def check_job_alone(engineer: Engineer) -> None:
    """A post-upgrade Job restarts no pod that became outdated without a pre-upgrade Job, as by the console's restart."""
    release = engineer.release
    before, api = lives(release.pods()), release.bed.api
    engineer.kubectl("rollout", "restart", "statefulset", "--selector", "midships/component in (server,broker)")
    engineer.kubectl("create", "job", "alone", f"--from=cronjob/{release.full_name}-after")
    until("the Job has failed", lambda: api.get("jobs", release.namespace, "alone")["status"].get("failed"), 120)
    release.trial.check("would undo that" in engineer.kubectl("logs", "job/alone"), "the Job has failed for another reason")
    release.trial.equal(lives(release.pods()), before, "pods and their restarts")
