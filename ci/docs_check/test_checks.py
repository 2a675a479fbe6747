"""Tests for ci/check-docs. Run with `python3 -m unittest discover -s ci/docs_check -t ci`."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from . import commands, examples, helm, references, translations
from .examples import Example
from .markdown import Page, Problem


class PageTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def page(self, text: str, name: str = "page.md") -> Page:
        path = self.root / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text, encoding="utf-8")
        return Page(path)


class Excerpts(PageTest):
    def test_a_block_must_be_whole_consecutive_lines_of_its_example(self) -> None:
        (self.root / "app.py").write_text("def main():\n    one()\n    two()\n    three()\n", encoding="utf-8")
        for name, lines, count in (("app", "one()\ntwo()", 0), ("app", "one()\nthree()", 1), ("app", "ne()", 1), ("gone", "one()", 1)):
            page = self.page(f"```python example={name}.py\n{lines}\n```\n")
            self.assertEqual(len(list(references.check_excerpts(self.root, page))), count, lines)


class Links(PageTest):
    def test_anchors_follow_github_rules(self) -> None:
        page = self.page("# 1. Run `add_brokers` (4.x)\n## TLS\n## TLS\n## [A link](x.md)\n```sh\n# comment\n```\n")
        self.assertEqual(page.anchors(), {"1-run-add_brokers-4x", "tls", "tls-1", "a-link"})

    def test_missing_files_and_headings_are_reported(self) -> None:
        self.page("# Scale\n", "other.md")
        page = self.page("# Top\n[a](other.md#scale) [b](#top)\n[c](other.md#top)\n![d](gone.png)\n[e]: gone.md\n[two\nlines](#no)\n")
        self.assertEqual([problem.line for problem in references.check_links(page)], [3, 4, 5, 7])

    def test_code_and_external_links_are_ignored(self) -> None:
        page = self.page("`[a](b)` [c](https://example.org/d)\n```text\n[e](f)\n```\n")
        self.assertEqual(list(references.check_links(page)), [])

    def test_sources_must_cite_existing_pages(self) -> None:
        self.page("# A\n", "docs/a.md")
        text = "see docs/a.md.\nhttps://example.org/docs/b.md\n(../../docs/b.md)\ndocs/a.md#b"
        self.assertEqual([problem.line for problem in references.check_citations(self.root, Path("a.rs"), text)], [3, 4])


class Messages(PageTest):
    def accepted(self, cell: str, source: str) -> bool:
        page = self.page(f"| Fix | Message |\n| --- | --- |\n| `a\\|b` | {cell} |\n\n| A | B |\n| - | - |\n| `x` | `unchecked` |\n")
        return not list(references.check_messages(page, references.message_text([source])))

    def test_placeholders_and_continued_literals_match(self) -> None:
        self.assertTrue(self.accepted('`pod … is not "ready"`', '"pod {name} is \\\n    not \\"ready\\""'))

    def test_fragments_must_belong_to_one_message(self) -> None:
        self.assertFalse(self.accepted("`pod … is down`", '"pod {name} is up"\n"node is down"'))

    def test_comments_and_tests_do_not_count(self) -> None:
        self.assertFalse(self.accepted("`is down`", '// is down\n#[cfg(test)]\nmod tests {\n    "is down"\n}\n'))

    def test_unquoted_messages_are_reported(self) -> None:
        self.assertFalse(self.accepted("is down", '"is down"'))


class Examples(PageTest):
    def test_an_indented_block_is_checked_against_each_chart(self) -> None:
        page = self.page("1. Step\n\n   ```yaml values=a,b\n   x: 1\n   ```\n")
        self.assertEqual(list(examples.find(page)), [Example(page.path, 3, chart, "x: 1\n") for chart in "ab"])

    def test_unmarked_values_cannot_slip_through(self) -> None:
        for info in ["yaml", "YAML", "yml", "", "yaml acl", "yaml value=redis"]:
            with self.subTest(info):
                self.assertEqual([type(item) for item in examples.find(self.page(f"```{info}\nx: 1\n```\n"))], [Problem])

    def test_values_are_found_in_gitops_manifests(self) -> None:
        page = self.page(
            "```yaml\nkind: Application\nspec: {source: {chart: a, helm: {valuesObject: {x: 1}}}}\n---\n"
            "kind: HelmRelease\nspec: {chartRef: {name: b}, values: {x: 1}}\n---\napiVersion: v1\nkind: Secret\n```\n"
        )
        self.assertEqual(list(examples.find(page)), [Example(page.path, 1, chart, '{"x": 1}') for chart in "ab"])

    def test_inline_chained_and_continued_commands_are_found(self) -> None:
        page = self.page("`helm install r ./a --set x=1`\n```sh\nhelm list && helm upgrade r $CHARTS/b \\\n --set=x=1 | tee --set y\n```\n")
        self.assertEqual(list(examples.find(page)), [Example(page.path, 1, "a", '{"x": 1}'), Example(page.path, 3, "b", '{"x": 1}')])

    def test_midships_install_is_checked_like_helm(self) -> None:
        page = self.page("```sh\nbin/midships install r a --upgrade --set x=1\nkubectl midships redis keys r --set name\n```\n")
        self.assertEqual(list(examples.find(page)), [Example(page.path, 2, "a", '{"x": 1}')])

    def test_midships_upgrade_takes_the_last_marked_chart(self) -> None:
        page = self.page("".join(f"```sh {marker}\nmidships upgrade r --set x=1\n```\n" for marker in ["", "chart=a", "", "chart=b"]))
        self.assertEqual([item.chart if isinstance(item, Example) else None for item in examples.find(page)], [None, "a", "a", "b"])

    def test_one_server_chart_must_accept_an_inline_upgrade(self) -> None:
        [example] = [item for item in examples.find(self.page("`midships upgrade r --set x=1`")) if isinstance(item, Example)]
        refused = [Problem(example.path, 1, "refused")]
        for results, count in ([refused, []], 0), ([refused] * len(examples.SERVER_CHARTS), 1):
            with mock.patch.object(examples, "check", side_effect=results):
                self.assertEqual(len(examples.validate(example, Path("midships"), self.root)), count)

    def test_findings_warnings_and_crashes_all_fail(self) -> None:
        item = {"path": "x", "found": "1", "rule": "a-rule"}
        for code, output, expected in [
            (0, json.dumps({"findings": [], "warnings": []}), []),
            (1, json.dumps({"findings": [item], "warnings": []}), ["a: x: 1 [a-rule]"]),
            (0, json.dumps({"findings": [], "warnings": [item]}), ["a: x: 1 [a-rule]"]),
            (2, "", ["a: midships check exited with code 2: reason"]),
        ]:
            with self.subTest(output), mock.patch("subprocess.run", return_value=subprocess.CompletedProcess([], code, output, "reason")):
                problems = examples.validate(Example(Path("page.md"), 1, "a", "x: 1"), Path("midships"), self.root)
                self.assertEqual([problem.text for problem in problems], expected)


class Commands(PageTest):
    def test_continued_lines_pipelines_and_comments_are_split(self) -> None:
        page = self.page("```sh\na 'b | c' \\\n  d | e   # f\n\n# g\nh\n```\n```text\ni\n```\n")
        self.assertEqual(list(commands.find(page)), [(2, ["a", "b | c", "d"]), (2, ["e"]), (6, ["h"])])

    def test_only_rejected_commands_are_reported(self) -> None:
        scripts = {
            "midships-hook": '[ "$*" = "doctor release" ] && echo "no kubeconfig" >&2 || echo "Usage: x" >&2; exit 64',
            "kubectl": '[ "$*" = "exec pod --help" ]',
        }
        for name, script in scripts.items():
            (self.root / name).write_text(f"#!/bin/sh\n{script}\n")
            (self.root / name).chmod(0o755)
        accepted = "kubectl midships doctor RELEASE\nkubectl exec POD -- ls -l | base64 -d"
        rejected = "kubectl midships doctor\nkubectl exec POD --no-such-flag\nhelm status <release>\nredis-cli ping"
        problems = commands.check(self.page(f"```sh\n{accepted}\n{rejected}\n```\n"), {name: self.root / name for name in scripts})
        self.assertEqual([problem.line for problem in problems], [4, 5, 6, 7])

    def test_upgrades_must_parse_on_any_page(self) -> None:
        midships = self.root / "midships"
        midships.write_text('#!/bin/sh\n[ "$*" = "upgrade r --help" ]\n')
        midships.chmod(0o755)
        page = self.page("```sh\nmidships upgrade r && a\nmidships upgrade r --no-hooks\nhelm upgrade r c\n```\n")
        self.assertEqual([problem.line for problem in commands.check_upgrades(page, midships)], [3])

    def test_other_pages_may_use_any_other_program(self) -> None:
        midships = self.root / "midships"
        midships.write_text('#!/bin/sh\n[ "$*" = "install r c --help" ]\n')
        midships.chmod(0o755)
        page = self.page("```sh\nbin/midships install r c\ntar -xf a\nmidships install r c --no-such-flag\n```\n")
        for on_call, lines in [(False, [4]), (True, [3, 4])]:
            self.assertEqual([problem.line for problem in commands.check(page, {"midships": midships}, on_call=on_call)], lines)


class Translations(PageTest):
    ENGLISH = "# Title\n\nRun `a` now.\n\n```sh\nb --c   # comment\n```\n"
    CHINESE = "# 标题\n\n> 机器翻译\n\n执行 `a`。\n\n```sh\nb --c  # 注释\n```\n"

    def recorded(self, text: str) -> tuple[Path, Path]:
        paths = self.page(text, "zh-CN/page.md").path, self.page(self.ENGLISH).path
        translations.record(*paths)
        return paths

    def problems(self, path: Path, english: Path) -> str:
        return "\n".join(problem.text for problem in translations.check(Page(path), english))

    def test_the_path_names_the_english_page(self) -> None:
        for path, english in [("docs/zh-CN/a.md", Path("docs/a.md")), ("README.zh-CN.md", Path("README.md")), ("docs/a.md", None)]:
            self.assertEqual(translations.original(Path(path)), english)

    def test_a_changed_english_page_fails_until_it_is_recorded(self) -> None:
        path, english = self.recorded(self.CHINESE)
        self.assertEqual(self.problems(path, english), "")
        self.page(self.ENGLISH.replace(" now", "\nnow"))
        self.assertEqual(self.problems(path, english), "")
        self.page(self.ENGLISH.replace("now", "later"))
        self.assertIn("has changed", self.problems(path, english))
        translations.record(path, english)
        self.assertEqual(self.problems(path, english), "")
        self.assertEqual(path.read_text(encoding="utf-8").partition("\n")[2], self.CHINESE)

    def test_recording_does_not_excuse_other_code_or_a_missing_notice(self) -> None:
        for text, expected in [
            (self.CHINESE.replace("--c", "--d"), "no code block"),
            (self.CHINESE.partition("```")[0], "no code block"),
            (self.CHINESE + "```sh\ne\n```\n", "no code block"),
            (self.CHINESE.replace("`a`", "a"), "is missing"),
            (self.CHINESE + "`e`\n", "is not in the English page"),
            (self.CHINESE.replace("> 机器翻译", ""), "machine-translated"),
        ]:
            with self.subTest(text):
                self.assertIn(expected, self.problems(*self.recorded(text)))

    def test_a_missing_stamp_or_english_page_fails(self) -> None:
        path = self.page(self.CHINESE, "zh-CN/page.md").path
        self.assertIn("does not exist", self.problems(path, self.root / "page.md"))
        self.assertIn("has changed", self.problems(path, self.page(self.ENGLISH).path))


class Versions(PageTest):
    def test_upgrades_without_a_version_are_reported(self) -> None:
        for text in [
            "```sh\nhelm upgrade r c\n```",
            "```sh\nhelm upgrade --install r $CHARTS/c --set version=8.8\n```",
            "```sh\nhelm upgrade r $CHARTS/c --version --wait\n```",
            "```sh\nhelm upgrade r $CHARTS/c   # --version 1\n```",
            "```sh\nhelm upgrade r $CHARTS/c && tool --version 1\n```",
            "```sh\nhelm upgrade r $CHARTS/c --version 1 && helm upgrade s $CHARTS/c\n```",
            "```text\nhelm upgrade r $CHARTS/c\n```",
            "\nRun `helm upgrade r $CHARTS/c`.",
        ]:
            with self.subTest(text):
                self.assertEqual([problem.line for problem in helm.check_versions(self.page(text))], [2])

    def test_versions_installs_and_mentions_pass(self) -> None:
        shell = 'helm upgrade r $CHARTS/c \\\n  --version "$V"\nhelm upgrade r c --version=1\nhelm install r $CHARTS/c'
        page = self.page(f"Run `helm upgrade` or `helm upgrade --no-hooks`.\n```sh\n{shell}\n```\n```text\na -> helm upgrade\n```\n")
        self.assertEqual(list(helm.check_versions(page)), [])


class HelmFlags(unittest.TestCase):
    def test_values_get_helms_types(self) -> None:
        flags = r"""--set a.b=1,a.c=true,d=5.4,e=010 --set 'f={x=1,2},g\.h=i\,j' --set-string k=1 --set-json 'l=[1,2]'"""
        expected = {"a": {"b": 1, "c": True}, "d": "5.4", "e": "010", "f": ["x=1", 2], "g.h": "i,j", "k": "1", "l": [1, 2]}
        self.assertEqual(helm.parse(f"helm upgrade --install r oci://host/path/redis {flags}"), ("redis", expected))

    def test_unsupported_syntax_is_an_error(self) -> None:
        for arguments in ["r c --set a", "r c --set a[0]=1", "r c --set-file a=b", "r c --set a=1,a.b=2", "--set a=1 r c"]:
            with self.subTest(arguments), self.assertRaises(ValueError):
                helm.parse(f"helm install {arguments}")
