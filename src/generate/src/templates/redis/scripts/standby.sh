# shellcheck shell=sh
# Starts and probes the server of a standby release, or of a takeover's source. The hook Jobs change its role. Sourced after server.sh.

# Names the primary whose data the volume holds. Only a sync from that address may replace the data.
standby_marker=/data/midships-standby
# Exists while a takeover has stopped the writes of this server, by adding 900000 to min-replicas-to-write.
fence_marker=/data/midships-taken-over

# Whether the server is a standby. The hook Jobs save each role change with CONFIG REWRITE.
is_standby() {
  grep -q -s -E '^replica-announce-ip "?127\.0\.0\.1"?$' "${configuration:?}"
}

# Prints the host and port to replicate from, or nothing on a primary.
standby_upstream() {
  if [ -s "$configuration" ]; then
    # A restarted container keeps its role, because the mounted ConfigMap can be a minute out of date.
    if is_standby; then
      sed -n 's/^replicaof //p' "$configuration"
    fi
  elif [ -s /config/server/primary ]; then
    if [ "$(cat "$standby_marker" 2>/dev/null)" != "$(cat /config/server/primary)" ] &&
      { [ -s /data/dump.rdb ] || [ -s /data/appendonly.aof ] || [ -d /data/appendonlydir ]; }; then
      echo 'this volume has data that may not be on the primary; the next helm upgrade decides whether to replace it' >&2
      echo '127.0.0.1 1'
    else
      cat /config/server/primary
    fi
  elif [ -e /config/server/takeover ] && [ -s "$standby_marker" ]; then
    # The source may still accept writes, so only the hook Job promotes this copy.
    cat "$standby_marker"
  fi
}

# Prints the configuration of a standby. It announces a closed port, because the primary's Sentinels would undo its promotion.
standby_lines() {
  printf 'replicaof %s\nreplica-announce-ip 127.0.0.1\nreplica-announce-port 1\nreplica-priority 0\n' "$1"
  if grep -q '^tls-port ' /config/server/redis.conf; then
    echo 'tls-replication yes'
  fi
}

# Prints credentials that no primary accepts, so that the server syncs only once the standby's agent has checked the primary.
sync_lock_lines() {
  if "${server:?}" --version | grep -q 'v=5\.'; then
    echo 'masterauth midships-sync-locked'
  else
    echo 'masteruser midships-sync-locked'
    [ -e "${password:?}" ] || echo 'masterauth midships-sync-locked'
  fi
}

# A standby is ready once it has synced. It stays ready when the primary is lost.
probe_standby() {
  if grep -q -x 'replicaof 127.0.0.1 1' "$configuration"; then
    echo 'this standby has data of its own and does not replicate; run helm upgrade, which replaces the data only if the primary has all of it or replication.discardLocalData is true' >&2
    return 1
  fi
  standby_of="$(standby_upstream)"
  if [ "$(cat "$standby_marker" 2>/dev/null)" != "$standby_of" ]; then
    write_record "$standby_marker" "$standby_of" || true
  fi
  standby_info="$(ask info)" || return 1
  # An agent that was killed may have left this server unlocked. One that runs unlocks it again within a second.
  if [ -e /config/server/agent ] && echo "$standby_info" | grep -q '^master_link_status:down'; then
    sync_lock_lines | while read -r setting value; do
      ask config set "$setting" "$value" >/dev/null || true
    done
  fi
  if ! echo "$standby_info" | grep -q -E '^(master_link_status:up|master_repl_offset:[1-9]|db[0-9]+:keys=)'; then
    echo 'this standby has not synced with its primary yet' >&2
    return 1
  fi
}

# Sets $wanted to min-replicas-to-write, or to nothing if the server does not tell. A probe asks only once.
read_min_replicas() {
  [ -z "${has_min_replicas:-}" ] || return 0
  has_min_replicas=yes
  case "${server_info:-}" in
    min-replicas-to-write*) wanted="$server_info" ;;
    *) wanted="$(ask config get min-replicas-to-write || true)" ;;
  esac
  case "$wanted" in
    min-replicas-to-write*"${newline:?}"*)
      wanted="${wanted#*"$newline"}"
      wanted="${wanted%%[!0-9]*}"
      ;;
    *) wanted= ;;
  esac
}

# Updates the fence marker, after greet_with_info.
record_fence() {
  # INFO has this field only if min-replicas-to-write is set.
  [ -e "$fence_marker" ] || case "$server_info" in '' | *min_slaves_good_slaves:*) ;; *) return 0 ;; esac
  read_min_replicas
  case "$wanted" in
    90[0-9][0-9][0-9][0-9]) [ -e "$fence_marker" ] || { touch "$fence_marker" && sync /data; } || true ;;
    # An error, or a value with which a start or a switchover stops writes, says nothing about the fence.
    '' | ??????*) ;;
    *) [ ! -e "$fence_marker" ] || { rm -f "$fence_marker" && sync /data; } || true ;;
  esac
}

# Prints the configured min-replicas-to-write, with the fence if the volume has its marker.
min_replicas() {
  configured="$(sed -n 's/^min-replicas-to-write \([0-9]*\)$/\1/p' /config/server/redis.conf)"
  if [ -e "$fence_marker" ]; then
    echo "rejecting writes, because another release has taken over from this one. To accept them again, without the writes since the" \
      "cutover, run this in each server pod: sh /scripts/cli.sh --local CONFIG SET min-replicas-to-write ${configured:-0}" >&2
    configured=$((${configured:-0} + 900000))
  fi
  echo "${configured:-0}"
}
