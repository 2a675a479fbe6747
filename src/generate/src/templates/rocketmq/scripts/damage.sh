# Finds store files that were cut off or deleted, which a broker would start without. Sourced by broker.sh, which has store.sh and orders.sh.
# shellcheck shell=sh

# Prints the size in bytes of the largest store file below a directory. All have that size.
largest_size() {
  size=0
  while larger="$(find "$1" -type f -name '0*' -size "+${size}c" 2>/dev/null | head -n 1)" && [ -n "$larger" ]; do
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
    echo "the commit log file before $1 is missing"
    return
  fi
  whole="$(largest_size /data/store/commitlog)"
  for file in "$@"; do
    shift
    bytes="$(file_size "$file")"
    # A crash can leave the last file empty.
    if [ "${bytes:-0}" != "$whole" ] && [ -n "$bytes$*" ]; then
      echo "$file is truncated to ${bytes:-0} of $whole bytes"
      return
    fi
  done
}

# Has crash recovery rebuild the consume queues whose files were cut off or deleted since the last start. Their messages would stay
# invisible, although the commit log has them.
rebuild_damaged_queues() {
  [ -e /data/store/lock ] || return 0
  damaged="$(
    whole="$(largest_size /data/store/consumequeue)"
    find /data/store/consumequeue -mindepth 2 -newer /data/store/lock \
      \( -type d -empty -o -type f -name '0*' \( -empty -o ! -size "${whole}c" \) \) 2>/dev/null | sed 's,/0[0-9]\{19\}$,,' | sort -u
  )"
  [ -n "$damaged" ] || return 0
  : >/data/reindex
  : >/data/store/abort
  rm -f /data/store/checkpoint
  echo "$damaged" | while read -r queue; do
    echo "rebuilding the damaged consume queue $queue from the commit log"
    rm -rf "$queue"
  done
}
