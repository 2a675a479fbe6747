"""Checks that links, cited pages and quoted messages refer to something that exists."""

import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from urllib.parse import unquote, urlsplit

from .markdown import Page, Problem, code_spans

# The lookbehind skips other projects' URLs that contain /docs/.
CITATION = re.compile(r"(?<![\w/.-])(?:\.\./)*(docs/[\w./-]*\w(?:#[\w-]+)?)")
INLINE_TESTS = re.compile(r"^#\[cfg\(test\)\]\nmod \w+ \{$.*?^\}$", re.MULTILINE | re.DOTALL)
COMMENT = re.compile(r"^\s*(?://|# ).*", re.MULTILINE)


def link_error(path: Path, anchor: str) -> str | None:
    """Returns why a link target is broken, or None if it resolves."""
    if not path.exists():
        return "no such file"
    if anchor and path.suffix == ".md" and anchor not in Page(path).anchors():
        return "no such heading"
    return None


def check_excerpts(root: Path, page: Page) -> Iterator[Problem]:
    """Checks that each block marked `example=FILE` consists of consecutive lines of that file, apart from their indentation."""

    def unindented(text: str) -> str:
        return "".join(f"\n{line.strip()}" for line in text.splitlines()) + "\n"

    for block in page.blocks:
        if marker := re.fullmatch(r"example=(\S+)", block.marker):
            file = root / marker[1]
            if not file.is_file() or unindented(block.text) not in unindented(file.read_text(encoding="utf-8")):
                yield Problem(page.path, block.line, f"the block is not an excerpt of {marker[1]}; copy the lines from there")


def check_links(page: Page) -> Iterator[Problem]:
    """Checks a page's relative links. External URLs are not fetched."""
    for line, target in page.links():
        url = urlsplit(target)
        if url.scheme or url.netloc:
            continue
        path = page.path.parent / unquote(url.path) if url.path else page.path
        if error := link_error(path, unquote(url.fragment)):
            yield Problem(page.path, line, f"broken link {target}: {error}")


def check_citations(root: Path, source: Path, text: str) -> Iterator[Problem]:
    """Checks the docs/ paths that a source file mentions."""
    for match in CITATION.finditer(text):
        path, _, anchor = match[1].partition("#")
        if error := link_error(root / path, anchor):
            yield Problem(source, text.count("\n", 0, match.start()) + 1, f"broken reference {match[1]}: {error}")


def message_text(sources: Iterable[str]) -> str:
    """Joins sources without their comments and inline tests, with each continued string literal on one line."""
    text = "\n".join(COMMENT.sub("", INLINE_TESTS.sub("", source)) for source in sources)
    return re.sub(r"\\\n\s*", "", text).replace('\\"', '"')


def check_messages(page: Page, text: str) -> Iterator[Problem]:
    """Checks that each message in a "Message" column occurs on one line of `text`. An ellipsis matches anything."""
    for line, cell in page.column("Message"):
        messages = code_spans(cell)
        if not messages:
            yield Problem(page.path, line, "put the message in backticks so that it can be checked")
        for message in messages:
            pattern = ".*".join(re.escape(part.strip()) for part in message.strip("… ").split("…"))
            if not re.search(pattern, text):
                yield Problem(page.path, line, f"message not found in the product sources: {message}")
