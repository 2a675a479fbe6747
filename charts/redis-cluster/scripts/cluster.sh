# What a server of a cluster needs beside: who it says that it is, whom it knew, and how it finds those again. Read by other scripts.
#
# Servers know each other by identities, which stay with their volumes, at addresses, which go with their pods. If all pods are made
# anew at once, no server has an address of another one that is right.

nodes=/data/nodes.conf
# Its last complete version.
nodes_copy=/data/midships-nodes.conf
# There when the others had forgotten the server as it stopped.
forgotten=/data/midships-forgotten
# The masters and slots that the time series module was last told of, as a digest.
refreshed="$run/time-series-topology"
# Exists from a master's start until it is known that no failover has replaced it. Meanwhile, it needs this many replicas for a write.
unconfirmed="$run/unconfirmed"
unconfirmed_replicas=999999
# When this server was last a master, or in sync with one, and in which role.
history=/data/midships-history

# The pods of the release's servers, a line each. The file follows the release while the server runs.
pods=/config/server/servers
# What servers announce of ports of nodes, if they have any.
node_ports=/config/server/node-ports
port=6379
secured=
# Every probe runs this, so it starts a process only in a pod that has certificates.
if [ -d /config/tls ] && grep -q '^tls-port ' /config/server/redis.conf; then
  port=6380
  secured='--tls --cacert /config/tls/ca.crt'
fi

# What the server at a name or an address says, within three seconds: a client would wait for minutes for an address that is nobody's.
# Not with the program `timeout`, of which some leave a process behind, and here only the server would be there to take it.
ask_there() {
  there="$1"
  shift
  # Several words, or none.
  # shellcheck disable=SC2086
  "$client" -h "$there" -p "$port" $secured "$@" 2>&1 &
  asking=$!
  waited=0
  while sleep 0.05 && kill -0 "$asking" 2>/dev/null; do
    waited=$((waited + 1))
    if [ "$waited" -ge 60 ]; then
      kill "$asking" 2>/dev/null || true
      break
    fi
  done
  wait "$asking" 2>/dev/null || true
}

# The same with a password that it takes: it may have been started with another one than this server.
ask_at() {
  said="$(ask_there "$@")"
  for candidate in "$password" "$previous_password"; do
    if is_shut_out "$said" && [ -r "$candidate" ]; then
      said="$(REDISCLI_AUTH="$(cat "$candidate")" ask_there "$@")"
    fi
  done
  printf '%s\n' "$said"
}

# Ports of nodes, as settings: those of the first server, each raised by the place of this one.
ports_of_node() {
  place="${MIDSHIPS_POD_NAME##*-shard-}"
  place=$((${place%-*} * MIDSHIPS_NODE_PORTS_OF_SHARD + ${place#*-}))
  for first in $(cat "$node_ports"); do
    echo "${first%=*} $((${first#*=} + place))"
  done
}

# The lines of the server's configuration that only this start knows. Its master is told the address of the pod in any case: a replica
# that goes by a port of a node is seen to come from a node.
announce() {
  echo "replica-announce-ip $MIDSHIPS_POD_ADDRESS"
  # The one text that has no effect: it tells the hook program where the server would be reached by ports of nodes.
  echo "pidfile $run/on-$MIDSHIPS_NODE_ADDRESS"
  if [ -s "$node_ports" ]; then
    echo "cluster-announce-ip $MIDSHIPS_NODE_ADDRESS"
    ports_of_node
    return
  fi
  echo "cluster-announce-ip $MIDSHIPS_POD_ADDRESS"
  grep -q '^cluster-preferred-endpoint-type ' /config/server/redis.conf || return 0
  if may_have_old_peers; then
    echo 'cluster-preferred-endpoint-type ip'
  else
    echo "cluster-announce-hostname $MIDSHIPS_POD_NAME$(cat /config/server/name)"
  fi
}

# Whether the cluster has several servers, and no other announces a host name. Servers before 7.0 drop every message that has one, so the hook
# Job sets the first after the last restart. A server with an empty volume asks its peers.
may_have_old_peers() {
  members="$(cat "$nodes" 2>/dev/null || true)"
  for peer in $(grep -v -x -F "$MIDSHIPS_POD_NAME" "$pods" | head -n 3); do
    [ -z "$(echo "$members" | others)" ] || break
    members="$(ask_at "$peer.$MIDSHIPS_SERVERS" cluster nodes)"
  done
  [ -n "$(echo "$members" | others)" ] && ! echo "$members" | grep -v myself | grep -q '@[0-9]*,[^, ]'
}

# The identities of the other servers that stand in a list of servers.
others() {
  sed -n '/^[^ ]* [^ ]* [^ ]*myself/d; /^[^ ]* [^ ]* [^ ]*handshake/d; s/^\([0-9a-f]\{40\}\) .*$/\1/p'
}

is_complete_nodes_file() {
  grep -q -s myself "$1" && grep -q -E '^vars currentEpoch [0-9]+ lastVoteEpoch [0-9]+$' "$1" && [ -z "$(tail -c 1 "$1" | tr -d '\000')" ]
}

# Keeps a copy of nodes.conf, which holds the server's identity and slots. A running server writes a damaged one again.
copy_nodes_file() {
  # Only a complete file becomes the copy. In an image without cmp, the checks below always run.
  if [ -s "$nodes" ] && cmp -s "$nodes" "$nodes_copy" 2>/dev/null; then
    return 0
  elif ! is_complete_nodes_file "$nodes"; then
    ask cluster saveconfig >/dev/null
  elif [ "$(cat "$nodes")" != "$(cat "$nodes_copy" 2>/dev/null)" ]; then
    { cp "$nodes" "$nodes_copy.$$" && is_complete_nodes_file "$nodes_copy.$$" && flush "$nodes_copy.$$" &&
      mv "$nodes_copy.$$" "$nodes_copy"; } 2>/dev/null || rm -f "$nodes_copy.$$"
  fi
}

has_lost_nodes_file() {
  [ ! -e "$forgotten" ] && is_complete_nodes_file "$nodes_copy" && ! is_complete_nodes_file "$nodes" && { [ ! -e "$nodes" ] || [ -r "$nodes" ]; }
}

# Only an operator restores the copy. It may predate a failover or a slot migration, and the server would then drop its keys.
nodes_fault() {
  ! has_lost_nodes_file || describe_damage "$nodes is damaged or missing" server metadata-damaged
}

# Has a server that the others had forgotten begin as a new one: without what it had copied, since servers that begin with keys in slots
# that nobody has, as far as they know, take these slots.
begin_anew() {
  if [ -e "$forgotten" ]; then
    echo 'this server was removed from the cluster; deleting its replicated data and starting as a new node'
    rm -f "$nodes_copy" "$nodes"
    remove_data
    rm -f "$forgotten"
  fi
}

# On a volume that was copied from another release, nodes.conf has the original's addresses and node IDs. The original would take this
# server for its own node at a new address. The addresses are therefore replaced, and meet.sh finds this release's servers by name.
forget_foreign_addresses() {
  [ "$(cat /data/midships-domain 2>/dev/null)" != "$MIDSHIPS_SERVERS" ] || return 0
  if [ -s "$nodes" ]; then
    # In memory first, since the volume may be full.
    sed '/^[^ ]* [^ ]* [^ ]*myself/!s/^\([0-9a-f]\{40\}\) [^ ,]*:[0-9]*@[0-9]*/\1 127.0.0.1:1@1/' "$nodes" >"$run/nodes.conf"
    if cp "$run/nodes.conf" "$nodes.part"; then
      sync
      mv "$nodes.part" "$nodes"
    else
      cat "$run/nodes.conf" >"$nodes"
    fi
  fi
  write_record /data/midships-domain "$MIDSHIPS_SERVERS" || true
}

# Before Redis 8.10, the time series module learns of other shards only by this command. Without it, queries across keys silently
# return the results of one shard.
refresh_time_series() {
  [ -s "$run/modules.conf" ] && grep -q -s timeseries "$run/modules.conf" || return 0
  masters="$(printf '%s\n' "${server_info:-$(ask cluster nodes)}" |
    sed -n 's/^\([^ ]* [^ ]*\) [^ ]*master[^ ]* [^ ]* [^ ]* [^ ]* [^ ]* [^ ]*\(.*\)$/\1\2/p' | sort | sha256sum)"
  [ "$masters" != "$(cat "$refreshed" 2>/dev/null)" ] || return 0
  case "$("$server" --version)" in
    *v=[5-7].* | *v=8.[0-9].*) [ "$(ask timeseries.REFRESHCLUSTER)" = OK ] || return 0 ;;
  esac
  echo "$masters" >"$refreshed"
}

# If a replica learns its master's new address from a third node, Redis updates the node table but keeps replicating from the old one.
refresh_master_address() {
  upstream="${server_info:-$(ask info replication)}"
  case "$upstream" in
    *master_link_status:down*) ;;
    *) return 0 ;;
  esac
  upstream="$(printf '%s\n' "$upstream" | tr -d '\r' | sed -n '/^master_host:/h; /^master_link_status:down/{x;s/^master_host://p;}')"
  [ -n "$upstream" ] || return 0
  list="$(ask cluster nodes)"
  master="$(printf '%s\n' "$list" | sed -n 's/^[^ ]* [^ ]* [^ ]*myself[^ ]* \([0-9a-f]\{40\}\) .*$/\1/p')"
  place="$(printf '%s\n' "$list" | grep -v '^[^ ]* [^ ]* [^ ]*fail' | place_of "${master:-none}")"
  if [ -n "${place%@*}" ] && [ "${place%@*}" != "$upstream" ]; then
    ask cluster replicate "$master" >/dev/null
  fi
}

# Updates the history, given the server's INFO. After a full sync, the volume has the old data until the AOF is rewritten.
record_history() {
  case "$MIDSHIPS_KEEPS $1" in
    nothing* | *aof_rewrite_in_progress:1* | *aof_rewrite_scheduled:1*) return 0 ;;
    *role:master*) role=master ;;
    *master_link_status:up*) role=replica ;;
    *) return 0 ;;
  esac
  read_time
  write_record "$history" "$now $role"
}

# Whether this server was one of a cluster. If not, it is for the hook program to make it one.
knew_others() {
  [ -s "$nodes" ] && [ -n "$(others <"$nodes")" ]
}

# Of a list of servers, the identities of those that have not answered since a time in milliseconds. A connection says nothing: it counts
# as one before it is made. The server that is asked sets the times of all others when it reads its list.
silent() {
  sed -n '/^[^ ]* [^ ]* [^ ]*myself/d; /^[^ ]* [^ ]* [^ ]*handshake/d; s/^\([0-9a-f]\{40\}\) [^ ]* [^ ]* [^ ]* [^ ]* \([0-9]*\) [0-9]* \([a-z]*\).*$/\1 \2 \3/p' |
    while read -r identity answered link; do
      if [ "$answered" -le "$1" ] || [ "$link" != connected ]; then
        echo "$identity"
      fi
    done
}

# Of the list of a server, its own identity and where it is: its address with the port at which servers speak to each other, and the port
# for clients, which is another one to those that speak TLS.
itself() {
  sed -n 's/^\([0-9a-f]\{40\}\) \([^ ,]*\):\([0-9]*\)@\([0-9]*\)[^ ]* [^ ]*myself.*$/\1 \2@\4 \3/p'
}

# Of a list of servers, the slots of the server itself: nothing of a replica.
slots_of_itself() {
  sed -n 's/^[0-9a-f]\{40\} [^ ]* [^ ]*myself,master[^ ]* [^ ]* [^ ]* [^ ]* [^ ]* [^ ]* \([0-9].*\)$/\1/p'
}

# Of a list of servers, where an identity is: its address with the port at which servers speak to each other.
place_of() {
  sed -n "s/^$1 \([^ ,]*\):[0-9]*@\([0-9]*\).*$/\1@\2/p"
}

# Whether a replica lacks data that a server has which is up: takes what it says of its replication, and its list of servers.
# One whose master has not answered since it was lost has what there is.
lacks_data() {
  case "$1" in
    *role:slave*) ;;
    *) return 1 ;;
  esac
  case "$1" in
    *master_link_status:up*) return 1 ;;
    *master_sync_in_progress:1*) return 0 ;;
  esac
  master="$(printf '%s\n' "$2" | sed -n 's/^[^ ]* [^ ]* [^ ]*myself[^ ]* \([0-9a-f]*\) .*$/\1/p')"
  if printf '%s\n' "$2" | grep -q "^${master:-none} [^ ]* [^ ]*fail"; then
    return 1
  fi
  # Of a master that it was never connected to, it says nothing, or the time since 1970.
  lost="$(printf '%s\n' "$1" | sed -n 's/^master_link_down_since_seconds:\([0-9]*\).*$/\1/p')"
  answered="$(printf '%s\n' "$2" | sed -n "s/^${master:-none} [^ ]* [^ ]* [^ ]* [^ ]* \([0-9]*\)[0-9][0-9][0-9] .*$/\1/p")"
  now="$(ask time | sed -n 1p)"
  # Neither time is exact to the second.
  [ "${answered:-0}" -gt $((now - ${lost:-$now} + 2)) ]
}

# Whether this server is new or lost its volume, and would answer CLUSTERDOWN until the hook Job has added it to the cluster. Takes its
# `CLUSTER NODES`, optionally with `CLUSTER INFO`. A member stays ready during an outage of the cluster.
awaits_joining() {
  case "$1" in
    *cluster_state:ok*) return 1 ;;
    *myself,master*) ;;
    *) return 1 ;;
  esac
  if [ -n "$(printf '%s\n' "$1" | slots_of_itself)" ] && [ -n "$(printf '%s\n' "$1" | others)" ]; then
    return 1
  fi
  ! ask cluster info | grep -q '^cluster_state:ok'
}
