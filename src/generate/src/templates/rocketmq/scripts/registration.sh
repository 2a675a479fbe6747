# <% from "macros" import closedMark, unlistedMark %>Checks that producers can find a broker that has just started. Sourced by its startup probe.
# shellcheck shell=sh
# shellcheck disable=SC2154

# Succeeds if a name server responds, and each one that does lists the address $1.
is_listed() {
  listed=false
  for server in $(tr ';' ' ' </config/brokers/name-servers); do
    case "$(ask "$server" 106 '' 2>/dev/null | tr -cd '[:print:]')" in
      *"\"$1\""*) listed=true ;;
      *brokerAddrTable*) return 1 ;;
    esac
  done
  "$listed"
}

settings_of() {
  ask "$1" 26 '' 2>/dev/null | tr -cd '[:print:]\n'
}

# Makes the broker at $1 register now instead of within ten seconds, by setting the permission that it already has.
register_now() {
  if [ "$(settings_of "$1" | grep -c -E 'brokerPermission=6|^brokerId=[0-9]')" = 2 ]; then
    ask "$1" 25 brokerPermission=6 >/dev/null 2>&1 || true
  fi
}

register_own() {
  if [ -e '<< closedMark >>' ]; then
    permit 4 || true
  else
    register_now "$own"
  fi
}

# Fails until the name servers list this broker. After two minutes it passes anyway: a restart would not help, and the hook needs a ready
# pod to correct its name servers.
require_registration() {
  mark='<< unlistedMark >>'
  [ -e "$mark" ] && { [ -n "${MIDSHIPS_TLS:-}" ] || command -v bash >/dev/null; } || return 0
  [ -s "$mark" ] || date +%s >"$mark"
  waited=$(($(date +%s) - $(cat "$mark")))
  address="${advertised_host:-$(cat /var/rocketmq/advertised-host)}:${own#*:}"
  if is_listed "$address" || { register_own && is_listed "$address"; }; then
    # A replica learns its master's address only when it registers.
    grep -s "^${MIDSHIPS_HOST%%-master.*}-replica-" /config/brokers/replicas | while read -r replica; do
      register_now "$replica"
    done
  elif [ "$waited" -ge 20 ] && settings_of "$own" | grep -q '^brokerId=-1'; then
    echo 'the controllers have given this broker no role yet' >/proc/1/fd/1
  elif [ "$waited" -lt 120 ]; then
    echo 'the name servers do not list this broker yet, so producers cannot find it'
    return 1
  else
    echo 'WARNING: the name servers have not listed this broker within two minutes' >/proc/1/fd/1
  fi
  rm -f "$mark"
}
