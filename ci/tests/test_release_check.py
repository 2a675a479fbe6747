"""Each release gate fails on a deliberate break, and accepts a compatible change."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

from release_check import commands
from release_check.api import breaks
from release_check.releases import ROOT, Release, version_problems
from release_check.rustdoc import public_api
from release_check.workloads import Change, differences, is_addition, services

SOURCE = """
pub const ALL: [u8; 2] = [0; 2];
#[derive(Clone)] pub struct Values { pub count: u32 }
#[non_exhaustive] pub struct Open { pub first: u8 }
pub enum Step { Stop { pod: String } }
pub trait Work { fn run(&self); }
impl Values { pub fn scale(&self, factor: u16) {} }
pub struct Moved;
pub fn take(_: Moved) {}
"""


def api(source):
    with tempfile.TemporaryDirectory() as directory:
        command = [ROOT / "ci/release_check/rustdoc-json", "-", "--edition=2024", "--crate-name=midships_x", "-o", directory]
        subprocess.run(command, input=source, text=True, check=True)
        return public_api([json.loads(Path(directory, "midships_x.json").read_text())])


class RustApi(unittest.TestCase):
    def found(self, old, new, additions=()):
        self.assertIn(old, SOURCE)
        return "\n".join(breaks(api(SOURCE), api(SOURCE.replace(old, new)), additions))

    def test_breaks(self):
        for old, new, message in [
            ("; 2]", "; 3]", "ALL changed"),
            ("count: u32", "count: u64", "Values::count changed"),
            ("count: u32", "count: u32, pub more: u8", "Values::more is new"),
            ("count: u32", "count: u32, hidden: u8", "Values lost `closed`"),
            ("Stop {", "Start, Stop {", "Step::Start is new"),
            ("pod: String", "pod: String, uid: u8", "Step::Stop::uid is new"),
            ("fn run(&self);", "fn run(&self); fn end(&self);", "Work::end is new"),
            ("factor: u16", "factor: i16", "Values.scale changed"),
            ("#[derive(Clone)]", "", "lost `impl Clone`"),
            ("pub fn take", "fn take", "take() is gone"),
        ]:
            with self.subTest(new):
                self.assertIn(message, self.found(old, new))

    def test_compatible_changes(self):
        for old, new in [
            ("pub struct Moved;", "mod inner { pub struct Moved; } pub use inner::Moved;"),
            ("first: u8", "first: u8, pub second: u8"),
            ("fn run(&self);", "fn run(&self); fn end(&self) {}"),
            ("factor", "times"),
        ]:
            with self.subTest(new):
                self.assertEqual(self.found(old, new), "")

    def test_listed_additions(self):
        self.assertEqual(self.found("Stop {", "Start { at: u8 }, Stop {", ["Step::Start"]), "")
        self.assertIn("lists Step::Start", self.found("factor", "times", ["Step::Start"]))


class Workloads(unittest.TestCase):
    def test_a_difference_has_the_name_of_its_container(self):
        old, new = ({"containers": [{"name": "server", "image": image}]} for image in "ab")
        self.assertEqual(list(differences(old, new)), [("/containers/server/image", "a", "b")])

    def test_order_matters(self):
        items = [{"name": "a"}, {"name": "b"}]
        self.assertEqual([path for path, *_ in differences(items, items[::-1])], ["/(order)"])

    def test_a_listed_change_needs_a_difference_and_an_upgrade_note(self):
        change = Change(["redis-*"], ["*/image"], "reason", "pods restart")
        self.assertFalse(change.covers("rabbitmq-defaults", "/server/image"))
        self.assertEqual(len(list(change.problems(""))), 2)
        self.assertTrue(change.covers("redis-defaults", "/server/image"))
        self.assertEqual(list(change.problems("Standby pods\n  restart once.")), [])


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
