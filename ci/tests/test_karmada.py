"""Runs the Lua scripts of docs/platform/karmada.md on sample objects, in the order in which Karmada calls them."""

import unittest
from pathlib import Path

import yaml
from lupa import lua51

from docs_check.markdown import Page

PAGE = Page(Path(__file__).resolve().parents[2] / "docs/platform/karmada.md")
OBJECTS = [document for block in PAGE.blocks if block.language == "yaml" for document in yaml.safe_load_all(block.text)]
SCRIPTS = next(one for one in OBJECTS if one.get("kind") == "ResourceInterpreterCustomization")["spec"]["customizations"]
# Karmada disables many standard functions, such as string.gsub and setmetatable. It allows all of these.
SANDBOX = """function(script, name)
  local allowed = {ipairs = ipairs, tonumber = tonumber, os = {date = os.date}}
  allowed.string, allowed.table = {sub = string.sub}, {concat = table.concat}
  getmetatable("").__index = allowed.string
  setfenv(assert(loadstring(script)), allowed)()
  return allowed[name]
end"""
TEMPLATE_GENERATION = 7


def call(script, function, *arguments):
    lua = lua51.LuaRuntime()
    tables = [one if one is None else lua.table_from(one, recursive=True) for one in arguments]
    return plain(lua.eval(SANDBOX)(SCRIPTS[script]["luaScript"], function)(*tables))


def plain(value):
    if lua51.lua_type(value) != "table":
        return value
    return [plain(one) for one in value.values()] if len(value) else {key: plain(one) for key, one in value.items()}


def release(ready="True", *, observed=3, condition_generation=3, template=TEMPLATE_GENERATION, message="done"):
    """A member's HelmRelease at generation 3."""
    condition = {"type": "Ready", "status": ready, "message": message, "observedGeneration": condition_generation}
    return {
        "metadata": {"generation": 3, "annotations": {"resourcetemplate.karmada.io/generation": str(template)}},
        "status": {"observedGeneration": observed, "conditions": [{"type": "Released", "status": "True"}, condition]},
    }


def item(name, member):
    """A member's entry in the aggregated status of a ResourceBinding."""
    health = "Healthy" if call("healthInterpretation", "InterpretHealth", member) else "Unhealthy"
    return {"clusterName": name, "applied": True, "health": health, "status": call("statusReflection", "ReflectStatus", member)}


def aggregate(items, previous=None):
    """The Ready condition in the control plane."""
    template = {"metadata": {"generation": TEMPLATE_GENERATION}, "status": {"conditions": [previous]} if previous else {}}
    (condition,) = call("statusAggregation", "AggregateStatus", template, items)["status"]["conditions"]
    return condition


class Interpreter(unittest.TestCase):
    def test_health_needs_ready_at_the_current_generation(self):
        members = [release(), release("False"), release("Unknown"), release(observed=2), {"metadata": {"generation": 1}}]
        self.assertEqual([call("healthInterpretation", "InterpretHealth", one) for one in members], [True, False, False, False, False])

    def test_ready_only_if_every_member_is(self):
        cases = {
            "ready": (release(), "True"),
            "failed": (release("False"), "False"),
            "failed and retrying": (release("False", observed=2), "False"),
            "upgrading": (release("Unknown", observed=2), "Unknown"),
            "reconciliation not finished": (release(observed=2), "Unknown"),
            "ready before the change": (release(observed=2, condition_generation=2), "Unknown"),
            "failed before the change": (release("False", observed=2, condition_generation=2), "Unknown"),
            "change not propagated": (release(template=TEMPLATE_GENERATION - 1), "Unknown"),
            "no status": ({"metadata": {"generation": 1}}, "Unknown"),
        }
        for name, (member, expected) in cases.items():
            items = [item("east", release()), item("west", member)]
            with self.subTest(name):
                self.assertEqual([aggregate(items)["status"], aggregate(items[::-1])["status"]], [expected, expected])

    def test_a_failure_takes_precedence_and_names_the_member(self):
        items = [item("east", release("False", message="hook failed")), {"clusterName": "west", "appliedMessage": "no CRD"}]
        self.assertEqual(aggregate(items)["message"], "east: hook failed; west: no CRD")
        self.assertEqual([aggregate(items)["status"], aggregate(items[::-1])["status"]], ["False", "False"])

    def test_unknown_without_reports(self):
        for items in (None, [], [{"clusterName": "east"}], [{"clusterName": "east", "applied": True}]):
            with self.subTest(items):
                self.assertEqual(aggregate(items)["status"], "Unknown")

    def test_the_message_fits_the_schema(self):
        items = [item(f"site-{number}", release(message="x" * 32768)) for number in range(50)]
        self.assertLessEqual(len(aggregate(items)["message"]), 32768)

    def test_the_transition_time_changes_only_with_the_status(self):
        previous = {**aggregate([item("east", release())]), "lastTransitionTime": "2001-01-01T00:00:00Z"}
        self.assertEqual(aggregate([item("east", release())], previous), previous)
        changed = aggregate([item("east", release("False"))], previous)["lastTransitionTime"]
        self.assertRegex(changed, r"^(?!2001)\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$")
