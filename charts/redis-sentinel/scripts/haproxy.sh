# Starts HAProxy with what it says to servers before it asks them what they are: the password, spelt so that no character of it has a
# meaning of its own. It is told of a new one while it runs.
set -eu
. /scripts/namespace.sh
refuse_copy ''

secrets=/config/password
login=/run/haproxy/login
newline='
'
port="$(sed -n 's/^ *stats socket ipv4@127.0.0.1:\([0-9]*\) .*$/\1/p' /config/haproxy/haproxy.cfg)"

# The passwords that there are, each as a command. A server that does not take one of them goes by the other.
spelt() {
  for file in "$secrets/previous-password" "$secrets/password"; do
    if [ -s "$file" ]; then
      secret="$(cat "$file")"
      bytes="$(printf '%s' "$secret" | wc -c | tr -d ' ')"
      printf '*2\r\n$4\r\nAUTH\r\n$%s\r\n%s\r\n' "$bytes" "$secret"
    fi
  done | od -An -v -tx1 | tr -d ' \n'
}

# Tells HAProxy what stands on the standard input, and shows its answer. Official images have one of these programs.
tell() {
  if command -v nc >/dev/null; then
    nc 127.0.0.1 "$port"
  else
    bash -c 'exec 3<>"/dev/tcp/127.0.0.1/$0" && cat >&3 && cat <&3' "$port"
  fi
}

# Sees to it that HAProxy shows the passwords that the Secret has.
watch() {
  shown="$1"
  while sleep 5; do
    now="$(spelt)"
    if [ -n "$now" ] && [ "$now" != "$shown" ]; then
      # An empty line says yes.
      if [ "$(printf 'set map %s login %s\n' "$login" "$now" | tell && echo .)" = "$newline." ]; then
        shown="$now"
        echo 'HAProxy reloaded the passwords from the Secret'
      else
        echo 'cannot reload the password, because the HAProxy image has neither nc nor bash: restart this pod' >&2
      fi
    fi
  done
}

if [ -r "$secrets/password" ]; then
  first="$(spelt)"
  (umask 077 && printf 'login %s\n' "$first" >"$login")
  # Beside HAProxy, which takes the place of this shell.
  watch "$first" &
fi

# Listen on both families if the pod has a global IPv6 address (scope 00). Doing so always would fail where IPv6 is disabled.
configuration=/config/haproxy/haproxy.cfg
if grep -qsE '^([0-9a-f]+ +){3}00 ' /proc/net/if_inet6; then
  sed 's/^\( *bind\) \(:[0-9]*\)$/\1 ::\2 v4v6/' "$configuration" >/dev/shm/haproxy.cfg
  configuration=/dev/shm/haproxy.cfg
fi
exec haproxy -db -f "$configuration"
