"""RabbitMQ: federation declared in values, between two namespaces that stand in for two sites."""

from __future__ import annotations

import time

from .bed import merged
from .rabbitmq_release import RabbitMQ
from .trial import Trial, scenario, until

SITE = {"replicas": 1, "topology": {"exchanges": [{"name": "events", "type": "fanout"}], "queues": [{"name": "jobs"}, {"name": "copies"}]}}
DOWNSTREAM = {
    "plugins": ["rabbitmq_federation", "rabbitmq_federation_management"],
    "topology": {
        "federationUpstreams": [{"name": "site-a", "secretName": "site-a"}],
        "policies": [{"name": "federate", "pattern": "^(events|jobs)$", "definition": {"federation-upstream": "site-a"}}],
        "bindings": [{"source": "events", "destination": "copies"}],
    },
}


@scenario("rabbitmq-federation")
def federation(trial: Trial) -> None:
    """A federated queue and exchange deliver through an external address, also what was published while the link was down."""
    with trial.bed.namespace("accept-rabbitmq-site-a") as site_a, trial.bed.namespace("accept-rabbitmq-site-b") as site_b:
        upstream = RabbitMQ(trial, site_a, values={**SITE, "plugins": ["rabbitmq_federation"], "outside": {"type": "NodePort"}})
        upstream.install()
        downstream = RabbitMQ(trial, site_b, values=merged(SITE, DOWNSTREAM))
        uri = upstream.uri(external_address(upstream))
        downstream.put_secret("site-a", {"url": uri})
        refusal = downstream.refused("install", {})
        trial.check("site-a" in refusal and "uri" in refusal, f"the refusal does not name the Secret and its missing key: {refusal}")
        downstream.put_secret("site-a", {"uri": uri})
        downstream.succeed("upgrade")
        await_links(downstream, ["running", "running"])
        upstream.load(["jobs"]).verify(downstream.uri(), "federated queue")
        publish(upstream, "while connected")
        await_copy(downstream, "while connected")

        downstream.upgrade({"topology": {"federationUpstreams": [], "policies": []}}, restarts=False)
        await_links(downstream, [])
        publish(upstream, "while disconnected")
        downstream.upgrade(DOWNSTREAM, restarts=False)
        await_copy(downstream, "while disconnected")


def external_address(release: RabbitMQ) -> str:
    """A node address with the AMQP NodePort."""
    service = release.bed.api.get("services", release.namespace, f"{release.full_name}-outside") or {}
    return f"{release.pods()[0]['status']['hostIP']}:{service['spec']['ports'][0]['nodePort']}"


def await_links(release: RabbitMQ, states: list[str]) -> None:
    """Waits until the federation links have these states."""
    until(f"federation links {states}", lambda: [link["status"] for link in release.api("federation-links")] == states, 120, every=3)


def publish(release: RabbitMQ, text: str) -> None:
    """Publishes to the exchange, whose only binding on the upstream is that of the link."""
    message = {"routing_key": "", "payload": text, "payload_encoding": "string", "properties": {"delivery_mode": 2}}
    release.trial.equal(release.api("exchanges/%2F/events/publish", "POST", message), {"routed": True}, f"publishing {text}")


def await_copy(release: RabbitMQ, text: str) -> None:
    """Consumes until a message arrives."""
    options, start = {"count": 10, "ackmode": "ack_requeue_false", "encoding": "auto"}, time.monotonic()

    def has_arrived() -> bool:
        return any(message["payload"] == text for message in release.api("queues/%2F/copies/get", "POST", options))

    until(f"the message published {text}", has_arrived, 120, every=1)
    release.trial.figure(f"seconds until the message published {text} was read", round(time.monotonic() - start, 1))
