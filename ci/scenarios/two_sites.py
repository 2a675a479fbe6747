"""Two sites, played by two namespaces that know each other only by load balancer addresses."""

from __future__ import annotations

import json
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from .bed import CI, TESTBED, command_result, output, program
from .chart_release import ChartRelease
from .rabbitmq_release import RabbitMQ
from .release import OpenRelease
from .rocketmq_client import ONE_BROKER, Server, balanced_ip
from .rocketmq_outside import CLIENT
from .trial import Failed, Trial, scenario, until

# Starts in less than half the CPU time of 5.x, and four servers run at once.
ROCKETMQ = "4.9.7"
PATIENCE = 400
TOPOLOGY = {
    "exchanges": [{"name": "events", "type": "fanout"}],
    "queues": [{"name": "work"}],
    "bindings": [{"source": "events", "destination": "work"}],
}
FEDERATION = {
    "federationUpstreams": [{"name": "east", "secretName": "east"}],
    "policies": [{"name": "federate", "pattern": "^events$", "applyTo": "exchanges", "definition": {"federation-upstream": "east"}}],
}


@scenario("two-sites", needs_power=True, product="rocketmq")
def two_sites(trial: Trial) -> None:
    """RocketMQ groups on shared name servers, and federated RabbitMQ exchanges, survive a site outage; a taken broker name is refused."""
    for family in (rocketmq_sites, rabbitmq_sites):
        with trial.bed.namespace("accept-site-east") as east, trial.bed.namespace("accept-site-west") as west:
            family(trial, east, west)
            trial.note(f"{family.__name__} passed: {trial.figures}")


@contextmanager
def outage(release: ChartRelease) -> Iterator[None]:
    """Stop every server in a release's namespace without a grace period, and start them again afterwards."""
    release.scale_stateful_sets("--all", 0)
    output([*release.bed.kubectl, "--namespace", release.namespace, "delete", "pods", "--all", "--grace-period=1"])
    release.trial.note(f"{release.namespace} is down")
    yield
    release.scale_stateful_sets("--all", 1)


def site_links(trial: Trial, namespace: str) -> list[dict[str, Any]]:
    """The links that `doctor` finds around the releases of a namespace."""
    result = command_result(trial.bed.net(program("midships-hook"), "doctor", "--namespace", namespace, "--output", "json"))
    links = [link for group in json.loads(result.stdout)["sites"] for link in group["links"]]
    trial.note(f"links: {links}")
    return links


def rocketmq_sites(trial: Trial, east: str, west: str) -> None:
    """Install a name server and a broker at each site, then lose one site under load."""
    addresses = []
    for site in (east, west):
        names = OpenRelease(trial, site, ROCKETMQ, "names", {"brokers": {"enabled": False}, "outside": {"loadBalancers": True}})
        names.install()
        addresses.append(f"{balanced_ip(names, 'name-server')}:9876")
    values = {
        "nameServers": {"source": "Addresses", "addresses": addresses},
        "brokers": {**ONE_BROKER, "clusterName": "shop", "namePrefix": "east"},
        "outside": {"loadBalancers": True, "advertise": "LoadBalancer"},
        "topics": [{"name": "orders", "queues": 2}],
        "consumerGroups": [{"name": "billing"}],
    }
    first, second = (OpenRelease(trial, site, ROCKETMQ, values=values) for site in (east, west))
    first.install()
    trial.check("`east-0` is taken" in second.refused("install", {}), "the refusal names the broker")
    second.succeed("upgrade", {"brokers": {"namePrefix": "west"}})
    expected = {f"{name}-0": f"{balanced_ip(site, 'broker-0-master')}:10911" for name, site in (("east", first), ("west", second))}
    for address in addresses:
        trial.equal(Server(address, "client").masters("orders"), expected, f"masters listed by {address}")

    links = [(link["kind"], link["isUp"]) for link in site_links(trial, east)]
    trial.equal(links, [("NameServer", True)] * 4, "the links that doctor finds")

    survivor = Server(addresses[1], "client")
    with tempfile.TemporaryDirectory() as directory:
        client = JavaClient(trial, addresses, Path(directory, "load.log"))
        client.await_sends()
        with outage(first):
            until("the route drops the lost site", lambda: list(survivor.masters("orders")) == ["west-0"], PATIENCE, every=3)
            client.await_sends()
            trial.figure("RocketMQ longest pause between sends, ms", client.figures()["longestGapMilliseconds"])
        until("the lost site is back in the route", lambda: survivor.masters("orders") == expected, PATIENCE, every=5)
        client.process.terminate()
        client.process.wait(PATIENCE)
        figures = client.figures()
    for name in ("acknowledged", "sendErrors", "lost"):
        trial.figure(f"RocketMQ {name}", figures[name])
    trial.equal((figures["lost"], figures["damaged"]), (0, 0), "lost and damaged messages after the site returned")


class JavaClient:
    """The official client, sending and consuming from outside both sites."""

    def __init__(self, trial: Trial, name_servers: list[str], log: Path) -> None:
        built = output([CI / "load/build"]).strip()
        load = [*CLIENT, "-cp", f"{built}/load.jar:{built}/lib/*", "midships.load.Load", "run", "--name-servers", ";".join(name_servers)]
        options = "--topic orders --groups billing --rate 5 --senders 1 --minimum 1 --progress true --drain 240"
        self.log = log
        with log.open("w") as file:
            self.process = subprocess.Popen([str(TESTBED), "client", *load, *options.split()], stdout=file, stderr=subprocess.STDOUT)
        trial.bed.leave_to_end(self.process.kill)

    def figures(self) -> dict[str, Any]:
        """Return the latest counts."""
        lines = [line for line in self.log.read_text().splitlines() if '"acknowledged"' in line and line.endswith("}")]
        return dict(json.loads(lines[-1][lines[-1].index("{") :])) if lines else {"acknowledged": 0}

    def await_sends(self) -> None:
        """Wait for more acknowledged messages."""
        goal = self.figures()["acknowledged"] + 25
        until("sends succeed", lambda: self.process.poll() is not None or self.figures()["acknowledged"] >= goal, PATIENCE, every=1)
        if self.process.poll() is not None:
            raise Failed(f"the client exited: {self.log.read_text()[-1500:]}")


def rabbitmq_sites(trial: Trial, east: str, west: str) -> None:
    """Federate an exchange from east to west, then lose each site in turn."""
    common = {"replicas": 1, "plugins": ["rabbitmq_federation"]}
    upstream = RabbitMQ(trial, east, values={**common, "outside": {"type": "LoadBalancer"}, "topology": TOPOLOGY})
    standby = RabbitMQ(trial, west, values={**common, "topology": {**TOPOLOGY, **FEDERATION}})
    upstream.install()
    service: Any = trial.bed.api.get("services", east, f"{upstream.full_name}-outside")
    standby.put_secret("east", {"uri": upstream.uri(service["status"]["loadBalancer"]["ingress"][0]["ip"])})
    standby.install()
    until("the federation link is bound", lambda: len(upstream.api("exchanges/%2F/events/bindings/source")) == 2, PATIENCE, every=3)

    until("doctor shows the link", lambda: [link["isUp"] for link in site_links(trial, east)] == [True], 90, every=5)

    with outage(standby):
        buffered = publish(upstream, "buffered")
        waiting = [("Federation", False, {"messages": len(buffered)})]
        until("the lag shows", lambda: [(it["kind"], it["isUp"], it["lag"]) for it in site_links(trial, east)] == waiting, 90, every=5)
    standby.check_one_cluster(PATIENCE)
    received: set[str] = set()

    def has_received(messages: set[str]) -> bool:
        request = {"count": 100, "ackmode": "ack_requeue_false", "encoding": "auto"}
        received.update(message["payload"] for message in standby.api("queues/%2F/work/get", "POST", request))
        return messages <= received

    until("the standby receives what was published while it was down", lambda: has_received(buffered), PATIENCE, every=2)
    last = publish(upstream, "last")
    with outage(upstream):
        begun = time.monotonic()
        local = publish(standby, "local", 1)
        trial.figure("RabbitMQ seconds to the first publish at the standby", round(time.monotonic() - begun, 1))
        until("the standby works alone", lambda: has_received(local), PATIENCE, every=2)
        trial.figure(f"RabbitMQ messages missing at the standby, of the last {len(last)}", len(last - received))
    until("the standby has every message", lambda: has_received(last), PATIENCE, every=2)


def publish(release: RabbitMQ, prefix: str, count: int = 10) -> set[str]:
    """Publish persistent messages to the federated exchange, and return their bodies."""
    bodies = {f"{prefix}-{number}" for number in range(count)}
    for body in bodies:
        message = {"properties": {"delivery_mode": 2}, "routing_key": "", "payload": body, "payload_encoding": "string"}
        release.trial.equal(release.api("exchanges/%2F/events/publish", "POST", message), {"routed": True}, "result of a publish")
    return bodies
