"""One release of the rabbitmq chart, observed independently of the hook."""

from __future__ import annotations

import base64
import json
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from .bed import command_result, merged, output, program
from .chart_release import ChartRelease
from .kubernetes import lives, ready
from .rabbitmq_load import Load
from .trial import Failed, until

NEWEST = "4.3"
SMALL = {
    "server": {
        "resources": {"requests": {"cpu": "50m", "memory": "160Mi"}},
        "pod": {"env": [{"name": "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", "value": "+S 1:1"}]},
    },
    "persistence": {"storage": {"size": "1Gi"}},
    "tuning": {"diskFreeLimit": "64Mi"},
    "hook": {"outputLogs": "Always"},
}


def declared(queues: Sequence[str], streams: Sequence[str] = ()) -> dict[str, Any]:
    """Values that declare quorum queues and streams in the default virtual host."""
    return {"topology": {"queues": [*({"name": name} for name in queues), *({"name": name, "type": "stream"} for name in streams)]}}


@dataclass
class RabbitMQ(ChartRelease):
    """A release with small nodes. The version is a release series such as `4.3`."""

    version: str = NEWEST
    chart_name = "rabbitmq"
    components = ("server",)

    def __post_init__(self) -> None:
        self.values = merged({**SMALL, "version": self.version, "imageRegistry": self.bed.mirror}, self.values)

    @property
    def product(self) -> str:
        """The product and its version."""
        return f"RabbitMQ {self.version}"

    @property
    def image(self) -> str:
        """The test bed's name for the server image."""
        return f"rabbitmq:{self.version}"

    @property
    def ordinals(self) -> range:
        """The ordinals of the pods that the values ask for."""
        return range(self.values.get("replicas", 3))

    def pod(self, ordinal: int) -> str:
        """The name of a pod."""
        return f"{self.full_name}-server-{ordinal}"

    def host(self, ordinal: int | None = None) -> str:
        """The DNS name of a pod, or of the client Service."""
        name = self.full_name if ordinal is None else f"{self.pod(ordinal)}.{self.full_name}-nodes"
        return f"{name}.{self.namespace}.svc.cluster.local"

    def node(self, ordinal: int) -> str:
        """The Erlang node name of a pod."""
        return f"rabbit@{self.host(ordinal)}"

    def secret(self, name: str, key: str = "password") -> str:
        """Reads one key of a Secret."""
        secret = self.bed.api.get("secrets", self.namespace, name)
        if secret is None:
            raise Failed(f"Secret {name} does not exist")
        return base64.b64decode(secret["data"][key]).decode()

    def put_secret(self, name: str, data: dict[str, str]) -> None:
        """Creates or replaces a Secret."""
        api, body = self.bed.api, {"metadata": {"name": name}, "stringData": data}
        if api.get("secrets", self.namespace, name):
            api.ask("PUT", api.path("secrets", self.namespace, name), body)
        else:
            api.create("secrets", self.namespace, body)

    def login(self) -> tuple[str, str]:
        """The administrator's name and the password in its Secret."""
        values = self.values.get("authentication", {})
        secret = values.get("secretName") or f"{self.full_name}-password"
        return values.get("username", "admin"), self.secret(secret, values.get("secretKey", "password"))

    def uri(self, address: str = "", vhost: str = "/", login: tuple[str, str] | None = None) -> str:
        """An AMQP URI. It defaults to the administrator at the client Service."""
        user, password = (quote(part, safe="") for part in login or self.login())
        return f"amqp://{user}:{password}@{address or self.host()}/{quote(vhost, safe='')}"

    def load(self, queues: Sequence[str], streams: Sequence[str] = ()) -> Load:
        """Starts publishing through the client Service."""
        return Load(self.trial, self.uri(), queues, streams)

    def request(
        self, path: str, method: str = "GET", body: object = None, ordinal: int = 0, login: tuple[str, str] | None = None
    ) -> tuple[int, str]:
        """Calls the management API of one node. Returns the HTTP status, 0 without a response, and the body."""
        options = ["--silent", "--noproxy", "*", "--max-time", 60, "--write-out", "%{http_code}", "--user", ":".join(login or self.login())]
        if body is not None:
            options += ["--header", "Content-Type: application/json", "--data-binary", "@-"]
        url = f"http://{self.host(ordinal)}:15672{self.values.get('management', {}).get('pathPrefix', '')}/api/{path}"
        text = command_result([*self.bed.net("curl", *options, "--request", method, url)], input=json.dumps(body)).stdout
        return int(text[-3:] or 0), text[:-3]

    def api(self, path: str, method: str = "GET", body: object = None, ordinal: int = 0) -> Any:  # noqa: ANN401 (arbitrary JSON)
        """Like `request`, but it must succeed, and returns the parsed body."""
        status, text = self.request(path, method, body, ordinal)
        self.trial.check(200 <= status < 300, f"{method} {path} on {self.pod(ordinal)} returned {status}: {text}")
        return json.loads(text or "null")

    def run(self, ordinal: int, *command: object) -> str:
        """Runs a command in a server container."""
        return output([*self.bed.kubectl, "exec", "-n", self.namespace, self.pod(ordinal), "-c", "rabbitmq", "--", *command])

    def members(self, ordinal: int) -> dict[str, bool]:
        """The members that one node knows, and whether each is running without partitions or alarms. Empty if it does not respond."""
        faults = ("partitions", "mem_alarm", "disk_free_alarm")
        status, text = self.request(f"nodes?columns=name,running,{','.join(faults)}", ordinal=ordinal)
        return {node["name"]: node["running"] and not any(map(node.get, faults)) for node in json.loads(text)} if status == 200 else {}

    def check_one_cluster(self, seconds: float = 120) -> None:
        """Waits until exactly the wanted pods are ready, and each lists exactly those nodes as healthy members."""
        pods = {self.pod(ordinal): True for ordinal in self.ordinals}
        until(f"{len(pods)} pods are ready", lambda: {pod["metadata"]["name"]: ready(pod) for pod in self.pods()} == pods, seconds, every=2)
        expected = {self.node(ordinal): True for ordinal in self.ordinals}
        try:
            until("agreement", lambda: all(self.members(ordinal) == expected for ordinal in self.ordinals), seconds, every=3)
        except Failed as timeout:
            raise Failed(f"the nodes do not form one healthy cluster: {[self.members(ordinal) for ordinal in self.ordinals]}") from timeout

    def upgrade(self, change: dict[str, Any] | None = None, *, restarts: bool) -> None:
        """Upgrades, and checks that every pod was recreated without a crash, or that none restarted."""
        before = lives(self.pods())
        self.trial.note(f"helm upgrade of {', '.join(change or ['nothing'])} took {self.succeed('upgrade', change):.0f} s")
        after = lives(self.pods())
        if restarts:
            found = {name: (uid != before[name][0], crashes) for name, (uid, crashes) in after.items()}
            self.trial.equal(found, dict.fromkeys(before, (True, 0)), "whether each pod was recreated, and its container restarts")
        else:
            self.trial.equal(after, before, "UID and container restarts of each pod")

    def check_refused(self, change: dict[str, Any], *phrases: str) -> None:
        """Checks that an upgrade is refused without touching a pod, with a message that has all phrases."""
        message = self.refused("upgrade", change)
        self.trial.check(all(phrase in message for phrase in phrases), f"the refusal does not mention all of {phrases}: {message}")

    def events(self, reason: str) -> str:
        """The messages of the namespace's Events with a reason."""
        return "\n".join(event["message"] for event in self.bed.api.list("events", self.namespace) if event.get("reason") == reason)

    def check_loss_is_named(self, queue: str) -> None:
        """Checks that an Event and `status` name a queue that lost its messages."""
        status = output([*self.bed.net(program("midships-hook"), "status", "--release", self.name, "--namespace", self.namespace)])
        for text in (self.events("MessagesLost"), status.partition("DATA LOSS")[2]):
            self.trial.check(f'"{queue}"' in text, f"{queue} is not named in: {text}")
