"""Performs steps, and makes the same checks after each."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Collection, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, field, replace
from threading import Event
from typing import Any

from judges.comparison import WHOLE, Excuse, Observation
from judges.judge import Judge
from judges.rocketmq_client import ORDERS, RocketMQ
from scenarios.bed import merged
from scenarios.judging import LOAD_NAMES, UNREPLICATED, Baseline, expect_none, judge_of
from scenarios.release import Release
from scenarios.rocketmq_transfer import Transfer, beside
from scenarios.trial import Failed

from . import settings
from .access import check_users
from .accidents import ACCIDENTS
from .draw import EXPIRY, OF_SERVERS
from .health import await_health
from .shapes import QUEUES, has_copies
from .steps import Step, Values
from .subject import Outcome, Subject, release_of
from .surroundings import denied_pods, surrounded
from .upgrades import CheckedUpgrade
from .writes import writing

IGNORED = (*LOAD_NAMES, *QUEUES)
# The fill has one RocketMQ group. Any other gets its topics, consumer groups and users, but no messages.
ADDED_GROUPS = [
    Excuse("a scale-out", "extra", kind, place="[1-9]*", item=item)
    for kind, item in {"*": WHOLE, "topic": "*", "queue end": "*", "group": "*", "offset": "*", "user": "*", "acl": "*"}.items()
]


@dataclass
class Campaign:
    """A filled release, and what its clients have seen."""

    subject: Subject
    baseline: Baseline
    outcomes: Counter[tuple[str, str]] = field(default_factory=Counter)  # by the kind of step and how its command ended
    has_hit: bool = False  # whether the last step's accident found a victim
    has_stale_queues: bool = False  # whether a replica that cannot delete topics keeps the queues of the load's topic

    def is_useful(self, change: Values) -> bool:
        """Whether a change is valid, has an effect, and is not announced as a risk to data."""
        preview = self.subject.preview(change)
        if preview is None or any(risk["kind"] == "data-loss" for risk in preview["risks"]):
            return False
        return any(one["effect"] != "nothing" for one in preview["changes"])

    def may_lose_writes(self, accident: str) -> bool:
        """Whether the manual lets Redis lose its newest writes: in a crash, or in an unplanned failover."""
        may_fail_over = accident in ("hung-server", "partition") and has_copies(self.subject.shape.chart, self.subject.release.values)
        return may_fail_over or accident in ("killed-server", "lost-volume")

    def perform(self, step: Step) -> None:
        """Runs a step, recovers as an operator would, and checks what clients see."""
        subject, release = self.subject, self.subject.release
        step = replace(step, uses_command=step.uses_command and subject.has_upgrade_command)
        self.mark()
        before, preview = subject.identities(), subject.preview(step.values) if step.values and step.kind != "tls" else None
        start = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        with writing(release, may_fail_over=self.may_lose_writes(step.accident)) if step.is_loaded else nullcontext():
            with surrounded(release, step.surrounding), self.accident(step):
                outcome = self.operate(step)
            release.trial.note(outcome.summary)
            end = "refused" if outcome.is_refusal else "failed" if outcome.code else "done"
            self.outcomes[step.kind, f"{end} with `midships upgrade`" if step.uses_command else end] += 1
            if outcome.code and not (outcome.is_refusal or self.has_hit or step.surrounding):
                raise Failed(f"an undisturbed command failed: {outcome.text[-3000:]}")
            if step.accident not in OF_SERVERS and step.kind not in ("stop-and-start", "tls"):
                release.trial.equal(denied_pods(release, start) & before.keys(), set(), "pods that were stopped and could not return")
                if outcome.is_refusal:
                    release.trial.equal(subject.identities(), before, "pods and PVCs after a refusal")
            if outcome.code == 0 and preview and not step.accident:
                self.check_prediction(preview, before)
            if outcome.code != 0:
                self.recover(step, outcome)
            await_health(subject, may_repair=outcome.code != 0 or bool(step.accident) or (step.is_loaded and self.has_stale_queues))
        self.baseline.check("after the step")
        check_users(release)

    def mark(self, when: str = "before the step", excuses: Collection[Excuse] = ()) -> None:
        """Checks the baseline and adds to it, so that a return to the state before an earlier step is a difference."""
        judge, label = self.baseline.judge, str(time.time_ns())
        judge.connect().mark(label)
        seen = judge.observe()
        marker = [
            Excuse("the marker", "extra", "*", name=f"*{label}*"),
            Excuse("the marker", "extra", "*", item=f"*{label}*"),
            # The marker's queue may have had no message left to filter or search.
            *(Excuse("the marker", "extra", kind, ORDERS, item=WHOLE) for kind in ("tag filter", "key search")),
            Excuse("the marker", "changed", "queue end", ORDERS, "0/0"),
        ]
        expect_none(judge.compare(self.baseline.before, seen, [*self.baseline.excuses, *marker, *excuses]), when)
        is_split = self.subject.shape.chart == "rocketmq"
        self.baseline.before = {it: items for it, items in seen.items() if not is_split or it.place.partition("/")[0] == "0"}

    @contextmanager
    def accident(self, step: Step) -> Iterator[None]:
        """Lets the step's accident happen while the block runs, or right after it."""
        self.has_hit = step.accident == EXPIRY
        if step.accident == EXPIRY:
            self.expire()
        if step.accident in ("", EXPIRY):
            yield
            return
        name, release = self.subject.server(step.victim)["metadata"]["name"], self.subject.release
        has_ended, pending = Event(), "owner=helm,status=pending-upgrade"

        def strike() -> None:
            # The delay begins with Helm's revision. Otherwise, most accidents would meet only the previews.
            while step.uses_command and not has_ended.wait(0.5) and not release.bed.api.list("secrets", release.namespace, pending):
                pass
            time.sleep(step.delay)
            if pod := release.bed.api.get("pods", release.namespace, name):
                self.has_hit = ACCIDENTS[step.accident](self.subject, pod)

        with ThreadPoolExecutor(1) as pool:
            accident = pool.submit(strike)
            try:
                yield
            finally:
                has_ended.set()
            accident.result()

    def expire(self) -> None:
        """Lets RocketMQ's older files expire, which may remove nothing but messages."""
        client = self.baseline.judge.connect()
        if isinstance(client, RocketMQ):
            client.age()
        await_health(self.subject, may_repair=True)
        expired = [Excuse("expiry", "missing", kind) for kind in ("message", "tag filter", "key search")]
        # The marker excuses a change of its queue's end, which an expiry must not cause.
        replace(self.baseline, excuses=[*self.baseline.excuses, *expired]).check("after the expiry")
        self.mark("after the expiry", expired)

    def operate(self, step: Step) -> Outcome:
        """Runs a step's command."""
        subject = self.subject
        match step.kind.partition(":")[0]:
            case "change" | "users":
                return self.change(step, step.values)
            case "rollback":
                earlier = [entry for entry in subject.history[:-1] if not entry[1].get("stopped")][-3:] or subject.history[:1]
                return subject.roll_back(*earlier[step.target % len(earlier)])
            case "stop-and-start" | "tls":
                return self.stop_and_start(step)
            case "restore" | "transfer" as kind:
                return self.restore() if kind == "restore" else self.transfer()
            case "wait":
                return Outcome(0, "")
            case "restart-one" | "rebuild" as kind:
                return subject.command(kind.removesuffix("-one"), subject.server(step.target)["metadata"]["name"])
            case kind:
                return subject.command(kind)

    def change(self, step: Step, change: Values, *, is_first: bool = True, is_retry: bool = False) -> Outcome:
        """Changes values with the step's tool. After the step's first change, its accident or surrounding may begin or end at any time."""
        if not step.uses_command:
            return self.subject.deploy(merged(self.subject.release.values, change))
        is_steady = not is_retry and (is_first or not (step.accident or step.surrounding))
        return CheckedUpgrade(self.subject, change, is_steady, is_undisturbed=not (is_retry or step.accident)).run()

    def stop_and_start(self, step: Step) -> Outcome:
        """Makes a change across a stop. With controllers, the stop comes first."""
        stages = [Values()] * bool(step.values and self.subject.release.values.get("controllers", {}).get("enabled")) + [step.values]
        for number, stage in enumerate(stages):
            if (stop := self.change(step, {**stage, "stopped": True}, is_first=number == 0)).code:
                return stop
        return self.change(step, {"stopped": False}, is_first=False)

    def transfer(self) -> Outcome:
        """Moves a busy topic to a second release, and expects each of its messages."""
        source = self.subject.release
        if not isinstance(source, Release):
            raise Failed("only RocketMQ has topic transfers")
        trial = replace(source.trial, bed=source.bed.lane())
        with trial.bed.namespace(f"{source.namespace}-second") as namespace:
            with writing(source, may_fail_over=False):
                transfer = Transfer(source, beside(source, namespace, {"groups": 1, "replicasPerGroup": 0}))
                result = transfer.apply("install")
            trial.equal(result.returncode, 0, f"exit code of the transfer: {result.stderr[-3000:]}")
            trial.equal(transfer.uninstall().finish().returncode, 0, "exit code of the transfer's uninstall")
        self.has_stale_queues |= source.version.startswith("4.")
        return Outcome(0, "")

    def recover(self, step: Step, outcome: Outcome) -> None:
        """After a failed deployment, deploys the same values again, and otherwise the last good ones. `doctor` may be needed first."""
        subject = self.subject
        if not step.values and step.kind not in ("rollback", "stop-and-start"):
            return
        good = {**subject.release.values, "stopped": False}
        if step.kind == "tls" and not outcome.is_refusal:
            # The new settings may be applied already, and only a stop allows another change.
            outcome = self.stop_and_start(replace(step, uses_command=False))
            subject.release.trial.equal(outcome.code, 0, f"exit code of the repeated change: {outcome.text[-3000:]}")
            return
        if step.values and not outcome.is_refusal and self.change(step, {"stopped": False, **step.values}, is_retry=True).code == 0:
            return
        if subject.deploy(good).code != 0:
            await_health(subject, may_repair=True)
            last = subject.deploy(good)
            subject.release.trial.equal(last.code, 0, f"exit code of the return to the last good values: {last.text[-3000:]}")

    def check_prediction(self, preview: dict[str, Any], before: dict[str, object]) -> None:
        """Expects that servers restarted exactly if `midships change` said so. Other operations than a volume's growth may do either."""
        after = self.subject.identities()
        restarted = sorted(name for name in before.keys() & after.keys() if before[name] != after[name])
        effects = {one["effect"] for one in preview["changes"]}
        if "refused" in effects:
            raise Failed(f"a change succeeded that `midships change` calls refused: {preview['changes']}")
        if set(preview["operations"]) - {"grow_volumes"}:
            return
        is_resized = self.subject.release.values.get("server", {}).get("resizeInPlace")
        if bool(restarted) != bool(effects & {"restart", "rollout"}) and (restarted or not is_resized):
            raise Failed(f"`midships change` predicted {sorted(effects)}, but the restarted pods are {restarted}")

    @contextmanager
    def second(self) -> Iterator[Subject]:
        """A fresh install of the current values, in another namespace."""
        first, release = self.subject, self.subject.release
        trial = replace(release.trial, bed=release.bed.lane())
        with trial.bed.namespace(f"{release.namespace}-second") as namespace:
            shape = replace(first.shape, version=release.version, values=release.values)
            second = Subject(release_of(trial, namespace, shape), shape, first.against, first.store)
            second.install()
            yield second

    def restore(self) -> Outcome:
        """Takes a backup, and expects the same data from its restore into a second release."""
        release = self.subject.release
        backup = self.subject.command("backup create")
        release.trial.equal(backup.code, 0, f"exit code of the backup: {backup.text[-3000:]}")
        with self.second() as second:
            moment = ["--to", "latest"] * (release.chart_name == "rocketmq")
            outcome = second.command("backup restore", "--from", f"{release.namespace}/{release.full_name}", *moment)
            release.trial.equal(outcome.code, 0, f"exit code of the restore: {outcome.text[-3000:]}")
            with judge_of(second.release, IGNORED) as judge:
                found = judge.compare(self.baseline.before, judge.observe(), self.baseline.excuses)
            # A RabbitMQ backup holds only definitions.
            omitted = ("message", "offset") if release.chart_name == "rabbitmq" else ()
            expect_none([it for it in found if not it.subject.kind.endswith(omitted)], "in the restored release")
        return outcome

    def finish(self) -> None:
        """Expects that clients can continue, and that the servers are configured like those of a fresh install."""
        expect_none(self.baseline.judge.finish(self.baseline.before), "when they continue")
        own = settings.of_release(self.subject.release)
        with self.second() as second:
            self.subject.release.trial.equal(own, settings.of_release(second.release), "settings, compared with a fresh install")


def fill(subject: Subject, judge: Judge) -> Observation:
    """Fills the release, and repairs what the fill itself is known to leave, such as a replica's deleted topics."""
    # Scheduled messages would come due during a campaign.
    judge.fill(("scheduled messages", *(part for part in UNREPLICATED if part not in subject.shape.unreplicated)))
    await_health(subject, may_repair=True)
    return judge.observe()


@contextmanager
def started(subject: Subject) -> Iterator[Campaign]:
    """Installs and fills a release."""
    subject.install()
    with judge_of(subject.release, IGNORED) as judge:
        yield Campaign(subject, Baseline(judge, fill(subject, judge), ADDED_GROUPS if subject.shape.chart == "rocketmq" else []))
