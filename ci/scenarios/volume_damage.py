"""Damages a volume at random in each family, restarts its pod, and follows `doctor`."""

from __future__ import annotations

import random
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from .bed import command_result, commit_seed, merged
from .chart_release import ChartRelease
from .kubernetes import lives
from .lanes import in_lanes
from .member_operations import REDIS
from .on_call_engineer import Engineer
from .rabbitmq_release import RabbitMQ, declared
from .redis_load import Filling
from .redis_point_in_time import on_each_server
from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .release import Release
from .rocketmq_lost_master import count_messages, send_to_new_topic
from .trial import Failed, Trial, scenario, until
from .workstation import workstation

SMALL = {"storage": {"size": "200Mi"}}
FILL = "for size in 1048576 4096 512; do dd if=/dev/zero of=ballast-$size bs=$size; done; sync"
FILE_DAMAGE = ["rm {0}", ": >{0}", "head -c $(($(wc -c <{0}) / 2)) {0} >{0}.half && cat {0}.half >{0} && rm {0}.half"]
# How long a finding must last before its command is run, since a pod may still be starting.
PATIENCE = 15
# A repair can leave the record of the crash, and a new volume on the node of another copy. The test messages are never consumed.
HARMLESS = ("pod-crashed", "single-node", "consumers-missing")


@scenario("volume-damage", alone=True)
def volume_damage(trial: Trial) -> None:
    """In each family, a volume is filled, loses its permissions or has a file damaged. Following `doctor` ends with all the data."""
    trial.note(f"MIDSHIPS_SEED={commit_seed()}")
    in_lanes(trial, "accept-damage", (rabbitmq, standalone, cluster, sentinel, rocketmq, restarted))


@scenario("redis-damage-versions", alone=True, needs_program="micromamba")
def damage_versions(trial: Trial) -> None:
    """On loopback, Redis 7.4, Redis 8.8 and Valkey 9.1 have exact data or stay down, whichever one or two files are damaged."""
    on_each_server(trial, "-p", "midships-pod", "--test=pods", "--", "--ignored", "damage::")


def shell(release: ChartRelease, pod: dict[str, Any], script: str) -> str:
    """Runs a script in a pod's data directory."""
    container = pod["spec"]["containers"][0]
    directory = next(mount["mountPath"] for mount in container["volumeMounts"] if mount["name"] == "data")
    place = ["-n", release.namespace, pod["metadata"]["name"], "-c", container["name"]]
    return command_result([*release.bed.kubectl, "exec", *place, "--", "sh", "-c", f"cd {directory} && {script}"]).stdout


def follow(engineer: Engineer, pod: str, seconds: float = 600) -> list[str]:
    """Runs the first repair that `doctor` keeps advising, until it finds nothing. Returns the findings that were acted on."""
    followed: list[str] = []
    advised, since, end = "", time.monotonic(), time.monotonic() + seconds
    while findings := [finding for finding in engineer.diagnose()["findings"] if finding["id"] not in HARMLESS]:
        if time.monotonic() > end:
            raise Failed(f"after following {followed}, doctor still finds {findings}")
        fix = next((it for it in findings if it["isFix"] or "`rebuild`" in it["advice"]), None)
        command = fix and (fix["command"] if fix["isFix"] else f"kubectl midships rebuild {engineer.release.name} {pod} {engineer.flags}")
        if (command or "") != advised:
            advised, since = command or "", time.monotonic()
        elif fix and time.monotonic() > since + PATIENCE:
            engineer.trial.check("DISCARD" not in fix["advice"] and "WITHOUT" not in fix["advice"], f"doctor gives up data: {fix}")
            followed.append(fix["id"])
            engineer.paste(advised)
            advised = ""
        time.sleep(3)
    return followed


@contextmanager
def damaged(release: ChartRelease, component: str, check: Callable[[], None], *, is_only_copy: bool = False) -> Iterator[Engineer]:
    """First tries each kind of damage once, in a random order and on random pods. The data files of an only copy are left alone."""
    dice = random.Random(f"{commit_seed()} {release.chart_name}")
    with workstation(release.bed) as laptop:
        laptop.pull(release.chart_name)
        engineer = Engineer(release, laptop, has_tls=False)
        kinds = [FILL, "chmod -R a-rw .", *dice.sample(FILE_DAMAGE, 2)]
        for kind in dice.sample(kinds, len(kinds)):
            pod = dice.choice(sorted(release.pods(component), key=lambda pod: str(pod["metadata"]["name"])))
            name, files = pod["metadata"]["name"], sorted(shell(release, pod, "find . -type f -size +0 ! -name 'ballast-*'").split())
            script = kind.format(dice.choice([file for file in files if not (is_only_copy and file.endswith((".aof", ".rdb")))]))
            shell(release, pod, script)
            restart(release, name)
            release.trial.note(f"{name}: `{script}`: followed {follow(engineer, name)}")
            release.await_ready()
            check()
            if release.chart_name == SENTINEL:
                # The next rebuild needs the evidence that the servers were in sync after this restart.
                engineer.cli("reconcile")
        yield engineer


def restart(release: ChartRelease, pod: str) -> None:
    """Deletes a pod, and waits for its successor."""
    old = lives(release.pods())[pod][0]
    release.bed.api.delete("pods", release.namespace, pod)
    until("the pod is replaced", lambda: lives(release.pods()).get(pod, (old,))[0] != old, 300)


def redis(trial: Trial, namespace: str, chart: str, values: dict[str, Any]) -> tuple[RedisRelease, Callable[[], None]]:
    """A Redis release with some keys, and their check."""
    values = merged({"persistence": SMALL, "memory": {"percent": 15}}, values)
    release = RedisRelease(trial, namespace, REDIS, chart_name=chart, values=values)
    release.install()
    return release, Filling(trial, release.target(), 2).check


def standalone(trial: Trial, namespace: str) -> None:
    """Also deletes the AOF under the running server."""
    release, check = redis(trial, namespace, "redis", {})
    with damaged(release, "server", check, is_only_copy=True) as engineer:
        [pod] = release.pods("server")
        shell(release, pod, "rm appendonlydir/*")
        engineer.cli("reconcile")
        restart(release, pod["metadata"]["name"])
        release.await_ready()
        check()


def cluster(trial: Trial, namespace: str) -> None:
    """Without replicas, so no peer can help. Also truncates nodes.conf behind the back of a server that is then killed."""
    release, check = redis(trial, namespace, CLUSTER, {"shards": {"replicasPerShard": 0}})
    with damaged(release, "server", check, is_only_copy=True) as engineer:
        pod = release.pods("server")[0]
        shell(release, pod, f"{FILE_DAMAGE[-1].format('nodes.conf')}; sh /scripts/cli.sh --local shutdown nosave")
        time.sleep(PATIENCE)
        follow(engineer, pod["metadata"]["name"])
        check()


def sentinel(trial: Trial, namespace: str) -> None:
    """Also makes a replica unready with a setting."""
    release, check = redis(trial, namespace, SENTINEL, {})
    with damaged(release, "server", check) as engineer:
        replica = next(pod for pod in release.pod_names() if release.information(pod, "replication")["role"] != "master")
        release.cli(replica, "CONFIG", "SET", "replica-priority", "0")
        until("doctor names the setting", lambda: "replica-priority is 0" in str(engineer.diagnose()["findings"]), 90, 3)
        trial.equal(follow(engineer, replica)[:1], ["server-drift"], "the finding that was followed")


def restarted(trial: Trial, namespace: str) -> None:
    """After a rolling restart, a replica that stays down without its AOF is rebuilt without consent."""
    release, check = redis(trial, namespace, SENTINEL, {})
    release.succeed("upgrade", {"server": {"pod": {"annotations": {"restarted": "once"}}}})
    with workstation(release.bed) as laptop:
        engineer = Engineer(release, laptop, has_tls=False)
        replica = next(pod for pod in release.pod_names() if release.information(pod, "replication")["role"] != "master")
        release.cli(replica, "CONFIG", "SET", "appendonly", "no")
        release.run(replica, "rm -r /data/appendonlydir")
        restart(release, replica)
        trial.equal(follow(engineer, replica), ["data-damaged"], "the findings after the loss of the AOF")
        check()


def rabbitmq(trial: Trial, namespace: str) -> None:
    """A quorum queue keeps its messages."""
    release = RabbitMQ(trial, namespace, values=merged(declared(["orders"]), {"persistence": SMALL}))
    release.install()
    for number in range(20):
        message = {"routing_key": "orders", "payload": str(number), "payload_encoding": "string", "properties": {"delivery_mode": 2}}
        release.api("exchanges/%2F/amq.default/publish", "POST", message)

    def check() -> None:
        release.check_one_cluster()
        until("the queue has all messages", lambda: release.api("queues/%2F/orders").get("messages") == 20, 60, 2)

    with damaged(release, "server", check):
        release.helm_test()


def rocketmq(trial: Trial, namespace: str) -> None:
    """A master and a synchronous replica. Also rebuilds a consume queue from the commit log."""
    release = Release(trial, namespace, "5.4.0", values={"brokers": {"groups": 1, "replication": "Synchronous", **SMALL}})
    release.install()
    send_to_new_topic(release, "orders")
    with damaged(release, "broker", lambda: trial.equal(count_messages(release, "orders"), 1, "messages")) as engineer:
        master = next(pod for pod in release.pods("broker") if "-master-" in pod["metadata"]["name"])
        name = master["metadata"]["name"]
        shell(release, master, "rm store/consumequeue/orders/*/0*")
        restart(release, name)
        until("doctor names the queue", lambda: "damaged consume queue" in str(engineer.diagnose()["findings"]), 120, 3)
        shell(release, master, "sh /scripts/salvage.sh")
        release.await_ready(300)
        trial.equal(count_messages(release, "orders"), 1, "messages in the rebuilt queue")
        release.helm_test()
