# Checks that the AOF or the RDB file is complete. Sourced in /data, after server.sh, by the start script and the probe.
#
# Only a running server can repair these files, from memory. Nothing on the volume proves which files a lost manifest listed, or that an
# RDB file has the writes of a lost AOF.
# shellcheck shell=sh

manifest=appendonlydir/appendonly.aof.manifest
single=appendonly.aof
snapshot=dump.rdb
# Exists from a start until the server has loaded its data. The probe removes it.
starting=/data/midships-starting
# These tell a deleted file from a new volume. The first holds the last AOF file, its size and the node's boot ID at the last probe.
had_aof=midships-has-aof
had_rdb=midships-has-rdb
read -r boot_id 2>/dev/null </proc/sys/kernel/random/boot_id || boot_id=

has_append_only_file() {
  [ -s "$manifest" ] || [ -s "$single" ]
}

# Prints when the server last wrote data, in Unix seconds, or nothing without data. It stands in for a history that is missing or empty.
last_write() {
  if [ -s "/data/$manifest" ]; then
    set -- "/data/$manifest" /data/appendonlydir/appendonly.aof.*.incr.aof
  elif [ -s "/data/$single" ]; then
    set -- "/data/$single"
  else
    set -- "/data/$snapshot"
  fi
  for data_file; do
    [ ! -s "$data_file" ] || stat -c %Y "$data_file"
  done | sort -n | tail -n 1
}

# Sets $aof_base, $aof_increments, $aof_sequence (that of the last increment) and $aof_last (the file that the server appends to).
# Fails if the manifest is missing or cut off.
read_manifest() {
  aof_base='' aof_increments='' aof_sequence=0 aof_last="$single"
  [ -r "$manifest" ] || return 1
  while read -r keyword listed _ sequence _ kind _; do
    case "$keyword $kind" in
      'file b') aof_base="appendonlydir/$listed" ;;
      'file i') aof_last="appendonlydir/$listed" aof_increments="$aof_increments appendonlydir/$listed" aof_sequence="$sequence" ;;
    esac
  done <"$manifest"
  case "$aof_sequence" in '' | 0* | *[!0-9]*) return 1 ;; esac
  [ -z "$keyword" ] && { [ -n "$aof_base" ] || [ -z "$(base_files)" ]; } || return 1
  # A manifest that was cut at the end of a line omits a later increment.
  for path in appendonlydir/appendonly.aof.*.incr.aof; do
    sequence="${path%.incr.aof}"
    # shellcheck disable=SC3013
    [ ! -s "$path" ] || [ "${sequence##*.}" -le "$aof_sequence" ] || [ "$path" -ot "$aof_last" ] || return 1
  done
}

# Prints the base files in the AOF directory, whether or not the manifest lists them.
base_files() {
  for path in "appendonlydir/$single" appendonlydir/appendonly.aof.*.base.???; do
    [ ! -e "$path" ] || echo "$path"
  done
}

# Prints the increments that have writes, oldest first.
increment_files() {
  for path in appendonlydir/appendonly.aof.*.incr.aof; do
    [ ! -s "$path" ] || echo "$path"
  done | sort -t . -k 3,3n
}

# Whether an RDB file lacks its end, the byte 255 before the checksum. The server accepts an empty base, and is the judge of any other.
is_truncated() {
  # Older charts let a server make an empty AOF its base.
  [ "$1" != "appendonlydir/$single" ] || [ -s "$had_aof" ] || return 1
  [ -s "$1" ] || return 0
  case "$1" in *.aof) return 1 ;; esac
  [ -e "$starting" ] && [ -r "$1" ] && [ "$(tail -c 9 "$1" | head -c 1 | LC_ALL=C tr -c '\377' - | LC_ALL=C tr '\377' +)" != + ]
}

# Whether the last start was interrupted while the server created the directory. The server resumes that itself.
is_being_created() {
  [ -e "$starting" ] && [ ! -s "$had_aof" ] && [ -z "$(increment_files)" ] || return 1
  if [ -e "$manifest" ]; then
    [ "$aof_base" = "appendonlydir/$single" ] && { [ -s "$single" ] || [ -s "$aof_base" ]; }
  else
    [ ! -e "$had_aof" ] && [ ! -e "$snapshot" ] && [ "$(base_files)" = appendonlydir/appendonly.aof.1.base.rdb ]
  fi
}

# Sets $damage to the first reason why a start would not load exactly the data that the server last had.
find_damage() {
  damage=
  damage_code=data-damaged
  if read_manifest; then
    for file in $aof_base $aof_increments; do
      [ -e "$file" ] || damage="${damage:-/data/$file is missing from the AOF}"
    done
    if [ -n "$aof_base" ] && is_truncated "$aof_base"; then
      damage="${damage:-/data/$aof_base is truncated}"
    elif [ "$aof_base" = "appendonlydir/$single" ] && [ -e appendonlydir/appendonly.aof.1.base.rdb ]; then
      # Chart 0.5.0 could replace the base of an AOF with a newer RDB file, and keep the increment.
      damage="/data/$manifest is damaged: its base already has writes of its increment"
      damage_code=metadata-damaged
    elif [ -z "$damage" ] && [ "$(stat -c %s "$aof_last")" -lt "$(recorded_size "$aof_last")" ]; then
      damage="/data/$aof_last is shorter than it was at the last probe"
    fi
  elif [ -e "$manifest" ] || { [ -d appendonlydir ] && [ -n "$(base_files)$(increment_files)" ]; }; then
    if is_being_created; then
      return 0
    elif [ -n "$(base_files)" ]; then
      damage="/data/$manifest is damaged or missing"
      damage_code=metadata-damaged
    else
      damage='/data/appendonlydir has lost its manifest and its base file'
    fi
  elif [ -s "$single" ]; then
    return 0
  elif [ -e "$had_aof" ]; then
    damage='/data had an AOF, which is now missing or empty'
  elif { [ -e "$had_rdb" ] || [ -e "$snapshot" ]; } && is_truncated "$snapshot"; then
    damage="/data/$snapshot is truncated or missing"
  fi
}

# Prints why the server must not start, if it must not.
data_fault() {
  find_damage
  [ -z "$damage" ] || describe_damage "$damage" server "$damage_code"
}

# Prints the least size that the file $1 must have. After a power loss, it can lack writes that the last probe saw in the page cache.
recorded_size() {
  read -r recorded_file recorded_bytes recorded_boot 2>/dev/null <"$had_aof" && [ "$recorded_file" = "$1" ] || recorded_bytes=
  case "$recorded_bytes" in
    '' | 0 | *[!0-9]*) echo 0 ;;
    *) if [ "${recorded_boot:-none}" = "$boot_id" ]; then echo "$recorded_bytes"; else echo 1; fi ;;
  esac
}

# Records which kind of file has the data. A full volume must not keep the server from starting.
mark_files() {
  if has_append_only_file; then
    [ -e "$had_aof" ] || { true >"$had_aof" && flush .; } || true
    [ ! -e "$had_rdb" ] || rm -f "$had_rdb"
  elif [ -s "$snapshot" ] && [ ! -e "$had_rdb" ]; then
    { true >"$had_rdb" && flush .; } || true
  fi
}

# Sends BGSAVE or BGREWRITEAOF, at most once a minute.
save_again() {
  if ! ask info persistence | grep -q -E '^(aof_rewrite_in_progress|aof_rewrite_scheduled|rdb_bgsave_in_progress):1' &&
    [ -z "$(find "${run:?}/aof-rewritten" -mmin -1 2>/dev/null)" ]; then
    touch "$run/aof-rewritten"
    ask "$1" >/dev/null
  fi
}

# Whether the files have all that the server has written to them. A file that was cut off under load soon has its former size again.
has_all_writes() {
  written="$(ask info persistence | sed -n 's/^aof_current_size:\([0-9]*\).*$/\1/p')"
  [ -n "$written" ] || return 1
  # shellcheck disable=SC2086
  for bytes in $(stat -c %s $aof_base ${aof_increments:-$single}); do
    written=$((written - bytes))
  done
  [ "$written" -le 0 ]
}

# Has a running server write its AOF again if a file was deleted or cut off. Until then, its data is only in memory.
rewrite_deleted_files() {
  find_damage
  if [ -z "$damage" ] && { [ -z "$aof_base" ] || [ -s "$aof_base" ]; } && size="$(stat -c %s "$aof_last" 2>/dev/null)"; then
    mark_files
    [ "$size" != "$(recorded_size "$aof_last")" ] || return 0
    if has_all_writes; then
      write_record "$had_aof" "$aof_last $size $boot_id"
      return 0
    fi
  fi
  ! ask info persistence | grep -q '^aof_enabled:1' || save_again bgrewriteaof
}

# The same for a server without an AOF. It also saves the first keys early, so that the loss of that file can be noticed.
rewrite_deleted_snapshot() {
  if [ -s "$snapshot" ]; then
    [ -e "$had_rdb" ] || { true >"$had_rdb" && flush .; }
    # An older chart does not remove this marker when it converts the AOF.
    has_append_only_file || [ ! -e "$had_aof" ] || rm -f "$had_aof"
  elif ask info keyspace | grep -q '^db'; then
    save_again bgsave
  fi
}

# Removes the RDB file that a full sync has left on a server without persistence. A later start with persistence would load it.
remove_sync_file() {
  if [ "$(ask config get save)" = save ] && ask info persistence | grep -q '^aof_enabled:0' && [ ! -e "$had_rdb" ]; then
    find "$snapshot" -mmin +1 -exec rm -f {} +
  fi
}

# Renames a file or a directory so that the server ignores it.
set_aside() {
  kept_as="$1.before-$(date +%s)"
  [ ! -e "$1" ] || { mv "$1" "$kept_as" && echo "kept /data/$1 as /data/$kept_as"; }
}
