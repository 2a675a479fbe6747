{{/* The start of a NetworkPolicy rule that admits networkPolicy.clients. */}}
{{- define "rocketmq@0.8.0.allowedClients" -}}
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
          {{- toYaml .pods | nindent 10 }}
        {{- else }} {}
        {{- end }}
      {{- with .namespaces }}
      namespaceSelector:
        matchLabels:
          {{- toYaml . | nindent 10 }}
      {{- end }}
    {{- end }}
    {{- else }}
    - namespaceSelector: {{ include "rocketmq@0.8.0.admittedNamespaces" $ }}
    {{- end }}
    {{- range ternary (without .Values.networkPolicy.namespaces "*") (list) (not (empty .Values.networkPolicy.clients)) }}
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote . }}}}
    {{- end }}
{{- end }}

{{/* The egress rule for the API server. */}}
{{- define "rocketmq@0.8.0.apiServerRule" }}
    {{- range .Values.networkPolicy.egress.apiServerCidrs }}
    - to:
        - ipBlock:
            cidr: {{ quote . }}
    {{- else }}
    - {}
    {{- end }}
{{- end }}

{{/* The pods of an egress policy, and what all of them may reach. */}}
{{- define "rocketmq@0.8.0.egressRules" -}}
policyTypes:
  - Egress
podSelector:
  # Not the chart's name, because nameLabel can change while pods with the old label still run.
  matchExpressions:
    - {key: app.kubernetes.io/name, operator: NotIn, values: [redis-restore]}
  matchLabels:
    midships/cluster: {{ $.name | quote }}
    {{- if $.isForJobs }}
    midships/component: hook
    {{- end }}
egress:
  # A node-local DNS cache is not a pod, so DNS is allowed to any address.
  - ports:
      - {port: 53, protocol: UDP}
      - {port: 53, protocol: TCP}
      {{- if .midships.openShift }}
      - {port: 5353, protocol: UDP}
      - {port: 5353, protocol: TCP}
      {{- end }}
  - to:
      - namespaceSelector: {}
        podSelector:
          matchExpressions:
            - {key: midships/cluster, operator: Exists}
  {{- with .Values.networkPolicy.egress.extraRules }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{/* The NetworkPolicy that admits Prometheus to the separate exporter $.name. */}}
{{- define "rocketmq@0.8.0.exporterPolicy" }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "name" $.name) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/metrics: {{ $.name }}
  policyTypes:
    - Ingress
  ingress:
    - from:
        - namespaceSelector: {}
      ports:
        - port: 5557
    {{- if .midships.serviceMesh }}
        - port: 15008
        - port: 4143
    {{- include "rocketmq@0.8.0.meshProbes" $ | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}

{{/* The NetworkPolicy rule for kubelet probes in a service mesh. */}}
{{- define "rocketmq@0.8.0.meshProbes" -}}
# Istio ambient mode rewrites the source of kubelet probes to these addresses.
- from:
    - ipBlock:
        cidr: 169.254.7.127/32
    - ipBlock:
        cidr: fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128
{{- end }}

{{/* The headless Service $.name of the pods with the metrics label $.target, and its ServiceMonitor. */}}
{{- define "rocketmq@0.8.0.metricsService" -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "labels" (list (print "midships/metrics: " $.target)) "name" $.name) $) | nindent 2 }}
spec:
  clusterIP: None
  selector:
    midships/metrics: {{ $.target }}
  ports:
    - name: metrics
      port: 5557
      targetPort: 5557
{{- if .Values.metrics.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $.name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (dict) .Values.metrics.serviceMonitor.labels (include "rocketmq@0.8.0.labels" . | fromYaml) | toYaml | nindent 4 }}
  {{- with .Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  endpoints:
    - port: metrics
      interval: {{ int .Values.metrics.serviceMonitor.intervalSeconds }}s
  selector:
    matchLabels:
      midships/metrics: {{ $.target }}
{{- end }}
{{- end }}
