"""The Redis clients of examples/redis keep writing through the changes of each topology."""

from __future__ import annotations

import secrets
import signal
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from . import example_programs as examples
from .application_access import apply
from .authority import Authority
from .bed import merged, output, program
from .kubernetes import lives
from .lanes import in_lanes
from .member_operations import REDIS
from .redis_haproxy import IMAGE
from .redis_password import write
from .redis_release import CLUSTER, SENTINEL, SIGN_IN, STANDALONE, RedisRelease
from .sabotage import pod_processes
from .stock_clients import Application, Applications, running
from .trial import Trial, scenario, until

# The user of docs/redis/secure.md.
USER = {"name": "shop", "secretName": "shop", "rules": "~shop:* &shop:* +@all -@dangerous +info +role"}
SECURED = {"tls": {"secretName": "tls", "enforced": True}, "authentication": {"users": [USER]}, "connectionSecret": {"user": "shop"}}


def commands() -> dict[str, tuple[str, ...]]:
    """The command of each client, without the topology."""
    return {
        **{name: (*examples.java(f"redis/{name}"), "example.Main") for name in ("spring", "jedis", "redisson")},
        "redis-py": (str(examples.python("redis/python") / "python"), str(examples.EXAMPLES / "redis/python/write_keys.py")),
        "ioredis": examples.node("redis/node/write-keys.mjs"),
        "go-redis": examples.go("redis/go"),
    }


@scenario("stock-clients-redis", {"": False, "secured": True}, needs_power=True, product="redis")
def stock_clients(trial: Trial, is_secured: bool) -> None:
    """Six stock clients resume after a rolling restart, scaling, a killed master and a password rotation, and lose no write."""
    commands()
    trial.bed.images("haproxy:3.0")
    parts = [partial(part, is_secured=is_secured) for part in (cluster, sentinel, standalone)]
    for part in parts:
        part.__name__ = part.func.__name__
    in_lanes(trial, f"accept-stock-{'secured' if is_secured else 'redis'}", parts)


@contextmanager
def writing(release: RedisRelease, is_secured: bool, modes: dict[str, str]) -> Iterator[Applications]:
    """Installs a release, and runs every client once per mode. At the end, it rotates the password and looks for each acknowledged key."""
    release.change(merged({"connectionSecret": {"enabled": True}}, SECURED if is_secured else {}))
    authority = ""
    if is_secured:
        services = ("", "-haproxy", "-sentinel"), ("-servers", "-server-pods", "-sentinel-pods")
        names = [release.host(release.full_name + suffix) for suffix in services[0]] + [f"{release.full_name}.{release.namespace}.svc"]
        names += [f"*.{release.host(release.full_name + suffix)}" for suffix in services[1]]
        with tempfile.TemporaryDirectory() as home:
            keys = Authority(Path(home) / "authority", tuple(names)).secret()
        apply(release, "Secret", "tls", {"stringData": keys})
        apply(release, "Secret", "shop", {"stringData": {"password": secrets.token_hex(12)}})
        authority = keys["ca.crt"]
    release.install()
    members = [Application(f"{mode}-{name}", (*words, topology)) for mode, topology in modes.items() for name, words in commands().items()]
    with running(release, "REDIS_", members, authority) as applications:
        yield applications
        applications.survive("a password rotation", lambda: rotate(release, applications, is_secured))
    keys = [key for member in members for key in member.acknowledged]
    release.trial.equal(missing(release, keys), [], f"acknowledged keys that {release.chart_name} lacks")
    release.trial.figure(f"{release.chart_name}, acknowledged keys", len(keys))


def missing(release: RedisRelease, keys: list[str]) -> list[str]:
    """The keys that no master has."""
    script = f'{SIGN_IN}exec "$client" -s /run/redis/redis.sock --scan --pattern "shop:*"'
    stored = {key for pod in masters(release) for key in release.run(pod, script).split()}
    return [key for key in keys if key not in stored]


def masters(release: RedisRelease) -> list[str]:
    """The pods whose servers are masters."""
    return [pod for pod in release.pod_names() if release.information(pod, "replication")["role"] == "master"]


def midships(release: RedisRelease, command: str) -> str:
    """Runs a command of the kubectl plugin on the release."""
    return output(release.bed.net(program("midships-hook"), command, release.name, "--namespace", release.namespace))


def kill_master(release: RedisRelease) -> None:
    """Kills a master, and waits until its container has restarted and all pods are ready."""
    pod = masters(release)[0]
    before = lives(release.pods())[pod]
    killed = [one.signal(signal.SIGKILL) for one in pod_processes(release, f"statefulset.kubernetes.io/pod-name={pod}", "redis-server")]
    release.trial.check(any(killed), f"no server process of {pod} was killed")
    until(f"{pod} has restarted", lambda: lives(release.pods())[pod] != before, 60)
    release.await_ready()


def rotate(release: RedisRelease, applications: Applications, is_secured: bool) -> None:
    """Follows the manual: adds a password, and restarts the applications once the connection Secret has it."""
    old, new = applications.connection()["password"], secrets.token_hex(12)
    if is_secured:
        apply(release, "Secret", "shop", {"stringData": {"password": new, "previous-password": old}})
        midships(release, "reconcile")
    else:
        write(release, {"password": new, "previous-password": old})
        release.succeed("upgrade")
    release.trial.equal(applications.connection()["password"], new, "the password in the connection Secret")
    applications.restart()


def disturb(release: RedisRelease, applications: Applications, *sizes: dict) -> None:
    """A rolling restart, a scale-out and a scale-in to the given sizes, and a killed master."""
    applications.survive("a rolling restart", lambda: midships(release, "restart"))
    for event, size in zip(("a scale-out", "a scale-in"), sizes, strict=False):
        applications.survive(event, partial(release.succeed, "upgrade", size))
    applications.survive("a killed master", lambda: kill_master(release))


def standalone(trial: Trial, namespace: str, is_secured: bool) -> None:
    """A single server, which cannot be scaled."""
    release = RedisRelease(trial, namespace, REDIS, chart_name=STANDALONE)
    with writing(release, is_secured, {"standalone": "standalone"}) as applications:
        disturb(release, applications)


def sentinel(trial: Trial, namespace: str, is_secured: bool) -> None:
    """Each client runs twice: with the Sentinels, and through HAProxy."""
    values = {"servers": {"replicas": 2}, "haproxy": {"enabled": True, "image": IMAGE}}
    release = RedisRelease(trial, namespace, REDIS, chart_name=SENTINEL, values=values)
    with writing(release, is_secured, {"sentinel": "sentinel", "haproxy": "standalone"}) as applications:
        applications.survive("a switchover", lambda: midships(release, "switchover"))
        disturb(release, applications, {"servers": {"replicas": 3}}, {"servers": {"replicas": 2}})


def cluster(trial: Trial, namespace: str, is_secured: bool) -> None:
    """Without TLS, the cluster starts with pod IPs, and changes to names as `doctor` advises."""
    release = RedisRelease(trial, namespace, REDIS, chart_name=CLUSTER, values={"shards": {"announceHostnames": is_secured}})
    with writing(release, is_secured, {"cluster": "cluster"}) as applications:
        advice = "--set shards.announceHostnames=true"
        trial.equal(advice in midships(release, "doctor"), not is_secured, "whether doctor advises names")
        if not is_secured:
            before = lives(release.pods())
            applications.survive("the change to names", lambda: release.succeed("upgrade", {"shards": {"announceHostnames": True}}))
            trial.equal(lives(release.pods()), before, "pods and their restarts")
            trial.check(advice not in midships(release, "doctor"), "doctor still advises names")
        disturb(release, applications, {"shards": {"count": 4}}, {"shards": {"count": 3}})
        selector = f"midships/cluster={release.full_name},midships/shard=3"
        trial.equal(trial.bed.api.list("services", namespace, selector), [], "Services of the removed shard")
