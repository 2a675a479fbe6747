{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* The post-upgrade Job, with exactly the permissions that it needs. */}}
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
{{- $pods := .midships.pods }}
{{- $templates := dict }}
{{- $_ := set $pods "server" (or $pods.server (include "rabbitmq@0.8.0.serverTemplate" .)) }}
{{- $_ := set $templates "server" (sha256sum $pods.server) }}
{{- define "rabbitmq@0.8.0.afterJob" -}}
spec:
  {{- include "rabbitmq@0.8.0.hookJob" (merge (dict "account" (print (include "rabbitmq@0.8.0.fullName" .) "-after")
          "args" "run, --phase, after, --desired, /etc/midships/desired.json" "hasPrivateKey" true "hasToken" true "phase" "after")
        $) | nindent 2 }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
rules:
  {{- include "rabbitmq@0.8.0.hookRules" (merge (dict "phase" "after" "name" $name) $) | nindent 2 }}
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- range until 7 }}
      - {{ $name }}-server-{{ . }}
      {{- end }}
    verbs: [get]
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- range until 7 }}
      - {{ $name }}-server-{{ . }}
      {{- end }}
    verbs: [create]
  {{- if and ($.Values.selfHealing).enabled ($.Values.selfHealing).rebuildAfterNodeLoss }}
  # To replace the volumes on a node that is gone, and to expand the new ones to the size of the old.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- range until 7 }}
      - data-{{ $name }}-server-{{ . }}
      {{- end }}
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
      {{- range until 7 }}
      - data-{{ $name }}-server-{{ . }}
      {{- end }}
    verbs: [delete]
  {{- end }}
  # For the CLI commands that have no HTTP equivalent. A WebSocket exec needs get, and from Kubernetes 1.35 also create.
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames:
      {{- range until 7 }}
      - {{ $name }}-server-{{ . }}
      {{- end }}
    verbs: [get, create]
  # To record the queues that lost their messages.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-agent"]
    verbs: [patch]
  {{- $replaces := false }}
  {{- $labels := false }}
  {{- if eq $.Values.persistence.storage.mode "StorageClass" }}
  {{- $replaces = or $replaces $.Values.persistence.storage.replaceVolumes }}
  {{- $labels = or $labels $.Values.persistence.storage.labels $.Values.persistence.storage.annotations }}
  {{- end }}
  {{- with compact (list (and $labels "patch") (and $replaces "delete")) }}
  # To set the labels and annotations of PVCs, and to replace them.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- range until 7 }}
      - data-{{ $name }}-server-{{ . }}
      {{- end }}
    verbs: {{ toJson . }}
  {{- end }}
  {{- if and $replaces $.Values.checkReplacements }}
  # To check with a dry run that a new PVC would be admitted.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: ["{{ $name }}-probe"]
    verbs: [create, patch]
  {{- end }}

  {{- $isOffline := not $.midships.isLive }}
  {{- $disabled := list }}
  {{- $isNewChart := false }}
  {{- with dig "data" "desired.json" "" $.midships.installed }}{{ $isNewChart = ne (fromJson .).chartVersion "0.8.0" }}{{ end }}
  {{- $rendering := dict "keepsPods" (or $isOffline $isNewChart (eq $.Values.persistence.storage.mode "EmptyDir") true | empty | not) }}
  {{- if $rendering.keepsPods }}
  # To label pods as up to date when only the chart has changed, or after a resize.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- range until 7 }}
      - {{ $name }}-server-{{ . }}
      {{- end }}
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
  {{- if not $.Values.migration.enabled }}{{ $disabled = append $disabled (print $name "-migrate") }}{{ end }}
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
  {{- include "rabbitmq@0.8.0.passwordJobRules" (merge (dict "name" $name) $) }}
  {{- with concat $disabled (and $.midships.initsPassword (list (print $name "-init-password")) | default (list)) }}
  {{- $_ := set $rendering "disabledJobs" . }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
{{ include "rabbitmq@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-after")) $) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
{{- if $.Values.connectionSecret.enabled }}
{{- $_ := set $rendering "connection" (include "rabbitmq@0.8.0.connection" $ | fromYaml) }}
{{- end }}
{{ include "rabbitmq@0.8.0.hookInput" (merge (dict "digests" $templates "rendering" $rendering "name" $name) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rabbitmq@0.8.0.hookMetadata" (merge (dict "events" "post-install,post-upgrade,post-rollback"
          "hookName" (print $name "-after") "isInSyncWave" true "isJob" true "isTemporary" true "weight" 5) $) | nindent 2 }}
{{ include "rabbitmq@0.8.0.afterJob" (merge (dict "awaitsPassword" .midships.initsPassword) .) }}
