"""Compares the preview of `midships upgrade` with what has happened. No cluster access."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

from scenarios.kubernetes import lives

from .steps import Values

Preview = dict[str, Any]
# The UID and the container restarts of the pods behind each name that a preview uses.
Pods = dict[str, set[tuple[str, int]]]
# Phrases of a preview's notes.
RESIZED = "resized without a restart"
MAY_REFUSE = "may refuse this"
TESTS_PODS = "new pods are admitted"
NOT_PLANNED = "was not planned"
OTHER_CHECKS = "makes other checks"
NOT_COMPARED = "were not compared"


def has_note(preview: Preview, phrase: str) -> bool:
    """Whether one of the notes contains a phrase."""
    return any(phrase in note for note in preview["notes"])


def lacks_plan(preview: Preview) -> bool:
    """Whether planning the pre-upgrade Job has failed. A stop, a start and a replacement of volumes are never planned."""
    return any(NOT_PLANNED in note and OTHER_CHECKS not in note for note in preview["notes"])


def announces_refusal(preview: Preview, refusal: str) -> bool:
    """Whether a note says that the pre-upgrade Job may make this refusal. Its test of the new pods names the value that skips it."""
    is_of_new_pods = has_note(preview, TESTS_PODS) and "checkReplacements to false" in refusal
    return is_of_new_pods or has_note(preview, MAY_REFUSE) or has_note(preview, OTHER_CHECKS)


def suspects_post_renderer(preview: Preview) -> bool:
    """Whether a refusal or a note mentions a post-renderer."""
    return any("post-renderer" in text for text in (*preview["refusals"], *preview["notes"]))


def by_preview_name(pods: Iterable[dict[str, Any]]) -> Pods:
    """The long-running pods that are not terminating. Those of a Deployment share the name `deployment/NAME`."""
    found: Pods = {}
    for pod in pods:
        metadata = pod["metadata"]
        for owner in () if "deletionTimestamp" in metadata else metadata.get("ownerReferences", []):
            if owner["kind"] == "StatefulSet":
                found[metadata["name"]] = set(lives([pod]).values())
            elif owner["kind"] == "ReplicaSet":
                # An upgrade changes a Deployment only by replacing its pods.
                found.setdefault(f"deployment/{owner['name'].rpartition('-')[0]}", set()).add((metadata["uid"], 0))
    return found


def pod_differences(preview: Preview, before: Pods, after: Pods) -> list[str]:
    """How the restarted, added and removed pods differ from those that the preview names."""
    if preview["pods"] is None:
        return ["the preview has no list of pods"]
    happened = {
        "restart": {name for name in before.keys() & after.keys() if after[name] - before[name]},
        "add": after.keys() - before.keys(),
        "remove": before.keys() - after.keys(),
    }
    may_resize = has_note(preview, RESIZED) and any("resources" in change["path"].split(".") for change in preview["changes"])
    resizable = {name for name in before.keys() & after.keys() if may_resize and not name.startswith("deployment/")}
    found = []
    for verb, names in happened.items():
        named = set(preview["pods"][verb])
        found += [f"{verb} {name}: happened, but is not in the preview" for name in sorted(names - named)]
        missing = named - names - (resizable if verb == "restart" else set())
        found += [f"{verb} {name}: is in the preview, but did not happen" for name in sorted(missing)]
    return found


def changed_paths(old: object, new: object, path: str = "") -> Iterator[str]:
    """The dotted paths of the values that differ. A list is one value."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key in sorted(old.keys() | new.keys()):
            yield from changed_paths(old.get(key), new.get(key), f"{path}.{key}" if path else key)
    elif old != new:
        yield path


def value_differences(preview: Preview, old: Values, new: Values) -> list[str]:
    """How the changed values differ from those that the preview names. `old` and `new` include the chart's defaults."""
    named, changed = [change["path"] for change in (*preview["changes"], *preview["otherChanges"])], list(changed_paths(old, new))

    def overlaps(path: str, others: list[str]) -> bool:
        return any(f"{path}.".startswith(f"{other}.") or other.startswith(f"{path}.") for other in others)

    return [
        *(f"{path}: changed, but is not in the preview" for path in changed if not overlaps(path, named)),
        *(f"{path}: is in the preview, but did not change" for path in named if not overlaps(path, changed)),
    ]


def live_differences(preview: Preview, name: str, *, is_reset: bool) -> list[str]:
    """How the fate of a setting that was changed by hand differs from the preview. Without a comparison, the preview must say so."""
    if preview["liveSettings"] is None:
        return [] if has_note(preview, NOT_COMPARED) else ["the preview neither lists live settings nor says so"]
    named = [not setting["isKept"] for setting in preview["liveSettings"] if name in setting["text"]]
    # A restart that the preview expects may turn out to be a resize.
    is_exact = is_reset or not has_note(preview, RESIZED)
    return [f"{name}: reset is {is_reset}, but the preview has {named}"] if is_exact and named != [is_reset] else []
