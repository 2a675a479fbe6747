"""Each release gate fails on a deliberate break, and accepts a compatible change."""

import subprocess
import tempfile
import unittest
from pathlib import Path

from release_check import commands
from release_check.releases import Release, version_problems
from release_check.workloads import changed_pods, differences, is_addition, services


class Workloads(unittest.TestCase):
    def test_a_difference_has_the_name_of_its_container(self):
        old, new = ({"containers": [{"name": "server", "image": image}]} for image in "ab")
        self.assertEqual(list(differences(old, new)), [("/containers/server/image", "a", "b")])

    def test_order_matters(self):
        items = [{"name": "a"}, {"name": "b"}]
        self.assertEqual([path for path, *_ in differences(items, items[::-1])], ["/(order)"])

    def test_only_pod_templates_may_change(self):
        self.assertEqual(changed_pods("/StatefulSet/a/template/spec/containers/server/image"), "StatefulSet/a")
        for path in (
            "/StatefulSet/a",
            "/StatefulSet/a/selector/matchLabels/x",
            "/StatefulSet/a/volumeClaimTemplates",
            "/Service/a/selector",
        ):
            self.assertIsNone(changed_pods(path))


class Version(unittest.TestCase):
    def test_changed_charts_need_another_version(self):
        with tempfile.TemporaryDirectory() as directory:
            root = Path(directory)
            (root / "Cargo.toml").write_text('workspace.package.version = "1.0.0"')
            (root / "charts").write_text("released")
            tree = subprocess.check_output("git init -q && git add . && git write-tree", shell=True, cwd=root, text=True).strip()
            self.assertEqual(version_problems(root, [Release(tree, "1.0.0", root)]), [])
            (root / "charts").write_text("changed")
            self.assertIn("raise the version", version_problems(root, [Release(tree, "1.0.0", root)])[0])
            self.assertEqual(version_problems(root, [Release(tree, "0.9.0", root)]), [])


class Commands(unittest.TestCase):
    def test_only_losses_and_new_requirements_break(self):
        released = {"midships check": ["accepts --chart", "prints .valid", "requires FILE"]}
        for facts, count in [
            (["accepts --chart", "accepts --more", "prints .valid"], 0),
            (["prints .valid", "requires FILE"], 1),
            (["accepts --chart", "prints .ok"], 1),
            ([*released["midships check"], "requires --chart"], 1),
        ]:
            self.assertEqual(len(list(commands.breaks(released, {"midships check": facts}))), count, facts)
        self.assertEqual(list(commands.breaks(released, {})), ["`midships check` is gone"])

    def test_only_what_the_manual_shows_is_recorded(self):
        shown = {"midships": [], "midships check": ["--chart takes a value", "requires --chart"], "$ midships check": ["exit code 0"]}
        facts = {**shown, "midships": ["--chart-root takes a value"], "midships place": ["--chart takes a value"]}
        self.assertEqual(commands.documented(facts, "In its place, run `midships check --chart redis`."), shown)


class Services(unittest.TestCase):
    def test_only_new_ports_are_compatible(self):
        def service(**change):
            spec = {"selector": {"app": "r"}, "ports": [{"name": "redis", "port": 6379}], **change}
            return services([{"kind": "Service", "metadata": {"name": "r"}, "spec": spec}])

        for change, is_break in [
            ({"ports": [{"name": "redis", "port": 6379}, {"name": "tls", "port": 6380}]}, False),
            ({"ports": [{"name": "redis", "port": 6380}]}, True),
            ({"ports": []}, True),
            ({"selector": {"app": "r", "role": "master"}}, True),
        ]:
            found = [path for path, old, _ in differences(service(), service(**change)) if not is_addition(path, old)]
            self.assertEqual(bool(found), is_break, change)
