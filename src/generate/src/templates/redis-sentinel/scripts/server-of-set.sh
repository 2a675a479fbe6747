# What the start and the probes of a server in a set need: since when its data may be old, and how it begins. Read by other scripts.

history=/data/midships-history

# Until when this server has had the newest data, in seconds, as far as its volume tells: 0 where it has none.
known_until() {
  written="$(last_write)"
  if [ "$MIDSHIPS_KEEPS" = nothing ] || [ -z "$written" ]; then
    echo 0
    return
  fi
  recorded="$(sed -n '1s/^\([0-9][0-9]*\)$/\1/p' "$history" 2>/dev/null || true)"
  # What a snapshot does not have, a server that was killed has lost.
  if [ -z "$recorded" ] || { [ "$MIDSHIPS_KEEPS" = snapshots ] && [ "$written" -lt "$recorded" ]; }; then
    echo "$written"
  else
    echo "$recorded"
  fi
}

# Records that this server has the newest data: that it is in step with its master, or a master that takes writes. Takes what it says of
# its replication. One that is cut off from its replicas takes none, so that its record stays behind.
record() {
  case "$1" in
    *aof_rewrite_in_progress:1*role:slave*master_link_status:up* | *aof_rewrite_scheduled:1*role:slave*master_link_status:up*)
      # After a full sync, the volume has the old data until the AOF is rewritten. From 7.0, a file tells that from a routine rewrite.
      [ -d /data/appendonlydir ] && [ ! -e /data/appendonlydir/temp-appendonly.aof.incr ] || return 0
      ;;
    *role:slave*master_link_status:up*) ;;
    *role:master*)
      read_min_replicas
      read_number "$1" min_slaves_good_slaves
      if [ "${number:-0}" -lt "${wanted:-0}" ]; then
        return
      fi
      ;;
    *) return ;;
  esac
  read_time
  write_record "$history" "$now" || true
}

# Prints why the server is not ready, given its replication state. It starts with both settings below, until join.sh resets them.
why_unready() {
  case "$1" in
    *master_sync_in_progress:1*) echo 'this server has not finished syncing with its master' ;;
    *master_link_status:up*slave_priority:0*) echo 'replica-priority is 0, so no failover can choose this replica' ;;
    *role:slave*slave_priority:0*) echo 'this server has no link to a master, and replica-priority is 0' ;;
    *role:master*)
      read_min_replicas
      if [ "$wanted" = "$closed" ]; then
        echo "min-replicas-to-write is $closed, as it is until a majority of Sentinels has confirmed the master"
      fi
      ;;
  esac
}

# An empty volume shows no version. If a newer server joined and were promoted, the others could not sync from it.
peer_version_fault() {
  [ "${known:-0}" = 0 ] && [ ! -s /scripts/compared ] && grep -q '^version=' /scripts/defaulted || return 0
  series="$("$server" --version | sed -n 's/.* v=\([0-9]*\.[0-9]*\)\..*/\1/p')"
  (umask 077 && mkdir -p "$looked")
  echo 'info server' >"$looked/question"
  # shellcheck disable=SC2046
  ask_each "$server_port" $(servers)
  for peer in $(servers); do
    running="$(told "$peer" redis_version)"
    if [ -n "$running" ] && [ "${running%.*}" != "$series" ]; then
      echo "[default-changed] not starting: $peer runs $running, but the default of this chart is $series. Set version, and delete this pod."
      return
    fi
  done
}

# Waits while others may take the place of this server, whom Sentinels still name. It was killed: what it had not yet written to its
# disk, they have. As long as it does not answer, Sentinels miss it and choose one of them.
stand_back() {
  waited_for=0
  while [ "$waited_for" -lt "$MIDSHIPS_PATIENCE_SECONDS" ]; do
    look
    if [ "$named" != "$own" ] || [ -z "$living" ] || [ "$answering" -lt "$most" ]; then
      return
    fi
    if [ "$waited_for" -eq 0 ]; then
      echo 'this server was the master; waiting for the Sentinels to fail over to a replica'
    fi
    waited_for=$((waited_for + 1))
    sleep 1
  done
}

# The lines of the server's configuration for its beginning: what they say is taken back as soon as it takes part.
stand_apart() {
  printf 'replica-announce-ip %s\nreplicaof %s\nreplica-priority 0\nmin-replicas-to-write %s\npidfile %s/history-%s\n' \
    "$own" "$nobody" "$closed" "$run" "$1"
  # The Sentinels may still name this server, and most clients do not check its role.
  echo 'replica-serve-stale-data no'
}
