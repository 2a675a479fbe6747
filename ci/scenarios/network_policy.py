"""Each family with restricted clients, in a namespace that denies all traffic by default."""

from __future__ import annotations

import json
from typing import Any

from .bed import command_result, output
from .chart_release import ChartRelease
from .console import Console, account, bearer, token
from .kubernetes import ready
from .metadata_backup import backing_up, stop_servers
from .object_store import ObjectStore, backup_command
from .rabbitmq_release import RabbitMQ
from .redis_release import SENTINEL, RedisRelease
from .release import OpenRelease
from .rocketmq_client import ONE_BROKER
from .trial import Trial, scenario, until

DENY_ALL = {
    "apiVersion": "networking.k8s.io/v1",
    "kind": "NetworkPolicy",
    "metadata": {"name": "default-deny"},
    "spec": {"podSelector": {}, "policyTypes": ["Ingress", "Egress"]},
}
LISTENING = 8000


def start_client(trial: Trial, namespace: str, name: str) -> dict[str, Any]:
    """Starts a pod with the label `app: NAME`. It also listens, as a target for egress."""
    command = ["httpd", "-f", "-p", str(LISTENING), "-h", "/tmp"]
    container = {"name": "client", "image": f"{trial.bed.mirror}/busybox:1", "command": command}
    trial.bed.api.create("pods", namespace, {"metadata": {"name": name, "labels": {"app": name}}, "spec": {"containers": [container]}})
    until(f"pod {name} is ready", lambda: ready(trial.bed.api.get("pods", namespace, name) or {}), 60)
    return trial.bed.api.get("pods", namespace, name) or {}


def connects(trial: Trial, source: dict[str, Any], target: dict[str, Any], port: int) -> bool:
    """Whether one pod can open a TCP connection to another."""
    script = 'if command -v bash; then timeout 5 bash -c ": </dev/tcp/$0/$1"; else nc -w 5 "$0" "$1" -e true; fi; echo "exit=$?"'
    where = ["exec", "-n", source["metadata"]["namespace"], source["metadata"]["name"]]
    return "exit=0" in output([*trial.bed.kubectl, *where, "--", "sh", "-c", script, target["status"]["podIP"], port])


@scenario("network-policy", needs_power=True, product="rocketmq")
def network_policy(trial: Trial) -> None:
    """An unlisted pod is blocked, while listed pods and CIDRs, hooks, backups, metrics and the console work."""
    bed = trial.bed
    bed.images("redis_exporter:1")
    with bed.namespace("accept-policy-clients", standard="baseline") as outside, bed.namespace("accept-policy") as namespace:
        output([*bed.kubectl, "create", "-n", namespace, "-f", "-"], input=json.dumps(DENY_ALL))
        clients = {name: start_client(trial, outside, name) for name in ("listed", "by-address", "unlisted")}
        trial.check(connects(trial, clients["listed"], clients["unlisted"], LISTENING), "pods without a policy cannot connect")
        console = Console(trial, outside, values={"networkPolicy": {"egress": {"enabled": True}}})
        console.install()
        account(trial, namespace, "operator", "edit")
        allowed = [
            {"namespaces": {"kubernetes.io/metadata.name": outside}, "pods": {"app": "listed"}},
            {"cidr": f"{clients['by-address']['status']['podIP']}/32"},
        ]
        policy = {"clients": allowed, "egress": {"enabled": True}}
        values = {"networkPolicy": policy, "metrics": {"enabled": True}, **backing_up(ObjectStore(trial, namespace))}
        redis = {**values, "servers": {"replicas": 1}, "metrics": {"enabled": True, "image": {"tag": "1"}}}
        for release, component, port in (
            (RedisRelease(trial, namespace, "Redis 8.8", "cache", redis, SENTINEL), "server", 6379),
            (RabbitMQ(trial, namespace, name="queue", values={**values, "replicas": 1}), "server", 5672),
            (OpenRelease(trial, namespace, "5.4.0", "topics", {**values, "brokers": ONE_BROKER}), "broker", 10911),
        ):
            release.install()
            check_traffic(trial, clients, release.pods(component)[0], port)
            release.succeed("upgrade", {"commonLabels": {"team": "shop"}}, major=3)
            backup_command(release, "create")
            check_console(console, release)
            check_dry_run(console, release)
            stop_servers(release)


def check_traffic(trial: Trial, clients: dict[str, dict[str, Any]], server: dict[str, Any], port: int) -> None:
    """Only the listed clients reach the server, any pod reads its metrics, and the server reaches no client."""
    found = {name: connects(trial, pod, server, port) for name, pod in clients.items()}
    trial.equal(found, {"listed": True, "by-address": True, "unlisted": False}, f"connections to port {port}")
    trial.check(not connects(trial, server, clients["unlisted"], LISTENING), "a server reaches an unrelated pod")
    ports = {entry["name"]: entry["containerPort"] for container in server["spec"]["containers"] for entry in container.get("ports", [])}
    where = ["exec", "-n", clients["unlisted"]["metadata"]["namespace"], "unlisted"]
    scraped = command_result([*trial.bed.kubectl, *where, "--", "wget", "-qO-", f"{server['status']['podIP']}:{ports['metrics']}/metrics"])
    trial.check("# TYPE" in scraped.stdout, f"no metrics: {scraped.stderr}")


def check_console(console: Console, release: ChartRelease) -> None:
    """The console gets a response from every server."""
    path = f"/api/v1/namespaces/{release.namespace}/releases/{release.full_name}/topology"
    [response] = console.answers([{"path": path, "headers": bearer(token(release.trial, release.namespace, "operator"))}])
    release.trial.equal(response["status"], 200, f"status of the topology ({response['body']})")
    release.trial.check('"problems":[]' in response["body"], f"servers that the console cannot reach: {response['body']}")


def check_dry_run(console: Console, release: ChartRelease) -> None:
    """The new pod of a dry run waits for the policies to admit it, and finds the release healthy."""
    path = f"/api/v1/namespaces/{release.namespace}/releases/{release.full_name}/operations/bring_about"
    headers = [*bearer(token(release.trial, release.namespace, "operator")), ("Content-Type", "application/json")]
    [response] = console.answers([{"method": "POST", "path": path, "headers": headers, "body": json.dumps({"act": "Plan"})}])
    release.trial.equal(response["status"], 200, f"status of the dry run ({response['body']})")
    text = json.loads(response["body"])["plan"]["text"]
    release.trial.check("nothing to do" in text and ": would " not in text, f"the dry run found a problem: {text}")
