# shellcheck shell=sh
# Starts a server as a standby or as a cluster node. Sourced after server.sh, data.sh and cluster.sh.
#
# The volume decides, so that an apply without hooks changes no role. A hook Job changes it by saving an order in the configuration
# and shutting the server down.

# Exists while the volume belongs to a standby.
standby_marker=/data/midships-standby

# Prints the order that the previous container of this pod has left. A server that still answered probes well after an order was not
# shut down for it, and may have accepted writes since.
pending_order() {
  order="$(sed -n 's/^replica-announce-ip "\{0,1\}midships-order-\([a-z]*\).*$/\1/p' "${configuration:?}" 2>/dev/null)" || return 0
  if [ -n "$order" ] && [ -e "${run:?}/answered" ] && [ "$(stat -c %Y "$run/answered")" -gt $(($(stat -c %Y "$configuration") + 5)) ]; then
    echo "ignoring the stale order to $order this server" >&2
  else
    echo "$order"
  fi
}

# Carries out that order. It must run before the configuration is written again.
take_site_role() {
  case "$(pending_order)" in
    demote)
      echo 'starting as a standby'
      # The RDB file of the shutdown has every write, so the AOF needs no conversion.
      if [ -n "$(find "${snapshot:?}" -newer "${configuration:?}" 2>/dev/null)" ]; then
        remove_append_only_file
      fi
      : >"$standby_marker"
      rm -f "${nodes_copy:?}" "${nodes:?}" "${forgotten:?}"
      ;;
    promote)
      echo 'starting as a master of the promoted cluster'
      # shellcheck disable=SC2034
      is_promoted=yes
      rm -f "$nodes_copy" "$nodes" "$standby_marker"
      ;;
    join)
      echo 'deleting the data of the standby, to replicate from the promoted master'
      remove_data
      rm -f "$nodes_copy" "$nodes" "$standby_marker"
      ;;
    *)
      if [ -e /config/server/standby ] && [ ! -s "$configuration" ] && [ ! -s "$nodes" ] && [ ! -s "$nodes_copy" ] &&
        [ ! -s "$snapshot" ] && ! has_append_only_file; then
        : >"$standby_marker"
        flush /data/
      fi
      return 0
      ;;
  esac
  sync
}

is_standby() {
  [ -e "$standby_marker" ]
}

# Prints the configuration of a standby server, which is an ordinary replica of the feeder. It stores a base before it drops its data,
# and waits while the feeder sends the bases of the other shards.
standby_lines() {
  printf '%s\n' 'cluster-enabled no' \
    "replicaof ${MIDSHIPS_POD_NAME%-shard-*}-feeder 6390" "replica-announce-ip $MIDSHIPS_POD_NAME" \
    'replica-read-only yes' 'repl-diskless-load disabled' 'repl-timeout 86400' \
    'appendonly no' 'save ""' 'save 300 1'
}
