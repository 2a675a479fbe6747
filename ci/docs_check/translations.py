"""Checks that each Chinese page is marked as machine-translated, and matches the current English page."""

import hashlib
import re
from collections.abc import Iterator
from itertools import zip_longest
from pathlib import Path

from .markdown import Block, Page, Problem, code_spans

LANGUAGE = "zh-CN"
# "Machine translation". It must be in the quotation below the title.
NOTICE = re.compile(r"^# .*\n\n> .*机器翻译", re.MULTILINE)
STAMP = re.compile(r"\A<!-- English SHA-256: (\w*) -->\n")
SHELL_COMMENT = re.compile(r"(?:^| +)# .*", re.MULTILINE)


def original(path: Path) -> Path | None:
    """Returns the English page of `zh-CN/NAME.md` or `NAME.zh-CN.md`, and None for any other path."""
    if path.suffix == ".md" and path.parent.name == LANGUAGE:
        return path.parent.parent / path.name
    if path.name.endswith(f".{LANGUAGE}.md"):
        return path.with_name(path.name.replace(f".{LANGUAGE}", ""))
    return None


def digest(english: Path) -> str:
    """Hashes a page's words, so that rewrapping a paragraph does not outdate its translation."""
    return hashlib.sha256(" ".join(english.read_text(encoding="utf-8").split()).encode()).hexdigest()


def record(path: Path, english: Path) -> None:
    """Notes in a translation's first line that it matches the current English page."""
    text = STAMP.sub("", path.read_text(encoding="utf-8"))
    path.write_text(f"<!-- English SHA-256: {digest(english)} -->\n{text}", encoding="utf-8")


def code(block: Block | None) -> tuple[str, str, str] | None:
    """The parts of a block that a translation must keep: everything but shell comments."""
    if block is None:
        return None
    return block.language, block.marker, SHELL_COMMENT.sub("", block.text) if block.language == "sh" else block.text


def spans(page: Page) -> dict[str, int]:
    """Maps each inline code span to a line that has it."""
    return {span: line for line, text in page.prose for span in code_spans(text)}


def check(page: Page, english: Path) -> Iterator[Problem]:
    """Compares a translation's stamp, code blocks and inline code with the English page."""
    if not english.exists():
        yield Problem(page.path, 1, f"the English page {english.name} does not exist")
        return
    text, source = page.path.read_text(encoding="utf-8"), Page(english)
    if not NOTICE.search(text):
        yield Problem(page.path, 1, "say in a quotation below the title that the page is machine-translated (机器翻译)")
    stamp = STAMP.match(text)
    if not stamp or stamp[1] != digest(english):
        yield Problem(page.path, 1, f"the English {english.name} has changed; update this page, then run `ci/check-docs --record PAGE`")
    for own, theirs in zip_longest(page.blocks, source.blocks):
        if code(own) != code(theirs):
            where = f"the one at line {theirs.line} of" if theirs else "any in"
            yield Problem(page.path, own.line if own else len(page.prose), f"no code block here matches {where} the English page")
            break
    own_spans, their_spans = spans(page), spans(source)
    for span in sorted(own_spans.keys() ^ their_spans.keys()):
        place = "is not in the English page" if span in own_spans else f"from line {their_spans[span]} of the English page is missing"
        yield Problem(page.path, own_spans.get(span, 1), f"`{span}` {place}")
