"""The released commits in ci/released.toml, and the rule that a version names one set of charts."""

import subprocess
import tomllib
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DECLARED = tomllib.loads((ROOT / "ci/released.toml").read_text())


@dataclass(frozen=True)
class Release:
    """A released commit."""

    commit: str
    version: str
    fixtures: Path


RELEASES = [Release(entry["commit"], entry["version"], ROOT / entry["fixtures"]) for entry in DECLARED["release"]]


def version_problems(root: Path, releases: list[Release]) -> list[str]:
    """One message for each release that has the working tree's version but other charts."""
    version = tomllib.loads((root / "Cargo.toml").read_text())["workspace"]["package"]["version"]

    def differs(commit: str) -> bool:
        commands = (["diff", "--name-only", commit], ["ls-files", "--others"])
        return any(subprocess.check_output(["git", *command, "--", "charts"], cwd=root) for command in commands)

    return [
        f"the charts differ from those of {release.commit}, released as {version}; raise the version in Cargo.toml and generate"
        for release in releases
        if release.version == version and differs(release.commit)
    ]
