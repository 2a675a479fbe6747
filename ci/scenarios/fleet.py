"""A Redis primary and its standby in two Kubernetes clusters, from the command line and from one console."""

from __future__ import annotations

import json
import shlex
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from .bed import Bed, command_result, program
from .console import Console, account, browsing, follow_cues, opened, screenshots, token
from .redis_release import STANDALONE
from .redis_standby import Site, Writer
from .second_cluster import SECOND_API, access, second_cluster, write_kubeconfig
from .trial import Trial, scenario, until
from .workstation import CONFIRMING

VERSION = "Redis 8.8"
BACKUP = {"backup": {"enabled": True, "destination": {"type": "PVC", "claimName": "backups"}}}


@dataclass
class BalancedSite(Site):
    """A release behind a load balancer."""

    chart_name: str = STANDALONE

    @property
    def address(self) -> str:
        """Where clients and the other site reach it."""
        service: Any = self.bed.api.get("services", self.namespace, f"{self.full_name}-outside")
        return f"{service['status']['loadBalancer']['ingress'][0]['ip']}:6379"

    def set_up(self, values: dict[str, Any]) -> None:
        """Installs it."""
        self.expose()
        self.values["outside"] = {"type": "LoadBalancer"}
        self.change(values)
        self.install()


@dataclass
class Laptop:
    """A shell with `helm` and the CLI, and a kubeconfig with both clusters."""

    trial: Trial
    home: Path

    def __post_init__(self) -> None:
        helm = self.trial.bed.testbed("program", "helm4").strip()
        plain = 'case "$1" in install | upgrade) set -- "$@" --plain-http ;; esac\n'
        (self.home / "helm").write_text(f'#!/bin/sh\n{plain}exec {shlex.quote(helm)} "$@"\n')
        (self.home / "helm").chmod(0o755)
        (self.home / "kubectl").symlink_to(self.trial.bed.testbed("program", "kubectl").strip())
        for name in ("midships", "midships-hook"):
            (self.home / name).symlink_to(program(name))

    def run(self, line: str, exit_code: int = 0) -> str:
        """Runs a command line, checks its exit code, and returns its output."""
        settings = f"export PATH={self.home}:$PATH KUBECONFIG={self.home}/config CHARTS={self.trial.bed.publish()}"
        result = command_result(self.trial.bed.net("sh", "-c", f"{settings}; {CONFIRMING}{line}"))
        self.trial.note(f"$ {line}\n{result.stdout[:3000]}")
        self.trial.equal(result.returncode, exit_code, f"exit code of `{line}` ({result.stderr[-2000:]})")
        return result.stdout

    def rows(self, line: str, exit_code: int = 0) -> list[list[str]]:
        """The words of each row of a table."""
        return [row.split() for row in self.run(line, exit_code).splitlines()[1:] if row]

    def finding(self) -> dict[str, Any]:
        """The only finding about the pair."""
        [group] = json.loads(self.run("midships-hook doctor orders --context east --context west -o json", 1))["sites"]
        [finding] = group["findings"]
        return dict(finding)


@scenario("fleet", needs_power=True, alone=True, product="redis")
def fleet(trial: Trial) -> None:
    """Two clusters in the CLI and in Chromium: a remote key, terminal and backup, the printed switchover, and an API server outage."""
    with second_cluster(trial.bed) as second, TemporaryDirectory() as home, trial.bed.namespace("accept-fleet") as namespace:
        # The namespace is the same in both clusters, and the second cluster ends with everything in it.
        second.api.ask("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        second.api.create("persistentvolumeclaims", namespace, {"metadata": {"name": "backups"}, "spec": claim})
        beds = {"east": trial.bed, "west": second}
        write_kubeconfig(Path(home, "config"), namespace, {name: access(bed) for name, bed in beds.items()})
        east, west = (BalancedSite(replace(trial, bed=bed), namespace, VERSION, "orders") for bed in beds.values())
        with ThreadPoolExecutor() as pool:
            console = pool.submit(install_console, trial, namespace, second)
            east.set_up({"replication": {"role": "Primary"}})
            west.set_up({"replication": {"role": "Standby", "primaryHost": east.address.partition(":")[0]}, **BACKUP})
        check_isolation(east, second)
        laptop = Laptop(trial, Path(home))
        check_commands(laptop, east, west)
        operate(laptop, console.result(), east, west)
        second.testbed("start-api")
        check_two_primaries(laptop, east)


def install_console(trial: Trial, namespace: str, second: Bed) -> Console:
    """Installs a console in the first cluster. A URL without HTTPS is refused."""
    west = {"name": "west", "site": "Chengdu", "apiServer": SECOND_API, "caCertificate": access(second)[0]["certificate-authority-data"]}
    values = {"console": {"replicas": 1, "terminal": {"enabled": True}}, "fleet": {"name": "east", "site": "Shanghai"}}
    console = Console(trial, namespace, name="console", values=values)
    plain = console.apply("install", {"fleet": {"clusters": [{**west, "apiServer": SECOND_API.replace("https", "http")}]}})
    trial.check(plain.returncode != 0 and "apiServer" in plain.stderr, f"a plain HTTP address was accepted: {plain.stderr}")
    console.change({"fleet": {"clusters": [west]}})
    return opened(console)


def check_isolation(east: BalancedSite, second: Bed) -> None:
    """The second cluster reaches the first's load balancer, but not its nodes."""
    connect = "import socket, sys; socket.create_connection((sys.argv[1], sys.argv[2]), 2)"
    targets = [east.address.split(":"), [east.pods()[0]["status"]["hostIP"], "10250"]]
    reached = [command_result(second.net(sys.executable, "-I", "-c", connect, *target)).returncode == 0 for target in targets]
    east.trial.equal(reached, [True, False], f"which of {targets} the second cluster reaches")


def check_commands(laptop: Laptop, east: BalancedSite, west: BalancedSite) -> None:
    """The lists have a cluster column, and a forbidden or mistyped context is a row."""
    trial, namespace = laptop.trial, east.namespace
    rows = laptop.rows("midships-hook releases orders --all-contexts --check")
    expected = [[name, namespace, "orders", "redis", "Serving", pods, "Servers"] for name, pods in (("east", "1/1"), ("west", "2/2"))]
    trial.equal(rows, expected, "the releases")
    trial.equal(json.loads(laptop.run("midships-hook operations --context east,west -o json"))["problems"], [], "problems of `operations`")
    account(west.trial, namespace, "stranger")
    stranger = (access(west.bed)[0], {"token": token(west.trial, namespace, "stranger")})
    write_kubeconfig(laptop.home / "other", namespace, {"east": access(east.bed), "denied": stranger})
    line = f"midships-hook releases orders --kubeconfig {laptop.home}/other --context east --context denied --context typo"
    causes = {row[0]: " ".join(row[4:]) for row in laptop.rows(line, 1)}
    for context, phrase in (("east", "Serving"), ("denied", "cannot list"), ("typo", "does not exist")):
        trial.check(phrase in causes[context], f"the row of {context} lacks {phrase!r}: {causes}")
    laptop.run("midships-hook status orders --context east --context west", 64)
    trial.check("once for each cluster" in laptop.run("midships-hook doctor orders --context west"), "no hint about the other site")


def switch_over(laptop: Laptop, east: BalancedSite, west: BalancedSite) -> None:
    """Runs the commands that `doctor` prints, under writes."""
    trial, writer = laptop.trial, Writer(east, west)
    text = laptop.run("midships-hook doctor orders --context east --context west")
    commands = [line.strip() for line in text.partition("is safe now")[2].splitlines() if line.strip().startswith("midships ")]
    trial.equal([command.rpartition("--context ")[2] for command in commands], ["east", "west"], "the contexts of the commands")
    laptop.run(commands[0])
    trial.equal(laptop.finding()["id"], "primary-missing", "the finding between the two steps")
    laptop.run(commands[1])
    trial.equal(writer.lost(west, "printed switchover"), [], "acknowledged writes that were lost")
    writer.stop()
    until("east follows west", lambda: east.information(east.pod_names()[0], "replication").get("master_link_status") == "up", 90, every=2)


def operate(laptop: Laptop, console: Console, east: BalancedSite, west: BalancedSite) -> None:
    """Uses the console with a token for each cluster, and then reads both audit logs."""
    trial, namespace, pictures = laptop.trial, east.namespace, screenshots("fleet")
    east.cli(east.leader(), "SET", "cart:1", "apples")
    tokens = []
    for name, site in (("east", east), ("west", west)):
        account(site.trial, namespace, f"user-{name}", "edit")
        tokens.append(token(site.trial, namespace, f"user-{name}"))
    earlier, node = rejected(east.bed), west.pods()[0]["status"]["hostIP"]

    def stop_api_server() -> None:
        west.bed.testbed("stop-api")
        rows = laptop.rows("midships-hook releases orders --all-contexts", 1)
        trial.equal([(row[0], row[4]) for row in rows], [("east", "Serving"), ("west", "Unknown")], "health without one API server")

    cues: dict[str, Callable[[], None]] = {"switch over": lambda: switch_over(laptop, east, west), "stop west": stop_api_server}
    with browsing(trial, "console-fleet.mjs", f"http://{console.host}/", pictures) as (browser, tell):
        for text in tokens:
            tell(text)
        follow_cues(trial, browser, tell, cues)
    trial.note(f"screenshots: {pictures}")

    # Each cluster signs with its own key, so a token that crossed over would be logged as rejected.
    trial.equal(rejected(east.bed), earlier, "requests that east rejected")
    # The token of a deleted pod is rejected too, and the promotion deletes west's agent. The console never calls from west's own node.
    trial.note(f"requests that west rejected: {rejected(west.bed)}")
    trial.equal([uri for source, uri in rejected(west.bed) if source != node], [], "requests from outside that west rejected")
    remote = [event for event in west.bed.audit_events() if event["user"].get("username", "").endswith(":user-west")]
    trial.check(all(event["sourceIPs"][-1] != node for event in remote), "the console's requests cannot be told from those of west's pods")
    used = {event.get("objectRef", {}).get("subresource") for event in remote}
    trial.check({"portforward", "exec", "log"} <= used, f"the console did not go through the remote API server: {used}")
    crossing = command_result([*east.bed.kubectl, "--kubeconfig=/dev/null", *direct(east.bed, tokens[1]), "get", "--raw", "/api"])
    until(f"a token that crosses on purpose is logged ({crossing.stderr})", lambda: rejected(east.bed) != earlier, 20)


def direct(bed: Bed, bearer: str) -> list[str]:
    """The flags with which kubectl sends only a token."""
    cluster = bed.cluster_entry()
    return ["--server", cluster["server"], "--certificate-authority", cluster["certificate-authority"], "--token", bearer]


def rejected(bed: Bed) -> list[tuple[str, str]]:
    """The source and URI of each request that a cluster has rejected for its credentials."""
    events = (event for event in bed.audit_events() if event.get("responseStatus", {}).get("code") == 401)
    return [(event["sourceIPs"][-1], event["requestURI"]) for event in events]


def check_two_primaries(laptop: Laptop, standby: BalancedSite) -> None:
    """A forced promotion beside a running primary is a critical finding."""
    force = "--set replication.role=Primary --set replication.forcePromotion=true"
    laptop.run(f"helm upgrade {standby.name} $CHARTS/redis --reset-then-reuse-values {force} --kube-context east")
    finding = laptop.finding()
    laptop.trial.equal((finding["id"], finding["severity"]), ("two-primaries", "critical"), "the finding")
