"""The start matrix: the rendered pods with real servers, for each state of the volumes and each order of arrival."""
