"""RocketMQ messages are recorded through faults, and restored into new releases."""

from __future__ import annotations

import math
import secrets
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager
from dataclasses import dataclass, replace
from datetime import datetime
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from .authority import Authority
from .bed import merged
from .dead_node import findings
from .java_program import JavaProgram, java_program
from .load import now
from .object_store import ObjectStore, backup_command
from .redis_cluster_site import age_key
from .redis_point_in_time import REFUSED, TARGET_LOSS_SECONDS, await_recorded, listed, recorder
from .release import OpenRelease, Release
from .rocketmq_controllers import ELECTED
from .rocketmq_history import REREAD, times
from .sabotage import pod_processes
from .second_cluster import second_cluster
from .trial import Trial, scenario, until

DECLARED = {
    "topics": [{"name": name, "queues": 2} for name in ("busy", "unread")],
    "consumerGroups": [{"name": "steady"}, {"name": "late"}],
}
RECORDED = {"backup": {"continuous": {"enabled": True}, "drill": {"enabled": True}}}
CLIENT_LEFT = {"consumers-missing"}


@dataclass
class Read:
    """The keys that a group has read long before it stopped, and all that it has read."""

    committed: set[str]
    accepted: set[str]


@dataclass
class Site:
    """A release with TLS, ACLs, NetworkPolicies and an encrypted backup."""

    release: Release
    keys: dict[str, str]

    @classmethod
    def prepare(cls, trial: Trial, namespace: str, store: ObjectStore, key: tuple[str, str], groups: int) -> Site:
        """Creates the Secrets. Each site has its own CA and administrator."""
        keys = {"accessKey": "administrator", "secretKey": secrets.token_hex(16)}
        with TemporaryDirectory() as directory:
            contents = {"administrator": keys, "age": {"identity": key[0]}, "certificates": Authority(Path(directory, "ca")).secret()}
        for name, content in contents.items():
            trial.bed.api.create("secrets", namespace, {"metadata": {"name": name}, "stringData": content})
        encryption = {"recipients": [key[1]], "identitySecretName": "age"}
        values = {
            "brokers": {"groups": groups},
            "controllers": {"count": 1},
            "tls": {"secretName": "certificates", "enforced": True},
            "accessControl": {"secretName": "administrator", "enforced": True},
            "networkPolicy": {"enabled": True},
            "backup": {"enabled": True, "schedule": "", "destination": store.location, "encryption": encryption},
        }
        return cls(OpenRelease(trial, namespace, "5.4.0", values=merged(ELECTED, values)), keys)

    def client(self, home: str) -> AbstractContextManager[JavaProgram]:
        """The Java client."""
        environment = {"ACCESS_KEY": self.keys["accessKey"], "SECRET_KEY": self.keys["secretKey"], "JDK_JAVA_OPTIONS": "-Dtls.enable=true"}
        return java_program(self.release.bed, Path(home), ["Courier", self.release.name_server(0)], environment)


def enable(release: Release, values: dict[str, Any]) -> datetime:
    """Starts the recorder, which restarts no broker. Returns a time that it can restore."""
    before = release.broker_lives()
    release.succeed("upgrade", values)
    release.trial.equal(release.broker_lives(), before, "UID and restarts of each broker")
    return await_recorded(release)


def replace_pod(release: Release, name: str) -> None:
    """Deletes a broker's pod, and waits for the next one."""
    old = release.broker_lives()[name]
    release.bed.api.delete("pods", release.namespace, name)
    until("the pod is replaced", lambda: release.broker_lives().get(name, old) != old, 180)
    release.await_ready(240)


def record_through_faults(release: Release, store: ObjectStore) -> None:
    """Failovers, a new recorder, a storage outage and a scale-out leave no gap."""
    for name in release.broker_lives():
        replace_pod(release, name)
    release.bed.api.delete("pods", release.namespace, recorder(release), 0)
    store.limit(0)
    until("doctor reports the outage", lambda: "recording-behind" in findings(release), 240, every=5)
    store.limit(math.inf)
    release.succeed("upgrade", {"brokers": {"groups": 2}})
    await_recorded(release)
    found = listed(release)
    release.trial.equal(([window["groups"] for window in found["windows"]], found["gaps"]), ([2], []), "groups by window, and gaps")


def restore_with_a_kill(release: Release, text: str, *flags: str) -> str:
    """Restores, and kills the Job once its log has a text."""
    begun = now()
    with ThreadPoolExecutor() as pool:
        restore = pool.submit(backup_command, release, "restore", *flags)
        until(f"the Job logs {text}", lambda: (restore.done() and restore.result()) or text in release.hook_logs(begun), 300, 0.2)
        [job] = pod_processes(release, "job-name", "midships-hook")
        job.signal(signal.SIGKILL)
        return restore.result()


def check_consumers(trial: Trial, client: JavaProgram, sent: dict[str, float], read: Read, moment: float) -> float:
    """A late group gets every message up to a time, and the other one resumes. Returns the time of the newest message."""
    client("consume", "late", "unread,busy")
    received = client.receives("late", {key for key, time in sent.items() if time < moment})
    client("consume", "steady", "busy")
    again = client.receives("steady", {key for key, time in sent.items() if key.startswith("busy") and time < moment} - read.accepted)
    trial.equal(sorted(set(again) & read.committed), [], "the old messages that the group reads again")
    trial.equal(client("find", "unread", "unread-1"), ["unread-1"], "the oldest message, by its key")
    client("send", "busy", 4, 10)
    return max(sent.get(key, 0) for key in client.receives("late", set(received)))


def consume_for_a_while(client: JavaProgram) -> Read:
    """Leaves a group behind the flow, and returns what it has read."""
    client("send", "unread", 80, 500_000)
    client("flow", "busy")
    client("consume", "steady", "busy")
    until("the group has read messages", lambda: len(client("accepted", "steady")) > 50, 120, 1)
    committed = set(client("accepted", "steady"))
    time.sleep(REREAD / 2)
    client("stop", "steady")
    return Read(committed, set(client("accepted", "steady")))


@scenario("rocketmq-point-in-time", needs_power=True, alone=True)
def point_in_time(trial: Trial) -> None:
    """With controllers, TLS, ACLs and encryption: records through failovers, an outage and a scale-out, and restores on another cluster."""
    with second_cluster(trial.bed) as second, TemporaryDirectory() as home, trial.bed.namespace("accept-rocketmq-bucket") as namespace:
        store = ObjectStore(trial, namespace, is_shared=True)
        key, wrong_key = age_key(store, "identity"), age_key(store, "wrong")
        with trial.bed.lane().namespace("accept-rocketmq-recorded") as first:
            store.share(first)
            source = Site.prepare(trial, first, store, key, 1)
            source.release.change(DECLARED)
            source.release.install()
            with source.client(home) as client:
                read = consume_for_a_while(client)
                early = enable(source.release, RECORDED)
                record_through_faults(source.release, store)
                trial.check("drill passed" in backup_command(source.release, "drill"), "the drill did not pass")
                trial.check("has messages" in backup_command(source.release, "restore", "--to", "latest", exit_code=REFUSED), "no refusal")
                store.limit(0)
                lost = time.time()
                client("pause")
                sent = times(client("times"))
        store.limit(math.inf)
        second.api.ask("POST", "/api/v1/namespaces", {"metadata": {"name": "recovered"}})
        store.share("recovered", second)
        target = Site.prepare(replace(trial, bed=second), "recovered", store, wrong_key, 2)
        target.release.install()
        target.release.helm_test()
        origin = ["--from", f"{first}/{source.release.full_name}"]
        refusal = lambda *flags: backup_command(target.release, "restore", *origin, *flags, exit_code=REFUSED)  # noqa: E731
        trial.check("key" in refusal("--to", "latest"), "the wrong key is not named")
        second.api.delete("secrets", "recovered", "age")
        second.api.create("secrets", "recovered", {"metadata": {"name": "age"}, "stringData": {"identity": key[0]}})
        trial.check("brokers.groups" in refusal("--to", early.isoformat()), "the group count is not named")
        begun = time.time()
        backup_command(target.release, "restore", *origin, "--to", "latest")
        trial.figure("RTO of the restore command, seconds", round(time.time() - begun))
        with target.client(home) as client:
            loss = lost - check_consumers(trial, client, sent, read, lost - TARGET_LOSS_SECONDS)
        trial.figure("RPO, seconds", round(loss, 1))
        trial.equal(set(findings(target.release)) - CLIENT_LEFT, {"single-node"}, "the findings of doctor")


@scenario("rocketmq-restore-messages")
def restore_messages(trial: Trial) -> None:
    """4.9.7 without controllers: a time is restored after `helm test` with the Job killed, and the replica is a whole copy."""
    with trial.bed.namespace("accept-rocketmq-restore") as namespace, TemporaryDirectory() as home:
        store = ObjectStore(trial, namespace)
        backup = {"enabled": True, "schedule": "", "destination": store.location}
        values = {"brokers": {"groups": 1, "replication": "Synchronous"}, "backup": backup}
        source = OpenRelease(trial, namespace, "4.9.7", "old", merged(values, DECLARED))
        target = OpenRelease(trial, namespace, "4.9.7", "new", merged(values, RECORDED))
        source.install()
        with java_program(trial.bed, Path(home), ["Courier", source.name_server(0)]) as client:
            read = consume_for_a_while(client)
            moment = enable(source, RECORDED)
            client("pause")
            sent = times(client("times"))
        source.helm("uninstall")
        target.install()
        target.helm_test()
        restore_with_a_kill(target, "copying", "--from", f"{namespace}/{source.full_name}", "--to", moment.isoformat())
        with java_program(trial.bed, Path(home), ["Courier", target.name_server(0)]) as client:
            newest = check_consumers(trial, client, sent, read, moment.timestamp())
        trial.check(newest < moment.timestamp() + 1, f"a message from {newest - moment.timestamp():.1f} seconds later was restored")
        await_recorded(target)
        trial.check("drill passed" in backup_command(target, "drill"), "the restored release cannot be restored in turn")
        trial.equal(set(findings(target)) - CLIENT_LEFT, set(), "the findings of doctor")
        again = backup_command(target, "restore", "--from", f"{namespace}/{source.full_name}", "--to", "latest", exit_code=REFUSED)
        trial.check("already restored" in again, f"a second restore does not name the first: {again}")
