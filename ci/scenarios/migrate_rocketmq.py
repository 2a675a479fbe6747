"""Moves topics and name servers from plain servers that are configured like rocketmq-operator's."""

from __future__ import annotations

import re
import signal
from dataclasses import dataclass

from .bed import output
from .chart_release import journal_entries
from .guide import Guide
from .kubernetes import lives
from .load import TOPIC, Load
from .plain_server import PlainServer
from .release import ONE_COMPILER, OpenRelease, Release
from .rocketmq_groups import TOPICS, asked
from .rocketmq_transfer import OTHER_TOPIC, Transfer
from .sabotage import hook_processes
from .trial import Trial, scenario, until

OLD, NEW = "4.5.0", "4.9.7"
READ_ONLY, WRITABLE = 4, 6
JAVA = f"""export ROCKETMQ_HOME=/home/rocketmq/rocketmq-{OLD}
exec java {ONE_COMPILER} -Xmx256m -XX:+UseSerialGC -Duser.home=/data -Dtls.server.mode=disabled \
  -cp "$ROCKETMQ_HOME/conf:$ROCKETMQ_HOME/lib/*" org.apache.rocketmq."""
BROKER = """brokerClusterName=broker
brokerName=broker-0
brokerRole=ASYNC_MASTER
flushDiskType=ASYNC_FLUSH
mapedFileSizeCommitLog=16777216
waitTimeMillsInSendQueue=3000
"""
RESOURCES = """
apiVersion: rocketmq.apache.org/v1alpha1
kind: Broker
metadata: {name: broker}
spec: {size: 1, replicaPerGroup: 0, brokerImage: "apacherocketmq/rocketmq-broker:4.5.0-alpine-operator-0.3.0", storageMode: StorageClass}
---
apiVersion: rocketmq.apache.org/v1alpha1
kind: NameService
metadata: {name: name-service}
spec: {size: 1, nameServiceImage: "apacherocketmq/rocketmq-nameserver:4.5.0-alpine-operator-0.3.0", storageMode: StorageClass}
"""


@dataclass
class Operated(Release):
    """The source, whose clients know its name server by pod IP."""

    address: str = ""

    def name_servers(self, count: int) -> list[str]:
        """The address of the only name server."""
        return [self.address][:count]


@scenario("migrate-rocketmq", needs_power=True, product="rocketmq")
def migrate(trial: Trial) -> None:
    """Two topics move from 4.5.0 to one release with imported values, under load and as the guide says. The Job is killed once."""
    with trial.bed.namespace("accept-migrate-rocketmq") as namespace:
        trial.bed.images(f"rocketmq:{OLD}")
        image = f"apache/rocketmq:{OLD}"
        old = PlainServer(trial, namespace, "name-service-0").start(image, f"{JAVA}namesrv.NamesrvStartup", 9876, {"app": "name_service"})
        source = Operated(trial, namespace, OLD, address=f"{old.address}:9876")
        script = f"printf '%s' '{BROKER}' >broker.conf\n{JAVA}broker.BrokerStartup -n {source.address} -c broker.conf"
        PlainServer(trial, namespace, "broker-0-master-0").start(image, script, 10911, {"app": "broker"})
        load = Load(source, watched=1, more="--more-topics 1")

        target = OpenRelease(trial, namespace, NEW, "new", {"brokers": {"groups": 1, "replicasPerGroup": 0}})
        guide = Guide(target, "rocketmq/migrate.md", {"192.0.2.10:9876": source.address, "orders, payments": f"{OTHER_TOPIC}, {TOPIC}"})
        trial.bed.images(target.image)
        trial.check(NEW in guide.import_values({"operator.yaml": RESOURCES}) + (guide.home / "values.yaml").read_text(), "the version")
        guide.run("helm install new")
        before = lives(target.pods())
        move = Transfer(source, target)
        fast = {"clientRouteRefreshSeconds": move.values["clientRouteRefreshSeconds"]}
        move.values = guide.save("move.yaml", "topics:", fast)
        trial.check("topic typo" in move.refused("install", {"topics": [TOPIC, "typo"]}), "a wrong topic was not refused")
        trial.check(TOPIC not in asked(target, 0, TOPICS)["topicConfigTable"], "a topic moved although the list was refused")
        move.uninstall().finish()

        def is_halfway() -> bool:
            journal = move.journal()
            return "transfer_topic" in journal.get("history", "") and ("succeeded", "topic_in_target") in journal_entries(journal)

        helm = guide.start("helm install move")
        until("the second topic is on both sides", lambda: is_halfway() or helm.poll() is not None, 400)
        trial.equal([process.signal(signal.SIGKILL) for process in hook_processes(move)], [True], "killed Jobs")
        guide.finish(helm)
        check_routes(target, source.address, {"broker-0": READ_ONLY})
        load.finish()

        guide.run("helm uninstall move")
        check_routes(target, f"{target.pods('name-server')[0]['status']['podIP']}:9876", {})
        trial.equal(lives(target.pods()), before, "UID and restarts of each pod")
        target.helm_test()


def check_routes(target: Release, name_server: str, old: dict[str, int]) -> None:
    """Checks that a name server routes both topics to the new brokers, and to the old ones with these permissions."""
    for topic in (TOPIC, OTHER_TOPIC):
        script = f"sh /scripts/cli.sh topicRoute -n {name_server} -t {topic}"
        where = ["exec", "--namespace", target.namespace, f"{target.full_name}-broker-0-master-0"]
        route = output([*target.bed.kubectl, *where, "--", "sh", "-c", script])
        found = {name: int(permission) for name, permission in re.findall(r'"brokerName":\s*"([^"]+)",\s*"perm":\s*(\d)', route)}
        target.trial.equal(found, old | dict.fromkeys(target.brokers(), WRITABLE), f"permissions in the route of {topic}")
