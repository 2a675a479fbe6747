# Repairs the end of an append-only file, which a server that was killed may leave half written. Read by the start script.
#
# Only an end is cut off, and the file as it was stays beside. Damage before sound writes is for people to judge: the program of the
# product would cut off all that follows, however much that is.

# The most copies of damaged files that are kept beside each other.
most_copies=20
# Seconds for which a start waits for people at most; the kubelet may end it before.
most_wait=3600

# Whether a file is sound; what was found is in `report`. Valkey's program does not know the snapshots of Valkey 9.
is_sound() {
  if [ "$(head -c 6 "$1")" = VALKEY ]; then
    return 0
  fi
  report="$("$check" "$1" 2>&1 </dev/null)"
}

# What stands in a file from a byte on.
rest_of() {
  tail -c "+$(($2 + 1))" "$1"
}

# The same as lines of text, whatever it is. Not every tr knows the class `print`.
lines_of() {
  rest_of "$1" "$2" | LC_ALL=C tr '\r' '\n' | LC_ALL=C tr -c '\n -~' '?'
}

# Whether what stands from a byte on is but an end: nothing but zeros, as a node leaves that lost its power; one write that was never
# finished; or a transaction without its end.
is_end() {
  # A file that is damaged from the start and does not begin with a write begins with a snapshot.
  if [ "$2" -eq 0 ] && [ "$(head -c 1 "$1")" != '*' ]; then
    return 1
  fi
  if [ "$(rest_of "$1" "$2" | tr -d '\000' | wc -c)" -eq 0 ]; then
    return 0
  fi
  # Damage may have swallowed the end of the line before, so that a command begins in the middle of one.
  own=0
  if [ "$(rest_of "$1" "$2" | head -c 1)" = '*' ]; then
    own=1
  fi
  if [ "$(lines_of "$1" "$2" | grep -c '[*][1-9][0-9]*$' || true)" -le "$own" ]; then
    return 0
  fi
  begins="$(rest_of "$1" "$2" | head -c 15 | tr -d '\r\n')"
  [ "$begins" = '*1$5MULTI' ] && ! lines_of "$1" "$2" | grep -q '^EXEC$'
}

# Whether a crash explains the incomplete write in the file $1 after $2 bytes. The kernel stores whole blocks, so a crash leaves a file that
# ends at a block boundary or in zeros. Any other cut, or one before the size at the last probe, may have removed acknowledged writes.
is_torn_by_crash() {
  [ "$2" -ge "$(recorded_size "$1")" ] &&
    { [ $(($(size_of "$1") % 512)) -eq 0 ] || [ "$(tail -c 4 "$1" | tr -d '\000' | wc -c)" -eq 0 ]; }
}

# A name for the copy of a file that is not taken.
copy_of() {
  number=1
  while [ -e "$1.damaged-$number" ]; do
    number=$((number + 1))
    if [ "$number" -gt "$most_copies" ]; then
      stop "$most_copies backups /data/$1.damaged-* exist already: delete those that you no longer need"
    fi
  done
  echo "$1.damaged-$number"
}

# Cuts the end off, after a copy.
cut_end() {
  size="$(size_of "$1")"
  need_space "$size" "a backup of the truncated AOF /data/$1"
  copy="$(copy_of "$1")"
  cp "$1" "$copy.part"
  mv "$copy.part" "$copy"
  if ! report="$(echo y | "$check" --fix "$1" 2>&1)"; then
    stop "cannot truncate /data/$1: $(printf '%s' "$report" | tail -n 1)"
  fi
  echo "removed an incomplete write of $((size - $2)) bytes from the end of /data/$1; the original is saved as /data/$copy"
}

# Waits until somebody has made a damaged file sound.
await_repair() {
  say_why "[aof-corrupt /data/$1] /data/$1 is corrupt at byte $2 of $(size_of "$1"), and $3. The file is unchanged and the server is not running. \
Restore the volume from a backup, or discard all writes from that byte on: kubectl exec $MIDSHIPS_POD_NAME -c server -- sh -c \
'cp /data/$1 /data/$1.before && echo y | $check --fix /data/$1'. The server starts as soon as the file is valid."
  waited=0
  seen="$(ls -l "$1")"
  while [ "$waited" -lt "$most_wait" ]; do
    sleep 2
    waited=$((waited + 2))
    now="$(ls -l "$1")"
    if [ "$now" != "$seen" ]; then
      seen="$now"
      if is_sound "$1"; then
        echo "[files-valid] /data/$1 is valid now"
        return
      fi
    fi
  done
  exit 1
}

# Checks the files that hold commands, if the last start failed.
repair() {
  [ -e "$starting" ] || return 0
  read_manifest || true
  files="${aof_increments:-${aof_base:-$single}}"
  for file in $files; do
    [ ! -s "$file" ] || repair_file
  done
}

repair_file() {
  # The checker opens the file for writing, and reports a failure to do so like damage.
  if ! refusal="$( (exec 3<>"$file") 2>&1)"; then
    stop "cannot open /data/$file: $refusal"
  fi
  echo "the previous start failed: checking /data/$file"
  if is_sound "$file"; then
    return 0
  fi
  sound="$(printf '%s\n' "$report" | sed -n 's/^AOF analyzed: .*ok_up_to=\([0-9]*\).*$/\1/p' | tail -n 1)"
  if [ -z "$sound" ] || ! is_end "$file" "$sound"; then
    await_repair "$file" "${sound:-0}" 'valid writes follow'
  elif [ "$file" = "${files##* }" ] && is_torn_by_crash "$file" "$sound"; then
    cut_end "$file" "$sound"
  else
    await_repair "$file" "$sound" 'acknowledged writes may have been cut off'
  fi
}
