# Finds RocketMQ and Java in the image and starts Java with flags that it takes. Read by the other scripts.
set -eu
. /scripts/namespace.sh
. /scripts/volume.sh
# With outside.advertise, MIDSHIPS_HOST is not a name in the cluster.
refuse_copy "${MIDSHIPS_SERVICE_HOST:-${MIDSHIPS_HOST:-${MIDSHIPS_DOMAIN:-}}}"

# The directory of RocketMQ. Older images do not name it.
find_home() {
  for directory in "${ROCKETMQ_HOME:-}" /home/rocketmq/rocketmq-* /home/rocketmq /opt/rocketmq* /root/rocketmq*; do
    if [ -n "$directory" ] && [ -d "$directory/lib" ] && [ -d "$directory/conf" ]; then
      printf '%s\n' "$directory"
      return
    fi
  done
  if [ -d /home/rocketmq ] && [ ! -x /home/rocketmq ]; then
    echo "permission denied: user $(id -u) cannot enter /home/rocketmq. Official images before 5.3.1 run only as user 3000:" \
      'set runAsUser to 3000, or use a later image' >&2
    return 1
  fi
  echo 'RocketMQ (lib and conf directories) not found in this image: set ROCKETMQ_HOME in pod.env' >&2
  return 1
}

find_java() {
  if [ -n "${JAVA_HOME:-}" ] && [ -x "$JAVA_HOME/bin/java" ]; then
    printf '%s\n' "$JAVA_HOME/bin/java"
  elif ! command -v java; then
    echo 'java not found in this image: set JAVA_HOME in pod.env' >&2
    return 1
  fi
}

# Such as 1.8.0_392 or 17.0.11.
java_release() {
  "$1" -version 2>&1 | sed -n 's/.* version "\([0-9][0-9._]*\).*/\1/p' | head -n 1
}

home="$(find_home)"
java="$(find_java)"
release="$(java_release "$java")"
version="${release#1.}"
version="${version%%.*}"

# Logs and everything else that RocketMQ writes beside its data go to the home directory. Names are looked up again after
# ten seconds, because a pod that returns has another address.
flags="-Drocketmq.home.dir=$home -Duser.home=/var/rocketmq -Djava.io.tmpdir=/tmp"
flags="$flags -Dsun.net.inetaddr.ttl=10 -XX:+ExitOnOutOfMemoryError"
# The JVM keeps statistics in a mapped file, and stops all its threads while a busy disk does not take them.
flags="$flags -XX:+PerfDisableSharedMem"
# These releases fail to detect a container if the kernel has cgroup v2 and lists no memory controller in /proc/cgroups (JDK-8287073).
# A broker then accepts messages but cannot deliver them. The heap size does not depend on that detection.
case "$release" in
  1.8.0_372 | 1.8.0_382 | 11.0.16*) flags="$flags -XX:-UseContainerSupport" ;;
esac
if [ "${version:-8}" -ge 9 ]; then
  for package in java.nio sun.nio.ch java.lang java.util; do
    flags="$flags --add-opens=java.base/$package=ALL-UNNAMED"
  done
  for package in jdk.internal.ref sun.nio.ch; do
    flags="$flags --add-exports=java.base/$package=ALL-UNNAMED"
  done
fi

if [ -n "${MIDSHIPS_TLS:-}" ]; then
  flags="$flags -Dtls.server.mode=$MIDSHIPS_TLS -Dtls.enable=true -Dtls.test.mode.enable=false"
  flags="$flags -Dtls.server.certPath=/config/tls/<< tls.certificate >> -Dtls.server.keyPath=/config/tls/<< tls.privateKey >>"
  # A server reads its certificate again when the private key has changed too, which whoever renews one may keep; and whenever whom
  # it trusts has changed. It asks nobody for a certificate, so that this may be any file.
  flags="$flags -Dtls.server.trustCertPath=/config/tls/<< tls.certificate >>"
  # While plain text is taken, other servers may not have their certificates yet.
  if [ "$MIDSHIPS_TLS" = enforcing ]; then
    flags="$flags -Dtls.client.authServer=true -Dtls.client.trustCertPath=/config/tls/<< tls.authorities >>"
  fi
fi

# Of what a server writes to its files: warnings and errors, with the lines that belong to them. The rest stays there: it tells the
# whole configuration, credentials included. The states of all threads stay there too, which a broker that is too slow writes down.
grave() {
  tells=no
  while IFS= read -r line; do
    case "$line" in
      [0-9]*' - broker jstack'*) tells=no ;;
      [0-9]???-??-??' '??:??:??' WARN '* | [0-9]???-??-??' '??:??:??' ERROR '*)
        tells=yes
        # The product's clock is that of China, wherever it runs.
        line="${line%% [WE]*}+08:00 ${line#* * }"
        ;;
      [0-9]*) tells=no ;;
    esac
    [ "$tells" = no ] || printf '%s\n' "$line"
  done
}

# Selects the logging configuration of a part of RocketMQ 5, which otherwise takes the proxy's from the class path.
configure_logging() {
  if [ -f "$home/conf/rmq.$1.logback.xml" ]; then
    flags="$flags -Drmq.logback.configurationFile=$home/conf/rmq.$1.logback.xml"
    # A deprecated element in these files would make Logback print hundreds of status lines.
    flags="$flags -Dlogback.statusListenerClass=org.apache.rocketmq.logging.ch.qos.logback.core.status.NopStatusListener"
  fi
}

# Reduces the heap and the direct memory of the part $1 if a lowered memory limit cannot hold them.
fit_memory() {
  case "$1" in
    namesrv) overhead=<< overhead.nameServer >> ;;
    controller) overhead=<< overhead.controller >> ;;
    proxy) overhead=<< overhead.proxy >> ;;
    *) overhead=<< overhead.broker >> ;;
  esac
  needed=$((MIDSHIPS_HEAP_MEGABYTES + ${MIDSHIPS_DIRECT_MEMORY_MEGABYTES:-0}))
  real="$(lowered_memory_limit $((needed + overhead)))" || return 0
  # The rest stays free for threads and the page cache, as with the default sizes.
  room=$((real * 65 / 100 < real - overhead ? real * 65 / 100 : real - overhead))
  [ "$room" -ge 64 ] || room=64
  [ "$room" -lt "$needed" ] || return 0
  MIDSHIPS_HEAP_MEGABYTES=$((MIDSHIPS_HEAP_MEGABYTES * room / needed))
  [ -z "${MIDSHIPS_DIRECT_MEMORY_MEGABYTES:-}" ] || MIDSHIPS_DIRECT_MEMORY_MEGABYTES=$((room - MIDSHIPS_HEAP_MEGABYTES))
}

# Above 512 MiB, deletes the archived logs and keeps only the end of large ones. The product's own limits allow tens of GiB, and some
# clusters evict a pod at 1 GiB. A volume that the user mounts for the logs is left alone.
trim_logs() {
  ! grep -q -s ' /var/rocketmq/logs[ /]' /proc/self/mountinfo || return 0
  [ "$(du -s -x -k . | cut -f 1)" -gt 524288 ] || return 0
  find . -xdev -type f -path './logs/*' \( -name '*.gz' -o -path '*/otherdays/*' \) -exec rm -f {} +
  find . -xdev -type f -path './logs/*' -name '*.log' -size +8192k -exec sh -c 'tail -c 4194304 "$1" >"$1.1"; : >"$1"' sh {} \;
}

# Becomes the server, so that signals reach it. What is grave in its files is in the container's log too.
become() {
  part="${1#org.apache.rocketmq.}"
  . /scripts/memory.sh
  fit_memory "${part%%.*}"
  memory="-Xms${MIDSHIPS_HEAP_MEGABYTES}m -Xmx${MIDSHIPS_HEAP_MEGABYTES}m"
  if [ -n "${MIDSHIPS_DIRECT_MEMORY_MEGABYTES:-}" ]; then
    memory="$memory -XX:MaxDirectMemorySize=${MIDSHIPS_DIRECT_MEMORY_MEGABYTES}m"
  fi
  # Java does not start with two garbage collectors.
  if ! printf '%s\n' "${MIDSHIPS_JVM_OPTIONS:-} ${JAVA_TOOL_OPTIONS:-}" | grep -E -q '[+]Use(Serial|Parallel|ParallelOld|ConcMarkSweep|G1|Z|Shenandoah)GC'; then
    if [ "$MIDSHIPS_HEAP_MEGABYTES" -lt 1024 ]; then
      memory="$memory -XX:+UseSerialGC"
    else
      memory="$memory -XX:+UseG1GC"
    fi
  fi
  if [ -f "$home/lib/rocketmq-rocksdb-1.0.2.jar" ] && [ "$(uname -m)" = aarch64 ]; then
    echo 'WARNING: this image has no RocksDB library for arm64, which brokers and JRaft controllers need.' \
      'Set pod.nodeSelector to {kubernetes.io/arch: amd64} for them.' >&2
  fi
  echo "starting $1 with Java ${version:-8}: $memory"
  cd /var/rocketmq
  # Its own file is named as the part of RocketMQ that it is; the others only brokers have.
  configure_logging "${part%%.*}"
  tail -q -n 0 -F "logs/rocketmqlogs/${part%%.*}.log" logs/rocketmqlogs/store.log logs/rocketmqlogs/storeerror.log 2>/dev/null | grave &
  while sleep 60 && kill -0 "$$"; do trim_logs || true; done </dev/null >/dev/null 2>&1 &
  # The flags are words without blanks, and a * in one of them is no file pattern.
  set -f
  # shellcheck disable=SC2086
  exec "$java" $flags $memory ${MIDSHIPS_JVM_OPTIONS:-} -cp "$home/conf:$home/lib/*" "$@"
}

# Runs a command of the administration tool, which signs with what stands in its directory.
run_tool() {
  . /scripts/credentials.sh
  if [ "$signs" = yes ]; then
    mkdir -p /var/rocketmq/tool/conf
    (umask 077 && printf 'accessKey: "%s"\nsecretKey: "%s"\n' "$access_key" "$secret_key" >/var/rocketmq/tool/conf/tools.yml)
    flags="$flags -Drocketmq.home.dir=/var/rocketmq/tool"
  fi
  # A tool that knows no name server asks a host in the internet for one, even where it needs none.
  NAMESRV_ADDR="$(cat /config/*/name-servers 2>/dev/null || echo 127.0.0.1:9876)"
  export NAMESRV_ADDR
  configure_logging tools
  # shellcheck disable=SC2086
  "$java" $flags -Xmx64m -cp "$home/conf:$home/lib/*" org.apache.rocketmq.tools.command.MQAdminStartup "$@"
}
