"""A loopback on which each packet takes its time, as between machines.

Not every kernel has netem. So packets wait in a queue of netfilter, which tells this program only their numbers.
Source of the constants: `linux/netfilter/nfnetlink_queue.h`.
"""

from __future__ import annotations

import multiprocessing
import os
import select
import socket
import struct
import subprocess
import time
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager

NETLINK_NETFILTER, SO_RCVBUFFORCE, REQUEST = 12, 33, 1
CONFIGURE, VERDICT_UP_TO = 0x302, 0x303
# Bound to the queue; no contents are copied; large packets stay whole.
CONFIGURATION = {1: struct.pack("!BxH", 1, 0), 2: struct.pack("!IB", 0, 1), 4: struct.pack("!I", 4), 5: struct.pack("!I", 4)}
VERDICT, ACCEPT = 2, struct.pack("!I", 1)
PACKET_NUMBER = slice(24, 28)  # the first attribute begins with it


def message(kind: int, attributes: dict[int, bytes]) -> bytes:
    """A request about queue 0."""
    body = b"".join(struct.pack("HH", 4 + len(value), name) + value + bytes(-len(value) % 4) for name, value in attributes.items())
    return struct.pack("IHH12x", 20 + len(body), kind, REQUEST) + body


def hold(queue: socket.socket, seconds: float) -> None:
    """Lets each packet go on after a time, until this process is ended."""
    os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))  # a wire does not wait for a processor
    waiting = deque[tuple[float, bytes]]()
    while True:
        if select.select([queue], [], [], max(0, waiting[0][0] - time.monotonic()) if waiting else None)[0]:
            waiting.append((time.monotonic() + seconds, queue.recv(256)[PACKET_NUMBER]))
        last, now = b"", time.monotonic()
        while waiting and waiting[0][0] <= now:
            last = waiting.popleft()[1]
        if last:
            queue.send(message(VERDICT_UP_TO, {VERDICT: ACCEPT + last}))


@contextmanager
def delayed(milliseconds: float, ports: range | None = None) -> Iterator[None]:
    """Adds to each round trip on loopback, or to those of some ports. Only for a network namespace of one's own."""
    only = ["-p", "tcp", "-m", "multiport", "--ports", f"{ports[0]}:{ports[-1]}"] if ports else []
    rule = ["OUTPUT", "-o", "lo", *only, "-j", "NFQUEUE"]
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER) as queue:
        queue.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 8 << 20)
        queue.send(message(CONFIGURE, CONFIGURATION))
        holder = multiprocessing.get_context("fork").Process(target=hold, args=(queue, milliseconds / 2_000), daemon=True)
        holder.start()
        subprocess.run(["iptables", "-w", "-A", *rule], check=True)
        try:
            yield
        finally:
            subprocess.run(["iptables", "-w", "-D", *rule], check=True)
            holder.kill()
            holder.join()
