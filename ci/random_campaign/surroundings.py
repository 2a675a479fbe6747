"""What a company cluster puts around a namespace. Each lasts for one operation, or until an administrator removes it."""

from __future__ import annotations

import base64
import json
import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Timer
from typing import Any, TypeVar

from scenarios.bed import output
from scenarios.chart_release import ChartRelease
from scenarios.trial import until

Result = TypeVar("Result")
NAME = "campaign"
# An operation that has started before it met the obstacle would otherwise wait until its timeout.
LONGEST_SECONDS = 90


@contextmanager
def existing(release: ChartRelease, manifest: dict[str, object]) -> Iterator[None]:
    """An object that exists during the block."""
    kubectl = [*release.bed.kubectl, "--namespace", release.namespace]
    output([*kubectl, "create", "-f-"], input=json.dumps(manifest))
    try:
        yield
    finally:
        output([*kubectl, "delete", "-f-"], input=json.dumps(manifest))


@contextmanager
def full_quota(release: ChartRelease) -> Iterator[None]:
    """A quota with no room for another PVC, and room only for the pods of two Jobs."""
    api, namespace = release.bed.api, release.namespace
    running = [pod for pod in api.list("pods", namespace) if pod["status"].get("phase") not in ("Succeeded", "Failed")]
    hard = {"pods": len(running) + 2, "persistentvolumeclaims": len(api.list("persistentvolumeclaims", namespace))}
    with existing(release, {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": NAME}, "spec": {"hard": hard}}):
        until("the quota is counted", lambda: (api.get("resourcequotas", namespace, NAME) or {}).get("status", {}).get("used"), 60)
        yield


def limit_range(release: ChartRelease) -> AbstractContextManager[None]:
    """A LimitRange that admits the Jobs and denies every server."""
    limits = [{"type": "Container", "max": {"memory": "200Mi"}}]
    return existing(release, {"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": NAME}, "spec": {"limits": limits}})


@contextmanager
def mutating(release: ChartRelease, change: str, selector: dict[str, object]) -> Iterator[None]:
    """A webhook that makes one of the changes of `webhook.py` to the selected pods."""
    with TemporaryDirectory(prefix="midships-webhook-") as directory:
        certificate, key = Path(directory, "tls.crt"), Path(directory, "tls.key")
        names = ["-subj", "/CN=campaign", "-addext", "subjectAltName=IP:127.0.0.1"]
        algorithm = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"]
        output(["openssl", "req", "-x509", *algorithm, "-noenc", *names, "-keyout", key, "-out", certificate])
        command = release.bed.net(sys.executable, "-B", Path(__file__).with_name("webhook.py"), certificate, key)
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as server:
            port = int(next(iter(server.stdout or ())))
            authority = base64.b64encode(certificate.read_bytes()).decode()
            webhook = {
                "name": f"{change}.campaign.example",
                "admissionReviewVersions": ["v1"],
                "sideEffects": "None",
                "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": release.namespace}},
                "objectSelector": selector,
                "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"]}],
                "clientConfig": {"url": f"https://127.0.0.1:{port}/{change}", "caBundle": authority},
            }
            kind = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "MutatingWebhookConfiguration"}
            with existing(release, {**kind, "metadata": {"name": f"{release.namespace}-{change}"}, "webhooks": [webhook]}):
                yield


@contextmanager
def busy_cpu(release: ChartRelease) -> Iterator[None]:
    """One busy process for each core, beside the nodes."""
    # It ends with its standard input, also if the campaign is killed.
    spin = "import select, sys\nwhile not select.select([sys.stdin], [], [], 0)[0]: sum(range(1_000_000))"
    with ExitStack() as stack:
        for _ in range(os.cpu_count() or 1):
            stack.enter_context(subprocess.Popen(release.bed.net(sys.executable, "-c", spin), stdin=subprocess.PIPE))
        yield


SURROUNDINGS: dict[str, Callable[[ChartRelease], AbstractContextManager[None]]] = {
    "": lambda _: nullcontext(),
    "full-quota": full_quota,
    "limit-range": limit_range,
    # Pods keep their sidecar afterwards.
    "sidecar": lambda release: mutating(release, "sidecar", {}),
    "busy-cpu": busy_cpu,
}
# These need the machine of the API server or of the nodes.
NEED_POWER = {"sidecar", "busy-cpu"}


def events_since(release: ChartRelease, since: str) -> list[dict[str, Any]]:
    """The namespace's Events since a time in their format."""
    events = release.bed.api.list("events", release.namespace)
    return [event for event in events if (event.get("lastTimestamp") or event.get("eventTime") or "") >= since]


def denied_pods(release: ChartRelease, since: str) -> set[str]:
    """The pods that a StatefulSet could not create because of the LimitRange."""
    messages = [event["message"] for event in events_since(release, since) if event["involvedObject"]["kind"] == "StatefulSet"]
    return {name for message in messages for name in re.findall(r'pods "([^"]+)" is forbidden: \[?maximum memory', message)}


def has_warned_of_start(release: ChartRelease, since: str) -> bool:
    """Whether a stop has warned that the release cannot start again."""
    return any("cannot start again yet" in event["message"] for event in events_since(release, since))


@contextmanager
def limited(obstacle: AbstractContextManager[Result]) -> Iterator[Result]:
    """An obstacle that an administrator removes if the block takes long."""
    with ExitStack() as stack:
        result = stack.enter_context(obstacle)
        timer = Timer(LONGEST_SECONDS, stack.close)
        timer.start()
        try:
            yield result
        finally:
            timer.cancel()
            timer.join()


def surrounded(release: ChartRelease, name: str) -> AbstractContextManager[None]:
    """Runs the block in the named surroundings."""
    return limited(SURROUNDINGS[name](release))
