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
# Passes a rotated password on to the exporter. A failure must not restart the Sentinel.
if [ -e "$exporter_password" ]; then
  sh /scripts/exporter.sh || true
fi
if [ -d /config/users ]; then
  (. /scripts/users.sh && refresh_users) || true
fi
