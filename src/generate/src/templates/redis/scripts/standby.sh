# shellcheck shell=sh
# Starts and probes the server of a standby release. The hook Jobs change its role. Sourced after server.sh.

# Names the primary whose data the volume holds. Only a sync from that address may replace the data.
standby_marker=/data/midships-standby
# Hard links to the data files from before the replication link was lost.
saved_data=/data/midships-before-sync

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
  fi
}

# Prints the configuration of a standby. It announces a closed port, because the primary's Sentinels would undo its promotion.
standby_lines() {
  printf 'replicaof %s\nreplica-announce-ip 127.0.0.1\nreplica-announce-port 1\nreplica-priority 0\n' "$1"
  if grep -q '^tls-port ' /config/server/redis.conf; then
    echo 'tls-replication yes'
  fi
}

# Redis cannot refuse a full sync from a primary that returns empty. The old files are kept if a sync removes most keys. Takes INFO's output.
save_data() {
  key_count=0
  for database_keys in $(echo "$1" | sed -n 's/^db[0-9]*:keys=\([0-9]*\),.*/\1/p'); do
    key_count=$((key_count + database_keys))
  done
  case "$1" in
    *master_link_status:down*)
      if [ "$key_count" -gt 0 ] && [ ! -d "$saved_data" ] && mkdir "$saved_data"; then
        cp -al /data/dump.rdb /data/appendonly* "$saved_data" 2>/dev/null || true
        echo "$key_count" >"$saved_data/keys"
      fi
      ;;
    *master_link_status:up*)
      if [ ! -s "$saved_data/keys" ]; then
        return
      elif [ $((2 * key_count)) -ge "$(cat "$saved_data/keys")" ]; then
        rm -rf "$saved_data"
      else
        mv "$saved_data" "$saved_data-$(date -u +%Y%m%dT%H%M%SZ)"
      fi
      ;;
  esac
}

# A standby is ready once it has synced. It stays ready when the primary is lost.
probe_standby() {
  if grep -q -x 'replicaof 127.0.0.1 1' "$configuration"; then
    echo 'this standby has data of its own and does not replicate; run helm upgrade' >&2
    return 1
  fi
  standby_of="$(standby_upstream)"
  if [ "$(cat "$standby_marker" 2>/dev/null)" != "$standby_of" ]; then
    echo "$standby_of" >"$standby_marker" || true
  fi
  standby_info="$(ask info)" || return 1
  save_data "$standby_info" || true
  if ! echo "$standby_info" | grep -q -E '^(master_link_status:up|master_repl_offset:[1-9]|db[0-9]+:keys=)'; then
    echo 'this standby has not synced with its primary yet' >&2
    return 1
  fi
}
