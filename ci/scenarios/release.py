"""One release of the chart `rocketmq`: installing, changing and looking at it."""

from __future__ import annotations

import base64
import json
import subprocess
from dataclasses import dataclass
from typing import ClassVar

from . import rocketmq_remoting
from .bed import command_result, merged, output
from .chart_release import POD_PROGRAM, ChartRelease, Helm, full_name
from .kubernetes import lives

# Servers live for minutes here and compete for few processors: code compiled once, quickly, starts them in half the time.
ONE_COMPILER = "-XX:TieredStopAtLevel=1"
QUICK_START = {"env": [{"name": "JAVA_TOOL_OPTIONS", "value": ONE_COMPILER}]}
# Unless told otherwise a server makes a key and a certificate at each start, for clients that speak TLS: 2 s of a processor.
WITHOUT_KEY = {"env": [{"name": "JAVA_TOOL_OPTIONS", "value": f"{ONE_COMPILER} -Dtls.server.mode=disabled"}]}
# Short waits, small stores and heaps: what is tried is the order of things, not their size.
SMALL = {
    "hook": {"outputLogs": "Always"},
    "nameServers": {
        "count": 1,
        "storage": {"size": "64Mi"},
        "resources": {"requests": {"cpu": "50m", "memory": "160Mi"}, "limits": {"memory": "384Mi"}},
        "heapMegabytes": 96,
        "pod": WITHOUT_KEY,
    },
    "brokers": {
        "groups": 2,
        "replicasPerGroup": 1,
        "clientRouteRefreshSeconds": 5,
        "commitLogFileMegabytes": 16,
        "storage": {"size": "1Gi"},
        "resources": {"requests": {"cpu": "200m", "memory": "320Mi"}, "limits": {"memory": "768Mi"}},
        "heapMegabytes": 256,
        "directMemoryMegabytes": 192,
        "pod": WITHOUT_KEY,
    },
    "controllers": {
        "storage": {"size": "1Gi"},
        "resources": {"requests": {"cpu": "50m", "memory": "160Mi"}, "limits": {"memory": "384Mi"}},
        "heapMegabytes": 96,
        "pod": WITHOUT_KEY,
    },
    "proxy": {
        "replicas": 2,
        "resources": {"requests": {"cpu": "100m", "memory": "320Mi"}, "limits": {"memory": "512Mi"}},
        "heapMegabytes": 160,
        "pod": QUICK_START,
    },
}
# From 5.0 on a broker compares 38 MB byte by byte each time it flushes its timer wheel, every second: for most of that second where
# code is compiled quickly. And until it first writes its figures of transactions down, after 3 s, it asks for the time over and over.
IDLER = {"configuration": {"timerFlushIntervalMs": 60_000, "transactionMetricFlushInterval": 300}}
ROUTE_REFRESH_SECONDS = SMALL["brokers"]["clientRouteRefreshSeconds"]
CHART = "rocketmq"
# The speed and the openness that the defaults give up.
OPEN = {
    "accessControl": {"enforced": False},
    "networkPolicy": {"namespaces": ["*"]},
    "brokers": {"replication": "Asynchronous", "flush": "Asynchronous"},
}


@dataclass
class Release(ChartRelease):
    """A release of the chart in a namespace."""

    chart_name: ClassVar[str] = CHART
    components: ClassVar[tuple[str, ...]] = ("name-server", "broker", "controller", "proxy")

    def __post_init__(self) -> None:
        image = {"image": {"repository": f"{self.bed.mirror}/apache/rocketmq", "tag": self.version}}
        is_old = self.version.startswith("4.")
        own = {"nameServers": image, "proxy": image, "controllers": image, "brokers": image if is_old else {**image, **IDLER}}
        self.values = merged(merged(SMALL, own), self.values)
        if is_old and self.values["brokers"]["replicasPerGroup"]:
            self.values = merged({"accessControl": OPEN["accessControl"]}, self.values)

    @property
    def generated_keys(self) -> tuple[str, ...]:
        """The generated Secrets of the administrator and of an application, if the release enforces them."""
        names = [f"{self.full_name}-{suffix}" for suffix in ("keys", "application")]
        found = [name for name in names if self.bed.api.get("secrets", self.namespace, name)]
        return (found[0], found[-1]) if found else ()

    @property
    def administrator(self) -> str:
        """The keys of the administrator, or an empty string without ACL."""
        names = [self.values.get("accessControl", {}).get("secretName"), *self.generated_keys]
        return next((self.keys(name) for name in names if name), "")

    def keys(self, secret: str) -> str:
        """The access key and the secret key in a Secret."""
        data = self.bed.api.get("secrets", self.namespace, secret)["data"]
        return " ".join(base64.b64decode(data[key]).decode() for key in ("accessKey", "secretKey"))

    @property
    def product(self) -> str:
        """What is installed, with its version, in words."""
        return f"RocketMQ {self.version}"

    @property
    def image(self) -> str:
        """The image of the servers, as the test bed names it."""
        return f"rocketmq:{self.version}"

    def roll_back(self, count: int, *, major: int = 4, revision: int = 0) -> subprocess.CompletedProcess[str]:
        """Rolls back to a revision, or to the last one that was deployed, which has so many name servers."""
        result = Helm.rollback(self, revision, major).finish()
        self.values = merged(self.values, {"nameServers": {"count": count}})
        return result

    def set_name_servers(self, count: int, **options: object) -> float:
        """Changes the number of name servers with `helm upgrade`; returns how many seconds it took."""
        self.trial.note(f"helm upgrade to {count} name servers")
        seconds = self.succeed("upgrade", {"nameServers": {"count": count}}, **options)
        self.trial.note(f"helm upgrade took {seconds:.1f} s")
        return seconds

    def broker_lives(self) -> dict[str, tuple[str, int]]:
        """The uid and the restarts of each broker."""
        return lives(self.pods("broker"))

    def request(self, pod: str, code: int, body: str = "", address: str = "127.0.0.1:10911") -> subprocess.CompletedProcess[str]:
        """Sends a request from a broker's pod, with its keys and TLS settings. The output is the body of a successful response."""
        where = ["exec", "-n", self.namespace, pod, "-c", "broker"]
        return command_result([*self.bed.kubectl, *where, "--", POD_PROGRAM, "request", address, code, body], errors="replace")

    def name_server(self, number: int) -> str:
        """The address of a name server that the brokers use: an own one or one of another release."""
        own = {"name": self.name, "namespace": self.namespace}
        owner = self.values["nameServers"]["release"] if self.values["nameServers"].get("source") == "Release" else own
        service = f"{full_name(owner['name'], CHART)}-name-server"
        return f"{service}-{number}.{service}.{owner['namespace'] or self.namespace}.svc.cluster.local:9876"

    def proxy(self, port: int) -> str:
        """The address of the proxies for clients of a protocol."""
        return f"{self.full_name}-proxy.{self.namespace}.svc.cluster.local:{port}"

    def name_servers(self, count: int) -> list[str]:
        """The addresses of the first name servers."""
        return [self.name_server(number) for number in range(count)]

    def tell(self, pod: str, port: int, code: int, fields: dict[str, str], body: str = "") -> int:
        """Tells one of its servers something, and returns the code with which it answers: 0 where it does so."""
        address = self.bed.api.get("pods", self.namespace, f"{self.full_name}-{pod}")["status"]["podIP"]
        keys = self.administrator if pod.startswith("broker") else ""
        command = self.bed.net("python3", "-I", rocketmq_remoting.__file__, f"{address}:{port}", code, json.dumps(fields), body)
        return json.loads(output(command, input=keys))["code"]

    @property
    def elected(self) -> bool:
        """Whether controllers elect the masters, and grant the ids."""
        return self.values.get("controllers", {}).get("enabled", False)

    def brokers(self) -> dict[str, set[str]]:
        """What every name server must list: the ids of each group of brokers, counted from 0 where controllers grant them."""
        ids = {str(number) for number in range(self.values["brokers"]["replicasPerGroup"] + 1)}
        return {f"{self.namespace}_{self.full_name}-broker-{group}": ids for group in range(self.values["brokers"]["groups"])}

    def list_for_restarts(self) -> list[str]:
        """The name servers that a broker would read if it started now."""
        configuration = self.bed.api.get("configmaps", self.namespace, f"{self.full_name}-brokers") or {}
        return configuration.get("data", {}).get("name-servers", "").strip().split(";")


@dataclass
class OpenRelease(Release):
    """A release for clients without keys or in other namespaces, for the steps that enable ACL, and for replicas that lag."""

    def __post_init__(self) -> None:
        self.values = merged(OPEN, self.values)
        super().__post_init__()
