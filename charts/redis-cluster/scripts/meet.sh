# Brings a server together with those that it knew, at their addresses of now. It runs beside the server from its start until all of
# them have answered.
#
# Only servers of the release are asked, each by the name of its pod, and one is met only if this server knows it and if the server at
# its address of now says that it is the same: an address that was a server's may be another cluster's by now, and a server that never
# was one of this cluster is for the hook program to bring in. So nothing here can make two clusters one.
set -eu
. /scripts/server.sh
. /scripts/cluster.sh

# Looks in the first minutes, a second apart, and after that, ten seconds apart: about an hour in all.
quick_looks=120
most_looks=480

is_silent() {
  printf '%s\n' "$silent" | grep -q -F -x "$1"
}

# Meets the server of a pod, if that is one of the silent ones and somewhere else than this server thinks.
meet() {
  theirs="$(ask_at "$1.$MIDSHIPS_SERVERS" cluster nodes)"
  itself="$(printf '%s\n' "$theirs" | itself)"
  identity="${itself%% *}"
  place="${itself#* }"
  reached="${place#* }"
  place="${place% *}"
  if [ -z "$identity" ]; then
    return
  fi
  met="$met $1=$identity"
  if printf '%s\n' "$theirs" | slot_owners | grep -q -x -F "$own_identity"; then
    confirming="$confirming $identity"
    confirm
  fi
  if ! is_silent "$identity" || [ "$(printf '%s\n' "$list" | place_of "$identity")" = "$place" ]; then
    return
  fi
  address="${place%@*}"
  # It may have answered before it has told itself where it is now.
  if [ "$(port="$reached" && ask_at "$address" cluster myid)" = "$identity" ]; then
    echo "pod $1 moved to $address:$reached; sending CLUSTER MEET"
    ask cluster meet "$address" "$reached" "${place#*@}" >/dev/null || true
  fi
}

# Whether the server of a pod was asked before and has answered this server since.
is_reached() {
  case "$met " in
    *" $1="*) ;;
    *) return 1 ;;
  esac
  identity="${met##* "$1"=}"
  ! is_silent "${identity%% *}"
}

# Prints the IDs of the masters with slots in a node list.
slot_owners() {
  sed -n 's/^\([0-9a-f]\{40\}\) [^ ]* [^ ]*master[^ ]* [^ ]* [^ ]* [^ ]* [^ ]* [^ ]* [0-9].*$/\1/p'
}

# A server at its client limit rejects any command, so the marker stays until the setting has been read back.
admit_clients() {
  while [ -e "$unconfirmed" ]; do
    greet
    case "$(ask config get min-replicas-to-write)" in
      "min-replicas-to-write$newline$unconfirmed_replicas") [ "$(ask config set min-replicas-to-write 0)" = OK ] || sleep 0.2 ;;
      # A hook Job may have set a fence of its own since.
      "min-replicas-to-write$newline"[0-9]*) rm -f "$unconfirmed" ;;
      *) sleep 0.2 ;;
    esac
  done
}

# Admits clients once a majority of the masters list this one or have gossiped with it, or once Redis rejects their commands itself.
confirm() {
  [ -e "$unconfirmed" ] || return 0
  votes=0
  for owner in $(printf '%s\n' "$list" | slot_owners); do
    case "$confirming" in
      *"$owner"*) votes=$((votes + 1)) ;;
      *) if is_silent "$owner"; then votes=$((votes - 1)); else votes=$((votes + 1)); fi ;;
    esac
  done
  # A master reports a failed cluster for its first two seconds in any case.
  if [ "$votes" -gt 0 ] || { [ "$looks" -ge 4 ] && ask cluster info | grep -q '^cluster_state:fail'; }; then
    admit_clients
  fi
}

trap admit_clients EXIT
until has_begun && has_loaded; do
  sleep 0.3
done
until began="$(ask time | sed -n '1s/^[0-9][0-9]*$/&999/p')" && [ -n "$began" ]; do
  sleep 0.2
  greet
done
met=
confirming=

looks=0
while [ "$looks" -lt "$most_looks" ]; do
  # An error lists no silent node either, and must not admit clients.
  until list="$(ask cluster nodes)" && printf '%s\n' "$list" | grep -q myself; do
    sleep 1
    greet
  done
  own_identity="$(printf '%s\n' "$list" | itself | cut -d ' ' -f 1)"
  silent="$(printf '%s\n' "$list" | silent "$began")"
  if [ -z "$silent" ]; then
    exit 0
  fi
  confirm
  for pod in $(cat "$pods"); do
    if [ "$pod" != "$MIDSHIPS_POD_NAME" ] && ! is_reached "$pod"; then
      meet "$pod"
    fi
  done
  looks=$((looks + 1))
  if [ "$looks" -lt "$quick_looks" ]; then
    sleep 1
  else
    sleep 10
  fi
done
echo "known nodes did not respond within an hour: $(printf '%s' "$silent" | tr '\n' ' ')"
