{{- include "rocketmq.prepare" . -}}
{{/* A topic moves to other brokers when a person asks for it, as a release of the chart rocketmq-topic-transfer does it. Whoever makes
     the Job says which topic, and where to. */}}
{{- define "rocketmq.transferJob" -}}
spec:
  {{- include "rocketmq.hookJob" (merge (dict "account" (print (include "rocketmq.fullName" .) "-transfer") "args"
          "run, --phase, after, --desired, /etc/midships/desired.json" "hasToken" true "isOnDemand" true "phase" "after") $) |
      nindent 2 }}
{{- end }}
{{- if .Values.brokers.enabled }}
{{- $name := include "rocketmq.fullName" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq.metadata" (merge (dict "component" "hook" "name" (print $name "-transfer") "userAnnotations"
          (include "rocketmq.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq.metadata" (merge (dict "component" "hook" "name" (print $name "-transfer")) $) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-transfer-journal", "{{ $name }}-transfer-operations"]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rocketmq.metadata" (merge (dict "component" "hook" "name" (print $name "-transfer")) $) | nindent 2 }}
{{ include "rocketmq.bindOwnRole" (merge (dict "role" (print $name "-transfer")) $) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq.metadata" (merge (dict "name" (print $name "-transfer-journal")) $) | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq.metadata" (merge (dict "name" (print $name "-transfer-operations")) $) | nindent 2 }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "rocketmq.metadata" (merge (dict "annotations"
          (list `kubernetes.io/description: "Transfers a topic to other brokers"` `argocd.argoproj.io/ignore-healthcheck: "true"`)
          "component" "hook" "name" (print $name "-transfer")) $) | nindent 2 }}
spec:
  suspend: true
  schedule: "0 0 1 1 *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    metadata:
      labels:
        {{- include "rocketmq.labels" $ | nindent 8 }}
        midships/component: hook
    {{- include "rocketmq.transferJob" $ | nindent 4 }}
{{- end }}
