{{/* Ingress rules for the server pods and the hook Jobs. */}}
<% from "shared/macros" import clients, console_peer, metadata %>
<% macro ports(template) %>
        {{- range include "rabbitmq.<< template >>" . | fromYaml }}
        - port: {{ . }}
        {{- end }}
<%- endmacro %>
{{- if .Values.networkPolicy.enabled }}
{{- $name := include "rabbitmq.fullName" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata("{{ $name }}") >>
spec:
  podSelector:
    matchLabels:
      {{- include "rabbitmq.serverSelector" . | nindent 6 }}
  policyTypes:
    - Ingress
  ingress:
    # Erlang distribution, the CLI tools and stream replication use port ranges, which not every network plugin supports.
    - from:
        - podSelector:
            matchLabels:
              {{- include "rabbitmq.serverSelector" . | nindent 14 }}
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ $name }}
      ports:
        - port: << managementPort >>
        - port: << agentPort >>
<< clients() >>
      ports:
<< ports("clientPorts") >>
    {{- if or .Values.tls.enforced .Values.networkPolicy.clients }}
    - from:
<< console_peer() >>
      ports:
        - port: << managementPort >>
    {{- end }}
    {{- if ne .Values.outside.type "ClusterIP" }}
    # The source addresses of external clients are not known in advance.
    - ports:
<< ports("messagingPorts") >>
    {{- end }}
    {{- if .Values.ingress.enabled }}
    # The ingress controller may run on the host network or outside the cluster.
    - ports:
        - port: {{ ternary << managementTlsPort >> << managementPort >> .Values.tls.enforced }}
    {{- end }}
    {{- if .Values.metrics.enabled }}
    - from:
        - namespaceSelector: {}
      ports:
        - port: << metricsPort >>
    {{- end }}
---
# Hook Jobs accept no connections.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata("{{ $name }}-hook") >>
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ $name }}
      midships/component: hook
  policyTypes:
    - Ingress
{{- end }}
