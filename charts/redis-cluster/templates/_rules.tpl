{{/* What the schema cannot say: each rule writes a line `path|found` for what it refuses. */}}

{{- define "redis-cluster.rule.servers-know-themselves.persistence" -}}
{{- if (eq $.Values.persistence.storage.mode "EmptyDir") }}
persistence.storage.mode|{{ $.Values.persistence.storage.mode }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.replicas-have-other-nodes" -}}
{{- if (ne (int $.Values.shards.replicasPerShard) 0) }}
{{- if (and (eq $.Values.shards.antiAffinity "Hard") (hasKey (default (dict) $.Values.server.pod.nodeSelector) "kubernetes.io/hostname")) }}
shards.antiAffinity|{{ (printf "Hard with all pods on node %v" (get $.Values.server.pod.nodeSelector "kubernetes.io/hostname")) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.volumes-are-kept-alike" -}}
{{- if (and (eq $.Values.persistence.storage.mode "StorageClass") (not (eq $.Values.persistence.storage.onScaleIn $.Values.persistence.storage.onUninstall))) }}
persistence.storage.onScaleIn|{{ $.Values.persistence.storage.onScaleIn }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.cluster-has-one-database" -}}
{{- if (not (eq (int $.Values.tuning.databases) 1)) }}
tuning.databases|{{ (int $.Values.tuning.databases) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.memory-fits" -}}
{{- if (or (lt (include "redis-cluster.dataMegabytes" $ | int) 16) (gt (add (include "redis-cluster.dataMegabytes" $ | int) 24) (include "redis-cluster.mebibytes" $.Values.server.resources.limits.memory | int))) }}
{{- if (ne (int $.Values.memory.percent) 0) }}
memory.percent|{{ (printf "%v MB of maxmemory with a limit of %v" (include "redis-cluster.dataMegabytes" $ | int) $.Values.server.resources.limits.memory) }}
{{- else if true }}
server.resources.limits.memory|{{ (printf "%v MB of maxmemory with a limit of %v" (include "redis-cluster.dataMegabytes" $ | int) $.Values.server.resources.limits.memory) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.volume-holds-data" -}}
{{- if (and (not (eq $.Values.persistence.mode "None")) (gt (mul (include "redis-cluster.dataMegabytes" $ | int) (ternary 3 2 (not (eq $.Values.persistence.mode "Snapshots")))) (include "redis-cluster.mebibytes" $.Values.persistence.storage.size | int))) }}
persistence.storage.size|{{ (printf "%v with %v MB of maxmemory" $.Values.persistence.storage.size (include "redis-cluster.dataMegabytes" $ | int)) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.grace-period-covers-stop" -}}
{{- if (and (ne (int $.Values.server.pod.terminationGracePeriodSeconds) 0) (lt (int $.Values.server.pod.terminationGracePeriodSeconds) (include "redis-cluster.stopSeconds" $ | int))) }}
server.pod.terminationGracePeriodSeconds|{{ (printf "%v s where %v s are needed" (int $.Values.server.pod.terminationGracePeriodSeconds) (include "redis-cluster.stopSeconds" $ | int)) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.deadline-covers-estimate" -}}
{{- if (and (ne (int $.Values.hook.deadlineSeconds) 0) (lt (int $.Values.hook.deadlineSeconds) (include "redis-cluster.estimateSeconds" $ | int))) }}
hook.deadlineSeconds|{{ (printf "%v s with an estimate of %v s" (int $.Values.hook.deadlineSeconds) (include "redis-cluster.estimateSeconds" $ | int)) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.threads-are-of-version-6" -}}
{{- if (and (gt (int $.Values.tuning.threads) 1) (not (include "redis-cluster.implied" $ | fromYaml).hasThreads)) }}
tuning.threads|{{ (printf "%v with %v" (int $.Values.tuning.threads) $.Values.version) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.tls-is-of-version-6" -}}
{{- if (and $.Values.tls.secretName (not (include "redis-cluster.implied" $ | fromYaml).hasTls)) }}
tls.secretName|{{ (printf "a Secret with %v" $.Values.version) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.tls-has-certificates.tls" -}}
{{- if (and $.Values.tls.enforced (not $.Values.tls.secretName)) }}
tls.secretName|{{ "no Secret" }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.load-balancers-need-names" -}}
{{- if (and $.Values.outside.loadBalancers (not (include "redis-cluster.implied" $ | fromYaml).hasHostnames)) }}
outside.loadBalancers|{{ $.Values.outside.loadBalancers }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.servers-are-reached-in-one-way" -}}
{{- if (and $.Values.outside.loadBalancers $.Values.outside.nodePorts) }}
outside.nodePorts|{{ $.Values.outside.nodePorts }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.node-ports-reach-the-last-server.firstNodePort" -}}
{{- if (and $.Values.outside.nodePorts (or (eq "firstNodePort" "firstBusNodePort") (ternary $.Values.tls.secretName (not $.Values.tls.enforced) (not (eq "firstNodePort" "firstNodePort")))) (gt (add (int $.Values.outside.firstNodePort) (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard))) 32767)) }}
outside.firstNodePort|{{ (printf "%v to %v" (int $.Values.outside.firstNodePort) (add (int $.Values.outside.firstNodePort) (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard)))) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.node-ports-reach-the-last-server.firstTlsNodePort" -}}
{{- if (and $.Values.outside.nodePorts (or (eq "firstTlsNodePort" "firstBusNodePort") (ternary $.Values.tls.secretName (not $.Values.tls.enforced) (not (eq "firstTlsNodePort" "firstNodePort")))) (gt (add (int $.Values.outside.firstTlsNodePort) (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard))) 32767)) }}
outside.firstTlsNodePort|{{ (printf "%v to %v" (int $.Values.outside.firstTlsNodePort) (add (int $.Values.outside.firstTlsNodePort) (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard)))) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.node-ports-reach-the-last-server.firstBusNodePort" -}}
{{- if (and $.Values.outside.nodePorts (or (eq "firstBusNodePort" "firstBusNodePort") (ternary $.Values.tls.secretName (not $.Values.tls.enforced) (not (eq "firstBusNodePort" "firstNodePort")))) (gt (add (int $.Values.outside.firstBusNodePort) (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard))) 32767)) }}
outside.firstBusNodePort|{{ (printf "%v to %v" (int $.Values.outside.firstBusNodePort) (add (int $.Values.outside.firstBusNodePort) (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard)))) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.node-ports-of-servers-differ.firstTlsNodePort" -}}
{{- if (and $.Values.outside.nodePorts (or (eq "firstTlsNodePort" "firstBusNodePort") (ternary $.Values.tls.secretName (not $.Values.tls.enforced) (not (eq "firstTlsNodePort" "firstNodePort")))) (or (and (not $.Values.tls.enforced) (le (max (sub (int $.Values.outside.firstTlsNodePort) (int $.Values.outside.firstNodePort)) (sub (int $.Values.outside.firstNodePort) (int $.Values.outside.firstTlsNodePort))) (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard)))) (and (eq "firstTlsNodePort" "firstBusNodePort") $.Values.tls.secretName (le (max (sub (int $.Values.outside.firstTlsNodePort) (int $.Values.outside.firstTlsNodePort)) (sub (int $.Values.outside.firstTlsNodePort) (int $.Values.outside.firstTlsNodePort))) (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard)))))) }}
outside.firstTlsNodePort|{{ (printf "%v to %v" (int $.Values.outside.firstTlsNodePort) (add (int $.Values.outside.firstTlsNodePort) (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard)))) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.node-ports-of-servers-differ.firstBusNodePort" -}}
{{- if (and $.Values.outside.nodePorts (or (eq "firstBusNodePort" "firstBusNodePort") (ternary $.Values.tls.secretName (not $.Values.tls.enforced) (not (eq "firstBusNodePort" "firstNodePort")))) (or (and (not $.Values.tls.enforced) (le (max (sub (int $.Values.outside.firstBusNodePort) (int $.Values.outside.firstNodePort)) (sub (int $.Values.outside.firstNodePort) (int $.Values.outside.firstBusNodePort))) (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard)))) (and (eq "firstBusNodePort" "firstBusNodePort") $.Values.tls.secretName (le (max (sub (int $.Values.outside.firstBusNodePort) (int $.Values.outside.firstTlsNodePort)) (sub (int $.Values.outside.firstTlsNodePort) (int $.Values.outside.firstBusNodePort))) (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard)))))) }}
outside.firstBusNodePort|{{ (printf "%v to %v" (int $.Values.outside.firstBusNodePort) (add (int $.Values.outside.firstBusNodePort) (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard)))) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.configuration-is-not-owned" -}}
{{- range $key, $value := $.Values.tuning.configuration }}
{{- if (or (eq $key "acl-pubsub-default" "aclfile" "activedefrag" "always-show-logo" "aof-load-truncated" "aof-use-rdb-preamble" "appenddirname" "appendfilename" "appendfsync" "appendonly" "auto-aof-rewrite-min-size" "auto-aof-rewrite-percentage" "bind" "bind-source-addr" "daemonize" "databases" "dbfilename" "dir" "enable-protected-configs" "include" "io-threads" "latency-monitor-threshold" "logfile" "masterauth" "masteruser" "maxclients" "maxmemory" "maxmemory-policy" "min-replicas-max-lag" "min-replicas-to-write" "min-slaves-max-lag" "min-slaves-to-write" "notify-keyspace-events" "pidfile" "port" "primaryauth" "primaryuser" "protected-mode" "rename-command" "replica-priority" "replicaof" "requirepass" "save" "shutdown-on-sigint" "shutdown-on-sigterm" "slaveof" "slowlog-log-slower-than" "slowlog-max-len" "supervised" "tcp-keepalive" "timeout" "unixsocket" "unixsocketgroup" "unixsocketperm" "user" "watchdog-period") (or (hasPrefix "cluster-" $key) (hasPrefix "hash-max-" $key) (hasPrefix "lazyfree-" $key) (hasPrefix "loadmodule" $key) (hasPrefix "rdma-" $key) (hasPrefix "replica-announce" $key) (hasPrefix "replica-lazy-" $key) (hasPrefix "sentinel" $key) (hasPrefix "slave-" $key) (hasPrefix "syslog-" $key) (hasPrefix "tls-" $key) (hasPrefix "zset-max-" $key))) }}
tuning.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.release-name-makes-services" -}}
{{- if (or (not (regexMatch "^[a-z]" $.Release.Name)) (or (contains "." $.Release.Name))) }}
Release.Name|{{ $.Release.Name }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.names-fit" -}}
{{- if (gt (len (printf "%v-shard-%v" (include "redis-cluster.fullName" $) 63)) 52) }}
Release.Name|{{ (printf "%v with %v characters" (printf "%v-shard-%v" (include "redis-cluster.fullName" $) 63) (len (printf "%v-shard-%v" (include "redis-cluster.fullName" $) 63))) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.requests-are-within-limits.server" -}}
{{- $resources := .Values.server.resources }}
{{- if gt (include "redis-cluster.mebibytes" $resources.requests.memory | int) (include "redis-cluster.mebibytes" $resources.limits.memory | int) }}
server.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "redis-cluster.quantity" $request | float64) (include "redis-cluster.quantity" $limit | float64)) }}
server.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "redis-cluster.thousandths" $resources.requests.cpu | int) (include "redis-cluster.thousandths" $resources.limits.cpu | int) }}
server.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.requests-are-within-limits.metrics" -}}
{{- $resources := .Values.metrics.resources }}
{{- if gt (include "redis-cluster.mebibytes" $resources.requests.memory | int) (include "redis-cluster.mebibytes" $resources.limits.memory | int) }}
metrics.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "redis-cluster.quantity" $request | float64) (include "redis-cluster.quantity" $limit | float64)) }}
metrics.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "redis-cluster.thousandths" $resources.requests.cpu | int) (include "redis-cluster.thousandths" $resources.limits.cpu | int) }}
metrics.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.requests-are-within-limits.hook" -}}
{{- $resources := .Values.hook.resources }}
{{- if gt (include "redis-cluster.mebibytes" $resources.requests.memory | int) (include "redis-cluster.mebibytes" $resources.limits.memory | int) }}
hook.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "redis-cluster.quantity" $request | float64) (include "redis-cluster.quantity" $limit | float64)) }}
hook.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "redis-cluster.thousandths" $resources.requests.cpu | int) (include "redis-cluster.thousandths" $resources.limits.cpu | int) }}
hook.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.labels-are-not-owned.commonLabels" -}}
{{- range $key, $value := $.Values.commonLabels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
commonLabels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.labels-are-not-owned.server.pod.labels" -}}
{{- range $key, $value := $.Values.server.pod.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
server.pod.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.labels-are-not-owned.metrics.serviceMonitor.labels" -}}
{{- range $key, $value := $.Values.metrics.serviceMonitor.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
metrics.serviceMonitor.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.labels-are-not-owned.hook.labels" -}}
{{- range $key, $value := $.Values.hook.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
hook.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.annotations-are-not-hooks.commonAnnotations" -}}
{{- range $key, $value := $.Values.commonAnnotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
commonAnnotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.annotations-are-not-hooks.server.pod.annotations" -}}
{{- range $key, $value := $.Values.server.pod.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
server.pod.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.annotations-are-not-hooks.outside.annotations" -}}
{{- range $key, $value := $.Values.outside.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
outside.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.annotations-are-not-hooks.hook.annotations" -}}
{{- range $key, $value := $.Values.hook.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
hook.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.environment-is-distinct.server" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.server.pod.env }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (or (hasPrefix "MIDSHIPS_" (default "" $item.name | toString))) (and (hasKey (default (dict) $item) "value") (hasKey (default (dict) $item) "valueFrom"))) }}
server.pod.env[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.volumes-are-distinct.server" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.server.pod.volumes }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (eq (default "" $item.name | toString) "certificates" "configuration" "data" "password" "run" "scripts" "temporary")) }}
server.pod.volumes[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.mounted-volumes-exist.server" -}}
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

{{- define "redis-cluster.rule.mounts-are-not-owned.server" -}}
{{- range $index, $item := $.Values.server.pod.volumeMounts }}
{{- if (eq (regexReplaceAll "/+$" (default "" $item.mountPath | toString) "") "/config/password" "/config/server" "/config/tls" "/data" "/run/redis" "/scripts" "/tmp") }}
server.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.mountPath | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.network-clients-select" -}}
{{- range $index, $item := $.Values.networkPolicy.clients }}
{{- if (and (not $item.namespaces) (not $item.pods) (not $item.cidr)) }}
networkPolicy.clients[{{ $index }}]|{{ "no labels" }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.text-is-printable" -}}
{{- include "redis-cluster.unprintable" (list "" (omit .Values "global")) }}
{{- end }}

{{- define "redis-cluster.rule.alerts-need-metrics" -}}
{{- if (and $.Values.alerts.enabled (not $.Values.metrics.enabled)) }}
alerts.enabled|{{ $.Values.alerts.enabled }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.alerts-need-recent-samples" -}}
{{- if (and $.Values.alerts.enabled (gt (int $.Values.metrics.serviceMonitor.intervalSeconds) 120)) }}
metrics.serviceMonitor.intervalSeconds|{{ (int $.Values.metrics.serviceMonitor.intervalSeconds) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.alert-labels-are-not-reserved" -}}
{{- range $key, $value := $.Values.alerts.labels }}
{{- if (eq $key "alertname" "alertstate" "severity" "namespace" "release" "chart" "midships_cluster" "pod" "persistentvolumeclaim" "job_name" "node_id" "topic" "consumer_group") }}
alerts.labels.{{ $key }}|{{ "a reserved label" }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.bundled-modules-exist" -}}
{{- if (and (eq $.Values.tuning.bundledModules "Enabled") (not (include "redis-cluster.implied" $ | fromYaml).hasBundledModules)) }}
tuning.bundledModules|{{ (printf "Enabled with %v" $.Values.version) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.disabled-commands-are-optional" -}}
{{- range $index, $item := $.Values.tuning.disabledCommands }}
{{- if (not (eq (upper (default "" $item | toString)) "DEBUG" "EVAL" "EVALSHA" "FCALL" "FLUSHALL" "FLUSHDB" "HKEYS" "HVALS" "KEYS" "LOLWUT" "MONITOR" "MOVE" "PFDEBUG" "PFSELFTEST" "RANDOMKEY" "SAVE" "SHUTDOWN" "SORT" "SWAPDB")) }}
tuning.disabledCommands[{{ $index }}]|{{ (default "" $item | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.acl-users-are-valid" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.authentication.users }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (not (include "redis-cluster.implied" $ | fromYaml).hasUsers) }}
authentication.users[{{ $index }}]|{{ (printf "a user with %v" $.Values.version) }}
{{- else if (or (hasKey $seen $identity) (eq (default "" $item.name | toString) "default")) }}
authentication.users[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- else if (or (contains " >" (printf " %v " (lower (default "" $item.rules | toString)))) (contains " <" (printf " %v " (lower (default "" $item.rules | toString)))) (contains " #" (printf " %v " (lower (default "" $item.rules | toString)))) (contains " !" (printf " %v " (lower (default "" $item.rules | toString)))) (contains " nopass " (printf " %v " (lower (default "" $item.rules | toString)))) (contains " resetpass " (printf " %v " (lower (default "" $item.rules | toString)))) (contains " reset " (printf " %v " (lower (default "" $item.rules | toString))))) }}
authentication.users[{{ $index }}].rules|{{ "a rule that changes passwords" }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.majority-survives-zone-loss.shards.count" -}}
{{- if (and $.Values.zones.enabled (ge (mul (div (add (int $.Values.shards.count) (int $.Values.zones.count) -1) (int $.Values.zones.count)) 2) (int $.Values.shards.count))) }}
shards.count|{{ (printf "%v of %v members in one of %v zones" (div (add (int $.Values.shards.count) (int $.Values.zones.count) -1) (int $.Values.zones.count)) (int $.Values.shards.count) (int $.Values.zones.count)) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.shards-survive-zone-loss" -}}
{{- if (and $.Values.zones.enabled (eq (int $.Values.shards.replicasPerShard) 0)) }}
shards.replicasPerShard|{{ (int $.Values.shards.replicasPerShard) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.schedule-ranges-ascend" -}}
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

{{- define "redis-cluster.rule.backup-schedule-ranges-ascend" -}}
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

{{- define "redis-cluster.rule.drill-can-decrypt" -}}
{{- if (and $.Values.backup.drill.enabled $.Values.backup.encryption.recipients (not $.Values.backup.encryption.identitySecretName)) }}
backup.encryption.identitySecretName|{{ "no value" }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.write-pause-is-possible" -}}
{{- if (and (ne (int $.Values.backup.writePauseMilliseconds) 0) (or (eq $.Values.version "Redis 5.0.6" "Redis 6.0") (lt (include "redis-cluster.mebibytes" $.Values.hook.resources.limits.memory | int) (add (mul (int $.Values.shards.count) 8) 48)))) }}
backup.writePauseMilliseconds|{{ (int $.Values.backup.writePauseMilliseconds) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.service-names-are-free" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.extraServices }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (or (eq (default "" $item.name | toString) (include "redis-cluster.fullName" $)) (and (not (eq (trimPrefix (printf "%v-" (include "redis-cluster.fullName" $)) (default "" $item.name | toString)) (default "" $item.name | toString))) (eq (splitList "-" (trimPrefix (printf "%v-" (include "redis-cluster.fullName" $)) (default "" $item.name | toString)) | first) "haproxy" "metrics" "outside" "sentinel" "server" "servers" "shard")))) }}
extraServices[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.env-from-has-one-source.server" -}}
{{- range $index, $item := $.Values.server.pod.envFrom }}
{{- if (eq (not $item.secretRef) (not $item.configMapRef)) }}
server.pod.envFrom[{{ $index }}]|{{ (ternary "no source" "two sources" (not $item.secretRef)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.service-account-is-free" -}}
{{- if (and (not (eq (trimPrefix (printf "%v-" (include "redis-cluster.fullName" $)) $.Values.serviceAccount.name) $.Values.serviceAccount.name)) (eq (splitList "-" (trimPrefix (printf "%v-" (include "redis-cluster.fullName" $)) $.Values.serviceAccount.name) | first) "after" "backup" "before" "failure" "make" "pre" "preflight" "restore" "standby" "transfer")) }}
serviceAccount.name|{{ $.Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.issuer-kind-exists" -}}
{{- if (and (eq $.Values.tls.issuerRef.group "" "cert-manager.io") (not (eq $.Values.tls.issuerRef.kind "Issuer" "ClusterIssuer"))) }}
tls.issuerRef.kind|{{ $.Values.tls.issuerRef.kind }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.connection-user-is-declared" -}}
{{- $users := dict }}
{{- range $index, $item := $.Values.authentication.users }}
{{- $_ := set $users (default "" $item.name | toString) 1 }}
{{- end }}
{{- if (and $.Values.connectionSecret.user (not (hasKey $users $.Values.connectionSecret.user))) }}
connectionSecret.user|{{ $.Values.connectionSecret.user }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.stop-keeps-data" -}}
{{- if (and $.Values.stopped (not $.Values.allowDataLossOnStop) (or (eq $.Values.persistence.storage.mode "EmptyDir") (eq $.Values.persistence.mode "None"))) }}
stopped|{{ $.Values.stopped }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.recording-is-possible" -}}
{{- if (and $.Values.backup.enabled $.Values.backup.continuous.enabled (eq $.Values.version "Redis 5.0.6" "Redis 6.0" "Redis 6.2")) }}
backup.continuous.enabled|{{ "true" }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.sites-record-separately" -}}
{{- if (and (eq $.Values.replication.role "Standby") $.Values.backup.enabled (not $.Values.replication.primaryRelease) (eq $.Values.replication.source.type $.Values.backup.destination.type) (eq $.Values.replication.source.prefix $.Values.backup.destination.prefix) (ternary (eq $.Values.replication.source.claimName $.Values.backup.destination.claimName) (and (eq $.Values.replication.source.s3.bucket $.Values.backup.destination.s3.bucket) (eq $.Values.replication.source.s3.endpoint $.Values.backup.destination.s3.endpoint)) (not (eq $.Values.backup.destination.type "S3")))) }}
backup.destination.prefix|{{ $.Values.backup.destination.prefix }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.confirmation-matches-role" -}}
{{- if (and (eq $.Values.replication.role "Standby") $.Values.replication.forcePromotion) }}
replication.forcePromotion|{{ (printf "true with role %v" $.Values.replication.role) }}
{{- end }}
{{- if (and (not (eq $.Values.replication.role "Standby")) $.Values.replication.discardLocalData) }}
replication.discardLocalData|{{ (printf "true with role %v" $.Values.replication.role) }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.promotion-time-is-forced" -}}
{{- if (and $.Values.replication.promoteAt (not $.Values.replication.forcePromotion)) }}
replication.promoteAt|{{ $.Values.replication.promoteAt }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.site-role-is-possible" -}}
{{- if (and (not (eq $.Values.replication.role "None")) (eq $.Values.version "Redis 5.0.6" "Redis 6.0" "Redis 6.2")) }}
replication.role|{{ $.Values.replication.role }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.standby-keeps-its-data" -}}
{{- if (and (eq $.Values.replication.role "Standby") (eq $.Values.persistence.mode "None")) }}
persistence.mode|{{ $.Values.persistence.mode }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.site-role-can-restart-servers" -}}
{{- range $index, $item := $.Values.tuning.disabledCommands }}
{{- if (and (not (eq $.Values.replication.role "None")) (eq (upper (default "" $item | toString)) "SHUTDOWN")) }}
tuning.disabledCommands[{{ $index }}]|{{ (default "" $item | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster.rule.image-matches-version" -}}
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
{{- define "redis-cluster.advisories" -}}
{{- $found := dict }}
{{- range include "redis-cluster.rule.image-matches-version" . | splitList "\n" | compact }}
{{- $parts := splitn "|" 2 . }}
{{- $_ := set $found $parts._0 (print $parts._0 ": found " $parts._1 "; allowed: an image with the product, major and minor version that the version field names; set version to match the image, or clear server.image.tag and server.image.repository; on an existing release, do not move to an older image") }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{/*
The violations that this install or upgrade introduces. `helm template` and Argo CD report every render as an install and cannot
look anything up, so the pre-upgrade Job refuses them there. With a cluster, a list lookup is never empty, even if it has no items.
*/}}
{{- define "redis-cluster.newViolations" -}}
{{- $found := include "redis-cluster.advisories" . | fromJson }}
{{- $new := dict }}
{{- if $found }}
{{- $stored := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-after" (include "redis-cluster.fullName" .)) }}
{{- $old := get (dig "data" "desired.json" "{}" $stored | fromJson) "values" }}
{{- if $old }}
{{- $new = $found }}
{{- range $path, $_ := include "redis-cluster.advisories" (dict "Values" $old) | fromJson }}
{{- $new = omit $new $path }}
{{- end }}
{{- else if and .Release.IsInstall (lookup "v1" "ConfigMap" .Release.Namespace "") }}
{{- $new = $found }}
{{- end }}
{{- end }}
{{- toJson $new }}
{{- end }}

{{/* Reports characters that would not stay text. Takes a list of a path and its value. */}}
{{- define "redis-cluster.unprintable" -}}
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
{{- include "redis-cluster.unprintable" (list $path $key) }}
{{- include "redis-cluster.unprintable" (list (print $path "." $key | trimPrefix ".") $member) }}
{{- else }}
{{- include "redis-cluster.unprintable" (list (printf "%s[%d]" $path $key) $member) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Everything that is refused, at once. What does not matter with these values is not looked at. */}}
{{- define "redis-cluster.refuse" -}}
{{- $findings := list }}
{{- $hidden := list }}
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
{{- if not (and true (has (toString (.Values.outside).loadBalancers) (list "true"))) }}
{{- $hidden = append $hidden "outside.loadBalancerClass" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).loadBalancers) (list "true"))) }}
{{- $hidden = append $hidden "outside.sourceRanges" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).loadBalancers) (list "true"))) }}
{{- $hidden = append $hidden "outside.externalDns" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).nodePorts) (list "true"))) }}
{{- $hidden = append $hidden "outside.firstNodePort" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).nodePorts) (list "true"))) }}
{{- $hidden = append $hidden "outside.firstTlsNodePort" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).nodePorts) (list "true"))) }}
{{- $hidden = append $hidden "outside.firstBusNodePort" }}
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
{{- $hidden = append $hidden "backup.writePauseMilliseconds" }}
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
{{- if not (and true (has (toString (.Values.replication).role) (list "Standby"))) }}
{{- $hidden = append $hidden "replication.source" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Standby")) (has (toString (.Values.replication).source.type) (list "S3"))) }}
{{- $hidden = append $hidden "replication.source.s3" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Standby")) (has (toString (.Values.replication).source.type) (list "S3")) (has (toString (.Values.replication).source.s3.authentication) (list "Secret"))) }}
{{- $hidden = append $hidden "replication.source.s3.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Standby")) (has (toString (.Values.replication).source.type) (list "S3")) (has (toString (.Values.replication).source.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "replication.source.s3.roleArn" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Standby")) (has (toString (.Values.replication).source.type) (list "S3")) (has (toString (.Values.replication).source.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "replication.source.s3.stsEndpoint" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Standby")) (has (toString (.Values.replication).source.type) (list "S3")) (has (toString (.Values.replication).source.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "replication.source.s3.audience" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Standby")) (has (toString (.Values.replication).source.type) (list "PVC"))) }}
{{- $hidden = append $hidden "replication.source.claimName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Standby"))) }}
{{- $hidden = append $hidden "replication.primaryRelease" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Standby"))) }}
{{- $hidden = append $hidden "replication.identitySecretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Standby"))) }}
{{- $hidden = append $hidden "replication.delayMinutes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Primary" "Standby"))) }}
{{- $hidden = append $hidden "replication.forcePromotion" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Primary" "Standby"))) }}
{{- $hidden = append $hidden "replication.promoteAt" }}
{{- end }}
{{- if not (and true (has (toString (.Values.replication).role) (list "Primary" "Standby"))) }}
{{- $hidden = append $hidden "replication.discardLocalData" }}
{{- end }}
{{- if not (and true (has (toString (.Values.connectionSecret).enabled) (list "true"))) }}
{{- $hidden = append $hidden "connectionSecret.user" }}
{{- end }}
{{- if not (and true (has (toString (.Values.logFiles).enabled) (list "true"))) }}
{{- $hidden = append $hidden "logFiles.sizeMegabytes" }}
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
{{- if and (and true (has (toString (.Values.replication).role) (list "Standby")) (has (toString (.Values.replication).source.type) (list "S3"))) (empty .Values.replication.source.s3.bucket) }}
{{- $findings = append $findings "replication.source.s3.bucket: found no value; allowed: a value when replication.role == Standby && replication.source.type == S3; set the field, or change replication.source.type" }}
{{- end }}
{{- if and (and true (has (toString (.Values.replication).role) (list "Standby")) (has (toString (.Values.replication).source.type) (list "S3")) (has (toString (.Values.replication).source.s3.authentication) (list "Secret"))) (empty .Values.replication.source.s3.secretName) }}
{{- $findings = append $findings "replication.source.s3.secretName: found no value; allowed: a value when replication.role == Standby && replication.source.type == S3 && replication.source.s3.authentication == Secret; set the field, or change replication.source.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.replication).role) (list "Standby")) (has (toString (.Values.replication).source.type) (list "S3")) (has (toString (.Values.replication).source.s3.authentication) (list "WebIdentity"))) (empty .Values.replication.source.s3.roleArn) }}
{{- $findings = append $findings "replication.source.s3.roleArn: found no value; allowed: a value when replication.role == Standby && replication.source.type == S3 && replication.source.s3.authentication == WebIdentity; set the field, or change replication.source.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.replication).role) (list "Standby")) (has (toString (.Values.replication).source.type) (list "PVC"))) (empty .Values.replication.source.claimName) }}
{{- $findings = append $findings "replication.source.claimName: found no value; allowed: a value when replication.role == Standby && replication.source.type == PVC; set the field, or change replication.source.type" }}
{{- end }}
{{- $violations := list }}
{{- $taken := list }}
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
{{- range $line := splitList "\n" (include "redis-cluster.rule.servers-know-themselves.persistence" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: StorageClass or HostPath, because nodes.conf must survive pod recreation; set persistence.storage.mode to StorageClass; without persistence, a small persistence.storage.size is enough" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.replicas-have-other-nodes" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: Soft or None when shards have replicas and the node selector matches a single node; set shards.antiAffinity to Soft, or widen server.pod.nodeSelector; otherwise the replicas stay Pending" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.volumes-are-kept-alike" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the same as persistence.storage.onUninstall; set persistence.storage.onScaleIn and persistence.storage.onUninstall to the same value; scale-in deletes a shard's StatefulSet, just as uninstall does" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.cluster-has-one-database" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 1; remove tuning.databases; Redis Cluster supports only database 0" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.memory-fits" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a maxmemory of at least 16 MB and at most the memory limit minus 24 MB; raise server.resources.limits.memory or change memory.percent" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.volume-holds-data" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at least 2 times maxmemory with RDB snapshots, or 3 times with AOF, to leave room for rewrites; raise persistence.storage.size or lower memory.percent" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.grace-period-covers-stop" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or at least 60 seconds plus 1 second per 32 MB of the memory limit; set server.pod.terminationGracePeriodSeconds to 0 to derive it automatically; a server that is killed while saving loses data" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.deadline-covers-estimate" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or at least the estimated duration of the longest operation; set hook.deadlineSeconds to 0 to derive it automatically" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.threads-are-of-version-6" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 1 on versions before 6.0; set tuning.threads to 1, or set version to Redis 6.0 or newer" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.tls-is-of-version-6" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: TLS only on version 6.0 or newer; set version to Redis 6.0 or newer, or clear tls.secretName" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.tls-has-certificates.tls" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a Secret with a certificate while tls.enforced is true; set tls.secretName or tls.issuerRef.name, or set tls.enforced to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.load-balancers-need-names" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: false on versions before 7.0, which cannot redirect clients by host name; use outside.nodePorts instead, or set version to Redis 7.0 or newer" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.servers-are-reached-in-one-way" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: false while outside.loadBalancers is true, because a server advertises only one endpoint; enable either outside.loadBalancers or outside.nodePorts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.node-ports-reach-the-last-server.firstNodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a port range, five ports per shard, that ends at 32767 or lower; choose a lower first port, or lower shards.count" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.node-ports-reach-the-last-server.firstTlsNodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a port range, five ports per shard, that ends at 32767 or lower; choose a lower first port, or lower shards.count" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.node-ports-reach-the-last-server.firstBusNodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a port range, five ports per shard, that ends at 32767 or lower; choose a lower first port, or lower shards.count" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.node-ports-of-servers-differ.firstTlsNodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: client, TLS and cluster bus port ranges that do not overlap; each has five ports per shard; set outside.firstNodePort, outside.firstTlsNodePort and outside.firstBusNodePort further apart" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.node-ports-of-servers-differ.firstBusNodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: client, TLS and cluster bus port ranges that do not overlap; each has five ports per shard; set outside.firstNodePort, outside.firstTlsNodePort and outside.firstBusNodePort further apart" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.configuration-is-not-owned" .) }}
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
  "tuning.configuration.cluster-node-timeout" "; allowed: keys that the chart does not manage; remove the key and set shards.nodeTimeoutMilliseconds instead"
  "tuning.configuration.cluster-require-full-coverage" "; allowed: keys that the chart does not manage; remove the key and set shards.requireFullCoverage instead"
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
{{- range $line := splitList "\n" (include "redis-cluster.rule.release-name-makes-services" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: lower-case letters, digits and dashes, beginning with a letter; choose another release name; it must be valid as a Service name" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.names-fit" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: StatefulSet names of at most 52 characters; choose a shorter release name; the suffix -redis-cluster is omitted if the name already contains redis-cluster" }}
{{- if or $.Values.nameOverride $.Values.fullnameOverride }}
{{- $parts = dict "_0" (ternary "nameOverride" "fullnameOverride" (empty $.Values.fullnameOverride)) "_1" $parts._1 }}
{{- $advice = print "; allowed: " "StatefulSet names of at most 52 characters" "; choose a shorter name" }}
{{- end }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.requests-are-within-limits.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.requests-are-within-limits.metrics" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.requests-are-within-limits.hook" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.labels-are-not-owned.commonLabels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.labels-are-not-owned.server.pod.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.labels-are-not-owned.metrics.serviceMonitor.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.labels-are-not-owned.hook.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.annotations-are-not-hooks.commonAnnotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.annotations-are-not-hooks.server.pod.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.annotations-are-not-hooks.outside.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.annotations-are-not-hooks.hook.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.environment-is-distinct.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, no MIDSHIPS_ prefix, and only one of value and valueFrom; remove or rename the variable" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.volumes-are-distinct.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, and none of the reserved names certificates, configuration, data, password, run, scripts, temporary; rename the volume and its mounts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.mounted-volumes-exist.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the name of a volume in pod.volumes; add the volume to pod.volumes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.mounts-are-not-owned.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: directories other than /config/password, /config/server, /config/tls, /data, /run/redis, /scripts and /tmp; change mountPath; the chart already mounts a volume there" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.network-clients-select" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: namespace labels, pod labels or a CIDR; add labels under namespaces or pods, set cidr, or remove the entry; an empty networkPolicy.clients allows all pods in the cluster" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.text-is-printable" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: text without control characters or Unicode line separators; remove the character; it is usually invisible, so retype the value" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.alerts-need-metrics" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: true only while metrics.enabled is true; set metrics.enabled to true, or alerts.enabled to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.alerts-need-recent-samples" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most 120 while alerts.enabled is true; shorten the scrape interval" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.alert-labels-are-not-reserved" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: names other than alertname, alertstate, severity, namespace, release, chart, midships_cluster, pod, persistentvolumeclaim, job_name, node_id, topic, consumer_group; rename the label; use alerts.severities to change a severity, and alerts.resourceLabels to match the ruleSelector of Prometheus" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.bundled-modules-exist" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: Enabled only on Redis 8.0 or newer; set tuning.bundledModules to Auto, and list the modules of a custom image in tuning.modules" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.disabled-commands-are-optional" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: DEBUG, EVAL, EVALSHA, FCALL, FLUSHALL, FLUSHDB, HKEYS, HVALS, KEYS, LOLWUT, MONITOR, MOVE, PFDEBUG, PFSELFTEST, RANDOMKEY, SAVE, SHUTDOWN, SORT, SWAPDB; replication or the hook Jobs may need other commands; deny them to applications in the rules of authentication.users" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.acl-users-are-valid" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: unique names other than default, rules without passwords, and version 6.0 or newer; keep passwords in the Secret, and configure the default user with authentication.source" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.majority-survives-zone-loss.shards.count" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: fewer than half of the voting members in any one zone; use at least 3 zones with 3, or 5 or more, members; two data centers cannot fail over automatically (see docs/disaster-recovery.md)" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.shards-survive-zone-loss" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at least 1 while zones.enabled is true; add a replica, so that each shard has a copy in another zone" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.schedule-ranges-ascend" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: cron ranges from a lower to a higher value; split a range that wraps around, such as 22-2, into 22-23,0-2" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.backup-schedule-ranges-ascend" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: cron ranges from a lower to a higher value; split a range that wraps around, such as 22-2, into 22-23,0-2" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.drill-can-decrypt" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a Secret name when backups are encrypted and the drill is enabled; name the Secret with the age private key, or set backup.drill.enabled to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.write-pause-is-possible" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, unless the version is 6.2 or later and hook Jobs may use 48Mi plus 8Mi per shard; set it to 0, choose a later version, or raise hook.resources.limits.memory" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.service-names-are-free" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, and none that the chart uses for its own Services; remove the entry or choose another name; to free the name in a new release, set fullnameOverride" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.env-from-has-one-source.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: either configMapRef or secretRef in each entry; write one entry for each ConfigMap or Secret" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.service-account-is-free" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a name that the chart does not use for its Jobs; choose another name, or leave it empty" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.issuer-kind-exists" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: Issuer or ClusterIssuer in the group cert-manager.io; correct the kind, or set tls.issuerRef.group to that of the external issuer" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.connection-user-is-declared" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a name in authentication.users; correct the name or declare the user; leave it empty for the administrator" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.stop-keeps-data" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: true only if the data is on volumes that outlive the pods; keep the release running, or set allowDataLossOnStop to true to start empty later" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.recording-is-possible" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: false, unless the version is 7.0 or later; upgrade the servers first, or set it to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.sites-record-separately" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a prefix other than replication.source.prefix when both sites share the storage and the release name; give each site its own backup.destination.prefix, such as east and west, or set replication.primaryRelease" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.confirmation-matches-role" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: forcePromotion only on a primary, and discardLocalData only on a standby; set the field to false; it confirms a single role change" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.promotion-time-is-forced" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: empty, unless replication.forcePromotion is true; a promotion to a time leaves out later writes: set replication.forcePromotion to true, or clear the time" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.site-role-is-possible" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: None, unless the version is 7.0 or later; upgrade the servers first, or set it to None" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.standby-keeps-its-data" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: any mode but None on a standby; choose another persistence.mode; a promotion restarts the servers from their files" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-cluster.rule.site-role-can-restart-servers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: any optional command but SHUTDOWN while replication.role is set; a role change restarts the servers with SHUTDOWN; deny it to applications in the rules of authentication.users" }}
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
{{- $findings = include "redis-cluster.newViolations" . | fromJson | values }}
{{- end }}
{{- if $findings }}
{{- fail (printf "invalid values:\n%s" (join "\n" (sortAlpha $findings))) }}
{{- end }}
{{- end }}
