{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* The hook Job that creates the missing generated Secrets. Random values in a template would change with every GitOps render. */}}
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
{{- $exists := .Release.IsUpgrade }}
{{- $secrets := include "rabbitmq@0.8.0.generatedSecrets" . | fromJsonArray }}
{{- range $secrets }}
{{- $exists = and $exists (lookup "v1" "Secret" $.Release.Namespace .) }}
{{- end }}
{{- $events := print (ternary "pre-install," "" (not $.midships.initsPassword)) (ternary "pre-upgrade," "" (not $exists)) "pre-rollback" }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rabbitmq@0.8.0.hookMetadata" (merge (dict "events" $events "hookName" (print $name "-make-password") "isTemporary" true "weight" -5) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rabbitmq@0.8.0.hookMetadata" (merge (dict "events" $events "hookName" (print $name "-make-password") "isTemporary" true "weight" -4) $) | nindent 2 }}
rules:
  # Who may create objects cannot be told which.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rabbitmq@0.8.0.hookMetadata" (merge (dict "events" $events "hookName" (print $name "-make-password") "isTemporary" true "weight" -3) $) | nindent 2 }}
{{ include "rabbitmq@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-make-password")) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rabbitmq@0.8.0.hookMetadata" (merge (dict "events" $events "hookName" (print $name "-make-password") "isJob" true "isTemporary" true "weight" -2) $) | nindent 2 }}
spec:
  {{- include "rabbitmq@0.8.0.hookJob" (merge (dict "account" (print $name "-make-password")
          "args" (print "make-password, " (join ", " $secrets) ", --namespace, " ($.Release.Namespace | quote) ", --cluster, " $name)
          "hasToken" true) $) | nindent 2 }}
{{- if .midships.initsPassword }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict
          "annotations" (list `midships/temporary: "true"` "helm.toolkit.fluxcd.io/driftDetection: disabled") "component" "hook"
          "name" (print $name "-init-password")) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict
          "annotations" (list `midships/temporary: "true"` "helm.toolkit.fluxcd.io/driftDetection: disabled") "component" "hook"
          "name" (print $name "-init-password")) $) | nindent 2 }}
rules:
  # Who may create objects cannot be told which.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  # No hook may follow, so the Job gives up these permissions itself.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    resourceNames: ["{{ $name }}-init-password"]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict
          "annotations" (list `midships/temporary: "true"` "helm.toolkit.fluxcd.io/driftDetection: disabled") "component" "hook"
          "name" (print $name "-init-password")) $) | nindent 2 }}
{{ include "rabbitmq@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-init-password")) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict
          "annotations" (list `midships/temporary: "true"` "helm.toolkit.fluxcd.io/driftDetection: disabled") "component" "hook"
          "name" (print $name "-init-password")) $) | nindent 2 }}
spec:
  {{- include "rabbitmq@0.8.0.hookJob" (merge (dict "account" (print $name "-init-password")
          "args" (print "make-password, " (join ", " $secrets) ", --namespace, " (.Release.Namespace | quote) ", --cluster, " $name)
          "hasToken" true) $) | nindent 2 }}
{{- end }}
