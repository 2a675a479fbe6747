"""Parses the shell commands of a page with the programs that they name. No command reaches a cluster."""

import os
import re
import shlex
import subprocess
import tempfile
from collections.abc import Iterator
from functools import cache
from itertools import groupby
from pathlib import Path

from . import helm
from .markdown import Page, Problem

PAGES = ("docs/runbook.md", "docs/failed-upgrades.md")
INSTALLATION = "docs/installation.md"
# Text filters, which need no cluster.
UNCHECKED = {"base64", "openssl"}
PLACEHOLDER = re.compile(r"(?<![\w$-])[A-Z]{3,}\b")
SEPARATORS = {"|", "||", "&&", ";"}


def find(page: Page) -> Iterator[tuple[int, list[str]]]:
    """Yields the line and the words of each command in the page's shell blocks. A pipeline has several."""
    for block in (block for block in page.blocks if block.language == "sh"):
        for match in re.finditer(r"(?:\\\n|.)+", block.text):
            words = shlex.split(match[0].replace("\\\n", " "), comments=True)
            line = block.line + 1 + block.text.count("\n", 0, match.start())
            yield from ((line, list(group)) for is_separator, group in groupby(words, SEPARATORS.__contains__) if not is_separator)


def run(command: list[str]) -> subprocess.CompletedProcess[str]:
    """Runs a command without a kubeconfig, a service account or a home directory."""
    with tempfile.TemporaryDirectory() as directory:
        environment = {"PATH": os.defpath, "HOME": directory, "KUBECONFIG": "missing", "NO_COLOR": "1"}
        return subprocess.run(command, cwd=directory, env=environment, input="", capture_output=True, text=True, timeout=60, check=False)


@cache
def plugin_commands(hook: Path) -> list[str]:
    """The commands that `midships` passes on to the plugin."""
    return re.findall(r"^  ([a-z][a-z-]+)  ", run([str(hook), "--help"]).stdout, re.MULTILINE)


def usage_error(words: list[str], programs: dict[str, Path], *, on_call: bool) -> str:
    """Why a command's program rejects its arguments. Empty if it accepts them, or if `programs` lacks it."""
    if any(re.search(r"<\w+>", word) for word in words):
        return "write placeholders in capitals, without angle brackets"
    match [PLACEHOLDER.sub(lambda name: name[0].lower(), word) for word in words]:
        case ["kubectl", "midships", *arguments]:
            # With --help, clap would not report missing arguments. This way, the command stops at the missing kubeconfig.
            errors = run([str(programs["midships-hook"]), *arguments]).stderr
            return errors if "Usage: " in errors or "try '--help'" in errors else ""
        case ["midships" | "bin/midships", *arguments]:
            if "midships-hook" in programs and arguments[0] in plugin_commands(programs["midships-hook"]):
                return usage_error(["kubectl", "midships", *words[1:]], programs, on_call=on_call)
            result = run([str(programs["midships"]), *arguments, "--help"])
            return result.stderr or "it is rejected" if result.returncode else ""
        case ["kubectl", "krew", *_] if not on_call:
            return ""  # Another plugin, which kubectl cannot parse.
        case [("kubectl" | "helm") as name, *arguments]:
            if name not in programs:
                return ""
            own = arguments[: arguments.index("--")] if "--" in arguments else arguments
            result = run([str(programs[name]), *own, "--help"])
            return result.stderr or "it is rejected" if result.returncode else ""
        case [name, *_] if on_call and name not in UNCHECKED:
            return "use kubectl, kubectl midships, midships or helm"
    return ""


def check(page: Page, programs: dict[str, Path], *, on_call: bool = True) -> Iterator[Problem]:
    """Yields a problem for each command that its program rejects. An on-call page may use only midships, kubectl and Helm."""
    errors: dict[str, str] = {}
    for line, words in find(page):
        text = shlex.join(words)
        if text not in errors:
            errors[text] = " ".join(usage_error(words, programs, on_call=on_call).strip().split("\n\n")[0].split())
        if errors[text]:
            yield Problem(page.path, line, f"`{text}`: {errors[text]}")


def check_upgrades(page: Page, midships: Path) -> Iterator[Problem]:
    """Yields a problem for each `midships upgrade` in a shell block that the program rejects."""
    for block in (block for block in page.blocks if block.language == "sh"):
        for offset, command in helm.every_command(block.text):
            own = helm.END.split(command)[0]
            if helm.UPGRADE.match(own) and (error := usage_error(shlex.split(own), {"midships": midships}, on_call=False)):
                yield Problem(page.path, block.line + 1 + offset, f"`{own}`: {error.strip().splitlines()[0]}")
