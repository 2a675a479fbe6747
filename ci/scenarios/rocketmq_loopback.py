"""RocketMQ servers and a recorder on this machine, without Kubernetes."""

from __future__ import annotations

import json
import shlex
import shutil
import socket
import struct
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any

from .bed import CACHE, CI, command_result, output
from .rocketmq_client import PULL, PUT_TOPIC, SEND
from .rocketmq_remoting import exchange
from .trial import Failed, until

CONFIGURATION, RUNTIME, QUEUE_END, QUEUE_START, CLUSTER_INFO = 26, 28, 30, 31, 106
# The response codes of a send that is stored, but not flushed or replicated in time.
UNCONFIRMED = (10, 11, 12)
JAVA_OPTIONS = [
    "-XX:+UseSerialGC",
    "-XX:MaxDirectMemorySize=1g",
    "-Dtls.server.mode=disabled",
    *(f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in ("java.nio", "sun.nio.ch", "java.lang", "java.util")),
    *(f"--add-exports=java.base/{package}=ALL-UNNAMED" for package in ("jdk.internal.ref", "sun.nio.ch")),
]


def server_jars(version: str) -> Path:
    """The jars of a version's servers and tools, downloaded once."""
    directory = CACHE / "bench" / f"rocketmq-{version}"
    if not (directory / "ready").exists():
        shutil.rmtree(directory, ignore_errors=True)
        options = [f"-Drocketmq.version={version}", f"-DoutputDirectory={directory / version}", "-DincludeScope=runtime"]
        output(["nice", "mvn", "-q", "-B", "-f", CI / "benchmarks/rocketmq/pom.xml", "dependency:copy-dependencies", *options])
        (directory / "ready").touch()
    return directory / version


def free_port() -> int:
    """A port below the ephemeral range whose neighbors a broker can use too."""
    while True:
        port = Random().randrange(15_000, 30_000, 10)
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port


def stored_at(record: bytes) -> float:
    """The store time of a message from an IPv4 client, in Unix seconds."""
    return int.from_bytes(record[56:64]) / 1_000


def seconds(text: str) -> float:
    """A time that the hook prints."""
    return datetime.fromisoformat(text).timestamp()


def written(moment: float) -> str:
    """A time as the hook reads it."""
    return datetime.fromtimestamp(moment, UTC).isoformat()


@dataclass
class Process:
    """A server, which can be started again."""

    command: list[object]
    home: Path
    port: int
    running: subprocess.Popen[bytes] | None = None
    host: str = "127.0.0.1"

    @property
    def address(self) -> str:
        """Its host and port."""
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"

    def start(self) -> Process:
        """Starts it without waiting."""
        with (self.home / "output").open("a") as log:
            self.running = subprocess.Popen([str(word) for word in self.command], stdout=log, stderr=log)
        return self

    def stop(self, *, is_killed: bool = True) -> None:
        """Ends it."""
        if self.running:
            (self.running.kill if is_killed else self.running.terminate)()
            self.running.wait()

    def _exchange(self, code: int, body: str, fields: dict[str, object]) -> tuple[dict[str, Any], bytes]:
        return exchange(f"{self.host}:{self.port}", code, {name: str(value) for name, value in fields.items()}, body.encode(), [])

    def call(self, code: int, body: str = "", /, **fields: object) -> tuple[dict[str, str], bytes]:
        """The fields and the body of a response, which must be a success, or skip expired messages as RocketMQ 4 does in a pull."""
        header, content = self._exchange(code, body, fields)
        if header["code"] != 0 and header.get("remark") != "MESSAGE_WAS_REMOVING":
            raise Failed(f"{self.address} rejected request {code} with {fields}: {header}")
        return header.get("extFields", {}), content

    def await_response(self, code: int = RUNTIME) -> bytes:
        """Waits until it serves, and returns its response."""

        def responds() -> bytes:
            if self.running and self.running.poll() is not None:
                raise Failed(f"{self.home.name} has ended: {(self.home / 'output').read_text()[-2_000:]}")
            with suppress(OSError, struct.error, Failed):
                return self.call(code)[1]
            return b""

        until(f"{self.home.name} responds", responds, 300, 0.1)
        return responds()

    def log_end(self) -> int:
        """The end of a broker's commit log."""
        return int(json.loads(self.call(RUNTIME)[1])["table"]["commitLogMaxOffset"])

    def put_topic(self, name: str, queues: int) -> None:
        """Creates a topic."""
        fields = {"readQueueNums": queues, "writeQueueNums": queues, "perm": 6, "topicFilterType": "SINGLE_TAG", "order": False}
        self.call(PUT_TOPIC, topic=name, defaultTopic="TBW102", **fields)

    def send(self, topic: str, queue: int, body: str = "body", properties: str = "") -> bool:
        """Stores a message, and returns whether the broker has acknowledged it."""
        fields = {"producerGroup": "scenario", "defaultTopic": "TBW102", "defaultTopicQueueNums": 1, "sysFlag": 0, "bornTimestamp": 1}
        header, _ = self._exchange(SEND, body, {**fields, "topic": topic, "queueId": queue, "flag": 0, "properties": properties})
        if header["code"] not in (0, *UNCONFIRMED):
            raise Failed(f"{self.address} rejected a message for {topic}: {header}")
        return header["code"] not in UNCONFIRMED

    def queue_end(self, topic: str, queue: int) -> int:
        """The offset of a queue's next message."""
        return max(int(self.call(QUEUE_END, topic=topic, queueId=queue)[0]["offset"]), 0)

    def queue(self, topic: str, queue: int) -> tuple[int, list[bytes]]:
        """The end of a queue, and its messages as they are stored."""
        offset, end = max(int(self.call(QUEUE_START, topic=topic, queueId=queue)[0]["offset"]), 0), self.queue_end(topic, queue)
        fields = {"consumerGroup": "TOOLS_CONSUMER", "sysFlag": 4, "commitOffset": 0, "suspendTimeoutMillis": 0, "subVersion": 0}
        records: list[bytes] = []
        while offset < end:
            count = min(end - offset, 32)
            found, body = self.call(PULL, topic=topic, queueId=queue, queueOffset=offset, maxMsgNums=count, subscription="*", **fields)
            offset = int(found["nextBeginOffset"])
            while body:
                length = int.from_bytes(body[:4])
                records.append(body[:length])
                body = body[length:]
        return end, records


def await_route(name_server: Process, *brokers: Process) -> None:
    """Waits until the brokers are registered."""
    for broker in brokers:
        broker.await_response(CONFIGURATION)
    until("the brokers are registered", lambda: all(it.address.encode() in name_server.call(CLUSTER_INFO)[1] for it in brokers), 120)


@dataclass
class Loopback:
    """The processes of a scenario or a benchmark."""

    version: str
    hook: Path
    home: Path
    settings: dict[str, object]
    options: list[str]
    processes: list[Process] = field(default_factory=list)

    @property
    def store(self) -> Path:
        """The directory of the release's backups."""
        return self.home / "backups"

    def java(self, home: Path, main: str) -> list[object]:
        """The command that starts a server."""
        (home / "conf").mkdir(parents=True, exist_ok=True)
        for name in ("namesrv", "broker"):
            (home / f"conf/logback_{name}.xml").write_text('<configuration><root level="WARN"/></configuration>')
        places = [f"-Drocketmq.home.dir={home}", f"-Duser.home={home}", "-cp", f"{server_jars(self.version)}/*"]
        return ["java", *JAVA_OPTIONS, *self.options, *places, f"org.apache.rocketmq.{main}"]

    def _start(self, name: str, main: str, settings: dict[str, object]) -> Process:
        home, port = self.home / name, free_port()
        command = [*self.java(home, main), "-c", home / "settings"]
        settings = {"bindAddress": "127.0.0.1", **settings, "listenPort": port, "haListenPort": port + 1}
        (home / "settings").write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        self.processes.append(Process(command, home, port, host=str(settings["bindAddress"])))
        return self.processes[-1].start()

    def name_server(self, name: str, **settings: object) -> Process:
        """Starts a name server."""
        server = self._start(name, "namesrv.NamesrvStartup", settings)
        server.await_response(CLUSTER_INFO)
        return server

    def broker(self, name: str, name_server: Process, **settings: object) -> Process:
        """Starts a broker on `NAME/store`, without waiting. Its cluster and group are named after the name server."""
        store, cluster = self.home / name / "store", name_server.home.name
        names = {"brokerClusterName": cluster, "brokerName": f"{cluster}-0", "brokerIP1": "127.0.0.1", "brokerIP2": "127.0.0.1"}
        places = {"namesrvAddr": name_server.address, "storePathRootDir": store, "storePathCommitLog": store / "commitlog"}
        fixed = {"autoCreateTopicEnable": "false", "cleanFileForciblyEnable": "false", "commitLogRecoverMaxNum": 2**31 - 1}
        return self._start(name, "broker.BrokerStartup", {**names, **places, **fixed, **self.settings, **settings})

    def backup(self, *words: object) -> list[object]:
        """The command line of a backup subcommand."""
        return ["env", f"TMPDIR={self.home}", self.hook, "backup", *words, "--store", self.store]

    def recorder(self, *brokers: Process, group_size: int = 0) -> Process:
        """Starts the recorder of one group, or of groups of `group_size`, of which the last may be smaller."""
        self.store.mkdir(exist_ok=True)
        port, addresses = free_port(), ",".join(broker.address for broker in brokers)
        command = self.backup("record", "--servers", addresses, "--group-size", group_size or len(brokers), "--port", port)
        self.processes.append(Process(command, self.home, port))
        return self.processes[-1].start()

    def listed(self) -> dict[str, Any]:
        """The windows and the gaps."""
        return dict(json.loads(output(self.backup("list", "--output", "json"))))

    def await_recorded(self) -> None:
        """Waits until the present time can be restored."""
        moment = time.time()

        def is_covered() -> bool:
            listed = command_result(self.backup("list", "--output", "json"))
            windows = json.loads(listed.stdout).get("windows", []) if listed.returncode == 0 else []
            return any(seconds(window["to"]) > moment for window in windows)

        until("a window includes the present time", is_covered, 120, 1)

    def drill(self) -> list[object]:
        """The command line of a drill. Its last broker leaves a copy of its configuration in `drill/settings`."""
        script, home = self.home / "mqbroker", self.home / "drill"
        command = shlex.join(map(str, self.java(home, "broker.BrokerStartup")))
        script.write_text(f'#!/bin/sh\ncp "$2" {shlex.quote(str(home / "settings"))}\nexec {command} "$@"\n')
        script.chmod(0o755)
        return self.backup("drill", "--server-program", script)


@contextmanager
def loopback(version: str, hook: Path, settings: dict[str, object], options: list[str]) -> Iterator[Loopback]:
    """Ends all processes afterwards. `settings` apply to every broker, and `options` to every JVM."""
    with TemporaryDirectory(prefix="midships-rocketmq-") as home:
        servers = Loopback(version, hook, Path(home), settings, options)
        try:
            yield servers
        except Exception:
            kept = CACHE / "accept" / Path(home).name
            shutil.copytree(home, kept, ignore=shutil.ignore_patterns("store"))
            print(f"  the logs are kept in {kept}")
            raise
        finally:
            for process in servers.processes:
                process.stop()
