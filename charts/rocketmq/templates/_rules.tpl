{{/*
What the schema cannot check. Each rule prints a line `path|found` per violation, and rules.json has its message. A rule that applies to
several fields runs once for each, with its path in $.section and its value in $.field.
*/}}

{{- define "rocketmq@0.8.0.rule.something-is-installed" -}}
{{- if and (not $.Values.brokers.enabled) (ne $.Values.nameServers.source "Own") }}
brokers.enabled|false with external name servers
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.other-release-is-another" -}}
{{- if and (eq $.Release.Name $.Values.nameServers.release.name) (eq $.Release.Namespace (default $.Release.Namespace $.Values.nameServers.release.namespace)) }}
nameServers.release.name|the name of this release
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.addresses-are-distinct" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.nameServers.addresses }}
{{- $identity := lower (default "" $item | toString) }}
{{- if hasKey $seen $identity }}
nameServers.addresses[{{ $index }}]|{{ default "" $item | toString }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.key-value-namespaces-are-additional" -}}
{{- range $index, $item := $.Values.nameServers.keyValueNamespaces }}
{{- if eq (default "" $item | toString) "ORDER_TOPIC_CONFIG" }}
nameServers.keyValueNamespaces[{{ $index }}]|{{ default "" $item | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.name-server-heap-fits" -}}
{{- if or (lt (include "rocketmq@0.8.0.heap.nameServers" $ | int) 32)
    (gt (add (add (include "rocketmq@0.8.0.heap.nameServers" $ | int) (include "rocketmq@0.8.0.directMemory.nameServers" $ | int))
        72) (include "rocketmq@0.8.0.mebibytes" $.Values.nameServers.resources.limits.memory | int)) }}
{{- if ne (int $.Values.nameServers.heapMegabytes) 0 }}
nameServers.heapMegabytes|{{ printf "a heap of %v MB and %v MB of direct memory with a limit of %v"
    (include "rocketmq@0.8.0.heap.nameServers" $ | int) (include "rocketmq@0.8.0.directMemory.nameServers" $ | int)
    $.Values.nameServers.resources.limits.memory }}
{{- else }}
nameServers.resources.limits.memory|{{ printf "a heap of %v MB and %v MB of direct memory with a limit of %v"
    (include "rocketmq@0.8.0.heap.nameServers" $ | int) (include "rocketmq@0.8.0.directMemory.nameServers" $ | int)
    $.Values.nameServers.resources.limits.memory }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.broker-memory-fits" -}}
{{- if or (lt (include "rocketmq@0.8.0.heap.brokers" $ | int) 32) (gt
      (add (add (include "rocketmq@0.8.0.heap.brokers" $ | int) (include "rocketmq@0.8.0.directMemory.brokers" $ | int)) 160)
      (include "rocketmq@0.8.0.mebibytes" $.Values.brokers.resources.limits.memory | int)) }}
{{- if ne (int $.Values.brokers.heapMegabytes) 0 }}
brokers.heapMegabytes|{{ printf "a heap of %v MB and %v MB of direct memory with a limit of %v"
    (include "rocketmq@0.8.0.heap.brokers" $ | int) (include "rocketmq@0.8.0.directMemory.brokers" $ | int)
    $.Values.brokers.resources.limits.memory }}
{{- else if ne (int $.Values.brokers.directMemoryMegabytes) 0 }}
brokers.directMemoryMegabytes|{{ printf "a heap of %v MB and %v MB of direct memory with a limit of %v"
    (include "rocketmq@0.8.0.heap.brokers" $ | int) (include "rocketmq@0.8.0.directMemory.brokers" $ | int)
    $.Values.brokers.resources.limits.memory }}
{{- else }}
brokers.resources.limits.memory|{{ printf "a heap of %v MB and %v MB of direct memory with a limit of %v"
    (include "rocketmq@0.8.0.heap.brokers" $ | int) (include "rocketmq@0.8.0.directMemory.brokers" $ | int)
    $.Values.brokers.resources.limits.memory }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.proxy-memory-fits" -}}
{{- if or (lt (include "rocketmq@0.8.0.heap.proxy" $ | int) 32) (gt
      (add (add (include "rocketmq@0.8.0.heap.proxy" $ | int) (mul (include "rocketmq@0.8.0.directMemory.proxy" $ | int) 2)) 160)
      (include "rocketmq@0.8.0.mebibytes" $.Values.proxy.resources.limits.memory | int)) }}
{{- if ne (int $.Values.proxy.heapMegabytes) 0 }}
proxy.heapMegabytes|{{ printf "a heap of %v MB and twice %v MB of direct memory with a limit of %v"
    (include "rocketmq@0.8.0.heap.proxy" $ | int) (include "rocketmq@0.8.0.directMemory.proxy" $ | int)
    $.Values.proxy.resources.limits.memory }}
{{- else }}
proxy.resources.limits.memory|{{ printf "a heap of %v MB and twice %v MB of direct memory with a limit of %v"
    (include "rocketmq@0.8.0.heap.proxy" $ | int) (include "rocketmq@0.8.0.directMemory.proxy" $ | int)
    $.Values.proxy.resources.limits.memory }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.proxy-serves-brokers-of-version-5" -}}
{{- if $.Values.proxy.enabled }}
{{- if not $.Values.brokers.enabled }}
proxy.enabled|no brokers
{{- end }}
{{- if or (hasPrefix "4." $.Values.proxy.image.tag) (hasPrefix "5.0." $.Values.proxy.image.tag) (hasPrefix "5.1.0" $.Values.proxy.image.tag) }}
proxy.image.tag|{{ $.Values.proxy.image.tag }}
{{- end }}
{{- if and $.Values.brokers.enabled (hasPrefix "4." $.Values.brokers.image.tag) }}
brokers.image.tag|{{ $.Values.brokers.image.tag }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.metrics-are-of-version-5-1" -}}
{{- if and $.Values.metrics.enabled $.Values.brokers.enabled (or (hasPrefix "4." $.Values.brokers.image.tag) (hasPrefix "5.0." $.Values.brokers.image.tag)) }}
brokers.image.tag|{{ $.Values.brokers.image.tag }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.metrics-are-set-once" -}}
{{- range $key, $value := $.field.configuration }}
{{- if and $.Values.metrics.enabled (eq $key "metricsExporterType" "metricsPromExporterHost" "metricsPromExporterPort") }}
{{ $.section }}.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.node-port-is-one" -}}
{{- if and (eq $.Values.proxy.service.type "NodePort") (and (ne (int $.Values.proxy.service.grpcNodePort) 0) (lt (int $.Values.proxy.service.grpcNodePort) 30000)) }}
proxy.service.grpcNodePort|{{ int $.Values.proxy.service.grpcNodePort }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.node-ports-reach-the-last-broker" -}}
{{- if and $.Values.outside.nodePorts (or (lt (int $.Values.outside.firstNodePort) 30000) (gt (include "rocketmq@0.8.0.lastNodePort" $ | int) 32767)) }}
outside.firstNodePort|{{ printf "%v to %v" (int $.Values.outside.firstNodePort) (include "rocketmq@0.8.0.lastNodePort" $ | int) }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.node-ports-are-not-taken" -}}
{{- if and $.Values.outside.nodePorts $.Values.proxy.enabled (eq $.Values.proxy.service.type "NodePort")
    (ge (int $.Values.proxy.service.grpcNodePort) (int $.Values.outside.firstNodePort))
    (le (int $.Values.proxy.service.grpcNodePort) (include "rocketmq@0.8.0.lastNodePort" $ | int)) }}
proxy.service.grpcNodePort|{{ int $.Values.proxy.service.grpcNodePort }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.proxy-grace-period-covers-its-stop" -}}
{{- if and (ne (int $.Values.proxy.pod.terminationGracePeriodSeconds) 0) (lt (int $.Values.proxy.pod.terminationGracePeriodSeconds) 60) }}
proxy.pod.terminationGracePeriodSeconds|{{ int $.Values.proxy.pod.terminationGracePeriodSeconds }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.controller-memory-fits" -}}
{{- if or (lt (include "rocketmq@0.8.0.heap.controllers" $ | int) 32)
    (gt (add (add (include "rocketmq@0.8.0.heap.controllers" $ | int) (include "rocketmq@0.8.0.directMemory.controllers" $ | int))
        96) (include "rocketmq@0.8.0.mebibytes" $.Values.controllers.resources.limits.memory | int)) }}
{{- if ne (int $.Values.controllers.heapMegabytes) 0 }}
controllers.heapMegabytes|{{ printf "a heap of %v MB and %v MB of direct memory with a limit of %v"
    (include "rocketmq@0.8.0.heap.controllers" $ | int) (include "rocketmq@0.8.0.directMemory.controllers" $ | int)
    $.Values.controllers.resources.limits.memory }}
{{- else }}
controllers.resources.limits.memory|{{ printf "a heap of %v MB and %v MB of direct memory with a limit of %v"
    (include "rocketmq@0.8.0.heap.controllers" $ | int) (include "rocketmq@0.8.0.directMemory.controllers" $ | int)
    $.Values.controllers.resources.limits.memory }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.controllers-are-odd" -}}
{{- if eq (mod (int $.Values.controllers.count) 2) 0 }}
controllers.count|{{ int $.Values.controllers.count }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.controllers-have-somebody-to-elect" -}}
{{- if $.Values.controllers.enabled }}
{{- if not $.Values.brokers.enabled }}
controllers.enabled|no brokers
{{- else if eq (int $.Values.brokers.replicasPerGroup) 0 }}
controllers.enabled|no replicas
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.controllers-are-of-version-5-2" -}}
{{- if and $.Values.controllers.enabled (or (hasPrefix "4." $.field.image.tag) (hasPrefix "5.0." $.field.image.tag) (hasPrefix "5.1." $.field.image.tag)) }}
{{ $.section }}.image.tag|{{ $.field.image.tag }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.elected-brokers-know-how-far-consumers-are" -}}
{{- if and $.Values.controllers.enabled (hasPrefix "5.5.0" $.Values.brokers.image.tag) }}
brokers.image.tag|{{ $.Values.brokers.image.tag }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.elected-brokers-keep-their-identity" -}}
{{- if and $.Values.controllers.enabled (eq $.field.storage.mode "EmptyDir") }}
{{ $.section }}.storage.mode|{{ $.field.storage.mode }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.controllers-are-kept-like-brokers" -}}
{{- if and $.Values.controllers.enabled (ne $.Values.controllers.storage.onUninstall $.Values.brokers.storage.onUninstall) }}
controllers.storage.onUninstall|{{ $.Values.controllers.storage.onUninstall }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.console-memory-fits" -}}
{{- if or (lt (include "rocketmq@0.8.0.heap.console" $ | int) 32) (gt
      (add (add (include "rocketmq@0.8.0.heap.console" $ | int) (include "rocketmq@0.8.0.directMemory.console" $ | int)) 160)
      (include "rocketmq@0.8.0.mebibytes" $.Values.console.resources.limits.memory | int)) }}
{{- if ne (int $.Values.console.heapMegabytes) 0 }}
console.heapMegabytes|{{ printf "a heap of %v MB and %v MB of direct memory with a limit of %v"
    (include "rocketmq@0.8.0.heap.console" $ | int) (include "rocketmq@0.8.0.directMemory.console" $ | int)
    $.Values.console.resources.limits.memory }}
{{- else }}
console.resources.limits.memory|{{ printf "a heap of %v MB and %v MB of direct memory with a limit of %v"
    (include "rocketmq@0.8.0.heap.console" $ | int) (include "rocketmq@0.8.0.directMemory.console" $ | int)
    $.Values.console.resources.limits.memory }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.requests-are-within-limits" -}}
{{- $resources := $.field.resources }}
{{- if gt (include "rocketmq@0.8.0.mebibytes" $resources.requests.memory | int) (include "rocketmq@0.8.0.mebibytes" $resources.limits.memory | int) }}
{{ $.section }}.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "rocketmq@0.8.0.quantity" $request | float64) (include "rocketmq@0.8.0.quantity" $limit | float64)) }}
{{ $.section }}.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "rocketmq@0.8.0.thousandths" $resources.requests.cpu | int) (include "rocketmq@0.8.0.thousandths" $resources.limits.cpu | int) }}
{{ $.section }}.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.broker-volumes-are-kept-alike" -}}
{{- if ne $.Values.brokers.storage.onScaleIn $.Values.brokers.storage.onUninstall }}
brokers.storage.onScaleIn|{{ $.Values.brokers.storage.onScaleIn }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.commit-log-fits-volume" -}}
{{- if and (ne $.Values.brokers.storage.mode "HostPath") (gt (mul (int $.Values.brokers.commitLogFileMegabytes) 5)
      (include "rocketmq@0.8.0.mebibytes" $.Values.brokers.storage.size | int)) }}
brokers.commitLogFileMegabytes|{{ printf "%v MB on a volume of %v" (int $.Values.brokers.commitLogFileMegabytes) $.Values.brokers.storage.size }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.source-group-exists" -}}
{{- if and $.Values.brokers.enabled (ge (int $.Values.brokers.newGroupsFrom) (int $.Values.brokers.groups)) }}
brokers.newGroupsFrom|{{ printf "%v with %v groups" (int $.Values.brokers.newGroupsFrom) (int $.Values.brokers.groups) }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.grace-period-covers-drain" -}}
{{- if and (ne (int $.Values.brokers.pod.terminationGracePeriodSeconds) 0)
    (lt (int $.Values.brokers.pod.terminationGracePeriodSeconds) (add (include "rocketmq@0.8.0.drainSeconds" $ | int) 90)) }}
brokers.pod.terminationGracePeriodSeconds|{{ int $.Values.brokers.pod.terminationGracePeriodSeconds }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.deadline-covers-estimate" -}}
{{- if and (ne (int $.Values.hook.deadlineSeconds) 0) (lt (int $.Values.hook.deadlineSeconds) (include "rocketmq@0.8.0.removalSeconds" $ | int)) }}
hook.deadlineSeconds|{{ printf "%v s with an estimate of %v s" (int $.Values.hook.deadlineSeconds) (include "rocketmq@0.8.0.removalSeconds" $ | int) }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.release-name-makes-services" -}}
{{- if or (not (regexMatch "^[a-z]" $.Release.Name)) (contains "." $.Release.Name) }}
Release.Name|{{ $.Release.Name }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.names-fit" -}}
{{- $longest := "" }}
{{- if eq .Values.nameServers.source "Own" }}
{{- $longest = printf "%s-name-server" (include "rocketmq@0.8.0.fullName" .) }}
{{- end }}
{{- if .Values.brokers.enabled }}
{{- $of := dict "root" . "number" (int .Values.brokers.replicasPerGroup) }}
{{- $broker := printf "%s-broker-%d-%s" (include "rocketmq@0.8.0.fullName" .) (sub (int .Values.brokers.groups) 1) (include "rocketmq@0.8.0.brokerRole" $of) }}
{{- $longest = ternary $broker $longest (gt (len $broker) (len $longest)) }}
{{- end }}
{{- if gt (len $longest) 52 }}
Release.Name|{{ $longest }} with {{ len $longest }} characters
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.configuration-is-not-owned" -}}
{{- range $key, $value := $.Values.brokers.configuration }}
{{- if or (has $key (get $.midships.rules.tables "configuration-is-not-owned")) (hasPrefix "storePath" $key) }}
brokers.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.proxy-configuration-is-not-owned" -}}
{{- range $key, $value := $.Values.proxy.configuration }}
{{- if has $key (get $.midships.rules.tables "proxy-configuration-is-not-owned") }}
proxy.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.access-control-is-of-version-4-or-5-3-3" -}}
{{- if and (or $.Values.accessControl.secretName $.Values.accessControl.enforced) $.field.enabled
    (or (hasPrefix "5.0." $.field.image.tag) (hasPrefix "5.1." $.field.image.tag) (hasPrefix "5.2." $.field.image.tag)
      (hasPrefix "5.3.0" $.field.image.tag) (hasPrefix "5.3.1" $.field.image.tag) (hasPrefix "5.3.2" $.field.image.tag)) }}
{{ $.section }}.image.tag|{{ $.field.image.tag }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.access-control-of-version-4-has-no-replicas" -}}
{{- if and (or $.Values.accessControl.secretName $.Values.accessControl.enforced) $.Values.brokers.enabled
    (hasPrefix "4." $.Values.brokers.image.tag) (ne (int $.Values.brokers.replicasPerGroup) 0) }}
brokers.replicasPerGroup|{{ int $.Values.brokers.replicasPerGroup }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.access-control-is-set-once" -}}
{{- range $key, $value := $.field.configuration }}
{{- if has $key (get $.midships.rules.tables "access-control-is-set-once") }}
{{ $.section }}.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.tls-has-certificates" -}}
{{- if and $.Values.tls.enforced (not $.Values.tls.secretName) }}
tls.secretName|no Secret
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.labels-are-not-owned" -}}
{{- range $key, $value := $.field }}
{{- if or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by") }}
{{ $.section }}.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.annotations-are-not-hooks" -}}
{{- range $key, $value := $.field }}
{{- if or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key) }}
{{ $.section }}.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.environment-is-distinct" -}}
{{- $seen := dict }}
{{- range $index, $item := $.field.pod.env }}
{{- $identity := default "" $item.name | toString }}
{{- if or (hasKey $seen $identity) (hasPrefix "MIDSHIPS_" (default "" $item.name | toString))
    (and (eq $.section "console") (eq (default "" $item.name | toString) "JAVA_OPTS" "SPRING_CONFIG_ADDITIONAL_LOCATION"))
    (and (hasKey (default (dict) $item) "value") (hasKey (default (dict) $item) "valueFrom")) }}
{{ $.section }}.pod.env[{{ $index }}]|{{ default "" $item.name | toString }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.volumes-are-distinct" -}}
{{- $seen := dict }}
{{- range $index, $item := $.field.pod.volumes }}
{{- $identity := default "" $item.name | toString }}
{{- if or (hasKey $seen $identity) (has (default "" $item.name | toString) (get $.midships.rules.tables "volumes-are-distinct")) }}
{{ $.section }}.pod.volumes[{{ $index }}]|{{ default "" $item.name | toString }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.mounted-volumes-exist" -}}
{{- $volumes := dict }}
{{- range $index, $item := $.field.pod.volumes }}
{{- $_ := set $volumes (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.field.pod.volumeMounts }}
{{- if not (hasKey $volumes (default "" $item.name | toString)) }}
{{ $.section }}.pod.volumeMounts[{{ $index }}]|{{ default "" $item.name | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.mounts-are-not-owned" -}}
{{- range $index, $item := $.field.pod.volumeMounts }}
{{- if has (regexReplaceAll "/+$" (default "" $item.mountPath | toString) "") (get $.midships.rules.tables "mounts-are-not-owned") }}
{{ $.section }}.pod.volumeMounts[{{ $index }}]|{{ default "" $item.mountPath | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.network-clients-select" -}}
{{- range $index, $item := $.Values.networkPolicy.clients }}
{{- if and (not $item.namespaces) (not $item.pods) (not $item.cidr) }}
networkPolicy.clients[{{ $index }}]|no labels
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.text-is-printable" -}}
{{- include "rocketmq@0.8.0.unprintable" (list "" (omit .Values "global")) }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.declared-names-are-distinct" -}}
{{- $seen := dict }}
{{- range $index, $item := $.field }}
{{- $identity := default "" $item.name | toString }}
{{- if hasKey $seen $identity }}
{{ $.section }}[{{ $index }}].name|{{ default "" $item.name | toString }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.message-type-is-supported" -}}
{{- if hasPrefix "4." $.Values.brokers.image.tag }}
{{- range $index, $item := $.Values.topics }}
{{- if $item.messageType }}
topics[{{ $index }}].messageType|{{ printf "a message type with RocketMQ %v" $.Values.brokers.image.tag }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.jvm-memory-has-fields" -}}
{{- range $index, $item := $.field.jvmOptions }}
{{- if or (contains " -Xmx" (printf " %v" (default "" $item | toString)))
    (contains " -Xms" (printf " %v" (default "" $item | toString)))
    (contains " -XX:MaxHeapSize" (printf " %v" (default "" $item | toString)))
    (contains " -XX:MaxRAM" (printf " %v" (default "" $item | toString)))
    (contains " -XX:MaxDirectMemorySize" (printf " %v" (default "" $item | toString))) }}
{{ $.section }}.jvmOptions[{{ $index }}]|{{ default "" $item | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.advertised-address-is-exposed" -}}
{{- if and (eq $.Values.outside.advertise "LoadBalancer") (not $.Values.outside.loadBalancers) }}
outside.advertise|{{ printf "%v without outside.loadBalancers" $.Values.outside.advertise }}
{{- else if and (ne $.Values.outside.advertise "ClusterDNS") (not $.Values.outside.nodePorts) (or (ne $.Values.outside.advertise "LoadBalancer") $.Values.controllers.enabled) }}
outside.advertise|{{ printf "%v without outside.nodePorts" $.Values.outside.advertise }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.name-server-configuration-is-not-managed" -}}
{{- range $key, $value := $.Values.nameServers.configuration }}
{{- if eq $key "bindAddress" "configStorePath" "enableControllerInNamesrv" "kvConfigPath" "listenPort" "rocketmqHome" "useTLS" }}
nameServers.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.alerts-need-metrics" -}}
{{- if and $.Values.alerts.enabled (not $.Values.metrics.enabled) }}
alerts.enabled|{{ $.Values.alerts.enabled }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.alerts-need-recent-samples" -}}
{{- if and $.Values.alerts.enabled (gt (int $.Values.metrics.serviceMonitor.intervalSeconds) 120) }}
metrics.serviceMonitor.intervalSeconds|{{ int $.Values.metrics.serviceMonitor.intervalSeconds }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.alert-labels-are-not-reserved" -}}
{{- range $key, $value := $.Values.alerts.labels }}
{{- if has $key (get $.midships.rules.tables "alert-labels-are-not-reserved") }}
alerts.labels.{{ $key }}|a reserved label
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.majority-survives-zone-loss" -}}
{{- if and $.Values.zones.enabled (ge
      (mul (div (add (int $.Values.controllers.count) (int $.Values.zones.count) -1) (int $.Values.zones.count)) 2)
      (int $.Values.controllers.count)) }}
controllers.count|{{ printf "%v of %v members in one of %v zones"
    (div (add (int $.Values.controllers.count) (int $.Values.zones.count) -1) (int $.Values.zones.count))
    (int $.Values.controllers.count) (int $.Values.zones.count) }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.copies-survive-zone-loss" -}}
{{- if $.Values.zones.enabled }}
{{- if and $.Values.brokers.enabled (eq (int $.Values.brokers.replicasPerGroup) 0) }}
brokers.replicasPerGroup|{{ int $.Values.brokers.replicasPerGroup }}
{{- end }}
{{- if and (eq $.Values.nameServers.source "Own") (eq (int $.Values.nameServers.count) 1) }}
nameServers.count|{{ int $.Values.nameServers.count }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.backup-needs-brokers" -}}
{{- if and $.field.enabled (not $.Values.brokers.enabled) }}
{{ $.section }}.enabled|true without brokers
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.schedule-ranges-ascend" -}}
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

{{- define "rocketmq@0.8.0.rule.service-names-are-free" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.extraServices }}
{{- $identity := default "" $item.name | toString }}
{{- if or (hasKey $seen $identity) (and (ne
        (trimPrefix (printf "%v-" (include "rocketmq@0.8.0.fullName" $)) (default "" $item.name | toString))
        (default "" $item.name | toString)) (eq (splitList "-"
          (trimPrefix (printf "%v-" (include "rocketmq@0.8.0.fullName" $)) (default "" $item.name | toString)) | first) "broker"
        "console" "controller" "metrics" "name" "proxy")) }}
extraServices[{{ $index }}].name|{{ default "" $item.name | toString }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.service-role-is-deployed" -}}
{{- range $index, $item := $.Values.extraServices }}
{{- if and (eq (default "" $item.role | toString) "Proxy") (not $.Values.proxy.enabled) }}
extraServices[{{ $index }}].role|{{ default "" $item.role | toString }}
{{- else if and (eq (default "" $item.role | toString) "NameServer") (ne $.Values.nameServers.source "Own") }}
extraServices[{{ $index }}].role|{{ default "" $item.role | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.env-from-has-one-source" -}}
{{- range $index, $item := $.field.pod.envFrom }}
{{- if eq (not $item.secretRef) (not $item.configMapRef) }}
{{ $.section }}.pod.envFrom[{{ $index }}]|{{ ternary "no source" "two sources" (not $item.secretRef) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.store-is-recordable" -}}
{{- range $key, $value := $.Values.brokers.configuration }}
{{- if and $.Values.backup.enabled $.Values.backup.continuous.enabled
    (or (and (eq $key "enableDLegerCommitLog" "enableLmq" "forceVerifyPropCRC" "indexRocksDBEnable" "popConsumerKVServiceEnable"
          "rocksdbCQDoubleWriteEnable" "timerRocksDBEnable" "transRocksDBEnable") (eq (lower (toString $value)) "true"))
      (and (eq $key "configManagerVersion" "storeType") (not (eq (lower (toString $value)) "v1" "default")))
      (and (eq $key "messageStorePlugIn") (ne (lower (toString $value)) ""))) }}
brokers.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.drill-has-recording" -}}
{{- if and $.Values.backup.enabled $.Values.backup.drill.enabled (not $.Values.backup.continuous.enabled) }}
backup.drill.enabled|true
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.drill-can-decrypt" -}}
{{- if and $.Values.backup.drill.enabled $.Values.backup.encryption.recipients (not $.Values.backup.encryption.identitySecretName) }}
backup.encryption.identitySecretName|no value
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.users-have-acl" -}}
{{- if $.Values.accessControl.users }}
{{- if not (or $.Values.accessControl.secretName $.Values.accessControl.enforced) }}
accessControl.users|no administrator
{{- else if not $.Values.brokers.enabled }}
accessControl.users|no brokers
{{- else if hasPrefix "4." $.Values.brokers.image.tag }}
accessControl.users|RocketMQ 4
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.users-are-unique" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.accessControl.users }}
{{- $identity := default "" $item.name | toString }}
{{- if hasKey $seen $identity }}
accessControl.users[{{ $index }}].name|{{ default "" $item.name | toString }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.backup-schedule-ranges-ascend" -}}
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

{{- define "rocketmq@0.8.0.rule.service-account-is-free" -}}
{{- if and (ne (trimPrefix (printf "%v-" (include "rocketmq@0.8.0.fullName" $)) $.Values.serviceAccount.name)
      $.Values.serviceAccount.name) (has
      (splitList "-" (trimPrefix (printf "%v-" (include "rocketmq@0.8.0.fullName" $)) $.Values.serviceAccount.name) | first)
      (get $.midships.rules.tables "service-account-is-free")) }}
serviceAccount.name|{{ $.Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.issuer-kind-exists" -}}
{{- if and (eq $.Values.tls.issuerRef.group "" "cert-manager.io") (not (eq $.Values.tls.issuerRef.kind "Issuer" "ClusterIssuer")) }}
tls.issuerRef.kind|{{ $.Values.tls.issuerRef.kind }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.stop-keeps-data" -}}
{{- if and $.Values.stopped (not $.Values.allowDataLossOnStop) (and $.Values.brokers.enabled (eq $.Values.brokers.storage.mode "EmptyDir")) }}
stopped|{{ $.Values.stopped }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.external-access-is-restricted" -}}
{{- if and (not (or $.Values.accessControl.enforced $.Values.outside.allowUnauthenticated)) $.Values.brokers.enabled $.Values.outside.nodePorts }}
outside.nodePorts|true without ACL
{{- end }}
{{- if and (not (or $.Values.accessControl.enforced $.Values.outside.allowUnauthenticated)) $.Values.brokers.enabled
    $.Values.outside.loadBalancers (or (not $.Values.outside.sourceRanges) (not $.Values.outside.omitNodePorts)) }}
outside.loadBalancers|true without ACL
{{- end }}
{{- if and (not (or $.Values.accessControl.enforced $.Values.outside.allowUnauthenticated)) $.Values.proxy.enabled (ne $.Values.proxy.service.type "ClusterIP") }}
proxy.service.type|an external type without ACL
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.configuration-key-is-known" -}}
{{- $section := $.field }}
{{- $tag := $section.image.tag }}
{{- if and (or $section.enabled (eq (toString $section.source) "Own")) (regexMatch "^(4\\.|5\\.[0-3]\\.|5\\.[45]\\.0)" $tag) (not (contains "-custom" $tag)) }}
{{- range $key, $_ := $section.configuration }}
{{- if not (dig $.section $key "" $.midships.rules.tables.propertyTypes) }}
{{ $.section }}.configuration.{{ $key }}|an unknown key, which RocketMQ ignores
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq@0.8.0.rule.configuration-value-parses" -}}
{{- $patterns := dict "boolean" "(?i)^(true|false)$" "int" "^[+-]?[0-9]+$" "long" "^[+-]?[0-9]+$" "double" "^[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][+-]?[0-9]+)?[dDfF]?$" }}
{{- $limits := dict "int" 2147483647.0 "long" 9223372036854775807.0 }}
{{- $section := $.field }}
{{- if or $section.enabled (eq (toString $section.source) "Own") }}
{{- range $key, $value := $.field.configuration }}
{{- $type := dig $.section $key "" $.midships.rules.tables.propertyTypes }}
{{- $text := ternary $value (toJson $value) (kindIs "string" $value) }}
{{- $limit := get $limits $type }}
{{- if or (not (regexMatch (get $patterns $type) $text)) (and $limit (or (gt (float64 $text) $limit) (lt (float64 $text) (subf -1 $limit)))) }}
{{ $.section }}.configuration.{{ $key }}|"{{ $text }}", which RocketMQ cannot parse as {{ $type }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Runs the rules of a list from rules.json, and prints their violations as a JSON list of paths and messages. */}}
{{- define "rocketmq@0.8.0.violations" -}}
{{- $context := omit .root "field" }}
{{- $violations := list }}
{{- range $rule := .rules }}
  {{- range $section := $rule.sections }}
    {{- $field := $context.Values }}
    {{- range splitList "." $section }}{{ $field = and (kindIs "map" $field) (index $field .) }}{{ end }}
    {{- $_ := set (set $context "section" $section) "field" $field }}
    {{- range include (print "rocketmq@0.8.0.rule." $rule.id) $context | splitList "\n" }}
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
{{- define "rocketmq@0.8.0.valueAt" -}}
{{- $value := (first .).Values }}
{{- range last . | splitList "." }}{{ $value = and (kindIs "map" $value) (index $value .) }}{{ end }}
{{- toJson $value }}
{{- end }}

{{/* Prints the fields that fail a condition from rules.json. Takes a list of the root and the condition. */}}
{{- define "rocketmq@0.8.0.unmet" -}}
{{- range $path, $values := last . }}
{{- if not (has (include "rocketmq@0.8.0.valueAt" (list (first $) $path) | trimAll `"`) $values) }}{{ $path }}{{ end }}
{{- end }}
{{- end }}

{{/* A default never changes what a release already has. rules.json lists the fields, and `prepare` those that it has filled in. */}}

{{/* A field's value in the applied revision, as JSON. Takes a list of the root and the path. */}}
{{- define "rocketmq@0.8.0.appliedValue" -}}
{{- $root := first . }}
{{- $path := last . }}
{{- $value := $root.midships.applied }}
{{- range splitList "." $path }}{{ $value = ternary $value (dict) (kindIs "map" $value) }}{{ $value = index $value . }}{{ end }}
{{- /* Up to 0.7, newer fields are in manifest.json if they differ from their defaults. */}}
{{- $changed := dig "data" "manifest.json" "{}" $root.midships.installed | fromJson | dig "values" (dict) }}
{{- if not (kindIs "invalid" $value) }}{{ toJson $value }}
{{- else if hasKey $changed $path }}{{ get $changed $path | toJson }}
{{- else }}{{ dig $path "before" (include "rocketmq@0.8.0.valueAt" .) $root.midships.rules.pins }}
{{- end }}
{{- end }}

{{/* Without `lookup`, the pre-upgrade Job and the pods make this check. */}}
{{- define "rocketmq@0.8.0.refuseNewDefaults" -}}
{{- $kept := dict }}
{{- $steps := list }}
{{- $locked := list }}
{{- range $path, $source := ternary .midships.defaulted (dict) (not (empty .midships.applied)) }}
  {{- $pin := get $.midships.rules.pins $path }}
  {{- $old := include "rocketmq@0.8.0.appliedValue" (list $ $path) }}
  {{- $new := include "rocketmq@0.8.0.valueAt" (list $ $path) }}
  {{- $changes := ne $old $new }}
  {{- range $other, $values := $pin.when }}
    {{- $changes = and $changes (has (include "rocketmq@0.8.0.appliedValue" (list $ $other) | trimAll `"`) $values) }}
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
{{- end }}

{{/* The ConfigMap keys from which a pod compares the defaults with a volume. */}}
{{- define "rocketmq@0.8.0.pinFiles" -}}
{{- $all := list }}
{{- $defaulted := list }}
{{- range $path, $pin := .midships.rules.pins }}
{{- if $pin.isCheckedInPod }}
  {{- $value := include "rocketmq@0.8.0.valueAt" (list $ $path) }}
  {{- $all = append $all (printf "%s=%s\n" $path $value) }}
  {{- if hasKey $.midships.defaulted $path }}{{ $defaulted = append $defaulted (printf "%s=%s\n" $path $pin.before) }}{{ end }}
{{- end }}
{{- end -}}
pins: {{ join "" $all | quote }}
defaulted: {{ join "" $defaulted | quote }}
compared: {{ ternary "" "true" (empty .midships.applied) | quote }}
{{- end }}

{{/* The violated advisories, as a JSON object of messages by path. Reads only the values. */}}
{{- define "rocketmq@0.8.0.advisories" -}}
{{- $found := dict }}
{{- range include "rocketmq@0.8.0.violations" (dict "root" . "rules" .midships.rules.advisories) | fromJsonArray }}
{{- $_ := set $found (first .) (last .) }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{/*
The violations that this install or upgrade introduces. `helm template` and Argo CD report every render as an install and cannot
look anything up, so the pre-upgrade Job refuses them there. With a cluster, a list lookup is never empty, even if it has no items.
*/}}
{{- define "rocketmq@0.8.0.newViolations" -}}
{{- $found := include "rocketmq@0.8.0.advisories" . | fromJson }}
{{- $new := dict }}
{{- if $found }}
{{- $stored := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-after" (include "rocketmq@0.8.0.fullName" .)) }}
{{- $old := get (dig "data" "desired.json" "{}" $stored | fromJson) "values" }}
{{- if $old }}
{{- $new = $found }}
{{- range $path, $_ := include "rocketmq@0.8.0.advisories" (dict "Values" $old "midships" .midships) | fromJson }}
{{- $new = omit $new $path }}
{{- end }}
{{- else if and .Release.IsInstall (lookup "v1" "ConfigMap" .Release.Namespace "") }}
{{- $new = $found }}
{{- end }}
{{- end }}
{{- toJson $new }}
{{- end }}

{{/* Reports characters that would not stay text. Takes a list of a path and its value. */}}
{{- define "rocketmq@0.8.0.unprintable" -}}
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
{{- include "rocketmq@0.8.0.unprintable" (list $path $key) }}
{{- include "rocketmq@0.8.0.unprintable" (list (print $path "." $key | trimPrefix ".") $member) }}
{{- else }}
{{- include "rocketmq@0.8.0.unprintable" (list (printf "%s[%d]" $path $key) $member) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Everything that is refused, at once. What does not matter with these values is not looked at. */}}
{{- define "rocketmq@0.8.0.refuse" -}}
{{- $findings := list }}
{{- $data := .midships.rules }}
{{- range $data.required }}
  {{- if and (not (include "rocketmq@0.8.0.unmet" (list $ .when))) (has (include "rocketmq@0.8.0.valueAt" (list $ .path)) (list `""` "[]" "{}" "null" "false")) }}
    {{- $findings = append $findings .finding }}
  {{- end }}
{{- end }}
{{- $violations := include "rocketmq@0.8.0.violations" (dict "root" . "rules" $data.rules) | fromJsonArray }}
{{- range $pod, $taken := $data.containers.reserved }}
  {{- range $list, $containers := pick (include "rocketmq@0.8.0.valueAt" (list $ $pod) | fromJson) "initContainers" "sidecars" }}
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
    {{- if and (or (eq $path .path) (hasPrefix (print .path ".") $path) (hasPrefix (print .path "[") $path)) (include "rocketmq@0.8.0.unmet" (list $ .when)) }}
      {{- $matters = false }}
    {{- end }}
  {{- end }}
  {{- if $matters }}
    {{- $findings = append $findings (last $violation) }}
  {{- end }}
{{- end }}
{{- $findings = concat $findings (.midships.unstated | default (list)) }}
{{- if not $findings }}
{{- $findings = include "rocketmq@0.8.0.newViolations" . | fromJson | values }}
{{- end }}
{{- if $findings }}
{{- fail (printf "invalid values:\n%s" (join "\n" (sortAlpha $findings))) }}
{{- end }}
{{- end }}
