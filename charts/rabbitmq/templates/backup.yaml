{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* The Jobs that back up and restore metadata. */}}
{{- define "rabbitmq@0.8.0.plainJob" -}}
spec:
  {{- include "rabbitmq@0.8.0.hookJob" (merge (dict "account" "unset" "args" "--desired, /etc/midships/desired.json" "hasToken" true "phase" "after") $) | nindent 2 }}
{{- end }}

{{/* Secrets are optional, so that the Job starts and reports a missing one. */}}
{{- define "rabbitmq@0.8.0.storeVolumes" -}}
{{- if eq .location.type "PVC" }}
volume:
  persistentVolumeClaim:
    claimName: {{ .location.claimName | quote }}
    readOnly: {{ not (has .command (list "create" "record")) }}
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

{{- define "rabbitmq@0.8.0.storeJob" -}}
{{- $job := (include "rabbitmq@0.8.0.plainJob" .root | fromYaml).spec }}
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
{{- range $name, $source := ternary (include "rabbitmq@0.8.0.storeVolumes" . | fromYaml) (dict) (empty .delegate) }}
{{- $isWritten := and (eq $name "volume") (or (has $.command (list "create" "record")) (hasKey $source "emptyDir")) }}
{{- $_ := set $pod "volumes" (append $pod.volumes (set $source "name" (print "backup-" $name))) }}
{{- $_ := set $hook "volumeMounts" (append $hook.volumeMounts (dict "name" $source.name "mountPath" (print "/backup/" $name) "readOnly" (not $isWritten))) }}
{{- if and $isWritten $pod.securityContext.runAsGroup }}
{{- $_ := merge $pod.securityContext (dict "fsGroup" $pod.securityContext.runAsGroup "fsGroupChangePolicy" "OnRootMismatch") }}
{{- end }}
{{- end }}
{{- toYaml $job }}
{{- end }}
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
{{- $backup := $.Values.backup }}
{{- $restore := $.Values.restore }}
{{- $create := dict "root" $ "command" "create" "account" (print $name "-backup") "desired" (print $name "-after")
    "location" $backup.destination "identity" $backup.encryption.identitySecretName "minutes" $backup.timeoutMinutes }}
{{- if $backup.enabled }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-backup")
          "userAnnotations" (include "rabbitmq@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-backup")) $) | nindent 2 }}
rules:
  {{- include "rabbitmq@0.8.0.leaseRules" (merge (dict "target" $name) $) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-backup")) $) | nindent 2 }}
{{ include "rabbitmq@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-backup")) $) }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict
          "annotations" (list `kubernetes.io/description: "Backs up the release"` `argocd.argoproj.io/ignore-healthcheck: "true"`)
          "component" "hook" "name" (print $name "-backup")) $) | nindent 2 }}
spec:
  suspend: {{ or $.Values.stopped (empty $backup.schedule) }}
  schedule: {{ $backup.schedule | default "0 0 1 1 *" | quote }}
  startingDeadlineSeconds: 3600
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    metadata:
      labels:
        {{- include "rabbitmq@0.8.0.labels" $ | nindent 8 }}
        midships/component: hook
    spec:
      {{- include "rabbitmq@0.8.0.storeJob" $create | nindent 6 }}
{{- $applied := dig "backup" (dict) .midships.applied }}
{{- $isUntested := or (not $applied.enabled) (ne (toJson $applied.destination) (toJson .midships.hookValues.backup.destination)) }}
{{- /* Helm keeps a failed hook Job, which shows that the last test has failed or has not run. */}}
{{- range list "after" "restore" "test-storage" }}
{{- $isUntested = or $isUntested (lookup "batch/v1" "Job" $.Release.Namespace (print $name "-" .)) }}
{{- end }}
{{- /* Without `lookup`, every sync would depend on mounting the PVC. */}}
{{- if and $isUntested (not $.Values.stopped) (or .midships.isLive (ne $backup.destination.type "PVC")) }}
{{- $test := merge (dict "flags" (list "--test-storage") "minutes" 4) (omit $create "identity" "root") }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rabbitmq@0.8.0.hookMetadata" (merge (dict "events" "post-install,post-upgrade"
          "hookName" (print $name "-test-storage") "isJob" true "isTemporary" true "weight" 7) $) | nindent 2 }}
spec:
  {{- include "rabbitmq@0.8.0.storeJob" (set $test "root" $) | nindent 2 }}
{{- end }}
{{- if $backup.beforeUpgrade }}
{{- $before := dict "root" $ "command" "create" "flags" (list "--before-upgrade") "account" (print $name "-before")
    "desired" (print $name "-before") "location" $backup.destination "minutes" $backup.timeoutMinutes }}
{{- /* The same sync may create the PVC, so only a second Job mounts it. */}}
{{- if and (not .midships.isLive) (eq $backup.destination.type "PVC") }}
{{- $_ := set $before "delegate" (set (omit (include "rabbitmq@0.8.0.storeJob" $before | fromYaml) "podFailurePolicy") "backoffLimit" 0) }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rabbitmq@0.8.0.hookMetadata" (merge (dict "events" "pre-upgrade" "hookName" (print $name "-pre-backup") "isJob" true "isTemporary" true "weight" 4) $) | nindent 2 }}
spec:
  {{- include "rabbitmq@0.8.0.storeJob" $before | nindent 2 }}
{{- end }}
{{- end }}
{{- if and $restore.enabled (not $.Values.stopped) }}
{{- $load := dict "root" $ "command" "restore" "account" (print $name "-restore") "desired" (print $name "-after")
    "location" $restore.source "identity" $restore.identitySecretName "minutes" $restore.timeoutMinutes }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-restore")
          "userAnnotations" (include "rabbitmq@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-restore")) $) | nindent 2 }}
rules:
  {{- include "rabbitmq@0.8.0.leaseRules" (merge (dict "restores" true "target" $name) $) | nindent 2 }}
  {{- include "rabbitmq@0.8.0.restoreRules" (merge (dict "target" $name) $) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-restore")) $) | nindent 2 }}
{{ include "rabbitmq@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-restore")) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rabbitmq@0.8.0.hookMetadata" (merge
        (dict "events" "post-install,post-upgrade" "hookName" (print $name "-restore") "isJob" true "isTemporary" true "weight" 6)
        $) | nindent 2 }}
spec:
  {{- include "rabbitmq@0.8.0.storeJob" $load | nindent 2 }}
{{- end }}
