# Keeps a master with an empty volume from starting while a replica has the group's messages. Sourced by broker.sh.
#
# A replica adopts the topics of whichever master it finds, so an empty master would hide all messages. The hook restores the store.
# shellcheck shell=sh

# Prints where the commit log of the broker at $1 ends, or nothing if it does not respond.
log_end() {
  report="$(ask "$1" 28 '' 2>/dev/null | tr -cd ' -~')"
  case "$report" in
    # From 5.1, that request fails if the oldest message came over IPv6. The end for the role that the broker does not have is 0.
    *IndexOutOfBounds*) ask "$1" 907 '' 2>/dev/null | tr -cd ' -~' | sed -n 's/.*[mM]axOffset":\([1-9][0-9]*\).*/\1/p' ;;
    *) printf '%s\n' "$report" | sed -n 's/.*"commitLogMaxOffset":"\([0-9]*\)".*/\1/p' ;;
  esac
}

# Prints why an empty master must wait, if it must. A new group starts as soon as its replicas respond.
reason_to_wait() {
  grep -s "^${MIDSHIPS_HOST%%-master.*}-replica-" /config/brokers/replicas | while read -r replica; do
    case "$(log_end "$replica")" in
      0) ;;
      '') echo "the volume is empty: waiting for replica ${replica%%.*} to report whether it has messages" ;;
      *)
        echo "[awaits-data] the volume is empty, but replica ${replica%%.*} has this group's messages: waiting for a restore." \
          "Self-healing, an Argo CD sync, or helm rollback to the current revision starts it." \
          "To give up the messages instead, upgrade with brokers.discardUnreadMessages=true."
        ;;
    esac
  done
}

await_restore() {
  reported='' began="$(date +%s)"
  while [ "${MIDSHIPS_BROKER_ID:-}" = 0 ] && [ -z "$(ls -A /data/store 2>/dev/null)" ]; do
    reason="$(reason_to_wait)"
    [ -n "$reason" ] || break
    case "$reason" in
      *'[awaits-data]'*) stop_waiting ;;
      *)
        # The replicas of a new group need some time to start.
        silent="$(echo "$reason" | sed 's/.* replica \([^ ]*\) .*/\1-0/' | tr '\n' ' ')"
        [ $(($(date +%s) - began)) -lt "${MIDSHIPS_PATIENCE_SECONDS:-60}" ] ||
          ! is_given_up "${silent% }" 'this volume is empty, and they may have messages' || break
        ;;
    esac
    if [ "$reason" != "$reported" ]; then
      echo "$reason"
      echo "$reason" 2>/dev/null >/dev/termination-log || true
      reported="$reason"
    fi
    sleep 1
  done
  stop_waiting
  [ -z "$reported" ] || true 2>/dev/null >/dev/termination-log || true
}

# Deletes a replica's store if the hook has marked it.
discard_marked_store() {
  if [ -e /data/discard-store ]; then
    echo 'deleting the messages of this replica, as the hook has ordered'
    rm -rf /data/store
    rm /data/discard-store
  fi
}
