"""A first install, in which the password is created beside the servers and one Job precedes the apply at most."""

from __future__ import annotations

import time

from .bed import command_result, output, program
from .chart_release import Helm
from .kubernetes import lives
from .redis_release import RedisRelease
from .trial import Trial, scenario, until

LONGER_THAN_A_START = 10


def leftovers(release: RedisRelease) -> list[str]:
    """The objects that existed only to create the password."""
    names = output([*release.bed.kubectl, "get", "jobs,pods,serviceaccounts,roles,rolebindings", "-n", release.namespace, "-o", "name"])
    return [name for name in names.split() if "-password" in name]


def jobs_started(release: RedisRelease) -> list[str]:
    """The name suffixes of the Jobs that have had a pod."""
    events = release.bed.api.list("events", release.namespace)
    owners = [event["involvedObject"] for event in events if event["reason"] == "SuccessfulCreate"]
    jobs = {owner["name"] for owner in owners if owner["kind"] == "Job"}
    return sorted(name.removeprefix(f"{release.full_name}-") for name in jobs)


def check_rollback(release: RedisRelease, major: int) -> None:
    """An upgrade and the rollback to the first revision keep the pods and the password, and leave no permission behind."""
    before = lives(release.pods()), release.password()
    release.succeed("upgrade", major=major)
    result = Helm.rollback(release, 1, major).finish()
    release.trial.equal(result.returncode, 0, f"exit code of the rollback ({result.stderr[-2000:]})")
    release.trial.equal((lives(release.pods()), release.password()), before, "the pods and the password after the rollback")
    until("the permission to create Secrets is gone", lambda: not leftovers(release), 30)


def generated(trial: Trial, major: int) -> None:
    """Helm also waits for the Job, and for a Deployment that mounts the password."""
    with trial.bed.namespace(f"accept-order-helm-{major}") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.0", values={"haproxy": {"enabled": True, "replicas": 1, "image": {"tag": "3.0"}}})
        release.succeed("install", major=major, chart=[*release.chart, "--wait", "--wait-for-jobs"])
        trial.equal(jobs_started(release), ["after", "init-password"], "the Jobs of the install")
        until("the permission to create Secrets is gone", lambda: not leftovers(release), 30)
        report = command_result([*trial.bed.net(program("midships-hook"), "doctor", release.name, "--namespace", namespace)])
        trial.check("init-password" not in report.stdout and report.returncode == 0, f"doctor reports: {report.stdout}{report.stderr}")
        check_rollback(release, major)


def delayed(trial: Trial) -> None:
    """While the Secret cannot be created, no server starts. Without hooks, a refused upgrade can still be rolled back."""
    with trial.bed.namespace("accept-order-delayed") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.0")
        # The one Secret is Helm's own.
        trial.bed.api.create("resourcequotas", namespace, {"metadata": {"name": "secrets"}, "spec": {"hard": {"secrets": "1"}}})
        until("the quota is in force", lambda: trial.bed.api.list("resourcequotas", namespace)[0]["status"].get("used"), 30)
        release.succeed("install", major=3, chart=[*release.chart, "--no-hooks"])
        until("the server's pod exists", release.pods, 30)
        time.sleep(LONGER_THAN_A_START)
        trial.equal([pod["status"]["phase"] for pod in release.pods()], ["Pending"], "the server without its password")
        trial.bed.api.delete("resourcequotas", namespace, "secrets")
        release.await_ready()
        binding = f"{release.full_name}-init-password"
        until("the Job has revoked its permissions", lambda: not trial.bed.api.get("rolebindings", namespace, binding).get("subjects"), 30)
        trial.check("NOAUTH" in release.run(release.pod_names()[0], "redis-cli ping"), "the server needs no password")
        release.refused("upgrade", {"tuning": {"configuration": {"maxmemory-samples": "many"}}})
        result = Helm.rollback(release, 1, 3).finish()
        trial.equal(result.returncode, 0, f"exit code of the rollback ({result.stderr[-2000:]})")


def own_secret(trial: Trial) -> None:
    """One Job checks the Secret and the settings, and Helm shows its refusal."""
    with trial.bed.namespace("accept-order-own") as namespace:
        trial.bed.api.create("secrets", namespace, {"metadata": {"name": "own"}, "stringData": {"word": "of-the-user"}})
        values = {"authentication": {"source": "Secret", "secretName": "own"}, "hook": {"outputLogs": "Auto"}}
        release = RedisRelease(trial, namespace, "Redis 7.0", values=values)
        result = release.apply("install")
        trial.check(result.returncode != 0 and "its keys are: word" in result.stdout + result.stderr, f"the refusal is: {result}")
        trial.equal(release.pods(), [], "the servers after the refusal")
        release.helm("uninstall")
        release.succeed("install", {"authentication": {"secretKey": "word"}})
        trial.equal(jobs_started(release), ["after", "before"], "the Jobs of the install")
        check_rollback(release, 4)


@scenario("install-order", product="redis")
def install_order(trial: Trial) -> None:
    """The password Job runs beside the servers, which wait for it; its permissions end with the install; the checks share one Job."""
    trial.bed.images("redis:7.0", "haproxy:3.0")
    for major in (3, 4):
        generated(trial, major)
    delayed(trial)
    own_secret(trial)
