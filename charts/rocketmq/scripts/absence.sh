# Lets a start wait for peers that may have newer data, until they respond or an operator gives them up. Sourced by the start scripts.
# shellcheck shell=sh

# The pods that this start waits for, and those that start-without.sh has given up.
awaited=/tmp/midships-awaited
given_up=/tmp/midships-given-up

# Fails until an operator has given up exactly the pods $1. $2 is the reason to wait. `doctor` reads the message, which is repeated
# because a server's own lines may push it out of the log.
is_given_up() {
  [ "$(cat "$given_up" 2>/dev/null)" != "$1" ] || return 0
  if [ "$(cat "$awaited" 2>/dev/null)" != "$1" ] || [ $((${absent_polls:=0} % 30)) -eq 0 ]; then
    echo "$1" >"$awaited" || true
    echo "[peers-awaited $1] $2. To start without them, and lose what only they have, run in this pod:" \
      "sh /scripts/start-without.sh $1 --accept-data-loss"
  fi
  absent_polls=$((${absent_polls:-0} + 1))
  return 1
}

# Ends the wait. Consent covers only one.
stop_waiting() {
  [ -e "$awaited" ] || [ -e "$given_up" ] || return 0
  rm -f "$awaited" "$given_up"
  echo '[wait-ended] no longer waiting for other pods'
}
