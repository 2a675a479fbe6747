"""A Job stops no server that would lose data or could not return, and a start notices what a stop has lost."""

from __future__ import annotations

import json
import re
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from .authority import Authority
from .bed import output
from .chart_release import ChartRelease
from .habits import own_secret
from .kubernetes import lives
from .lanes import in_lanes
from .member_operations import act, attempt, refuse
from .rabbitmq_release import RabbitMQ
from .redis_release import SENTINEL, RedisRelease
from .release import Release
from .rocketmq_lost_master import MASTER, send_to_new_topic, shell
from .trial import Failed, Trial, scenario, until

REDIS = "Redis 7.0"
LOSS = "a stop would lose data"
FILL = 'seq "$2" | sed "s/.*/set $1:& value/" | sh /scripts/cli.sh | grep -c OK'


@scenario("safe-stops-redis", alone=True)
def redis(trial: Trial) -> None:
    """Unsaved writes, obstacles to the start, and a volume that is emptied during a stop."""
    in_lanes(trial, "accept-safe", (unsaved, encrypted, obstacles, counts))


@scenario("safe-stops-brokers", alone=True)
def brokers(trial: Trial) -> None:
    """A broker whose data file was deleted keeps running, and a start that finds less than its stop fails."""
    in_lanes(trial, "accept-safe", (rocketmq, rabbitmq))


@scenario("refused-successor")
def refused_successor(trial: Trial) -> None:
    """A rolling restart yields while it waits for a slow pod, and continues when the newer upgrade is refused."""
    in_lanes(trial, "accept-refused", (successor,))


def findings(release: ChartRelease) -> dict[str, dict[str, Any]]:
    """The findings of `doctor`, by ID."""
    return {it["id"]: it for it in json.loads(attempt(release, "doctor", "--output", "json").stdout)["findings"]}


def fail(release: ChartRelease, change: dict[str, Any], phrase: str) -> None:
    """Expects an upgrade to fail after its apply."""
    result = release.apply("upgrade", change)
    said = result.stderr
    release.trial.check(result.returncode != 0 and phrase in said, f"{change} did not fail with `{phrase}`: {said[-2000:]}")


def expect_refusal(release: ChartRelease, change: dict[str, Any], phrase: str) -> None:
    """Expects an upgrade to be refused before its apply."""
    release.trial.check(phrase in release.refused("upgrade", change), f"the refusal of {change} lacks `{phrase}`")


def start_with_loss(release: ChartRelease, section: str, image: str, mount: str, damage: str, phrase: str) -> None:
    """Stops a release, and starts it with an init container that damages its volume. Then follows the advice of `doctor`."""
    trial = release.trial
    release.succeed("upgrade", {"stopped": True})
    script = f"[ -e {mount}/.damaged ] || {{ {damage}; touch {mount}/.damaged; }}"
    container = {"name": "damage", "image": image, "command": ["sh", "-c", script], "volumeMounts": [{"name": "data", "mountPath": mount}]}
    fail(release, {"stopped": False, section: {"pod": {"initContainers": [container]}}}, phrase)
    release.succeed("upgrade")
    finding = findings(release).get("lost-in-stop")
    trial.check(finding and phrase in str(finding["evidence"]), f"doctor does not keep reporting the loss: {finding}")
    words = findings(release)["lost-in-stop"]["command"].split()
    act(release, words[1], *words[3 : words.index("-n")])
    trial.check("lost-in-stop" not in findings(release), "doctor still reports the accepted loss")


def with_full_volume(trial: Trial, namespace: str) -> tuple[RedisRelease, str]:
    """A standalone server with 1,000 unsaved keys, and its pod. No save has failed yet, so a Job has to try one."""
    values = {"persistence": {"mode": "Snapshots", "storage": {"size": "100Mi"}}, "memory": {"percent": 10}}
    release = RedisRelease(trial, namespace, REDIS, values=values)
    release.install()
    pod = release.pod_names()[0]
    trial.equal(release.run(pod, FILL, "new", 1000).strip(), "1000", "acknowledged writes")
    release.run(pod, "for size in 1048576 4096 512; do dd if=/dev/zero of=/data/ballast-$size bs=$size; done 2>/dev/null; sync")
    return release, pod


def unsaved(trial: Trial, namespace: str) -> None:
    """Neither an upgrade, a stop nor `restart` ends a server that cannot save."""
    release, pod = with_full_volume(trial, namespace)
    before = lives(release.pods())
    fail(release, {"server": {"pod": {"annotations": {"round": "1"}}}}, LOSS)
    trial.equal(lives(release.pods()), before, "pods after the refusal")
    trial.check("Do not restart it" in findings(release)["persistence-failing"]["advice"], "doctor does not agree with the Job")
    release.succeed("upgrade", {"persistence": {"storage": {"size": "200Mi"}}})
    trial.check(lives(release.pods()) != before, "the larger volume has not let the pod restart")
    trial.equal(release.cli(pod, "DBSIZE").strip(), "1000", "keys after the restart")
    trial.equal(release.run(pod, FILL, "newer", 10).strip(), "10", "acknowledged writes")
    release.run(pod, "for size in 1048576 4096 512; do dd if=/dev/zero of=/data/more-$size bs=$size; done 2>/dev/null; sync")
    expect_refusal(release, {"stopped": True}, LOSS)
    refuse(release, LOSS, "restart")
    trial.bed.api.create("secrets", namespace, {"metadata": {"name": "other"}, "stringData": {"password": "correct-horse"}})
    values, before = release.values, lives(release.pods())
    fail(release, {"authentication": {"source": "Secret", "secretName": "other"}}, "a stop could lose data")
    trial.equal(lives(release.pods()), before, "pods after a change of the password")
    release.values = values
    release.run(pod, "rm /data/more-*")
    release.succeed("upgrade")
    trial.equal(release.cli(pod, "DBSIZE").strip(), "1010", "keys after the cure")


def encrypted(trial: Trial, namespace: str) -> None:
    """Turning on TLS does not either, with a Secret that the same upgrade creates, or without hooks."""
    release, pod = with_full_volume(trial, namespace)
    with TemporaryDirectory() as directory:
        names = (release.host(release.full_name), f"*.{release.host(f'{release.full_name}-server')}")
        change = {"tls": {"secretName": "own"}, **own_secret(**Authority(Path(directory, "ca"), names).secret())}
    release.succeed("upgrade", change, chart=[*release.chart, "--no-hooks"])
    refuse(release, LOSS, "reconcile")
    trial.equal(release.helm("rollback", "1", "--no-hooks").returncode, 0, "the rollback's exit code")
    expect_refusal(release, change, LOSS)
    release.run(pod, "rm /data/ballast-*")
    before = lives(release.pods())
    release.succeed("upgrade", change)
    trial.check(lives(release.pods()) != before, "the pod has not restarted for TLS")
    trial.equal(release.cli(pod, "DBSIZE").strip(), "1000", "keys with TLS")


def obstacles(trial: Trial, namespace: str) -> None:
    """The stop's own change is refused. A LimitRange only causes a warning, and the start may lower the memory limit for it."""
    values = {"server": {"resources": {"limits": {"memory": "1Gi"}}}, "hook": {"outputLogs": "Auto"}}
    release = RedisRelease(trial, namespace, REDIS, values=values)
    release.install()
    expect_refusal(release, {"stopped": True, "tls": {"secretName": "absent"}}, "tls.secretName")
    expect_refusal(release, {"stopped": True, "server": {"pod": {"nodeSelector": {"pool": "absent"}}}}, "cannot be scheduled")
    volumes = [{"name": "extra", "secret": {"secretName": "absent"}}]
    expect_refusal(release, {"stopped": True, "server": {"pod": {"volumes": volumes}}}, "cannot be started")
    limits = {"limits": [{"type": "Container", "max": {"memory": "900Mi"}}]}
    trial.bed.api.create("limitranges", namespace, {"metadata": {"name": "small"}, "spec": limits})
    result = release.apply("upgrade", {"stopped": True})
    said = result.stdout + result.stderr
    trial.check(result.returncode == 0 and "cannot start again yet" in said, f"Helm does not warn of the LimitRange: {said[-2000:]}")
    release.succeed("upgrade", {"stopped": False, "server": {"resources": {"limits": {"memory": "800Mi"}}}})
    release.await_ready()


@contextmanager
def deleting(release: RedisRelease, pod: str) -> Iterator[None]:
    """Deletes 50 keys at a time whenever the server runs."""
    has_ended = threading.Event()

    def delete() -> None:
        while not has_ended.wait(0.3):
            try:
                release.run(pod, "sh /scripts/cli.sh --scan --pattern 'job:*' | head -n 50 | xargs -r sh /scripts/cli.sh del")
            except Failed:
                continue

    thread = threading.Thread(target=delete)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()


def counts(trial: Trial, namespace: str) -> None:
    """Keys that expire or that a client deletes cause no alarm, and an emptied volume does."""
    release = RedisRelease(trial, namespace, REDIS)
    release.install()
    pod = release.pod_names()[0]
    release.run(pod, FILL, "job", 20_000)
    release.run(pod, FILL, "kept", 1000)
    release.cli(pod, "SET", "brief", "value", "EX", 15)
    with deleting(release, pod):
        release.succeed("upgrade", {"stopped": True})
        release.succeed("upgrade", {"stopped": False})
    act(release, "restart")
    image = release.pods()[0]["spec"]["containers"][0]["image"]
    start_with_loss(release, "server", image, "/data", "rm -rf /data/*", "0 keys without a TTL")


def successor(trial: Trial, namespace: str) -> None:
    """Helm is killed, so that a second upgrade can begin while the first Job runs."""
    release = RedisRelease(trial, namespace, REDIS, chart_name=SENTINEL, values={"servers": {"replicas": 1}})
    release.install()
    before, begun = lives(release.pods("server")), datetime.now(UTC)
    container = {"name": "slow", "image": release.pods("server")[0]["spec"]["containers"][0]["image"], "command": ["sleep", "45"]}
    first = release.begin("upgrade", {"server": {"pod": {"initContainers": [container]}}})
    until("the first pod is replaced", lambda: lives(release.pods("server")) != before, 180, every=1)
    first.kill()
    output([*release.bed.kubectl, "delete", "secret", "-n", namespace, "-l", "status=pending-upgrade"])
    fail(release, {"tls": {"secretName": "absent"}}, "Refused")
    job = f"{release.full_name}-after"
    until("the first Job succeeds", lambda: (trial.bed.api.get("jobs", namespace, job) or {})["status"].get("succeeded"), 400, every=2)
    trial.check("so this one continues" in release.hook_logs(begun), "the first Job has not yielded")
    trial.equal([name for name, life in lives(release.pods("server")).items() if life == before[name]], [], "pods that have not restarted")


def rocketmq(trial: Trial, namespace: str) -> None:
    """A broker without replicas loses a topic in a stop, and later its commit log while it runs."""
    release = Release(trial, namespace, "5.4.0", values={"brokers": {"groups": 1, "replicasPerGroup": 0}})
    release.install()
    send_to_new_topic(release, "orders")
    image = release.pods("broker")[0]["spec"]["containers"][0]["image"]
    send_to_new_topic(release, "bills")
    start_with_loss(release, "brokers", image, "/data", "rm -f /data/store/config/topics.json*", "0 topics")
    shell(release, MASTER, "rm /data/store/commitlog/00000000000000000000")
    trial.check("Do not restart it" in findings(release)["files-deleted"]["advice"], "doctor does not agree with the Job")
    expect_refusal(release, {"stopped": True}, LOSS)
    refuse(release, LOSS, "restart", MASTER)


def rabbitmq(trial: Trial, namespace: str) -> None:
    """A single node loses its volume's content in a stop, and later its write-ahead log while it runs."""
    release = RabbitMQ(trial, namespace, values={"replicas": 1})
    release.install()
    release.api("queues/%2F/orders", "PUT", {"durable": True})
    release.api("queues/%2F/brief", "PUT", {"durable": True, "arguments": {"x-expires": 40_000}})
    container = next(it for it in release.pods()[0]["spec"]["containers"] if it["name"] == "rabbitmq")
    mount = next(it["mountPath"] for it in container["volumeMounts"] if it["name"] == "data")
    start_with_loss(release, "server", container["image"], mount, f"rm -rf {mount}/* {mount}/.[a-z]*", "0 durable queues")
    release.run(0, "sh", "-c", f"find {mount} -name '*.wal' -delete")
    said = release.refused("upgrade", {"stopped": True})
    trial.check(re.search(rf"{LOSS}.*\.wal", said), "the refusal does not name the file")
    refuse(release, LOSS, "restart")
