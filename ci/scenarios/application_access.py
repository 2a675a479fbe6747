"""What an application is given: a certificate from cert-manager, and a connection Secret with a user of its own."""

from __future__ import annotations

import base64
import json
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .authority import Authority
from .bed import Bed, output
from .chart_release import ChartRelease
from .kubernetes import lives
from .lanes import in_lanes
from .member_operations import REDIS
from .programs import go_module
from .rabbitmq_release import RabbitMQ
from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .release import OpenRelease
from .trial import Trial, scenario, until

MODULE = "github.com/cert-manager/cert-manager@v1.21.3"
ISSUED = {"tls": {"issuerRef": {"name": "servers"}, "enforced": True}}
SHOP = {"name": "shop", "secretName": "users", "secretKey": "shop", "rules": "~shop:* +@all -@dangerous"}


@scenario("application-access", alone=True)
def application_access(trial: Trial) -> None:
    """With `tls.issuerRef`, clients verify every server's name, also after a scale-out. Applications log in as a declared user."""
    with cert_manager(trial.bed):
        in_lanes(trial, "accept-access", (rocketmq, sentinel, cluster, rabbitmq))


@contextmanager
def cert_manager(bed: Bed) -> Iterator[None]:
    """Runs cert-manager's controllers, without its webhook."""
    bed.testbed("build", "cert-manager")
    program = bed.testbed("program", "cert-manager").strip()
    with tempfile.TemporaryDirectory() as home, go_module(MODULE, Path(home)) as module:
        definitions = ["--filename", module / "deploy/crds"]
        output([*bed.kubectl, "apply", "--server-side", *definitions])
        output([*bed.kubectl, "wait", "--for", "condition=Established", *definitions])
        with subprocess.Popen(bed.net(program), stderr=subprocess.DEVNULL) as controller:
            try:
                yield
            finally:
                controller.terminate()
                output([*bed.kubectl, "delete", *definitions])


def apply(release: ChartRelease, kind: str, name: str, body: dict[str, object]) -> None:
    """Creates or replaces a Secret or an Issuer."""
    version = "v1" if kind == "Secret" else "cert-manager.io/v1"
    manifest = {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": release.namespace}, **body}
    output([*release.bed.kubectl, "apply", "--filename", "-"], input=json.dumps(manifest))


def secret(release: ChartRelease, suffix: str) -> dict[str, str]:
    """The keys of one of the release's Secrets."""
    found = release.bed.api.get("secrets", release.namespace, f"{release.full_name}-{suffix}") or {"data": {}}
    return {key: base64.b64decode(value).decode() for key, value in found["data"].items()}


def install(release: ChartRelease) -> None:
    """Installs a release whose certificate does not exist yet."""
    with tempfile.TemporaryDirectory() as home:
        directory = Authority(Path(home) / "authority").directory
        pair = {"tls.crt": (directory / "authority.crt").read_text(), "tls.key": (directory / "authority.key").read_text()}
    apply(release, "Secret", "authority", {"stringData": pair})
    apply(release, "Issuer", "servers", {"spec": {"ca": {"secretName": "authority"}}})
    apply(release, "Secret", "users", {"stringData": {"shop": "p@ss/1", "accessKey": "shop-key", "secretKey": "shop-secret"}})
    release.install()


def verify(release: ChartRelease, name: str, port: int | str) -> None:
    """Connects to a name in the release's namespace as a client that verifies it."""
    host = name if ".svc" in name else f"{name}.{release.namespace}.svc.cluster.local"
    with tempfile.NamedTemporaryFile("w") as authority:
        authority.write(secret(release, "tls")["ca.crt"])
        authority.flush()
        checks = ["-CAfile", authority.name, "-verify_hostname", host, "-verify_return_error"]
        output(release.bed.net("openssl", "s_client", "-connect", f"{host}:{port}", *checks), stdin=subprocess.DEVNULL, timeout=30)


def sentinel(trial: Trial, namespace: str) -> None:
    """Users of the shared Secret are added, changed and removed on servers and Sentinels, which keep running."""
    values = {**ISSUED, "servers": {"replicas": 1}, "authentication": {"usersSecretName": "users"}}
    release = RedisRelease(trial, namespace, REDIS, chart_name=SENTINEL, values=values)
    install(release)
    before, servers = lives(release.pods()), release.pod_names()

    def declare(users: list[dict[str, str]], expected: str) -> None:
        release.succeed("upgrade", {"authentication": {"users": users}, "connectionSecret": {"enabled": True, "user": "shop" * len(users)}})
        until(f"every server has {expected}", lambda: all(expected in rules(pod) for pod in servers), 150, 3)

    def rules(pod: str) -> str:
        return next((line for line in release.cli(pod, "ACL", "LIST").splitlines() if "user shop " in line), "no user")

    said = release.refused("upgrade", {"connectionSecret": {"enabled": True, "user": "shop"}})
    trial.check("connectionSecret.user" in said, "the refusal of an undeclared user does not name the field")
    declare([SHOP], "~shop:*")
    login = secret(release, "connection")
    trial.equal((login["username"], login["password"]), ("shop", "p@ss/1"), "credentials in the connection Secret")
    verify(release, login["host"], login["port"])
    for pod in servers:
        verify(release, f"{pod}.{release.full_name}-server-pods", 6380)
        trial.equal(release.cli(pod, "AUTH", "shop", login["password"]).strip(), "OK", f"login on {pod}")
    watcher, script = release.pod_names("sentinel")[0], 'sh /scripts/cli.sh AUTH shop "$1"'
    until("a Sentinel accepts the user", lambda: "OK" in release.run(watcher, script, login["password"], container="sentinel"), 150, 3)
    declare([{**SHOP, "rules": "~cart:* +get"}], "~cart:*")
    declare([], "no user")
    trial.equal(lives(release.pods()), before, "pods and their restarts")


def cluster(trial: Trial, namespace: str) -> None:
    """The certificate covers a new shard, and its issuer cannot change under running servers."""
    release = RedisRelease(trial, namespace, REDIS, chart_name=CLUSTER, values={**ISSUED, "shards": {"replicasPerShard": 0}})
    install(release)
    trial.check("trust only the CA" in release.refused("upgrade", {"tls": {"issuerRef": {"name": "other"}}}), "another issuer was accepted")
    release.succeed("upgrade", {"shards": {"count": 4}})
    for name in (release.full_name, f"{release.full_name}-shard-3-0.{release.full_name}-servers"):
        verify(release, name, 6380)


def rabbitmq(trial: Trial, namespace: str) -> None:
    """The URI names the user's virtual host."""
    user = {"name": "shop", "secretName": "users", "secretKey": "shop"}
    topology = {"vhosts": [{"name": "shop"}], "users": [user], "permissions": [{"user": "shop", "vhost": "shop"}]}
    values = {**ISSUED, "replicas": 1, "topology": topology, "connectionSecret": {"enabled": True, "user": "shop"}}
    release = RabbitMQ(trial, namespace, values=values)
    install(release)
    login = secret(release, "connection")
    trial.equal(login["uri"], f"amqps://shop:p%40ss%2F1@{login['host']}:5671/shop", "URI")
    trial.check("Success" in release.run(0, "rabbitmqctl", "authenticate_user", login["username"], login["password"]), "login")
    for name in (login["host"], f"{release.pod(0)}.{release.full_name}-nodes"):
        verify(release, name, login["port"])


def rocketmq(trial: Trial, namespace: str) -> None:
    """The servers can read the issued key."""
    connection = {"enabled": True, "accountSecretName": "users"}
    values = {**ISSUED, "brokers": {"groups": 1, "replicasPerGroup": 0}, "connectionSecret": connection}
    release = OpenRelease(trial, namespace, "5.4.0", values=values)
    install(release)
    login = secret(release, "connection")
    trial.equal((login["username"], login["password"]), ("shop-key", "shop-secret"), "credentials in the connection Secret")
    verify(release, login["host"], login["port"])
    release.helm_test()
