"""The rights of the hook program: what its Roles grant is what the API server's audit log has seen used."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from itertools import product
from typing import NamedTuple

from .bed import output
from .console import page_transfer
from .gitops import gitops_rocketmq
from .kubernetes import lives
from .member_operations import act
from .release import Release
from .rocketmq_recovery import SINGLE, fail, recover, revert_mistake, revert_without_hooks, store_message
from .rocketmq_volumes import grow
from .trial import Trial, scenario, until

ACCOUNT = re.compile(r"^system:serviceaccount:(accept-[^:]+):(.+)-(before|after|transfer|failure)$")
# One right names each pod, claim or StatefulSet that a release may have, and no release has all of them.
SERVER = re.compile(r"-(broker|name-server)(?:-\d+)?(?:-(?:master|replica-\d+|\d+))?(?:-0)?$")
ANY = "*"  # whatever the object's name


def late_scale_out(trial: Trial) -> None:
    """A quota delays a scale-out until Helm has failed; the next upgrade deletes the broker that Helm no longer tracks."""
    with trial.bed.namespace("accept-late-scale-out") as namespace:
        release = Release(trial, namespace, "5.4.0", values={"brokers": SINGLE})
        release.install()
        good, kubectl = release.values, [*trial.bed.kubectl, "--namespace", namespace]
        output([*kubectl, "create", "quota", "no-volumes", "--hard=persistentvolumeclaims=0"])
        result = release.begin("upgrade", {"brokers": {"groups": 2}}, timeout="40s").finish()
        trial.check(result.returncode != 0, "the scale-out succeeded despite the quota")
        log = release.refused("upgrade", {"brokers": {"clusterName": "renamed"}})
        trial.check(">>> KUBERNETES: StatefulSet" in log, f"the refused pre-upgrade Job does not name the quota: {log}")
        output([*kubectl, "delete", "quota", "no-volumes"])
        until("the second broker is created", lambda: len(release.pods("broker")) > 1, 300)
        release.await_ready(300)
        release.values = good
        release.succeed("upgrade")
        until("the second broker is deleted", lambda: len(release.pods("broker")) == 1, 120)


def leftovers(trial: Trial) -> None:
    """Hooks remove what mistakes have left: unbound PVCs, the Jobs of disabled hooks, and crashing pods, whose logs they save."""
    with trial.bed.namespace("accept-leftovers") as namespace:
        api, release = trial.bed.api, Release(trial, namespace, "5.4.0", values={"brokers": {"groups": 1, "replicasPerGroup": 1}})
        trial.bed.images(release.image)
        fail(release, "install", {"brokers": {"storage": {"className": "no-such-class"}}})
        # The uninstall deletes the Role of the Job that still waits, so its last requests would be refused.
        output([*trial.bed.kubectl, "--namespace", namespace, "delete", "job", f"{release.full_name}-after", "--cascade=foreground"])
        trial.equal(release.helm("uninstall", "--wait").returncode, 0, "exit code of helm uninstall")
        release.install()
        store_message(release)

        jobs = [f"{release.full_name}-{hook}" for hook in ("pre-backup", "restore")]
        pod = {"restartPolicy": "Never", "containers": [{"name": "hook", "image": "never-pulled"}]}
        for name in jobs:
            api.create("jobs", namespace, {"metadata": {"name": name}, "spec": {"suspend": True, "template": {"spec": pod}}})
        release.succeed("upgrade", {"brokers": SINGLE})  # compares the replica's files with the master's first
        until("the Jobs of the disabled hooks are gone", lambda: not any(api.get("jobs", namespace, name) for name in jobs), 30)
        until("the replica is gone", lambda: len(release.pods("broker")) == 1, 120)
        act(release, "reconcile")

        revert_mistake(release, {"jvmOptions": ["-XX:NoSuchOption"]}, lambda pod: any(restarts for _, restarts in lives([pod]).values()))
        saved = json.dumps(api.get("configmaps", namespace, f"{release.full_name}-logs"))
        for server in release.pods():
            trial.check(server["metadata"]["name"] in saved, f"the log of {server['metadata']['name']} was not saved")


# Together they use every right of these Jobs. What has passed on another test bed has left nothing in this one's log.
WITNESSES = {
    ("failure",): (gitops_rocketmq,),
    ("before", "after"): (leftovers, grow, revert_without_hooks, recover, late_scale_out, gitops_rocketmq),
    # The Job that a person asks for; a release of the operation chart has an account of its own.
    ("transfer",): (page_transfer,),
}


class Right(NamedTuple):
    """What a rule of a Role grants, or a request used."""

    verb: str
    group: str
    resource: str
    name: str  # without the release's full name

    def __str__(self) -> str:
        resource = f"{self.resource}.{self.group}" if self.group else self.resource
        return f"{self.verb} {resource}" + ("" if self.name == ANY else f" {self.name}")


def name_of(full_name: str, name: str) -> str:
    """An object's name without the release's full name, the same one for all brokers and for all name servers."""
    return SERVER.sub(r"-\1-…", name.replace(full_name, "", 1))


@scenario("audit-rights", needs_power=True, last=True)
def audit_rights(trial: Trial) -> None:
    """The audit log of the scenarios before: no request of a hook Job was refused, and every right granted was used."""
    rights = granted(trial)
    for phase in rights:
        trial.figure(f"rights of the {phase} Job", ", ".join(map(str, sorted(rights[phase]))))
    done = set()
    for phases, witnesses in WITNESSES.items():
        for witness in witnesses:
            left = unused(trial, {phase: rights[phase] for phase in phases})
            if not left:
                break
            if witness in done:
                continue
            done.add(witness)
            trial.note(f"{len(left)} rights are not used yet: {witness.__doc__}")
            # Namespaces are named after a trial.
            witness(Trial(trial.bed, witness.__name__.replace("_", "-")))
    trial.equal(unused(trial, rights), [], "rights that were granted and never used")


def unused(trial: Trial, rights: dict[str, set[Right]]) -> list[str]:
    """The rights of each Job that no request of the audit log has used; fails if one was refused."""
    used: dict[str, set[Right]] = {"before": set(), "after": set(), "transfer": set(), "failure": set()}
    refused: set[str] = set()
    requests = 0
    for line in trial.bed.testbed("audit").splitlines():
        event = json.loads(line)
        account = ACCOUNT.match(event["user"].get("username", ""))
        reference = event.get("objectRef")
        if account is None or reference is None or event.get("stage") != "ResponseComplete":
            continue
        requests += 1
        resource = "/".join(part for part in (reference["resource"], reference.get("subresource")) if part)
        verb, group, name = event["verb"], reference.get("apiGroup", ""), name_of(account.group(2), reference.get("name", ""))
        used[account.group(3)] |= {Right(verb, group, resource, name), Right(verb, group, resource, ANY)}
        status = event["responseStatus"]
        if (verb, status["code"]) == ("patch", 201):  # a server-side apply that creates the object needs both verbs
            used[account.group(3)].add(Right("create", group, resource, name))
        if (verb, resource, status["code"]) == ("get", "pods/exec", 101):  # so does a WebSocket, since Kubernetes 1.35
            used[account.group(3)].add(Right("create", group, resource, name))
        # Admission may reject a probe pod, which is what it is for. RBAC must not.
        if status["code"] in (401, 403) and (name != "-probe" or "User " in status.get("message", "User ")):
            refused.add(f"{event['verb']} {resource} {reference.get('name', '')} by {event['user']['username']}")
    trial.figure("requests of hook Jobs", requests)
    trial.equal(sorted(refused), [], "requests of hook Jobs that were refused")
    return [f"{phase}: {right}" for phase in rights for right in sorted(rights[phase] - used[phase])]


def granted(trial: Trial) -> dict[str, set[Right]]:
    """The rights that the chart's hook Roles grant, from the chart as Helm renders it."""
    release = Release(trial, "accept-audit", "5.4.0")
    rendered = output([*trial.bed.helm(), "template", release.name, *release.chart, "--namespace", release.namespace])
    found: dict[str, set[Right]] = {}
    for document in rendered.split("\n---\n"):
        if not re.search(r"^kind: Role$", document, re.M) or "helm.sh/hook: post-delete" in document:
            continue
        shown = output([*trial.bed.kubectl, "create", "--dry-run=client", "-o", "json", "-f", "-"], input=document)
        role = json.loads(shown)
        phase = role["metadata"]["name"].rpartition("-")[2]
        found[phase] = {right for rule in role["rules"] for right in rights_of(rule, release.full_name)}
    trial.equal(sorted(found), ["after", "before", "failure", "transfer"], "hook Roles of the chart")
    return found


def rights_of(rule: dict, full_name: str) -> Iterator[Right]:
    """Each right that a rule of a Role grants."""
    names = {name_of(full_name, name) for name in rule.get("resourceNames", [])} or {ANY}
    for parts in product(rule["verbs"], rule["apiGroups"], rule["resources"], sorted(names)):
        yield Right(*parts)
