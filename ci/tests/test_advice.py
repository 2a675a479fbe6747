"""ci/advice.toml lists every command that a finding or a message prints, and names only scenarios that exist."""

import tomllib
import unittest
from pathlib import Path

from runner.advice import findings, in_rust, in_template, messages

ROOT = Path(__file__).resolve().parents[2]
LISTED = tomllib.loads((ROOT / "ci/advice.toml").read_text())


class List(unittest.TestCase):
    def test_every_finding_is_listed_with_a_command(self) -> None:
        advice_only = {"delivery-limit", "mixed-patch-versions", "no-backup", "no-failover", "version-unmaintained"}
        listed = {name for name, commands in LISTED["findings"].items() if commands or name in advice_only}
        self.assertEqual(set(findings(ROOT)), listed, "the first set is that of the sources; update ci/advice.toml")

    def test_every_command_of_a_message_is_listed(self) -> None:
        printed = {(file, command) for file, commands in messages(ROOT) for command in commands}
        listed = {(file, command) for file, commands in LISTED["messages"].items() for command in commands}
        self.assertEqual(printed, listed, "the first set is that of the sources; update ci/advice.toml")

    def test_every_named_scenario_exists(self) -> None:
        named = {test for table in LISTED.values() for commands in table.values() for test in commands.values()} - {""}
        scenarios = tomllib.loads((ROOT / "ci/scenarios/catalog.toml").read_text())
        self.assertEqual(named - scenarios.keys(), set())


class Detection(unittest.TestCase):
    def test_only_the_literals_of_production_code_count(self) -> None:
        source = """
// Like `helm install`, with a " in a comment.
fn remedy() -> String {
    let quote = '"';
    format!("run `kubectl \\
        delete pod {pod}` and `reconcile`, or {Rollback}; do not run helm uninstall here, though")
}

#[cfg(test)]
mod tests {
    const TEXT: &str = "run `helm upgrade`";
}
"""
        self.assertEqual(in_rust(source), {"kubectl delete", "reconcile", "midships rollback"})

    def test_scripts_and_refusals_of_templates_count(self) -> None:
        self.assertEqual(in_template("# helm install\necho 'run helm upgrade'", is_script=True), {"helm upgrade"})
        self.assertEqual(in_template('{{/* helm install */}}\n{{ fail "run `kubectl delete`" }}', is_script=False), {"kubectl delete"})
