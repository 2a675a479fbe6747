"""A node with local volumes never returns, and each family gets its members back."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from .bed import command_result, merged, output, program
from .chart_release import ChartRelease
from .kubernetes import lives, ready
from .load import Load
from .member_operations import REDIS, attempt, masters
from .rabbitmq_release import RabbitMQ, declared
from .redis_load import RedisLoad
from .redis_release import CLUSTER, RedisRelease
from .release import Release
from .rocketmq_lost_master import MASTER, ONE_GROUP
from .trial import Trial, scenario, until

TAINT = "node.kubernetes.io/out-of-service"
HEALING = {"selfHealing": {"enabled": True, "schedule": "* * * * *", "rebuildAfterNodeLoss": True}}


def findings(release: ChartRelease) -> dict[str, dict[str, Any]]:
    """The warnings and critical findings of `doctor`, by ID."""
    found = json.loads(attempt(release, "doctor", "--output", "json").stdout)["findings"]
    return {finding["id"]: finding for finding in found if finding["severity"] != "notice"}


def follow(release: ChartRelease, finding: str) -> None:
    """Waits for a finding, and runs its command as printed."""
    until(f"doctor reports {finding}", lambda: finding in findings(release), 240, 5)
    name, *words = shlex.split(findings(release)[finding]["command"])
    result = command_result([*release.bed.kubectl, *words] if name == "kubectl" else release.bed.net(program(name), *words))
    release.trial.note(f"{finding}: {name} {' '.join(words)}")
    release.trial.equal(result.returncode, 0, f"exit code of the command for {finding}: {(result.stdout + result.stderr)[-3000:]}")


def nodes(release: ChartRelease) -> dict[str, str]:
    """The node of each server."""
    return {pod["metadata"]["name"]: pod["spec"].get("nodeName", "") for pod in release.pods()}


@contextmanager
def lost(trial: Trial, node: str) -> Iterator[None]:
    """Powers a node off, and returns it to the test bed only afterwards."""
    trial.bed.testbed("kill-node", node)
    trial.note(f"{node} is off")
    try:
        yield
    finally:
        command_result([*trial.bed.kubectl, "taint", "node", node, f"{TAINT}-"])
        trial.bed.testbed("start-node", node)


def check_whole(release: ChartRelease, before: dict[str, str], node: str) -> None:
    """Waits until every server is ready on another node, and checks that `doctor` has nothing left but placement and consumers."""

    def is_whole() -> bool:
        return nodes(release).keys() == before.keys() and node not in nodes(release).values() and all(map(ready, release.pods()))

    until(f"{release.chart_name} is whole", is_whole, 600, 3)
    harmless = {"single-node", "backlog", "consumers-missing"}
    until("doctor finds nothing", lambda: findings(release).keys() <= harmless, 180, 5)
    release.trial.note(f"{release.chart_name} is whole without {node}")


def redis_and_rabbitmq(trial: Trial, first: str, second: str) -> None:
    """Self-healing rebuilds Redis, and the commands of `doctor` rebuild RabbitMQ."""
    queues = ["orders-0", "orders-1", "orders-2"]
    redis, rabbitmq = RedisRelease(trial, first, REDIS, chart_name=CLUSTER), RabbitMQ(trial, second, values=declared(queues))
    redis.install()
    rabbitmq.install()
    before, leaders = [nodes(redis), nodes(rabbitmq)], masters(redis)
    # The other masters must remain a majority, so that the shard fails over.
    node = min(set(before[0].values()), key=lambda node: abs([before[0][pod] for pod in leaders].count(node) - 0.9))
    redis.succeed("upgrade", HEALING)
    keys, messages = RedisLoad(trial, redis.target(), rate=800, keys=5_000), rabbitmq.load(queues)
    messages.await_progress()
    survivors = {pod: life for pod, life in lives(redis.pods()).items() if before[0][pod] != node}
    with lost(trial, node):
        until("doctor reports the node", lambda: "node-down" in findings(rabbitmq), 240, 5)
        refusal = attempt(rabbitmq, "rebuild", next(pod for pod, place in before[1].items() if place == node))
        trial.check(refusal.returncode != 0 and TAINT in refusal.stdout, f"a rebuild on an unfenced node: {refusal.stdout[-1500:]}")
        claims = trial.bed.api.list("persistentvolumeclaims", first) + trial.bed.api.list("persistentvolumeclaims", second)
        trial.equal([claim for claim in claims if "deletionTimestamp" in claim["metadata"]], [], "PVCs deleted before the fencing")
        follow(rabbitmq, "node-down")
        follow(rabbitmq, "volume-stranded")
        check_whole(rabbitmq, before[1], node)
        check_whole(redis, before[0], node)
        trial.equal({pod: lives(redis.pods())[pod] for pod in survivors}, survivors, "the Redis servers on the other nodes")
        messages.await_progress()
        messages.verify()
        keys.go_on()
        # Replication is asynchronous, so the failover may lose the writes of its last moment. The rebuild comes much later.
        summary = keys.finish(lost=None, stale=None, failed=None, least_rate=0, has_outages=True)
        trial.check(summary["lost"] + summary["stale"] <= 20, f"more than 0.1 s of writes are lost: {summary['findings']}")


def rocketmq(trial: Trial, namespace: str) -> None:
    """Without controllers, one rebuild restores a synchronous master and a name server after their Node was deleted."""
    release = Release(trial, namespace, "5.4.0", values=merged(ONE_GROUP, {"nameServers": {"count": 3}}))
    release.install()
    before = nodes(release)
    node = before[f"{release.full_name}-{MASTER}"]
    load = Load(release, watched=1, known=3, node=next(other for other in before.values() if other != node))
    with lost(trial, node):
        until("doctor reports the node", lambda: "node-down" in findings(release), 240, 5)
        output([*trial.bed.kubectl, "delete", "node", node])
        on_node = [pod for pod, place in before.items() if place == node]
        until("its pods are Pending", lambda: [nodes(release).get(pod) for pod in on_node] == [""] * len(on_node), 240, 3)
        follow(release, "volume-stranded")
        check_whole(release, before, node)
        load.finish(send_errors=None)


@scenario("dead-node", needs_power=True, alone=True)
def dead_node(trial: Trial) -> None:
    """Each family loses a node for good under load. Self-healing rebuilds Redis Cluster, and `doctor` leads the others to one rebuild."""
    with trial.bed.namespace("accept-dead-rocketmq") as namespace:
        rocketmq(trial, namespace)
    with trial.bed.namespace("accept-dead-redis") as first, trial.bed.namespace("accept-dead-rabbitmq") as second:
        redis_and_rabbitmq(trial, first, second)
