"""`midships upgrade` for releases with another owner, a post-renderer, an unfinished revision, or another chart than this version's."""

from __future__ import annotations

import os
import re
import shlex

from release_check.releases import RELEASES

from .advice import Reader
from .advice_helm import BLOCKED, CHANGE, HELMS, await_job, fail, kill_during, unblock
from .application import render
from .argo import as_list, as_objects
from .bed import ROOT, VERSION, merged, output
from .compatibility import released_chart, released_checkout
from .gitops import check_keys, write_keys
from .offerings import publish
from .post_render import TEAM, through, write
from .trial import Trial, scenario
from .upgrade_command_user import ONLY_PREVIEWED, REFUSED, Case, UpgradeCommand, Values, run_cases

SETTING, SET_VALUES = "--set tuning.maxClients=500", {"tuning": {"maxClients": 500}}
NOT_PREVIEWED = "cannot be previewed"


@scenario("upgrade-command-special", HELMS, needs_power=True, product="redis")
def special(trial: Trial, major: int) -> None:
    """`midships upgrade` only previews for GitOps and subcharts, and handles post-renderers, unfinished revisions and offerings."""
    run_cases(trial, major, [argo_cd, flux, subchart, post_renderer, failed_revisions, pending_revision, offering, newer_chart])


def check_only_previewed(command: UpgradeCommand, owner: str, to_commit: Values) -> None:
    """The command prints the change and the values to commit, and changes nothing, even with --yes."""
    trial = command.engineer.trial
    with command.changing_nothing():
        command.run(f"{SETTING} --yes", ONLY_PREVIEWED, "tuning.maxClients: 10000 -> 500", f"belong to {owner}", "maxClients: 500")
        preview = command.preview(SETTING)
        command.run("--set 'version=Redis 6.2'", REFUSED, "cannot read")
        if owner != "its parent chart":
            said = command.engineer.laptop.run(f"midships rollback {command.engineer.release.name}").stderr
            trial.check("revert them in Git" in said, f"a rollback is not refused: {said}")
    trial.equal((preview["managedBy"], preview["valuesToCommit"], preview["helmCommand"]), (owner, to_commit, None), "the preview")


def argo_cd(reader: Reader, command: UpgradeCommand) -> None:
    """Argo CD leaves no Helm release. It annotates each object, and can overwrite the label that names the release."""
    release = reader.release
    rendered = as_objects(release.bed, render(release, reader.major).partition("---\n")[2])
    objects = [found for found in rendered if "helm.sh/hook" not in found["metadata"].get("annotations", {})]
    for found in objects:
        tracking = {"argocd.argoproj.io/tracking-id": f"shop:/{found['kind']}:{release.namespace}/{found['metadata']['name']}"}
        found["metadata"] = merged(found["metadata"], {"annotations": tracking, "labels": {"app.kubernetes.io/instance": "shop"}})
    output([*release.bed.kubectl, "apply", "--namespace", release.namespace, "--filename", "-"], input=as_list(objects))
    release.await_ready()
    check_only_previewed(command, "Argo CD", SET_VALUES)


def flux(reader: Reader, command: UpgradeCommand) -> None:
    """Flux installs a Helm release, and labels its objects with a post-renderer."""
    release = reader.release
    labels = {"helm.toolkit.fluxcd.io/name": release.name, "helm.toolkit.fluxcd.io/namespace": release.namespace}
    policy = write(reader.laptop.home / "flux.yaml", {"labels": [{"set": labels}]})
    release.install(major=3, chart=[*release.chart, *through(3, policy)])
    check_only_previewed(command, "Flux", SET_VALUES)


def subchart(reader: Reader, command: UpgradeCommand) -> None:
    """The values to commit are under the alias, whether or not the flags name it."""
    release, parent = reader.release, reader.laptop.home
    dependency = {"name": release.chart_name, "version": VERSION, "alias": "cache"}
    write(parent / "Chart.yaml", {"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [dependency]})
    reader.paste("mkdir shop && mv Chart.yaml charts shop")
    release.values = {"cache": release.values}
    release.install(major=reader.major, chart=[str(parent / "shop")])
    check_only_previewed(command, "its parent chart", {"cache": SET_VALUES})
    preview = command.preview("--set cache.tuning.maxClients=500")
    reader.trial.equal(preview["valuesToCommit"], {"cache": SET_VALUES}, "the values to commit, given the alias")
    preview = command.preview(f"{SETTING},global.imageRegistry=mirror.example.org")
    expected = {"cache": SET_VALUES, "global": {"imageRegistry": "mirror.example.org"}}
    reader.trial.equal(preview["valuesToCommit"], expected, "the values to commit, with a global one")
    for path in ("global.imageRegistry=mirror.example.org", "cache.enabled=false"):
        command.run(f"--set {path} --fail-on-data-loss", REFUSED, NOT_PREVIEWED, path.partition("=")[0])
    release.succeed("upgrade", {"cache": SET_VALUES}, major=reader.major, chart=[str(parent / "shop")])
    reader.trial.check("tuning.maxClients: 500 -> 10000" in reader.paste(f"midships rollback {release.name}"), "no preview of the rollback")
    reader.trial.equal(reader.history()[-1]["description"], "Rollback to 1", "the newest revision")


def post_renderer(reader: Reader, command: UpgradeCommand) -> None:
    """A post-renderer is noticed until --no-post-renderer drops it."""
    release, home = reader.release, reader.laptop.home
    renderer = shlex.join(through(reader.major, write(home / "policy.yaml", {"labels": [{"set": {TEAM: "shop"}}]})))
    if reader.major == 4:
        reader.paste(f"helm plugin install {ROOT / 'hooks/post-render'}")
    reader.paste(f"helm install {release.name} $CHARTS/redis -f {write(home / 'values.yaml', release.values)} {renderer}")

    def has_label() -> bool:
        return TEAM in reader.kubectl("get", "service", release.full_name, "--show-labels")

    for number, flags, is_kept in ((500, renderer, True), (600, "--no-post-renderer", False)):
        setting = f"--set tuning.maxClients={number}"
        with command.changing_nothing():
            command.run(f"{setting} --yes --skip-plan", REFUSED, "seems to have used a post-renderer", TEAM, "--no-post-renderer")
        with command.adding_revision({"tuning": {"maxClients": number}}):
            printed = command.run(f"{setting} {flags}").stdout
        reader.trial.equal((has_label(), "--post-renderer" in printed), (is_kept, is_kept), "the label, and the flag in the Helm command")
    command.preview("--skip-plan")


def failed_revisions(reader: Reader, command: UpgradeCommand) -> None:
    """The values of a refused revision are dropped. Those of an applied one must be repeated or replaced."""
    trial, installed = reader.trial, reader.release.values
    reader.install()
    fail(reader, "upgrade", {"authentication": {"secretName": "mistyped"}})
    command.run(SETTING, 0, "Revision 2 has failed", "relative to revision 1", "tuning.maxClients: 10000 -> 500")
    trial.equal(command.helm("get values"), merged(installed, SET_VALUES), "the values after a revision that was not applied")

    applied = merged(BLOCKED, CHANGE)
    fail(reader, "upgrade", applied, timeout="45s")
    unblock(reader)
    await_job(reader, "after")
    trial.equal(reader.setting("maxclients"), "777", "the setting of the failed revision")
    with command.changing_nothing():
        command.run("--set tuning.slowRemembered=64", REFUSED, "would take back", "tuning.maxClients", "server.pod.volumes")
    with command.adding_revision({"tuning": {"maxClients": 888}}):
        repeated = write(reader.laptop.home / "repeated.yaml", BLOCKED)
        command.run(f"-f {repeated} --set tuning.maxClients=888", 0, "relative to revision 4", "tuning.maxClients: 777 -> 888")
    reader.check_recovered()


def pending_revision(reader: Reader, command: UpgradeCommand) -> None:
    """After Helm was killed, the command refuses, and works after the command that it advises."""
    reader.install()
    kill_during(reader, "before", "upgrade", CHANGE)
    await_job(reader, "before")
    with command.changing_nothing():
        said = command.run(SETTING, REFUSED, "is pending-upgrade").stderr
    reader.paste(reader.printed(said, "midships unlock"))
    command.run(SETTING, 0, "tuning.maxClients: 10000 -> 500")
    reader.trial.equal(reader.setting("maxclients"), "500", "the server's setting")
    reader.check_recovered()


def offering(reader: Reader, command: UpgradeCommand) -> None:
    """The preview of another size has the effects of the values behind it. A locked value is refused."""
    release, name = reader.release, "trial-cache"
    sizes = [{"name": size, "help": size, "values": {"tuning": {"databases": count}}} for size, count in (("small", 16), ("large", 24))]
    texts = {"chart": "redis", "name": name, "version": "1.0.0", "title": "Trial cache", "description": "A cache for a trial."}
    rules = {"others": "Locked", "locked": release.values, "hidden": ["hook.image"], "sizes": {"default": "small", "choices": sizes}}
    publish(reader.trial, {**texts, **rules})
    release.values = {"size": "small"}
    release.install(major=reader.major, chart=[f"{release.bed.publish()}/{name}", *release.bed.plain])
    with command.changing_nothing():
        command.run(SETTING, REFUSED, "tuning", "nothing was changed")
        preview = command.preview("--set size=large")
    reader.trial.check(preview["plan"] is not None, f"the pre-upgrade Job was not planned: {preview['notes']}")
    with command.adding_revision({"size": "large"}), command.changing_pods(preview):
        command.run("--set size=large", 0, "size: small -> large", "tuning.databases: 16 -> 24", "DOWNTIME", "Pods restarted: server-0")
    reader.trial.equal(reader.setting("databases"), "24", "the server's setting")


def newer_chart(reader: Reader, command: UpgradeCommand) -> None:
    """The command says that it cannot preview a chart that is newer than itself, and still upgrades to it and with it."""
    reader.install()
    # values.yaml keeps the tag of the hook image that exists.
    for file in (path for path in (reader.laptop.home / "charts/redis").rglob("*") if path.is_file() and path.name != "values.yaml"):
        file.write_text(re.sub(rf"\b{re.escape(VERSION)}\b", "99.0.0", file.read_text()))
    command.run("--chart $CHARTS/redis", 0, NOT_PREVIEWED, "99.0.0 is newer", f'chart version: "{VERSION}" -> "99.0.0"')
    reader.trial.equal(command.helm("history")[-1]["chart"], "redis-99.0.0", "the chart of the release")
    with command.changing_nothing():
        command.run(f"{SETTING} --fail-on-data-loss", REFUSED, NOT_PREVIEWED, "the risks are unknown")
    with command.adding_revision(SET_VALUES):
        command.run(SETTING, 0, NOT_PREVIEWED, "tuning.maxClients: 10000 -> 500")


@scenario("upgrade-command-released", HELMS, needs_power=True, product="redis")
def released(trial: Trial, major: int) -> None:
    """`midships upgrade` changes a Redis with the chart of each released commit, and moves the newest to this version."""
    for release in RELEASES:
        released_checkout(trial, release.commit)
    run_cases(trial, major, [released_case(release.commit) for release in RELEASES])


def released_case(commit: str) -> Case:
    """The case of one released commit."""

    def case(reader: Reader, command: UpgradeCommand) -> None:
        release = reader.release
        release.install(major=reader.major, chart=released_chart(release, commit))
        write_keys(release)
        with command.changing_nothing():
            preview = command.preview(SETTING)
        reader.trial.check(preview["plan"] is not None, f"the pre-upgrade Job was not planned: {preview['notes']}")
        with command.adding_revision(SET_VALUES), command.changing_pods(preview):
            command.run(SETTING, 0, "tuning.maxClients: 10000 -> 500", f"The effects are those of chart version {VERSION}")
        if commit == RELEASES[-1].commit:
            move_to_this_version(reader, command)
        reader.trial.equal(reader.setting("maxclients"), "500", "the server's setting")
        check_keys(release)

    case.__name__ = commit
    return case


def move_to_this_version(reader: Reader, command: UpgradeCommand) -> None:
    """Moves to the published chart and its hook image, from the network that reaches the registry. The server gets the pod program."""
    release, bed, home = reader.release, reader.release.bed, reader.laptop.home
    source = ["--registry", bed.publish(), "--version", VERSION, *bed.plain, "--set", "hook.image.repository=null"]
    environment = ["env", f"HOME={home}", f"PATH={home / 'bin'}:{os.defpath}"]
    printed = output(bed.net(*environment, "midships", "upgrade", release.name, "-n", release.namespace, "--yes", *source))
    versions = f'chart version: "{RELEASES[-1].version}" -> "{VERSION}"'
    reader.trial.check(versions in printed, f"the preview lacks the versions:\n{printed}")
    newest = command.helm("history")[-1]
    reader.trial.equal((newest["status"], newest["chart"]), ("deployed", f"redis-{VERSION}"), "the newest revision")
    reader.trial.equal(release.without_program(), [], "servers that still run scripts")
