# A synchronous master stops taking sends while its only replica restarts. Its own pod ends that pause, so no Job or replica has to return.
# Sourced by broker.sh and drain.sh, which have asking.sh.
# shellcheck shell=sh
# shellcheck disable=SC2154

pause_setting='<< pause.setting >>'
may_pause='<< pause.possible >>'
is_paused='<< pause.begun >>'

# Makes the master at $1 read-only until its replica has returned.
pause_master() {
  ask "$1" 25 "$(printf 'brokerPermission=4\n%s=%s' "$pause_setting" "$is_paused")" | grep -a -q '"code":0'
}

# Ends each pause when a replica has left and returned, or after five minutes. The broker saves its settings in the file $1.
end_pauses() {
  above='<< replicationAbove >>'
  replication_port=$((${own#*:} + above))
  while sleep 2 && kill -0 "$$"; do
    grep -q -x "$pause_setting=$is_paused" "$1" || continue
    pause_end=$(($(date +%s) + 300)) has_left=''
    while [ "$(date +%s)" -lt "$pause_end" ] && grep -q -x brokerPermission=4 "$1"; do
      if ! has_socket "$replication_port" 01; then
        has_left=yes
      elif [ -n "$has_left" ]; then
        # Before 5.0, a replica gets nothing until its first heartbeat.
        sleep 7
        break
      fi
      sleep 1
    done
    if grep -q -x "$pause_setting=$is_paused" "$1" &&
      ask "$own" 25 "$(printf 'brokerPermission=6\n%s=%s' "$pause_setting" "$may_pause")" | grep -a -q '"code":0'; then
      echo 'the pause for the restart of the replica has ended'
    fi
  done
}
