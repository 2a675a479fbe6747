{{- include "redis-sentinel@0.8.0.prepare" . -}}
{{/* Who may connect: clients and the release's own pods to servers, and nobody to the pods of the hook program. */}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "name" (include "redis-sentinel@0.8.0.fullName" $)) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" . }}
      midships/component: server
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" . }}
      ports:
        - port: 6379
        - port: 6380
    {{- include "redis-sentinel@0.8.0.allowedClients" $ | nindent 4 }}
        {{- if .Values.networkPolicy.clients }}
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: midships-console
          {{- if include "redis-sentinel@0.8.0.passwordSecret" . }}
          namespaceSelector: {}
          {{- end }}
        {{- end }}
      ports:
        - port: 6379
        - port: 6380
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" . }}
            matchExpressions:
              - {key: midships/component, operator: In, values: [server, sentinel]}
      ports:
        - port: {{ int $.Values.statusPort }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "name" (print (include "redis-sentinel@0.8.0.fullName" $) "-sentinel")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" . }}
      midships/component: sentinel
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" . }}
      ports:
        - port: 26379
        - port: 26380
    {{- include "redis-sentinel@0.8.0.allowedClients" $ | nindent 4 }}
        {{- if .Values.networkPolicy.clients }}
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: midships-console
          {{- if include "redis-sentinel@0.8.0.passwordSecret" . }}
          namespaceSelector: {}
          {{- end }}
        {{- end }}
      ports:
        - port: 26379
        - port: 26380
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" . }}
            matchExpressions:
              - {key: midships/component, operator: In, values: [server, sentinel]}
      ports:
        - port: {{ add1 $.Values.statusPort }}
{{- if .Values.haproxy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "name" (print (include "redis-sentinel@0.8.0.fullName" $) "-haproxy")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" . }}
      midships/component: haproxy
  policyTypes:
    - Ingress
  ingress:
    {{- if eq .Values.haproxy.service.type "ClusterIP" }}
    {{- include "redis-sentinel@0.8.0.allowedClients" $ | nindent 4 }}
      ports:
        - port: 6379
        - port: 6389
        - port: 6390
        - port: 6380
    {{- else }}
    # Who comes from outside has the address of a node here, or one that nobody knows before.
    - ports:
        - port: 6379
        - port: 6389
        - port: 6390
        - port: 6380
    {{- end }}
{{- end }}
---
{{- if ne .Values.outside.type "ClusterIP" }}
# Who comes from outside has the address of a node here, or one that nobody knows before.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "name" (print (include "redis-sentinel@0.8.0.fullName" $) "-outside")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" . }}
    matchExpressions:
      - key: midships/component
        operator: In
        values: [server, sentinel]
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 26379
        - port: 26380
        - port: 6379
        - port: 6380
---
{{- end }}
{{- if .Values.metrics.enabled }}
# Prometheus, in whatever namespace it is.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "name" (print (include "redis-sentinel@0.8.0.fullName" $) "-metrics")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/metrics: {{ include "redis-sentinel@0.8.0.fullName" . }}
  policyTypes:
    - Ingress
  ingress:
    - from:
        - namespaceSelector: {}
      ports:
        - port: 9121
---
{{- end }}
# The hook program calls others and listens to nobody.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "name" (print (include "redis-sentinel@0.8.0.fullName" $) "-hook")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "redis-sentinel@0.8.0.fullName" . }}
      midships/component: hook
  policyTypes:
    - Ingress
{{- end }}
