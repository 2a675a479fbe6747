{{- include "midships-console.prepare" . -}}
{{/* Who may connect to the server. */}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "midships-console.fullName" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "midships-console.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "midships-console.fullName" . }}
      midships/component: console
  policyTypes:
    - Ingress
  ingress:
    {{- $isOpen := and (or .Values.ingress.enabled .Values.route.enabled) (not .Values.networkPolicy.clients) }}
    {{- if and (eq .Values.service.type "ClusterIP") (not $isOpen) }}
    - from:
        {{- range .Values.networkPolicy.clients }}
        {{- with .cidr }}
        - ipBlock:
            cidr: {{ quote . }}
        {{- end }}
        {{- if or .pods .namespaces }}
        - podSelector:
            {{- if .pods }}
            matchLabels:
              {{- toYaml .pods | nindent 14 }}
            {{- else }} {}
            {{- end }}
          {{- with .namespaces }}
          namespaceSelector:
            matchLabels:
              {{- toYaml . | nindent 14 }}
          {{- end }}
        {{- end }}
        {{- else }}
        - namespaceSelector: {}
        {{- end }}
      ports:
        - port: http
    {{- else }}
    # Who comes from outside has the address of a node here, or one that nobody knows before.
    - ports:
        - port: http
    {{- end }}
{{- end }}
