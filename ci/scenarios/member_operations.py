"""Switchover, rebalance, rebuild and restart under load, and the in-place resize of Redis."""

from __future__ import annotations

import json
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from .bed import command_result, output, program
from .chart_release import ChartRelease
from .console import reached
from .console_views import switch_over
from .judging import JUDGED_ELECTED, RABBITMQ_PLUGINS, UNREPLICATED, judged
from .kubernetes import lives
from .lanes import in_lanes
from .load import Load
from .rabbitmq_release import RabbitMQ, declared
from .redis_load import Filling, RedisLoad
from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .release import Release
from .sabotage import pod_processes
from .trial import Trial, scenario, until

REDIS = "Redis 8.8"


@scenario("member-operations", needs_power=True, alone=True)
def member_operations(trial: Trial) -> None:
    """Each family switches over, rebuilds and restarts under load without a loss. One Job is killed, and one starts in Chromium."""
    for parts in ((sentinel, cluster, rabbitmq, rocketmq4), (rocketmq,)):
        in_lanes(trial, "accept-members", parts)


def attempt(release: ChartRelease, command: str, *words: str) -> subprocess.CompletedProcess[str]:
    """Runs a command of the CLI for a release."""
    return command_result(release.bed.net(program("midships-hook"), command, release.name, *words, "-n", release.namespace))


def act(release: ChartRelease, command: str, *words: str) -> str:
    """Runs a command that must succeed, and returns its output."""
    result = attempt(release, command, *words)
    said = result.stdout + result.stderr
    release.trial.equal(result.returncode, 0, f"exit code of {command} {words}: {said[-3000:]}")
    release.trial.note(f"{release.chart_name}: {command} {' '.join(words)}")
    return said


def refuse(release: ChartRelease, reason: str, command: str, *words: str) -> None:
    """Expects a refusal that touches no pod."""
    before, result = lives(release.pods()), attempt(release, command, *words)
    said = result.stdout + result.stderr
    release.trial.check(result.returncode != 0 and reason in said, f"{command} {words} was not refused with `{reason}`: {said[-2000:]}")
    release.trial.equal(lives(release.pods()), before, "pods after a refusal")


def replaced(release: ChartRelease, before: dict[str, tuple[str, int]]) -> list[str]:
    """The pods that have been replaced."""
    return sorted(name for name, life in lives(release.pods()).items() if life[0] != before[name][0])


def rebuild(release: ChartRelease, pod: str) -> None:
    """Rebuilds a member, and checks that only it has a new pod and that its PVC is new."""

    def claim() -> str:
        return str((release.bed.api.get("persistentvolumeclaims", release.namespace, f"data-{pod}") or {})["metadata"]["uid"])

    old, before = claim(), lives(release.pods())
    act(release, "rebuild", pod)
    release.trial.check(claim() != old, f"{pod} has kept its PVC")
    release.trial.equal(replaced(release, before), [pod], "pods that the rebuild replaced")
    release.await_ready()


def restart(release: ChartRelease, pod: str) -> None:
    """Restarts one pod."""
    before = lives(release.pods())
    act(release, "restart", pod)
    release.trial.equal(replaced(release, before), [pod], "pods that the restart replaced")


def masters(release: RedisRelease) -> list[str]:
    """The pods of the Redis masters."""
    return [pod for pod in release.pod_names() if release.information(pod, "replication")["role"] == "master"]


def sentinel(trial: Trial, namespace: str) -> None:
    """Also starts a switchover and sees a broken link in Chromium, and lets self-healing perform a `kubectl rollout restart`."""
    release = RedisRelease(trial, namespace, REDIS, chart_name=SENTINEL)
    release.install()
    with judged(release):
        load = RedisLoad(trial, release.target(), rate=500, keys=5_000)
        refuse(release, "nowhere", "switchover", "--to", "nowhere")
        first = next(pod for pod in release.pod_names() if pod not in masters(release))
        act(release, "switchover", "--to", first)
        trial.equal(masters(release), [first], "the master after the switchover")
        rebuild(release, first)

        second = next(pod for pod in release.pod_names() if pod not in masters(release))
        switch_over(release, reached(trial, namespace).host, second, first)
        trial.equal(masters(release), [second], "the master after the switchover from the console")

        release.succeed("upgrade", {"selfHealing": {"enabled": True, "schedule": "* * * * *", "restarts": True}})
        before, servers = lives(release.pods()), sorted(release.pod_names())
        output([*release.bed.kubectl, "rollout", "restart", "-n", namespace, f"statefulset/{release.full_name}-server"])
        until("self-healing has restarted the servers", lambda: replaced(release, before) == servers, 420, 3)
        release.await_ready()
        load.finish(failed=None, least_rate=0)


def cluster(trial: Trial, namespace: str) -> None:
    """Also kills the Job of a switchover."""
    release = RedisRelease(trial, namespace, REDIS, chart_name=CLUSTER)
    release.install()
    with judged(release):
        load = RedisLoad(trial, release.target(), rate=500, keys=5_000)
        old = masters(release)
        with ThreadPoolExecutor() as threads:
            switchover = threads.submit(act, release, "switchover")
            until("the plan is stored", lambda: "actions.plan" in release.journal() or switchover.done(), 120, 0.05)
            [job] = pod_processes(release, "job-name", "midships-hook")
            job.signal(signal.SIGKILL)
            switchover.result()
        trial.equal(sorted(masters(release) + old), sorted(release.pod_names()), "each shard has switched exactly once")
        rebuild(release, masters(release)[0])
        restart(release, masters(release)[1])
        load.finish(failed=None, least_rate=0)


def rocketmq(trial: Trial, namespace: str) -> None:
    """One group with controllers, whose replica still has the deleted topics."""
    release = Release(trial, namespace, "5.4.0", values=JUDGED_ELECTED)
    release.install()
    with judged(release, without=["several files"]) as baseline:
        load = Load(release, watched=1)
        first, second = sorted(release.broker_lives())
        for pod in (first, second):
            act(release, "switchover", "--to", pod)
            baseline.excuse_scheduled(time.time() - 30, time.time())
            baseline.check(f"after the switchover to {pod}")
            trial.check("brokerId=0" in release.request(pod, 26).stdout.splitlines(), f"{pod} is no master")
        baseline.excuse_scheduled(time.time(), time.time() + 45)
        rebuild(release, second)
        begun = time.time()
        restart(release, first)
        baseline.excuse_scheduled(begun, time.time())
        load.finish(send_errors=None)


def rocketmq4(trial: Trial, namespace: str) -> None:
    """Without controllers, an idle master is rebuilt from a replica that still has the deleted topics."""
    release = Release(trial, namespace, "4.9.7", values={"brokers": {"groups": 1}})
    release.install()
    with judged(release, without=["several files"]) as baseline:
        rebuild(release, f"{release.full_name}-broker-0-master-0")
        baseline.excuse_scheduled(time.time() - 90, time.time())


def rabbitmq(trial: Trial, namespace: str) -> None:
    """Also refuses to discard a classic queue."""
    queues = [f"orders-{number}" for number in range(6)]
    release = RabbitMQ(trial, namespace, values={**declared(queues), "plugins": RABBITMQ_PLUGINS})
    release.install()
    with judged(release, queues, UNREPLICATED):
        load = release.load(queues)
        refuse(release, "rebalance", "switchover")
        release.api("queues/%2F/single", "PUT", {"durable": True, "node": release.node(2), "arguments": {"x-queue-type": "classic"}}, 2)
        until("the classic queue is listed", lambda: "single" in json.dumps(release.api("queues")), 30)
        refuse(release, "single", "rebuild", release.pod(2))
        release.api("queues/%2F/single", "DELETE")
        rebuild(release, release.pod(2))
        restart(release, release.pod(1))
        for command in ("drain", "revive"):
            release.run(0, "rabbitmq-upgrade", command)
        act(release, "rebalance")
        until("every node leads a queue", lambda: len({queue.get("leader") for queue in release.api("queues")} - {None}) == 3, 60, 3)
        load.await_progress()
        load.verify()


@scenario("redis-resize")
def resize(trial: Trial) -> None:
    """A full standalone server gets more memory and CPU, and keeps its process and its keys. Less memory needs a restart."""
    with trial.bed.namespace("accept-redis-resize") as namespace:
        release = RedisRelease(trial, namespace, REDIS, values={"memory": {"percent": 15}})
        release.install()
        [pod] = release.pod_names()
        filling = Filling(trial, release.target(), 5)
        release.cli(pod, "SETRANGE", "ballast", 36_000_000, "x")
        trial.check("OOM" in release.cli(pod, "SET", "cart", "socks"), "the full server accepts writes")
        process = release.information(pod, "server")["run_id"]

        more = {"limits": {"memory": "512Mi"}, "requests": {"cpu": "60m"}}
        release.succeed("upgrade", {"server": {"resizeInPlace": True, "resources": more}})
        trial.equal(release.information(pod, "server")["run_id"], process, "the server's process")
        trial.equal(release.cli(pod, "SET", "cart", "socks").strip(), "OK", "a write after the resize")
        status = next(it for it in release.pods()[0]["status"]["containerStatuses"] if it["name"] == "server")
        trial.equal(status["resources"]["limits"]["memory"], "512Mi", "the container's memory limit")
        filling.check()
        release.check_nothing_changes()

        release.renew("less memory", {"server": {"resources": {"limits": {"memory": "400Mi"}}}})
        filling.check()
