"""Clients outside the pods' network that ask Sentinels for the master, while inside clients go on."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

from .redis_haproxy import LEAST_RATE, RATE, replace_master
from .redis_load import RedisLoad, Target
from .redis_outside import NODES, from_outside, opened
from .redis_release import PORT, SENTINEL, SENTINEL_PORT
from .redis_sentinel import Set
from .rocketmq_outside import ingress_of, node_address
from .trial import Trial, scenario, until

FIRST = 30_340  # below those of HAProxy's scenarios
SENTINELS_ABOVE = 10


@scenario("redis-sentinel-outside", needs_power=True)
def outside(trial: Trial) -> None:
    """8.6: by ports of nodes, then by load balancers, without a restart; each time a replica joins and the master's pod stops."""
    with trial.bed.namespace("accept-redis-sentinel-outside") as namespace:
        release = Set(trial, namespace, "Redis 8.6", chart_name=SENTINEL, values={"servers": {"replicas": 1}})
        release.install()
        release.await_master()
        inside = RedisLoad(trial, release.target(), rate=RATE)
        opened(release, "ports of nodes", {"type": "NodePort", "firstNodePort": FIRST})
        with mapped(release) as target:
            load = RedisLoad(trial, target, rate=RATE)
            grow(release, 2)
            replace_master(release, (inside, load))
            load.finish(least_rate=LEAST_RATE)
        opened(release, "load balancers", {"type": "LoadBalancer", "externalDns": True})
        hosts = balanced(release)
        sentinels = [f"{name}:{SENTINEL_PORT}" for name in hosts if "-sentinel-pods." in name]
        target = dataclasses.replace(from_outside(release), servers=sentinels, hosts=hosts, more=("--prefix", "balanced"))
        load = RedisLoad(trial, target, rate=RATE)
        grow(release, 3)
        load.know(balanced(release))
        replace_master(release, (inside, load))
        for each in (inside, load):
            each.finish(least_rate=LEAST_RATE)


def grow(release: Set, replicas: int) -> None:
    """Has replicas join."""
    release.succeed("upgrade", {"servers": {"replicas": replicas}})
    release.await_master()


@contextmanager
def mapped(release: Set) -> Iterator[Target]:
    """Clients that map the names of three servers to their node ports. The load's library cannot, so that its network does it."""
    bed, hosts = release.bed, {}
    nodes = [node_address(release.trial, node) for node in NODES]
    with ExitStack() as rules:
        for number, node in enumerate(nodes):
            hosts[release.host(f"{release.full_name}-server-{number}.{release.full_name}-server-pods")] = node
            rule = ["OUTPUT", "-t", "nat", "-w", "-d", node, "-p", "tcp", "--dport", PORT, "-j", "DNAT", "--to", f"{node}:{FIRST + number}"]
            bed.testbed("client", "iptables", "-A", *rule)
            rules.callback(bed.testbed, "client", "iptables", "-D", *rule)
        sentinels = [f"{nodes[0]}:{FIRST + SENTINELS_ABOVE + number}" for number in range(3)]
        yield dataclasses.replace(from_outside(release), servers=sentinels, hosts=hosts)


def balanced(release: Set) -> dict[str, str]:
    """What ExternalDNS would make of the Services: a name for each balanced address."""
    hosts = {}
    for pod in release.pod_names() + release.pod_names("sentinel"):
        name = f"{pod}-outside"
        ingress = until(f"{name} has an address", lambda name=name: ingress_of(release, name), 30)
        annotations = release.bed.api.get("services", release.namespace, name)["metadata"]["annotations"]
        hosts[annotations["external-dns.alpha.kubernetes.io/hostname"]] = ingress[0]["ip"]
    return hosts
