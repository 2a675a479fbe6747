"""Removes repetition from renderings, because yamllint and checkov need seconds to parse each one."""

import re
from pathlib import Path

SEPARATOR = "\n---\n"
RELEASE = re.compile(r"\b([rn])\d{3}\b")
# A Role names every pod that a release can have. The first names show the format, and no check reads the others.
RESOURCE_NAMES = re.compile(r"(    resourceNames:\n(?:      - [a-z0-9-]+\n){2})(?:      - [a-z0-9-]+\n)+")


def documents(text: str) -> list[str]:
    """The objects of a rendering, with short lists of resource names."""
    return RESOURCE_NAMES.sub(r"\1", text).split(SEPARATOR)


def distinct(files: list[Path]) -> list[Path]:
    """Writes each rendering without the objects that an earlier one has under another release name."""
    seen: set[str] = set()
    copies = [file.with_suffix(".distinct.yaml") for file in files]
    for file, copy in zip(files, copies, strict=True):
        *objects, last = documents(RELEASE.sub(r"\g<1>000", file.read_text()))
        copy.write_text(SEPARATOR.join([*(item for item in objects if item not in seen), last]))
        seen.update(objects)
    return copies


def without_data(text: str) -> str:
    """A rendering without the contents of its ConfigMaps, which checkov's Kubernetes checks do not read."""
    return SEPARATOR.join(item.partition("\ndata:\n")[0] if "\nkind: ConfigMap\n" in item else item for item in documents(text))
