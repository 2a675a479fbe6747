"""A client that writes during a step, and then looks for each write that was acknowledged."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from scenarios.chart_release import ChartRelease
from scenarios.load import Load
from scenarios.rabbitmq_release import RabbitMQ
from scenarios.redis_load import RedisLoad
from scenarios.redis_release import RedisRelease
from scenarios.release import Release

from .shapes import QUEUES


@contextmanager
def writing(release: ChartRelease, *, may_fail_over: bool) -> Iterator[None]:
    """Writes during the block. An unplanned failover of Redis may lose the newest writes, because it replicates asynchronously."""
    if isinstance(release, RedisRelease):
        keys = RedisLoad(release.trial, release.target(), rate=100, keys=1_000)
        yield
        keys.go_on(100, 120)
        summary = keys.stop()
        faults = ("unread", "damaged") if may_fail_over else ("unread", "damaged", "lost", "stale")
        release.trial.equal({name: summary[name] for name in faults if summary[name]}, {}, f"writes, first {summary['findings']}")
    elif isinstance(release, RabbitMQ):
        messages = release.load(QUEUES)
        yield
        messages.await_progress()
        messages.verify()
    elif isinstance(release, Release):
        load = Load(release, watched=1)
        yield
        load.finish(send_errors=None)
        load.remove()
