# Asks the server how it is. The argument is what is asked: `started` and `alive`, whether it answers at all, or `ready`, whether it
# serves. A server that loads its data answers, and says so.
set -eu
. /scripts/server.sh
. /scripts/standby.sh
# The startup and liveness probes also maintain the data files. Where liveness is probed only every 30 seconds, every second readiness probe
# takes that over, so that it still happens every 10 seconds and never twice at once.
duty="$1"

if [ "$1" = ready ]; then
  greet_with_info
  record_fence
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
    if [ "$1" = ready ] && is_standby; then
      probe_standby
      exit
    elif [ -e "$standby_marker" ] && ! is_standby; then
      rm -f "$standby_marker"
    fi
    ;;
esac
