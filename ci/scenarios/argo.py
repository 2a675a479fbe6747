"""Name server changes and a terminated sync under Argo CD's sync library, and plain `kubectl apply`."""

from __future__ import annotations

import json

from .application import Application, render
from .bed import Bed, output
from .kubernetes import lives, ready, versions
from .load import Load, now
from .redis_release import RedisRelease
from .release import Release
from .rocketmq_faults import uninstalled
from .rocketmq_name_servers import settled
from .trial import Trial, scenario, until


def as_objects(bed: Bed, documents: str) -> list[dict]:
    """The objects of a stream of YAML documents, read as kubectl reads them."""
    shown = output([*bed.kubectl, "create", "--dry-run=client", "-o", "json", "-f", "-"], input=documents)
    decoder, objects, place = json.JSONDecoder(), [], 0
    while place < len(shown.rstrip()):
        found, end = decoder.raw_decode(shown, place)
        objects += found["items"] if found["kind"] == "List" else [found]
        place = end + len(shown[end:]) - len(shown[end:].lstrip())
    return objects


def as_list(objects: list[dict]) -> str:
    """Objects as one input of kubectl."""
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})


@scenario("argo-phases")
def argo_phases(trial: Trial) -> None:
    """As Argo CD syncs the chart: install, name servers 1, 3, 1 under load with pruning, a sync without a change, deletion."""
    with trial.bed.namespace("accept-argo") as namespace:
        trial.bed.images("rocketmq:5.4.0")
        release = Release(trial, namespace, "5.4.0", values={"brokers": {"replicasPerGroup": 0}})
        application = Application(release)
        trial.figure("first sync", f"{application.sync():.1f} s")
        until("all pods are ready", lambda: all(ready(pod) for pod in release.pods()), 120)
        load = Load(release, watched=3)
        before = release.broker_lives()
        scale(trial, application, load, 3, {})
        trial.equal(application.pruned, [], "objects that were pruned with more name servers")
        scale(trial, application, load, 1, {"networkPolicy": {"enabled": False}})
        policies = [f"NetworkPolicy/{release.full_name}", f"NetworkPolicy/{release.full_name}-hook"]
        trial.equal(sorted(application.pruned), policies, "objects that were pruned with fewer name servers and no NetworkPolicy")
        trial.equal(release.broker_lives(), before, "uid and restarts of each broker")
        load.finish()
        load.remove()
        sync_without_a_change(trial, application)
        application.run("delete")
        uninstalled(trial, release, "the deletion of the application")


def scale(trial: Trial, application: Application, load: Load, count: int, change: dict) -> None:
    """Syncs another number of name servers and checks what every name server lists."""
    release = application.release
    release.change({"nameServers": {"count": count}, **change})
    seconds = application.sync()
    returned = now()
    load.check_listed(count, returned)
    load.check_copied(count, returned, ("ORDER_TOPIC_CONFIG",))
    trial.equal(release.list_for_restarts(), release.name_servers(count), "name servers that a restarted broker would read")
    trial.equal(len(release.pods("name-server")), count, "name servers that are left")
    trial.figure(f"sync to {count} name servers", f"{seconds:.1f} s")
    trial.note(f"synced to {count} name servers")


def sync_without_a_change(trial: Trial, application: Application) -> None:
    """Syncs once more: no object has another version, no pod is another one, the journal is the same."""
    release, api = application.release, trial.bed.api
    own = {f"configmaps/{release.full_name}-{name}" for name in ("journal", "operations")}
    before, pods, journal = settled(trial, release.namespace, own), lives(release.pods()), release.journal()
    trial.figure("sync without a change", f"{application.sync():.1f} s")
    trial.equal(versions(api, release.namespace, own), before, "versions of all objects but journal, lease and Events")
    trial.equal((lives(release.pods()), release.journal()), (pods, journal), "pods and journal after a sync without a change")
    trial.equal(application.pruned, [], "objects that were pruned without a change")


@scenario("argo-recovery", product="redis")
def argo_recovery(trial: Trial) -> None:
    """In Argo CD's order, a sync with corrected values replaces a Pending pod and keeps its data."""
    with trial.bed.namespace("accept-argo-recovery") as namespace:
        release = RedisRelease(trial, namespace, "Redis 8.6")
        trial.bed.images(release.image)
        application = Application(release)
        trial.figure("first sync", f"{application.sync():.1f} s")
        (pod,) = release.pod_names()
        release.cli(pod, "SET", "kept", "yes")
        good, begun = release.values, now()
        release.change({"checkReplacements": False, "server": {"pod": {"nodeSelector": {"no-such": "node"}}}})
        application.run("sync", terminate=lambda: "Unschedulable" in release.hook_logs(begun))
        trial.equal([found["status"]["phase"] for found in release.pods()], ["Pending"], "pod phases after the bad sync")
        release.values = good
        trial.figure("corrected sync", f"{application.sync():.1f} s")
        trial.equal(release.cli(pod, "GET", "kept").strip(), "yes", "the key written before the bad sync")


@scenario("kubectl-apply")
def kubectl_apply(trial: Trial) -> None:
    """`helm template | kubectl apply` with both Helms: a cluster that works, and Jobs that end well; the same again is no change."""
    with trial.bed.namespace("accept-kubectl") as namespace:
        trial.bed.images("rocketmq:5.4.0")
        release = Release(trial, namespace, "5.4.0", values={"brokers": {"groups": 1, "replicasPerGroup": 0}})
        for major in (4, 3):
            apply_rendered(trial, release, major)
        until("all pods are ready", lambda: all(ready(pod) for pod in release.pods()), 300)
        for phase in ("before", "after"):
            name = f"{release.full_name}-{phase}"
            output([*trial.bed.kubectl, "wait", "--namespace", namespace, f"job/{name}", "--for=condition=Complete", "--timeout=300s"])
        load = Load(release, watched=1)
        load.await_listed(1)
        load.finish()


def apply_rendered(trial: Trial, release: Release, major: int) -> None:
    """Pipes what a Helm renders into kubectl."""
    objects = as_list(as_objects(trial.bed, render(release, major)))
    words = ["apply", "--namespace", release.namespace, "-f", "-"]
    said = output([*trial.bed.kubectl, *words], input=objects).splitlines()
    trial.note(f"Helm {major}: {len(said)} objects applied")
