{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* A topic moves to other brokers when a person asks for it, as a release of the chart rocketmq-topic-transfer does it. Whoever makes
     the Job says which topic, and where to. */}}
{{- define "rocketmq@0.8.0.transferJob" -}}
spec:
  {{- include "rocketmq@0.8.0.hookJob" (merge (dict "account" (print (include "rocketmq@0.8.0.fullName" .) "-transfer")
          "args" "run, --phase, after, --desired, /etc/midships/desired.json" "hasToken" true "isOnDemand" true "phase" "after") $)
      | nindent 2 }}
{{- end }}
{{- if .Values.brokers.enabled }}
{{- $name := include "rocketmq@0.8.0.fullName" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-transfer")
          "userAnnotations" (include "rocketmq@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-transfer")) $) | nindent 2 }}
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
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-transfer")) $) | nindent 2 }}
{{ include "rocketmq@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-transfer")) $) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "name" (print $name "-transfer-journal")) $) | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "name" (print $name "-transfer-operations")) $) | nindent 2 }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict
          "annotations" (list `kubernetes.io/description: "Transfers a topic to other brokers"` `argocd.argoproj.io/ignore-healthcheck: "true"`)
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
        {{- include "rocketmq@0.8.0.labels" $ | nindent 8 }}
        midships/component: hook
    {{- include "rocketmq@0.8.0.transferJob" $ | nindent 4 }}
{{- end }}
