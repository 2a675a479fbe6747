# Asks the server how it is. The argument is what is asked: `started` and `alive`, whether it answers at all, or `ready`, whether it
# serves. A server that loads its data answers, and says so.
set -eu
. /scripts/server.sh
. /scripts/cluster.sh

# Fails with the response to the first command, and that to a later one.
stop_probe() {
  echo "$answer: $1" >&2
  exit 1
}

# The kubelet checks readiness every 5 seconds. For a minute after a start, the probe spends most of that time waiting for a success.
if [ "$*" = ready ] && [ -e "$run/started-at" ] && started="$(cat "$run/started-at" 2>/dev/null)"; then
  end=$(($(date +%s) + 4))
  until reason="$(sh /scripts/probe.sh ready now 2>&1)"; do
    if [ "$(date +%s)" -ge "$end" ] || [ "$end" -gt $((started + 60)) ]; then
      echo "$reason" >&2
      exit 1
    fi
    sleep 0.4
  done
  rm -f "$run/started-at"
  exit 0
fi

# The startup and liveness probes also maintain the data files. Where liveness is probed only every 30 seconds, every second readiness probe
# takes that over, so that it still happens every 10 seconds and never twice at once.
duty="$1"
case "${MIDSHIPS_RARE_PROBES:-} $1" in
  'true alive') duty=ready ;;
  'true ready')
    if [ -s "$run/maintained" ]; then
      true >"$run/maintained" || true
    else
      echo >"$run/maintained" || true
      duty=alive
    fi
    ;;
esac

if [ "$1" = ready ] || [ "$duty" = alive ]; then
  greet_with_info 'cluster info' 'cluster nodes'
  # The server may have finished loading between the commands.
  case "$server_info" in *myself*) ;; *) server_info= ;; esac
else
  greet
fi
case "$answer" in
  '' | 'Could not connect'* | Error*)
    echo "${answer:-no response}" >&2
    exit 1
    ;;
  LOADING*)
    if [ "$1" = ready ]; then
      echo "$answer" >&2
      exit 1
    fi
    ;;
  *)
    # A server that rejects the probe is alive, but its files are left alone until it has loaded them.
    if [ -e /data/midships-starting ]; then
      if has_loaded; then rm -f /data/midships-starting; else duty=ready; fi
    fi
    if [ -e /data/midships-awaiting-restore ]; then
      (. /scripts/users.sh && . /scripts/gate.sh && follow_gate) || true
    fi
    [ ! -e /data/midships-standby ] || MIDSHIPS_KEEPS=snapshots
    case "$duty ${MIDSHIPS_KEEPS:-}" in
      ready*) ;;
      *append-only) (. /scripts/aof.sh && cd /data && rewrite_deleted_files) || true ;;
      *snapshots) (. /scripts/aof.sh && cd /data && rewrite_deleted_snapshot) || true ;;
      'alive nothing') [ ! -e /data/dump.rdb ] || (. /scripts/aof.sh && cd /data && remove_sync_file) || true ;;
    esac
    if [ "$1" = alive ] && [ -e "$exporter_password" ]; then
      # Whatever becomes of metrics, the server lives.
      sh /scripts/exporter.sh || true
    fi
    if [ "$1" = alive ] && [ -d /config/users ]; then
      (. /scripts/users.sh && refresh_users) || true
    fi
    # The start script recognizes a stale order by the time of this file.
    echo >"$run/answered" || true
    # A standby serves no clients. Its feeder reports whether it is up to date.
    [ ! -e /data/midships-standby ] || exit 0
    copy_nodes_file || true
    if [ "$duty" = alive ]; then
      refresh_time_series || true
      refresh_master_address || true
    fi
    if [ "$1" = ready ] && [ -e "$unconfirmed" ]; then
      echo 'the other masters have not confirmed yet that no failover has replaced this one' >&2
      exit 1
    elif [ "$1" = ready ]; then
      list="${server_info:-$(ask cluster nodes)}" || stop_probe "$list"
      case "$list" in
        *myself,master*) state=role:master ;;
        *) state="${server_info:-$(ask info)}" ;;
      esac
      record_history "$state" || true
      if lacks_data "$state" "$list"; then
        echo 'this replica has not finished syncing with its master' >&2
        exit 1
      fi
      if awaits_joining "$list"; then
        echo '[awaits-data] this server has not joined the cluster yet; the hook Job of helm install, helm upgrade or selfHealing adds it' >&2
        exit 1
      fi
    fi
    ;;
esac
