"""RocketMQ without controllers: a master loses the end of its commit log, or cannot load it."""

from __future__ import annotations

from .dead_node import findings, follow
from .member_operations import act, refuse
from .release import OpenRelease, Release
from .rocketmq_groups import RUNTIME, asked
from .rocketmq_lost_master import MASTER, REPLICA, lose_volume, send_to_new_topic, shell
from .trial import Trial, scenario, until

FIRST_FILE = "/data/store/commitlog/00000000000000000000"


def holds(release: Release, pod: str, topic: str) -> bool:
    """Whether a broker's commit log has a message of a topic."""
    return shell(release, pod, f"head -c 1000000 {FIRST_FILE} 2>/dev/null | grep -a -c {topic} || true").strip() != "0"


def send(release: Release, topic: str) -> None:
    """Sends one message, and waits until the replica has it."""
    send_to_new_topic(release, topic)
    until(f"the replica has {topic}", lambda: holds(release, REPLICA, topic), 60, 1)


def restart_master(release: Release, script: str) -> None:
    """Damages the master's store, and replaces its pod."""
    name = f"{release.full_name}-{MASTER}"
    old = release.broker_lives()[name][0]
    shell(release, MASTER, script)
    release.bed.api.delete("pods", release.namespace, name, seconds_of_grace=1)
    until("the pod is replaced", lambda: release.broker_lives().get(name, (old,))[0] != old, 120)


def lose_message(release: Release, topic: str) -> None:
    """Leaves a message only on the replica, as a power loss of the master would."""
    end = asked(release, 0, RUNTIME)["table"]["commitLogMaxOffset"]
    send(release, topic)
    restart_master(release, f"dd if=/dev/zero of={FIRST_FILE} bs=1 seek={end} count=4096 conv=notrunc 2>/dev/null")
    release.await_ready(240)


@scenario("rocketmq-diverged")
def diverged(trial: Trial) -> None:
    """A replica that is ahead restores its master. One that differs at equal offsets is reported, and goes only with consent."""
    with trial.bed.namespace("accept-diverged") as namespace:
        release = OpenRelease(trial, namespace, "5.4.0", values={"brokers": {"groups": 1}})
        release.install()
        send(release, "kept-1")

        lose_message(release, "kept-2")
        refuse(release, "bytes ahead", "rebuild", REPLICA)
        follow(release, "replica-diverged")
        trial.check(holds(release, MASTER, "kept-2"), "the master lacks the message that only the replica had")

        lose_message(release, "lost-3")
        send_to_new_topic(release, "next-3")
        send(release, "next-4")
        refuse(release, "diverged", "rebuild", REPLICA)
        refuse(release, "diverged", "rebuild", MASTER, "--accept-data-loss")
        said = release.refused("upgrade", {"brokers": {"replicasPerGroup": 0}})
        trial.check("diverged" in said, f"the scale-in was refused for another reason: {said[-1500:]}")
        follow(release, "replica-diverged")
        trial.check(holds(release, REPLICA, "next-3"), "the rebuilt replica lacks a message of its master")
        trial.check("replica-diverged" not in findings(release), "the rebuilt replica still differs")

        restart_master(release, "echo torn >/data/store/commitlog/00000000000033554432")
        until("doctor reports the torn file", lambda: "data-damaged" in findings(release), 180, 5)
        act(release, "rebuild", MASTER, "--accept-data-loss")
        for topic in ("kept-1", "kept-2", "next-3", "next-4"):
            trial.check(holds(release, MASTER, topic), f"the rebuilt master lacks {topic}")


@scenario("rocketmq-given-up", needs_power=True)
def given_up(trial: Trial) -> None:
    """A master loses its volume while its replica holds a partial message. Only the explicit field empties that group."""
    with trial.bed.namespace("accept-given-up") as namespace:
        release = OpenRelease(trial, namespace, "5.4.0", values={"brokers": {"groups": 1}})
        release.install()
        lose_message(release, "lost")
        send_to_new_topic(release, "a-longer-message-than-the-lost-one")
        send(release, "misaligned")
        lose_volume(release)
        release.succeed("upgrade", {"brokers": {"discardUnreadMessages": True}})
        trial.equal(asked(release, 0, RUNTIME)["table"]["commitLogMaxOffset"], "0", "commit log offset after the discard")
        release.await_ready()
        send(release, "afterwards")
