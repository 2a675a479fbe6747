"""`midships upgrade` for everyday changes: each family, each way to set a value, refusals, the prompt and Ctrl-C."""

from __future__ import annotations

import json
import os
import re
import shlex

from .advice import Reader
from .advice_helm import BLOCKED, HELMS, await_job, job, unblock
from .chart_release import ChartRelease, Helm
from .on_call_engineer import Engineer
from .rabbitmq_release import RabbitMQ
from .redis_release import CLUSTER, RedisRelease
from .redis_restore_command import INTERRUPTED, QUESTION
from .release import Release
from .rocketmq_recovery import SINGLE
from .trial import Trial, scenario, until
from .upgrade_command_user import HAS_CHANGES, REFUSED, UpgradeCommand, UpgradeTerminal, Values, run_cases
from .workstation import workstation

CTRL_C = b"\x03"


@scenario("upgrade-command-families", needs_power=True, product="rocketmq")
def families(trial: Trial) -> None:
    """With Helm 3 and 4 and no registry, `midships upgrade` adds, removes and restarts the pods of each family that it previews."""
    for check in (check_redis_cluster, check_rabbitmq, check_rocketmq):
        with trial.bed.namespace("accept-upgrade-families") as namespace:
            check(trial, namespace)


def check_redis_cluster(trial: Trial, namespace: str) -> None:
    """A fourth shard comes and goes."""
    release = RedisRelease(trial, namespace, "Redis 7.0", chart_name=CLUSTER, values={"shards": {"replicasPerShard": 0}})
    check_family(release, "shards.count", {4: "rebalance_slots", 3: "drain_shards"}, "server")


def check_rabbitmq(trial: Trial, namespace: str) -> None:
    """Two more nodes come and go."""
    check_family(RabbitMQ(trial, namespace, values={"replicas": 1}), "replicas", {3: "add_nodes", 1: "remove_nodes"}, "server")


def check_rocketmq(trial: Trial, namespace: str) -> None:
    """A second name server comes and goes."""
    release = Release(trial, namespace, "5.4.0", values={"brokers": SINGLE})
    check_family(release, "nameServers.count", {2: "change_name_servers", 1: "change_name_servers"}, "brokers")


def check_family(release: ChartRelease, count: str, operations: dict[int, str], restarted: str) -> None:
    """Scales out and in, rolls back, and restarts a component. `operations` has both counts, with the operation that each one runs."""
    trial = release.trial
    release.install()
    with workstation(trial.bed) as laptop:
        engineer = Engineer(release, laptop, has_tls=False)
        command = UpgradeCommand(engineer, engineer.flags)
        trial.check(laptop.run(f"helm show chart {shlex.join(release.chart)}").returncode != 0, "the workstation reaches the registry")
        check_no_change(command)
        for (major, kind), (number, operation) in zip(((4, "add"), (3, "remove")), operations.items(), strict=True):
            laptop.use_helm(major)
            progress = change(command, count, number, kind)
            steps = re.search(rf"(?s) s  {operation}: plan of .* s  step 1 of ", progress)
            trial.check(steps, f"no step of {operation} is shown:\n{progress}")
        trial.equal(Helm.rollback(release, 1, 3).finish().returncode, 0, "exit code of the rollback")
        check_no_change(command)
        change(command, f"{restarted}.pod.annotations.restarted", "once", "restart")


def check_no_change(command: UpgradeCommand) -> None:
    """Without new values, neither Helm finds a change or a post-renderer. Helm 4 stays selected."""
    for major in (3, 4):
        command.engineer.laptop.use_helm(major)
        preview = command.preview("--skip-plan")
        found = [*preview["changes"], *preview["otherChanges"], *(pod for pods in preview["pods"].values() for pod in pods)]
        command.engineer.trial.equal(found, [], f"changes that Helm {major} finds without new values")


def change(command: UpgradeCommand, path: str, value: object, kind: str) -> str:
    """Previews and sets a value, which must `add`, `remove` or `restart` pods. Returns the progress lines."""
    trial, setting = command.engineer.trial, f"--set {path}={value}"
    with command.changing_nothing():
        preview = command.preview(setting)
    trial.check(preview["plan"] is not None, f"the pre-upgrade Job was not planned: {preview['notes']}")
    trial.check(preview["pods"][kind], f"the preview has no pod to {kind}: {preview}")
    trial.check([path.startswith(found["path"]) for found in preview["changes"]] == [True], f"the preview has other changes: {preview}")
    trial.equal(preview["pause"] is not None, bool(preview["pods"]["restart"]), "whether the preview names a pause")
    with command.adding_revision(nested(path, value)), command.changing_pods(preview):
        return command.run(setting, 0, "is upgraded to revision").stderr


def nested(path: str, value: object) -> Values:
    """The values that set a dotted path."""
    key, _, rest = path.partition(".")
    return {key: nested(rest, value) if rest else value}


@scenario("upgrade-command", HELMS, needs_power=True, product="redis")
def everyday(trial: Trial, major: int) -> None:
    """`midships upgrade` takes Helm's forms of values, refuses before Helm runs, asks on a terminal, and resumes after Ctrl-C."""
    run_cases(trial, major, [value_forms, refusals, prompt, interrupt, pipeline, way_back, conflict])


def value_forms(reader: Reader, command: UpgradeCommand) -> None:
    """Each form sets what it sets in Helm, both in the command and in the Helm command that it prints."""
    trial, home = reader.trial, reader.laptop.home
    reader.install()
    for number, is_pasted in ((500, False), (600, True)):
        notes = {"file": f"two\nlines {number}\n", "literal": f"it's a,b={number} $HOME", "json": str(number), "string": str(number)}
        (home / "my values.yaml").write_text(f"tuning:\n  maxClients: {number}\n")
        (home / "note").write_text(notes["file"])
        forms = ["-f", "my values.yaml", "--set-json", f"commonAnnotations.json={json.dumps(notes['json'])}"]
        forms += ["--set-file", "commonAnnotations.file=note", "--set-literal", f"commonAnnotations.literal={notes['literal']}"]
        arguments = shlex.join([*forms, "--set-string", f"commonAnnotations.string={number}"])
        with command.adding_revision({"tuning": {"maxClients": number}, "commonAnnotations": notes}):
            if is_pasted:
                reader.paste(command.run(f"{arguments} --dry-run").stdout.partition("Equivalent Helm command:")[2])
            else:
                command.run(arguments, 0, f"tuning.maxClients: 10000 -> {number}", "No pod restarts.")
        trial.equal(reader.setting("maxclients"), str(number), "the server's setting")
    with command.adding_revision({"tuning": {"maxClients": 700}}):
        command.run("-f - <<<'tuning: {maxClients: 700}'", 0, "tuning.maxClients: 600 -> 700")
    command.run("--set tuning.maxClients=null,commonAnnotations.json=null", 0, "tuning.maxClients: 700 -> 10000")
    trial.equal(reader.setting("maxclients"), "10000", "the server's setting after null")
    annotations = json.loads(reader.kubectl("get", "service", reader.release.full_name, "--output=json"))["metadata"]["annotations"]
    trial.equal(notes.keys() - annotations.keys(), {"json"}, "annotations that null has removed")


def refusals(reader: Reader, command: UpgradeCommand) -> None:
    """The schema, a rule, the preview and the plan refuse without a revision. With --skip-plan, the Job gives its reason and fix."""
    reader.install()
    missing_secret = "--set authentication.secretName=mistyped"
    with command.changing_nothing():
        command.run("--set tuning.maxClients=many", REFUSED, "maxClients", "nothing was changed")
        command.run("--set tuning.maxClient=5", REFUSED, "tuning.maxClient: ", "maxClients")
        command.run("--set persistence.mode=None", REFUSED, "persistence.storage.mode", "nothing was changed")
        command.run("--set 'version=Redis 6.2'", REFUSED, "REFUSED: version", "cannot read", "--skip-plan")
        command.run(missing_secret, REFUSED, "REFUSED: ", "mistyped", "--skip-plan")
        reader.trial.check("mistyped" in str(command.preview(missing_secret, REFUSED)["refusals"]), "the JSON lacks the refusal")
    said = command.run(f"{missing_secret} --skip-plan", REFUSED).stderr
    failure = said.partition("error: the upgrade has failed:")[2]
    reader.trial.check(re.search(r"(?ms)^  REASON: .*mistyped.*^  FIX: ", failure), f"no reason and fix end the output:\n{said}")
    reader.trial.equal([mark for mark in ("\\n", '\\"', ">>>", "level=") if mark in said], [], f"Helm's quoting in:\n{said}\n")
    reader.expect_status("failed")


def prompt(reader: Reader, command: UpgradeCommand) -> None:
    """On a terminal, only `y` or --yes makes the change, and only if nobody has changed the release since the preview."""
    reader.install()
    setting = "--set tuning.maxClients=500"
    with command.changing_nothing():
        for keys, code, phrase in ((b"n\n", REFUSED, "not confirmed"), (CTRL_C, INTERRUPTED, "not changed")):
            terminal = UpgradeTerminal(command, setting)
            terminal.read(QUESTION)
            os.write(terminal.near, keys)
            terminal.expect_end(code, "tuning.maxClients: 10000 -> 500", phrase)
    terminal = UpgradeTerminal(command, setting)
    terminal.read(QUESTION)
    reader.upgrade({"tuning": {"slowRemembered": 64}})
    with command.changing_nothing():
        terminal.respond("y")
        terminal.expect_end(REFUSED, "someone else has changed")
    with command.adding_revision({"tuning": {"maxClients": 500}}):
        terminal = UpgradeTerminal(command, setting)
        terminal.respond("y")
        terminal.expect_end(0, QUESTION.decode())
    with command.adding_revision({"tuning": {"maxClients": 600}}):
        terminal = UpgradeTerminal(command, "--set tuning.maxClients=600 --yes")
        reader.trial.check(QUESTION.decode() not in terminal.read(QUESTION), "the command asks in spite of --yes")
        terminal.expect_end(0)


def interrupt(reader: Reader, command: UpgradeCommand) -> None:
    """Ctrl-C names the Job that keeps running, and the same command finishes the change."""
    reader.install()
    (reader.laptop.home / "blocked.json").write_text(json.dumps(BLOCKED))
    arguments, after = "-f blocked.json --yes", f"{reader.release.full_name}-after"
    terminal = UpgradeTerminal(command, arguments)
    terminal.read(f"waiting for Job {after}".encode())
    until("the Job has a pod that runs", lambda: job(reader, "after").get("status", {}).get("ready"), 120)
    os.write(terminal.near, CTRL_C)
    shown = terminal.expect_end(INTERRUPTED, f"Job {after} keeps running", "run this command again")
    reader.expect_status("failed")
    unblock(reader)
    reader.paste(f"timeout 180 {reader.printed(shown, 'midships watch')}")
    await_job(reader, "after")
    with command.adding_revision(BLOCKED):
        command.run(arguments)
    reader.check_recovered()


def pipeline(reader: Reader, command: UpgradeCommand) -> None:
    """A pipeline makes a release match its file, learns of drift by the exit code, and causes no downtime without --yes."""
    release, trial = reader.release, reader.trial
    (reader.laptop.home / "git.json").write_text(json.dumps(release.values))
    wanted = release.values
    reader.install({"tuning": {"maxClients": 500}})
    check = "-f git.json --reset-values --dry-run --detailed-exitcode"
    with command.changing_nothing():
        command.run("-f git.json --dry-run --detailed-exitcode", 0, "stay unless you pass --reset-values: tuning.maxClients")
        command.run(f"{check} --diff", HAS_CHANGES, "tuning.maxClients: 500 -> 10000", "+++ ConfigMap", "maxclients 10000")
        said = reader.refusal(f"echo y | command {command.line('--set tuning.threads=2')}")
        trial.check("DOWNTIME" in said and "pass --yes" in said, f"the refusal is: {said}")
    reader.paste(f"command {command.line('-f git.json --reset-values')}")
    trial.equal(command.helm("get values"), wanted, "the values after --reset-values")
    command.run(check)
    trial.equal(reader.paste(f"midships cli {release.name} -- config set hz 33").strip(), "OK", "the reply through `cli`")
    command.run(check, HAS_CHANGES, "Live setting reset", 'hz "33" instead of "10"')
    said = reader.refusal(f"midships doctor {release.name}")
    trial.check(f" midships reconcile {release.name}" in said and "kubectl midships" not in said, f"doctor says: {said}")
    said = reader.refusal(f"HELM_NAMESPACE=elsewhere kubectl midships doctor {release.name}")
    trial.check("elsewhere" in said, f"the plugin ignores HELM_NAMESPACE: {said}")


def way_back(reader: Reader, command: UpgradeCommand) -> None:
    """`midships rollback` passes over revisions that failed or changed nothing, and refuses in its preview what the Job would."""
    name, trial = reader.release.name, reader.trial
    reader.install()
    trial.check("no earlier revision" in reader.refusal(f"midships rollback {name}"), "a rollback of the first revision")
    command.run("--set tuning.maxClients=500")
    command.run("")
    said = reader.paste(f"midships rollback {name}")
    trial.check("tuning.maxClients: 500 -> 10000" in said, f"the preview is: {said}")
    trial.equal(reader.setting("maxclients"), "10000", "the setting after the rollback")
    command.run("--set tuning.databases=32", 0, "POINT OF NO RETURN")
    reader.paste(f"midships cli {name} -- -n 20 set far away")
    for _ in range(2):
        command.run("--set authentication.secretName=mistyped --skip-plan", REFUSED)
    with command.changing_nothing():
        command.run("--set tuning.databases=16", REFUSED, "would remove database 20")
        trial.check("would remove database 20" in reader.refusal(f"midships rollback {name} 1"), "the rollback's refusal")
        trial.check("--no-hooks: " in reader.refusal(f"midships rollback {name} 1 --no-hooks"), "a change without hooks")
    reader.paste(f"midships rollback {name}")
    trial.equal(reader.history()[-1]["description"], "Rollback to 5", "the revision after two refused upgrades")
    reader.check_recovered()


def conflict(reader: Reader, command: UpgradeCommand) -> None:
    """--force-conflicts takes back a field that was changed by hand, and is harmless with Helm 3."""
    reader.install()
    reader.kubectl("set", "resources", f"statefulset/{reader.release.full_name}-server", "--containers=server", "--requests=cpu=77m")
    if reader.major == 4:
        command.run("--set tuning.maxClients=500", REFUSED, "pass --force-conflicts")
    command.run("--set tuning.maxClients=500 --force-conflicts")
    reader.check_recovered()
