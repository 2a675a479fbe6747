{{- include "midships-console@0.8.0.prepare" . -}}
{{/* A mesh delivers connections on its own port: 15008 for Istio ambient mode, 4143 for Linkerd's opaque transport. */}}
{{- if and .Values.networkPolicy.enabled .midships.serviceMesh }}
{{- $name := include "midships-console@0.8.0.fullName" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "midships-console@0.8.0.metadata" (merge (dict "name" (print $name "-mesh")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ $name }}
    matchExpressions:
      - key: midships/component
        operator: NotIn
        values: [hook]
  policyTypes:
    - Ingress
  ingress:
    {{- include "midships-console@0.8.0.allowedClients" $ | nindent 4 }}
        - podSelector:
            matchLabels:
              midships/cluster: {{ $name }}
      ports:
        - port: 15008
        - port: 4143
    {{- include "midships-console@0.8.0.meshProbes" $ | nindent 4 }}
{{- end }}
