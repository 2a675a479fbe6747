"""Unit tests of the CI scripts."""
