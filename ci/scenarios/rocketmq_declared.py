"""RocketMQ: topics and consumer groups from values, used by an external client that knows only IP addresses."""

from __future__ import annotations

import json
from pathlib import Path

from .bed import CI, TESTBED, command_result, output
from .checks import passes
from .kubernetes import lives
from .release import OpenRelease, Release
from .rocketmq_client import ONE_BROKER, Server, balanced_ip
from .rocketmq_outside import CLIENT, node_address
from .sabotage import pod_processes
from .trial import Trial, scenario

FIRST_NODE_PORT = 30_060
NAME_SERVER_CONFIGURATION = 319
LEDGER = {"name": "ledger", "queues": 2, "messageType": "Fifo"}
JVM_OPTIONS = ["-XX:+UseParallelGC", "-Dscenario.text=$(HOME)/*"]
VALUES = {
    "nameServers": {"configuration": {"serverWorkerThreads": 3}, "jvmOptions": JVM_OPTIONS},
    "brokers": ONE_BROKER,
    "outside": {"nodePorts": True, "firstNodePort": FIRST_NODE_PORT, "advertise": "NodeIP"},
    "topics": [{"name": "orders", "queues": 2}, {"name": "audit"}, LEDGER],
    "consumerGroups": [{"name": "billing", "maxRetries": 3}],
}


@scenario("rocketmq-declared-topics", needs_power=True)
def declared_topics(trial: Trial) -> None:
    """5.4.0: declared topics are created, changed and never deleted; external clients use node and load balancer IPs."""
    with trial.bed.namespace("accept-declared-topics") as namespace:
        release = OpenRelease(trial, namespace, "5.4.0", values=VALUES)
        release.install()
        names = Server(f"{node_address(trial, 'node1')}:{FIRST_NODE_PORT}", "client")
        [(name, address)] = names.masters("orders").items()
        trial.equal(address, f"{release.pods('broker')[0]['status']['hostIP']}:{FIRST_NODE_PORT + 4}", "advertised address")
        broker = Server(address, "client")
        trial.equal(names.route("ledger").get("orderTopicConf"), f"{name}:2", "order configuration in the route")
        trial.equal(broker.topics()["ledger"]["attributes"], {"message.type": "FIFO"}, "attributes of the ordered topic")
        trial.equal(broker.groups()["billing"]["retryMaxTimes"], 3, "retries of the consumer group")
        check_name_server(release, names)
        run_java_client(trial, names)
        change_topics(release, broker)
        repeat_values(release)

        trial.note("switching to the load balancer address")
        release.succeed("upgrade", {"outside": {"loadBalancers": True, "advertise": "LoadBalancer"}})
        address = Server(f"{balanced_ip(release, 'name-server')}:9876", "client").masters("audit")[name]
        trial.equal(address, f"{balanced_ip(release, 'broker-0-master')}:{FIRST_NODE_PORT + 4}", "advertised address")
        trial.check("in queue 7" in Server(address, "client").read("audit", 7, "billing"), "the message is readable at the new address")
        passes(trial, release, 4, masters=1)


def check_name_server(release: Release, names: Server) -> None:
    """Check that configuration and JVM options reach the process unchanged, on Java 8."""
    trial, pod = release.trial, f"{release.full_name}-name-server-0"
    trial.check("serverWorkerThreads=3\n" in names.call(NAME_SERVER_CONFIGURATION), "the name server has the configured property")
    [server] = pod_processes(release, "midships/component=name-server", "java")
    command = Path(f"/proc/{server.pid}/cmdline").read_text().split("\0")
    trial.equal([word for word in command if word in JVM_OPTIONS], JVM_OPTIONS, "JVM options")
    version = command_result([*release.bed.kubectl, "exec", "--namespace", release.namespace, pod, "--", command[0], "-version"]).stderr
    trial.check('version "1.8.' in version, f"the name server does not run on Java 8: {version}")


def run_java_client(trial: Trial, names: Server) -> None:
    """Send and consume with the official client, from outside and without any name mapping."""
    built = output([CI / "load/build"]).strip()
    load = [*CLIENT, "-cp", f"{built}/load.jar:{built}/lib/*", "midships.load.Load", "run", "--name-servers", names.address]
    options = ["--topic", "orders", "--groups", "billing", "--rate", "5", "--senders", "1", "--minimum", "1", "--seconds", "15"]
    figures = json.loads(output([TESTBED, "client", *load, *options]).splitlines()[-1])
    trial.figure("acknowledged from outside", figures["acknowledged"])
    trial.equal((figures["lost"], figures["damaged"]), (0, 0), "lost and damaged messages")


def change_topics(release: Release, broker: Server) -> None:
    """Make a mistake, then grow one topic, shrink another and remove the third from the values."""
    trial, before = release.trial, lives(release.pods())
    broker.send("audit", 7, "in queue 7")
    refusal = release.refused("upgrade", {"topics": [{**LEDGER, "queues": 4}]})
    trial.check("break their order" in refusal, "the refusal explains the risk to ordering")
    release.succeed("upgrade", {"topics": [{"name": "orders", "queues": 4}, {"name": "audit", "queues": 1}], "consumerGroups": []})
    topics = broker.topics()
    queues = [(topics[name]["readQueueNums"], topics[name]["writeQueueNums"]) for name in ("orders", "audit", "ledger")]
    trial.equal(queues, [(4, 4), (8, 1), (2, 2)], "readable and writable queues")
    trial.equal(broker.groups()["billing"]["retryMaxTimes"], 3, "retries of the group that is no longer declared")
    trial.equal(lives(release.pods()), before, "uid and restarts of each pod")


def repeat_values(release: Release) -> None:
    """Check that an unchanged upgrade runs both Jobs, and that a rollback to its revision would too."""
    release.succeed("upgrade")
    hooks = output([*release.bed.helm(), "get", "hooks", release.name, "--namespace", release.namespace])
    events = "".join(line for line in hooks.splitlines() if "helm.sh/hook:" in line)
    release.trial.equal([event in events for event in ("pre-upgrade", "pre-rollback", "post-upgrade")], [True, True, True], "hook events")
