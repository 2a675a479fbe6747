#!/bin/sh
# Runs the server for as long as the agent container allows it.
run=/run/midships

# Unlike AMQP, the HTTP listeners bind only IPv4 by default.
listen_on_ipv6() {
  sed -n 's/^\(management\.[a-z]*\)\.port .*/\1.ip = ::/p' /etc/rabbitmq/rabbitmq.conf
  if grep -q rabbitmq_prometheus /etc/rabbitmq/enabled_plugins; then
    echo 'prometheus.tcp.ip = ::'
  fi
}

trap 'terminating=1' TERM INT
terminating=
while rm -f "$run/running"; [ -z "$terminating" ]; do
  [ -e "$run/start" ] || { sleep 1; continue; }
  # The agent touches the data only while neither file exists, so check again after announcing the start.
  : >"$run/running"
  [ -e "$run/start" ] || continue
  case "${MIDSHIPS_POD_IP:-}" in *:*) listen_on_ipv6 >"$run/conf.d/ipv6.conf" ;; esac
  docker-entrypoint.sh rabbitmq-server &
  server=$!
  while [ -e "$run/start" ] && [ -z "$terminating" ]; do
    kill -0 "$server" 2>/dev/null || { wait "$server"; exit; }
    sleep 1
  done
  kill "$server"
  # A node that is waiting for its peers ignores SIGTERM. Exiting the container ends it.
  waited=0
  while kill -0 "$server" 2>/dev/null; do
    [ $((waited += 1)) -le 90 ] || exit 1
    sleep 1
  done
done
