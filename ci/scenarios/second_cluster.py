"""The test bed's second cluster, and a kubeconfig with both."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

from .bed import TESTBED, Bed, output

# Where the first cluster and its clients reach the second API server.
SECOND_API = "https://10.201.64.254:6443"


class SecondBed(Bed):
    """The second cluster. Its registry mirrors that of the first."""

    @property
    def kubectl(self) -> list[str]:
        """The command line of kubectl."""
        return [str(TESTBED), "second", "kubectl"]

    def helm(self, major: int = 4) -> list[str]:
        """The command line of Helm 3 or 4."""
        return [str(TESTBED), "second", f"helm{major}"]

    def net(self, *command: object) -> list[str]:
        """The command line that runs a command in this cluster's network."""
        return [str(TESTBED), "second", "net", *map(str, command)]

    def testbed(self, *arguments: object) -> str:
        """Runs a command of the test bed for this cluster."""
        return output([TESTBED, "second", *arguments])


@contextmanager
def second_cluster(first: Bed) -> Iterator[SecondBed]:
    """Boots the second cluster, and ends it afterwards."""
    second = SecondBed()
    second.explanations, second._published = first.explanations, first.publish()
    second.testbed("up")
    try:
        with closing(second):
            yield second
    finally:
        second.testbed("down")


def access(bed: Bed) -> tuple[dict[str, Any], dict[str, Any]]:
    """The cluster and the user of a cluster's kubeconfig, with their certificates embedded."""
    own = json.loads(output([*bed.kubectl, "config", "view", "--flatten", "--output", "json"]))
    cluster = own["clusters"][0]["cluster"]
    return {**cluster, "server": SECOND_API if isinstance(bed, SecondBed) else cluster["server"]}, own["users"][0]["user"]


def write_kubeconfig(path: Path, namespace: str, contexts: dict[str, tuple[dict[str, Any], dict[str, Any]]]) -> None:
    """Writes a kubeconfig with a cluster and a user for each context, and no current context."""
    content = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": name, "cluster": cluster} for name, (cluster, _) in contexts.items()],
        "users": [{"name": name, "user": user} for name, (_, user) in contexts.items()],
        "contexts": [{"name": name, "context": {"cluster": name, "user": name, "namespace": namespace}} for name in contexts],
    }
    path.touch(mode=0o600)
    path.write_text(json.dumps(content))
