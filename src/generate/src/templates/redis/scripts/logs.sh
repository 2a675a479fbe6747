# shellcheck shell=sh
# Copies the server's output to rotated files on the data volume (logFiles.enabled). Sourced by start.sh.
# shellcheck disable=SC2154
log_directory=/data/logs

rotate_log() {
  for number in 2 1; do
    [ ! -e "$1.$number" ] || mv "$1.$number" "$1.$((number + 1))"
  done
  mv "$1" "$1.1"
}

# Standard output comes first and write errors are ignored, so a full volume does not affect the server or `kubectl logs`.
copy_log() {
  set +e
  # Makes ${#line} count bytes.
  LC_ALL=C
  file="$log_directory/server.log"
  mkdir -p "$log_directory"
  size=0
  [ ! -f "$file" ] || size="$(size_of "$file")"
  while IFS= read -r line || [ -n "$line" ]; do
    printf '%s\n' "$line"
    [ "${#line}" -le 16384 ] || line="$(printf '%.16384s' "$line")"
    size=$((size + ${#line} + 1))
    if [ "$size" -gt "$MIDSHIPS_LOG_FILE_BYTES" ]; then
      rotate_log "$file"
      size=$((${#line} + 1))
    fi
    printf '%s\n' "$line" >>"$file"
  done 2>/dev/null
  rm -f "$run/output"
}

# Runs the server and exits with its status. The shell stays the container's first process: if the server were, its exit would
# kill the copy before the last lines, which say why it stopped.
run_with_log_files() {
  rm -f "$run/output"
  mkfifo "$run/output"
  copy_log <"$run/output" &
  "$@" >"$run/output" 2>&1 &
  process=$!
  trap 'signaled=1; kill "$process" 2>/dev/null || true' TERM INT
  # A signal ends `wait` while the server is still saving its data.
  signaled=1
  while [ -n "$signaled" ]; do
    signaled='' status=0
    wait "$process" || status=$?
    [ "$status" -gt 128 ] || break
  done
  # The wait is limited because a forked child of a crashed server keeps the pipe open.
  waited=0
  while [ -p "$run/output" ] && [ $((waited += 1)) -le 30 ]; do
    sleep 0.1
  done
  exit "$status"
}
