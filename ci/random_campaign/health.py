"""Waits for a healthy release, and follows `doctor` where an operator would have to."""

from __future__ import annotations

import re
import shlex
import time
from datetime import datetime
from itertools import groupby
from typing import Any

from judges.rocketmq_client import DELETED, RocketMQ
from scenarios.bed import command_result
from scenarios.judging import judge_of
from scenarios.trial import Failed

from .limits import REINDEXED_TOPIC
from .scene import is_up
from .subject import COMMAND_SECONDS, Subject, checked

# The judge's idle data and a small cluster cause these. Accidents and stops leave the last two for a while.
HARMLESS = {"single-node", "consumers-missing", "backlog", "dead-letters", "backup-old", "pod-crashed", "recording-gap"}
# How long a release may take to settle by itself, before each command.
PATIENCE_SECONDS = 45
# How long an operator waits before the first fix that `doctor` offers.
IMPATIENCE_SECONDS = 12
MOST_COMMANDS = 5


def is_pausing(subject: Subject) -> bool:
    """Whether the recorder has announced a pause between two bases that is not over, or was until a moment ago."""
    release = subject.release
    log = command_result([*release.bed.kubectl, "logs", "-n", release.namespace, f"deployment/{release.full_name}-recorder"]).stdout
    pauses = re.findall(r"^(\S+Z) waiting (\d+) seconds before recording again", log, re.MULTILINE)
    return any(time.time() < datetime.fromisoformat(start).timestamp() + int(seconds) + PATIENCE_SECONDS for start, seconds in pauses)


def complaints(subject: Subject, *, is_impatient: bool) -> list[dict[str, Any]]:
    """The findings that remain after a while. A pod that is not up counts even if `doctor` does not report it."""
    start = time.monotonic()
    while True:
        found = [finding for finding in subject.findings() if finding["id"] not in HARMLESS]
        found += [{"id": "unreported", "evidence": pod["metadata"]["name"]} for pod in subject.release.pods() if not is_up(pod)]
        patience = IMPATIENCE_SECONDS if is_impatient and any(finding.get("isFix") for finding in found) else PATIENCE_SECONDS
        is_late = time.monotonic() > start + patience
        if not found or (is_late and not ({it["id"] for it in found} == {"recording-behind"} and is_pausing(subject))):
            return found
        time.sleep(1.5)


def follow(subject: Subject, finding: dict[str, Any]) -> None:
    """Runs a finding's command. One that gives up data is a failure, since the campaign destroys no last copy."""
    bed, note = subject.release.bed, subject.release.trial.note
    note(f"{finding['id']}: {finding['command']}")
    if "--accept-data-loss" in finding["command"] or "discard" in finding["command"]:
        raise Failed(f"doctor advises giving up data: {finding}")
    for is_separator, command in groupby(shlex.split(finding["command"]), "&&".__eq__):
        if is_separator:
            continue
        name, *words = command
        if (name, words[0]) == ("helm", "upgrade"):
            # The printed command names the operator's own chart repository.
            outcome = subject.deploy(subject.release.values)
        elif name in ("helm", "kubectl"):
            result = command_result([*(bed.helm() if name == "helm" else bed.kubectl), *words], timeout=COMMAND_SECONDS)
            outcome = checked(result.returncode, result.stdout + result.stderr)
        else:
            outcome = subject.run(*words)
        if outcome.code:
            note(outcome.summary)
            return
    if finding["id"] == "topic-lost" and DELETED in shlex.split(finding["command"]):
        note(f"deleting {DELETED} again, as advised for {REINDEXED_TOPIC}")
        with judge_of(subject.release) as judge:
            if isinstance(client := judge.connect(), RocketMQ):
                client.delete(DELETED)


def await_health(subject: Subject, *, may_repair: bool) -> None:
    """Expects no finding. After a failure or an accident, the commands of `doctor` must lead there."""
    for attempt in range(MOST_COMMANDS + 1):
        if not (found := complaints(subject, is_impatient=may_repair and attempt == 0)):
            return
        fixes = [finding for finding in found if finding.get("isFix")]
        if fixes and may_repair and attempt < MOST_COMMANDS:
            follow(subject, fixes[0])
    raise Failed(f"the release {'has not recovered' if may_repair else 'is not healthy after a success'}: {found}")
