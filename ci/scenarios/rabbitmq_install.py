"""RabbitMQ: cluster formation, declared topology, volume expansion and `helm test`."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from .authority import Authority
from .rabbitmq_load import Load
from .rabbitmq_release import NEWEST, RabbitMQ
from .trial import Trial, scenario

APP = ("app", "p@ss word/#1")
TOPOLOGY: dict[str, list[dict[str, Any]]] = {
    "vhosts": [{"name": "shop"}],
    "users": [{"name": "app", "secretName": "app"}],
    "permissions": [{"user": "app", "vhost": "shop", "write": ".*", "read": "^(orders|audit)$"}],
    "policies": [{"name": "retries", "vhost": "shop", "pattern": "^orders$", "applyTo": "queues", "definition": {"delivery-limit": "50"}}],
    "exchanges": [{"name": "events", "vhost": "shop", "type": "topic"}],
    "queues": [
        {"name": "orders", "vhost": "shop", "arguments": {"x-message-ttl": 86_400_000}},
        {"name": "audit", "vhost": "shop", "type": "stream"},
    ],
    "bindings": [{"vhost": "shop", "source": "events", "destination": "orders", "routingKey": "order.#"}],
}


@scenario("rabbitmq-smoke")
def smoke(trial: Trial) -> None:
    """One install forms one cluster with the declared topology; removing the topology and expanding volumes loses nothing."""
    with installed(trial, NEWEST) as release:
        release.helm_test()
        check_no_change(release)
        release.upgrade({"topology": {name: [] for name in TOPOLOGY}, "persistence": {"storage": {"size": "2Gi"}}}, restarts=False)
        trial.equal(release.request("users/app")[0], 404, "HTTP status of the removed user")
        trial.equal(release.api("policies/shop") + release.api("bindings/shop/e/events/q/orders"), [], "removed policies and bindings")
        claims = trial.bed.api.list("persistentvolumeclaims", release.namespace)
        trial.equal([claim["spec"]["resources"]["requests"]["storage"] for claim in claims], ["2Gi"] * 3, "PVC sizes")


@scenario("rabbitmq-install")
def install(trial: Trial) -> None:
    """Five fresh installs, one per release series, each form exactly one cluster; a no-change upgrade restarts nothing."""
    smoke(trial)
    for version, helm in (("3.13", 3), ("4.0", 4), ("4.1", 3), ("4.2", 4)):
        with installed(trial, version, helm):
            trial.note(f"{version} formed one cluster")


@contextmanager
def installed(trial: Trial, version: str, helm: int = 4) -> Iterator[RabbitMQ]:
    """Installs and checks a release, and publishes messages that must still be there at the end."""
    with trial.bed.namespace(f"accept-rabbitmq-install-{version.replace('.', '-')}") as namespace:
        release = RabbitMQ(trial, namespace, version, values={"topology": TOPOLOGY})
        release.put_secret("app", {"password": APP[1]})
        if version == "3.13":
            enable_every_listener(release)
        release.install(major=helm)
        release.check_one_cluster()
        check_listeners(release)
        check_topology(release)
        load = Load(trial, release.uri(vhost="shop", login=APP), ["orders"], ["audit"])
        load.stop()
        yield release
        load.verify(release.uri(vhost="shop"), f"load on {version}")


def check_topology(release: RabbitMQ) -> None:
    """Compares the server's definitions with TOPOLOGY."""
    definitions, equal = release.api("definitions"), release.trial.equal
    equal({user["name"] for user in definitions["users"]}, {"admin", "app", "midships"}, "users")
    permissions = [(entry["vhost"], entry["configure"]) for entry in definitions["permissions"] if entry["user"] == "app"]
    equal(permissions, [("shop", "")], "permissions")
    equal([policy["definition"] for policy in definitions["policies"]], [{"delivery-limit": 50}], "policies")
    arguments = {"orders": {"x-queue-type": "quorum", "x-message-ttl": 86_400_000}, "audit": {"x-queue-type": "stream"}}
    equal({queue["name"]: queue["arguments"] for queue in definitions["queues"]}, arguments, "queue arguments")
    message = {"routing_key": "order.created", "payload": "test", "payload_encoding": "string", "properties": {}}
    equal(release.api("exchanges/shop/events/publish", "POST", message), {"routed": True}, "routing through the declared binding")


def enable_every_listener(release: RabbitMQ) -> None:
    """Enables TLS and all protocols. The oldest series knows the fewest configuration keys, and does not start with an unknown one."""
    with tempfile.TemporaryDirectory() as directory:
        release.put_secret("tls", Authority(Path(directory, "ca")).secret())
    release.change({"tls": {"secretName": "tls"}, "plugins": ["rabbitmq_stream", "rabbitmq_web_mqtt", "rabbitmq_web_stomp"]})


def check_listeners(release: RabbitMQ) -> None:
    """The client Service has exactly the ports that the nodes listen on."""
    service = release.bed.api.get("services", release.namespace, release.full_name) or {}
    listening = {listener["port"] for listener in release.api("overview")["listeners"] if listener["protocol"] != "clustering"}
    release.trial.equal(listening, {port["port"] for port in service["spec"]["ports"]}, "listening ports")


def check_no_change(release: RabbitMQ) -> None:
    """A no-change upgrade keeps the pods, the generated Secrets and the journal."""

    def state() -> object:
        return release.journal(), [release.secret(f"{release.full_name}-{name}") for name in ("cookie", "hook", "password")]

    before = state()
    release.upgrade(restarts=False)
    release.trial.check(state() == before, "a no-change upgrade modified the journal or a generated Secret")
