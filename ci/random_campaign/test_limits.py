"""What a step may lose."""

import unittest

from scenarios.bed import ROOT

from . import limits
from .limits import EVERYTHING, UNREPLICATED_WRITES, UNSAVED_WRITES, UNSYNCED_WRITES, Limit, limits_of
from .shapes import VERSIONS
from .steps import Step
from .test_draw import sequence


def of_redis(step, chart="redis", **persistence):
    return limits_of(step, chart, *[{"persistence": persistence}] * 2)


class Limits(unittest.TestCase):
    def test_the_manual_has_each_line(self):
        found = [it for it in vars(limits).values() if isinstance(it, Limit)]
        self.assertTrue(found)
        for limit in found:
            self.assertIn(limit.line, " ".join((ROOT / "docs" / limit.family / "limits.md").read_text().split()))

    def test_an_operation_without_an_accident_or_consent_loses_nothing(self):
        for chart in VERSIONS:
            values = {"brokers": {}, "replicas": 3}
            for step in sequence(chart, 1, 300, values)[1]:
                if not step.accident:
                    self.assertEqual(limits_of(step, chart, values, values), set(), step)

    def test_a_drain_or_a_full_volume_loses_nothing(self):
        for accident in ("deleted-pod", "late-pod", "full-volume"):
            self.assertEqual(of_redis(Step("restart", accident=accident), "redis-sentinel", mode="Snapshots"), set())

    def test_a_kill_loses_what_the_persistence_mode_says(self):
        kill = Step("wait", accident="killed-server")
        self.assertEqual(of_redis(kill), set())
        self.assertEqual(of_redis(kill, flush="EverySecond"), {UNSYNCED_WRITES})
        self.assertEqual(of_redis(kill, "redis-cluster", flush="Always"), {UNREPLICATED_WRITES})
        self.assertIn(UNSAVED_WRITES, of_redis(kill, mode="Snapshots"))

    def test_a_replicated_cache_survives_a_rolling_restart(self):
        self.assertEqual(of_redis(Step("restart"), "redis-sentinel", mode="None"), set())
        self.assertEqual(of_redis(Step("restart"), mode="None"), {EVERYTHING})

    def test_a_replicated_cache_survives_one_victim(self):
        for accident in ("killed-server", "deleted-pod", "hung-server", "lost-volume"):
            self.assertNotIn(EVERYTHING, of_redis(Step("wait", accident=accident), "redis-sentinel", mode="None"))
            self.assertIn(EVERYTHING, of_redis(Step("wait", accident=accident, bystanders=[1]), "redis-sentinel", mode="None"))

    def test_a_clean_stop_loses_nothing(self):
        for accident in ("killed-helm", "killed-job", "days-later"):
            self.assertEqual(of_redis(Step("stop-and-start", accident=accident, is_between=True), "redis-sentinel"), set())
