"""Kinds of objects that the charts may make and Kubernetes does not know by itself: Prometheus Operator resources and HTTPRoutes."""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from .bed import CACHE, Bed, command_result, output
from .kubernetes_schemas import strict
from .programs import go_module

HOME = CACHE / "quality/definitions"


@dataclass(frozen=True)
class Definition:
    """The definition of a kind, as the Go module of a project has it."""

    module: str
    path: str
    name: str  # of the object that defines it

    @property
    def file(self) -> Path:
        """The file, taken once from the module, which is large and not kept."""
        home = HOME / self.module.rpartition("/")[2].replace("@", "-")
        kept = home / Path(self.path).name
        if not kept.exists():
            with go_module(self.module, home) as module:
                shutil.copyfile(module / self.path, kept)
        return kept


PROMETHEUS_DEFINITIONS = [
    Definition(
        "github.com/prometheus-operator/prometheus-operator@v0.92.0",
        f"example/prometheus-operator-crd/monitoring.coreos.com_{plural}.yaml",
        f"{plural}.monitoring.coreos.com",
    )
    for plural in ("servicemonitors", "prometheusrules", "alertmanagerconfigs")
]
DEFINITIONS = (
    *PROMETHEUS_DEFINITIONS,
    Definition(
        "sigs.k8s.io/gateway-api@v1.4.0",
        "config/crd/standard/gateway.networking.k8s.io_httproutes.yaml",
        "httproutes.gateway.networking.k8s.io",
    ),
)


@contextmanager
def known(bed: Bed) -> Iterator[None]:
    """The cluster knows these kinds; those that it did not know before it forgets afterwards."""
    missing = []
    for definition in DEFINITIONS:
        if command_result([*bed.kubectl, "get", "customresourcedefinition", definition.name]).returncode != 0:
            output([*bed.kubectl, "apply", "--server-side", "-f", definition.file])
            output([*bed.kubectl, "wait", "--for=condition=Established", "--timeout=60s", f"customresourcedefinition/{definition.name}"])
            missing.append(definition.name)
    try:
        yield
    finally:
        for name in missing:
            output([*bed.kubectl, "delete", "customresourcedefinition", name])


def schemas(bed: Bed) -> Path:
    """The directory of the JSON Schemas of these kinds, as kubeconform looks for them; unknown fields are refused."""
    for definition in DEFINITIONS:
        described = json.loads(output([*bed.kubectl, "create", "--dry-run=client", "-o", "json", "-f", definition.file]))["spec"]
        version = next(version for version in described["versions"] if version["storage"])
        schema = strict(version["schema"]["openAPIV3Schema"])
        # What every object has.
        schema["properties"]["metadata"] = {"type": "object"}
        group = described["group"].partition(".")[0]
        (HOME / f"{described['names']['kind'].lower()}-{group}-{version['name']}.json").write_text(json.dumps(schema))
    return HOME
