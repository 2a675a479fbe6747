# Keeps evidence that the restarts of a master without controllers have lost no message. A replica that is down then has nothing that
# the master lacks. Sourced by broker.sh and drain.sh, which have asking.sh, store.sh and empty-master.sh, and by the hook.
# shellcheck shell=sh
# shellcheck disable=SC2154,SC3013

# Prints since when the commit log has only grown, in Unix seconds. The word "first" follows if the store was empty then.
intact_since() {
  if [ -s /data/intact-since ] && [ /data/intact-since -nt /data/store/lock ]; then
    cat /data/intact-since
  else
    date -r /data/store/lock +%s
  fi
}

# Notes where the log ends, before a stop.
record_stop() {
  [ "${MIDSHIPS_BROKER_ID:-}" = 0 ] && stop_end="$(log_end "$own")" && [ -n "$stop_end" ] || return 0
  write_record /data/last-stop "$stop_end $(intact_since)" || true
}

# Extends the evidence in the background, if the broker has shut down cleanly and starts with its whole log. $1 is a file of this start.
watch_start() {
  [ "${MIDSHIPS_BROKER_ID:-}" = 0 ] && grep -q -s . /config/brokers/replicas || return 0
  if [ -z "$(ls -A /data/store 2>/dev/null)" ]; then
    stop_end=0 evidence="$(date +%s) first"
  elif [ ! -e /data/store/abort ] && [ /data/last-stop -nt /data/store/lock ]; then
    read -r stop_end evidence </data/last-stop || return 0
  else
    return 0
  fi
  {
    # A new broker creates the lock long before it writes to it.
    until [ -s /data/store/lock ] && [ /data/store/lock -nt "$1" ]; do sleep 1; done
    start_end=0
    until [ "$stop_end" = 0 ] || { start_end="$(log_end "$own")" && [ -n "$start_end" ]; }; do sleep 1; done
    # Some shells compare file times in seconds.
    sleep 1
    [ "$start_end" -lt "$stop_end" ] || write_record /data/intact-since "$evidence"
  } &
}
