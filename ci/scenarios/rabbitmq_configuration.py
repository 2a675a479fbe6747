"""RabbitMQ: configurations that users bring from other installations."""

from __future__ import annotations

import json
import tempfile
from pathlib import Path
from typing import Any

from . import rabbitmq_clients as clients
from .authority import Authority, presented
from .rabbitmq_release import RabbitMQ
from .rabbitmq_scale import MESSAGE
from .trial import Trial, scenario, until

PASSWORD = "pa$$ #'word\" = 1"
FILE = {
    "vhosts": [{"name": "billing"}],
    "users": [{"name": "guest", "password": "guest", "tags": "administrator"}, {"name": "admin", "password": "other", "tags": ""}],
    "permissions": [{"user": "guest", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}],
    "queues": [{"name": "mails", "vhost": "billing", "durable": True, "auto_delete": False, "arguments": {}}],
    "bindings": [
        {"vhost": "billing", "source": "amq.topic", "destination": name, "destination_type": "queue", "routing_key": "a", "arguments": {}}
        for name in ("mails", "exclusive")
    ],
}
# What older Spring AMQP versions declare for an anonymous queue.
LOCATED_QUEUE = "channel.queue_declare(exclusive=True, arguments={'x-queue-master-locator': 'client-local'})"
VALUES = {
    "version": "4.3",
    "plugins": ["rabbitmq_shovel", "rabbitmq_recent_history_exchange"],
    "management": {"pathPrefix": "/mq"},
    "tls": {"secretName": "public"},
    "tuning": {"permitDeprecatedFeatures": True, "secretConfiguration": [{"key": "management.oauth_client_secret", "secretName": "app"}]},
    "topology": {
        "definitions": {"configMapName": "export"},
        "users": [{"name": "app", "secretName": "app", "tags": ["management"]}, {"name": "CN=meter", "passwordless": True}],
        "topicPermissions": [{"user": "app", "exchange": "amq.topic", "write": "^meter"}],
        "exchanges": [{"name": "history", "type": "x-recent-history"}, {"name": "shards", "type": "x-modulus-hash"}],
        "queues": [{"name": "inbox"}, {"name": "jobs", "deliveryLimit": 2, "deadLetterRoutingKey": "failed"}, {"name": "failed"}],
        "bindings": [{"source": "amq.direct", "destination": "inbox", "routingKey": "invoice"}],
        "shovels": [{"name": "forward", "sourceQueue": "inbox", "destinationQueue": "jobs"}],
    },
}


def manifest(kind: str, name: str, data: dict[str, str]) -> dict[str, Any]:
    """A Secret or a ConfigMap."""
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "stringData" if kind == "Secret" else "data": data}


@scenario("rabbitmq-configuration")
def configuration(trial: Trial) -> None:
    """Secrets of the same release, TLS without a CA, a path prefix, a definitions file, a shovel, dead letters and Celery."""
    with trial.bed.namespace("accept-rabbitmq-configuration") as namespace, tempfile.TemporaryDirectory() as directory:
        release = RabbitMQ(trial, namespace, "4.2", values={"replicas": 1})
        trial.bed.images("rabbitmq:4.3")
        release.install()
        for client, feature in ((LOCATED_QUEUE, "queue_master_locator"), (clients.WORKER, "deprecated feature")):
            with clients.connected(release, client):
                release.check_refused({"version": "4.3"}, feature, "tuning.permitDeprecatedFeatures")
        release.check_refused({"topology": {"definitions": {"configMapName": "export"}}}, "topology.definitions.configMapName")

        authority = Authority(Path(directory, "ca"), (release.host(),))
        own = [
            manifest("Secret", "public", {key: text for key, text in authority.secret().items() if key != "ca.crt"}),
            manifest("Secret", "app", {"password": PASSWORD}),
            manifest("ConfigMap", "export", {"definitions.json": json.dumps(FILE)}),
        ]
        release.upgrade({**VALUES, "extraManifests": own}, restarts=True)
        trial.equal(presented(trial.bed, f"{release.host(0)}:5671"), authority.serial(), "the certificate")
        with clients.connected(release, LOCATED_QUEUE), clients.connected(release, clients.WORKER):
            check_access(release)
        check_routing(release)
        release.check_refused({"tls": {"verifyClients": True}}, "ca.crt")

        journal = release.journal()
        release.upgrade(restarts=False)
        trial.equal(release.journal(), journal, "the journal after a no-change upgrade")
        release.upgrade({"topology": {"shovels": [], "topicPermissions": [], "bindings": []}}, restarts=False)
        for path in ("parameters", "topic-permissions", "exchanges/%2F/amq.direct/bindings/source"):
            trial.equal(release.api(path), [], f"{path} after their removal")
        release.helm_test()


def check_access(release: RabbitMQ) -> None:
    """The users, permissions and the secret setting are as declared, and the file has opened nothing."""
    trial = release.trial
    statuses = [release.request("whoami", login=login)[0] for login in (("app", PASSWORD), ("guest", "guest"), ("CN=meter", ""))]
    trial.equal(statuses, [200, 401, 401], "HTTP status for app, guest and the passwordless user")
    trial.equal(release.api("users/CN=meter")["password_hash"], "", "hash of the passwordless user")
    trial.equal(release.api("topic-permissions/%2F/app")[0]["write"], "^meter", "topic permission")
    routed = release.api("exchanges/billing/amq.topic/publish", "POST", {**MESSAGE, "routing_key": "a"})
    trial.equal(routed, {"routed": True}, "the administrator's message in the imported virtual host")
    expression = 'io:put_chars(application:get_env(rabbitmq_management, oauth_client_secret, "")).'
    trial.equal(release.run(0, "rabbitmqctl", "eval", expression).strip(), f"{PASSWORD}ok", "the setting from a Secret")


def check_routing(release: RabbitMQ) -> None:
    """A message passes the shovel, and is kept when it exceeds the delivery limit."""
    release.api("exchanges/%2F/amq.direct/publish", "POST", MESSAGE)
    crash = "channel.basic_get('jobs'); print(channel.queue_declare('failed', passive=True).message_count)"
    until("the message is dead-lettered", lambda: clients.run(release, crash) == "1\n", 60)
