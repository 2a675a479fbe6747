# Hands over before a server stops: if it is the master, another one takes its place first, which has all that it has. Run before the pod
# gets its signal. Whatever does not work out, the server stops, and Sentinels replace it.
set -eu
. /scripts/server.sh
. /scripts/sentinels.sh

greet
await_announced
case "$(ask info replication)" in
  *role:master*) ;;
  *) exit 0 ;;
esac
looks=0
until look && [ "$answering" -ge "$most" ]; do
  looks=$((looks + 1))
  if [ "$looks" -ge 3 ]; then
    break
  fi
  # Others may have been told to take another password in this moment.
  sleep 1
  greet
done
if [ "$named" != "$own" ] || [ -z "$living" ]; then
  exit 0
fi

# One Sentinel only is asked: two that begin at the same time would both believe to be right.
leader=
for sentinel in $(sentinels); do
  if [ -z "$leader" ] && [ "$(named_of "$sentinel")" = "$own" ]; then
    leader="$sentinel"
  fi
done

ask_leader() {
  ask_one "$leader" "$sentinel_port" "$1" | tr -d '\r'
}

# Whether the leader knows replicas, and has asked each that answers what it is 0.2 to 0.5 seconds ago. A standby never answers.
is_moment() {
  ages="$(ask_leader "sentinel slaves $master_name" | sed -n -e '/^127.0.0.1:1$/,/^info-refresh$/d' -e '/^info-refresh$/{n;p;}')"
  for age in ${ages:-0}; do
    if [ "$age" -lt 200 ] || { [ "$age" -gt 500 ] && [ "$age" -lt 11000 ]; }; then
      return 1
    fi
  done
}

# A Sentinel has promoted a replica after 0.3 seconds, and believes it when it asks that one again, a second after the last time. Until then
# nobody can write. So it is told to when a part of the second is over, while clients still write. It asks every ten seconds; since 7.0 it
# can be had to ask at once.
begun="$(date +%s)"
is_over() {
  [ $(($(date +%s) - begun)) -ge "$1" ]
}
until is_moment || is_over 15; do
  if [ "$(ask_leader 'sentinel debug info-period 100')" = OK ]; then
    sleep 0.2
    ask_leader 'sentinel debug info-period 10000' >/dev/null
  fi
  sleep 0.1
done

# Sends the commands $@, the last reply to which is INFO, and sets $written to the replication offset in it.
read_offset() {
  printf '%s\n' "$@" | ask | tr -d '\r' >"$looked/stopped"
  written="$(sed -n 's/^master_repl_offset:\([0-9]*\)$/\1/p' "$looked/stopped")"
}

# Pauses writes for longer than this server runs. Fails before Redis 6.2.
pause_writes() {
  read_offset 'client pause 3600000 write' 'info replication'
  [ "$(sed -n 1p "$looked/stopped")" = OK ] && is_paused=yes
}

# Unlike a pause, this does not hold up the Sentinels' own requests, after which they would fail over by themselves.
reject_writes() {
  ask config set min-replicas-to-write "$closed" >/dev/null
  ask client unpause >/dev/null || true
  is_paused=
}

# Before Redis 6.2, Lua scripts ignore min-replicas-to-write, and only a pause of all clients stops them. It would block this script too, so
# later requests to the server are skipped.
pause_clients() {
  read_offset multi 'client pause 3600000' 'info replication' exec
  # shellcheck disable=SC2317,SC2329
  ask() { :; }
}

# Whether all that may be promoted have what this server had then.
are_in_step() {
  echo 'info replication' >"$looked/question"
  # shellcheck disable=SC2086
  ask_each "$server_port" $living
  for server_pod in $living; do
    copied="$(sed -n 's/^slave_repl_offset:\([0-9]*\).*$/\1/p' "$looked/$server_pod")"
    if [ "${copied:-0}" -lt "${written:-0}" ]; then
      return 1
    fi
  done
}

# Whether the leader, which promotes the replica with the highest offset, knows one that has everything.
sees_replica_in_step() {
  highest="$(ask_leader "sentinel slaves $master_name" | sed -n '/^slave-repl-offset$/{n;p;}' | sort -n | tail -n 1)"
  [ "${highest:-0}" -ge "${written:-0}" ]
}

# Waits until the failover would lose nothing. $1 is the command to run while the replicas lag.
await_replicas() {
  until are_in_step; do
    if ! is_over 2; then
      sleep 0.1
    elif sees_replica_in_step; then
      break
    elif is_over 30; then
      # The server is about to stop in any case, and the Sentinels would then fail over.
      echo 'WARNING: no replica has caught up within 30 s, so this failover loses writes' 2>/dev/null >>/proc/1/fd/1 || true
      break
    else
      "$1"
      sleep 0.5
    fi
  done
}

# Redis checks min-replicas-to-write before a pause, so writes would fail as the replicas leave. A maximum lag of 0 turns that check off.
# It stays on if a value of six digits or more blocks writes on purpose.
hold_writes() {
  ask config get min-replicas-to-write | grep -q '^[0-9]\{6\}' || ask config set min-replicas-max-lag 0 >/dev/null || true
}

# Closes the ports and every connection, so that clients look up the new master. The pause is not lifted, because even a read-only replica
# acknowledges PUBLISH. This server does not replicate from the new master: after a full sync, Redis ignores SIGTERM until it has written
# its AOF. Fails if the ports stay open.
demote() {
  replies="$(printf '%s\n' 'config set port 0' 'config set tls-port 0' 'config set replica-read-only yes' 'config set replica-priority 0' \
    "replicaof $nobody" 'client kill type normal' 'client kill type pubsub' 'client kill type slave' | ask)"
  [ "${replies%%"$newline"*}" = OK ]
}

# The leader moves about one replica per second, and until the last one, SENTINEL MASTERS still lists this server. While the pod exists, its
# closed ports refuse clients at once. Without the pod, they would time out.
await_failover_end() {
  while ask_leader "sentinel master $master_name" | grep -q failover_in_progress && ! is_over 15; do
    sleep 0.2
  done
}

begun="$(date +%s)"
# Pings to the replicas stop too: a replica with a ping that the new master lacks needs a full sync, and until that ends, the new master
# rejects writes for lack of replicas.
ask config set repl-ping-replica-period 3600 >/dev/null
pause_writes || reject_writes
await_replicas reject_writes
if [ -z "$is_paused" ]; then
  # Some writes may have passed the rejection.
  pause_writes || pause_clients
  await_replicas :
fi
begun="$(date +%s)"

# If the Sentinels have failed over meanwhile, a second failover would interrupt the new master.
if [ "$(ask_leader "sentinel get-master-addr-by-name $master_name" | sed -n 1p)" = "$own" ] &&
  [ "$(ask_leader "sentinel failover $master_name")" != OK ]; then
  exit 0
fi
hold_writes
until is_over 15; do
  named="$(ask_leader "sentinel get-master-addr-by-name $master_name" | sed -n 1p)"
  if [ -n "$named" ] && [ "$named" != "$own" ]; then
    echo "the master is $named now"
    if demote; then
      await_failover_end
    fi
    exit 0
  fi
done
