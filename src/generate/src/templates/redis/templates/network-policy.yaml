{{/* Who may connect: clients and the release's own pods to servers, and nobody to the pods of the hook program. */}}
<% from "macros" import status_number %>
<% from "shared/macros" import clients, console_peer, metadata %>
<% macro ports_of_haproxy() %>
        - port: << port >>
<% if isSentinel %>
        - port: << readPort >>
        - port: << readTlsPort >>
<% endif %>
        - port: << tlsPort >>
<%- endmacro %>
<# More peers after `clients()`. #>
<% macro consoles() %>
        {{- if .Values.networkPolicy.clients }}
<< console_peer('include "' ~ chart ~ '.passwordSecret" .') >>
        {{- end }}
<%- endmacro %>
<# The rule by which servers and Sentinels ask each other which copy of the data is the newest. #>
<% macro status_peers(role) %>
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ include "<< chart >>.fullName" . }}
            matchExpressions:
              - {key: midships/component, operator: In, values: [server, sentinel]}
      ports:
        - port: {{ << status_number(role) >> }}
<%- endmacro %>
<% set full_name = '{{ include "' ~ chart ~ '.fullName" $ }}' %>
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata(full_name) >>
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "<< chart >>.fullName" . }}
      midships/component: server
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ include "<< chart >>.fullName" . }}
      ports:
        - port: << port >>
        - port: << tlsPort >>
<< clients() >>
<< consoles() >>
      ports:
        - port: << port >>
        - port: << tlsPort >>
<% if isCluster %>
    # What servers tell each other is believed without a password: another cluster's would be taken for new ones of this one.
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ include "<< chart >>.fullName" . }}
              midships/component: server
      ports:
        - port: << port + busAbove >>
        - port: << tlsPort + busAbove >>
        - port: {{ int .Values.statusPort }}
<% endif %>
<% if isSentinel %>
<< status_peers("server") >>
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata(full_name ~ "-sentinel") >>
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "<< chart >>.fullName" . }}
      midships/component: sentinel
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ include "<< chart >>.fullName" . }}
      ports:
        - port: << sentinelPort >>
        - port: << sentinelTlsPort >>
<< clients() >>
<< consoles() >>
      ports:
        - port: << sentinelPort >>
        - port: << sentinelTlsPort >>
<< status_peers("sentinel") >>
<% endif %>
<% if not isCluster %>
{{- if .Values.haproxy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata(full_name ~ "-haproxy") >>
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "<< chart >>.fullName" . }}
      midships/component: haproxy
  policyTypes:
    - Ingress
  ingress:
    {{- if eq .Values.haproxy.service.type "ClusterIP" }}
<< clients() >>
      ports:
<< ports_of_haproxy() >>
    {{- else }}
    # Who comes from outside has the address of a node here, or one that nobody knows before.
    - ports:
<< ports_of_haproxy() >>
    {{- end }}
{{- end }}
<% endif %>
---
<% if isCluster %>
{{- if or .Values.outside.loadBalancers .Values.outside.nodePorts }}
<% else %>
{{- if ne .Values.outside.type "ClusterIP" }}
<% endif %>
# Who comes from outside has the address of a node here, or one that nobody knows before.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata(full_name ~ "-outside") >>
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "<< chart >>.fullName" . }}
<% if isSentinel %>
    matchExpressions:
      - key: midships/component
        operator: In
        values: [server, sentinel]
<% else %>
      midships/component: server
<% endif %>
  policyTypes:
    - Ingress
  ingress:
    - ports:
<% if isSentinel %>
        - port: << sentinelPort >>
        - port: << sentinelTlsPort >>
<% endif %>
        - port: << port >>
        - port: << tlsPort >>
<% if isCluster %>
        {{- if .Values.outside.nodePorts }}
        # Servers come from there too.
        - port: << port + busAbove >>
        - port: << tlsPort + busAbove >>
        {{- end }}
<% endif %>
---
{{- end }}
{{- if .Values.metrics.enabled }}
# Prometheus, in whatever namespace it is.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata(full_name ~ "-metrics") >>
spec:
  podSelector:
    matchLabels:
      midships/metrics: {{ include "<< chart >>.fullName" . }}
  policyTypes:
    - Ingress
  ingress:
    - from:
        - namespaceSelector: {}
      ports:
        - port: << metricsPort >>
---
{{- end }}
# The hook program calls others and listens to nobody.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata(full_name ~ "-hook") >>
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "<< chart >>.fullName" . }}
      midships/component: hook
  policyTypes:
    - Ingress
{{- end }}
