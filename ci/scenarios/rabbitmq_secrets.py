"""RabbitMQ: TLS, and the rotation of certificates, passwords and the Erlang cookie."""

from __future__ import annotations

import subprocess
import sys
import tempfile
from pathlib import Path

from . import tls_tunnel
from .authority import KEYS, Authority, presented
from .bed import command_result
from .rabbitmq_load import Load
from .rabbitmq_release import RabbitMQ
from .trial import Trial, scenario, until

OLD, NEW = "old pa$$word #1", "new 'password' #2"
OLD_COOKIE, NEW_COOKIE = "OLDCOOKIE" * 4, "NEWCOOKIE" * 4
VALUES = {
    "authentication": {"source": "Secret", "secretName": "passwords", "secretKey": "admin"},
    "cookie": {"source": "Secret", "secretName": "cookie"},
    "tls": {"secretName": "tls", "enforced": True, "verifyClients": True, "interNode": True},
    "topology": {
        "queues": [{"name": "orders"}, {"name": "audit", "type": "stream"}],
        "users": [{"name": "app", "secretName": "passwords", "tags": ["management"]}],
    },
}


@scenario("rabbitmq-secrets")
def secrets(trial: Trial) -> None:
    """Mutual and inter-node TLS; certificates and passwords rotate without a restart, and the cookie only after confirmation."""
    with trial.bed.namespace("accept-rabbitmq-secrets") as namespace, tempfile.TemporaryDirectory() as directory:
        release = RabbitMQ(trial, namespace, values=VALUES)
        authority = Authority(Path(directory, "ca"), (release.host(),))
        release.put_secret("tls", authority.secret())
        release.put_secret("passwords", {"admin": OLD, "password": OLD})
        release.put_secret("cookie", {"cookie": OLD_COOKIE})
        release.install()
        release.check_one_cluster()
        check_tls_is_required(release)
        tunnel = open_tunnel(release, authority)
        release.check_refused({"tls": {"interNode": False}}, "tls.interNode")

        load = Load(trial, release.uri(tunnel), ["orders"], ["audit"])
        # No Helm command runs until the nodes present the new certificate.
        authority.renew(new_key=True)
        release.put_secret("tls", authority.secret())
        for port in (5671, 15671, 25672):
            await_certificate(release, port, authority.serial())
        rotate_passwords(release)
        load.await_progress()
        load.verify(release.uri(tunnel), "load during certificate and password rotation")

        load = Load(trial, release.uri(tunnel), ["orders"])
        rotate_cookie(release)
        load.await_progress()
        load.verify(label="load during cookie rotation")
        release.helm_test()


def open_tunnel(release: RabbitMQ, authority: Authority) -> str:
    """Starts a tunnel to the AMQPS port, and returns its address."""
    files = [authority.directory / file for file in KEYS.values()]
    command = release.bed.net(sys.executable, "-I", tls_tunnel.__file__, release.host(), 5671, *files)
    process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
    release.bed.leave_to_end(process.terminate)
    return f"127.0.0.1:{int(process.stdout.readline() if process.stdout else '')}"


def check_tls_is_required(release: RabbitMQ) -> None:
    """No node listens for plaintext AMQP, and a client without a certificate is rejected."""
    ports = {listener["port"] for listener in release.api("overview")["listeners"]}
    release.trial.equal(ports, {5671, 15671, 15672, 25672}, "listening ports")
    command = release.bed.net("openssl", "s_client", "-quiet", "-connect", f"{release.host()}:5671")
    errors = command_result([*command], input="", timeout=60).stderr
    release.trial.check("certificate required" in errors, f"a client without a certificate was not rejected: {errors}")


def await_certificate(release: RabbitMQ, port: int, serial: str) -> None:
    """Waits until every node presents a certificate."""

    def is_presented() -> bool:
        return all(presented(release.bed, f"{release.host(ordinal)}:{port}") == serial for ordinal in release.ordinals)

    until(f"the renewed certificate on port {port}", is_presented, 300, every=10)


def rotate_passwords(release: RabbitMQ) -> None:
    """A missing key is refused. New passwords replace the old ones without a restart."""
    release.check_refused({"authentication": {"secretKey": "misspelled"}}, "passwords", "misspelled")
    release.put_secret("passwords", {"admin": NEW, "password": NEW})
    release.upgrade(restarts=False)
    for ordinal in release.ordinals:
        for user in ("admin", "app"):
            statuses = [release.request("whoami", ordinal=ordinal, login=(user, password))[0] for password in (OLD, NEW)]
            release.trial.equal(statuses, [401, 200], f"HTTP status of {user} on node {ordinal} with the old and the new password")


def rotate_cookie(release: RabbitMQ) -> None:
    """A new cookie needs confirmation, and then reaches every node."""
    release.put_secret("cookie", {"cookie": NEW_COOKIE})
    release.check_refused({}, "cookie.allowRotation")
    release.trial.figure("cookie rotation seconds", round(release.succeed("upgrade", {"cookie": {"allowRotation": True}})))
    release.check_one_cluster()
    # The nodes are connected, so they all have the cookie of this one.
    cookie = release.run(0, "rabbitmqctl", "eval", "erlang:get_cookie().")
    release.trial.equal(cookie.strip("'\n"), NEW_COOKIE, "the cookie in use")
