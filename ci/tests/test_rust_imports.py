"""No crate has an import cycle between its files."""

import os
import tempfile
import tomllib
import unittest
from pathlib import Path

from runner.rust_imports import dependencies, find_cycle

ROOT = Path(__file__).resolve().parents[2]


def crates() -> list[Path]:
    """The directory of every crate in the checkout, including those outside the workspace."""
    found = []
    for directory, children, files in os.walk(ROOT):
        children[:] = [name for name in children if name not in ("target", "node_modules") and not name.startswith(".")]
        if "Cargo.toml" in files and "package" in tomllib.loads(Path(directory, "Cargo.toml").read_text()):
            found.append(Path(directory))
    return sorted(found)


class Crates(unittest.TestCase):
    def test_no_import_cycles(self):
        found = crates()
        self.assertLessEqual({ROOT / "src/model", ROOT / "hooks/clients/tls", ROOT / "ci/load-redis"}, set(found))
        for crate in found:
            with self.subTest(crate=str(crate.relative_to(ROOT))):
                sources = crate / "src"
                self.assertTrue(any((sources / name).is_file() for name in ("lib.rs", "main.rs")))
                cycle = find_cycle(sources)
                self.assertFalse(cycle, f"import cycle: {' -> '.join(cycle)}; move the shared items to a file that imports none of these")


class Detection(unittest.TestCase):
    def crate(self, files):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, source in {"lib.rs": "", **files}.items():
            (root / name).parent.mkdir(exist_ok=True)
            (root / name).write_text(source)
        return root

    def test_every_form_of_import_counts(self):
        for source in [
            "use crate::b::B;",
            "use super::b::*;",
            "use crate::{a::{X, Y}, b::{self as other}};",
            "pub use crate::b::B;",
            "use crate::Exported;",
            "fn f<'a>(_: &'a str) { let _ = '\"'; crate::b::g(\"\") }",
            "const R: Range<u8> = 0..crate::b::END;",
            "mod tests { use super::super::b::B; }",
        ]:
            with self.subTest(source):
                crate = self.crate({"lib.rs": "pub use b::B as Exported;", "a.rs": source, "b.rs": "use crate::a::A;"})
                self.assertEqual(set(find_cycle(crate)), {"a.rs", "b.rs"})

    def test_comments_literals_and_inline_modules_import_nothing(self):
        source = '/// [`crate::b::B`]\nconst S: [&str; 2] = ["crate::b::B {", r#"" crate::b::B"#];\nmod tests { use super::*; }'
        self.assertEqual(dependencies(self.crate({"a.rs": source, "b.rs": ""}))["a.rs"], set())

    def test_a_binary_does_not_hide_the_exports_of_its_library(self):
        crate = self.crate({"lib.rs": "pub use b::B;", "main.rs": "", "a.rs": "use crate::B;", "b.rs": "use crate::a::A;"})
        self.assertEqual(set(find_cycle(crate)), {"a.rs", "b.rs"})

    def test_a_parent_may_export_a_child_that_imports_it_but_not_use_it(self):
        for parent in ["a.rs", "a/mod.rs"]:
            for code, is_cyclic in [("", False), ("fn f(_: C) {}", True), ("fn f() { C::new() }", True), ("fn f() { child::g() }", True)]:
                with self.subTest(parent=parent, code=code):
                    crate = self.crate({parent: f"mod child; pub use child::C; {code}", "a/child.rs": "use super::A;"})
                    self.assertEqual(bool(find_cycle(crate)), is_cyclic)
