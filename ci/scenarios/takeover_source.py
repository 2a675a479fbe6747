"""Takeovers whose source is a midships release that restarts."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager

from . import redis_site_writer
from .bed import command_result
from .dead_node import findings
from .guide import Guide
from .kubernetes import lives, ready
from .redis_release import PORT, SENTINEL, RedisRelease
from .trial import Trial, scenario, until

ADDRESS = "orders-redis"
# Stands in for Helm and for midships. After each install or upgrade of the page, it replaces the source's pod, and gives the writer time to
# find the new one. It ignores the Helm commands that midships runs.
RESTARTING = """#!/bin/sh
set -e
name=$(basename "$0")
"plain-$name" "$@"
case "$name $1" in "helm install" | "midships upgrade") ;; *) exit ;; esac
pod=pod/orders-redis-server-0
if kubectl delete $pod; then
  timeout 300 sh -c "until kubectl wait --for condition=Ready $pod; do sleep 1; done"
  echo 'the source has restarted'
  sleep 3
fi
"""
PROBE_SECONDS = 7


@scenario("redis-takeover-source")
def takeover_source(trial: Trial) -> None:
    """The page's way from standalone to Sentinel loses no write if the source restarts after each command. `doctor` lifts a fence."""
    trial.bed.images("haproxy:3.0")
    with trial.bed.namespace("accept-takeover-source") as namespace:
        old = RedisRelease(trial, namespace, "Redis 7.0", name="orders")
        old.install()
        guide = Guide(old, "production.md")
        values = guide.save("sentinel.yaml", "takeover:", {"haproxy": {"image": {"tag": "3.0"}}})
        new = RedisRelease(trial, namespace, old.version, name="orders-ha", values=values, chart_name=SENTINEL)
        follow_procedure(guide, old, new)
        take_over_from_sentinel(guide, new)
        trial.note("a new release on the kept PVC still rejects writes")
        old.install()
        go_back(guide, old)


@contextmanager
def writing(guide: Guide, source: RedisRelease) -> Iterator[set[str]]:
    """Writes to the source's address. When the block ends and writes succeed again, the set gets the acknowledged numbers."""
    log, acknowledged = guide.home / "acknowledged", set[str]()

    def await_progress() -> None:
        wanted = log.read_text().count("\n") + 50
        until("writes are acknowledged", lambda: log.read_text().count("\n") >= wanted, 120, every=1)

    command = source.bed.net(sys.executable, "-I", redis_site_writer.__file__, f"{source.host(ADDRESS)}:{PORT}")
    environment = {**os.environ, "REDISCLI_AUTH": source.password()}
    with log.open("w") as file, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=file, env=environment):
        await_progress()
        yield acknowledged
        await_progress()
    acknowledged.update(line.split()[1] for line in log.read_text().splitlines())


def master(release: RedisRelease) -> str:
    """The pod of the only master."""
    [pod] = [pod for pod in release.pod_names() if release.information(pod, "replication")["role"] == "master"]
    return pod


def follow_procedure(guide: Guide, old: RedisRelease, new: RedisRelease) -> None:
    """Runs the section "Redis failover" under writes."""
    trial = old.trial
    for command in (guide.home / "helm", guide.home / "midships"):
        command.rename(guide.home / f"plain-{command.name}")
        command.write_text(RESTARTING)
        command.chmod(0o755)
    with writing(guide, old) as acknowledged:
        said = guide.run("helm install orders-ha") + guide.run("takeover.sourceWrites=Stop")
        guide.run("replication.role=None")
    trial.equal(said.count("the source has restarted"), 3, "restarts of the source")
    stored = set(new.cli(master(new), "LRANGE", redis_site_writer.KEY, 0, -1).split())
    trial.equal(len(acknowledged - stored), 0, f"missing writes, of {len(acknowledged)} that were acknowledged")


def restart_servers(release: RedisRelease) -> None:
    """Replaces all server pods at once."""
    before = lives(release.pods("server"))
    for pod in before:
        release.bed.api.delete("pods", release.namespace, pod)

    def are_back() -> bool:
        now = lives(list(filter(ready, release.pods("server"))))
        return all(now.get(pod, life)[0] != life[0] for pod, life in before.items())

    until("all servers are back", are_back, 300, every=2)


def take_over_from_sentinel(guide: Guide, source: RedisRelease) -> None:
    """Every server of a Sentinel source keeps the fence."""
    takeover = {"enabled": True, "authentication": {"secretName": "orders-password", "secretKey": "password"}}
    values = {"replication": {"role": "Standby", "primaryHost": ADDRESS}, "takeover": takeover}
    target = RedisRelease(source.trial, source.namespace, source.version, name="next", values=values)
    target.install()
    target.succeed("upgrade", {"replication": {"role": "Primary"}, "takeover": {"sourceWrites": "Stop"}})
    restart_servers(source)
    for pod in source.pod_names():
        source.trial.equal(source.cli(pod, "CONFIG", "GET", "min-replicas-to-write").split()[-1], "900001", f"the fence of {pod}")
    go_back(guide, source)
    source.trial.check("that this release lacks" in target.refused("upgrade", {"takeover": {"enabled": False}}), "no late write is named")
    for release in (target, source):
        source.trial.equal(release.helm("uninstall", "--wait").returncode, 0, f"exit code of the uninstall of {release.name}")


def go_back(guide: Guide, source: RedisRelease) -> None:
    """Lifts the fence with the command of `doctor`. It stays lifted after a restart."""
    trial = source.trial
    trial.check("NOREPLICAS" in source.cli(master(source), "SET", "late", 1), "the source accepts writes")
    until("doctor names the takeover", lambda: "a takeover has stopped" in str(findings(source).get("server-drift")), 120, every=3)
    command = ["bash", "-ec", findings(source)["server-drift"]["command"]]
    result = command_result([*command], env={**os.environ, "PATH": f"{guide.home}:{os.environ['PATH']}"})
    trial.equal(result.returncode, 0, f"exit code of {command}: {result.stderr}")
    time.sleep(PROBE_SECONDS)
    restart_servers(source)
    until("the source accepts writes", lambda: source.cli(master(source), "SET", "late", 1).strip() == "OK", 60, every=2)
