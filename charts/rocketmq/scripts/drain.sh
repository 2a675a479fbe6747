# Before a master or its only synchronous replica stops: has producers move to other groups, and waits until they have seen it.
set -u
. /scripts/asking.sh
# What goes wrong with a question is told in the container's log too.
exec 2>/proc/1/fd/1
. /scripts/empty-master.sh
. /scripts/continuity.sh
. /scripts/store.sh
. /scripts/tables.sh
. /scripts/pause.sh
trap 'record_stop; keep_tables' EXIT

# To the container's log.
say() {
  echo "drain: $1" >/proc/1/fd/1
}

# What the broker of a host may do: 6 to take and to give messages, 4 to give them only; nothing where it does not answer.
permission() {
  ask "$1" 26 '' | grep -a -o 'brokerPermission=[0-9]*' | head -n 1 | cut -d = -f 2
}

# The id of the broker of a host: 0 is a master.
id() {
  ask "$1" 26 '' | grep -a -o '^brokerId=-*[0-9]*' | head -n 1 | cut -d = -f 2
}

# Whether a master of another group takes messages now.
another_takes() {
  for host in $others; do
    if [ "$(permission "$host")" = 6 ] && [ "$(id "$host")" = 0 ]; then
      return 0
    fi
    if [ "$(date +%s)" -ge "$end" ]; then
      return 1
    fi
  done
  return 1
}

if [ -n "${MIDSHIPS_GROUP_HOSTS:-}" ]; then
  case "$(id "$own")" in
    0 | '') ;;
    *)
      say 'skipped: this broker is not the master'
      exit 0
      ;;
  esac
  replicas="$(grep "^$MIDSHIPS_GROUP_HOSTS" /config/brokers/masters | grep -v -F "$MIDSHIPS_HOST" | sed '/:/!s/$/:10911/')"
  # shellcheck disable=SC2086
  trap 'hook_tables hand-over $replicas >&2; keep_tables' EXIT
fi

master="$own" master_host="$MIDSHIPS_HOST${MIDSHIPS_PORT:+:$MIDSHIPS_PORT}"
if [ "${MIDSHIPS_BROKER_ID:-0}" != 0 ]; then
  trap - EXIT
  master="$(grep "^${group_hosts}master" /config/brokers/masters)" master_host="$master"
  [ "$(grep -c "^${group_hosts}replica-" /config/brokers/replicas)" = 1 ] &&
    grep -q -F "$MIDSHIPS_HOST" /config/brokers/replicas &&
    ask "$master" 26 '' | grep -a -q "^$pause_setting=$may_pause" || exit 0
fi

case "$(permission "$master")" in
  4)
    say 'already drained'
    exit 0
    ;;
  '')
    say 'skipped: the broker is not responding'
    exit 0
    ;;
esac

if [ -n "${MIDSHIPS_GROUP_HOSTS:-}" ]; then
  others="$(grep -v "^$MIDSHIPS_GROUP_HOSTS" /config/brokers/masters)"
else
  others="$(grep -v -x -F "$master_host" /config/brokers/masters)"
fi
if [ -z "$others" ]; then
  say 'skipped: there is no other broker group'
  exit 0
fi

# An operation opens a drained master again as soon as another pod is leaving, so this one may be the only one for a moment.
end=$(($(date +%s) + 30))
until another_takes; do
  if [ "$(date +%s)" -ge "$end" ]; then
    say 'skipped: no other master is writable'
    exit 0
  fi
  sleep 1
done

close_master() {
  if [ "$master" = "$own" ]; then permit 4; else pause_master "$master"; fi
}

if close_master; then
  say "the master is read-only; waiting $MIDSHIPS_DRAIN_SECONDS s for producers to switch to other groups"
  sleep "$MIDSHIPS_DRAIN_SECONDS"
  say 'drained'
else
  say 'failed: the broker rejected the request to become read-only'
fi
