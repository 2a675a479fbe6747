# Keeps a volume that was restored from an older snapshot from becoming the master. Sourced by broker.sh.
#
# A snapshot keeps the file times, so such a volume looks like one that has been unused for a while. Only the group can tell them apart.
# shellcheck shell=sh
# shellcheck disable=SC2013,SC2154,SC3013

# A volume that was in use this many seconds ago is not suspected of being a restored snapshot.
short_absence=300
# By how many seconds a peer must be later. That allows for clock skew, and for what a power loss takes from a volume.
margin=120
# The namespace of the name servers' key-value table in which starting brokers leave their times.
board=midships-starts

# Sets $alive_at to when a broker last ran on this volume. The start changes the file times, and may be repeated.
note_last_run() {
  alive_at="$(grep -s -x '[1-9][0-9]*' /data/last-run || true)"
  [ -z "$alive_at" ] || ! [ /data/last-run -nt /data/store/lock ] || return 0
  alive_at="$(date -r "$(last_heartbeat)" +%s 2>/dev/null || date +%s)"
  write_record /data/last-run "$alive_at" || true
}

# Prints when the last message was stored, by its master's clock. A broker reports unknown settings like any other.
last_message_setting() {
  stored_at="$(od -An -tx1 -j 8 -N 8 /data/store/checkpoint 2>/dev/null | tr -d ' ')"
  echo "midshipsLastMessage=$((0x${stored_at:-0} / 1000))"
}

# Whether the commit log ends before the offset $1. A replica can end inside a message, whose body may be 4 MiB of zeros.
ends_before() {
  [ "$1" -gt 0 ] || return 1
  for log_file in /data/store/commitlog/0*; do
    [ -s "$log_file" ] || continue
    # The last bytes of a message can be zeros too.
    skipped=$(($1 - 8 - $(echo "${log_file##*/}" | sed 's/^0*\(.\)/\1/')))
    [ "$skipped" -ge "$(file_size "$log_file")" ] ||
      [ -z "$(tail -c "+$((skipped > 0 ? skipped + 1 : 1))" "$log_file" | head -c 8388608 | tr -d '\0' | head -c 1 | od -An)" ] || return 1
  done 2>/dev/null
}

# Whether the replica at $1 proves that it lost its master when this volume was last in use. Version 4 does not report that.
has_ended_together() {
  link="$(ask "$1" 907 '' 2>/dev/null | tr -cd ' -~')"
  case "$link" in
    *'"masterAddr":"'[!\"]*) seen_at="$(echo "$link" | sed -n 's/.*"lastWriteTimestamp":\([0-9]*\)[0-9]\{3\}.*/\1/p')" ;;
    *haClientRuntimeInfo*) seen_at="$(ask "$1" 26 '' 2>/dev/null | tr -cd ' -~\n' | sed -n 's/^midshipsLastMessage=//p')" ;;
    *) return 1 ;;
  esac
  [ "${seen_at:-0}" -gt 0 ] && [ "$seen_at" -le $((alive_at + margin)) ]
}

# Adds the replicas that do not respond to $absent, and those that got messages after this volume was last in use to $newer.
survey_replicas() {
  for replica in $(grep -s "^${MIDSHIPS_HOST%%-master.*}-replica-" /config/brokers/replicas); do
    replica_end="$(log_end "$replica")"
    if [ -z "$replica_end" ]; then
      absent="$absent ${replica%%.*}-0"
    elif ends_before "$replica_end" && ! has_ended_together "$replica"; then
      newer="$newer ${replica%%.*}-0"
    fi
  done
}

# Prints the time that the host $2 has left in the lines $1, unless its note is over $3 seconds old.
noted() {
  echo "$1" | sed -n "s,^\"$2\":\"\([0-9]*\)/\([0-9]*\)\".*,\2 \1,p" | sort -n | tail -n 1 |
    { read -r noted_at time && [ $((now - noted_at)) -le "$3" ] && echo "$time"; } || true
}

# Whether $in_sync lists the host $1, or does not list brokers by name. Any other broker lacks what an in-sync one has.
may_be_in_sync() {
  case "$in_sync" in
    *"\"$1:"*) ;;
    *"\"$MIDSHIPS_HOST:"*) return 1 ;;
  esac
}

# The same as survey_replicas, for one of several brokers that the controllers list as in sync. The first to register is elected, so none
# can start in order to respond to the others. Each leaves its time with the name servers instead.
survey_candidates() {
  await_leader "$MIDSHIPS_BROKER"
  in_sync="$(echo "$elections" | grep -o '"inSyncReplicas":[^]]*' || true)"
  echo "$in_sync" | grep '},{' | grep -q "\"brokerId\":$(cut -d '#' -f 3 /data/store/brokerIdentity)[,}]" || return 0
  notes='' now="$(date +%s)" unnoted="$(echo "$in_sync" | grep -o '},{' | grep -c .)"
  for server in $(tr ';' ' ' </config/brokers/name-servers); do
    listed="$(ask "$server" 219 "$board" 2>/dev/null | tr -cd ' -~' | tr '{' , | tr , '\n')"
    # A name server rewrites its whole table at each change, so a note is renewed only once a minute.
    [ "$(noted "$listed" "$MIDSHIPS_HOST" 60)" = "$alive_at" ] ||
      ask "$server" 100 "$board $MIDSHIPS_HOST $alive_at/$now" >/dev/null 2>&1 || true
    notes="$(printf '%s\n%s' "$notes" "$listed")"
  done
  for peer in $(grep "^$MIDSHIPS_GROUP_HOSTS" /config/brokers/masters | grep -v -F "$MIDSHIPS_HOST"); do
    peer_pod="${peer%%.*}-0" peer_time="$(noted "$notes" "${peer%:*}" 120)"
    [ -z "$peer_time" ] || unnoted=$((unnoted - 1))
    # A peer no longer renews its note while it starts.
    if [ "${peer_time:-0}" -gt $((alive_at + margin)) ] || echo "$were_newer" | grep -q -w -F "$peer_pod"; then
      newer="$newer $peer_pod"
    elif [ -z "$peer_time" ] && may_be_in_sync "${peer%:*}" && { ! is_leaderless || [ -z "$(log_end "$peer")" ]; }; then
      # A master that runs soon drops this broker from the in-sync set.
      absent="$absent $peer_pod"
    fi
  done
  # Only in-sync brokers leave notes, so this also holds if they register other addresses than their names.
  [ "$unnoted" -gt 0 ] || absent=
}

# Waits for as long as a peer has, or may have, newer data than this volume. A store that the hook has restored has no lock, or an empty one.
await_newer_peers() {
  [ -s /data/store/lock ] && [ $(($(date +%s) - alive_at)) -ge "$short_absence" ] || return 0
  if [ "${MIDSHIPS_BROKER_ID:-}" = 0 ]; then
    survey=survey_replicas
    remedy="run kubectl midships rebuild RELEASE $MIDSHIPS_POD_NAME --accept-data-loss to replace it with their copy"
  elif [ -n "${MIDSHIPS_GROUP_HOSTS:-}" ] && [ -s /data/store/brokerIdentity ] && can_ask_controllers; then
    survey=survey_candidates remedy='one of them must be elected first'
  else
    return 0
  fi
  newer=
  while :; do
    were_newer="$newer" newer='' absent=''
    "$survey"
    # Consent to do without a silent peer does not cover one that has turned out to be newer.
    [ "$newer" = "$were_newer" ] || stop_waiting
    if [ -n "$newer" ]; then
      ! is_given_up "${newer# }$absent" "they have newer data than this volume, so $remedy" || break
    elif [ -z "$absent" ] || is_given_up "${absent# }" 'they may have newer data than this volume'; then
      break
    fi
    sleep 1
  done
  stop_waiting
}
