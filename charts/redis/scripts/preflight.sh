# Refuses settings that the server of this image does not take, and a Secret without the key of the password.
set -u

check_secret() {
  keys="$(ls /config/secret | tr '\n' ' ')"
  # One that is not there may be made by the same installation, as part of a parent chart.
  if [ -n "$keys" ] && [ ! -s "/config/secret/$2" ]; then
    echo "authentication.secretKey: the Secret $1 has no password under the key $2; its keys are: ${keys% }; use one of them, or add the key"
  fi
}

# A server without a port reads its settings and ends.
check_setting() {
  said="$(printf '%s\nport 0\n' "$1" | "$(command -v redis-server || command -v valkey-server)" - 2>&1)"
  case "$said" in
    *'FATAL CONFIG FILE ERROR'*) why="$(printf '%s\n' "$said" | tail -n 1)" ;;
    # What it does not know it takes for a setting of a module.
    *'Module Configuration detected'* | *'Unresolved Configuration'*) why='unknown setting' ;;
    *) return ;;
  esac
  echo "tuning.configuration.${1%% *}: $MIDSHIPS_VERSION does not start with \"$1\" ($why); correct or remove it"
}

findings="$(
  if [ -n "${MIDSHIPS_AUTHENTICATION:-}" ]; then
    check_secret "${MIDSHIPS_AUTHENTICATION%/*}" "${MIDSHIPS_AUTHENTICATION#*/}"
  fi
  printf '%s\n' "$MIDSHIPS_SETTINGS" | while IFS= read -r line; do
    [ -z "$line" ] || check_setting "$line"
  done
)"
if [ -n "$findings" ]; then
  printf 'Refused, and nothing was changed:\n%s\n' "$findings" >&2
  exit 10
fi
