"""A Redis client that shares no code with the product. It reads data with ordinary commands, never with DUMP.

Scenarios run it in the cluster's network. The first line of its input is JSON with `action`, `hosts`, `password` and `count`.
"""

from __future__ import annotations

import hashlib
import itertools
import json
import select
import socket
import sys
from typing import Any

EXPIRY = 4_102_444_800
LIBRARY = "#!lua name=sample\nredis.register_function('one', function() return 1 end)"
READS = {
    "string": "GET {}",
    "list": "LRANGE {} 0 -1",
    "set": "SMEMBERS {}",
    "zset": "ZRANGE {} 0 -1 WITHSCORES",
    "hash": "HGETALL {}",
    "stream": "XRANGE {} - +",
}


class ServerError(Exception):
    """An error reply."""


class Server:
    """One connection."""

    def __init__(self, host: str, password: str) -> None:
        self._file = socket.create_connection((host, 6379), timeout=120).makefile("rwb")
        if password:
            self.call("AUTH", password)
        self.has_functions = self.call("COMMAND", "INFO", "FUNCTION") != [None]

    def call(self, *words: object) -> Any:
        """Runs a command."""
        parts = [str(word).encode("latin-1") for word in words]
        self._file.write(b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%b\r\n" % (len(part), part) for part in parts))
        self._file.flush()
        return self._reply()

    def _reply(self) -> Any:
        kind, text = self._file.read(1), self._file.readline().decode().strip()
        if kind in (b"-", b""):
            raise ServerError(text)
        if kind in (b"+", b":"):
            return text
        if text == "-1":
            return None
        return [self._reply() for _ in range(int(text))] if kind == b"*" else self._file.read(int(text) + 2)[:-2].decode("latin-1")


def routed(masters: list[Server], *words: object) -> Any:
    """Runs a command on the master that accepts its key."""
    for master in masters[:-1]:
        try:
            return master.call(*words)
        except ServerError as error:
            if not str(error).startswith("MOVED"):
                raise
    return masters[-1].call(*words)


def fill(masters: list[Server], count: int) -> None:
    """Writes every common type in a small and a large encoding, a function library, and `count` incompressible 4 KiB strings."""
    for size in (1, 3, 600):
        for command in ("RPUSH", "SADD", "ZADD", "HSET"):
            routed(masters, command, f"{command}:{size}", *range(2 * size))
        routed(masters, "EXPIREAT", f"HSET:{size}", EXPIRY + 86_400 * size)
        routed(masters, "DEL", f"stream:{size}")  # a stream refuses IDs that it already has
        for entry in range(1, 6):
            routed(masters, "XADD", f"stream:{size}", f"{entry}-1", "field", entry)
        routed(masters, "XGROUP", "CREATE", f"stream:{size}", "workers", 0)
        routed(masters, "XREADGROUP", "GROUP", "workers", "first", "COUNT", size, "STREAMS", f"stream:{size}", ">")
    for number in range(count):
        routed(masters, "SET", f"blob:\xff{number}", hashlib.shake_128(b"%d" % number).digest(4_096).decode("latin-1"))
    for master in masters:
        if master.has_functions:
            master.call("FUNCTION", "LOAD", "REPLACE", LIBRARY)


def write(masters: list[Server]) -> None:
    """Writes sequence:0, sequence:1 and so on until the input closes. Prints a count once that many are acknowledged."""
    for number in itertools.count():
        routed(masters, "SET", f"sequence:{number}", number)
        if number == 49:
            print(number + 1, flush=True)
        if select.select([sys.stdin], [], [], 0.01)[0]:
            return


def describe(master: Server, key: str) -> str:
    """A key's type, expiry hour and content digest."""
    kind = master.call("TYPE", key)
    value = master.call(*READS[kind].format(key).split(" "))
    if kind in ("set", "hash"):
        value = sorted(zip(value[::2], value[1::2], strict=True) if kind == "hash" else value)
    if kind == "stream":
        value = [value, [group[:8] for group in master.call("XINFO", "GROUPS", key)], master.call("XPENDING", key, "workers")]
    ttl = int(master.call("TTL", key))
    expiry = round((int(master.call("TIME")[0]) + ttl) / 3_600) if ttl > 0 else None
    return f"{kind} {expiry} {hashlib.sha256(repr(value).encode()).hexdigest()[:12]}"


def read(masters: list[Server]) -> dict[str, Any]:
    """The numbers of the sequence, a description of every other key, and each distinct list of function libraries."""
    keys = [(master, key) for master in masters for key in master.call("KEYS", "*")]
    return {
        "sequence": sorted(int(key.partition(":")[2]) for _, key in keys if key.startswith("sequence:")),
        "keys": {key: describe(master, key) for master, key in keys if not key.startswith("sequence:")},
        "functions": sorted({repr(master.call("FUNCTION", "LIST", "WITHCODE") if master.has_functions else []) for master in masters}),
    }


def main() -> None:
    """Runs one request."""
    request = json.loads(sys.stdin.readline())
    servers = [Server(host, request["password"]) for host in request["hosts"]]
    masters = [server for server in servers if server.call("ROLE")[0] == "master"]
    if request["action"] == "write":
        write(masters)
        return
    if request["action"] == "fill":
        fill(masters, request["count"])
    print(json.dumps(read(masters)))


if __name__ == "__main__":
    main()
