"""Sends many requests from where it is started: a list of them in JSON comes in, a list of their answers goes out.

Scenarios start it in the cluster's network. It needs nothing but Python.
"""

from __future__ import annotations

import http.client
import json
import ssl
import sys
import time

SHOWN = 4_000  # letters of a body
SECONDS = 30  # for which a server may be silent, unless a request has `seconds`


def connected(seconds: int, host: str, authority: str = "") -> http.client.HTTPConnection:
    """A connection; by TLS if the file of an authority is given, which has to have signed the certificate."""
    if authority:
        return http.client.HTTPSConnection(host, timeout=seconds, context=ssl.create_default_context(cafile=authority))
    return http.client.HTTPConnection(host, timeout=seconds)


def ending(got: http.client.HTTPResponse, seconds: int) -> bytes:
    """The end of a body, which has to come within so many seconds."""
    limit, last = time.monotonic() + seconds, b""
    while part := got.read1():
        last = (last + part)[-SHOWN:]
        if time.monotonic() > limit:
            raise TimeoutError(f"no end within {seconds} s")
    return last


def answer(request: dict, *server: str) -> dict:
    """Sends one request over a connection of its own. Headers are pairs: one name may stand there twice."""
    connection = connected(request.get("seconds", SECONDS), *server)
    try:
        connection.putrequest(request.get("method", "GET"), request["path"], skip_accept_encoding=True)
        body = request.get("body", "").encode()
        for name, value in [*request.get("headers", []), ("Content-Length", str(len(body)))]:
            connection.putheader(name, value.encode("latin-1", "replace"))
        connection.endheaders(body)
        got = connection.getresponse()
        # Of a stream that is to end, the end is of interest.
        shown = ending(got, request["seconds"]) if "seconds" in request else got.read(SHOWN)
        return {"status": got.status, "type": got.getheader("Content-Type", ""), "body": shown.decode("utf-8", "replace")}
    except (OSError, http.client.HTTPException, ValueError) as fault:
        # A server may close on who sends too much; what never leaves this program is none of its business.
        return {"status": 0, "type": type(fault).__name__, "body": str(fault)}
    finally:
        connection.close()


if __name__ == "__main__":
    json.dump([answer(request, *sys.argv[1:]) for request in json.load(sys.stdin)], sys.stdout)
