"""RabbitMQ: scale-out and scale-in under load, with the hook Job killed on the way."""

from __future__ import annotations

from collections import Counter
from typing import Any

from .chart_release import journal_entries
from .kubernetes import lives
from .rabbitmq_release import RabbitMQ, declared
from .trial import Trial, scenario, until

QUEUES = [f"orders-{number}" for number in range(50)]
STREAMS = ["audit"]
MESSAGE = {"routing_key": "invoice", "payload": "test", "payload_encoding": "string", "properties": {"delivery_mode": 2}}


def replicated(release: RabbitMQ) -> list[dict[str, Any]]:
    """The quorum queues and streams with their current placement."""
    return [queue for queue in release.api("queues?disable_stats=true") if queue["type"] != "classic"]


def check_replicas(release: RabbitMQ) -> None:
    """Checks that the nodes form one cluster, and that every quorum queue and stream has a replica on each."""
    release.check_one_cluster()
    found = {queue["name"]: sorted(queue["members"]) for queue in replicated(release)}
    release.trial.equal(found, dict.fromkeys(found, [release.node(ordinal) for ordinal in release.ordinals]), "replicas of each queue")


def add_classic_queue(release: RabbitMQ, ordinal: int) -> None:
    """Creates the classic queue `invoices` on one node, bound to amq.direct and with one message."""
    arguments = {"x-queue-type": "classic", "x-queue-leader-locator": "client-local"}
    release.api("queues/%2F/invoices", "PUT", {"durable": True, "arguments": arguments}, ordinal)
    release.api("bindings/%2F/e/amq.direct/q/invoices", "POST", {"routing_key": "invoice"}, ordinal)
    check_classic_queue(release, ordinal)


def check_classic_queue(release: RabbitMQ, ordinal: int = 0) -> None:
    """Publishes to `invoices` through its binding."""
    routed = release.api("exchanges/%2F/amq.direct/publish", "POST", MESSAGE, ordinal)
    release.trial.equal(routed, {"routed": True}, "routing to the classic queue")


def scale_with_kill(release: RabbitMQ, replicas: int, job: str, step: str) -> None:
    """Scales the release, and kills the Job's pod once the step has started."""
    trial, api = release.trial, release.bed.api
    helm = release.begin("upgrade", {"replicas": replicas})

    def started() -> bool:
        return any(name.startswith(step) for _, name in journal_entries(release.journal()))

    until(f"step {step} starts", lambda: started() or not helm.running(), 900, every=0.5)
    victims = api.list("pods", release.namespace, f"job-name={release.full_name}-{job}") if helm.running() else []
    for pod in victims:
        api.delete("pods", release.namespace, pod["metadata"]["name"], 0)
        trial.note(f"killed the Job during {step}")
    result = helm.finish()
    trial.check(result.returncode == 0, f"scaling to {replicas} failed: {result.stderr[-3000:]}")
    trial.check(victims, f"the upgrade ended before step {step} was observed")
    check_replicas(release)
    leaders = Counter(queue["leader"] for queue in replicated(release))
    trial.figure(f"leaders on {replicas} nodes", sorted(leaders.values()))
    trial.equal(len(leaders), replicas, "nodes that lead a queue")


def publish_rate(release: RabbitMQ, queue: str) -> float:
    """Messages per second. The management API omits statistics for which it has no samples."""
    return float(release.api(f"queues/%2F/{queue}").get("message_stats", {}).get("publish_details", {}).get("rate", 0))


@scenario("rabbitmq-scale")
def scale(trial: Trial) -> None:
    """3 to 5 to 3 nodes under load with 50 quorum queues and a stream, with the Job killed in each direction."""
    with trial.bed.namespace("accept-rabbitmq-scale") as namespace:
        release = RabbitMQ(trial, namespace, values=declared(QUEUES, STREAMS))
        release.install()
        before = lives(release.pods())
        load = release.load(QUEUES, STREAMS)
        scale_with_kill(release, 5, "after", "replicas_added")
        add_classic_queue(release, 4)
        release.check_refused({"replicas": 3}, "invoices", "scaleIn.discardMessages")
        release.api("queues/%2F/invoices/contents", "DELETE")
        until("the queue is idle", lambda: not publish_rate(release, "invoices"), 30, every=2)
        scale_with_kill(release, 3, "before", "replicas_removed")
        check_classic_queue(release)
        trial.equal(lives(release.pods()), before, "UID and container restarts of the remaining pods")
        load.await_progress()
        load.verify()
