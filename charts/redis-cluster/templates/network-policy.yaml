{{- include "redis-cluster@0.8.0.prepare" . -}}
{{/* Who may connect: clients and the release's own pods to servers, and nobody to the pods of the hook program. */}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "name" (include "redis-cluster@0.8.0.fullName" $)) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "redis-cluster@0.8.0.fullName" . }}
      midships/component: server
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ include "redis-cluster@0.8.0.fullName" . }}
      ports:
        - port: 6379
        - port: 6380
    {{- include "redis-cluster@0.8.0.allowedClients" $ | nindent 4 }}
        {{- if .Values.networkPolicy.clients }}
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: midships-console
          {{- if include "redis-cluster@0.8.0.passwordSecret" . }}
          namespaceSelector: {}
          {{- end }}
        {{- end }}
      ports:
        - port: 6379
        - port: 6380
    # What servers tell each other is believed without a password: another cluster's would be taken for new ones of this one.
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ include "redis-cluster@0.8.0.fullName" . }}
              midships/component: server
      ports:
        - port: 16379
        - port: 16380
        - port: {{ int .Values.statusPort }}
---
{{- if or .Values.outside.loadBalancers .Values.outside.nodePorts }}
# Who comes from outside has the address of a node here, or one that nobody knows before.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "name" (print (include "redis-cluster@0.8.0.fullName" $) "-outside")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "redis-cluster@0.8.0.fullName" . }}
      midships/component: server
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 6379
        - port: 6380
        {{- if .Values.outside.nodePorts }}
        # Servers come from there too.
        - port: 16379
        - port: 16380
        {{- end }}
---
{{- end }}
{{- if .Values.metrics.enabled }}
# Prometheus, in whatever namespace it is.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "name" (print (include "redis-cluster@0.8.0.fullName" $) "-metrics")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/metrics: {{ include "redis-cluster@0.8.0.fullName" . }}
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
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "name" (print (include "redis-cluster@0.8.0.fullName" $) "-hook")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "redis-cluster@0.8.0.fullName" . }}
      midships/component: hook
  policyTypes:
    - Ingress
{{- end }}
