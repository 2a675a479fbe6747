# Has a broker rebuild its damaged consume queues from the commit log. Only an operator runs it, because messages of deleted topics can
# return, and a queue whose messages have all expired restarts at offset 0. It deletes no message or queue.
# shellcheck shell=sh
# shellcheck disable=SC1091
set -eu
. /scripts/store.sh
. /scripts/damage.sh

# A broker starts without a queue whose whole directory is gone, so it is running.
if [ $# -gt 0 ]; then
  if [ "$*" != reindex ] || [ -e /var/rocketmq/checking-queues ] || [ ! -e /data/store/lock ]; then
    echo 'nothing was changed: use "salvage.sh reindex" for a running broker, and no argument for one that waits for a consume queue' >&2
    exit 1
  fi
  : >/data/index-everything
  sync /data/ 2>/dev/null || true
  echo 'restarting the broker to index its whole commit log'
  kill 1
  exit 0
fi
if [ ! -e /var/rocketmq/checking-queues ]; then
  echo 'the broker is not waiting for a consume queue, so nothing was changed' >&2
  exit 1
fi
kept="/data/before-$(date +%s)"
mkdir -p "$kept"
: >/data/store/abort
[ ! -e /data/store/checkpoint ] || mv /data/store/checkpoint "$kept"
sync /data/store 2>/dev/null || true
damaged_queue_files | sed 's,/0[0-9]\{19\}$,,' | sort -u | while read -r queue; do
  place="$kept/${queue#/data/store/}"
  mkdir -p "${place%/*}"
  mv "$queue" "$place"
  echo "rebuilding $queue from the commit log; its files are kept in $place"
done
: >/data/reindex
sync /data/ 2>/dev/null || true
