"""The part of ci/try that needs a cluster: RocketMQ from its short form, a name server change and a topic transfer."""

from __future__ import annotations

import json
import time
from typing import Any

from .bed import ROOT, Bed, merged
from .chart_release import ChartRelease
from .load import TOPIC, Load, now
from .release import Release
from .rocketmq_transfer import Transfer, beside, kept
from .trial import Failed, Trial

NAMESPACE = "try"
FORM = "schemas/rocketmq.short.rjsf.schema.json"
ANSWERS = {"brokers": {"groups": 1, "replicasPerGroup": 0, "storage": {"size": "10Gi"}, "resources": {"limits": {"memory": "1Gi"}}}}
NAME_SERVERS = 2
SECONDS_BETWEEN_LINES = 5


def defaults(schema: dict[str, Any]) -> dict[str, Any]:
    """The values of a form in which nothing was changed."""
    return {name: defaults(field) if "properties" in field else field["default"] for name, field in schema["properties"].items()}


def under_load(load: Load, release: ChartRelease, action: str, change: dict[str, Any]) -> float:
    """Runs Helm while printing the clients' figures, and returns its duration in seconds."""
    begun = shown = time.monotonic()
    helm = release.begin(action, change)
    while helm.running():
        time.sleep(0.1)
        if time.monotonic() - shown > SECONDS_BETWEEN_LINES:
            shown, figures = time.monotonic(), load.progress()
            counts = f"{figures['acknowledged']} acknowledged; received {received(figures)}; send errors {figures['sendErrors']}"
            print(f"   {shown - begun:4.0f} s  {counts}", flush=True)
    result = helm.finish()
    if result.returncode != 0:
        raise Failed(f"helm {action} exited with code {result.returncode}: {result.stderr.strip()}")
    return time.monotonic() - begun


def received(figures: dict[str, Any]) -> str:
    """The number of messages that each consumer group has received."""
    return ", ".join(f"{count} by {group}" for group, count in figures["received"].items())


def demonstrate(trial: Trial, namespace: str) -> dict[str, str]:
    """Installs and changes the releases, checks the result, and returns the lines of the summary."""
    values = merged(defaults(json.loads((ROOT / FORM).read_text())), ANSWERS)
    source = Release(trial, namespace, values["brokers"]["image"]["tag"], name="old", values=values)
    print(f"\n== helm install {source.name} {source.chart[0]}\n   Values of the form {FORM}: {json.dumps(values)}")
    print("   The demo also sets one name server, small JVMs and a short client refresh interval.")
    print("   Progress lines begin with the seconds since this install.", flush=True)
    source.install()
    before, load = source.broker_lives(), Load(source, watched=NAME_SERVERS)

    print(f"\n== helm upgrade {source.name} --set nameServers.count={NAME_SERVERS}, while clients send and consume", flush=True)
    change_seconds = under_load(load, source, "upgrade", {"nameServers": {"count": NAME_SERVERS}})
    load.check_listed(NAME_SERVERS, now())

    print("\n== helm install new: a second RocketMQ cluster on the same name servers", flush=True)
    target = beside(source, namespace, values["brokers"])
    print(f"\n== helm install move: transfer the topic {TOPIC} from {source.name} to {target.name}, under the same load", flush=True)
    transfer_seconds = under_load(load, Transfer(source, target), "install", {})
    holders = [release.name for release in (source, target) if TOPIC in kept(release)["topics"]]
    trial.equal(holders, [target.name], f"releases that have the topic {TOPIC}")

    figures = load.finish()
    trial.equal(source.broker_lives(), before, "UID and restarts of the broker")
    return {
        "generated": f"charts in {ROOT / 'charts'}, form schemas in {ROOT / 'schemas'}",
        "name servers": f"1 to {NAME_SERVERS} in {change_seconds:.0f} s, without a broker restart",
        "topic": f"{TOPIC} moved from {source.name} to {target.name} in {transfer_seconds:.0f} s",
        "messages": f"{figures['sent']} sent, {figures['acknowledged']} acknowledged; received {received(figures)}",
        "lost": str(figures["lost"]),
        "duplicated": str(figures["duplicated"]),
        "send errors": f"{figures['sendErrors']} after the client's own retries",
        "longest gap": f"{figures['longestGapMilliseconds']} ms between two acknowledgements",
    }


def next_steps(bed: Bed) -> str:
    """Commands to paste."""
    kubectl, helm = ("kubectl", bed.helm()[0]) if bed.foreign else ("ci/testbed kubectl", "ci/testbed helm4")
    image = "" if bed.foreign else "ci/testbed images redis:7.2 && "
    flags = " ".join([*bed.plain, f"--set imageRegistry={bed.mirror}", f"-n {NAMESPACE}"])
    return f"""
List the pods:
  {kubectl} get pods -n {NAMESPACE}
Install another chart on this cluster:
  {image}{helm} install cache {bed.publish()}/redis {flags}
Open a form in your browser (the first run builds its page, which needs Node.js 20):
  bin/midships form rocketmq
Clean up:
  {f"kubectl delete namespace {NAMESPACE}" if bed.foreign else "ci/testbed down"}"""


def run() -> None:
    """Publishes the charts, runs the demo, and prints its summary."""
    bed = Bed()
    try:
        print("\n== Publish the charts and the hook image", flush=True)
        print(f"   {bed.publish()}", flush=True)
        with bed.namespace(NAMESPACE, keep=True) as namespace:
            summary = demonstrate(Trial(bed, "try"), namespace)
        print("\n== Summary", *(f"   {name:13} {text}" for name, text in summary.items()), next_steps(bed), sep="\n")
    finally:
        bed.close()
