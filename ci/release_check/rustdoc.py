"""Reads the public Rust API from rustdoc's JSON output."""

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from typing import Any

Json = Any
# By public path, the description of the item (under the empty key) and of each of its members.
Api = dict[str, dict[str, str]]
UNSTABLE_TRAITS = {"Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"}
TYPES = {"enum", "struct", "trait", "type_alias", "union"}
# The member that holds a type's name in signatures, if its path ends in another name.
ALIAS = "alias of"


@dataclass
class Crate:
    """The output for one crate."""

    document: Json
    # By the path of its definition, the released name of a type of any crate.
    released_names: dict[tuple[str, ...], str] = field(default_factory=dict)

    def item(self, identifier: int) -> Json:
        """A public item of this crate, or None."""
        return self.document["index"].get(str(identifier))

    def path(self, identifier: int) -> list[str]:
        """Where an item of any crate is defined."""
        return list(self.document["paths"].get(str(identifier), {}).get("path", []))

    def name(self, identifier: int, written: str) -> str:
        """The name of a type in signatures: its released name, or else the name in its definition."""
        path = self.path(identifier) or [written]
        return self.released_names.get(tuple(path), path[-1])

    def text(self, node: Json) -> str:
        """A type, bound or signature. Workspace types appear without their module, so that they can move behind a re-export."""
        match node:
            case {"path": written, "id": identifier, "args": arguments}:
                path = self.path(identifier) or [written]
                origin = "" if path[0].startswith("midships") or path[0] in ("std", "core", "alloc") else f"{path[0]}::"
                return f"{origin}{self.name(identifier, written)}{self.text(arguments)}"
            case {"resolved_path": inner} | {"primitive": inner} | {"generic": inner} | {"type": inner} if len(node) == 1:
                return self.text(inner)
            case {"angle_bracketed": inner}:
                return f"<{self.text(inner['args'] + inner['constraints'])}>".removesuffix("<>")
            case {"borrowed_ref": {"lifetime": lifetime, "is_mutable": is_mutable, "type": inner}}:
                return "&" + " ".join(filter(None, [lifetime, "mut" * is_mutable, self.text(inner)]))
            case dict():
                return " ".join(f"{key}({self.text(value)})" for key, value in sorted(node.items()) if value or key == "tuple")
            case list():
                return ", ".join(map(self.text, node))
        return "" if node is None else str(node)

    def describe(self, item: Json, released: Collection[str] = ()) -> dict[str, str]:
        """An item and its members. The member `closed` marks an item to which an addition breaks its users."""
        [(kind, inner)] = item["inner"].items()
        if kind == "struct_field":
            return {"": self.text(inner)}
        if kind == "use":
            return {"": f"use {inner['source']}"}
        if kind in ("macro", "module"):
            return {"": kind}
        shape = {key: inner.get(key) for key in ("generics", "bounds", "type")}
        shape["generics"] = self.text(shape["generics"])
        members: dict[str, str] = {}
        if kind == "function":
            signature, header = inner["sig"], inner["header"]
            shape |= {"in": [given for _, given in signature["inputs"]], "out": signature["output"], "async": header["is_async"]}
            members = {"const": ""} if header["is_const"] else {}
        elif kind == "trait":
            members = {"closed": ""} | ({"dyn": ""} if inner["is_dyn_compatible"] else {})
            for member in map(self.item, inner["items"]):
                [(sort, body)] = member["inner"].items()
                has_default = body[{"function": "has_body", "assoc_const": "value", "assoc_type": "type"}[sort]]
                members |= self.optional(member, released) if has_default else self.nested("::", member)
        elif kind in ("struct", "enum", "variant"):
            parts, is_complete = components(inner)
            members = {"closed": ""} if is_complete and "non_exhaustive" not in str(item["attrs"]) else {}
            for part in parts:
                members |= self.nested("::", self.item(part))
        for identifier in inner.get("impls", []) + inner.get("implementations", []):
            members |= self.implemented(self.item(identifier), self.name(item["id"], item["name"]), released)
        return {"": f"{kind} {self.text(shape)}".strip(), **members}

    def nested(self, separator: str, member: Json) -> dict[str, str]:
        """The entries of a member. `::` introduces a field, variant or required trait item, and `.` anything else."""
        return {f"{separator}{member['name']} {key}".strip().replace(" ::", "::"): text for key, text in self.describe(member).items()}

    def optional(self, member: Json, released: Collection[str], *, in_hidden_block: bool = False) -> dict[str, str]:
        """The entries of a method or constant that users need not implement. A hidden one has none, unless it was released."""
        is_internal = (in_hidden_block or is_hidden(member)) and f".{member['name']}" not in released
        return {} if is_internal else self.nested(".", member)

    def implemented(self, item: Json, owner: str, released: Collection[str]) -> dict[str, str]:
        """The entries of an impl block."""
        block = item["inner"]["impl"]
        if block["blanket_impl"] or block["is_negative"] or self.text(block["trait"]) in UNSTABLE_TRAITS:
            return {}
        members = [member for member in map(self.item, block["items"]) if member]
        if not block["trait"]:
            entries = (self.optional(member, released, in_hidden_block=is_hidden(item)) for member in members)
            return {key: text for entry in entries for key, text in entry.items()}
        name = f"impl {self.text(block['trait'])} for {self.text(block['for'])}".removesuffix(f" for {owner}")
        return {name: self.text({member["name"]: member["inner"].get("assoc_type", {}).get("type") for member in members})}


def is_hidden(item: Json) -> bool:
    """Whether an item has the attribute `#[doc(hidden)]`."""
    return {"other": "#[doc(hidden)]"} in item["attrs"]


def components(inner: Json) -> tuple[list[int], bool]:
    """The public fields or variants of a type or variant, and whether there are no others."""
    match inner:
        case {"variants": variants}:
            return variants, True
        case {"kind": {"tuple": fields}}:
            return [field for field in fields if field is not None], None not in fields
        case {"kind": {"plain": named} | {"struct": named}}:
            return named["fields"], not named["has_stripped_fields"]
    return [], True


def exports(crates: list[Crate]) -> Iterator[tuple[str, Crate, Json, bool]]:
    """Every path by which a user can name an item, with the item and whether the path is hidden. It follows re-exports across crates."""
    defined = {
        (entry["kind"], *entry["path"]): (crate, crate.item(identifier))
        for crate in crates
        for identifier, entry in crate.document["paths"].items()
        if entry["crate_id"] == 0
    }

    def walk(crate: Crate, item: Json, path: str, *, hidden: bool) -> Iterator[tuple[str, Crate, Json, bool]]:
        hidden = hidden or is_hidden(item)
        # A function can share its name with a module.
        yield path + "()" * ("function" in item["inner"]), crate, item, hidden
        for child in map(crate.item, item["inner"].get("module", {}).get("items", [])):
            if not (use := child["inner"].get("use")):
                yield from walk(crate, child, f"{path}::{child['name']}", hidden=hidden)
                continue
            entry = crate.document["paths"].get(str(use["id"]), {"kind": "", "path": []})
            origin, target = defined.get((entry["kind"], *entry["path"]), (crate, crate.item(use["id"])))
            exported = path if target and use["is_glob"] else f"{path}::{use['name']}"
            yield from walk(origin, target or child, exported, hidden=hidden or is_hidden(child))

    for crate in crates:
        root = crate.item(crate.document["root"])
        yield from walk(crate, root, root["name"], hidden=False)


def public_api(documents: list[Json], released: Api | None = None) -> Api:
    """The API in the terms of `released`: a renamed type has its released name, and a hidden item counts only if it was released."""
    released = released or {}
    names: dict[tuple[str, ...], str] = {}
    crates = [Crate(document, names) for document in documents]
    items = [(path, crate, item) for path, crate, item, hidden in exports(crates) if not hidden or path in released]
    types = [(path, crate, item) for path, crate, item in items if TYPES & item["inner"].keys()]
    # Fixtures up to 0.6.0 lack ALIAS. There, a name that no signature mentions can be an alias, such as that of `Error as ImageError`.
    signatures = (f"{key * key.startswith('impl ')} {text}" for members in released.values() for key, text in members.items())
    mentioned = set(re.findall(r"\w+", " ".join(signatures)))
    for path, crate, item in types:
        if path in released and (name := released[path].get(ALIAS, path.rpartition("::")[2])) in mentioned:
            names[tuple(crate.path(item["id"]))] = name
    api = {path: crate.describe(item, released.get(path, ())) for path, crate, item in items}
    for path, crate, item in types:
        if (name := crate.name(item["id"], item["name"])) != path.rpartition("::")[2]:
            api[path][ALIAS] = name
    return api
