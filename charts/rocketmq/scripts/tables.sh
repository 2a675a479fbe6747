# Keeps a complete copy of the topic and consumer group tables. Sourced by broker.sh and drain.sh, which have asking.sh and store.sh.
#
# At each fetch, a replica of 5.3.2 to 5.4.0 deletes its entries one by one, stores the table after each, and then adds them all again
# (apache/rocketmq#9984). A broker that ends in between would start with a part of them.
# shellcheck shell=sh
# shellcheck disable=SC2154,SC3013

config=/data/store/config
# It is inside config, so that every copy of a broker's metadata includes it.
whole="$config/midships-whole"
tables='topics.json subscriptionGroup.json'
entry='"\(topic\|group\)Name":'

# Whether a broker of the version $1 has that bug, and can be a replica.
rewrites_tables() {
  case "$1" in
    5.3.[2-9] | 5.4.*) [ "${MIDSHIPS_BROKER_ID:-}" != 0 ] ;;
    *) return 1 ;;
  esac
}

count_entries() {
  grep -c -s "$entry" "$1" || true
}

# Whether the broker has finished writing the file $1.
is_written() {
  [ "$(tail -n 1 "$1" 2>/dev/null)" = '}' ]
}

# The broker keeps the previous version of a table. That is empty exactly when the last write has ended a fetch.
is_fetched() {
  is_written "$config/$1.bak" && ! grep -q "$entry" "$config/$1.bak"
}

# A master's table is the truth, unless it was elected during a fetch that still goes on.
is_settled_master() {
  [ $(($(date +%s) - $(date -r "$config/$1" +%s))) -ge 3 ] && ask "$own" 26 '' 2>/dev/null | grep -a -q '^brokerId=0'
}

# Copies the table $1 if it is provably complete, and fails otherwise.
keep_table() {
  [ -e "$config/$1" ] && { is_fetched "$1" || is_settled_master "$1"; } || return 1
  mkdir -p "$whole" && cp "$config/$1" "$whole/$1.$$" || return 1
  if is_written "$whole/$1.$$" && { is_fetched "$1" || is_settled_master "$1"; } &&
    [ "$(file_size "$whole/$1.$$")" = "$(file_size "$config/$1")" ]; then
    sync "$whole/$1.$$" 2>/dev/null || true
    mv "$whole/$1.$$" "$whole/$1" && rm -f "$whole/$1.partial"
  else
    rm -f "$whole/$1.$$"
    return 1
  fi
}

# The copies are current unless a broker has run without the watcher since, as under an older chart.
is_watched() {
  [ -e "$whole/watched" ] && ! [ /data/store/lock -nt "$whole/watched" ]
}

# Runs beside the broker.
watch_tables() {
  while sleep 2; do
    is_watched || { mkdir -p "$whole" && touch "$whole/watched"; } || true
    for table in $tables; do
      [ "$whole/$table" -nt "$config/$table" ] || keep_table "$table" || true
    done
  done
}

# Before a stop. A broker that an older chart has started has no watcher, so a table that is not complete now gets a mark.
keep_tables() {
  rewrites_tables "$(cat "$version_record" 2>/dev/null)" || return 0
  is_watched || { rm -rf "$whole" && mkdir -p "$whole" && touch "$whole/watched"; } || return 0
  for table in $tables; do
    # A master that has just deleted an entry must not get it back.
    [ ! -e "$whole/$table" ] || [ "$(count_entries "$config/$table")" = "$(count_entries "$whole/$table")" ] || sleep 3
    keep_table "$table" || [ -e "$whole/$table" ] || [ ! -e "$config/$table" ] || touch "$whole/$table.partial"
  done
}

# Whether the broker was killed while it deleted the entries of the table $1.
was_rewriting() {
  [ -e /data/store/abort ] && [ -e "$config/$1.bak" ] || return 1
  is_written "$config/$1" || return 0
  [ "$(count_entries "$config/$1")" -lt "$(count_entries "$config/$1.bak")" ] &&
    [ $(($(date -r "$(last_heartbeat)" +%s) - $(date -r "$config/$1" +%s))) -lt 5 ]
}

# Adds the entries of the copy to the table $1. Where both have one, the table's comes later and wins.
complete_table() {
  current="$config/$1"
  is_written "$current" || current="$current.bak"
  is_written "$current" && grep -q "$entry" "$current" || current=
  [ -z "$current" ] || [ "$(count_entries "$current")" -lt "$(count_entries "$whole/$1")" ] || return 0
  echo "adding the entries that an interrupted fetch has removed from $1"
  if [ -n "$current" ]; then
    start='/"\(topicConfig\|subscriptionGroup\)Table": *{/'
    sed -n "$start,/^$(printf '\t')}/p" "$whole/$1" | sed '1s/^[^{]*{//; $s/.*/,/' >/var/rocketmq/entries
    sed "${start}r /var/rocketmq/entries" "$current" >"$whole/$1.new"
  else
    cp "$whole/$1" "$whole/$1.new"
  fi
  touch -r "$whole/$1" "$whole/$1.new"
  sync "$whole/$1.new" 2>/dev/null || true
  mv "$whole/$1.new" "$config/$1"
}

# Before a start changes any file's time: marks the tables that were incomplete when the broker was killed.
mark_partial_tables() {
  is_watched || rm -rf "$whole"
  for table in $tables; do
    if [ ! -e "$whole/$table" ] && rewrites_tables "$(cat "$version_record" 2>/dev/null)" && was_rewriting "$table"; then
      { mkdir -p "$whole" && touch "$whole/$table.partial" "$whole/watched"; } || true
    fi
  done
}

# Before a start of the version $1: completes the tables, and copies them for the first fetch.
restore_tables() {
  is_watched || rm -rf "$whole"
  for table in $tables; do
    [ ! -e "$whole/$table" ] || complete_table "$table"
    # On a full volume, the broker starts without a copy.
    if rewrites_tables "$1" && is_written "$config/$table" && mkdir -p "$whole" && cp -p "$config/$table" "$whole/$table.new"; then
      sync "$whole/$table.new" 2>/dev/null || true
      mv "$whole/$table.new" "$whole/$table"
    fi
  done
  [ ! -d "$whole" ] || touch "$whole/watched" || true
}

# Whether a table may lack entries, and no copy has them.
has_partial_table() {
  [ -e "$whole/topics.json.partial" ] || [ -e "$whole/subscriptionGroup.json.partial" ]
}
