"""Code reads a release's values through the typed view, and shared templates do not test a chart's name."""

import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TEST_FILE = re.compile(r"/(tests|examples|benches|simulation|harness)/|(tests|simulation|harness|fixtures)\.rs$")
TEST_MODULE = re.compile(r"^#\[cfg\(test\)\]\n(?:pub\S* )?mod \w+ \{", re.MULTILINE)
VALUES = r"\bvalues(?:\(\))?"
STRING_PATH = re.compile(
    rf'{VALUES}\s*(?:\["|\.(?:get|pointer)\(\s*(?:"|&format!))'  # values["a"], values.pointer("/a")
    rf'|{VALUES},\s*(?:&format!\()?"/'  # text(values, "/a")
    rf'|\bat\([^,()]*{VALUES},\s*"'  # at(values, "a.b")
    r"|(?<!fn )\btext_value\("
    r"|\bsection::<(?:serde_json::)?Value>"
)
NAME_TEST = re.compile(r"<[%<][^\n]*?(?:(?<![$.\w])chart\s*(?:==|!=|(?:not )?in\s|is\s)|\[chart\])")
# The files that need string paths, with their number. Most of them change values, which the view cannot do.
ALLOWED = {
    # These two derive values as the templates do.
    "src/model/src/fields/certificates.rs": 2,
    "src/model/src/fields/volume_size.rs": 1,
}


def string_paths(source: str) -> int:
    """The number of string paths into values in the production code of a Rust file."""
    return len(STRING_PATH.findall(re.sub(r"^\s*//.*", "", TEST_MODULE.split(source)[0], flags=re.MULTILINE)))


class Sources(unittest.TestCase):
    def test_values_are_read_through_the_view(self):
        files = (path for folder in ("hooks", "src/model") for path in (ROOT / folder).glob("**/src/**/*.rs"))
        names = (path.relative_to(ROOT).as_posix() for path in files)
        counts = {name: string_paths((ROOT / name).read_text()) for name in names if not TEST_FILE.search(name)}
        found = {name: count for name, count in counts.items() if count}
        self.assertEqual(found, ALLOWED, "add the field to src/model/src/view.rs, and read it from there")

    def test_templates_ask_for_facts(self):
        files = [path for path in (ROOT / "src/generate/src/templates").rglob("*") if path.is_file()]
        self.assertTrue(files)
        found = [path.relative_to(ROOT).as_posix() for path in files if NAME_TEST.search(path.read_text())]
        self.assertEqual(found, [], "test for a field, or add a fact to src/generate/src/registry/facts.rs")


class Detection(unittest.TestCase):
    def test_string_paths(self):
        for source, count in [
            ('desired.values["tls"]["secretName"]', 1),
            ('file.values()\n    .pointer("/tls")', 1),
            ('text(&desired.values, "/tls/secretName")', 1),
            ('at(values, "tls.secretName")', 1),
            ('values.brokers().configuration()["fileReservedTime"]', 0),
            ('// values["a"]\n#[cfg(test)]\nmod tests {\n    values["a"]', 0),
        ]:
            with self.subTest(source=source):
                self.assertEqual(string_paths(source), count)

    def test_name_tests(self):
        for text in ['<% if chart == "redis" %>', '<< "a" if chart not in ["b"] >>', '<% set a = {"redis": 1}[chart] %>']:
            self.assertRegex(text, NAME_TEST)
        self.assertNotRegex('{{ include "<< chart >>.fullName" . }}', NAME_TEST)
