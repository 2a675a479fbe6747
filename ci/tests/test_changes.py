"""A stage is left out only if its inputs are certainly those of the release."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from runner.changes import Baseline


class Inputs(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.source = self.root / "tool/main.rs"
        self.source.parent.mkdir()
        self.source.write_text("released")
        (self.root / ".gitignore").write_text("*.pyc\n")
        self.git("init")
        self.commit()
        self.baseline = Baseline(self.root, self.git("rev-parse", "HEAD"))

    def git(self, *words):
        settings = ["-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgSign=false"]
        return subprocess.check_output(["git", *settings, *words], cwd=self.root, text=True, stderr=subprocess.DEVNULL).strip()

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message=change")

    def test_other_and_ignored_files_do_not_count(self):
        (self.root / "product.rs").touch()
        self.commit()
        (self.root / "tool/cache.pyc").touch()
        self.assertIn(self.baseline.commit, self.baseline.unchanged("tool"))

    def test_a_change_counts_before_and_long_after_its_commit(self):
        self.source.write_text("edited")
        for step in (lambda: None, lambda: self.git("add", "--all"), self.commit, self.commit):
            step()
            self.assertEqual(self.baseline.unchanged(".gitignore", "tool"), "")

    def test_an_untracked_file_counts(self):
        (self.root / "tool/new.rs").touch()
        self.assertEqual(self.baseline.unchanged("tool"), "")

    def test_a_file_that_moved_away_counts(self):
        self.git("mv", self.source, "main.rs")
        self.commit()
        self.assertEqual(self.baseline.unchanged("tool"), "")

    def test_a_misspelled_or_missing_input_runs_the_stage(self):
        self.assertEqual(self.baseline.unchanged("tool", "tools"), "")
        self.assertEqual(self.baseline.unchanged(), "")

    def test_without_the_commit_or_git_everything_runs(self):
        for commit in (None, "1234567"):
            self.assertEqual(Baseline(self.root, commit).unchanged("tool"), "")
        with mock.patch.dict(os.environ, PATH=str(self.root)):
            self.assertEqual(self.baseline.unchanged("tool"), "")
