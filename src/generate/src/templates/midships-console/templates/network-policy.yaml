{{/* Who may connect to the server. */}}
<% from "shared/macros" import clients, metadata %>
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata('{{ include "midships-console.fullName" $ }}') >>
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "midships-console.fullName" . }}
      midships/component: console
  policyTypes:
    - Ingress
  ingress:
<# A cloud load balancer behind an Ingress or a Gateway connects straight to the pod. #>
    {{- $isOpen := and (or .Values.ingress.enabled .Values.route.enabled) (not .Values.networkPolicy.clients) }}
    {{- if and (eq .Values.service.type "ClusterIP") (not $isOpen) }}
<< clients() >>
      ports:
        - port: http
    {{- else }}
    # Who comes from outside has the address of a node here, or one that nobody knows before.
    - ports:
        - port: http
    {{- end }}
{{- end }}
