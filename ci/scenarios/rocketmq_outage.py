"""RocketMQ with controllers: outages of a whole release, and the recovery procedures of the troubleshooting guide."""

from __future__ import annotations

from .bed import merged
from .dead_node import findings, follow
from .guide import Guide
from .member_operations import act
from .release import Release
from .rocketmq_controllers import ELECTED
from .rocketmq_lost_master import count_messages, shell
from .rocketmq_tls import ENFORCED_FROM_START, authorities
from .trial import Trial, scenario, until

BROKERS = ("broker-0-0-0", "broker-0-1-0")
MESSAGES = 2


@scenario("rocketmq-controllers-outage")
def controllers_outage(trial: Trial) -> None:
    """5.4.0, JRaft and TLS: after an outage in which no controller saw its master go, the replica syncs again."""
    values = merged(ENFORCED_FROM_START, {"controllers": {"enabled": True, "consensus": "JRaft"}, "brokers": {"groups": 1}})
    with trial.bed.namespace("accept-controllers-outage") as namespace:
        release = Release(trial, namespace, "5.4.0", values=values)
        with authorities(release):
            release.install()
        release.helm_test()
        for component in ("controller", "broker"):
            scale(release, component, 0)
        scale(release, "broker", 1)
        scale(release, "controller", 3)
        release.await_ready(300)
        logs = "".join(trial.bed.api.log(namespace, pod, container="broker") for pod in release.broker_lives())
        trial.check("has requested a new election" in logs, "the previous master did not request an election")
        check_new_epoch(release)


@scenario("rocketmq-controllers-lost")
def controllers_lost(trial: Trial) -> None:
    """5.4.0: the command for lost controller volumes keeps the messages, and a group without its in-sync volumes is reset."""
    values = merged(ELECTED, {"controllers": {"count": 1}, "brokers": {"groups": 1}})
    with trial.bed.namespace("accept-controllers-lost") as namespace:
        release = Release(trial, namespace, "5.4.0", values=values)
        release.install()
        guide = Guide(release, "rocketmq/troubleshoot.md", {"NAMESPACE": namespace, "demo-rocketmq": release.full_name})
        for command in (f"updateTopic -c {release.full_name} -r 1 -w 1", *["sendMessage -p parcel"] * MESSAGES):
            shell(release, BROKERS[0], f"sh /scripts/cli.sh {command} -t orders")
        trial.equal(count_messages(release, "orders", BROKERS[0]), MESSAGES, "messages before the loss")
        register_again(release)
        reset_group(release, guide)


def lose_controller(release: Release) -> None:
    """Replaces the volume of the only controller."""
    scale(release, "controller", 0)
    release.bed.api.delete("persistentvolumeclaims", release.namespace, f"data-{release.full_name}-controller-0")
    scale(release, "controller", 1)
    until("doctor reports the group while its master serves", lambda: "group-unregistered" in findings(release), 120, 3)


def empty_second_broker(release: Release) -> None:
    """Starts the second broker with a new volume."""
    name = f"{release.full_name}-broker-0-1"
    release.scale_stateful_sets(name, 0)
    until("its pod is gone", lambda: all(pod["metadata"]["name"] != f"{name}-0" for pod in release.pods("broker")), 120)
    release.bed.api.delete("persistentvolumeclaims", release.namespace, f"data-{name}-0")
    release.scale_stateful_sets(name, 1)


def register_again(release: Release) -> None:
    """Recovers with an empty broker that waits for its peer, and with one that has taken its ID. The replica then has every message."""
    trial = release.trial
    lose_controller(release)
    empty_second_broker(release)
    until("the empty broker waits", lambda: BROKERS[1] in str(findings(release).get("group-unregistered")), 120, 3)
    trial.equal(shell(release, BROKERS[1], "cat /data/held").strip(), "0 0 0", "the hold of the empty broker")
    follow(release, "group-unregistered")
    release.helm_test()
    before = release.broker_lives()
    act(release, "recover-controllers")
    trial.equal(release.broker_lives(), before, "brokers after a second run")
    lose_controller(release)
    scale(release, "broker", 0)
    empty_second_broker(release)
    until("the empty broker is elected", lambda: "no-master" not in findings(release), 180, 3)
    scale(release, "broker", 1)
    release.await_ready(240)
    follow(release, "group-unregistered")
    release.helm_test()
    # The new volume was provisioned while the other broker had no pod to keep away from.
    trial.equal([name for name in findings(release) if name != "single-node"], [], "findings after the procedure")
    release.scale_stateful_sets(f"{release.full_name}-broker-0-0", 0)
    until("the master's pod is gone", lambda: len(release.pods("broker")) == 1, 120)
    until("the replica is elected", lambda: "no-master" not in findings(release), 120, 3)
    trial.equal(count_messages(release, "orders", BROKERS[1]), MESSAGES, "messages of the refilled replica")


def reset_group(release: Release, guide: Guide) -> None:
    """Only the stale broker runs. `doctor` names the other one, and the guide resets the group without it."""
    scale(release, "broker", 0)
    release.scale_stateful_sets(f"{release.full_name}-broker-0-0", 1)
    awaited = f"wait for pod {release.full_name}-{BROKERS[1]}"
    until("doctor names the in-sync broker", lambda: awaited in str(findings(release).get("no-master")), 120, 3)
    guide.run("delete pvc -l")
    until("both broker pods exist", lambda: len(release.pods("broker")) == len(BROKERS), 60)
    release.await_ready(240)
    release.helm_test()


def scale(release: Release, component: str, pods: int) -> None:
    """Scales each StatefulSet of a component behind Helm's back, and waits until its pods exist or are gone."""
    sets = release.scale_stateful_sets(f"--selector=midships/component={component}", pods)
    until(f"{pods * sets} {component} pods exist", lambda: len(release.pods(component)) == pods * sets, 180)


def check_new_epoch(release: Release) -> None:
    """The replica is in sync, and both brokers still know where the first epoch began."""
    release.helm_test()
    for pod in release.broker_lives():
        broker = pod.removeprefix(f"{release.full_name}-")
        # The file has a count, a checksum, and a line EPOCH-OFFSET for each epoch.
        epochs = shell(release, broker, "cat /data/store/epochFileCheckpoint").split()[2:]
        release.trial.check(len(epochs) > 1 and epochs[0] == "1-0", f"{broker} has the epochs {epochs}")
