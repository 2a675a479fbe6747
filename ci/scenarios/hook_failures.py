"""What the hook Jobs of every chart do when an install, upgrade or rollback fails, shown with standalone Redis."""

from __future__ import annotations

import json
import re

from .bed import output
from .chart_release import Helm
from .redis_release import RedisRelease
from .trial import Trial, scenario, until

SECRET = "own-password"


@scenario("hook-failures", product="redis")
def hook_failures(trial: Trial) -> None:
    """Helm alone recovers from a refused install, a waiting Job, a deleted journal and a refused rollback; each names its reason."""
    values = {"authentication": {"source": "Secret", "secretName": SECRET}, "hook": {"outputLogs": "Auto"}}
    with trial.bed.namespace("accept-hook-failures") as namespace:
        release = RedisRelease(trial, namespace, "Redis 6.2", values=values)
        trial.bed.images(release.image, "redis:7.0")
        check_refused_install(release)
        check_takeover(release)
        check_deleted_journal_and_warning(release)
        old = release.last_deployed()
        release.succeed("upgrade", {"version": "Redis 7.0"})
        for major in (4, 3):
            check_refused_rollback(release, old, major)


def set_password(release: RedisRelease, password: str) -> None:
    """Creates or replaces the password Secret."""
    release.bed.api.delete("secrets", release.namespace, SECRET)
    release.bed.api.create("secrets", release.namespace, {"metadata": {"name": SECRET}, "stringData": {"password": password}})


def has_event(release: RedisRelease, reason: str, text: str) -> bool:
    """Whether an Event with this reason contains the text."""
    return any(event["reason"] == reason and text in event["message"] for event in release.bed.api.list("events", release.namespace))


def status(release: RedisRelease) -> str:
    """The Helm status of the newest revision."""
    return str(json.loads(release.helm("status", "--output", "json").stdout)["info"]["status"])


def check_refused_install(release: RedisRelease) -> None:
    """A password with a trailing newline is refused before anything is applied, and Helm prints why."""
    set_password(release, "correct-horse\n")
    printed = release.apply("install").stderr
    release.trial.check(re.search(r">>> REASON: .*ends with a newline.*>>> FIX: ", printed, re.S), f"helm install printed: {printed}")
    release.trial.equal(release.bed.api.list("statefulsets", release.namespace), [], "StatefulSets after the refusal")
    set_password(release, "correct-horse")


def check_takeover(release: RedisRelease) -> None:
    """A Job that outlives Helm names the quota, then the unschedulable pod, and yields to the corrected upgrade."""
    trial, good = release.trial, release.values
    kubectl = [*release.bed.kubectl, "--namespace", release.namespace]
    output([*kubectl, "create", "quota", "no-volumes", "--hard=persistentvolumeclaims=0"])
    helm = release.begin("upgrade", {"server": {"resources": {"requests": {"cpu": "60"}}}}, timeout="60s")
    until("an Event names the quota", lambda: has_event(release, "OperationWaiting", "quota"), 180, every=1)
    output([*kubectl, "delete", "quota", "no-volumes"])
    printed = helm.finish().stderr
    trial.check("BLOCKED: StatefulSet" in printed, f"helm upgrade printed: {printed}")
    until("an Event names the scheduling error", lambda: has_event(release, "OperationWaiting", "Insufficient cpu"), 180, every=1)
    release.values = good
    trial.figure("corrected upgrade", f"{release.succeed('upgrade'):.1f} s")
    trial.check(has_event(release, "OperationSuperseded", "took over"), "the waiting Job did not yield")
    release.await_ready()


def check_deleted_journal_and_warning(release: RedisRelease) -> None:
    """An upgrade recreates journal and lease, only warns about a Secret that is already in use, and prints no hook log."""
    trial, api = release.trial, release.bed.api
    names = [f"{release.full_name}-{suffix}" for suffix in ("journal", "operations")]
    for name in names:
        api.delete("configmaps", release.namespace, name)
    set_password(release, "correct-horse\n")
    result = release.apply("upgrade")
    trial.equal(result.returncode, 0, f"exit code of helm upgrade: {result.stderr}")
    trial.check("lease taken" not in result.stdout + result.stderr, f"helm printed a hook log on success: {result.stderr}")
    trial.check(all(api.get("configmaps", release.namespace, name) for name in names), "journal and lease were not recreated")
    trial.check(has_event(release, "ConfigurationWarning", "ends with a newline"), "no Event warns about the Secret")
    set_password(release, "correct-horse")


def check_refused_rollback(release: RedisRelease, revision: int, major: int) -> None:
    """A rollback to a version that cannot read the data prints the command that unblocks the release."""
    trial = release.trial
    printed = Helm.rollback(release, revision, major).finish().stderr
    trial.equal(status(release), "pending-rollback", f"status after Helm {major}'s refused rollback")
    advised = re.findall(rf"`helm rollback {release.name} (\d+) -n {release.namespace}`", printed)
    trial.equal(len(advised), 1, "rollback commands that Helm printed")
    result = release.helm("rollback", advised[0], major=major)
    trial.equal(status(release), "deployed", f"status after the advised command: {result.stderr}")
