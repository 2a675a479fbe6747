"""Runs `midships upgrade` on a workstation, and compares what it says with what happens."""

from __future__ import annotations

import json
import os
import pty
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from .advice import Reader
from .bed import TESTBED, merged
from .kubernetes import lives, versions
from .lanes import Part, in_lanes
from .on_call_engineer import Engineer
from .redis_release import RedisRelease
from .redis_restore_command import Terminal
from .rocketmq_name_servers import settled
from .trial import Trial, until
from .workstation import workstation

Values = dict[str, Any]

REFUSED, ONLY_PREVIEWED, HAS_CHANGES = 1, 3, 4


@dataclass
class UpgradeCommand:
    """The command for an engineer's release. Without `flags`, the current context selects the release."""

    engineer: Engineer
    flags: str = ""

    def line(self, arguments: str) -> str:
        """The shell command."""
        return f"midships upgrade {self.engineer.release.name} {self.flags} {arguments}"

    def run(self, arguments: str, code: int = 0, *phrases: str) -> subprocess.CompletedProcess[str]:
        """Runs the command, and checks its exit code and what it says."""
        trial, line = self.engineer.trial, self.line(arguments)
        result = self.engineer.laptop.run(line)
        said = result.stdout + result.stderr
        trial.check(result.returncode == code, f"`{line}` exited with {result.returncode}, not {code}:\n{said}")
        trial.equal([phrase for phrase in phrases if phrase not in said], [], f"phrases that `{line}` lacks in:\n{said}\n")
        trial.note(f"{self.engineer.release.namespace}: exit code {code} for {arguments}")
        return result

    def preview(self, arguments: str, code: int = 0) -> Values:
        """The JSON of a dry run."""
        return dict(json.loads(self.run(f"--dry-run -o json {arguments}", code).stdout))

    def helm(self, action: str) -> Any:
        """The JSON that a Helm command prints for the release."""
        return json.loads(self.engineer.paste(f"helm {action} {self.engineer.release.name} --output json {self.helm_flags}"))

    @property
    def helm_flags(self) -> str:
        """`flags`, as Helm spells them."""
        return self.flags.replace("--context", "--kube-context")

    @contextmanager
    def changing_nothing(self) -> Iterator[None]:
        """Checks that the block adds no revision, changes no object, and leaves no pod behind."""
        trial, namespace = self.engineer.trial, self.engineer.release.namespace

        def records() -> dict[str, str]:
            found = trial.bed.api.list("secrets", namespace, "owner=helm")
            return {record["metadata"]["name"]: record["metadata"]["resourceVersion"] for record in found}

        self.await_no_plan_pod()
        objects, revisions = settled(trial, namespace, set()), records()
        yield
        self.await_no_plan_pod()
        trial.equal(records(), revisions, "versions of Helm's records")
        trial.equal(versions(trial.bed.api, namespace, set()), objects, "versions of all objects")

    def await_no_plan_pod(self) -> None:
        """Waits for the deletion of the pod that plans the pre-upgrade Job. The command does not wait for it."""
        api, namespace = self.engineer.trial.bed.api, self.engineer.release.namespace
        until("the plan pod is gone", lambda: all("-plan-" not in pod["metadata"]["name"] for pod in api.list("pods", namespace)), 60)

    @contextmanager
    def adding_revision(self, change: Values) -> Iterator[None]:
        """Checks that the block adds one deployed revision, with the same chart and no other change of the values."""
        trial, last, values = self.engineer.trial, self.helm("history")[-1], self.helm("get values")
        yield
        newest = self.helm("history")[-1]
        found = (newest["revision"], newest["status"], newest["chart"])
        trial.equal(found, (last["revision"] + 1, "deployed", last["chart"]), "number, status and chart of the newest revision")
        trial.equal(self.helm("get values"), merged(values, change), "the supplied values")

    @contextmanager
    def changing_pods(self, preview: Values) -> Iterator[None]:
        """Checks that the block restarts, adds and removes exactly the servers that a preview names."""
        release = self.engineer.release
        old = lives(release.pods())
        yield
        until("the removed pods are gone", lambda: not any("deletionTimestamp" in pod["metadata"] for pod in release.pods()), 120)
        release.await_ready()
        new = lives(release.pods())
        restarted = [name for name in new if name in old and old[name] != new[name]]
        happened = {"restart": restarted, "add": sorted(new.keys() - old.keys()), "remove": sorted(old.keys() - new.keys())}
        release.trial.equal(preview["pods"], happened, "the pods of the preview")


class UpgradeTerminal(Terminal):
    """The command with a controlling terminal, so that Ctrl-C also reaches the programs that it starts."""

    def __init__(self, command: UpgradeCommand, arguments: str) -> None:
        home = command.engineer.laptop.home
        environment = ["env", "-i", "-C", str(home), "--default-signal=INT", f"HOME={home}", f"PATH={home / 'bin'}:{os.defpath}"]
        shell = ["setsid", "--ctty", "--wait", "sh", "-c", f"exec {command.line(arguments)}"]
        self.near, far = pty.openpty()
        self.process = subprocess.Popen([str(TESTBED), "client", *environment, *shell], stdin=far, stdout=far, stderr=far)
        os.close(far)
        self.shown, self.trial = b"", command.engineer.trial
        self.trial.bed.leave_to_end(self.process.terminate)

    def expect_end(self, code: int, *phrases: str) -> str:
        """Checks the exit code and the output, and returns the output."""
        found, shown = self.end()
        missing = [phrase for phrase in phrases if phrase not in shown]
        self.trial.equal((found, missing), (code, []), f"exit code and missing phrases of:\n{shown}\n")
        return shown


Case = Callable[[Reader, UpgradeCommand], None]


def run_cases(trial: Trial, major: int, cases: Sequence[Case]) -> None:
    """Runs each case with a version of Helm, and a standalone Redis that is not installed yet."""

    def part(case: Case) -> Part:
        def run(own: Trial, namespace: str) -> None:
            with workstation(own.bed) as laptop:
                reader = Reader(RedisRelease(own, namespace, "Redis 7.0"), laptop, major)
                case(reader, UpgradeCommand(reader))

        run.__name__ = f"{case.__name__.replace('_', '-')}-{major}"
        return run

    in_lanes(trial, "accept-upgrade", [part(case) for case in cases])
