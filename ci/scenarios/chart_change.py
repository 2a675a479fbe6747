"""An upgrade to another chart is refused, with Helm and under Argo CD."""

from __future__ import annotations

import json
import tempfile
from pathlib import Path

from .application import Application
from .default_installs import Default
from .kubernetes import lives
from .redis_release import CLUSTER, SENTINEL, RedisRelease
from .trial import Trial, scenario

DELETED = {"persistence": {"storage": {"onUninstall": "Delete"}}}


@scenario("chart-change", product="redis")
def chart_change(trial: Trial) -> None:
    """Neither Helm nor Argo CD replaces a standalone Redis, or another project's StatefulSet, with the servers of another chart."""
    trial.bed.images("redis:7.0")
    for is_argo in (False, True):
        with trial.bed.namespace("accept-chart-change") as namespace:
            release = RedisRelease(trial, namespace, "Redis 7.0", values=DELETED)
            if is_argo:
                Application(release).sync()
            else:
                release.install()
            [pod], before = release.pod_names(), lives(release.pods())
            release.cli(pod, "SET", "kept", "yes")
            for chart, name in ((SENTINEL, ""), (CLUSTER, release.full_name), ("rabbitmq", release.full_name), ("rocketmq", "")):
                values = {"imageRegistry": trial.bed.mirror, "fullnameOverride": name}
                refuse(Default(trial, namespace, "", values=values, chart_name=chart), is_argo=is_argo)
            if is_argo:
                Application(release).sync()
            trial.equal(lives(release.pods()), before, "the pods after the refusals")
            trial.equal(release.cli(pod, "GET", "kept").strip(), "yes", "the key")
        with trial.bed.namespace("accept-chart-change") as namespace, tempfile.TemporaryDirectory() as directory:
            new = Default(trial, namespace, "", values={"imageRegistry": trial.bed.mirror}, chart_name="redis")
            write_foreign_chart(Path(directory))
            if is_argo:
                Application(new, chart=[directory]).sync()
            else:
                new.succeed("install", chart=[directory])
            refuse(new, is_argo=is_argo)


def refuse(release: Default, *, is_argo: bool) -> None:
    """Expects a refusal that names the migration, and the same StatefulSets afterwards."""

    def sets() -> list[str]:
        return [one["metadata"]["uid"] for one in release.bed.api.list("statefulsets", release.namespace)]

    before, phrases = sets(), ("cannot change", "migrate.md")
    if is_argo:
        Application(release).fail({}, *phrases)
    else:
        said = release.apply("upgrade").stderr
        release.trial.check(all(phrase in said for phrase in phrases), f"the upgrade to {release.chart_name} says: {said}")
    release.trial.equal(sets(), before, "the StatefulSets after a refusal")


def write_foreign_chart(directory: Path) -> None:
    """A chart with one StatefulSet, which needs no image because it has no pods."""
    labels = {"release": "{{ .Release.Name }}"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "server", "image": "unused"}]}}
    spec = {"replicas": 0, "serviceName": "old", "selector": {"matchLabels": labels}, "template": template}
    (directory / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "cache", "version": "1.0.0"}))
    (directory / "templates").mkdir()
    manifest = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "old"}, "spec": spec}
    (directory / "templates/server.yaml").write_text(json.dumps(manifest))
