"""Upgrades from the released charts and hook image to the working tree."""

from __future__ import annotations

import os
import re
import shutil
import tempfile
from collections.abc import Iterator
from itertools import cycle, product
from pathlib import Path

from release_check.releases import RELEASES

from .bed import CACHE, ROOT, command_result, output, program
from .chart_release import ChartRelease, Helm
from .kubernetes import lives
from .load import TOPIC, Load
from .rabbitmq_release import RabbitMQ, declared
from .redis_load import Filling, RedisLoad
from .redis_release import CLUSTER, SENTINEL, STANDALONE, RedisRelease
from .release import OPEN, OpenRelease, Release
from .trial import Trial, scenario, until

PUSHED: set[str] = set()
RESTART = {"pod": {"annotations": {"restarted": "once"}}}
SERIES_TAG = {"server": {"image": {"exactTag": False}}}
PACKED = {"spreadOverNodes": False}
# The values that keep a release of 0.7.0 or older as it is.
KEPT = {
    STANDALONE: {**SERIES_TAG, "persistence": {"flush": "EverySecond"}},
    SENTINEL: {**SERIES_TAG, **PACKED},
    CLUSTER: {**SERIES_TAG, **PACKED, "shards": {"announceHostnames": False}},
    "rabbitmq": {**SERIES_TAG, **PACKED},
    "rocketmq": {**OPEN, **PACKED, "connectionSecret": {"enabled": False}, "controllers": {"requireReplica": False}},
}


@scenario("upgrade-from-released", {"last": ()}, needs_power=True, product="rocketmq")
def upgrade_from_last(trial: Trial) -> None:
    """All charts of the last release are installed, filled, upgraded, restarted and read back."""
    checkout = released_checkout(trial, RELEASES[-1].commit)
    for chart in (CLUSTER, SENTINEL, STANDALONE):
        with trial.bed.namespace(f"accept-released-{chart}") as namespace:
            check_redis(RedisRelease(trial, namespace, "Redis 7.0", chart_name=chart), checkout)
    with trial.bed.namespace("accept-released-rocketmq") as namespace:
        values = {"nameServers": {"count": 2}, "brokers": {"replicasPerGroup": 0}}
        check_rocketmq(OpenRelease(trial, namespace, "5.4.0", values=values), checkout)
    with trial.bed.namespace("accept-released-rabbitmq") as namespace:
        check_rabbitmq(RabbitMQ(trial, namespace, values=declared(["orders"])), checkout)


@scenario("upgrade-from-released", {"older": ()}, needs_power=True, product="redis")
def upgrade_from_older(trial: Trial) -> None:
    """A Redis of each older release keeps its keys in the rolling restart of the upgrade, and a second upgrade restarts nothing."""
    for released, chart in zip(RELEASES[:-1], cycle((STANDALONE, SENTINEL))):
        with trial.bed.namespace(f"accept-released-{released.commit}") as namespace:
            release = RedisRelease(trial, namespace, "Redis 7.0", chart_name=chart)
            filling = install_filled(release, released.commit)
            release.succeed("upgrade")
            read_back(release, filling)
            upgrade(release)


@scenario("rollback-to-released", {"unpersisted": ()}, needs_power=True, product="redis")
def rollback_unpersisted(trial: Trial) -> None:
    """A server without persistence keeps running in an upgrade from the last release and its rollback, even if its template changes."""
    for legacy in ("Auto", "Enabled"):
        persistence = {"mode": "None", "storage": {"mode": "EmptyDir"}}
        values = {"persistence": persistence, "checkReplacements": False, "platform": {"legacyDefaults": legacy}}
        with trial.bed.namespace(f"accept-rollback-{legacy.lower()}") as namespace:
            release = RedisRelease(trial, namespace, "Redis 7.0", values=values)
            filling = install_filled(release, RELEASES[-1].commit)
            for _ in range(2):
                upgrade(release)
                filling.check()
                roll_back(release)
                filling.check()
            upgrade(release)
            upgrade(release)
            filling.check()


@scenario("rollback-to-released", {"stopped": ()}, needs_power=True, product="redis")
def rollback_stopped(trial: Trial) -> None:
    """The rollback of a stopped release, to a running or a stopped revision of the last release, works or is refused, and loses no key."""
    for chart, revision in product((STANDALONE, SENTINEL), (1, 2)):
        with trial.bed.namespace(f"accept-rollback-{chart}-{revision}") as namespace:
            release = RedisRelease(trial, namespace, "Redis 7.0", chart_name=chart)
            filling = install_filled(release, RELEASES[-1].commit)
            release.succeed("upgrade", {"stopped": revision == 2}, chart=released_chart(release, RELEASES[-1].commit))
            release.succeed("upgrade")
            release.succeed("upgrade", {"stopped": True})
            result = Helm.rollback(release, revision).finish()
            trial.note(f"the rollback of {chart} to revision {revision} exited with code {result.returncode}: {result.stderr[-1000:]}")
            if result.returncode == 0 and revision == 1:
                read_back(release, filling)
            else:
                trial.equal(release.pods(), [], "the pods of the stopped release")
            if result.returncode != 0:
                [applied] = set(re.findall(rf"`helm rollback {release.name} (\d+)", result.stderr))
                trial.equal(Helm.rollback(release, int(applied)).finish().returncode, 0, "exit code of the command in the refusal")
            release.succeed("upgrade", {"stopped": False})
            read_back(release, filling)


def released_checkout(trial: Trial, commit: str, profile: str = "dev") -> Path:
    """The sources of a released commit with its hook binary, built once. An optimized build replaces a development build."""
    checkout = CACHE / "released" / commit
    if not (checkout / "midships-hook").exists() or (profile == "release" and not (checkout / "optimized").exists()):
        trial.note(f"building the hook of {commit}, once")
        checkout.mkdir(parents=True, exist_ok=True)
        output(["git", "archive", "--output", checkout / "sources.tar", commit], cwd=ROOT)
        output(["tar", "-xf", "sources.tar"], cwd=checkout)
        # With the current Cargo settings and the features of the whole workspace, most dependencies are already compiled.
        shutil.copytree(ROOT / ".cargo", checkout / ".cargo", dirs_exist_ok=True)
        settings = re.search(r"^\[profile\.dev\].*?(?=^\[profile\.release\])", (ROOT / "Cargo.toml").read_text(), re.M | re.S)[0]
        (checkout / "profile.toml").write_text(re.sub(r"(?m)^midships-.*\n", "", settings))
        build = ["cargo", "build", "--locked", "--config=profile.toml", "--workspace", "--target-dir=target", f"--profile={profile}"]
        names = ["midships-hook", *(["midships-pod"] if (checkout / "hooks/pod").exists() else [])]
        output([*build, *(f"--bin={name}" for name in names)], cwd=checkout, env={**os.environ, "CARGO_INCREMENTAL": "0"})
        for name in reversed(names):
            next(checkout.glob(f"target/*/*/{name}")).rename(checkout / name)
        if profile == "release":
            (checkout / "optimized").touch()
    return checkout


def released_chart(release: ChartRelease, commit: str, profile: str = "dev") -> list[str]:
    """Helm's arguments for a released chart with its own hook image."""
    checkout = released_checkout(release.trial, commit, profile)
    version = next(item.version for item in RELEASES if item.commit == commit)
    if commit not in PUSHED:
        with tempfile.TemporaryDirectory(prefix="midships-released-") as directory:
            image = Path(directory, "hook.tar")
            hook = shutil.copy(checkout / "midships-hook", directory)
            # `midships image` requires a pod program, which the charts up to 0.7 neither have nor run.
            shutil.copy(checkout / "midships-pod" if (checkout / "hooks/pod").exists() else program("midships-pod"), directory)
            output([program("midships"), "image", "--allow-large-images", "--binary", hook, "--out", image])
            release.bed.testbed("push", image, f"{commit}/hook:{version}")
        PUSHED.add(commit)
    release.values.pop("hook", None)  # the scenario defaults set hook.outputLogs, which the first release does not have
    if policy := release.values.get("networkPolicy"):
        release.values["networkPolicy"] = {key: value for key, value in policy.items() if key != "namespaces"}
    release.kept = KEPT[release.chart_name]
    return [str(checkout / "charts" / release.chart_name), f"--set=hook.image.repository={release.bed.registry}/{commit}/hook"]


def install_released(release: ChartRelease, checkout: Path) -> None:
    """Installs the released chart with the released hook image."""
    release.install(chart=released_chart(release, checkout.name))


def upgrade(release: ChartRelease, *, restarts: bool = False) -> None:
    """Upgrades to the working tree, which must not restart a server unless `restarts` is set."""
    before = lives(release.pods())
    release.trial.figure(f"{release.chart_name} upgrade", f"{release.succeed('upgrade'):.1f} s")
    if not restarts:
        release.trial.equal(lives(release.pods()), before, f"uid and restarts of the {release.chart_name} pods after the upgrade")
    members = release.bed.api.list("statefulsets", release.namespace)
    owners = {owner["name"] for member in members for owner in member["metadata"].get("ownerReferences", [])}
    release.trial.check(f"{release.full_name}-after" not in owners, "a hook object still owns a StatefulSet")


def refuse_new_defaults(release: ChartRelease) -> None:
    """An upgrade is refused without the values that keep the release as it is."""
    kept, release.kept = release.kept, {}
    release.trial.check("defaults-changed" in release.refused("upgrade", {}), "the refusal does not name the defaults")
    release.kept = kept


def roll_back(release: ChartRelease, *, restarts: bool = False) -> None:
    """Rolls back to the first revision, which must not restart a server unless `restarts` is set."""
    before, result = lives(release.pods()), Helm.rollback(release, 1).finish()
    release.trial.equal(result.returncode, 0, f"exit code of the rollback to the released chart ({result.stderr[-2000:]})")
    if not restarts:
        release.trial.equal(lives(release.pods()), before, "uid and restarts of the pods after the rollback")


def install_filled(release: RedisRelease, commit: str) -> Filling:
    """Installs a released chart, and writes keys."""
    release.install(chart=released_chart(release, commit))
    return Filling(release.trial, release.target(), 5, (100, 16_384))


def read_back(release: RedisRelease, filling: Filling) -> None:
    """Checks the keys after a restart."""
    # kube-proxy routes to a pod only some time after it is ready.
    connect = release.bed.net("bash", "-c", ': <"/dev/tcp/$0"', release.target().servers[0].replace(":", "/"))
    until("the Service accepts connections", lambda: command_result([*connect]).returncode == 0, 30, every=1)
    filling.check()


def exchanges(release: ChartRelease) -> Iterator[None]:
    """Upgrades, rolls back and upgrades again, and yields after each. Each replaces the scripts by the pod program, or the reverse."""
    for change in (upgrade, roll_back, upgrade):
        change(release, restarts=True)
        yield
        expected = len(release.pods()) if change is roll_back else 0
        release.trial.equal(len(release.without_program()), expected, f"pods that run scripts after `{change.__name__}`")
        release.trial.equal({restarts for _, restarts in lives(release.pods()).values()}, {0}, "restarts of containers")


def drop_scripts(release: ChartRelease) -> None:
    """Once no pod runs the scripts, an upgrade deletes them and restarts nothing."""
    upgrade(release)
    scripts = release.bed.api.get("configmaps", release.namespace, f"{release.full_name}-scripts")
    release.trial.equal(scripts, None, "the ConfigMap of the scripts")


def check_redis(release: RedisRelease, checkout: Path) -> None:
    """No write is lost while the upgrade, a rollback and a second upgrade exchange scripts and pod program. A third restarts nothing."""
    trial, filling = release.trial, install_filled(release, checkout.name)
    refuse_new_defaults(release)
    load = RedisLoad(trial, release.target(), rate=1_000, keys=2_000)
    for _ in exchanges(release):
        load.go_on()
        filling.check()
    load.finish(failed=None, least_rate=500, has_outages=True)
    drop_scripts(release)
    release.renew("annotation", {"server": RESTART}, "server")
    read_back(release, filling)


def check_rabbitmq(release: RabbitMQ, checkout: Path) -> None:
    """No confirmed message is lost in the upgrade, or in a rolling restart that mixes old and new agents."""
    install_released(release, checkout)
    load = release.load(["orders"])
    refuse_new_defaults(release)
    upgrade(release)
    release.upgrade({"server": RESTART}, restarts=True)
    release.check_one_cluster()
    load.verify()


def check_rocketmq(release: Release, checkout: Path) -> None:
    """No send fails while scripts and pod program are exchanged, and the brokers have every message afterwards."""
    install_released(release, checkout)
    load = Load(release, watched=2, known=2, rate=50)
    refuse_new_defaults(release)
    for _ in exchanges(release):
        load.await_listed(2)
    acknowledged = load.finish()["acknowledged"]
    drop_scripts(release)
    where = ["exec", "-n", release.namespace, min(release.broker_lives()), "-c", "broker"]
    printed = output([*release.bed.kubectl, *where, "--", "sh", "/scripts/cli.sh", "printMsg", "-t", TOPIC, "-d", "false"])
    release.trial.equal(len(set(re.findall(r"MSGID: (\w+)", printed))), acknowledged, "messages read back from the brokers")
