"""The console's server with 500 releases: how fast it answers beside the API server that it asks, and a thousand who watch."""

from __future__ import annotations

import asyncio
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from scenarios.bed import Bed, output, program  # noqa: E402 (the package is in the directory above)
from scenarios.console import account, token  # noqa: E402
from scenarios.redis_release import RedisRelease  # noqa: E402
from scenarios.trial import Trial  # noqa: E402

from .measure import INSIDE, Failed, given_inside  # noqa: E402

NAME = "bench-console"
RELEASES = 500
WATCHERS = 1_000
CALLERS = 8  # connections at a time
MOST_SECONDS = 20  # for which one thing is asked again and again: who wants to know the slowest of 100 answers needs some hundred
PORT = 8_099
PATIENCE_SECONDS = 30
POLICY = "labels: [{set: {team: shop}}]\n"
SERVER_MADE = ("uid", "resourceVersion", "creationTimestamp", "managedFields", "ownerReferences", "generation", "selfLink")
AS_TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io"


@dataclass(frozen=True)
class Place:
    """Where the server finds what it shows, and who asks."""

    api: str
    authorities: str
    token: str
    namespace: str
    release: str


def copies(release: RedisRelease, namespace: str) -> None:
    """Records the release's objects again in another namespace under other names, until there are as many as wanted, without pods."""
    api = release.bed.api
    with api.connection() as connection:
        for kind in ("configmaps", "statefulsets"):
            objects = [one for one in api.list(kind, release.namespace) if one["metadata"]["name"].startswith(release.full_name)]
            for one in objects:
                one.pop("status", None)
                for field in SERVER_MADE:
                    one["metadata"].pop(field, None)
                if kind == "statefulsets":
                    one["spec"]["replicas"] = 0
            text = json.dumps(objects).replace(release.namespace, namespace)
            for number in range(RELEASES):
                for one in json.loads(text.replace(release.name, f"{release.name}-{number}")):
                    api.ask("POST", api.path(kind, namespace), one, connection=connection)


def run(runs: int) -> None:
    """Records releases on the test bed that is up, and measures in its network."""
    prepared = given_inside()
    if prepared:
        measure(Place(**json.loads(prepared[0].read_text(encoding="utf-8"))), min(2 * runs, MOST_SECONDS))
        return
    if not shutil.which("hey"):
        raise Failed("the program hey is not installed; install Debian's package of that name")
    bed = Bed()
    try:
        others = bed.namespace(f"{NAME}-others")
        with bed.namespace(NAME) as namespace, others as more, TemporaryDirectory(prefix="midships-bench-") as directory:
            trial = Trial(bed, NAME)
            release = RedisRelease(trial, namespace, "Redis 7.0")
            release.install()
            print(f"recording {RELEASES} releases", flush=True)
            copies(release, more)
            account(trial, namespace, "operator", "edit")
            output([*bed.kubectl, "create", "rolebinding", "operator", "--clusterrole=view", f"--serviceaccount={namespace}:operator", "--namespace", more])
            told = json.loads(output([*bed.kubectl, "config", "view", "--raw", "--output", "json"]))["clusters"][0]["cluster"]
            secret = token(trial, namespace, "operator")
            place = Place(told["server"], told["certificate-authority"], secret, namespace, release.full_name)
            file = Path(directory, "place.json")
            file.touch(mode=0o600)
            file.write_text(json.dumps(asdict(place)), encoding="utf-8")
            command = bed.net(sys.executable, "-B", Path(__file__).resolve().parents[1] / "bench", "server", str(runs))
            if subprocess.run(command, env={**os.environ, INSIDE: str(file)}, check=False).returncode != 0:
                raise Failed("the measurement did not come to its end; the lines above say why")
    finally:
        bed.close()


@contextmanager
def served(place: Place, directory: Path) -> Iterator[tuple[subprocess.Popen, float]]:
    """The server, and the seconds that it took until it answered."""
    policies = directory / "policies"
    policies.mkdir()
    (policies / "strict.yaml").write_text(POLICY, encoding="utf-8")
    # All callers have one address here.
    configuration = directory / "configuration.json"
    configuration.write_text('{"limits": {"requestsPerSecond": 100000}}', encoding="utf-8")
    where = ["--configuration", configuration, "--listen", f"127.0.0.1:{PORT}", "--api-server", place.api, "--api-server-ca", place.authorities]
    begun = time.monotonic()
    with subprocess.Popen([program("midships-console"), "serve", *where, "--policies", policies], stderr=subprocess.DEVNULL) as server:
        try:
            while True:
                try:
                    socket.create_connection(("127.0.0.1", PORT)).close()
                    break
                except ConnectionRefusedError:
                    if server.poll() is not None or time.monotonic() > begun + PATIENCE_SECONDS:
                        raise Failed("the console does not listen") from None
                    time.sleep(0.001)
            yield server, time.monotonic() - begun
        finally:
            server.kill()


def megabytes(server: subprocess.Popen) -> float:
    """The memory that the server has in use."""
    status = Path(f"/proc/{server.pid}/status").read_text(encoding="ascii")
    return int(re.search(r"VmRSS:\s+(\d+)", status)[1]) / 1024  # type: ignore[index]


def asked(place: Place, address: str, seconds: int, *more: str) -> tuple[float, float]:
    """How many requests a second are answered, and within how many milliseconds 99 of 100 are."""
    command = ["hey", "-z", f"{seconds}s", "-c", str(CALLERS), "-H", f"Authorization: Bearer {place.token}", *more, address]
    said = output(command)
    statuses = set(re.findall(r"\[(\d+)\]\s+\d+ responses", said))
    rate = re.search(r"Requests/sec:\s+([\d.]+)", said)
    # Of fewer than 100 answers only the slowest is told.
    slowest = re.search(r"99% in ([\d.]+) secs", said) or re.search(r"Slowest:\s+([\d.]+) secs", said)
    if statuses != {"200"} or not rate or not slowest:
        raise Failed(f"{address}: not every answer was good: {said[-800:]}")
    return float(rate[1]), float(slowest[1]) * 1000


def restart(place: Place) -> None:
    """Starts an operation: the restart of the release's pod."""
    address = f"http://127.0.0.1:{PORT}/api/v1/namespaces/{place.namespace}/releases/{place.release}/restart"
    headers = {"Authorization": f"Bearer {place.token}", "Content-Type": "application/json"}
    with urllib.request.urlopen(urllib.request.Request(address, data=b"{}", headers=headers)):
        pass


async def watched(place: Place, server: subprocess.Popen) -> tuple[list[float], float]:
    """Seconds from the first to the last who is told of the release, of an operation that runs and of its end; and the memory then."""
    path = f"/api/v1/namespaces/{place.namespace}/releases/{place.release}/events"
    head = f"GET {path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {place.token}\r\n\r\n".encode()
    marks = (b'"open":null', b'"open":{', b'"open":null')
    moments: list[list[float]] = [[] for _ in marks]
    everybody = asyncio.Barrier(WATCHERS + 1)

    async def watch() -> None:
        reader, writer = await asyncio.open_connection("127.0.0.1", PORT, limit=2**20)
        writer.write(head)
        for mark, told in zip(marks, moments, strict=True):
            while mark not in (line := await reader.readline()):
                if not line:
                    raise Failed("a stream of events has ended")
            told.append(time.monotonic())
            await everybody.wait()
        writer.close()

    async with asyncio.timeout(6 * PATIENCE_SECONDS), asyncio.TaskGroup() as group:
        for _ in range(WATCHERS):
            group.create_task(watch())
        await everybody.wait()
        await asyncio.to_thread(restart, place)
        await everybody.wait()
        used = megabytes(server)
        await everybody.wait()
    return [max(told) - min(told) for told in moments], used


def measure(place: Place, seconds: int) -> None:
    """Measures, and prints a table."""
    with TemporaryDirectory(prefix="midships-bench-") as directory, served(place, Path(directory)) as (server, started):
        own = f"http://127.0.0.1:{PORT}/api/v1"
        rest = megabytes(server)
        sets = f"{place.api}/apis/apps/v1/namespaces/{place.namespace}-others/statefulsets?labelSelector=midships%2Fcluster"
        manifests = Path(directory, "manifests.yaml")
        one = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: settings-{}\ndata:\n  key: value\n---\n"
        manifests.write_text("".join(one.format(number) for number in range(1_000)), encoding="utf-8")
        release = f"{own}/namespaces/{place.namespace}/releases/{place.release}"
        rows = {
            "the API server: the StatefulSets of all releases": (sets, "-H", f"Accept: {AS_TABLE}"),
            f"list of {RELEASES} releases": (f"{own}/releases?namespace={place.namespace}-others",),
            "one release": (release,),
            "its topology, asked of its servers": (f"{release}/topology",),
            "post-rendering of 1,000 objects": (f"{own}/post-render/strict", "-m", "POST", "-D", str(manifests)),
        }
        print("| asked by 8 callers at a time | answers a second | 99 of 100 within | beside the API server |\n| --- | --- | --- | --- |")
        direct = 0.0
        for title, (address, *more) in rows.items():
            rate, slowest = asked(place, address, seconds, *more)
            direct = direct or rate
            print(f"| {title} | {rate:.0f} | {slowest:.0f} ms | {rate / direct:.2f} times |", flush=True)
        (first, running, ended), used = asyncio.run(watched(place, server))
        print(f"\nIt listens {started * 1000:.0f} ms after its start, and has {rest:.0f} MB in use then.")
        print(f"{WATCHERS:,} callers who watch one release were told of it within {first:.1f} s of each other, of an operation that runs")
        print(f"within {running:.1f} s, and of its end within {ended:.1f} s; {used:.0f} MB were in use meanwhile.")
