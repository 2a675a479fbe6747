{{- include "redis-sentinel@0.8.0.prepare" . -}}
{{/* The post-upgrade Job on demand or on a schedule, and what it needs to rebuild the pods of a lost node. */}}
{{- $name := include "redis-sentinel@0.8.0.fullName" . }}
{{- if and ($.Values.selfHealing).enabled ($.Values.selfHealing).rebuildAfterNodeLoss }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "component" "hook" "isClusterScoped" true "name" (print $name "-nodes." $.Release.Namespace)) $) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list]
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "component" "hook" "isClusterScoped" true "name" (print $name "-nodes." $.Release.Namespace)) $) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}-nodes.{{ $.Release.Namespace }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-after
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict
          "annotations" (list `kubernetes.io/description: "Reconciles the release with its values; scheduled runs only repair it"`
            `argocd.argoproj.io/ignore-healthcheck: "true"`) "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
spec:
  {{- $healing := $.Values.selfHealing | default (dict) }}
  {{- if $healing.enabled }}
  suspend: {{ $.Values.stopped }}
  schedule: {{ $healing.schedule | default "*/5 * * * *" | quote }}
  startingDeadlineSeconds: 300
  {{- else }}
  suspend: true
  schedule: "0 0 1 1 *"
  {{- end }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    metadata:
      labels:
        {{- include "redis-sentinel@0.8.0.labels" $ | nindent 8 }}
        midships/component: hook
    {{- include "redis-sentinel@0.8.0.afterJob" $ | nindent 4 }}
