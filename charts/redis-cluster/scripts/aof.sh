# Keeps the files of the AOF complete. Sourced after server.sh, by the start script and the probe.
# shellcheck shell=sh

manifest=appendonlydir/appendonly.aof.manifest
single=appendonly.aof

# Prints the paths of the files that the server loads.
listed_files() {
  sed -n 's,^file \([^ ]*\) seq [0-9]* type [bi].*$,appendonlydir/\1,p' "$manifest" 2>/dev/null || true
}

# Prints a manifest for the files that exist.
manifest_of_files() {
  for path in appendonlydir/appendonly.aof*; do
    echo "${path#*/}"
  done | sed -n -E 's/^appendonly\.aof$/file & seq 1 type b/p; s/^appendonly\.aof\.([0-9]+)\.([bi])[a-z]*\.(aof|rdb)$/file & seq \1 type \2/p' |
    sort -k 6,6 -k 4,4n
}

# Rebuilds a manifest that is missing or cut off. Without one, the server would start empty and overwrite the files.
restore_manifest() {
  if [ ! -d appendonlydir ] || [ -e "$single" ] || [ -e "$manifest.replaced" ]; then
    return 0
  fi
  found="$(manifest_of_files)"
  if [ -s "$manifest" ] && [ -z "$(tail -c 1 "$manifest")" ] && { grep -q ' type i' "$manifest" || ! echo "$found" | grep -q ' type i'; }; then
    return 0
  fi
  # An RDB file that is newer than the whole AOF has all the data.
  if [ -z "$found" ] || { [ -s dump.rdb ] && [ -z "$(find appendonlydir -name '*.[ar][od][fb]' -newer dump.rdb)" ]; }; then
    rm -f "$manifest"
  elif [ "$(echo "$found" | grep -c ' type b')" -gt 1 ]; then
    echo "/data/$manifest is damaged, and the directory has several base files: move the outdated ones away"
  elif echo "$found" >"$manifest.part" && mv "$manifest.part" "$manifest"; then
    echo "rebuilt /data/$manifest from the files of the AOF" >&2
  else
    echo "cannot rebuild /data/$manifest"
  fi
}

# Whether an RDB file lacks its end, the byte 255 before the checksum. The server accepts an empty file, and is the judge of any other.
is_truncated() {
  [ -s "$1" ] || return 0
  [ -e "${starting:?}" ] && [ -r "$1" ] && [ "$(tail -c 9 "$1" | head -c 1 | LC_ALL=C tr -c '\377' - | LC_ALL=C tr '\377' +)" != + ]
}

# Prints the first fault that keeps the server from loading the whole AOF.
aof_fault() {
  fault="$(restore_manifest)"
  for file in $(listed_files); do
    if [ ! -e "$file" ]; then
      fault="${fault:-/data/$file is missing from the AOF}"
    elif [ "${file%.base.rdb}" != "$file" ] && is_truncated "$file"; then
      fault="${fault:-/data/$file is truncated}"
    fi
  done
  echo "$fault"
}

# Has a running server write its AOF again if a file was deleted. Until then, its data is only in memory.
rewrite_deleted_files() {
  [ ! -e "$single" ] || return 0
  for file in "$manifest" $(listed_files); do
    [ ! -e "$file" ] || continue
    if [ "$(ask info persistence | grep -c -E '^(aof_enabled:1|aof_rewrite_in_progress:0|aof_rewrite_scheduled:0)')" = 3 ] &&
      [ -z "$(find "${run:?}/aof-rewritten" -mmin -1 2>/dev/null)" ]; then
      touch "$run/aof-rewritten"
      ask bgrewriteaof >/dev/null
    fi
    return 0
  done
}
