{{- include "redis-sentinel.prepare" . -}}
{{/* A mesh delivers connections on its own port: 15008 for Istio ambient mode, 4143 for Linkerd's opaque transport. */}}
{{- if and .Values.networkPolicy.enabled .midships.serviceMesh }}
{{- $name := include "redis-sentinel.fullName" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-mesh
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ $name }}
    matchExpressions:
      - key: midships/component
        operator: NotIn
        values: [hook, console]
  policyTypes:
    - Ingress
  ingress:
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
        - podSelector:
            matchLabels:
              midships/cluster: {{ $name }}
      ports:
        - port: 15008
        - port: 4143
    # Istio ambient mode rewrites the source of kubelet probes to these addresses.
    - from:
        - ipBlock:
            cidr: 169.254.7.127/32
        - ipBlock:
            cidr: fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128
{{- end }}
