# Compares a starting broker's volume with the controllers' record of its group. Sourced by broker.sh.
# shellcheck shell=sh
# shellcheck disable=SC2154

can_ask_controllers() {
  [ -n "${MIDSHIPS_TLS:-}" ] || command -v bash >/dev/null
}

# Sets $leader to the leading controller, and $elections to its record of the group $1.
find_leader() {
  # shellcheck disable=SC2013
  for leader in $(sed -n 's/^controllerAddr=//p' /config/brokers/broker.conf | tr ';' ' '); do
    elections="$(ask "$leader" 1006 "$1" 2>/dev/null || true)"
    case "$elections" in *replicasInfoTable*) return 0 ;; esac
  done
  return 1
}

# There is no deadline, because the broker could not serve without controllers anyway.
await_leader() {
  until find_leader "$1"; do
    echo 'waiting for the controllers to elect their leader, which needs a majority of them'
    sleep 1
  done
}

# Whether the group has several in-sync brokers, and none is alive. The first that starts is elected.
is_leaderless() {
  echo "$elections" | grep -o '"inSyncReplicas":[^]]*' | grep -v '"alive":true' | grep -q '},{'
}

# Prints the pods of the group's other brokers.
peer_pods() {
  grep "^$MIDSHIPS_GROUP_HOSTS" /config/brokers/masters | grep -v -F "$MIDSHIPS_HOST" | sed 's/[.].*/-0/' | tr '\n' ' ' | sed 's/ $//'
}

# With asynchronous replication, only the previous master has all messages. After this wait, the election is an ordinary failover.
yield_to_previous_master() {
  if grep -q '^allAckInSyncStateSet=false' /config/brokers/broker.conf && is_leaderless; then
    echo 'the group has no master: waiting 10 s to let the previous one start first'
    sleep 10
  fi
}

# Whether the broker at $1 has messages, or a role that controllers gave it.
has_history() {
  log_end "$1" | grep -q '^[1-9]' || ask "$1" 26 '' 2>/dev/null | grep -a -q '^brokerId=[0-9]'
}

# Controllers that have forgotten a group elect the first broker that registers, and the others adopt its topics. That must not be an
# empty one. The peers are asked first, so that a new group's record is never missed.
hold_empty_member() {
  [ -n "${MIDSHIPS_GROUP_HOSTS:-}" ] && [ -z "$(ls -A /data/store 2>/dev/null)" ] && can_ask_controllers || return 0
  # shellcheck disable=SC2013
  for peer in $(grep "^$MIDSHIPS_GROUP_HOSTS" /config/brokers/masters | grep -v -F "$MIDSHIPS_HOST"); do
    has_history "$peer" || continue
    await_leader "$MIDSHIPS_BROKER"
    if ! echo "$elections" | grep -q inSyncReplicas; then
      write_record /data/hold '0 0 0'
      mkdir -p /data/store/commitlog
    fi
    return 0
  done
}

# Whether the controllers list a live broker at another address under the ID $1.
is_id_taken() {
  echo "$elections" | tr '{' '\n' | grep "\"brokerId\":$1[,}]" | grep '"alive":true' | grep -q -v -F "\"${advertised_host:-}:${own#*:}\""
}

# Keeps a master from resuming the epoch that it had before its restart. Controllers that were down at the same time still consider it the
# master. RocketMQ would then move the start of that epoch to the end of the commit log. Replicas copy the whole epoch again, or, if it is
# the only one, can never sync again.
end_own_epoch() {
  # CLUSTER#GROUP#ID, which a broker writes when it first registers with controllers.
  identity="$(cat /data/store/brokerIdentity 2>/dev/null || true)"
  [ -n "$identity" ] && grep -q '^controllerAddr=' /config/brokers/broker.conf && can_ask_controllers || return 0
  group="$(echo "$identity" | cut -d '#' -f 2)" was_master=no taken=0
  while :; do
    await_leader "$group"
    if is_id_taken "${identity##*#}"; then
      # After a change of address, the previous pod counts as alive until its heartbeat expires.
      if [ $((taken += 1)) -ge 30 ]; then
        echo "another broker has this broker's ID: starting without controllers to keep its data. Run kubectl midships recover-controllers"
        echo 'controllerAddr=127.0.0.1:1' >>/var/rocketmq/broker.conf
        return 0
      fi
    elif echo "$elections" | grep -q "\"masterBrokerId\":${identity##*#}[,}]"; then
      echo 'the controllers still list this broker as the master: requesting a new election'
      was_master=yes
      # The response begins with two binary lengths.
      echo "controller $leader responds: $(ask "$leader" 1002 "$group" 2>&1 | tr -cd '[:print:]' | cut -c 1-400)"
    elif [ "$was_master" = yes ] || ! has_partial_table || ! is_leaderless ||
      is_given_up "$(peer_pods)" 'this broker has stopped while it fetched the topics, and may lack some'; then
      stop_waiting
      [ "$was_master" = yes ] || yield_to_previous_master
      return 0
    fi
    sleep 1
  done
}
