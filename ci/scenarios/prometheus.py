"""Prometheus, Alertmanager and a webhook for one namespace. They listen on loopback in the test bed's network."""

from __future__ import annotations

import ctypes
import http.client
import json
import socket
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import TypeVar
from urllib.parse import urlencode

from .bed import Bed
from .trial import Failed, until

Result = TypeVar("Result")
NETWORK = Path("/run/netns/testbed-control")


def in_network(action: Callable[[], Result], network: Path = NETWORK) -> Result:
    """Runs a function in a network namespace of the test bed. Sockets that it opens stay there."""

    def enter() -> Result:
        with network.open() as namespace:
            if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0) != 0:
                raise OSError(ctypes.get_errno(), f"cannot enter {network}")
        return action()

    with ThreadPoolExecutor(1) as thread:
        return thread.submit(enter).result()


def free_address() -> str:
    """An unused loopback address in the test bed's network."""
    with in_network(lambda: socket.create_server(("127.0.0.1", 0))) as listener:
        return f"127.0.0.1:{listener.getsockname()[1]}"


def request(address: str, method: str, path: str, body: object = None, headers: dict[str, str] | None = None) -> str:
    """Sends an HTTP request inside the test bed, and returns the body of a successful response."""
    connection = http.client.HTTPConnection(address, timeout=60)
    try:
        in_network(connection.connect)
        connection.request(method, path, None if body is None else json.dumps(body), headers or {})
        response = connection.getresponse()
        text = response.read().decode()
    finally:
        connection.close()
    if response.status >= 300:
        raise Failed(f"{method} {path}: {response.status} {text}")
    return text


def is_ready(address: str, path: str = "/-/ready") -> bool:
    """Whether a server has started."""
    try:
        return bool(request(address, "GET", path))
    except (OSError, Failed):
        return False


def scrape_configs(api: str, namespace: str) -> list[dict]:
    """Scrapes annotated pods as docs/monitoring.md describes, and the kubelets through the API server."""
    annotation = "__meta_kubernetes_pod_annotation_prometheus_io"
    pods = {
        "job_name": "pods",
        "kubernetes_sd_configs": [{"role": "pod", "api_server": f"http://{api}", "namespaces": {"names": [namespace]}}],
        "relabel_configs": [
            {"source_labels": [f"{annotation}_scrape"], "regex": "true", "action": "keep"},
            {"source_labels": [f"{annotation}_port"], "target_label": "__meta_kubernetes_pod_container_port_number", "action": "keepequal"},
            {"source_labels": ["__meta_kubernetes_namespace"], "target_label": "namespace"},
            {"source_labels": ["__meta_kubernetes_pod_name"], "target_label": "pod"},
        ],
    }
    node_path = {"source_labels": ["__meta_kubernetes_node_name"], "target_label": "__metrics_path__"}
    kubelets = [
        {
            "job_name": path,
            "scrape_interval": "30s",
            "scrape_timeout": "30s",
            "kubernetes_sd_configs": [{"role": "node", "api_server": f"http://{api}"}],
            "relabel_configs": [
                {"target_label": "__address__", "replacement": api},
                {**node_path, "replacement": f"/api/v1/nodes/$1/proxy/{path}"},
            ],
            "metric_relabel_configs": [{"source_labels": ["namespace"], "regex": namespace, "action": "keep"}],
        }
        for path in ("metrics", "metrics/cadvisor")
    ]
    return [pods, *kubelets]


class Monitoring:
    """A running Prometheus and Alertmanager, and the alerts that have reached the webhook."""

    def __init__(self, bed: Bed, namespace: str, stack: ExitStack) -> None:
        self.bed, self.namespace, self._stack = bed, namespace, stack
        self.received: list[dict] = []
        self.address, self._alertmanager = free_address(), free_address()
        self._directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="midships-prometheus-")))
        self._loaded: dict[str, str] = {}
        bed.testbed("build", "prometheus", "alertmanager")
        self._programs = {name: Path(bed.testbed("program", name).strip()) for name in ("prometheus", "alertmanager")}
        self._start_webhook()
        self._start_alertmanager()
        self._start_prometheus()
        until("Prometheus and Alertmanager are ready", lambda: is_ready(self.address) and is_ready(self._alertmanager), 120, 1)

    def _start(self, command: list[str]) -> None:
        process = self._stack.enter_context(subprocess.Popen(command, cwd=self._directory, stdout=subprocess.DEVNULL))
        self._stack.callback(process.kill)

    def _start_webhook(self) -> None:
        received = self.received

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                received.extend(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["alerts"])
                self.send_response_only(200)
                self.end_headers()

        server = self._stack.enter_context(in_network(lambda: HTTPServer(("127.0.0.1", 0), Handler)))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self._stack.callback(server.shutdown)
        (self._directory / "pager").mkdir()
        (self._directory / "pager/url").write_text(f"http://127.0.0.1:{server.server_port}/")

    def _write_routes(self, snippet: str) -> None:
        """Completes a chart's snippet with a root route. The Secret `pager` is a local directory."""
        text = snippet.replace("route:\n", "route:\n  receiver: nobody\n  group_wait: 1s\n  group_interval: 3s\n")
        text = text.replace("receivers:\n", "receivers:\n  - name: nobody\n").replace("/etc/alertmanager/secrets", str(self._directory))
        (self._directory / "alertmanager.yml").write_text(text)

    def _start_alertmanager(self) -> None:
        self._write_routes("route:\nreceivers:\n")
        # Debian's build reads its templates from /usr/share. The mount is private to this command.
        with_templates = ["sh", "-c", 'mount --bind "$0" /usr/share && exec "$@"', self._programs["alertmanager"].parents[1] / "share"]
        flags = ["--config.file=alertmanager.yml", "--storage.path=silences", "--cluster.listen-address=", "--log.level=error"]
        self._start(self.bed.net(*with_templates, self._programs["alertmanager"], *flags, f"--web.listen-address={self._alertmanager}"))

    def _start_prometheus(self) -> None:
        api = free_address()
        paths = f"^/api/v1/(namespaces/{self.namespace}/pods|nodes|nodes/[^/]+/proxy/metrics(/cadvisor)?)$"
        read_only = [f"--accept-paths={paths}", "--reject-methods=POST,PUT,PATCH,DELETE"]
        self._start([*self.bed.kubectl, "proxy", f"--port={api.partition(':')[2]}", *read_only])
        until("kubectl proxy is ready", lambda: is_ready(api, "/api/v1/nodes"), 60, 1)
        configuration = {
            "global": {"scrape_interval": "10s", "evaluation_interval": "5s"},
            "rule_files": ["*.rules.yaml"],
            "alerting": {"alertmanagers": [{"static_configs": [{"targets": [self._alertmanager]}]}]},
            "scrape_configs": scrape_configs(api, self.namespace),
        }
        (self._directory / "prometheus.yml").write_text(json.dumps(configuration))
        flags = ["--config.file=prometheus.yml", "--storage.tsdb.path=series", "--web.enable-lifecycle", "--log.level=error"]
        self._start(self.bed.net(self._programs["prometheus"], *flags, f"--web.listen-address={self.address}"))

    def load(self, full_name: str) -> None:
        """Loads the rule file and the route of a release with `alerts.format: ConfigMap`, if they have changed."""
        files: dict[str, str] = {}
        for suffix in ("alerts", "webhook"):
            files |= (self.bed.api.get("configmaps", self.namespace, f"{full_name}-{suffix}") or {}).get("data", {})
        if files == self._loaded:
            return
        self._loaded = files
        for name, text in files.items():
            if name == "alertmanager.yaml":
                self._write_routes(text)
            else:
                (self._directory / name).write_text(text)
        for address in (self._alertmanager, self.address):
            request(address, "POST", "/-/reload")

    def get(self, path: str, **parameters: object) -> dict:
        """The data of a response of the Prometheus API."""
        return dict(json.loads(request(self.address, "GET", f"/api/v1/{path}?{urlencode(parameters)}"))["data"])

    def query(self, expression: str) -> list[dict]:
        """The series of an instant query."""
        return list(self.get("query", query=expression)["result"])


@contextmanager
def monitoring(bed: Bed, namespace: str) -> Iterator[Monitoring]:
    """Scrapes the pods of a namespace. Programs started with `bed.net` reach Prometheus at its `address`."""
    with ExitStack() as stack:
        yield Monitoring(bed, namespace, stack)
