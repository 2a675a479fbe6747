# Names the programs that the image lacks. The start script runs this first.
# shellcheck shell=sh
missing=

# Without these programs, the server cannot start.
required() {
  for program; do
    command -v "$program" >/dev/null || missing="$missing $program"
  done
}

# Without the programs after $1, the server may start, but the step $1 is skipped or fails.
needed_to() {
  step="$1"
  shift
  for program; do
    command -v "$program" >/dev/null || echo "WARNING: $program is missing from this image; it is needed to $step" >&2
  done
}

required docker-entrypoint.sh
needed_to 'check the data volume and restore its permissions' cat chmod find id
needed_to 'wait between attempts' sleep
needed_to 'record the usage of the data volume' date df mv tail wc
needed_to 'serve a certificate without ca.crt, and listen on IPv6' grep sed
needed_to 'adapt to a lowered memory limit' head sed
needed_to 'tell the agent that the server has stopped' rm
needed_to 'drain the node before it stops' timeout

if [ -n "$missing" ]; then
  refusal="refusing to start: this image lacks the required programs:$missing. Use an image that has them."
  echo "$refusal" >&2
  echo "$refusal" 2>/dev/null >/dev/termination-log
  exit 1
fi
