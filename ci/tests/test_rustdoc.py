"""The API check follows renamed types and ignores unreleased hidden items. The input is hand-written rustdoc JSON."""

import unittest

from release_check.api import breaks
from release_check.rustdoc import public_api

HIDDEN = [{"other": "#[doc(hidden)]"}]


def item(identifier, name, attrs=(), **inner):
    return {"id": identifier, "name": name, "attrs": list(attrs), "inner": inner}


def struct(identifier, name, attrs=(), impls=()):
    return item(identifier, name, attrs, struct={"kind": "unit", "impls": list(impls)})


def alias(identifier, target, name):
    return item(identifier, None, use={"id": target, "name": name, "source": "", "is_glob": False})


def function(identifier, name, parameter, attrs=()):
    signature = {"inputs": [["value", {"resolved_path": {"path": "Written", "id": parameter, "args": None}}]], "output": None}
    return item(identifier, name, attrs, function={"sig": signature, "header": {"is_async": False, "is_const": False}})


def crate(name, items, unlisted=(), foreign=()):
    """A crate whose root has `items`. `foreign` are the structs of `midships_a` that it mentions."""
    index = [item(0, name, module={"items": [entry["id"] for entry in items]}), *items, *unlisted]
    own = [entry for entry in index if "struct" in entry["inner"]]
    paths = {
        str(entry["id"]): {"crate_id": crate_id, "kind": "struct", "path": [origin, entry["name"]]}
        for crate_id, origin, entries in [(0, name, own), (1, "midships_a", foreign)]
        for entry in entries
    }
    return {"root": 0, "index": {str(entry["id"]): entry for entry in index}, "paths": paths}


def workspace(name, aliases=(), taken=1):
    """Two crates with a function that takes the struct `taken`: 1 is `name`, and 2 is `Other`."""
    types = {1: name, 2: "Other"}
    exported = [alias(10 + offset, 1, old) for offset, old in enumerate(aliases)]
    return [
        crate("midships_a", [struct(1, name), struct(2, "Other"), function(3, "take", taken), *exported]),
        crate("midships_b", [function(1, "take", 7)], foreign=[struct(7, types[taken])]),
    ]


def found(released, documents):
    return list(breaks(released, public_api(documents, released), ()))


class Renames(unittest.TestCase):
    def setUp(self):
        self.released = public_api(workspace("Old"))

    def test_a_rename_with_an_alias_passes(self):
        self.assertEqual(found(self.released, workspace("New", ["Old"])), [])

    def test_a_rename_without_an_alias_fails(self):
        messages = found(self.released, workspace("New"))
        self.assertEqual([message.split()[0] for message in messages], ["midships_a::Old", "midships_a::take()", "midships_b::take()"])

    def test_a_swap_for_another_type_fails(self):
        messages = found(self.released, workspace("New", ["Old"], taken=2))
        self.assertEqual([message.split()[0] for message in messages], ["midships_a::take()", "midships_b::take()"])

    def test_the_next_release_keeps_both_names(self):
        recorded = public_api(workspace("New", ["Old"]), self.released)
        self.assertEqual(found(recorded, workspace("New", ["Old"])), [])
        self.assertEqual(found(recorded, workspace("Newer", ["New", "Old"])), [])
        self.assertEqual(found(recorded, workspace("Newer", ["Old"])), ["midships_a::New is gone; restore or re-export it"])


class HiddenItems(unittest.TestCase):
    def documents(self, attrs):
        block = item(3, None, impl={"blanket_impl": None, "is_negative": False, "trait": None, "items": [4]})
        items = [struct(1, "Public", impls=[3]), struct(2, "Internal", attrs), item(5, "inner", attrs, module={"items": [6]})]
        return [crate("midships_a", items, unlisted=[block, function(4, "method", 1, attrs), struct(6, "Nested")])]

    def test_unreleased_hidden_items_are_not_recorded(self):
        recorded = public_api(self.documents(HIDDEN))
        self.assertEqual(list(recorded), ["midships_a", "midships_a::Public"])
        self.assertNotIn(".method", recorded["midships_a::Public"])

    def test_released_items_stay_when_they_are_hidden(self):
        released = public_api(self.documents([]))
        self.assertIn(".method", released["midships_a::Public"])
        self.assertEqual(public_api(self.documents(HIDDEN), released), released)
