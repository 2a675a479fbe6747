# Applies what the hook has left on a broker's volume for its next start. Sourced by broker.sh.
# shellcheck shell=sh

# Keeps the broker from starting until the hook registers it again. A hold is stale if a broker has locked the store since.
await_registration() {
  [ ! -e /data/hold ] || mv /data/hold /data/held
  # shellcheck disable=SC3013
  [ ! /data/store/lock -nt /data/held ] || rm -f /data/held
  [ -e /data/held ] || return 0
  echo 'waiting to be registered with the controllers: if no Job is running, run kubectl midships recover-controllers'
  while [ -e /data/held ]; do
    sleep 1
  done
  echo 'registering with the controllers'
}

# RocketMQ sends an empty replica only the newest commit log file. The mark allows any hook Job to add the rest.
mark_new_replica() {
  if [ "${MIDSHIPS_BROKER_ID:-0}" != 0 ] && [ -z "$(ls -A /data/store 2>/dev/null)" ]; then
    touch /data/new-replica || true
  fi
}

# Merges the older commit log files and their queues into the store, if the log that they lead up to is still there. It can be repeated
# after an interruption at any point.
merge_seed() {
  [ -d /data/seed ] || return 0
  if [ -f "/data/store/commitlog/$(cat /data/seed/.first 2>/dev/null)" ]; then
    echo 'adding the older messages to the store'
    # Crash recovery indexes the messages after the seed's checkpoint, and the timer wheel is rebuilt from its queue.
    : >/data/store/abort
    : >/data/reindex
    rm -rf /data/store/timerlog /data/store/timerwheel* /data/store/config/timercheck
    for part in /data/seed/commitlog/* /data/seed/*; do
      if [ -e "$part" ] && [ "$part" != /data/seed/commitlog ]; then
        rm -rf "/data/store/${part#/data/seed/}"
        mv "$part" "/data/store/${part#/data/seed/}"
      fi
    done
    rm -f /data/new-replica /data/stale-queues
  fi
  rm -rf /data/seed
}

has_messages() {
  [ -n "$(cat "$1"/commitlog/0* 2>/dev/null | head -c 8 | tr -d '\0' | od -An)" ]
}

# Replaces a store that has no messages with the one that a restore has staged. It can be repeated after an interruption at any point.
load_replacement() {
  [ -d /data/replacement ] || return 0
  if has_messages /data/store; then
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
  rm -rf /data/store /data/new-replica
  mv /data/replacement /data/store
}

# A restored broker would adopt the empty tables of a peer that has not restarted yet, if that is or becomes the master.
await_restored_peers() {
  [ -e /data/reindex ] && [ -n "${MIDSHIPS_GROUP_HOSTS:-}" ] && has_messages /data/store || return 0
  # shellcheck disable=SC2013
  for peer in $(grep "^$MIDSHIPS_GROUP_HOSTS" /config/brokers/masters | grep -v -F "$MIDSHIPS_HOST"); do
    while [ "$(log_end "$peer")" = 0 ]; do
      echo "waiting for the empty broker ${peer%%.*} to load its restored store: if no Job is running, delete its pod"
      sleep 1
    done
  done
}
