# Keeps a complete copy of the topic and consumer group tables. Sourced by broker.sh and drain.sh, which have asking.sh and store.sh.
#
# At each fetch, a replica of 5.3.2 to 5.4.0 deletes its entries one by one, stores the table after each, and then adds them all again
# (apache/rocketmq#9984). A broker that ends in between would start with a part of them.
# shellcheck shell=sh
# shellcheck disable=SC2154,SC3013

config=/data/store/config
# It is inside config, so that every copy of a broker's metadata includes it.
copies="$config/midships-whole"
tables='topics.json subscriptionGroup.json'
# Sourced scripts share their variables, so an assignment elsewhere must fail.
readonly table_entry='"\(topic\|group\)Name":'

# Whether a broker of the version $1 has that bug, and can be a replica.
rewrites_tables() {
  case "$1" in
    5.3.[2-9] | 5.4.*) [ "${MIDSHIPS_BROKER_ID:-}" != 0 ] ;;
    *) return 1 ;;
  esac
}

count_entries() {
  grep -c -s "$table_entry" "$1" || true
}

# Whether the broker has finished writing the file $1.
is_written() {
  [ "$(tail -n 1 "$1" 2>/dev/null)" = '}' ]
}

# The broker keeps the previous version of a table. That is empty exactly when the last write has ended a fetch.
is_fetched() {
  is_written "$config/$1.bak" && ! grep -q "$table_entry" "$config/$1.bak"
}

# A master's table is the truth, unless it was elected during a fetch that still goes on.
is_settled_master() {
  # The file is missing for a moment during each write, and an invalid arithmetic expression would end the shell.
  table_time="$(date -r "$config/$1" +%s 2>/dev/null)" || return 1
  [ $(($(date +%s) - table_time)) -ge 3 ] && ask "$own" 26 '' 2>/dev/null | grep -a -q '^brokerId=0'
}

# Copies the table $1 if it is provably complete, and fails otherwise.
keep_table() {
  [ -e "$config/$1" ] && { is_fetched "$1" || is_settled_master "$1"; } || return 1
  mkdir -p "$copies" && cp "$config/$1" "$copies/$1.$$" || return 1
  if is_written "$copies/$1.$$" && { is_fetched "$1" || is_settled_master "$1"; } &&
    [ "$(file_size "$copies/$1.$$")" = "$(file_size "$config/$1")" ]; then
    sync "$copies/$1.$$" 2>/dev/null || true
    mv "$copies/$1.$$" "$copies/$1" && rm -f "$copies/$1.partial"
  else
    rm -f "$copies/$1.$$"
    return 1
  fi
}

# The copies are current unless a broker has run without the watcher since, as under an older chart.
is_watched() {
  [ -e "$copies/watched" ] && ! [ /data/store/lock -nt "$copies/watched" ]
}

# Runs beside the broker.
watch_tables() {
  while sleep 2; do
    is_watched || { mkdir -p "$copies" && touch "$copies/watched"; } || true
    for table in $tables; do
      [ "$copies/$table" -nt "$config/$table" ] || keep_table "$table" || true
    done
  done
}

# Before a stop. A broker that an older chart has started has no watcher, so a table that is not complete now gets a mark.
keep_tables() {
  rewrites_tables "$(cat "$version_record" 2>/dev/null)" || return 0
  is_watched || { rm -rf "$copies" && mkdir -p "$copies" && touch "$copies/watched"; } || return 0
  for table in $tables; do
    # A master that has just deleted an entry must not get it back.
    [ ! -e "$copies/$table" ] || [ "$(count_entries "$config/$table")" = "$(count_entries "$copies/$table")" ] || sleep 3
    keep_table "$table" || [ -e "$copies/$table" ] || [ ! -e "$config/$table" ] || touch "$copies/$table.partial"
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
  is_written "$current" && grep -q "$table_entry" "$current" || current=
  [ -z "$current" ] || [ "$(count_entries "$current")" -lt "$(count_entries "$copies/$1")" ] || return 0
  echo "adding the entries that an interrupted fetch has removed from $1"
  if [ -n "$current" ]; then
    start='/"\(topicConfig\|subscriptionGroup\)Table": *{/'
    sed -n "$start,/^$(printf '\t')}/p" "$copies/$1" | sed '1s/^[^{]*{//; $s/.*/,/' >/var/rocketmq/entries
    sed "${start}r /var/rocketmq/entries" "$current" >"$copies/$1.new"
  else
    cp "$copies/$1" "$copies/$1.new"
  fi || {
    # A rename needs no space. Entries that are newer than the copy return with the next fetch.
    echo "cannot write to the volume: using the last complete copy of $1"
    rm -f "$copies/$1.new"
    mv "$copies/$1" "$config/$1" || true
    return 0
  }
  touch -r "$copies/$1" "$copies/$1.new"
  sync "$copies/$1.new" 2>/dev/null || true
  mv "$copies/$1.new" "$config/$1"
}

# Before a start changes any file's time: marks the tables that were incomplete when the broker was killed.
mark_partial_tables() {
  is_watched || rm -rf "$copies"
  for table in $tables; do
    if [ ! -e "$copies/$table" ] && rewrites_tables "$(cat "$version_record" 2>/dev/null)" && was_rewriting "$table"; then
      { mkdir -p "$copies" && touch "$copies/$table.partial" "$copies/watched"; } || true
    fi
  done
}

# Before a start of the version $1: completes the tables, and copies them for the first fetch.
restore_tables() {
  is_watched || rm -rf "$copies"
  for table in $tables; do
    [ ! -e "$copies/$table" ] || complete_table "$table"
    # On a full volume, the broker starts without a copy.
    if rewrites_tables "$1" && is_written "$config/$table" && mkdir -p "$copies" && cp -p "$config/$table" "$copies/$table.new"; then
      sync "$copies/$table.new" 2>/dev/null || true
      mv "$copies/$table.new" "$copies/$table"
    fi
  done
  [ ! -d "$copies" ] || touch "$copies/watched" || true
}

# Whether a table may lack entries, and no copy has them.
has_partial_table() {
  [ -e "$copies/topics.json.partial" ] || [ -e "$copies/subscriptionGroup.json.partial" ]
}
