{{- include "redis.prepare" . -}}
{{/* The account of the server: without a token, since it never calls Kubernetes. */}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis.metadata" (merge (dict "name" (include "redis.fullName" $) "userAnnotations" (include "redis.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
{{- if and $.Values.serviceAccount.create (not (eq $.Values.serviceAccount.name "" (include "redis.fullName" $))) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis.metadata" (merge (dict "name" (quote $.Values.serviceAccount.name) "userAnnotations"
          (include "redis.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
