"""Draws the next step, and prefers one whose pairs have not met."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from random import Random

from .access import other_tls, other_users
from .fields import Field
from .shapes import applies, has_copies, survives_kill
from .steps import Pair, Step, Values

ACTIONS = ["reconcile", "restart", "restart-one", "switchover", "rebuild"]
# Nothing runs in "wait", so its accident happens between two operations.
KINDS = ["rollback", "stop-and-start", "tls", "restore", "wait", *ACTIONS]
OWN_KINDS = {"rabbitmq": ["rebalance"], "rocketmq": ["users", "transfer"]}
# These have a second release, and check it themselves.
UNDISTURBED = ("restore", "transfer")
OF_OPERATIONS = ["killed-job", "killed-helm"]
OF_SERVERS = ["killed-server", "deleted-pod", "hung-server", "partition", "lost-volume"]
EXPIRY = "expired-files"
ACCIDENTS = [*OF_OPERATIONS, *OF_SERVERS, EXPIRY]
SURROUNDINGS = ["full-quota", "limit-range", "sidecar", "busy-cpu"]
CANDIDATES = 8
# Changes that run an operation move data, and have the most faults.
WEIGHTS = {"change:online": 1, "change:create-only": 0.3, "change:restart": 2, "change:rollout": 0.5}
OPERATION_WEIGHT = 3
FAVORED_WEIGHT = 30


@dataclass
class Draw:
    """The random choices of one campaign."""

    chart: str
    random: Random
    fields: list[Field]
    versions: list[str]
    classes: list[str]  # StorageClasses, the default first
    excluded: set[str]  # kinds, accidents and surroundings
    favored: set[str] = field(default_factory=set)  # the same

    def allowed(self, names: list[str]) -> list[str]:
        """The names that are not excluded."""
        return [name for name in names if name not in self.excluded]

    @property
    def kinds(self) -> list[str]:
        """The kinds of steps for this chart."""
        changes = sorted({f"change:{one.effect}" for one in self.fields})
        return self.allowed([*changes, *KINDS, *OWN_KINDS.get(self.chart, [])])

    def next(self, values: Values, previous: Step | None, met: set[Pair], is_useful: Callable[[Values], bool]) -> Step:
        """Of a few valid steps, the one with the most new pairs. `is_useful` judges a change of values."""
        while True:
            candidates = [step for _ in range(CANDIDATES) if (step := self.candidate(values))]
            for step in sorted(candidates, key=lambda step: -min(len(step.pairs(previous) - met), 2)):
                if not step.values or step.kind == "tls" or is_useful(step.values):
                    return step

    def candidate(self, values: Values) -> Step | None:
        """Any step, or none if the drawn one does not fit the values."""
        random, kinds, change = self.random, self.kinds, Values()
        weights = WEIGHTS | dict.fromkeys(self.favored, FAVORED_WEIGHT)
        [kind] = random.choices(kinds, [weights.get(kind, OPERATION_WEIGHT if ":" in kind else 1) for kind in kinds])
        if kind in ("tls", "users"):
            change = other_tls(self.chart, values, random) if kind == "tls" else other_users(random)
        if kind.startswith("change:"):
            one = random.choice([one for one in self.fields if kind == f"change:{one.effect}"])
            if not (others := one.others(values, self.versions, self.classes)):
                return None
            change = one.change(random.choice(others), random)
        accident = self.one_of(self.accidents(kind, values), 1 if kind == "wait" else 0.4)
        if (kind == "wait" and not accident) or not applies(kind, self.chart, values):
            return None
        return Step(
            kind,
            change,
            target=random.randrange(100),
            accident=accident,
            victim=random.randrange(100) if accident in OF_SERVERS else 0,
            delay=round(random.uniform(1, 20), 1) if accident and kind != "wait" else 0,
            surrounding=self.one_of(SURROUNDINGS, 0 if kind in UNDISTURBED else 0.3),
            is_loaded=kind not in (*UNDISTURBED, "tls") and accident != EXPIRY and random.random() < 0.5,
            uses_command=(bool(change) or kind == "stop-and-start") and random.random() < 0.5,
        )

    def one_of(self, names: list[str], probability: float) -> str:
        """An allowed name with this probability, and otherwise the empty string. A favored name is more likely."""
        names = self.allowed(names)
        weights = [probability / len(names) * (FAVORED_WEIGHT if name in self.favored else 1) for name in names]
        return self.random.choices([*names, ""], [*weights, 1 - probability if names else 1])[0]

    def accidents(self, kind: str, values: Values) -> list[str]:
        """The accidents after which the manual still promises all data."""
        if kind in UNDISTURBED:
            return []
        found = ["deleted-pod", "hung-server", "partition", *["killed-server"] * survives_kill(values)]
        if kind == "wait":
            # During an operation, the other copy may be the one that is being replaced.
            return [*found, *["lost-volume"] * has_copies(self.chart, values), *[EXPIRY] * (self.chart == "rocketmq")]
        return [*found, "killed-job", *["killed-helm"] * (kind not in [*ACTIONS, "rebalance"])]
