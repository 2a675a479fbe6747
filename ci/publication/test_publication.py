"""Tests of the release's names, checks and metadata."""

import tempfile
import unittest
from pathlib import Path

import yaml

from scenarios.bed import ROOT, output
from scenarios.trial import Failed

from .assets import PLATFORMS, artifact_hub, krew_manifest
from .repository import REMOTE, Repository, require_on_main, require_release

REPOSITORY = Repository.find({"GITHUB_REPOSITORY": "Example/Ships", "GITHUB_SERVER_URL": "https://git.example.org"})


class Publication(unittest.TestCase):
    def test_addresses_come_from_the_repository(self) -> None:
        self.assertEqual((REPOSITORY.url, REPOSITORY.registry), ("https://git.example.org/Example/Ships", "ghcr.io/example/ships"))
        for remote in ("git@git.example.org:a/b.git", "https://user:token@git.example.org/a/b", "ssh://git@git.example.org:22/a/b.git"):
            found = REMOTE.fullmatch(remote)
            self.assertEqual(found and found.groups(), ("git.example.org", "a/b"))
        self.assertIsNone(REMOTE.fullmatch("/srv/a/b"))

    def test_a_tag_needs_its_version_its_changelog_and_a_key(self) -> None:
        good = {"GITHUB_REF_NAME": REPOSITORY.tag, "COSIGN_PRIVATE_KEY": "a", "COSIGN_PUBLIC_KEY": "b"}
        heading = f"## {REPOSITORY.version}"
        require_release(REPOSITORY, good, heading)
        for change, changelog, expected in (
            ({"GITHUB_REF_NAME": "v0.0.1"}, heading, "push the tag"),
            ({}, f"{heading} (unreleased)", "CHANGELOG.md"),
            ({}, f"{heading}1", "CHANGELOG.md"),
            ({"COSIGN_PRIVATE_KEY": ""}, heading, "--env release --repo Example/Ships"),
        ):
            with self.assertRaisesRegex(Failed, expected):
                require_release(REPOSITORY, good | change, changelog)

    def test_only_a_commit_on_main_is_released(self) -> None:
        with tempfile.TemporaryDirectory() as directory:
            git, checkout = ["git", "-C", directory, "-c", "user.name=test", "-c", "user.email=test@example.org"], Path(directory)
            commit = [*git, "commit", "--allow-empty", "--message=change"]
            output([*git, "init"])
            output(commit)
            self.assertRaisesRegex(Failed, "not on origin/main", require_on_main, checkout)
            output([*git, "update-ref", "refs/remotes/origin/main", "HEAD"])
            require_on_main(checkout)
            output(commit)
            self.assertRaisesRegex(Failed, "not on origin/main", require_on_main, checkout)

    def test_actions_are_pinned_and_secrets_need_the_environment(self) -> None:
        for workflow in ROOT.glob(".github/workflows/*.yml"):
            for name, job in yaml.safe_load(workflow.read_text())["jobs"].items():
                for step in job.get("steps", []):
                    self.assertRegex(step.get("uses", f"@{'0' * 40}"), "@[0-9a-f]{40}$", f"{workflow.name}: {name}")
                if "secrets." in str(job):
                    self.assertEqual(job.get("environment"), "release", f"{workflow.name}: {name}")

    def test_each_platform_downloads_its_own_archive(self) -> None:
        with tempfile.TemporaryDirectory() as directory:
            plugins = {target: Path(directory, target) for target in PLATFORMS}
            for target, path in plugins.items():
                path.write_text(target)
            platforms = krew_manifest(REPOSITORY, plugins)["spec"]["platforms"]
        [mac] = (entry for entry in platforms if entry["selector"]["matchLabels"] == {"os": "darwin", "arch": "arm64"})
        self.assertEqual(mac["uri"], f"{REPOSITORY.url}/releases/download/{REPOSITORY.tag}/aarch64-apple-darwin")
        self.assertEqual(len({entry["sha256"] for entry in platforms}), 4)

    def test_artifact_hub_gets_only_the_ids_and_the_address_that_are_set(self) -> None:
        metadata = artifact_hub(REPOSITORY, {"ARTIFACTHUB_REPOSITORY_IDS": "redis=1"})
        self.assertEqual(metadata["redis"], {"repositoryID": "1", "owners": [{"name": "Example"}]})
        self.assertNotIn("repositoryID", metadata["rabbitmq"])
        with self.assertRaisesRegex(Failed, "`reds=1` is not CHART=ID"):
            artifact_hub(REPOSITORY, {"ARTIFACTHUB_REPOSITORY_IDS": "reds=1"})
