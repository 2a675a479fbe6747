"""Diagnoses one release from a workstation, and pastes the commands that `doctor` prints."""

from __future__ import annotations

import base64
import json
import re
import tarfile
import time
from pathlib import Path
from typing import Any

from .authority import Authority
from .bed import output
from .chart_release import ChartRelease
from .trial import Failed, until
from .workstation import Workstation

TLS = {"tls": {"secretName": "certificates", "enforced": True}}
# The keys of Secrets whose values must not appear in a report.
HIDDEN = r"(?i)password|cookie|secretKey|tls\.key"


class Engineer:
    """The on-call engineer of one release, which gets a certificate and is installed."""

    def __init__(self, release: ChartRelease, laptop: Workstation, *, has_tls: bool = True) -> None:
        self.release, self.laptop, self.trial = release, laptop, release.trial
        self.flags = laptop.log_in(release.namespace)
        self.faults: list[str] = []
        self.authority = Authority(laptop.home / f"{release.namespace}-ca")
        if has_tls:
            self.create_secret("certificates", self.authority.secret())
            release.change(TLS)

    def create_secret(self, name: str, data: dict[str, str]) -> None:
        """Creates a Secret."""
        self.release.bed.api.create("secrets", self.release.namespace, {"metadata": {"name": name}, "stringData": data})

    def kubectl(self, *words: object) -> str:
        """Runs kubectl as the cluster's administrator, to inject a fault."""
        return output([*self.release.bed.kubectl, "--namespace", self.release.namespace, *words])

    def paste(self, command: str, directory: Path | None = None) -> str:
        """Runs a command on the workstation, which must succeed."""
        result = self.laptop.run(command, directory)
        self.trial.check(result.returncode == 0, f"`{command}` exited with {result.returncode}: {(result.stdout + result.stderr)[-2500:]}")
        return result.stdout

    def cli(self, command: str, rest: str = "") -> str:
        """Runs a command of the kubectl plugin for the release."""
        return self.paste(f"kubectl midships {command} {self.release.name} {rest} {self.flags}")

    def diagnose(self) -> dict[str, Any]:
        """Runs `doctor`, and checks that its exit code matches its findings. Notices are left out."""
        result = self.laptop.run(f"kubectl midships doctor {self.release.name} --output json {self.flags}")
        self.trial.check(result.stdout, f"doctor exited with {result.returncode}: {result.stderr}")
        diagnosis: dict[str, Any] = json.loads(result.stdout)
        diagnosis["findings"] = [finding for finding in diagnosis["findings"] if finding["severity"] != "notice"]
        self.trial.equal(result.returncode, int(bool(diagnosis["findings"]) or not diagnosis["hasQueriedServers"]), "exit code of doctor")
        return diagnosis

    def await_findings(self, first: str | None, seconds: float = 120) -> list[dict[str, Any]]:
        """Waits until the first finding has an ID, or until there is none and everything was checked."""
        seen: list[dict[str, Any]] = []

        def matches() -> bool:
            seen.append(self.diagnose())
            findings = seen[-1]["findings"]
            return findings[0]["id"] == first if findings else first is None and not seen[-1]["unknown"]

        try:
            until("the diagnosis", matches, seconds, every=3)
        except Failed as failure:
            raise Failed(f"{self.release.chart_name}: expected {first or 'no finding'}, found {seen[-1:] or failure}") from failure
        findings: list[dict[str, Any]] = seen[-1]["findings"]
        return findings

    def finds(self, cause: str, *, health: str = "", seconds: float = 120) -> dict[str, Any]:
        """Expects a fault as the first finding, and optionally a health in the release list."""
        findings = self.await_findings(cause, seconds)
        self.faults.append(cause)
        self.trial.note(f"{self.release.chart_name}: {[finding['id'] for finding in findings]}: {findings[0]['evidence'][0][:160]}")
        if health:
            listed = json.loads(self.cli("releases", "--check --output json"))["releases"][0]
            self.trial.equal((listed["health"], listed["source"]), (health, "Servers"), f"the release list during {cause}")
        return findings[0]

    def fixes(self, cause: str, *, health: str = "", directory: Path | None = None, then: str | None = None) -> None:
        """Expects a fault, pastes its command, and expects a healthy release or the next fault."""
        finding = self.finds(cause, health=health)
        self.trial.check(finding["isFix"], f"the command of {cause} is not a fix: {finding}")
        self.paste(finding["command"], directory)
        self.await_findings(then, 240)

    def check_report(self, *data: str) -> None:
        """Expects a complete report, and neither a Secret's value nor stored data in it or in the saved logs and log files."""
        archive = self.laptop.home / f"{self.release.namespace}.tar.gz"
        self.cli("report", f"--to {archive}")
        with tarfile.open(archive) as files:
            texts = {member.name: file.read().decode(errors="replace") for member in files if (file := files.extractfile(member))}
        for part in ("findings.json", "events.json", "journal.txt", "objects/", "configuration/", "logs/"):
            self.trial.check(any(part in name for name in texts), f"the report lacks {part}: {list(texts)}")
        pod = self.release.pods("broker" if self.release.chart_name == "rocketmq" else "server")[0]["metadata"]["name"]
        listed = self.cli("logs", f"{pod} --files")
        name = "broker.log" if "broker.log" in listed else re.findall(r"[\w.-]+\.log\b", listed)[0]
        texts["log file"] = self.cli("logs", f"{pod} --file {name}")
        self.trial.check(len(texts["log file"]) > 100, f"{name} is empty")
        stored = [secret.get("data", {}) for secret in self.release.bed.api.list("secrets", self.release.namespace, "owner!=helm")]
        hidden = [base64.b64decode(value).decode() for values in stored for key, value in values.items() if re.search(HIDDEN, key)]
        leaks = [name for name, text in texts.items() for secret in (*hidden, *data) if max(secret.split(), key=len) in text]
        self.trial.equal(leaks, [], "files with a secret or stored data")

    def is_healthy(self) -> None:
        """Expects no finding, and records how long `doctor` takes."""
        self.await_findings(None)
        begun = time.monotonic()
        self.trial.equal(self.diagnose()["findings"], [], "findings of a healthy release")
        self.trial.figure(f"doctor, {self.release.chart_name}, {len(self.release.pods())} pods", f"{time.monotonic() - begun:.1f} s")
