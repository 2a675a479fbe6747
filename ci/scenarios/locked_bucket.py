"""On loopback: both recorders write to MinIO with versioning and Object Lock, and their recordings are restored from there."""

from __future__ import annotations

import json
import re
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from tempfile import TemporaryDirectory
from typing import Any

from .bed import CI, command_result, output, program
from .release import IDLER, ONE_COMPILER
from .rocketmq_client import SEND
from .rocketmq_loopback import Loopback, Process, free_port, loopback
from .trial import Failed, Trial, scenario, until

BROKER: dict[str, object] = {
    **IDLER["configuration"],
    "timerFlushIntervalMs": 1_000,
    "mappedFileSizeCommitLog": 1 << 20,
    "mappedFileSizeTimerLog": 1 << 20,
    "maxHashSlotNum": 1_000,
    "maxIndexNum": 20_000,
    "waitTimeMillsInSendQueue": 9_000,
}
BATCH = 50


@dataclass
class Recording:
    """The recording of one release in the bucket."""

    servers: Loopback
    bucket: dict[str, Any]
    name: str

    def backup(self, *words: object) -> list[object]:
        """The command line of a backup subcommand."""
        keys = [f"{name}={key}" for name, key in zip(("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"), self.bucket["keys"], strict=True)]
        place = ["--store", f"s3://{self.bucket['bucket']}/{self.name}", "--endpoint", self.bucket["endpoint"]]
        return ["env", f"TMPDIR={self.servers.home}", *keys, self.servers.hook, "backup", *words, *place]

    def curl(self, path: str, *options: str) -> list[object]:
        """The command line of a request to the bucket."""
        return [*self.bucket["curl"], *options, f"{self.bucket['endpoint']}/{self.bucket['bucket']}{path}"]

    def versions(self) -> list[tuple[str, str]]:
        """The key and the ID of each version."""
        listed = output(self.curl(f"?prefix={self.name}&versions="))
        return re.findall("<Version><Key>(.*?)</Key>.*?<VersionId>(.*?)</VersionId>", listed)

    def listed(self) -> dict[str, Any]:
        """The windows and the gaps."""
        return dict(json.loads(output(self.backup("list", "--output", "json"))))

    def await_stored(self) -> None:
        """Waits until the present can be restored."""
        now = datetime.now(UTC)
        until("the window grows", lambda: any(datetime.fromisoformat(it["to"]) > now for it in self.listed().get("windows", [])), 180, 1)

    def record(self, trial: Trial, write: Callable[[int], None], *flags: object) -> str:
        """Records three batches, of which the second misses a killed recorder. Returns a time in an idle period before the third."""
        home, port = self.servers.home / self.name, free_port()
        home.mkdir()
        recorder = Process(self.backup("record", *flags, "--write-once", "--checksums", "true", "--port", port), home, port)
        self.servers.processes.append(recorder.start())
        write(0)
        self.await_stored()
        recorder.stop()
        write(1)
        recorder.start()
        self.await_stored()

        def is_quiet() -> bool:
            before = self.versions()
            time.sleep(20)
            return self.versions() == before

        until("the idle recorder uploads nothing for 20 seconds", is_quiet, 150)
        idle = datetime.now(UTC).isoformat()
        time.sleep(1)
        write(2)
        self.await_stored()
        recorder.stop()
        trial.equal((len(self.listed()["windows"]), self.listed()["gaps"]), (1, []), "windows and gaps")
        versions = self.versions()
        trial.equal([key for key, count in Counter(key for key, _ in versions).items() if count > 1], [], "the rewritten objects")
        deletion = command_result(self.curl("/{}?versionId={}".format(*versions[-1]), "--request", "DELETE"))
        trial.check(deletion.returncode != 0 and self.versions() == versions, "the bucket does not lock its objects")
        trial.note(f"{self.name}: {len(versions)} objects")
        return idle


@contextmanager
def locked_bucket(trial: Trial) -> Iterator[dict[str, Any]]:
    """Runs MinIO, and yields how to reach its bucket."""
    trial.bed.testbed("build", "minio")
    with TemporaryDirectory(prefix="midships-s3-") as directory:
        command = [sys.executable, "-B", str(CI / "testbed-parts/minio.py"), directory]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
            if not (line := next(iter(process.stdout or ()), "")):
                raise Failed("MinIO did not start")
            yield json.loads(line)


def redis_server(servers: Loopback) -> Process:
    """Starts an empty Redis server."""
    port = free_port()
    options = ["--bind", "127.0.0.1", "--port", port, "--dir", servers.home, "--dbfilename", f"{port}.rdb"]
    server = Process(["redis-server", *options], servers.home, port)
    servers.processes.append(server.start())
    until("Redis responds", lambda: command_result(["redis-cli", "-p", port, "PING"]).stdout == "PONG\n", 60)
    return server


def redis(trial: Trial, recording: Recording) -> None:
    """Compares a list at an idle time and at the end."""
    source = redis_server(recording.servers)

    def write(batch: int) -> None:
        output(["redis-cli", "-p", source.port, "RPUSH", "orders", *range(batch * BATCH, (batch + 1) * BATCH)])

    idle = recording.record(trial, write, "--servers", source.address)
    for moment, batches in ((idle, 2), ("latest", 3)):
        target = redis_server(recording.servers)
        output(recording.backup("restore", "--to", moment, "--servers", target.address, "--server-program", "redis-server"))
        restored = output(["redis-cli", "-p", target.port, "LRANGE", "orders", 0, -1]).split()
        trial.equal(restored, [str(number) for number in range(batches * BATCH)], f"the list at {moment}")


def rocketmq(trial: Trial, recording: Recording) -> None:
    """Compares a queue at an idle time and at the end, byte for byte."""
    servers = recording.servers
    name_server = servers.name_server("source")
    master = servers.broker("master", name_server)
    master.await_response()
    master.put_topic("orders", 1)

    def write(batch: int) -> None:
        fields = {"producerGroup": "scenario", "defaultTopic": "TBW102", "defaultTopicQueueNums": 1, "sysFlag": 0, "bornTimestamp": 1}
        for number in range(BATCH):
            master.call(SEND, f"{batch}-{number}", topic="orders", queueId=0, flag=0, properties="", **fields)

    idle = recording.record(trial, write, "--servers", master.address, "--group-size", 1)
    _, sent = master.queue("orders", 0)
    master.stop()
    for moment, batches in ((idle, 2), ("latest", 3)):
        output(recording.backup("download", "--at", moment, "--to", servers.home / f"restored-{batches}"))
        broker = servers.broker(f"restored-{batches}/group-0", name_server, brokerName=f"restored-{batches}")
        broker.await_response()
        trial.equal(broker.queue("orders", 0), (batches * BATCH, sent[: batches * BATCH]), f"the queue at {moment}")
        broker.stop()


@scenario("locked-bucket", needs_program="redis-server")
def both(trial: Trial) -> None:
    """Redis and RocketMQ are recorded into a locked bucket without rewriting an object, and restored to an idle time and to the end."""
    with locked_bucket(trial) as bucket, loopback("5.4.0", program("midships-hook"), BROKER, ["-Xmx256m", ONE_COMPILER]) as servers:
        redis(trial, Recording(servers, bucket, "redis"))
        rocketmq(trial, Recording(servers, bucket, "rocketmq"))
