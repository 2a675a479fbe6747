"""RocketMQ: brokers leave and topics move while messages are delayed, tried again, halves of transactions, or handed out by POP."""

from __future__ import annotations

from .load import Load
from .release import ONE_COMPILER, Release
from .rocketmq_groups import claims
from .rocketmq_transfer import Transfer, beside, kept
from .trial import Trial, scenario, until

BROKERS = {
    "replicasPerGroup": 0,
    # They ask often what has become of transactions, and hand out by POP to who leaves the choice to them.
    "configuration": {"transactionCheckInterval": 10_000, "defaultMessageRequestMode": "POP"},
    # The direct memory that they have by default, which each thread that stores messages takes some of.
    "directMemoryMegabytes": 512,
    "resources": {"limits": {"memory": "1152Mi"}},
}
ON_LARGE_NODE = {"env": [{"name": "JAVA_TOOL_OPTIONS", "value": f"{ONE_COMPILER} -XX:ActiveProcessorCount=32"}]}
# The drain asks what the timer wheel holds, and a broker walks all 1.2 million slots for it: with one compiler and busy processors
# for longer than the hook program waits.
ALL_COMPILERS = {"env": []}
GROUPS = "load-a,load-pop"
# A detour takes so long: an operation that ends sooner has waited for none.
DETOUR_SECONDS = 60


class PopLoad(Load):
    """A load with which a group keeps up that gets 32 messages by POP four times a second: a backlog would outlast the reckoning."""

    def _create(self, watched: int, node: str, groups: str, prepare: str | None, options: str) -> None:
        super()._create(watched, node, groups, prepare, f"{options} --rate 110")


def detoured(release: Release) -> Load:
    """A load of which some messages take each detour, once some are on it."""
    load = PopLoad(release, watched=1, groups=GROUPS, detours=True)
    until("messages are on their detours", lambda: load.acknowledged() >= 3_000, 120)
    return load


def check_waited(trial: Trial, what: str, seconds: float) -> None:
    """An operation has taken as long as a detour does."""
    trial.figure(what, f"{seconds:.1f} s")
    trial.check(seconds > DETOUR_SECONDS, f"{what} took {seconds:.0f} s, less than messages stay with their broker")


@scenario("rocketmq-remove-detours")
def remove(trial: Trial) -> None:
    """5.4.0, as on nodes of 32 processors: 2 to 1 groups with delayed, retried, half and POP messages on their way: all arrive."""
    with trial.bed.namespace("accept-remove-detours") as namespace:
        storage = {"onScaleIn": "Delete", "onUninstall": "Delete"}
        brokers = {**BROKERS, "orderedTopics": "Spread", "drainMinutes": 6, "storage": storage, "pod": ON_LARGE_NODE}
        release = Release(trial, namespace, "5.4.0", values={"brokers": brokers})
        release.install()
        load = detoured(release)
        check_waited(trial, "the removal", release.succeed("upgrade", {"brokers": {"groups": 1}}))
        until("the volume of the second group is gone", lambda: not any("-broker-1-" in claim for claim in claims(release)), 240)
        load.finish()


@scenario("rocketmq-transfer-detours")
def transfer(trial: Trial) -> None:
    """5.5.0: a topic moves with delayed, retried, half and POP messages on their way: all arrive."""
    with trial.bed.namespace("accept-transfer-detours") as namespace:
        brokers = {**BROKERS, "groups": 1, "pod": ALL_COMPILERS}
        source = Release(trial, namespace, "5.5.0", name="old", values={"brokers": brokers})
        source.install()
        load = detoured(source)
        target = beside(source, namespace, brokers)
        check_waited(trial, "the transfer", Transfer(source, target, drainMinutes=6).succeed("install"))
        trial.equal(kept(source), {"topics": {}, "groups": {}, "offsets": {}}, "what is left at the source")
        load.finish()
