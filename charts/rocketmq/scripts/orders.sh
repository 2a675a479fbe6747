# Applies what the hook has left on a broker's volume for its next start. Sourced by broker.sh.
# shellcheck shell=sh

# Keeps the broker from starting until the hook registers it again. A hold is stale if a broker has locked the store since.
await_registration() {
  [ ! -e /data/hold ] || mv /data/hold /data/held
  # shellcheck disable=SC3013
  [ ! /data/store/lock -nt /data/held ] || rm -f /data/held
  [ -e /data/held ] || return 0
  echo '[broker-held] waiting to be registered with the controllers: if no Job is running, run kubectl midships recover-controllers'
  while [ -e /data/held ]; do
    sleep 1
  done
  echo '[broker-released] registering with the controllers'
}

# RocketMQ sends an empty replica only the newest commit log file, or with controllers only the log. The mark allows any hook Job to add the rest.
mark_new_replica() {
  if [ "${MIDSHIPS_BROKER_ID:-}" != 0 ] && [ -z "$(ls -A /data/store 2>/dev/null)" ]; then
    touch /data/new-replica || true
  fi
}

# Whether the hook has left the file $1 for this very restart. What it describes changes while a broker runs.
is_fresh() {
  # shellcheck disable=SC3013
  [ -n "$(find "$1" -mmin -10 2>/dev/null)" ] && ! [ /data/store/lock -nt "$1" ] && ! [ /data/store/epochFileCheckpoint -nt "$1" ]
}

# Marks the removal of queues from these topic directories as intended. `doctor` reports a directory that is newer than all its queues.
accept_removals() {
  for topic in "$@"; do
    [ ! -d "$topic" ] || rmdir "$topic" 2>/dev/null || touch "$topic"/*
  done
}

# Drops the queues of deleted topics, which a replica keeps.
prune_queues() {
  if is_fresh /data/prune; then
    echo 'dropping the queues of deleted topics'
    while IFS= read -r queue; do
      for kind in consumequeue consumequeue_ext batchconsumequeue; do
        [ -d "/data/store/$kind/${queue:?}" ] || continue
        rm -r "/data/store/$kind/$queue"
        accept_removals "/data/store/$kind/${queue%/*}"
      done
    done </data/prune
  fi
  rm -f /data/prune
}

# Has crash recovery index the whole commit log, as `salvage.sh reindex` has asked.
index_everything() {
  [ -e /data/store/lock ] || rm -f /data/index-everything
  [ -e /data/index-everything ] || return 0
  : >/data/store/abort
  rm -f /data/store/checkpoint
  accept_removals /data/store/consumequeue/*
  mv /data/index-everything /data/reindex
}

# Replaces the metadata and the timer wheel with the master's, if the seed has a fresh copy.
load_state() {
  if is_fresh /data/seed/.state/.copied; then
    rm -rf /data/store/timerlog /data/store/timerwheel*
    mv /data/seed/.state /data/seed/.accepted
  fi
  for part in /data/seed/.accepted/*; do
    [ -e "$part" ] || continue
    rm -rf "/data/store/${part##*/}"
    mv "$part" /data/store
  done
}

# Merges the older commit log files and their queues into the store, if the log that they lead up to is still there. It can be repeated
# after an interruption at any point.
merge_seed() {
  [ -d /data/seed ] || return 0
  # After an election, the donor's queues and metadata may no longer apply.
  if [ "$(cat /data/seed/.epoch 2>/dev/null)" != "$(sed -n '$s/-.*//p' /data/store/epochFileCheckpoint 2>/dev/null)" ]; then
    rm -rf /data/seed
    return 0
  fi
  load_state
  if [ -f "/data/store/commitlog/$(cat /data/seed/.first /data/seed/.elected-first 2>/dev/null)" ]; then
    echo 'adding the older messages to the store'
    # Crash recovery indexes the messages after the seed's checkpoint. Without the master's timer wheel, that is rebuilt from its queue.
    : >/data/store/abort
    : >/data/reindex
    [ -d /data/seed/.accepted ] || rm -rf /data/store/timerlog /data/store/timerwheel* /data/store/config/timercheck
    for part in /data/seed/commitlog/* /data/seed/*; do
      if [ -e "$part" ] && [ "$part" != /data/seed/commitlog ]; then
        rm -rf "/data/store/${part#/data/seed/}"
        mv "$part" "/data/store/${part#/data/seed/}"
      fi
    done
    rm -f /data/new-replica /data/stale-queues
    # The metadata was too old, so the next Job seeds the replica again.
    [ ! -d /data/seed/.state ] || : >/data/stale-queues
  fi
  rm -rf /data/seed
}

has_messages() {
  [ -n "$(cat "$1"/commitlog/0* 2>/dev/null | head -c 8 | tr -d '\0' | od -An)" ]
}

# Whether the store has a message besides those of `helm test`. The restore has noted where these end.
has_client_messages() {
  if [ -f /data/replacement/midships-replaces ] && read -r tests_end _ </data/replacement/midships-replaces; then
    [ -n "$(cat /data/store/commitlog/0* 2>/dev/null | head -c $((tests_end + 8)) | tail -c 8 | tr -d '\0' | od -An)" ]
  else
    has_messages /data/store
  fi
}

# Replaces an unused store with the one that a restore has staged. It can be repeated after an interruption at any point.
load_replacement() {
  [ -d /data/replacement ] || return 0
  if has_client_messages; then
    echo 'dropping the restored store, because this broker has taken messages since'
    rm -rf /data/replacement
    return 0
  fi
  echo 'loading the restored store'
  # The broker keeps its registration and its accounts.
  for kept in brokerIdentity midships-version config/users config/acls; do
    [ ! -e "/data/store/$kept" ] || [ -e "/data/replacement/$kept" ] || mv "/data/store/$kept" "/data/replacement/$kept"
  done
  # The whole log belongs to epoch 0, which precedes those of the controllers.
  if [ -n "${MIDSHIPS_GROUP_HOSTS:-}" ] && has_messages /data/replacement; then
    printf '1\n0\n0-0\n' >/data/replacement/epochFileCheckpoint
  fi
  : >/data/reindex
  sync
  rm -rf /data/store /data/new-replica
  mv /data/replacement /data/store
}

# The crash recovery of 4.9 runs before the delay levels are read, and makes every delayed message due. That version also indexes a store
# without queues at a normal start. $1 is the broker's version, and a broker writes to the lock at its first start.
avoid_crash_recovery() {
  case "$1" in
    4.9.*) [ ! -e /data/store/midships-restored ] || [ -s /data/store/lock ] || rm -f /data/store/abort ;;
  esac
}

# Crash recovery deletes each file of the key index that is newer than the checkpoint's third time, which advances only when a file is
# full. It then indexes only the newest commit log files, so a search by key would miss all older messages.
keep_key_index() {
  [ -e /data/store/abort ] && [ -s /data/store/checkpoint ] || return 0
  written_at="$(date -r /data/store/checkpoint +%s)"
  printf '\177' | dd of=/data/store/checkpoint bs=1 seek=16 conv=notrunc 2>/dev/null || true
  touch -d "@$written_at" /data/store/checkpoint || true
}

# A restored broker would adopt the empty tables of a peer that has not restarted yet, if that is or becomes the master. It would also
# replicate the messages that `helm test` has left there.
await_restored_peers() {
  [ -e /data/reindex ] || return 0
  unused_ends="$(cut -s -d ' ' -f 2 /data/store/midships-replaces 2>/dev/null || true)"
  if [ -n "${MIDSHIPS_GROUP_HOSTS:-}" ] && has_messages /data/store; then unused_ends="$unused_ends 0"; fi
  for unused_end in $unused_ends; do
    # shellcheck disable=SC2013
    for peer in $(grep "^${MIDSHIPS_GROUP_HOSTS:-${MIDSHIPS_HOST%-replica-*}-master}" /config/brokers/masters | grep -v -F "$MIDSHIPS_HOST"); do
      while [ "$(log_end "$peer")" = "$unused_end" ]; do
        echo "waiting for the empty broker ${peer%%.*} to load its restored store: if no Job is running, delete its pod"
        sleep 1
      done
    done
  done
  rm -f /data/store/midships-replaces
}
