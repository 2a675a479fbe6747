"""A Redis Cluster client that increments counters, and accounts for every command.

Usage: redis_counter_client.py RATE. It reads one line of JSON with `hosts`, `port`, `password` and `authority`, writes until its standard
input closes, and prints a summary as JSON.
"""

from __future__ import annotations

import json
import select
import socket
import ssl
import sys
import time
from collections import defaultdict
from contextlib import suppress
from typing import Any, BinaryIO, cast

KEYS = [f"counter:{number}" for number in range(30)]
ROUND_SECONDS = 0.05


def encoded(*words: str) -> bytes:
    """One command."""
    return f"*{len(words)}\r\n".encode() + b"".join(f"${len(word.encode())}\r\n{word}\r\n".encode() for word in words)


class Client:
    """The connections, and what the servers have replied."""

    def __init__(self, target: dict[str, Any]) -> None:
        self.target = target
        self.owners = dict.fromkeys(KEYS, target["hosts"][0])
        self.links: dict[str, BinaryIO] = {}
        self.acknowledged = dict.fromkeys(KEYS, 0)
        self.unknown = dict.fromkeys(KEYS, 0)
        self.first: dict[str, float] = {}
        self.last = 0.0
        self.turn = 0

    def link(self, host: str) -> BinaryIO:
        """The connection to a server."""
        if host not in self.links:
            stream: socket.socket = socket.create_connection((host, self.target["port"]), 0.5)
            stream.settimeout(20)
            if self.target["authority"]:
                stream = ssl.create_default_context(cadata=self.target["authority"]).wrap_socket(stream, server_hostname=host)
            link = cast("BinaryIO", stream.makefile("rwb"))
            link.write(encoded("AUTH", self.target["password"]))
            link.flush()
            link.readline()
            self.links[host] = link
        return self.links[host]

    def send(self, host: str, keys: list[str]) -> None:
        """Increments keys on one server. A command without a reply may or may not have been applied."""
        replied = sent = 0
        try:
            link = self.link(host)
            sent = len(keys)
            link.write(b"".join(encoded("INCR", key) for key in keys))
            link.flush()
            for key in keys:
                reply = link.readline().decode()
                if not reply:
                    raise ConnectionError
                replied += 1
                if reply.startswith(":"):
                    self.acknowledged[key] += 1
                    self.last = time.time()
                    self.first.setdefault(key, self.last)
                elif reply.startswith("-MOVED"):
                    self.owners[key] = reply.split()[2].rpartition(":")[0]
        except OSError:
            for key in keys[replied:sent]:
                self.unknown[key] += 1
            with suppress(OSError, KeyError):
                self.links.pop(host).close()
            self.turn += 1
            self.owners.update(dict.fromkeys(keys, self.target["hosts"][self.turn % len(self.target["hosts"])]))

    def round(self, count: int) -> None:
        """Increments each key this many times."""
        by_host = defaultdict(list)
        for key, host in self.owners.items():
            by_host[host] += [key] * count
        for host, keys in by_host.items():
            self.send(host, keys)


def main(rate: int) -> None:
    """Writes at about this many commands per second."""
    client, count = Client(json.loads(sys.stdin.readline())), max(1, round(rate * ROUND_SECONDS / len(KEYS)))
    due = began = time.time()
    while not select.select([sys.stdin], [], [], max(0, due - time.time()))[0]:
        client.round(count)
        due = max(due + count * len(KEYS) / rate, time.time() - 1)
    # Writes succeed again when every key has taken one.
    first = max(client.first.values()) if len(client.first) == len(KEYS) else None
    summary = {"acknowledged": client.acknowledged, "unknown": client.unknown, "first": first, "last": client.last}
    print(json.dumps({**summary, "rate": sum(client.acknowledged.values()) / (time.time() - began)}))


if __name__ == "__main__":
    main(int(sys.argv[1]))
