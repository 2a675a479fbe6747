{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* The account of name servers and brokers: without a token, since they never call Kubernetes. */}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "name" (include "rocketmq@0.8.0.fullName" $)
          "userAnnotations" (include "rocketmq@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
{{- if and $.Values.serviceAccount.create (not (eq $.Values.serviceAccount.name "" (include "rocketmq@0.8.0.fullName" $))) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "name" (quote $.Values.serviceAccount.name)
          "userAnnotations" (include "rocketmq@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
