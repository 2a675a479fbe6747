"""Imports a source's configuration, and runs the commands of a guide as they are written."""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
import tempfile
import textwrap
from pathlib import Path
from typing import Any

from .bed import ROOT, command_result, merged, program
from .chart_release import ChartRelease
from .workstation import CONFIRMING

BLOCK = re.compile(r"^ *```(\w+)[^\n]*\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)


class Guide:
    """A page, and a working directory in which `midships`, `helm` and `kubectl` lead to a release's namespace."""

    def __init__(self, release: ChartRelease, page: str, examples: dict[str, str] | None = None) -> None:
        """`examples` replaces the page's example addresses and names."""
        self.release, text = release, (ROOT / "docs" / page).read_text()
        for example, actual in (examples or {}).items():
            text = text.replace(example, actual)
        self._blocks = [(language, textwrap.dedent(body)) for language, body in BLOCK.findall(text)]
        bed, directory = release.bed, tempfile.TemporaryDirectory(prefix="midships-guide-")
        bed.leave_to_end(directory.cleanup)
        self.home = Path(directory.name)
        plain = f'case "$1" in install | upgrade) set -- "$@" {shlex.join(bed.plain)} ;; esac\n'
        for name, command, first in (("helm", bed.helm(), plain), ("kubectl", bed.kubectl, "")):
            (self.home / name).write_text(f'#!/bin/sh\n{first}exec {shlex.join(command)} --namespace {release.namespace} "$@"\n')
            (self.home / name).chmod(0o755)
        (self.home / "midships").symlink_to(program("midships"))

    def _block(self, language: str, phrase: str) -> str:
        found = [body for kind, body in self._blocks if kind == language and phrase in body]
        self.release.trial.equal(len(found), 1, f"{language} blocks with {phrase!r}")
        return found[0]

    def import_values(self, files: dict[str, str], *options: str) -> str:
        """Writes the imported values.yaml, followed by the release's own values, which fit the test bed. Returns the report."""
        for name, text in files.items():
            (self.home / name).write_text(text)
        result = command_result([program("midships"), "import", *files, *options], cwd=self.home)
        self.release.trial.equal(result.returncode, 0, f"exit code of the import: {result.stderr}")
        self.release.values = merged(self._parse(result.stdout), self.release.values)
        (self.home / "values.yaml").write_text(json.dumps(self.release.values))
        return result.stderr

    def save(self, name: str, phrase: str, more: dict[str, Any] | None = None) -> dict[str, Any]:
        """Saves the page's YAML block that has a phrase, and returns its values."""
        values = merged(self._parse(self._block("yaml", phrase)), more or {})
        (self.home / name).write_text(json.dumps(values))
        return values

    def _parse(self, text: str) -> dict[str, Any]:
        # kubectl reads YAML, which the standard library cannot.
        document = "apiVersion: v1\nkind: Values\nmetadata: {name: a}\nvalues:\n" + textwrap.indent(text, "  ")
        command = [*self.release.bed.kubectl, "label", "--local", "--filename", "-", "a=b", "--output", "json"]
        return dict(json.loads(command_result(command, input=document).stdout)["values"])

    def start(self, phrase: str) -> subprocess.Popen[str]:
        """Starts the page's shell block that has a phrase."""
        script = self._block("sh", phrase)
        self.release.trial.note(f"guide: {script.splitlines()[0]}")
        environment = {**os.environ, "PATH": f"{self.home}:{os.environ['PATH']}", "CHARTS": self.release.bed.publish()}
        pipe = subprocess.PIPE
        shell = ["bash", "-ec", CONFIRMING + script]
        return subprocess.Popen(shell, cwd=self.home, env=environment, stdout=pipe, stderr=subprocess.STDOUT, text=True)

    def finish(self, process: subprocess.Popen[str], *, succeeds: bool = True) -> str:
        """Waits for a block, checks its outcome, and returns its output."""
        said, _ = process.communicate()
        self.release.trial.equal(process.returncode == 0, succeeds, f"success of the guide's commands: {said[-3000:]}")
        return said

    def run(self, phrase: str, *, succeeds: bool = True) -> str:
        """Runs the page's shell block that has a phrase."""
        return self.finish(self.start(phrase), succeeds=succeeds)
