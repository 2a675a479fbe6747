"""RabbitMQ: the Jobs of a release with very many queues and bindings."""

from __future__ import annotations

import re
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

from .chart_release import ChartRelease
from .metadata_backup import backing_up
from .object_store import ObjectStore, backup_command
from .rabbitmq_release import RabbitMQ
from .trial import Trial, scenario

QUEUES, BINDINGS_PER_QUEUE, BATCH = 5_000, 20, 50


def populate(release: RabbitMQ, first: int) -> None:
    """Creates a batch of classic queues with their exchange and bindings."""
    names, source = [f"gateway-{number}" for number in range(first, first + BATCH)], f"region-{first}"
    common = {"vhost": "/", "durable": True, "auto_delete": False, "arguments": {}}
    bindings = [
        {**common, "source": source, "destination": name, "destination_type": "queue", "routing_key": f"{name}.meter.{meter}"}
        for name in names
        for meter in range(BINDINGS_PER_QUEUE)
    ]
    queues, exchange = [{**common, "name": name} for name in names], {**common, "name": source, "type": "direct"}
    release.api("definitions", "POST", {"queues": queues, "exchanges": [exchange], "bindings": bindings})


def peak_megabytes(release: ChartRelease, work: Callable[[], object]) -> str:
    """The peak memory of the release's Jobs during some work. The test bed's pods are processes of this machine."""
    resident = allocated = 0
    marker = f"MIDSHIPS_IDENTITY={release.full_name}-".encode()
    with ThreadPoolExecutor() as pool:
        task = pool.submit(work)
        while not task.done():
            for process in Path("/proc").glob("[0-9]*"):
                with suppress(OSError, KeyError):
                    if marker in (process / "environ").read_bytes():
                        status = (process / "status").read_text()
                        sizes = {name: int(size) * 1024 for name, size in re.findall(r"(\w+):\s*(\d+) kB", status)}
                        resident = max(resident, sizes["VmHWM"])
                        allocated = max(allocated, sizes["VmHWM"] - sizes["RssFile"] - sizes["RssShmem"])
            time.sleep(0.1)
        task.result()
    release.trial.check(resident, "no Job process was found")
    return f"{allocated / 1e6:.0f} allocated, {resident / 1e6:.0f} with the mapped binary"


@scenario("rabbitmq-large", needs_power=True)
def large(trial: Trial) -> None:
    """With 5,000 queues and 100,000 bindings, an upgrade and a backup work within the default memory limits."""
    with trial.bed.namespace("accept-rabbitmq-large") as namespace:
        values = {"replicas": 1, "server": {"resources": {"limits": {"memory": "4Gi"}}}, **backing_up(ObjectStore(trial, namespace))}
        release = RabbitMQ(trial, namespace, name="large", values=values)
        release.install()
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda first: populate(release, first), range(0, QUEUES, BATCH)))
        trial.equal(release.run(0, "rabbitmqctl", "eval", "length(rabbit_binding:list_explicit()).").strip(), "100000", "bindings")
        change = {"topology": {"queues": [{"name": "orders"}], "bindings": [{"source": "amq.topic", "destination": "orders"}]}}
        trial.figure("peak MB of the upgrade Jobs", peak_megabytes(release, lambda: release.upgrade(change, restarts=False)))
        trial.figure("peak MB of the backup Job", peak_megabytes(release, lambda: backup_command(release, "create")))
