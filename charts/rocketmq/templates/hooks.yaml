{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* The pre-upgrade Job, with exactly the permissions that it needs. */}}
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
{{- if not $.midships.uniqueObjects }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-before") "isTemporary" true "weight" 1) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-before") "isTemporary" true "weight" 2) $) | nindent 2 }}
rules: []
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-before") "isTemporary" true "weight" 3) $) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-before
subjects: []
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-before") "isTemporary" true "weight" 4) $) | nindent 2 }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "weight" 1) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "weight" 2) $) | nindent 2 }}
rules:
  {{- include "rocketmq@0.8.0.hookRules" (merge (dict "phase" "before" "name" $name) $) | nindent 2 }}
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
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" (include "rocketmq@0.8.0.numbersBrokers" $) "suffix" "-0" "name" $name) $) }}
    verbs: [get, create]
  {{- end }}
  {{- include "rocketmq@0.8.0.evictionRules" (merge (dict "name" $name) $) }}
  # Volume expansion patches PVCs and recreates StatefulSets. Only PVCs that were never bound are deleted.
  {{- if $.Values.brokers.enabled }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" (include "rocketmq@0.8.0.numbersBrokers" $) "prefix" "data-" "suffix" "-0" "name" $name) $) }}
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" (include "rocketmq@0.8.0.numbersBrokers" $) "name" $name) $) }}
    verbs: [delete]
  {{- end }}
  {{- if $.Values.controllers.enabled }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 7 "stem" (print "data-" $name "-controller")) $) }}
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["{{ $name }}-controller"]
    verbs: [delete]
  {{- end }}
  {{- if eq .Values.nameServers.source "Own" }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 9 "stem" (print "data-" $name "-name-server")) $) }}
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["{{ $name }}-name-server"]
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
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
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
  {{- if and $replaces $.Values.checkReplacements }}
  # To find out whether the new StorageClass exists.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: ["{{ $name }}-probe"]
    verbs: [create, patch, delete]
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
  {{- $rendering := dict "keepsPods" (or $isOffline $isNewChart (eq $.Values.brokers.storage.mode "EmptyDir") false | empty | not) }}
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
  {{- if $.Values.checkReplacements }}
  {{- $_ := set $rendering "pods" $chartPods }}
  # To find out whether new pods can be admitted, scheduled and pulled.
  - apiGroups: [""]
    resources: [pods]
    resourceNames: ["{{ $name }}-probe"]
    verbs: [get, create, patch, delete]
  {{- end }}
  {{- range $.midships.claims }}
  {{- if and $.Values.stopped .metadata.deletionTimestamp }}
  {{- fail (printf "stopped: PVC %s is being deleted, so a stop would lose its data. Run `rebuild` for its pod first." .metadata.name) }}
  {{- end }}
  {{- end }}
  {{- if not $.midships.installed }}
  {{- $_ := set $rendering "hasInstallStore" true }}
  # The journal and the lease under which PVCs are deleted before a first install.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-before-journal", "{{ $name }}-before-operations"]
    verbs: [get, create, patch, update]
  {{- $labels := list }}
  {{- range $pods }}
  {{- $labels = append $labels (fromYaml .).metadata.labels }}
  {{- end }}
  {{- if $isOffline }}
  {{- $_ := set $rendering "podLabels" $labels }}
  {{- $_ := set $rendering "subchart" (ternary "" $.Chart.Name $.Chart.IsRoot) }}
  # To find other systems' Services that would select the new pods.
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
  {{- else }}
  {{- range $service := (lookup "v1" "Service" $.Release.Namespace "").items }}
  {{- $selector := $service.spec.selector | default (dict) }}
  {{- $matches := false }}
  {{- range $labels }}
  {{- $matches = or $matches (deepEqual . (mergeOverwrite (deepCopy .) $selector)) }}
  {{- end }}
  {{- if and $selector $matches (ne (dig "metadata" "annotations" "midships/shared" "" $service) "true") }}
  {{- $owners := list }}
  {{- range (lookup "v1" "Pod" $.Release.Namespace "").items }}
  {{- $own := .metadata.labels | default (dict) }}
  {{- if and (deepEqual $own (mergeOverwrite (deepCopy $own) $selector)) (ne (get $own "midships/component") "hook") }}
  {{- $owners = append $owners (get $own "midships/cluster") }}
  {{- end }}
  {{- end }}
  {{- if and (not (has $name $owners)) (or (has "" $owners) (not (or $owners (omit $selector "app.kubernetes.io/name" "app.kubernetes.io/managed-by")))) }}
  {{- fail (printf (print
          "nameLabel: Service %s belongs to another system, but its selector %s matches this release's pods, so its clients would "
          "be split between both. Set nameLabel to midships-rocketmq, remove any matching pod.labels, or use another namespace. "
          "If this is intended, annotate the Service with midships/shared=true.") $service.metadata.name (toJson $selector)) }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- $_ := set $rendering "siblings" (keys (default (dict) $.Release.midshipsNames) | sortAlpha) }}
  {{- if and $.midships.isLive $.midships.uniqueObjects }}
  {{- $_ := set $rendering "ownsHookObjects" true }}
  # To have its own objects deleted with the Job. OpenShift requires `delete` for a new owner.
  {{- range $group, $resources := dict "" "configmaps, serviceaccounts" "rbac.authorization.k8s.io" "roles, rolebindings" }}
  - apiGroups: [{{ quote $group }}]
    resources: [{{ $resources }}]
    resourceNames: ["{{ $name }}-before"]
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
  {{- end }}
  {{- end }}
  {{- with concat $disabled (and $.midships.initsPassword (list (print $name "-init-password")) | default (list)) }}
  {{- $_ := set $rendering "disabledJobs" . }}
  {{- end }}
  {{- if not $.midships.isLive }}
  {{- $_ := set $rendering "oldScripts" (print $name "-scripts") }}
  # To keep the scripts of pods of 0.7 and older from being pruned.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-scripts"]
    verbs: [get, patch]
  {{- end }}
  # To keep an apply without hooks from deleting a StatefulSet that has not been drained.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" true "name" $name) $) }}
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" false "name" $name) $) }}
      {{- if ne $.Values.nameServers.source "Own" }}
      - {{ $name }}-name-server
      {{- end }}
      - {{ $name }}-controller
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "weight" 3) $) | nindent 2 }}
{{ include "rocketmq@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-before")) $) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "weight" 4) $) | nindent 2 }}
{{- if $.Values.connectionSecret.enabled }}
{{- $_ := set $rendering "connection" (include "rocketmq@0.8.0.connection" $ | fromYaml) }}
{{- end }}
{{ include "rocketmq@0.8.0.hookInput" (merge (dict "digests" $templates "rendering" $rendering "name" $name) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge
        (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "isJob" true "isTemporary" true "weight" 5) $) |
      nindent 2 }}
spec:
  {{- include "rocketmq@0.8.0.hookJob" (merge (dict "account" (print (include "rocketmq@0.8.0.fullName" .) "-before")
          "args" "run, --phase, before, --desired, /etc/midships/desired.json" "hasPrivateKey" true "hasToken" true
          "phase" "before") $) | nindent 2 }}
