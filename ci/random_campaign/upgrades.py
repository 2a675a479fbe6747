"""Changes values with `midships upgrade`, and checks its preview against what happens."""

from __future__ import annotations

import json
import time
import zlib
from dataclasses import dataclass
from typing import Any

from scenarios.bed import merged, output
from scenarios.trial import Failed

from .hand_edits import HandEdit, hand_edit
from .previews import (
    Pods,
    Preview,
    announces_refusal,
    by_preview_name,
    lacks_plan,
    live_differences,
    pod_differences,
    suspects_post_renderer,
    value_differences,
)
from .steps import Values
from .subject import Outcome, Subject

# Helm does not wait for a Deployment's rollout, or for the pods that a StatefulSet removes.
SETTLE_SECONDS = 90


@dataclass
class CheckedUpgrade:
    """One change of values, with the conditions that decide what its preview can promise."""

    subject: Subject
    change: Values
    is_steady: bool  # whether the pre-upgrade Job starts in the state that the preview has seen
    is_undisturbed: bool  # whether the release is healthy at first, and has no accident

    def run(self) -> Outcome:
        """Gets the preview, and then makes the change. In some, a live setting was first changed by hand."""
        # The change decides, so that a replay makes the same edit.
        lot = zlib.crc32(json.dumps(self.change, sort_keys=True).encode()) % 3
        is_exact = self.is_steady and self.is_undisturbed and "stopped" not in self.change
        edit = hand_edit(self.subject.release, protects_data=lot == 0) if is_exact and lot < 2 else None
        if edit is None:
            return self.checked(None)
        original = edit.read()
        self.subject.release.trial.note(f"by hand: {edit.name}={edit.value}")
        edit.write(edit.value)
        outcome = self.checked(edit)
        if edit.read() == edit.value:
            edit.write(original)
        return outcome

    def checked(self, edit: HandEdit | None) -> Outcome:
        """Compares the preview with what the change does."""
        subject, trial = self.subject, self.subject.release.trial
        history, pods, claims, old = self.history(), self.pods(), subject.identities(), self.values("--all")
        preview = subject.preview_upgrade(self.change)
        trial.note(f"preview: {json.dumps({key: preview[key] for key in ('pods', 'refusals', 'notes') if preview[key]})}")
        trial.equal(self.history(), history, "Helm's history after --dry-run")
        trial.check(not suspects_post_renderer(preview), f"a release without a post-renderer is suspected of one: {preview}")
        is_exact = self.is_steady and self.is_undisturbed
        trial.check(not (is_exact and lacks_plan(preview)), f"the preview has no plan: {preview['notes']}")
        outcome = self.insist(preview) if preview["refusals"] else subject.upgrade(self.change)
        if outcome.code == 0:
            self.check_revision(history[-1])
            if self.is_undisturbed:
                trial.equal(value_differences(preview, old, self.values("--all")), [], "differences from the preview's values")
                self.check_pods(preview, pods)
            if edit:
                found = live_differences(preview, edit.name, is_reset=edit.read() != edit.value)
                trial.equal(found, [], "differences from the preview's live settings")
        elif is_exact and preview["refusals"]:
            trial.check(outcome.is_refusal, f"the preview refused a change that began and failed: {outcome.text[-3000:]}")
            trial.equal(self.pods(), pods, "pods after a refusal")
            trial.equal(subject.identities(), claims, "servers and PVCs after a refusal")
            trial.equal(subject.release.last_deployed(), subject.history[-1][0], "the deployed revision after a refusal")
        elif is_exact and outcome.is_refusal:
            trial.check(announces_refusal(preview, outcome.text), f"the preview did not announce this refusal: {outcome.text[-3000:]}")
        return outcome

    def insist(self, preview: Preview) -> Outcome:
        """Takes a change that the preview refuses to Helm and the pre-upgrade Job, which must refuse it too."""
        subject, trial, history = self.subject, self.subject.release.trial, self.history()
        if self.is_steady:
            outcome = subject.upgrade(self.change)
            trial.check(outcome.is_refusal, f"only --dry-run refuses the change: {preview['refusals']}: {outcome.text[-3000:]}")
            trial.equal(self.history(), history, "Helm's history after the command's refusal")
        outcome = subject.upgrade(self.change, "--skip-plan")
        # The command's own checks and Helm's dry run also stop it with that flag.
        has_stopped_early = outcome.is_refusal and self.history() == history
        if has_stopped_early:
            outcome = subject.deploy(merged(subject.release.values, self.change))
        if outcome.code == 0 and (self.is_steady or has_stopped_early):
            raise Failed(f"Helm and the Job accept a change that the preview refuses: {preview['refusals']}")
        return outcome

    def check_revision(self, previous: dict[str, Any]) -> None:
        """Expects exactly one new revision, with the same chart version and the campaign's values."""
        release = self.subject.release
        expected = {"revision": previous["revision"] + 1, "status": "deployed", "chart": previous["chart"]}
        newest = self.history()[-1]
        release.trial.equal({key: newest[key] for key in expected}, expected, "the new revision")
        release.trial.equal(self.values(), release.values, "the values of the new revision")

    def check_pods(self, preview: Preview, before: Pods) -> None:
        """Expects that exactly the pods of the preview were restarted, added and removed."""
        deadline = time.monotonic() + SETTLE_SECONDS
        while found := pod_differences(preview, before, self.pods()):
            if time.monotonic() > deadline:
                raise Failed(f"the pods differ from the preview: {found}; its notes are {preview['notes']}")
            time.sleep(2)

    def pods(self) -> Pods:
        """The release's long-running pods."""
        release = self.subject.release
        return by_preview_name(release.bed.api.list("pods", release.namespace, f"app.kubernetes.io/instance={release.name}"))

    def history(self) -> list[dict[str, Any]]:
        """Helm's revisions, oldest first."""
        return list(json.loads(self.helm("history")))

    def values(self, *flags: str) -> Values:
        """The values of the newest revision."""
        return dict(json.loads(self.helm("get", "values", *flags)))

    def helm(self, *words: str) -> str:
        """The JSON output of a Helm command for the release."""
        release = self.subject.release
        return output([*release.bed.helm(), *words, release.name, "--namespace", release.namespace, "--output", "json"])
