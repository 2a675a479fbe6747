"""Stage accounting and the choice of files to lint."""

import contextlib
import io
import subprocess
import tempfile
import unittest
from pathlib import Path

from runner.sources import checked_files
from runner.stages import Stages


class Accounting(unittest.TestCase):
    def setUp(self):
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def test_a_skip_is_listed_and_fails_only_in_ci(self):
        for strict, code, summary in [(False, 0, "1 passed, 0 failed, 1 skipped"), (True, 1, "1 passed, 1 failed")]:
            stages = Stages(strict)
            stages.run("scenarios", "true", skip=stages.prepare("boot", "sh", "-c", "echo no cgroups; exit 1"))
            stages.run("lint", "true")
            self.assertEqual(stages.report(), code)
            self.assertTrue(self.output.getvalue().endswith(f"scenarios: could not boot: no cgroups\n{summary}\n"))

    def test_a_stage_that_is_left_out_is_listed_and_does_not_fail_in_ci(self):
        stages = Stages(strict=True)
        stages.run("tool", "false", skip="not installed", leave_out="unchanged")
        stages.run("lint", "true")
        self.assertEqual(stages.report(), 0)
        self.assertTrue(self.output.getvalue().endswith("left out: tool: unchanged\n1 passed, 0 failed\n"))

    def test_warming_a_cache_is_awaited_and_not_counted(self):
        cache = Path(self.enterContext(tempfile.TemporaryDirectory()), "cache")
        stages = Stages(strict=True)
        stages.warm("sh", "-c", f"sleep 0.1; touch {cache}; exit 1")
        self.assertEqual((stages.report(), stages.passed, cache.exists()), (0, 0, True))

    def test_a_crash_after_passing_tests_is_a_failure(self):
        stages = Stages(strict=False)
        stages.run("tests", "sh", "-c", "echo 'test result: ok. 4 passed; 0 failed'; exit 1")
        self.assertEqual((stages.passed, stages.failed, stages.report()), (4, 1, 1))

    def test_a_background_stage_overlaps_the_next_and_is_counted(self):
        cue = Path(self.enterContext(tempfile.TemporaryDirectory()), "cue")
        stages = Stages(strict=False)
        script = f"until [ -e {cue} ]; do sleep 0.05; done; echo '2 passed, 1 failed'; exit 1"
        stages.start("slow", "timeout", "60", "sh", "-c", script)
        stages.run("next", "touch", cue)
        self.assertEqual((stages.report(), stages.passed, stages.failed, stages.failures), (1, 3, 1, ["slow"]))


class Sources(unittest.TestCase):
    def test_new_files_are_found_by_suffix_or_shebang(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["git", "init", "--quiet", root], check=True)
        files = {"old.sh": "", "new.sh": "", "made.sh": "", "run": "#!/bin/bash\n", "tool": "#!/usr/bin/env python3\n"}
        for name, text in {**files, ".gitattributes": "made.sh linguist-generated\n"}.items():
            (root / name).write_text(text)
        self.assertEqual(checked_files(root, "shell", {"old.sh"}), ["new.sh", "run"])
        self.assertEqual(checked_files(root, "python", set()), ["tool"])
