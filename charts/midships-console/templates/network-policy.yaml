{{- include "midships-console@0.8.0.prepare" . -}}
{{/* Who may connect to the server. */}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "midships-console@0.8.0.metadata" (merge (dict "name" (include "midships-console@0.8.0.fullName" $)) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "midships-console@0.8.0.fullName" . }}
      midships/component: console
  policyTypes:
    - Ingress
  ingress:
    {{- $isOpen := and (or .Values.ingress.enabled .Values.route.enabled) (not .Values.networkPolicy.clients) }}
    {{- if and (eq .Values.service.type "ClusterIP") (not $isOpen) }}
    {{- include "midships-console@0.8.0.allowedClients" $ | nindent 4 }}
      ports:
        - port: http
    {{- else }}
    # Who comes from outside has the address of a node here, or one that nobody knows before.
    - ports:
        - port: http
    {{- end }}
{{- end }}
