{{/* Who may connect: clients to the ports for clients, other releases to name servers, the release's own pods to all, and nobody
     to the pods of the hook program. */}}
<% from "shared/macros" import mesh_probes, clients, metadata %>
<# Brokers with ports of nodes listen at a port each, which only the name of the port finds. #>
<% macro client_ports() %>
        - port: << nameServerPort >>
        - port: {{ ternary "broker" << brokerPort >> $.Values.outside.nodePorts }}
        - port: {{ ternary "fast" << fastPort >> $.Values.outside.nodePorts }}
        - port: << proxyGrpcPort >>
        - port: << proxyRemotingPort >>
<%- endmacro %>
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata('{{ include "rocketmq.fullName" $ }}') >>
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "rocketmq.fullName" . }}
    matchExpressions:
      - key: midships/component
        operator: In
        values:
          - name-server
          - broker
          - controller
          - proxy
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq.fullName" . }}
      ports:
        - port: << nameServerPort >>
        - port: {{ ternary "broker" << brokerPort >> $.Values.outside.nodePorts }}
        - port: {{ ternary "fast" << fastPort >> $.Values.outside.nodePorts }}
        - port: << controller.port >>
        - port: << controller.raftPort >>
        - port: << proxyGrpcPort >>
        - port: << proxyRemotingPort >>
    # The HA port sends every message, without authentication. The status port tells starting peers how new a volume is.
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq.fullName" . }}
              midships/component: broker
        - podSelector:
            matchLabels:
              midships/metrics: {{ include "rocketmq.fullName" . }}-recorder
      ports:
        - port: {{ ternary "replication" << replicationPort >> $.Values.outside.nodePorts }}
        - port: status
    # Brokers, proxies, consoles and hook Jobs of other releases, which may share the name servers, whatever the clients are.
    - from:
        - namespaceSelector: {{ include "rocketmq.admittedNamespaces" . }}
          podSelector:
            matchExpressions:
              - key: midships/component
                operator: In
                values:
                  - broker
                  - console
                  - hook
                  - proxy
      ports:
        - port: << nameServerPort >>
    # Hook Jobs of other releases, which may move topics between the brokers of two, and proxies and consoles, which reach all
    # brokers that the name servers list.
    - from:
        - namespaceSelector: {{ include "rocketmq.admittedNamespaces" . }}
          podSelector:
            matchExpressions:
              - key: midships/component
                operator: In
                values:
                  - console
                  - hook
                  - proxy
      ports:
        - port: {{ ternary "broker" << brokerPort >> $.Values.outside.nodePorts }}
<< clients() >>
      ports:
<< client_ports() >>
---
{{- if and (hasKey .midships.defaulted "networkPolicy.namespaces") (not .midships.isLive) }}
# A policy applies at once, even if hooks are skipped. The pods of a chart that admitted all namespaces keep doing so.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata('{{ include "rocketmq.fullName" $ }}-former-default') >>
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "rocketmq.fullName" . }}
    matchExpressions:
      - {key: midships/component, operator: In, values: [name-server, broker, proxy]}
      - {key: midships/checks-defaults, operator: DoesNotExist}
  policyTypes:
    - Ingress
  ingress:
    - from:
        - namespaceSelector: {}
          {{- if .Values.networkPolicy.clients }}
          podSelector:
            matchExpressions:
              - {key: midships/component, operator: In, values: [broker, console, hook, proxy]}
          {{- end }}
      ports:
<< client_ports() >>
---
{{- end }}
{{- if and .Values.proxy.enabled (ne .Values.proxy.service.type "ClusterIP") }}
# Who comes from outside has the address of a node here, or one that nobody knows before.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata('{{ include "rocketmq.fullName" $ }}-proxy') >>
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "rocketmq.fullName" . }}
      midships/component: proxy
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: << proxyGrpcPort >>
        - port: << proxyRemotingPort >>
---
{{- end }}
{{- if or .Values.outside.loadBalancers .Values.outside.nodePorts }}
# Who comes from outside has the address of a node here, or one that nobody knows before.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata('{{ include "rocketmq.fullName" $ }}-outside') >>
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "rocketmq.fullName" . }}
    matchExpressions:
      - key: midships/component
        operator: In
        values:
          - name-server
          - broker
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: << nameServerPort >>
        - port: {{ ternary "broker" << brokerPort >> $.Values.outside.nodePorts }}
        - port: {{ ternary "fast" << fastPort >> $.Values.outside.nodePorts }}
---
{{- end }}
{{- if and .Values.metrics.enabled .Values.brokers.enabled }}
# Prometheus, in whatever namespace it is.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata('{{ include "rocketmq.fullName" $ }}-metrics') >>
spec:
  podSelector:
    matchLabels:
      midships/metrics: {{ include "rocketmq.fullName" . }}
  policyTypes:
    - Ingress
  ingress:
    - from:
        - namespaceSelector: {}
      ports:
        - port: << metricsPort >>
---
{{- end }}
# The hook program calls others and listens to nobody. Nor does the console, but to `kubectl port-forward`: whom else it is shown to
# another policy says, as all that select a pod hold together.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata('{{ include "rocketmq.fullName" $ }}-hook') >>
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "rocketmq.fullName" . }}
    matchExpressions:
      - key: midships/component
        operator: In
        values:
          - console
          - hook
  policyTypes:
    - Ingress
  {{- if .midships.serviceMesh }}
  ingress:
<< mesh_probes() >>
  {{- end }}
{{- end }}
