# Starts the server: writes its configuration, sees that it can read what is on the volume, and becomes it.
set -eu
sh /scripts/programs.sh redis || exit 1
. /scripts/server.sh
. /scripts/namespace.sh
. /scripts/volume.sh
. /scripts/pins.sh
. /scripts/memory.sh
. /scripts/aof.sh
. /scripts/repair.sh
. /scripts/data.sh
. /scripts/modules.sh
. /scripts/users.sh
. /scripts/gate.sh
<% if isCluster %>
. /scripts/cluster.sh
. /scripts/site.sh
. /scripts/absence.sh
. /scripts/return.sh
<% else %>
. /scripts/standby.sh
<% endif %>
<% if isSentinel %>
. /scripts/sentinels.sh
. /scripts/server-of-set.sh
<% endif %>

# A shell that is the first process of its container passes over a signal that it has no answer to.
trap 'exit 143' TERM

# Reduces maxmemory in proportion to a lowered memory limit, as the hook does for a running server.
memory_lines() {
  memory_declared="$(sed -n 's/^# memory-limit //p' /config/server/redis.conf)"
  if memory_real="$(lowered_memory_limit "$memory_declared")"; then
    echo "maxmemory $(($(sed -n 's/^maxmemory \([0-9]*\)mb$/\1/p' /config/server/redis.conf) * memory_real / memory_declared))mb"
  fi
}

run_server() {
<% if isCluster or isSentinel %>
  date +%s >"$run/started-at"
<% endif %>
  [ -n "${MIDSHIPS_LOG_FILE_BYTES:-}" ] || exec "$server" "$configuration"
  . /scripts/logs.sh
  run_with_log_files "$server" "$configuration"
}

<% if isCluster or isSentinel %>
refuse_copy "${MIDSHIPS_DOMAIN:-${MIDSHIPS_SERVERS:-}}"
<% else %>
# A single server runs on its own in any namespace, unless it would share the original's HostPath directory.
[ -z "${MIDSHIPS_DATA_NODES:-}" ] || refuse_copy ''
<% endif %>

# With HostPath storage, the hook Job records the node of each pod's data. On another node the server would start empty.
for entry in ${MIDSHIPS_DATA_NODES:-}; do
  if [ "${entry%%=*}" = "$MIDSHIPS_POD_NAME" ] && [ "${entry#*=}" != "$MIDSHIPS_NODE" ]; then
    stop "the HostPath data of this pod is on node ${entry#*=}, not on $MIDSHIPS_NODE. Run the hooks again (helm rollback to the current revision) to move the pod back. If that node \
is gone for good, add it to persistence.storage.lostNodes"
  fi
done

# During a change of persistence.mode, a container can restart with the new configuration and the old variable.
if grep -q '^appendonly yes' /config/server/redis.conf; then
  MIDSHIPS_KEEPS=append-only
elif grep -q '^save [0-9]' /config/server/redis.conf; then
  MIDSHIPS_KEEPS=snapshots
elif grep -q '^save ""' /config/server/redis.conf; then
  MIDSHIPS_KEEPS=nothing
fi

check_volume /data
record_usage /data "$run/volume-usage"
await_pinned_image
kept="$(kept_passwords)"
cd /data
<% if isCluster %>
take_site_role
await_sound_files nodes_fault
<% else %>
# The decisions below depend on whether the volume has data.
await_complete_data
upstream="$(standby_upstream)"
<% endif %>
(umask 077 && : >"$configuration")
cat /config/server/redis.conf >"$configuration"
memory_lines >>"$configuration"
<% if not isCluster %>
if [ -n "$upstream" ]; then
  standby_lines "$upstream" >>"$configuration"
elif [ -e "$fence_marker" ]; then
  echo "min-replicas-to-write $(min_replicas)" >>"$configuration"
fi
<% endif %>
rm -f "$used_password"
if [ -e "$password" ]; then
  secret="$(cat "$password")"
  case "$secret" in
    '' | *"$newline"*) stop 'the password is empty or has several lines: correct it in the Secret (authentication.secretName)' ;;
  esac
  bytes="$(printf '%s' "$secret" | wc -c)"
  if [ "$bytes" -ne "$(size_of "$password")" ]; then
    echo 'warning: the password in the Secret has a trailing newline or a NUL byte. The server ignores it, so clients must strip it too' >&2
  fi
  if [ "${#secret}" -gt 512 ]; then
    stop 'the password is longer than 512 characters: shorten it in the Secret (authentication.secretName)'
  fi
  quoted="$(printf '%s' "$secret" | sed 's/[\\"]/\\&/g')"
  # A replica shows its master the same.
  printf 'requirepass "%s"\nmasterauth "%s"\n' "$quoted" "$quoted" >>"$configuration"
  if [ -n "$kept" ]; then
    printf '%s\n' "$kept" >>"$configuration"
  else
    take_both "$secret" >>"$configuration"
  fi
  (umask 077 && digest_of_secret >"$used_secret")
  # The Secret may change while the server runs; the server's password does not.
  (umask 077 && printf '%s' "$secret" >"$used_password")
fi
<% if not isCluster %>
if [ -n "$upstream" ] && { [ -e /config/server/agent ] || [ -e /config/server/takeover ]; }; then
  sync_lock_lines >>"$configuration"
fi
<% endif %>
user_lines >>"$configuration"
close_gate
module_lines </config/server/redis.conf | tee "$run/modules.conf" >>"$configuration"

<% if isCluster %>
if is_standby; then
  MIDSHIPS_KEEPS=snapshots
fi
begin_anew
forget_foreign_addresses
rm -f "$refreshed" "$unconfirmed"
<% endif %>
<% if isSentinel %>
# Before the data are touched, since their age counts where nothing was recorded.
known="$(known_until)"
# A server that waits still writes files, such as a snapshot when it stops. At the next start, their time would make old data look new.
write_record "$history" "$known" || true
<% endif %>
prepare_data
if grep -q '^tls-port ' "$configuration"; then
  # Beside the server, which takes the place of this shell.
  sh /scripts/certificates.sh &
fi
<% if isCluster %>
if is_standby; then
  standby_lines >>"$configuration"
  run_server
fi
announce >>"$configuration"
if knew_others; then
  read_history
  yield_to_replica
  history_lines >>"$configuration"
  reclaim_slots
  unconfirmed_lines >>"$configuration"
  # Beside the server, which takes the place of this shell.
  sh /scripts/meet.sh &
fi
<% endif %>
<% if isSentinel %>
if is_standby; then
  run_server
fi
await_announced
# In a shell of its own: the server needs no password in its environment.
(
  if [ -r "$used_password" ]; then
    REDISCLI_AUTH="$(cat "$used_password")"
    export REDISCLI_AUTH
  fi
  await_sound_files peer_version_fault
  stand_back
)
stand_apart "$known" >>"$configuration"
# Beside the server, which takes the place of this shell.
sh /scripts/join.sh "$known" &
<% endif %>
run_server
