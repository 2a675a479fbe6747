"""Selects the files to check and reports the problems."""

import argparse
import os
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from . import commands, examples, helm, references, translations
from .markdown import Page, Problem

ROOT = Path(__file__).resolve().parents[2]
# Links in templates are relative to the generated chart, so they are checked there.
TEMPLATES = ROOT / "src/generate/src/templates"
# Tests generate this page from values that are invalid on purpose.
INVALID_EXAMPLES = ROOT / "docs/reference/validation-errors.md"
TEST_SUPPORT = {"tests", "tests.rs", "recordings", "snapshots", "simulation", "simulation.rs"}


def project_files() -> list[Path]:
    """Lists tracked files and new files that Git does not ignore."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    names = subprocess.check_output(command, cwd=ROOT, encoding="utf-8").split("\0")
    return [ROOT / name for name in names if (ROOT / name).is_file()]


def is_product_source(path: Path) -> bool:
    """Returns whether a file is part of what users run."""
    parts = path.relative_to(ROOT).parts
    return parts[0] in {"src", "hooks"} and TEST_SUPPORT.isdisjoint(parts)


def command_programs(hook: Path) -> dict[str, Path]:
    """Finds the programs that parse commands. kubectl and Helm come from the test bed's cache or from PATH, and may be absent."""
    programs = {"midships-hook": hook}
    for name, part in (("kubectl", "kubectl"), ("helm", "helm4")):
        cached = subprocess.run([ROOT / "ci/testbed", "program", part], capture_output=True, text=True, check=False).stdout.strip()
        if path := cached or shutil.which(name):
            programs[name] = Path(path)
        else:
            print(f"The flags of {name} commands are not checked. Install {name}, or run `ci/testbed build {part}`.")
    return programs


def main() -> int:
    """Runs all checks and returns the exit code."""
    parser = argparse.ArgumentParser(description="Check the documentation's links, values examples, commands and quoted messages.")
    mode = parser.add_mutually_exclusive_group(required=True)
    mode.add_argument("midships", nargs="?", help="path to the midships binary, with midships-hook in the same directory")
    mode.add_argument("--record", nargs="+", type=Path, metavar="PAGE", help="record that these translations match their English pages")
    arguments = parser.parse_args()
    if arguments.record:
        for path in arguments.record:
            english = translations.original(path.resolve())
            if not (path.is_file() and english and english.is_file()):
                parser.error(f"{path} is not a translation of an existing page")
            translations.record(path, english)
        return 0
    given = arguments.midships
    binary = shutil.which(given)
    if binary is None:
        parser.error(f"{given} is not an executable; build it with `cargo build -p midships-cli`")
    midships = Path(binary).resolve()
    hook = midships.with_name("midships-hook")
    if not hook.exists():
        parser.error(f"{hook} does not exist; build it with `cargo build -p midships-hook`")

    files = project_files()
    pages = [Page(path) for path in files if path.suffix == ".md" and not path.is_relative_to(TEMPLATES)]
    sources = {path: path.read_text(encoding="utf-8", errors="replace") for path in files if is_product_source(path)}
    messages = references.message_text(sources.values())

    problems = [problem for path, text in sources.items() for problem in references.check_citations(ROOT, path, text)]
    for page in pages:
        problems += references.check_links(page)
        problems += references.check_excerpts(ROOT, page)
        problems += references.check_messages(page, messages)
        problems += helm.check_versions(page)
        problems += commands.check_upgrades(page, midships)
    programs = command_programs(hook) | {"midships": midships}
    for name in commands.PAGES:
        problems += commands.check(Page(ROOT / name), programs)
    for page in pages:
        if english := translations.original(page.path):
            problems += translations.check(page, english)
            # The English page has the same commands, so this covers both.
            problems += commands.check(page, programs, on_call=False)
    problems += commands.check(Page(ROOT / commands.INSTALLATION), programs, on_call=False)

    found = [item for page in pages if page.path != INVALID_EXAMPLES for item in examples.find(page)]
    problems += [item for item in found if isinstance(item, Problem)]
    values = [item for item in found if isinstance(item, examples.Example)]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        for result in pool.map(lambda example: examples.validate(example, midships, ROOT / "docs/offerings"), values):
            problems += result

    for problem in sorted(problems):
        print(f"{problem.path.relative_to(ROOT)}:{problem.line}: {problem.text}")
    print(f"Checked {len(pages)} pages and {len(values)} values examples. Problems: {len(problems)}.")
    return 1 if problems else 0
