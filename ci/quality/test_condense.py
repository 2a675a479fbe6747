"""Condensing keeps every object that differs."""

import tempfile
import unittest
from pathlib import Path

from quality import condense


class Condense(unittest.TestCase):
    def test_only_a_repeated_object_is_dropped(self):
        with tempfile.TemporaryDirectory() as directory:
            files = [Path(directory, f"{number}.yaml") for number in (1, 2)]
            for number, file in enumerate(files):
                file.write_text(f"name: r00{number}\n---\nsize: {number}\n---\nend: true\n")
            self.assertEqual(condense.distinct(files)[1].read_text(), "size: 1\n---\nend: true\n")

    def test_a_wildcard_and_a_secret_stay(self):
        text = "    resourceNames:\n      - a\n      - b\n      - '*'\n---\n\nkind: Secret\ndata:\n  a: b\n---\n\nkind: ConfigMap"
        self.assertEqual(condense.without_data(text + "\ndata:\n  a: b"), text)
