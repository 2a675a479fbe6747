"""RocketMQ: a synchronous master with a fixed role loses its only replica."""

from __future__ import annotations

import signal
import time

from .dead_node import findings, follow
from .load import Load
from .prometheus import in_network
from .release import Release
from .rocketmq_client import SEND, Server
from .rocketmq_lost_master import MASTER, REPLICA, create_topic
from .rocketmq_remoting import exchange
from .sabotage import pod_processes
from .safe_defaults import await_sends
from .trial import Trial, scenario, until

CONFIGURE, CONFIGURATION, QUEUE_END = 25, 26, 30
PERMISSION, REFUSAL = "brokerPermission", "startAcceptSendRequestTimeStamp"
READ_ONLY, ALONE, OPEN = "4", "5", "6"
LONGEST_STOP_SECONDS = 5
PROBE = "probe"


class Group:
    """The first broker group of a release."""

    def __init__(self, release: Release) -> None:
        """Creates a topic that the load does not use."""
        self.release, self.replica = release, f"{release.full_name}-{REPLICA}"
        service = release.bed.api.get("services", release.namespace, f"{release.full_name}-{MASTER.removesuffix('-0')}") or {}
        self.master = Server(f"{service['spec']['clusterIP']}:10911", keys=release.administrator)
        create_topic(release, PROBE)

    def setting(self, name: str) -> str:
        """A setting of the master. It starts no process, so that it can time the write stop."""
        _, body = in_network(lambda: exchange(self.master.address, CONFIGURATION, {}, b"", self.master.keys.split()))
        return next(line.partition("=")[2] for line in body.decode().splitlines() if line.startswith(f"{name}="))

    def await_setting(self, name: str, value: str, seconds: float) -> None:
        """Waits until the master has a setting."""
        until(f"the master has {name}={value}", lambda: self.setting(name) == value, seconds, every=0.2)

    def signal_replica(self, program: str, number: int) -> None:
        """Signals a program in the replica's pod."""
        [process] = pod_processes(self.release, f"statefulset.kubernetes.io/pod-name={self.replica}", program)
        self.release.trial.check(process.signal(number), f"{program} has already ended in {self.replica}")

    def check_refuses(self) -> None:
        """The master rejects the send of a producer with a stale route, and stores nothing."""
        fields = {"producerGroup": "scenario", "defaultTopic": "TBW102", "defaultTopicQueueNums": 1, "sysFlag": 0, "bornTimestamp": 1}
        response = self.master.response(SEND, "parcel", topic=PROBE, queueId=0, flag=0, properties="", **fields)
        self.release.trial.check("unable to service" in response.get("remark", ""), f"the master does not refuse a send: {response}")
        end = self.master.response(QUEUE_END, topic=PROBE, queueId=0)["extFields"]["offset"]
        self.release.trial.check(int(end) <= 0, "the master has stored a send that it refused")


def failed_sends(load: Load) -> dict[str, int]:
    """The sends so far that ended with an error, and those that no replica has confirmed."""
    progress = load.progress()
    return {name: progress[name] for name in ("sendErrors", "notReplicated")}


@scenario("rocketmq-only-replica", needs_power=True)
def only_replica(trial: Trial) -> None:
    """An eviction of the only replica fails no send. After a kill, its master takes none within five seconds, until it gets consent."""
    with trial.bed.namespace("accept-only-replica") as namespace:
        release = Release(trial, namespace, "5.4.0")
        release.install()
        group, load = Group(release), Load(release, watched=1, rate=50)
        evict(group, load)
        kill(group, load)
        accept_single_copy(group)
        load.finish(send_errors=None, least=3_000)
        keep_foreign_stop(group)


def evict(group: Group, load: Load) -> None:
    """The master pauses while its replica restarts."""
    release = group.release
    release.bed.api.delete("pods", release.namespace, group.replica)
    group.await_setting(PERMISSION, READ_ONLY, 60)
    group.await_setting(PERMISSION, OPEN, 240)
    release.await_ready()
    load.await_listed(1)
    await_sends(load)
    release.trial.equal(failed_sends(load), {"sendErrors": 0, "notReplicated": 0}, "failed sends after the eviction")


def kill(group: Group, load: Load) -> None:
    """Kills the replica and keeps it away. The sends fail only until the master refuses them."""
    release, trial = group.release, group.release.trial
    # A frozen supervisor neither ends the container, which would restart, nor lets the agent drain the master.
    group.signal_replica("midships-pod", signal.SIGSTOP)
    try:
        group.signal_replica("java", signal.SIGKILL)
        killed = time.monotonic()
        group.await_setting(PERMISSION, ALONE, 30)
        seconds = time.monotonic() - killed
        release.scale_stateful_sets(group.replica.removesuffix("-0"), 0)
    finally:
        group.signal_replica("midships-pod", signal.SIGKILL)
    group.check_refuses()
    await_sends(load)
    failed = failed_sends(load)
    trial.figure("write stop after the kill", f"{seconds:.1f} s")
    trial.figure("failed sends after the kill", failed)
    trial.note(f"the master took no sends {seconds:.1f} s after the kill; failed sends: {failed}")
    trial.check(seconds <= LONGEST_STOP_SECONDS, f"the master took sends for {seconds:.1f} s without a replica")
    await_sends(load)
    trial.equal(failed_sends(load), failed, "failed sends while the replica stays away")
    trial.equal(group.setting(PERMISSION), ALONE, "the permission while the replica stays away")


def accept_single_copy(group: Group) -> None:
    """The command of `doctor` opens the master, which waits for its replica again once that has caught up."""
    release = group.release
    until("doctor names it", lambda: "accept-single-copy" in findings(release).get("writes-rejected", {}).get("command", ""), 60, 2)
    follow(release, "writes-rejected")
    release.trial.equal(group.setting(PERMISSION), OPEN, "the permission after the consent")
    group.master.send(PROBE, 0, "one copy")
    release.scale_stateful_sets(group.replica.removesuffix("-0"), 1)
    group.await_setting("brokerRole", "SYNC_MASTER", 240)
    release.await_ready()
    group.await_setting(PERMISSION, OPEN, 30)
    group.master.send(PROBE, 0, "two copies")


def keep_foreign_stop(group: Group) -> None:
    """A person's write stop outlasts the loss and the return of the replica. The earlier consent does not cover that loss."""
    trial = group.release.trial
    group.master.call(CONFIGURE, f"{PERMISSION}={READ_ONLY}")
    group.signal_replica("java", signal.SIGKILL)
    until("the master refuses sends again", lambda: group.setting(REFUSAL) != "0", 30, every=0.2)
    trial.equal(group.setting(PERMISSION), READ_ONLY, "a person's permission without a replica")
    group.await_setting(REFUSAL, "0", 240)
    time.sleep(3)  # several rounds of the master's agent
    trial.equal(group.setting(PERMISSION), READ_ONLY, "a person's permission after the replica's return")
