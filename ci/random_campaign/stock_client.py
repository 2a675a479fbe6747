"""One of the example applications, which writes from the first step to the last."""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from judges.judge import eventually
from scenarios import example_programs as examples
from scenarios.chart_release import ChartRelease
from scenarios.redis_release import RedisRelease
from scenarios.stock_clients import RESUME_SECONDS, Application, Applications, running

from .access import CERTIFICATES, secret

# The connection Secret of a released chart lacks these keys.
WITH_NEW_KEYS = """export ROCKETMQ_nameServerUrls="${ROCKETMQ_nameServerUrls:-http://$(echo "$ROCKETMQ_uri" | sed 's,;,;http://,g')}"
export REDIS_sentinels="${REDIS_sentinels:-$REDIS_host:$REDIS_port}"
case "${REDIS_uri:-}" in rediss*) export REDIS_tls="${REDIS_tls:-true}" ;; esac
exec "$0" "$@"
"""


@dataclass
class StockClient:
    """The Go client of the release's family, with its defaults."""

    applications: Applications
    connection: dict[str, str] = field(default_factory=dict)  # the Secret with which it has started

    @property
    def application(self) -> Application:
        """Its process and its output."""
        return self.applications.members[0]

    def acknowledged(self) -> dict[str, float]:
        """When each write was acknowledged."""
        return dict(self.application.acknowledged)

    def forget(self, names: Iterable[str]) -> None:
        """No longer expects these writes."""
        for name in list(names):
            del self.application.acknowledged[name]

    def check(self, moment: float, may_lose: tuple[float, float] = (0, 0)) -> None:
        """Expects that it resumes by itself, and receives what it has sent. The manual has it restarted only if its Secret changes."""
        application = self.application
        if (connection := self.applications.connection()) != self.connection:
            self.connection, moment = connection, time.monotonic()
            self.applications.stop()
            self.applications.launch()
        if may_lose[1] and eventually(lambda: application.works_since(moment), RESUME_SECONDS):
            self.forget(name for name in application.missing(moment) if may_lose[0] <= application.acknowledged[name] <= may_lose[1])
        self.applications.await_work(moment, "the step")


@contextmanager
def stock_client(release: ChartRelease) -> Iterator[StockClient]:
    """Runs the client, which trusts each CA that a step may choose."""
    family, is_redis = release.chart_name.partition("-")[0], isinstance(release, RedisRelease)
    topology = [release.target().mode] if isinstance(release, RedisRelease) else []
    command = ("sh", "-c", WITH_NEW_KEYS, *examples.go(f"{family}/go"), *topology)
    application = Application(f"{family}-go", command, consumes=not is_redis)
    authorities = "".join(secret(release, name)["ca.crt"] for name in CERTIFICATES)
    with running(release, f"{family.upper()}_", [application], authorities) as applications:
        yield StockClient(applications, applications.connection())
