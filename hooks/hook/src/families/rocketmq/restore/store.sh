# File operations on a broker's volume for the restore of a master. The hook runs it through pods/exec: store.sh COMMAND [ARGUMENT...]
# shellcheck shell=sh
set -eu
data=/data
command="$1"
shift

# Prints the parts of the store in the current directory.
parts() {
  for part in commitlog/* consumequeue/* index/*; do
    [ ! -e "$part" ] || is_database "${part%/*}" || printf '%s\n' "$part"
  done
}

# Whether a directory is a RocksDB database. Its files fit together only as of one moment, so it is sent whole, with the metadata.
is_database() {
  [ -f "$1/CURRENT" ]
}

# Prints what changes in the databases of the store when they flush or compact. An append to a write-ahead log leaves a copy usable.
database_state() {
  for current in */CURRENT */*/CURRENT; do
    [ -f "$current" ] || continue
    ls "${current%/*}"
    cat "$current"
    wc -c "${current%/*}"/MANIFEST-*
  done
}

# Writes an archive whose last member is the lock file, by which the receiver knows that the archive is complete.
pack() {
  if tar --version 2>/dev/null | grep -q GNU; then
    # Most of a store is holes. Exit code 1 means that the broker rewrote a file, which it does atomically.
    tar --sparse -cf - "$@" lock || [ $? = 1 ]
  else
    tar -cf - "$@" lock
  fi
}

# Enters the directory that was received under the name $1, if it is complete.
enter_received() {
  cd "$data/restore/incoming-$1"
  # The receiver may still be flushing.
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    [ -f received ] || sleep 1
  done
  if [ ! -f lock ] || [ ! -f received ]; then
    echo 'the archive is incomplete' >&2
    exit 1
  fi
  rm lock received
}

# Adds the JSON members $1 to the topic table, with a new version so that replicas fetch it.
add_topics() {
  table=config/topics.json
  if [ -f "$table" ]; then
    sed "s/\"topicConfigTable\": *{/&$1,/; s/\"timestamp\": *[0-9]*/\"timestamp\":$(date +%s)000/" "$table" >"$table.new"
    mv "$table.new" "$table"
  else
    mkdir -p config
    printf '{"topicConfigTable":{%s}}' "$1" >"$table"
  fi
}

case "$command" in
  is-empty)
    [ -n "$(ls -A "$data/store" 2>/dev/null)" ] || echo empty
    ;;
  parts) # DIRECTORY
    if cd "$data/$1" 2>/dev/null; then parts; fi
    ;;
  recent-topics)
    cd "$data/store"
    # Where RocksDB holds the topic table, it cannot be edited.
    if [ -d consumequeue ] && [ ! -d config/topics ] && ! is_database consumequeue; then
      set --
      [ ! -f config/topics.json ] || set -- -newer config/topics.json
      find consumequeue -mindepth 1 -maxdepth 1 "$@"
    fi
    ;;
  queues) # DIRECTORY...
    cd "$data/store"
    find "$@" -mindepth 1 -maxdepth 1
    ;;
  send) # PART...
    cd "$data/store"
    pack "$@"
    ;;
  send-metadata)
    cd "$data/store"
    for entry in *; do
      case "$entry" in
        commitlog | index | lock) ;;
        consumequeue) ! is_database "$entry" || set -- "$@" "./$entry" ;;
        *) set -- "$@" "./$entry" ;;
      esac
    done
    before="$(database_state)"
    pack "$@"
    if [ "$(database_state)" != "$before" ]; then
      echo 'a RocksDB database changed while it was being copied' >&2
      exit 1
    fi
    ;;
  receive) # NAME STAGE
    for other in "$data"/restore/*; do
      [ "$other" = "$data/$2" ] || rm -rf "$other"
    done
    mkdir -p "$data/restore/incoming-$1" "$data/$2/commitlog" "$data/$2/consumequeue" "$data/$2/index"
    cd "$data/restore/incoming-$1"
    tar -xf -
    sync
    : >received
    ;;
  stage) # NAME STAGE
    enter_received "$1"
    parts | while IFS= read -r part; do
      [ -e "$data/$2/$part" ] || mv "$part" "$data/$2/$part"
    done
    ;;
  activate) # NAME STAGE TOPICS EXPIRED...
    enter_received "$1"
    stage="$data/$2"
    [ -z "$3" ] || add_topics "$3"
    shift 3
    for part in "$@" *; do
      rm -rf "${stage:?}/$part"
    done
    mv ./* "$stage"
    sync
    # This fails if a broker has started on the volume.
    [ ! -e "$data/store" ] || rmdir "$data/store"
    mv "$stage" "$data/store"
    rm -rf "$data/restore"
    ;;
  clear)
    # The start script deletes the store when the container restarts.
    : >"$data/discard-store"
    kill 1
    ;;
  release)
    rm -rf "$data/restore"
    mkdir -p "$data/store/commitlog"
    ;;
esac
