"""Finds the values examples on a page and validates them with `midships check`."""

import json
import re
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

import yaml

from . import helm
from .markdown import Block, Page, Problem, code_spans

# An inline `midships upgrade` cannot name its chart, so one of these must accept its values.
SERVER_CHARTS = ("redis", "redis-sentinel", "redis-cluster", "rocketmq", "rabbitmq")
ANY_CHART = "any server chart"


@dataclass(frozen=True)
class Example:
    """Values for a chart or offering, as YAML or JSON text."""

    path: Path
    line: int
    chart: str
    values: str
    # The example that a command builds on, if it reuses the release's values.
    reused: str = ""


def find(page: Page) -> Iterator[Example | Problem]:
    """Yields every values example, and a problem for anything that might be one but cannot be checked."""
    shell = [(line, span, ANY_CHART) for line, text in page.prose for span in code_spans(text)]
    blocks: list[Example] = []
    marked = ""
    for block in page.blocks:
        if block.marker.startswith("example="):
            continue
        if block.language in {"yaml", "yml"}:
            try:
                for chart, text in values_in(block):
                    blocks.append(Example(page.path, block.line, chart, text))
                    yield blocks[-1]
            except (ValueError, yaml.YAMLError) as error:
                yield Problem(page.path, block.line, str(error))
        elif block.language:
            if marker := re.fullmatch(r"chart=(\S+)", block.marker):
                marked = marker[1]
            shell.append((block.line + 1, block.text, marked))
        else:
            yield Problem(page.path, block.line, "code block has no language; use yaml, sh, text or another")
    for line, text, default in shell:
        for offset, command in helm.commands(text):
            try:
                named, values = helm.parse(command)
                if not (chart := named or default):
                    raise ValueError("name the release's chart; open the block with ```sh chart=CHART")
                reuses = not named or "reuse-values" in command
                earlier = [block.values for block in blocks if block.chart == chart and block.line < line and reuses]
                yield Example(page.path, line + offset, chart, json.dumps(values), "".join(earlier[-1:]))
            except ValueError as error:
                yield Problem(page.path, line + offset, str(error))


def values_in(block: Block) -> Iterator[tuple[str, str]]:
    """Yields the chart and values of a YAML block. Raises ValueError unless it is marked or recognizably not values."""
    if marker := re.fullmatch(r"values=(\S+)", block.marker):
        yield from ((chart, block.text) for chart in marker[1].split(","))
        return
    for document in yaml.safe_load_all(block.text):
        match document:
            case {"kind": "Application", "spec": {"source": {"chart": chart, "helm": {"valuesObject": values}}}}:
                yield chart, json.dumps(values)
            case {"kind": "HelmRelease", "spec": {"chartRef": {"name": chart}, "values": values}}:
                yield chart, json.dumps(values)
            case {"kind": "Application" | "HelmRelease"}:
                raise ValueError("cannot find the chart and values; use chart with helm.valuesObject, or chartRef with values")
            case {"apiVersion": _, "kind": _}:
                pass
            case {"accounts": _} if block.marker == "acl":
                pass
            case _ if block.text.startswith("# policy.yaml\n"):
                pass  # The post-renderer's own tests run this example.
            case _:
                raise ValueError("unmarked YAML block; open it with ```yaml values=CHART")


def validate(example: Example, midships: Path, offerings: Path) -> list[Problem]:
    """Checks an example alone. One that is incomplete is checked again with the values that it reuses."""
    if example.chart == ANY_CHART:
        if all(check(replace(example, chart=chart), midships, offerings) for chart in SERVER_CHARTS):
            return [Problem(example.path, example.line, f"no server chart accepts {example.values}")]
        return []
    problems = check(example, midships, offerings)
    if not (problems and example.reused):
        return problems
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", suffix=".yaml") as reused:
        print(example.reused, file=reused, flush=True)
        return check(example, midships, offerings, reused.name)


def check(example: Example, midships: Path, offerings: Path, *files: str) -> list[Problem]:
    """Runs `midships check`. Warnings count too: an example should not set a value that has no effect."""
    offering = offerings / f"{example.chart}.yaml"
    target = ["--offering", str(offering)] if offering.exists() else ["--chart", example.chart]
    command = [str(midships), "check", *files, "-", "--format", "json", *target]
    result = subprocess.run(command, input=example.values, capture_output=True, encoding="utf-8", check=False)
    try:
        report = json.loads(result.stdout)
    except json.JSONDecodeError:
        errors = [f"midships check exited with code {result.returncode}: {result.stderr.strip()}"]
    else:
        # An example of a change leaves the version alone, and so inherits the chart's unmaintained default.
        if not re.search(r'(^|")version"?:', example.values, re.MULTILINE):
            report["warnings"] = [item for item in report["warnings"] if item["rule"] != "version-is-maintained"]
        errors = [f"{item['path']}: {item['found']} [{item['rule']}]" for item in report["findings"] + report["warnings"]]
    return [Problem(example.path, example.line, f"{example.chart}: {error}") for error in errors]
