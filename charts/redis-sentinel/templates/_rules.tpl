{{/* What the schema cannot say: each rule writes a line `path|found` for what it refuses. */}}

{{- define "redis-sentinel.rule.sentinels-are-odd" -}}
{{- if (eq (mod (int $.Values.sentinels.count) 2) 0) }}
sentinels.count|{{ (int $.Values.sentinels.count) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.quorum-is-of-sentinels" -}}
{{- if (gt (int $.Values.sentinels.quorum) (int $.Values.sentinels.count)) }}
sentinels.quorum|{{ (printf "%v of %v" (int $.Values.sentinels.quorum) (int $.Values.sentinels.count)) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.replicas-for-a-write-exist" -}}
{{- if (gt (int $.Values.servers.minReplicas) (int $.Values.servers.replicas)) }}
servers.minReplicas|{{ (printf "%v of %v" (int $.Values.servers.minReplicas) (int $.Values.servers.replicas)) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.strict-anti-affinity-has-nodes" -}}
{{- if (and (eq $.Values.servers.antiAffinity "Hard") (hasKey (default (dict) $.Values.server.pod.nodeSelector) "kubernetes.io/hostname")) }}
servers.antiAffinity|{{ (printf "Hard with all pods on node %v" (get $.Values.server.pod.nodeSelector "kubernetes.io/hostname")) }}
{{- end }}
{{- if (and (eq $.Values.sentinels.pod.antiAffinity "Hard") (hasKey (default (dict) $.Values.sentinels.pod.nodeSelector) "kubernetes.io/hostname")) }}
sentinels.pod.antiAffinity|{{ (printf "Hard with all pods on node %v" (get $.Values.sentinels.pod.nodeSelector "kubernetes.io/hostname")) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.sentinels-remember.sentinels" -}}
{{- if (eq $.Values.sentinels.storage.mode "EmptyDir") }}
sentinels.storage.mode|{{ $.Values.sentinels.storage.mode }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.memory-fits" -}}
{{- if (or (lt (include "redis-sentinel.dataMegabytes" $ | int) 16) (gt (add (include "redis-sentinel.dataMegabytes" $ | int) 24) (include "redis-sentinel.mebibytes" $.Values.server.resources.limits.memory | int))) }}
{{- if (ne (int $.Values.memory.percent) 0) }}
memory.percent|{{ (printf "%v MB of maxmemory with a limit of %v" (include "redis-sentinel.dataMegabytes" $ | int) $.Values.server.resources.limits.memory) }}
{{- else if true }}
server.resources.limits.memory|{{ (printf "%v MB of maxmemory with a limit of %v" (include "redis-sentinel.dataMegabytes" $ | int) $.Values.server.resources.limits.memory) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.volume-holds-data" -}}
{{- if (and (not (eq $.Values.persistence.mode "None")) (gt (mul (include "redis-sentinel.dataMegabytes" $ | int) (ternary 3 2 (not (eq $.Values.persistence.mode "Snapshots")))) (include "redis-sentinel.mebibytes" $.Values.persistence.storage.size | int))) }}
persistence.storage.size|{{ (printf "%v with %v MB of maxmemory" $.Values.persistence.storage.size (include "redis-sentinel.dataMegabytes" $ | int)) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.grace-period-covers-stop" -}}
{{- if (and (ne (int $.Values.server.pod.terminationGracePeriodSeconds) 0) (lt (int $.Values.server.pod.terminationGracePeriodSeconds) (include "redis-sentinel.stopSeconds" $ | int))) }}
server.pod.terminationGracePeriodSeconds|{{ (printf "%v s where %v s are needed" (int $.Values.server.pod.terminationGracePeriodSeconds) (include "redis-sentinel.stopSeconds" $ | int)) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.deadline-covers-estimate" -}}
{{- if (and (ne (int $.Values.hook.deadlineSeconds) 0) (lt (int $.Values.hook.deadlineSeconds) (include "redis-sentinel.estimateSeconds" $ | int))) }}
hook.deadlineSeconds|{{ (printf "%v s with an estimate of %v s" (int $.Values.hook.deadlineSeconds) (include "redis-sentinel.estimateSeconds" $ | int)) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.threads-are-of-version-6" -}}
{{- if (and (gt (int $.Values.tuning.threads) 1) (not (include "redis-sentinel.implied" $ | fromYaml).hasThreads)) }}
tuning.threads|{{ (printf "%v with %v" (int $.Values.tuning.threads) $.Values.version) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.tls-is-of-version-6" -}}
{{- if (and $.Values.tls.secretName (not (include "redis-sentinel.implied" $ | fromYaml).hasTls)) }}
tls.secretName|{{ (printf "a Secret with %v" $.Values.version) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.tls-has-certificates.tls" -}}
{{- if (and $.Values.tls.enforced (not $.Values.tls.secretName)) }}
tls.secretName|{{ "no Secret" }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.configuration-is-not-owned" -}}
{{- range $key, $value := $.Values.tuning.configuration }}
{{- if (or (eq $key "acl-pubsub-default" "aclfile" "activedefrag" "always-show-logo" "aof-load-truncated" "aof-use-rdb-preamble" "appenddirname" "appendfilename" "appendfsync" "appendonly" "auto-aof-rewrite-min-size" "auto-aof-rewrite-percentage" "bind" "bind-source-addr" "daemonize" "databases" "dbfilename" "dir" "enable-protected-configs" "include" "io-threads" "latency-monitor-threshold" "logfile" "masterauth" "masteruser" "maxclients" "maxmemory" "maxmemory-policy" "min-replicas-max-lag" "min-replicas-to-write" "min-slaves-max-lag" "min-slaves-to-write" "notify-keyspace-events" "pidfile" "port" "primaryauth" "primaryuser" "protected-mode" "rename-command" "replica-priority" "replicaof" "requirepass" "save" "shutdown-on-sigint" "shutdown-on-sigterm" "slaveof" "slowlog-log-slower-than" "slowlog-max-len" "supervised" "tcp-keepalive" "timeout" "unixsocket" "unixsocketgroup" "unixsocketperm" "user" "watchdog-period") (or (hasPrefix "cluster-" $key) (hasPrefix "hash-max-" $key) (hasPrefix "lazyfree-" $key) (hasPrefix "loadmodule" $key) (hasPrefix "rdma-" $key) (hasPrefix "replica-announce" $key) (hasPrefix "replica-lazy-" $key) (hasPrefix "sentinel" $key) (hasPrefix "slave-" $key) (hasPrefix "syslog-" $key) (hasPrefix "tls-" $key) (hasPrefix "zset-max-" $key))) }}
tuning.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.release-name-makes-services" -}}
{{- if (or (not (regexMatch "^[a-z]" $.Release.Name)) (or (contains "." $.Release.Name))) }}
Release.Name|{{ $.Release.Name }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.names-fit" -}}
{{- if (gt (len (printf "%v-sentinel" (include "redis-sentinel.fullName" $))) 52) }}
Release.Name|{{ (printf "%v with %v characters" (printf "%v-sentinel" (include "redis-sentinel.fullName" $)) (len (printf "%v-sentinel" (include "redis-sentinel.fullName" $)))) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.node-ports-are-ports-of-nodes.haproxy.service.nodePort" -}}
{{- if (and (and $.Values.haproxy.enabled (eq $.Values.haproxy.service.type "NodePort")) (and (ne (int $.Values.haproxy.service.nodePort) 0) (lt (int $.Values.haproxy.service.nodePort) 30000))) }}
haproxy.service.nodePort|{{ (int $.Values.haproxy.service.nodePort) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.node-ports-are-ports-of-nodes.haproxy.service.tlsNodePort" -}}
{{- if (and (and $.Values.haproxy.enabled (eq $.Values.haproxy.service.type "NodePort")) (and (ne (int $.Values.haproxy.service.tlsNodePort) 0) (lt (int $.Values.haproxy.service.tlsNodePort) 30000))) }}
haproxy.service.tlsNodePort|{{ (int $.Values.haproxy.service.tlsNodePort) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.node-ports-are-ports-of-nodes.haproxy.service.readNodePort" -}}
{{- if (and (and $.Values.haproxy.enabled (eq $.Values.haproxy.service.type "NodePort")) (and (ne (int $.Values.haproxy.service.readNodePort) 0) (lt (int $.Values.haproxy.service.readNodePort) 30000))) }}
haproxy.service.readNodePort|{{ (int $.Values.haproxy.service.readNodePort) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.node-ports-are-ports-of-nodes.haproxy.service.readTlsNodePort" -}}
{{- if (and (and $.Values.haproxy.enabled (eq $.Values.haproxy.service.type "NodePort")) (and (ne (int $.Values.haproxy.service.readTlsNodePort) 0) (lt (int $.Values.haproxy.service.readTlsNodePort) 30000))) }}
haproxy.service.readTlsNodePort|{{ (int $.Values.haproxy.service.readTlsNodePort) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.node-ports-differ" -}}
{{- if (and $.Values.haproxy.enabled (eq $.Values.haproxy.service.type "NodePort")) }}
{{- if (and (ne (int $.Values.haproxy.service.tlsNodePort) 0) (eq (int $.Values.haproxy.service.tlsNodePort) (int $.Values.haproxy.service.nodePort))) }}
haproxy.service.tlsNodePort|{{ (int $.Values.haproxy.service.tlsNodePort) }}
{{- end }}
{{- if (and (ne (int $.Values.haproxy.service.readNodePort) 0) (or (eq (int $.Values.haproxy.service.readNodePort) (int $.Values.haproxy.service.nodePort)) (eq (int $.Values.haproxy.service.readNodePort) (int $.Values.haproxy.service.tlsNodePort)))) }}
haproxy.service.readNodePort|{{ (int $.Values.haproxy.service.readNodePort) }}
{{- end }}
{{- if (and (ne (int $.Values.haproxy.service.readTlsNodePort) 0) (or (eq (int $.Values.haproxy.service.readTlsNodePort) (int $.Values.haproxy.service.nodePort)) (eq (int $.Values.haproxy.service.readTlsNodePort) (int $.Values.haproxy.service.tlsNodePort)) (eq (int $.Values.haproxy.service.readTlsNodePort) (int $.Values.haproxy.service.readNodePort)))) }}
haproxy.service.readTlsNodePort|{{ (int $.Values.haproxy.service.readTlsNodePort) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.node-ports-are-not-those-of-pods.haproxy.service.nodePort" -}}
{{- if (and (and $.Values.haproxy.enabled (eq $.Values.haproxy.service.type "NodePort")) (eq $.Values.outside.type "NodePort") (ge (int $.Values.haproxy.service.nodePort) (int $.Values.outside.firstNodePort)) (lt (int $.Values.haproxy.service.nodePort) (add (int $.Values.outside.firstNodePort) 20))) }}
haproxy.service.nodePort|{{ (int $.Values.haproxy.service.nodePort) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.node-ports-are-not-those-of-pods.haproxy.service.tlsNodePort" -}}
{{- if (and (and $.Values.haproxy.enabled (eq $.Values.haproxy.service.type "NodePort")) (eq $.Values.outside.type "NodePort") (ge (int $.Values.haproxy.service.tlsNodePort) (int $.Values.outside.firstNodePort)) (lt (int $.Values.haproxy.service.tlsNodePort) (add (int $.Values.outside.firstNodePort) 20))) }}
haproxy.service.tlsNodePort|{{ (int $.Values.haproxy.service.tlsNodePort) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.node-ports-are-not-those-of-pods.haproxy.service.readNodePort" -}}
{{- if (and (and $.Values.haproxy.enabled (eq $.Values.haproxy.service.type "NodePort")) (eq $.Values.outside.type "NodePort") (ge (int $.Values.haproxy.service.readNodePort) (int $.Values.outside.firstNodePort)) (lt (int $.Values.haproxy.service.readNodePort) (add (int $.Values.outside.firstNodePort) 20))) }}
haproxy.service.readNodePort|{{ (int $.Values.haproxy.service.readNodePort) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.node-ports-are-not-those-of-pods.haproxy.service.readTlsNodePort" -}}
{{- if (and (and $.Values.haproxy.enabled (eq $.Values.haproxy.service.type "NodePort")) (eq $.Values.outside.type "NodePort") (ge (int $.Values.haproxy.service.readTlsNodePort) (int $.Values.outside.firstNodePort)) (lt (int $.Values.haproxy.service.readTlsNodePort) (add (int $.Values.outside.firstNodePort) 20))) }}
haproxy.service.readTlsNodePort|{{ (int $.Values.haproxy.service.readTlsNodePort) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.requests-are-within-limits.server" -}}
{{- $resources := .Values.server.resources }}
{{- if gt (include "redis-sentinel.mebibytes" $resources.requests.memory | int) (include "redis-sentinel.mebibytes" $resources.limits.memory | int) }}
server.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "redis-sentinel.quantity" $request | float64) (include "redis-sentinel.quantity" $limit | float64)) }}
server.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "redis-sentinel.thousandths" $resources.requests.cpu | int) (include "redis-sentinel.thousandths" $resources.limits.cpu | int) }}
server.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.requests-are-within-limits.sentinels" -}}
{{- $resources := .Values.sentinels.resources }}
{{- if gt (include "redis-sentinel.mebibytes" $resources.requests.memory | int) (include "redis-sentinel.mebibytes" $resources.limits.memory | int) }}
sentinels.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "redis-sentinel.quantity" $request | float64) (include "redis-sentinel.quantity" $limit | float64)) }}
sentinels.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "redis-sentinel.thousandths" $resources.requests.cpu | int) (include "redis-sentinel.thousandths" $resources.limits.cpu | int) }}
sentinels.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.requests-are-within-limits.haproxy" -}}
{{- $resources := .Values.haproxy.resources }}
{{- if gt (include "redis-sentinel.mebibytes" $resources.requests.memory | int) (include "redis-sentinel.mebibytes" $resources.limits.memory | int) }}
haproxy.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "redis-sentinel.quantity" $request | float64) (include "redis-sentinel.quantity" $limit | float64)) }}
haproxy.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "redis-sentinel.thousandths" $resources.requests.cpu | int) (include "redis-sentinel.thousandths" $resources.limits.cpu | int) }}
haproxy.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.requests-are-within-limits.metrics" -}}
{{- $resources := .Values.metrics.resources }}
{{- if gt (include "redis-sentinel.mebibytes" $resources.requests.memory | int) (include "redis-sentinel.mebibytes" $resources.limits.memory | int) }}
metrics.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "redis-sentinel.quantity" $request | float64) (include "redis-sentinel.quantity" $limit | float64)) }}
metrics.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "redis-sentinel.thousandths" $resources.requests.cpu | int) (include "redis-sentinel.thousandths" $resources.limits.cpu | int) }}
metrics.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.requests-are-within-limits.hook" -}}
{{- $resources := .Values.hook.resources }}
{{- if gt (include "redis-sentinel.mebibytes" $resources.requests.memory | int) (include "redis-sentinel.mebibytes" $resources.limits.memory | int) }}
hook.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "redis-sentinel.quantity" $request | float64) (include "redis-sentinel.quantity" $limit | float64)) }}
hook.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "redis-sentinel.thousandths" $resources.requests.cpu | int) (include "redis-sentinel.thousandths" $resources.limits.cpu | int) }}
hook.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.labels-are-not-owned.commonLabels" -}}
{{- range $key, $value := $.Values.commonLabels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
commonLabels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.labels-are-not-owned.server.pod.labels" -}}
{{- range $key, $value := $.Values.server.pod.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
server.pod.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.labels-are-not-owned.sentinels.pod.labels" -}}
{{- range $key, $value := $.Values.sentinels.pod.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
sentinels.pod.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.labels-are-not-owned.haproxy.pod.labels" -}}
{{- range $key, $value := $.Values.haproxy.pod.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
haproxy.pod.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.labels-are-not-owned.metrics.serviceMonitor.labels" -}}
{{- range $key, $value := $.Values.metrics.serviceMonitor.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
metrics.serviceMonitor.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.labels-are-not-owned.hook.labels" -}}
{{- range $key, $value := $.Values.hook.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
hook.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.annotations-are-not-hooks.commonAnnotations" -}}
{{- range $key, $value := $.Values.commonAnnotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
commonAnnotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.annotations-are-not-hooks.server.pod.annotations" -}}
{{- range $key, $value := $.Values.server.pod.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
server.pod.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.annotations-are-not-hooks.sentinels.pod.annotations" -}}
{{- range $key, $value := $.Values.sentinels.pod.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
sentinels.pod.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.annotations-are-not-hooks.haproxy.pod.annotations" -}}
{{- range $key, $value := $.Values.haproxy.pod.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
haproxy.pod.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.annotations-are-not-hooks.haproxy.service.annotations" -}}
{{- range $key, $value := $.Values.haproxy.service.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
haproxy.service.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.annotations-are-not-hooks.outside.annotations" -}}
{{- range $key, $value := $.Values.outside.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
outside.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.annotations-are-not-hooks.hook.annotations" -}}
{{- range $key, $value := $.Values.hook.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
hook.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.environment-is-distinct.server" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.server.pod.env }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (or (hasPrefix "MIDSHIPS_" (default "" $item.name | toString))) (and (hasKey (default (dict) $item) "value") (hasKey (default (dict) $item) "valueFrom"))) }}
server.pod.env[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.volumes-are-distinct.server" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.server.pod.volumes }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (eq (default "" $item.name | toString) "certificates" "configuration" "data" "password" "run" "scripts" "temporary")) }}
server.pod.volumes[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.mounted-volumes-exist.server" -}}
{{- $volumes := dict }}
{{- range $index, $item := $.Values.server.pod.volumes }}
{{- $_ := set $volumes (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.server.pod.volumeMounts }}
{{- if (not (hasKey $volumes (default "" $item.name | toString))) }}
server.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.mounts-are-not-owned.server" -}}
{{- range $index, $item := $.Values.server.pod.volumeMounts }}
{{- if (eq (regexReplaceAll "/+$" (default "" $item.mountPath | toString) "") "/config/password" "/config/server" "/config/tls" "/data" "/run/redis" "/scripts" "/tmp") }}
server.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.mountPath | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.network-clients-select" -}}
{{- range $index, $item := $.Values.networkPolicy.clients }}
{{- if (and (not $item.namespaces) (not $item.pods) (not $item.cidr)) }}
networkPolicy.clients[{{ $index }}]|{{ "no labels" }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.text-is-printable" -}}
{{- include "redis-sentinel.unprintable" (list "" (omit .Values "global")) }}
{{- end }}

{{- define "redis-sentinel.rule.alerts-need-metrics" -}}
{{- if (and $.Values.alerts.enabled (not $.Values.metrics.enabled)) }}
alerts.enabled|{{ $.Values.alerts.enabled }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.alerts-need-recent-samples" -}}
{{- if (and $.Values.alerts.enabled (gt (int $.Values.metrics.serviceMonitor.intervalSeconds) 120)) }}
metrics.serviceMonitor.intervalSeconds|{{ (int $.Values.metrics.serviceMonitor.intervalSeconds) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.alert-labels-are-not-reserved" -}}
{{- range $key, $value := $.Values.alerts.labels }}
{{- if (eq $key "alertname" "alertstate" "severity" "namespace" "release" "chart" "midships_cluster" "pod" "persistentvolumeclaim" "job_name" "node_id" "topic" "consumer_group") }}
alerts.labels.{{ $key }}|{{ "a reserved label" }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.bundled-modules-exist" -}}
{{- if (and (eq $.Values.tuning.bundledModules "Enabled") (not (include "redis-sentinel.implied" $ | fromYaml).hasBundledModules)) }}
tuning.bundledModules|{{ (printf "Enabled with %v" $.Values.version) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.disabled-commands-are-optional" -}}
{{- range $index, $item := $.Values.tuning.disabledCommands }}
{{- if (not (eq (upper (default "" $item | toString)) "DEBUG" "EVAL" "EVALSHA" "FCALL" "FLUSHALL" "FLUSHDB" "HKEYS" "HVALS" "KEYS" "LOLWUT" "MONITOR" "MOVE" "PFDEBUG" "PFSELFTEST" "RANDOMKEY" "SAVE" "SHUTDOWN" "SORT" "SWAPDB")) }}
tuning.disabledCommands[{{ $index }}]|{{ (default "" $item | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.acl-users-are-valid" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.authentication.users }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (not (include "redis-sentinel.implied" $ | fromYaml).hasUsers) }}
authentication.users[{{ $index }}]|{{ (printf "a user with %v" $.Values.version) }}
{{- else if (or (hasKey $seen $identity) (eq (default "" $item.name | toString) "default")) }}
authentication.users[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- else if (or (contains " >" (printf " %v " (lower (default "" $item.rules | toString)))) (contains " <" (printf " %v " (lower (default "" $item.rules | toString)))) (contains " #" (printf " %v " (lower (default "" $item.rules | toString)))) (contains " !" (printf " %v " (lower (default "" $item.rules | toString)))) (contains " nopass " (printf " %v " (lower (default "" $item.rules | toString)))) (contains " resetpass " (printf " %v " (lower (default "" $item.rules | toString)))) (contains " reset " (printf " %v " (lower (default "" $item.rules | toString))))) }}
authentication.users[{{ $index }}].rules|{{ "a rule that changes passwords" }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.confirmation-matches-role" -}}
{{- if (and (eq $.Values.replication.role "Standby") $.Values.replication.forcePromotion) }}
replication.forcePromotion|{{ (printf "true with role %v" $.Values.replication.role) }}
{{- end }}
{{- if (and (not (eq $.Values.replication.role "Standby")) $.Values.replication.discardLocalData) }}
replication.discardLocalData|{{ (printf "true with role %v" $.Values.replication.role) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.takeover-has-role" -}}
{{- if (and $.Values.takeover.enabled (eq $.Values.replication.role "None")) }}
replication.role|{{ $.Values.replication.role }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.majority-survives-zone-loss.sentinels.count" -}}
{{- if (and $.Values.zones.enabled (ge (mul (div (add (int $.Values.sentinels.count) (int $.Values.zones.count) -1) (int $.Values.zones.count)) 2) (int $.Values.sentinels.count))) }}
sentinels.count|{{ (printf "%v of %v members in one of %v zones" (div (add (int $.Values.sentinels.count) (int $.Values.zones.count) -1) (int $.Values.zones.count)) (int $.Values.sentinels.count) (int $.Values.zones.count)) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.writes-survive-zone-loss" -}}
{{- if (and $.Values.zones.enabled (gt (int $.Values.zones.count) 2)) }}
{{- if (gt (int $.Values.sentinels.quorum) (sub (int $.Values.sentinels.count) (div (add (int $.Values.sentinels.count) (int $.Values.zones.count) -1) (int $.Values.zones.count)))) }}
sentinels.quorum|{{ (printf "%v with %v left" (int $.Values.sentinels.quorum) (sub (int $.Values.sentinels.count) (div (add (int $.Values.sentinels.count) (int $.Values.zones.count) -1) (int $.Values.zones.count)))) }}
{{- end }}
{{- if (gt (int $.Values.servers.minReplicas) (sub (int $.Values.servers.replicas) (div (add (add (int $.Values.servers.replicas) 1) (int $.Values.zones.count) -1) (int $.Values.zones.count)))) }}
servers.minReplicas|{{ (printf "%v with %v left" (int $.Values.servers.minReplicas) (sub (int $.Values.servers.replicas) (div (add (add (int $.Values.servers.replicas) 1) (int $.Values.zones.count) -1) (int $.Values.zones.count)))) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.site-role-needs-version-6-2" -}}
{{- if (and (not (eq $.Values.replication.role "None")) (not (include "redis-sentinel.implied" $ | fromYaml).hasSentinelNames)) }}
replication.role|{{ (printf "%v with %v" $.Values.replication.role $.Values.version) }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.schedule-ranges-ascend" -}}
{{- $schedule := (.Values.selfHealing).schedule | default "" }}
{{- $numbers := dict "sun" 0 "mon" 1 "tue" 2 "wed" 3 "thu" 4 "fri" 5 "sat" 6 "jan" 1 "feb" 2 "mar" 3 "apr" 4 "may" 5 "jun" 6 "jul" 7 "aug" 8 "sep" 9 "oct" 10 "nov" 11 "dec" 12 }}
{{- $descends := false }}
{{- range regexFindAll "[a-z0-9]+-[a-z0-9]+" (lower $schedule) -1 }}
{{- $ends := split "-" . }}
{{- $descends = or $descends (gt (get $numbers $ends._0 | default (atoi $ends._0)) (get $numbers $ends._1 | default (atoi $ends._1))) }}
{{- end }}
{{- if $descends }}
selfHealing.schedule|{{ $schedule }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.backup-schedule-ranges-ascend" -}}
{{- $schedule := (.Values.backup).schedule | default "" }}
{{- $numbers := dict "sun" 0 "mon" 1 "tue" 2 "wed" 3 "thu" 4 "fri" 5 "sat" 6 "jan" 1 "feb" 2 "mar" 3 "apr" 4 "may" 5 "jun" 6 "jul" 7 "aug" 8 "sep" 9 "oct" 10 "nov" 11 "dec" 12 }}
{{- $descends := false }}
{{- range regexFindAll "[a-z0-9]+-[a-z0-9]+" (lower $schedule) -1 }}
{{- $ends := split "-" . }}
{{- $descends = or $descends (gt (get $numbers $ends._0 | default (atoi $ends._0)) (get $numbers $ends._1 | default (atoi $ends._1))) }}
{{- end }}
{{- if $descends }}
backup.schedule|{{ $schedule }}
{{- end }}
{{- $schedule := ((.Values.backup).drill).schedule | default "" }}
{{- $numbers := dict "sun" 0 "mon" 1 "tue" 2 "wed" 3 "thu" 4 "fri" 5 "sat" 6 "jan" 1 "feb" 2 "mar" 3 "apr" 4 "may" 5 "jun" 6 "jul" 7 "aug" 8 "sep" 9 "oct" 10 "nov" 11 "dec" 12 }}
{{- $descends := false }}
{{- range regexFindAll "[a-z0-9]+-[a-z0-9]+" (lower $schedule) -1 }}
{{- $ends := split "-" . }}
{{- $descends = or $descends (gt (get $numbers $ends._0 | default (atoi $ends._0)) (get $numbers $ends._1 | default (atoi $ends._1))) }}
{{- end }}
{{- if $descends }}
backup.drill.schedule|{{ $schedule }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.drill-can-decrypt" -}}
{{- if (and $.Values.backup.drill.enabled $.Values.backup.encryption.recipients (not $.Values.backup.encryption.identitySecretName)) }}
backup.encryption.identitySecretName|{{ "no value" }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.service-names-are-free" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.extraServices }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (or (eq (default "" $item.name | toString) (include "redis-sentinel.fullName" $)) (and (not (eq (trimPrefix (printf "%v-" (include "redis-sentinel.fullName" $)) (default "" $item.name | toString)) (default "" $item.name | toString))) (eq (splitList "-" (trimPrefix (printf "%v-" (include "redis-sentinel.fullName" $)) (default "" $item.name | toString)) | first) "haproxy" "metrics" "outside" "sentinel" "server" "servers" "shard")))) }}
extraServices[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.master-service-has-haproxy" -}}
{{- range $index, $item := $.Values.extraServices }}
{{- if (and (eq (default "" $item.role | toString) "Master") (not $.Values.haproxy.enabled)) }}
extraServices[{{ $index }}].role|{{ (default "" $item.role | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.env-from-has-one-source.server" -}}
{{- range $index, $item := $.Values.server.pod.envFrom }}
{{- if (eq (not $item.secretRef) (not $item.configMapRef)) }}
server.pod.envFrom[{{ $index }}]|{{ (ternary "no source" "two sources" (not $item.secretRef)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.service-account-is-free" -}}
{{- if (and (not (eq (trimPrefix (printf "%v-" (include "redis-sentinel.fullName" $)) $.Values.serviceAccount.name) $.Values.serviceAccount.name)) (eq (splitList "-" (trimPrefix (printf "%v-" (include "redis-sentinel.fullName" $)) $.Values.serviceAccount.name) | first) "after" "backup" "before" "failure" "make" "pre" "preflight" "restore" "standby" "transfer")) }}
serviceAccount.name|{{ $.Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.issuer-kind-exists" -}}
{{- if (and (eq $.Values.tls.issuerRef.group "" "cert-manager.io") (not (eq $.Values.tls.issuerRef.kind "Issuer" "ClusterIssuer"))) }}
tls.issuerRef.kind|{{ $.Values.tls.issuerRef.kind }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.connection-user-is-declared" -}}
{{- $users := dict }}
{{- range $index, $item := $.Values.authentication.users }}
{{- $_ := set $users (default "" $item.name | toString) 1 }}
{{- end }}
{{- if (and $.Values.connectionSecret.user (not (hasKey $users $.Values.connectionSecret.user))) }}
connectionSecret.user|{{ $.Values.connectionSecret.user }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.stop-keeps-data" -}}
{{- if (and $.Values.stopped (not $.Values.allowDataLossOnStop) (or (eq $.Values.persistence.storage.mode "EmptyDir") (eq $.Values.persistence.mode "None"))) }}
stopped|{{ $.Values.stopped }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.recording-is-possible" -}}
{{- if (and $.Values.backup.enabled $.Values.backup.continuous.enabled (eq $.Values.version "Redis 5.0.6" "Redis 6.0" "Redis 6.2")) }}
backup.continuous.enabled|{{ "true" }}
{{- end }}
{{- end }}

{{- define "redis-sentinel.rule.image-matches-version" -}}
{{- $image := .Values.server.image }}
{{- $other := ternary "valkey/valkey" "library/redis" (hasPrefix "Redis" .Values.version) }}
{{- if hasSuffix $other (ternary "library/redis" $image.repository (eq $image.repository "redis")) }}
server.image.repository|{{ $image.repository }} with version {{ .Values.version }}
{{- end }}
{{- $wanted := regexFind "[0-9]+\\.[0-9]+" .Values.version }}
{{- $name := regexFind "^[^_@-]*" (trimPrefix "v" $image.tag) }}
{{- $name = get (dict "5" "5.0" "6" "6.2") $name | default $name }}
{{- $floats := not (contains "@" $image.tag) }}
{{- $wrong := and $floats (regexMatch "^(latest|alpine|bookworm|trixie)" $name) }}
{{- if regexMatch "^[2-9]$" $name }}
{{- $wrong = or $floats (not (hasPrefix $name $wanted)) }}
{{- else if regexMatch "^[2-9]\\." $name }}
{{- $wrong = not (hasPrefix (print $wanted ".") (print $name ".")) }}
{{- end }}
{{- if $wrong }}
server.image.tag|{{ $image.tag }} with version {{ .Values.version }}
{{- end }}
{{- end }}

{{/* The violated advisories, as a JSON object of messages by path. Reads only the values. */}}
{{- define "redis-sentinel.advisories" -}}
{{- $found := dict }}
{{- range include "redis-sentinel.rule.image-matches-version" . | splitList "\n" | compact }}
{{- $parts := splitn "|" 2 . }}
{{- $_ := set $found $parts._0 (print $parts._0 ": found " $parts._1 "; allowed: an image with the product, major and minor version that the version field names; set version to match the image, or clear server.image.tag and server.image.repository; on an existing release, do not move to an older image") }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{/*
The violations that this install or upgrade introduces. `helm template` and Argo CD report every render as an install and cannot
look anything up, so the pre-upgrade Job refuses them there. With a cluster, a list lookup is never empty, even if it has no items.
*/}}
{{- define "redis-sentinel.newViolations" -}}
{{- $found := include "redis-sentinel.advisories" . | fromJson }}
{{- $new := dict }}
{{- if $found }}
{{- $stored := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-after" (include "redis-sentinel.fullName" .)) }}
{{- $old := get (dig "data" "desired.json" "{}" $stored | fromJson) "values" }}
{{- if $old }}
{{- $new = $found }}
{{- range $path, $_ := include "redis-sentinel.advisories" (dict "Values" $old) | fromJson }}
{{- $new = omit $new $path }}
{{- end }}
{{- else if and .Release.IsInstall (lookup "v1" "ConfigMap" .Release.Namespace "") }}
{{- $new = $found }}
{{- end }}
{{- end }}
{{- toJson $new }}
{{- end }}

{{/* Reports characters that would not stay text. Takes a list of a path and its value. */}}
{{- define "redis-sentinel.unprintable" -}}
{{- $path := first . }}
{{- $value := last . }}
{{- if kindIs "string" $value }}
{{- $verbatim := ternary `\x00-\x08\x0a-\x1f` "" (regexMatch `^[^.]+\.configuration(\.|$)` $path) }}
{{- with regexFind (printf `[%s\x7f-\x9f\x{2028}\x{2029}\x{fffe}\x{ffff}]` $verbatim) $value }}
{{ $path }}|the character {{ printf "%+q" . }}
{{- end }}
{{- else if regexMatch `[\\\x7f-\x9f\x{fffe}\x{ffff}]` (toJson $value) }}
{{- range $key, $member := $value }}
{{- if kindIs "string" $key }}
{{- include "redis-sentinel.unprintable" (list $path $key) }}
{{- include "redis-sentinel.unprintable" (list (print $path "." $key | trimPrefix ".") $member) }}
{{- else }}
{{- include "redis-sentinel.unprintable" (list (printf "%s[%d]" $path $key) $member) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Everything that is refused, at once. What does not matter with these values is not looked at. */}}
{{- define "redis-sentinel.refuse" -}}
{{- $findings := list }}
{{- $hidden := list }}
{{- if not (and true (has (toString (.Values.metrics).enabled) (list "true"))) }}
{{- $hidden = append $hidden "sentinels.metrics" }}
{{- end }}
{{- if not (and true (has (toString (.Values.sentinels).storage.mode) (list "EmptyDir" "StorageClass"))) }}
{{- $hidden = append $hidden "sentinels.storage.size" }}
{{- end }}
{{- if not (and true (has (toString (.Values.sentinels).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "sentinels.storage.className" }}
{{- end }}
{{- if not (and true (has (toString (.Values.sentinels).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "sentinels.storage.accessMode" }}
{{- end }}
{{- if not (and true (has (toString (.Values.sentinels).storage.mode) (list "HostPath"))) }}
{{- $hidden = append $hidden "sentinels.storage.hostPath" }}
{{- end }}
{{- if not (and true (has (toString (.Values.sentinels).storage.mode) (list "HostPath"))) }}
{{- $hidden = append $hidden "sentinels.storage.lostNodes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.sentinels).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "sentinels.storage.onScaleIn" }}
{{- end }}
{{- if not (and true (has (toString (.Values.sentinels).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "sentinels.storage.onUninstall" }}
{{- end }}
{{- if not (and true (has (toString (.Values.persistence).mode) (list "Snapshots" "Both"))) }}
{{- $hidden = append $hidden "persistence.savePoints" }}
{{- end }}
{{- if not (and true (has (toString (.Values.persistence).mode) (list "AppendOnly" "Both"))) }}
{{- $hidden = append $hidden "persistence.flush" }}
{{- end }}
{{- if not (and true (has (toString (.Values.persistence).mode) (list "AppendOnly" "Both"))) }}
{{- $hidden = append $hidden "persistence.rewritePercent" }}
{{- end }}
{{- if not (and true (has (toString (.Values.persistence).mode) (list "AppendOnly" "Both"))) }}
{{- $hidden = append $hidden "persistence.rewriteLeastMegabytes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.persistence).storage.mode) (list "EmptyDir" "StorageClass"))) }}
{{- $hidden = append $hidden "persistence.storage.size" }}
{{- end }}
{{- if not (and true (has (toString (.Values.persistence).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "persistence.storage.className" }}
{{- end }}
{{- if not (and true (has (toString (.Values.persistence).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "persistence.storage.accessMode" }}
{{- end }}
{{- if not (and true (has (toString (.Values.persistence).storage.mode) (list "HostPath"))) }}
{{- $hidden = append $hidden "persistence.storage.hostPath" }}
{{- end }}
{{- if not (and true (has (toString (.Values.persistence).storage.mode) (list "HostPath"))) }}
{{- $hidden = append $hidden "persistence.storage.lostNodes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.persistence).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "persistence.storage.onScaleIn" }}
{{- end }}
{{- if not (and true (has (toString (.Values.persistence).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "persistence.storage.onUninstall" }}
{{- end }}
{{- if not (and true (has (toString (.Values.authentication).source) (list "Secret"))) }}
{{- $hidden = append $hidden "authentication.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.authentication).source) (list "Secret"))) }}
{{- $hidden = append $hidden "authentication.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.networkPolicy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "networkPolicy.clients" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).type) (list "NodePort"))) }}
{{- $hidden = append $hidden "outside.firstNodePort" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).type) (list "LoadBalancer"))) }}
{{- $hidden = append $hidden "outside.loadBalancerClass" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).type) (list "LoadBalancer"))) }}
{{- $hidden = append $hidden "outside.sourceRanges" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).type) (list "LoadBalancer"))) }}
{{- $hidden = append $hidden "outside.externalDns" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).type) (list "NodePort" "LoadBalancer"))) }}
{{- $hidden = append $hidden "outside.annotations" }}
{{- end }}
{{- if not (and true (has (toString (.Values.haproxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "haproxy.replicas" }}
{{- end }}
{{- if not (and true (has (toString (.Values.haproxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "haproxy.maxConnections" }}
{{- end }}
{{- if not (and true (has (toString (.Values.haproxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "haproxy.service" }}
{{- end }}
{{- if not (and true (has (toString (.Values.haproxy).enabled) (list "true")) (has (toString (.Values.haproxy).service.type) (list "NodePort"))) }}
{{- $hidden = append $hidden "haproxy.service.nodePort" }}
{{- end }}
{{- if not (and true (has (toString (.Values.haproxy).enabled) (list "true")) (has (toString (.Values.haproxy).service.type) (list "NodePort"))) }}
{{- $hidden = append $hidden "haproxy.service.tlsNodePort" }}
{{- end }}
{{- if not (and true (has (toString (.Values.haproxy).enabled) (list "true")) (has (toString (.Values.haproxy).service.type) (list "NodePort"))) }}
{{- $hidden = append $hidden "haproxy.service.readNodePort" }}
{{- end }}
{{- if not (and true (has (toString (.Values.haproxy).enabled) (list "true")) (has (toString (.Values.haproxy).service.type) (list "NodePort"))) }}
{{- $hidden = append $hidden "haproxy.service.readTlsNodePort" }}
{{- end }}
{{- if not (and true (has (toString (.Values.haproxy).enabled) (list "true")) (has (toString (.Values.haproxy).service.type) (list "LoadBalancer"))) }}
{{- $hidden = append $hidden "haproxy.service.loadBalancerClass" }}
{{- end }}
{{- if not (and true (has (toString (.Values.haproxy).enabled) (list "true")) (has (toString (.Values.haproxy).service.type) (list "LoadBalancer"))) }}
{{- $hidden = append $hidden "haproxy.service.sourceRanges" }}
{{- end }}
{{- if not (and true (has (toString (.Values.haproxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "haproxy.image" }}
{{- end }}
{{- if not (and true (has (toString (.Values.haproxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "haproxy.resources" }}
{{- end }}
{{- if not (and true (has (toString (.Values.haproxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "haproxy.pod" }}
{{- end }}
{{- if not (and true (has (toString (.Values.metrics).enabled) (list "true"))) }}
{{- $hidden = append $hidden "metrics.image" }}
{{- end }}
{{- if not (and true (has (toString (.Values.metrics).enabled) (list "true"))) }}
{{- $hidden = append $hidden "metrics.resources" }}
{{- end }}
{{- if not (and true (has (toString (.Values.metrics).enabled) (list "true"))) }}
{{- $hidden = append $hidden "metrics.serviceMonitor" }}
{{- end }}
{{- if not (and true (has (toString (.Values.metrics).enabled) (list "true")) (has (toString (.Values.metrics).serviceMonitor.enabled) (list "true"))) }}
{{- $hidden = append $hidden "metrics.serviceMonitor.intervalSeconds" }}
{{- end }}
{{- if not (and true (has (toString (.Values.metrics).enabled) (list "true")) (has (toString (.Values.metrics).serviceMonitor.enabled) (list "true"))) }}
{{- $hidden = append $hidden "metrics.serviceMonitor.labels" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.format" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.resourceLabels" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.labels" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.annotations" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.runbookUrl" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.disabled" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.severities" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.durations" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.thresholds" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.webhook" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).webhook.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.webhook.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).webhook.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.webhook.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).webhook.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.webhook.minimumSeverity" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.dingTalk" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).dingTalk.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.dingTalk.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).dingTalk.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.dingTalk.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).dingTalk.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.dingTalk.minimumSeverity" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.feishu" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).feishu.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.feishu.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).feishu.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.feishu.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).feishu.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.feishu.minimumSeverity" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.weCom" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).weCom.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.weCom.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).weCom.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.weCom.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).weCom.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.weCom.minimumSeverity" }}
{{- end }}
{{- if not (and true (has (toString (.Values.grafanaDashboard).enabled) (list "true"))) }}
{{- $hidden = append $hidden "grafanaDashboard.labels" }}
{{- end }}
{{- if not (and true (has (toString (.Values.grafanaDashboard).enabled) (list "true"))) }}
{{- $hidden = append $hidden "grafanaDashboard.annotations" }}
{{- end }}
{{- if not (and true (has (toString (.Values.zones).enabled) (list "true"))) }}
{{- $hidden = append $hidden "zones.count" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Standby"))) }}
{{- $hidden = append $hidden "replication.primaryHost" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Standby"))) }}
{{- $hidden = append $hidden "replication.primaryPort" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Primary" "Standby"))) }}
{{- $hidden = append $hidden "replication.forcePromotion" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Primary" "Standby"))) }}
{{- $hidden = append $hidden "replication.discardLocalData" }}
{{- end }}
{{- if not (and true (has (toString (.Values.takeover).enabled) (list "true"))) }}
{{- $hidden = append $hidden "takeover.sourceWrites" }}
{{- end }}
{{- if not (and true (has (toString (.Values.takeover).enabled) (list "true"))) }}
{{- $hidden = append $hidden "takeover.authentication" }}
{{- end }}
{{- if not (and true (has (toString (.Values.selfHealing).enabled) (list "true"))) }}
{{- $hidden = append $hidden "selfHealing.schedule" }}
{{- end }}
{{- if not (and true (has (toString (.Values.selfHealing).enabled) (list "true"))) }}
{{- $hidden = append $hidden "selfHealing.restarts" }}
{{- end }}
{{- if not (and true (has (toString (.Values.selfHealing).enabled) (list "true"))) }}
{{- $hidden = append $hidden "selfHealing.rebuildAfterNodeLoss" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.schedule" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.beforeUpgrade" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.destination" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3"))) }}
{{- $hidden = append $hidden "backup.destination.s3" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "Secret"))) }}
{{- $hidden = append $hidden "backup.destination.s3.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "backup.destination.s3.roleArn" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "backup.destination.s3.stsEndpoint" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "backup.destination.s3.audience" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "PVC"))) }}
{{- $hidden = append $hidden "backup.destination.claimName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.retention" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.compression" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.encryption" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.timeoutMinutes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.drill" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).drill.enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.drill.schedule" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.continuous" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).continuous.enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.continuous.keepHours" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).continuous.enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.continuous.baseIntervalHours" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).continuous.enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.continuous.bufferMegabytes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.source" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3"))) }}
{{- $hidden = append $hidden "restore.source.s3" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "Secret"))) }}
{{- $hidden = append $hidden "restore.source.s3.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "restore.source.s3.roleArn" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "restore.source.s3.stsEndpoint" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "restore.source.s3.audience" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "PVC"))) }}
{{- $hidden = append $hidden "restore.source.claimName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.release" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.backup" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.files" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.identitySecretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.timeoutMinutes" }}
{{- end }}
{{- if not (and true (has (toString .Values.stopped) (list "true"))) }}
{{- $hidden = append $hidden "allowDataLossOnStop" }}
{{- end }}
{{- if not (and true (has (toString (.Values.connectionSecret).enabled) (list "true"))) }}
{{- $hidden = append $hidden "connectionSecret.user" }}
{{- end }}
{{- if not (and true (has (toString (.Values.logFiles).enabled) (list "true"))) }}
{{- $hidden = append $hidden "logFiles.sizeMegabytes" }}
{{- end }}
{{- if and (and true (has (toString (.Values.sentinels).storage.mode) (list "HostPath"))) (empty .Values.sentinels.storage.hostPath) }}
{{- $findings = append $findings "sentinels.storage.hostPath: found no value; allowed: a value when sentinels.storage.mode == HostPath; set the field, or change sentinels.storage.mode" }}
{{- end }}
{{- if and (and true (has (toString (.Values.persistence).mode) (list "Snapshots" "Both"))) (empty .Values.persistence.savePoints) }}
{{- $findings = append $findings "persistence.savePoints: found no value; allowed: a value when persistence.mode in [Snapshots, Both]; set the field, or change persistence.mode" }}
{{- end }}
{{- if and (and true (has (toString (.Values.persistence).storage.mode) (list "HostPath"))) (empty .Values.persistence.storage.hostPath) }}
{{- $findings = append $findings "persistence.storage.hostPath: found no value; allowed: a value when persistence.storage.mode == HostPath; set the field, or change persistence.storage.mode" }}
{{- end }}
{{- if and (and true (has (toString (.Values.authentication).source) (list "Secret"))) (empty .Values.authentication.secretName) }}
{{- $findings = append $findings "authentication.secretName: found no value; allowed: a value when authentication.source == Secret; set the field, or change authentication.source" }}
{{- end }}
{{- if and (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).webhook.enabled) (list "true"))) (empty .Values.alerts.webhook.secretName) }}
{{- $findings = append $findings "alerts.webhook.secretName: found no value; allowed: a value when alerts.enabled == true && alerts.webhook.enabled == true; set the field, or change alerts.webhook.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).dingTalk.enabled) (list "true"))) (empty .Values.alerts.dingTalk.secretName) }}
{{- $findings = append $findings "alerts.dingTalk.secretName: found no value; allowed: a value when alerts.enabled == true && alerts.dingTalk.enabled == true; set the field, or change alerts.dingTalk.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).feishu.enabled) (list "true"))) (empty .Values.alerts.feishu.secretName) }}
{{- $findings = append $findings "alerts.feishu.secretName: found no value; allowed: a value when alerts.enabled == true && alerts.feishu.enabled == true; set the field, or change alerts.feishu.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).weCom.enabled) (list "true"))) (empty .Values.alerts.weCom.secretName) }}
{{- $findings = append $findings "alerts.weCom.secretName: found no value; allowed: a value when alerts.enabled == true && alerts.weCom.enabled == true; set the field, or change alerts.weCom.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.replication).role) (list "Standby"))) (empty .Values.replication.primaryHost) }}
{{- $findings = append $findings "replication.primaryHost: found no value; allowed: a value when replication.role == Standby; set the field, or change replication.role" }}
{{- end }}
{{- if and (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3"))) (empty .Values.backup.destination.s3.bucket) }}
{{- $findings = append $findings "backup.destination.s3.bucket: found no value; allowed: a value when backup.enabled == true && backup.destination.type == S3; set the field, or change backup.destination.type" }}
{{- end }}
{{- if and (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "Secret"))) (empty .Values.backup.destination.s3.secretName) }}
{{- $findings = append $findings "backup.destination.s3.secretName: found no value; allowed: a value when backup.enabled == true && backup.destination.type == S3 && backup.destination.s3.authentication == Secret; set the field, or change backup.destination.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "WebIdentity"))) (empty .Values.backup.destination.s3.roleArn) }}
{{- $findings = append $findings "backup.destination.s3.roleArn: found no value; allowed: a value when backup.enabled == true && backup.destination.type == S3 && backup.destination.s3.authentication == WebIdentity; set the field, or change backup.destination.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "PVC"))) (empty .Values.backup.destination.claimName) }}
{{- $findings = append $findings "backup.destination.claimName: found no value; allowed: a value when backup.enabled == true && backup.destination.type == PVC; set the field, or change backup.destination.type" }}
{{- end }}
{{- if and (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3"))) (empty .Values.restore.source.s3.bucket) }}
{{- $findings = append $findings "restore.source.s3.bucket: found no value; allowed: a value when restore.enabled == true && restore.source.type == S3; set the field, or change restore.source.type" }}
{{- end }}
{{- if and (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "Secret"))) (empty .Values.restore.source.s3.secretName) }}
{{- $findings = append $findings "restore.source.s3.secretName: found no value; allowed: a value when restore.enabled == true && restore.source.type == S3 && restore.source.s3.authentication == Secret; set the field, or change restore.source.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "WebIdentity"))) (empty .Values.restore.source.s3.roleArn) }}
{{- $findings = append $findings "restore.source.s3.roleArn: found no value; allowed: a value when restore.enabled == true && restore.source.type == S3 && restore.source.s3.authentication == WebIdentity; set the field, or change restore.source.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "PVC"))) (empty .Values.restore.source.claimName) }}
{{- $findings = append $findings "restore.source.claimName: found no value; allowed: a value when restore.enabled == true && restore.source.type == PVC; set the field, or change restore.source.type" }}
{{- end }}
{{- $violations := list }}
{{- $taken := list }}
{{- $taken = list "sentinel" "metrics" "metrics-password" "owner" "program" }}
{{- range $list, $containers := pick .Values.sentinels.pod "initContainers" "sidecars" }}
{{- range $index, $container := $containers }}
{{- $path := printf "sentinels.pod.%s[%d].name" $list $index }}
{{- if has .name $taken }}
{{- $violations = append $violations (list $path (print $path ": found " .name "; allowed: each name once, and none that the chart's own containers use; rename the container")) }}
{{- end }}
{{- $taken = append $taken .name }}
{{- end }}
{{- end }}
{{- $taken = list "server" "metrics" "metrics-password" "owner" "program" }}
{{- range $list, $containers := pick .Values.server.pod "initContainers" "sidecars" }}
{{- range $index, $container := $containers }}
{{- $path := printf "server.pod.%s[%d].name" $list $index }}
{{- if has .name $taken }}
{{- $violations = append $violations (list $path (print $path ": found " .name "; allowed: each name once, and none that the chart's own containers use; rename the container")) }}
{{- end }}
{{- $taken = append $taken .name }}
{{- end }}
{{- end }}
{{- $taken = list "haproxy" "owner" "program" }}
{{- range $list, $containers := pick .Values.haproxy.pod "initContainers" "sidecars" }}
{{- range $index, $container := $containers }}
{{- $path := printf "haproxy.pod.%s[%d].name" $list $index }}
{{- if has .name $taken }}
{{- $violations = append $violations (list $path (print $path ": found " .name "; allowed: each name once, and none that the chart's own containers use; rename the container")) }}
{{- end }}
{{- $taken = append $taken .name }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.sentinels-are-odd" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: an odd number; raise or lower sentinels.count by one; an even count tolerates no additional failure" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.quorum-is-of-sentinels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or at most sentinels.count; set sentinels.quorum to 0 to use a majority" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.replicas-for-a-write-exist" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most servers.replicas; lower servers.minReplicas or raise servers.replicas; if they are equal, writes are rejected while a replica restarts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.strict-anti-affinity-has-nodes" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: Soft or None when the node selector matches a single node; set antiAffinity to Soft, or widen the nodeSelector; otherwise all pods but one stay Pending" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.sentinels-remember.sentinels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: StorageClass or HostPath, because a Sentinel's votes must survive pod recreation; set sentinels.storage.mode to StorageClass; the smallest volume is enough" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.memory-fits" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a maxmemory of at least 16 MB and at most the memory limit minus 24 MB; raise server.resources.limits.memory or change memory.percent" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.volume-holds-data" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at least 2 times maxmemory with RDB snapshots, or 3 times with AOF, to leave room for rewrites; raise persistence.storage.size or lower memory.percent" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.grace-period-covers-stop" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or at least 60 seconds plus 1 second per 32 MB of the memory limit; set server.pod.terminationGracePeriodSeconds to 0 to derive it automatically; a server that is killed while saving loses data" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.deadline-covers-estimate" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or at least the estimated duration of the longest operation; set hook.deadlineSeconds to 0 to derive it automatically" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.threads-are-of-version-6" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 1 on versions before 6.0; set tuning.threads to 1, or set version to Redis 6.0 or newer" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.tls-is-of-version-6" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: TLS only on version 6.0 or newer; set version to Redis 6.0 or newer, or clear tls.secretName" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.tls-has-certificates.tls" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a Secret with a certificate while tls.enforced is true; set tls.secretName or tls.issuerRef.name, or set tls.enforced to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.configuration-is-not-owned" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that the chart does not manage; remove the key; the chart does not support overriding it" }}
{{- $advice = get (dict
  "tuning.configuration.aclfile" "; allowed: keys that the chart does not manage; remove the key and set authentication.users instead"
  "tuning.configuration.activedefrag" "; allowed: keys that the chart does not manage; remove the key and set tuning.activeDefragmentation instead"
  "tuning.configuration.appendfsync" "; allowed: keys that the chart does not manage; remove the key and set persistence.flush instead"
  "tuning.configuration.appendonly" "; allowed: keys that the chart does not manage; remove the key and set persistence.mode instead"
  "tuning.configuration.auto-aof-rewrite-min-size" "; allowed: keys that the chart does not manage; remove the key and set persistence.rewriteLeastMegabytes instead"
  "tuning.configuration.auto-aof-rewrite-percentage" "; allowed: keys that the chart does not manage; remove the key and set persistence.rewritePercent instead"
  "tuning.configuration.databases" "; allowed: keys that the chart does not manage; remove the key and set tuning.databases instead"
  "tuning.configuration.dir" "; allowed: keys that the chart does not manage; remove the key and set persistence.storage instead"
  "tuning.configuration.hash-max-listpack-entries" "; allowed: keys that the chart does not manage; remove the key and set tuning.compactHashFields instead"
  "tuning.configuration.hash-max-listpack-value" "; allowed: keys that the chart does not manage; remove the key and set tuning.compactHashBytes instead"
  "tuning.configuration.hash-max-ziplist-entries" "; allowed: keys that the chart does not manage; remove the key and set tuning.compactHashFields instead"
  "tuning.configuration.hash-max-ziplist-value" "; allowed: keys that the chart does not manage; remove the key and set tuning.compactHashBytes instead"
  "tuning.configuration.io-threads" "; allowed: keys that the chart does not manage; remove the key and set tuning.threads instead"
  "tuning.configuration.latency-monitor-threshold" "; allowed: keys that the chart does not manage; remove the key and set tuning.latencyMilliseconds instead"
  "tuning.configuration.lazyfree-lazy-eviction" "; allowed: keys that the chart does not manage; remove the key and set tuning.lazyFreeing instead"
  "tuning.configuration.lazyfree-lazy-expire" "; allowed: keys that the chart does not manage; remove the key and set tuning.lazyFreeing instead"
  "tuning.configuration.lazyfree-lazy-server-del" "; allowed: keys that the chart does not manage; remove the key and set tuning.lazyFreeing instead"
  "tuning.configuration.lazyfree-lazy-user-del" "; allowed: keys that the chart does not manage; remove the key and set tuning.lazyFreeing instead"
  "tuning.configuration.lazyfree-lazy-user-flush" "; allowed: keys that the chart does not manage; remove the key and set tuning.lazyFreeing instead"
  "tuning.configuration.loadmodule" "; allowed: keys that the chart does not manage; remove the key and set tuning.modules instead"
  "tuning.configuration.masterauth" "; allowed: keys that the chart does not manage; remove the key and set authentication.source instead"
  "tuning.configuration.maxclients" "; allowed: keys that the chart does not manage; remove the key and set tuning.maxClients instead"
  "tuning.configuration.maxmemory" "; allowed: keys that the chart does not manage; remove the key and set memory.percent instead"
  "tuning.configuration.maxmemory-policy" "; allowed: keys that the chart does not manage; remove the key and set memory.policy instead"
  "tuning.configuration.min-replicas-max-lag" "; allowed: keys that the chart does not manage; remove the key and set servers.minReplicasLagSeconds instead"
  "tuning.configuration.min-replicas-to-write" "; allowed: keys that the chart does not manage; remove the key and set servers.minReplicas instead"
  "tuning.configuration.min-slaves-max-lag" "; allowed: keys that the chart does not manage; remove the key and set servers.minReplicasLagSeconds instead"
  "tuning.configuration.min-slaves-to-write" "; allowed: keys that the chart does not manage; remove the key and set servers.minReplicas instead"
  "tuning.configuration.notify-keyspace-events" "; allowed: keys that the chart does not manage; remove the key and set tuning.keyspaceEvents instead"
  "tuning.configuration.primaryauth" "; allowed: keys that the chart does not manage; remove the key and set authentication.source instead"
  "tuning.configuration.rename-command" "; allowed: keys that the chart does not manage; remove the key and set tuning.disabledCommands instead"
  "tuning.configuration.replica-lazy-flush" "; allowed: keys that the chart does not manage; remove the key and set tuning.lazyFreeing instead"
  "tuning.configuration.requirepass" "; allowed: keys that the chart does not manage; remove the key and set authentication.source instead"
  "tuning.configuration.save" "; allowed: keys that the chart does not manage; remove the key and set persistence.savePoints instead"
  "tuning.configuration.slave-lazy-flush" "; allowed: keys that the chart does not manage; remove the key and set tuning.lazyFreeing instead"
  "tuning.configuration.slowlog-log-slower-than" "; allowed: keys that the chart does not manage; remove the key and set tuning.slowMicroseconds instead"
  "tuning.configuration.slowlog-max-len" "; allowed: keys that the chart does not manage; remove the key and set tuning.slowRemembered instead"
  "tuning.configuration.tcp-keepalive" "; allowed: keys that the chart does not manage; remove the key and set tuning.tcpKeepaliveSeconds instead"
  "tuning.configuration.timeout" "; allowed: keys that the chart does not manage; remove the key and set tuning.timeoutSeconds instead"
  "tuning.configuration.tls-ca-cert-file" "; allowed: keys that the chart does not manage; remove the key and set tls.secretName instead"
  "tuning.configuration.tls-cert-file" "; allowed: keys that the chart does not manage; remove the key and set tls.secretName instead"
  "tuning.configuration.tls-key-file" "; allowed: keys that the chart does not manage; remove the key and set tls.secretName instead"
  "tuning.configuration.tls-port" "; allowed: keys that the chart does not manage; remove the key and set tls.secretName instead"
  "tuning.configuration.user" "; allowed: keys that the chart does not manage; remove the key and set authentication.users instead"
  "tuning.configuration.zset-max-listpack-entries" "; allowed: keys that the chart does not manage; remove the key and set tuning.compactSortedSetMembers instead"
  "tuning.configuration.zset-max-listpack-value" "; allowed: keys that the chart does not manage; remove the key and set tuning.compactSortedSetBytes instead"
  "tuning.configuration.zset-max-ziplist-entries" "; allowed: keys that the chart does not manage; remove the key and set tuning.compactSortedSetMembers instead"
  "tuning.configuration.zset-max-ziplist-value" "; allowed: keys that the chart does not manage; remove the key and set tuning.compactSortedSetBytes instead"
) $parts._0 | default $advice }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.release-name-makes-services" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: lower-case letters, digits and dashes, beginning with a letter; choose another release name; it must be valid as a Service name" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.names-fit" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: StatefulSet names of at most 52 characters; choose a shorter release name; the suffix -redis-sentinel is omitted if the name already contains redis-sentinel" }}
{{- if or $.Values.nameOverride $.Values.fullnameOverride }}
{{- $parts = dict "_0" (ternary "nameOverride" "fullnameOverride" (empty $.Values.fullnameOverride)) "_1" $parts._1 }}
{{- $advice = print "; allowed: " "StatefulSet names of at most 52 characters" "; choose a shorter name" }}
{{- end }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.node-ports-are-ports-of-nodes.haproxy.service.nodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or a port from 30000 to 32767; set the port to 0 to let Kubernetes assign one" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.node-ports-are-ports-of-nodes.haproxy.service.tlsNodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or a port from 30000 to 32767; set the port to 0 to let Kubernetes assign one" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.node-ports-are-ports-of-nodes.haproxy.service.readNodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or a port from 30000 to 32767; set the port to 0 to let Kubernetes assign one" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.node-ports-are-ports-of-nodes.haproxy.service.readTlsNodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or a port from 30000 to 32767; set the port to 0 to let Kubernetes assign one" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.node-ports-differ" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or a port that no other NodePort field uses; choose another port, or set it to 0 to let Kubernetes assign one" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.node-ports-are-not-those-of-pods.haproxy.service.nodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or a port outside the 20 ports that start at outside.firstNodePort; choose another port, or change outside.firstNodePort" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.node-ports-are-not-those-of-pods.haproxy.service.tlsNodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or a port outside the 20 ports that start at outside.firstNodePort; choose another port, or change outside.firstNodePort" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.node-ports-are-not-those-of-pods.haproxy.service.readNodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or a port outside the 20 ports that start at outside.firstNodePort; choose another port, or change outside.firstNodePort" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.node-ports-are-not-those-of-pods.haproxy.service.readTlsNodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or a port outside the 20 ports that start at outside.firstNodePort; choose another port, or change outside.firstNodePort" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.requests-are-within-limits.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.requests-are-within-limits.sentinels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.requests-are-within-limits.haproxy" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.requests-are-within-limits.metrics" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.requests-are-within-limits.hook" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.labels-are-not-owned.commonLabels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.labels-are-not-owned.server.pod.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.labels-are-not-owned.sentinels.pod.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.labels-are-not-owned.haproxy.pod.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.labels-are-not-owned.metrics.serviceMonitor.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.labels-are-not-owned.hook.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.annotations-are-not-hooks.commonAnnotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.annotations-are-not-hooks.server.pod.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.annotations-are-not-hooks.sentinels.pod.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.annotations-are-not-hooks.haproxy.pod.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.annotations-are-not-hooks.haproxy.service.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.annotations-are-not-hooks.outside.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.annotations-are-not-hooks.hook.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.environment-is-distinct.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, no MIDSHIPS_ prefix, and only one of value and valueFrom; remove or rename the variable" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.volumes-are-distinct.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, and none of the reserved names certificates, configuration, data, password, run, scripts, temporary; rename the volume and its mounts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.mounted-volumes-exist.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the name of a volume in pod.volumes; add the volume to pod.volumes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.mounts-are-not-owned.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: directories other than /config/password, /config/server, /config/tls, /data, /run/redis, /scripts and /tmp; change mountPath; the chart already mounts a volume there" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.network-clients-select" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: namespace labels, pod labels or a CIDR; add labels under namespaces or pods, set cidr, or remove the entry; an empty networkPolicy.clients allows all pods in the cluster" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.text-is-printable" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: text without control characters or Unicode line separators; remove the character; it is usually invisible, so retype the value" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.alerts-need-metrics" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: true only while metrics.enabled is true; set metrics.enabled to true, or alerts.enabled to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.alerts-need-recent-samples" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most 120 while alerts.enabled is true; shorten the scrape interval" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.alert-labels-are-not-reserved" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: names other than alertname, alertstate, severity, namespace, release, chart, midships_cluster, pod, persistentvolumeclaim, job_name, node_id, topic, consumer_group; rename the label; use alerts.severities to change a severity, and alerts.resourceLabels to match the ruleSelector of Prometheus" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.bundled-modules-exist" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: Enabled only on Redis 8.0 or newer; set tuning.bundledModules to Auto, and list the modules of a custom image in tuning.modules" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.disabled-commands-are-optional" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: DEBUG, EVAL, EVALSHA, FCALL, FLUSHALL, FLUSHDB, HKEYS, HVALS, KEYS, LOLWUT, MONITOR, MOVE, PFDEBUG, PFSELFTEST, RANDOMKEY, SAVE, SHUTDOWN, SORT, SWAPDB; replication or the hook Jobs may need other commands; deny them to applications in the rules of authentication.users" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.acl-users-are-valid" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: unique names other than default, rules without passwords, and version 6.0 or newer; keep passwords in the Secret, and configure the default user with authentication.source" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.confirmation-matches-role" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: forcePromotion only on a primary, and discardLocalData only on a standby; set the field to false; it confirms a single role change" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.takeover-has-role" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: Standby or Primary while takeover.enabled is true; set replication.role to Standby and replication.primaryHost to the source; after the cutover, set takeover.enabled to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.majority-survives-zone-loss.sentinels.count" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: fewer than half of the voting members in any one zone; use at least 3 zones with 3, or 5 or more, members; two data centers cannot fail over automatically (see docs/disaster-recovery.md)" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.writes-survive-zone-loss" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the number that remains after the loss of a zone; lower the value, or add replicas or Sentinels" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.site-role-needs-version-6-2" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: None on versions before 6.2; set version to Redis 6.2 or newer" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.schedule-ranges-ascend" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: cron ranges from a lower to a higher value; split a range that wraps around, such as 22-2, into 22-23,0-2" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.backup-schedule-ranges-ascend" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: cron ranges from a lower to a higher value; split a range that wraps around, such as 22-2, into 22-23,0-2" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.drill-can-decrypt" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a Secret name when backups are encrypted and the drill is enabled; name the Secret with the age private key, or set backup.drill.enabled to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.service-names-are-free" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, and none that the chart uses for its own Services; remove the entry or choose another name; to free the name in a new release, set fullnameOverride" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.master-service-has-haproxy" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: Master only with HAProxy, which follows failovers; set haproxy.enabled to true, which restarts no server" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.env-from-has-one-source.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: either configMapRef or secretRef in each entry; write one entry for each ConfigMap or Secret" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.service-account-is-free" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a name that the chart does not use for its Jobs; choose another name, or leave it empty" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.issuer-kind-exists" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: Issuer or ClusterIssuer in the group cert-manager.io; correct the kind, or set tls.issuerRef.group to that of the external issuer" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.connection-user-is-declared" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a name in authentication.users; correct the name or declare the user; leave it empty for the administrator" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.stop-keeps-data" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: true only if the data is on volumes that outlive the pods; keep the release running, or set allowDataLossOnStop to true to start empty later" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-sentinel.rule.recording-is-possible" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: false, unless the version is 7.0 or later; upgrade the servers first, or set it to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $violation := $violations }}
{{- $path := first $violation }}
{{- $matters := not (and $.Values.fullnameOverride (eq $path "Release.Name")) }}
{{- range $place := $hidden }}
{{- if or (eq $path $place) (hasPrefix (print $place ".") $path) (hasPrefix (print $place "[") $path) }}
{{- $matters = false }}
{{- end }}
{{- end }}
{{- if $matters }}
{{- $findings = append $findings (last $violation) }}
{{- end }}
{{- end }}
{{- if not $findings }}
{{- $findings = include "redis-sentinel.newViolations" . | fromJson | values }}
{{- end }}
{{- if $findings }}
{{- fail (printf "invalid values:\n%s" (join "\n" (sortAlpha $findings))) }}
{{- end }}
{{- end }}
