{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* Metadata backups, the restore at install time, `backup restore`, and the restore drill. */}}
{{- /* A storeJob that runs the hook program in the server's image, where it starts a server of its own. */}}
{{- define "rocketmq@0.8.0.serverJob" -}}
{{- $job := include "rocketmq@0.8.0.storeJob" . | fromYaml }}
{{- with .root }}
{{- $pod := $job.template.spec }}
{{- $hook := first $pod.containers }}
{{- $mount := dict "name" "scratch" "mountPath" "/tmp" }}
{{- $copy := pick $hook "image" "imagePullPolicy" "resources" "securityContext" }}
{{- $_ := set $pod "initContainers" (list (merge (dict "name" "copy" "args" (list "place" "/tmp") "volumeMounts" (list $mount)) $copy)) }}
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" "scratch" "emptyDir" (dict))) }}
{{- $resources := include "rocketmq@0.8.0.resources" .Values.brokers.resources | fromYaml }}
{{- $memory := add (include "rocketmq@0.8.0.mebibytes" .Values.brokers.resources.limits.memory) (include "rocketmq@0.8.0.mebibytes" .Values.hook.resources.limits.memory) }}
{{- $_ := set $resources.limits "memory" (printf "%dMi" $memory) }}
{{- $_ := set $hook "resources" $resources }}
{{- $_ := set $hook "image" (include "rocketmq@0.8.0.image" (dict "root" . "image" .Values.brokers.image)) }}
{{- $_ := set $hook "imagePullPolicy" .Values.brokers.image.pullPolicy }}
{{- $_ := set $hook "command" (list "/tmp/midships-hook") }}
{{- $_ := set $hook "volumeMounts" (append $hook.volumeMounts $mount) }}
{{- /* Some images let only the brokers' user read RocketMQ. */}}
{{- $broker := (include "rocketmq@0.8.0.brokerTemplate" (merge (dict "group" 0 "number" 0) .) | fromYaml).spec }}
{{- $_ := set $pod "securityContext" $broker.securityContext }}
{{- range $broker.initContainers }}
{{- if eq .name "program" }}{{ $_ := set $pod "initContainers" (append $pod.initContainers .) }}{{ end }}
{{- end }}
{{- range prepend $pod.initContainers $hook }}
{{- $_ := set . "securityContext" (first $broker.containers).securityContext }}
{{- end }}
{{- $_ := set $pod "volumes" (concat $pod.volumes (list (dict "name" "home" "emptyDir" (dict)) (dict "name" "scripts" "emptyDir" (dict)))) }}
{{- $_ := set $hook "volumeMounts" (concat $hook.volumeMounts
      (list (dict "name" "home" "mountPath" "/var/rocketmq") (dict "name" "scripts" "mountPath" "/scripts" "readOnly" true))) }}
{{- $limit := dict "resourceFieldRef" (dict "resource" "limits.ephemeral-storage" "divisor" "1") }}
{{- $_ := set $hook "env" (append $hook.env (dict "name" "MIDSHIPS_EPHEMERAL_STORAGE" "valueFrom" $limit)) }}
{{- range (first $broker.containers).env }}
{{- if has .name (list "MIDSHIPS_HEAP_MEGABYTES" "MIDSHIPS_DIRECT_MEMORY_MEGABYTES" "MIDSHIPS_OVERHEAD_MEGABYTES"
      "MIDSHIPS_JVM_OPTIONS" "JAVA_HOME" "JAVA_TOOL_OPTIONS" "ROCKETMQ_HOME") }}
{{- $_ := set $hook "env" (append $hook.env .) }}
{{- end }}
{{- end }}
{{- end }}
{{- toYaml $job }}
{{- end }}
{{- define "rocketmq@0.8.0.plainJob" -}}
spec:
  {{- include "rocketmq@0.8.0.hookJob" (merge (dict "account" "unset" "args" "--desired, /etc/midships/desired.json" "hasToken" true "phase" "after") $) | nindent 2 }}
{{- end }}

{{/* Secrets are optional, so that the Job starts and reports a missing one. */}}
{{- define "rocketmq@0.8.0.storeVolumes" -}}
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

{{- define "rocketmq@0.8.0.storeJob" -}}
{{- $job := (include "rocketmq@0.8.0.plainJob" .root | fromYaml).spec }}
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
{{- range $name, $source := ternary (include "rocketmq@0.8.0.storeVolumes" . | fromYaml) (dict) (empty .delegate) }}
{{- $isWritten := and (eq $name "volume") (or (has $.command (list "create" "record")) (hasKey $source "emptyDir")) }}
{{- $_ := set $pod "volumes" (append $pod.volumes (set $source "name" (print "backup-" $name))) }}
{{- $_ := set $hook "volumeMounts" (append $hook.volumeMounts (dict "name" $source.name "mountPath" (print "/backup/" $name) "readOnly" (not $isWritten))) }}
{{- if and $isWritten $pod.securityContext.runAsGroup }}
{{- $_ := merge $pod.securityContext (dict "fsGroup" $pod.securityContext.runAsGroup "fsGroupChangePolicy" "OnRootMismatch") }}
{{- end }}
{{- end }}
{{- if and (eq .location.type "PVC") (ne .command "record") .root.Values.backup.enabled .root.Values.backup.continuous.enabled }}
{{- /* The recorder keeps a ReadWriteOnce volume attached to its node. */}}
{{- $recorder := dict "matchLabels" (dict "midships/metrics" (print (include "rocketmq@0.8.0.fullName" .root) "-recorder")) }}
{{- $term := dict "weight" 100 "podAffinityTerm" (dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $recorder) }}
{{- $_ := set $pod "affinity" (dict "podAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" (list $term))) }}
{{- end }}
{{- if eq .command "record" }}
{{- /* Without a limit, the variable has the node's allocatable storage. */}}
{{- $limit := dict "name" "MIDSHIPS_EPHEMERAL_STORAGE" "valueFrom" (dict "resourceFieldRef" (dict "resource" "limits.ephemeral-storage" "divisor" "1")) }}
{{- $_ := set $hook "env" (append $hook.env $limit) }}
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" "backup-spool" "emptyDir" (dict))) }}
{{- $_ := set $hook "volumeMounts" (append $hook.volumeMounts (dict "name" "backup-spool" "mountPath" "/backup/spool")) }}
{{- end }}
{{- toYaml $job }}
{{- end }}
{{- $name := include "rocketmq@0.8.0.fullName" . }}
{{- $backup := $.Values.backup }}
{{- $restore := $.Values.restore }}
{{- $create := dict "root" $ "command" "create" "account" (print $name "-backup") "desired" (print $name "-after")
    "location" $backup.destination "identity" $backup.encryption.identitySecretName "minutes" $backup.timeoutMinutes }}
{{- if $backup.enabled }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-backup")
          "userAnnotations" (include "rocketmq@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-backup")) $) | nindent 2 }}
rules:
  {{- include "rocketmq@0.8.0.leaseRules" (merge (dict "target" $name) $) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-backup")) $) | nindent 2 }}
{{ include "rocketmq@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-backup")) $) }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict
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
        {{- include "rocketmq@0.8.0.labels" $ | nindent 8 }}
        midships/component: hook
    spec:
      {{- include "rocketmq@0.8.0.storeJob" $create | nindent 6 }}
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
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" "post-install,post-upgrade"
          "hookName" (print $name "-test-storage") "isJob" true "isTemporary" true "weight" 7) $) | nindent 2 }}
spec:
  {{- include "rocketmq@0.8.0.storeJob" (set $test "root" $) | nindent 2 }}
{{- end }}
{{- if $backup.beforeUpgrade }}
{{- $before := dict "root" $ "command" "create" "flags" (list "--before-upgrade") "account" (print $name "-before")
    "desired" (print $name "-before") "location" $backup.destination "minutes" $backup.timeoutMinutes }}
{{- /* The same sync may create the PVC, so only a second Job mounts it. */}}
{{- if and (not .midships.isLive) (eq $backup.destination.type "PVC") }}
{{- $_ := set $before "delegate" (set (omit (include "rocketmq@0.8.0.storeJob" $before | fromYaml) "podFailurePolicy") "backoffLimit" 0) }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" "pre-upgrade" "hookName" (print $name "-pre-backup") "isJob" true "isTemporary" true "weight" 4) $) | nindent 2 }}
spec:
  {{- include "rocketmq@0.8.0.storeJob" $before | nindent 2 }}
{{- end }}
{{- end }}
{{- if and $restore.enabled (not $.Values.stopped) }}
{{- $load := dict "root" $ "command" "restore" "account" (print $name "-restore") "desired" (print $name "-after")
    "location" $restore.source "identity" $restore.identitySecretName "minutes" $restore.timeoutMinutes }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-restore")
          "userAnnotations" (include "rocketmq@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-restore")) $) | nindent 2 }}
rules:
  {{- include "rocketmq@0.8.0.leaseRules" (merge (dict "restores" true "target" $name) $) | nindent 2 }}
  {{- include "rocketmq@0.8.0.restoreRules" (merge (dict "target" $name) $) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-restore")) $) | nindent 2 }}
{{ include "rocketmq@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-restore")) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge
        (dict "events" "post-install,post-upgrade" "hookName" (print $name "-restore") "isJob" true "isTemporary" true "weight" 6)
        $) | nindent 2 }}
spec:
  {{- include "rocketmq@0.8.0.storeJob" $load | nindent 2 }}
{{- end }}
{{- if and $backup.enabled $.Values.brokers.enabled }}
{{- $replay := dict "root" $ "command" "restore" "flags" (list "--on-request") "account" (print $name "-replay")
    "desired" $create.desired "location" $create.location "identity" $create.identity "minutes" $restore.timeoutMinutes }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-replay")
          "userAnnotations" (include "rocketmq@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-replay")) $) | nindent 2 }}
rules:
  {{- include "rocketmq@0.8.0.leaseRules" (merge (dict "restores" true "target" $name) $) | nindent 2 }}
  {{- include "rocketmq@0.8.0.restoreRules" (merge (dict "target" $name) $) | nindent 2 }}
  # To fill the brokers' volumes, and to wait for their pods. WebSocket requests need both verbs.
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames:
      {{- range $group := until (int $.Values.brokers.groups) }}
      {{- range $number := until (add (int $.Values.brokers.replicasPerGroup) 1 | int) }}
      - {{ $name }}-broker-{{ $group }}-{{ include "rocketmq@0.8.0.brokerRole" (dict "root" $ "number" $number) }}-0
      {{- end }}
      {{- end }}
    verbs: [get, create]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-replay")) $) | nindent 2 }}
{{ include "rocketmq@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-replay")) $) }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict
          "annotations" (list `kubernetes.io/description: "Template for midships-hook backup restore; never scheduled"`
            `argocd.argoproj.io/ignore-healthcheck: "true"`) "component" "hook" "name" (print $name "-replay")) $) | nindent 2 }}
spec:
  suspend: {{ or $.Values.stopped (empty "") }}
  schedule: {{ "" | default "0 0 1 1 *" | quote }}
  startingDeadlineSeconds: 3600
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    metadata:
      labels:
        {{- include "rocketmq@0.8.0.labels" $ | nindent 8 }}
        midships/component: hook
    spec:
      {{- include "rocketmq@0.8.0.storeJob" $replay | nindent 6 }}
{{- if $backup.drill.enabled }}
{{- $drill := include "rocketmq@0.8.0.serverJob" (set $create "command" "drill") | fromYaml }}
{{- $_ := set $drill.template.spec "automountServiceAccountToken" false }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict
          "annotations" (list `kubernetes.io/description: "Restores the newest window into a temporary broker"`
            `argocd.argoproj.io/ignore-healthcheck: "true"`) "component" "hook" "name" (print $name "-drill")) $) | nindent 2 }}
spec:
  suspend: {{ or $.Values.stopped (empty $backup.drill.schedule) }}
  schedule: {{ $backup.drill.schedule | default "0 0 1 1 *" | quote }}
  startingDeadlineSeconds: 3600
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    metadata:
      labels:
        {{- include "rocketmq@0.8.0.labels" $ | nindent 8 }}
        midships/component: hook
    spec:
      {{- toYaml $drill | nindent 6 }}
{{- end }}
{{- end }}
