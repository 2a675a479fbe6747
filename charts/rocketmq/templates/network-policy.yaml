{{- include "rocketmq.prepare" . -}}
{{/* Who may connect: clients to the ports for clients, other releases to name servers, the release's own pods to all, and nobody
     to the pods of the hook program. */}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "rocketmq.fullName" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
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
        - port: 9876
        - port: {{ ternary "broker" 10911 $.Values.outside.nodePorts }}
        - port: {{ ternary "fast" 10909 $.Values.outside.nodePorts }}
        - port: 9878
        - port: 9880
        - port: 8081
        - port: 8080
    # The HA port sends every message, without authentication.
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq.fullName" . }}
              midships/component: broker
        - podSelector:
            matchLabels:
              midships/metrics: {{ include "rocketmq.fullName" . }}-recorder
      ports:
        - port: {{ ternary "replication" 10912 $.Values.outside.nodePorts }}
    # Brokers, proxies, consoles and hook Jobs of other releases, which may share the name servers, whatever the clients are.
    - from:
        - namespaceSelector: {}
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
        - namespaceSelector: {}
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
        - port: 9876
        - port: {{ ternary "broker" 10911 $.Values.outside.nodePorts }}
        - port: {{ ternary "fast" 10909 $.Values.outside.nodePorts }}
        - port: 8081
        - port: 8080
---
{{- if and .Values.proxy.enabled (ne .Values.proxy.service.type "ClusterIP") }}
# Who comes from outside has the address of a node here, or one that nobody knows before.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "rocketmq.fullName" $ }}-proxy
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "rocketmq.fullName" . }}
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
  name: {{ include "rocketmq.fullName" $ }}-outside
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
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
  name: {{ include "rocketmq.fullName" $ }}-metrics
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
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
        - port: 5557
---
{{- end }}
# The hook program calls others and listens to nobody. Nor does the console, but to `kubectl port-forward`: whom else it is shown to
# another policy says, as all that select a pod hold together.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "rocketmq.fullName" $ }}-hook
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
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
    # Istio ambient mode rewrites the source of kubelet probes to these addresses.
    - from:
        - ipBlock:
            cidr: 169.254.7.127/32
        - ipBlock:
            cidr: fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128
  {{- end }}
{{- end }}
