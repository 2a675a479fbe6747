"""Servers that midships does not manage, as the sources of migrations."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from .bed import output
from .kubernetes import ready
from .load import SECURE
from .trial import Trial, until


@dataclass
class PlainServer:
    """One pod that runs a shell script in /data."""

    trial: Trial
    namespace: str
    name: str
    address: str = ""

    def start(self, image: str, script: str, port: int, labels: dict[str, str]) -> PlainServer:
        """Creates the pod and waits until it listens."""
        api = self.trial.bed.api
        container = {
            "name": "server",
            "image": f"{self.trial.bed.mirror}/{image}",
            "command": ["sh", "-ec", script],
            "workingDir": "/data",
            "securityContext": SECURE,
            "readinessProbe": {"tcpSocket": {"port": port}, "periodSeconds": 1},
            "resources": {"requests": {"cpu": "100m"}},
            "volumeMounts": [{"name": "data", "mountPath": path} for path in ("/data", "/tmp")],
        }
        user = {"runAsNonRoot": True, "runAsUser": 3000, "seccompProfile": {"type": "RuntimeDefault"}}
        spec = {"containers": [container], "securityContext": user, "volumes": [{"name": "data", "emptyDir": {}}]}
        metadata = {"name": self.name, "labels": labels}
        api.create("pods", self.namespace, {"metadata": metadata, "spec": {**spec, "terminationGracePeriodSeconds": 1}})

        def pod() -> dict[str, Any]:
            return api.get("pods", self.namespace, self.name) or {}

        until(f"{self.name} listens", lambda: ready(pod()), 240, every=1)
        self.address = pod()["status"]["podIP"]
        return self

    def run(self, *command: object) -> str:
        """Runs a command in the pod."""
        return output([*self.trial.bed.kubectl, "exec", "--namespace", self.namespace, self.name, "--", *command]).strip()
