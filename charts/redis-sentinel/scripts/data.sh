# Sees that the server finds its data whatever it kept on the volume before. Read by the start script.
#
# A server that keeps an append-only file reads that one alone, and one that does not reads a snapshot alone: each would begin
# without data where only the other is there, and then write down that there are none.

# How long a second server may take to read everything, and to write it.
most_tenths=864000
# The RDB file that the temporary server writes. It replaces the real one only after it has been verified.
converted=midships-converted.rdb
# The `databases` setting of the last start, which bounds the database numbers in the AOF.
last_databases=midships-databases
# The write commands that were disabled at the last start, and so are not in the AOF.
last_disabled=midships-disabled-commands

# The first number of the server's version.
major() {
  "$server" --version | sed -n 's/.* v=\([0-9]*\)\..*/\1/p'
}

has_data() {
  [ "$MIDSHIPS_KEEPS" != nothing ] && { [ -s "/data/$snapshot" ] || [ -s "/data/$manifest" ] || [ -s "/data/$single" ]; }
}

# A pod that has waited for a value of version may have been created with another one.
image_fault() {
  stated="$(sed -n 's/^version="\([A-Za-z]*\) \([0-9]*\.[0-9]*\).*/\1 server v=\2./p' /scripts/pins)"
  case "$("$server" --version)" in
    "$stated"*) ;;
    *) echo "[default-changed] not starting: this pod has the image of another version. Run kubectl delete pod $MIDSHIPS_POD_NAME" ;;
  esac
}

await_pinned_image() {
  ! changed_defaults | grep -q '^version=' || : >"$run/awaited-version"
  await_pins
  [ ! -e "$run/awaited-version" ] || await_sound_files image_fault
}

# An older server does not see the directory in which newer ones keep the append-only file.
refuse_directory_of_newer() {
  if [ -s "$manifest" ] && [ "$(major)" -lt 7 ]; then
    stop "/data/appendonlydir was written by version 7.0 or later. This older server would ignore it and start \
empty: restore the previous value of version"
  fi
}

# Stops before a repair or a conversion touches files that this server cannot load. An empty file with the same header tests that.
refuse_unknown_format() {
  ! grep -q '^rdb-version-check .*relaxed' /config/server/redis.conf || return 0
  if [ -s "$manifest" ]; then
    read_manifest || true
    base="$aof_base"
  elif [ -s "$single" ]; then
    base="$single"
  else
    base="$snapshot"
  fi
  header="$(head -c 9 "$base" 2>/dev/null | tr -c -d 'A-Z0-9')"
  case "$header" in REDIS???? | VALKEY???) ;; *) return 0 ;; esac
  printf '%s\377\0\0\0\0\0\0\0\0' "$header" >"$run/format.rdb"
  if "${check%aof}rdb" "$run/format.rdb" 2>&1 | grep -q -E "handle RDB format|Wrong signature"; then
    writer="$(head -c 32 "$base" | LC_ALL=C tr -c 'a-z0-9.-' ' ' | sed -n 's/.* \([a-z]*\)-ver *\([0-9.]*\).*/\1 \2/p')"
    stop "/data/$base was written by ${writer:-another version} in the format $header, which this server cannot load. The data is \
unchanged: restore the previous value of version"
  fi
}

# What an append-only file may begin with is a snapshot, and after nothing else it may end.
snapshot_becomes_append_only_file() {
  need_space "$(size_of "$snapshot")" "creating an AOF from /data/$snapshot"
  cp "$snapshot" "$single.part"
  sync
  mv "$single.part" "$single"
  echo "no AOF found; created one from /data/$snapshot"
}

ask_second() {
  "$client" -s "$run/second.sock" "$@" 2>/dev/null || true
}

# Waits until a condition holds, as long as the second server runs.
await_second() {
  tenths=0
  until "$@"; do
    if ! kill -0 "$second" 2>/dev/null || [ "$tenths" -ge "$most_tenths" ]; then
      return 1
    fi
    sleep 0.1
    tenths=$((tenths + 1))
  done
}

has_read() {
  [ "$(ask_second ping)" = PONG ]
}

has_gone() {
  ! kill -0 "$second" 2>/dev/null
}

# Removes the AOF, and leaves the copies of damaged files. The renamed manifest lets the next start finish an interrupted removal.
remove_append_only_file() {
  rm -f "$had_aof"
  if [ -e "$manifest" ]; then
    mv "$manifest" "$manifest.replaced"
  fi
  rm -f appendonlydir/*.aof appendonlydir/*.rdb
  rm -f "$manifest.replaced" "$single"
}

remove_data() {
  remove_append_only_file
  rm -f "$had_rdb" "$snapshot"
}

await_complete_data() {
  [ "$MIDSHIPS_KEEPS" != nothing ] || return 0
  if [ -e "$manifest.replaced" ]; then
    has_append_only_file || remove_append_only_file
    rm -f "$manifest.replaced"
  fi
  # BGREWRITEAOF writes an AOF although it is turned off. The server never appends to that one, so it must not replace the RDB file.
  if { [ -e "$had_rdb" ] || [ "$MIDSHIPS_KEEPS" = snapshots ]; } && [ ! -e "$had_aof" ] && ! read_manifest &&
    [ -z "$(increment_files)" ] && (starting=/data && ! is_truncated "$snapshot"); then
    [ -z "$aof_base" ] || set_aside appendonlydir
    [ -z "$(find "$snapshot" -newer "$single" 2>/dev/null)" ] || set_aside "$single"
  fi
  await_sound_files data_fault
  # From 7.0, the server would make an empty file the base of its AOF, where it looks truncated.
  [ ! -e "$single" ] || [ -s "$single" ] || rm "$single"
}

# The number of databases needed to replay the AOF. A server with fewer ignores the failed SELECT and applies the following commands,
# FLUSHDB included, to the wrong database. Volumes of older charts have no record, so their AOF is searched once.
databases_in_append_only_file() {
  if [ -s "$last_databases" ]; then
    cat "$last_databases"
    return
  fi
  highest="$(LC_ALL=C grep -a -h -s -A 4 -E '^(SELECT|[Ss][Ww][Aa][Pp][Dd][Bb]).$' "$single" appendonlydir/*.aof |
    tr -d '\r' | LC_ALL=C grep -a -x -E '[1-9][0-9]{0,3}|1[0-9]{4}' | sort -n -u | tail -n 1)"
  echo $((${highest:-0} + 1))
}

# Starts a temporary server that only this script can reach. Arguments: `appendonly` and `databases`.
#
# It inherits the real configuration, because settings such as proto-max-bulk-len change how a file is loaded. As a replica without a
# master it neither expires nor evicts keys, so its key counts are stable.
start_second() {
  {
    grep -v -E '^(tls-|cluster-|min-replicas-|save |maxmemory |rename-command )' /config/server/redis.conf
    cat "$run/modules.conf" 2>/dev/null || true
    printf 'port 0\nunixsocket %s/second.sock\ndbfilename %s\nappendonly %s\ndatabases %s\n' "$run" "$converted" "$1" "$2"
    printf 'auto-aof-rewrite-percentage 0\nsave ""\nreplicaof 127.0.0.1 1\nreplica-serve-stale-data yes\n'
  } >"$run/second.conf"
  "$server" "$run/second.conf" &
  second=$!
  trap 'kill "$second" 2>/dev/null; exit 143' TERM
  await_second has_read
}

stop_second() {
  ask_second shutdown nosave
  await_second has_gone || true
  wait "$second" || true
  trap 'exit 143' TERM
}

# The temporary server's key count per database, such as `db0=5 db9=1 `.
key_counts() {
  ask_second info keyspace | sed -n 's/^\(db[0-9]*\):keys=\([0-9]*\),.*$/\1=\2/p' | tr '\n' ' '
}

abort_conversion() {
  stop_second
  rm -f "$converted"
  stop "$1"
}

# Replaces the AOF with an RDB file, after loading that file with the new settings and comparing key counts.
append_only_file_becomes_snapshot() {
  echo 'converting the AOF to an RDB file'
  if ! start_second yes $((needed > databases ? needed : databases)); then
    abort_conversion 'cannot load the AOF, which is unchanged: see the log lines above, and roll back the last change of values'
  fi
  expected="$(key_counts)"
  last="${expected##*db}"
  if [ -n "$last" ] && [ "${last%=*}" -ge "$databases" ]; then
    abort_conversion "tuning.databases is $databases, but database ${last%=*} has keys (${expected% }). The data is unchanged: set \
tuning.databases to at least $((${last%=*} + 1))"
  fi
  saved="$(ask_second save)"
  if [ "$saved" != OK ]; then
    abort_conversion "cannot write an RDB file (${saved:-no response}). The AOF is unchanged: check persistence.storage.size"
  fi
  stop_second
  if ! start_second no "$databases" || [ "$(key_counts)" != "$expected" ]; then
    abort_conversion "the new RDB file does not have the AOF's key counts (${expected% }). The AOF is unchanged: roll back the last \
change of values"
  fi
  stop_second
  mv "$converted" "$snapshot"
  sync
  remove_append_only_file
}

disabled_writes() {
  sed -n -E 's/^rename-command (EVAL|EVALSHA|FLUSHALL|FLUSHDB|MOVE|PFDEBUG|SORT|SWAPDB) .*/\1/p' /config/server/redis.conf
}

# Whether the AOF may have a command that is now disabled. A server does not start with such an AOF.
may_have_disabled_commands() {
  for disabled in $(disabled_writes); do
    grep -q -s -x "$disabled" "$last_disabled" || return 0
  done
  return 1
}

# A server loads an RDB file even if it never saves one, so a cache would return to its last full sync. The files of an earlier
# persistence mode are kept under another name.
empty_cache() {
  if [ -e "$last_databases" ] || [ -e "$had_rdb" ] || has_append_only_file; then
    for file in "$snapshot" appendonlydir "$single"; do set_aside "$file"; done
  fi
  rm -f "$snapshot" "$had_aof" "$had_rdb" "$last_databases"
}

prepare_data() {
  if [ "$MIDSHIPS_KEEPS" = nothing ]; then
    # A promoted standby restarts with the data that it has just saved.
    [ -n "${is_promoted:-}" ] || empty_cache
    return 0
  fi
  await_complete_data
  refuse_directory_of_newer
  refuse_unknown_format
  repair
  true >"$starting" || true
  databases="$(sed -n 's/^databases //p' /config/server/redis.conf)"
  if has_append_only_file; then
    needed="$(databases_in_append_only_file)"
    if [ "$MIDSHIPS_KEEPS" != append-only ] || [ "$needed" -gt "$databases" ] || may_have_disabled_commands; then
      append_only_file_becomes_snapshot
    fi
  fi
  if [ "$MIDSHIPS_KEEPS" = append-only ] && [ -s "$snapshot" ] && ! has_append_only_file; then
    snapshot_becomes_append_only_file
  fi
  # The server is about to move this file, so its recorded size no longer applies.
  [ ! -s "$single" ] || [ "$(major)" -lt 7 ] || rm -f "$had_aof"
  mark_files
  update_record "$last_databases" "$databases"
  update_record "$last_disabled" "$(disabled_writes)"
}

# On a full volume the server must still start, so an outdated record is deleted. Without it, the next start searches the AOF.
update_record() {
  { [ -s "$1" ] && [ "$(cat "$1")" = "$2" ]; } || write_record "$1" "$2" || rm -f "$1"
}
