{{- include "redis-cluster@0.8.0.prepare" . -}}
{{/* The pre-upgrade Job, with exactly the permissions that it needs. */}}
{{- $name := include "redis-cluster@0.8.0.fullName" . }}
{{- $pods := .midships.pods }}
{{- $templates := dict }}
{{- $_ := set $pods "server" (or $pods.server (include "redis-cluster@0.8.0.serverTemplate" (merge (dict "shard" 0) .))) }}
{{- $_ := set $templates "server" (sha256sum $pods.server) }}
{{- define "redis-cluster@0.8.0.beforeJob" -}}
spec:
  {{- include "redis-cluster@0.8.0.hookJob" (merge (dict "account" (print (include "redis-cluster@0.8.0.fullName" .) "-before")
          "args" "run, --phase, before, --desired, /etc/midships/desired.json" "hasToken" true "phase" "before") $) | nindent 2 }}
{{- end }}
{{- if not $.midships.uniqueObjects }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-before") "isTemporary" true "weight" 1) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-before") "isTemporary" true "weight" 2) $) | nindent 2 }}
rules: []
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-before") "isTemporary" true "weight" 3) $) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-before
subjects: []
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-before") "isTemporary" true "weight" 4) $) | nindent 2 }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata" (merge (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "weight" 1) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata" (merge (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "weight" 2) $) | nindent 2 }}
rules:
  {{- include "redis-cluster@0.8.0.hookRules" (merge (dict "phase" "before" "name" $name) $) | nindent 2 }}
  {{- if include "redis-cluster@0.8.0.siteRole" $ }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-standby"]
    verbs: [get, patch]
  # A role change waits until the recorder has stored the last writes, or has announced the promotion.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-recorder"]
    verbs: [get]
  {{- end }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- include "redis-cluster@0.8.0.podNames" (merge (dict "shardCount" 64 "stem" $name) $) }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- include "redis-cluster@0.8.0.podNames" (merge (dict "shardCount" 64 "stem" $name) $) }}
    verbs: [get]
  {{- if $.Values.restore.enabled }}
  # To record that a running release does not keep clients out.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-configuration"]
    verbs: [get, patch]
  {{- end }}
  # Volume expansion patches PVCs and recreates StatefulSets. Only PVCs that were never bound are deleted.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "redis-cluster@0.8.0.podNames" (merge (dict "shardCount" (int $.Values.shards.count) "stem" (print "data-" $name)) $) }}
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- range $shard := until (int $.Values.shards.count) }}
      - {{ $name }}-shard-{{ $shard }}
      {{- end }}
    verbs: [delete]
  {{- if eq "HostPath" $.Values.persistence.storage.mode }}
  # To pin pods to the nodes that hold their HostPath data.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- range $shard := until 64 }}
      - {{ $name }}-shard-{{ $shard }}
      {{- end }}
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- include "redis-cluster@0.8.0.podNames" (merge (dict "shardCount" 64 "stem" $name) $) }}
    verbs: [patch]
  {{- end }}
  {{- $replaces := false }}
  {{- $labels := false }}
  {{- if eq $.Values.persistence.storage.mode "StorageClass" }}
  {{- $replaces = or $replaces $.Values.persistence.storage.replaceVolumes }}
  {{- $labels = or $labels $.Values.persistence.storage.labels $.Values.persistence.storage.annotations }}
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
      {{- include "redis-cluster@0.8.0.podNames" (merge (dict "shardCount" (int $.Values.shards.count) "stem" $name) $) }}
    verbs: [get, create]
  {{- end }}

  {{- $isOffline := not $.midships.isLive }}
  {{- $disabled := list }}
  {{- $isNewChart := false }}
  {{- $rendering := dict "keepsPods" (or $isOffline $isNewChart (eq $.Values.persistence.storage.mode "EmptyDir") (eq $.Values.persistence.mode "None") false | empty | not) }}
  {{- if $rendering.keepsPods }}
  # To label pods as up to date when only the chart has changed, or after a resize.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- include "redis-cluster@0.8.0.podNames" (merge (dict "shardCount" (int $.Values.shards.count) "stem" $name) $) }}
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
          "be split between both. Set nameLabel to midships-redis-cluster, remove any matching pod.labels, or use another "
          "namespace. If this is intended, annotate the Service with midships/shared=true.") $service.metadata.name
        (toJson $selector)) }}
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
  {{- include "redis-cluster@0.8.0.passwordJobRules" (merge (dict "name" $name) $) }}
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
      {{- range $shard := until 64 }}
      - {{ $name }}-shard-{{ $shard }}
      {{- end }}
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
  {{- if $.midships.isLive }}
  {{- $_ := set $rendering "owners" (list (print $name "-servers") (print $name "-configuration")) }}
  - apiGroups: [""]
    resources: [services]
    resourceNames: ["{{ $name }}-servers"]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-configuration"]
    verbs: [get]
  {{- end }}
  # Clients reach an undrained shard only through the Services whose names its servers announce.
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
  - apiGroups: [""]
    resources: [services]
    resourceNames:
      {{- range $shard := until 64 }}
      {{- range $server := until 5 }}
      - {{ $name }}-shard-{{ $shard }}-{{ $server }}-outside
      {{- end }}
      {{- end }}
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata" (merge (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "weight" 3) $) | nindent 2 }}
{{ include "redis-cluster@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-before")) $) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata" (merge (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "weight" 4) $) | nindent 2 }}
{{- if $.Values.connectionSecret.enabled }}
{{- $_ := set $rendering "connection" (include "redis-cluster@0.8.0.connection" $ | fromYaml) }}
{{- end }}
{{ include "redis-cluster@0.8.0.hookInput" (merge (dict "digests" $templates "rendering" $rendering "name" $name) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata" (merge
        (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "isJob" true "isTemporary" true "weight" 5) $) |
      nindent 2 }}
{{- if $.midships.mergesPreflight }}
{{ include "redis-cluster@0.8.0.beforeJobWithPreflight" . }}
{{- else }}
{{ include "redis-cluster@0.8.0.beforeJob" . }}
{{- end }}
