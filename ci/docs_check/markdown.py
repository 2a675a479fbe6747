"""Reads the parts of a Markdown page that the checks need."""

import re
import textwrap
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

FENCE = re.compile(r"^ *(?P<fence>`{3,}|~{3,})(?P<info>[^`\n]*)\n(?P<text>.*?)(?:^ *(?P=fence) *$|\Z)", re.MULTILINE | re.DOTALL)
CODE_SPAN = re.compile(r"(?<!`)(`+)(?!`)(.+?)(?<!`)\1(?!`)")
LINK = re.compile(r"\]\(<?([^\s)>]+)[^)]*\)|^ *\[[^\]^]+\]: +(\S+)|\b(?:src|href)=\"([^\"]+)\"")


@dataclass(frozen=True, order=True)
class Problem:
    """A failed check at a line of a file."""

    path: Path
    line: int
    text: str


@dataclass(frozen=True)
class Block:
    """A fenced code block. `marker` is the text after the language on the opening fence."""

    line: int
    language: str
    marker: str
    text: str


class Page:
    """A Markdown file, split into code blocks and numbered lines of prose."""

    def __init__(self, path: Path) -> None:
        self.path = path
        text = path.read_text(encoding="utf-8")
        self.blocks: list[Block] = []
        for match in FENCE.finditer(text):
            language, _, marker = match["info"].strip().partition(" ")
            line = text.count("\n", 0, match.start()) + 1
            self.blocks.append(Block(line, language.lower(), marker.strip(), textwrap.dedent(match["text"])))
        prose = FENCE.sub(lambda match: "\n" * match[0].count("\n"), text)
        self.prose = list(enumerate(prose.split("\n"), start=1))

    def anchors(self) -> set[str]:
        """Returns the heading anchors, as GitHub derives them."""
        counts: Counter[str] = Counter()
        for _, line in self.prose:
            if heading := re.match(r"#{1,6} +(.*)", line):
                title = LINK.sub("", heading[1]).strip().lower()
                counts[re.sub(r"[^\w -]", "", title).replace(" ", "-")] += 1
        return {f"{slug}-{index}" if index else slug for slug, count in counts.items() for index in range(count)}

    def links(self) -> Iterator[tuple[int, str]]:
        """Yields the line and target of each link and image."""
        for number, line in self.prose:
            for targets in LINK.findall(CODE_SPAN.sub("", line)):
                yield number, "".join(targets)

    def column(self, title: str) -> Iterator[tuple[int, str]]:
        """Yields the line and text of each table cell under the given column title."""
        header: list[str] = []
        for number, line in self.prose:
            cells = [cell.strip().replace("\\|", "|") for cell in re.split(r"(?<!\\)\|", line)]
            if not line.lstrip().startswith("|"):
                header = []
            elif not header:
                header = cells
            elif (cell := dict(zip(header, cells, strict=False)).get(title, "")).strip("-:"):
                yield number, cell


def code_spans(text: str) -> list[str]:
    """Returns the contents of the inline code spans in one line."""
    return [match[2].strip() for match in CODE_SPAN.finditer(text)]
