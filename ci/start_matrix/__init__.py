"""The start matrix: the rendered pod scripts with real servers, for each state of the volumes and each order of arrival."""
