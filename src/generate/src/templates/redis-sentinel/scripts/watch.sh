# Sees that a Sentinel knows what the others know. It runs beside the Sentinel, as long as that answers.
#
# A Sentinel hears of others only by servers that both watch. So one that knows no master asks the others, one that watches a master of
# its own takes the one of most others, and one that remembers pods that have left forgets them, which nothing else makes it do. One that
# misses a master that is there connects anew. And one whose certificate was renewed starts again, since it reads that at its start only.
set -eu
. /scripts/server.sh
. /scripts/sentinels.sh
. /scripts/this-sentinel.sh

watching=yes
# How often a Sentinel may fail to answer in a row.
most_misses=600
# In how many looks in a row the Sentinel must be seen to be wrong before it is put right.
most_doubts=5

ask_itself() {
  ask <"$looked/question" 2>/dev/null || true
}

# Tells the Sentinel something, by the lines of the standard input.
tell() {
  cat >"$looked/question"
  ask_itself >/dev/null
}

learn() {
  echo "the master is $1"
  lesson "$1" | tell
}

# The Sentinel knows nobody: what others know, or the one server that serves as a master, if most answer.
find_master() {
  look_at_servers
  # A standby has no master. Another Sentinel may still name the demoted one.
  if [ -n "$standbys" ] && [ -z "$masters" ]; then
    sleep 1
    return
  fi
  if [ -n "$named" ]; then
    learn "$named"
    return
  fi
  if [ "$(echo "$masters" | wc -w)" -eq 1 ] && [ "$(echo "$silent" | wc -w)" -le $(($(servers | wc -l) / 2)) ]; then
    learn "$(announced "${masters# }")"
  fi
}

# Most others name another master, which is not older.
doubts=0
compare() {
  if [ "$named" != "$its_master" ] && [ "$(naming "$named")" -ge "$most" ]; then
    doubts=$((doubts + 1))
  else
    doubts=0
  fi
  if [ "$doubts" -ge "$most_doubts" ]; then
    doubts=0
    printf 'sentinel remove %s\n' "$master_name" | tell
    learn "$named"
  fi
}

# Whether the Sentinel remembers a pod that is gone and that the release no longer has: takes what it tells of those it knows, and the pods
# of the release. When a release grows, the pods come before the list of them, so one that is there is never unknown.
remembers_others() {
  tr -d '\r' <"$1" | sed -n -e '/^ip$/{n;h;}' -e '/^flags$/{n;/s_down/{g;p;}}' | while read -r address; do
    is_ours=
    for pod in $2; do
      if [ "$(announced "$pod")" = "$address" ]; then
        is_ours=yes
      fi
    done
    # The servers of a standby release announce this address, and would be listed again after every reset.
    if [ -z "$is_ours" ] && [ "$address" != 127.0.0.1 ]; then
      echo "$address"
    fi
  done | grep -q .
}

# Whether it is the turn of this Sentinel: each has one of half a minute, of which the end is left to what it has begun.
has_turn() {
  now="$(date +%s)"
  [ $((now / 30 % all_sentinels)) -eq "${me##*-}" ] && [ $((now % 30)) -lt 20 ]
}

# What the Sentinel thinks of the master, by what it tells on the standard input.
flags() {
  key=
  while IFS= read -r line || [ -n "$line" ]; do
    line="${line%[[:cntrl:]]}"
    [ "$key" != flags ] || echo "$line"
    key="$line"
  done
}

# Whether it tells of a master that is well and whose place no other one is taking.
is_at_rest() {
  [ "$(flags)" = master ]
}

# Whether it tells of a master that is down and whose place no other one is taking.
is_missed() {
  case "$(flags)" in
    *failover_in_progress*) return 1 ;;
    *s_down*) return 0 ;;
    *) return 1 ;;
  esac
}

# Whether all Sentinels answer and name the same master, which is well.
is_well() {
  [ "$answering" -eq "$all_sentinels" ] && [ "$(naming "$its_master")" -eq "$all_sentinels" ] && is_at_rest <"$looked/$me"
}

# The link that Kubernetes puts in place when all files of a Secret are there.
certificate() {
  [ ! -L /config/tls/..data ] || readlink /config/tls/..data || true
}

# Has the kubelet start the Sentinel again when there is another certificate, while all is well; after ten minutes also if it is not, since
# the former certificate may be why.
read_certificate() {
  if [ "$(certificate)" = "$read" ]; then
    return
  fi
  since="${since:-$(date +%s)}"
  if has_turn && { is_well || [ $(($(date +%s) - since)) -ge 600 ]; }; then
    echo 'restarting this Sentinel to load the renewed TLS certificate'
    kill 1
  fi
}

# Sleeps between two rounds, and then notes whether the Sentinel process is running or runnable. A healthy one nearly always sleeps.
sentinel_process=$PPID busy=0 calm=0 least_busy=8
rest() {
  sleep 5
  read -r _ _ process_state _ 2>/dev/null <"/proc/$sentinel_process/stat" || process_state=
  if [ "$process_state" = R ]; then
    busy=$((busy + 1)) calm=0
  else
    busy=$((busy > 3 ? busy - 3 : 0))
    [ $((calm += 1)) -lt 8 ] || least_busy=8
  fi
}

# Whether the Sentinel is in a busy loop (redis/redis#9956). If a connection attempt is rejected, as for a Service without endpoints, and
# then succeeds, its socket reports an error that Sentinel never reads. Only a new connection ends that.
is_spinning() {
  [ "$busy" -ge "$least_busy" ]
}

# Runs SENTINEL RESET to forget removed pods or to end a busy loop, if the release is healthy. For a few seconds afterwards, the Sentinel
# knows only the master, so the Sentinels take turns.
forget() {
  if ! has_turn || ! is_well; then
    return
  fi
  printf 'sentinel slaves %s\n' "$master_name" >"$looked/question"
  ask_itself >"$looked/replicas-known"
  printf 'sentinel sentinels %s\n' "$master_name" >"$looked/question"
  ask_itself >"$looked/sentinels-known"
  if is_spinning; then
    purpose='reconnect: the Sentinel is in a busy loop'
  elif remembers_others "$looked/replicas-known" "$(servers)" || remembers_others "$looked/sentinels-known" "$(sentinels)"; then
    purpose='forget removed pods'
  else
    return 0
  fi
  # A failover that has begun since it looked would be forgotten half way, and with it who the new master is.
  if ask sentinel master "$master_name" | is_at_rest; then
    echo "running SENTINEL RESET to $purpose"
    # If clients are what keeps it busy, resets become rare.
    ! is_spinning || least_busy=$((least_busy * 4)) busy=0
    printf 'sentinel reset %s\n' "$master_name" | tell
  fi
}

# Has the Sentinel show others a password that it takes itself. It began with another one if its pod was late to hear of a new Secret.
mend_password() {
  if [ "$MIDSHIPS_ANNOUNCES" != names ] || [ -z "${REDISCLI_AUTH:-}" ] || is_shut_out "$answer"; then
    return
  fi
  its_own="$(ask sentinel config get sentinel-pass | sed -n 2p)"
  if [ -n "$its_own" ] && [ "$its_own" != "$REDISCLI_AUTH" ] && is_shut_out "$(REDISCLI_AUTH="$its_own" how_it_is)"; then
    echo 'updating the outdated password that this Sentinel authenticates with'
    show_password | tell
  fi
}

# Has the Sentinel connect anew when it misses a master that answers this script. Before 7.0 it keeps a connection on which a password was
# refused, whichever one it is told since, and only a reset ends that. What it forgets by that, the master tells it again.
false_alarms=0
reconnect() {
  if [ "$named" = "$its_master" ] && is_missed <"$looked/$me" && look_at_servers && is_among "${named_pod:-nobody}" "$masters"; then
    false_alarms=$((false_alarms + 1))
  else
    false_alarms=0
  fi
  if [ "$false_alarms" -ge "$most_doubts" ] && ask sentinel master "$master_name" | is_missed; then
    false_alarms=0
    echo 'running SENTINEL RESET to reconnect: the master is flagged as down but responds'
    printf 'sentinel reset %s\n' "$master_name" | tell
  fi
}

# The Sentinels that `send` has started a client for, and the process IDs of those clients.
connected='' clients=''
# The command that ends each request. Authenticating again reveals a changed password, which an open connection would not notice.
last_command=ping

# Sends the commands $2 to the Sentinel $1, through a client that keeps running, because starting one costs more than the rest of a round.
# The client holds its FIFO open for writing too, so it never reads an end of file, and no open blocks.
# shellcheck disable=SC2086
send() {
  : >"$looked/$1"
  [ -p "$looked/$1.requests" ] || mkfifo "$looked/$1.requests" || return 1
  {
    if ! is_among "$1" "$connected"; then
      host=127.0.0.1
      [ "$1" = "$me" ] || host="$(name_of "$1")"
      "$client" -h "$host" -p "$sentinel_port" $secured <&3 >>"$looked/$1" 2>/dev/null &
      connected="$connected $1" clients="$clients $!"
    fi
    printf '%s\n' "$2" "$last_command" >&3
  } 3<>"$looked/$1.requests"
}

# Waits until these Sentinels have accepted $last_command, and fails after two seconds.
await_responses() {
  waited=0
  sleep 0.02
  for sentinel; do
    until has_responded "$sentinel"; do
      [ $((waited += 1)) -lt 100 ] || return 1
      sleep 0.02
    done
  done
}

has_responded() {
  last_line=
  while IFS= read -r line; do
    last_line="$line"
  done <"$looked/$1"
  [ "$last_line" = OK ] || [ "$last_line" = PONG ]
}

disconnect() {
  for process in $clients; do
    kill "$process" 2>/dev/null || true
    wait "$process" 2>/dev/null || true
  done
  connected='' clients=''
}

# Sets $witnesses to enough other Sentinels that, if they monitor $its_master, no majority can monitor another. Of three, that is one.
choose_witnesses() {
  witnesses='' missing=$(($# - $# / 2 - 1))
  for sentinel; do
    if [ "$sentinel" != "$me" ] && [ "$missing" -gt 0 ]; then
      witnesses="$witnesses $sentinel" missing=$((missing - 1))
    fi
  done
}

# Publishes the time of $master_seen for election.sh, as the name of a connection. A Sentinel has no setting that could hold it.
publish_last_seen() {
  [ -e "$master_seen" ] || return 0
  { echo "client setname master-seen-$(stat -c %Y "$master_seen")" && sleep 15; } | ask >/dev/null &
}

# Whether a full round would still find nothing to do. An idle release spends all its time here, so this starts no client.
# shellcheck disable=SC2046,SC2086
is_still_well() {
  [ ! -L /config/tls/..data ] || [ "$(certificate)" = "$read" ] || return 1
  set -- $(servers)
  expected=" master $(($# - 1))"
  set -- $(sentinels)
  choose_witnesses "$@"
  request="sentinel get-master-addr-by-name $master_name"
  for sentinel in $witnesses; do
    send "$sentinel" "$request" || return 1
  done
  send "$me" "$request${newline}sentinel master $master_name${newline}sentinel config get sentinel-pass" || return 1
  await_responses $witnesses "$me" || return 1
  for sentinel in $witnesses; do
    IFS= read -r line <"$looked/$sentinel" && [ "$line" = "$its_master" ] || return 1
  done
  read_report "$me" && [ "$reported_master" = "$its_master" ] || return 1
  found='' key=''
  while IFS= read -r line; do
    line="${line%[[:cntrl:]]}"
    case "$key" in
      flags | num-slaves | num-other-sentinels) found="$found $line" ;;
      sentinel-pass) [ -z "$line" ] || [ "$line" = "${REDISCLI_AUTH:-}" ] || return 1 ;;
    esac
    key="$line"
  done <"$looked/$me"
  [ "$found" = "$expected $(($# - 1))" ] && record_master
}

# Returns when a full round is needed, and after an hour in any case, so that no client grows without bounds.
idle() {
  last_command=ping rounds=0
  [ -z "${REDISCLI_AUTH:-}" ] || last_command="auth $(quoted_password)"
  while [ $((rounds += 1)) -le 720 ] && ! is_spinning && is_still_well; do
    rest
  done
  disconnect
}

await_announced
: >"$run/records-master"
read="$(certificate)"
since=
misses=0
was_well=
while [ "$misses" -lt "$most_misses" ]; do
  [ -z "$was_well" ] || idle
  was_well=
  # The password may be another one by now.
  greet
  mend_password
  look_at_sentinels
  its_master="$(named_of "$me")"
  read_certificate
  if ! has_answered "$me"; then
    misses=$((misses + 1))
    sleep 1
  elif [ -z "$its_master" ]; then
    misses=0
    find_master
    sleep 1
  else
    misses=0
    record_master || publish_last_seen
    compare
    reconnect
    forget
    ! is_well || was_well=yes
    rest
  fi
done
