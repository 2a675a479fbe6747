"""Ordinary habits never lock Helm out, and a rollback says what it cannot undo."""

from __future__ import annotations

import tempfile
import time
from pathlib import Path

from .chart_release import ChartRelease, Helm
from .kubernetes import lives
from .on_call_engineer import Engineer
from .post_render import through, write
from .rabbitmq_release import RabbitMQ
from .redis_release import SENTINEL, STANDALONE, RedisRelease
from .release import OpenRelease
from .rocketmq_recovery import SINGLE
from .trial import Trial, scenario
from .workstation import workstation

REDIS = "Redis 7.0"


def own_secret(**keys: str) -> dict:
    """Values with which the release itself writes the Secret `own`, as a parent chart would."""
    return {"extraManifests": [{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "own"}, "stringData": keys}]}


def expect_refusal(release: ChartRelease, change: dict, phrase: str) -> None:
    """An upgrade fails with a phrase in its log, and restarts nothing."""
    said = release.refused("upgrade", change)
    release.trial.check(phrase in said, f"the refusal lacks `{phrase}`: {said[-1500:]}")


def roll_back(release: ChartRelease, revision: int, refusal: str = "") -> None:
    """A rollback succeeds, or is refused with a phrase."""
    result = Helm.rollback(release, revision).finish()
    release.trial.check(bool(result.returncode) == bool(refusal) and refusal in result.stderr, f"the rollback: {result.stderr[-1500:]}")
    if refusal:
        release.unlock()


def check_warned(release: ChartRelease, phrase: str) -> None:
    """An Event names what stays."""
    messages = [event.get("message", "") for event in release.bed.api.list("events", release.namespace)]
    release.trial.check(any("stay on the servers" in text and phrase in text for text in messages), f"no Event names `{phrase}`")


@scenario("habits-redis", {"": STANDALONE, "sentinel": SENTINEL}, product="redis")
def redis(trial: Trial, chart: str) -> None:
    """After the release has written a wrong password into its Secret, an upgrade or a rollback corrects it."""
    with trial.bed.namespace("accept-habits-redis") as namespace:
        values = {"authentication": {"source": "Secret", "secretName": "own"}, **own_secret(password="first")}
        release = RedisRelease(trial, namespace, REDIS, chart_name=chart, values=values)
        release.install()
        before = lives(release.pods())
        expect_refusal(release, own_secret(password="second"), "`previous-`")
        roll_back(release, 1)
        expect_refusal(release, own_secret(password="two\nlines"), "more than one line")
        release.succeed("upgrade")
        expect_refusal(release, own_secret(password="second"), "`previous-`")
        release.succeed("upgrade", own_secret(**{"password": "second", "previous-password": "first"}))
        trial.equal(release.cli(release.pod_names()[0], "AUTH", "second").strip(), "OK", "login with the new password")
        trial.equal(lives(release.pods()), before, "UID and restarts of each pod")


@scenario("habits-rabbitmq", product="rabbitmq")
def rabbitmq(trial: Trial) -> None:
    """A wrong password or cookie can be corrected, and a rollback does not leave a default queue type that rejects clients."""
    with trial.bed.namespace("accept-habits-rabbitmq") as namespace:
        source = {"source": "Secret", "secretName": "own"}
        secrets = {"authentication": source, "cookie": {**source, "secretKey": "cookie"}, **own_secret(password="first", cookie="one")}
        release = RabbitMQ(trial, namespace, values={"replicas": 1, **secrets})
        release.install()
        expect_refusal(release, own_secret(password="first", cookie="two"), "cookie.allowRotation")
        roll_back(release, 1)
        expect_refusal(release, own_secret(password="second\n", cookie="one"), "newline")
        release.succeed("upgrade", own_secret(password="second", cookie="one"))

        def declares() -> bool:
            return release.request("queues/%2F/jobs", "PUT", {"durable": True})[0] in (201, 204)

        good = release.last_deployed()
        trial.check(declares(), "the classic queue cannot be declared")
        for kind in ("quorum", "classic"):
            vhosts = [{"name": "/", "defaultQueueType": kind}]
            release.succeed("upgrade", {"topology": {"vhosts": vhosts, "allowDefaultQueueTypeChange": kind == "quorum"}})
            roll_back(release, good, "defaultQueueType: classic" if kind == "quorum" else "")
        trial.check(declares(), "the classic queue is rejected after the rollback")
        check_warned(release, "virtual host /")


@scenario("habits-rocketmq", product="rocketmq")
def rocketmq(trial: Trial) -> None:
    """A wrong secret key can be corrected, and a rollback does not leave a consumer group paused."""
    with trial.bed.namespace("accept-habits-rocketmq") as namespace:
        values = {
            "brokers": SINGLE,
            "accessControl": {"secretName": "own", "enforced": True},
            "consumerGroups": [{"name": "billing"}],
            **own_secret(accessKey="administrator", secretKey="first-key"),
        }
        release = OpenRelease(trial, namespace, "5.4.0", values=values)
        release.install()
        expect_refusal(release, own_secret(accessKey="administrator", secretKey="second-key"), "put the old ones back")
        release.succeed("upgrade")
        for is_paused in (True, False):
            release.succeed("upgrade", {"consumerGroups": [{"name": "billing", "paused": is_paused}], "topics": [{"name": "orders"}]})
            roll_back(release, 1, "paused: false" if is_paused else "")
        check_warned(release, "topic orders")


@scenario("habits-post-renderer", product="redis")
def post_renderer(trial: Trial) -> None:
    """With images that only a post-renderer's mirror has, upgrades pass, and a wrong or omitted policy stops no server."""
    with trial.bed.namespace("accept-habits-post-renderer") as namespace, tempfile.TemporaryDirectory() as directory:
        origin = f"{trial.bed.mirror}/origin"
        release = RedisRelease(trial, namespace, REDIS, values={"imageRegistry": origin})
        mirror = {"images": {"mirrors": [{"from": f"{origin}/library", "to": f"{trial.bed.mirror}/library"}]}}

        def options(policy: dict) -> dict:
            return {"major": 3, "chart": [*release.chart, *through(3, write(Path(directory) / "policy.yaml", policy))]}

        release.install(**options(mirror))
        placement = [{"match": {"kinds": ["StatefulSet"]}, "nodeSelector": {"example.org/disk": "none"}}]
        for step, (policy, reason) in enumerate((({}, "cannot be started"), ({**mirror, "placement": placement}, "cannot be scheduled"))):
            before = lives(release.pods())
            result = release.apply("upgrade", **options(policy))
            trial.check(result.returncode != 0 and reason in result.stderr, f"the upgrade with {policy}: {result.stderr[-1500:]}")
            trial.equal(lives(release.pods()), before, "UID and restarts of each pod after the refusal")
            if policy:
                # Helm 3 would keep a field that only a failed revision has added.
                trial.equal(Helm.rollback(release, major=3).finish().returncode, 0, "exit code of the rollback")
            release.succeed("upgrade", {"server": {"pod": {"labels": {"step": f"s{step}"}}}}, **options(mirror))
            trial.equal(release.pods()[0]["metadata"]["labels"]["step"], f"s{step}", "label of the new pod")


@scenario("habits-hand-edit", product="redis")
def hand_edit(trial: Trial) -> None:
    """After an edit by hand has failed an upgrade of Helm 4, each command of `doctor` works without a needless wait."""
    with trial.bed.namespace("accept-habits-hand-edit") as namespace, workstation(trial.bed) as laptop:
        release = RedisRelease(trial, namespace, REDIS)
        engineer = Engineer(release, laptop, has_tls=False)
        release.install()
        for finding, limit in (("helm-failed", "320Mi"), ("object-changed", "340Mi")):
            engineer.kubectl("set", "resources", f"statefulset/{release.full_name}-server", "--containers=server", "--limits=memory=300Mi")
            result = release.apply("upgrade", {"server": {"resources": {"limits": {"memory": limit}}}})
            trial.check("conflict" in result.stderr, f"the upgrade met no conflict: {result.stderr[-1500:]}")
            command = next(it["command"] for it in engineer.diagnose()["findings"] if it["id"] == finding)
            begun = time.monotonic()
            engineer.paste(command)
            trial.check(time.monotonic() - begun < 150, f"`{command}` waited for an upgrade that had ended")
            engineer.await_findings(None)
