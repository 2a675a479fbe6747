"""A Redis primary and its standby, in two namespaces that reach each other only through NodePorts."""

from __future__ import annotations

import itertools
import os
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from . import redis_site_writer
from .bed import TESTBED
from .kubernetes import lives, ready
from .redis_haproxy import passed_on
from .redis_release import SENTINEL, SIGN_IN, STANDALONE
from .redis_sentinel import Set
from .redis_standby_loss import MODES, lose_primary, survive
from .rocketmq_outside import node_address
from .trial import Trial, scenario, until

PASSWORD = "shared-by-both-sites"
NODE = "node2"
NODE_PORTS = (30_061, 30_062)
PRIMARY = {"replication": {"role": "Primary", "forcePromotion": False, "discardLocalData": False}}
DISCONNECT = f"""{SIGN_IN}printf 'client kill type replica\\nclient kill type normal\\n' | "$client" -s /run/redis/redis.sock"""


@dataclass
class Site(Set):
    """A release with an external address."""

    port: int = 0

    @property
    def address(self) -> str:
        """Where clients reach it."""
        return f"{node_address(self.trial, NODE)}:{self.port}"

    def expose(self) -> None:
        """Sets the values and creates the Secret that both roles need."""
        self.bed.api.create("secrets", self.namespace, {"metadata": {"name": "shared"}, "stringData": {"password": PASSWORD}})
        self.change({"authentication": {"source": "Secret", "secretName": "shared"}})
        service = {"type": "NodePort", "nodePort": self.port}
        if self.chart_name == SENTINEL:
            self.change(passed_on(self.trial, service))
            self.change({"servers": {"replicas": 1}, "haproxy": {"replicas": 1}})
        else:
            self.change({"outside": service})

    def followed(self, *, discard: bool = False) -> dict[str, Any]:
        """The values of a standby of this site."""
        address = {"primaryHost": node_address(self.trial, NODE), "primaryPort": self.port}
        return {"replication": {"role": "Standby", "forcePromotion": False, "discardLocalData": discard, **address}}

    def leader(self) -> str:
        """The pod of the only master."""
        masters = [pod for pod, role in self.roles().items() if role == "master"]
        self.trial.equal(len(masters), 1, f"masters in {self.namespace}")
        return masters[0]

    def await_standby(self) -> None:
        """Waits until every server replicates from the other site, and checks that no Sentinel monitors anything."""

        def is_linked(pod: str) -> bool:
            state = self.information(pod, "replication")
            return (state.get("master_host"), state.get("master_link_status")) == (node_address(self.trial, NODE), "up")

        until(f"{self.namespace} replicates from the other site", lambda: all(map(is_linked, self.pod_names())), 120, every=2)
        self.trial.equal(self.named() - {""}, set(), "masters that the standby's Sentinels name")

    def check_refused(self, change: dict[str, Any], phrase: str) -> None:
        """Checks that an upgrade is refused for a reason, and changes no role."""
        roles = self.roles()
        message = self.refused("upgrade", change)
        self.trial.check(phrase in message, f"the refusal does not say {phrase!r}: {message}")
        self.trial.equal(self.roles(), roles, "roles after the refusal")

    def isolate(self) -> None:
        """Cuts the site off from clients and from the other site. Its next upgrade reconnects it."""
        leader = self.leader()
        self.bed.api.delete("services", self.namespace, f"{self.full_name}-{'haproxy' if self.chart_name == SENTINEL else 'outside'}")
        rules = ("node", NODE, "iptables-save", "-t", "nat")
        until("kube-proxy has closed the NodePort", lambda: f"--dport {self.port}" not in self.bed.testbed(*rules), 60, every=1)
        self.run(leader, DISCONNECT)


class Writer:
    """An external client that writes to whichever site accepts writes."""

    def __init__(self, *sites: Site, passwords: str = PASSWORD) -> None:
        self.trial = sites[0].trial
        self._directory = tempfile.TemporaryDirectory(prefix="midships-sites-")
        self._log = Path(self._directory.name, "acknowledged")
        self._checked = 0
        addresses = [site.address for site in sites]
        # -I keeps the scenario modules from shadowing those of the standard library.
        command = [str(TESTBED), "client", sys.executable, "-I", redis_site_writer.__file__, *addresses]
        with self._log.open("w") as log:
            self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, env={**os.environ, "REDISCLI_AUTH": passwords})
        self.trial.bed.leave_to_end(self.stop)
        self.await_progress()

    def acknowledged(self) -> list[list[str]]:
        """The time and number of each acknowledged write."""
        return [line.split() for line in self._log.read_text().split("\n")[:-1]]

    def await_progress(self) -> None:
        """Waits for more acknowledged writes."""
        wanted = len(self.acknowledged()) + 50
        until("writes are acknowledged", lambda: len(self.acknowledged()) >= wanted, 180, every=1)

    def lost(self, primary: Site, label: str) -> list[int]:
        """Returns the positions of the acknowledged writes that a primary lacks, and records the outage since the last call."""
        self.await_progress()
        writes = self.acknowledged()
        stored = set(primary.cli(primary.leader(), "LRANGE", redis_site_writer.KEY, 0, -1).split())
        lost = [index for index, (_, number) in enumerate(writes) if number not in stored]
        gap = max(float(later) - float(earlier) for (earlier, _), (later, _) in itertools.pairwise(writes[self._checked :]))
        self._checked = len(writes)
        result = f"lost {len(lost)} of {len(writes)} writes, no writes for {gap:.1f} s"
        self.trial.figure(f"{primary.chart_name}, {label}", result)
        self.trial.note(f"{label}: {result}")
        return lost

    def stop(self) -> None:
        """Stops the client."""
        if self._process.poll() is None:
            self._process.communicate(timeout=60)
        self._directory.cleanup()


@scenario("redis-standby", needs_power=True)
def standby(trial: Trial) -> None:
    """Sentinel 8.8 and standalone 7.0: a switchover under writes loses nothing; forced promotion and rejoining need a confirmation.

    In each persistence mode, the standby keeps its data when the primary returns empty.
    """
    for mode, version, source in MODES:
        with trial.bed.namespace("accept-redis-lost-primary") as namespace:
            survive(trial, namespace, mode, version, source)
    for chart, version in ((SENTINEL, "Redis 8.8"), (STANDALONE, "Redis 7.0")):
        with trial.bed.namespace(f"accept-{chart}-east") as first, trial.bed.namespace(f"accept-{chart}-west") as second:
            east = Site(trial, first, version, chart_name=chart, port=NODE_PORTS[0])
            west = Site(trial, second, version, chart_name=chart, port=NODE_PORTS[1])
            for site, role in ((east, PRIMARY), (west, east.followed())):
                site.expose()
                site.change(role)
                site.install()
            west.await_standby()
            writer = Writer(east, west)
            switch_over(east, west, writer)
            recreate_a_server(east)
            fail_over(west, east, writer)
            if chart == STANDALONE:
                # discardLocalData is still true from the failover.
                lose_primary(east, west)


def switch_over(old: Site, new: Site, writer: Writer) -> None:
    """Demotes one site and promotes the other. The opposite order is refused."""
    trial, before = old.trial, [lives(old.pods()), lives(new.pods())]
    new.check_refused(PRIMARY, "is still a primary")
    old.succeed("upgrade", new.followed())
    new.succeed("upgrade", PRIMARY)
    trial.equal(writer.lost(new, "switchover"), [], "acknowledged writes that the switchover lost")
    old.await_standby()
    trial.equal([lives(old.pods()), lives(new.pods())], before, "UID and restarts of each pod after the switchover")
    trial.equal(new.named() - {new.leader()}, set(), "other masters that the new primary's Sentinels name")


def recreate_a_server(site: Site) -> None:
    """The former master is still a standby in a new pod."""
    pod, before = site.pod_names()[0], lives(site.pods())
    site.bed.api.delete("pods", site.namespace, pod)
    until("the pod is back", lambda: lives(list(filter(ready, site.pods()))).get(pod, before[pod]) != before[pod], 180, every=2)
    site.await_standby()


def fail_over(old: Site, new: Site, writer: Writer) -> None:
    """Loses the primary, forces the promotion of the standby, and brings the old primary back with writes of its own."""
    trial, replicated = old.trial, len(writer.acknowledged())
    trial.equal(old.cli(old.leader(), "SET", "replicated", "yes").strip(), "OK", "a write before the outage")
    until("the write is replicated", lambda: "yes" in new.cli(new.pod_names()[0], "GET", "replicated"), 60, every=1)
    old.isolate()
    new.check_refused(PRIMARY, "replication.forcePromotion")
    new.succeed("upgrade", {"replication": {"role": "Primary", "forcePromotion": True}})
    lost = writer.lost(new, "forced promotion after one refused attempt")
    trial.check(all(index >= replicated for index in lost), f"writes that had been replicated were lost: {lost}")

    # The next upgrade reopens the old primary's address before it demotes it, so no client may still try that address.
    writer.stop()
    kept = new.cli(new.leader(), "LLEN", redis_site_writer.KEY)
    trial.equal(old.cli(old.leader(), "SET", "diverged", "yes").strip(), "OK", "a write to the isolated site")
    old.check_refused(new.followed(), "replication.discardLocalData")
    old.succeed("upgrade", new.followed(discard=True))
    old.await_standby()
    for pod in old.pod_names():
        trial.equal([old.cli(pod, "GET", key).strip() for key in ("replicated", "diverged")], ["yes", ""], f"keys of {pod} after rejoining")
        trial.equal(old.cli(pod, "LLEN", redis_site_writer.KEY), kept, f"writes on {pod} after rejoining")
