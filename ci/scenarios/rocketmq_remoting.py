"""A minimal RocketMQ client that shares no code with midships and starts no JVM.

Scenarios run it as a program in the network that they test from:

  rocketmq_remoting.py ADDRESS CODE FIELDS BODY   prints the response; signs if standard input holds `ACCESS_KEY SECRET_KEY`
"""

from __future__ import annotations

import base64
import hmac
import json
import socket
import struct
import sys
from typing import Any


def exchange(address: str, code: int, fields: dict[str, str], body: bytes, keys: list[str]) -> tuple[dict[str, Any], bytes]:
    """Send one request, and return the header and the body of the response."""
    if keys:
        fields = {**fields, "AccessKey": keys[0]}
        signed = "".join(value for _, value in sorted(fields.items())).encode() + body
        fields["Signature"] = base64.b64encode(hmac.digest(keys[1].encode(), signed, "sha1")).decode()
    header = json.dumps({"code": code, "language": "OTHER", "version": 401, "opaque": 1, "flag": 0, "extFields": fields}).encode()
    host, _, port = address.rpartition(":")
    with socket.create_connection((host, int(port)), 30) as connection, connection.makefile("rb") as stream:
        connection.sendall(struct.pack(">ii", 4 + len(header) + len(body), len(header)) + header + body)
        total, length = struct.unpack(">ii", stream.read(8))
        return json.loads(stream.read(length)), stream.read(total - length - 4)


def call(address: str, code: int, fields: dict[str, str], body: bytes, keys: list[str]) -> dict[str, Any]:
    """Send one request, and return the response header with the body under `body`."""
    header, content = exchange(address, code, fields, body, keys)
    return {**header, "body": content.decode(errors="replace")}


if __name__ == "__main__":
    print(json.dumps(call(sys.argv[1], int(sys.argv[2]), json.loads(sys.argv[3]), sys.argv[4].encode(), sys.stdin.read().split())))
