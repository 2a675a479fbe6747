"""Judges whether a release looks the same to its clients after an operation. `scenarios/judging.py` connects them to releases."""
