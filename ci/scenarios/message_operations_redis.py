"""Redis: killing clients and scripts, and ending a pause, from a workstation."""

from __future__ import annotations

import socket
import ssl
from contextlib import closing
from typing import Any

from .authority import Authority
from .operator_commands import Operator
from .prometheus import in_network
from .redis_release import CLUSTER, SENTINEL, STANDALONE, TLS_PORT, RedisRelease
from .trial import Trial, scenario, until
from .workstation import workstation

SHARED = {
    "tls": {"secretName": "certificates", "enforced": True},
    "authentication": {"users": [{"name": "shop", "secretName": "shop", "rules": "~* &* +@all"}]},
}
MODES: dict[str, dict[str, Any]] = {
    STANDALONE: {},
    # Sentinels would otherwise kill the script themselves, and fail over.
    SENTINEL: {"servers": {"replicas": 1}, "sentinels": {"downAfterMilliseconds": 60_000}},
    CLUSTER: {"shards": {"replicasPerShard": 0}},
}
LIBRARY = "#!lua name=stuck\nredis.register_function('spin', function() while true do end end)"
WRITING_SCRIPT = "redis.call('SET', 'a', 1) local stop = redis.call('TIME')[1] + 20 repeat until redis.call('TIME')[1] + 0 > stop return 1"


class Client:
    """An application's TLS connection to one server."""

    def __init__(self, ip: str, name: str) -> None:
        context = ssl.create_default_context()
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        self.socket = context.wrap_socket(in_network(lambda: socket.create_connection((ip, TLS_PORT), timeout=30)))
        self.lines = self.socket.makefile("rb")
        self.call("AUTH", "shop", "secret")
        self.call("CLIENT", "SETNAME", name)

    def send(self, *words: str) -> None:
        """Sends a command."""
        self.socket.sendall((f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)).encode())

    def read(self) -> str:
        """A response that is not an array. It is empty if the server has closed the connection."""
        line = self.lines.readline().decode().strip()
        return self.lines.read(int(line[1:]) + 2).decode().strip() if line.startswith("$") else line

    def call(self, *words: str) -> str:
        """Sends a command, and waits for its response."""
        self.send(*words)
        return self.read()

    def close(self) -> None:
        """Closes the connection."""
        self.lines.close()
        self.socket.close()


@scenario("message-operations-redis", needs_power=True, product="redis")
def message_operations(trial: Trial) -> None:
    """With TLS and ACLs, from a workstation: kill-client, kill-script and unpause on busy and paused servers in all three modes."""
    for chart, values in MODES.items():
        with trial.bed.namespace(f"accept-messages-{chart}") as namespace, workstation(trial.bed) as laptop:
            for name, data in (("certificates", Authority(laptop.home / "ca").secret()), ("shop", {"password": "secret"})):
                trial.bed.api.create("secrets", namespace, {"metadata": {"name": name}, "stringData": data})
            release = RedisRelease(trial, namespace, "Redis 7.4", chart_name=chart, values={**SHARED, **values})
            release.install()
            operator = Operator(laptop, release, "redis", laptop.log_in(namespace))
            ips = {pod["metadata"]["name"]: pod["status"]["podIP"] for pod in release.pods("server")}
            ip = next(ip for pod, ip in ips.items() if release.information(pod, "replication")["role"] == "master")
            with closing(Client(ip, "good")) as good, closing(Client(ip, "bad")) as bad:
                check_scripts(operator, good, bad)
                check_pause(operator, good, bad)
                if chart == SENTINEL:
                    check_own_connections(operator, good)
                if chart == STANDALONE:
                    check_limits(operator, good)
            operator.check_events("KillScript", "KillClient", "Unpause")


def check_scripts(operator: Operator, good: Client, bad: Client) -> None:
    """A script and a function that never end are killed."""
    trial = operator.release.trial
    trial.equal(operator.json("kill-script", "--yes")["status"], "unchanged", "kill-script on idle servers")
    trial.equal(bad.call("FUNCTION", "LOAD", LIBRARY), "stuck", "the library")
    for command in (("EVAL", "while true do end", "0"), ("FCALL", "spin", "0")):
        bad.send(*command)
        until("the server is busy", lambda: good.call("PING").startswith("-BUSY"), 30)
        operator.refused("kill-script", "kill-client", "--name", "bad", "--yes")
        trial.note(operator.run("kill-script", "--yes"))
        trial.check("killed" in bad.read(), f"{command[0]} was not killed")
        trial.equal(good.call("PING"), "+PONG", "the server after the kill")


def check_pause(operator: Operator, good: Client, bad: Client) -> None:
    """The client that has paused writes is closed during the pause, and a write that waits completes after it."""
    trial = operator.release.trial
    trial.equal(operator.json("unpause", "--yes")["status"], "unchanged", "unpause without a pause")
    trial.equal(bad.call("CLIENT", "PAUSE", "600000", "WRITE"), "+OK", "the pause")
    good.send("PUBLISH", "channel", "message")
    trial.note(operator.run("kill-client", "--user", "shop", "--name", "bad", "--yes"))
    trial.equal(bad.read(), "", "the killed connection")
    operator.refused("not confirmed", "unpause")
    trial.equal(operator.json("unpause", "--yes")["preview"]["count"], 1, "paused servers")
    trial.equal(good.read(), ":0", "the write that waited")


def check_own_connections(operator: Operator, good: Client) -> None:
    """The release's own user selects the replica and the Sentinels, which stay connected."""

    def links() -> set[str]:
        return {line.split()[0] for line in good.call("CLIENT", "LIST").splitlines() if "flags=S" in line or "name=sentinel-" in line}

    before = links()
    operator.release.trial.equal(len(before), 7, "connections of the replica and the Sentinels")
    operator.refused("replication link", "kill-client", "--user", "default", "--yes")
    operator.release.trial.equal(links(), before, "those connections after kill-client")


def check_limits(operator: Operator, good: Client) -> None:
    """What Redis cannot end is reported with its way out."""
    trial = operator.release.trial
    good.send("EVAL", WRITING_SCRIPT, "0")
    trial.check("SHUTDOWN NOSAVE" in operator.json("kill-script", "--yes", code=1)["message"], "no advice for a script that has written")
    trial.equal(good.read(), ":1", "the script that has written")
    trial.equal(good.call("CLIENT", "PAUSE", "20000", "ALL"), "+OK", "the pause")
    operator.refused("wait or restart", "unpause", "--yes")
