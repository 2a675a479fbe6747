"""Charts for portals: drawn with the portals' own libraries, submitted as each portal does, installed and upgraded."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from .bed import CI, ROOT, merged, output, program, values_file
from .redis_release import RedisRelease
from .representative import nested
from .trial import Trial, scenario

Values = dict[str, Any]
SIZES = {"server.resources.limits.memory": "2Gi", "persistence.storage.size": "4Gi"}
EDITS = {
    **{chart: {"version": "Redis 8.8", **SIZES} for chart in ("redis", "redis-sentinel", "redis-cluster")},
    "rabbitmq": {"version": "4.2", **SIZES},
    "rocketmq": {"brokers.image.tag": "4.9.7", "brokers.resources.limits.memory": "4Gi", "brokers.storage.size": "10Gi"},
}
VARIANTS = [("short", "en"), ("full", "zh-CN")]


def inputs(schema: Values, prefix: str = "") -> Iterator[tuple[str, Values]]:
    """The fields that KubeGems draws: they and their groups have `form`."""
    for name, field in schema["properties"].items():
        if field.get("form"):
            yield from inputs(field, f"{prefix}{name}.") if field["type"] == "object" else [(prefix + name, field)]


def render(trial: Trial, chart: Path, values: Values) -> dict[int, str]:
    """The lines of the manifests."""
    with values_file(values) as file:
        return dict(enumerate(output([*trial.bed.helm(), "template", "shop", chart, "--values", file]).splitlines()))


def submissions(portal: str, chart: Path, edits: Values) -> list[Values]:
    """The inputs that each version of a portal draws, and the values that it submits."""
    lines = output(["node", CI / "portals/tests/submit.mjs", portal, chart, json.dumps(edits)]).splitlines()
    return [json.loads(line) for line in lines]


def check_kubegems(trial: Trial, chart: Path, submitted: Values) -> None:
    """By its rules, without its code: an empty input becomes null, and both name overrides are the release name."""
    fields = dict(inputs(json.loads((chart / "values.schema.json").read_text())))
    empty = [path for path, field in fields.items() if field["type"] != "boolean" and not field["default"]]
    is_optional = lambda field: ("enum" not in field or field["type"] == "integer") and ("pattern" in field or field.get("minLength") == 0)  # noqa: E731
    trial.equal([path for path in empty if not is_optional(fields[path])], [], "the empty inputs that KubeGems would demand")
    trial.check(set(EDITS[chart.name]) <= set(fields), f"KubeGems lacks an input of {chart.name}")
    names = {"nameOverride": "shop", "fullnameOverride": "shop"}
    values = merged(submitted, nested({**dict.fromkeys(empty), **names}))
    expected = render(trial, ROOT / "charts" / chart.name, nested({**EDITS[chart.name], **names}))
    # A null leaves a newer field out of the hook's input, where it then has its default.
    objects = lambda lines: {number: line for number, line in lines.items() if "desired.json: " not in line}  # noqa: E731
    trial.equal(objects(render(trial, chart, values)), objects(expected), f"the manifests of {chart.name} from KubeGems")


def draw(trial: Trial, home: Path, form: str, language: str) -> Values:
    """Every submission renders as the three edits do in the default chart. Returns what OpenShift submits for Redis."""
    for portal in ("openshift", "kubesphere", "kubegems"):
        output([program("midships"), "generate", "--out", home / portal, "--portal", portal, "--form", form, "--language", language])
    found = {}
    for name, edits in EDITS.items():
        expected = render(trial, ROOT / "charts" / name, nested(edits))
        for portal in ("openshift", "kubesphere"):
            chart = home / portal / "charts" / name
            for submission in submissions(portal, chart, edits):
                trial.equal(render(trial, chart, submission["values"]), expected, f"the manifests of {name} from {portal}")
                found[portal, name] = submission["values"]
            trial.note(f"{name}, {form} form in {portal}: {len(submission['inputs'])} inputs, from {submission['inputs'][:3]}")
        check_kubegems(trial, home / "kubegems/charts" / name, found["kubesphere", name])
    return dict(found["openshift", "redis"])


def install(trial: Trial, submitted: Values) -> None:
    """Installs a submission. An upgrade that resubmits an older hook image runs the chart's own."""
    bed = trial.bed
    address = f"oci://{bed.charts}/openshift"
    how = ["--chart", "redis", "--portal", "openshift", "--force", "--allow-large-images", "--hook-image", program("midships-hook")]
    output(bed.net(program("midships"), "publish", address, *bed.plain, *how))
    chart = [f"{address}/redis", *bed.plain]
    bed.images("redis:8.8")
    with bed.namespace("accept-portal-forms") as namespace:
        release = RedisRelease(trial, namespace, submitted["version"], values=submitted)
        release.succeed("install", chart=chart)
        [claim] = bed.api.list("persistentvolumeclaims", namespace)
        trial.equal(claim["spec"]["resources"]["requests"]["storage"], SIZES["persistence.storage.size"], "the size of the PVC")
        stale = {"image": {"tag": "0.4.0@sha256:" + "0" * 64}}
        release.succeed("upgrade", {"hook": stale, "memory": {"policy": "allkeys-lru"}}, chart=chart)
        release.helm_test()


def own_fields(trial: Trial) -> None:
    """Each portal draws the own fields of an offering, and the installed objects have their values."""
    bed, file = trial.bed, ROOT / "docs/offerings/billed-cache.yaml"
    edits = {"costCenter": "0815", "tier": "gold"}
    with TemporaryDirectory() as home:
        for portal in ("kubegems", "kubesphere", "openshift"):
            output([program("midships"), "offering", file, "--out", Path(home, portal), "--portal", portal])
        chart = "charts/billed-cache"
        drawn = dict(inputs(json.loads(Path(home, "kubegems", chart, "values.schema.json").read_text())))
        trial.check(set(edits) <= set(drawn), f"KubeGems lacks an own field: {list(drawn)}")
        submitted = [it["values"] for portal in ("kubesphere", "openshift") for it in submissions(portal, Path(home, portal, chart), edits)]
    trial.equal([{name: it[name] for name in edits} for it in submitted], [edits] * 3, "the own fields that the portals submit")
    address = f"oci://{bed.charts}/billed"
    how = ["--offering", file, "--portal", "openshift", "--force", "--allow-large-images", "--hook-image", program("midships-hook")]
    output(bed.net(program("midships"), "publish", address, *bed.plain, *how))
    bed.images("redis:7.2")
    with bed.namespace("accept-portal-own-fields") as namespace, values_file(submitted[-1]) as values:
        options = ["-n", namespace, "--values", values, "--timeout", "10m"]
        output([*bed.helm(), "install", "shop", f"{address}/billed-cache", *bed.plain, *options])
        [server] = bed.api.list("statefulsets", namespace)
        trial.equal(server["metadata"]["labels"]["example.org/cost-center"], "0815", "the label of the StatefulSet")
        [billing] = [it for it in bed.api.list("configmaps", namespace) if it["metadata"]["name"] == "shop-redis-billing"]
        trial.equal(billing["data"], edits, "the offering's own ConfigMap")


@scenario("portal-forms")
def portal_forms(trial: Trial) -> None:
    """OpenShift's two RJSF versions and KubeSphere's component draw every server chart. What they submit renders, installs and upgrades."""
    output([ROOT / "hooks/console/page/install-packages", CI / "portals"])
    with TemporaryDirectory() as home:
        submitted = [draw(trial, Path(home), form, language) for form, language in VARIANTS]
    install(trial, submitted[0])
    own_fields(trial)
