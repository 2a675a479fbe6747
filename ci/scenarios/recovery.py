"""Helm alone restores every cluster chart after a failed install or upgrade."""

from . import redis_recovery, rocketmq_recovery
from .redis_release import CLUSTER, SENTINEL, STANDALONE
from .trial import Trial, scenario


@scenario("recover-from-mistakes", product="rocketmq")
def recover_from_mistakes(trial: Trial) -> None:
    """For each of the four cluster charts, a rollback or corrected values restore service without kubectl or --no-hooks."""
    for chart in (STANDALONE, SENTINEL, CLUSTER):
        redis_recovery.recover(trial, chart)
    rocketmq_recovery.recover(trial)
