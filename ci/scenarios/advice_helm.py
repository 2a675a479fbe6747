"""Produces each failed and pending state of a Helm release, and leaves it with the commands that are printed in that state."""

from __future__ import annotations

import json
from typing import Any

from .advice import PASSWORD, SECRET, Reader, run_cases
from .bed import merged
from .chart_release import Helm
from .gitops import write_keys
from .guide import Guide
from .trial import Trial, scenario, until

# A server with these values cannot start until `unblock` runs.
VOLUME = {"volumes": [{"name": "late", "configMap": {"name": "late"}}], "volumeMounts": [{"name": "late", "mountPath": "/late"}]}
BLOCKED = {"server": {"pod": VOLUME}, "checkReplacements": False}
UNSCHEDULABLE = {"server": {"resources": {"requests": {"cpu": "60"}}}, "checkReplacements": False}
# A Job waits for a restart twice as long as the pod may need to stop and to start.
IMPATIENT = {"server": {"pod": {"startupSeconds": 60}}}
HELMS = {"3": 3, "4": 4}
CHANGE = {"tuning": {"maxClients": 777}}


@scenario("advice-install", HELMS, needs_power=True, product="redis")
def install(trial: Trial, major: int) -> None:
    """The printed commands recover from an install that was refused, failed, timed out or lost its client."""
    run_cases(trial, major, [failed_install, refused_install, install_without_job, install_timeout, killed_early, killed_late])


@scenario("advice-upgrade", HELMS, needs_power=True, product="redis")
def upgrade(trial: Trial, major: int) -> None:
    """The printed commands recover from an upgrade that was refused, failed or timed out."""
    run_cases(trial, major, [failed_upgrades, upgrade_timeout, refused_upgrade, broken_server, deleted_job])


@scenario("advice-pending", HELMS, needs_power=True, product="redis")
def pending(trial: Trial, major: int) -> None:
    """The printed commands recover from a killed upgrade, and from a rollback that was refused, failed or killed."""
    run_cases(trial, major, [failed_rollback, upgrade_killed, refused_rollback, rollback_killed, job_without_pod])


@scenario("advice-journal", HELMS, needs_power=True, product="redis")
def journal(trial: Trial, major: int) -> None:
    """The printed commands recover from a damaged and from a deleted journal, and the manual's dry run and `plan` recipe work."""
    run_cases(trial, major, [damaged_journal, deleted_journal])


def unblock(reader: Reader) -> None:
    """Creates the ConfigMap that blocked pods wait for."""
    reader.kubectl("create", "configmap", "late")


def blocked_proxy(reader: Reader) -> dict[str, Any]:
    """The values of an HAProxy that cannot start until `unblock` runs. A Job gives up on it sooner than on a server."""
    release = reader.release
    release.bed.images("haproxy:3.0")
    container = {"name": "late", "image": f"{release.bed.mirror}/library/{release.image}", "command": ["true"]}
    pod = {"initContainers": [{**container, "envFrom": [{"configMapRef": {"name": "late"}}]}]}
    return {"haproxy": {"enabled": True, "replicas": 1, "image": {"tag": "3.0"}, "pod": pod}}


def job(reader: Reader, phase: str) -> dict[str, Any]:
    """A hook Job, which is empty if it does not exist."""
    release = reader.release
    return release.bed.api.get("jobs", release.namespace, f"{release.full_name}-{phase}") or {}


def await_job(reader: Reader, phase: str) -> None:
    """Waits until a hook Job has ended or is gone."""

    def has_ended() -> bool:
        found = job(reader, phase)
        return not found or any(it["type"] in ("Complete", "Failed") for it in found["status"].get("conditions", []))

    until(f"the {phase} Job ends", has_ended, 240, every=1)


def fail(reader: Reader, action: str, mistake: dict[str, Any], timeout: str = "10m") -> str:
    """Runs Helm with values that make it fail, forgets those, and returns what Helm printed."""
    release, good = reader.release, reader.release.values
    result = release.begin(action, mistake, major=reader.major, timeout=timeout).finish()
    release.values = good
    reader.trial.check(result.returncode != 0, f"helm {action} with {mistake} succeeded")
    reader.expect_status("failed")
    return result.stdout + result.stderr


def kill_during(reader: Reader, phase: str, action: str, change: dict[str, Any] | None = None, revision: int = 0) -> None:
    """Kills Helm as soon as it has created a hook Job."""
    release, old = reader.release, job(reader, phase).get("metadata", {}).get("uid")
    helm = Helm.rollback(release, revision, reader.major) if action == "rollback" else release.begin(action, change, major=reader.major)
    until(f"Helm creates the {phase} Job", lambda: job(reader, phase).get("metadata", {}).get("uid", old) != old, 180, every=0.05)
    helm.kill()
    helm.finish()
    reader.expect_status(f"pending-{action}")


def upgrade_with_good_values(reader: Reader, command: str) -> None:
    """Completes a printed `midships upgrade` with the release and its values."""
    (reader.laptop.home / "values.json").write_text(json.dumps(reader.release.values))
    reader.paste(f"{command} {reader.release.name} --reset-values --values values.json")


def last_good(reader: Reader, text: str) -> str:
    """The last revision that worked, from the command that the text names for that."""
    history = json.loads(reader.paste(f"{reader.printed(text, 'helm history')} {reader.release.name} --output json"))
    return str(max(entry["revision"] for entry in history if entry["status"] in ("deployed", "superseded")))


def roll_back_as_told(reader: Reader, text: str) -> None:
    """Completes a printed `midships rollback` with the release. It must choose the revision by itself."""
    reader.paste(f"{reader.printed(text, 'midships rollback')} {reader.release.name}")


def line(text: str, label: str) -> str:
    """The last `>>> FIX:` or `>>> NOTE:` line of a Job's log. Helm may print the log as one quoted string."""
    return text.replace("\\n", "\n").rpartition(f">>> {label}: ")[2].partition("\n")[0]


def look_up(reader: Reader) -> str:
    """Nothing was applied, so `doctor` knows no release. Its command, which needs the cluster's administrator, must list it."""
    said = reader.refusal(f"kubectl midships doctor {reader.release.name}")
    command = reader.printed(said, "helm list")
    listed = reader.release.bed.testbed(f"helm{reader.major}", *command.split()[1:])
    reader.trial.check(reader.release.namespace in listed, f"`{command}` does not list the release: {listed}")
    return said


def refused_install(reader: Reader) -> None:
    """The password ends with a newline."""
    reader.kubectl("patch", "secret", SECRET, "--patch", json.dumps({"stringData": {"password": f"{PASSWORD}\n"}}))
    said = fail(reader, "install", {})
    look_up(reader)
    create = reader.printed(line(said, "FIX"), "kubectl create secret")
    reader.paste(f"kubectl delete secret {SECRET} && {create} password={PASSWORD} {SECRET}")
    upgrade_with_good_values(reader, "midships upgrade")
    write_keys(reader.release)


def failed_install(reader: Reader) -> None:
    """The post-install Job gives up on HAProxy, which cannot start."""
    said = fail(reader, "install", blocked_proxy(reader))
    write_keys(reader.release)
    reader.inspect("pod-not-starting", 'configmap "late" not found')
    reader.inspect("operation-failed", ">>> FIX: ")
    unblock(reader)
    reader.paste(reader.printed(line(said, "FIX"), "midships rollback"))


def install_without_job(reader: Reader) -> None:
    """Helm gives up, and the post-install Job is deleted, so no revision has worked."""
    fail(reader, "install", BLOCKED, timeout="25s")
    reader.inspect("component-down", "ContainerCreating")
    reader.inspect("no-master", f"{reader.release.full_name}-server-0")
    reader.kubectl("delete", "job", f"{reader.release.full_name}-after", "--cascade=foreground")
    unblock(reader)
    reader.follow("helm-failed")
    write_keys(reader.release)


def install_timeout(reader: Reader) -> None:
    """Helm gives up before the post-install Job, which then succeeds."""
    fail(reader, "install", BLOCKED, timeout="25s")
    unblock(reader)
    await_job(reader, "after")
    write_keys(reader.release)
    reader.follow("helm-failed")


def killed_early(reader: Reader) -> None:
    """Helm is killed before the apply. `doctor` and `midships install` name the way out, and each Helm takes one."""
    kill_during(reader, "before", "install")
    await_job(reader, "before")
    from_doctor = f"kubectl midships {reader.printed(look_up(reader), 'unlock')} {reader.release.name}"
    said = reader.refusal(f"midships install {reader.release.name} redis --load-command true")
    unlocked = reader.paste(from_doctor if reader.major == 3 else reader.printed(said, "midships unlock"))
    reader.trial.check("rollback" not in unlocked, f"a first install cannot be rolled back: {unlocked}")
    upgrade_with_good_values(reader, reader.printed(unlocked, "midships upgrade"))
    write_keys(reader.release)


def killed_late(reader: Reader) -> None:
    """Helm is killed after the apply. `unlock` is refused while the Job runs."""
    kill_during(reader, "after", "install", BLOCKED)
    until("the Job has a pod that runs", lambda: job(reader, "after")["status"].get("ready"), 120)
    said = reader.refusal(f"kubectl midships unlock {reader.release.name}")
    unblock(reader)
    reader.paste(reader.printed(said, "kubectl logs"))
    await_job(reader, "after")
    write_keys(reader.release)
    reader.follow("helm-pending")
    reader.follow("helm-failed")


def refused_upgrade(reader: Reader) -> None:
    """The pre-upgrade Job refuses twice, so the previous revision is no good either."""
    reader.install()
    for _ in range(2):
        fail(reader, "upgrade", {"authentication": {"secretName": "mistyped"}})
    reader.inspect("operation-failed", "mistyped")
    reader.follow("helm-failed")


def upgrade_timeout(reader: Reader) -> None:
    """Helm gives up on a change that then succeeds. `doctor` keeps it, and so does the warning of an upgrade that undoes it."""
    reader.install()
    fail(reader, "upgrade", merged(BLOCKED, CHANGE), timeout="25s")
    unblock(reader)
    await_job(reader, "after")
    undone = reader.release.apply("upgrade", major=reader.major)
    reader.paste(reader.printed(undone.stdout + undone.stderr, "midships rollback"))
    reader.trial.equal(reader.setting("maxclients"), "777", "the setting after the command of the warning")
    reader.check_recovered()
    reader.kubectl("delete", "configmap", "late")
    fail(reader, "upgrade", merged(BLOCKED, {"server": {"pod": {"annotations": {"again": "yes"}}}, "tuning": {"maxClients": 888}}), "25s")
    unblock(reader)
    await_job(reader, "after")
    reader.follow("helm-failed")
    reader.trial.equal(reader.setting("maxclients"), "888", "the setting after the command of doctor")


def failed_upgrades(reader: Reader) -> None:
    """One upgrade is refused. The next one fails after the apply, and its Job advises a rollback."""
    reader.install()
    fail(reader, "upgrade", {"authentication": {"secretName": "mistyped"}})
    said = fail(reader, "upgrade", merged(UNSCHEDULABLE, IMPATIENT))
    roll_back_as_told(reader, line(said, "FIX"))


def broken_server(reader: Reader) -> None:
    """Helm gives up while the Job waits for a pod that cannot be scheduled."""
    reader.install()
    fail(reader, "upgrade", UNSCHEDULABLE, timeout="25s")
    reader.follow("pod-not-starting")


def deleted_job(reader: Reader) -> None:
    """The post-upgrade Job is deleted in the middle of a restart."""
    reader.install()
    fail(reader, "upgrade", merged(BLOCKED, CHANGE), timeout="25s")
    reader.kubectl("delete", "job", f"{reader.release.full_name}-after", "--cascade=foreground")
    unblock(reader)
    reader.follow("plan-open")
    reader.follow("helm-failed")
    reader.trial.equal(reader.setting("maxclients"), "777", "the setting after the finished plan")


def upgrade_killed(reader: Reader) -> None:
    """Helm is killed before the apply, after it, and before it again."""
    reader.install()
    for phase, clients in (("before", "10000"), ("after", "777")):
        kill_during(reader, phase, "upgrade", CHANGE)
        reader.follow("helm-pending")
        reader.follow("helm-failed")
        reader.check_recovered()
        reader.trial.equal(reader.setting("maxclients"), clients, f"the setting after a kill during the {phase} Job")
    fail(reader, "upgrade", {"authentication": {"secretName": "mistyped"}})
    kill_during(reader, "before", "upgrade")
    roll_back_as_told(reader, reader.paste(reader.finding("helm-pending")["command"]))


def refused_rollback(reader: Reader) -> None:
    """The Secret of the old revision is gone. Each way out of the NOTE is taken, and that of `doctor`."""
    release = reader.release
    reader.create_secret("old", {"password": PASSWORD})
    reader.install({"authentication": {"secretName": "old"}})
    reader.upgrade({"authentication": {"secretName": SECRET}})
    reader.kubectl("delete", "secret", "old")

    def refuse() -> str:
        said = reader.refusal(f"helm rollback {release.name} 1")
        reader.expect_status("pending-rollback")
        return line(said, "NOTE")

    reader.paste(reader.printed(refuse(), "helm rollback"))
    reader.check_recovered()
    unlocked = reader.paste(reader.printed(refuse(), "midships unlock"))
    upgrade_with_good_values(reader, reader.printed(unlocked, "midships upgrade"))
    reader.check_recovered()
    refuse()
    reader.follow("helm-pending")
    reader.follow("helm-failed")


def rollback_killed(reader: Reader) -> None:
    """Helm is killed before and after it applies the old revision."""
    reader.install()
    reader.upgrade(CHANGE)
    for phase, clients in (("before", "777"), ("after", "10000")):
        kill_during(reader, phase, "rollback", revision=1)
        reader.follow("helm-pending")
        reader.follow("helm-failed")
        reader.check_recovered()
        reader.trial.equal(reader.setting("maxclients"), clients, f"the setting after a kill during the {phase} Job")


def failed_rollback(reader: Reader) -> None:
    """The old revision's HAProxy cannot start, so the rollback fails after its apply."""
    unblock(reader)
    good = reader.release.values
    reader.install(blocked_proxy(reader))
    reader.release.values = good
    reader.upgrade({})
    reader.kubectl("delete", "configmap", "late")
    note = line(reader.refusal(f"helm rollback {reader.release.name} 1"), "NOTE")
    reader.expect_status("pending-rollback")
    reader.paste(reader.printed(note, "helm rollback").replace("REVISION", last_good(reader, note)))


def job_without_pod(reader: Reader) -> None:
    """Helm is killed while the pod of its pre-upgrade Job cannot pull its image, so that Job does not end."""
    reader.install()
    good = reader.release.values
    kill_during(reader, "before", "upgrade", {"hook": {"image": {"tag": "mistyped"}}})
    reader.release.values = good
    said = reader.refusal(f"kubectl midships unlock {reader.release.name}")
    reader.paste(reader.printed(said, "kubectl delete job"))
    reader.follow("helm-pending")
    reader.follow("helm-failed")


def damaged_journal(reader: Reader) -> None:
    """Also runs the manual's dry run of an upgrade."""
    release = reader.release
    reader.install()
    dry_run = Guide(release, "reference/cli.md", {"upgrade orders": f"upgrade {release.name}"})
    (dry_run.home / "change.yaml").write_text(json.dumps(CHANGE))
    said = dry_run.run("--dry-run")
    preview, _ = json.JSONDecoder().raw_decode(said, said.index("{"))
    reader.trial.equal([change["path"] for change in preview["changes"]], ["tuning.maxClients"], "changes in the dry run")
    reader.trial.check(preview["plan"] is not None, f"the dry run has not planned the pre-upgrade Job: {said}")
    reader.trial.equal(reader.setting("maxclients"), "10000", "the setting after the dry run")

    reader.kubectl("patch", "configmap", f"{release.full_name}-journal", "--patch", json.dumps({"data": {"plan": "{"}}))
    fix = line(fail(reader, "upgrade", CHANGE), "FIX")
    reader.trial.check('"The journal is unreadable" in docs/failed-upgrades.md' in fix.replace("\\", ""), f"the fix is: {fix}")
    guide = Guide(release, "failed-upgrades.md", {"orders-redis-cluster": release.full_name})
    guide.run("create job plan")
    reader.kubectl("wait", "job/plan", "--for=condition=Complete", "--timeout=90s")
    planned = reader.paste("kubectl logs job/plan && kubectl delete job plan")
    reader.trial.check("nothing to do" in planned, f"the Job does not show the remaining work: {planned}")
    guide.run('"data": null')
    reader.upgrade(CHANGE)


def deleted_journal(reader: Reader) -> None:
    """A Job that cannot start without the journal names the rollback that creates it."""
    reader.install()
    reader.kubectl("delete", "configmap", f"{reader.release.full_name}-journal")
    said = reader.refusal(f"kubectl midships reconcile {reader.release.name}")
    reader.paste(reader.printed(said, "midships rollback"))
