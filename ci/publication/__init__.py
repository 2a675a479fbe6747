"""The steps of ci/release-publish."""
