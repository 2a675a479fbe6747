# Keeps a master that returns from serving or replicating outdated data. Sourced by start.sh, after cluster.sh and aof.sh.
# shellcheck shell=sh
# shellcheck disable=SC2154

shard_peers() {
  grep "^${MIDSHIPS_POD_NAME%-*}-" "$pods" | grep -v -x -F "$MIDSHIPS_POD_NAME"
}

# Prints this server's ID if it was a master with slots, in a shard with other servers.
replicated_master() {
  if [ -n "$(slots_of_itself <"$nodes")" ] && [ -n "$(shard_peers)" ]; then
    itself <"$nodes" | cut -d ' ' -f 1
  fi
}

# Prints the replica of the master $1 with the highest offset, among those that were still connected after the Unix time $2. If there is
# none, it prints `silent` while a server of the shard does not respond.
best_replica() {
  shard_peers | while read -r pod; do
    case "$(ask_at "$pod.$MIDSHIPS_SERVERS" cluster nodes </dev/null)" in
      '' | 'Could not connect'* | Error*) echo '-1 silent' && continue ;;
      *"myself,slave $1 "* | *"myself,slave,nofailover $1 "*) ;;
      *) continue ;;
    esac
    state="$(ask_at "$pod.$MIDSHIPS_SERVERS" info replication </dev/null | tr -d '\r')"
    down="$(echo "$state" | sed -n 's/^master_link_down_since_seconds://p')"
    # A replica that has restarted reports -1, or the time since 1970.
    if [ "${down:-0}" -ge 0 ] && [ $(($(date +%s) - ${down:-0})) -gt $(($2 + 2)) ]; then
      echo "$state" | sed -n "s/^slave_repl_offset:\(.*\)$/\1 $pod.$MIDSHIPS_SERVERS/p" | grep . || echo '-1 silent'
    fi
  done | sort -n | sed -n '$s/^.* //p'
}

# Without an AOF, a killed master has only its last snapshot, or nothing. It has a running replica take over, which would otherwise copy
# that. The election needs a majority of the masters, which may all be waiting here, so the third attempt does without.
yield_to_replica() {
  former="$(replicated_master)"
  [ "$MIDSHIPS_KEEPS" != append-only ] && [ -n "$former" ] || return 0
  saved_at="$(stat -c %Y "$snapshot" 2>/dev/null || echo 10)" polls=0
  # By then, a replica that runs but does not respond to this pod has failed over by itself.
  elected_by=$(($(date +%s) + $(sed -n 's/^cluster-node-timeout //p' /config/server/redis.conf | tail -n 1) * 2 / 1000 + 5))
  while heir="$(best_replica "$former" "$saved_at")" && [ -n "$heir" ]; do
    if [ "$heir" = silent ]; then
      [ "$(date +%s)" -lt "$elected_by" ] || break
    elif [ $(((polls += 1) % 12)) -eq 1 ]; then
      echo "${heir%%.*} has newer data than this volume: failing over to it"
      ask_at "$heir" cluster failover "$([ "$polls" -lt 24 ] && echo force || echo takeover)" >/dev/null
    fi
    sleep 0.5
  done
}

# Prints the setting that rejects writes until meet.sh has confirmed this master. On its own, a master that a failover has replaced would
# serve its old data for one node timeout.
unconfirmed_lines() {
  [ -n "$(replicated_master)" ] || return 0
  : >"$unconfirmed"
  echo "min-replicas-to-write $unconfirmed_replicas"
}
