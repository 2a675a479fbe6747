"""Finds the changes to the public Rust API that break its users."""

import re
from collections.abc import Collection, Iterator

from .rustdoc import Api


def without_synthetic_names(signature: str) -> str:
    """A signature without rustdoc's names for `impl Trait` parameters. They quote the source text of bounds that are compared anyway."""
    kept, *parts = signature.split("is_synthetic(True)) name(")
    for part in parts:
        depth = 1
        for parenthesis in re.finditer(r"[()]", part):
            depth += 1 if parenthesis[0] == "(" else -1
            if depth == 0:
                kept += f"is_synthetic(True)){part[parenthesis.end() :]}"
                break
    return kept


def breaks(released: Api, current: Api, additions: Collection[str]) -> Iterator[str]:
    """One message per break. `additions` are the permitted new fields and variants, each a suffix of its path."""
    unused = set(additions)
    for path, old in released.items():
        if (new := current.get(path)) is None:
            yield f"{path} is gone; restore or re-export it"
            continue
        for member, text in old.items():
            if member not in new:
                yield f"{path} lost `{member}`"
            elif without_synthetic_names(new[member]) != without_synthetic_names(text):
                yield f"{path}{member} changed from `{text}` to `{new[member]}`"
        for member in sorted(new.keys() - old.keys()):
            parent = member.rpartition("::")[0]
            if member.startswith("::") and " " not in member and f"{parent} closed".strip() in old:
                listed = {addition for addition in additions if f"::{path}{member}".endswith(f"::{addition}")}
                unused -= listed
                if not listed:
                    yield f"{path}{member} is new in a released type; use a new type, or list it under api_additions in ci/released.toml"
    for addition in sorted(unused):
        yield f"api_additions lists {addition}, which is not a new field or variant"
