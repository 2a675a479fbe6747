"""Clusters of Redis reached from outside the pods' network, while inside clients go on."""

from __future__ import annotations

import dataclasses
import time
from collections.abc import Callable
from pathlib import Path
from tempfile import TemporaryDirectory

from .authority import Authority
from .kubernetes import lives
from .redis_cluster import check_slots, installed, renewed
from .redis_load import RedisLoad, Target
from .redis_release import CLUSTER, PORT, TLS_PORT, RedisRelease
from .rocketmq_outside import node_address
from .rocketmq_transfer import told_of
from .rocketmq_variants import replace
from .trial import Failed, Trial, scenario, until

# Above those of other scenarios, and below most that the cluster gives out by itself.
FIRST, FIRST_TLS, FIRST_BUS = 30_400, 30_500, 30_600
PORTS = {"nodePorts": True, "allowPlaintextBus": True, "firstNodePort": FIRST, "firstTlsNodePort": FIRST_TLS, "firstBusNodePort": FIRST_BUS}
PORTS_OF_SHARD = 5
OTHERS = 25  # by how much other ports are above
NODES = ("node1", "node2", "node3")
SUFFIX = "-outside"
# Writes a second of the clients inside, and of those outside with the least that these must reach: two cores carry no more of both.
RATE = 6_000
OUTSIDE_RATE, LEAST_OUTSIDE_RATE = 1_500, 1_000
# Once all servers are known by other addresses, dozens of the load's clients connect to each of them at the same time, in one thread. A
# client of redis-rs 1.8.1 whose connections all take too long then has none, and never asks the servers that it began with again.
TIME_FOR_HANDSHAKES = ("--connection-timeout", "3000")


# All of them alone: their two loads leave no processor time, and three take the same ports of nodes.
@scenario("redis-cluster-outside", {"7-0": ()}, needs_power=True, alone=True)
def outside_newer(trial: Trial) -> None:
    """7.0: ports of nodes come, change and go under load, and no server restarts; meanwhile the cluster grows and shrinks."""
    with trial.bed.namespace("accept-redis-outside") as namespace:
        release = installed(trial, namespace, "Redis 7.0")
        inside = RedisLoad(trial, release.target(), rate=RATE)
        opened(release, "ports of nodes", PORTS)
        check_announced(release, FIRST)
        inside.go_on(RATE)
        outside = RedisLoad(trial, reached(trial, release), rate=OUTSIDE_RATE)
        change_shards(release, (inside, outside))
        outside.finish(repeated=0, least_rate=LEAST_OUTSIDE_RATE)
        others = {"firstNodePort": FIRST + OTHERS, "firstBusNodePort": FIRST_BUS + OTHERS}
        opened(release, "other ports of nodes", others)
        check_announced(release, FIRST + OTHERS)
        inside.go_on(RATE)
        opened(release, "no ports of nodes", {"nodePorts": False})
        check_at_pods(release)
        inside.go_on(RATE)
        inside.finish(repeated=0)


@scenario("redis-cluster-outside", {"5-0-6": ()}, needs_power=True, alone=True)
def outside_older(trial: Trial) -> None:
    """5.0.6: ports of nodes come with a restart, under load, and cannot be taken away; the cluster grows and shrinks."""
    with trial.bed.namespace("accept-redis-outside-5-0-6") as namespace:
        release = installed(trial, namespace, "Redis 5.0.6")
        inside = RedisLoad(trial, release.target(), rate=RATE)
        renewed(release, "ports of nodes", {"outside": PORTS})
        check_announced(release, FIRST)
        inside.go_on(RATE)
        outside = RedisLoad(trial, reached(trial, release), rate=OUTSIDE_RATE)
        change_shards(release, (inside, outside))
        check_kept(release)
        for load in (inside, outside):
            load.go_on(RATE)
        outside.finish(repeated=0, least_rate=LEAST_OUTSIDE_RATE)
        inside.finish(repeated=0)


@scenario("redis-cluster-balanced", needs_power=True, alone=True)
def balanced(trial: Trial) -> None:
    """7.4: each server gets a balanced address under load and loses it again, and none restarts; meanwhile the cluster grows and shrinks."""
    with trial.bed.namespace("accept-redis-balanced") as namespace:
        release = installed(trial, namespace, "Redis 7.4")
        inside = RedisLoad(trial, release.target(), rate=RATE)
        opened(release, "load balancers", {"loadBalancers": True})
        inside.go_on(RATE)
        hosts = all_names(release)
        target = dataclasses.replace(from_outside(release), servers=[f"{name}:{PORT}" for name in hosts], hosts=hosts)
        outside = RedisLoad(trial, target, rate=OUTSIDE_RATE)
        change_shards(release, (inside, outside), meanwhile=lambda: outside.know(names(release)))
        outside.finish(repeated=0, least_rate=LEAST_OUTSIDE_RATE)
        opened(release, "no load balancers", {"loadBalancers": False})
        check_at_pods(release)
        inside.go_on(RATE)
        inside.finish(repeated=0)


@scenario("redis-cluster-outside-tls", needs_power=True, alone=True)
def with_tls(trial: Trial) -> None:
    """7.4 with TLS alone: clients compare certificates with addresses of nodes, then with names that lead to load balancers."""
    with trial.bed.namespace("accept-redis-outside-tls") as namespace, TemporaryDirectory() as directory:
        values = {"tls": {"secretName": "certificates", "enforced": True}, "outside": PORTS}
        release = RedisRelease(trial, namespace, "Redis 7.4", chart_name=CLUSTER, values=values)
        # The authority writes names; an address goes behind one.
        nodes = [f"IP:{node_address(trial, node)}" for node in NODES]
        own = release.host(release.full_name)
        authority = Authority(Path(directory, "own"), (",".join([own, *nodes]), f"*.{release.host(f'{release.full_name}-servers')}"))
        trial.bed.api.create("secrets", namespace, {"metadata": {"name": "certificates"}, "stringData": authority.secret()})
        release.install()
        known = dataclasses.replace(release.target(), authority=authority.certificate())
        inside = RedisLoad(trial, dataclasses.replace(known, servers=[f"{own}:{TLS_PORT}"], more=TIME_FOR_HANDSHAKES), rate=RATE)
        at_node = dataclasses.replace(reached(trial, release, FIRST_TLS), authority=authority.certificate())
        outside = RedisLoad(trial, at_node, rate=OUTSIDE_RATE)
        evict_master(release)
        for load in (inside, outside):
            load.go_on(RATE)
        outside.finish(repeated=0, least_rate=LEAST_OUTSIDE_RATE)
        opened(release, "load balancers in place of ports of nodes", {"nodePorts": False, "loadBalancers": True})
        inside.go_on(RATE)
        hosts = all_names(release)
        servers = [f"{name}:{TLS_PORT}" for name in hosts]
        by_name = dataclasses.replace(from_outside(release), servers=servers, hosts=hosts, authority=authority.certificate())
        outside = RedisLoad(trial, by_name, rate=OUTSIDE_RATE)
        evict_master(release)
        for load in (inside, outside):
            load.go_on(RATE)
        outside.finish(repeated=0, least_rate=LEAST_OUTSIDE_RATE)
        inside.finish(repeated=0)


def opened(release: RedisRelease, what: str, outside: dict) -> None:
    """Changes how the servers are reached from outside, and checks that none was restarted for it."""
    trial, before = release.trial, lives(release.pods())
    seconds = release.succeed("upgrade", {"outside": outside})
    trial.figure(what, f"{seconds:.1f} s")
    trial.note(f"helm upgrade to {what} took {seconds:.1f} s")
    trial.equal(lives(release.pods()), before, f"uid and restarts of each server after {what}")
    if release.chart_name == CLUSTER:
        check_slots(release, 3)


def change_shards(release: RedisRelease, loads: tuple[RedisLoad, ...], meanwhile: Callable[[], None] | None = None) -> None:
    """Has the cluster grow and shrink and a master go while clients write; something may be done again and again while it grows."""
    trial = release.trial
    for shards in (4, 3):
        begun = time.monotonic()
        helm = release.begin("upgrade", {"shards": {"count": shards}})
        while meanwhile and helm.running():
            meanwhile()
            time.sleep(0.5)
        result = helm.finish()
        if result.returncode != 0:
            raise Failed(f"helm upgrade to {shards} shards: {result.stderr.strip()[-3000:]}")
        trial.figure(f"to {shards} shards", f"{time.monotonic() - begun:.1f} s")
        check_slots(release, shards)
        for load in loads:
            load.go_on(RATE)
    evict_master(release)
    for load in loads:
        load.go_on(RATE)


def from_outside(release: RedisRelease) -> Target:
    """What clients outside show, with keys of their own."""
    return dataclasses.replace(release.target(), is_outside=True, more=("--prefix", "outside"))


def reached(trial: Trial, release: RedisRelease, first: int = FIRST) -> Target:
    """Where clients outside begin: at one node, with a port of another one's server."""
    node = node_address(trial, NODES[0])
    where = [f"{node}:{first + shard * PORTS_OF_SHARD}" for shard in range(3)]
    return dataclasses.replace(from_outside(release), servers=where)


def names(release: RedisRelease) -> dict[str, str]:
    """The names that servers announce, each with the balanced address that it has got: what the DNS outside knows."""
    has_tls = bool(release.values.get("tls", {}).get("secretName"))
    found = {}
    for service in release.bed.api.list("services", release.namespace, f"midships/cluster={release.full_name}"):
        name = service["metadata"]["name"]
        ingress = service["status"]["loadBalancer"].get("ingress") if name.endswith(SUFFIX) else None
        if ingress:
            pod = name.removesuffix(SUFFIX)
            found[release.host(f"{pod}.{release.full_name}-servers" if has_tls else name)] = ingress[0]["ip"]
    return found


def all_names(release: RedisRelease) -> dict[str, str]:
    """The same once every server has an address."""
    servers = len(release.pods())
    until("each server has a balanced address", lambda: len(names(release)) == servers, 30)
    return names(release)


def check_announced(release: RedisRelease, first: int) -> None:
    """Every server knows every other one at its node's address and the ports that follow from its name."""
    trial = release.trial
    expected = {announced(pod, first) for pod in release.pods()}
    for pod in release.pod_names():
        trial.equal(told(release, pod), expected, f"addresses that {pod} knows")


def check_at_pods(release: RedisRelease) -> None:
    """Every server knows every other one at its pod, and nothing is reached from outside any more."""
    trial = release.trial
    expected = {f"{pod['status']['podIP']}:{PORT}@{PORT + 10_000}" for pod in release.pods()}
    for pod in release.pod_names():
        trial.equal(told(release, pod), expected, f"addresses that {pod} knows")
    services = [service["metadata"]["name"] for service in release.bed.api.list("services", release.namespace)]
    trial.equal([name for name in services if name.endswith(SUFFIX)], [], "Services for clients outside")


def told(release: RedisRelease, pod: str) -> set[str]:
    """The addresses at which a server knows all of them."""
    lines = release.cli(pod, "CLUSTER", "NODES").splitlines()
    return {line.split()[1].partition(",")[0] for line in lines if line.strip()}


def announced(pod: dict, first: int) -> str:
    """What the server of a pod announces."""
    shard, number = map(int, pod["metadata"]["name"].rpartition("-shard-")[2].split("-"))
    place = first + shard * PORTS_OF_SHARD + number
    return f"{pod['status']['hostIP']}:{place}@{place - FIRST + FIRST_BUS}"


def check_kept(release: RedisRelease) -> None:
    """The ports are not taken away under the servers: the upgrade is refused, and nothing has changed."""
    trial, before = release.trial, lives(release.pods())
    result = release.apply("upgrade", {"outside": {"nodePorts": False}})
    trial.check(result.returncode != 0, "the ports were taken away under the servers")
    told_of(trial, release, "outside.nodePorts")
    release.change({"outside": {"nodePorts": True, "allowPlaintextBus": True}})
    trial.equal(lives(release.pods()), before, "uid and restarts of each server after a refusal")
    check_announced(release, FIRST)


def evict_master(release: RedisRelease) -> None:
    """Evicts the pod of a master, whose server hands over as it stops, and waits until it is back."""
    masters = [pod for pod in release.pod_names() if release.information(pod, "replication")["role"] == "master"]
    replace(release.trial, release, masters[0], evicted=True)
