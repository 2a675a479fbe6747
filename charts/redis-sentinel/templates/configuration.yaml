{{- include "redis-sentinel@0.8.0.prepare" . -}}
{{/* A server's configuration but for its password, and what the pod program reads. */}}
{{/* The lines of `tuning.configuration` in the file below; takes the same. */}}
{{- define "redis-sentinel@0.8.0.namedSettings" }}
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
{{- define "redis-sentinel@0.8.0.configuration" }}
{{- $implied := include "redis-sentinel@0.8.0.implied" . | fromYaml }}
{{- include "redis-sentinel@0.8.0.namedSettings" . }}
{{- include "redis-sentinel@0.8.0.moduleSettings" . }}
{{- include "redis-sentinel@0.8.0.accessSettings" . }}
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
replica-priority 100
{{- if not (hasKey .Values.tuning.configuration "repl-diskless-sync-delay") }}
# A new master takes no writes before a replica has its data; more than one that come together still get them at once.
repl-diskless-sync-delay 1
{{- end }}
{{- if .Values.tls.secretName }}
# Sentinels know a server by one port.
tls-replication yes
{{- end }}
databases {{ int .Values.tuning.databases }}
{{- if $implied.hasThreads }}
io-threads {{ int .Values.tuning.threads }}
{{- end }}
appendonly {{ ternary "yes" "no" (eq (include "redis-sentinel@0.8.0.hasAppendOnlyFile" .) "yes") }}
# A file whose end is damaged is repaired by the pod program, which keeps it.
aof-load-truncated no
{{- if .online }}
{{- if include "redis-sentinel@0.8.0.hasSnapshots" . }}
{{- range .Values.persistence.savePoints }}
save {{ int .seconds }} {{ int .changes }}
{{- end }}
{{- else }}
save ""
{{- end }}
{{- if include "redis-sentinel@0.8.0.hasAppendOnlyFile" . }}
appendfsync {{ get (dict "Always" "always" "EverySecond" "everysec" "Never" "no") .Values.persistence.flush }}
auto-aof-rewrite-percentage {{ int .Values.persistence.rewritePercent }}
auto-aof-rewrite-min-size {{ int .Values.persistence.rewriteLeastMegabytes }}mb
{{- end }}
min-replicas-to-write {{ int .Values.servers.minReplicas }}
min-replicas-max-lag {{ int .Values.servers.minReplicasLagSeconds }}
# memory-limit {{ include "redis-sentinel@0.8.0.mebibytes" .Values.server.resources.limits.memory }}
maxmemory {{ include "redis-sentinel@0.8.0.dataMegabytes" . }}mb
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
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "name" (print (include "redis-sentinel@0.8.0.fullName" $) "-configuration")) $) | nindent 2 }}
data:
  redis.conf: |
    {{- include "redis-sentinel@0.8.0.configuration" (merge (dict "online" true) $) | trim | nindent 4 }}
  {{- include "redis-sentinel@0.8.0.pinFiles" . | nindent 2 }}
  {{- if and .Values.restore.enabled (include "redis-sentinel@0.8.0.implied" . | fromYaml).hasUsers (ne (include "redis-sentinel@0.8.0.siteRole" .) "Standby") }}
  await-restore: "true"
  {{- end }}
  {{- if eq (include "redis-sentinel@0.8.0.siteRole" .) "Standby" }}
  primary: {{ printf "%s %d" (toString .Values.replication.primaryHost) (.Values.replication.primaryPort | default 6379 | int) | quote }}
  {{- end }}
  {{- if include "redis-sentinel@0.8.0.hasAgent" . }}
  agent: "true"
  {{- end }}
  {{- if .Values.takeover.enabled }}
  takeover: "true"
  {{- end }}
  # What Sentinels read, but for what they remember and their password.
  sentinel.conf: |
    port {{ ternary 0 26379 .Values.tls.enforced }}
    {{- if .Values.tls.secretName }}
    tls-port 26380
    tls-cert-file /config/tls/tls.crt
    tls-key-file /config/tls/tls.key
    tls-ca-cert-file /config/tls/ca.crt
    tls-auth-clients no
    tls-replication yes
    {{- end }}
    protected-mode no
    dir /data
    {{- if (include "redis-sentinel@0.8.0.implied" $ | fromYaml).hasSentinelNames }}
    # Before any name stands there.
    sentinel resolve-hostnames yes
    sentinel announce-hostnames yes
    {{- end }}
    sentinel deny-scripts-reconfig yes
  # When a master is missed, and how it is replaced.
  watching: |
    down-after-milliseconds {{ int .Values.sentinels.downAfterMilliseconds }}
    failover-timeout {{ int .Values.sentinels.failoverTimeoutMilliseconds }}
    parallel-syncs {{ int .Values.sentinels.parallelSyncs }}
  quorum: {{ include "redis-sentinel@0.8.0.quorum" . | quote }}
  # Whom servers and Sentinels ask.
  servers: |
    {{- range $server := until (add (int .Values.servers.replicas) 1 | int) }}
    {{ include "redis-sentinel@0.8.0.fullName" $ }}-server-{{ $server }}
    {{- end }}
  sentinels: |
    {{- range $sentinel := until (int .Values.sentinels.count) }}
    {{ include "redis-sentinel@0.8.0.fullName" $ }}-sentinel-{{ $sentinel }}
    {{- end }}
