{{- include "redis-sentinel@0.8.0.prepare" . -}}
{{/* The account of the server: without a token, since it never calls Kubernetes. */}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "name" (include "redis-sentinel@0.8.0.fullName" $)
          "userAnnotations" (include "redis-sentinel@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
{{- if and $.Values.serviceAccount.create (not (eq $.Values.serviceAccount.name "" (include "redis-sentinel@0.8.0.fullName" $))) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "name" (quote $.Values.serviceAccount.name)
          "userAnnotations" (include "redis-sentinel@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
