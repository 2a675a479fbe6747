# Lets a server start from what remains of its damaged files, which may lack writes. Only an operator runs it. It deletes no data file.
# The argument `aof` or `rdb` overrides its choice between the two.
# shellcheck shell=sh
# shellcheck disable=SC1091,SC2034,SC2154
set -eu
. /scripts/server.sh
. /scripts/aof.sh
cd /data

if [ -S "$run/redis.sock" ] && has_begun; then
  stop 'the server is running, so nothing was changed'
fi
source="${1:-}"
case "$source" in '' | aof | rdb) ;; *) stop 'the argument must be aof or rdb' ;; esac
need_space 0 'the repair'

# Writes a manifest for the base $1, if any, and the increments that follow it.
write_manifest() {
  next=1
  {
    if [ -n "$1" ]; then
      next="$(echo "$1.1" | cut -d . -f 3)"
      echo "file ${1#*/} seq $next type b"
    fi
    for path in $(increment_files); do
      # An older increment is left over from a rewrite, so the base has its writes.
      number="$(echo "$path" | cut -d . -f 3)"
      [ "$number" -ge "$next" ] || continue
      echo "file ${path#*/} seq $number type i"
      next=$((number + 1))
    done
    : >>"appendonlydir/appendonly.aof.$next.incr.aof"
    echo "file appendonly.aof.$next.incr.aof seq $next type i"
  } >"$manifest.part"
  [ ! -e "$manifest" ] || cp "$manifest" "$manifest.before-$(date +%s)"
  flush "$manifest.part"
  mv "$manifest.part" "$manifest"
  flush appendonlydir
}

# Sets $base to the newest usable base file.
choose_base() {
  base=
  for path in $(base_files); do
    # A copy of the RDB file beside the first base has the writes of the increment already.
    if ! is_truncated "$path" && { [ -z "$base" ] || [ -n "$(find "$path" -newer "$base")" ] ||
      [ "$base $path" = "appendonlydir/$single appendonlydir/appendonly.aof.1.base.rdb" ]; }; then
      base="$path"
    fi
  done
}

# The time of an RDB file is the end of its save, so it never proves that the file has more than a whole AOF.
is_snapshot_better() {
  case "$source" in
    rdb) return 0 ;;
    aof) return 1 ;;
  esac
  [ -z "$base" ] || { [ -z "$(increment_files)" ] && [ -n "$(find "$snapshot" -newer "$base")" ]; }
}

salvage_data() {
  # This makes is_truncated read the end of each file.
  starting=/data
  choose_base
  [ "$source" != rdb ] || ! is_truncated "$snapshot" || stop "/data/$snapshot is not usable, so nothing was changed"
  [ "$source" != aof ] || [ -n "$base$(increment_files)" ] || stop 'no AOF file is usable, so nothing was changed'
  if [ -z "$source$base" ] && [ -n "$(increment_files)" ] && ! is_truncated "$snapshot"; then
    stop "nothing was changed. Add the argument rdb for the data of the last save, or aof for only the writes since the last rewrite"
  fi
  # Among servers that all restart, any other copy is preferred.
  [ ! -e midships-history ] || write_record midships-history 1
  if ! is_truncated "$snapshot" && is_snapshot_better; then
    echo "starting from /data/$snapshot"
    set_aside appendonlydir
  elif [ -n "$base$(increment_files)" ]; then
    echo 'starting from the remaining files of the AOF'
    # The server overwrites it.
    set_aside "$snapshot"
    write_manifest "$base"
    for path in $(base_files); do
      [ "$path" = "$base" ] || set_aside "$path"
    done
  else
    echo 'no usable file remains: starting empty'
    set_aside "$snapshot"
    set_aside appendonlydir
  fi
  rm -f "$had_aof" "$had_rdb"
}

# One fault at a time, because the operator has seen only the first.
if [ -e /scripts/cluster.sh ] && . /scripts/cluster.sh && has_lost_nodes_file; then
  set_aside "$nodes"
  cat "$nodes_copy" >"$nodes"
  flush "$nodes" /data/
  echo "starting with the role and the slots in $nodes_copy"
  exit 0
fi
find_damage
if [ -n "$damage" ]; then
  salvage_data
else
  echo 'no file is missing, so nothing was changed'
fi
