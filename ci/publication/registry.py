"""Pushes a release to its OCI registry, with the released `midships` binary and the images of its archive."""

import os
import platform
import tempfile
from pathlib import Path

from scenarios.bed import output
from scenarios.programs import oras
from scenarios.trial import Failed

from .assets import archives
from .repository import CHARTS, Repository, signing_key

METADATA = [
    "--config=/dev/null:application/vnd.cncf.artifacthub.config.v1+yaml",
    # A fixed time, so that a second run pushes the same manifest.
    "--annotation=org.opencontainers.image.created=1970-01-01T00:00:00Z",
    "artifacthub-repo.yml:application/vnd.cncf.artifacthub.repository-metadata.layer.v1.yaml",
]


def push(repository: Repository, dist: Path, is_plain: bool) -> None:
    """Logs in with $GITHUB_TOKEN if that is set. A second run finds everything unchanged."""
    private_key = signing_key(repository, os.environ, "PRIVATE")
    archive = archives(repository, dist).get(f"{platform.machine()}-unknown-linux-gnu")
    if not archive or not (dist / "artifacthub").is_dir():
        raise Failed(f"{dist} is incomplete; run ci/release on this machine, and then `ci/release-publish assets`")
    client, token = oras(), os.environ.get("GITHUB_TOKEN", "")
    access = ["--plain-http"] if is_plain else []
    if token:
        access += ["--username", os.environ["GITHUB_ACTOR"], "--password-stdin"]
    with tempfile.TemporaryDirectory() as directory:
        output(["tar", "--extract", "--strip-components=1", "--file", archive], cwd=directory)
        key = Path(directory, "cosign.key")
        key.write_text(private_key)
        publish = [f"{directory}/bin/midships", "publish", f"oci://{repository.registry}", "--with-images", f"--sign-key={key}"]
        publish += [f"--source-url={repository.url}", f"--docs-url={repository.tree}/docs"]
        if os.environ.get("MIDSHIPS_PROFILE") == "debug":
            publish.append("--allow-large-images")
        print(output([*publish, *access], input=token), end="")
    for chart in CHARTS:
        reference = f"{repository.registry}/{chart}:artifacthub.io"
        output([client, "push", *access, reference, *METADATA], cwd=dist / "artifacthub" / chart, input=token)
        print(f"pushed {reference}")
