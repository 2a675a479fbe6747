{{- include "rocketmq-topic-transfer@0.8.0.prepare" . -}}
{{/* The Jobs that carry a transfer out and take it back, with exactly the rights that they need: two ConfigMaps of their own. */}}
{{- $name := include "rocketmq-topic-transfer@0.8.0.fullName" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq-topic-transfer@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-transfer")
          "userAnnotations" (include "rocketmq-topic-transfer@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq-topic-transfer@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-transfer")) $) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-journal", "{{ $name }}-operations"]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  {{- if $.midships.uniqueObjects }}
  # To stop a running transfer before an uninstall.
  - apiGroups: [batch]
    resources: [jobs]
    resourceNames: ["{{ $name }}-transfer"]
    verbs: [delete]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rocketmq-topic-transfer@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-transfer")) $) | nindent 2 }}
{{ include "rocketmq-topic-transfer@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-transfer")) $) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq-topic-transfer@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-transfer")) $) | nindent 2 }}
{{ include "rocketmq-topic-transfer@0.8.0.hookInput" (merge (dict "digests" (dict) "rendering" (dict) "name" $name) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rocketmq-topic-transfer@0.8.0.metadata" (merge (dict
          "annotations" (list "helm.sh/hook: pre-delete" `helm.sh/hook-weight: "1"`
            "helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded") "component" "hook"
          "name" (print $name "-" (ternary "undo" "transfer" $.midships.uniqueObjects)) "printsLog" true) $) | nindent 2 }}
spec:
  {{- include "rocketmq-topic-transfer@0.8.0.hookJob" (merge (dict "account" (print $name "-transfer")
          "args" "run, --phase, delete, --desired, /etc/midships/desired.json" "hasToken" true "phase" "transfer") $) | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rocketmq-topic-transfer@0.8.0.metadata" (merge (dict
          "annotations" (list "helm.sh/hook: post-install,post-upgrade,post-rollback" `helm.sh/hook-weight: "1"`
            "helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded") "component" "hook" "name" (print $name "-transfer")
          "printsLog" true) $) | nindent 2 }}
spec:
  {{- include "rocketmq-topic-transfer@0.8.0.hookJob" (merge (dict "account" (print $name "-transfer")
          "args" "run, --phase, after, --desired, /etc/midships/desired.json" "hasToken" true "phase" "transfer") $) | nindent 2 }}
