# Sends one command of RocketMQ's remoting protocol to a server and prints the answer: with what speaks TLS where servers do.
# Arguments: the server's host, with its port unless that is a broker's, the command's code, and its body. Over TLS the code 25
# closes or opens a broker, and can do nothing else. The codes 1002 and 1006 take the name of a broker group instead of a body.
# The code 219 takes a namespace of a name server's key-value table, and 100 also a key and a value.
set -eu

if [ -z "${MIDSHIPS_TLS:-}" ]; then
  [ "$2" != 1006 ] || set -- "$1" "$2" "[\"$3\"]"
  # Bash complains of what is in order, too.
  exec bash /scripts/remoting.bash "$@" 2>/dev/null
fi

case "$1" in
  *:*) address="$1" ;;
  *) address="$1:<< brokerPort >>" ;;
esac
command="$2"
case "$3" in
  brokerPermission=6) command=open ;;
  brokerPermission=4?*) command=pause ;;
  brokerPermission=6?*) command=resume ;;
esac
case "$command" in
  1002 | 1006) set -- "$address" "$command" --group "$3" ;;
  100 | 219) set -- "$address" "$command" --entry "$3" ;;
  *) set -- "$address" "$command" ;;
esac
set -- "$@" --tls /config/tls
if [ "$MIDSHIPS_TLS" = enforcing ]; then
  set -- "$@" --only-tls
fi
if [ -d /config/credentials ]; then
  set -- "$@" --credentials /config/credentials
fi
exec /midships/midships-hook send "$@"
