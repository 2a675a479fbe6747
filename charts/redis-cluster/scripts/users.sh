# shellcheck shell=sh
# The ACL users of authentication.users. Sourced after server.sh.

# The names and rules that this container started with, and the password hashes that were last applied.
users="${run:?}/users"
applied_hashes="$run/user-hashes"
# A hash that no password has. It tells the hook Jobs that the chart manages the user.
declared='#0000000000000000000000000000000000000000000000000000000000000000'

# Prints a user's password hashes. A password is accepted both as stored and without its trailing newline.
hashes_of() {
  printf '%s' "$declared"
  for user_file in "/config/users/current/$1" "/config/users/previous/$1"; do
    user_password="$(cat "$user_file" 2>/dev/null || true)"
    if [ -n "$user_password" ]; then
      printf ' #%s #%s' "$(digest_of "$user_password")" "$(sha256sum <"$user_file" | cut -c 1-64)"
    fi
  done
}

# Prints the configuration lines of the users. An argument replaces their rules.
user_lines() {
  rm -f "$applied_hashes"
  sed -n 's/^# user //p' /config/server/redis.conf >"$users"
  while read -r user_name user_rules; do
    if [ ! -s "/config/users/current/$user_name" ]; then
      echo "warning: ACL user $user_name cannot log in until its Secret has a password" >&2
    fi
    case " $user_rules " in
      *' off '*) user_state=off ;;
      *) user_state=on ;;
    esac
    printf 'user %s %s %s %s\n' "$user_name" "$user_state" "$(hashes_of "$user_name")" "${1:-$user_rules}"
  done <"$users"
}

# On a Sentinel, the users can only discover the master.
sentinel_user_lines() {
  user_lines '&* +auth +hello +ping +info +role +client|setname +subscribe +psubscribe +unsubscribe +punsubscribe'\
' +sentinel|get-master-addr-by-name +sentinel|master +sentinel|masters +sentinel|replicas +sentinel|slaves +sentinel|sentinels'
}

# Applies changed passwords to the running server. The probes call it.
refresh_users() {
  user_hashes="$(sha256sum /config/users/*/* 2>/dev/null | sha256sum)"
  if [ ! -s "$users" ] || [ "$user_hashes" = "$(cat "$applied_hashes" 2>/dev/null)" ]; then
    return 0
  fi
  user_responses="$(while read -r user_name _; do
    echo "acl setuser $user_name resetpass $(hashes_of "$user_name")"
  done <"$users" | ask | sort -u)"
  if [ "$user_responses" = OK ]; then
    echo "$user_hashes" >"$applied_hashes"
  fi
}
