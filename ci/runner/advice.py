"""Finds the commands that the messages of the hook, the pods and `midships install` advise, and the findings of `doctor`."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

CATALOG = "hooks/questions/releases/src/doctor/catalog.rs"
TEMPLATES = "src/generate/src/templates"
# Findings are listed by their ID. The others hold tests, simulators or help texts, define the placeholders, or run their commands.
SKIPPED = re.compile(r"/(doctor|tests|simulation)[/.]|_tests\.rs$|/(fixtures|examples|remedy)\.rs$|/drain\.sh$")
PLACEHOLDERS = {
    "Upgrade": "midships upgrade",
    "Rollback": "midships rollback",
    "Reapply": "midships rollback APPLIED",
    "SkipHooks": "helm --no-hooks",
    "UndoTransfer": "helm uninstall",
}
ACTIONS = "doctor|rebalance|rebuild|reconcile|recover-controllers|restart|status|switchover|topology|unlock|backup[ ][a-z]+"
KUBECTL = "config|create|debug|delete|describe|exec|get|label|logs|patch|rollout|scale|taint|uncordon"
COMMAND = re.compile(
    rf"""\b(?:kubectl[ ]midships|midships-hook)[ ](?:{ACTIONS}|logs|plan|rabbitmq|redis|releases|rocketmq|watch)\b
    | \bkubectl[ ](?:{KUBECTL})\b
    | \bhelm[ ](?:get|history|install|list|rollback|status|uninstall|upgrade)\b
    | \b(?:rabbitmqctl[ ][a-z]+_\w+|rabbitmq-(?:queues|streams|upgrade)[ ]\w+|mqadmin[ ][a-z]+[A-Z]\w+|redis-cli(?=[ ]-))
    | (?<=\{{PROGRAM}}[ ])(?:start-without|accept-single-copy)
    | (?<=`)(?:(?:midships|rabbitmq|redis|rocketmq)[ ][a-z-]+|{ACTIONS})(?=[` ])
    | (?<=\{{)(?:{"|".join(PLACEHOLDERS)})(?=}})""",
    re.VERBOSE,
)
NOT_ADVISED = re.compile(r"[Dd]o not run [^,]*|midships-hook unlock:")
RUST_TOKEN = re.compile(r"""//[^\n]*|'(?:\\.|[^\\'])'|r(\#+)".*?"\1|"(?:\\.|[^\\"])*\"""", re.DOTALL)
TEST_MODULE = re.compile(r"^#\[cfg\(test\)\]\n(?:pub\S* )?mod \w+ \{.*?^\}", re.DOTALL | re.MULTILINE)


def commands(text: str) -> set[str]:
    """The program and the subcommand of each command in a message."""
    joined = re.sub(r"\\\n\s*", "", text)
    return {PLACEHOLDERS.get(command, command) for command in COMMAND.findall(NOT_ADVISED.sub("", joined))}


def in_rust(source: str) -> set[str]:
    """The commands in the string literals outside of test modules."""
    tokens = (token[0] for token in RUST_TOKEN.finditer(TEST_MODULE.sub("", source)))
    return {command for token in tokens if not token.startswith("//") for command in commands(token)}


def in_template(source: str, *, is_script: bool) -> set[str]:
    """The commands that a script prints, or that a template refuses with."""
    lines = source.splitlines()
    if is_script:
        return commands("\n".join(line for line in lines if not line.lstrip().startswith("#") and "/midships/midships-hook" not in line))
    return commands("\n".join(line for line in lines if re.search(r'\bfail \(?|"refusal"|\$message :=', line)))


def messages(root: Path) -> Iterator[tuple[str, set[str]]]:
    """Yields each source file that advises commands, with those."""
    cli = (path for name in ("helm", "install", "upgrade") for path in root.glob(f"src/cli/src/commands/{name}/*.rs"))
    sources = [*root.glob("hooks/**/src/**/*.rs"), *cli]
    templates = [path for path in (root / TEMPLATES).rglob("*") if path.is_file() and path.suffix in ("", ".sh", ".yaml")]
    for path in sorted(sources + templates):
        name = path.relative_to(root).as_posix()
        if not SKIPPED.search(name):
            text = path.read_text()
            if found := in_rust(text) if path.suffix == ".rs" else in_template(text, is_script=path.suffix == ".sh"):
                yield name, found


def findings(root: Path) -> list[str]:
    """The ID of every finding. Each prints a command."""
    return re.findall(r'^ +\w+, +"([a-z-]+)", ', (root / CATALOG).read_text(), re.MULTILINE)
