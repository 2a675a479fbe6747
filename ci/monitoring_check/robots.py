"""Sends alerts through a real Alertmanager to loopback stand-ins for the DingTalk, Feishu and WeCom robots."""

from __future__ import annotations

import json
import queue
import socket
import subprocess
import threading
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from scenarios.trial import Failed, until

from .cases import Document


@dataclass(frozen=True)
class Robot:
    """A vendor's text message, `{TYPE_KEY: "text", OUTER: {INNER: TEXT}}`, and its limit in bytes."""

    field: str
    path: str
    type_key: str
    outer: str
    inner: str
    body_limit: int = 20_000
    text_limit: int = 20_000

    def text(self, content_type: str, body: bytes) -> str:
        """The text of a request. Fails if the robot would reject it."""
        message = json.loads(body.decode("utf-8"))
        match message:
            case {self.outer: {self.inner: str(text)}} if message == {self.type_key: "text", self.outer: {self.inner: text}}:
                if content_type == "application/json" and len(body) <= self.body_limit and len(text.encode()) <= self.text_limit:
                    return text
        raise Failed(f"{self.field} would reject {len(body)} bytes of {content_type}: {message!r}")


# By the last word of the chart's object. Each vendor has its token in another part of the URL.
ROBOTS = {
    "dingtalk": Robot("dingTalk", "/robot/send?access_token=made-up", "msgtype", "text", "content"),
    "feishu": Robot("feishu", "/open-apis/bot/v2/hook/made-up", "msg_type", "content", "text"),
    "wecom": Robot("weCom", "/cgi-bin/webhook/send?key=made-up", "msgtype", "text", "content", text_limit=2048),
}
VALUES = {robot.field: {"enabled": True, "secretName": "robots", "secretKey": kind} for kind, robot in ROBOTS.items()}
LABELS = {"namespace": "shop", "release": "orders", "severity": "critical"}
RUNBOOK = "https://wiki.example/runbook?a=1&b=2#redisdown"
END = f"kubectl midships doctor orders -n shop\n{RUNBOOK}"
TIMEOUT = 30
# The path, content type and body of a request.
Request = tuple[str, str, bytes]


def alert(name: str, pod: int, description: str, summary: str = "主节点 down", *, is_resolved: bool = False, **labels: str) -> Document:
    """An alert in the format of Alertmanager's API. Each name is in a cluster of its own, unless `labels` say otherwise."""
    annotations = {"summary": summary, "description": description, "runbook_url": RUNBOOK}
    # Without startsAt, because an old alert is sent at once, before the rest of its group has arrived.
    times = {"endsAt": datetime.now(UTC).isoformat()} if is_resolved else {}
    own = {"alertname": name, "pod": f"server-{pod:02}", "midships_cluster": name}
    return {"labels": {**LABELS, **own, **labels}, "annotations": annotations, **times}


def message(status: str, name: str, *lines: str, summary: str = "主节点 down") -> str:
    """The expected text."""
    return "\n".join([f"midships [{status}] {name} (critical)", summary, *lines, END])


def rounds() -> Iterator[tuple[list[Document], set[str]]]:
    """Alerts to post together, and the messages that each robot must then receive."""
    quoted = 'a "b" \'c\' \\n <d> & `e` 100%s\n第二行: 磁盘已满 #1 🔥'
    wide = "🔥" * 250
    yield (
        [
            alert("Quoted", 0, quoted),
            alert("Quoted", 1, "second"),
            alert("Braces", 0, "{{ .Status }} {{{{ end }}"),
            alert("Yaml", 0, "key: value\n---\n- a", summary="key:"),
            alert("Control", 0, "a\x00b\x7fc\x85d\ufffee"),
            *(alert("Many", pod, "满" * 110) for pod in range(64)),
            *(alert("Wide", pod, wide * 9, summary=wide) for pod in range(2)),
        ],
        {
            message("FIRING", "Quoted", f"- [firing] {quoted}", "- [firing] second"),
            message("FIRING", "Braces", "- [firing] { { .Status }} { { { { end }}"),
            message("FIRING", "Yaml", "- [firing] key: value\n---\n- a", summary="key:"),
            message("FIRING", "Control", "- [firing] a b c d e"),
            message("FIRING", "Many", *[f"- [firing] {'满' * 110}"] * 5, "- and 59 more"),
            message("FIRING", "Wide", f"- [firing] {wide}", "- and 1 more", summary=wide[:100]),
        },
    )
    yield [alert("Quoted", 0, quoted, is_resolved=True)], {message("FIRING", "Quoted", "- [firing] second", f"- [resolved] {quoted}")}
    yield [alert("Quoted", 1, "second", is_resolved=True)], {message("RESOLVED", "Quoted", "- [resolved] second")}
    # A node failure: the alerts of one release share a message, with the critical one first.
    warnings = [alert(f"Warning{number:02}", 0, "w", severity="warning", midships_cluster="node") for number in range(24)]
    lines = [f"- [firing] Warning{number:02} w" for number in range(24)]
    yield [*warnings, alert("Worst", 0, "c", midships_cluster="node")], {message("FIRING", "25 alerts", "- [firing] Worst c", *lines)}
    # With the manual's shared route, so do those of 30 releases.
    names = [f"r{number:02}" for number in range(30)]
    text = message("FIRING", "Down", *(f"- [firing] {name}" for name in names)).replace("orders -n shop", "-A")
    yield [alert("Down", 0, name, namespace="fleet", release=name, midships_cluster=name) for name in names], {text}


@contextmanager
def receiver(requests: queue.Queue[Request]) -> Iterator[str]:
    """The URL of a server that queues what is posted to it."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            requests.put((self.path, self.headers["Content-Type"], self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response_only(200)
            self.end_headers()

    class Server(HTTPServer):
        # Alertmanager sends all groups to all robots at once.
        request_queue_size = 64

    with Server(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def post(url: str, alerts: list[Document]) -> bool:
    """Whether Alertmanager accepted the alerts."""
    request = urllib.request.Request(f"{url}/api/v2/alerts", json.dumps(alerts).encode(), {"Content-Type": "application/json"})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=TIMEOUT):
            return True
    except OSError:
        return False


@contextmanager
def alertmanager(program: Path, directory: Path, snippets: list[Document]) -> Iterator[str]:
    """The URL of an Alertmanager with the charts' routes and receivers, whose Secrets are in `directory`."""
    own = [route for snippet in snippets for route in snippet["route"]["routes"]]
    if any((route["group_by"], route["group_interval"]) != (["midships_cluster"], "5m") for route in own):
        raise Failed(f"a robot would get more than one message for a release in five minutes: {own}")
    # Each cluster in the namespace stands for a release with a route of its own.
    routes = [{**route, "group_interval": "1s", "matchers": route["matchers"][:1]} for route in own]
    routes += [{**route, "group_by": [], "matchers": ['namespace="fleet"']} for route in routes]
    configuration = {
        "route": {"receiver": "default", "group_wait": "2s", "group_interval": "1s", "routes": routes},
        "receivers": [{"name": "default"}, *(entry for snippet in snippets for entry in snippet["receivers"])],
    }
    (directory / "robots.json").write_text(json.dumps(configuration).replace("/etc/alertmanager/secrets", str(directory)))
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = f"127.0.0.1:{free.getsockname()[1]}"
    # Debian's build reads its default templates from /usr/share. The mount is private to this command.
    with_templates = ["unshare", "--map-root-user", "--mount", "sh", "-c", 'mount --bind "$0" /usr/share && exec "$@"']
    flags = ["--config.file=robots.json", "--storage.path=silences", "--cluster.listen-address=", "--log.level=warn"]
    command = [*with_templates, str(program.parents[1] / "share"), str(program), *flags, f"--web.listen-address={address}"]
    with subprocess.Popen(command, cwd=directory) as process:
        try:
            until("Alertmanager accepts alerts", lambda: post(f"http://{address}", []), TIMEOUT, 0.2)
            yield f"http://{address}"
        finally:
            process.kill()


def check_delivery(program: Path, directory: Path, snippets: list[Document]) -> int:
    """Every robot receives exactly the expected messages, in its vendor's format. Returns their number."""
    requests: queue.Queue[Request] = queue.Queue()
    by_path = {robot.path: robot for robot in ROBOTS.values()}
    count = 0
    with receiver(requests) as robots, alertmanager(program, directory, snippets) as url:
        (directory / "robots").mkdir()
        for kind, robot in ROBOTS.items():
            (directory / "robots" / kind).write_text(f"{robots}{robot.path}\n")
        for alerts, texts in rounds():
            if not post(url, alerts):
                raise Failed("Alertmanager rejected the alerts")
            expected = {(path, text) for path in by_path for text in texts}
            count += len(expected)
            while expected:
                try:
                    path, content_type, body = requests.get(timeout=TIMEOUT)
                except queue.Empty:
                    raise Failed(f"the robots did not receive {sorted(expected)}") from None
                received = (path, by_path[path].text(content_type, body))
                if received not in expected:
                    raise Failed(f"unexpected message {received}; expected one of {sorted(expected)}")
                expected.remove(received)
    return count
