#!/bin/sh
# Runs the server for as long as the agent container allows it.
run=/run/midships
trap 'terminating=1' TERM INT
terminating=
while rm -f "$run/running"; [ -z "$terminating" ]; do
  [ -e "$run/start" ] || { sleep 1; continue; }
  # The agent touches the data only while neither file exists, so check again after announcing the start.
  : >"$run/running"
  [ -e "$run/start" ] || continue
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
