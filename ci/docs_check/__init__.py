"""The checks behind ci/check-docs."""
