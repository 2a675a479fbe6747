"""`releases` over 20 simulated clusters with 100 releases each, beside the slowest of them alone."""

from __future__ import annotations

import asyncio
import json
import ssl
import statistics
import subprocess
import threading
import time
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from scenarios.authority import Authority
from scenarios.bed import program
from scenarios.second_cluster import write_kubeconfig

from .measure import Failed

CLUSTERS, RELEASES = 20, 100
# The round trips of the nearest and of the farthest cluster. A new connection takes two more, for TCP and TLS.
NEAREST, FARTHEST = 0.005, 0.1


def responses() -> dict[bytes, bytes]:
    """The four lists of one cluster, by resource, with the metadata that Helm and the API server add."""

    def metadata(number: int, suffix: str) -> dict[str, Any]:
        labels = {"app.kubernetes.io/name": "redis", "app.kubernetes.io/instance": f"r{number}", "midships/cluster": f"r{number}-redis"}
        fields = {"f:metadata": {"f:labels": {f"f:{key}": {} for key in labels}}, "f:data": {f"f:field{index}": {} for index in range(40)}}
        return {
            "name": f"r{number}-redis-{suffix}",
            "namespace": f"team-{number // 5}",
            "labels": labels,
            "annotations": {"meta.helm.sh/release-name": f"r{number}", "meta.helm.sh/release-namespace": f"team-{number // 5}"},
            "creationTimestamp": "2026-01-01T00:00:00Z",
            "managedFields": [{"manager": "helm", "operation": "Apply", "fieldsType": "FieldsV1", "fieldsV1": fields}],
        }

    columns = [{"name": name} for name in ("Name", "Ready", "Age")]
    rows = [{"cells": ["server", "1/1", "9d"], "object": {"metadata": metadata(number, "server")}} for number in range(RELEASES)]
    lists = {
        b"configmaps": {"items": [{"metadata": metadata(number, end)} for number in range(RELEASES) for end in ("before", "after")]},
        b"statefulsets": {"columnDefinitions": columns, "rows": rows},
        b"deployments": {"columnDefinitions": columns, "rows": []},
        b"jobs": {"items": []},
    }
    return {name: json.dumps(body).encode() for name, body in lists.items()}


async def serve(round_trip: float, tls: ssl.SSLContext, bodies: dict[bytes, bytes]) -> int:
    """Starts an API server on loopback, and returns its port."""

    async def respond(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await asyncio.sleep(2 * round_trip)
        try:
            while True:
                path = (await reader.readuntil(b"\r\n\r\n")).split()[1]
                body = bodies[path.partition(b"?")[0].rpartition(b"/")[2]]
                await asyncio.sleep(round_trip)
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%b" % (len(body), body))
        except (asyncio.IncompleteReadError, OSError):
            writer.close()

    server = await asyncio.start_server(respond, "127.0.0.1", 0, ssl=tls)
    return int(server.sockets[0].getsockname()[1])


def seconds(kubeconfig: Path, clusters: int, *flags: str) -> float:
    """Lists the releases, checks the rows, and returns the time."""
    command = [str(program("midships-hook")), "releases", "--all-namespaces", "--kubeconfig", str(kubeconfig), *flags]
    begun = time.monotonic()
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    took = time.monotonic() - begun
    if result.returncode != 0 or result.stdout.count(" Serving ") != clusters * RELEASES:
        raise Failed(f"the list is incomplete: {result.stderr}{result.stdout[-500:]}")
    return took


def run(runs: int) -> None:
    """Alternates the two lists, and prints a table."""
    loop, bodies = asyncio.new_event_loop(), responses()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    with TemporaryDirectory() as directory:
        home = Path(directory)
        for name, text in Authority(home / "authority", ("localhost",)).secret().items():
            (home / name).write_text(text)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(home / "tls.crt", home / "tls.key")
        contexts = {}
        for number in range(CLUSTERS):
            round_trip = NEAREST + (FARTHEST - NEAREST) * number / (CLUSTERS - 1)
            port = asyncio.run_coroutine_threadsafe(serve(round_trip, tls, bodies), loop).result()
            cluster = {"server": f"https://127.0.0.1:{port}", "tls-server-name": "localhost", "certificate-authority": str(home / "ca.crt")}
            contexts[f"cluster-{number}"] = (cluster, {"token": f"token-{number}"})
        config = home / "config"
        write_kubeconfig(config, "default", contexts)
        pairs = [(seconds(config, CLUSTERS, "--all-contexts"), seconds(config, 1, "--context", list(contexts)[-1])) for _ in range(runs)]
    whole, slowest = (statistics.median(times) for times in zip(*pairs, strict=True))
    print("| All clusters | The slowest alone | Ratio | Runs |", "| --- " * 4 + "|", sep="\n")
    print(f"| {whole:.2f} s | {slowest:.2f} s | {whole / slowest:.2f} | {runs} |")
