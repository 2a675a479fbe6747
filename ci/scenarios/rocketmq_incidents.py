"""Records two RocketMQ broker groups under load, through incidents in a random order."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from random import Random

from judges.judge import Judge
from judges.rocketmq_brokers import Witness
from judges.rocketmq_client import RocketMQ

from .java_program import JavaProgram
from .rocketmq_history import GROUPS, IDLE_END, LOADED, QUIET, UNJUDGED, Checkpoint, History, Period, read_queues, times
from .rocketmq_loopback import Loopback, Process, seconds
from .rocketmq_source import CLUSTER, FILE_BYTES, PATIENCE, Source, expire, log_start
from .trial import Trial, until

REQUEST_MODE = 401
KINDS = "plain,plain,batch,compressed,ordered,delayed,committed,open,aborted,retried,dead"
# The judge's last scheduled messages stay pending throughout. The load has those that become due.
PENDING_SECONDS = 3_600
# The topics that incidents delete. Each starts with messages in all of its queues.
DOOMED = ("recycled-early", "recycled-quickly", "recycled-slowly", "recycled-unseen", "gone-early", "gone")
DOOMED_QUEUES = 4
# A master that expires this many files passes one of the recorder's marks.
MANY_FILES = 11
# How many files of each group may expire.
EXPENDABLE_FILES = (MANY_FILES + 4, 4)
# A replica copies its master's offsets and delivery progress at this interval, so a new master has them as of then.
METADATA_SECONDS = 12
# How long the load runs undisturbed after an incident.
CALM_SECONDS = 3
Incident = Callable[[], None]


class SourceClient(RocketMQ):
    """A client of the judge that also deletes topics on the replica."""

    def __init__(self, witness: Witness, source: Source) -> None:
        super().__init__(witness, [source.name_server.address], f"{CLUSTER}-", pending_seconds=PENDING_SECONDS)
        self._source = source

    def delete(self, topic: str) -> None:
        """See `RocketMQ`."""
        self._source.delete_on_replica(topic)
        super().delete(topic)


@dataclass
class Recording:
    """One run. Each start of the recorder takes a base, and each base gets a checkpoint."""

    trial: Trial
    random: Random
    servers: Loopback
    source: Source
    client: JavaProgram
    witness: Witness
    recorder: Process = field(init=False)
    checkpoints: list[Checkpoint] = field(default_factory=list)
    stalls: list[Period] = field(default_factory=list)
    # The highest log start that a master of each group has had.
    expired: list[int] = field(default_factory=lambda: [0, 0])
    # Since when the newest base applies, and only the load has changed what clients see.
    steady_since: float = 0

    @property
    def judge(self) -> Judge:
        """The judge of the source."""
        return Judge(partial(SourceClient, self.witness, self.source), UNJUDGED)

    def run(self) -> History:
        """Fills the brokers and records them. The load has stopped afterwards, but the recorder still runs."""
        groups = [name for name in GROUPS if name != "pop" or self.source.controller]
        self._fill()
        self._start_load(groups)
        self.recorder = self.servers.recorder(*self.source.brokers, group_size=2)
        self._await_base()
        for name, incident in self._draw():
            self.trial.note(name)
            incident()
        self._checkpoint()
        self.client("pause")
        self.servers.await_recorded()
        listed = self.servers.listed()
        self.trial.equal((len(listed["windows"]), listed["gaps"]), (1, []), "windows and gaps")
        self.trial.equal(listed["windows"][0]["bases"], len(self.checkpoints), "the number of bases")
        self.client("stop")
        inexact = [(seconds(it["from"]), seconds(it["to"])) for it in listed["windows"][0]["inexact"]]
        first, last = ({group: times(self.client(command, group)) for group in groups} for command in ("accepted", "last-accepted"))
        loaded = read_queues(self.source.masters, LOADED)
        return History(self.checkpoints, loaded, times(self.client("sent")), first, last, self.stalls + inexact)

    def _draw(self) -> list[tuple[str, Incident]]:
        """Every seed has each incident. A base follows the master's expiry, and another one follows the switchover after it."""
        restarts: list[tuple[str, Incident]] = [
            ("the recorder is killed", self._kill_recorder),
            ("the recorder restarts while the replica hangs", self._restart_during_hang),
            ("a topic is recreated while the recorder is stopped", self._recycle_unseen),
        ]
        self.random.shuffle(restarts)
        switchover = [("switchover", self._switch_over)] if self.source.controller else []
        blocks: list[list[tuple[str, Incident]]] = [
            [("files expire on the master only", partial(self._expire, is_master_only=True)), restarts[0], *switchover, restarts[1]],
            [restarts[2]],
            switchover,
            [("files expire on all brokers", partial(self._expire, is_master_only=False))],
            [("the replica hangs", self._hang)],
            [("a topic is deleted and recreated at once", partial(self._change, self._recycle, "recycled-quickly"))],
            [("a topic is deleted, and recreated later", self._recycle_slowly)],
            [("a topic is deleted", partial(self._change, self.source.delete, "gone"))],
        ]
        self.random.shuffle(blocks)
        # Last, because a restarted replica can index deleted topics again, and must not be elected then.
        return [incident for block in blocks for incident in block] + [("the replica is killed", self._kill_replica)]

    def _fill(self) -> None:
        """Writes files that may expire, and then the judge's state. It leaves an expired queue, and deleted messages in the log."""
        for master, files in zip(self.source.masters, EXPENDABLE_FILES, strict=True):
            queues = {"orders": 4, "ledger": 1, "idle": 1, "aging": 2, "filler": 1} | dict.fromkeys(DOOMED, DOOMED_QUEUES)
            for topic, count in queues.items():
                master.put_topic(topic, count)
            # RocketMQ 4 returns other bytes for an expired message at commit log offset 0.
            master.send("filler", 0)
            for _ in range(IDLE_END):
                master.send("idle", 0)
            for file in range(files + 1):
                # All messages of queue 0 expire during the recording, and some of queue 1.
                for queue in (0, 1) if file <= 2 else (1,):
                    master.send("aging", queue)
                # Three of these fill a file, and the next one starts another.
                for _ in range(3):
                    master.send("filler", 0, self.random.randbytes(self.random.randrange(FILE_BYTES // 7, FILE_BYTES * 2 // 13)).hex())
            for topic in DOOMED:
                for number in range(3 * DOOMED_QUEUES):
                    master.send(topic, number % DOOMED_QUEUES)
        self.source.delete("gone-early")
        self._recycle("recycled-early")
        self.judge.fill(without=["expiry"])
        expire(self.source.brokers, 1)
        self.trial.note("the brokers are filled")

    def _start_load(self, groups: list[str]) -> None:
        if "pop" in groups:
            for master in self.source.masters:
                master.call(REQUEST_MODE, json.dumps({"topic": "orders", "consumerGroup": "pop", "mode": "POP", "popShareQueueNum": 0}))
        for group in groups:
            self.client("consume", group, GROUPS[group])
        self.client("flow", KINDS + ",timer" * ("pop" in groups))
        until("sends succeed", lambda: any(key.startswith("batch") for key in self.client("sent")), PATIENCE)

    def _await_base(self) -> None:
        log, count = self.servers.home / "output", len(self.checkpoints)
        until("the recorder has taken a base", lambda: log.read_text().count("created base") > count, PATIENCE)
        self.steady_since = time.time()

    def _checkpoint(self) -> None:
        """Ends the period of the newest base."""
        observation, quiet = self.judge.observe(), read_queues(self.source.masters, QUIET)
        starts = [(start, max(start, expired)) for start, expired in zip(map(log_start, self.source.masters), self.expired, strict=True)]
        time.sleep(max(0, self.steady_since + CALM_SECONDS - time.time()))
        self.checkpoints.append(Checkpoint((self.steady_since, time.time()), observation, quiet, starts))

    def _change(self, action: Callable[..., None], *arguments: object) -> None:
        """Changes what clients see. Topics and log starts are sampled, so the change applies from the recorder's next tick."""
        action(*arguments)
        self.servers.await_recorded()
        self.steady_since = time.time()

    @contextmanager
    def _stall(self, earlier: float = 0) -> Iterator[None]:
        start = time.time() - earlier
        yield
        self.stalls.append((start, time.time()))
        time.sleep(CALM_SECONDS)

    def _recycle(self, topic: str, pause: Incident = lambda: None) -> None:
        """Deletes a topic, and creates it again with fewer messages, in only some of its queues."""
        for master in self.source.masters:
            for queue in range(DOOMED_QUEUES):
                master.send(topic, queue)
        self.source.delete(topic)
        pause()
        for master in self.source.masters:
            master.put_topic(topic, DOOMED_QUEUES)
            for _ in range(self.random.randint(1, 3)):
                master.send(topic, self.random.randrange(DOOMED_QUEUES))

    def _recycle_slowly(self) -> None:
        self._change(self._recycle, "recycled-slowly", self.servers.await_recorded)

    def _recycle_unseen(self) -> None:
        self._checkpoint()
        self.recorder.stop(is_killed=False)
        self._recycle("recycled-unseen")
        self.recorder.start()
        self._await_base()

    def _kill_recorder(self) -> None:
        self._checkpoint()
        self.recorder.stop()
        time.sleep(self.random.uniform(0, 3))
        self.recorder.start()
        self._await_base()

    def _expire(self, *, is_master_only: bool) -> None:
        files = MANY_FILES if is_master_only else self.random.randint(1, 2)
        # Messages that expire before they are recorded are a gap.
        self.servers.await_recorded()
        self._change(expire, [self.source.master] if is_master_only else self.source.brokers, files)
        self._note_expiry()

    def _note_expiry(self) -> None:
        self.expired = list(map(max, self.expired, map(log_start, self.source.masters)))

    def _switch_over(self) -> None:
        self._note_expiry()
        with self._stall(METADATA_SECONDS):
            if log_start(self.source.master) == log_start(self.source.replica):
                self.source.switch_over()
            else:
                self._change(self.source.switch_over)

    def _expect_unconfirmed(self) -> None:
        """The recorder does not count as a replica."""
        self.trial.check(not self.source.master.send("orders", 0), "a send has succeeded without the replica")

    def _hang(self) -> None:
        with self._stall(), self.source.hung_replica():
            self._expect_unconfirmed()

    def _restart_during_hang(self) -> None:
        """With a controller, the master has messages that its queues do not show yet. Otherwise, the recorder waits for the replica."""
        self._checkpoint()
        with self._stall(), self.source.hung_replica():
            self._expect_unconfirmed()
            self.recorder.stop()
            self.recorder.start()
            if self.source.controller:
                self._await_base()
            time.sleep(CALM_SECONDS)
        if not self.source.controller:
            self._await_base()

    def _kill_replica(self) -> None:
        with self._stall(), self.source.killed_replica():
            if self.source.controller:
                until("only the master is in sync", lambda: list(self.source.in_sync()) == [self.source.master.address], PATIENCE)
            else:
                time.sleep(CALM_SECONDS)
                self._expect_unconfirmed()
