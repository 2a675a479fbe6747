"""Slot migration to a fourth shard and back, by the chart's hook Jobs and by `redis-cli --cluster rebalance` on the same pods."""

from __future__ import annotations

import statistics
import time
from collections import defaultdict
from contextlib import closing
from datetime import datetime
from itertools import pairwise

from scenarios.bed import Bed, command_result
from scenarios.redis_cluster import SLOTS, check_slots, length
from scenarios.redis_load import Filling
from scenarios.redis_release import CLUSTER, RedisRelease
from scenarios.trial import Trial, until

from .measure import Failed

NAME = "bench-redis-migration"
MOST_RUNS = 3
MEGABYTES, VALUE_BYTES = 100, 100
STEP = "slots_placed"
OURS = "midships"
PIPELINED = "--cluster-pipeline 1000"
ATOMIC = "--cluster-use-atomic-slot-migration"
# The options and `appendfsync` of each rebalance. Without replicas, the hook uses `always` while slots move; `no` favors the peer.
PEERS = {"Redis 7.4": [("", "no"), (PIPELINED, "no")], "Valkey 9.1": [(ATOMIC, "no"), (ATOMIC, "always")]}
VALUES = {"shards": {"replicasPerShard": 0}, "authentication": {"source": "None"}, "server": {"resources": {"limits": {"memory": "512Mi"}}}}
# Timed inside the pod, so that `kubectl exec` does not count against the peer.
REBALANCE = 'set -e; cut -d" " -f1 /proc/uptime; redis-cli --cluster rebalance "$@" >/dev/null; cut -d" " -f1 /proc/uptime'


def step_seconds(log: str) -> float:
    """The duration of the migration step in a timestamped log, from the last line before it. That includes its journal writes."""
    lines = log.splitlines()
    first = next((before for before, line in pairwise(lines) if f" {STEP}: " in line), None)
    last = next((line for line in reversed(lines) if f" {STEP}: done" in line), None)
    if first is None or last is None:
        raise Failed(f"the Job did not finish the step {STEP}: {log[-1000:]}")
    return (datetime.fromisoformat(last.split()[0]) - datetime.fromisoformat(first.split()[0])).total_seconds()


def scale(release: RedisRelease, shards: int, job: str) -> tuple[float, float]:
    """Scales with Helm. Returns the seconds of the migration step in the given Job, and of the whole upgrade."""
    bed, begun = release.bed, time.monotonic()
    helm = release.begin("upgrade", {"shards": {"count": shards}})

    def running() -> str:
        pods = bed.api.list("pods", release.namespace, f"job-name={release.full_name}-{job}")
        return next((pod["metadata"]["name"] for pod in pods if pod["status"]["phase"] == "Running"), "")

    pod = until(f"the {job} Job runs", running, 300)
    log = command_result([*bed.kubectl, "logs", "--follow", "--timestamps", "--namespace", release.namespace, pod]).stdout
    if (result := helm.finish()).returncode != 0:
        raise Failed(f"helm upgrade failed: {result.stderr[-1000:]}")
    seconds = time.monotonic() - begun
    check_slots(release, shards)
    return step_seconds(log), seconds


def rebalance(release: RedisRelease, shards: int, options: str) -> float:
    """Empties or refills the fourth shard with the product's CLI, and returns the seconds."""
    first, *_, last = release.pod_names()
    weight = f"--cluster-weight {release.cli(last, 'CLUSTER', 'MYID').strip()}=0" if shards == 3 else "--cluster-use-empty-masters"
    address = f"{release.pods()[0]['status']['podIP']}:6379"
    begun, ended = map(float, release.run(first, REBALANCE, address, *weight.split(), *options.split()).split())
    own = next(line for line in release.cli(last, "CLUSTER", "NODES").splitlines() if "myself" in line)
    if abs(sum(map(length, own.split()[8:])) - (shards - 3) * SLOTS // 4) > 3:
        raise Failed(f"rebalance to {shards} shards left the fourth with: {own}")
    return ended - begun


def configure(release: RedisRelease, fsync: str) -> None:
    """Sets the fsync policy, and keeps an empty master from becoming a replica."""
    for pod in release.pod_names():
        release.cli(pod, "CONFIG", "SET", "appendfsync", fsync, "cluster-allow-replica-migration", "no")


def measure(release: RedisRelease, runs: int) -> list[str]:
    """The table rows of one version."""
    release.install()
    filling = Filling(release.trial, release.target(), MEGABYTES, (VALUE_BYTES,))
    times: dict[str, list[tuple[float, float]]] = defaultdict(list)
    for _ in range(runs):
        out = scale(release, 4, "after")
        for options, fsync in PEERS[release.version]:
            configure(release, fsync)
            emptied = rebalance(release, 3, options)
            times[f"rebalance {options}, appendfsync {fsync}"].append((rebalance(release, 4, options), emptied))
        configure(release, "everysec")
        back = scale(release, 3, "before")
        times[OURS].append((out[0], back[0]))
        times["the whole helm upgrade"].append((out[1], back[1]))
    filling.check()
    medians = {title: [statistics.median(way) for way in zip(*pairs, strict=True)] for title, pairs in times.items()}
    ours, server = sum(medians[OURS]), release.version
    return [f"| {server} | {title} | {it[0]:.2f} s | {it[1]:.2f} s | {sum(it) / ours:.2f} | {runs} |" for title, it in medians.items()]


def run(runs: int, versions: tuple[str, ...] = tuple(PEERS)) -> None:
    """Measures on the running test bed, and prints a table per version."""
    with closing(Bed()) as bed:
        for version in versions:
            with bed.namespace(NAME) as namespace:
                rows = measure(RedisRelease(Trial(bed, NAME), namespace, version, values=VALUES, chart_name=CLUSTER), min(runs, MOST_RUNS))
            print("| Server | Program | 3 to 4 | 4 to 3 | Ratio to midships | Runs |", "| --- " * 6 + "|", *rows, sep="\n", flush=True)
