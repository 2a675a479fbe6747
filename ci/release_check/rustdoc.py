"""Reads the public Rust API from rustdoc's JSON output."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

Json = Any
# By public path, the description of the item (under the empty key) and of each of its members.
Api = dict[str, dict[str, str]]
UNSTABLE_TRAITS = {"Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"}


@dataclass
class Crate:
    """The output for one crate."""

    document: Json

    def item(self, identifier: int) -> Json:
        """A public item of this crate, or None."""
        return self.document["index"].get(str(identifier))

    def path(self, identifier: int) -> list[str]:
        """Where an item of any crate is defined."""
        return list(self.document["paths"].get(str(identifier), {}).get("path", []))

    def text(self, node: Json) -> str:
        """A type, bound or signature. Workspace types appear without their module, so that they can move behind a re-export."""
        match node:
            case {"path": written, "id": identifier, "args": arguments}:
                path = self.path(identifier) or [written]
                origin = "" if path[0].startswith("midships") or path[0] in ("std", "core", "alloc") else f"{path[0]}::"
                return f"{origin}{path[-1]}{self.text(arguments)}"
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

    def describe(self, item: Json) -> dict[str, str]:
        """An item and its members. The member `closed` marks an item to which an addition breaks its users."""
        [(kind, inner)] = item["inner"].items()
        if kind == "struct_field":
            return {"": self.text(inner)}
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
                members |= self.nested("." if has_default else "::", member)
        elif kind in ("struct", "enum", "variant"):
            parts, is_complete = components(inner)
            members = {"closed": ""} if is_complete and "non_exhaustive" not in str(item["attrs"]) else {}
            for part in parts:
                members |= self.nested("::", self.item(part))
        for identifier in inner.get("impls", []) + inner.get("implementations", []):
            members |= self.implemented(self.item(identifier)["inner"]["impl"], item["name"])
        return {"": f"{kind} {self.text(shape)}".strip(), **members}

    def nested(self, separator: str, member: Json) -> dict[str, str]:
        """The entries of a member. `::` introduces a field, variant or required trait item, and `.` anything else."""
        return {f"{separator}{member['name']} {key}".strip().replace(" ::", "::"): text for key, text in self.describe(member).items()}

    def implemented(self, block: Json, owner: str) -> dict[str, str]:
        """The entries of an impl block."""
        if block["blanket_impl"] or block["is_negative"] or self.text(block["trait"]) in UNSTABLE_TRAITS:
            return {}
        members = [member for member in map(self.item, block["items"]) if member]
        if not block["trait"]:
            return {key: text for member in members for key, text in self.nested(".", member).items()}
        name = f"impl {self.text(block['trait'])} for {self.text(block['for'])}".removesuffix(f" for {owner}")
        return {name: self.text({member["name"]: member["inner"].get("assoc_type", {}).get("type") for member in members})}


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


def public_api(documents: list[Json]) -> Api:
    """Every path by which a user can name an item. Re-exports are followed across the crates."""
    crates = [Crate(document) for document in documents]
    defined = {
        (entry["kind"], *entry["path"]): (crate, crate.item(identifier))
        for crate in crates
        for identifier, entry in crate.document["paths"].items()
        if entry["crate_id"] == 0
    }

    def walk(crate: Crate, item: Json, path: str) -> Iterator[tuple[str, dict[str, str]]]:
        # A function can share its name with a module.
        yield path + "()" * ("function" in item["inner"]), crate.describe(item)
        for child in map(crate.item, item["inner"].get("module", {}).get("items", [])):
            if not (use := child["inner"].get("use")):
                yield from walk(crate, child, f"{path}::{child['name']}")
                continue
            entry = crate.document["paths"].get(str(use["id"]), {"kind": "", "path": []})
            origin, target = defined.get((entry["kind"], *entry["path"]), (crate, crate.item(use["id"])))
            if target:
                yield from walk(origin, target, path if use["is_glob"] else f"{path}::{use['name']}")
            else:
                yield f"{path}::{use['name']}", {"": f"use {use['source']}"}

    roots = [(crate, crate.item(crate.document["root"])) for crate in crates]
    return dict(entry for crate, root in roots for entry in walk(crate, root, root["name"]))
