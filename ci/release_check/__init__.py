"""Checks the working tree against the released commits."""
