"""Describes the command lines of the three binaries: their flags, and the exit codes and JSON keys of sample invocations."""

import json
import os
import re
import shlex
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .releases import RELEASES, ROOT

# For each command or invocation, the facts that its users may rely on.
Facts = dict[str, list[str]]
BINARIES = ("midships", "midships-hook", "midships-console")
REQUIRES = "requires "
OUTCOMES = "midships-hook outcomes"
OPTION = re.compile(r"^ {2,6}(?:(-\w), )?(--[\w-]+)( <[^>]+>)?(.*(?:\n(?: {8,}.*)?)*)", re.M)
# A field without effect has a warning, whose keys are compared too.
FILES = {
    "valid.yaml": "{backup: {enabled: false, timeoutMinutes: 5}, shards: {count: 4}}",
    "invalid.yaml": "{backup: {enabled: false, timeoutMinutes: 5}, shards: {cuont: 1, count: 1}}",
    "empty.yaml": "{}",
    "bitnami.yaml": "architecture: standalone\nmaster: {persistence: {size: 2Gi}, noSuchKey: 1}",
    "format-2.json": '{"format": 2}',
    "policy.yaml": "noSuchEntry: 1",
}
# SERVER is a Redis server on loopback, and BACKUPS has the backups of an older release. Nothing listens on port 1.
REDIS_WRITES = ["delete name", "expire name --seconds 100 --write"]
REDIS_QUERIES = ["topology", "slots", "keys", "value name", "big-keys", "slow-log", "clients", *REDIS_WRITES]
INVOCATIONS = [
    *(f"{binary} {arguments}" for binary in BINARIES for arguments in ("--help", "--version", "--no-such-flag", "completions bash")),
    *(f"midships check {name}.yaml --chart redis-cluster --format json" for name in ("valid", "invalid", "missing")),
    *(f"midships change empty.yaml {name}.yaml --chart redis-cluster --json" for name in ("valid", "invalid", "missing")),
    *(f"midships import {name}.yaml --from bitnami-redis --format json" for name in ("bitnami", "missing")),
    "midships generate --check --chart redis --out absent",
    "midships offering missing.yaml",
    "midships post-render --policy policy.yaml",
    "midships-console describe",
    *(f"midships-hook {command} --phase after --desired {name}.json" for command in ("run", "plan") for name in ("format-2", "missing")),
    *(f"midships-hook {command}" for command in ("releases", "operations", "topology a", "status --release a", "watch a", "unlock a")),
    *(f"midships-hook backup {command} --store BACKUPS/rabbitmq --output json" for command in ("list", "verify")),
    *(f"midships-hook redis {query} --servers SERVER --output json" for query in REDIS_QUERIES),
    *(f"midships-hook rocketmq {query} --name-servers 127.0.0.1:1 --output json" for query in ("cluster", "topics", "groups", "progress")),
]


def spellings(text: str) -> Iterator[tuple[str, str, str, str]]:
    """Each option in a help text, under its name and under each alias, so that the two may change places."""
    for short, name, value, details in OPTION.findall(text):
        aliases = re.findall(r"--[\w-]+", "".join(re.findall(r"\[alias(?:es)?:([^]]+)\]", details)))
        yield from ((short, spelling, value, details) for spelling in (name, *aliases))


def options(text: str) -> Iterator[str]:
    """The facts in the help of one command."""
    usage = next(line for line in text.splitlines() if line.startswith("Usage: "))
    yield from (REQUIRES + flag for flag in re.findall(r"--[\w-]+", re.sub(r"\[[^]]*\]|<[^>]*>", "", usage)))
    for short, name, value, details in spellings(text):
        yield f"{name} {'takes a value' if value else 'is a switch'}"
        if short:
            yield f"{name} is also {short}"
        # A default with a space is prose. An image tag follows the version.
        defaults = re.findall(r"\[default: (\S+)\]", re.sub(r":\d+\.\d+\.\d+\]", ":VERSION]", details))
        yield from (f"{name} defaults to {default}" for default in defaults)
        listed = "".join(re.findall(r"\[possible values: ([^]]+)\]", details)).split(", ")
        listed += re.findall(r"^ +- ([\w-]+)(?::|$)", details, re.M)
        yield from (f"{name} accepts {choice}" for choice in listed if choice)


def keys(document: object, path: str = "") -> Iterator[str]:
    """The path of each key in a JSON document. In OpenAPI, those are the routes, the status codes and the fields."""
    if isinstance(document, list):
        for item in document:
            yield from keys(item, f"{path}[]")
    elif isinstance(document, dict):
        for key, value in document.items():
            is_field = path.endswith(".properties")
            if is_field or key not in ("description", "summary", "title", "examples"):
                yield f"key {path}.{key}"
                yield from keys(value, f"{path}.{key}")


@contextmanager
def redis_server(directory: Path) -> Iterator[str]:
    """The address of a temporary server with one key and one slow log entry."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = str(free.getsockname()[1])
    command = ["redis-server", "--bind", "127.0.0.1", "--port", port, "--save", "", "--slowlog-log-slower-than", "0"]
    with subprocess.Popen(command, cwd=directory, stdout=subprocess.DEVNULL) as server:
        try:
            write = ["redis-cli", "-p", port, "set", "name", "a"]
            while server.poll() is None and subprocess.run(write, capture_output=True, check=False).returncode:
                time.sleep(0.1)
            yield f"127.0.0.1:{port}"
        finally:
            server.terminate()


def describe(binaries: Path) -> Facts:
    """The facts of the binaries in a directory."""
    facts: Facts = {}
    with tempfile.TemporaryDirectory() as name, redis_server(Path(name)) as server:
        for file, text in FILES.items():
            Path(name, file).write_text(text)

        def run(line: str) -> subprocess.CompletedProcess[str]:
            binary, *words = shlex.split(line.replace("SERVER", server).replace("BACKUPS", str(RELEASES[1].fixtures / "backups")))
            environment = {**os.environ, "KUBECONFIG": "missing", "NO_COLOR": "1"}
            command = [str(binaries / binary), *words]
            return subprocess.run(command, cwd=name, env=environment, input="", capture_output=True, text=True, check=False)

        for binary in BINARIES:
            # Unlike the help, the completions can list the hidden commands, some of which the manual shows.
            names: dict[str, str] = {}
            completions = run(f"{binary} completions bash --include-hidden").stdout or run(f"{binary} completions bash").stdout
            for parent, command, own in re.findall(r'^ +"?(\w*),([\w$-]+)"?\)\n +cmd="(\w+)"', completions, re.M):
                names[own] = f"{names[parent]} {command}" if parent else binary
            for line in sorted(line for line in names.values() if " help" not in line):
                facts[line] = sorted(set(options(run(f"{line} --help").stdout)))
        for line in INVOCATIONS:
            result = run(line)
            # `import` prints the values, and its report on standard error.
            document = [json.JSONDecoder().raw_decode(text)[0] for text in (result.stdout, result.stderr) if text.startswith(("{", "["))]
            facts[f"$ {line}"] = [f"exit code {result.returncode}", *sorted(set(keys(document)))]
    # The exit codes of operations need a cluster, so they are taken from the Jobs' source.
    source = (binaries if (binaries / "hooks").exists() else ROOT) / "hooks/hook/src"
    facts[OUTCOMES] = re.findall(r"Self::(\w+ => \d+),", next(source.rglob("exit.rs")).read_text())
    return facts


def manual(commit: str) -> str:
    """The text of a commit's pages for users."""
    pages = ["README*.md", "docs/*.md", "charts/*/README.md", ":!docs/contributing", ":!docs/design"]
    return subprocess.check_output(["git", "grep", "-h", "", commit, "--", *pages], cwd=ROOT, text=True)


def documented(facts: Facts, text: str) -> Facts:
    """The facts without the commands and flags that a manual does not show."""
    flags = set(re.findall(r"--[\w-]+", text))

    def is_shown(line: str) -> bool:
        if line.startswith("$") or line in (*BINARIES, OUTCOMES):
            return True
        return re.search(rf"(midships[\w-]* |`)(\w+ )?{line.split()[-1]}(?![\w-])", text) is not None

    shown = {line: found for line, found in facts.items() if is_shown(line)}
    return {line: [fact for fact in found if not fact.startswith("--") or fact.split()[0] in flags] for line, found in shown.items()}


def breaks(released: Facts, current: Facts) -> Iterator[str]:
    """One message for each fact that no longer holds, and for each flag that has become required."""
    for line, old in released.items():
        if (new := current.get(line)) is None:
            yield f"`{line}` is gone"
            continue
        yield from (f"`{line}`: no longer true: {fact}" for fact in old if fact not in new and not fact.startswith(REQUIRES))
        yield from (f"`{line}` now {fact}" for fact in new if fact not in old and fact.startswith(REQUIRES))
