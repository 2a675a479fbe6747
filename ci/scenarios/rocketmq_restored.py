"""Compares restored RocketMQ brokers with what the source's clients saw at the restored time."""

from __future__ import annotations

import time
from collections.abc import Iterator
from dataclasses import dataclass

from judges.comparison import Excuse, report
from judges.judge import Judge, eventually

from .java_program import JavaProgram
from .rocketmq_history import GROUPS, IDLE_END, Checkpoint, History, Queues, times
from .rocketmq_loopback import Process, stored_at
from .rocketmq_source import TIMER_FLUSH_SECONDS

# How long a consumer group may take to receive its messages, and how long it is then watched for others.
PATIENCE, QUIET_SECONDS = 120, 2


def queue_offset(record: bytes) -> int:
    """The position of a stored message in its queue."""
    return int.from_bytes(record[20:28])


def log_offset(record: bytes) -> int:
    """The position of a stored message in the commit log."""
    return int.from_bytes(record[28:36])


@dataclass(frozen=True)
class Restored:
    """The masters that were started at `begun` on the stores of `moment`. Each method yields the differences from the source."""

    history: History
    checkpoint: Checkpoint
    moment: float
    begun: float
    masters: list[Process]
    starts: list[int]
    queues: Queues

    def compare_queues(self) -> Iterator[str]:
        """Each queue has the source's messages of that time, byte for byte. Only the restored broker has added more."""
        for group, (start, (retained, expired)) in enumerate(zip(self.starts, self.checkpoint.starts, strict=True)):
            if not retained <= start <= expired:
                yield f"the log of group {group} starts at {start}, but the source's at {retained}, and it had expired up to {expired}"
        source = self.history.loaded | self.checkpoint.quiet
        for place, (end, records) in source.items():
            kept = [record for record in records if log_offset(record) >= self.starts[place[0]]]
            expected = [record for record in kept if stored_at(record) <= self.moment]
            found_end, found = self.queues.get(place, (0, []))
            earlier = [record for record in found if stored_at(record) < self.begun]
            if earlier != expected:
                yield f"{place} has {len(earlier)} messages of the source instead of these {len(expected)}"
            if found_end - len(found) != end - len(kept):
                yield f"the first offset of {place} is {found_end - len(found)} instead of {end - len(kept)}"
        if extra := sorted(self.queues.keys() - source.keys()):
            yield f"the source lacks the queues {extra}"

    def compare_observations(self, judge: Judge) -> Iterator[str]:
        """The judge sees the same, except for messages that had expired on an earlier master."""
        excuses = [
            Excuse("limits.md: fileReservedTime", "missing", "message", topic, f"{group}/{queue}", f"offset-{queue_offset(record)}")
            for (group, topic, queue), (_, records) in self.checkpoint.quiet.items()
            for record in records
            if log_offset(record) < self.checkpoint.starts[group][1]
        ]
        yield from report(judge.compare(self.checkpoint.observation, judge.observe(), excuses)).splitlines()

    def continue_judged(self, judge: Judge) -> Iterator[str]:
        """The judge's producers and consumers continue. Its scheduled messages are not due yet."""
        before = {subject: items for subject, items in self.checkpoint.observation.items() if subject.kind != "scheduled message"}
        yield from report(judge.finish(before)).splitlines()

    def continue_idle(self) -> Iterator[str]:
        """A queue whose messages have all expired continues at its end."""
        for group, master in enumerate(self.masters):
            master.send("idle", 0)
            if not eventually(lambda it=master: it.queue_end("idle", 0) == IDLE_END + 1, 10):
                yield f"after one more message, the expired queue of group {group} ends at {master.queue_end('idle', 0)}"

    def compare_groups(self, client: JavaProgram) -> Iterator[str]:
        """Each consumer group receives what it had not accepted, and a push group nothing that it had accepted long before."""
        due = {group: self._due(group) for group in self.history.accepted}
        for group in due:
            client("consume", group, GROUPS[group])
        eventually(lambda: all(keys <= times(client("accepted", group)).keys() for group, keys in due.items()), PATIENCE)
        time.sleep(QUIET_SECONDS)
        client("stop")
        for group, keys in due.items():
            again = set(times(client("accepted", group)))
            faults = {
                "has lost": keys - again,
                "receives transactions that were rolled back": {key for key in again if key.startswith("aborted")},
                "reads old messages again": {key for key in again if self._is_settled(group, key)},
            }
            yield from (f"group {group} {fault}: {sorted(found)[:10]}, {len(found)} in all" for fault, found in faults.items() if found)
        first = min((key for key in self.history.sent if key.startswith("batch")), key=self.history.sent.__getitem__)
        if client("find", "orders", first) != [first]:
            yield f"the oldest message, {first}, is not found by its key"

    def _is_settled(self, group: str, key: str) -> bool:
        """Whether the source had finished delivering a message before the samples that the restore uses."""
        # A pop group returns to its oldest open message, and the broker checks recent transactions again.
        if group == "pop" or key.startswith(("open", "committed")):
            return False
        delay = TIMER_FLUSH_SECONDS if key.startswith("timer") else 0
        return self.history.last_accepted[group].get(key, self.moment) < self.history.settled(self.moment) - delay

    def _due(self, group: str) -> set[str]:
        """The keys that a consumer group had neither accepted nor given up at the restored time."""
        dead = b"".join(record for (_, topic, _), (_, records) in self.queues.items() if topic == f"%DLQ%{group}" for record in records)
        return {
            key
            for key, sent in self.history.sent.items()
            if sent <= self.moment < self.history.accepted[group].get(key, self.moment + 1)
            and key.startswith("ordered") == (group == "orderly")
            and not key.startswith("aborted")
            and f"\1{key}\2".encode() not in dead
        }
