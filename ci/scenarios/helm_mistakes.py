"""Everyday mistakes around Helm: an undone install, a clean-up of hook objects, reused values and a component that cannot start."""

from __future__ import annotations

import time

from .bed import output
from .chart_release import Helm
from .gitops import check_keys, write_keys
from .hook_failures import has_event
from .kubernetes import lives
from .redis_release import RedisRelease
from .trial import Trial, scenario, until

# Garbage collection acts within a few seconds.
COLLECTION_SECONDS = 10


def names(release: RedisRelease, kind: str) -> list[str]:
    """The names of all objects of a kind in the release's namespace."""
    return [item["metadata"]["name"] for item in release.bed.api.list(kind, release.namespace)]


def check_undone_install(release: RedisRelease) -> None:
    """The connection Secret precedes the servers, does not outlive an undone install, and the corrected install succeeds."""
    secret, good = f"{release.full_name}-connection", release.values
    release.bed.images(release.image)
    wrong = {"persistence": {"storage": {"className": "mistyped"}}}
    helm = release.begin("install", wrong, chart=[*release.chart, "--rollback-on-failure"], timeout="40s")
    until("the StatefulSet is applied", lambda: names(release, "statefulsets"), 120)
    release.trial.check(secret in names(release, "secrets"), "the connection Secret does not exist before the apply")
    release.trial.check("uninstalled" in helm.finish().stderr, "Helm did not undo the install")
    until("no Job or connection Secret is left", lambda: not names(release, "jobs") and secret not in names(release, "secrets"), 60)
    release.values = good
    release.install()


def check_clean_up(release: RedisRelease) -> None:
    """Deleting the hook objects leaves the server and its volume."""
    before, kinds = lives(release.pods()), "job,cronjob,configmap,serviceaccount,role,rolebinding"
    output([*release.bed.kubectl, "delete", kinds, "--namespace", release.namespace, "--selector=midships/component=hook"])
    time.sleep(COLLECTION_SECONDS)
    release.succeed("upgrade")
    release.trial.equal(lives(release.pods()), before, "uid and restarts of the server after the clean-up")


def check_broken_component(release: RedisRelease) -> None:
    """Helm fails while HAProxy cannot start, the Job announces a return to older values, and the printed command keeps the change."""
    good, kubectl = release.values, [*release.bed.kubectl, "--namespace", release.namespace]
    result = release.apply("upgrade", {"haproxy": {"enabled": True, "replicas": 1, "pod": {"nodeSelector": {"no-such-node": "true"}}}})
    release.trial.check(result.returncode != 0, "helm upgrade succeeded although HAProxy cannot be scheduled")
    release.trial.check(f"Deployment {release.full_name}-haproxy" in result.stderr, f"the failure does not name HAProxy: {result.stderr}")
    release.values = good
    release.succeed("upgrade")
    command = f"midships rollback {release.name} 3 -n {release.namespace}"
    release.trial.check(has_event(release, "ConfigurationWarning", command), "the Job did not announce the return to older values")
    helm = Helm.rollback(release, 3)
    until("the change is applied again", lambda: "haproxy" in output([*kubectl, "get", "deployments", "--output=name"]), 120)
    helm.kill()


@scenario("helm-mistakes")
def helm_mistakes(trial: Trial) -> None:
    """A standalone Redis survives an undone install, a clean-up of hook objects and a component that cannot start."""
    with trial.bed.namespace("accept-helm-mistakes") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.0", values={"connectionSecret": {"enabled": True}})
        check_undone_install(release)
        write_keys(release)
        check_clean_up(release)
        check_broken_component(release)
        check_keys(release)
