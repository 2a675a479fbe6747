{{- include "redis-cluster@0.8.0.prepare" . -}}
{{/* A server's configuration but for its password, and what the pod program reads. */}}
{{/* The lines of `tuning.configuration` in the file below; takes the same. */}}
{{- define "redis-cluster@0.8.0.namedSettings" }}
{{- $left := ternary list ((print
        "active-defrag-ignore-bytes active-defrag-max-scan-fields active-defrag-threshold-lower active-defrag-threshold-upper "
        "activerehashing aof-rewrite-incremental-fsync client-output-buffer-limit client-query-buffer-limit "
        "hll-sparse-max-bytes hz lfu-decay-time lfu-log-factor list-compress-depth list-max-ziplist-size loglevel "
        "lua-time-limit maxmemory-samples no-appendfsync-on-rewrite proto-max-bulk-len rdb-save-incremental-fsync "
        "rdbcompression set-max-intset-entries stop-writes-on-bgsave-error stream-node-max-bytes stream-node-max-entries") |
      splitList " ") .online }}
{{- range $key, $value := .Values.tuning.configuration }}
{{- if not (has $key $left) }}
{{ $key }} {{ if kindIs "bool" $value }}{{ ternary "yes" "no" $value }}{{ else }}{{ ternary $value (toJson $value) (kindIs "string" $value) }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{/* The file that the server reads: takes the root with `online` in it, false to leave out what a running server takes too. */}}
{{- define "redis-cluster@0.8.0.configuration" }}
{{- $implied := include "redis-cluster@0.8.0.implied" . | fromYaml }}
{{- include "redis-cluster@0.8.0.namedSettings" . }}
{{- include "redis-cluster@0.8.0.moduleSettings" . }}
{{- include "redis-cluster@0.8.0.accessSettings" . }}
port {{ ternary 0 6379 .Values.tls.enforced }}
{{- if .Values.tls.secretName }}
tls-port 6380
tls-cert-file /config/tls/tls.crt
tls-key-file /config/tls/tls.key
tls-ca-cert-file /config/tls/ca.crt
# Clients prove who they are with the password.
tls-auth-clients no
{{- end }}
# Who may connect is for the network policy to say, and who may ask for the password.
protected-mode no
unixsocket /run/redis/redis.sock
unixsocketperm 700
dir /data
cluster-enabled yes
cluster-config-file nodes.conf
# A replica stays with its shard, whose pods are placed for that.
{{- if $implied.hasHostnames }}
cluster-allow-replica-migration no
{{- else }}
cluster-migration-barrier 1000
{{- with include "redis-cluster@0.8.0.nodePorts" . }}
# What they announce, such servers read only when they start: {{ . }}
{{- end }}
{{- end }}
{{- if .Values.tls.secretName }}
# Both or none: a replica asks its master at the port by which servers of the cluster are known.
tls-cluster yes
tls-replication yes
{{- end }}
databases {{ int .Values.tuning.databases }}
{{- if $implied.hasThreads }}
io-threads {{ int .Values.tuning.threads }}
{{- end }}
appendonly {{ ternary "yes" "no" (eq (include "redis-cluster@0.8.0.hasAppendOnlyFile" .) "yes") }}
# A file whose end is damaged is repaired by the pod program, which keeps it.
aof-load-truncated no
{{- if .online }}
{{- if not (hasKey .Values.tuning.configuration "repl-diskless-sync-delay") }}
# The default of 5 seconds delays every new replica. No hook updates this setting, so it must not depend on a value.
repl-diskless-sync-delay 0
{{- end }}
{{- if include "redis-cluster@0.8.0.hasSnapshots" . }}
{{- range .Values.persistence.savePoints }}
save {{ int .seconds }} {{ int .changes }}
{{- end }}
{{- else }}
save ""
{{- end }}
{{- if include "redis-cluster@0.8.0.hasAppendOnlyFile" . }}
appendfsync {{ get (dict "Always" "always" "EverySecond" "everysec" "Never" "no") .Values.persistence.flush }}
auto-aof-rewrite-percentage {{ int .Values.persistence.rewritePercent }}
auto-aof-rewrite-min-size {{ int .Values.persistence.rewriteLeastMegabytes }}mb
{{- end }}
cluster-node-timeout {{ int .Values.shards.nodeTimeoutMilliseconds }}
cluster-require-full-coverage {{ ternary "yes" "no" .Values.shards.requireFullCoverage }}
{{- if $implied.hasHostnames }}
# Certificates are of names, and so is what leads to load balancers. Those of pods are not known where nodes are.
cluster-preferred-endpoint-type {{ ternary "hostname" "ip" (or (not (empty (include "redis-cluster@0.8.0.announcesServices" .)))
      (not (or (empty .Values.tls.secretName) .Values.outside.nodePorts))) }}
{{- end }}
# memory-limit {{ include "redis-cluster@0.8.0.mebibytes" .Values.server.resources.limits.memory }}
maxmemory {{ include "redis-cluster@0.8.0.dataMegabytes" . }}mb
maxmemory-policy {{ .Values.memory.policy }}
timeout {{ int .Values.tuning.timeoutSeconds }}
tcp-keepalive {{ int .Values.tuning.tcpKeepaliveSeconds }}
maxclients {{ int .Values.tuning.maxClients }}
slowlog-log-slower-than {{ int .Values.tuning.slowMicroseconds }}
slowlog-max-len {{ int .Values.tuning.slowRemembered }}
latency-monitor-threshold {{ int .Values.tuning.latencyMilliseconds }}
notify-keyspace-events {{ .Values.tuning.keyspaceEvents | quote }}
{{- $lazy := ternary "yes" "no" .Values.tuning.lazyFreeing }}
lazyfree-lazy-eviction {{ $lazy }}
lazyfree-lazy-expire {{ $lazy }}
lazyfree-lazy-server-del {{ $lazy }}
replica-lazy-flush {{ $lazy }}
{{- if $implied.hasLazyDeletes }}
lazyfree-lazy-user-del {{ $lazy }}
{{- end }}
{{- if $implied.hasLazyFlushes }}
lazyfree-lazy-user-flush {{ $lazy }}
{{- end }}
activedefrag {{ ternary "yes" "no" .Values.tuning.activeDefragmentation }}
# By the names that every version knows.
hash-max-ziplist-entries {{ int .Values.tuning.compactHashFields }}
hash-max-ziplist-value {{ int .Values.tuning.compactHashBytes }}
zset-max-ziplist-entries {{ int .Values.tuning.compactSortedSetMembers }}
zset-max-ziplist-value {{ int .Values.tuning.compactSortedSetBytes }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "name" (print (include "redis-cluster@0.8.0.fullName" $) "-configuration")) $) | nindent 2 }}
data:
  redis.conf: |
    {{- include "redis-cluster@0.8.0.configuration" (merge (dict "online" true) $) | trim | nindent 4 }}
  {{- include "redis-cluster@0.8.0.pinFiles" . | nindent 2 }}
  {{- if and .Values.restore.enabled (include "redis-cluster@0.8.0.implied" . | fromYaml).hasUsers (ne (include "redis-cluster@0.8.0.siteRole" .) "Standby") }}
  await-restore: "true"
  {{- end }}
  {{- if eq (include "redis-cluster@0.8.0.siteRole" .) "Standby" }}
  standby: "true"
  {{- end }}
  # For a volume that belongs to a standby. Its server is an ordinary replica of the feeder. It stores a base before it drops its data,
  # and waits while the feeder sends the bases of the other shards.
  standby.conf: |
    cluster-enabled no
    replicaof {{ include "redis-cluster@0.8.0.fullName" $ }}-feeder 6390
    replica-read-only yes
    repl-diskless-load disabled
    repl-timeout 86400
    appendonly no
    save ""
    save 300 1
  # Whom a server looks for that has got a new address.
  servers: |
    {{- range $shard := until (int .Values.shards.count) }}
    {{- range $server := until (add (int $.Values.shards.replicasPerShard) 1 | int) }}
    {{ include "redis-cluster@0.8.0.fullName" $ }}-shard-{{ $shard }}-{{ $server }}
    {{- end }}
    {{- end }}
  # What a server that starts announces: ports of nodes, as settings with those of the first server, or else a name, which is this behind
  # that of its pod.
  node-ports: {{ include "redis-cluster@0.8.0.nodePorts" . | quote }}
  name: {{ include "redis-cluster@0.8.0.announcedName" . | quote }}
