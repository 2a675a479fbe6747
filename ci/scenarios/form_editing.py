"""Editing in the install form: drafts, files, YAML, the keyboard, errors, search and Chinese."""

from __future__ import annotations

from .bed import CACHE, output
from .short_forms import browse_own
from .trial import Trial, scenario

NAMESPACE = "accept-form-editing"


@scenario("form-editing")
def form_editing(trial: Trial) -> None:
    """The form keeps and checks what is typed in Chromium. A download installs, and its typed YAML means what it means to Helm."""
    bed = trial.bed
    screenshots = CACHE / "forms/editing"
    browse_own(trial, "form-editing.mjs", screenshots)
    bed.images("redis:7.2")
    with bed.namespace(NAMESPACE):
        install = ["install", "typed", f"{bed.publish()}/redis", "--namespace", NAMESPACE, "--values", screenshots / "values.yaml"]
        output([*bed.helm(), *install, "--timeout", "15m", *bed.plain])
        manifest = bed.api.get("configmaps", NAMESPACE, "a") or {}
        trial.equal(manifest.get("data"), {"since": "2026-01-01"}, "data of the extra manifest")
        (servers,) = bed.api.list("statefulsets", NAMESPACE)
        modes = [volume["configMap"]["defaultMode"] for volume in servers["spec"]["template"]["spec"]["volumes"] if volume["name"] == "a"]
        trial.equal(modes, [0o400], "mode of the extra volume")
        output([*bed.helm(), "uninstall", "typed", "--namespace", NAMESPACE])
