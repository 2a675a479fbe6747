"""RocketMQ: a master that loses its volume is restored from its replica."""

from __future__ import annotations

import re
import signal
from typing import Any

from .bed import command_result, output
from .chart_release import Helm
from .kubernetes import ready
from .load import TOPIC, Load, now
from .release import Release
from .rocketmq_recovery import PUT_TOPIC, SEND_MESSAGE
from .sabotage import pod_processes
from .trial import Trial, scenario, until

MASTER, REPLICA = "broker-0-master-0", "broker-0-replica-1-0"
PULL_MESSAGE = 11
ONE_GROUP = {"brokers": {"groups": 1, "replication": "Synchronous"}}
# Both versions deliver a message of delay level 5 after a minute; 5.x also has timer messages.
DELAYS = {"4.9.7": "DELAY\x015\x02", "5.4.0": "TIMER_DELAY_SEC\x0160\x02"}


def shell(release: Release, pod: str, script: str) -> str:
    """Runs a script in a broker's container."""
    command = [*release.bed.kubectl, "exec", "-n", release.namespace, f"{release.full_name}-{pod}", "-c", "broker"]
    return output([*command, "--", "sh", "-c", script])


def count_messages(release: Release, topic: str, pod: str = MASTER) -> int:
    """Reads a topic from its beginning with the Java client."""
    printed = shell(release, pod, f"sh /scripts/cli.sh printMsg -t {topic} -d false")
    return len(set(re.findall(r"MSGID: (\w+)", printed)))


def create_topic(release: Release, topic: str) -> dict[str, str]:
    """Creates a topic with one queue on the first master, and returns its fields."""
    fields = {"topic": topic, "defaultTopic": "TBW102", "readQueueNums": "1", "writeQueueNums": "1", "perm": "6"}
    release.trial.equal(release.tell(MASTER, 10911, PUT_TOPIC, {**fields, "topicFilterType": "SINGLE_TAG", "order": "false"}), 0, topic)
    return fields


def send_to_new_topic(release: Release, topic: str, properties: str = "") -> None:
    """Creates a topic and sends one message to it."""
    fields = create_topic(release, topic)
    fields |= {"producerGroup": "shop", "defaultTopicQueueNums": "1", "queueId": "0", "sysFlag": "0", "bornTimestamp": "1", "flag": "0"}
    release.trial.equal(release.tell(MASTER, 10911, SEND_MESSAGE, {**fields, "properties": properties}, "parcel"), 0, f"send to {topic}")


def lose_volume(release: Release) -> None:
    """Deletes the master's PVC and pod, and waits until the new pod refuses to serve."""
    api, name = release.bed.api, f"{release.full_name}-{MASTER}"
    old = release.broker_lives()[name][0]
    api.delete("persistentvolumeclaims", release.namespace, f"data-{name}")
    for process in pod_processes(release, "midships/role=master", "java"):
        process.signal(signal.SIGKILL)
    api.delete("pods", release.namespace, name, seconds_of_grace=1)
    until("the pod is replaced", lambda: release.broker_lives().get(name, (old,))[0] != old, 120)
    logs: list[object] = [*release.bed.kubectl, "logs", "-n", release.namespace, name, "-c", "broker"]
    until("the empty master waits for a restore", lambda: "waiting for a restore" in command_result(logs).stdout, 180, every=1)
    pod: Any = api.get("pods", release.namespace, name)
    release.trial.check(not ready(pod), "the empty master is Ready")


def consumed(release: Release, pod: str) -> int:
    """The sum of the load's consumer offsets in a broker's store."""
    text = shell(release, pod, "cat /data/store/config/consumerOffset.json 2>/dev/null || true")
    tables = re.findall(rf'"{TOPIC}@[^"]*":\{{([^}}]*)\}}', text)
    return sum(int(offset) for table in tables for offset in re.findall(r":(\d+)", table))


def check_restore(release: Release) -> None:
    """Loses the volume under load, and kills the Job in the middle of the copy."""
    trial = release.trial
    load = Load(release, watched=1)
    until("the replica has consumer offsets", lambda: consumed(release, REPLICA) > 0, 90, every=2)
    send_to_new_topic(release, "delayed", DELAYS[release.version])
    # A 5.x replica copies the metadata every 60 to 63 seconds, and has only just done so.
    until("the replica has the topic", lambda: '"delayed"' in shell(release, REPLICA, "cat /data/store/config/topics.json"), 90, every=2)
    # The replica gets this topic's message at once, and its configuration only with the next synchronization.
    send_to_new_topic(release, "recent")
    lose_volume(release)
    offsets, begun = consumed(release, REPLICA), now()
    pull = {"consumerGroup": "load-a", "topic": TOPIC, "queueId": "0", "queueOffset": "0", "maxMsgNums": "1", "sysFlag": "4"}
    pull |= {"commitOffset": "0", "suspendTimeoutMillis": "0", "subscription": "*", "subVersion": "0", "expressionType": "TAG"}
    trial.equal(release.tell(REPLICA, 10911, PULL_MESSAGE, pull), 0, "response code of a pull from the replica while the master is down")

    helm = release.begin("upgrade")
    until("a part has been copied", lambda: re.search(r"[1-9]\d* of \d+ parts copied", release.hook_logs(begun)), 120, every=0.1)
    [job] = pod_processes(release, "job-name", "midships-hook")
    job.signal(signal.SIGKILL)
    result = helm.finish()
    trial.equal(result.returncode, 0, f"exit code of helm upgrade ({result.stderr[-3000:]})")
    trial.check(consumed(release, MASTER) >= offsets, "the consumer offsets were not restored")

    figures = load.finish(send_errors=None)
    replicated = figures["acknowledged"] - figures["notReplicated"]
    trial.check(count_messages(release, TOPIC) >= replicated, f"the master has fewer than {replicated} messages")
    trial.equal(count_messages(release, "recent"), 1, "messages of the topic that was created last")
    until("the delayed message is delivered", lambda: count_messages(release, "delayed") == 1, 90, every=5)
    load.remove()


def check_needless_consent(release: Release) -> None:
    """The explicit field gives up nothing that the replica can restore."""
    lose_volume(release)
    release.succeed("upgrade", {"brokers": {"discardUnreadMessages": True}})
    release.trial.equal(count_messages(release, "recent"), 1, "messages after an upgrade that allows discards")


def lost_master(trial: Trial, version: str) -> Release:
    """Installs one synchronous group and restores its master."""
    release = Release(trial, f"accept-lost-master-{version[0]}", version, values=ONE_GROUP)
    release.install()
    check_restore(release)
    return release


@scenario("rocketmq-lost-master", needs_power=True)
def both_versions(trial: Trial) -> None:
    """On 5.4 and 4.9, a master loses its volume under load, and is restored with all replicated messages although its Job is killed."""
    with trial.bed.namespace("accept-lost-master-5"):
        release = lost_master(trial, "5.4.0")
        trial.note("a second loss, repaired as the messages advise")
        lose_volume(release)
        result = Helm.rollback(release, 2).finish()
        trial.equal(result.returncode, 0, f"exit code of helm rollback ({result.stderr[-3000:]})")
        trial.equal(count_messages(release, "recent"), 1, "messages after the second restore")
    with trial.bed.namespace("accept-lost-master-4"):
        check_needless_consent(lost_master(trial, "4.9.7"))
