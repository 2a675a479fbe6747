"""A Sentinel release on an image that has only the server's own programs."""

from __future__ import annotations

import json

from .bed import command_result, output
from .chart_release import POD_PROGRAM
from .kubernetes import lives
from .member_operations import act, attempt, replaced
from .redis_load import Filling
from .redis_release import SENTINEL, RedisRelease
from .trial import Trial, scenario, until

REPOSITORY, TAG = "redis-bare", "7.0"


class BareRelease(RedisRelease):
    """A release whose pods are asked without a shell."""

    @property
    def image(self) -> str:
        """The test bed's image."""
        return f"{REPOSITORY}:{TAG}"

    def entering(self, pod: str, container: str = "server") -> list[str]:
        """The start of a command that runs in a container."""
        return [*self.bed.kubectl, "exec", "--namespace", self.namespace, pod, "--container", container, "--"]

    def cli(self, pod: str, *words: object, container: str = "server") -> str:
        """Asks the server of a pod through the pod program."""
        return output([*self.entering(pod, container), POD_PROGRAM, "cli", "--local", *words])

    def masters(self) -> list[str]:
        """The pods whose servers are masters."""
        return [pod for pod in self.pod_names() if self.information(pod, "replication")["role"] == "master"]


@scenario("redis-without-shell", needs_power=True, product="redis")
def without_shell(trial: Trial) -> None:
    """It is installed, written to, switched over and restarted, and keeps its keys. `doctor` and `logs` can read its volumes."""
    with trial.bed.namespace("accept-without-shell") as namespace:
        values = {"server": {"image": {"repository": REPOSITORY, "tag": TAG}}, "logFiles": {"enabled": True}}
        release = BareRelease(trial, namespace, f"Redis {TAG}", chart_name=SENTINEL, values=values)
        release.install()
        [first] = release.masters()
        for tool in ("sh", "ls"):
            result = command_result([*release.entering(first), tool])
            trial.check("not found" in result.stdout + result.stderr, f"the image has `{tool}`: {result}")
        filling = Filling(trial, release.target(), 2)

        heir = next(pod for pod in release.pod_names() if pod != first)
        act(release, "switchover", "--to", heir)
        trial.equal(release.masters(), [heir], "the masters after the switchover")
        trial.equal(output([*release.entering(first), POD_PROGRAM, "cli", "SET", "order", "paid"]).strip(), "OK", "a write from a replica")
        filling.check()

        before = lives(release.pods())
        act(release, "restart")
        release.await_ready()
        trial.equal(set(release.pod_names()) - set(replaced(release, before)), set(), "servers that the restart has left out")
        trial.equal({restarts for _, restarts in lives(release.pods()).values()}, {0}, "restarts of containers")
        servers = release.pod_names()
        until("each server has the write", lambda: {release.cli(pod, "GET", "order").strip() for pod in servers} == {"paid"}, 30)
        filling.check()

        diagnosis = json.loads(attempt(release, "doctor", "--output", "json").stdout)
        findings = [it for it in diagnosis["findings"] if it["severity"] != "notice" and it["id"] != "single-node"]
        trial.equal(findings, [], "findings of doctor")
        trial.equal(diagnosis["unknown"], [], "what doctor could not check")
        log = act(release, "logs", heir, "--file", "server.log")
        trial.check("Ready to accept connections" in log, f"the log file lacks the server's start: {log[-1000:]}")
