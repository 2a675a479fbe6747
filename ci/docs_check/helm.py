"""Extracts the chart and the --set values from Helm commands in shell text."""

import json
import re
import shlex
from collections.abc import Iterator
from itertools import pairwise, takewhile
from typing import Any

COMMAND = re.compile(r"\bhelm +(?:\\\n|.)*")
# A comma separates assignments unless it is escaped or inside a {list}.
ASSIGNMENT = re.compile(r"(?:\\.|\{[^}]*\}|[^,])+")
KEYWORDS = {"true": True, "false": False, "null": None}


def commands(text: str) -> Iterator[tuple[int, str]]:
    """Yields the line offset and text of each Helm command that uses a --set flag."""
    for match in COMMAND.finditer(text):
        for command in re.split(r"(?=\bhelm +)", match[0].replace("\\\n", " ")):
            if re.search(r" --set\S*[ =]", command):
                yield text.count("\n", 0, match.start()), command


def parse(command: str) -> tuple[str, dict[str, Any]]:
    """Returns a command's chart name and values. Raises ValueError for syntax that cannot be checked."""
    words: list[str] = []
    for word in takewhile(lambda word: word not in {"|", "&&", "||", ";", ">"}, shlex.split(command, comments=True)):
        words.extend(word.split("=", 1) if word.startswith("--set") else [word])
    positional = [word for word in words if word != "--install"][:4]
    if len(positional) < 4 or any(word.startswith("-") for word in positional):
        raise ValueError("write the release and the chart before any flag")
    values: dict[str, Any] = {}
    for flag, argument in pairwise(words):
        if flag.startswith("--set"):
            for assignment in [argument] if flag == "--set-json" else ASSIGNMENT.findall(argument):
                assign(values, flag, assignment)
    return positional[3].rsplit("/", 1)[-1], values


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
