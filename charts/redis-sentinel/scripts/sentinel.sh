# Starts a Sentinel: writes its configuration anew of the release and of what it remembers, and becomes it.
#
# It begins without a master if it remembers none, and answers that; its companion finds one. So a Sentinel that is up and knows nobody
# is told from one that cannot be asked.
set -eu
sh /scripts/programs.sh sentinel || exit 1
. /scripts/server.sh
. /scripts/namespace.sh
. /scripts/volume.sh
. /scripts/sentinels.sh

trap 'exit 143' TERM
refuse_copy "$MIDSHIPS_DOMAIN"
check_volume /data

configuration=/data/sentinel.conf
places=/data/midships-places
kept="$(kept_passwords)"
rm -f "$used_password"
if [ -e "$password" ]; then
  (umask 077 && cat "$password" >"$used_password" && digest_of_secret >"$used_secret")
fi
await_announced

# What it remembers: the lines of the last time, with pods as they are known now.
remembered="$run/remembered"
: >"$remembered"
# A volume that was copied from another namespace remembers the original's servers.
if [ "$(cat /data/midships-domain 2>/dev/null || echo "$MIDSHIPS_DOMAIN")" != "$MIDSHIPS_DOMAIN" ]; then
  rm -f "$configuration" "$places" "$master_seen"
fi
# An older chart has started this Sentinel since it last recorded the master, so that time is too early.
# shellcheck disable=SC3013
[ ! "$places" -nt "$master_seen" ] || { [ -e "$master_seen.kept" ] && [ ! "$places" -nt "$master_seen.kept" ]; } || rm -f "$master_seen"
write_record /data/midships-domain "$MIDSHIPS_DOMAIN" || true
if [ -s "$configuration" ]; then
  # `read` drops a last line that was cut off.
  while IFS= read -r line; do printf '%s\n' "$line"; done <"$configuration" |
    grep -E "^sentinel (current-epoch |(monitor|config-epoch|leader-epoch|known-replica|known-slave) $master_name )" >"$remembered" || true
fi
if [ -s "$places" ]; then
  while read -r pod before; do
    now="$(announced "$pod" || true)"
    if [ -n "$now" ] && [ "$now" != "$before" ]; then
      sed "s/ $(printf '%s' "$before" | sed 's/[.]/[.]/g') / $now /" "$remembered" >"$remembered.now"
      mv "$remembered.now" "$remembered"
    fi
  done <"$places"
fi
: >"$places.part"
for pod in $(servers); do
  place="$(announced "$pod" || true)"
  if [ -n "$place" ]; then
    echo "$pod $place" >>"$places.part"
  fi
done
flush "$places.part"
mv "$places.part" "$places"
touch "$master_seen.kept" || true

master="$(sed -n "s/^sentinel monitor $master_name \([^ ]*\) .*$/\1/p" "$remembered" | sed -n 1p)"
(umask 077 && : >"$configuration.part")
{
  cat "$settings/sentinel.conf"
  # The exporter connects through a socket, which needs no TLS.
  if [ -n "${MIDSHIPS_EXPORTER:-}" ]; then
    printf 'unixsocket %s\nunixsocketperm 700\n' "$run/redis.sock"
  fi
  echo "sentinel announce-ip $own"
  echo "sentinel announce-port $sentinel_port"
  echo "sentinel myid $(identity "$me")"
  secret="$(quoted_password)"
  if [ -n "$secret" ]; then
    printf 'requirepass %s\n' "$secret"
    # Before 6.2 Sentinels take one password.
    if [ "$MIDSHIPS_ANNOUNCES" = names ]; then
      echo "${kept:-$(take_both "$(cat "$used_password")")}"
    fi
  fi
  if [ "$MIDSHIPS_ANNOUNCES" = names ] && [ -d /config/users ]; then
    . /scripts/users.sh
    sentinel_user_lines
  fi
  if [ -n "$master" ]; then
    monitoring "$master" | sed "s/^sentinel set $master_name \([a-z-]*\) /sentinel \1 $master_name /; s/^sentinel config set /sentinel /"
    grep -E "^sentinel (config-epoch|leader-epoch) " "$remembered" || true
    # Only whom the release has: others would be asked and counted for ever.
    grep -E "^sentinel known-(replica|slave) " "$remembered" | while read -r word kind name address _; do
      if grep -q -F -e " $address" "$places" && [ "$address" != "$master" ]; then
        # The port changes with TLS.
        echo "$word $kind $name $address $server_port"
      fi
    done || true
    # All others from the start, so that most of them are most of all.
    for pod in $(sentinels); do
      place="$(announced "$pod" || true)"
      if [ "$pod" != "$me" ] && [ -n "$place" ]; then
        echo "sentinel known-sentinel $master_name $place $sentinel_port $(identity "$pod")"
      fi
    done
  fi
  grep -E "^sentinel current-epoch " "$remembered" || true
} >>"$configuration.part"
flush "$configuration.part"
mv "$configuration.part" "$configuration"
flush /data/

# Sentinels before 6.2 say aloud with which password they were told to ask servers.
spoken="$run/spoken"
rm -f "$spoken"
mkfifo "$spoken"
while IFS= read -r line; do
  printf '%s\n' "${line%% auth-pass *}"
done <"$spoken" &
# The FIFO is opened before another child starts: in BusyBox, the exit of a child interrupts a blocked open.
exec 3>"$spoken"
# Beside the Sentinel, which takes the place of this shell.
sh /scripts/watch.sh 3>&- &
exec "$server" "$configuration" --sentinel >&3 2>&1 3>&-
