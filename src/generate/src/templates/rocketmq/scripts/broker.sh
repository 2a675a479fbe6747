# Starts a broker when its name is known, with the name server list of this moment.
<% from "macros" import closedMark, unlistedMark, versionFile %>
sh /scripts/programs.sh broker || exit 1
. /scripts/java.sh
. /scripts/credentials.sh
. /scripts/asking.sh
. /scripts/store.sh
. /scripts/damage.sh
. /scripts/empty-master.sh
. /scripts/epoch.sh
. /scripts/orders.sh
. /scripts/continuity.sh
. /scripts/mode.sh
. /scripts/absence.sh
. /scripts/tables.sh
. /scripts/outdated.sh
. /scripts/pins.sh
. /scripts/pause.sh
# As process 1, the shell would ignore the signal while it waits.
trap 'exit 143' TERM
require_data_node brokers
check_volume /data
record_usage /data /var/rocketmq/volume-usage
# Before any step changes a file's time.
note_last_run
has_data() { [ -n "$(ls -A /data/store 2>/dev/null)" ]; }
await_pins
mark_partial_tables
pause_retention
stop_waiting
choose_mode
load_replacement
await_restored_peers
hold_empty_member
await_registration
discard_marked_store
mark_new_replica
merge_seed
prune_queues
index_everything
await_sound_files commit_log_fault
: >/var/rocketmq/checking-queues
await_sound_files queue_fault
rm /var/rocketmq/checking-queues
await_restore
# Controllers know a broker by its address, and shared name servers would route the original's clients to the copy.
if ! grep -q -F "${MIDSHIPS_HOST%-broker-*}-name-server" /config/brokers/name-servers ||
  { [ -z "${MIDSHIPS_BROKER_ID:-}" ] && ! is_unregistered_copy; }; then
  require_own_volume
fi
record_namespace
broker_version="$(echo "$home"/lib/rocketmq-broker-*.jar | sed -n 's/.*rocketmq-broker-\([0-9]*\.[0-9]*\.[0-9]*\).*/\1/p')"
require_compatible_store "$broker_version"
avoid_crash_recovery "$broker_version"
keep_key_index
restore_tables "$broker_version"
# The init container writes the address of a load balancer.
[ -n "$advertised_host" ] || advertised_host="$(cat /var/rocketmq/advertised-host)"

# Whether the cluster's DNS knows the name that this broker registers. Not every getent takes the option -s, and an nslookup
# may end well without an answer: what counts is an address after the name.
is_known() {
  if command -v getent; then
    getent -s dns ahosts "$MIDSHIPS_HOST" || getent hosts "$MIDSHIPS_HOST"
  else
    nslookup "$MIDSHIPS_HOST" | sed '1,/^Name:/d' | grep '^Address'
  fi >/dev/null 2>&1
}

if command -v getent >/dev/null || command -v nslookup >/dev/null; then
  until is_known; do
    echo "waiting for DNS to resolve $MIDSHIPS_HOST"
    sleep 1
  done
fi

# Whether the broker of this image reads its accounts from a file, and does not know the keys of newer versions. Not told by the
# configuration, which is of this moment: a pod of the version before may start with it.
reads_accounts() {
  [ "$signs" = yes ] && ls "$home"/lib/rocketmq-broker-<< accounts.readBy >>*.jar >/dev/null 2>&1
}

# So many threads as the direct memory has so many megabytes, from 4 to 64.
threads() {
  number=$((MIDSHIPS_DIRECT_MEMORY_MEGABYTES / $1))
  echo $((number < 4 ? 4 : number > 64 ? 64 : number))
}

configuration=/var/rocketmq/broker.conf
(umask 077 && : >"$configuration")
{
  # Each of these threads keeps 4 MB of direct memory once it has stored a message, and the product makes two for each processor of the
  # node. On a large one they leave none to the threads that deliver delayed messages. The release's own configuration overrides this.
  printf 'pullMessageThreadPoolNums=%s\nendTransactionThreadPoolNums=%s\n' "$(threads 25)" "$(threads 64)"
  # Before 5.5.0, the checkpoint can be a minute ahead of the queues on disk, so a power loss hides messages (apache/rocketmq#10073).
  case "$broker_version" in
    5.[0-4].*) ! grep -q '^flushDiskType=SYNC_FLUSH' /config/brokers/broker.conf || echo flushConsumeQueueThoroughInterval=1000 ;;
  esac
  cat /config/brokers/broker.conf
  echo
  echo midshipsPins=checked
  mode_settings
  file_size_settings
  last_message_setting
  # Since 5.4.0, crash recovery otherwise indexes only the ten newest files.
  [ ! -e /data/reindex ] || echo commitLogRecoverMaxNum=2147483647
  printf 'namesrvAddr=%s\n' "$(cat /config/brokers/name-servers)"
  printf 'brokerClusterName=%s\n' "$MIDSHIPS_CLUSTER"
  printf 'brokerName=%s\n' "$MIDSHIPS_BROKER"
  # Where controllers elect, they grant the id, too.
  if [ -n "${MIDSHIPS_BROKER_ID:-}" ]; then
    printf 'brokerId=%s\n' "$MIDSHIPS_BROKER_ID"
  fi
  printf 'brokerIP1=%s\nbrokerIP2=%s\n' "$advertised_host" "$MIDSHIPS_HOST"
  # The last line of a key counts.
  if [ -n "${MIDSHIPS_PORT:-}" ]; then
    # Until 5.1.0 a broker listens for replicas one port above its own, whatever its configuration says.
    printf 'listenPort=%s\nhaListenPort=%s\n' "$MIDSHIPS_PORT" "$((MIDSHIPS_PORT + << replicationAbove >>))"
  fi
  if [ "${MIDSHIPS_BROKER_ID:-0}" != 0 ]; then
    echo 'brokerRole=SLAVE'
  fi
  # Told by the pod, whose probe opens it (opening.sh), and not by the configuration, which may be newer.
  if [ -n "${MIDSHIPS_STARTS_CLOSED:-}" ]; then
    echo "$broker_version" ><< versionFile >>
    : ><< closedMark >>
    echo 'brokerPermission=4'
    if [ -n "${MIDSHIPS_TLS:-}" ] || command -v bash >/dev/null; then echo "$pause_setting=$may_pause"; fi
  else
    rm -f << closedMark >>
  fi
  # The file is of this moment, the Secret that of the pod: where the keys are no longer wanted, a broker would not start with them.
  if reads_accounts; then
    sed -n 's/^authenticationEnabled=/aclEnable=/p' /config/brokers/broker.conf
  elif [ "$signs" = yes ] && grep -q '^authenticationMetadataProvider=' /config/brokers/broker.conf; then
    # With it a broker asks others, and it becomes an administrator here unless there is one of that name.
    printf 'innerClientAuthenticationCredentials=%s\n' "$(credentials_as_json)"
    if [ -f "$credentials/<< accounts.key >>" ]; then
      echo 'migrateAuthFromV1Enabled=true'
    fi
  fi
} >"$configuration"

if reads_accounts; then
  # A home without the accounts of the image's example, and without a log of all accounts with their keys.
  rm -rf << accounts.home >>
  mkdir -p << accounts.home >>/conf
  (umask 077 && accounts_with_administrator >"<< accounts.home >>/conf/<< accounts.key >>")
  sed 's,</configuration>,<logger name="RocketmqCommon"><level value="WARN"/></logger></configuration>,' \
    "$home/conf/logback_broker.xml" ><< accounts.home >>/conf/logback_broker.xml
  flags="$flags -Drocketmq.home.dir=<< accounts.home >>"
elif [ "$signs" = yes ]; then
  # Seen from the directory of RocketMQ. Without it, the accounts of the example in the image would be read.
  flags="$flags -Drocketmq.acl.plain.file=$(printf '%s' "$home" | sed 's,/[^/]*,/..,g')$credentials/<< accounts.key >>"
fi

: ><< unlistedMark >>
await_newer_peers
end_own_epoch
watch_start "$configuration"
mkdir -p /data/store/commitlog
# The steps above may have waited for days.
pause_retention
touch /data/queues-checked || true
# The marks that this start has left or removed must outlast whatever the broker writes.
sync /data /data/store 2>/dev/null || true
record_version "$broker_version" "$configuration" &
if rewrites_tables "$broker_version"; then
  watch_tables &
else
  rm -rf "$copies"
fi
[ -z "${MIDSHIPS_GROUP_HOSTS:-}" ] || hook_tables watch &
[ -z "${MIDSHIPS_STARTS_CLOSED:-}" ] || end_pauses "$configuration" &
become org.apache.rocketmq.broker.BrokerStartup -c "$configuration"
