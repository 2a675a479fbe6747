"""The draws of a campaign, without a cluster."""

import tempfile
import unittest
from pathlib import Path
from random import Random

from scenarios.bed import ROOT

from . import accidents, surroundings
from .draw import ACCIDENTS, EXPIRY, SURROUNDINGS, Draw
from .fields import Field, drawable
from .shapes import VERSIONS, draw_shape
from .steps import Coverage, read_replay, write_replay


def sequence(chart, seed, count, values=None, *, prefers=True):
    random, met, steps = Random(seed), set(), []
    draw = Draw(chart, random, drawable(ROOT, chart), VERSIONS[chart], ["a", "b"], set())
    shape = draw_shape(chart, VERSIONS[chart], ["helm"], random)
    for _ in range(count):
        previous = steps[-1] if steps else None
        steps.append(draw.next(values or shape.values, previous, met if prefers else set(), lambda _: True))
        met |= steps[-1].pairs(previous)
    return shape, steps, met


class Draws(unittest.TestCase):
    def test_a_file_replays_the_steps_of_a_seed(self):
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "steps")
        for chart in VERSIONS:
            shape, steps, _ = sequence(chart, 1, 100)
            write_replay(file, shape, steps)
            self.assertEqual(read_replay(file), sequence(chart, 1, 100)[:2])

    def test_half_of_the_changes_use_the_command(self):
        for chart in VERSIONS:
            steps = sequence(chart, 5, 500)[1]
            changes = [step.uses_command for step in steps if step.values or step.kind == "stop-and-start"]
            self.assertAlmostEqual(sum(changes) / len(changes), 0.5, delta=0.1)
            self.assertEqual(sum(step.uses_command for step in steps), sum(changes))

    def test_a_file_without_the_choice_uses_helm(self):
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "steps")
        file.write_text('{"chart": "redis", "version": "Redis 7.0", "values": {}}\n{"kind": "change:online", "values": {"a": 1}}\n')
        self.assertFalse(read_replay(file)[1][0].uses_command)

    def test_no_step_gives_up_data(self):
        for chart in VERSIONS:
            for step in sequence(chart, 2, 500)[1]:
                self.assertNotRegex(str(step), r"discard|allowDataLoss|\bforce|Delete")

    def test_an_only_copy_is_neither_lost_nor_killed_without_its_log(self):
        _, steps, _ = sequence("redis", 3, 500, {"persistence": {"mode": "Snapshots"}})
        self.assertEqual({step.accident for step in steps}, {"", *ACCIDENTS} - {"lost-volume", "killed-server", EXPIRY})

    def test_new_pairs_are_preferred(self):
        met = [len(sequence("redis-cluster", 4, 150, prefers=prefers)[2]) for prefers in (True, False)]
        self.assertGreater(met[0], met[1])

    def test_a_new_field_needs_no_list(self):
        field = Field("tuning.new", {"x-mutability": "online", "default": 8, "minimum": 2, "maximum": 10})
        self.assertEqual(field.others({}, [], []), [4, 3])

    def test_every_drawn_name_can_be_performed(self):
        self.assertEqual(set(ACCIDENTS) - {EXPIRY}, accidents.ACCIDENTS.keys())
        self.assertEqual({"", *SURROUNDINGS}, surroundings.SURROUNDINGS.keys())

    def test_pairs_outlast_a_run(self):
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "pairs")
        Coverage(file).add({("restart", "partition")})
        self.assertEqual(list(Coverage(file).unmet(["restart"], ["partition"])), [("restart", "after restart")])
