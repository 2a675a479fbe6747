# shellcheck shell=sh
# Keeps clients away from the keys until the restore at install has finished. Sourced after server.sh and users.sh.
#
# The chart sets await-restore. The hook Jobs decide when the wait is over: they add admit-clients for servers that start later, and
# delete the restore's ACL user on those that run.

gate_user=midships-restore
# Exists while this volume has never served a client.
gate_marker=/data/midships-awaiting-restore

awaits_restore() {
  [ -e /config/server/await-restore ] && [ ! -e /config/server/admit-clients ]
}

has_served_data() {
  [ "$MIDSHIPS_KEEPS" != nothing ] && [ ! -e "$gate_marker" ] &&
    { [ -e /data/dump.rdb ] || [ -e /data/appendonly.aof ] || [ -e /data/appendonlydir ]; }
}

# Edits the configuration of a server that is about to start.
close_gate() {
  if ! awaits_restore || has_served_data; then
    if [ -e "$gate_marker" ]; then
      forget_gate
    fi
    return 0
  fi
  : >"$gate_marker"
  flush /data/
  if ! grep -q '^user default ' "${configuration:?}"; then
    gate_rules=nopass
    if [ -r "${used_password:?}" ]; then
      gate_rules="#$(digest_of "$(cat "$used_password")")"
    fi
    case "$("${server:?}" --version)" in
      *'v=6.0.'*) ;;
      *) gate_rules="$gate_rules &*" ;;
    esac
    echo "user default on $gate_rules +@all" >>"$configuration"
  fi
  sed -i -e '/^user default /s/$/ resetkeys/' -e t -e '/^user /s/$/ off/' "$configuration"
  echo "user $gate_user on ${declared:?} ~* +@all" >>"$configuration"
  echo 'clients are rejected until the restore has finished, or restore.enabled is false'
}

# The next container of this pod inherits the default user from the configuration.
forget_gate() {
  sed -i '/^user default /s/$/ ~*/' "$configuration"
  rm -f "$gate_marker"
  flush /data/
}

# Admits clients once the wait is over. The probes call it.
follow_gate() {
  if [ ! -e "$gate_marker" ]; then
    return 0
  fi
  if awaits_restore && [ -n "$(ask acl getuser "$gate_user")" ]; then
    return 0
  fi
  ask acl deluser "$gate_user" >/dev/null
  gate_responses="$({
    sed -E -e '/ off( |$)/d' -e 's/^([^ ]+).*/acl setuser \1 on/' "${users:?}"
    echo 'acl setuser default allkeys'
  } | ask | sort -u)"
  if [ "$gate_responses" = OK ]; then
    forget_gate
  fi
}
