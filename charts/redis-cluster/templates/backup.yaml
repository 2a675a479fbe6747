{{- include "redis-cluster@0.8.0.prepare" . -}}
{{/* Backups, the restore at install time, `backup restore`, and the restore drill. */}}
{{- /* A storeJob that runs the hook program in the server's image, where it starts a server of its own. */}}
{{- define "redis-cluster@0.8.0.serverJob" -}}
{{- $job := include "redis-cluster@0.8.0.storeJob" . | fromYaml }}
{{- with .root }}
{{- $pod := $job.template.spec }}
{{- $hook := first $pod.containers }}
{{- $mount := dict "name" "scratch" "mountPath" "/tmp" }}
{{- $copy := pick $hook "image" "imagePullPolicy" "resources" "securityContext" }}
{{- $_ := set $pod "initContainers" (list (merge (dict "name" "copy" "args" (list "place" "/tmp") "volumeMounts" (list $mount)) $copy)) }}
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" "scratch" "emptyDir" (dict))) }}
{{- $resources := include "redis-cluster@0.8.0.resources" .Values.server.resources | fromYaml }}
{{- $memory := add (include "redis-cluster@0.8.0.mebibytes" .Values.server.resources.limits.memory)
    (include "redis-cluster@0.8.0.mebibytes" .Values.hook.resources.limits.memory) }}
{{- $_ := set $resources.limits "memory" (printf "%dMi" $memory) }}
{{- $_ := set $hook "resources" $resources }}
{{- $_ := set $hook "image" (include "redis-cluster@0.8.0.serverImage" .) }}
{{- $_ := set $hook "imagePullPolicy" .Values.server.image.pullPolicy }}
{{- $_ := set $hook "command" (list "/tmp/midships-hook") }}
{{- $_ := set $hook "volumeMounts" (append $hook.volumeMounts $mount) }}
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" "backup-server" "configMap" (dict "name" (print (include "redis-cluster@0.8.0.fullName" .) "-configuration")))) }}
{{- $_ := set $hook "volumeMounts" (append $hook.volumeMounts (dict "name" "backup-server" "mountPath" "/backup/server" "readOnly" true)) }}
{{- end }}
{{- toYaml $job }}
{{- end }}
{{- /* A serverJob whose server runs in a sidecar. That executes what the storage holds, so it gets no token and no Secret. */}}
{{- define "redis-cluster@0.8.0.sandboxedJob" -}}
{{- $job := include "redis-cluster@0.8.0.serverJob" . | fromYaml }}
{{- $pod := set $job.template.spec "automountServiceAccountToken" false }}
{{- $hook := first $pod.containers }}
{{- $shared := dict "name" "backup-sandbox" "mountPath" "/backup/sandbox" }}
{{- $server := dict "name" "server" "restartPolicy" "Always" "args" (list "backup" "sandbox") "workingDir" $shared.mountPath }}
{{- $_ := set $server "resources" (include "redis-cluster@0.8.0.resources" .root.Values.server.resources | fromYaml) }}
{{- $_ := set $server "volumeMounts" (list $shared (dict "name" "scratch" "mountPath" "/tmp" "readOnly" true)) }}
{{- $_ := set $pod "initContainers" (append $pod.initContainers (merge $server (pick $hook "image" "imagePullPolicy" "command" "securityContext"))) }}
{{- /* The limit stays, because the scratch files that the hook writes can count towards it. */}}
{{- $resources := include "redis-cluster@0.8.0.resources" .root.Values.hook.resources | fromYaml }}
{{- $_ := set $resources.limits "memory" $hook.resources.limits.memory }}
{{- $_ := set $hook "resources" $resources }}
{{- $authority := dict "name" "kube-root-ca.crt" "items" (list (dict "key" "ca.crt" "path" "ca.crt")) }}
{{- $namespace := dict "items" (list (dict "path" "namespace" "fieldRef" (dict "fieldPath" "metadata.namespace"))) }}
{{- $token := list (dict "serviceAccountToken" (dict "path" "token")) (dict "configMap" $authority) (dict "downwardAPI" $namespace) }}
{{- $_ := set $pod "volumes" (concat $pod.volumes (list (dict "name" $shared.name "emptyDir" (dict)) (dict "name" "backup-token" "projected" (dict "sources" $token)))) }}
{{- $mount := dict "name" "backup-token" "mountPath" "/var/run/secrets/kubernetes.io/serviceaccount" "readOnly" true }}
{{- $_ := set $hook "volumeMounts" (concat $hook.volumeMounts (list (merge (dict "readOnly" true) $shared) $mount)) }}
{{- toYaml $job }}
{{- end }}
{{- define "redis-cluster@0.8.0.plainJob" -}}
spec:
  {{- include "redis-cluster@0.8.0.hookJob" (merge (dict "account" "unset" "args" "--desired, /etc/midships/desired.json" "hasToken" true "phase" "after") $) | nindent 2 }}
{{- end }}

{{/* Secrets are optional, so that the Job starts and reports a missing one. */}}
{{- define "redis-cluster@0.8.0.storeVolumes" -}}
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

{{- define "redis-cluster@0.8.0.storeJob" -}}
{{- $job := (include "redis-cluster@0.8.0.plainJob" .root | fromYaml).spec }}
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
{{- range $name, $source := ternary (include "redis-cluster@0.8.0.storeVolumes" . | fromYaml) (dict) (empty .delegate) }}
{{- $isWritten := and (eq $name "volume") (or (has $.command (list "create" "record")) (hasKey $source "emptyDir")) }}
{{- $_ := set $pod "volumes" (append $pod.volumes (set $source "name" (print "backup-" $name))) }}
{{- $_ := set $hook "volumeMounts" (append $hook.volumeMounts (dict "name" $source.name "mountPath" (print "/backup/" $name) "readOnly" (not $isWritten))) }}
{{- if and $isWritten $pod.securityContext.runAsGroup }}
{{- $_ := merge $pod.securityContext (dict "fsGroup" $pod.securityContext.runAsGroup "fsGroupChangePolicy" "OnRootMismatch") }}
{{- end }}
{{- end }}
{{- if and (eq .location.type "PVC") (ne .command "record") .root.Values.backup.enabled .root.Values.backup.continuous.enabled }}
{{- /* The recorder keeps a ReadWriteOnce volume attached to its node. */}}
{{- $recorder := dict "matchLabels" (dict "midships/metrics" (print (include "redis-cluster@0.8.0.fullName" .root) "-recorder")) }}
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
{{- $name := include "redis-cluster@0.8.0.fullName" . }}
{{- $backup := $.Values.backup }}
{{- $restore := $.Values.restore }}
{{- $create := dict "root" $ "command" "create" "account" (print $name "-backup") "desired" (print $name "-after")
    "location" $backup.destination "identity" $backup.encryption.identitySecretName "minutes" $backup.timeoutMinutes }}
{{- if $backup.enabled }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-backup")
          "userAnnotations" (include "redis-cluster@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-backup")) $) | nindent 2 }}
rules:
  {{- include "redis-cluster@0.8.0.leaseRules" (merge (dict "target" $name) $) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-backup")) $) | nindent 2 }}
{{ include "redis-cluster@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-backup")) $) }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict
          "annotations" (list `kubernetes.io/description: "Backs up the release"` `argocd.argoproj.io/ignore-healthcheck: "true"`)
          "component" "hook" "name" (print $name "-backup")) $) | nindent 2 }}
spec:
  suspend: {{ or $.Values.stopped (empty $backup.schedule) (eq $.Values.replication.role "Standby") }}
  schedule: {{ $backup.schedule | default "0 0 1 1 *" | quote }}
  startingDeadlineSeconds: 3600
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    metadata:
      labels:
        {{- include "redis-cluster@0.8.0.labels" $ | nindent 8 }}
        midships/component: hook
    spec:
      {{- include "redis-cluster@0.8.0.storeJob" $create | nindent 6 }}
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
  {{- include "redis-cluster@0.8.0.hookMetadata" (merge (dict "events" "post-install,post-upgrade"
          "hookName" (print $name "-test-storage") "isJob" true "isTemporary" true "weight" 7) $) | nindent 2 }}
spec:
  {{- include "redis-cluster@0.8.0.storeJob" (set $test "root" $) | nindent 2 }}
{{- end }}
{{- if $backup.beforeUpgrade }}
{{- $before := dict "root" $ "command" "create" "flags" (list "--before-upgrade") "account" (print $name "-before")
    "desired" (print $name "-before") "location" $backup.destination "minutes" $backup.timeoutMinutes }}
{{- /* The same sync may create the PVC, so only a second Job mounts it. */}}
{{- if and (not .midships.isLive) (eq $backup.destination.type "PVC") }}
{{- $_ := set $before "delegate" (set (omit (include "redis-cluster@0.8.0.storeJob" $before | fromYaml) "podFailurePolicy") "backoffLimit" 0) }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata"
      (merge (dict "events" "pre-upgrade" "hookName" (print $name "-pre-backup") "isJob" true "isTemporary" true "weight" 4) $) |
      nindent 2 }}
spec:
  {{- include "redis-cluster@0.8.0.storeJob" $before | nindent 2 }}
{{- end }}
{{- end }}
{{- if and $restore.enabled (not $.Values.stopped) }}
{{- $load := dict "root" $ "command" "restore" "account" (print $name "-restore") "desired" (print $name "-after")
    "location" $restore.source "identity" $restore.identitySecretName "minutes" $restore.timeoutMinutes }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-restore")
          "userAnnotations" (include "redis-cluster@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-restore")) $) | nindent 2 }}
rules:
  {{- include "redis-cluster@0.8.0.leaseRules" (merge (dict "restores" true "target" $name) $) | nindent 2 }}
  {{- include "redis-cluster@0.8.0.restoreRules" (merge (dict "target" $name) $) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-restore")) $) | nindent 2 }}
{{ include "redis-cluster@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-restore")) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata" (merge
        (dict "events" "post-install,post-upgrade" "hookName" (print $name "-restore") "isJob" true "isTemporary" true "weight" 6)
        $) | nindent 2 }}
spec:
  {{- include "redis-cluster@0.8.0.storeJob" $load | nindent 2 }}
{{- end }}
{{- if and $backup.enabled $backup.drill.enabled }}
{{- $drill := include "redis-cluster@0.8.0.serverJob" (set $create "command" "drill") | fromYaml }}
{{- $_ := set $drill.template.spec "automountServiceAccountToken" false }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict
          "annotations" (list `kubernetes.io/description: "Restores the newest backup into a temporary server"`
            `argocd.argoproj.io/ignore-healthcheck: "true"`) "component" "hook" "name" (print $name "-drill")) $) | nindent 2 }}
spec:
  suspend: {{ or $.Values.stopped (empty $backup.drill.schedule) (eq $.Values.replication.role "Standby") }}
  schedule: {{ $backup.drill.schedule | default "0 0 1 1 *" | quote }}
  startingDeadlineSeconds: 3600
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    metadata:
      labels:
        {{- include "redis-cluster@0.8.0.labels" $ | nindent 8 }}
        midships/component: hook
    spec:
      {{- toYaml $drill | nindent 6 }}
{{- end }}
{{- if $backup.enabled }}
{{- $replay := dict "root" $ "command" "restore" "flags" (list "--on-request") "account" (print $name "-replay")
    "desired" $create.desired "location" $create.location "identity" $create.identity "minutes" $restore.timeoutMinutes }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-replay")
          "userAnnotations" (include "redis-cluster@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-replay")) $) | nindent 2 }}
rules:
  {{- include "redis-cluster@0.8.0.leaseRules" (merge (dict "restores" true "target" $name) $) | nindent 2 }}
  {{- include "redis-cluster@0.8.0.restoreRules" (merge (dict "target" $name) $) | nindent 2 }}
  # To run the target's backup Job before the overwrite.
  - apiGroups: [batch]
    resources: [cronjobs]
    resourceNames: ["{{ $name }}-backup"]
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-replay")) $) | nindent 2 }}
{{ include "redis-cluster@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-replay")) $) }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict
          "annotations" (list `kubernetes.io/description: "Template for midships-hook backup restore; never scheduled"`
            `argocd.argoproj.io/ignore-healthcheck: "true"`) "component" "hook" "name" (print $name "-replay")) $) | nindent 2 }}
spec:
  suspend: {{ or $.Values.stopped (empty "") (eq $.Values.replication.role "Standby") }}
  schedule: {{ "" | default "0 0 1 1 *" | quote }}
  startingDeadlineSeconds: 3600
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    metadata:
      labels:
        {{- include "redis-cluster@0.8.0.labels" $ | nindent 8 }}
        midships/component: hook
    spec:
      {{- include "redis-cluster@0.8.0.sandboxedJob" $replay | nindent 6 }}
{{- end }}
