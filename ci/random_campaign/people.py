"""What impatient or careless people do around an operation."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from random import Random

from scenarios.bed import output
from scenarios.chart_release import Helm
from scenarios.drift import objects
from scenarios.drift_changes import object_change

from .scene import Scene
from .subject import TIMEOUT, checked

# After these, no exit code says which values are applied.
OVERLAPS = ("second-restart", "second-upgrade", "second-rollback", "helm-timeout")
NEED_HELM = {"second-upgrade", "second-rollback", "helm-timeout", "hand-edit", "reinstall"}


def finish(scene: Scene, helm: Helm) -> bool:
    """Waits for a second Helm command."""
    result = helm.finish()
    outcome = checked(result.returncode, result.stdout + result.stderr)
    scene.release.trial.note(f"the second command: {outcome.summary}")
    scene.was_refused = outcome.is_refusal
    return True


def restart(scene: Scene) -> bool:
    """Asks for a rolling restart."""
    scene.release.trial.note(f"the second command: {scene.subject.command('restart').summary}")
    return True


def upgrade(scene: Scene) -> bool:
    """Deploys the current values again, as a pipeline does."""
    return finish(scene, scene.subject.begin_upgrade())


def roll_back(scene: Scene) -> bool:
    """Rolls back to the last successful revision."""
    return finish(scene, Helm(scene.release, ["rollback", scene.release.name, str(scene.subject.history[-1][0])], 4, None, TIMEOUT))


@contextmanager
def impatient(scene: Scene) -> Iterator[None]:
    """Helm gives up early and rolls back, as it does after five minutes for a larger release."""
    subject, scene.has_hit = scene.subject, True
    subject.timeout, subject.flags = f"{scene.step.seconds}s", ["--rollback-on-failure"]
    try:
        yield
    finally:
        subject.timeout, subject.flags = TIMEOUT, []


@contextmanager
def edited(scene: Scene) -> Iterator[None]:
    """An object of the release has been edited or deleted. No promise covers edited scripts and server settings."""
    release = scene.release
    manifests = objects(release, output([*release.bed.helm(), "get", "manifest", release.name, "--namespace", release.namespace]))
    change = object_change(release, [it for it in manifests if it["kind"] != "ConfigMap"], Random(scene.step.victim))
    release.trial.note(f"by hand: {change.description}")
    change.make()
    scene.has_hit = True
    yield
