"""The baseline of the cluster benchmarks: a chart's images, resources and volumes as a plain chart, joined with the product's own tools."""

from __future__ import annotations

import json
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from scenarios.bed import Bed, output
from scenarios.chart_release import ChartRelease
from scenarios.rocketmq_client import Server

from .measure import wait_for

PASSWORD = "only-for-this-benchmark"
CLUSTER_INFO = 106
REDIS = f"exec redis-server --requirepass {PASSWORD} --masterauth {PASSWORD} --appendonly yes --save '' --repl-diskless-sync-delay 0"
SENTINEL = f"echo 'requirepass {PASSWORD}' >sentinel.conf; exec redis-server sentinel.conf --sentinel"
RABBITMQ = """export HOME=/data RABBITMQ_MNESIA_BASE=/data/mnesia RABBITMQ_CONFIG_FILE=/data/rabbitmq.conf RABBITMQ_USE_LONGNAME=true
export RABBITMQ_ENABLED_PLUGINS_FILE=/data/plugins RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='+S 1:1 +sbwt none'
export RABBITMQ_NODENAME=rabbit@$HOSTNAME.plain.$NAMESPACE.svc.cluster.local
echo '[rabbitmq_management,rabbitmq_prometheus].' >plugins; (umask 077; printf cookie >.erlang.cookie)
{ echo cluster_formation.peer_discovery_backend = classic_config; echo cluster_formation.discovery_retry_interval = 250
  echo cluster_formation.discovery_retry_limit = 1000; echo default_user = admin; echo "default_pass = $PASSWORD"
  for n in 0 1 2; do echo cluster_formation.classic_config.nodes.$n = rabbit@server-$n.plain.$NAMESPACE.svc.cluster.local; done
} >rabbitmq.conf
exec rabbitmq-server"""
JAVA = """export ROCKETMQ_HOME="${ROCKETMQ_HOME:-$(echo /home/rocketmq/rocketmq-*)}"
exec java -Duser.home=/data -Xms${MIDSHIPS_HEAP_MEGABYTES}m -Xmx${MIDSHIPS_HEAP_MEGABYTES}m -XX:+UseSerialGC \
  -XX:+IgnoreUnrecognizedVMOptions \
  $(printf -- '--add-opens=java.base/%s=ALL-UNNAMED ' java.nio sun.nio.ch java.lang java.util jdk.internal.ref) \
  -cp "$ROCKETMQ_HOME/conf:$ROCKETMQ_HOME/lib/*" org.apache.rocketmq."""
BROKER = """printf '%s\\n' brokerName={group} brokerId={number} brokerRole={role} registerNameServerPeriod=10000 \\
  "namesrvAddr=$NAMES_0_SERVICE_HOST:9876;$NAMES_1_SERVICE_HOST:9876" >broker.conf
"""
# Each script gets the IPs of the servers, and runs in the first server's pod until all serve.
AWAIT = f"export REDISCLI_AUTH={PASSWORD}" + """
shows() { until redis-cli -h $1 $2 2>&1 | tr '\\n' ' ' | grep -qE "$3"; do sleep 0.1; done; }
"""
JOIN_CLUSTER = """redis-cli --cluster create $(printf '%s:6379 ' "$@") --cluster-replicas 1 --cluster-yes
for ip; do shows $ip 'cluster info' cluster_state:ok; shows $ip 'info replication' 'link_status:up|connected_slaves:1'; done"""
JOIN_SENTINEL = """for ip in $2 $3; do redis-cli -h $ip replicaof $1 6379; done
for ip in $2 $3; do shows $ip 'info replication' link_status:up; done
for ip in $4 $5 $6; do
  printf '%s\\n' "sentinel monitor m $1 6379 2" "sentinel set m auth-pass $REDISCLI_AUTH" | redis-cli -h $ip -p 26379
done
for ip in $4 $5 $6; do shows $ip '-p 26379 info sentinel' 'status=ok.*slaves=2,sentinels=3'; done"""


def launch(chart: str, labels: dict[str, str], name: str) -> tuple[str, int]:
    """The script and the port of one of a chart's StatefulSets."""
    match chart, labels["midships/component"]:
        case "rabbitmq", _:
            return RABBITMQ, 5672
        case "rocketmq", "name-server":
            return f"{JAVA}namesrv.NamesrvStartup", 9876
        case "rocketmq", _:
            number, role = (0, "ASYNC_MASTER") if name.endswith("master") else (int(name.rpartition("-")[2]), "SLAVE")
            settings = BROKER.format(group=labels["midships/group"], number=number, role=role)
            return f"{settings}{JAVA}broker.BrokerStartup -c broker.conf", 10911
        case _, "sentinel":
            return SENTINEL, 26379
    return REDIS + (" --cluster-enabled yes" if chart == "redis-cluster" else ""), 6379


def steady_probes(container: dict[str, Any], port: int) -> dict[str, Any]:
    """A container's probes at their own periods, each as one connection."""
    probes = {}
    for name in {"readinessProbe", "livenessProbe"} & container.keys():
        timing = {key: container[name][key] for key in ("periodSeconds", "timeoutSeconds", "failureThreshold")}
        probes[name] = {"tcpSocket": {"port": port}} | timing
    return probes | {"startupProbe": {"tcpSocket": {"port": port}, "periodSeconds": 1, "failureThreshold": 400}}


def plain(chart: str, namespace: str, original: dict[str, Any], is_steady: bool) -> dict[str, Any]:
    """A StatefulSet with the same image, resources and volume. It is probed every second, or as often as the original if `is_steady`."""
    spec, labels = original["spec"], original["metadata"]["labels"]
    name = original["metadata"]["name"].partition(f"{chart}-")[2]
    pod = spec["template"]["spec"]
    script, port = launch(chart, labels, name)
    container = {
        **{key: pod["containers"][0][key] for key in ("image", "resources", "securityContext")},
        "name": "server",
        "command": ["sh", "-ec", script],
        "workingDir": "/data",
        "env": [
            {"name": "NAMESPACE", "value": namespace},
            *({"name": name, "value": PASSWORD} for name in ("PASSWORD", "REDISCLI_AUTH")),
            *(it for it in pod["containers"][0].get("env", []) if "HEAP" in it["name"]),
        ],
        "readinessProbe": {"tcpSocket": {"port": port}, "periodSeconds": 1},
        **(steady_probes(pod["containers"][0], port) if is_steady else {}),
        "volumeMounts": [{"name": "data", "mountPath": "/data"}, {"name": "tmp", "mountPath": "/tmp"}],
    }
    own = {"securityContext": pod["securityContext"], "containers": [container], "volumes": [{"name": "tmp", "emptyDir": {}}]}
    return {
        "metadata": {"name": name},
        "spec": {
            "replicas": spec["replicas"],
            "serviceName": "plain",
            "podManagementPolicy": "Parallel",
            "selector": {"matchLabels": {"set": name}},
            "template": {"metadata": {"labels": {"set": name, "app": "plain"}}, "spec": own},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": spec["volumeClaimTemplates"][0]["spec"]}],
        },
    }


@contextmanager
def chart_of(chart: str, namespace: str, originals: list[dict[str, Any]], *, is_steady: bool = False) -> Iterator[str]:
    """The directory of a chart without hooks or template logic."""
    services: dict[str, object] = {"plain": {"clusterIP": "None", "publishNotReadyAddresses": True, "selector": {"app": "plain"}}}
    for number in range(2 if chart == "rocketmq" else 0):
        selector = {"statefulset.kubernetes.io/pod-name": f"name-server-{number}"}
        services[f"names-{number}"] = {"selector": selector, "ports": [{"port": 9876}]}
    objects = [{"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec} for name, spec in services.items()]
    objects += [{"apiVersion": "apps/v1", "kind": "StatefulSet", **plain(chart, namespace, original, is_steady)} for original in originals]
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "Chart.yaml").write_text("apiVersion: v2\nname: plain\nversion: 1.0.0\n")
        Path(directory, "templates").mkdir()
        Path(directory, "templates/objects.yaml").write_text("\n---\n".join(json.dumps(item, indent=1) for item in objects))
        yield directory


def in_first_pod(bed: Bed, namespace: str, script: str, *arguments: str) -> str:
    """Runs a script in the first server's pod."""
    pod = next(iter(pod_ips(bed, namespace)))
    return output([*bed.kubectl, "exec", "--namespace", namespace, pod, "--", "sh", "-ec", script, *arguments], timeout=120)


def pod_ips(bed: Bed, namespace: str) -> dict[str, str]:
    """The IP of each pod, Sentinels last."""
    addresses = {pod["metadata"]["name"]: pod["status"]["podIP"] for pod in bed.api.list("pods", namespace)}
    return {name: addresses[name] for name in sorted(addresses, key=lambda name: (name.startswith("sentinel"), name))}


def install(bed: Bed, namespace: str, chart: str, directory: str) -> None:
    """Starts the servers with `helm install --wait`, and joins them."""
    output([*bed.helm(), "install", "plain", directory, "--namespace", namespace, "--wait", "--timeout", "7m"])
    addresses = pod_ips(bed, namespace)
    if script := {"redis-cluster": JOIN_CLUSTER, "redis-sentinel": JOIN_SENTINEL}.get(chart):
        in_first_pod(bed, namespace, AWAIT + script, "join", *addresses.values())
    name_servers = [Server(f"{address}:9876") for name, address in addresses.items() if name.startswith("name-server")]
    for server in name_servers:
        brokers = len(addresses) - len(name_servers)
        wait_for("the brokers to register", lambda: server.call(CLUSTER_INFO).count(":10911") == brokers, 120, every=0.5)  # noqa: B023


def check(bed: Bed, namespace: str, chart: str) -> None:
    """Fails if RabbitMQ nodes have formed several clusters."""
    if chart == "rabbitmq":
        node = f"rabbit@server-0.plain.{namespace}.svc.cluster.local"
        status = json.loads(in_first_pod(bed, namespace, f"HOME=/data rabbitmqctl --longnames -n {node} cluster_status --formatter json"))
        wait_for("one RabbitMQ cluster", lambda: len(status["running_nodes"]) == len(pod_ips(bed, namespace)), 0)


@contextmanager
def beside(release: ChartRelease) -> Iterator[str]:
    """The namespace of a running baseline for an installed release, with that release's probe periods."""
    bed, chart = release.bed, release.chart_name
    originals = bed.api.list("statefulsets", release.namespace)
    with bed.namespace(f"{release.namespace}-plain") as namespace, chart_of(chart, namespace, originals, is_steady=True) as directory:
        install(bed, namespace, chart, directory)
        check(bed, namespace, chart)
        yield namespace
