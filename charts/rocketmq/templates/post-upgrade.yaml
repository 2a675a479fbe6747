{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* The post-upgrade Job, with exactly the permissions that it needs. */}}
{{- $name := include "rocketmq@0.8.0.fullName" . }}
{{- $pods := .midships.pods }}
{{- $templates := dict }}
{{- if eq .Values.nameServers.source "Own" }}
{{- $_ := set $pods "nameServer" (or $pods.nameServer (include "rocketmq@0.8.0.nameServerTemplate" .)) }}
{{- $_ := set $templates "nameServer" (sha256sum $pods.nameServer) }}
{{- end }}
{{- if .Values.brokers.enabled }}
{{- $_ := set $pods "broker" (or $pods.broker (include "rocketmq@0.8.0.brokerTemplate" (merge (dict "group" 0 "number" 0) .))) }}
{{- $_ := set $templates "broker" (sha256sum $pods.broker) }}
{{- end }}
{{- if and .Values.brokers.enabled .Values.controllers.enabled }}
{{- $_ := set $pods "controller" (or $pods.controller (include "rocketmq@0.8.0.controllerTemplate" .)) }}
{{- end }}
{{- define "rocketmq@0.8.0.afterJob" -}}
spec:
  {{- include "rocketmq@0.8.0.hookJob" (merge (dict "account" (print (include "rocketmq@0.8.0.fullName" .) "-after")
          "args" "run, --phase, after, --desired, /etc/midships/desired.json" "hasPrivateKey" true "hasToken" true "phase" "after")
        $) | nindent 2 }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
rules:
  {{- include "rocketmq@0.8.0.hookRules" (merge (dict "phase" "after" "name" $name) $) | nindent 2 }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-brokers"]
    verbs: [get]
  {{- if $.Values.brokers.enabled }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" (include "rocketmq@0.8.0.numbersBrokers" $) "suffix" "-0" "name" $name) $) }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" (include "rocketmq@0.8.0.numbersBrokers" $) "suffix" "-0" "name" $name) $) }}
    verbs: [get]
  # To copy and compare the files of brokers, and to find deleted ones before a stop. WebSocket requests need both verbs.
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames:
      {{- range $group := until (int $.Values.brokers.groups) }}
      {{- range $number := until (add (int $.Values.brokers.replicasPerGroup) 1 | int) }}
      - {{ $name }}-broker-{{ $group }}-{{ include "rocketmq@0.8.0.brokerRole" (dict "root" $ "number" $number) }}-0
      {{- end }}
      {{- end }}
    verbs: [get, create]
  {{- end }}
  {{- include "rocketmq@0.8.0.evictionRules" (merge (dict "name" $name) $) }}
  {{- if $.Values.brokers.enabled }}
  # Helm does not delete a StatefulSet that only a failed revision created.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" (include "rocketmq@0.8.0.numbersBrokers" $) "name" $name) $) }}
    verbs: [delete]
  {{- end }}
  {{- if and $.Values.tls.secretName ($.Values.selfHealing).enabled ($.Values.selfHealing).restarts }}
  # To restart the servers that do not reload a renewed certificate.
  {{- if $.Values.controllers.enabled }}
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["{{ $name }}-controller"]
    verbs: [patch]
  {{- end }}
  {{- if $.Values.proxy.enabled }}
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: ["{{ $name }}-proxy"]
    verbs: [patch]
  {{- end }}
  {{- end }}
  {{- if and ($.Values.selfHealing).enabled ($.Values.selfHealing).rebuildAfterNodeLoss }}
  # To replace the volumes on a node that is gone, and to expand the new ones to the size of the old.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" (include "rocketmq@0.8.0.numbersBrokers" $) "prefix" "data-" "suffix" "-0" "name" $name) $) }}
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 9 "stem" (print "data-" $name "-name-server")) $) }}
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 7 "stem" (print "data-" $name "-controller")) $) }}
    verbs: [delete, patch]
  {{- if $.Values.checkReplacements }}
  # To check with a dry run that a new PVC would be admitted.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: ["{{ $name }}-probe"]
    verbs: [create, patch]
  {{- end }}
  {{- end }}
  {{- if and (eq $.Values.nameServers.source "Own") (eq $.Values.nameServers.storage.mode "StorageClass") (eq $.Values.nameServers.storage.onScaleIn "Delete") }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 9 "stem" (print "data-" $name "-name-server")) $) }}
    verbs: [delete]
  {{- end }}
  {{- if and $.Values.controllers.enabled (eq $.Values.controllers.storage.mode "StorageClass") (eq $.Values.controllers.storage.onScaleIn "Delete") }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 7 "stem" (print "data-" $name "-controller")) $) }}
    verbs: [delete]
  {{- end }}
  {{- include "rocketmq@0.8.0.pinningRules" (merge (dict "name" $name) $) }}
  # A broker can be drained only through its Service.
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
  - apiGroups: [""]
    resources: [services]
    resourceNames:
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" true "name" $name) $) }}
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" false "name" $name) $) }}
    verbs: [patch, delete]
  {{- $replaces := false }}
  {{- $labels := false }}
  {{- if and $.Values.brokers.enabled (eq $.Values.brokers.storage.mode "StorageClass") }}
  {{- $replaces = or $replaces $.Values.brokers.storage.replaceVolumes }}
  {{- $labels = or $labels $.Values.brokers.storage.labels $.Values.brokers.storage.annotations }}
  {{- end }}
  {{- if and (eq $.Values.nameServers.source "Own") (eq $.Values.nameServers.storage.mode "StorageClass") }}
  {{- $replaces = or $replaces $.Values.nameServers.storage.replaceVolumes }}
  {{- $labels = or $labels $.Values.nameServers.storage.labels $.Values.nameServers.storage.annotations }}
  {{- end }}
  {{- if and $.Values.brokers.enabled $.Values.controllers.enabled (eq $.Values.controllers.storage.mode "StorageClass") }}
  {{- $replaces = or $replaces $.Values.controllers.storage.replaceVolumes }}
  {{- $labels = or $labels $.Values.controllers.storage.labels $.Values.controllers.storage.annotations }}
  {{- end }}
  {{- with compact (list (and $labels "patch") (and $replaces "delete")) }}
  # To set the labels and annotations of PVCs, and to replace them.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" (include "rocketmq@0.8.0.numbersBrokers" $) "prefix" "data-" "suffix" "-0" "name" $name) $) }}
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 9 "stem" (print "data-" $name "-name-server")) $) }}
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 7 "stem" (print "data-" $name "-controller")) $) }}
    verbs: {{ toJson . }}
  {{- end }}
  {{- if and $replaces $.Values.checkReplacements }}
  # To check with a dry run that a new PVC would be admitted.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: ["{{ $name }}-probe"]
    verbs: [create, patch]
  {{- end }}
  {{- if $replaces }}
  # To measure whether the data fits in the new volume.
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames:
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" (include "rocketmq@0.8.0.numbersBrokers" $) "suffix" "-0" "name" $name) $) }}
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 9 "stem" (print $name "-name-server")) $) }}
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 7 "stem" (print $name "-controller")) $) }}
    verbs: [get, create]
  {{- end }}

  {{- $isOffline := not $.midships.isLive }}
  {{- $disabled := list }}
  {{- $isNewChart := false }}
  {{- with dig "data" "desired.json" "" $.midships.installed }}{{ $isNewChart = ne (fromJson .).chartVersion "0.8.0" }}{{ end }}
  {{- $rendering := dict "keepsPods" (or $isOffline $isNewChart (eq $.Values.brokers.storage.mode "EmptyDir") true | empty | not) }}
  {{- if $rendering.keepsPods }}
  # To label pods as up to date when only the chart has changed, or after a resize.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" (include "rocketmq@0.8.0.numbersBrokers" $) "suffix" "-0" "name" $name) $) }}
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 9 "stem" (print $name "-name-server")) $) }}
    verbs: [patch]
  {{- end }}
  {{- $chartPods := dict }}
  {{- range $component, $text := $pods }}
  {{- $_ := set $chartPods $component (fromYaml $text) }}
  {{- end }}
  {{- $_ := set $rendering "chartPods" $chartPods }}
  {{- if $.Values.checkReplacements }}
  {{- if or $isOffline $.Values.serviceAccount.name (contains " envFrom:" (toJson $pods)) }}
  {{- $_ := set $rendering "pods" (dict) }}
  {{- end }}
  # To find out whether new pods can be admitted, scheduled and pulled.
  - apiGroups: [""]
    resources: [pods]
    resourceNames: ["{{ $name }}-probe"]
    verbs: [get, create, patch, delete]
  {{- end }}
  {{- if not (and $.Values.backup.enabled $.Values.backup.beforeUpgrade) }}{{ $disabled = append $disabled (print $name "-pre-backup") }}{{ end }}
  {{- if not $.Values.backup.enabled }}{{ $disabled = append $disabled (print $name "-test-storage") }}{{ end }}
  {{- if not $.Values.restore.enabled }}{{ $disabled = append $disabled (print $name "-restore") }}{{ end }}
  {{- with $disabled }}
  # Helm keeps the failed Job of a hook that has been turned off.
  - apiGroups: [batch]
    resources: [jobs]
    resourceNames: {{ toJson . }}
    verbs: [get, delete]
  {{- end }}
  {{- if and $.midships.isLive $.Release.IsInstall }}
  {{- $_ := set $rendering "ownsHookObjects" true }}
  # To have this Job deleted if Helm undoes the install.
  - apiGroups: [batch]
    resources: [jobs]
    resourceNames: ["{{ $name }}-after"]
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
  {{- end }}
  {{- if $.Values.alerts.enabled }}
  {{- $_ := set $rendering "recordsSuccess" true }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-synced"]
    verbs: [patch]
  {{- end }}
  {{- with concat $disabled (and $.midships.initsPassword (list (print $name "-init-password")) | default (list)) }}
  {{- $_ := set $rendering "disabledJobs" . }}
  {{- end }}
  {{- if not $.midships.isLive }}
  {{- $_ := set $rendering "oldScripts" (print $name "-scripts") }}
  # To delete the scripts of pods of 0.7 and older once none is left.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-scripts"]
    verbs: [get, delete]
  {{- end }}
  # To keep an apply without hooks from deleting a StatefulSet that has not been drained.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" (include "rocketmq@0.8.0.numbersBrokers" $) "name" $name) $) }}
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
  {{- if $.midships.isLive }}
  {{- $_ := set $rendering "owners" (list (print $name "-broker") (print $name "-brokers")) }}
  - apiGroups: [""]
    resources: [services]
    resourceNames: ["{{ $name }}-broker"]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-brokers"]
    verbs: [get]
  {{- end }}
  {{- if or $.Values.proxy.enabled $.Values.console.enabled }}
  {{- $_ := set $rendering "hasDeployments" true }}
  # The Job succeeds only when these are ready too.
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [list]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
{{ include "rocketmq@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-after")) $) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
{{- if $.Values.connectionSecret.enabled }}
{{- $_ := set $rendering "connection" (include "rocketmq@0.8.0.connection" $ | fromYaml) }}
{{- end }}
{{ include "rocketmq@0.8.0.hookInput" (merge (dict "digests" $templates "rendering" $rendering "name" $name) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" "post-install,post-upgrade,post-rollback"
          "hookName" (print $name "-after") "isInSyncWave" true "isJob" true "isTemporary" true "weight" 5) $) | nindent 2 }}
{{ include "rocketmq@0.8.0.afterJob" . }}
