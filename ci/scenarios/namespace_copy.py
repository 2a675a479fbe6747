"""A release that is restored into another namespace never joins its original."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable
from dataclasses import replace
from typing import Any, TypeVar

from .bed import command_result, output
from .chart_release import ChartRelease
from .gitops import check_keys, write_keys
from .kubernetes import lives, ready
from .rabbitmq_release import RabbitMQ
from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .release import Release
from .rocketmq_recovery import SINGLE, store_message, stored_bytes
from .trial import Trial, scenario, until

KINDS = "secret,configmap,serviceaccount,role,rolebinding,service,networkpolicy,pdb,cronjob,statefulset,deployment"
SMALL_SENTINEL = {"servers": {"replicas": 1, "minReplicas": 0}}
AnyRelease = TypeVar("AnyRelease", bound=ChartRelease)


def kubectl(release: ChartRelease, *words: str) -> list[object]:
    """A kubectl command in a release's namespace."""
    return [*release.bed.kubectl, "--namespace", release.namespace, *words]


def copy_objects(original: ChartRelease, copy: ChartRelease, kinds: str) -> None:
    """Restores objects as Velero does: without status, owners and allocated addresses, and with remapped subjects."""
    items = json.loads(output(kubectl(original, "get", kinds, "--output=json")))["items"]
    items = [item for item in items if item["metadata"]["name"].startswith((original.name, "data-"))]
    for item in items:
        kept = {key: item["metadata"].get(key) for key in ("name", "labels", "annotations")}
        item["metadata"] = kept
        item.pop("status", None)
        spec = item.get("spec", {})
        if spec.get("clusterIP") != "None":
            spec.pop("clusterIP", None)
        for key in ("clusterIPs", "volumeName"):
            spec.pop(key, None)
        if item["kind"] == "PersistentVolumeClaim":
            kept["annotations"] = None
        for subject in item.get("subjects", []):
            subject["namespace"] = copy.namespace
    output(kubectl(copy, "create", "--filename=-"), input=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))


def copy_volume(original: ChartRelease, copy: ChartRelease, pod: dict[str, Any]) -> None:
    """Fills the copy's PVC with the files of a running pod."""
    name, server = pod["metadata"]["name"], pod["spec"]["containers"][0]
    [path] = [mount["mountPath"] for mount in server["volumeMounts"] if mount["name"] == "data"]
    mounts = [{"name": "data", "mountPath": path}]
    container = {key: server[key] for key in ("name", "image", "securityContext")} | {"command": ["sleep", "600"], "volumeMounts": mounts}
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": f"data-{name}"}}]
    spec = {"containers": [container], "volumes": volumes, "securityContext": pod["spec"]["securityContext"]}
    helper, api = f"filling-{name}", copy.bed.api
    api.create("pods", copy.namespace, {"metadata": {"name": helper}, "spec": spec})
    until("the volume is mounted", lambda: ready(api.get("pods", copy.namespace, helper) or {}), 120)
    pack = kubectl(original, "exec", name, "-c", server["name"], "--", "sh", "-c", f"cd {path} && ls -A | tar -cSf - -T -")
    archive = subprocess.run(list(map(str, pack)), capture_output=True, check=False).stdout
    subprocess.run(list(map(str, kubectl(copy, "exec", "-i", helper, "--", "tar", "-xf", "-", "-C", path))), input=archive, check=True)
    api.delete("pods", copy.namespace, helper, seconds_of_grace=0)


def logs(release: ChartRelease, name: str) -> str:
    """The logs of all containers of a pod or a Job."""
    return command_result(kubectl(release, "logs", name, "--all-containers")).stdout


def check_copied_objects(original: ChartRelease, copy: ChartRelease) -> None:
    """Every server and Job of the copy refuses to start, and names the remedy."""
    copy_objects(original, copy, KINDS)
    output(kubectl(copy, "create", "job", "repair", f"--from=cronjob/{copy.full_name}-after"))
    remedy = f"run helm install in {copy.namespace}"
    for name in [*lives(original.pods()), "job/repair"]:
        until(f"{name} of the copy refuses to start", lambda name=name: remedy in logs(copy, name), 180, every=2)  # type: ignore[misc]
    copy.trial.check(not any(map(ready, copy.pods())), "a pod of the copy is Ready")


def with_copies(original: AnyRelease, fill: Callable[[AnyRelease], object], check: Callable[[AnyRelease, AnyRelease], None]) -> None:
    """Copies a release twice: all objects, and then only volumes and Secrets, as the guide says."""
    bed = original.bed
    with bed.namespace(original.namespace):
        original.install()
        fill(original)
        before = lives(original.pods())
        with bed.namespace(f"{original.namespace}-objects") as namespace:
            check_copied_objects(original, replace(original, namespace=namespace))
        with bed.namespace(f"{original.namespace}-volumes") as namespace:
            copy = replace(original, namespace=namespace)
            copy_objects(original, copy, "persistentvolumeclaim,secret")
            for pod in original.pods():
                if any("persistentVolumeClaim" in volume for volume in pod["spec"]["volumes"]):
                    copy_volume(original, copy, pod)
            check(original, copy)
        original.trial.equal(lives(original.pods()), before, "uid and restarts of the original's pods")
        original.trial.note(f"the copies of {original.chart_name} left their original alone")


def check_redis(original: RedisRelease, copy: RedisRelease) -> None:
    """The copy has the keys, and neither side knows an address of the other."""
    copy.install()
    check_keys(copy)
    check_keys(original)
    question = ("CLUSTER", "NODES") if copy.chart_name == CLUSTER else ("INFO", "replication")
    for own, other in ((original, copy), (copy, original)):
        foreign = [f".{other.namespace}.svc", *(f" {pod['status']['podIP']}:" for pod in other.pods())]
        for pod in own.pod_names():
            answer = own.cli(pod, *question)
            own.trial.check(not any(address in answer for address in foreign), f"{pod} in {own.namespace} knows the other side: {answer}")


def check_rocketmq(original: Release, copy: Release) -> None:
    """The copy has the message, and what is sent to it stays there."""
    copy.install()
    stored = stored_bytes(original)
    copy.trial.equal(stored_bytes(copy), stored, "commit log offset of the copy")
    copy.trial.check(store_message(copy) > stored == stored_bytes(original), "a send to the copy did not stay there")


def check_rabbitmq(original: RabbitMQ, copy: RabbitMQ) -> None:
    """A node's name is part of its data, so the copy refuses to start."""
    helm = copy.begin("install")
    until("the copy refuses its volume", lambda: "cannot be renamed" in logs(copy, copy.pod(0)), 180, every=2)
    helm.kill()
    original.check_one_cluster()


@scenario("namespace-copy", needs_power=True)
def namespace_copy(trial: Trial) -> None:
    """In each family, copied objects refuse to start, and a release on copied volumes runs on its own or refuses."""
    for chart, values in ((SENTINEL, SMALL_SENTINEL), (CLUSTER, {"shards": {"replicasPerShard": 0}})):
        with_copies(RedisRelease(trial, f"accept-copy-{chart}", "Redis 7.0", chart_name=chart, values=values), write_keys, check_redis)
    with_copies(Release(trial, "accept-copy-rocketmq", "5.4.0", values={"brokers": SINGLE}), store_message, check_rocketmq)
    with_copies(RabbitMQ(trial, "accept-copy-rabbitmq", values={"replicas": 1}), RabbitMQ.check_one_cluster, check_rabbitmq)
