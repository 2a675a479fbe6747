"""An on-call engineer's laptop: it reaches the API server as a namespace administrator, but neither pods nor the cluster's DNS."""

from __future__ import annotations

import base64
import json
import os
import select
import socket
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from urllib.parse import urlsplit

from .bed import ROOT, TESTBED, Bed, command_result, output, program
from .prometheus import in_network

OUTSIDE = Path("/run/netns/testbed-client")
CONTEXT = "production"
# Stands in for the person who responds to the question of a change. `command midships` runs without it.
CONFIRMING = 'midships() { case $1 in upgrade | rollback) set -- "$@" --yes ;; esac; command midships "$@"; }\n'


def relay(listener: socket.socket, target: tuple[str, int]) -> None:
    """Connects each client of a listener to a target in the cluster's network, until the listener is shut down."""

    def copy(client: socket.socket) -> None:
        with suppress(OSError), client, in_network(lambda: socket.create_connection(target)) as server:
            peers = {client: server, server: client}
            for end in peers:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := (source := select.select(list(peers), [], [])[0][0]).recv(65536):
                peers[source].sendall(data)

    with suppress(OSError):
        while True:
            threading.Thread(target=copy, args=(listener.accept()[0],), daemon=True).start()


class Workstation:
    """A home directory with a kubeconfig, kubectl, Helm, midships with its kubectl plugin, and the charts."""

    def __init__(self, bed: Bed, home: Path, port: int) -> None:
        self.bed, self.home, self.port = bed, home, port
        (home / "bin").mkdir()
        for name, source in (("kubectl", "kubectl"), ("helm", "helm4")):
            (home / "bin" / name).symlink_to(bed.testbed("program", source).strip())
        (home / "bin/kubectl-midships").symlink_to(program("midships-hook"))
        (home / "bin/midships").symlink_to(program("midships"))

    def use_helm(self, major: int) -> None:
        """Makes `helm` another major version."""
        (self.home / "bin/helm").unlink()
        (self.home / "bin/helm").symlink_to(self.bed.testbed("program", f"helm{major}").strip())

    def pull(self, chart: str) -> None:
        """Puts a published chart under $CHARTS."""
        if not (self.home / "charts" / chart).exists():
            source = f"{self.bed.publish()}/{chart}"
            output([*self.bed.helm(), "pull", source, *self.bed.plain, "--untar", "--untardir", self.home / "charts"])

    def log_in(self, namespace: str, role: str = "admin") -> str:
        """Writes a kubeconfig for a ClusterRole in a namespace, without a current context. Returns the flags that select it."""
        kubectl, user = [*self.bed.kubectl, "--namespace", namespace], f"on-call-{role}"
        output([*kubectl, "create", "serviceaccount", user])
        output([*kubectl, "create", "rolebinding", user, "--clusterrole", role, "--serviceaccount", f"{namespace}:{user}"])
        authority = output([*kubectl, "get", "configmap", "kube-root-ca.crt", "--output", r"jsonpath={.data.ca\.crt}"])
        cluster = {"server": f"https://127.0.0.1:{self.port}", "certificate-authority-data": base64.b64encode(authority.encode()).decode()}
        file = self.home / f"{namespace}-{role}.json"
        content = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": CONTEXT, "cluster": cluster}],
            "users": [{"name": user, "user": {"token": output([*kubectl, "create", "token", user, "--duration", "2h"]).strip()}}],
            "contexts": [{"name": CONTEXT, "context": {"cluster": CONTEXT, "user": user}}],
        }
        file.write_text(json.dumps(content))
        return f"--kubeconfig {file} --context {CONTEXT} -n {namespace}"

    def run(self, command: str, directory: Path | None = None) -> subprocess.CompletedProcess[str]:
        """Runs a shell command as if it were pasted."""
        settings = [f"HOME={self.home}", f"PATH={self.home / 'bin'}:{os.defpath}", f"CHARTS={self.home / 'charts'}"]
        shell = ["env", "-i", "-C", directory or self.home, *settings, "bash", "-o", "pipefail", "-c", CONFIRMING + command]
        return command_result([TESTBED, "client", *shell], cwd=ROOT)


@contextmanager
def workstation(bed: Bed) -> Iterator[Workstation]:
    """A workstation in the network outside the test bed."""
    server = urlsplit(bed.cluster_entry()["server"])
    with TemporaryDirectory() as home, in_network(lambda: socket.create_server(("127.0.0.1", 0), backlog=128), OUTSIDE) as listener:
        threading.Thread(target=relay, args=(listener, (server.hostname, server.port)), daemon=True).start()
        try:
            yield Workstation(bed, Path(home), listener.getsockname()[1])
        finally:
            listener.shutdown(socket.SHUT_RDWR)
