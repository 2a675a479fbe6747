"""The comparison of observations, and the predictions that follow from one."""

import unittest
from dataclasses import replace
from itertools import product

from judges.comparison import ORDER, WHOLE, Excuse, Subject, compare, report, settings
from judges.rocketmq_client import ORDERS, unread

QUEUE = Subject("message", "orders", "0/1")


def queue(words):
    """Each word is an item: one letter for its identity, and then its content."""
    return {QUEUE: [(word[0], word[1:]) for word in words.split()]}


def changes(before, after, *excuses):
    return [(it.change, it.item) for it in compare(queue(before), queue(after), excuses)]


class Comparison(unittest.TestCase):
    def test_each_kind_of_change_names_only_its_item(self):
        for after, expected in {
            "a b c": [],
            "b c": [("missing", "a")],
            "x a b c": [("extra", "x")],
            "a b c a": [("repeated", "a")],
            "a b2 c": [("changed", "b")],
            "a c b": [("changed", ORDER)],
        }.items():
            with self.subTest(after):
                self.assertEqual(changes("a b c", after), expected)

    def test_only_equal_sequences_have_no_difference(self):
        sequences = [" ".join(words) for length in range(4) for words in product(("a1", "a2", "b1"), repeat=length)]
        for before, after in product(sequences, repeat=2):
            self.assertEqual(not changes(before, after), before == after, (before, after))

    def test_one_of_two_equal_items_is_missed(self):
        self.assertEqual(changes("a b a", "b a"), [("missing", "a")])

    def test_an_empty_subject_differs_from_an_absent_one(self):
        self.assertEqual([(it.change, it.item) for it in compare(queue(""), {})], [("missing", WHOLE)])
        self.assertEqual([(it.change, it.item) for it in compare({}, queue(""))], [("extra", WHOLE)])

    def test_ignored_patterns_match_whole_names(self):
        self.assertEqual(compare(queue("a"), {}, ignore=["ord*"]), [])
        self.assertTrue(compare(queue("a"), {}, ignore=["ord"]))

    def test_settings_keep_zero_and_false(self):
        self.assertEqual(settings({"b": 0, "a": False, "c": None, "d": {}}), [("a", "false"), ("b", "0")])

    def test_the_report_counts_similar_differences(self):
        self.assertEqual(report(compare(queue("a1 b c"), queue(""))), "missing: message orders at 0/1: a was ['1'], is [], and 2 more")

    def test_the_report_of_a_large_loss_is_short(self):
        [lost] = compare(queue("a"), queue(""))
        lines = report(replace(lost, subject=f"topic {number}") for number in range(3000)).splitlines()
        self.assertEqual((len(lines), lines[-1]), (51, "and 2950 more lines"))


class Excuses(unittest.TestCase):
    def test_every_field_must_match(self):
        excuse = Excuse("a crash", "missing", "message", "orders", "0/*", "a")
        self.assertEqual(changes("a", "", excuse), [])
        for field in ("change", "kind", "name", "place", "item"):
            with self.subTest(field):
                self.assertEqual(changes("a", "", replace(excuse, **{field: "extra"})), [("missing", "a")])

    def test_an_excused_duplicate_hides_no_changed_original(self):
        excuse = Excuse("a crash", "repeated", "message")
        self.assertEqual(changes("a1", "a1 a2", excuse), [])
        self.assertEqual(changes("a1", "a2 a3", excuse), [("changed", "a")])

    def test_an_excused_loss_hides_no_reordering(self):
        self.assertEqual(changes("a b c", "c b", Excuse("a crash", "missing", "message")), [("changed", ORDER)])


class Backlog(unittest.TestCase):
    def test_a_group_is_due_its_unread_and_the_new_messages(self):
        before = {
            Subject("message", ORDERS, "0/1"): [("read", "9 stored"), ("unread", "10 stored")],
            Subject("offset", "billing", "0"): [(f"{ORDERS}/1", "10")],
        }
        writes = {Subject("new write", ORDERS, "0/1"): [("new", "11")]}
        self.assertEqual(unread(before, writes, "billing"), {Subject("delivery", ORDERS, "0/1/billing"): [("unread", ""), ("new", "")]})
        self.assertEqual(unread(before, writes, "other"), {})
