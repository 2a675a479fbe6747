"""A client of two Redis sites, run as a script with their addresses. It appends numbers to a list wherever writes are accepted.

It prints the time and number of each acknowledged write, and stops when its standard input is closed.
"""

import itertools
import os
import select
import socket
import sys
import time
from collections.abc import Iterator
from contextlib import suppress

KEY = "sequence"
PAUSE_SECONDS = 0.01


def pause(seconds: float) -> None:
    """Sleeps, or exits if standard input is closed."""
    if select.select([sys.stdin], [], [], seconds)[0]:
        sys.exit(0)


def write(address: str, numbers: Iterator[int]) -> None:
    """Writes to one site until a write is rejected."""
    host, _, port = address.rpartition(":")
    with socket.create_connection((host, int(port)), timeout=2) as connection, connection.makefile("rb") as responses:
        # The sites of a migration have different passwords, and a failed AUTH does not undo a successful one.
        for password in os.environ["REDISCLI_AUTH"].split():
            connection.sendall(f"AUTH {password}\r\n".encode())
            responses.readline()
        for number in numbers:
            connection.sendall(f"RPUSH {KEY} {number}\r\n".encode())
            if not responses.readline().startswith(b":"):
                return
            print(time.monotonic(), number, flush=True)
            pause(PAUSE_SECONDS)


def main() -> None:
    """Tries the sites in turn."""
    numbers = itertools.count()
    for address in itertools.cycle(sys.argv[1:]):
        with suppress(OSError):
            write(address, numbers)
        pause(0.1)


if __name__ == "__main__":
    main()
