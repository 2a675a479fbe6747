# Keeps a master that returns from serving or replicating outdated data. Sourced by start.sh, after cluster.sh, aof.sh and absence.sh.
# shellcheck shell=sh
# shellcheck disable=SC2154

# By how many seconds a replica's history must be later than its master's. That allows for clock skew and the period of the probes.
margin=60
# A volume that was in use this many seconds ago is not suspected of being a restored snapshot.
short_absence=300

shard_peers() {
  grep "^${MIDSHIPS_POD_NAME%-*}-" "$pods" | grep -v -x -F "$MIDSHIPS_POD_NAME"
}

# Prints this server's ID if it was a master with slots, in a shard with other servers.
replicated_master() {
  if [ -n "$(slots_of_itself <"$nodes")" ] && [ -n "$(shard_peers)" ]; then
    itself <"$nodes" | cut -d ' ' -f 1
  fi
}

# Sets $alive_at and $last_role from the history, and $data_time to when the data on this volume was current. Without a history, only the
# last write is known.
read_history() {
  alive_at='' last_role=''
  [ "$MIDSHIPS_KEEPS" != nothing ] || rm -f "$history"
  read -r alive_at last_role 2>/dev/null <"$history" || true
  case "$alive_at" in '' | *[!0-9]*) alive_at="$(last_write)" last_role='' ;; esac
  alive_at="${alive_at:-$(date +%s)}"
  data_time="$alive_at"
  if [ "$MIDSHIPS_KEEPS" != append-only ]; then
    saved_at="$(stat -c %Y "$snapshot" 2>/dev/null || echo 10)"
    [ "$saved_at" -ge "$alive_at" ] || data_time="$saved_at"
    # A replica that waits for its master saves its old data when it stops. At the next start, that would look new.
    [ "$last_role" != replica ] || write_record "$history" "$data_time replica" || true
  fi
}

# A replica that has restarted no longer knows when it lost its master. It publishes that in a setting that only Sentinel uses.
history_lines() {
  [ "$last_role" != replica ] || echo "replica-priority $data_time"
}

# Sets $theirs to the node list of the pod $1, and fails if there is none. $verdict becomes `replaced` if the list has this master without
# slots and is not older than nodes.conf, or else `listed` if it has it with slots.
consult() {
  theirs="$(ask_at "$1.$MIDSHIPS_SERVERS" cluster nodes)"
  case "$theirs" in
    *myself* | *'cluster support disabled'*) ;;
    *'Connection refused'*) has_company=yes && return 1 ;;
    *) return 1 ;;
  esac
  entry="$(printf '%s\n' "$theirs" | grep "^$former ")" || return 0
  if [ -n "$(echo "$entry" | cut -d ' ' -f 9)" ]; then
    verdict="${verdict:-listed}"
  elif [ "$(echo "$entry" | cut -d ' ' -f 7)" -ge "$(grep "^$former " "$nodes" | cut -d ' ' -f 7)" ]; then
    verdict=replaced informant="$(printf '%s\n' "$theirs" | itself)"
  fi
}

# Writes the address $2 (IP@BUS_PORT) and the port $3 of the server $1 to nodes.conf. A replaced master then learns of its successor in the
# two seconds for which it rejects all commands. meet.sh can take longer.
update_address() {
  [ -n "${2%@*}" ] && sed "s/^$1 [^ ,]*/$1 ${2%@*}:$3@${2#*@}/" "$nodes" >"$nodes.part" && sync && mv "$nodes.part" "$nodes"
}

replication_field() {
  printf '%s\n' "$state" | sed -n "s/^$1:\([0-9-]*\).*$/\1/p"
}

# Sets $offset and $synced_at, when the replica in the pod $1 was last in sync or 0 if it does not know. Fails unless a replica responds.
read_replica() {
  state="$(ask_at "$1.$MIDSHIPS_SERVERS" info replication)"
  offset="$(replication_field slave_repl_offset)" down="$(replication_field master_link_down_since_seconds)"
  synced_at=$(($(date +%s) - ${down:-0}))
  [ -n "$offset" ] || return 1
  # A replica that has restarted reports -1, or the time since 1970. Its offset means nothing.
  if [ "${down:-0}" -lt 0 ] || [ "${down:-0}" -gt 1000000000 ]; then
    synced_at="$(replication_field slave_priority)" offset=-1
    [ "${synced_at:-0}" -gt 1000000000 ] || synced_at=0
  fi
}

# Sets $heir to the best replica that has newer data than this volume, and $absent to the servers of the shard that do not respond.
survey_shard() {
  heir='' absent='' heir_time=0 heir_offset=-1
  for pod in $(shard_peers); do
    consult "$pod" || { absent="$absent $pod" && continue; }
    case "$theirs" in *"myself,slave $former "* | *"myself,slave,nofailover $former "*) ;; *) continue ;; esac
    read_replica "$pod" || { absent="$absent $pod" && continue; }
    needed=$((data_time + margin))
    [ "$MIDSHIPS_KEEPS" = append-only ] || [ "$offset" -lt 0 ] || needed=$((saved_at + 2))
    [ "$synced_at" -gt "$needed" ] || continue
    # Running replicas notice the same loss at slightly different times, so their offsets decide.
    if [ "$synced_at" -gt $((heir_time + (heir_offset < 0 ? 0 : 15))) ] ||
      { [ $((synced_at + 15)) -ge "$heir_time" ] && [ "$offset" -gt "$heir_offset" ]; }; then
      heir="$pod" heir_time="$synced_at" heir_offset="$offset"
    fi
  done
}

# Whether the start must wait for the servers $absent.
must_wait() {
  # The other shards know of a failover. Each silent pod costs time, so a poll asks only one.
  asked=$((asked % $(grep -c . "$pods") + 1))
  witness="$(grep . "$pods" | sed -n "${asked}p")"
  [ "${witness%-*}" = "${MIDSHIPS_POD_NAME%-*}" ] || consult "$witness" || true
  [ "$verdict" != replaced ] || return 1
  waited_for=$(($(date +%s) - began))
  # By then, a replica that runs but does not respond to this pod has failed over by itself.
  [ "$MIDSHIPS_KEEPS" = append-only ] || [ -n "$heir" ] || [ "$waited_for" -ge $((node_timeout * 2 / 1000 + 5)) ] || return 0
  [ "$MIDSHIPS_KEEPS" != nothing ] || return 1
  if [ $((began - alive_at)) -lt "$short_absence" ]; then
    # If only masters have returned, they all wait here. Once they run, they tell each other of any failover.
    [ -z "$verdict" ] && { [ -z "$has_company" ] || [ "$waited_for" -lt 30 ]; } || return 1
  fi
  ! is_given_up "${absent# }" 'they may have newer data than this volume'
}

# A replica copies whatever its master loads: a restored volume or, without an AOF, the last snapshot. One with newer data therefore takes
# over first. The election needs a majority of the masters, which may all be waiting here, so the third attempt does without.
yield_to_replica() {
  stop_waiting
  former="$(replicated_master)"
  [ -n "$former" ] || return 0
  began="$(date +%s)" polls=0 asked=0 verdict='' has_company=''
  node_timeout="$(sed -n 's/^cluster-node-timeout //p' /config/server/redis.conf | tail -n 1)"
  while :; do
    survey_shard
    if [ -z "$absent" ] || ! must_wait; then
      [ -n "$heir" ] && [ "$verdict" != replaced ] || break
      if [ $(((polls += 1) % 12)) -eq 1 ]; then
        echo "$heir has newer data than this volume: failing over to it"
        ask_at "$heir.$MIDSHIPS_SERVERS" cluster failover "$([ "$polls" -lt 24 ] && echo force || echo takeover)" >/dev/null
      fi
    fi
    sleep 0.5
  done
  stop_waiting
  # shellcheck disable=SC2086
  [ -z "${informant:-}" ] || update_address $informant || true
}

# Whether all other servers of the shard are replicas that were provably in sync only before this one.
is_newest_of_replicas() {
  for pod in $(shard_peers); do
    read_replica "$pod" && [ "$synced_at" -gt 0 ] && [ "$synced_at" -lt "$data_time" ] || return 1
  done
}

# A master can be restored to a snapshot from its time as a replica. The cluster then drops its slots, and the shard has only replicas.
# Until this replica is in sync, a background process watches for that, to take the slots that nodes.conf has now.
reclaim_slots() {
  [ "$last_role" = replica ] || return 0
  followed="$(sed -n 's/^[^ ]* [^ ]* myself,slave[^ ]* \([0-9a-f]*\) .*$/\1/p' "$nodes")"
  ranges="$(grep "^$followed " "$nodes" | cut -d ' ' -f 9- | cut -d '[' -f 1)"
  [ -n "$ranges" ] || return 0
  polls=0
  while sleep 2; do
    { has_begun && has_loaded; } || continue
    ask info replication | grep -q '^master_link_status:down' || break
    ask cluster nodes | grep -q "^$followed [^ ]* slave" || continue
    is_newest_of_replicas || continue
    echo 'the master has returned as a replica with older data: taking over its slots'
    ask cluster failover takeover
    # shellcheck disable=SC2046
    ask cluster addslots $(for range in $ranges; do seq "${range%-*}" "${range#*-}"; done)
    for pod in $(shard_peers); do
      until ask_at "$pod.$MIDSHIPS_SERVERS" cluster replicate "$(ask cluster myid)" | grep -q OK || [ $((polls += 1)) -gt 30 ]; do sleep 1; done
    done
  done &
}

# Prints the setting that rejects writes until meet.sh has confirmed this master. On its own, a master that a failover has replaced would
# serve its old data for one node timeout.
unconfirmed_lines() {
  [ -n "$(replicated_master)" ] || return 0
  : >"$unconfirmed"
  echo "min-replicas-to-write $unconfirmed_replicas"
}
