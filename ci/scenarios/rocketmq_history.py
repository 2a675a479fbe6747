"""What the clients of recorded RocketMQ brokers have seen. Times are Unix seconds."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass

from judges.comparison import Observation

from .rocketmq_client import TOPICS
from .rocketmq_loopback import Process

# The topics of the continuous load, which only grow, and the topics that only incidents change.
LOADED, QUIET = "orders|ledger|%RETRY%p|%DLQ%p", "idle|aging|recycled|gone"
# The topic of each consumer group of the load.
GROUPS = {"push": "orders", "orderly": "ledger", "pop": "orders"}
# What the judge leaves out. It cannot observe the load as of an earlier time.
UNJUDGED = (*GROUPS, *GROUPS.values(), "pop?orders", "archivists", "filler")
# The end of the queue `idle`, whose messages expire before the recording starts.
IDLE_END = 7
# A group may read again what it accepted in this many seconds before the restored time: a tick, and the client's own delay.
REREAD = 8
# The end and the stored messages of each queue, by broker group, topic and queue ID.
Queues = dict[tuple[int, str, int], tuple[int, list[bytes]]]
Period = tuple[float, float]


def times(words: list[str]) -> dict[str, float]:
    """The keys that the client prints, with their times."""
    return {key: int(time) / 1_000 for key, _, time in (word.partition("=") for word in words)}


def read_queues(masters: Sequence[Process], topics: str) -> Queues:
    """The queues of the topics whose names start with a match of a regular expression."""
    return {
        (group, name, queue): master.queue(name, queue)
        for group, master in enumerate(masters)
        for name, topic in json.loads(master.call(TOPICS)[1])["topicConfigTable"].items()
        if re.match(topics, name)
        for queue in range(topic["readQueueNums"])
    }


@dataclass(frozen=True)
class Checkpoint:
    """The source in a period after a base, in which only the load changed it."""

    period: Period
    observation: Observation
    quiet: Queues
    # For each group, where the master's log starts, and how far any master has expired it. They differ after a switchover to a broker
    # that still has older files.
    starts: list[tuple[int, int]]


@dataclass(frozen=True)
class History:
    """The whole recording. `accepted` and `last_accepted` have the times of each consumer group's keys."""

    checkpoints: list[Checkpoint]
    loaded: Queues
    sent: dict[str, float]
    accepted: dict[str, dict[str, float]]
    last_accepted: dict[str, dict[str, float]]
    # When the sampled offsets could not advance: the inexact periods, and the incidents that hold up the source's own offsets.
    stalls: list[Period]

    def settled(self, moment: float) -> float:
        """What was delivered before this time must not be delivered again after a restore to `moment`."""
        return min([moment, *(start for start, end in self._merged_stalls() if start <= moment <= end + REREAD)]) - REREAD

    def _merged_stalls(self) -> list[Period]:
        merged: list[Period] = []
        for start, end in sorted(self.stalls):
            if merged and start <= merged[-1][1]:
                merged[-1] = (merged[-1][0], max(end, merged[-1][1]))
            else:
                merged.append((start, end))
        return merged
