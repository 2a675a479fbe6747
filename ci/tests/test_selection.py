"""Scenario selection by tag and time budget."""

import json
import os
import subprocess
import tempfile
import tomllib
import unittest
from pathlib import Path

from scenarios.bed import CI
from scenarios.selection import Entry, SelectionError, by_tags, read_catalog, within
from scenarios.trial import Failed

CATALOG = {"a": Entry(2, ["redis"], ["scale"]), "b": Entry(9, ["redis"], ["scale"]), "c": Entry(3, ["rocketmq"], ["scale", "tls"])}
NAMES = list(CATALOG)


class Tags(unittest.TestCase):
    def test_tags_narrow_the_selection(self):
        self.assertEqual(by_tags(CATALOG, NAMES, ["redis", "scale"], []), ["a", "b"])
        self.assertEqual(by_tags(CATALOG, NAMES, [], ["slow"]), ["a", "c"])

    def test_mistakes_are_named(self):
        for names, tags, message in [(["d"], [], "scenario d"), (NAMES, ["rdis"], "rdis.*redis"), (NAMES, ["redis", "tls"], "no scenario")]:
            with self.assertRaisesRegex(SelectionError, message):
                by_tags(CATALOG, names, tags, [])

    def test_an_untagged_scenario_is_refused(self):
        with self.assertRaisesRegex(Failed, "brand-new"):
            read_catalog(["brand-new"])

    def test_every_scenario_loads_and_has_tags(self):
        lines = subprocess.check_output([CI / "accept", "--list"], text=True).splitlines()
        for name, entry in read_catalog(line.partition(":")[0] for line in lines).items():
            self.assertTrue(entry.charts and entry.operations, name)


class ReleaseSweep(unittest.TestCase):
    def setUp(self):
        self.catalog = read_catalog(tomllib.loads((CI / "scenarios/catalog.toml").read_text()))
        self.sweep = [self.catalog[name] for name in by_tags(self.catalog, list(self.catalog), ["release"], [])]

    def test_it_covers_every_chart_and_operation(self):
        wanted = {tag for entry in self.catalog.values() for tag in entry.operations} - {"simulator", "load-generator"}
        wanted |= {chart.parent.name for chart in CI.parent.glob("charts/*/Chart.yaml")}
        self.assertEqual(wanted - {tag for entry in self.sweep for tag in entry.tags}, set())

    def test_it_fits_into_five_hours(self):
        self.assertLessEqual(sum(entry.minutes for entry in self.sweep), 300)


class Budget(unittest.TestCase):
    def setUp(self):
        self.results = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def ran(self, name, moment, seconds, passed=True):
        file = self.results / f"{name}.json"
        file.write_text(json.dumps({"passed": passed, "seconds": seconds}))
        os.utime(file, (moment, moment))

    def test_the_least_recently_run_come_first(self):
        self.ran("a", 200, 60)
        self.ran("b", 100, 60)
        self.assertEqual(within(CATALOG, NAMES, self.results, 4), ["c", "b"])

    def test_a_quick_failure_does_not_lower_the_estimate(self):
        self.ran("b", 100, 1, passed=False)
        self.assertEqual(within(CATALOG, NAMES, self.results, 6), ["a", "c"])

    def test_a_budget_that_fits_nothing_is_refused(self):
        with self.assertRaisesRegex(SelectionError, "raise --minutes"):
            within(CATALOG, NAMES, self.results, 1)
