"""RabbitMQ: the lists, closing a connection, a purge, and the move of dead letters, from a workstation."""

from __future__ import annotations

import json
import signal
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from . import rabbitmq_clients as clients
from .authority import Authority
from .operator_commands import Operator
from .rabbitmq_release import RabbitMQ
from .sabotage import PROGRAM, pod_processes
from .trial import Trial, scenario, until
from .workstation import workstation

# Three batches.
COUNT = 10_500
# Kubernetes would turn `$$` in a Job's arguments into `$`.
DEAD = "dead $$ 信"
PREFIX = "midships-migration-redrive-"
SOURCE = ("--vhost", "shop", "--queue", DEAD)
VALUES = {"replicas": 1, "plugins": ["rabbitmq_shovel"], "tls": {"secretName": "certificates", "enforced": True}}
HELPERS = f"""
import amqp, json, time
DEAD, COUNT = {DEAD!r}, {COUNT}
def depth(queue):
    return channel.queue_declare(queue, passive=True).message_count
def drain(queue, rejects=False):
    found, count = [], depth(queue)
    def receive(message):
        found.append((int(message.body), message.delivery_info["routing_key"]))
        channel.basic_reject(message.delivery_tag, False) if rejects else channel.basic_ack(message.delivery_tag)
    channel.basic_qos(0, 500, False)
    tag = channel.basic_consume(queue, callback=receive)
    while len(found) < count:
        connection.drain_events(timeout=60)
    channel.basic_cancel(tag)
    return found
def await_depth(queue, count):
    while depth(queue) < count:
        time.sleep(0.2)
"""
# Both exchanges route by key, so a message whose key was rewritten would be dropped at its second failure.
FAIL_ALL = """
for exchange in ("events", "failed"):
    channel.exchange_declare(exchange, "topic", durable=True, auto_delete=False)
quorum = {"x-queue-type": "quorum"}
for queue, exchange, arguments in (
    ("work", "events", {**quorum, "x-dead-letter-exchange": "failed"}),
    ("audit", "events", {"x-queue-type": "classic"}),
    (DEAD, "failed", quorum),
    ("full", "failed", {**quorum, "x-max-length": 0}),
):
    channel.queue_declare(queue, durable=True, auto_delete=False, arguments=arguments)
    channel.queue_bind(queue, exchange, "none" if queue == "full" else "order.*")
for number in range(COUNT):
    channel.basic_publish(amqp.Message(str(number), delivery_mode=2, application_headers={"CC": ["audit"]}), "events", "order.paid")
await_depth("work", COUNT)
drain("work", rejects=True)
await_depth(DEAD, COUNT)
print(depth(DEAD))
"""


@scenario("message-operations-rabbitmq", needs_power=True, product="rabbitmq")
def message_operations(trial: Trial) -> None:
    """With TLS, from a workstation: dead letters return to one queue although the Job is killed; lists, close and purge."""
    with trial.bed.namespace("accept-messages-rabbitmq") as namespace, workstation(trial.bed) as laptop:
        release = RabbitMQ(trial, namespace, values=VALUES)
        release.put_secret("certificates", Authority(laptop.home / "ca", (release.host(),)).secret())
        release.install()
        check_commands(release, Operator(laptop, release, "rabbitmq", laptop.log_in(namespace)))


def check_commands(release: RabbitMQ, operator: Operator) -> None:
    """Runs all commands in a virtual host to which the hook has no access yet."""
    release.api("vhosts/shop", "PUT", {})
    release.trial.equal(client(release, FAIL_ALL), COUNT, "dead letters")
    check_redrive(release, operator)
    check_second_failure(release, operator)
    check_lists_and_close(release, operator)
    check_purge(release, operator)
    check_abandoned_shovel(release, operator)
    operator.check_events("RedriveMessages", "CloseConnection", "PurgeQueue")


def uri(release: RabbitMQ) -> str:
    """The virtual host at the TLS port."""
    return release.uri(f"{release.host()}:5671", "shop")


def client(release: RabbitMQ, code: str) -> Any:  # noqa: ANN401 (arbitrary JSON)
    """Runs an AMQP client, and parses its output."""
    process = clients.start(release, HELPERS + code, uri(release))
    text = process.communicate(timeout=300)[0]
    release.trial.check(process.returncode == 0, f"the AMQP client failed: {text}")
    return json.loads(text)


def leftovers(release: RabbitMQ) -> list[str]:
    """The shovels and exchanges of moves."""
    return [one["name"] for path in ("parameters", "exchanges") for one in release.api(path) if one["name"].startswith(PREFIX)]


def await_preview(operator: Operator, count: int, *words: str) -> None:
    """Waits until a dry run shows a count. Those of quorum queues lag."""
    until(f"a preview of {count}", lambda: operator.json(*words, "--dry-run")["preview"]["count"] == count, 60, every=2)


def check_redrive(release: RabbitMQ, operator: Operator) -> None:
    """Bad requests change nothing, and a killed Job delivers every message to the target only."""
    trial, move = release.trial, ("redrive", *SOURCE, "--to", "work")
    await_preview(operator, COUNT, *move)
    operator.refused("not confirmed", *move)
    for target, phrase in ((DEAD, "same as --queue"), ("typo", "does not exist"), ("full", "length limit")):
        operator.refused(phrase, "redrive", *SOURCE, "--to", target, "--yes")
    trial.equal(client(release, "print(depth(DEAD))"), COUNT, "dead letters after the refusals")
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(operator.json, *move, "--yes")
        until("the move has begun", lambda: running.done() or leftovers(release), 120)
        processes = pod_processes(release, "job-name", PROGRAM)
        trial.equal([process.signal(signal.SIGKILL) for process in processes], [True], "killed Jobs")
        result = running.result()

    def phases() -> list[str]:
        return sorted(pod["status"]["phase"] for pod in release.bed.api.list("pods", release.namespace, f"job-name={result['job']}"))

    until("a second pod has finished the Job", lambda: phases() == ["Failed", "Succeeded"], 60)
    trial.equal(leftovers(release), [], "shovels and exchanges")
    trial.equal(client(release, "print([depth(DEAD), depth('audit'), depth('full')])"), [0, COUNT, 0], "messages in the other queues")
    await_preview(operator, 0, *move)
    trial.equal(operator.json(*move, "--yes")["status"], "unchanged", "a second run")


def check_second_failure(release: RabbitMQ, operator: Operator) -> None:
    """The messages keep their routing key, so they become dead letters again. A consumer that rejects them causes no loop."""
    trial, move = release.trial, ("redrive", *SOURCE, "--to", "work")
    arrived = client(release, "found = drain('work', rejects=True); await_depth(DEAD, len(found)); print(json.dumps(found))")
    trial.equal({key for _, key in arrived}, {"order.paid"}, "routing keys")
    trial.equal({number for number, _ in arrived} ^ set(range(COUNT)), set(), "missing or unknown messages")
    trial.figure("duplicates after the kill", len(arrived) - COUNT)
    await_preview(operator, len(arrived), *move)
    rejecting = clients.start(release, f"{HELPERS}\nwhile True: drain('work', rejects=True); await_depth('work', 1)", uri(release))
    trial.note(operator.run(*move, "--yes"))
    trial.equal(client(release, f"await_depth(DEAD, {len(arrived)}); print([depth(DEAD), depth('work')])"), [len(arrived), 0], "depths")
    trial.check(rejecting.poll() is None, "the rejecting consumer has failed")
    rejecting.terminate()
    trial.equal(leftovers(release), [], "shovels and exchanges")


def check_lists_and_close(release: RabbitMQ, operator: Operator) -> None:
    """The consumer list leads to a connection, and closing that requeues its messages."""
    trial = release.trial
    holds = "channel.basic_qos(0, 7, False); channel.basic_consume('audit', 'bad\\x1b[2J', callback=id)\n"
    holder = clients.start(release, f"{holds}while True: connection.drain_events(timeout=300)", uri(release))

    def consumers() -> list[dict[str, Any]]:
        return [one for one in operator.json("consumers", "--vhost", "shop")["consumers"] if one["queue"] == "audit" and one["connection"]]

    until("the consumer is listed", consumers, 60, every=2)
    [consumer] = consumers()
    trial.equal((consumer["tag"], consumer["prefetch"]), ("bad\x1b[2J", 7), "the consumer")
    trial.check(r"bad\u{1b}[2J" in operator.run("consumers"), "the consumer tag is not escaped")
    close = ("close-connection", "--name", consumer["connection"])
    until("the count", lambda: operator.json(*close, "--dry-run")["preview"]["details"]["messagesUnacknowledged"] == 7, 60, every=2)
    [connection] = [one for one in operator.json("connections")["connections"] if one["name"] == consumer["connection"]]
    trial.equal((connection["user"], connection["tls"]), ("admin", True), "the connection")
    bindings = {(one["exchange"], one["destination"]) for one in operator.json("bindings", "--vhost", "shop")["bindings"]}
    trial.equal(bindings, {("events", "work"), ("events", "audit"), ("failed", DEAD), ("failed", "full")}, "bindings")
    operator.refused("was not found", "close-connection", "--name", "typo", "--yes")
    trial.note(operator.run("connections") + operator.run(*close, "--yes"))
    trial.check("closed by an operator" in holder.communicate(timeout=30)[0], "the client did not get the reason")


def check_purge(release: RabbitMQ, operator: Operator) -> None:
    """A purge empties one queue, also without earlier access to its virtual host."""
    release.api("permissions/shop/midships", "DELETE")
    purge = ("purge", "--vhost", "shop", "--queue", "audit")
    await_preview(operator, COUNT, *purge)
    operator.refused("not confirmed", *purge)
    release.trial.note(operator.run(*purge, "--yes"))
    release.trial.equal(client(release, f"print(json.dumps([depth('audit'), depth(DEAD) >= {COUNT}]))"), [0, True], "depths")


def check_abandoned_shovel(release: RabbitMQ, operator: Operator) -> None:
    """`reconcile` deletes the shovel of a Job that never returned, and no other."""
    value = {"src-uri": "amqp:///shop", "src-queue": "audit", "dest-uri": "amqp:///shop", "dest-queue": "work"}
    for name in ("own", f"{PREFIX}abandoned"):
        release.api(f"parameters/shovel/shop/{name}", "PUT", {"value": value})
    result = operator.laptop.run(f"kubectl midships reconcile {release.name} {operator.flags}")
    release.trial.check(result.returncode == 0, f"reconcile failed: {result.stdout}{result.stderr}")
    expected = {"vhost": "shop", "name": "own", "state": None, "source": "queue audit", "destination": "queue work"}
    release.trial.equal(operator.json("shovels")["shovels"], [expected], "shovels")
