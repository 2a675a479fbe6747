"""What the manual lets a step lose. Each allowance quotes its line of a `limits.md`. No cluster access."""

from __future__ import annotations

from dataclasses import dataclass

from .shapes import has_copies, persistence
from .steps import Step, Values


@dataclass(frozen=True)
class Limit:
    """A documented loss."""

    family: str
    line: str

    def __str__(self) -> str:
        return f"docs/{self.family}/limits.md: {self.line}"


UNREPLICATED_WRITES = Limit("redis", "a failover after a crash loses the writes that had not reached the replica")
UNSYNCED_WRITES = Limit("redis", "| Nothing | Up to 2 s, if an fsync was in progress |")
UNSAVED_WRITES = Limit("redis", "| `Snapshots` | Nothing | Writes since the last snapshot |")
EVERYTHING = Limit("redis", "| `None` | Everything | Everything |")
UNREPLICATED_MESSAGES = Limit("rocketmq", "or controller failover | Messages not yet replicated |")
EXPIRED_MESSAGES = Limit("rocketmq", "| `fileReservedTime` (72 hours) | Older messages, read or not |")
REINDEXED_TOPIC = Limit("rocketmq", "**A restart can index a deleted topic again**")
DISCARDED_MESSAGES = Limit("rabbitmq", "| Scale-in with `scaleIn.discardMessages` | Messages in classic queues, and MQTT retained")
MESSAGES_IN_BACKUP = Limit("rabbitmq", "contain no messages")
# These cover only what was written around the accident.
NEWEST = {UNREPLICATED_WRITES, UNSYNCED_WRITES, UNSAVED_WRITES, UNREPLICATED_MESSAGES}

EXPIRY = "expired-files"
VOLUME_LOSSES = {"lost-volume", "lost-copies"}
# A liveness probe ends a long hang with a kill.
KILLS = {"killed-server", "hung-server", "group-outage", "days-later", "lost-volume"}
DELETIONS = {"deleted-pod", "late-pod", "hand-edit"}
# All servers end in these.
STOPS = {"stop-and-start", "tls", "unusable-tls", "reinstall"}


def limits_of(step: Step, chart: str, old: Values, new: Values) -> set[Limit]:
    """The limits that apply to a step between these values."""
    accident, both = step.accident, (old, new)
    is_killed = accident in KILLS and not (step.is_between and step.kind in STOPS)
    if chart == "rabbitmq":
        is_discarding = new.get("scaleIn", {}).get("discardMessages") and new["replicas"] < old["replicas"]
        return {DISCARDED_MESSAGES} if is_discarding else set()
    if chart == "rocketmq":
        is_asynchronous = any(values["brokers"].get("replication") == "Asynchronous" for values in both)
        may_elect = any(values.get("controllers", {}).get("enabled") for values in both) and (is_killed or accident == "partition")
        loses_master = may_elect or accident in VOLUME_LOSSES
        applies = {UNREPLICATED_MESSAGES: is_asynchronous and loses_master, EXPIRED_MESSAGES: accident == EXPIRY}
        return {limit for limit, is_true in applies.items() if is_true}
    modes, copies = {persistence(values) for values in both}, [has_copies(chart, values) for values in both]
    # A master hands over when its pod is deleted, unless its replicas end too.
    end_together = accident == "hand-edit" or (accident in DELETIONS | VOLUME_LOSSES and (step.kind in STOPS or bool(step.bystanders)))
    # Beside an idle release's only victim, a copy keeps running.
    has_survivor = step.kind == "wait" and not step.bystanders and accident not in ("group-outage", "days-later", "hand-edit")
    flushes = {values.get("persistence", {}).get("flush", "Always" if chart == "redis" else "EverySecond") for values in both}
    applies = {
        UNREPLICATED_WRITES: any(copies) and (is_killed or accident == "partition" or end_together),
        UNSYNCED_WRITES: is_killed and "EverySecond" in flushes,
        UNSAVED_WRITES: is_killed and "Snapshots" in modes,
        EVERYTHING: "None" in modes and (not all(copies) or step.kind in STOPS or (accident in KILLS | DELETIONS and not has_survivor)),
    }
    return {limit for limit, is_true in applies.items() if is_true}
