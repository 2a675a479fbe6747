"""A master of Redis that the network cuts off from everybody, while a client beside it goes on writing."""

from __future__ import annotations

import subprocess
import threading
import time

from .redis_load import RedisLoad
from .redis_release import SIGN_IN
from .redis_sentinel import Set, check_gone, install, other
from .trial import Trial, scenario, until

# After how many seconds without a word from a replica the master refuses writes, and how much later that may be: replicas speak once a
# second, and so often a server counts them.
LAG, LATER = 5, 3
# Writes a number to the server of its own pod, again and again, and tells what that answers.
WRITE = SIGN_IN + """number=0
while [ "$number" -lt 100000 ]; do
  number=$((number + 1))
  echo "$number $("$client" -s /run/redis/redis.sock set beside "$number" 2>&1 | head -n 1)"
  sleep 0.05
done
"""


class Beside:
    """A client in the pod of a server, which no network parts from it."""

    def __init__(self, release: Set, pod: str) -> None:
        self.acknowledged: list[tuple[float, int]] = []  # when, and which number
        where = ["exec", "--namespace", release.namespace, pod, "--container", "server"]
        command = [*release.bed.kubectl, *where, "--", "sh", "-c", WRITE]
        self._process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True, start_new_session=True)
        release.bed.leave_to_end(self.end)
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self) -> None:
        for line in self._process.stdout or ():
            number, _, answer = line.strip().partition(" ")
            if answer == "OK":
                self.acknowledged.append((time.monotonic(), int(number)))

    def last(self, until_then: float = float("inf")) -> tuple[float, int]:
        """The last write that was acknowledged, of those until a moment."""
        return max((one for one in self.acknowledged if one[0] <= until_then), default=(0, 0))

    def end(self) -> None:
        """Ends it, if it still runs."""
        self._process.kill()
        self._process.wait()


@scenario("redis-sentinel-partition", needs_power=True)
def partition(trial: Trial) -> None:
    """7.4: the master is cut off and takes writes for as long as minReplicasLagSeconds says; these are lost, and one master is left."""
    with trial.bed.namespace("accept-redis-partition") as namespace:
        release = install(trial, namespace, "Redis 7.4")
        release.succeed("upgrade", {"servers": {"minReplicasLagSeconds": LAG}})
        first = release.await_master()
        load = RedisLoad(trial, release.target())
        beside = Beside(release, first)
        until("the client beside the master writes", lambda: beside.last()[1] >= 20, 60)
        link = link_of(release, first)
        trial.bed.testbed("node", *link, "down")
        cut = time.monotonic()
        try:
            second = str(until("another server is the master", lambda: other(release, first), 60))
            trial.note(f"{first} was cut off, and {second} became the master after {time.monotonic() - cut:.1f} s")
            load.go_on()
            until("the one that was cut off takes no writes", lambda: time.monotonic() - beside.last()[0] > LAG, 60)
        finally:
            trial.bed.testbed("node", *link, "up")
        healed = time.monotonic()
        trial.equal(release.await_master(), second, "the master after the network was whole again")
        trial.figure("seconds until one master, and all pods ready", round(time.monotonic() - healed, 1))

        when, number = beside.last()
        trial.figure("seconds for which writes were acknowledged after the cut", round(when - cut, 1))
        trial.check(when - cut <= LAG + LATER, f"the master took writes for {when - cut:.1f} s after it was cut off")
        kept = int(release.cli(second, "GET", "beside"))
        trial.figure("writes that were lost beside it", number - kept)
        trial.check(kept >= beside.last(cut - 1)[1], f"{kept} is older than what was acknowledged before the cut")
        for pod in release.pod_names():
            trial.equal(release.cli(pod, "GET", "beside").strip(), str(kept), f"what {pod} has of the writes beside the former master")
        check_gone(load, "with the master that was cut off")


def link_of(release: Set, pod: str) -> tuple[str, ...]:
    """The node of a pod, and the command there that begins a change of the link by which alone its network reaches others."""
    node = next(one["spec"]["nodeName"] for one in release.pods() if one["metadata"]["name"] == pod)
    number = release.run(pod, "cat /sys/class/net/eth0/iflink").strip()
    links = release.bed.testbed("node", node, "ip", "-oneline", "link").splitlines()
    # Such as `7: veth1a2b3c4d@if2: …`.
    name = next(line.split(": ")[1].partition("@")[0] for line in links if line.startswith(f"{number}: "))
    return node, "ip", "link", "set", name
