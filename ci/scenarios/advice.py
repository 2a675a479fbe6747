"""A user who runs the commands that refusals, failures and findings print."""

from __future__ import annotations

import json
import re
import shutil
from collections.abc import Callable, Sequence
from typing import Any

from .gitops import check_keys, write_keys
from .lanes import Part, in_lanes
from .on_call_engineer import Engineer
from .redis_release import RedisRelease
from .trial import Failed, Trial, until
from .workstation import Workstation, workstation

SECRET, PASSWORD = "own-password", "correct-horse"


class Reader(Engineer):
    """An engineer with one version of Helm, whose current context is the release's namespace. The release is not installed yet."""

    release: RedisRelease

    def __init__(self, release: RedisRelease, laptop: Workstation, major: int) -> None:
        super().__init__(release, laptop, has_tls=False)
        self.major = major
        laptop.use_helm(major)
        laptop.pull(release.chart_name)
        (laptop.home / ".kube").mkdir()
        shutil.copy(laptop.home / f"{release.namespace}-admin.json", laptop.home / ".kube/config")
        (laptop.home / ".kube/config").chmod(0o600)
        self.paste(f"kubectl config use-context production && kubectl config set-context --current --namespace {release.namespace}")
        self.create_secret(SECRET, {"password": PASSWORD})
        release.change({"authentication": {"source": "Secret", "secretName": SECRET}})
        release.bed.images(release.image)

    def install(self, change: dict[str, Any] | None = None) -> None:
        """Installs the release, and writes keys."""
        self.release.succeed("install", change, major=self.major)
        self.release.await_ready()
        write_keys(self.release)

    def upgrade(self, change: dict[str, Any]) -> None:
        """Runs an upgrade that must succeed."""
        self.release.succeed("upgrade", change, major=self.major)

    def printed(self, text: str, start: str) -> str:
        """The last command in a text's backticks that has this start."""
        commands: list[str] = re.findall(rf"`({re.escape(start)}[^`]*)`", text)
        self.trial.check(commands, f"no `{start}` is advised in: {text[-2500:]}")
        self.trial.note(f"{self.release.namespace}: `{commands[-1]}`")
        return commands[-1]

    def refusal(self, command: str) -> str:
        """Runs a command that must fail, and returns all that it printed."""
        result = self.laptop.run(command)
        self.trial.check(result.returncode != 0, f"`{command}` succeeded: {result.stdout}")
        return result.stdout + result.stderr

    def finding(self, name: str, seconds: float = 180) -> dict[str, Any]:
        """Waits for a finding of any rank and severity."""
        found: dict[str, dict[str, Any]] = {}

        def is_reported() -> bool:
            result = self.laptop.run(f"kubectl midships doctor {self.release.name} --output json")
            self.trial.check(result.stdout, f"doctor exited with {result.returncode}: {result.stderr}")
            found.clear()
            found.update({finding["id"]: finding for finding in json.loads(result.stdout)["findings"]})
            return name in found

        try:
            until(f"doctor reports {name}", is_reported, seconds, every=3)
        except Failed as failure:
            raise Failed(f"{failure}; found {list(found.values())}") from failure
        self.trial.note(f"{self.release.namespace}: {name} of {list(found)}: `{found[name]['command']}`")
        return found[name]

    def follow(self, name: str) -> None:
        """Waits for a finding, and runs its fix."""
        finding = self.finding(name)
        self.trial.check(finding["isFix"], f"the command of {name} is not a fix: {finding}")
        self.paste(finding["command"])

    def inspect(self, name: str, expected: str) -> str:
        """Waits for a finding, and runs its command, whose output must have a phrase."""
        command = self.finding(name)["command"]
        result = self.laptop.run(command)
        said = result.stdout + result.stderr
        self.trial.check(expected in said, f"`{command}` does not show {expected!r}: {said[-2500:]}")
        return said

    def history(self) -> list[dict[str, Any]]:
        """Helm's revisions, oldest first."""
        revisions: list[dict[str, Any]] = json.loads(self.paste(f"helm history {self.release.name} --output json"))
        return revisions

    def expect_status(self, status: str) -> None:
        """Checks the status of the newest revision."""
        newest = self.history()[-1]
        self.trial.equal(newest["status"], status, f"the status of {newest}")

    def setting(self, name: str) -> str:
        """A setting of the server."""
        return self.release.cli(self.release.pod_names()[0], "CONFIG", "GET", name).split()[-1]

    def check_recovered(self) -> None:
        """Expects a deployed release that has no finding and all its keys."""
        self.expect_status("deployed")
        self.await_findings(None)
        check_keys(self.release)

    def check_upgrade(self) -> None:
        """Expects a further upgrade to reach the server."""
        wanted = int(self.setting("slowlog-max-len")) + 1
        self.upgrade({"tuning": {"slowRemembered": wanted}})
        self.trial.equal(self.setting("slowlog-max-len"), str(wanted), "the setting after the next upgrade")
        check_keys(self.release)


Case = Callable[[Reader], None]


def run_cases(trial: Trial, major: int, cases: Sequence[Case]) -> None:
    """Runs each case on a new release with a version of Helm. The release must then be healthy, and accept an upgrade."""

    def part(case: Case) -> Part:
        def run(own: Trial, namespace: str) -> None:
            with workstation(own.bed) as laptop:
                reader = Reader(RedisRelease(own, namespace, "Redis 7.0"), laptop, major)
                case(reader)
                reader.check_recovered()
                reader.check_upgrade()

        run.__name__ = f"{case.__name__.replace('_', '-')}-{major}"
        return run

    in_lanes(trial, "accept-advice", [part(case) for case in cases])
