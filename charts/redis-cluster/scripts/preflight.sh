# Refuses settings that the server of this image does not take, and a Secret without the key of the password.
set -u
server="$(command -v redis-server || command -v valkey-server)"
client="$(command -v redis-cli || command -v valkey-cli)"
# The loadmodule lines that this pod can load. It does not have the server's extra volumes, so the list may be incomplete.
modules="$(printf '%s\n' "$MIDSHIPS_MODULES" | module_lines)"
missing=
for path in $(printf '%s\n' "$MIDSHIPS_MODULES" | sed -n 's/^loadmodule \([^ ]*\).*/\1/p'); do
  [ -f "$path" ] || missing="$missing $path"
done
[ -n "$missing" ] || modules="$(printf '%s\n' "$modules" "$MIDSHIPS_MODULES")"

check_secret() {
  keys="$(ls /config/secret | tr '\n' ' ')"
  # One that is not there may be made by the same installation, as part of a parent chart.
  if [ -n "$keys" ] && [ ! -s "/config/secret/$2" ]; then
    echo "authentication.secretKey: the Secret $1 has no password under the key $2; its keys are: ${keys% }; use one of them, or add the key"
  fi
}

# A server without a port reads its settings and ends.
check_setting() {
  said="$(printf '%s\n%s\nport 0\n' "$modules" "$1" | "$server" - 2>&1)"
  case "$said" in
    *'FATAL CONFIG FILE ERROR'*) why="$(printf '%s\n' "$said" | tail -n 1)" ;;
    # What it does not know it takes for a setting of a module.
    *'Module Configuration detected'* | *'Unresolved Configuration'*)
      [ -z "$missing" ] || return
      why='unknown setting'
      ;;
    *) return ;;
  esac
  echo "tuning.configuration.${1%% *}: $MIDSHIPS_VERSION does not start with \"$1\" ($why); correct or remove it"
}

check_modules() {
  if [ -n "$missing" ] && [ -z "${MIDSHIPS_HAS_MOUNTS:-}" ]; then
    echo "tuning.modules: the image has no file$missing; correct the path, or set server.image"
  fi
  if [ -n "${MIDSHIPS_NEEDS_BUNDLED:-}" ] && [ -z "$(echo '# bundled modules' | module_lines)" ]; then
    echo "tuning.bundledModules: the image has no modules in $bundled_modules; use the official image, or set the field to Auto"
  fi
}

# Loads the modules and the ACL rules into an empty server on loopback.
check_on_server() {
  printf '%s\nbind 127.0.0.1\nsave ""\nloglevel warning\n' "$modules" | "$server" - >&2 &
  until [ "$("$client" ping 2>&1)" = PONG ]; do
    if ! kill -0 $! 2>/dev/null; then
      echo "tuning.modules: $MIDSHIPS_VERSION does not start with these modules (see the log above); correct or remove them"
      return
    fi
    sleep 0.1
  done
  printf '%s\n' "$MIDSHIPS_USERS" | while read -r index secret key rules; do
    [ -n "$index" ] || continue
    response="$(echo "acl setuser user$index $rules" | "$client" 2>&1)"
    if [ "$response" != OK ] && [ -z "$missing" ]; then
      echo "authentication.users[$index].rules: $MIDSHIPS_VERSION rejects them ($response); correct the rule"
    fi
    # A parent chart, extraManifests or a GitOps sync may create the Secret after this Job.
    if [ ! -s "/config/users/$index/$key" ] && [ -z "${MIDSHIPS_CREATES_SECRETS:-}" ]; then
      echo "authentication.users[$index].secretName: Secret $secret does not exist or has no password under the key $key; create it first"
    fi
  done
  kill $!
}

findings="$(
  check_modules
  if [ -n "$modules$MIDSHIPS_USERS" ]; then
    check_on_server
  fi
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
