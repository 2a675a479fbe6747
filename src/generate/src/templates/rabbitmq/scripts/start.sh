#!/bin/sh
# Runs the server for as long as the agent container allows it.
run=/run/midships

# Bash, which the image's entrypoint needs too, can wait without starting a process. With -p, it ignores BASH_ENV and SHELLOPTS.
if [ -z "${BASH_VERSION:-}" ] && command -v bash >/dev/null; then
  exec bash -p "$0"
fi
# Unlike other shells as PID 1, bash exits on these signals, which would kill the server.
trap : HUP USR1 USR2 ALRM PIPE

# Reads from a pipe that has no writer. A `sleep` every second would cost a quarter as much CPU as the idle server.
# A status above 128 is the timeout. After any other failure, no time has passed.
# shellcheck disable=SC3045
wait_a_second() {
  if [ -n "${BASH_VERSION:-}" ] && { [ -p "$run/timer" ] || mkfifo "$run/timer" 2>/dev/null; }; then
    read -r -t 1 _ <>"$run/timer" || [ $? -gt 128 ] || sleep 1
  else
    sleep 1
  fi
}

# Unlike AMQP, the HTTP listeners bind only IPv4 by default.
listen_on_ipv6() {
  sed -n 's/^\(management\.[a-z]*\)\.port .*/\1.ip = ::/p' /etc/rabbitmq/rabbitmq.conf
  if grep -q rabbitmq_prometheus /etc/rabbitmq/enabled_plugins; then
    echo 'prometheus.tcp.ip = ::'
  fi
}

# A certificate from a public CA comes without ca.crt. The server needs some file there, even if it verifies no client.
replace_missing_ca() {
  rm -f "$run/conf.d/ca.conf"
  if [ ! -s /etc/rabbitmq-tls/ca.crt ] && grep -q '^ssl_options.verify = verify_none' /etc/rabbitmq/rabbitmq.conf; then
    sed -n -E 's,^((ssl_options|[a-z_]*\.ssl)\.cacertfile = /etc/rabbitmq-tls/)ca\.crt$,\1tls.crt,p' \
      /etc/rabbitmq/rabbitmq.conf >"$run/conf.d/ca.conf"
  fi
}

# Reduces the memory settings in proportion to a lowered memory limit. The watermark stays above what an idle node needs, if that fits.
memory_lines() {
  declared="$(sed -n 's/^total_memory_available_override_value = \([0-9]*\)$/\1/p' /etc/rabbitmq/rabbitmq.conf)"
  declared="$((${declared:-0} / 1048576))"
  real="$(lowered_memory_limit "$declared")" || return 0
  least='<< smallNode.watermark >>' least_limit='<< smallNode.minLimit >>'
  least=$((least * 1048576))
  sed -n -E 's/^(total_memory_available_override_value|vm_memory_high_watermark.absolute|raft.wal_max_size_bytes) = ([0-9]+)$/\1 \2/p' \
    /etc/rabbitmq/rabbitmq.conf | while read -r key bytes; do
    reduced=$((bytes * real / declared))
    if [ "$key" = vm_memory_high_watermark.absolute ] && [ "$real" -ge "$least_limit" ] && [ "$reduced" -lt "$least" ]; then
      reduced=$((bytes < least ? bytes : least))
    fi
    echo "$key = $reduced"
  done
}

# Without the registry of its Raft members, a node starts with an empty metadata store, and then deletes the queues that it does not know.
metadata_fault() {
  for member in /var/lib/rabbitmq/mnesia/*/coordination/*/*/config; do
    registry="${member%/*/config}/names.dets"
    if [ -e "$member" ] && [ ! -s "$registry" ]; then
      echo "[metadata-damaged] $registry is missing or empty, so the node would start without its queues and users"
      return
    fi
  done
}

# Some container runtimes leave a soft limit of 1,024 open files.
# shellcheck disable=SC3045
raise_file_limit() {
  wanted="${ERL_MAX_PORTS:-131072}"
  [ "$(ulimit -S -n)" -ge "$wanted" ] || ulimit -S -n "$wanted" || ulimit -S -n "$(ulimit -H -n)"
}

sh /etc/rabbitmq/programs.sh || exit 1
raise_file_limit 2>/dev/null
# shellcheck disable=SC1091
. /etc/rabbitmq/volume.sh
# shellcheck disable=SC1091
. /etc/rabbitmq/memory.sh
check_volume /var/lib/rabbitmq
record_usage /var/lib/rabbitmq "$run/volume-usage"
# The agent compares this with the version that wrote the data.
printf %s "${RABBITMQ_VERSION:-}" >"$run/version"
trap 'exit 143' TERM
await_sound_files metadata_fault
trap 'terminating=1' TERM INT
terminating=
while rm -f "$run/running"; [ -z "$terminating" ]; do
  [ -e "$run/start" ] || { sleep 1; continue; }
  # The agent touches the data only while neither file exists, so check again after announcing the start.
  : >"$run/running"
  [ -e "$run/start" ] || continue
  case "${MIDSHIPS_POD_IP:-}" in *:*) listen_on_ipv6 >"$run/conf.d/ipv6.conf" ;; esac
  replace_missing_ca
  memory_lines >"$run/conf.d/memory.conf"
  [ -s "$run/conf.d/memory.conf" ] || rm -f "$run/conf.d/memory.conf"
  # An older agent does not write this file.
  base=
  [ ! -e "$run/base.config" ] || base="-config $run/base.config "
  ERL_AFLAGS="$base${ERL_AFLAGS:-}" docker-entrypoint.sh rabbitmq-server &
  server=$!
  while [ -e "$run/start" ] && [ -z "$terminating" ]; do
    kill -0 "$server" 2>/dev/null || { wait "$server"; exit; }
    wait_a_second
  done
  kill "$server"
  # A node that is waiting for its peers ignores SIGTERM. Exiting the container ends it.
  waited=0
  while kill -0 "$server" 2>/dev/null; do
    [ $((waited += 1)) -le 90 ] || exit 1
    sleep 1
  done
done
