"""The files of a release beside its archives. The YAML files are written as JSON, which is a subset of YAML."""

import gzip
import hashlib
import json
import tarfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from scenarios.trial import Failed

from . import sbom
from .repository import CHARTS, Repository, signing_key

# The operating system and architecture of each target, as krew names them.
PLATFORMS = {
    "x86_64-unknown-linux-gnu": ("linux", "amd64"),
    "aarch64-unknown-linux-gnu": ("linux", "arm64"),
    "x86_64-apple-darwin": ("darwin", "amd64"),
    "aarch64-apple-darwin": ("darwin", "arm64"),
}
PLUGIN_FILES = {"bin/midships-hook": "kubectl-midships", "LICENSE": "LICENSE"}


def archives(repository: Repository, dist: Path) -> dict[str, Path]:
    """The archive of each target that was built."""
    found = {target: path for target in PLATFORMS if (path := dist / f"midships-{repository.version}-{target}.tar.gz").exists()}
    if not found:
        raise Failed(f"{dist} has no archive of version {repository.version}; run ci/release")
    return found


def sha256(path: Path) -> str:
    """The checksum of a file."""
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def plugin_archive(archive: Path) -> Path:
    """Writes an archive with only the plugin, because krew refuses one that has a symbolic link."""
    path = archive.with_name(f"kubectl-{archive.name}")
    with tarfile.open(archive) as source, gzip.GzipFile(path, "wb", 6, mtime=0) as packed, tarfile.open(fileobj=packed, mode="w") as target:
        for member in source:
            if name := PLUGIN_FILES.get(member.name.partition("/")[2]):
                content = source.extractfile(member)
                member.name = name
                target.addfile(member, content)
    return path


def krew_manifest(repository: Repository, plugins: Mapping[str, Path]) -> dict[str, Any]:
    """The manifest for the plugin archive of each target."""
    platforms = [
        {
            "selector": {"matchLabels": dict(zip(("os", "arch"), PLATFORMS[target], strict=True))},
            "uri": repository.download(path.name),
            "sha256": sha256(path),
            "bin": "kubectl-midships",
        }
        for target, path in plugins.items()
    ]
    spec = {
        "version": repository.tag,
        "homepage": repository.url,
        "shortDescription": "Diagnose and operate midships releases",
        "description": "Diagnoses, operates, backs up and restores the Redis, Valkey, RocketMQ and RabbitMQ releases of midships charts.",
        "platforms": platforms,
    }
    return {"apiVersion": "krew.googlecontainertools.github.com/v1alpha2", "kind": "Plugin", "metadata": {"name": "midships"}, "spec": spec}


def artifact_hub(repository: Repository, environment: Mapping[str, str]) -> dict[str, dict[str, Any]]:
    """The repository metadata of each chart. Artifact Hub treats each chart in an OCI registry as a repository with its own ID."""
    pairs = [pair.partition("=") for pair in environment.get("ARTIFACTHUB_REPOSITORY_IDS", "").split()]
    if wrong := ["".join(pair) for pair in pairs if pair[0] not in CHARTS or not pair[2]]:
        raise Failed(f"ARTIFACTHUB_REPOSITORY_IDS: `{wrong[0]}` is not CHART=ID; the charts are {', '.join(CHARTS)}")
    ids = {chart: {"repositoryID": value} for chart, _, value in pairs}
    email = environment.get("ARTIFACTHUB_OWNER_EMAIL")
    owner = {"name": repository.name.partition("/")[0]} | ({"email": email} if email else {})
    return {chart: {**ids.get(chart, {}), "owners": [owner]} for chart in CHARTS}


def write(repository: Repository, dist: Path, environment: Mapping[str, str]) -> None:
    """Adds the files, and lists everything that the release uploads in SHA256SUMS."""
    public_key = signing_key(repository, environment, "PUBLIC")
    built = archives(repository, dist)
    documents = {f"artifacthub/{chart}/artifacthub-repo.yml": entry for chart, entry in artifact_hub(repository, environment).items()}
    documents["midships.yaml"] = krew_manifest(repository, {target: plugin_archive(path) for target, path in built.items()})
    documents[f"midships-{repository.version}.cdx.json"] = sbom.document(repository, built)
    for name, content in documents.items():
        (dist / name).parent.mkdir(parents=True, exist_ok=True)
        (dist / name).write_text(json.dumps(content, indent=2) + "\n")
    (dist / "cosign.pub").write_text(public_key)
    files = sorted(path for path in dist.iterdir() if path.is_file() and path.name != "SHA256SUMS")
    (dist / "SHA256SUMS").write_text("".join(f"{sha256(path)}  {path.name}\n" for path in files))
    print(*(path.name for path in files), "SHA256SUMS", sep="\n")
