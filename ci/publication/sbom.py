"""A CycloneDX bill of materials: the crates in the binaries, and the npm packages of the console's page."""

import json
from collections.abc import Iterable, Iterator
from typing import Any
from urllib.parse import quote

from scenarios.bed import ROOT, output

from .repository import Repository

# The package type, name, version and license.
Package = tuple[str, str, str, str]


def crates(targets: Iterable[str]) -> Iterator[Package]:
    """The third-party crates that are linked for any of the targets."""
    tree = ["cargo", "tree", "--locked", "--edges=normal,no-proc-macro", "--prefix=none", "--format={p}|{l}|"]
    for line in output([*tree, *(f"--target={target}" for target in targets)], cwd=ROOT).splitlines():
        if line and not line.startswith("midships-"):
            package, terms, _ = line.split("|")
            name, version, *_ = package.split()
            # Older crates separate alternatives with a slash, which SPDX does not allow.
            yield "cargo", name, version.removeprefix("v"), " OR ".join(part.strip() for part in terms.split("/"))


def npm_packages() -> Iterator[Package]:
    """The packages that the page is built from, except the bundler's optional builds for each platform."""
    lock = json.loads((ROOT / "hooks/console/page/package-lock.json").read_text())
    for path, entry in lock["packages"].items():
        if path and not entry.get("dev") and not entry.get("optional"):
            yield "npm", path.rpartition("node_modules/")[2], entry["version"], entry.get("license", "")


def document(repository: Repository, targets: Iterable[str]) -> dict[str, Any]:
    """The bill. It has no timestamp or serial number, so the same sources give the same bytes."""
    components = [
        {"type": "library", "name": name, "version": version, "purl": f"pkg:{kind}/{quote(name)}@{quote(version)}"}
        | ({"licenses": [{"expression": terms}]} if terms else {})
        for kind, name, version, terms in sorted({*crates(targets), *npm_packages()})
    ]
    own = {"type": "application", "name": "midships", "version": repository.version, "licenses": [{"expression": "Apache-2.0"}]}
    metadata = {"component": own | {"externalReferences": [{"type": "vcs", "url": repository.url}]}}
    return {"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1, "metadata": metadata, "components": components}
