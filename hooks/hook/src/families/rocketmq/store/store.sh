# File operations on a broker's volume for restores, seeds and the recovery of controllers.
# The hook runs it through pods/exec: store.sh COMMAND [ARGUMENT...]
# shellcheck shell=sh
set -eu
data="${MIDSHIPS_STORE_VOLUME:-/data}"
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

# The same, but it fails if a database has changed meanwhile.
pack_databases() {
  before="$(database_state)"
  pack "$@"
  if [ "$(database_state)" != "$before" ]; then
    echo 'a RocksDB database changed while it was being copied' >&2
    exit 1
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
}

# Moves what was received into the stage $1, and drops the other parts that are named.
complete_stage() {
  stage="$data/$1"
  shift
  rm lock received
  for part in "$@" *; do
    rm -rf "${stage:?}/$part"
    [ ! -e "$part" ] || mv "$part" "$stage"
  done
  # Crash recovery deletes each index file that is newer than the checkpoint's third time, but indexes only the newest messages again.
  [ ! -f "$stage/checkpoint" ] || printf '\177' | dd of="$stage/checkpoint" bs=1 seek=16 conv=notrunc 2>/dev/null
  sync
}

# Sets the length of the file $1 to $2 bytes.
resize() {
  dd if=/dev/null of="$1" bs=1 seek="$2" 2>/dev/null
}

# Prints the length of the file $1. Not every image has stat, and some versions of wc read the whole file.
length() {
  # shellcheck disable=SC2012
  ls -ln "$1" | { read -r _ _ _ _ bytes _ && echo "$bytes"; }
}

# Drops what was staged elsewhere than in $1.
drop_other_stages() {
  for other in "$data"/restore/*; do
    [ "$other" = "$data/$1" ] || rm -rf "$other"
  done
}

# Cuts the queue in the directory $1 at the offset $2, and pads it up to $3. A file has $entries entries of 20 bytes.
set_end() {
  queue="$1" offset="$2" padding="$data/restore/padding"
  mkdir -p "$queue"
  last="$queue/$(printf %020d $(((offset - 1) / entries * entries * 20)))"
  is_after=false
  [ "$offset" -gt 0 ] || is_after=true
  for file in "$queue"/*; do
    if "$is_after"; then
      rm -f "$file"
    elif [ "$file" = "$last" ]; then
      resize "$file" $((((offset - 1) % entries + 1) * 20))
      resize "$file" $((entries * 20))
      is_after=true
    fi
  done
  [ "$offset" -lt "$3" ] || return 0
  if [ "$offset" = 0 ]; then
    # The second byte of the commit log, which has expired. For offset 0, a broker reads the oldest file that it still has.
    printf '\0\0\0\0\0\0\0\1\0\0\0\1\0\0\0\0\0\0\0\0' >"$padding"
    offset=$((($3 - 1) / entries * entries))
  else
    # Commit log offsets must not decrease within a queue, so its last entry is repeated.
    dd if="$last" of="$padding" bs=20 skip=$(((offset - 1) % entries)) count=1 2>/dev/null
  fi
  copies=1
  while [ "$copies" -lt $(($3 - offset)) ]; do
    cat "$padding" "$padding" >"$padding.new"
    mv "$padding.new" "$padding"
    copies=$((copies * 2))
  done
  while [ "$offset" -lt "$3" ]; do
    file="$queue/$(printf %020d $((offset / entries * entries * 20)))" count=$((entries - offset % entries))
    [ "$count" -le $(($3 - offset)) ] || count=$(($3 - offset))
    dd if="$padding" of="$file" bs=20 seek=$((offset % entries)) count="$count" 2>/dev/null
    resize "$file" $((entries * 20))
    offset=$((offset + count))
  done
}

# Prints when the first message of the commit log was stored, if there is one. An IPv6 producer's address before it is 12 bytes longer.
first_stored() {
  set -- "$data"/store/commitlog/0*
  [ -s "$1" ] || return 0
  stored=$((0x$(od -An -tx1 -j $(($(od -An -tu1 -j 39 -N 1 "$1") & 16 ? 68 : 56)) -N 8 "$1" | tr -d ' ')))
  [ "$stored" = 0 ] || echo "$stored"
}

# The termination message tells a diagnosis that this is not a crash.
restart() {
  # The next start acts on what the Job has left here, even after a power loss.
  sync
  echo 'restarted by a midships Job' 2>/dev/null >/dev/termination-log || true
  kill 1
}

# Whether the start script holds the broker back.
is_held() {
  # shellcheck disable=SC3013
  [ -e "$data/held" ] && ! [ "$data/store/lock" -nt "$data/held" ]
}

# Whether the broker is named by its role, and has not been converted for controllers.
has_fixed_role() {
  [ -n "${MIDSHIPS_BROKER_ID:-}" ] && [ ! -e "$data/elected" ]
}

# With fixed roles, the confirmed offset in the checkpoint is that of the last start. Controller mode would index the log again from there,
# which revives deleted topics. Recovery lowers an offset beyond the log to its end.
convert() {
  has_fixed_role || return 0
  if [ -f "$data/store/checkpoint" ] && [ -n "$(ls "$data/store/commitlog")" ]; then
    # The start script measures the downtime from the time of this file.
    written_at="$(date -r "$data/store/checkpoint" +%s)"
    printf '\177' | dd of="$data/store/checkpoint" bs=1 seek=32 conv=notrunc 2>/dev/null
    touch -d "@$written_at" "$data/store/checkpoint" || true
  fi
  : >"$data/elected"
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
  staged) # STAGE
    if cd "$data/$1" 2>/dev/null; then
      parts
      [ ! -f checkpoint ] || echo checkpoint
    fi
    ;;
  volume)
    cd "$data"
    [ ! -f /scripts/orders.sh ] || echo scripts
    if [ -f /scripts/continuity.sh ]; then
      echo aligns
      if [ -f new-replica ] && [ "$(first_stored)" -lt "$(date -r new-replica +%s)000" ] 2>/dev/null; then echo joined-late; fi
    fi
    for mark in new-replica stale-queues restore seed; do
      [ ! -e "$mark" ] || echo "$mark"
    done
    if is_database store/consumequeue || is_database store/consumequeue_rocksdb; then echo database; fi
    if has_fixed_role; then echo fixed-role; fi
    [ -n "$(ls -A store 2>/dev/null)" ] || echo empty
    if [ -f /scripts/mode.sh ] && grep -q -s '^controllerAddr=' /config/brokers/broker.conf; then echo converts; fi
    echo "version $(cat store/midships-version 2>/dev/null)"
    if is_held; then echo "held $(cat held)"; fi
    echo "id $(cut -d '#' -f 3 store/brokerIdentity 2>/dev/null)"
    echo "epoch $(sed -n '$s/-.*//p' store/epochFileCheckpoint 2>/dev/null)"
    # A part that is still arriving counts as missing, so its space counts as free.
    arriving="$(du -sk restore/incoming-* 2>/dev/null | head -n 1 | cut -f 1)"
    df -Pk . | tail -n 1 | { read -r _ _ used free _ && echo "kibibytes $((used - ${arriving:-0})) $((free + ${arriving:-0}))"; }
    ;;
  used-queues)
    cd "$data/store"
    [ ! -d consumequeue ] || find consumequeue -mindepth 3 -type f | sed 's,/[^/]*$,,'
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
    # A replica of 5.3.2 to 5.4.0 shrinks its tables during a fetch. One that an older chart has started keeps no complete copy.
    for table in config/topics.json config/subscriptionGroup.json; do
      if [ -n "$(find "$table.bak" -mmin -1 2>/dev/null)" ] && [ ! -e "config/midships-whole/${table#*/}" ] &&
        [ "${MIDSHIPS_BROKER_ID:-0}" != 0 ] && grep -q -s -E '^5\.(3\.[2-9]|4\.)' midships-version && grep -q 'Name":' "$table.bak"; then
        echo "the replica is still rewriting $table" >&2
        exit 1
      fi
    done
    for entry in *; do
      case "$entry" in
        commitlog | index | lock) ;;
        consumequeue) ! is_database "$entry" || set -- "$@" "./$entry" ;;
        *) set -- "$@" "./$entry" ;;
      esac
    done
    pack_databases "$@"
    ;;
  send-other-queues | send-state)
    cd "$data/store"
    # In this order, the timer's recovery finds everything after its checkpoint and its wheel in its log.
    for entry in config timerwheel* timerlog; do
      [ "$command" != send-state ] || [ ! -e "$entry" ] || set -- "$@" "./$entry"
    done
    for entry in *consumequeue*; do
      if [ -d "$entry" ] && { [ "$entry" != consumequeue ] || is_database "$entry"; }; then set -- "$@" "./$entry"; fi
    done
    if [ $# = 0 ]; then pack; else pack_databases "$@"; fi
    ;;
  receive) # NAME STAGE
    drop_other_stages "$2"
    mkdir -p "$data/restore/incoming-$1" "$data/$2/commitlog" "$data/$2/consumequeue" "$data/$2/index"
    cd "$data/restore/incoming-$1"
    tar -xf -
    sync
    : >received
    ;;
  stage) # NAME STAGE
    enter_received "$1"
    { parts && ls checkpoint 2>/dev/null; } | while IFS= read -r part; do
      [ -e "$data/$2/$part" ] || mv "$part" "$data/$2/$part"
    done
    ;;
  set-timer) # NAME ESCAPED_BYTES
    enter_received "$1"
    [ ! -f config/timercheck ] || printf %b "$2" | dd of=config/timercheck conv=notrunc 2>/dev/null
    ;;
  activate) # NAME STAGE TOPICS EXPIRED...
    enter_received "$1"
    # The replica has indexed its whole log, and crash recovery would index deleted topics again. Only RocksDB keeps entries in memory.
    is_database consumequeue || is_database consumequeue_rocksdb || rm -f abort
    [ -z "$3" ] || add_topics "$3"
    name="$2"
    shift 3
    complete_stage "$name" "$@"
    # This fails if a broker has started on the volume.
    [ ! -e "$data/store" ] || rmdir "$data/store"
    mv "$stage" "$data/store"
    rm -rf "$data/restore"
    ;;
  set-ends) # DIRECTORY [TOPIC/ID FROM TO]...
    case "$1" in
      restore/incoming-*) enter_received "${1#*-}" ;;
      *) cd "$data/$1" ;;
    esac
    shift
    sample="$(find consumequeue -type f -size +0 | head -n 1)" entries=300000
    [ -z "$sample" ] || entries=$(($(wc -c <"$sample") / 20))
    while [ $# -gt 0 ]; do
      set_end "consumequeue/$1" "$2" "$3"
      shift 3
    done
    ;;
  seal) # NAME STAGE FIRST_FILE EPOCH
    enter_received "$1"
    # A repeated command finds an empty stage.
    if [ -f "$data/$2/checkpoint" ] && [ ! -e "$data/seed" ]; then
      if grep -q -s -e - "$data/store/epochFileCheckpoint"; then
        # The scripts of 0.5.0 check no epoch, so they must not recognize this seed.
        echo "$3" >"$data/$2/.elected-first"
        echo "$4" >"$data/$2/.epoch"
      else
        echo "$3" >"$data/$2/.first"
      fi
      rm -rf "$data/$2/.state"
      if [ -d config ]; then
        # Recovery would otherwise add the timer messages since the checkpoint to the wheel a second time.
        [ ! -f config/timercheck ] || printf '\177' | dd of=config/timercheck bs=1 seek=24 conv=notrunc 2>/dev/null
        mkdir "$data/$2/.state"
        for part in config timer*; do
          [ ! -e "$part" ] || mv "$part" "$data/$2/.state"
        done
        : >"$data/$2/.state/.copied"
      fi
      complete_stage "$2"
      mv "$stage" "$data/seed"
    fi
    rm -rf "$data/restore"
    ;;
  open-stage) # STAGE DIGEST
    drop_other_stages "$1"
    # Another version may have hidden or numbered other messages.
    [ "$(cat "$data/$1/midships-digest" 2>/dev/null)" = "${2:-}" ] || rm -rf "${data:?}/$1"
    rm -rf "$data/replacement" "$data/$1/consumequeue"
    mkdir -p "$data/$1/commitlog" "$data/$1/consumequeue" "$data/$1/config"
    echo "${2:-}" >"$data/$1/midships-digest"
    cd "$data/$1/commitlog"
    for file in *; do
      [ ! -f "$file" ] || echo "$file $(length "$file")"
    done
    ;;
  write) # FILE BLOCK LENGTH
    # The position is explicit, so the command of a killed Job can only write the same bytes again.
    [ "$2" != 0 ] || rm -f "$data/$1"
    head -c "$3" | dd of="$data/$1" bs=65536 seek="$2" conv=notrunc 2>/dev/null || true
    if [ "$(length "$data/$1")" -lt $(($2 * 65536 + $3)) ]; then
      echo "$1 is incomplete: the volume is full, or the connection was lost" >&2
      exit 1
    fi
    ;;
  offer) # STAGE FILE_SIZE
    if cd "$data/$1" 2>/dev/null && [ -f checkpoint ]; then
      for file in commitlog/*; do
        [ ! -f "$file" ] || resize "$file" "$2"
      done
      # Files expire by their modification time.
      now="$(date +%s)"
      [ ! -f midships-ages ] || while read -r file age; do
        touch -c -d "@$((now - age))" "commitlog/$file" 2>/dev/null || true
      done <midships-ages
      # The first file starts crash recovery, which builds the queues and the index.
      touch abort lock
      echo "$1" >midships-restored
      sync
      mv "$data/$1" "$data/replacement"
      rm -rf "$data/restore" "$data/replacement/midships-ages" "$data/replacement/midships-digest"
    fi
    for place in replacement store; do
      [ "$(cat "$data/$place/midships-restored" 2>/dev/null)" != "$1" ] || echo "$place"
    done
    ;;
  load-replacement)
    [ ! -d "$data/replacement" ] || restart
    ;;
  load-seed)
    [ ! -d "$data/seed" ] || restart
    ;;
  prune) # LENGTH
    head -c "$1" >"$data/prune.new"
    [ "$(length "$data/prune.new")" = "$1" ]
    mv "$data/prune.new" "$data/prune"
    ;;
  load-prune)
    [ ! -f "$data/prune" ] || restart
    ;;
  intact-since)
    # shellcheck disable=SC1091
    . /scripts/continuity.sh
    intact_since
    ;;
  settle)
    rm -rf "$data/restore" "$data/new-replica"
    ;;
  mark-stale)
    # Staged queues are those of the lost master.
    rm -rf "$data/restore" "$data/seed"
    : >"$data/stale-queues"
    sync
    ;;
  hold) # NOTE
    echo "$1" >"$data/hold.new"
    sync
    mv "$data/hold.new" "$data/hold"
    restart
    ;;
  cancel-hold)
    if has_fixed_role; then rm -f "$data/hold" "$data/held"; fi
    ;;
  register)
    is_held || exit 0
    cd "$data/store"
    rm -f brokerIdentity* epochFileCheckpoint*
    # One entry without a checksum: the whole log belongs to epoch 0, which precedes those of the new controllers.
    [ -z "$(ls commitlog)" ] || printf '1\n0\n0-0\n' >epochFileCheckpoint
    convert
    sync
    rm "$data/held"
    ;;
  register-empty)
    is_held || exit 0
    : >"$data/discard-store"
    convert
    sync
    rm "$data/held"
    ;;
  clear)
    # The start script deletes the store when the container restarts.
    : >"$data/discard-store"
    restart
    ;;
  release)
    rm -rf "$data/restore"
    mkdir -p "$data/store/commitlog"
    ;;
esac
