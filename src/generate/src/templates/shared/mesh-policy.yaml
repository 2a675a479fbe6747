{{/* A mesh delivers connections on its own port: 15008 for Istio ambient mode, 4143 for Linkerd's opaque transport. */}}
<% from "shared/macros" import clients, mesh_probes, metadata %>
<% if hasClients %>
{{- if and .Values.networkPolicy.enabled .midships.serviceMesh }}
{{- $name := include "<< chart >>.fullName" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata("{{ $name }}-mesh") >>
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ $name }}
    matchExpressions:
      - key: midships/component
        operator: NotIn
        values: [hook<% if "console" not in ownImageGroups %>, console<% endif %>]
  policyTypes:
    - Ingress
  ingress:
<< clients() >>
        - podSelector:
            matchLabels:
              midships/cluster: {{ $name }}
      ports:
        - port: 15008
        - port: 4143
<< mesh_probes() >>
{{- end }}
<% endif %>
