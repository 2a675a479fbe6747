"""Who is hit by the accident of a step."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from threading import Event
from typing import Any

from scenarios.chart_release import ChartRelease
from scenarios.kubernetes import ready

from .steps import Step
from .subject import Subject

Pod = dict[str, Any]


def name_of(pod: Pod) -> str:
    """A pod's name."""
    return str(pod["metadata"]["name"])


def is_up(pod: Pod) -> bool:
    """Whether a pod is ready, and not terminating."""
    return ready(pod) and "deletionTimestamp" not in pod["metadata"]


def group_of(pod: Pod) -> str:
    """What the pods with copies of the same data share: their shard, their broker group or else their component."""
    match = re.search(r"-(shard|broker)-\d+-", name_of(pod))
    return match[0] if match else str(pod["metadata"]["labels"]["midships/component"])


@dataclass
class Scene:
    """A step's pods as they were before it."""

    subject: Subject
    step: Step
    pods: list[Pod]
    victim: Pod
    has_ended: Event = field(default_factory=Event)  # set once the step's commands have returned
    has_hit: bool = False  # whether the accident has found a victim
    was_refused: bool = False  # whether it is a second command, and was refused
    is_late: bool = False  # whether it began after the step's commands had returned

    @property
    def has_disturbed(self) -> bool:
        """Whether the accident has met the operation."""
        return self.has_hit and not self.is_late

    @property
    def release(self) -> ChartRelease:
        """The release."""
        return self.subject.release

    @property
    def victims(self) -> list[Pod]:
        """The victim, and then the bystanders."""
        chosen = [self.victim, *(self.pods[choice % len(self.pods)] for choice in self.step.bystanders)]
        return list({name_of(pod): pod for pod in chosen}.values())

    @property
    def group(self) -> list[Pod]:
        """The victim and its copies. With bystanders, also the pods that remember a master."""
        kinds = (group_of(self.victim), *(("sentinel", "controller") if self.step.bystanders else ()))
        return [pod for pod in self.pods if group_of(pod) in kinds]

    @property
    def is_victim_up(self) -> bool:
        """Whether a pod with the victim's name is up now."""
        return any(map(is_up, self.now([self.victim])))

    def down(self) -> list[str]:
        """The names of the step's pods that still exist, and are not up."""
        return [name_of(pod) for pod in self.now(self.pods) if not is_up(pod)]

    def now(self, pods: list[Pod]) -> list[Pod]:
        """The pods that have these names now."""
        names = set(map(name_of, pods))
        return [pod for pod in self.release.pods() if name_of(pod) in names]
