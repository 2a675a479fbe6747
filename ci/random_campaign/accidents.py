"""Accidents that happen to a release. Each ends by itself, and notes whether it has found a victim."""

from __future__ import annotations

import signal
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, contextmanager
from random import Random
from threading import Event

from judges.judge import eventually
from scenarios.sabotage import pod_processes
from scenarios.trial import until

from . import people, volumes
from .lateness import admit_late, held_back, waiting
from .scene import Pod, Scene, name_of
from .surroundings import limited

PROGRAMS = ("redis-server", "valkey-server", "redis-sentinel", "beam.smp", "java")


def signaller(scene: Scene, pods: list[Pod]) -> Callable[[signal.Signals], bool]:
    """A function that signals the server processes which these pods have now, and returns whether there were any."""
    selector = f"statefulset.kubernetes.io/pod-name in ({','.join(map(name_of, pods))})"
    processes = [process for program in PROGRAMS for process in pod_processes(scene.release, selector, program)]
    return lambda number: sum(process.signal(number) for process in processes) > 0


def hang(scene: Scene) -> bool:
    """Stops the server processes for a while."""
    send = signaller(scene, scene.victims)
    if has_hit := send(signal.SIGSTOP):
        time.sleep(scene.step.seconds)
        send(signal.SIGCONT)
    return has_hit


def kill_job(scene: Scene) -> bool:
    """Kills the hook program of each running Job."""
    return sum(process.signal(signal.SIGKILL) for process in pod_processes(scene.release, "job-name", "midships-hook")) > 0


def kill_deployer(scene: Scene) -> bool:
    """Kills Helm, or terminates Argo CD's sync."""
    if interrupt := scene.subject.interrupt:
        interrupt()
    return bool(interrupt)


def delete_pods(scene: Scene) -> bool:
    """Deletes pods with their usual grace period, as a drain does."""
    pods = scene.now(scene.victims)
    for pod in pods:
        scene.release.bed.api.delete("pods", scene.release.namespace, name_of(pod))
    return bool(pods)


def power_off(scene: Scene, pods: list[Pod]) -> None:
    """Ends pods at the same instant, and gives their servers no time to hand over."""
    send = signaller(scene, pods)
    send(signal.SIGSTOP)
    for pod in pods:
        scene.release.bed.api.delete("pods", scene.release.namespace, name_of(pod), seconds_of_grace=1)
    send(signal.SIGKILL)


def lose_volumes(scene: Scene, pods: list[Pod]) -> bool:
    """Deletes pods with their PVCs."""
    for claim in volumes.claims_of(pods):
        scene.release.bed.api.delete("persistentvolumeclaims", scene.release.namespace, claim)
    power_off(scene, pods)
    return True


def outage(scene: Scene, pods: list[Pod], meanwhile: Callable[[], None] = lambda: None) -> bool:
    """Kills pods together. They return in a drawn order, in which a master that was aimed at is last."""
    release, step, order, is_over = scene.release, scene.step, list(map(name_of, pods)), Event()
    Random(step.victim).shuffle(order)
    order.sort(key=lambda name: step.hits_master and name == name_of(scene.victim))
    with held_back(release, order):
        old = {pod["metadata"]["uid"] for pod in scene.now(pods)}
        power_off(scene, pods)
        until("the killed pods are gone", lambda: not old & {pod["metadata"]["uid"] for pod in scene.now(pods)}, 120)
        meanwhile()
        # A scale-in or a stop may have removed some for good.
        eventually(lambda: set(order) <= set(waiting(release)), 10)
        is_over.set()
        admit_late(release, {name: step.seconds * rank / max(len(order) - 1, 1) for rank, name in enumerate(order)}, is_over)
    return bool(old)


def days_later(scene: Scene) -> bool:
    """Lets days pass while no pod runs. A running release loses power for that."""
    if scene.step.is_between:
        volumes.age(scene.release, scene.pods)
        return True
    return outage(scene, scene.pods, lambda: volumes.age(scene.release, scene.pods))


def partition(scene: Scene) -> bool:
    """Drops the traffic of pods on their nodes, except for the kubelet's probes."""
    places = [(pod["spec"]["nodeName"], pod["status"]["podIP"]) for pod in scene.now(scene.victims) if "podIP" in pod["status"]]
    with ExitStack() as stack:
        for node, address in places:
            for side in ("-s", "-d"):
                iptables, rule = ("node", node, "iptables", "-w", "-t", "mangle"), ("FORWARD", side, address, "-j", "DROP")
                scene.release.bed.testbed(*iptables, "-I", *rule)
                stack.callback(scene.release.bed.testbed, *iptables, "-D", *rule)
        time.sleep(scene.step.seconds if places else 0)
    return bool(places)


@contextmanager
def late_pods(scene: Scene) -> Iterator[None]:
    """The next pod of each victim is late. If no operation runs, a drain replaces them."""
    late = [scene.victim] if scene.step.accident == "lost-copies" else scene.victims
    delays, is_over = dict.fromkeys(map(name_of, late), scene.step.seconds), Event()
    with held_back(scene.release, delays), ThreadPoolExecutor(1) as pool:
        admissions = pool.submit(admit_late, scene.release, delays, is_over)
        try:
            if scene.step.kind == "wait":
                delete_pods(scene)
                until("the pods are replaced", lambda: not any("deletionTimestamp" in pod["metadata"] for pod in scene.now(late)), 400)
                eventually(lambda: len(scene.now(late)) == len(late), 10)
            yield
        finally:
            is_over.set()
        scene.has_hit |= admissions.result()


def lose_copies(scene: Scene) -> AbstractContextManager[None]:
    """Only the victim's volume remains of a group that is not running, and its pod is late."""
    scene.has_hit = lose_volumes(scene, [pod for pod in scene.group if pod != scene.victim and "-controller-" not in name_of(pod)])
    return late_pods(scene)


@contextmanager
def full_volumes(scene: Scene) -> Iterator[None]:
    """The victims' volumes are full until the operation ends, or until an administrator notices."""
    with limited(volumes.filled(scene.release, scene.victims)) as scene.has_hit:
        # Long enough for the stock client to write, and for a server to try to save.
        time.sleep(scene.step.seconds if scene.step.kind == "wait" else 3)
        yield


# These strike at one moment of an operation.
STRIKES: dict[str, Callable[[Scene], bool]] = {
    "killed-job": kill_job,
    "killed-helm": kill_deployer,
    "killed-server": lambda scene: signaller(scene, scene.victims)(signal.SIGKILL),
    "deleted-pod": delete_pods,
    "hung-server": hang,
    "partition": partition,
    "lost-volume": lambda scene: lose_volumes(scene, [scene.victim]),
    "group-outage": lambda scene: outage(scene, scene.group),
    "days-later": days_later,
    "second-restart": people.restart,
    "second-upgrade": people.upgrade,
    "second-rollback": people.roll_back,
}
# These are in place before its command begins.
CONDITIONS: dict[str, Callable[[Scene], AbstractContextManager[None]]] = {
    "late-pod": late_pods,
    "lost-copies": lose_copies,
    "full-volume": full_volumes,
    "helm-timeout": people.impatient,
    "hand-edit": people.edited,
}
# The others control processes, nodes or the API server's machine, which only the test bed allows.
NEED_POWER = {*STRIKES, *CONDITIONS} - {"killed-helm", "deleted-pod", "hand-edit", *people.OVERLAPS}
