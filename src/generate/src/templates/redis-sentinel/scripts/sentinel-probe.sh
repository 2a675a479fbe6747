# Asks the Sentinel of this pod whether it answers; a refusal is an answer too.
set -eu
. /scripts/server.sh
. /scripts/sentinels.sh
. /scripts/this-sentinel.sh

greet
case "$answer" in
  '' | 'Could not connect'* | Error*)
    echo "${answer:-no response}" >&2
    exit 1
    ;;
esac
# The watcher of an older chart does not record the master.
if [ ! -e "$run/records-master" ]; then
  (looked="$run/probed" && mkdir -p "$looked" && ask sentinel master "$master_name" >"$looked/$me" && record_master) || true
fi
# Passes a rotated password on to the exporter. A failure must not restart the Sentinel.
if [ -e "$exporter_password" ]; then
  sh /scripts/exporter.sh || true
fi
if [ -d /config/users ]; then
  (. /scripts/users.sh && refresh_users) || true
fi
