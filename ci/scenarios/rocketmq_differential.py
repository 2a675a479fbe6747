"""On loopback: RocketMQ messages of every kind are recorded through incidents, restored after each base, and compared with the source."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from random import Random

from judges.judge import Judge
from judges.rocketmq_client import RocketMQ

from .bed import command_result, commit_seed, program
from .java_program import java_program
from .judging import witness_in
from .rocketmq_history import LOADED, QUIET, UNJUDGED, History, read_queues
from .rocketmq_incidents import PENDING_SECONDS, Recording
from .rocketmq_loopback import CLUSTER_INFO, Loopback, Process, await_route, loopback, written
from .rocketmq_restored import Restored
from .rocketmq_source import JVM_OPTIONS, PATIENCE, SETTINGS, Source, log_start
from .trial import Trial, scenario, until

REFUSED = 10


def stop(name_server: Process, brokers: list[Process]) -> None:
    """Kills brokers, and waits until they have no routes."""
    for broker in brokers:
        broker.stop()
    until("the brokers are unregistered", lambda: b"127.0.0.1" not in name_server.call(CLUSTER_INFO)[1], PATIENCE)


@contextmanager
def started(servers: Loopback, name_server: Process, cluster: str) -> Iterator[list[Process]]:
    """Runs a cluster of that name on the stores in the directory of that name."""
    # As the chart's start script does. The crash recovery of 4.9 would make every delayed message due at once.
    if servers.version.startswith("4.9."):
        for marker in (servers.home / cluster).glob("group-*/store/abort"):
            marker.unlink()
    masters = [
        servers.broker(f"{cluster}/group-{group}", name_server, brokerClusterName=cluster, brokerName=f"{cluster}-{group}")
        for group in range(2)
    ]
    await_route(name_server, *masters)
    yield masters
    stop(name_server, masters)


def restore(recording: Recording, history: History, number: int) -> Iterator[str]:
    """Restores a random time after a base into another cluster, and yields its differences from the source."""
    servers, name_server, checkpoint = recording.servers, recording.source.name_server, history.checkpoints[number]
    # Brokers store times in milliseconds.
    moment, begun, cluster = round(recording.random.uniform(*checkpoint.period), 3) + 0.0005, time.time(), f"restored-{number}"
    download = servers.backup("download", "--at", written(moment), "--to", servers.home / cluster)
    result = command_result(download)
    recording.trial.note(f"base {number}, {written(moment)}:\n{result.stdout}{result.stderr}".rstrip())
    if result.returncode != 0:
        yield f"the download exits with code {result.returncode}"
        return
    again = command_result(download)
    if again.returncode == 0 or "already there" not in again.stdout + again.stderr:
        yield f"a second download is not refused: {again}"
    judge = Judge(partial(RocketMQ, recording.witness, [name_server.address], f"{cluster}-", pending_seconds=PENDING_SECONDS), UNJUDGED)
    with started(servers, name_server, cluster) as masters:
        starts, queues = list(map(log_start, masters)), read_queues(masters, f"{LOADED}|{QUIET}")
        restored = Restored(history, checkpoint, moment, begun, masters, starts, queues)
        yield from restored.compare_observations(judge)
        if differences := list(restored.compare_queues()):
            # Consumers would only wait for the missing messages.
            yield from differences
            return
        yield from restored.continue_idle()
        yield from restored.compare_groups(recording.client)
        if checkpoint is history.checkpoints[-1]:
            yield from restored.continue_judged(judge)


def drill(servers: Loopback) -> Iterator[str]:
    """The drill passes."""
    result = command_result(servers.drill())
    if result.returncode != 0 or "drill passed" not in result.stdout:
        yield f"the drill exits with code {result.returncode}: {result.stdout}{result.stderr}"


def damage(servers: Loopback) -> Iterator[str]:
    """A download fails on a damaged segment before it writes."""
    # The newest base does not need the oldest segments, whose messages have expired.
    segments = sorted(servers.home.glob("backups.continuous/*/log-0/*"), key=lambda path: path.stat().st_mtime)
    segment = max(segments[len(segments) // 2 :], key=lambda path: path.stat().st_size)
    content = bytearray(segment.read_bytes())
    content[len(content) // 2] ^= 1
    segment.write_bytes(content)
    result = command_result(servers.backup("download", "--at", "latest", "--to", servers.home / "damaged"))
    if result.returncode != REFUSED or segment.name not in result.stdout + result.stderr or (servers.home / "damaged").exists():
        yield f"the damaged segment {segment.name} is not refused: {result}"


@scenario("rocketmq-differential", {"": "5.4.0", "4-9-7": "4.9.7"})
def compare(trial: Trial, version: str) -> None:
    """Through hangs, switchovers on 5.x, expiry, deletions and restarts, a restore after each base matches the source's two groups."""
    trial.note(f"MIDSHIPS_SEED={commit_seed()}")
    with loopback(version, program("midships-hook"), SETTINGS, JVM_OPTIONS) as servers, witness_in(None) as witness:
        source = Source.start(servers)
        trial.note("the brokers are running")
        with java_program(None, servers.home, ["Archivist", source.name_server.address]) as client:
            recording = Recording(trial, Random(commit_seed()), servers, source, client, witness)
            history = recording.run()
            trial.note((servers.home / "output").read_text())
            recording.recorder.stop(is_killed=False)
            stop(source.name_server, source.brokers)
            # The drill comes first, because it rejects an old window.
            faults = list(drill(servers))
            client("relent")
            for number in range(len(history.checkpoints)):
                for fault in restore(recording, history, number):
                    trial.note(fault)
                    faults.append(f"after base {number}: {fault}")
        faults += damage(servers)
        trial.check(not faults, "\n".join(["the restores differ from the source:", *faults]))
