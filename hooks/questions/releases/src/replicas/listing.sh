# Lists a broker's consume queues. It only reads: listing.sh RETENTION_MINUTES [USER...]
# shellcheck shell=sh
set -eu
cd "${MIDSHIPS_STORE_VOLUME:-/data}/store"
echo "retained $(find commitlog -type f -mmin "-$1" | sort | sed -n '1s,.*/,,p')"
shift
keys="$(cat /config/credentials/accessKey 2>/dev/null && echo && cat /config/credentials/*.yml 2>/dev/null |
  tr -d "\r\"'" | tr , '\n' | sed -n 's/.*accessKey: *\([^ }]*\).*/\1/p' || true)"
for user in "$@"; do
  if echo "$keys" | grep -q -x -F -e "$user"; then echo "imported $user"; fi
done
if [ -f consumequeue/CURRENT ] || [ -d consumequeue_rocksdb ]; then echo database; fi
for topic in consumequeue/* batchconsumequeue/*; do
  [ -d "$topic" ] || continue
  # Creating a queue changes its directory after that of its topic. Only removing one leaves the topic's as the newest.
  ids='' state=thinned
  for queue in "$topic"/*; do
    [ -d "$queue" ] || continue
    # shellcheck disable=SC3013
    [ "$topic" -nt "$queue" ] || state=topic
    set -- "$queue"/0*
    [ ! -f "$1" ] || ids="$ids ${queue##*/}"
  done
  echo "$state ${topic#*/}$ids"
done
