# shellcheck shell=sh
# Starts and probes the server of a standby release. The hook Jobs change its role. Sourced after server.sh.

# Exists while the volume holds a copy of the primary's data, which a sync may replace.
standby_marker=/data/midships-standby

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
    if [ ! -e "$standby_marker" ] && { [ -s /data/dump.rdb ] || [ -s /data/appendonly.aof ] || [ -d /data/appendonlydir ]; }; then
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

# A standby is ready once it has synced. It stays ready when the primary is lost.
probe_standby() {
  if grep -q -x 'replicaof 127.0.0.1 1' "$configuration"; then
    echo 'this standby has data of its own and does not replicate; run helm upgrade' >&2
    return 1
  fi
  touch "$standby_marker" || true
  if ! ask info | grep -q -E '^(master_link_status:up|master_repl_offset:[1-9]|db[0-9]+:keys=)'; then
    echo 'this standby has not synced with its primary yet' >&2
    return 1
  fi
}
