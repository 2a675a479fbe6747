"""What an application team does first: small sizes, the connection Secret, extra Services, the CLI and `helm test`."""

import base64
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from .authority import Authority
from .bed import command_result, output
from .chart_release import ChartRelease
from .helm_variants import upgrade_without_hooks
from .kubernetes import lives
from .rabbitmq_load import Load
from .rabbitmq_release import RabbitMQ, declared
from .redis_release import CLUSTER, MASTER, SENTINEL, RedisRelease
from .redis_sentinel import VALUES
from .release import Release
from .trial import Trial, scenario, until

CONNECTED = {"connectionSecret": {"enabled": True}}
HAPROXY = {"enabled": True, "replicas": 1, "image": {"tag": "3.0"}}
NEW_PASSWORD = "n3w:p@ss/w%rd"


@scenario("everyday")
def everyday(trial: Trial) -> None:
    """Each family is reached through its connection Secret, an extra Service and its CLI, across a failover and password rotations."""
    for part in (sentinel, standby, cluster, rabbitmq, rocketmq):
        with trial.bed.namespace("accept-everyday") as namespace:
            part(trial, namespace)


def services(*roles: str) -> dict[str, Any]:
    """Values with a Service `old-ROLE` for each role."""
    return {"extraServices": [{"name": f"old-{role.lower()}", "role": role} for role in roles]}


def connection(release: ChartRelease) -> dict[str, str]:
    """The keys of the connection Secret, or none if it does not exist."""
    secret = release.bed.api.get("secrets", release.namespace, f"{release.full_name}-connection") or {}
    return {key: base64.b64decode(value).decode() for key, value in secret.get("data", {}).items()}


def execute(release: ChartRelease, pod: str, *command: str) -> str:
    """The output of a command in the pod `FULLNAME-POD`, or its error."""
    result = command_result([*release.bed.kubectl, "exec", "-n", release.namespace, f"{release.full_name}-{pod}", "--", *command])
    return (result.stdout or result.stderr).strip()


def cli(release: ChartRelease, pod: str, *words: str) -> str:
    """The output of the documented CLI command."""
    return execute(release, pod, "sh", "/scripts/cli.sh", *words)


def check_helm_test(release: ChartRelease, failure: str = "") -> None:
    """Checks that `helm test` passes, or that it fails with a message."""
    result = release.helm("test", "--timeout", "3m")
    log = release.bed.api.log(release.namespace, f"{release.full_name}-check") if result.returncode else ""
    release.trial.check(bool(result.returncode) == bool(failure) and failure in log, f"helm test exited with {result.returncode}: {log}")


def sentinel(trial: Trial, namespace: str) -> None:
    """Takes over Service names without hooks, fails over, rotates the password and corrects mistakes. No server restarts."""
    api = trial.bed.api
    trial.bed.images("haproxy:3.0")
    api.create("serviceaccounts", namespace, {"metadata": {"name": "shared"}})
    api.create("configmaps", namespace, {"metadata": {"name": "settings"}, "data": {"TEAM": "shop"}})
    api.create("services", namespace, {"metadata": {"name": "old-master"}, "spec": {"selector": {"app": "old"}, "ports": [{"port": 6379}]}})
    release = RedisRelease(trial, namespace, "Redis 8.8", chart_name=SENTINEL, values={**VALUES, **CONNECTED, "version": 8.8})
    pod = {"envFrom": [{"configMapRef": {"name": "settings"}}], "readinessProbe": {"periodSeconds": 3}, "labels": {"tier": 1}}
    release.change({"serviceAccount": {"name": "shared"}, "server": {"pod": pod}, "haproxy": HAPROXY})
    release.install()
    before = lives(release.pods())
    trial.equal(execute(release, "server-0", "sh", "-c", "echo $TEAM"), "shop", "the variable from envFrom")
    trial.equal([cli(release, f"server-{number}", "incr", "n") for number in range(3)], ["1", "2", "3"], "a write from each pod")
    check_helm_test(release)

    names = services("Master", "Replicas", "Client")
    trial.check("kubectl delete service" in release.refused("upgrade", names), "a Service name in use is not explained")
    api.delete("services", namespace, "old-master")
    upgrade_without_hooks(release, names)

    def via(address: str, *words: str) -> str:
        login, _, own = connection(release)["uri"].partition("@")
        return execute(release, "server-0", "redis-cli", "-u", f"{login}@{address or own}", *words)

    query = ("sentinel", "get-master-addr-by-name", MASTER)
    first = cli(release, "sentinel-0", *query)
    until("the Client Service reaches a Sentinel", lambda: via("old-client:26379", *query) == first, 30, every=1)
    trial.equal(via("old-client", "get", "n"), "3", "a read through the Client Service")
    trial.check(via("old-replicas", "role").startswith("slave"), "the Replicas Service does not reach a replica")
    trial.equal(cli(release, "sentinel-0", "sentinel", "failover", MASTER), "OK", "the failover")
    old = first.split(".")[0].removeprefix(f"{release.full_name}-")
    until("the old master replicates", lambda: "link_status:up" in cli(release, old, "--local", "info", "replication"), 90, every=2)
    until("the Master Service accepts writes", lambda: via("old-master", "set", "a", "b") == "OK", 30, every=1)

    name = f"{release.full_name}-password"
    rotated = {"password": NEW_PASSWORD, "previous-password": release.password()}
    api.ask("PUT", api.path("secrets", namespace, name), {"metadata": {"name": name}, "stringData": rotated})
    release.succeed("upgrade")
    trial.equal((connection(release)["password"], via("", "get", "a")), (NEW_PASSWORD, "b"), "the rotated password, and a read with it")
    trial.check("typo" in release.refused("upgrade", {"serviceAccount": {"name": "typo"}}), "the missing ServiceAccount is not named")
    release.succeed("upgrade", {"connectionSecret": {"enabled": False}})
    until("the connection Secret is deleted", lambda: not connection(release), 60)
    trial.equal(lives(release.pods()), before, "UID and container restarts of each pod")


def standby(trial: Trial, namespace: str) -> None:
    """A standby serves reads under its Master name and passes `helm test`. Its CLI never writes to the primary."""
    trial.bed.images("haproxy:3.0")
    common = {**VALUES, **CONNECTED, "authentication": {"source": "None"}}
    primary = RedisRelease(trial, namespace, "Redis 8.8", "east", {key: value for key, value in common.items() if key != "sentinels"})
    primary.install()
    check_helm_test(primary)
    execute(primary, "server-0", "redis-cli", "-u", connection(primary)["uri"], "set", "a", "b")
    release = RedisRelease(trial, namespace, "Redis 8.8", "west", {**common, **services("Master")}, chart_name=SENTINEL)
    release.change({"haproxy": HAPROXY, "replication": {"role": "Standby", "primaryHost": primary.host(primary.full_name)}})
    release.install()
    until("a read through the Master Service", lambda: execute(release, "server-0", "redis-cli", "-h", "old-master", "get", "a") == "b", 60)
    trial.check("READONLY" in cli(release, "server-0", "set", "a", "c"), "the standby's CLI accepted a write")
    check_helm_test(release)


def cluster(trial: Trial, namespace: str) -> None:
    """Runs Valkey 9.0 with TLS and the default memory limit on 1Gi volumes. `helm test` notices a master that rejects writes."""
    values = {"version": "valkey 9.0", "shards": {"replicasPerShard": 0}, "server": {"resources": {"limits": {"memory": "1Gi"}}}}
    release = RedisRelease(trial, namespace, "Valkey 9.0", chart_name=CLUSTER, values=values)
    with TemporaryDirectory() as directory:
        certificates = Authority(Path(directory, "ca")).secret()
    trial.bed.api.create("secrets", namespace, {"metadata": {"name": "tls"}, "stringData": certificates})
    release.change({"tls": {"secretName": "tls", "enforced": True}})
    release.install()
    trial.equal(cli(release, "shard-0-0", "config", "get", "maxmemory").split(), ["maxmemory", str(341 << 20)], "maxmemory")
    trial.equal([cli(release, "shard-0-0", "set", key, "1") for key in "abc"], ["OK"] * 3, "a write to each shard")
    check_helm_test(release)
    trial.bed.api.create("secrets", namespace, {"metadata": {"name": f"{release.full_name}-connection"}, "stringData": {"mine": "1"}})
    trial.check("already exists" in release.refused("upgrade", CONNECTED), "a Secret name in use is not explained")
    trial.equal(connection(release), {"mine": "1"}, "the user's own Secret")
    cli(release, "shard-2-0", "config", "set", "maxmemory", "1")
    check_helm_test(release, "OOM")


def rabbitmq(trial: Trial, namespace: str) -> None:
    """Runs one node in 256Mi, with load and CLI commands, after a password rotation."""
    server = {"resources": {"limits": {"memory": "256Mi"}}, "pod": {"env": []}}
    values = {**CONNECTED, **services("Client"), **declared(["jobs"]), "version": 4.3, "replicas": 1, "server": server}
    release = RabbitMQ(trial, namespace, values=values)
    release.install()
    release.put_secret(f"{release.full_name}-password", {"password": NEW_PASSWORD})
    release.upgrade(restarts=False)
    details = connection(release)
    trial.equal(details["host"], release.host(), "the host")
    load = Load(trial, details["uri"].replace(release.full_name, "old-client"), ["jobs"], ())
    for _ in range(3):
        trial.check("jobs" in execute(release, "server-0", "rabbitmqctl", "list_queues"), "rabbitmqctl does not list the queue")
    check_helm_test(release)
    trial.figure("RabbitMQ MiB under load", release.api("nodes")[0]["mem_used"] >> 20)
    schedulers = release.run(0, "rabbitmqctl", "eval", "erlang:system_info(schedulers).")
    trial.equal(schedulers.strip(), "1", "Erlang schedulers")
    load.verify()
    trial.equal([restarts for _, restarts in lives(release.pods()).values()], [0], "container restarts")
    output([*trial.bed.helm(), "uninstall", release.name, "--namespace", namespace])
    until("the connection Secret is deleted", lambda: not connection(release), 60)


def rocketmq(trial: Trial, namespace: str) -> None:
    """Creates a topic with mqadmin, and finds it through each address."""
    values = {**CONNECTED, **services("NameServer"), "brokers": {"groups": 1, "replicasPerGroup": 0}}
    release = Release(trial, namespace, "5.4.0", values=values)
    release.install()
    created = cli(release, "broker-0-master-0", "updateTopic", "-c", release.full_name, "-t", "jobs")
    trial.check("success" in created, f"mqadmin did not create the topic: {created}")
    for address in (connection(release)["uri"], "old-nameserver:9876"):
        route = cli(release, "name-server-0", "topicRoute", "-n", address, "-t", "jobs")
        trial.check("queueDatas" in route, f"no route through {address}: {route}")
