# What servers and Sentinels of a set ask each other: who the master is, and who has the newest data. Read by other scripts.
#
# A master is found by asking, never by the number of its pod. Nobody becomes one unless most of the Sentinels can be asked, so that a
# part of the set that the network has cut off makes none of its own; and while no Sentinel knows one, most of them must accept it by
# `SENTINEL MONITOR`, which each takes once only. Sentinels that begin with different masters would never agree again.

settings=/config/server
looked="$run/looked"
master_name="$MIDSHIPS_MASTER_NAME"
me="$MIDSHIPS_POD_NAME"
# Whom a server copies that does not know the master yet: nobody. It has its data, takes no writes, and nobody copies it.
nobody='127.0.0.1 1'
# More replicas than there can be: a master that wants so many for a write takes none.
closed=1000000
# What is recorded every five seconds may be so much older, in seconds, without saying that the data are.
slack=15
server_port=6379
sentinel_port=26379
secured=
# Every probe runs this, so it starts a process only in a pod that has certificates.
if [ -d /config/tls ] && grep -q '^tls-port ' "$settings/redis.conf"; then
  server_port=6380
  sentinel_port=26380
  secured='--tls --cacert /config/tls/ca.crt'
fi

# Prints a short file without starting a process. Call it in a subshell.
print_file() {
  while IFS= read -r line || [ -n "$line" ]; do
    printf '%s\n' "$line"
  done <"$1"
}

# The pods, as the release has them now: these files follow it while a server runs.
servers() {
  print_file "$settings/servers"
}

sentinels() {
  print_file "$settings/sentinels"
}

# The address of a name. The images have one of these programs.
address_of() {
  if command -v getent >/dev/null; then
    getent hosts "$1" | sed -n '1s/[[:space:]].*$//p'
  else
    nslookup "$1" 2>/dev/null | sed -n '/^Name:/,$s/^Address[^:]*: *\([0-9a-f.:]*\).*$/\1/p' | sed -n 1p
  fi
}

# The name by which a pod is reached: since 6.2 its own, which leads to the address that it has now. Sentinels before took no names, so
# that there it is the one of a Service of its own, whose address outlives the pod. That would not do since 6.2: a Service without a pod
# refuses connections by ICMP, upon which the library of newer Sentinels goes on, and their kernel then wakes them again and again for as
# long as the connection lasts.
name_of() {
  if [ "$MIDSHIPS_ANNOUNCES" = addresses ]; then
    echo "$1.$MIDSHIPS_DOMAIN"
    return
  fi
  echo "$1.${1%-*}-pods.$MIDSHIPS_DOMAIN"
}

# How a pod is known to others: by that name, or before 6.2 by the address behind it. Both stay when the pod is made anew.
announced() {
  if [ "$MIDSHIPS_ANNOUNCES" = names ]; then
    name_of "$1"
    return
  fi
  if [ ! -s "$looked/place-$1" ]; then
    (umask 077 && mkdir -p "$looked")
    address_of "$(name_of "$1")" >"$looked/place-$1"
  fi
  cat "$looked/place-$1"
}

# The same of this pod, as soon as it is found: a minute after its Service was made at most.
await_announced() {
  tries=0
  own="$(announced "$me" || true)"
  while [ -z "$own" ]; do
    tries=$((tries + 1))
    if [ "$tries" -ge 120 ]; then
      stop "cannot resolve $(name_of "$me"), which this pod must announce: check clusterDomain and the cluster DNS"
    fi
    sleep 0.5
    own="$(announced "$me" || true)"
  done
}

# Asks several pods at once, by their names, what stands in the file `question`: a port, and the pods. Answers are in
# files of their names. Whoever has not answered within two seconds is not there; the client would wait for minutes.
ask_each() {
  port="$1"
  shift
  asking=
  for pod; do
    # Several words, or none.
    # shellcheck disable=SC2086
    "$client" -h "$(name_of "$pod")" -p "$port" $secured <"$looked/question" >"$looked/$pod" 2>/dev/null &
    asking="$asking $!"
  done
  waited=0
  running="$asking"
  while [ -n "$running" ] && [ "$waited" -lt 100 ]; do
    sleep 0.02
    waited=$((waited + 1))
    running=
    for process in $asking; do
      if kill -0 "$process" 2>/dev/null; then
        running=yes
      fi
    done
  done
  for process in $asking; do
    kill "$process" 2>/dev/null || true
    wait "$process" 2>/dev/null || true
  done
}

# Asks one pod, in the same way.
ask_one() {
  printf '%s\n' "$3" >"$looked/question"
  ask_each "$2" "$1"
  cat "$looked/$1"
}

# A line of what a server has told of itself.
told() {
  tr -d '\r' <"$looked/$1" | sed -n "s/^$2:\(.*\)$/\1/p" | sed -n 1p
}

# Until when a server has had the newest data, in seconds: it tells by the one text of its configuration that has no effect.
known_of() {
  sed -n 's,^.*/history-\([0-9]*\)[^0-9]*$,\1,p' "$looked/$1" | sed -n 1p
}

# Reads a Sentinel's response without starting a process. Sets $reported_master and $reported_epoch, which are empty if it monitors no
# master, and fails if it did not respond.
read_report() {
  reported_master='' reported_epoch='' report_start='' report_key=''
  while IFS= read -r report_line || [ -n "$report_line" ]; do
    report_line="${report_line%[[:cntrl:]]}"
    report_start="${report_start:-:$report_line}"
    if [ "$report_key" = config-epoch ]; then
      reported_master="${report_start#:}" reported_epoch="$report_line"
      return 0
    fi
    case "$report_line" in *'No such master'*) return 0 ;; esac
    report_key="$report_line"
  done <"$looked/$1"
  return 1
}

# The master that a Sentinel names.
named_of() {
  read_report "$1" || true
  echo "$reported_master"
}

has_answered() {
  read_report "$1"
}

# How many Sentinels name the server $1. With $2, only those in that epoch count.
naming() {
  count=0
  for sentinel in $(sentinels); do
    read_report "$sentinel" || true
    if [ "$reported_master" = "$1" ] && { [ $# -eq 1 ] || [ "${reported_epoch:-0}" -eq "$2" ]; }; then
      count=$((count + 1))
    fi
  done
  echo "$count"
}

# Prepares the request whose response read_report reads.
request_report() {
  printf 'sentinel get-master-addr-by-name %s\nsentinel master %s\n' "$master_name" "$master_name" >"$looked/question"
}

# The time of this file is when this pod's Sentinel last saw a server that acted as the master.
master_seen=/data/midships-master-seen

# Records that time if the Sentinel's last report shows such a master, and fails otherwise.
record_master() {
  signs='' key=''
  while IFS= read -r line; do
    line="${line%[[:cntrl:]]}"
    case "$key" in
      runid) signs="$signs${line:+ known}" ;;
      flags | role-reported) signs="$signs $line" ;;
    esac
    key="$line"
  done <"$looked/$me"
  [ "$signs" = ' known master master' ] || return 1
  { true 2>/dev/null >"$master_seen" && flush "$master_seen"; } || rm -f "$master_seen" 2>/dev/null || true
}

# Looks at all Sentinels. The newest choice counts, also if most have not heard of it yet: its leader has asked them for it.
look_at_sentinels() {
  [ -d "$looked" ] || (umask 077 && mkdir -p "$looked")
  request_report
  others=
  for sentinel in $(sentinels); do
    : >"$looked/$sentinel"
    if [ "$sentinel" != "$me" ]; then
      others="$others $sentinel"
    fi
  done
  # shellcheck disable=SC2086
  ask_each "$sentinel_port" $others
  if [ -n "${watching:-}" ]; then
    # By itself: not every network leads a pod to itself by its Service.
    ask_itself >"$looked/$me"
  fi
  named=
  epoch=-1
  answering=0
  all_sentinels=0
  for sentinel in $(sentinels); do
    all_sentinels=$((all_sentinels + 1))
    if read_report "$sentinel"; then
      answering=$((answering + 1))
      if [ -n "$reported_master" ] && [ "${reported_epoch:-0}" -gt "$epoch" ]; then
        named="$reported_master"
        epoch="${reported_epoch:-0}"
      elif [ "${reported_master:-$named}" != "$named" ] && [ "${reported_epoch:-0}" -eq "$epoch" ]; then
        # Within one epoch, such as 0 before the first failover, the votes decide.
        [ "$(naming "$reported_master" "$epoch")" -le "$(naming "$named" "$epoch")" ] || named="$reported_master"
      fi
    fi
  done
  most=$((all_sentinels / 2 + 1))
}

# Looks at all other servers.
look_at_servers() {
  printf 'info replication\nconfig get pidfile\nconfig get replica-announce-ip\nconfig get cluster-announce-port\n' >"$looked/question"
  others=
  for server_pod in $(servers); do
    : >"$looked/$server_pod"
    if [ "$server_pod" != "$me" ]; then
      others="$others $server_pod"
    fi
  done
  # shellcheck disable=SC2086
  ask_each "$server_port" $others
  masters=
  living=
  standbys=
  silent=
  named_pod=
  for server_pod in $(servers); do
    if [ -n "$named" ] && [ "$(announced "$server_pod")" = "$named" ]; then
      named_pod="$server_pod"
    fi
    if [ "$server_pod" = "$me" ]; then
      continue
    fi
    case "$(told "$server_pod" role)" in
      master) masters="$masters $server_pod" ;;
      slave)
        # One that has had the data of a master since it was started may take its place.
        if [ "$(told "$server_pod" slave_priority)" != 0 ]; then
          living="$living $server_pod"
        elif grep -q -x -F 127.0.0.1 "$looked/$server_pod"; then
          standbys="$standbys $server_pod"
        fi
        ;;
      *) silent="$silent $server_pod" ;;
    esac
  done
}

look() {
  look_at_sentinels
  look_at_servers
}

is_among() {
  case " $2 " in
    *" $1 "*) return 0 ;;
    *) return 1 ;;
  esac
}

# The ID of the Sentinel in the pod $1. The others count every ID that they have ever seen, so it must survive a restart.
identity() {
  printf '%s' "$1.$MIDSHIPS_DOMAIN" | sha1sum | cut -c 1-40
}

# The password that this pod shows, as a word of a line, or nothing.
quoted_password() {
  shown="${REDISCLI_AUTH:-$(cat "$used_password" 2>/dev/null || true)}"
  if [ -n "$shown" ]; then
    printf '%s\n' "$shown" | sed 's/[\\"]/\\&/g; s/^/"/; s/$/"/'
  fi
}

# The commands by which a Sentinel is told which password it shows. Since 6.2 it tells which one it shows to other Sentinels, and is told that
# one last: so the hook program knows that it shows the same to servers.
show_password() {
  secret="$(quoted_password)"
  if [ -n "$secret" ]; then
    printf 'sentinel set %s auth-pass %s\n' "$master_name" "$secret"
    if [ "$MIDSHIPS_ANNOUNCES" = names ]; then
      printf 'sentinel config set sentinel-pass %s\n' "$secret"
    fi
  fi
}

# What a Sentinel must know of a master at an address, as commands.
monitoring() {
  printf 'sentinel monitor %s %s %s %s\n' "$master_name" "$1" "$server_port" "$(cat "$settings/quorum")"
  while read -r key value; do
    printf 'sentinel set %s %s %s\n' "$master_name" "$key" "$value"
  done <"$settings/watching"
  show_password
}

# The commands by which a Sentinel that runs is told of a master at an address.
#
# It may connect before it is told the password, and then keeps that connection and holds the master to be down for good (seen with 5.0.6
# and 6.2). A reset has it connect anew, and it knows nobody yet whom it could forget.
lesson() {
  monitoring "$1"
  if [ -n "$(quoted_password)" ]; then
    printf 'sentinel reset %s\n' "$master_name"
  fi
}
