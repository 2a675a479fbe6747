"""The names and addresses of a release, all taken from the repository."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from scenarios.bed import ROOT, VERSION, command_result
from scenarios.trial import Failed

CHARTS = sorted(path.parent.name for path in ROOT.glob("charts/*/Chart.yaml"))
REMOTE = re.compile(r"(?:\w+://)?(?:[^@/]+@)?(?P<host>[\w.-]+)(?::\d+)?[:/](?P<name>[\w.-]+/[\w.-]+?)(?:\.git)?/?")


@dataclass(frozen=True)
class Repository:
    """A GitHub repository and the version that it releases."""

    server: str
    name: str
    registry: str
    version: str = VERSION

    @staticmethod
    def find(environment: Mapping[str, str], registry: str | None = None) -> "Repository":
        """The repository of the workflow, or else that of the Git remote."""
        server, name = environment.get("GITHUB_SERVER_URL", "https://github.com"), environment.get("GITHUB_REPOSITORY")
        if not name:
            remote = REMOTE.fullmatch(command_result(["git", "remote", "get-url", "origin"], cwd=ROOT).stdout.strip())
            if not remote:
                raise Failed("the repository is unknown; set GITHUB_REPOSITORY to OWNER/NAME, or add the Git remote `origin`")
            server, name = f"https://{remote['host']}", remote["name"]
        return Repository(server, name, registry or f"ghcr.io/{name.lower()}")

    @property
    def url(self) -> str:
        """The web page of the repository."""
        return f"{self.server}/{self.name}"

    @property
    def tag(self) -> str:
        """The Git tag of the release."""
        return f"v{self.version}"

    @property
    def tree(self) -> str:
        """The address of the released files."""
        return f"{self.url}/blob/{self.tag}"

    def download(self, file: str) -> str:
        """The address of a file of the release."""
        return f"{self.url}/releases/download/{self.tag}/{file}"


def require_release(repository: Repository, environment: Mapping[str, str], changelog: str | None = None) -> None:
    """Refuses a tag that would fail after the builds, or publish under the wrong version."""
    if (tag := environment.get("GITHUB_REF_NAME")) != repository.tag:
        raise Failed(f"the tag is {tag}, but Cargo.toml has version {repository.version}; push the tag {repository.tag} instead")
    changelog = (ROOT / "CHANGELOG.md").read_text() if changelog is None else changelog
    heading = re.search(rf"^## {re.escape(repository.version)}( .*)?$", changelog, re.M)
    if not heading or "unreleased" in heading[0]:
        raise Failed(f"CHANGELOG.md needs the heading `## {repository.version}`, without `(unreleased)`")
    for half in ("PRIVATE", "PUBLIC"):
        signing_key(repository, environment, half)


def require_on_main(checkout: Path = ROOT) -> None:
    """Refuses a commit that has not been merged. A history that Git cannot read counts as not merged."""
    if command_result(["git", "merge-base", "--is-ancestor", "HEAD", "refs/remotes/origin/main"], cwd=checkout).returncode != 0:
        raise Failed("the tagged commit is not on origin/main; merge it first, then tag the commit on main")


def signing_key(repository: Repository, environment: Mapping[str, str], half: str) -> str:
    """The PRIVATE or PUBLIC key. Nothing is published without signatures."""
    if key := environment.get(f"COSIGN_{half}_KEY", "").strip():
        return key + "\n"
    command = f"gh secret set COSIGN_{half}_KEY --env release --repo {repository.name}"
    raise Failed(f"COSIGN_{half}_KEY is not set; create a key with `cosign generate-key-pair`, and store it with `{command}`")


def release_notes(repository: Repository) -> str:
    """The text of the release page."""
    return f"""\
Read the [changelog and upgrade notes]({repository.tree}/CHANGELOG.md).

Install Redis:

```sh
helm install cache oci://{repository.registry}/redis --version {repository.version} --timeout 15m
```

Install the kubectl plugin:

```sh
kubectl krew install --manifest-url {repository.download("midships.yaml")}
```

Verify a chart or an image with `cosign.pub` from this release:

```sh
cosign verify --key cosign.pub --insecure-ignore-tlog {repository.registry}/hook:{repository.version}
```

Each `midships-*.tar.gz` has the programs, the Linux images, the charts and the manual.
"""
