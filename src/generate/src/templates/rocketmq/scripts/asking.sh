# How the scripts of a broker ask it and others. Read by those scripts.

own="127.0.0.1:${MIDSHIPS_PORT:-<< brokerPort >>}"
# Brokers reach each other through their Services, whichever host they advertise to clients.
advertised_host="${MIDSHIPS_HOST:-}"
MIDSHIPS_HOST="${MIDSHIPS_SERVICE_HOST:-$advertised_host}"

# A broker that is named by its role keeps the variables of that role after its volume has been converted for controllers.
group_hosts=
[ -z "${MIDSHIPS_BROKER_ID:-}" ] || group_hosts="$(echo "$MIDSHIPS_HOST" | sed -E 's/(master|replica-[0-9]+)\..*//')"
apply_mode() {
  [ -n "$group_hosts" ] || return 0
  if [ -e /data/elected ]; then
    MIDSHIPS_BROKER_ID='' MIDSHIPS_STARTS_CLOSED='' MIDSHIPS_GROUP_HOSTS="$group_hosts"
  else
    MIDSHIPS_GROUP_HOSTS=
  fi
}
apply_mode

# Sends a command and its body to the broker of a host, with its port unless that is the usual one; prints the answer. The
# administration tool, which stands in where there is no bash, ends well whatever happens: its words count.
ask() {
  if [ -n "${MIDSHIPS_TLS:-}" ] || command -v bash >/dev/null; then
    sh /scripts/remoting.sh "$1" "$2" "$3"
  else
    ask_with_tool "$@"
  fi
}

ask_with_tool() (
  . /scripts/java.sh
  case "$1" in
    *:*) address="$1" ;;
    *) address="$1:<< brokerPort >>" ;;
  esac
  case "$2" in
    28) run_tool brokerStatus -b "$address" | sed -n 's/^\(commitLogMaxOffset\) *: *\([0-9]*\).*/"\1":"\2"/p' ;;
    26) run_tool getBrokerConfig -b "$address" | sed 's/ *= */=/' ;;
    25) run_tool updateBrokerConfig -b "$address" -k "${3%=*}" -v "${3#*=}" | grep -q success && echo '"code":0' ;;
  esac
)

# Runs the hook program's command `tables` for this pod's broker. A pod of the previous chart may lack the program.
hook_tables() {
  [ -x /midships/midships-hook ] || return 0
  [ -z "${MIDSHIPS_TLS:-}" ] || set -- "$@" --tls /config/tls
  [ "${MIDSHIPS_TLS:-}" != enforcing ] || set -- "$@" --only-tls
  [ ! -d /config/credentials ] || set -- "$@" --credentials /config/credentials
  /midships/midships-hook tables "$@" --broker "$own"
}

# Tells this pod's broker what it may do: 6 to take and to give messages, 4 to give them only.
permit() {
  ask "$own" 25 "brokerPermission=$1" | grep -a -q '"code":0'
}

# Whether this pod has a socket of its own port in a state: 0A listens, 01 is connected.
has_socket() {
  cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | grep -q "^ *[0-9]*: [0-9A-F]*:$(printf '%04X' "$1") [0-9A-F:]* $2 "
}
