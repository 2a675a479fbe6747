"""RocketMQ: controllers elect masters, while nodes lose power, brokers restart, and groups and replicas come and go."""

from __future__ import annotations

import json
import re
import time

from .bed import command_result, merged
from .checks import passes
from .kubernetes import ready
from .load import QUEUES, TOPIC, Load, now
from .release import Release
from .rocketmq_access import ADMINISTRATOR, APPLICATION, make_secrets, refused
from .rocketmq_restarts import renewed, setting
from .rocketmq_variants import replace_drained
from .trial import Trial, scenario, until

# Nothing that is acknowledged may be lost whichever replica is elected.
ELECTED = {"controllers": {"enabled": True}, "brokers": {"replication": "Synchronous"}}
# The longest time without a master after a node has lost its power, in seconds.
LONGEST_ELECTION = 30
# The code with which a controller is told whom to elect.
ELECT_MASTER = 1002


@scenario("rocketmq-controllers")
def restarts(trial: Trial) -> None:
    """5.4.0, elected masters: brokers restart under load, masters hand over, and a group that is away goes on where it was."""
    with trial.bed.namespace("accept-controllers") as namespace:
        release = Release(trial, namespace, "5.4.0", values=ELECTED)
        release.install()
        passes(trial, release, 4)
        first = Load(release, watched=1, groups="load-a,load-b,load-away")
        until("all groups have offsets", lambda: first.acknowledged() >= 3_000, 60)
        first.remove()
        reached = until("all brokers know how far the group is", lambda: known_by_all(release, "load-away"), 120)
        load = Load(release, watched=1, prepare=False)
        renewed(trial, release, "heap", {"brokers": {"heapMegabytes": 240}})
        trial.equal(known_by_all(release, "load-away"), reached, "offsets of the group that is away after the upgrade")
        load.check_listed(1, now())
        evict_a_master(trial, release)
        load.await_listed(1)
        trial.equal(known_by_all(release, "load-away"), reached, "offsets of the group that is away after an eviction")
        passes(trial, release, 4)
        load.finish()


@scenario("rocketmq-controllers-one-group")
def one_group(trial: Trial) -> None:
    """5.4.0, elected masters: the brokers of the only group restart under load, whose sends fail meanwhile, but lose nothing."""
    with trial.bed.namespace("accept-controllers-one") as namespace:
        release = Release(trial, namespace, "5.4.0", values=merged(ELECTED, {"brokers": {"groups": 1}}))
        release.install()
        load = Load(release, watched=1)
        for megabytes in (240, 256, 240):
            renewed(trial, release, f"heap of {megabytes} MB", {"brokers": {"heapMegabytes": megabytes}})
        load.await_listed(1)
        load.finish(send_errors=None)
        passes(trial, release, 4, masters=1)


def known_by_all(release: Release, group: str) -> dict[str, str]:
    """How far a group of consumers is in the load's topic, by the group of brokers; nothing while brokers of one differ."""
    found = dict[str, set[str]]()
    for pod in release.pods("broker"):
        name = pod["metadata"]["name"]
        # Queues are keys without quotes, which no reader of JSON takes.
        answer = release.request(name, 43).stdout
        offsets = re.search(rf'"offsetTable":.*?"{TOPIC}@{group}":{{(.*?)}}', answer, re.DOTALL)
        queues = sorted(offsets[1].split(",")) if offsets else []
        found.setdefault(name.rsplit("-", 2)[0], set()).add(" ".join(queues))
    agreed = {brokers: " ".join(offsets) for brokers, offsets in found.items() if len(offsets) == 1 and offsets != {""}}
    return agreed if len(agreed) == len(found) else {}


@scenario("rocketmq-controllers-access-control")
def with_access_control(trial: Trial) -> None:
    """5.4.0, elected masters and access control: a drain is signed, another master is elected, and restarts hand groups over."""
    with trial.bed.namespace("accept-controllers-access") as namespace:
        access = {"accessControl": {"secretName": ADMINISTRATOR, "enforced": True}}
        release = Release(trial, namespace, "5.4.0", values={**ELECTED, **access})
        make_secrets(release)
        release.install()
        load = Load(release, watched=1, secrets=(ADMINISTRATOR, APPLICATION))
        evict_a_master(trial, release)
        load.await_listed(1)
        renewed(trial, release, "heap", {"brokers": {"heapMegabytes": 240}})
        load.check_listed(1, now())
        passes(trial, release, 4)
        load.finish()


def evict_a_master(trial: Trial, release: Release) -> None:
    """Evicts a master: it turns clients away first, and another one is elected when it has gone."""
    (master, *_) = [address_of(election, election["masterBrokerId"]) for election in elections(release).values()]
    replace_drained(trial, release, f"{master.split('.')[0]}-0", evicted=True)


@scenario("rocketmq-controllers-node-off", {"": "DLedger", "jraft": "JRaft"}, needs_power=True, alone=True)
def lose_a_master(trial: Trial, consensus: str) -> None:
    """On 5.4.0, the node of an elected master loses power under load. Another takes over, and the old one returns as a replica."""
    with trial.bed.namespace("accept-election") as namespace:
        # Each broker of a group on another node, whatever else runs there.
        own = {"controllers": {"consensus": consensus}, "nameServers": {"count": 2}, "brokers": {"pod": {"antiAffinity": "Hard"}}}
        release = Release(trial, namespace, "5.4.0", values=merged(ELECTED, own))
        release.install()
        passes(trial, release, 4)
        places = {pod["metadata"]["name"]: pod["spec"]["nodeName"] for pod in release.pods()}
        # The load stands where the name server does that it knows, and the node of a master that is lost is another one.
        home = places[f"{release.full_name}-name-server-0"]
        before = elections(release)
        group, master = master_elsewhere(trial, release, places, home)
        (heir,) = set(ids(before[group]).values()) - {master}
        off = places[f"{master.split('.')[0]}-0"]
        lost = sorted(pod for pod, node in places.items() if node == off)
        load = Load(release, watched=2, node=home)
        trial.note(f"power off: {off} with {', '.join(lost)}")
        begun = time.monotonic()
        trial.bed.testbed("kill-node", off)
        try:
            # The dead node would be waited for, so only the other broker is asked.
            other = heir.split(".")[0].removeprefix(f"{release.full_name}-")
            until("the other broker is the master", lambda: setting(release, other, "brokerId") == "0", LONGEST_ELECTION, every=0.1)
            took = time.monotonic() - begun
            trial.figure("seconds until the other broker was the master", round(took, 1))
            trial.check(took <= LONGEST_ELECTION, f"the other broker was the master after {took:.1f} s")
            trial.note(f"{heir} is the master of {group} after {took:.1f} s")
            goal = load.acknowledged() + 5_000
            until("messages are acknowledged without the node", lambda: load.acknowledged() >= goal, 120)
        finally:
            trial.bed.testbed("start-node", off)
        trial.note(f"power on: {off}")
        until("the node's pods are back", lambda: all(ready(pod) for pod in release.pods()), 300)
        until("all brokers are in sync", lambda: all_in_sync(release), 120)
        after = elections(release)[group]
        trial.equal(address_of(after, after["masterBrokerId"]), heir, f"master of {group} after the node is back")
        trial.equal(ids(after), ids(before[group]), f"ids of the brokers of {group}")
        # A name server that comes back knows nothing until each broker registers again, every 30 seconds.
        load.await_listed(2)
        # Sends that hit the dead node may fail after the client's own retries; what was acknowledged may not be lost.
        load.finish(send_errors=None)
        passes(trial, release, 4)


def master_elsewhere(trial: Trial, release: Release, places: dict[str, str], home: str) -> tuple[str, str]:
    """A group and the address of its master, which is not on a node; where all are, one of them gives way to another broker."""

    def found() -> tuple[str, str] | None:
        for group, election in sorted(elections(release).items()):
            master = address_of(election, election.get("masterBrokerId"))
            if master and places[f"{master.split('.')[0]}-0"] != home:
                return group, master
        return None

    if not found():
        evict_a_master(trial, release)
        until("all brokers are in sync", lambda: all_in_sync(release), 120)
    return until("a master is on another node", found, 60)


@scenario("rocketmq-controllers-scale")
def scale(trial: Trial) -> None:
    """5.4.0, elected masters: a name server, a group and replicas come and go under load, also a replica that is the master."""
    with trial.bed.namespace("accept-controllers-scale") as namespace:
        release = Release(trial, namespace, "5.4.0", values=ELECTED)
        release.install()
        load = Load(release, watched=2)
        release.set_name_servers(2)
        load.check_listed(2, now())
        # Each group that is added has as many queues of the topic as the others.
        wide = 3 * QUEUES // 2
        resize(release, load, "a third group", {"groups": 3}, wide)
        load.check_listed(2, now())
        resize(release, load, "two groups", {"groups": 2}, QUEUES)
        load.await_listed(2)
        remove_claims(release, "data-{}-broker-2-")
        resize(release, load, "two replicas per group", {"replicasPerGroup": 2}, QUEUES)
        load.check_listed(2, now())
        load.finish()
        load.remove()
        # A master that takes messages meanwhile may lose some that it has acknowledged.
        elect(release, 0, 2)
        load = Load(release, watched=2, prepare=False)
        resize(release, load, "one replica per group, one of those that left a master", {"replicasPerGroup": 1}, QUEUES)
        load.await_listed(2)
        resize(release, load, "a third group again, on new volumes", {"groups": 3}, wide)
        load.await_listed(2)
        refused(release, {"controllers": {"count": 5}}, "controllers.count")
        refused(release, {"controllers": {"consensus": "JRaft"}}, "controllers.consensus")
        refused(release, {"controllers": {"enabled": False}}, "controllers.enabled")
        load.finish()
        passes(trial, release, 4, masters=3)


def resize(release: Release, load: Load, what: str, change: dict[str, int], queues: int) -> None:
    """Changes the number of brokers, to as many queues of the load's topic, and waits until all are in sync."""
    seconds = release.succeed("upgrade", {"brokers": change})
    release.trial.figure(what, f"{seconds:.1f} s")
    load.queues = queues
    until("all brokers are in sync", lambda: all_in_sync(release), 120)


def elect(release: Release, group: int, number: int) -> None:
    """Has a broker elected, and waits until it is the master."""
    name, election = next(known for known in elections(release).items() if known[0].endswith(f"-broker-{group}"))
    address = f"{release.full_name}-broker-{group}-{number}.{release.namespace}.svc.cluster.local:10911"
    wanted = next(broker for broker, known in ids(election).items() if known == address)
    # What the product's electMaster sends. That gives up after seconds, which its start alone may take on a busy machine.
    fields = {"clusterName": release.full_name, "brokerName": name, "brokerId": str(wanted), "designateElect": "true"}
    codes = [release.tell(f"controller-{controller}", 9878, ELECT_MASTER, fields) for controller in range(3)]
    release.trial.equal(codes.count(0), 1, f"controllers that have it elected, of those that answer {codes}")
    until(f"{address} is the master", lambda: master_of(release, name) == address, 60)


def remove_claims(release: Release, prefix: str) -> None:
    """Deletes the volumes of brokers that have left, and waits until they are gone: a pod that still stops keeps its own."""
    api, prefix = release.bed.api, prefix.format(release.full_name)

    def left() -> list[str]:
        claims = [claim["metadata"]["name"] for claim in api.list("persistentvolumeclaims", release.namespace)]
        return [name for name in claims if name.startswith(prefix)]

    for name in left():
        api.delete("persistentvolumeclaims", release.namespace, name)
    until("the volumes of brokers that have left are gone", lambda: not left(), 120)


def elections(release: Release) -> dict[str, dict]:
    """What the leading controller knows of each group."""
    groups = json.dumps(sorted(release.brokers()))
    for pod in release.pods("broker"):
        if not ready(pod):
            continue
        for number in range(3):
            controller = f"{release.full_name}-controller-{number}.{release.namespace}.svc.cluster.local:9878"
            if answer := release.request(pod["metadata"]["name"], 1006, groups, controller).stdout:
                return json.loads(answer)["replicasInfoTable"]
    return {}


def ids(election: dict) -> dict[int, str]:
    """The address of each broker of a group, by its id."""
    return {broker["brokerId"]: broker["brokerAddress"] for broker in election["inSyncReplicas"] + election["notInSyncReplicas"]}


def address_of(election: dict, broker: int | None) -> str:
    """The address of a broker of a group; nothing where there is none."""
    return ids(election).get(broker, "")


def master_of(release: Release, group: str) -> str:
    """The master of a group that knows it itself, if there is one."""
    election = elections(release).get(group, {})
    address = address_of(election, election.get("masterBrokerId")) if election else ""
    if not address:
        return ""
    broker = address.split(".")[0].removeprefix(f"{release.full_name}-")
    return address if setting(release, broker, "brokerId") == "0" else ""


def all_in_sync(release: Release) -> bool:
    """Whether every broker counts as in sync with its master."""
    found = elections(release)
    size = release.values["brokers"]["replicasPerGroup"] + 1
    return set(found) == set(release.brokers()) and all(len(election["inSyncReplicas"]) == size for election in found.values())
