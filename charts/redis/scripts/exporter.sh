# Writes the password down for the exporter of metrics: at first that of the Secret, later a new one as soon as the server takes it. In a
# file it belongs to one address; one of its environment the exporter would show to whichever server a caller has it ask.
set -eu
. /scripts/server.sh

# Control characters would end the exporter, and with it the readiness of the pod.
escaped="$(sed "s/[\\\\\"]/\\\\&/g; s/$(printf '\t')/\\\\t/g; s/$(printf '\r')/\\\\r/g" "$password" | tr -d '\000-\037')"
wanted="{\"unix://$run/redis.sock\": \"$escaped\"}"
if [ -e "$exporter_password" ]; then
  REDISCLI_AUTH="$(cat "$password")"
  export REDISCLI_AUTH
  if [ "$(cat "$exporter_password")" = "$wanted" ] || [ "$(how_it_is)" != PONG ]; then
    exit 0
  fi
fi
umask 077
printf '%s\n' "$wanted" >"$exporter_password.new"
mv "$exporter_password.new" "$exporter_password"
