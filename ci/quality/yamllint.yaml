# What yamllint looks for: all of its default rules, but for these.
extends: default
rules:
  # A text that people read in a form is one line of YAML, whatever its length; so is a picture.
  line-length: disable
  # Helm and Rancher read one document, and none of the files is a stream.
  document-start: disable
  # Helm ends what it renders with an empty line.
  empty-lines: {max-end: 1}
  # Helm's toYaml, which renders the backup Jobs and users' pod fields, does not indent sequences.
  indentation: {indent-sequences: whatever}
