# Checks and watches the data volume. Sourced by the start script. `doctor` reads the reason codes in brackets.
# shellcheck shell=sh

# Restores the owner's access to the files below $1, as after a careless copy, and logs whether the volume accepts a write. The server
# is started either way, since some can run on a full volume.
check_volume() {
  chmod u+rwx "$1" 2>/dev/null || true
  find "$1" -xdev -user "$(id -u)" \( -type d ! -perm -700 -o -type f ! -perm -600 \) \
    -exec chmod u+rwX {} \; -exec echo 'restored the permissions of' {} \; 2>/dev/null || true
  if write_error="$({ echo test | cat >"$1/.write-test"; } 2>&1)"; then
    echo '[volume-writable] the data volume is writable'
  else
    echo "cannot write to the data volume: $write_error"
  fi
  rm -f "$1/.write-test" 2>/dev/null || true
}

# Appends the time and the used KiB of the volume $1 to the file $2 each minute, and keeps between two and three days.
record_usage() {
  while kill -0 "$$"; do
    echo "$(date +%s) $(df -Pk "$1" | sed -n '$s/^.* \([0-9][0-9]*\)  *[0-9][0-9]*  *[0-9][0-9]*% .*$/\1/p')" >>"$2"
    if [ "$(wc -l <"$2")" -gt 4300 ]; then
      tail -n 3100 "$2" >"$2.part" && mv "$2.part" "$2"
    fi
    sleep 60
  done </dev/null >/dev/null 2>&1 &
}

# Waits for as long as the function $1 prints a fault. Unlike an exit, this leaves a container in which the fault can be repaired.
await_sound_files() {
  reported_fault=
  while fault="$("$1")" && [ -n "$fault" ]; do
    if [ "$fault" != "$reported_fault" ]; then
      echo "$fault" >&2
      echo "$fault" 2>/dev/null >/dev/termination-log || true
      reported_fault="$fault"
    fi
    sleep 2
  done
  [ -z "$reported_fault" ] || echo '[files-valid] the data is valid now'
}
