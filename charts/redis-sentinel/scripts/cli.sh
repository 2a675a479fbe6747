# shellcheck shell=sh
# Opens redis-cli or valkey-cli, logged in as the default user. Usage: sh /scripts/cli.sh [--local] [OPTION...] [COMMAND...]
# Commands go to the master that serves them. With --local, they go to this pod's server.
# shellcheck disable=SC1091,SC2086,SC2154
set -eu
. /scripts/server.sh

if [ "${1:-}" = --local ]; then
  shift
  route=
else
  route=yes
fi
port=6379 sentinel_port=26379 secured=
if grep -q '^tls-port ' /config/server/redis.conf; then
  port=6380 sentinel_port=26380 secured='--tls --cacert /config/tls/ca.crt'
fi

# Only a server container has this variable.
if [ -z "${MIDSHIPS_KEEPS:-}" ]; then
  . /scripts/this-sentinel.sh
  greet
  exec "$client" -h 127.0.0.1 -p "$sentinel_port" $secured "$@"
fi

greet
if [ -n "$route" ] && [ -e /scripts/cluster.sh ]; then
  exec "$client" -c -h 127.0.0.1 -p "$port" $secured "$@"
elif [ -n "$route" ]; then
  . /scripts/standby.sh
  state="$(ask info replication | tr -d '\r')"
  # The master of a standby belongs to another release, which must not get these commands.
  if ! is_standby && echo "$state" | grep -q -x master_link_status:up; then
    master="$(echo "$state" | sed -n 's/^master_host://p')"
    echo "This pod is a replica. Connecting to the master $master; use --local to stay here." >&2
    exec "$client" -h "$master" -p "$port" $secured "$@"
  fi
fi
exec "$client" -s "$run/redis.sock" "$@"
