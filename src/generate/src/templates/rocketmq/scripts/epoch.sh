# Keeps a master that controllers elect from resuming the epoch that it had before its restart. Sourced by broker.sh.
#
# Controllers that were down at the same time still consider it the master. RocketMQ would then move the start of that epoch to the
# end of the commit log. Replicas copy the whole epoch again, or, if it is the only one, can never sync again.
# shellcheck shell=sh

can_ask_controllers() {
  if [ -n "${MIDSHIPS_TLS:-}" ]; then
    # Hook images before 0.4.0 lack this request.
    hook_supports 1002
  else
    command -v bash >/dev/null
  fi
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

# The first in-sync broker that starts is elected. With asynchronous replication, only the previous master has all messages.
yield_to_previous_master() {
  if grep -q '^allAckInSyncStateSet=false' /config/brokers/broker.conf &&
    echo "$elections" | grep -o '"inSyncReplicas":[^]]*' | grep -v '"alive":true' | grep -q '},{'; then
    echo 'the group has no master: waiting 10 s to let the previous one start first'
    sleep 10
  fi
}

end_own_epoch() {
  # CLUSTER#GROUP#ID, which a broker writes when it first registers with controllers.
  identity="$(cat /data/store/brokerIdentity 2>/dev/null || true)"
  [ -n "$identity" ] && grep -q '^controllerAddr=' /config/brokers/broker.conf && can_ask_controllers || return 0
  group="$(echo "$identity" | cut -d '#' -f 2)" was_master=no
  # There is no deadline, because the broker could not serve without controllers anyway.
  while :; do
    if ! find_leader "$group"; then
      echo 'waiting for the controllers to elect their leader, which needs a majority of them'
    elif echo "$elections" | grep -q "\"masterBrokerId\":${identity##*#}[,}]"; then
      echo 'the controllers still list this broker as the master: requesting a new election'
      was_master=yes
      # The response begins with two binary lengths.
      echo "controller $leader responds: $(ask "$leader" 1002 "$group" 2>&1 | tr -cd '[:print:]' | cut -c 1-400)"
    else
      [ "$was_master" = yes ] || yield_to_previous_master
      return 0
    fi
    sleep 1
  done
}
