"""Extracts the chart and the --set values from Helm and midships commands, and checks that Helm upgrades name a version."""

import json
import re
import shlex
from collections.abc import Iterator
from itertools import pairwise, takewhile
from typing import Any

from .markdown import Page, Problem, code_spans

# `midships install` takes the release, the chart and --set as Helm does. `midships upgrade` takes no chart.
START = r"\b(?:helm|midships(?= +(?:install|upgrade)\b)) +"
UPGRADE = re.compile(r"midships +upgrade\b")
COMMAND = re.compile(START + r"(?:\\\n|.)*")
# A comma separates assignments unless it is escaped or inside a {list}.
ASSIGNMENT = re.compile(r"(?:\\.|\{[^}]*\}|[^,])+")
KEYWORDS = {"true": True, "false": False, "null": None}
# A comment, or the start of another command.
END = re.compile(r" #| \|| &&|; ")
SHELLS = {"sh", "bash", "shell", "console"}


def every_command(text: str) -> Iterator[tuple[int, str]]:
    """Yields the line offset and text of each Helm command."""
    for match in COMMAND.finditer(text):
        for command in re.split(f"(?={START})", match[0].replace("\\\n", " ")):
            yield text.count("\n", 0, match.start()), command


def commands(text: str) -> Iterator[tuple[int, str]]:
    """Yields the line offset and text of each Helm command that uses a --set flag."""
    return ((offset, command) for offset, command in every_command(text) if re.search(r" --set\S*[ =]", command))


def check_versions(page: Page) -> Iterator[Problem]:
    """Reports each `helm upgrade` example without --version, which would also upgrade a reader's release to the newest chart."""
    texts = [(line, span, False) for line, text in page.prose for span in code_spans(text)]
    texts += [(block.line + 1, block.text, block.language in SHELLS) for block in page.blocks]
    for line, text, is_shell in texts:
        for offset, command in every_command(text):
            own = END.split(command)[0]
            # Outside a shell block, a command without a chart is only a mention.
            if re.match(r"helm +upgrade\b", own) and (is_shell or "/" in own) and not re.search(r" --version(=| +)[^\s-]", own):
                yield Problem(page.path, line + offset, 'add --version "${CHART_VERSION:?}", so that the example keeps the chart version')


def parse(command: str) -> tuple[str, dict[str, Any]]:
    """Returns a command's chart name (empty for `midships upgrade`) and values. Raises ValueError for syntax that cannot be checked."""
    words: list[str] = []
    for word in takewhile(lambda word: word not in {"|", "&&", "||", ";", ">"}, shlex.split(command, comments=True)):
        words.extend(word.split("=", 1) if word.startswith("--set") else [word])
    count = 3 if UPGRADE.match(command) else 4
    positional = [word for word in words if word != "--install"][:count]
    if len(positional) < count or any(word.startswith("-") for word in positional):
        raise ValueError("write the release and the chart before any flag")
    values: dict[str, Any] = {}
    for flag, argument in pairwise(words):
        if flag.startswith("--set"):
            for assignment in [argument] if flag == "--set-json" else ASSIGNMENT.findall(argument):
                assign(values, flag, assignment)
    return "".join(positional[3:]).rsplit("/", 1)[-1], values


def assign(values: dict[str, Any], flag: str, assignment: str) -> None:
    """Applies one KEY=VALUE assignment."""
    key, equals, text = assignment.partition("=")
    if not equals or "[" in key or flag not in {"--set", "--set-string", "--set-json"}:
        raise ValueError(f"cannot check {flag} {assignment}; use a YAML block")
    *parents, name = (part.replace("\\.", ".") for part in re.split(r"(?<!\\)\.", key))
    for parent in parents:
        values = values.setdefault(parent, {})
        if not isinstance(values, dict):
            raise ValueError(f"{key} conflicts with an earlier value for {parent}")
    values[name] = json.loads(text) if flag == "--set-json" else value_of(text, typed=flag == "--set")


def value_of(text: str, *, typed: bool) -> object:
    """Converts a value as Helm does: integers, booleans and null are typed, but decimals stay strings."""
    if text.startswith("{") and text.endswith("}"):
        return [value_of(item, typed=typed) for item in ASSIGNMENT.findall(text[1:-1])]
    if typed and text.lower() in KEYWORDS:
        return KEYWORDS[text.lower()]
    if typed and re.fullmatch(r"0|-?[1-9]\d*", text):
        return int(text)
    return re.sub(r"\\(.)", r"\1", text)
