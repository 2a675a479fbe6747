"""Decides which checks of the test tools can be left out, because their inputs are those of a release.

A released commit has passed every check. Comparing with it needs no record of earlier runs, however many commits follow it.
"""

import subprocess
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Baseline:
    """A commit that has passed every check. Without one, nothing is left out."""

    root: Path
    commit: str | None

    def unchanged(self, *inputs: str) -> str:
        """A reason to leave a stage out if the working tree has the commit's inputs, or an empty string.

        Uncommitted and untracked files count. So does any doubt: a missing commit, a path that it lacks, or an error from Git.
        """
        if not self.commit or not inputs:
            return ""
        queries = [
            *(["cat-file", "-e", f"{self.commit}:./{path}"] for path in inputs),
            ["diff", "--name-only", self.commit, "--", *inputs],
            ["ls-files", "--others", "--exclude-standard", "--", *inputs],
        ]
        return f"its inputs are unchanged since release {self.commit}" if all(map(self._finds_nothing, queries)) else ""

    def _finds_nothing(self, query: list[str]) -> bool:
        try:
            result = subprocess.run(["git", *query], cwd=self.root, capture_output=True, check=False)
        except OSError:
            return False
        return result.returncode == 0 and not result.stdout
