"""The comparison of a preview with what has happened, without a cluster."""

import unittest
from typing import Any

from scenarios.bed import ROOT

from . import previews
from .previews import Preview, announces_refusal, by_preview_name, lacks_plan, pod_differences, suspects_post_renderer, value_differences

RESIZE_NOTE = "A pod that only gets more CPU or memory is resized without a restart, where that is possible."
MEMORY = "server.resources.limits.memory"


def preview(*paths: str, note: str = "", refusal: str = "", **pods: list[str]) -> Preview:
    return {
        "changes": [{"path": path} for path in paths],
        "otherChanges": [],
        "pods": {"restart": [], "add": [], "remove": [], **pods},
        "notes": [note] if note else [],
        "refusals": [refusal] if refusal else [],
    }


def pod(name: str, uid: str = "old", restarts: int = 0, kind: str = "StatefulSet", **metadata: str) -> dict[str, Any]:
    owners = [{"kind": kind, "name": name.rpartition("-")[0]}]
    return {
        "metadata": {"name": name, "uid": uid, "ownerReferences": owners, **metadata},
        "status": {"containerStatuses": [{"restartCount": restarts}]},
    }


def differences(shown: Preview, before: list[dict[str, Any]], after: list[dict[str, Any]]) -> list[str]:
    return pod_differences(shown, by_preview_name(before), by_preview_name(after))


class LiveSettingComparison(unittest.TestCase):
    def test_a_setting_must_be_named_with_its_fate(self) -> None:
        for is_kept, is_reset, count in ((False, True, 0), (True, False, 0), (True, True, 1), (False, False, 1), (None, True, 1)):
            settings = [] if is_kept is None else [{"text": "pod a has hz 1", "isKept": is_kept}]
            self.assertEqual(len(previews.live_differences({**preview(), "liveSettings": settings}, "hz", is_reset=is_reset)), count)

    def test_a_preview_without_a_comparison_must_say_so(self) -> None:
        for note, count in (("", 1), (previews.NOT_COMPARED, 0)):
            self.assertEqual(len(previews.live_differences({**preview(note=note), "liveSettings": None}, "hz", is_reset=True)), count)


class PodComparison(unittest.TestCase):
    def test_each_list_must_be_exact(self) -> None:
        before, after = [pod("a-0"), pod("a-1"), pod("b-0")], [pod("a-0", "new"), pod("a-1"), pod("c-0")]
        exact = {"restart": ["a-0"], "add": ["c-0"], "remove": ["b-0"]}
        self.assertEqual(differences(preview() | {"pods": exact}, before, after), [])
        for verb, [name] in exact.items():
            found = differences(preview() | {"pods": exact | {verb: ["a-1"]}}, before, after)
            self.assertEqual(
                found, [f"{verb} {name}: happened, but is not in the preview", f"{verb} a-1: is in the preview, but did not happen"]
            )

    def test_a_restarted_container_counts(self) -> None:
        self.assertEqual(differences(preview(restart=["a-0"]), [pod("a-0")], [pod("a-0", restarts=1)]), [])

    def test_jobs_and_terminating_pods_do_not_count(self) -> None:
        after = [pod("a-0", deletionTimestamp="now"), pod("after-x", kind="Job"), pod("plan-x", kind="ConfigMap")]
        self.assertEqual(differences(preview(remove=["a-0"]), [pod("a-0")], after), [])

    def test_a_deployment_restarts_with_a_new_pod(self) -> None:
        old, new = pod("a-recorder-1f-x", kind="ReplicaSet"), pod("a-recorder-2e-y", "new", kind="ReplicaSet")
        self.assertEqual(differences(preview(restart=["deployment/a-recorder"]), [old], [old, new]), [])
        self.assertEqual(differences(preview(), [old, new], [new]), [])

    def test_only_an_announced_resize_replaces_a_restart(self) -> None:
        same = [pod("a-0")]
        self.assertEqual(differences(preview(MEMORY, note=RESIZE_NOTE, restart=["a-0"]), same, same), [])
        self.assertTrue(differences(preview(MEMORY, restart=["a-0"]), same, same))
        self.assertTrue(differences(preview("version", note=RESIZE_NOTE, restart=["a-0"]), same, same))
        self.assertTrue(differences(preview(MEMORY, note=RESIZE_NOTE), same, [pod("a-0", "new")]))
        self.assertTrue(differences(preview(MEMORY, note=RESIZE_NOTE, restart=["a-9"]), same, same))

    def test_a_preview_without_pods_is_a_difference(self) -> None:
        self.assertTrue(differences(preview() | {"pods": None}, [], []))


class ValueComparison(unittest.TestCase):
    def test_a_path_covers_only_its_own_group(self) -> None:
        old, new = {"a": {"b": 1, "c": [1]}, "ab": 1}, {"a": {"b": 2, "c": [1, 2]}, "ab": 2}
        self.assertEqual(value_differences(preview("a", "ab"), old, new), [])
        self.assertEqual(value_differences(preview("a"), old, new), ["ab: changed, but is not in the preview"])

    def test_an_unchanged_value_is_not_named(self) -> None:
        shown = preview() | {"otherChanges": [{"path": "a"}]}
        self.assertEqual(value_differences(shown, {"a": 1}, {"a": 1}), ["a: is in the preview, but did not change"])


class Notes(unittest.TestCase):
    def test_the_command_has_each_phrase(self) -> None:
        sources = "".join(file.read_text() for file in (ROOT / "src/cli/src/commands/upgrade").glob("*.rs"))
        for phrase in (previews.RESIZED, previews.MAY_REFUSE, previews.TESTS_PODS, previews.NOT_PLANNED, previews.OTHER_CHECKS):
            self.assertTrue(phrase in sources, phrase)

    def test_a_failed_plan_excuses_no_refusal(self) -> None:
        failed = preview(note="The pre-upgrade Job was not planned: pod/a cannot start")
        omitted = preview(note="The pre-upgrade Job was not planned: it makes other checks before it replaces volumes")
        self.assertEqual([lacks_plan(it) for it in (failed, omitted, preview())], [True, False, False])
        self.assertEqual([announces_refusal(it, "Refused") for it in (failed, omitted, preview())], [False, True, False])

    def test_the_test_of_new_pods_excuses_only_its_own_refusal(self) -> None:
        shown = preview(note="The pre-upgrade Job also tests whether the new pods are admitted, and may refuse them.")
        own = "Refused: new server pods: forbidden; to skip this check, set checkReplacements to false"
        self.assertTrue(announces_refusal(shown, own))
        self.assertFalse(announces_refusal(shown, "Refused: version: too old"))
        self.assertFalse(announces_refusal(preview(), own))

    def test_a_suspected_post_renderer_is_found_in_refusals_and_notes(self) -> None:
        text = "revision 2 seems to have used a post-renderer"
        self.assertTrue(suspects_post_renderer(preview(refusal=text)))
        self.assertTrue(suspects_post_renderer(preview(note=text)))
        self.assertFalse(suspects_post_renderer(preview(refusal="masterName: cannot change")))
