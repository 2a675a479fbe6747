# Reads the memory limit that the container really has, which an admission webhook may have lowered. Sourced by the start script.
# shellcheck shell=sh

# Prints that limit in MiB and succeeds if it is below $1 MiB.
lowered_memory_limit() {
  limit_bytes="$(cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null | head -n 1)"
  case "$limit_bytes" in '' | *[!0-9]*) return 1 ;; esac
  [ "$((limit_bytes / 1048576))" -lt "${1:-0}" ] || return 1
  echo "WARNING: the memory limit is only $((limit_bytes / 1048576)) MiB, so the memory settings are reduced to fit" >&2
  echo "$((limit_bytes / 1048576))"
}
