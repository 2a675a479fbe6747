"""Slots that go to a fourth master of Redis 7.0 and come back while all that servers say to each other is late, and every key stays.

What they are told by the client of midships-hook overtakes what they hear from each other then, as it does by chance on a busy machine.
"""

from __future__ import annotations

import subprocess
import time
from pathlib import Path

from .delay import delayed
from .loopback_cluster import FIRST_PORT, MASTERS, PATIENCE_SECONDS, SERVERS, ask, cluster, filled, images, prepared, row
from .measure import Failed, given_inside, measure_apart

DELAY = 300  # milliseconds of a round trip
BUS_PORTS = range(FIRST_PORT + 10_000, FIRST_PORT + 10_000 + MASTERS)
# Milliseconds; each server greets each other one after half of it, so that there is often a message on its way.
NODE_TIMEOUT = 2_000


def keys(root: Path) -> int:
    """How many keys all masters have."""
    return sum(int(ask(root, number, "DBSIZE")) for number in range(MASTERS))


def inside(runs: int, mover: Path, load: Path) -> None:
    """Moves slots out and back, and prints what it took, where the network holds nothing but these servers."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with images.unpacked(SERVERS, Path("/dev/shm")) as root, cluster(root) as addresses, filled(load, addresses, 2, 100):
        written = keys(root)
        for number in range(MASTERS):
            ask(root, number, "CONFIG", "SET", "cluster-node-timeout", NODE_TIMEOUT)
        print(f"{row(['run', 'way', 'takes', 'keys'])}\n{row(['---'] * 4)}", flush=True)
        with delayed(DELAY, BUS_PORTS):
            for number in range(1, runs + 1):
                for leaving, way in (("0", "3 to 4"), ("1", "4 to 3")):
                    begun = time.monotonic()
                    command = ["timeout", str(PATIENCE_SECONDS), mover, leaving, *addresses]
                    done = subprocess.run(command, capture_output=True, text=True, check=False)
                    seconds, left = time.monotonic() - begun, keys(root)
                    if done.returncode != 0 or left != written:
                        raise Failed(f"{way} ended with {done.returncode} and {left} of {written} keys: {(done.stdout + done.stderr)[-300:]}")
                    print(row([number, way, f"{seconds:.3g} s", left]), flush=True)


def run(runs: int) -> None:
    """Prepares all outside, and measures in a network and with processes of its own. Needs root."""
    if given := given_inside():
        inside(runs, *given)
        return
    measure_apart("redis-slow-bus", runs, *prepared(SERVERS))
