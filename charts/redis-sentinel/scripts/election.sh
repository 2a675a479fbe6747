# Chooses and promotes a master when the Sentinels cannot, as after a restart of all servers. Sourced by join.sh.
#
# A server that does not respond may have the newest data, however long it is silent. It is passed over only on evidence or with consent.
# shellcheck shell=sh
# shellcheck disable=SC2154

# Prints until when the server $1 had the newest data, in Unix seconds. That is 0 without data, and 1 after salvage.sh.
data_time() {
  if [ "$1" = "$me" ]; then
    echo "$known_until"
  elif is_among "$1" "$living"; then
    down="$(told "$1" master_link_down_since_seconds)"
    echo $(($(date +%s) - ${down:-0}))
  else
    known="$(known_of "$1")"
    echo "${known:-0}"
  fi
}

# Sets $newest to the responding server with the newest data, $newest_time to its time, and $has_empty if one has no data. Times are only
# exact to $slack, so a running replica with the highest offset, or else the last master, wins unless another is clearly newer.
find_newest() {
  newest='' newest_time=-1 has_empty='' favorite="$named_pod" highest=-1
  for server_pod in $living; do
    offset="$(told "$server_pod" slave_repl_offset)"
    [ "${offset:-0}" -le "$highest" ] || favorite="$server_pod" highest="${offset:-0}"
  done
  favorite_time=0
  for server_pod in $(servers); do
    ! is_among "$server_pod" "$silent" || continue
    time="$(data_time "$server_pod")"
    [ "$time" -gt 1 ] || has_empty=yes
    [ "$time" -le "$newest_time" ] || newest="$server_pod" newest_time="$time"
    [ "$server_pod" != "$favorite" ] || favorite_time="$time"
  done
  if [ "$favorite_time" -gt 1 ] && [ $((favorite_time + slack)) -ge "$newest_time" ]; then
    newest="$favorite" newest_time="$favorite_time"
  fi
}

# Whether a majority of Sentinels agree on the last master, and none of them saw it after the time $1. watch.sh publishes that.
is_current() {
  [ -n "$named" ] && [ "$(naming "$named")" -ge "$most" ] || return 1
  witnesses=0
  for seen in $(last_seen); do
    [ $(($1 + slack)) -ge "$seen" ] || return 1
    witnesses=$((witnesses + 1))
  done
  [ "$witnesses" -ge "$most" ]
}

# Prints each Sentinel's time. It works in another directory, because later steps need the Sentinels' reports.
last_seen() (
  looked="$looked/seen"
  mkdir -p "$looked"
  echo 'client list' >"$looked/question"
  # shellcheck disable=SC2046
  ask_each "$sentinel_port" $(sentinels)
  for sentinel in $(sentinels); do
    sed -n 's/^.* name=master-seen-\([0-9][0-9]*\) .*$/\1/p' "$looked/$sentinel" | sort -n | tail -n 1
  done
)

# Sets $absent to the silent servers that may have data. A hook Job marks the ordinals of pods whose volumes are new, as bits of a setting that
# has no effect outside a Redis Cluster. The mark is outdated on a server that has had a master.
find_absent() {
  absent=
  [ "$MIDSHIPS_KEEPS" != nothing ] || return 0
  ask config get cluster-announce-port >"$looked/$me" || true
  blank=0
  for server_pod in $(servers); do
    ! is_among "$server_pod" "$living" || continue
    bits="$(sed -n '/^cluster-announce-port$/{n;p;}' "$looked/$server_pod" | tr -cd 0-9)"
    blank=$((blank | ${bits:-0}))
  done
  for server_pod in $silent; do
    [ "$blank" -ne 0 ] && [ $((blank >> ${server_pod##*-} & 1)) -eq 1 ] || absent="$absent $server_pod"
  done
}

# Whether $newest may become the master although some servers are silent. $1 is the number of polls without a master.
may_pass_over() {
  find_absent
  if [ "$newest" = "$named_pod" ]; then
    [ "$1" -ge 3 ] || return 1
    ! is_current "$newest_time" || return 0
  else
    [ "$1" -ge "$patience" ] || return 1
    # The master accepted writes only with a replica, so this equals a failover if every replica is here with its data.
    [ "$silent" != " $named_pod" ] || [ -n "$has_empty" ] || ! is_current "$newest_time" || return 0
  fi
  [ -z "$absent" ] || is_given_up "${absent# }" 'they may have newer data than any server that responds'
}

# Has the Sentinels that know no master monitor the address $1, and fails unless a majority does.
claim() {
  taught=
  for sentinel in $(sentinels); do
    if has_answered "$sentinel" && [ -z "$(named_of "$sentinel")" ]; then
      taught="$taught $sentinel"
    fi
  done
  lesson "$1" >"$looked/question"
  # shellcheck disable=SC2086
  ask_each "$sentinel_port" $taught
  look_at_sentinels
  [ "$(naming "$1")" -lt "$most" ] || return 0
  # Another server has asked at the same time, so this one withdraws its votes.
  printf 'sentinel remove %s\n' "$master_name" >"$looked/question"
  mine=
  for sentinel in $taught; do
    [ "$(named_of "$sentinel")" != "$1" ] || mine="$mine $sentinel"
  done
  # shellcheck disable=SC2086
  ask_each "$sentinel_port" $mine
  return 1
}

# Announces the address $1 as the master of a new epoch, in the message with which a Sentinel announces a failover. Sentinels cannot fail
# over to a server that has restarted, and SENTINEL MONITOR would start at epoch 0, which a late Sentinel would override.
announce_master() {
  responding=
  for sentinel in $(sentinels); do
    ! has_answered "$sentinel" || responding="$responding $sentinel"
  done
  sender="${responding##* }"
  for sentinel in $responding; do
    hello="$(announced "$sender"),$sentinel_port,$(identity "$sender"),$((epoch + 1)),$master_name,$1,$server_port,$((epoch + 1))"
    ask_one "$sentinel" "$sentinel_port" "publish __sentinel__:hello $hello" >/dev/null
    sender="$sentinel"
  done
  look_at_sentinels
  [ "$named" = "$1" ]
}

# Makes the server $1 the master, after the Sentinels have named it.
promote() {
  address="$(announced "$1")"
  if [ -z "$named" ]; then
    claim "$address" || return 0
  elif [ "$named" != "$address" ]; then
    announce_master "$address" || return 0
  fi
  echo "promoting $1, which has the newest data"
  if [ "$1" = "$me" ]; then
    ask config set replica-priority 1 >/dev/null
    ask replicaof no one >/dev/null
  else
    ask_one "$1" "$server_port" 'replicaof no one' >/dev/null
  fi
}

# Promotes the server with the newest data, if that is this one or has no join.sh running. $1 is the number of polls without a master.
elect() {
  find_newest
  if [ "$newest" != "$me" ] && ! is_among "$newest" "$living"; then
    stop_waiting
  elif [ -z "$silent" ] || may_pass_over "$1"; then
    promote "$newest"
  fi
}
