# Protects the data on a server's volume. Sourced by the start scripts.
# shellcheck shell=sh

# The hook records the node of each pod's HostPath data. On any other node, the server would start empty.
require_data_node() {
  for data_node in ${MIDSHIPS_DATA_NODES:-}; do
    if [ "${data_node%%=*}" = "$MIDSHIPS_POD_NAME" ] && [ "${data_node#*=}" != "$MIDSHIPS_NODE" ]; then
      echo "refusing to start on node $MIDSHIPS_NODE: the HostPath data of $MIDSHIPS_POD_NAME is on node ${data_node#*=}." \
        "Run helm upgrade, without a required node affinity in $1.pod.affinity, to move the pod back." \
        "If that node is gone for good, add it to $1.storage.lostNodes to start empty." >&2
      exit 1
    fi
  done
}

# Replaces the file $1 with the line $2. Without the first sync, a power loss can leave the file empty.
write_record() {
  echo "$2" 2>/dev/null >"$1.new" || return 1
  sync "$1.new" 2>/dev/null || true
  mv "$1.new" "$1"
  sync "${1%/*}" 2>/dev/null || true
}

# Exits if the volume was copied from another namespace.
require_own_volume() {
  written_in="$(cat /data/midships-namespace 2>/dev/null || true)"
  if [ -n "$written_in" ] && [ "$written_in" != "$(cat /scripts/namespace)" ] && [ "${MIDSHIPS_ORIGINAL_IS_GONE:-}" != true ]; then
    echo "refusing to start: this volume was copied from namespace $written_in. With controllers or shared name servers, the copy would" \
      "interfere with the original. Install with nameServers.source=Own and without controllers. If brokers.naming is Roles, keep the" \
      "controllers, give them empty volumes, and run kubectl midships recover-controllers. If the original no longer exists," \
      "you can instead set the variable MIDSHIPS_ORIGINAL_IS_GONE to \"true\" in brokers.pod.env and, with controllers, controllers.pod.env." >&2
    exit 1
  fi
}

# A server must also start on a full volume.
record_namespace() {
  if [ "$(cat /data/midships-namespace 2>/dev/null)" != "$(cat /scripts/namespace 2>/dev/null)" ]; then
    write_record /data/midships-namespace "$(cat /scripts/namespace)" || true
  fi
}

# Prints the size in bytes of the first of these files that is not empty.
file_size() {
  for file in "$@"; do
    if [ -f "$file" ] && [ -s "$file" ]; then
      # Not every image has stat, and some versions of wc read the whole file.
      # shellcheck disable=SC2012
      ls -ln "$file" | { read -r _ _ _ _ bytes _ && echo "$bytes"; }
      return
    fi
  done
}

# Prints RocketMQ's default commit log file size if the other broker of this group uses it: replication needs equal sizes.
peer_size() {
  case "${MIDSHIPS_BROKER_ID:-}" in
    '') return 0 ;;
    0) peer="$(echo "${MIDSHIPS_HOST:-}" | sed 's/-master\./-replica-1./')" distance=1 ;;
    *) peer="$(echo "${MIDSHIPS_HOST:-}" | sed 's/-replica-[0-9]*\./-master./')" distance=$((-MIDSHIPS_BROKER_ID)) ;;
  esac
  ports_per_broker='4'
  [ -z "${MIDSHIPS_PORT:-}" ] || peer="$peer:$((MIDSHIPS_PORT + distance * ports_per_broker))"
  if ask "$peer" 26 '' 2>/dev/null | grep -a -q 'edFileSizeCommitLog=1073741824'; then
    echo 1073741824
  fi
}

# Prints a file size setting under both spellings: RocketMQ reads "maped" before 4.5.2. Without a size, the configured one applies.
size_setting() {
  size="${2:-$(sed -n "s/^mapp*edFileSize$1=//p" /config/brokers/broker.conf | tail -n 1)}"
  [ -z "$size" ] || printf 'mappedFileSize%s=%s\nmapedFileSize%s=%s\n' "$1" "$size" "$1" "$size"
}

# A broker cannot load files of another size than it is configured for, so the files on the volume take precedence.
file_size_settings() {
  commit_log="$(file_size /data/store/commitlog/0*)"
  if [ -z "$commit_log" ] && ! grep -q '^mappedFileSizeCommitLog=1073741824$' /config/brokers/broker.conf; then
    commit_log="$(peer_size)"
  fi
  size_setting CommitLog "$commit_log"
  size_setting ConsumeQueue "$(file_size /data/store/consumequeue/*/*/0*)"
  size_setting ConsumeQueueExt "$(file_size /data/store/consumequeue_ext/*/*/0*)"
  size_setting TimerLog "$(file_size /data/store/timerlog/0*)"
  batch="$(file_size /data/store/batchconsumequeue/*/*/0*)"
  [ -z "$batch" ] || echo "mapperFileSizeBatchConsumeQueue=$batch"
}

# Prints the file that the broker wrote last. Every few seconds, it rewrites one in config; which ones depends on its settings.
last_heartbeat() {
  # shellcheck disable=SC2010
  ls -dt /data/store/config/* /data/store/checkpoint 2>/dev/null | grep -v midships-whole | head -n 1
}

# Commit log files expire by their modification time. After a long stop, they would be deleted before consumers could read them, so
# the time without a broker is added. A script that changes one of the broker's files must keep its time.
pause_retention() {
  heartbeat="$(last_heartbeat)"
  now="$(date +%s)"
  downtime=$((now - $(date -r "$heartbeat" +%s 2>/dev/null || echo "$now")))
  [ "$downtime" -ge 3600 ] || return 0
  for file in /data/store/commitlog/0*; do
    [ -f "$file" ] || continue
    shifted=$(($(date -r "$file" +%s) + downtime))
    touch -d "@$((shifted < now ? shifted : now))" "$file" || touch "$file"
  done
  touch "$heartbeat"
  echo "the broker was down for $((downtime / 3600)) h; message retention is extended by that time"
  [ "$downtime" -lt 259200 ] ||
    echo 'WARNING: RocketMQ drops undecided transactions older than fileReservedTime, and timer messages that were due over 7 days ago'
}

version_record=/data/store/midships-version

# Prints a version's series as a number that can be compared: 5.4.0 becomes 504.
series_of() {
  echo "$1" | { IFS=. read -r major minor _ && echo $((major * 100 + minor)); }
}

# Exits unless the broker version $1 can use the store. An older broker truncates the commit log at the first record that it cannot parse.
require_compatible_store() {
  written="$(grep -s -x '[0-9]*\.[0-9]*\.[0-9]*' "$version_record" || true)"
  # The volumes of older charts have no record, but only version 5 creates these files.
  if [ -z "$written" ] && { [ -e /data/store/timerwheel ] || [ -e /data/store/compaction ]; }; then
    written='5.0.0 or later'
  fi
  if [ -z "$written" ] || [ -z "$1" ]; then
    return 0
  fi
  old="$(series_of "$written")" new="$(series_of "$1")"
  if [ "$new" -lt "$old" ] || { [ "$old" -lt 409 ] && [ "$new" -ge 500 ]; }; then
    echo "refusing to start RocketMQ $1 on data that was written by $written. The data is unchanged:" \
      "set brokers.image.tag to that version. Downgrades are not supported, and 5.x requires 4.9 first." >&2
    # This code tells the hook that the version has not run, so that any other can replace it.
    exit 65
  fi
}

# Records the version $1 once the broker has locked the store, after the file $2 was written. Until then, a rollback is possible.
record_version() {
  # shellcheck disable=SC3013
  until [ /data/store/lock -nt "$2" ]; do
    sleep 1
  done
  rm -f /data/reindex
  write_record "$version_record" "$1"
}
