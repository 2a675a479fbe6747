"""The console: who is let in, what hostile callers reach, and the page in a browser while a cluster grows."""

from __future__ import annotations

import base64
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tarfile
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

from .authority import Authority
from .bed import CACHE, CI, ROOT, command_result, output, program
from .chart_release import ChartRelease
from .kubernetes import ready
from .programs import python_programs
from .load import TOPIC
from .offerings import publish
from .redis_release import ASK, CLUSTER, RedisRelease
from .release import Release
from .rocketmq_transfer import both, check_moved, kept
from .sabotage import PodProcess, pod_processes
from .trial import Failed, Trial, scenario, until

ASKER = Path(__file__).with_name("asker.py")
AUTHENTICATION = "authentication.k8s.io/v1"
OFFERING = {
    **{"chart": CLUSTER, "name": "trial-cache", "version": "1.0.0", "title": "Trial cache", "description": "A cache for a trial."},
    "exposed": [{"path": "shards.count"}],
}
# What a path, a query or a body may hold that somebody would like to see used elsewhere.
HOSTILE = (
    *("..", "../../../secrets", "%2e%2e%2fsecrets", "a/../../b", "a%2fb", "a?watch=1", "a#b", "a;b", "a&b=c", "a\\b", "a b", "a%00b", "a%0d%0ab"),
    *("http://169.254.169.254/", "//example.org/", "file:///etc/passwd", "127.0.0.1:6443", "localhost", "$(id)", "`id`", "|id", "; id"),
    *("{{7*7}}", "${7*7}", "<script>alert(1)</script>", "'\"><img src=x onerror=alert(1)>", "javascript:alert(1)", "' OR 1=1 --"),
    *("%", "%zz", "é", "漢字", "\u202e", "🚀", "A", "a" * 254, "a" * 5_000, "-", ".", "-a", "a-", "null", "0x7f", "-1", "1e999"),
)
# The letters that RocketMQ allows in names (`Validators` of the product) and the dot, as many as the name of a group may have.
PLAIN_NAME = r"[A-Za-z0-9_%|.-]{0,255}"


@dataclass
class Console(ChartRelease):
    """A release of the console."""

    version: str = ""
    authority: Authority | None = None  # who has signed its certificate, where it speaks TLS
    chart_name = "midships-console"
    components = ("console",)

    @property
    def product(self) -> str:
        """What is installed, in words."""
        return "the console"

    def install(self, **options: object) -> None:
        """Installs it and waits until it answers."""
        self.trial.note("helm install of the console")
        self.succeed("install", **options)
        until("the console is ready", lambda: self.pods() and all(map(ready, self.pods())), 60)

    @property
    def host(self) -> str:
        """Where it is reached inside the cluster."""
        return f"{self.full_name}.{self.namespace}.svc.cluster.local"

    def answers(self, requests: list[dict], host: str = "") -> list[dict]:
        """Sends requests to it, or to the host and port of one of its pods, and returns the answers."""
        by_tls = [self.authority.directory / "authority.crt"] if self.authority else []
        command = self.bed.net(sys.executable, "-B", ASKER, host or self.host, *by_tls)
        return json.loads(output(command, input=json.dumps(requests)))


def account(trial: Trial, namespace: str, name: str, role: str = "") -> None:
    """Makes a service account, with a ClusterRole's rights in its namespace if one is named."""
    trial.bed.api.create("serviceaccounts", namespace, {"metadata": {"name": name}})
    if role:
        command = ["create", "rolebinding", name, f"--clusterrole={role}", f"--serviceaccount={namespace}:{name}", "--namespace", namespace]
        output([*trial.bed.kubectl, *command])


def token(trial: Trial, namespace: str, name: str, *more: str) -> str:
    """A token of a service account."""
    return output([*trial.bed.kubectl, "create", "token", name, "--namespace", namespace, *more]).strip()


def bearer(text: str) -> list[tuple[str, str]]:
    """The header with a token."""
    return [("Authorization", f"Bearer {text}")]


def endpoints(names: dict[str, str]) -> list[dict]:
    """A good request to each endpoint that the console's description names, which a test keeps current in the checkout."""
    described = json.loads((ROOT / "docs/console-api.json").read_text(encoding="utf-8"))
    requests = []
    for path, operations in described["paths"].items():
        for name, value in names.items():
            path = path.replace(f"{{{name}}}", value)
        required = {"value": "?key=a", names["pod"]: "?uid=a", "log-file": "?name=a", "dead-letters": "?group=a", "resend": "?group=a"}
        query = required.get(path.rpartition("/")[2], "")
        bodies = {names["operation"]: '{"act": "Start"}', "backups": '{"action": "List"}', "actions": '{"action": "reconcile"}'}
        bodies |= {"resend": '{"group": "a", "queues": []}', "value": '{"key": "a"}'}
        body = bodies.get(path.rpartition("/")[2], "{}")
        for method in operations:
            requests.append({"method": method.upper(), "path": path + query, "body": body if method == "post" else ""})
    return requests


def signed(trial: Trial, good: str, left: int) -> str:
    """The same token with so many seconds to live, signed as the test bed signs tokens: none that it hands out ends soon."""
    key = Path(trial.bed.cluster_entry()["certificate-authority"]).with_name("service-accounts.key")
    head, body, _ = good.split(".")
    claims = json.loads(base64.urlsafe_b64decode(body + "=" * (-len(body) % 4)))
    now = int(time.time())
    claims |= {"iat": now - 3_600, "nbf": now - 3_600, "exp": now + left}
    told = f"{head}.{unpadded(json.dumps(claims).encode())}"
    command = ["openssl", "dgst", "-sha256", "-sign", str(key)]
    signature = subprocess.run(command, input=told.encode(), stdout=subprocess.PIPE, check=True).stdout
    # Two numbers, each behind its kind and length, while a token has them as 32 bytes each.
    end = 4 + signature[3]
    numbers = (signature[4:end], signature[end + 2 :])
    return f"{told}.{unpadded(b''.join(number.lstrip(bytes(1)).rjust(32, bytes(1)) for number in numbers))}"


def unpadded(content: bytes) -> str:
    """Bytes as tokens have them."""
    return base64.urlsafe_b64encode(content).decode().rstrip("=")


def bad_headers(trial: Trial, namespace: str, good: str) -> dict[str, list[tuple[str, str]]]:
    """Headers with which nobody may get in, by what is wrong with them."""
    account(trial, namespace, "gone")
    gone = token(trial, namespace, "gone")
    trial.bed.api.delete("serviceaccounts", namespace, "gone")
    trial.bed.api.create("secrets", namespace, {"metadata": {"name": "bound"}})
    revoked = token(trial, namespace, "reader", "--bound-object-kind", "Secret", "--bound-object-name", "bound")
    trial.bed.api.delete("secrets", namespace, "bound")
    foreign = token(trial, namespace, "reader", "--audience", "somebody-else")
    head, body, signature = good.split(".")
    other = "A" if signature[5] != "A" else "B"
    texts = {
        "of a deleted account": gone,
        "revoked": revoked,
        "that has expired": signed(trial, good, -60),
        "for another audience": foreign,
        "without its signature": f"{head}.{body}.",
        "of two parts": f"{head}.{body}",
        "cut off": good[:-20],
        "cut off in the middle": good[: len(good) // 2],
        "with another signature": f"{head}.{body}.{signature[:5]}{other}{signature[6:]}",
        "with another body": f"{head}.{body[:40]}AAAA{body[44:]}.{signature}",
        "signed by nobody": f"eyJhbGciOiJub25lIn0.{body}.",
        "twice in one": f"{good},{good}",
        "with a space in it": f"{good[:50]} {good[50:]}",
        "with a space behind it and more": f"{good} x",
        "in quotes": f'"{good}"',
        "doubled": good * 2,
        "of one letter": "a",
        "of dots": "..",
        "of 16 KiB": "a" * 16_384,
        "of 17 KiB": "a" * 17_408,
        "of 1 MiB": "a" * 1_048_576,
        "with a NUL": "a\0b",
        "with a line's end": "a\tb",
        "beyond ASCII": "aéb",
        "a path": "../../etc/passwd",
        "an address": "http://169.254.169.254/",
        "markup": "<script>alert(1)</script>",
    }
    return {
        "none": [],
        "empty": [("Authorization", "")],
        "an empty token": [("Authorization", "Bearer ")],
        "the scheme alone": [("Authorization", "Bearer")],
        "no scheme": [("Authorization", good)],
        "another scheme": [("Authorization", f"Basic {good}")],
        "a password": [("Authorization", "Basic YWRtaW46YWRtaW4=")],
        "a wrong one before a good one": [*bearer("a"), *bearer(good)],
        "a good one before a wrong one": [*bearer(good), *bearer("a")],
        "the same twice": [*bearer(good), *bearer(good)],
        "in a header that no proxy is configured for": [("X-Forwarded-Access-Token", good)],
        "in a cookie": [("Cookie", f"token={good}")],
        "impersonation": [("Impersonate-User", "system:admin")],
        "a proxy's names": [("X-Remote-User", "system:admin"), ("X-Remote-Group", "system:masters")],
        **{f"a token {what}": bearer(text) for what, text in texts.items()},
    }


def installed(trial: Trial, shop: str, place: str) -> tuple[RedisRelease, Console]:
    """A release of Redis in one namespace, and in another one the console with a policy of post-rendering."""
    release = RedisRelease(trial, shop, "Redis 7.0")
    release.install()
    trial.bed.api.create("configmaps", place, {"metadata": {"name": "policies"}, "data": {"strict.yaml": "labels: [{set: {team: shop}}]\n"}})
    console = Console(trial, place, name="console", values={"console": {"policies": "policies"}})
    console.install()
    return release, console


def names_of(release: RedisRelease) -> dict[str, str]:
    """What stands in the paths of endpoints, by the names that the description has for it."""
    names = {"namespace": release.namespace, "release": release.full_name, "pod": release.pod_names()[0], "operation": "bring_about"}
    names |= {"container": "server", "log": "0.log.20260131-235959.gz"}
    return {**names, "chart": "redis", "file": "redis.model.json", "policy": "strict"}


@scenario("server-described")
def described(trial: Trial) -> None:
    """schemathesis finds nothing at any endpoint that the description does not tell of, but for the stream that never ends."""
    schemathesis = python_programs(Path(__file__).with_name("schemathesis.txt")) / "schemathesis"
    with trial.bed.namespace("accept-described-shop") as shop, trial.bed.namespace("accept-described-console") as place:
        release, console = installed(trial, shop, place)
        account(trial, shop, "editor", "edit")
        account(trial, shop, "reader", "view")
        names = names_of(release)
        lines = [f'"path.{name}" = "{value}"' for name, value in names.items()]
        # What is followed does not end either.
        lines += ['"query.follow" = "false"', "[headers]", f'Authorization = "Bearer {token(trial, shop, "editor")}"']
        # Which values make sense is told by the model, not by the description.
        without_model = "checks.positive_data_acceptance.enabled = false"
        lines += ["[[operations]]", 'include-operation-id = "previewChange"', without_model]
        # Whatever is asked for here would be done.
        reader = f'headers = {{ Authorization = "Bearer {token(trial, shop, "reader")}" }}'
        for name in ("orderOperation", "restartRelease", "evictPod", "startBackupJob", "startKeyReport", "startResend", "startAction"):
            lines += ["[[operations]]", f'include-operation-id = "{name}"', reader, *([without_model] if name in ("orderOperation", "startBackupJob") else [])]
        with TemporaryDirectory(prefix="midships-accept-") as directory:
            settings = Path(directory, "schemathesis.toml")
            settings.write_text("\n".join(["[parameters]", *lines, ""]), encoding="utf-8")
            where = f"http://{console.host}/api/v1/openapi.json"
            command = [schemathesis, "--config-file", settings, "run", where, "--seed", "1"]
            without = [word for name in ("watchRelease", "postRender") for word in ("--exclude-operation-id", name)]
            # Its random bodies of YAML are more than schemathesis itself can read.
            alone = ["--include-operation-id", "postRender", "--phases", "coverage"]
            for title, options in (("all but post-rendering", without), ("post-rendering", alone)):
                # It leaves notes where it is started.
                done = command_result(trial.bed.net(*command, *options), cwd=directory)
                said = done.stdout + done.stderr
                # One generated body can be longer than the whole report.
                report = "\n".join(line[:400] for line in said.splitlines())
                trial.check(done.returncode == 0 and "Exception" not in said, f"schemathesis found something: {report[-12000:]}")
                trial.figure(f"test cases of {title}", next(line.strip() for line in said.splitlines() if re.search(r"\d generated", line)))


@scenario("server-rights", needs_power=True)
def rights(trial: Trial) -> None:
    """41 kinds of bad tokens at each endpoint, hostile names and bodies, readers and strangers; the server itself asks for nothing."""
    with trial.bed.namespace("accept-server-shop") as shop, trial.bed.namespace("accept-server-console") as place:
        release, console = installed(trial, shop, place)
        account(trial, shop, "reader", "view")
        account(trial, shop, "editor", "edit")
        account(trial, place, "stranger", "edit")
        good = token(trial, shop, "reader")
        names = names_of(release)
        requests = endpoints(names)
        (known,) = console.answers([{"path": "/api/v1/releases", "headers": bearer(signed(trial, good, 600))}])
        trial.equal(known["status"], 200, f"status with a token signed here that lasts: {known['body'][:300]}")
        with revoked_meanwhile(trial, console, release):
            check_refused(trial, console, requests, bad_headers(trial, shop, good))
            check_reader(trial, console, release, good)
            check_stranger(trial, console, release, token(trial, place, "stranger"))
        with confined(trial, console, release):
            check_hostile(trial, console, names, token(trial, shop, "editor"))
        check_itself(trial, console, good)


@contextmanager
def revoked_meanwhile(trial: Trial, console: Console, release: RedisRelease) -> Iterator[None]:
    """Somebody watches a release and follows a log, and loses the right to: both streams end when rights are asked for again."""
    account(trial, release.namespace, "leaver", "view")
    place, headers = f"/api/v1/namespaces/{release.namespace}", bearer(token(trial, release.namespace, "leaver"))
    paths = (f"{place}/releases/{release.full_name}/events", f"{place}/pods/{release.pod_names()[0]}/log?follow=true")
    pod = console.pods()[0]
    host = f"{pod['status']['podIP']}:{pod['spec']['containers'][0]['ports'][0]['containerPort']}"
    with ThreadPoolExecutor() as callers:
        streams = [callers.submit(console.answers, [{"path": path, "headers": headers, "seconds": 90}], host) for path in paths]
        until("both watch", lambda: "watchers 2\n" in console.answers([{"path": "/metrics", "seconds": 30}], host)[0]["body"], 30)
        trial.bed.api.delete("rolebindings", release.namespace, "leaver")
        yield
        [watched], [followed] = (stream.result() for stream in streams)
    trial.equal((watched["status"], followed["status"]), (200, 200), f"status of streams that have ended: {watched}, {followed}")
    trial.check('"status":403' in watched["body"], f"the last event does not say that the right is gone: {watched['body'][-300:]}")


def check_refused(trial: Trial, console: Console, requests: list[dict], headers: dict[str, list[tuple[str, str]]]) -> None:
    """Nobody gets in with a bad token, at no endpoint."""
    of_json = ("Content-Type", "application/json")
    sent = [(kind, {**request, "headers": [*given, of_json]}) for kind, given in headers.items() for request in requests]
    answers = console.answers([request for _, request in sent])
    let_in = {
        f"{kind} at {request['method']} {request['path']}": found["status"]
        for (kind, request), found in zip(sent, answers, strict=True)
        # 431 and a closed connection: more header than a server reads. 400: bytes that no header has.
        if found["status"] not in (0, 400, 401, 431)
    }
    trial.equal(let_in, {}, "bad tokens that were not refused")
    # The same few sentences whatever the endpoint and the token have nothing of either in them.
    said = {found["body"] for found in answers if found["status"]}
    trial.note(f"what is said to them: {sorted(said)}")
    for body in filter(None, said):
        trial.equal(sorted(json.loads(body)), ["detail", "status", "title"], f"members of a refusal: {body[:300]}")
        trial.check(not re.search(r"[\w-]{60}|\d+\.\d+\.\d+\.\d+", body), f"a refusal has a part of a token or an address in it: {body[:300]}")
    told = [found["status"] for (kind, _), found in zip(sent, answers, strict=True) if kind in ("none", "a token revoked", "a token cut off")]
    trial.equal(set(told), {401}, "status without a token, and with one that was good")
    trial.note(f"{len(headers)} kinds of bad tokens were refused at {len(requests)} endpoints")
    trial.figure("bad tokens × endpoints", f"{len(headers)} × {len(requests)}")


def check_reader(trial: Trial, console: Console, release: RedisRelease, good: str) -> None:
    """Who may read a namespace sees its release, and not its password."""
    place = f"/api/v1/namespaces/{release.namespace}/releases/{release.full_name}"
    paths = ("/api/v1/releases", place, f"{place}/topology", f"/api/v1/namespaces/{release.namespace}/pods/{release.pod_names()[0]}/log")
    listed, details, topology, log = console.answers([{"path": path, "headers": bearer(good)} for path in paths])
    found = json.loads(listed["body"])["releases"]
    trial.equal([(one["name"], one["health"]) for one in found], [(release.name, "Serving")], "releases that the reader sees")
    trial.equal(details["status"], 200, f"status of the release: {details['body'][:300]}")
    trial.equal(topology["status"], 403, "status of the topology without a right to the password")
    trial.equal(log["status"], 200, "status of the log")
    pod = release.pods()[0]["metadata"]
    acts = [("POST", f"{place}/operations/bring_about", {"act": act}) for act in ("Plan", "Start")]
    acts += [("POST", f"{place}/restart", {}), ("DELETE", f"/api/v1/namespaces/{release.namespace}/pods/{pod['name']}?uid={pod['uid']}", {})]
    acts.append(("POST", f"{place}/actions", {"action": "reconcile"}))
    headers = [*bearer(good), ("Content-Type", "application/json")]
    answers = console.answers([{"method": method, "path": path, "headers": headers, "body": json.dumps(body)} for method, path, body in acts])
    trial.equal([answer["status"] for answer in answers], [403] * len(acts), "status of what a reader may not have done")


def check_stranger(trial: Trial, console: Console, release: RedisRelease, stranger: str) -> None:
    """Who may do everything in another namespace sees nothing of a release at any endpoint, not even whether it exists."""
    place = f"/api/v1/namespaces/{release.namespace}/releases"
    paths = ("/api/v1/releases", f"/api/v1/releases?namespace={release.namespace}", f"{place}/{release.full_name}", f"{place}/other")
    listed, asked, known, unknown = console.answers([{"path": path, "headers": bearer(stranger)} for path in paths])
    trial.equal([one["name"] for one in json.loads(listed["body"])["releases"]], [console.name], "releases that a stranger sees")
    trial.equal([asked["status"], known["status"], unknown["status"]], [403, 403, 403], "status of what a stranger asks for by name")
    trial.equal(known["body"].replace(release.full_name, "other"), unknown["body"], "what a stranger is told of a release and of none")
    headers = [*bearer(stranger), ("Content-Type", "application/json")]
    sent = [{**request, "headers": headers} for request in endpoints(names_of(release)) if release.namespace in request["path"]]
    told = {request["path"]: got for request, got in zip(sent, console.answers(sent), strict=True) if got["status"] != 403}
    trial.equal(told, {}, "what a stranger was not forbidden")


@contextmanager
def confined(trial: Trial, console: Console, release: RedisRelease) -> Iterator[None]:
    """Meanwhile the console's servers start no program, and call nobody but the API server and the servers of a release."""
    attached = [f"--attach={process.pid}" for process in servers_of(console)]
    command = ["strace", "--follow-forks", "--trace=connect,execve,execveat", *attached]
    with TemporaryDirectory() as directory:
        trace = Path(directory, "trace")
        with subprocess.Popen([*command, f"--output={trace}"], stderr=subprocess.PIPE, text=True) as tracer:
            try:
                for _, said in zip(attached, tracer.stderr or (), strict=False):
                    trial.check("attached" in said, f"strace says: {said}")
                yield
            finally:
                tracer.terminate()
        calls = trace.read_text()
    trial.equal(re.findall(r"execve.*", calls), [], "programs that the console started")
    called = set(re.findall(r'connect\([^"]*"([^"]*)"', calls)) - {trial.bed.api.get("services", "default", "kubernetes")["spec"]["clusterIP"]}
    trial.equal(called, {pod["status"]["podIP"] for pod in release.pods()}, "whom the console called beside the API server")


def check_hostile(trial: Trial, console: Console, names: dict[str, str], good: str) -> None:
    """Hostile texts at each place for one are refused or mean nothing."""
    place = f"/api/v1/namespaces/{names['namespace']}"
    release = f"{place}/releases/{names['release']}"
    templates = (
        "/api/v1/namespaces/{}/releases/a",
        place + "/releases/{}",
        f"{release}/operations/{{}}",
        f"{release}/keys?pattern={{}}",
        f"{release}/value?key={{}}",
        place + "/pods/{}/log",
        place + f"/pods/{names['pod']}/log?container={{}}",
        place + f"/pods/{names['pod']}/log?since={{}}",
        place + f"/pods/{names['pod']}/log?lines={{}}",
        place + f"/pods/{names['pod']}?uid={{}}",
        place + "/pods/{}?uid=a",
        f"{release}/keys?limit={{}}",
        f"{release}/offsets?group={{}}",
        "/api/v1/post-render/strict?namespace={}",
        place + f"/pods/{names['pod']}/rotated-logs/{{}}",
        place + f"/pods/{names['pod']}/rotated-logs/server/{{}}",
        "/api/v1/releases?namespace={}",
        "/api/v1/forms/{}",
        "/api/v1/post-render/{}",
        "/api/v1/charts/{}/changes",
    )
    sent = []
    for text in HOSTILE:
        # As it is where HTTP can say it, and written as it would be in an address.
        quoted = "".join(letter if letter.isalnum() and letter.isascii() else "".join(f"%{byte:02X}" for byte in letter.encode()) for letter in text)
        for template in templates:
            method = "POST" if re.search("post-render|changes|operations", template) else "DELETE" if "?uid=" in template else "GET"
            sent.append({"method": method, "path": template.format(quoted), "headers": bearer(good)})
        sent.append({"path": f"{place}/pods/{names['pod']}/log", "headers": [*bearer(good), ("Last-Event-ID", text)]})
        headers = [*bearer(good), ("Content-Type", "application/json")]
        for edited in (json.dumps({"old": "", "new": text}), json.dumps({"old": text, "new": ""}), text):
            sent.append({"method": "POST", "path": "/api/v1/charts/redis/changes", "headers": headers, "body": edited})
        for end, asked in (("operations/bring_about", {"act": "Start", "values": {text: text}}), ("restart", {"workloads": [text]})):
            sent.append({"method": "POST", "path": f"{release}/{end}", "headers": headers, "body": json.dumps(asked)})
        sent.append({"method": "POST", "path": "/api/v1/post-render/strict", "headers": bearer(good), "body": text})
    answers = console.answers(sent)
    broken = {f"{request['path'][:120]} {request.get('body', '')[:60]}": got for request, got in zip(sent, answers, strict=True) if got["status"] in (0, *range(500, 600))}
    trial.equal(broken, {}, "hostile requests that were not answered in order")
    shown = [got["body"][:200] for got in answers if "html" in got["type"]]
    trial.equal(shown, [], "answers that a browser would show as a page")
    trial.figure("hostile requests", len(sent))


def check_itself(trial: Trial, console: Console, good: str) -> None:
    """The server has done nothing by itself, has not been started again, and has told nobody of tokens."""
    own = f"system:serviceaccount:{console.namespace}:{console.full_name}"
    events = trial.bed.audit_events()
    trial.equal([event["requestURI"] for event in events if event["user"].get("username") == own], [], "requests of the console's own account")
    for pod in console.pods():
        statuses = pod["status"]["containerStatuses"]
        trial.equal([status["restartCount"] for status in statuses], [0], "restarts of the console")
        said = trial.bed.api.log(console.namespace, pod["metadata"]["name"])
        trial.check(good[:40] not in said and "bug" not in said, f"the console's log has a token or a bug in it: {said[-500:]}")


@contextmanager
def browsing(trial: Trial, page: str, *words: object) -> Iterator[tuple[subprocess.Popen, Callable[[str], None]]]:
    """A person in Chromium: what is said stands in the output; a line is told by what is returned beside it."""
    trial.equal(command_result([CI / "forms/check", "install"]).returncode, 0, "exit code of `ci/forms/check install`")
    command = trial.bed.net("node", CI / "forms" / page, *words)
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as browser:
        trial.bed.leave_to_end(browser.kill)

        def tell(line: str) -> None:
            assert browser.stdin
            browser.stdin.write(f"{line}\n")
            browser.stdin.flush()

        yield browser, tell
        if browser.wait() != 0:
            raise Failed("the page did not show what it should; what it said stands above")


def follow_cues(trial: Trial, browser: subprocess.Popen, tell: Callable[[str], None], cues: Mapping[str, Callable[[], object]]) -> None:
    """Logs the browser's output until it ends. When a line is a cue, runs its function and lets the browser continue."""
    for line in browser.stdout or ():
        trial.note(line.strip())
        if cue := cues.get(line.strip()):
            cue()
            tell("done")


def reached(trial: Trial, namespace: str, **values: object) -> Console:
    """A console with its page."""
    console = Console(trial, namespace, name="console", values={"console": {"replicas": 1, **values}})
    return opened(console)


def encrypted(trial: Trial, namespace: str, directory: Path, **values: object) -> Console:
    """The same of one that speaks TLS itself, with a certificate that is made in a directory."""
    console = Console(trial, namespace, name="console", values={"console": {"replicas": 1, **values}, "service": {"tlsSecretName": "console"}})
    console.authority = Authority(directory, (console.host,))
    keys = {key: text for key, text in console.authority.secret().items() if key.startswith("tls.")}
    trial.bed.api.create("secrets", namespace, {"metadata": {"name": "console"}, "type": "kubernetes.io/tls", "stringData": keys})
    return opened(console)


def opened(console: Console) -> Console:
    """Installs a console and waits for its page."""
    console.install()
    page = {"path": f"{console.values['console'].get('pathPrefix', '')}/"}
    until("the console serves its page (building the page requires Node.js 20+)", lambda: console.answers([page])[0]["status"] == 200, 30)
    return console


def screenshots(name: str) -> Path:
    """An empty place for pictures of the page."""
    place = CACHE / "console" / name
    shutil.rmtree(place, ignore_errors=True)
    return place


def restart(release: Release) -> None:
    """Deletes the pod of a release's only broker, and waits until another one serves."""
    [broker] = [pod["metadata"] for pod in release.pods("broker")]
    release.bed.api.delete("pods", release.namespace, broker["name"])
    until("the broker serves again", lambda: any(ready(pod) and pod["metadata"]["uid"] != broker["uid"] for pod in release.pods("broker")), 120)


def servers_of(console: Console) -> list[PodProcess]:
    """The processes of the console."""
    # The kernel cuts names of programs.
    return pod_processes(console, f"midships/cluster={console.full_name}", "midships-console"[:15])


def signal_console(console: Console, number: int) -> list[bool]:
    """Sends a signal to each server of the console; returns whether it was there for it."""
    return [process.signal(number) for process in servers_of(console)]


def check_hostile_transfers(trial: Trial, console: Console, source: Release, target: Release) -> None:
    """Of hostile texts in the fields of a transfer, only plain names would reach a Job. A reader asks, for whom none is made."""
    account(trial, source.namespace, "reader", "view")
    headers = [*bearer(token(trial, source.namespace, "reader")), ("Content-Type", "application/json")]
    path = f"/api/v1/namespaces/{source.namespace}/releases/{source.full_name}/operations/transfer_topic"
    good = {"topic": TOPIC, "target": {"release": target.name}}
    cases = [("", good)]
    for text in HOSTILE:
        changes = [{"topic": text}, {"source": {"groups": [text]}}, {"afterwards": text}, {"messages": {"retry": text}}, {"drainMinutes": text}]
        changes += [{"target": {**good["target"], **own}} for own in ({"release": text}, {"namespace": text}, {"cluster": text}, {"groups": [text]})]
        cases += [(text, good | change) for change in changes]
    sent = [{"method": "POST", "path": path, "headers": headers, "body": json.dumps({"act": "Start", "values": values})} for _, values in cases]
    statuses = [got["status"] for got in console.answers(sent)]
    trial.equal((statuses[0], set(statuses)), (403, {400, 403}), "status of a good transfer, and of all")
    passed = [values for (text, values), status in zip(cases, statuses, strict=True) if status == 403 and not re.fullmatch(PLAIN_NAME, text)]
    trial.equal(passed, [], "hostile values that would have reached a Job")
    trial.figure("hostile transfers", len(cases) - 1)


@scenario("console-transfer", product="rocketmq")
def page_transfer(trial: Trial) -> None:
    """In Chromium: a topic of RocketMQ 5.5.0 moves by its form, under load: planned, taken back half way, then done.

    The server of the console is killed meanwhile, and a broker restarts.
    """
    pictures = screenshots("transfer")
    with both(trial, "5.5.0") as (source, target, _):
        before, empty = kept(source), kept(target)
        console = reached(trial, source.namespace)
        check_hostile_transfers(trial, console, source, target)
        account(trial, source.namespace, "operator", "edit")
        words = (f"http://{console.host}/", source.full_name, target.name, TOPIC, pictures)
        with browsing(trial, "console-transfer.mjs", *words) as (browser, tell):
            tell(token(trial, source.namespace, "operator"))
            for line in browser.stdout or ():
                trial.note(line.strip())
                if line.strip() == "on its way":
                    trial.equal(signal_console(console, signal.SIGKILL), [True], "servers of the console that were killed with -9")
                    about = {"kind": "ConfigMap", "name": f"{source.full_name}-transfer-journal", "namespace": source.namespace}
                    event = {"metadata": {"name": "away"}, "involvedObject": about, "message": "told while the console was away"}
                    trial.bed.api.create("events", source.namespace, event)
                if line.strip() == "taken back":
                    trial.equal(kept(source), before, "the source after a transfer that was taken back")
                    until("the target is as it was", lambda: kept(target) == empty, 60)
                    tell("go on")
                if line.strip() == "moved":
                    check_moved(trial, before, source, target)
                if line.strip() == "following":
                    restart(source)
                    tell("go on")
        trial.note(f"screenshots: {pictures}")


@dataclass
class OfferedCluster(RedisRelease):
    """A release of the chart of an offering that shows one field."""

    chart_name: str = CLUSTER

    @property
    def chart(self) -> list[str]:
        """The published chart of the offering, as Helm's arguments."""
        return [f"{self.bed.publish()}/{OFFERING['name']}", *self.bed.plain]


@scenario("console-failures", needs_power=True, alone=True)
def page_failures(trial: Trial) -> None:
    """In Chromium: API server and console fall silent, a Job is stopped and deleted, the journal is torn, a release goes: the page says so."""
    pictures = screenshots("failures")
    with trial.bed.namespace("accept-console-failures") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.0")
        release.install()
        console = reached(trial, namespace)
        account(trial, namespace, "operator", "edit")
        journal = f"{release.full_name}-journal"
        seal = release.journal().get("seal")
        [pod] = release.pod_names()
        acts = {
            "hold the pod": lambda: (hold(release, pod, ["midships.test/held"]), tell("go on")),
            "delete the Job": lambda: output([*trial.bed.kubectl, "delete", "job", f"{release.full_name}-after", "--namespace", namespace]),
            "let the pod go": lambda: hold(release, pod, []),
            "silence the API server": lambda: signal_api_server(trial, signal.SIGSTOP),
            "let the API server speak": lambda: signal_api_server(trial, signal.SIGCONT),
            "silence the console": lambda: signal_console(console, signal.SIGSTOP),
            "let the console speak": lambda: signal_console(console, signal.SIGCONT),
            "tear the journal": lambda: seal_journal(release, "0"),
            "mend the journal": lambda: seal_journal(release, seal),
            "delete the journal": lambda: trial.bed.api.delete("configmaps", namespace, journal),
            "delete what tells of the release": lambda: trial.bed.api.delete("configmaps", namespace, f"{release.full_name}-after"),
        }
        with browsing(trial, "console-failures.mjs", f"http://{console.host}/", release.full_name, pictures) as (browser, tell):
            tell(token(trial, namespace, "operator"))
            try:
                for line in browser.stdout or ():
                    trial.note(line.strip())
                    acts.get(line.strip(), lambda: None)()
            finally:
                signal_api_server(trial, signal.SIGCONT)
                hold(release, pod, [])
        trial.note(f"screenshots: {pictures}")


@scenario("console-behind-proxy")
def page_behind_proxy(trial: Trial) -> None:
    """In Chromium, behind a path prefix and signed in by a proxy's header: markup in keys, logs and Events is text; a flood is turned away."""
    pictures = screenshots("behind-proxy")
    with trial.bed.namespace("accept-console-behind-proxy") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.0")
        release.install()
        [pod], markup = release.pod_names(), "<img src=x onerror=alert(1)><script>alert(2)</script>"
        release.cli(pod, "SET", f"key {markup}", f"value {markup}")
        release.cli(pod, "EVAL", "redis.log(redis.LOG_WARNING, ARGV[1])", 0, f"log {markup}")
        about = {"kind": "Pod", "name": pod, "namespace": namespace}
        trial.bed.api.create("events", namespace, {"metadata": {"name": "hostile"}, "involvedObject": about, "message": f"event {markup}"})
        prefix, header = "/tools/console", "X-Forwarded-Access-Token"
        console = reached(trial, namespace, pathPrefix=prefix, tokenHeader=header, limits={"requestsPerSecond": 10})
        account(trial, namespace, "operator", "edit")
        words = (f"http://{console.host}{prefix}", header, release.full_name, markup, pictures)
        with browsing(trial, "console-behind-proxy.mjs", *words) as (browser, tell):
            tell(token(trial, namespace, "operator"))
            for line in browser.stdout or ():
                trial.note(line.strip())
        *flood, probe = console.answers([*[{"path": f"{prefix}/api/v1/releases"}] * 500, {"path": "/healthz"}])
        trial.equal(({got["status"] for got in flood}, probe["status"]), ({401, 429}, 200), "status of a flood, and of a probe after it")


def signal_api_server(trial: Trial, number: int) -> None:
    """Sends a signal to the API server of the test bed."""
    pids = output(["pgrep", "--exact", "kube-apiserver"]).split()
    trial.equal(len(pids), 1, "API servers on this machine")
    os.kill(int(pids[0]), number)


def hold(release: RedisRelease, pod: str, finalizers: list[str]) -> None:
    """Sets the finalizers of a pod: with one it never goes, so that an operation that renews it stays at that step."""
    change = json.dumps({"metadata": {"finalizers": finalizers}})
    output([*release.bed.kubectl, "patch", "pod", pod, "--namespace", release.namespace, "--type", "merge", "--patch", change])


def seal_journal(release: RedisRelease, seal: str | None) -> None:
    """Changes the seal of a release's journal, by which it is known to be whole."""
    change = json.dumps({"data": {"seal": seal}})
    words = ["patch", "configmap", f"{release.full_name}-journal", "--namespace", release.namespace, "--type", "merge", "--patch", change]
    output([*release.bed.kubectl, *words])


def rotate_log(release: RedisRelease, pod: str) -> None:
    """Has a server write more than a node keeps in one file, and waits until the node has rotated it."""
    said = release.cli(pod, "EVAL", "for _ = 1, 200 do redis.log(redis.LOG_WARNING, string.rep('x', 60000)) end return 'told'", 0)
    release.trial.equal(said.strip(), "told", "answer of the server that writes a long log")
    [found] = [one for one in release.pods() if one["metadata"]["name"] == pod]
    directory = f"{release.namespace}_{pod}_{found['metadata']['uid']}/server/"
    path = f"/api/v1/nodes/{found['spec']['nodeName']}/proxy/logs/pods/{directory}"
    command = [*release.bed.kubectl, "get", "--raw", path]
    until("the node rotates the log", lambda: re.search(r"0\.log\.\d+-\d+\b", output(command)), 60)


@contextmanager
def reader_of_nodes(trial: Trial, namespace: str, name: str) -> Iterator[None]:
    """Lets a service account read files of nodes, through the API server."""
    role = f"{namespace}-nodes"
    output([*trial.bed.kubectl, "create", "clusterrole", role, "--verb=get", "--resource=nodes/proxy"])
    try:
        output([*trial.bed.kubectl, "create", "clusterrolebinding", role, f"--clusterrole={role}", f"--serviceaccount={namespace}:{name}"])
        yield
    finally:
        output([*trial.bed.kubectl, "delete", "clusterrolebinding,clusterrole", role, "--ignore-not-found"])


@scenario("console-page")
def page(trial: Trial) -> None:
    """In Chromium: sign in, see a cluster grow live, preview a change, find a key, read logs, in both languages, checked by axe.

    The cluster is of an offering, and the console speaks TLS. Meanwhile `midships-hook watch` tells of the same on a terminal.
    """
    pictures = screenshots("page")
    with trial.bed.namespace("accept-console-page") as namespace, TemporaryDirectory(prefix="midships-accept-") as directory:
        publish(trial, OFFERING)
        release = OfferedCluster(trial, namespace, "Redis 7.0", values={"shards": {"replicasPerShard": 0}})
        release.install()
        first = release.pod_names()
        # Only the server that has the slot takes it; the others say where that is.
        said = [release.cli(pod, "SET", "cart:{1}", "three apples").strip() for pod in first]
        trial.equal(said.count("OK"), 1, f"servers that took the key ({said})")
        trial.bed.api.create("configmaps", namespace, {"metadata": {"name": "offerings"}, "data": {"offering.yaml": json.dumps(OFFERING)}})
        console = encrypted(trial, namespace, Path(directory, "authority"), offerings="offerings")
        account(trial, namespace, "operator", "edit")
        rotate_log(release, f"{release.full_name}-shard-1-0")
        words = (f"https://{console.host}/", release.full_name, pictures)
        with reader_of_nodes(trial, namespace, "operator"), browsing(trial, "console.mjs", *words) as (browser, tell):
            tell(token(trial, namespace, "operator"))
            growth = follower = None
            for line in browser.stdout or ():
                said = line.strip()
                trial.note(said)
                if said == "seen: operation":
                    for pod in first:
                        release.cli(pod, "CLIENT", "UNPAUSE")
                if said == "watching":
                    # Slots with keys cannot leave a server that takes no writes: the operation is there to be seen until they may.
                    for pod in first:
                        release.run(pod, f"seq -f 'SET filler:%g a' 300 | ({ASK})")
                        release.cli(pod, "CLIENT", "PAUSE", 300_000, "WRITE")
                    growth = release.begin("upgrade", {"shards": {"count": 4}})
                    # Helm may need long until the Job begins.
                    patient = ["--wait-seconds", 90]
                    watch = [program("midships-hook"), "watch", release.name, "--namespace", namespace, *patient]
                    follower = subprocess.Popen(trial.bed.net(*watch), stdout=subprocess.PIPE, text=True)
                    trial.bed.leave_to_end(follower.kill)
        trial.check(growth and follower, "the browser never watched the release")
        with tarfile.open(pictures / "logs.tar.gz") as archive:
            names = archive.getnames()
        rotated = f"{release.full_name}-shard-1-0/server.0.log."
        trial.check(any(name.startswith(rotated) for name in names), f"the archive of logs lacks {rotated}…: {names}")
        trial.equal(growth.finish().returncode, 0, "exit code of the upgrade that was watched")
        followed = follower.communicate(timeout=240)[0]
        trial.equal(follower.returncode, 0, f"exit code of `midships-hook watch`, which said {followed}")
        # What is going on is told first, and then what became of it.
        trial.check(re.search(r"\d of \d+ .*Done, \d+ steps", followed, re.S), f"`midships-hook watch` told of no operation: {followed}")
        trial.note(f"midships-hook watch told {len(followed.splitlines())} lines, the last one: {followed.splitlines()[-1]}")
        for words, expected in (
            (["releases"], rf"{release.name} +{CLUSTER} +Serving +4/4"),
            (["operations"], r"rebalance_slots.* Done"),
            (["topology", release.name], r"4 masters and 0 replicas; 16384 of 16384 slots"),
        ):
            told = output(trial.bed.net(program("midships-hook"), *words, "--namespace", namespace))
            trial.check(re.search(expected, told), f"`midships-hook {words[0]}` does not tell `{expected}`: {told}")
        trial.note(f"screenshots: {pictures}")
