# What the other scripts share: the programs of the image, places, and how a start is given up. Read by them.
run=/run/redis
# The Secret, and what the server was started with.
password=/config/password/password
used_password="$run/password"
previous_password=/config/password/previous-password
used_secret="$run/secret"
exporter_password="$run/exporter.json"
configuration="$run/redis.conf"
newline='
'

# Says why there is no server, in the log and in the state of the pod.
say_why() {
  echo "$1" >&2
  printf '%s\n' "$1" 2>/dev/null >/dev/termination-log || true
}

# Gives the start up.
stop() {
  say_why "$1"
  exit 1
}

# Sets $program_path to a Redis program, or to its Valkey equivalent. Every probe runs this, so it starts no process.
find_program() {
  for program_name in "redis-$1" "valkey-$1"; do
    program_directories="$PATH:"
    while [ -n "$program_directories" ]; do
      program_path="${program_directories%%:*}/$program_name"
      program_directories="${program_directories#*:}"
      [ ! -x "$program_path" ] || return 0
    done
  done
  stop "this image has neither redis-$1 nor valkey-$1: set server.image to an official or compatible image"
}

find_program server
server="$program_path"
find_program cli
client="$program_path"
find_program check-aof
check="$program_path"

# Whether so many bytes are free on the volume, with some to spare; else the start is given up: for what they are wanted is told.
need_space() {
  wanted=$(($1 / 1024 + 1024))
  free="$(df -P -k /data | sed -n '2s/^.* \([0-9][0-9]*\)  *[0-9][0-9]*% .*$/\1/p')"
  if [ "${free:-0}" -lt "$wanted" ]; then
    stop "[volume-full] the volume has ${free:-0} KiB free, but $2 needs $wanted KiB: nothing was changed; raise persistence.storage.size"
  fi
}

# Replaces the file $1 with the line $2. Without the first sync, a power loss can leave the file empty.
write_record() {
  printf '%s\n' "$2" 2>/dev/null >"$1.part" && flush "$1.part" && mv "$1.part" "$1" && flush /data/
}

# Writes these files or directories to the disk. The start names sync if the image lacks it.
flush() {
  ! command -v sync >/dev/null || sync "$@"
}

size_of() {
  wc -c <"$1" | tr -d ' '
}

# The line by which a server takes the previous password too, while it is in the Secret: by digests, beside the given one. Before
# version 6.0 there is one password.
take_both() {
  if [ ! -s "$previous_password" ]; then
    return
  fi
  case "$("$server" --version)" in
    *'v=5.'*)
      echo 'this version supports only one password; ignoring the previous password in the Secret' >&2
      return
      ;;
    *'v=6.0.'*) channels= ;;
    *) channels=' &*' ;;
  esac
  previous="$(cat "$previous_password")"
  printf 'user default on #%s #%s ~*%s +@all\n' "$(digest_of "$1")" "$(digest_of "$previous")" "$channels"
}

digest_of() {
  printf '%s' "$1" | sha256sum | cut -c 1-64
}

digest_of_secret() {
  cat "$password" "$previous_password" 2>/dev/null | sha256sum | cut -c 1-64
}

# The passwords that the last server of this pod, or its last Sentinel, took and showed at its end. The hook program tells them of new ones
# long before the Secret is new in the pod, and has them write that down: it holds as long as the Secret is the one that they began with.
kept_passwords() {
  if [ -r "$used_secret" ] && [ "$(digest_of_secret)" = "$(cat "$used_secret")" ]; then
    grep -E '^(user default|masterauth) ' "$configuration" || true
  fi
}

# What the server of this pod answers.
ask() {
  "$client" -s "$run/redis.sock" "$@" 2>&1
}

# How it is: the last line of what it says, since after an error there is an empty one.
how_it_is() {
  response="$(ask ping || true)"
  printf '%s\n' "${response##*"$newline"}"
}

# Whether the server did not take a password.
is_shut_out() {
  case "$1" in
    *NOAUTH* | *WRONGPASS* | *'invalid password'*) return 0 ;;
    *) return 1 ;;
  esac
}

# Sets $first_line to the content of a file, and fails unless that is one line with text.
read_single_line() {
  [ -r "$1" ] || return 1
  { IFS= read -r first_line || true; ! IFS= read -r second_line; } <"$1" && [ -n "$first_line" ] && [ -z "$second_line" ]
}

# Asks with no password, else with the one that the server was started with, else with that of this moment, and goes on with the one
# that it takes: the client reads it from its environment. What was answered is in `answer`.
greet() {
  # A healthy server accepts the password that it was started with, which takes one request instead of two.
  refused_file=
  if [ -z "${REDISCLI_AUTH:-}" ] && read_single_line "$used_password"; then
    # A subshell that waits for a hung server must not keep the probe's stderr open: containerd would wait for it, past the timeout.
    answer="$(exec 2>&1 && export REDISCLI_AUTH="$first_line" && ask ping || true)"
    if [ "$answer" = PONG ]; then
      export REDISCLI_AUTH="$first_line"
      return 0
    fi
    ! is_shut_out "$answer" || refused_file="$used_password"
  fi
  answer="$(exec 2>&1 && how_it_is)"
  for file in "$used_password" "$password"; do
    if is_shut_out "$answer" && [ -r "$file" ] && [ "$file" != "$refused_file" ]; then
      REDISCLI_AUTH="$(cat "$file")"
      export REDISCLI_AUTH
      answer="$(exec 2>&1 && how_it_is)"
    fi
  done
  # While authentication is being turned on, this pod has no Secret yet, but the hook Job has already configured the server.
  if is_shut_out "$answer" && [ ! -e "$password" ] && [ -r "$configuration" ]; then
    REDISCLI_AUTH="$(sed -n 's/^masterauth "\(.*\)"$/\1/p' "$configuration" | sed 's/\\\([\\"]\)/\1/g')"
    export REDISCLI_AUTH
    answer="$(exec 2>&1 && how_it_is)"
  fi
  # Since 7.0, a replica that serves no stale data responds with MASTERDOWN even while it loads its data.
  case "$answer" in MASTERDOWN*) has_loaded || answer='LOADING the server has not finished loading its data' ;; esac
}

# Whether the server has provably loaded its data, after greet. An error such as too many clients takes precedence over LOADING.
has_loaded() {
  [ "$answer" != PONG ] || return 0
  case "$(exec 2>&1 && ask info persistence)" in
    *"${newline}loading:0"*) ;;
    *) return 1 ;;
  esac
}

# Does what greet does, but asks a healthy server for INFO instead of PING. The arguments are other commands, which the same client
# sends first: starting a client costs more than the rest of a probe. $server_info gets the responses, or nothing if greet was needed.
greet_with_info() {
  server_info="$(
    exec 2>&1
    ! read_single_line "$used_password" || export REDISCLI_AUTH="$first_line"
    if [ $# -eq 0 ]; then
      ask info
    else
      printf '%s\n' "$@" info | ask
    fi
  )" || true
  # A server without a password rejects the login, and answers anyway.
  case "$server_info" in *'AUTH failed'*) server_info= ;; esac
  case "$server_info" in
    *"${newline}loading:0"*)
      answer=PONG
      ! read_single_line "$used_password" || export REDISCLI_AUTH="$first_line"
      ;;
    *)
      server_info=
      greet
      ;;
  esac
}

# Sets $number to the field $2 of the INFO response $1, or to nothing. `${1#*name}` takes quadratic time, which is 20 ms in dash.
read_number() {
  number=
  set -f
  for info_word in $1; do
    case "$info_word" in "$2":*) number="${info_word#*:}" && break ;; esac
  done
  set +f
  number="${number%%[!0-9]*}"
}

# Sets $now to the Unix time of $server_info, which saves a process. Before Redis 6.2, INFO has no time.
read_time() {
  read_number "${server_info:-}" server_time_usec
  now="${number%??????}"
  [ -n "$now" ] || now="$(date +%s)"
}

# Whether the server has read its data, which takes what it takes.
has_begun() {
  greet
  case "$answer" in
    '' | 'Could not connect'* | Error* | LOADING*) return 1 ;;
  esac
}
