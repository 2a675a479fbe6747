# Brings a server into its set: finds the master and copies it, or becomes it if nobody has newer data. It runs beside the server from
# its start until that has been in step with the master, or is the master of most Sentinels.
#
# Until then the server copies nobody, takes no writes, and is not to be promoted: a master that comes back without its data would give
# its replicas none, and a replica that comes back with old ones could be chosen, since numbers of a replication begin anew at a start.
set -eu
. /scripts/server.sh
. /scripts/sentinels.sh
. /scripts/absence.sh
. /scripts/election.sh
. /scripts/standby.sh

# For how many polls, a second apart, the last master may return, or the Sentinels may fail over, before this script elects another.
patience="$MIDSHIPS_PATIENCE_SECONDS"
known_until="$1"
await_announced

copied() {
  printf '%s\n' "$state" | sed -n "s/^master_$1:\(.*\)$/\1/p"
}

# Copies a server at an address, unless it does so already.
follow() {
  if [ "$role" = master ] || [ "$(copied host)" != "$1" ]; then
    echo "the master is $1"
    ask replicaof "$1" "$server_port" >/dev/null || true
  fi
}

act() {
  if [ "$role" = master ] || [ "$answering" -lt "$most" ] || [ -n "$masters$standbys" ]; then
    masterless=0
    stop_waiting
  else
    masterless=$((masterless + 1))
  fi
  if [ "$role" = master ] || [ "$answering" -lt "$most" ]; then
    return
  fi
  if [ -n "$named_pod" ] && is_among "$named_pod" "$masters"; then
    follow "$named"
  elif [ -n "$masters" ]; then
    # A master that Sentinels do not name, or do not know yet: it is for them to say. One alone has the data when nobody is named.
    if [ -z "$named" ] && [ "$(echo "$masters" | wc -w)" -eq 1 ]; then
      follow "$(announced "${masters# }")"
    fi
  elif [ -n "$standbys" ]; then
    # Only a hook Job promotes a standby, and it chooses the server with the newest data.
    return
  elif [ -z "$living" ]; then
    elect "$masterless"
  elif is_linked; then
    # The master runs, but does not respond to this pod.
    masterless=0
    [ -z "$named_pod" ] || [ "$named_pod" = "$me" ] || follow "$named"
  elif [ "$masterless" -ge "$patience" ]; then
    # The Sentinels have not promoted a running replica.
    elect "$masterless"
  fi
}

# Whether a running replica is connected to a master.
is_linked() {
  for server_pod in $living; do
    [ "$(told "$server_pod" master_link_status)" != up ] || return 0
  done
  return 1
}

is_settled() {
  if [ "$role" = master ]; then
    [ "$(naming "$own")" -ge "$most" ]
  else
    [ "$(copied link_status)" = up ] && [ -n "$named" ] && [ "$(copied host)" = "$named" ]
  fi
}

configure() {
  [ "$(ask config set "$1" "$2")" = OK ]
}

serve_reads() {
  value="$(sed -n -E 's/^(replica|slave)-serve-stale-data "?([a-z]*)"?$/\2/p' "$settings/redis.conf" | tail -n 1)"
  configure replica-serve-stale-data "${value:-yes}"
}

# Lets the server take part, as the configuration says. It fails while the server rejects commands, as at its client limit.
open() {
  serve_reads && configure cluster-announce-port 0 &&
    configure replica-priority "$(sed -n 's/^replica-priority \([0-9]*\)$/\1/p' "$settings/redis.conf")" &&
    configure min-replicas-to-write "$(min_replicas)"
}

stop_waiting
until has_begun && has_loaded; do
  sleep 0.3
done

# Nobody would do this later: it goes on until there is a master, however long most Sentinels are away.
masterless=0
while true; do
  # The password may be another one by now.
  greet
  look
  if ask config get replica-announce-ip | grep -q -x -F 127.0.0.1; then
    serve_reads || continue
    echo 'this server is now a standby'
    exit 0
  fi
  state="$(ask info replication | tr -d '\r')"
  role="$(printf '%s\n' "$state" | sed -n 's/^role:\([a-z]*\)$/\1/p')"
  if is_settled; then
    stop_waiting
    open || { sleep 0.2 && continue; }
    echo "joined with role ${role:-unknown}"
    exit 0
  fi
  act
  sleep 1
done
