"""One site of a Redis Cluster pair, and the counters that clients increment at either site."""

from __future__ import annotations

import json
import subprocess
import sys
import time
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from . import redis_counter_client
from .authority import Authority
from .bed import command_result, merged, output, program
from .object_store import READER_SECRET, ObjectStore
from .redis_counter_client import KEYS
from .redis_release import CLUSTER, RedisRelease
from .sabotage import PodProcess, pod_processes
from .trial import until

READ = 'for key; do sh /scripts/cli.sh GET "$key"; done'


def age_key(store: ObjectStore, name: str) -> tuple[str, str]:
    """A new age private key, and its recipient."""
    store.bed.testbed("build", "age")
    keygen, file = store.bed.testbed("program", "age-keygen").strip(), store.directory / name
    output([keygen, "-o", file])
    return file.read_text(), output([keygen, "-y", file]).strip()


def source(store: ObjectStore, prefix: str) -> dict[str, Any]:
    """Another site's recording, with keys that can only read."""
    return merged(store.location, {"prefix": prefix, "s3": {"secretName": READER_SECRET}})


@dataclass
class ClusterSite(RedisRelease):
    """A release that records into a bucket."""

    chart_name: str = CLUSTER
    authority: str = ""

    def prepare(self, store: ObjectStore, prefix: str, key: tuple[str, str]) -> None:
        """Creates the Secret with the age key, and enables an encrypted recording."""
        self.bed.api.create("secrets", self.namespace, {"metadata": {"name": "age"}, "stringData": {"identity": key[0]}})
        encryption = {"recipients": [key[1]], "identitySecretName": "age"}
        destination = {**store.location, "prefix": prefix}
        backup = {"enabled": True, "schedule": "", "destination": destination, "encryption": encryption, "continuous": {"enabled": True}}
        self.change({"backup": backup})

    def secure(self, directory: Path) -> None:
        """Enforces TLS, with a CA that only this site has."""
        authority = Authority(directory, (self.host(self.full_name), f"*.{self.host(f'{self.full_name}-servers')}"))
        self.bed.api.create("secrets", self.namespace, {"metadata": {"name": "certificates"}, "stringData": authority.secret()})
        self.change({"tls": {"secretName": "certificates", "enforced": True}})
        self.authority = authority.certificate()

    def state(self, key: str = "status") -> Any:  # noqa: ANN401
        """A key of the site's ConfigMap."""
        found = self.bed.api.get("configmaps", self.namespace, f"{self.full_name}-standby") or {}
        return json.loads(found.get("data", {}).get(key, "{}"))

    def await_following(self, shards: int) -> None:
        """Waits until a standby has the writes up to now, in a chain with so many shards."""
        moment = time.time() * 1e6

        def follows() -> bool:
            status = self.state()
            is_current = status.get("isSynced") and not status["trouble"] and (status["applied"] or 0) > moment
            return bool(is_current and len(status["layouts"][status["chain"]]) == shards)

        until(f"the standby follows {shards} shards", follows, 400, every=1)

    def await_trouble(self, text: str) -> None:
        """Waits until the feeder reports a reason."""
        until(f"the feeder reports {text!r}", lambda: text in json.dumps(self.state().get("trouble")), 240, every=1)

    def counters(self) -> dict[str, int]:
        """The counters of a primary."""
        values = self.run(self.pod_names()[0], READ, *KEYS).splitlines()
        return {key: int(value or 0) for key, value in zip(KEYS, values, strict=True)}

    def keys(self) -> int:
        """The keys on the first server of each shard."""
        return sum(int(self.cli(pod, "DBSIZE")) for pod in self.pod_names() if pod.endswith("-0"))

    def findings(self) -> dict[str, str]:
        """What `doctor` finds, by ID."""
        result = command_result(self.bed.net(program("midships-hook"), "doctor", self.name, "-n", self.namespace, "-o", "json"))
        return {finding["id"]: json.dumps(finding) for finding in json.loads(result.stdout)["findings"]}

    def processes(self) -> list[PodProcess]:
        """The recorder, and the Redis servers."""
        selector = f"midships/cluster={self.full_name}"
        return [process for name in ("midships-hook", "redis-server") for process in pod_processes(self, selector, name)]

    def feeder_megabytes(self, field: str) -> float:
        """A memory field of the feeder's /proc/PID/status."""
        [process] = pod_processes(self, f"midships/metrics={self.full_name}-standby", "midships-hook")
        status = Path(f"/proc/{process.pid}/status").read_text()
        return round(int(status.partition(f"{field}:")[2].split()[0]) / 1_000, 1)

    def failure(self, action: str, change: dict[str, Any]) -> str:
        """Runs a Helm command that must fail, forgets the change, and returns Helm's output."""
        values, result = self.values, self.apply(action, change)
        self.values = values
        self.trial.check(result.returncode != 0, f"helm {action} with {change} succeeded")
        return result.stdout + result.stderr


class Writer:
    """Increments the counters at one site."""

    def __init__(self, site: ClusterSite, rate: int = 600) -> None:
        hosts = [site.host(f"{pod}.{site.full_name}-servers") for pod in site.pod_names()]
        target = {"hosts": hosts, "port": 6380 if site.authority else 6379, "password": site.password(), "authority": site.authority}
        command = site.bed.net(sys.executable, "-I", redis_counter_client.__file__, rate)
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        site.bed.leave_to_end(self._process.kill)
        print(json.dumps(target), file=self._process.stdin, flush=True)

    def end(self) -> None:
        """Makes the current round of commands the last one, without waiting for their replies."""
        print(file=self._process.stdin, flush=True)

    def stop(self) -> dict[str, Any]:
        """Returns its summary."""
        return dict(json.loads(self._process.communicate()[0]))


class Ledger:
    """The increments of all writers so far."""

    def __init__(self) -> None:
        self.acknowledged: Counter[str] = Counter()
        self.unknown: Counter[str] = Counter()

    def close(self, writer: Writer) -> dict[str, Any]:
        """Stops a writer, counts its commands, and returns its summary."""
        summary = writer.stop()
        self.acknowledged.update(summary["acknowledged"])
        self.unknown.update(summary["unknown"])
        return summary

    def check(self, site: ClusterSite, what: str) -> None:
        """Requires every acknowledged increment exactly once. The counters then settle the commands that had no reply."""
        found = site.counters()
        wrong = {key: value - self.acknowledged[key] for key, value in found.items()}
        wrong = {key: excess for key, excess in wrong.items() if not 0 <= excess <= self.unknown[key]}
        site.trial.note(f"{what}: {self.acknowledged.total()} acknowledged increments, {self.unknown.total()} without a reply")
        site.trial.equal(wrong, {}, f"increments that were lost or doubled after {what}")
        self.acknowledged, self.unknown = Counter(found), Counter()
