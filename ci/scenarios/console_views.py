"""The console's RabbitMQ, Keys, Servers, Backups and Monitoring tabs, against real servers."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from .alerting import alert_values
from .bed import command_result, output, program
from .chart_release import ChartRelease
from .console import account, bearer, browsing, follow_cues, reached, screenshots, token
from .object_store import ObjectStore, listed_backups
from .prometheus import free_address, monitoring
from .rabbitmq_release import RabbitMQ, declared
from .redis_backup import directory, restorer
from .redis_release import SIGN_IN, RedisRelease
from .trial import Trial, scenario

# The keys that `console-keys.mjs` opens. Lua can write any byte.
KEYS = r"""
for n = 1, 3500 do redis.call("SET", "many:" .. n, "value " .. n) end
for n = 1, 700 do
  redis.call("HSET", "t:hash", "field " .. n, "value " .. n)
  redis.call("RPUSH", "t:list", "same")
  redis.call("SADD", "t:set", "member " .. n)
  redis.call("ZADD", "t:sorted", n, "member " .. n)
  redis.call("XADD", "t:stream", "1-" .. n, "field", n)
end
redis.call("MSET", "t:bin\0\255", "\254\1", "t:dir\\name", "a directory", "t:back\\slash", "<b>订单</b>")
redis.call("MSET", "t:long" .. string.rep("g", 6000), "a long name", "t:text", string.rep("订", 9000))
redis.call("SELECT", 3)
return redis.call("SET", "t:third", "in database 3")
"""


def write_keys(release: RedisRelease, pod: str) -> None:
    """Writes many keys, keys with odd names, and long values of each type."""
    release.trial.equal(release.cli(pod, "EVAL", KEYS, 0).strip(), "OK", "the result of writing the keys")


def switch_over(release: RedisRelease, host: str, pod: str, replica: str) -> None:
    """In Chromium, makes a pod the master of a Sentinel release, and then sees a replica without a link."""
    trial = release.trial

    def unlink() -> None:
        release.cli(replica, "CONFIG", "SET", "masterauth", "wrong")
        release.cli(replica, "CLIENT", "KILL", "TYPE", "master")

    account(trial, release.namespace, "editor", "edit")
    with browsing(trial, "console-actions.mjs", f"http://{host}/", release.full_name, pod, screenshots("actions")) as (browser, tell):
        tell(token(trial, release.namespace, "editor"))
        follow_cues(trial, browser, tell, {"unlink a replica": unlink})
    release.run(replica, f'{SIGN_IN}"$client" -s /run/redis/redis.sock CONFIG SET masterauth "$REDISCLI_AUTH"')
    release.await_ready()


def browse(release: ChartRelease, host: str, group: str, role: str, cues: dict[str, Callable[[], object]]) -> None:
    """Checks a group of tabs with a role's token, and runs a function whenever the browser prints its cue."""
    trial, pictures = release.trial, screenshots(group)
    account(trial, release.namespace, "user", role)
    with browsing(trial, "console-views.mjs", group, f"http://{host}/", release.full_name, pictures) as (browser, tell):
        tell(token(trial, release.namespace, "user"))
        follow_cues(trial, browser, tell, cues)
    trial.note(f"screenshots: {pictures}")


def query(release: RabbitMQ, exit_code: int, *words: object) -> str:
    """The output of `midships-hook rabbitmq`."""
    result = command_result(release.bed.net(program("midships-hook"), "rabbitmq", *words))
    release.trial.equal(result.returncode, exit_code, f"exit code of {words}: {result.stdout}{result.stderr}")
    return result.stdout


def check_queries(release: RabbitMQ) -> None:
    """Both queries work by release name and by address."""
    trial, by_name = release.trial, ("--release", release.name, "-n", release.namespace)
    queues = json.loads(query(release, 0, "queues", *by_name, "--output", "json"))["queues"]
    trial.equal([(queue["name"], queue["type"]) for queue in queues], [("events", "stream"), ("orders", "quorum")], "queues")
    trial.check("was not found" in query(release, 1, "queues", *by_name, "--vhost", "typo"), "an unknown vhost is not reported")
    with TemporaryDirectory() as credentials:
        by_address = ("--nodes", release.host(0), "--credentials", credentials)
        username, password = release.login()
        Path(credentials, "username").write_text(username)
        Path(credentials, "password").write_text("wrong")
        trial.check("rejected the login" in query(release, 1, "status", *by_address), "a wrong password is not reported")
        Path(credentials, "password").write_text(password)
        nodes = json.loads(query(release, 0, "status", *by_address, "--output", "json"))["nodes"]
    trial.equal([node["members"] for node in nodes], [[release.node(ordinal) for ordinal in range(3)]] * 3, "members that each node lists")


@scenario("console-rabbitmq")
def rabbitmq(trial: Trial) -> None:
    """RabbitMQ members and queues in Chromium and on the command line, before and after a node stops."""
    with trial.bed.namespace("accept-console-rabbitmq") as namespace:
        console = reached(trial, namespace)
        release = RabbitMQ(trial, namespace, values=declared(["orders"], ["events"]))
        release.install()
        message = {"routing_key": "orders", "properties": {}, "payload": "1", "payload_encoding": "string"}
        release.api("exchanges/%2F/amq.default/publish", "POST", message)
        check_queries(release)
        browse(release, console.host, "rabbitmq", "edit", {"healthy": lambda: release.run(2, "rabbitmqctl", "stop_app")})
        for name, problem in (("status", "-server-2 is down"), ("queues", "has offline replicas")):
            text = query(release, 1, name, "--release", release.name, "-n", namespace)
            trial.note(text)
            trial.check(problem in text, f"`rabbitmq {name}` does not report the stopped node")


def check_key_report(release: RedisRelease) -> None:
    """`backup keys` needs only a kubeconfig, and escapes key names."""
    trial = release.trial
    command = release.bed.net(program("midships-hook"), "backup", "keys", release.name, "-n", release.namespace)
    text = output(command)
    trial.note(text)
    trial.check("\x1b" not in text and r"<img src=x>:\u{1b}[2J" in text, "the key name is not escaped")
    report = json.loads(output([*command, "--limit", "1", "--separators", "$=", "--output", "json"]))
    found = (report["keys"], [key["length"] for key in report["largest"]], [group["prefix"] for group in report["prefixes"]])
    trial.equal(found, (2, [2], ["<img src="]), "the key count, the length of the largest key, and the largest prefix")


@scenario("console-backups", needs_power=True)
def backups(trial: Trial) -> None:
    """In Chromium: create, list, verify and analyze a backup, detect damage, browse keys, and see a restore. A reader starts nothing."""
    with trial.bed.namespace("accept-console-backups") as namespace:
        store = ObjectStore(trial, namespace)
        release = RedisRelease(trial, namespace, "Redis 8.6", values={"backup": {"enabled": True, "destination": store.location}})
        release.install()
        [pod] = release.pod_names()
        release.cli(pod, "SET", "cart", "apples")
        release.cli(pod, "HSET", "<img src=x>:\x1b[2J", "a", "1", "b", "2")
        console = reached(trial, namespace)
        account(trial, namespace, "reader", "view")
        headers = [*bearer(token(trial, namespace, "reader")), ("Content-Type", "application/json")]
        request = {"path": f"/api/v1/namespaces/{namespace}/releases/{release.full_name}/backups", "headers": headers}
        responses = console.answers([request, {**request, "method": "POST", "body": '{"action": "Create"}'}])
        trial.equal([response["status"] for response in responses], [200, 403], "a reader's GET and POST")

        def restore_and_damage() -> None:
            check_key_report(release)
            release.cli(pod, "FLUSHALL")
            restorer(release, {"source": store.location}).succeed("install")
            trial.equal(release.cli(pod, "GET", "cart").strip(), "apples", "the restored key")
            [backup] = listed_backups(release)
            prefix = f"{directory(release)}/{backup['id']}"
            store.put(f"{prefix}/{json.loads(store.get(f'{prefix}/manifest.json'))['objects'][0]['file']}", b"damaged")

        browse(release, console.host, "backups", "edit", {"verified": restore_and_damage, "write keys": lambda: write_keys(release, pod)})


@contextmanager
def local_console(trial: Trial, configuration: dict) -> Iterator[str]:
    """Runs the console outside a pod, where it can reach the test bed's Prometheus on loopback, and yields its address."""
    cluster = trial.bed.cluster_entry()
    address = free_address()
    with TemporaryDirectory() as files:
        path = Path(files, "configuration.json")
        path.write_text(json.dumps(configuration))
        api = ["--api-server", cluster["server"], "--api-server-ca", cluster["certificate-authority"]]
        command = trial.bed.net(program("midships-console"), "serve", "--listen", address, "--configuration", path, *api)
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as server:
            try:
                first = next(iter(server.stderr or ()), "")
                trial.check("listening" in first, f"the console did not start: {first}")
                yield address
            finally:
                server.kill()


@scenario("console-monitoring", needs_power=True)
def alerts_and_metrics(trial: Trial) -> None:
    """In Chromium, with a read-only token: key metrics from Prometheus, and an alert for a real fault."""
    trial.bed.images("redis_exporter:1")
    with trial.bed.namespace("accept-console-monitoring") as namespace, monitoring(trial.bed, namespace) as stack:
        release = RedisRelease(trial, namespace, "Redis 8.6", values=alert_values("Redis", "MemoryHigh"))
        release.change({"metrics": {"image": {"tag": "1"}}, "alerts": {"runbookUrl": "https://docs.example/runbook"}})
        release.install()
        stack.load(release.full_name)
        [pod] = release.pod_names()
        with local_console(trial, {"prometheus": {"url": f"http://{stack.address}"}}) as host:
            browse(release, host, "monitoring", "view", {"healthy": lambda: release.cli(pod, "CONFIG", "SET", "maxmemory", "500kb")})
