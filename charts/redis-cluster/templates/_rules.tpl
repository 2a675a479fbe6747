{{/*
What the schema cannot check. Each rule prints a line `path|found` per violation, and rules.json has its message. A rule that applies to
several fields runs once for each, with its path in $.section and its value in $.field.
*/}}

{{- define "redis-cluster@0.8.0.rule.servers-know-themselves" -}}
{{- if eq $.Values.persistence.storage.mode "EmptyDir" }}
persistence.storage.mode|{{ $.Values.persistence.storage.mode }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.replicas-have-other-nodes" -}}
{{- if ne (int $.Values.shards.replicasPerShard) 0 }}
{{- if and (eq $.Values.shards.antiAffinity "Hard") (hasKey (default (dict) $.Values.server.pod.nodeSelector) "kubernetes.io/hostname") }}
shards.antiAffinity|{{ printf "Hard with all pods on node %v" (get $.Values.server.pod.nodeSelector "kubernetes.io/hostname") }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.volumes-are-kept-alike" -}}
{{- if and (eq $.Values.persistence.storage.mode "StorageClass") (ne $.Values.persistence.storage.onScaleIn $.Values.persistence.storage.onUninstall) }}
persistence.storage.onScaleIn|{{ $.Values.persistence.storage.onScaleIn }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.cluster-has-one-database" -}}
{{- if ne (int $.Values.tuning.databases) 1 }}
tuning.databases|{{ int $.Values.tuning.databases }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.memory-fits" -}}
{{- if or (lt (include "redis-cluster@0.8.0.dataMegabytes" $ | int) 16)
    (gt (add (include "redis-cluster@0.8.0.dataMegabytes" $ | int) 24)
      (include "redis-cluster@0.8.0.mebibytes" $.Values.server.resources.limits.memory | int)) }}
{{- if ne (int $.Values.memory.percent) 0 }}
memory.percent|{{ printf "%v MB of maxmemory with a limit of %v" (include "redis-cluster@0.8.0.dataMegabytes" $ | int) $.Values.server.resources.limits.memory }}
{{- else }}
server.resources.limits.memory|{{ printf "%v MB of maxmemory with a limit of %v" (include "redis-cluster@0.8.0.dataMegabytes" $ | int) $.Values.server.resources.limits.memory }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.volume-holds-data" -}}
{{- if and (ne $.Values.persistence.mode "None") (gt
      (mul (include "redis-cluster@0.8.0.dataMegabytes" $ | int) (ternary 3 2 (ne $.Values.persistence.mode "Snapshots")))
      (include "redis-cluster@0.8.0.mebibytes" $.Values.persistence.storage.size | int)) }}
persistence.storage.size|{{ printf "%v with %v MB of maxmemory" $.Values.persistence.storage.size (include "redis-cluster@0.8.0.dataMegabytes" $ | int) }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.grace-period-covers-stop" -}}
{{- if and (ne (int $.Values.server.pod.terminationGracePeriodSeconds) 0)
    (lt (int $.Values.server.pod.terminationGracePeriodSeconds) (include "redis-cluster@0.8.0.stopSeconds" $ | int)) }}
server.pod.terminationGracePeriodSeconds|{{ printf "%v s where %v s are needed"
    (int $.Values.server.pod.terminationGracePeriodSeconds) (include "redis-cluster@0.8.0.stopSeconds" $ | int) }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.status-port-is-free" -}}
{{- if eq (printf "%v" (ternary (int $.Values.statusPort) (add (int $.Values.statusPort) 1) true)) "6379" "6380" "9121" "16379" "16380" "26379" "26380" }}
statusPort|{{ int $.Values.statusPort }}
{{- end }}
{{- range $index, $item := $.Values.server.pod.sidecars }}
{{- if regexMatch (print "\"containerPort\":" (ternary (int $.Values.statusPort) (add (int $.Values.statusPort) 1) true) "[^0-9]") (toJson $item.ports) }}
server.pod.sidecars[{{ $index }}].ports|{{ printf "containerPort %v" (ternary (int $.Values.statusPort) (add (int $.Values.statusPort) 1) true) }}
{{- end }}
{{- end }}
{{- range $index, $item := $.Values.server.pod.initContainers }}
{{- if and (eq (default "" $item.restartPolicy | toString) "Always")
    (regexMatch (print "\"containerPort\":" (ternary (int $.Values.statusPort) (add (int $.Values.statusPort) 1) true) "[^0-9]")
      (toJson $item.ports)) }}
server.pod.initContainers[{{ $index }}].ports|{{ printf "containerPort %v" (ternary (int $.Values.statusPort) (add (int $.Values.statusPort) 1) true) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.deadline-covers-estimate" -}}
{{- if and (ne (int $.Values.hook.deadlineSeconds) 0) (lt (int $.Values.hook.deadlineSeconds) (include "redis-cluster@0.8.0.estimateSeconds" $ | int)) }}
hook.deadlineSeconds|{{ printf "%v s with an estimate of %v s" (int $.Values.hook.deadlineSeconds) (include "redis-cluster@0.8.0.estimateSeconds" $ | int) }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.threads-are-of-version-6" -}}
{{- if and (gt (int $.Values.tuning.threads) 1) (not (include "redis-cluster@0.8.0.implied" $ | fromYaml).hasThreads) }}
tuning.threads|{{ printf "%v with %v" (int $.Values.tuning.threads) $.Values.version }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.tls-is-of-version-6" -}}
{{- if and $.Values.tls.secretName (not (include "redis-cluster@0.8.0.implied" $ | fromYaml).hasTls) }}
tls.secretName|{{ printf "a Secret with %v" $.Values.version }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.tls-has-certificates" -}}
{{- if and $.Values.tls.enforced (not $.Values.tls.secretName) }}
tls.secretName|no Secret
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.load-balancers-need-names" -}}
{{- if and $.Values.outside.loadBalancers (not (include "redis-cluster@0.8.0.implied" $ | fromYaml).hasHostnames) }}
outside.loadBalancers|{{ $.Values.outside.loadBalancers }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.servers-are-reached-in-one-way" -}}
{{- if and $.Values.outside.loadBalancers $.Values.outside.nodePorts }}
outside.nodePorts|{{ $.Values.outside.nodePorts }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.node-ports-reach-the-last-server" -}}
{{- if and $.Values.outside.nodePorts (or (eq $.section "firstBusNodePort")
      (ternary $.Values.tls.secretName (not $.Values.tls.enforced) (ne $.section "firstNodePort")))
    (gt (add (int (index $.Values.outside $.section))
        (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard))) 32767) }}
outside.{{ $.section }}|{{ printf "%v to %v" (int (index $.Values.outside $.section))
    (add (int (index $.Values.outside $.section))
      (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard))) }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.node-ports-of-servers-differ" -}}
{{- if and $.Values.outside.nodePorts (or (eq $.section "firstBusNodePort")
      (ternary $.Values.tls.secretName (not $.Values.tls.enforced) (ne $.section "firstNodePort")))
    (or (and (not $.Values.tls.enforced) (le (max
            (sub (int (index $.Values.outside $.section)) (int $.Values.outside.firstNodePort))
            (sub (int $.Values.outside.firstNodePort) (int (index $.Values.outside $.section))))
          (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard))))
      (and (eq $.section "firstBusNodePort") $.Values.tls.secretName
        (le (max (sub (int (index $.Values.outside $.section)) (int $.Values.outside.firstTlsNodePort))
            (sub (int $.Values.outside.firstTlsNodePort) (int (index $.Values.outside $.section))))
          (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard))))) }}
outside.{{ $.section }}|{{ printf "%v to %v" (int (index $.Values.outside $.section))
    (add (int (index $.Values.outside $.section))
      (add (mul (sub (int $.Values.shards.count) 1) 5) (int $.Values.shards.replicasPerShard))) }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.configuration-is-not-owned" -}}
{{- range $key, $value := $.Values.tuning.configuration }}
{{- if or (has $key (get $.midships.rules.tables "configuration-is-not-owned"))
    (or (hasPrefix "cluster-" $key) (hasPrefix "hash-max-" $key) (hasPrefix "lazyfree-" $key) (hasPrefix "loadmodule" $key)
      (hasPrefix "rdma-" $key) (hasPrefix "replica-announce" $key) (hasPrefix "replica-lazy-" $key) (hasPrefix "sentinel" $key)
      (hasPrefix "slave-" $key) (hasPrefix "syslog-" $key) (hasPrefix "tls-" $key) (hasPrefix "zset-max-" $key)) }}
tuning.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.release-name-makes-services" -}}
{{- if or (not (regexMatch "^[a-z]" $.Release.Name)) (contains "." $.Release.Name) }}
Release.Name|{{ $.Release.Name }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.names-fit" -}}
{{- if gt (len (printf "%v-shard-%v" (include "redis-cluster@0.8.0.fullName" $) 63)) 52 }}
Release.Name|{{ printf "%v with %v characters" (printf "%v-shard-%v" (include "redis-cluster@0.8.0.fullName" $) 63)
    (len (printf "%v-shard-%v" (include "redis-cluster@0.8.0.fullName" $) 63)) }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.requests-are-within-limits" -}}
{{- $resources := $.field.resources }}
{{- if gt (include "redis-cluster@0.8.0.mebibytes" $resources.requests.memory | int) (include "redis-cluster@0.8.0.mebibytes" $resources.limits.memory | int) }}
{{ $.section }}.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "redis-cluster@0.8.0.quantity" $request | float64) (include "redis-cluster@0.8.0.quantity" $limit | float64)) }}
{{ $.section }}.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "redis-cluster@0.8.0.thousandths" $resources.requests.cpu | int) (include "redis-cluster@0.8.0.thousandths" $resources.limits.cpu | int) }}
{{ $.section }}.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.labels-are-not-owned" -}}
{{- range $key, $value := $.field }}
{{- if or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by") }}
{{ $.section }}.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.annotations-are-not-hooks" -}}
{{- range $key, $value := $.field }}
{{- if or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key) }}
{{ $.section }}.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.environment-is-distinct" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.server.pod.env }}
{{- $identity := default "" $item.name | toString }}
{{- if or (hasKey $seen $identity) (hasPrefix "MIDSHIPS_" (default "" $item.name | toString))
    (and (hasKey (default (dict) $item) "value") (hasKey (default (dict) $item) "valueFrom")) }}
server.pod.env[{{ $index }}]|{{ default "" $item.name | toString }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.volumes-are-distinct" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.server.pod.volumes }}
{{- $identity := default "" $item.name | toString }}
{{- if or (hasKey $seen $identity) (eq (default "" $item.name | toString) "certificates" "configuration" "data" "password" "run" "scripts" "temporary") }}
server.pod.volumes[{{ $index }}]|{{ default "" $item.name | toString }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.mounted-volumes-exist" -}}
{{- $volumes := dict }}
{{- range $index, $item := $.Values.server.pod.volumes }}
{{- $_ := set $volumes (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.server.pod.volumeMounts }}
{{- if not (hasKey $volumes (default "" $item.name | toString)) }}
server.pod.volumeMounts[{{ $index }}]|{{ default "" $item.name | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.mounts-are-not-owned" -}}
{{- range $index, $item := $.Values.server.pod.volumeMounts }}
{{- if eq (regexReplaceAll "/+$" (default "" $item.mountPath | toString) "") "/config/password" "/config/server" "/config/tls" "/data" "/run/redis" "/scripts" "/tmp" }}
server.pod.volumeMounts[{{ $index }}]|{{ default "" $item.mountPath | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.network-clients-select" -}}
{{- range $index, $item := $.Values.networkPolicy.clients }}
{{- if and (not $item.namespaces) (not $item.pods) (not $item.cidr) }}
networkPolicy.clients[{{ $index }}]|no labels
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.image-is-supported" -}}
{{- $numbers := regexSplit "[._@-]" (trimPrefix "v" .Values.server.image.tag) 3 }}
{{- if regexMatch "^v?1?[0-9]\\.[0-9]+([._@-]|$)" .Values.server.image.tag }}
{{- if gt (add (mul (atoi (index $numbers 0)) 1000) (min (atoi (index $numbers 1)) 999)) (ternary 8010 9001 (hasPrefix "Redis" .Values.version)) }}
server.image.tag|{{ .Values.server.image.tag }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.text-is-printable" -}}
{{- include "redis-cluster@0.8.0.unprintable" (list "" (omit .Values "global")) }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.alerts-need-metrics" -}}
{{- if and $.Values.alerts.enabled (not $.Values.metrics.enabled) }}
alerts.enabled|{{ $.Values.alerts.enabled }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.alerts-need-recent-samples" -}}
{{- if and $.Values.alerts.enabled (gt (int $.Values.metrics.serviceMonitor.intervalSeconds) 120) }}
metrics.serviceMonitor.intervalSeconds|{{ int $.Values.metrics.serviceMonitor.intervalSeconds }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.alert-labels-are-not-reserved" -}}
{{- range $key, $value := $.Values.alerts.labels }}
{{- if has $key (get $.midships.rules.tables "alert-labels-are-not-reserved") }}
alerts.labels.{{ $key }}|a reserved label
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.bundled-modules-exist" -}}
{{- if and (eq $.Values.tuning.bundledModules "Enabled") (not (include "redis-cluster@0.8.0.implied" $ | fromYaml).hasBundledModules) }}
tuning.bundledModules|{{ printf "Enabled with %v" $.Values.version }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.disabled-commands-are-optional" -}}
{{- range $index, $item := $.Values.tuning.disabledCommands }}
{{- if not (has (upper (default "" $item | toString)) (get $.midships.rules.tables "disabled-commands-are-optional")) }}
tuning.disabledCommands[{{ $index }}]|{{ default "" $item | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.acl-users-are-valid" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.authentication.users }}
{{- $identity := default "" $item.name | toString }}
{{- if not (include "redis-cluster@0.8.0.implied" $ | fromYaml).hasUsers }}
authentication.users[{{ $index }}]|{{ printf "a user with %v" $.Values.version }}
{{- else if or (hasKey $seen $identity) (eq (default "" $item.name | toString) "default") }}
authentication.users[{{ $index }}].name|{{ default "" $item.name | toString }}
{{- else if or (contains " >" (printf " %v " (lower (default "" $item.rules | toString))))
    (contains " <" (printf " %v " (lower (default "" $item.rules | toString))))
    (contains " #" (printf " %v " (lower (default "" $item.rules | toString))))
    (contains " !" (printf " %v " (lower (default "" $item.rules | toString))))
    (contains " nopass " (printf " %v " (lower (default "" $item.rules | toString))))
    (contains " resetpass " (printf " %v " (lower (default "" $item.rules | toString))))
    (contains " reset " (printf " %v " (lower (default "" $item.rules | toString)))) }}
authentication.users[{{ $index }}].rules|a rule that changes passwords
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.majority-survives-zone-loss" -}}
{{- if and $.Values.zones.enabled (ge (mul (div (add (int $.Values.shards.count) (int $.Values.zones.count) -1) (int $.Values.zones.count)) 2) (int $.Values.shards.count)) }}
shards.count|{{ printf "%v of %v members in one of %v zones"
    (div (add (int $.Values.shards.count) (int $.Values.zones.count) -1) (int $.Values.zones.count)) (int $.Values.shards.count)
    (int $.Values.zones.count) }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.shards-survive-zone-loss" -}}
{{- if and $.Values.zones.enabled (eq (int $.Values.shards.replicasPerShard) 0) }}
shards.replicasPerShard|{{ int $.Values.shards.replicasPerShard }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.schedule-ranges-ascend" -}}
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

{{- define "redis-cluster@0.8.0.rule.backup-schedule-ranges-ascend" -}}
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

{{- define "redis-cluster@0.8.0.rule.drill-can-decrypt" -}}
{{- if and $.Values.backup.drill.enabled $.Values.backup.encryption.recipients (not $.Values.backup.encryption.identitySecretName) }}
backup.encryption.identitySecretName|no value
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.write-pause-is-possible" -}}
{{- if and (ne (int $.Values.backup.writePauseMilliseconds) 0) (or (eq $.Values.version "Redis 5.0.6" "Redis 6.0")
      (lt (include "redis-cluster@0.8.0.mebibytes" $.Values.hook.resources.limits.memory | int)
        (add (mul (int $.Values.shards.count) 8) 48))) }}
backup.writePauseMilliseconds|{{ int $.Values.backup.writePauseMilliseconds }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.service-names-are-free" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.extraServices }}
{{- $identity := default "" $item.name | toString }}
{{- if or (hasKey $seen $identity) (or (eq (default "" $item.name | toString) (include "redis-cluster@0.8.0.fullName" $))
      (and (ne (trimPrefix (printf "%v-" (include "redis-cluster@0.8.0.fullName" $)) (default "" $item.name | toString))
          (default "" $item.name | toString)) (eq (splitList "-"
            (trimPrefix (printf "%v-" (include "redis-cluster@0.8.0.fullName" $)) (default "" $item.name | toString)) | first)
          "haproxy" "metrics" "outside" "sentinel" "server" "servers" "shard"))) }}
extraServices[{{ $index }}].name|{{ default "" $item.name | toString }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.stop-keeps-data" -}}
{{- if and $.Values.stopped (not $.Values.allowDataLossOnStop) (or (eq $.Values.persistence.storage.mode "EmptyDir") (eq $.Values.persistence.mode "None")) }}
stopped|{{ $.Values.stopped }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.env-from-has-one-source" -}}
{{- range $index, $item := $.Values.server.pod.envFrom }}
{{- if eq (not $item.secretRef) (not $item.configMapRef) }}
server.pod.envFrom[{{ $index }}]|{{ ternary "no source" "two sources" (not $item.secretRef) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.service-account-is-free" -}}
{{- if and (ne (trimPrefix (printf "%v-" (include "redis-cluster@0.8.0.fullName" $)) $.Values.serviceAccount.name)
      $.Values.serviceAccount.name) (has
      (splitList "-" (trimPrefix (printf "%v-" (include "redis-cluster@0.8.0.fullName" $)) $.Values.serviceAccount.name) | first)
      (get $.midships.rules.tables "service-account-is-free")) }}
serviceAccount.name|{{ $.Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.issuer-kind-exists" -}}
{{- if and (eq $.Values.tls.issuerRef.group "" "cert-manager.io") (not (eq $.Values.tls.issuerRef.kind "Issuer" "ClusterIssuer")) }}
tls.issuerRef.kind|{{ $.Values.tls.issuerRef.kind }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.connection-user-is-declared" -}}
{{- $users := dict }}
{{- range $index, $item := $.Values.authentication.users }}
{{- $_ := set $users (default "" $item.name | toString) 1 }}
{{- end }}
{{- if and $.Values.connectionSecret.user (not (hasKey $users $.Values.connectionSecret.user)) }}
connectionSecret.user|{{ $.Values.connectionSecret.user }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.recording-is-possible" -}}
{{- if and $.Values.backup.enabled $.Values.backup.continuous.enabled (eq $.Values.version "Redis 5.0.6" "Redis 6.0" "Redis 6.2") }}
backup.continuous.enabled|true
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.sites-record-separately" -}}
{{- if and (eq $.Values.replication.role "Standby") $.Values.backup.enabled (not $.Values.replication.primaryRelease)
    (eq $.Values.replication.source.type $.Values.backup.destination.type)
    (eq $.Values.replication.source.prefix $.Values.backup.destination.prefix)
    (ternary (eq $.Values.replication.source.claimName $.Values.backup.destination.claimName)
      (and (eq $.Values.replication.source.s3.bucket $.Values.backup.destination.s3.bucket)
        (eq $.Values.replication.source.s3.endpoint $.Values.backup.destination.s3.endpoint))
      (ne $.Values.backup.destination.type "S3")) }}
backup.destination.prefix|{{ $.Values.backup.destination.prefix }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.confirmation-matches-role" -}}
{{- if and (eq $.Values.replication.role "Standby") $.Values.replication.forcePromotion }}
replication.forcePromotion|{{ printf "true with role %v" $.Values.replication.role }}
{{- end }}
{{- if and (ne $.Values.replication.role "Standby") $.Values.replication.discardLocalData }}
replication.discardLocalData|{{ printf "true with role %v" $.Values.replication.role }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.promotion-time-is-forced" -}}
{{- if and $.Values.replication.promoteAt (not $.Values.replication.forcePromotion) }}
replication.promoteAt|{{ $.Values.replication.promoteAt }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.site-role-is-possible" -}}
{{- if and (ne $.Values.replication.role "None") (eq $.Values.version "Redis 5.0.6" "Redis 6.0" "Redis 6.2") }}
replication.role|{{ $.Values.replication.role }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.standby-keeps-its-data" -}}
{{- if and (eq $.Values.replication.role "Standby") (eq $.Values.persistence.mode "None") }}
persistence.mode|{{ $.Values.persistence.mode }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.site-role-can-restart-servers" -}}
{{- range $index, $item := $.Values.tuning.disabledCommands }}
{{- if and (ne $.Values.replication.role "None") (eq (upper (default "" $item | toString)) "SHUTDOWN") }}
tuning.disabledCommands[{{ $index }}]|{{ default "" $item | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-cluster@0.8.0.rule.image-matches-version" -}}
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

{{- define "redis-cluster@0.8.0.rule.exposed-bus-has-tls" -}}
{{- if and $.Values.outside.nodePorts (not $.Values.tls.secretName) (not $.Values.outside.allowPlaintextBus) }}
outside.nodePorts|true without tls.secretName
{{- end }}
{{- end }}

{{/* Runs the rules of a list from rules.json, and prints their violations as a JSON list of paths and messages. */}}
{{- define "redis-cluster@0.8.0.violations" -}}
{{- $context := omit .root "field" }}
{{- $violations := list }}
{{- range $rule := .rules }}
  {{- range $section := $rule.sections }}
    {{- $field := $context.Values }}
    {{- range splitList "." $section }}{{ $field = and (kindIs "map" $field) (index $field .) }}{{ end }}
    {{- $_ := set (set $context "section" $section) "field" $field }}
    {{- range include (print "redis-cluster@0.8.0.rule." $rule.id) $context | splitList "\n" }}
      {{- with trim . }}
      {{- $parts := splitn "|" 2 . }}
      {{- $path := $parts._0 }}
      {{- $hint := get $rule.hints $path | default $rule.hint }}
      {{- if and (eq $rule.id "names-fit") (or $context.Values.nameOverride $context.Values.fullnameOverride) }}
        {{- $path = ternary "nameOverride" "fullnameOverride" (empty $context.Values.fullnameOverride) }}
        {{- $hint = "choose a shorter name" }}
      {{- end }}
      {{- $violations = append $violations (list $path (print $path ": found " $parts._1 "; allowed: " $rule.allowed "; " $hint)) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- toJson $violations }}
{{- end }}

{{/* The value at a dotted path, as JSON. Takes a list of the root and the path. */}}
{{- define "redis-cluster@0.8.0.valueAt" -}}
{{- $value := (first .).Values }}
{{- range last . | splitList "." }}{{ $value = and (kindIs "map" $value) (index $value .) }}{{ end }}
{{- toJson $value }}
{{- end }}

{{/* Prints the fields that fail a condition from rules.json. Takes a list of the root and the condition. */}}
{{- define "redis-cluster@0.8.0.unmet" -}}
{{- range $path, $values := last . }}
{{- if not (has (include "redis-cluster@0.8.0.valueAt" (list (first $) $path) | trimAll `"`) $values) }}{{ $path }}{{ end }}
{{- end }}
{{- end }}

{{/* A default never changes what a release already has. rules.json lists the fields, and `prepare` those that it has filled in. */}}

{{/* A field's value in the applied revision, as JSON. Takes a list of the root and the path. */}}
{{- define "redis-cluster@0.8.0.appliedValue" -}}
{{- $root := first . }}
{{- $path := last . }}
{{- $value := $root.midships.applied }}
{{- range splitList "." $path }}{{ $value = ternary $value (dict) (kindIs "map" $value) }}{{ $value = index $value . }}{{ end }}
{{- /* Up to 0.7, newer fields are in manifest.json if they differ from their defaults. */}}
{{- $changed := dig "data" "manifest.json" "{}" $root.midships.installed | fromJson | dig "values" (dict) }}
{{- if not (kindIs "invalid" $value) }}{{ toJson $value }}
{{- else if hasKey $changed $path }}{{ get $changed $path | toJson }}
{{- else }}{{ dig $path "before" (include "redis-cluster@0.8.0.valueAt" .) $root.midships.rules.pins }}
{{- end }}
{{- end }}

{{/* Without `lookup`, the pre-upgrade Job and the pods make this check. */}}
{{- define "redis-cluster@0.8.0.refuseNewDefaults" -}}
{{- $kept := dict }}
{{- $steps := list }}
{{- $locked := list }}
{{- range $path, $source := ternary .midships.defaulted (dict) (not (empty .midships.applied)) }}
  {{- $pin := get $.midships.rules.pins $path }}
  {{- $old := include "redis-cluster@0.8.0.appliedValue" (list $ $path) }}
  {{- $new := include "redis-cluster@0.8.0.valueAt" (list $ $path) }}
  {{- $changes := ne $old $new }}
  {{- range $other, $values := $pin.when }}
    {{- $changes = and $changes (has (include "redis-cluster@0.8.0.appliedValue" (list $ $other) | trimAll `"`) $values) }}
  {{- end }}
  {{- if $changes }}
    {{- $group := $kept }}
    {{- range splitList "." $path | initial }}{{ $group = get (merge $group (dict . (dict))) . }}{{ end }}
    {{- $_ := set $group (splitList "." $path | last) (mustFromJson $old) }}
    {{- $steps = append $steps (printf "- %s=%s: %s" $path $new $pin.adoption) }}
    {{- if eq $source "locked" }}{{ $locked = append $locked $path }}{{ end }}
  {{- end }}
{{- end }}
{{- $choices := printf "%s\n%s\n%s" (toYaml $kept | indent 2) "To adopt a default, state its value instead:" (join "\n" $steps) }}
{{- if $locked }}
{{- fail (printf (print
        "This offering locks %s without stating a value, and the default differs from what the release has. Nothing was "
        "changed.\nTo keep the release as it is, the offering's author adds these values under `locked` or `presets`:\n%s")
      (join ", " $locked) $choices) }}
{{- else if $steps }}
{{- fail (printf "%s\n%s\n%s" "defaults-changed: a default of this chart differs from what the release has. Nothing was changed."
      "To keep the release as it is, add these values (`midships upgrade` adds them for you):" $choices) }}
{{- end }}
{{- if and (not .midships.applied) (hasKey .midships.defaulted "version") (eq .Values.replication.role "Standby") }}
{{- $_ := set .midships "unstated" (list "version: found no value; allowed: the version of the primary, when replication.role is Standby; set it, because the default can differ from what the primary runs") }}
{{- end }}
{{- end }}

{{/* The ConfigMap keys from which a pod compares the defaults with a volume. */}}
{{- define "redis-cluster@0.8.0.pinFiles" -}}
{{- $all := list }}
{{- $defaulted := list }}
{{- range $path, $pin := .midships.rules.pins }}
{{- if $pin.isCheckedInPod }}
  {{- $value := include "redis-cluster@0.8.0.valueAt" (list $ $path) }}
  {{- $all = append $all (printf "%s=%s\n" $path $value) }}
  {{- if hasKey $.midships.defaulted $path }}{{ $defaulted = append $defaulted (printf "%s=%s\n" $path $pin.before) }}{{ end }}
{{- end }}
{{- end -}}
pins: {{ join "" $all | quote }}
defaulted: {{ join "" $defaulted | quote }}
compared: {{ ternary "" "true" (empty .midships.applied) | quote }}
{{- end }}

{{/* The violated advisories, as a JSON object of messages by path. Reads only the values. */}}
{{- define "redis-cluster@0.8.0.advisories" -}}
{{- $found := dict }}
{{- range include "redis-cluster@0.8.0.violations" (dict "root" . "rules" .midships.rules.advisories) | fromJsonArray }}
{{- $_ := set $found (first .) (last .) }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{/*
The violations that this install or upgrade introduces. `helm template` and Argo CD report every render as an install and cannot
look anything up, so the pre-upgrade Job refuses them there. With a cluster, a list lookup is never empty, even if it has no items.
*/}}
{{- define "redis-cluster@0.8.0.newViolations" -}}
{{- $found := include "redis-cluster@0.8.0.advisories" . | fromJson }}
{{- $new := dict }}
{{- if $found }}
{{- $stored := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-after" (include "redis-cluster@0.8.0.fullName" .)) }}
{{- $old := get (dig "data" "desired.json" "{}" $stored | fromJson) "values" }}
{{- if $old }}
{{- $new = $found }}
{{- range $path, $_ := include "redis-cluster@0.8.0.advisories" (dict "Values" $old "midships" .midships) | fromJson }}
{{- $new = omit $new $path }}
{{- end }}
{{- else if and .Release.IsInstall (lookup "v1" "ConfigMap" .Release.Namespace "") }}
{{- $new = $found }}
{{- end }}
{{- end }}
{{- toJson $new }}
{{- end }}

{{/* Reports characters that would not stay text. Takes a list of a path and its value. */}}
{{- define "redis-cluster@0.8.0.unprintable" -}}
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
{{- include "redis-cluster@0.8.0.unprintable" (list $path $key) }}
{{- include "redis-cluster@0.8.0.unprintable" (list (print $path "." $key | trimPrefix ".") $member) }}
{{- else }}
{{- include "redis-cluster@0.8.0.unprintable" (list (printf "%s[%d]" $path $key) $member) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Everything that is refused, at once. What does not matter with these values is not looked at. */}}
{{- define "redis-cluster@0.8.0.refuse" -}}
{{- $findings := list }}
{{- $data := .midships.rules }}
{{- range $data.required }}
  {{- if and (not (include "redis-cluster@0.8.0.unmet" (list $ .when))) (has (include "redis-cluster@0.8.0.valueAt" (list $ .path)) (list `""` "[]" "{}" "null" "false")) }}
    {{- $findings = append $findings .finding }}
  {{- end }}
{{- end }}
{{- $violations := include "redis-cluster@0.8.0.violations" (dict "root" . "rules" $data.rules) | fromJsonArray }}
{{- range $pod, $taken := $data.containers.reserved }}
  {{- range $list, $containers := pick (include "redis-cluster@0.8.0.valueAt" (list $ $pod) | fromJson) "initContainers" "sidecars" }}
    {{- range $index, $container := $containers }}
      {{- $path := printf "%s.%s[%d].name" $pod $list $index }}
      {{- if has .name $taken }}
        {{- $violations = append $violations (list $path (print $path ": found " .name "; allowed: " $data.containers.allowed "; " $data.containers.hint)) }}
      {{- end }}
      {{- $taken = append $taken .name }}
    {{- end }}
  {{- end }}
{{- end }}
{{- range $violation := $violations }}
  {{- $path := first $violation }}
  {{- $matters := not (and $.Values.fullnameOverride (eq $path "Release.Name")) }}
  {{- range $data.conditions }}
    {{- if and (or (eq $path .path) (hasPrefix (print .path ".") $path) (hasPrefix (print .path "[") $path)) (include "redis-cluster@0.8.0.unmet" (list $ .when)) }}
      {{- $matters = false }}
    {{- end }}
  {{- end }}
  {{- if $matters }}
    {{- $findings = append $findings (last $violation) }}
  {{- end }}
{{- end }}
{{- $findings = concat $findings (.midships.unstated | default (list)) }}
{{- if not $findings }}
{{- $findings = include "redis-cluster@0.8.0.newViolations" . | fromJson | values }}
{{- end }}
{{- if $findings }}
{{- fail (printf "invalid values:\n%s" (join "\n" (sortAlpha $findings))) }}
{{- end }}
{{- end }}
