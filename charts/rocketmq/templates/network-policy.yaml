{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* Who may connect: clients to the ports for clients, other releases to name servers, the release's own pods to all, and nobody
     to the pods of the hook program. */}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "name" (include "rocketmq@0.8.0.fullName" $)) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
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
              midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
      ports:
        - port: 9876
        - port: {{ ternary "broker" 10911 $.Values.outside.nodePorts }}
        - port: {{ ternary "fast" 10909 $.Values.outside.nodePorts }}
        - port: 9878
        - port: 9880
        - port: 8081
        - port: 8080
    # The HA port sends every message, without authentication. The status port tells starting peers how new a volume is.
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
              midships/component: broker
        - podSelector:
            matchLabels:
              midships/metrics: {{ include "rocketmq@0.8.0.fullName" . }}-recorder
      ports:
        - port: {{ ternary "replication" 10912 $.Values.outside.nodePorts }}
        - port: status
    # Brokers, proxies, consoles and hook Jobs of other releases, which may share the name servers, whatever the clients are.
    - from:
        - namespaceSelector: {{ include "rocketmq@0.8.0.admittedNamespaces" . }}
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
        - port: 9876
    # Hook Jobs of other releases, which may move topics between the brokers of two, and proxies and consoles, which reach all
    # brokers that the name servers list.
    - from:
        - namespaceSelector: {{ include "rocketmq@0.8.0.admittedNamespaces" . }}
          podSelector:
            matchExpressions:
              - key: midships/component
                operator: In
                values:
                  - console
                  - hook
                  - proxy
      ports:
        - port: {{ ternary "broker" 10911 $.Values.outside.nodePorts }}
    {{- include "rocketmq@0.8.0.allowedClients" $ | nindent 4 }}
      ports:
        - port: 9876
        - port: {{ ternary "broker" 10911 $.Values.outside.nodePorts }}
        - port: {{ ternary "fast" 10909 $.Values.outside.nodePorts }}
        - port: 8081
        - port: 8080
---
{{- if and (hasKey .midships.defaulted "networkPolicy.namespaces") (not .midships.isLive) }}
# A policy applies at once, even if hooks are skipped. The pods of a chart that admitted all namespaces keep doing so.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "name" (print (include "rocketmq@0.8.0.fullName" $) "-former-default")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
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
        - port: 9876
        - port: {{ ternary "broker" 10911 $.Values.outside.nodePorts }}
        - port: {{ ternary "fast" 10909 $.Values.outside.nodePorts }}
        - port: 8081
        - port: 8080
---
{{- end }}
{{- if and .Values.proxy.enabled (ne .Values.proxy.service.type "ClusterIP") }}
# Who comes from outside has the address of a node here, or one that nobody knows before.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "name" (print (include "rocketmq@0.8.0.fullName" $) "-proxy")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
      midships/component: proxy
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 8081
        - port: 8080
---
{{- end }}
{{- if or .Values.outside.loadBalancers .Values.outside.nodePorts }}
# Who comes from outside has the address of a node here, or one that nobody knows before.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "name" (print (include "rocketmq@0.8.0.fullName" $) "-outside")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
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
        - port: 9876
        - port: {{ ternary "broker" 10911 $.Values.outside.nodePorts }}
        - port: {{ ternary "fast" 10909 $.Values.outside.nodePorts }}
---
{{- end }}
{{- if and .Values.metrics.enabled .Values.brokers.enabled }}
# Prometheus, in whatever namespace it is.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "name" (print (include "rocketmq@0.8.0.fullName" $) "-metrics")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/metrics: {{ include "rocketmq@0.8.0.fullName" . }}
  policyTypes:
    - Ingress
  ingress:
    - from:
        - namespaceSelector: {}
      ports:
        - port: 5557
---
{{- end }}
# The hook program calls others and listens to nobody. Nor does the console, but to `kubectl port-forward`: whom else it is shown to
# another policy says, as all that select a pod hold together.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "name" (print (include "rocketmq@0.8.0.fullName" $) "-hook")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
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
    {{- include "rocketmq@0.8.0.meshProbes" $ | nindent 4 }}
  {{- end }}
{{- end }}
