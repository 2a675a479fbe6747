"""Finds the files that the linters check."""

import re
import subprocess
from pathlib import Path

SUFFIXES = {
    "python": {".py"},
    "shell": {".sh", ".bash"},
    "javascript": {".js", ".jsx", ".mjs", ".cjs", ".ts", ".tsx", ".mts"},
    "java": {".java"},
    "go": {".go"},
}
INTERPRETERS = {"python": rb"python3?", "shell": rb"(ba|da)?sh", "javascript": rb"node"}


def language_of(file: Path) -> str | None:
    """The language of a file, from its suffix or else its shebang line."""
    if file.match(".github/workflows/*.yml"):
        return "workflows"
    if file.suffix:
        return next((language for language, suffixes in SUFFIXES.items() if file.suffix in suffixes), None)
    with file.open("rb") as content:
        line = content.readline(200)
    return next((language for language, name in INTERPRETERS.items() if re.match(rb"#!.*[/ ]" + name + rb"\b", line)), None)


def checked_files(root: Path, language: str, exempt: set[str]) -> list[str]:
    """The tracked and untracked files of a language, except exempt and generated ones."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", ":(attr:!linguist-generated)"]
    names = set(subprocess.check_output(command, cwd=root, text=True).split("\0")) - exempt
    return sorted(name for name in names if (root / name).is_file() and language_of(root / name) == language)


def is_test(name: str) -> bool:
    """Whether a file is a test or a scenario. Those are linted but not type-checked."""
    return name != "ci/scenarios/selection.py" and bool(re.search(r"(^|/)(tests/|scenarios/|test_)|\.test\.", name))
