"""cert-manager renews the certificate of each family under load, with the CA that the manual gives."""

from __future__ import annotations

import json
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from .application_access import cert_manager, secret
from .authority import presented
from .bed import ROOT, command_result, output, program
from .chart_release import ChartRelease
from .guide import BLOCK
from .kubernetes import ready
from .redis_release import SENTINEL
from .shop import Shop, release_of
from .trial import Failed, Trial, scenario, until

VALUES = {
    "tls": {"issuerRef": {"name": "internal-ca"}, "enforced": True},
    "selfHealing": {"enabled": True, "schedule": "* * * * *", "restarts": True},
}
PORTS = {"server": 6380, "sentinel": 26380, "name-server": 9876, "broker": 10911, "controller": 9878}
# A Sentinel's Service keeps leading to it while it restarts, and a client library would then ask the next one.
MOST_FAILURES_IN_A_ROW = 2


def create_authority(release: ChartRelease) -> None:
    """Applies the manifests of the manual's CA."""
    [manifests] = [body for _, body in BLOCK.findall((ROOT / "docs/platform/cert-manager.md").read_text()) if "isCA" in body]
    output([*release.bed.kubectl, "apply", "--namespace", release.namespace, "--filename", "-"], input=manifests)


def serial(release: ChartRelease) -> str:
    """The serial number of the certificate in the Secret."""
    return output(["openssl", "x509", "-noout", "-serial"], input=secret(release, "tls")["tls.crt"]).strip()


def stale(release: ChartRelease, wanted: str) -> list[str]:
    """The servers that are not ready with a certificate."""

    def has_it(pod: dict[str, Any]) -> bool:
        port = 5671 if release.chart_name == "rabbitmq" else PORTS[pod["metadata"]["labels"]["midships/component"]]
        return ready(pod) and presented(release.bed, f"{pod['status']['podIP']}:{port}") == wanted

    return [pod["metadata"]["name"] for pod in release.pods() if not has_it(pod)]


def findings(release: ChartRelease) -> list[str]:
    """The warnings and critical findings of `doctor`, except that the application has no lasting consumer."""
    result = command_result([*release.bed.net(program("midships-hook"), "doctor", release.name, "-n", release.namespace, "-o", "json")])
    found = json.loads(result.stdout)["findings"]
    return [str(item) for item in found if item["severity"] != "notice" and item["id"] not in ("consumers-missing", "single-node")]


def renew(release: ChartRelease) -> None:
    """Asks for a renewal as `cmctl renew` does, and waits until every server has the new certificate."""
    old, condition = serial(release), {"type": "Issuing", "status": "True", "reason": "ManuallyTriggered"}
    patch = json.dumps([{"op": "add", "path": "/status/conditions/-", "value": condition}])
    target = ["--namespace", release.namespace, "certificate", release.full_name, "--subresource", "status"]
    output([*release.bed.kubectl, "patch", *target, "--type", "json", "--patch", patch])
    until("cert-manager issues a certificate", lambda: serial(release) != old, 60, 1)
    new = serial(release)
    try:
        until("every server presents it", lambda: not stale(release, new), 600, 10)
    except Failed as timeout:
        raise Failed(f"these servers keep the old certificate: {stale(release, new)}") from timeout


def renew_under_load(trial: Trial, chart: str, values: dict[str, Any]) -> None:
    """Every round trip opens new connections, and verifies the servers with the CA that it had before the renewal."""
    with cert_manager(trial.bed), trial.bed.namespace(f"accept-{trial.scenario}") as namespace, tempfile.TemporaryDirectory() as home:
        release = release_of(trial, namespace, chart, VALUES | values)
        create_authority(release)
        release.install()
        until("doctor has no finding", lambda: not findings(release), 60, 5)
        authority, is_done, results = Path(home, "ca.crt"), threading.Event(), list[str]()
        authority.write_text(secret(release, "tls")["ca.crt"])
        shop = Shop(release, authority)
        trial.equal(shop.failure(), "", "the failure of a round trip before the renewal")

        def load() -> None:
            while not is_done.wait(0.5):
                results.append(shop.failure())

        with ThreadPoolExecutor(1) as thread:
            loading, begun = thread.submit(load), time.monotonic()
            try:
                renew(release)
            finally:
                is_done.set()
            loading.result()
        failures = [failure for failure in results if failure]
        trial.figure(chart, f"renewed in {time.monotonic() - begun:.0f} s; {len(failures)} of {len(results)} round trips failed")
        allowed = MOST_FAILURES_IN_A_ROW if chart == SENTINEL else 0
        trial.check("x" * (allowed + 1) not in "".join("x" if failure else "." for failure in results), f"round trips failed: {failures}")
        until("doctor has no finding", lambda: not findings(release), 120, 5)
        release.helm_test()


@scenario("renewal-redis", alone=True, product="redis")
def redis(trial: Trial) -> None:
    """Redis servers reload a renewed certificate, and Sentinels restart themselves."""
    renew_under_load(trial, SENTINEL, {"servers": {"replicas": 1}})


@scenario("renewal-rabbitmq", alone=True, product="rabbitmq")
def rabbitmq(trial: Trial) -> None:
    """A RabbitMQ node reloads a renewed certificate."""
    renew_under_load(trial, "rabbitmq", {})


@scenario("renewal-rocketmq", alone=True, product="rocketmq")
def rocketmq(trial: Trial) -> None:
    """RocketMQ brokers and name servers reload a renewed certificate, and self-healing restarts the controllers."""
    renew_under_load(trial, "rocketmq", {"controllers": {"enabled": True}})
