"""What other people's machines have and the test bed's nodes lack: host directories as volumes, cgroup v2 and NFS."""

from __future__ import annotations

import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from .bed import TESTBED, merged, output
from .chart_release import ChartRelease
from .kubernetes import lives, ready
from .rabbitmq_release import RabbitMQ, declared
from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .release import Release
from .rocketmq_groups import TOPICS, asked
from .rocketmq_lost_master import create_topic
from .trial import Failed, Trial, scenario, until

NODE, NFS_ADDRESS, NFS_CLASS = "node9", "10.200.0.100", "emulated-nfs"
ON_NODE = {"nodeSelector": {"kubernetes.io/hostname": NODE}, "tolerations": [{"key": "emulated", "operator": "Exists"}]}
VOLUMES = "/api/v1/persistentvolumes"
KEYS = 100
WRITE = f'for number in $(seq {KEYS}); do echo "SET key-$number $number"; done | sh /scripts/cli.sh'


def restart(release: ChartRelease, component: str, seconds: float = 300) -> None:
    """Deletes all pods of a component at once, so that only their volumes have the data, and waits for their successors."""
    before = lives(release.pods(component))
    for name in before:
        release.bed.api.delete("pods", release.namespace, name)

    def replaced() -> bool:
        pods = release.pods(component)
        return len(pods) == len(before) and all(ready(pod) and pod["metadata"]["uid"] != before[pod["metadata"]["name"]][0] for pod in pods)

    until(f"the new {component} pods are ready", replaced, seconds, every=1)


def check_redis_keeps_keys(release: RedisRelease, seconds: float = 300) -> None:
    """Writes keys through the first server, and counts them after a restart of all."""
    release.run(release.pod_names()[0], WRITE)
    restart(release, "server", seconds)
    counts = [int(release.cli(pod, "DBSIZE")) for pod in release.pod_names()]
    kept = sum(counts) if release.chart_name == CLUSTER else min(counts)
    release.trial.equal(kept, KEYS, f"keys of {release.chart_name} after a restart")


def check_broker_keeps_topic(release: Release, seconds: float = 300) -> None:
    """Creates a topic, and finds it after a restart."""
    create_topic(release, "kept")
    restart(release, "broker", seconds)
    release.trial.check("kept" in asked(release, 0, TOPICS)["topicConfigTable"], "the broker lost its topic in a restart")


@scenario("host-directories")
def host_directories(trial: Trial) -> None:
    """Each family runs on root-owned hostPath volumes that ignore fsGroup, and keeps its data through a restart of all pods."""
    storage = {"storage": {"className": "host-directory"}}
    with trial.bed.namespace("accept-host-directories") as namespace:
        for chart, values in ((SENTINEL, {"sentinels": storage}), (CLUSTER, {"shards": {"replicasPerShard": 0}})):
            redis = RedisRelease(trial, namespace, "Redis 8.8", chart, {"persistence": storage, **values}, chart)
            redis.install()
            check_redis_keeps_keys(redis)

        rabbitmq = RabbitMQ(trial, namespace, values={"replicas": 1, "persistence": storage, **declared(["orders"])})
        rabbitmq.install()
        message = {"routing_key": "orders", "payload": "a", "payload_encoding": "string", "properties": {}}
        rabbitmq.api("exchanges/%2F/amq.default/publish", "POST", message)
        restart(rabbitmq, "server")
        until("the message is still there", lambda: rabbitmq.api("queues/%2F/orders").get("messages") == 1, 60, every=1)

        rocketmq = Release(trial, namespace, "5.4.0", "rocketmq", {"nameServers": storage, "brokers": {"groups": 1, **storage}})
        rocketmq.install()
        check_broker_keeps_topic(rocketmq)
        rocketmq.helm_test()
        classes = {claim["spec"]["storageClassName"] for claim in trial.bed.api.list("persistentvolumeclaims", namespace)}
        trial.equal(classes, {"host-directory"}, "StorageClasses of the PVCs")


@contextmanager
def emulated_node(trial: Trial, mode: str) -> Iterator[None]:
    """Adds the node that runs under Debian 12's kernel. Only pods with a toleration run there."""
    bed, begun = trial.bed, time.monotonic()
    console = bed.explanations / f"emulated-{mode}.log"
    with console.open("w") as log, subprocess.Popen([TESTBED, "emulated-node", mode], stdout=log, stderr=log) as machine:

        def started() -> bool:
            if machine.poll() is not None:
                raise Failed(f"the emulated machine has stopped: {console.read_text()[-3000:]}")
            return f"{NODE} started with cgroup v2" in console.read_text()

        try:
            until(f"{NODE} starts (see {console})", started, 900, every=2)
            for condition in ("create", "condition=Ready"):
                output([*bed.kubectl, "wait", f"node/{NODE}", f"--for={condition}", "--timeout=300s"])
            output([*bed.kubectl, "taint", "node", NODE, "emulated:NoSchedule"])
            kernel = bed.api.ask("GET", f"/api/v1/nodes/{NODE}")["status"]["nodeInfo"]["kernelVersion"]
            trial.note(f"{NODE} is Ready in a {mode} after {time.monotonic() - begun:.0f} s, with Linux {kernel}")
            yield
        finally:
            machine.terminate()


def nfs_storage(trial: Trial) -> dict[str, Any]:
    """Creates a PersistentVolume on the emulated machine's export, and returns the values that claim it."""
    api, source = trial.bed.api, {"server": NFS_ADDRESS, "path": "/0"}
    spec = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": NFS_CLASS, "nfs": source}
    body = {"metadata": {"generateName": f"{NFS_CLASS}-"}, "spec": {**spec, "mountOptions": ["nfsvers=4.1", "hard", "noatime"]}}
    name = api.ask("POST", VOLUMES, body)["metadata"]["name"]
    trial.bed.leave_to_end(lambda: output([*trial.bed.kubectl, "delete", "pv", name, "--wait=false"]))
    return {"storage": {"className": NFS_CLASS}}


@scenario("debian-kernel", needs_power=True, alone=True, product="redis")
def debian_kernel(trial: Trial) -> None:
    """Under Debian 12's kernel, on a host and in a privileged container, a cgroup v2 node keeps a Redis release's keys on NFS."""
    for mode in ("host", "container"):
        with emulated_node(trial, mode), trial.bed.namespace("accept-debian-kernel") as namespace:
            release = RedisRelease(trial, namespace, "Redis 8.8", values={"persistence": nfs_storage(trial), "server": {"pod": ON_NODE}})
            release.install()
            facts = release.run(release.pod_names()[0], "stat -f --format=%T /data /sys/fs/cgroup; cat /sys/fs/cgroup/memory.max")
            trial.equal(facts.split(), ["nfs", "cgroup2fs", str(256 << 20)], "the volume, the cgroup version and the memory limit")
            check_redis_keeps_keys(release)


@scenario("debian-kernel-rocketmq", needs_power=True, alone=True, product="rocketmq")
def debian_kernel_rocketmq(trial: Trial) -> None:
    """A RocketMQ broker on that node keeps a topic on NFS through a restart."""
    with emulated_node(trial, "host"), trial.bed.namespace("accept-debian-kernel") as namespace:
        brokers = merged({"groups": 1, "replicasPerGroup": 0, "pod": ON_NODE}, nfs_storage(trial))
        release = Release(trial, namespace, "5.4.0", values={"brokers": brokers})
        release.install()
        check_broker_keeps_topic(release, 600)
