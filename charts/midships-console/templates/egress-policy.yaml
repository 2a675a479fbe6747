{{- include "midships-console@0.8.0.prepare" . -}}
{{/* Egress rules for namespaces that deny egress by default. */}}
{{- if .Values.networkPolicy.egress.enabled }}
{{- $name := include "midships-console@0.8.0.fullName" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "midships-console@0.8.0.metadata" (merge (dict "name" (print $name "-egress")) $) | nindent 2 }}
spec:
  {{- include "midships-console@0.8.0.egressRules" (merge (dict "name" $name) $) | nindent 2 }}
    {{- include "midships-console@0.8.0.apiServerRule" $ }}
{{- end }}
