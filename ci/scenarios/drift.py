"""Breaks a release at random. `doctor` must name each change, and its command must restore service."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Iterator
from contextlib import contextmanager
from random import Random
from typing import Any

from .application import render
from .bed import command_result, commit_seed, output
from .chart_release import ChartRelease
from .drift_changes import Change, object_change, server_changes
from .kubernetes import ready
from .load import SECURE
from .on_call_engineer import Engineer
from .redis_release import CLUSTER, SENTINEL, STANDALONE
from .shop import Shop, release_of
from .trial import Failed, Trial, scenario, until
from .workstation import workstation

DRAWS = int(os.environ.get("MIDSHIPS_DRAWS", "15"))
# Services, NetworkPolicies and RabbitMQ's statistics follow a change within this time.
SETTLE_SECONDS = 6
# The application connects only for a moment.
HARMLESS = {"consumers-missing", "single-node"}
ARGO_CD = ["--field-manager", "argocd-controller"]


class Drill:
    """A release, its application and its on-call engineer."""

    def __init__(self, engineer: Engineer, manifests: str) -> None:
        self.engineer, self.release, self.trial = engineer, engineer.release, engineer.trial
        self.shop, self.manifests = Shop(self.release), objects(self.release, manifests)
        # NetworkPolicies apply only to pods.
        self.release.bed.images("busybox:1")
        image = f"{self.release.bed.mirror}/busybox:1"
        container = {"name": "shop", "image": image, "command": ["sleep", "86400"], "securityContext": SECURE}
        context = {"runAsNonRoot": True, "runAsUser": 1000, "seccompProfile": {"type": "RuntimeDefault"}}
        spec = {"containers": [container], "securityContext": context, "terminationGracePeriodSeconds": 0}
        self.release.bed.api.create("pods", self.release.namespace, {"metadata": {"name": "shop"}, "spec": spec})
        until("the application's pod runs", lambda: ready(self.release.bed.api.get("pods", self.release.namespace, "shop") or {}), 120, 1)

    def failure(self) -> str:
        """Why the application fails, or an empty text."""
        if failure := self.shop.failure():
            return failure
        script = " && ".join(f"nc -w 3 {address.replace(':', ' ')} -e true" for address in self.shop.addresses)
        result = command_result([*self.release.bed.kubectl, "-n", self.release.namespace, "exec", "shop", "--", "sh", "-c", script])
        return result.stderr.strip().splitlines()[0] if result.returncode else ""

    def findings(self) -> list[dict[str, Any]]:
        """The warnings and critical findings that this application does not cause by itself."""
        return [finding for finding in self.engineer.diagnose()["findings"] if finding["id"] not in HARMLESS]

    def await_service(self, after: str) -> None:
        """Waits until the application works and `doctor` has no finding."""
        state: list[object] = []

        def is_whole() -> bool:
            state[:] = [self.failure() or self.findings()]
            return not state[0]

        try:
            until("service", is_whole, 150, 2)
        except Failed as timeout:
            raise Failed(f"no service after {after}: {state}") from timeout

    def draw(self, change: Change) -> bool:
        """Makes a change and undoes it as `doctor` says. Returns whether the application failed."""
        change.make()
        time.sleep(SETTLE_SECONDS)
        failure, findings = self.failure(), self.findings()
        self.trial.note(f"{change.description}: client: {failure or 'works'}; doctor: {[finding['id'] for finding in findings]}")
        if change.heals and not findings and not self.failure():
            return False
        evidence = " ".join(findings[0]["evidence"]) if findings else ""
        self.trial.check(any(word in evidence for word in change.words), f"`{change.description}` is not named first: {findings}")
        if failure:
            [listed] = json.loads(self.engineer.cli("releases", "--check --output json"))["releases"]
            is_reported = listed["health"] != "Serving" or self.is_partial(findings)
            self.trial.check(is_reported, f"Serving after `{change.description}`: {findings}")
        self.fix(findings[0])
        # RabbitMQ reports a dropped message for a minute, which this outlasts.
        self.await_service(f"`{change.description}` and `{findings[0]['command']}`")
        return bool(failure)

    def is_partial(self, findings: list[dict[str, Any]]) -> bool:
        """Whether the fault is one that an operator may intend: a paused group, or a policy that limits a queue."""
        return findings[0]["id"] == "group-paused" or findings[0]["evidence"][0].startswith("policy ")

    def fix(self, finding: dict[str, Any]) -> None:
        """Pastes a finding's command."""
        self.trial.check(finding["isFix"], f"the command is not a fix: {finding}")
        self.engineer.paste(finding["command"])

    def run(self) -> None:
        """Checks the healthy release, and makes the draws."""
        seed = commit_seed()
        random, servers, failures = Random(f"{seed} {self.release.chart_name}"), list[Change](), 0
        self.trial.note(f"MIDSHIPS_SEED={seed}")
        self.engineer.is_healthy()
        self.await_service("the install")
        probed = self.engineer.laptop.run(f"kubectl midships doctor {self.release.name} --probe {self.engineer.flags}")
        self.trial.check("probe: " in probed.stderr and "probe-failed" not in probed.stdout, f"--probe: {probed.stdout}{probed.stderr}")
        for _ in range(DRAWS):
            if not servers:
                servers = server_changes(self.release)
                random.shuffle(servers)
            failures += self.draw(servers.pop() if random.random() < 0.5 else object_change(self.release, self.manifests, random))
        self.trial.figure(self.release.chart_name, f"{DRAWS} draws, in {failures} of which the client failed")


class SyncedDrill(Drill):
    """The same without Helm. The test bed has no `argocd` program, so a sync is the client-side apply that Argo CD makes."""

    def sync(self) -> None:
        """Applies the manifests, and runs the post-upgrade Job."""
        apply(self.release, self.manifests)
        self.engineer.cli("reconcile")

    def fix(self, finding: dict[str, Any]) -> None:
        """Pastes a finding's command, or syncs if that is what it asks for."""
        if "tool that deploys" in finding["advice"]:
            self.sync()
        else:
            super().fix(finding)


def objects(release: ChartRelease, manifests: str) -> list[dict[str, Any]]:
    """The objects in YAML documents, without hooks."""
    as_json = ["create", "--dry-run=client", "--validate=false", "-o", "jsonpath={@}{'\\n'}", "-f-"]
    text = output([*release.bed.kubectl, *as_json], input=manifests)
    return [item for item in map(json.loads, text.splitlines()) if "helm.sh/hook" not in item["metadata"].get("annotations", {})]


def apply(release: ChartRelease, manifests: list[dict[str, Any]]) -> None:
    """Applies objects as Argo CD does by default."""
    output([*release.bed.kubectl, "apply", *ARGO_CD, "-f-"], input=json.dumps({"apiVersion": "v1", "kind": "List", "items": manifests}))


@contextmanager
def on_call(trial: Trial, chart: str, values: dict[str, Any]) -> Iterator[Engineer]:
    """The engineer of a release that is not installed yet."""
    with trial.bed.namespace(f"accept-{trial.scenario}") as namespace, workstation(trial.bed) as laptop:
        yield Engineer(release_of(trial, namespace, chart, values), laptop, has_tls=False)


def with_helm(trial: Trial, chart: str, values: dict[str, Any], major: int = 4) -> None:
    """Installs a release with Helm, and makes the draws."""
    with on_call(trial, chart, values) as engineer:
        engineer.laptop.use_helm(major)
        engineer.release.install(major=major)
        Drill(engineer, output([*trial.bed.helm(major), "get", "manifest", engineer.release.name, "-n", engineer.release.namespace])).run()


@scenario("drift-redis-cluster", needs_power=True, product="redis")
def redis_cluster(trial: Trial) -> None:
    """Random changes to a Redis Cluster of six servers, under Helm 4."""
    with_helm(trial, CLUSTER, {})


@scenario("drift-redis-sentinel", needs_power=True, product="redis")
def redis_sentinel(trial: Trial) -> None:
    """Random changes to Redis with Sentinels, under Helm 3."""
    with_helm(trial, SENTINEL, {"servers": {"replicas": 1}}, major=3)


@scenario("drift-rabbitmq", needs_power=True, product="rabbitmq")
def rabbitmq(trial: Trial) -> None:
    """Random changes to RabbitMQ, under Helm 3."""
    with_helm(trial, "rabbitmq", {}, major=3)


@scenario("drift-rocketmq", needs_power=True, product="rocketmq")
def rocketmq(trial: Trial) -> None:
    """Random changes to RocketMQ, under Helm 4."""
    with_helm(trial, "rocketmq", {})


@scenario("drift-without-helm", needs_power=True, product="redis")
def without_helm(trial: Trial) -> None:
    """Random changes to a Redis server that has no Helm history, as under Argo CD."""
    with on_call(trial, STANDALONE, {"authentication": {"source": "Secret", "secretName": "password"}}) as engineer:
        engineer.create_secret("password", {"password": "shop-password"})
        trial.bed.images(engineer.release.image)
        drill = SyncedDrill(engineer, render(engineer.release).partition("---\n")[2])
        drill.sync()
        drill.run()
