"""Redis 8.8: slot migration, ACL users from Secrets and disabled commands."""

from __future__ import annotations

from .redis_cluster import to_shards
from .redis_load import Filling, RedisLoad
from .redis_release import CLUSTER, RedisRelease
from .trial import Trial, scenario, until

USER = {"name": "shop", "secretName": "shop", "rules": "~shop:* +@all -@dangerous"}
RATE = 500


def set_password(release: RedisRelease, password: str) -> None:
    """Creates or replaces the user's Secret."""
    release.bed.api.delete("secrets", release.namespace, "shop")
    release.bed.api.create("secrets", release.namespace, {"metadata": {"name": "shop"}, "stringData": {"password": password}})


def as_user(release: RedisRelease, pod: str, password: str, *words: str) -> str:
    """The response to a command of the user."""
    return release.run(pod, 'redis-cli --no-auth-warning --user shop --pass "$@" 2>&1', password, *words).strip()


def check_no_import(release: RedisRelease) -> None:
    """Checks that keys moved with MIGRATE, because an atomic import can lose them."""
    commands = {command for pod in release.pod_names() for command in release.information(pod, "commandstats")}
    release.trial.check("cmdstat_restore-asking" in commands, "no key moved with MIGRATE")
    release.trial.check("cmdstat_cluster|syncslots" not in commands, "a server took part in an atomic slot migration")


@scenario("redis-cluster-scale", {"8-8": ()})
def scale(trial: Trial) -> None:
    """8.8: three shards become five and three again, under load; new shards have the ACL users."""
    with trial.bed.namespace("accept-redis-scale-8-8") as namespace:
        values = {"authentication": {"users": [USER]}, "tuning": {"disabledCommands": ["FLUSHALL"]}}
        release = RedisRelease(trial, namespace, "Redis 8.8", chart_name=CLUSTER, values=values)
        set_password(release, "first")
        release.install()
        filling = Filling(trial, release.target(), 30, (100, 16_384))
        load = RedisLoad(trial, release.target(), rate=RATE, keys=10_000)
        for shards in (5, 3):
            to_shards(release, shards)
            check_no_import(release)
            trial.equal(as_user(release, release.pod_names()[-1], "first", "PING"), "PONG", "the user's login on the last shard")
            load.go_on(RATE)
        summary = load.stop()
        faults = {name: summary[name] for name in ("unread", "damaged", "lost", "stale", "failed")}
        trial.equal(faults, dict.fromkeys(faults, 0), f"faults under load, first {summary['findings']}")
        filling.check()


@scenario("redis-access")
def access(trial: Trial) -> None:
    """7.0 to 8.8: mistakes in users and modules are refused, a command in the AOF is disabled, and a user's password is rotated."""
    with trial.bed.namespace("accept-redis-access") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.0")
        release.install()
        trial.bed.images("redis:8.8")
        (pod,) = release.pod_names()
        release.run(pod, "sh /scripts/cli.sh -n 3 XADD events 1 kind paid")
        trial.check("has streams" in release.refused("upgrade", {"version": "Redis 8.8"}), "an upgrade to 8.8 with a stream is refused")
        release.run(pod, "sh /scripts/cli.sh -n 3 DEL events")
        for command in ("SET flushed 1", "FLUSHDB", "SET shop:kept 1"):
            release.cli(pod, *command.split())

        release.change({"version": "Redis 8.8"})
        wrong = {"authentication": {"users": [{**USER, "rules": "+gte"}]}, "tuning": {"bundledModules": "Enabled"}}
        message = release.refused("upgrade", wrong)
        for field in ("authentication.users[0].rules", "authentication.users[0].secretName", "tuning.bundledModules"):
            trial.check(field in message, f"the refusal does not name {field}: {message}")

        set_password(release, "first")
        release.renew("users and commands", {"authentication": {"users": [USER]}, "tuning": {"disabledCommands": ["flushdb", "KEYS"]}})
        trial.check("unknown command" in release.cli(pod, "FLUSHDB"), "FLUSHDB is not disabled")
        trial.equal(release.cli(pod, "DBSIZE").strip(), "1", "keys after the upgrade")
        trial.equal(as_user(release, pod, "first", "GET", "shop:kept"), "1", "the user's own key")
        trial.check("NOPERM" in as_user(release, pod, "first", "GET", "other"), "the user can read other keys")

        set_password(release, "second\n")
        release.check_downgrade_refused("Redis 7.0")
        until("the new password works", lambda: as_user(release, pod, "second", "PING") == "PONG", 240, every=5)
        trial.equal(as_user(release, pod, "second\n", "PING"), "PONG", "a login with the Secret's exact bytes")
        trial.check("WRONGPASS" in as_user(release, pod, "first", "PING"), "the old password still works")
