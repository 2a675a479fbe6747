"""Metadata backups of RocketMQ and RabbitMQ, restored into other releases and compared by independent clients."""

from __future__ import annotations

import json
import secrets
from typing import Any

from .bed import output
from .chart_release import ChartRelease
from .guide import Guide
from .object_store import ObjectStore, backup_command, listed_backups
from .rabbitmq_clients import connected, run
from .rabbitmq_release import RabbitMQ
from .release import OpenRelease, Release
from .rocketmq_client import ONE_BROKER, PUT_GROUP, PUT_TOPIC, Server
from .trial import Trial, scenario

CREATE_USER, GET_USER, CREATE_ACL, GET_ACL, NO_PERMISSION = 3001, 3004, 3006, 3009, 16
# Created through the API, so only a restore can bring them back.
DEFINITIONS: dict[str, dict[str, Any]] = {
    "vhosts/shop": {},
    "permissions/shop/app": {"configure": "", "write": "^events$", "read": "^work$"},
    "exchanges/shop/events": {"type": "topic", "durable": True},
    "exchanges/shop/hidden": {"type": "fanout", "durable": True, "internal": True},
    "queues/shop/work": {"durable": True, "arguments": {"x-queue-type": "quorum"}},
    "policies/shop/limit": {"pattern": "^work$", "definition": {"max-length": 100}, "apply-to": "queues"},
}


@scenario("metadata-backup", needs_power=True, product="rocketmq")
def metadata_backup(trial: Trial) -> None:
    """RocketMQ topics, groups and ACLs, and RabbitMQ definitions, are restored once from S3; another product's backup is refused."""
    with trial.bed.namespace("accept-metadata-backup") as namespace:
        store = ObjectStore(trial, namespace)
        rocketmq(trial, namespace, store)
        rabbitmq(trial, namespace, store)


def backing_up(store: ObjectStore) -> dict[str, Any]:
    """Return the values for backups on demand."""
    return {"backup": {"enabled": True, "schedule": "", "destination": store.location}}


def restoring(store: ObjectStore, directory: str) -> dict[str, Any]:
    """Return the values that restore the newest backup of a release."""
    return {"restore": {"enabled": True, "source": store.location, "release": directory}}


def back_up_and_lose(release: ChartRelease) -> None:
    """Take and verify a backup, then remove the servers."""
    backup_command(release, "create")
    backup_command(release, "verify")
    release.trial.equal([backup["product"] for backup in listed_backups(release)], [release.chart_name], "listed backups")
    stop_servers(release)


def stop_servers(release: ChartRelease) -> None:
    """Delete a release's StatefulSets."""
    output([*release.bed.kubectl, "delete", "statefulsets", "-n", release.namespace, "-l", f"midships/cluster={release.full_name}"])


def install_rocketmq(trial: Trial, namespace: str, name: str, values: dict[str, Any]) -> tuple[Release, Server]:
    """Install a release with its own administrator key, and return it with its broker."""
    keys = {"accessKey": "administrator", "secretKey": secrets.token_hex(16)}
    trial.bed.api.create("secrets", namespace, {"metadata": {"name": name}, "stringData": keys})
    common = {"brokers": ONE_BROKER, "accessControl": {"secretName": name, "enforced": True}}
    release = OpenRelease(trial, namespace, "5.4.0", name, {**common, **values})
    release.install()
    return release, Server(f"{release.pods('broker')[0]['status']['podIP']}:10911", keys=" ".join(keys.values()))


def rocketmq_state(broker: Server) -> dict[str, Any]:
    """Return everything that the scenario created."""
    topics = broker.topics()
    return {
        "topics": [topics.get("orders"), topics.get("ledger")],
        "group": broker.groups().get("billing"),
        "user": broker.call(GET_USER, username="app"),
        "acl": broker.call(GET_ACL, subject="User:app"),
    }


def rocketmq(trial: Trial, namespace: str, store: ObjectStore) -> None:
    """Restore into a release with other broker names and another administrator key."""
    ledger = {"name": "ledger", "queues": 3, "messageType": "Fifo"}
    old, broker = install_rocketmq(trial, namespace, "old", {**backing_up(store), "topics": [ledger]})
    topic = {"defaultTopic": "TBW102", "readQueueNums": 5, "writeQueueNums": 4, "perm": 6, "topicFilterType": "SINGLE_TAG", "order": False}
    broker.call(PUT_TOPIC, topic="orders", **topic)
    broker.call(PUT_GROUP, json.dumps({"groupName": "billing", "retryMaxTimes": 2}))
    password = secrets.token_hex(16)
    broker.call(CREATE_USER, json.dumps({"password": password, "userType": "Normal"}), username="app")
    policy = {"policyType": "Custom", "entries": [{"resource": "Topic:orders", "actions": ["Pub"], "decision": "Allow"}]}
    broker.call(CREATE_ACL, json.dumps({"subject": "User:app", "policies": [policy]}), subject="User:app")
    expected = rocketmq_state(broker)
    back_up_and_lose(old)

    new, broker = install_rocketmq(trial, namespace, "new", restoring(store, f"{namespace}/{old.full_name}"))
    trial.equal(rocketmq_state(broker), expected, "restored metadata")
    [name] = new.brokers()
    trial.equal(Server(new.name_server(0)).route("ledger").get("orderTopicConf"), f"{name}:3", "restored order configuration")
    application = Server(broker.address, keys=f"app {password}")
    application.send("orders", 0, "sent with the restored account")
    trial.equal(application.response(PUT_TOPIC, "", topic="other", **topic)["code"], NO_PERMISSION, "a request that the ACL forbids")
    stop_servers(new)


def rabbitmq_state(release: RabbitMQ) -> dict[str, Any]:
    """Return the definitions of the scenario's virtual host."""
    definitions = release.api("definitions/shop")
    sections = {section: sorted(definitions[section], key=str) for section in ("exchanges", "queues", "bindings", "policies")}
    return {**sections, "permission": release.api("permissions/shop/app"), "internal": release.api("exchanges/shop/hidden")["internal"]}


def rabbitmq(trial: Trial, namespace: str, store: ObjectStore) -> None:
    """Name the wrong backup, correct the mistake, and check that a later upgrade restores nothing."""
    old = RabbitMQ(trial, namespace, name="lost", values={"replicas": 1, **backing_up(store)})
    old.install()
    password = secrets.token_hex(16)
    old.api("users/app", "PUT", {"password": password, "tags": "management"})
    for path, body in DEFINITIONS.items():
        old.api(path, "PUT", body)
    old.api("bindings/shop/e/events/q/work", "POST", {"routing_key": "order.*"})
    expected = rabbitmq_state(old)
    old.api("users/guest", "PUT", {"password": "guest", "tags": "administrator"})
    subscribe = "channel.queue_bind(channel.queue_declare(exclusive=True).queue, 'events', '#')"
    with connected(old, subscribe, old.uri(vhost="shop")):
        back_up_and_lose(old)

    new = RabbitMQ(trial, namespace, name="rebuilt", values={"replicas": 1, **restoring(store, f"{namespace}/old-rocketmq")})
    result = new.apply("install")
    message = result.stdout + result.stderr
    trial.check(result.returncode != 0 and "backup of this product" in message, f"a RocketMQ backup is refused: {message[-2000:]}")
    new.upgrade(restoring(store, f"{namespace}/{old.full_name}"), restarts=False)
    trial.equal(rabbitmq_state(new), expected, "restored definitions, read with the new administrator password")
    trial.equal(new.request("whoami", login=("app", password))[0], 200, "status of a login with the restored user")
    trial.equal(new.request("whoami", login=("guest", "guest"))[0], 401, "status of a login as guest")
    new.api("policies/shop/limit", "DELETE")
    new.upgrade(restarts=False)
    trial.equal(new.api("policies/shop"), [], "policies after an upgrade that must not restore again")
    new.helm("uninstall", "--wait", "--cascade", "foreground")
    new.install()
    trial.equal(new.api("policies/shop"), [], "policies after a reinstall on the kept volume")


REPLAY = """
import amqp
for text in ("first", "second"):
    channel.basic_publish_confirm(amqp.Message(text), "events", "order.paid")
for start in ("first", "2h"):
    found = []
    own = connection.channel()
    own.basic_qos(0, 10, False)
    own.basic_consume("events-archive", callback=lambda message: found.append(message.body), arguments={"x-stream-offset": start})
    while len(found) < 2:
        connection.drain_events(timeout=20)
    print(*found)
"""


@scenario("rabbitmq-archive")
def archive(trial: Trial) -> None:
    """The manual's stream keeps what an exchange routes, and replays it twice."""
    with trial.bed.namespace("accept-rabbitmq-archive") as namespace:
        release = RabbitMQ(trial, namespace, values={"replicas": 1})
        release.change(Guide(release, "rabbitmq/backup.md").save("values.yaml", "events-archive"))
        release.install()
        trial.equal(run(release, REPLAY), "first second\n" * 2, "the replayed messages")
