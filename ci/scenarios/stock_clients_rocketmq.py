"""The RocketMQ clients of examples/rocketmq keep sending and consuming through the changes of a release."""

from __future__ import annotations

import secrets
import shutil
import signal
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from judges.rocketmq_brokers import Request
from judges.rocketmq_client import RocketMQ

from . import example_programs as examples
from .application_access import apply
from .authority import Authority
from .bed import merged, output, program
from .judging import witness_in
from .kubernetes import lives
from .release import Release
from .rocketmq_proxy import BROKERS, settled
from .sabotage import pod_processes
from .stock_clients import Application, Applications, running
from .trial import Trial, scenario, until

MODES = ("push", "broadcast", "ordered", "pull", "transactional")
NAMES = [f"shop-{client}" for client in (*MODES, "spring", "grpc", "go")]
TYPES = {"shop-ordered": "Fifo", "shop-transactional": "Transaction"}
QUEUES = 4
TRACES = "RMQ_SYS_TRACE_TOPIC"
# A proxy keeps a user's key this long.
PROXY_CACHE_SECONDS = 60
# The default of the stock clients, and of the chart.
ROUTE_REFRESH_SECONDS = 30
VALUES = {
    # A proxy rejects sends while its only name server restarts.
    "nameServers": {"count": 2},
    "brokers": {**BROKERS, "groups": 1, "clientRouteRefreshSeconds": ROUTE_REFRESH_SECONDS, "configuration": {"traceTopicEnable": True}},
    "proxy": {"enabled": True, "replicas": 1},
    "topics": [{"name": name, "queues": QUEUES, "messageType": TYPES.get(name, "Normal")} for name in NAMES],
    "consumerGroups": [{"name": name} for name in NAMES],
}
USER = {"name": "shop", "secretName": "shop", "publish": ["shop-*", TRACES], "subscribe": ["shop-*"], "groups": ["shop-*"]}
SECURED = {
    "tls": {"secretName": "tls", "enforced": True},
    "accessControl": {"secretName": "administrator", "users": [USER]},
    "connectionSecret": {"accountSecretName": "shop"},
}


@scenario("stock-clients-rocketmq", {"": False, "secured": True}, needs_power=True)
def stock_clients(trial: Trial, is_secured: bool) -> None:
    """Eight stock clients resume after scaling, a rolling restart, a killed master and a password rotation, and lose no message."""
    members = clients()
    with trial.bed.namespace(f"accept-stock-rocketmq{'-secured' if is_secured else ''}") as namespace:
        shutil.rmtree(trial.bed.explanations / namespace, ignore_errors=True)  # with the broadcast offsets of an earlier run
        release = Release(trial, namespace, "5.4.0", values=merged(VALUES, SECURED if is_secured else {}))
        authority = secure(release) if is_secured else ""
        release.install()
        access_key, secret_key = release.administrator.split()
        administrator = (access_key, secret_key)
        if is_secured:
            expire(release, administrator)
        with running(release, "ROCKETMQ_", list(members.values()), authority) as applications:
            if is_secured:
                forget_messages_before_subscriptions(applications)
            applications.survive("a scale-out", lambda: scale_out(release))
            applications.survive("a rolling restart", lambda: restart(release))
            applications.survive("a killed master", lambda: kill_master(release))
            applications.survive("a scale-in", lambda: release.succeed("upgrade", {"brokers": {"groups": 1}}))
            check_traces(release, administrator)
            rotate = rotate_user if is_secured else rotate_administrator
            applications.survive("a password rotation", lambda: rotate(release, applications))
        ordered = members["ordered"]
        in_sending_order = [name for name in ordered.acknowledged if name in ordered.received]
        trial.check([name for name in ordered.received if name in ordered.acknowledged] == in_sending_order, "the order has changed")
        trial.figure("acknowledged messages", sum(len(member.acknowledged) for member in members.values()))


def clients() -> dict[str, Application]:
    """One process for each client and mode. A JVM keeps its logs and broadcast offsets in its own home, below its working directory."""

    def java(project: str, name: str, *arguments: str) -> tuple[str, ...]:
        return (*examples.java(f"rocketmq/{project}"), f"-Duser.home={name}", "example.Main", *arguments)

    commands = {
        **{mode: java("java", mode, mode) for mode in MODES},
        **{project: java(project, project) for project in ("spring", "grpc")},
        "go": examples.go("rocketmq/go"),
    }
    return {name: Application(name, command, consumes=True) for name, command in commands.items()}


def new_keys(release: Release, user: str) -> tuple[str, str]:
    """Writes a user's name and a new secret key to the Secret of that name, and returns both."""
    key = secrets.token_hex(12)
    apply(release, "Secret", user, {"stringData": {"accessKey": user, "secretKey": key}})
    return user, key


def secure(release: Release) -> str:
    """Creates the Secrets of the declared user and of TLS, and returns the CA certificate."""
    for user in ("administrator", "shop"):
        new_keys(release, user)
    with tempfile.TemporaryDirectory() as home:
        keys = Authority(Path(home) / "authority").secret()
    apply(release, "Secret", "tls", {"stringData": keys})
    return keys["ca.crt"]


@contextmanager
def brokers(release: Release, keys: tuple[str, str]) -> Iterator[RocketMQ]:
    """An administrator's connection to the brokers."""
    with witness_in(release.bed) as witness:
        prefix = f"{release.namespace}_{release.full_name}-broker-"
        yield RocketMQ(witness, release.name_servers(1), prefix, keys=keys, tls="tls" in release.values, pending_seconds=0)


def expire(release: Release, keys: tuple[str, str]) -> None:
    """Gives every queue a message that has expired. A new consumer group must then ask for the queue's offsets."""
    with brokers(release, keys) as cluster:
        cluster.send(*(draft for name in NAMES for draft in cluster.drafts(name, "expired", 1, QUEUES)))
        cluster.age()

        def starts() -> Iterator[int]:
            for name in NAMES:
                for queue in range(QUEUES):
                    yield int(cluster.masters["0"].call(Request.QUEUE_START, topic=name, queueId=queue)["fields"]["offset"])

        until("every queue starts above offset 0", lambda: min(starts()) > 0, 60, every=2)


def forget_messages_before_subscriptions(applications: Applications) -> None:
    """A new group starts at the end of such queues, so it is not owed what was sent before its first delivery."""
    for member in applications.members:
        for name in member.missing(min(member.received.values())):
            del member.acknowledged[name]


def check_traces(release: Release, keys: tuple[str, str]) -> None:
    """The trace topic must grow."""
    with brokers(release, keys) as cluster:
        master = cluster.masters["0"]
        before = master.end(TRACES, 0)
        until("the clients store traces", lambda: master.end(TRACES, 0) > before, 30, every=1)


def midships(release: Release, command: str) -> None:
    """Runs a command of the kubectl plugin on the release."""
    output(release.bed.net(program("midships-hook"), command, release.name, "--namespace", release.namespace))


def scale_out(release: Release) -> None:
    """Adds a broker group, and waits until every client can know it."""
    release.succeed("upgrade", {"brokers": {"groups": 2}})
    time.sleep(ROUTE_REFRESH_SECONDS)


def restart(release: Release) -> None:
    """Replaces every server."""
    before = set(lives(release.pods()).values())
    midships(release, "restart")
    until("the proxy has been replaced", lambda: settled(release), 240)
    release.trial.equal(before & set(lives(release.pods()).values()), set(), "pods that were not replaced")


def kill_master(release: Release) -> None:
    """Kills the master that has the ordered topic, and waits until its container has restarted and all pods are ready."""
    pod = f"{release.full_name}-broker-0-master-0"
    before = lives(release.pods())[pod]
    killed = [one.signal(signal.SIGKILL) for one in pod_processes(release, f"statefulset.kubernetes.io/pod-name={pod}", "java")]
    release.trial.check(any(killed), f"no server process of {pod} was killed")
    until(f"{pod} has restarted", lambda: lives(release.pods())[pod] != before, 60)
    release.await_ready(240)


def rotate_user(release: Release, applications: Applications) -> None:
    """Follows the manual: changes the declared user's key, and restarts the applications once the proxy accepts it."""
    _, key = new_keys(release, "shop")
    midships(release, "reconcile")
    release.trial.equal(applications.connection()["password"], key, "the password in the connection Secret")
    time.sleep(PROXY_CACHE_SECONDS)
    applications.restart()


def rotate_administrator(release: Release, applications: Applications) -> None:
    """Follows the manual: upgrades to a second administrator, and deletes the first. The applications keep their generated user."""

    def mqadmin(command: str, *flags: str) -> None:
        pod = ["--namespace", release.namespace, "exec", f"{release.full_name}-broker-0-master-0"]
        said = output([*release.bed.kubectl, *pod, "--", "sh", "/scripts/cli.sh", command, "-c", release.full_name, *flags])
        release.trial.check("success" in said, f"{command} failed: {said}")

    former, login = release.administrator.split()[0], applications.connection()["password"]
    user, key = new_keys(release, "successor")
    mqadmin("createUser", "-t", "Super", "-u", user, "-p", key)
    release.succeed("upgrade", {"accessControl": {"secretName": user}})
    until("the proxy has been replaced", lambda: settled(release), 240)
    release.trial.equal(applications.connection()["password"], login, "the password in the connection Secret")
    mqadmin("deleteUser", "-u", former)
