"""The RabbitMQ clients of examples/rabbitmq keep sending and consuming through the changes of a release."""

from __future__ import annotations

import secrets
import signal
import tempfile
from functools import partial
from pathlib import Path

from . import example_programs as examples
from .authority import Authority
from .bed import output, program
from .kubernetes import lives
from .rabbitmq_release import RabbitMQ
from .sabotage import pod_processes
from .stock_clients import Application, Applications, running
from .trial import Trial, scenario, until

SECURED = {
    "tls": {"secretName": "tls", "enforced": True},
    "topology": {
        "vhosts": [{"name": "shop"}],
        "users": [{"name": "shop", "secretName": "shop"}],
        "permissions": [{"user": "shop", "vhost": "shop", "configure": ".*", "write": ".*", "read": ".*"}],
    },
    "connectionSecret": {"user": "shop"},
}


@scenario("stock-clients-rabbitmq", {"": False, "secured": True}, needs_power=True, product="rabbitmq")
def stock_clients(trial: Trial, is_secured: bool) -> None:
    """Four stock clients resume after scaling, a rolling restart, killed nodes and a password rotation, and lose no message."""
    commands = {
        "spring": (*examples.java("rabbitmq/spring"), "example.Main"),
        "celery": (str(examples.python("rabbitmq/celery") / "python"), str(examples.EXAMPLES / "rabbitmq/celery/tasks.py")),
        "amqplib": examples.node("rabbitmq/node/orders.mjs"),
        "amqp091-go": examples.go("rabbitmq/go"),
    }
    members = [Application(name, command, consumes=True) for name, command in commands.items()]
    with trial.bed.namespace(f"accept-stock-rabbitmq{'-secured' if is_secured else ''}") as namespace:
        release = RabbitMQ(trial, namespace, values={"replicas": 1, "connectionSecret": {"enabled": True}})
        authority = secure(release) if is_secured else ""
        release.install()
        with running(release, "RABBITMQ_", members, authority) as applications:
            # In this order, clients and queue leaders have spread to the nodes that the scale-in removes.
            applications.survive("a scale-out", partial(release.succeed, "upgrade", {"replicas": 3}))
            applications.survive("killed nodes", partial(kill_each_node, release))
            restart = trial.bed.net(program("midships-hook"), "restart", release.name, "--namespace", namespace)
            applications.survive("a rolling restart", lambda: output([*restart]))
            applications.survive("a scale-in", partial(release.succeed, "upgrade", {"replicas": 1}))
            secret = "shop" if is_secured else f"{release.full_name}-password"
            applications.survive("a password rotation", partial(rotate, release, applications, secret))
        trial.figure("acknowledged messages", sum(len(member.acknowledged) for member in members))


def secure(release: RabbitMQ) -> str:
    """Declares a user and enforces TLS. Returns the CA certificate."""
    with tempfile.TemporaryDirectory() as home:
        keys = Authority(Path(home) / "authority", (release.host(), f"{release.full_name}.{release.namespace}.svc")).secret()
    release.put_secret("tls", keys)
    release.put_secret("shop", {"password": secrets.token_hex(12)})
    release.change(SECURED)
    return keys["ca.crt"]


def kill_each_node(release: RabbitMQ) -> None:
    """Kills one node after the other, so that every client loses both its connection and the leader of its queue."""

    def kill(pod: str) -> None:
        before = lives(release.pods())[pod]
        killed = [one.signal(signal.SIGKILL) for one in pod_processes(release, f"statefulset.kubernetes.io/pod-name={pod}", "beam.smp")]
        release.trial.check(any(killed), f"no server process of {pod} was killed")
        until(f"{pod} has restarted", lambda: lives(release.pods())[pod] != before, 60)
        release.await_ready(300)

    for ordinal in release.ordinals:
        kill(release.pod(ordinal))


def rotate(release: RabbitMQ, applications: Applications, secret: str) -> None:
    """Follows the manual: changes the password, upgrades, and restarts the applications."""
    password = secrets.token_hex(12)
    release.put_secret(secret, {"password": password})
    release.succeed("upgrade")
    release.trial.equal(applications.connection()["password"], password, "the password in the connection Secret")
    applications.restart()
