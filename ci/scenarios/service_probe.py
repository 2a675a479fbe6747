"""Connects to HOST PORT four times a second until stdin closes, then prints the monotonic times of the failures and of the end."""

import json
import select
import socket
import sys
import time


def connects(host: str, port: int) -> bool:
    """Gives up before the kernel would send the SYN again."""
    try:
        socket.create_connection((host, port), timeout=0.9).close()
    except OSError:
        return False
    return True


def main(host: str, port: int) -> None:
    """Probes until stdin closes."""
    failures = []
    while not select.select([sys.stdin], [], [], 0.25)[0]:
        if not connects(host, port):
            failures.append(time.monotonic())
    print(json.dumps({"failures": failures, "end": time.monotonic()}))


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
