"""Support code for ci/test and ci/lint."""
