{{/* A server's configuration but for its password, and what the pod program reads. */}}
<% from "shared/macros" import metadata %>
<% set full_name = '{{ include "' ~ chart ~ '.fullName" $ }}' %>
{{/* The lines of `tuning.configuration` in the file below; takes the same. */}}
{{- define "<< chart >>.namedSettings" }}
{{- $left := ternary list ("<< onlineConfiguration >>" | splitList " ") .online }}
{{- range $key, $value := .Values.tuning.configuration }}
{{- if not (has $key $left) }}
{{ $key }} {{ if kindIs "bool" $value }}{{ ternary "yes" "no" $value }}{{ else }}{{ ternary $value (toJson $value) (kindIs "string" $value) }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{/* The file that the server reads: takes the root with `online` in it, false to leave out what a running server takes too. */}}
{{- define "<< chart >>.configuration" }}
{{- $implied := include "<< chart >>.implied" . | fromYaml }}
{{- include "<< chart >>.namedSettings" . }}
{{- include "<< chart >>.moduleSettings" . }}
{{- include "<< chart >>.accessSettings" . }}
port {{ ternary 0 << port >> .Values.tls.enforced }}
{{- if .Values.tls.secretName }}
tls-port << tlsPort >>
tls-cert-file /config/tls/<< tls.certificate >>
tls-key-file /config/tls/<< tls.privateKey >>
tls-ca-cert-file /config/tls/<< tls.authorities >>
# Clients prove who they are with the password.
tls-auth-clients no
{{- end }}
# Who may connect is for the network policy to say, and who may ask for the password.
protected-mode no
unixsocket /run/redis/redis.sock
unixsocketperm 700
dir /data
<% if isSentinel %>
replica-priority << replicaPriority >>
{{- if not (hasKey .Values.tuning.configuration "repl-diskless-sync-delay") }}
# A new master takes no writes before a replica has its data; more than one that come together still get them at once.
repl-diskless-sync-delay 1
{{- end }}
{{- if .Values.tls.secretName }}
# Sentinels know a server by one port.
tls-replication yes
{{- end }}
<% endif %>
<% if isCluster %>
cluster-enabled yes
cluster-config-file nodes.conf
# A replica stays with its shard, whose pods are placed for that.
{{- if $implied.hasHostnames }}
cluster-allow-replica-migration no
{{- else }}
cluster-migration-barrier 1000
{{- with include "<< chart >>.nodePorts" . }}
# What they announce, such servers read only when they start: {{ . }}
{{- end }}
{{- end }}
{{- if .Values.tls.secretName }}
# Both or none: a replica asks its master at the port by which servers of the cluster are known.
tls-cluster yes
tls-replication yes
{{- end }}
<% endif %>
databases {{ int .Values.tuning.databases }}
{{- if $implied.hasThreads }}
io-threads {{ int .Values.tuning.threads }}
{{- end }}
appendonly {{ ternary "yes" "no" (eq (include "<< chart >>.hasAppendOnlyFile" .) "yes") }}
# A file whose end is damaged is repaired by the pod program, which keeps it.
aof-load-truncated no
{{- if .online }}
<% if isCluster %>
{{- if not (hasKey .Values.tuning.configuration "repl-diskless-sync-delay") }}
# The default of 5 seconds delays every new replica. No hook updates this setting, so it must not depend on a value.
repl-diskless-sync-delay 0
{{- end }}
<% endif %>
{{- if include "<< chart >>.hasSnapshots" . }}
{{- range .Values.persistence.savePoints }}
save {{ int .seconds }} {{ int .changes }}
{{- end }}
{{- else }}
save ""
{{- end }}
{{- if include "<< chart >>.hasAppendOnlyFile" . }}
appendfsync {{ get (dict "Always" "always" "EverySecond" "everysec" "Never" "no") .Values.persistence.flush }}
auto-aof-rewrite-percentage {{ int .Values.persistence.rewritePercent }}
auto-aof-rewrite-min-size {{ int .Values.persistence.rewriteLeastMegabytes }}mb
{{- end }}
<% if isSentinel %>
min-replicas-to-write {{ int .Values.servers.minReplicas }}
min-replicas-max-lag {{ int .Values.servers.minReplicasLagSeconds }}
<% endif %>
<% if isCluster %>
cluster-node-timeout {{ int .Values.shards.nodeTimeoutMilliseconds }}
cluster-require-full-coverage {{ ternary "yes" "no" .Values.shards.requireFullCoverage }}
{{- if $implied.hasHostnames }}
# Certificates are of names, and so is what leads to load balancers. Those of pods are not known where nodes are.
cluster-preferred-endpoint-type {{ ternary "hostname" "ip" (or (not (empty (include "<< chart >>.announcesServices" .))) (not (or (empty .Values.tls.secretName) .Values.outside.nodePorts))) }}
{{- end }}
<% endif %>
# memory-limit {{ include "<< chart >>.mebibytes" .Values.server.resources.limits.memory }}
maxmemory {{ include "<< chart >>.dataMegabytes" . }}mb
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
<< metadata(full_name ~ "-configuration") >>
data:
  redis.conf: |
    {{- include "<< chart >>.configuration" (merge (dict "online" true) $) | trim | nindent 4 }}
  {{- include "<< chart >>.pinFiles" . | nindent 2 }}
  {{- if and .Values.restore.enabled (include "<< chart >>.implied" . | fromYaml).hasUsers (ne (include "<< chart >>.siteRole" .) "Standby") }}
  await-restore: "true"
  {{- end }}
<% if not isCluster %>
  {{- if eq (include "<< chart >>.siteRole" .) "Standby" }}
  primary: {{ printf "%s %d" (toString .Values.replication.primaryHost) (.Values.replication.primaryPort | default << port >> | int) | quote }}
  {{- end }}
  {{- if include "<< chart >>.hasAgent" . }}
  agent: "true"
  {{- end }}
  {{- if .Values.takeover.enabled }}
  takeover: "true"
  {{- end }}
<% endif %>
<% if isCluster %>
  {{- if eq (include "<< chart >>.siteRole" .) "Standby" }}
  standby: "true"
  {{- end }}
  # For a volume that belongs to a standby. Its server is an ordinary replica of the feeder. It stores a base before it drops its data,
  # and waits while the feeder sends the bases of the other shards.
  standby.conf: |
    cluster-enabled no
    replicaof << full_name >>-feeder << feederPort >>
    replica-read-only yes
    repl-diskless-load disabled
    repl-timeout 86400
    appendonly no
    save ""
    save << standbySavePoints >>
  # Whom a server looks for that has got a new address.
  servers: |
    {{- range $shard := until (int .Values.shards.count) }}
    {{- range $server := until (add (int $.Values.shards.replicasPerShard) 1 | int) }}
    {{ include "<< chart >>.fullName" $ }}-shard-{{ $shard }}-{{ $server }}
    {{- end }}
    {{- end }}
  # What a server that starts announces: ports of nodes, as settings with those of the first server, or else a name, which is this behind
  # that of its pod.
  node-ports: {{ include "<< chart >>.nodePorts" . | quote }}
  name: {{ include "<< chart >>.announcedName" . | quote }}
<% endif %>
<% if isSentinel %>
  # What Sentinels read, but for what they remember and their password.
  sentinel.conf: |
    port {{ ternary 0 << sentinelPort >> .Values.tls.enforced }}
    {{- if .Values.tls.secretName }}
    tls-port << sentinelTlsPort >>
    tls-cert-file /config/tls/<< tls.certificate >>
    tls-key-file /config/tls/<< tls.privateKey >>
    tls-ca-cert-file /config/tls/<< tls.authorities >>
    tls-auth-clients no
    tls-replication yes
    {{- end }}
    protected-mode no
    dir /data
    {{- if (include "<< chart >>.implied" $ | fromYaml).hasSentinelNames }}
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
  quorum: {{ include "<< chart >>.quorum" . | quote }}
  # Whom servers and Sentinels ask.
  servers: |
    {{- range $server := until (add (int .Values.servers.replicas) 1 | int) }}
    {{ include "<< chart >>.fullName" $ }}-server-{{ $server }}
    {{- end }}
  sentinels: |
    {{- range $sentinel := until (int .Values.sentinels.count) }}
    {{ include "<< chart >>.fullName" $ }}-sentinel-{{ $sentinel }}
    {{- end }}
<% endif %>
