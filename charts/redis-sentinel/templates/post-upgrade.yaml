{{- include "redis-sentinel@0.8.0.prepare" . -}}
{{/* The post-upgrade Job, with exactly the permissions that it needs. */}}
{{- $name := include "redis-sentinel@0.8.0.fullName" . }}
{{- $pods := .midships.pods }}
{{- $templates := dict }}
{{- $_ := set $pods "server" (or $pods.server (include "redis-sentinel@0.8.0.serverTemplate" .)) }}
{{- $_ := set $templates "server" (sha256sum $pods.server) }}
{{- $_ := set $pods "sentinel" (or $pods.sentinel (include "redis-sentinel@0.8.0.sentinelTemplate" .)) }}
{{- $_ := set $templates "sentinel" (sha256sum $pods.sentinel) }}
{{- define "redis-sentinel@0.8.0.afterJob" -}}
spec:
  {{- include "redis-sentinel@0.8.0.hookJob" (merge (dict "account" (print (include "redis-sentinel@0.8.0.fullName" .) "-after")
          "args" "run, --phase, after, --desired, /etc/midships/desired.json" "hasToken" true "phase" "after") $) | nindent 2 }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
rules:
  {{- include "redis-sentinel@0.8.0.hookRules" (merge (dict "phase" "after" "name" $name) $) | nindent 2 }}
  {{- if eq (include "redis-sentinel@0.8.0.siteRole" $) "Standby" }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-standby"]
    verbs: [get]
  {{- end }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- include "redis-sentinel@0.8.0.podNames" (merge (dict "stem" $name) $) }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- include "redis-sentinel@0.8.0.podNames" (merge (dict "stem" $name) $) }}
    verbs: [get]
  {{- if eq "HostPath" $.Values.persistence.storage.mode $.Values.sentinels.storage.mode }}
  # To pin pods to the nodes that hold their HostPath data.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      - {{ $name }}-server
      - {{ $name }}-sentinel
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- include "redis-sentinel@0.8.0.podNames" (merge (dict "stem" $name) $) }}
    verbs: [patch]
  {{- end }}
  {{- if and ($.Values.selfHealing).enabled ($.Values.selfHealing).rebuildAfterNodeLoss }}
  # To replace the volumes on a node that is gone, and to expand the new ones to the size of the old.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "redis-sentinel@0.8.0.podNames" (merge (dict "stem" (print "data-" $name)) $) }}
    verbs: [delete, patch]
  {{- if $.Values.checkReplacements }}
  # To check with a dry run that a new PVC would be admitted.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: ["{{ $name }}-probe"]
    verbs: [create, patch]
  {{- end }}
  {{- end }}
  {{- if and (eq $.Values.persistence.storage.mode "StorageClass") (eq $.Values.persistence.storage.onScaleIn "Delete") }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "redis-sentinel@0.8.0.podNames" (merge (dict "stem" (print "data-" $name)) $) }}
    verbs: [delete]
  {{- end }}
  {{- if and (eq $.Values.sentinels.storage.mode "StorageClass") (eq $.Values.sentinels.storage.onScaleIn "Delete") }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "redis-sentinel@0.8.0.podNames" (merge (dict "stem" (print "data-" $name)) $) }}
    verbs: [delete]
  {{- end }}
  {{- $replaces := false }}
  {{- $labels := false }}
  {{- if eq $.Values.persistence.storage.mode "StorageClass" }}
  {{- $replaces = or $replaces $.Values.persistence.storage.replaceVolumes }}
  {{- $labels = or $labels $.Values.persistence.storage.labels $.Values.persistence.storage.annotations }}
  {{- end }}
  {{- if eq $.Values.sentinels.storage.mode "StorageClass" }}
  {{- $replaces = or $replaces $.Values.sentinels.storage.replaceVolumes }}
  {{- $labels = or $labels $.Values.sentinels.storage.labels $.Values.sentinels.storage.annotations }}
  {{- end }}
  {{- with compact (list (and $labels "patch") (and $replaces "delete")) }}
  # To set the labels and annotations of PVCs, and to replace them.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "redis-sentinel@0.8.0.podNames" (merge (dict "stem" (print "data-" $name)) $) }}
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
      {{- include "redis-sentinel@0.8.0.podNames" (merge (dict "stem" $name) $) }}
    verbs: [get, create]
  {{- end }}

  {{- $isOffline := not $.midships.isLive }}
  {{- $disabled := list }}
  {{- $isNewChart := false }}
  {{- with dig "data" "desired.json" "" $.midships.installed }}{{ $isNewChart = ne (fromJson .).chartVersion "0.8.0" }}{{ end }}
  {{- $rendering := dict "keepsPods" (or $isOffline $isNewChart (eq $.Values.persistence.storage.mode "EmptyDir") (eq $.Values.persistence.mode "None") true | empty | not) }}
  {{- if $.Values.server.resizeInPlace }}
  {{- $_ := set (set $rendering "keepsPods" true) "resizesPods" true }}
  - apiGroups: [""]
    resources: [pods/resize]
    resourceNames:
      {{- include "redis-sentinel@0.8.0.podNames" (merge (dict "stem" $name) $) }}
    verbs: [patch]
  {{- end }}
  {{- if $rendering.keepsPods }}
  # To label pods as up to date when only the chart has changed, or after a resize.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- include "redis-sentinel@0.8.0.podNames" (merge (dict "stem" $name) $) }}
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
  {{- include "redis-sentinel@0.8.0.passwordJobRules" (merge (dict "name" $name) $) }}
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
  {{- if or $.Values.haproxy.enabled (include "redis-sentinel@0.8.0.hasAgent" $) }}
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
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
{{ include "redis-sentinel@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-after")) $) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
{{- if $.Values.connectionSecret.enabled }}
{{- $_ := set $rendering "connection" (include "redis-sentinel@0.8.0.connection" $ | fromYaml) }}
{{- end }}
{{ include "redis-sentinel@0.8.0.hookInput" (merge (dict "digests" $templates "rendering" $rendering "name" $name) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "redis-sentinel@0.8.0.hookMetadata" (merge (dict "events" "post-install,post-upgrade,post-rollback"
          "hookName" (print $name "-after") "isInSyncWave" true "isJob" true "isTemporary" true "weight" 5) $) | nindent 2 }}
{{ include "redis-sentinel@0.8.0.afterJob" (merge (dict "awaitsPassword" .midships.initsPassword) .) }}
