"""Finds the changes to the public Rust API that break its users."""

from collections.abc import Collection, Iterator

from .rustdoc import Api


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
            elif new[member] != text:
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
