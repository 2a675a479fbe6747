{{- include "redis-cluster@0.8.0.prepare" . -}}
{{/* The feeder of a standby, which reads the primary's recording and plays the master for every server. */}}
{{- $fullName := include "redis-cluster@0.8.0.fullName" . }}
{{- $name := print $fullName "-standby" }}
{{- if include "redis-cluster@0.8.0.siteRole" . }}
# The feeder and the hook Jobs keep the state of the site here.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" $name) $) | nindent 2 }}
{{- end }}
{{- if eq .Values.replication.role "Standby" }}
{{- $replication := .Values.replication }}
{{- $feed := dict "root" $ "command" "feed" "flags" (list "--port" "9121") "account" $name "desired" (print $fullName "-after")
    "location" $replication.source "identity" $replication.identitySecretName "minutes" 0 }}
{{- $pod := set (include "redis-cluster@0.8.0.storeJob" $feed | fromYaml).template.spec "restartPolicy" "Always" }}
{{- $hook := set (first $pod.containers) "ports" (list (dict "name" "metrics" "containerPort" 9121) (dict "name" "replication" "containerPort" 6390)) }}
{{- $_ := set $hook "readinessProbe" (dict "tcpSocket" (dict "port" "metrics")) }}
{{- /* The servers connect to it with TLS, so it needs the private key. */}}
{{- range $pod.volumes }}
{{- if eq .name "certificates" }}
{{- $_ := set .secret "items" (append .secret.items (dict "key" "tls.key" "path" "tls.key")) }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" $name
          "userAnnotations" (include "redis-cluster@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" $name) $) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}"]
    verbs: [get, patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" $name) $) | nindent 2 }}
{{ include "redis-cluster@0.8.0.bindOwnRole" (merge (dict "role" $name) $) }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $fullName "-feeder")) $) | nindent 2 }}
spec:
  publishNotReadyAddresses: true
  selector:
    midships/metrics: {{ $name }}
  ports:
    - name: tcp-replication
      port: 6390
      targetPort: 6390
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "hook" "name" $name) $) | nindent 2 }}
spec:
  replicas: {{ ternary 0 1 $.Values.stopped }}
  # Two feeders would stop the shards at different times.
  strategy:
    type: Recreate
  selector:
    matchLabels:
      midships/metrics: {{ $name }}
  template:
    metadata:
      labels:
        {{- include "redis-cluster@0.8.0.podLabels" . | nindent 8 }}
        midships/component: hook
        midships/metrics: {{ $name }}
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- if not .Values.metrics.serviceMonitor.enabled }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "9121"
        prometheus.io/path: /metrics
        {{- end }}
        {{- $settings := list $replication.source $replication.primaryRelease (int $replication.delayMinutes) (int .Values.shards.count) (int .Values.shards.replicasPerShard) }}
        {{- merge (dict "midships/configuration" (toJson $settings | sha256sum)) .Values.hook.annotations | toYaml | nindent 8 }}
    spec:
      {{- toYaml $pod | nindent 6 }}
{{- include "redis-cluster@0.8.0.exporterPolicy" (merge (dict "name" $name) $) }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "name" (print $fullName "-feeder")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/metrics: {{ $name }}
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ $fullName }}
              midships/component: server
      ports:
        - port: 6390
{{- end }}
---
{{- $name := printf "%s-standby" (include "redis-cluster@0.8.0.fullName" .) }}
{{ include "redis-cluster@0.8.0.metricsService" (merge (dict "target" (print (include "redis-cluster@0.8.0.fullName" $) "-standby") "name" $name) $) }}
{{- end }}
