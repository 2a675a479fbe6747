{{- include "rocketmq.prepare" . -}}
{{/* The account of name servers and brokers: without a token, since they never call Kubernetes. */}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq.metadata" (merge (dict "name" (include "rocketmq.fullName" $) "userAnnotations"
          (include "rocketmq.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
{{- if and $.Values.serviceAccount.create (not (eq $.Values.serviceAccount.name "" (include "rocketmq.fullName" $))) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq.metadata" (merge (dict "name" (quote $.Values.serviceAccount.name) "userAnnotations"
          (include "rocketmq.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
