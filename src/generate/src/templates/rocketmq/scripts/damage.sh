# Finds store files that were cut off or deleted, which a broker would start without. Sourced by broker.sh, which has store.sh and orders.sh.
# shellcheck shell=sh

# The name of a store file is an offset of 20 digits. RocksDB's files have shorter names.
store_file='0???????????????????'

# Prints the size in bytes of the largest store file below a directory. All have that size.
largest_size() {
  size=0
  while larger="$(find "$1" -type f -name "$store_file" -size "+${size}c" 2>/dev/null | head -n 1)" && [ -n "$larger" ]; do
    size="$(file_size "$larger")"
  done
  echo "$size"
}

# Prints the first fault of the commit log.
commit_log_fault() {
  set -- /data/store/commitlog/0*
  [ -r "$1" ] || return 0
  # The broker creates each file ahead of time, so a log that starts with an unused one has lost the file before.
  if [ "${1##*/}" != 00000000000000000000 ] && [ -s "$1" ] && ! has_messages /data/store; then
    echo "[commit-log-gap $1] the commit log file before $1 is missing"
    return
  fi
  full_size="$(largest_size /data/store/commitlog)"
  # A single file has no other to compare with, but every size is a number of MiB.
  configured="$(sed -n 's/^mappedFileSizeCommitLog=//p' /config/brokers/broker.conf 2>/dev/null | tail -n 1)"
  [ $((full_size % 1048576)) -eq 0 ] || full_size="${configured:-$full_size}"
  for file in "$@"; do
    shift
    bytes="$(file_size "$file")"
    # A crash can leave the last file empty.
    if [ "${bytes:-0}" != "$full_size" ] && [ -n "$bytes$*" ]; then
      echo "[commit-log-truncated $file $full_size] $file is truncated to ${bytes:-0} of $full_size bytes"
      return
    fi
  done
}

# Prints the consume queue files that were cut off, and the queues whose files were deleted, since the last start.
damaged_queue_files() {
  # The queues of a seed or a restore are incomplete until crash recovery has run.
  [ -e /data/store/lock ] && [ ! -e /data/reindex ] && [ ! -e /data/store/consumequeue/CURRENT ] || return 0
  # A former master can empty a queue when it drops its unreplicated messages. It records the new epoch afterwards.
  since=/data/store/lock
  # shellcheck disable=SC3013
  [ ! /data/store/epochFileCheckpoint -nt "$since" ] || since=/data/store/epochFileCheckpoint
  # So can crash recovery, in a start that ended before the broker locked the store.
  # shellcheck disable=SC3013
  if [ /data/queues-checked -nt /data/store/lock ] && touch /var/rocketmq/checking-queues; then
    since=/var/rocketmq/checking-queues
  fi
  find /data/store/consumequeue -mindepth 2 -newer /data/store/lock \( -type d -empty -newer "$since" -o \
    -type f -name "$store_file" \( -empty -o ! -size "$(largest_size /data/store/consumequeue)c" \) \) 2>/dev/null || true
}

# Prints the first consume queue that has lost entries. The commit log cannot restore them exactly: it still has the messages of deleted
# topics, and no longer has the offsets of expired ones.
queue_fault() {
  damaged_queue_files | while read -r file; do
    # Entries have 20 bytes and no gaps. If an unused one remains, the cut has removed only zeros.
    if [ "$(file_size "$file")" -ge 40 ] 2>/dev/null && [ "$(tail -c 40 "$file" | tr -d '\0' | wc -c)" -eq 0 ] &&
      dd if=/dev/null of="$file" bs=1 seek="$(largest_size /data/store/consumequeue)" 2>/dev/null; then
      echo "restored the unused end of $file" >&2
    else
      describe_damage "$file is a damaged consume queue, so its messages would be invisible" broker metadata-damaged
      break
    fi
  done
}
