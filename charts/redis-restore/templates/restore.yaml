{{- include "redis-restore@0.8.0.prepare" . -}}
{{/* The Job that restores the backup. It holds the target's lease, so that no upgrade runs at the same time. */}}
{{- define "redis-restore@0.8.0.plainJob" -}}
spec:
  {{- include "redis-restore@0.8.0.hookJob" (merge (dict "account" "unset" "args" "--desired, /etc/midships/desired.json" "hasToken" true "phase" "after") $) | nindent 2 }}
{{- end }}

{{/* Secrets are optional, so that the Job starts and reports a missing one. */}}
{{- define "redis-restore@0.8.0.storeVolumes" -}}
{{- if eq .location.type "PVC" }}
volume:
  persistentVolumeClaim:
    claimName: {{ .location.claimName | quote }}
    readOnly: {{ not (has .command (list "create" "record")) }}
{{- else if eq .location.type "EmptyDir" }}
volume:
  emptyDir: {}
{{- else }}
{{- $s3 := .location.s3 }}
credentials:
  {{- if eq $s3.authentication "WebIdentity" }}
  projected:
    sources:
      - serviceAccountToken:
          audience: {{ $s3.audience | quote }}
          path: token
  {{- else }}
  secret:
    secretName: {{ $s3.secretName | quote }}
    optional: true
  {{- end }}
{{- with $s3.caSecretName }}
ca:
  secret:
    secretName: {{ . | quote }}
    optional: true
    items: [{key: ca.crt, path: ca.crt}]
{{- end }}
{{- end }}
{{- with .identity }}
age:
  secret:
    secretName: {{ . | quote }}
    optional: true
    items: [{key: identity, path: identity}]
{{- end }}
{{- end }}

{{- define "redis-restore@0.8.0.storeJob" -}}
{{- $job := (include "redis-restore@0.8.0.plainJob" .root | fromYaml).spec }}
{{- $pod := $job.template.spec }}
{{- $hook := first $pod.containers }}
{{- with int .minutes }}
{{- $_ := set $job "activeDeadlineSeconds" (mul 60 .) }}
{{- end }}
{{- $_ := set $pod "serviceAccountName" .account }}
{{- $_ := set $hook "args" (concat (list "backup" .command) $hook.args (.flags | default (list))) }}
{{- $_ := set (first $pod.volumes).configMap "name" .desired }}
{{- with .delegate }}
{{- /* Kubernetes expands $(NAME) in a value. */}}
{{- $_ := set $hook "env" (append $hook.env (dict "name" "MIDSHIPS_BACKUP_JOB" "value" (toJson . | replace "$" "$$"))) }}
{{- end }}
{{- range $name, $source := ternary (include "redis-restore@0.8.0.storeVolumes" . | fromYaml) (dict) (empty .delegate) }}
{{- $isWritten := and (eq $name "volume") (or (has $.command (list "create" "record")) (hasKey $source "emptyDir")) }}
{{- $_ := set $pod "volumes" (append $pod.volumes (set $source "name" (print "backup-" $name))) }}
{{- $_ := set $hook "volumeMounts" (append $hook.volumeMounts (dict "name" $source.name "mountPath" (print "/backup/" $name) "readOnly" (not $isWritten))) }}
{{- if and $isWritten $pod.securityContext.runAsGroup }}
{{- $_ := merge $pod.securityContext (dict "fsGroup" $pod.securityContext.runAsGroup "fsGroupChangePolicy" "OnRootMismatch") }}
{{- end }}
{{- end }}
{{- if and (eq .location.type "PVC") (ne .command "record") }}
{{- /* The recorder keeps a ReadWriteOnce volume attached to its node. */}}
{{- $recorder := dict "matchLabels" (dict "midships/metrics" (print .root.Values.target "-recorder")) }}
{{- $term := dict "weight" 100 "podAffinityTerm" (dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $recorder) }}
{{- $_ := set $pod "affinity" (dict "podAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" (list $term))) }}
{{- end }}
{{- if and (has .command (list "create" "record" "feed" "restore")) (ne .location.type "EmptyDir") }}
{{- /* Without a limit, the variable has the node's allocatable storage. */}}
{{- $limit := dict "name" "MIDSHIPS_EPHEMERAL_STORAGE" "valueFrom" (dict "resourceFieldRef" (dict "resource" "limits.ephemeral-storage" "divisor" "1")) }}
{{- $_ := set $hook "env" (append $hook.env $limit) }}
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" "backup-spool" "emptyDir" (dict))) }}
{{- $_ := set $hook "volumeMounts" (append $hook.volumeMounts (dict "name" "backup-spool" "mountPath" "/backup/spool")) }}
{{- end }}
{{- toYaml $job }}
{{- end }}
{{- $name := include "redis-restore@0.8.0.fullName" . }}
{{- $load := dict "root" $ "command" "restore" "account" (print $name "-run") "desired" (print $name "-desired") "location" .Values.source "identity" .Values.identitySecretName }}
{{- if .Values.liveSource.enabled }}
{{- $load = set (omit $load "identity") "location" (dict "type" "EmptyDir") }}
{{- end }}
{{- $job := include "redis-restore@0.8.0.storeJob" $load | fromYaml }}
{{- /* The target's network policy admits pods with its own label. */}}
{{- $_ := set $job.template.metadata.labels "midships/cluster" .Values.target }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis-restore@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-run")
          "userAnnotations" (include "redis-restore@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "redis-restore@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-run")) $) | nindent 2 }}
rules:
  {{- include "redis-restore@0.8.0.leaseRules" (merge (dict "ownJournal" (print $name "-journal") "restores" true "target" .Values.target) $) | nindent 2 }}
  {{- include "redis-restore@0.8.0.restoreRules" (merge (dict "target" .Values.target) $) | nindent 2 }}
  {{- if and $.Values.backupFirst (ne $.Values.overwrite "Never") }}
  # To run the target's backup Job before the overwrite.
  - apiGroups: [batch]
    resources: [cronjobs]
    resourceNames: ["{{ .Values.target }}-backup"]
    verbs: [get]
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [create, get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "redis-restore@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-run")) $) | nindent 2 }}
{{ include "redis-restore@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-run")) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "redis-restore@0.8.0.hookMetadata" (merge
        (dict "events" "post-install,post-upgrade" "hookName" (print $name "-run") "isJob" true "isTemporary" true "weight" 1) $)
      | nindent 2 }}
spec:
  {{- toYaml $job | nindent 2 }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "redis-restore@0.8.0.metadata" (merge (dict "name" $name) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: redis-restore
      midships/cluster: {{ .Values.target | quote }}
  policyTypes:
    - Ingress
