{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* The recorder for point-in-time recovery. It is not a sidecar, so that enabling it restarts no server. */}}
{{- if and .Values.backup.enabled .Values.backup.continuous.enabled }}
{{- $fullName := include "rocketmq@0.8.0.fullName" . }}
{{- $name := print $fullName "-recorder" }}
{{- $record := dict "root" $ "command" "record" "flags" (list "--port" "5557") "account" $name
    "desired" (print $fullName "-after") "location" .Values.backup.destination "minutes" 0 }}
{{- $pod := set (include "rocketmq@0.8.0.storeJob" $record | fromYaml).template.spec "restartPolicy" "Always" }}
{{- $hook := set (first $pod.containers) "ports" (list (dict "name" "metrics" "containerPort" 5557)) }}
{{- $_ := set $hook "readinessProbe" (dict "tcpSocket" (dict "port" "metrics")) }}
# The recorder publishes its status here.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" $name) $) | nindent 2 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge
        (dict "component" "hook" "name" $name "userAnnotations" (include "rocketmq@0.8.0.serviceAccountAnnotations" $ | fromJson))
        $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" $name) $) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}"]
    verbs: [patch]
  # Its UID distinguishes this installation's recording from that of an earlier one.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $fullName }}-journal"]
    verbs: [get]
  # To learn of a new broker group before it takes messages.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $fullName }}-after"]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" $name) $) | nindent 2 }}
{{ include "rocketmq@0.8.0.bindOwnRole" (merge (dict "role" $name) $) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "hook" "name" $name) $) | nindent 2 }}
spec:
  replicas: {{ ternary 0 1 $.Values.stopped }}
  # A chain has one writer.
  strategy:
    type: Recreate
  selector:
    matchLabels:
      midships/metrics: {{ $name }}
  template:
    metadata:
      labels:
        {{- include "rocketmq@0.8.0.podLabels" . | nindent 8 }}
        midships/component: hook
        midships/metrics: {{ $name }}
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- if not .Values.metrics.serviceMonitor.enabled }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "5557"
        prometheus.io/path: /metrics
        {{- end }}
        {{- /* The recorder follows other changes without a restart. */}}
        {{- $settings := pick .Values.backup "destination" "compression" "encryption" }}
        {{- $_ := set $settings "continuous" .Values.backup.continuous }}
        {{- merge (dict "midships/configuration" (toJson $settings | sha256sum)) .Values.hook.annotations | toYaml | nindent 8 }}
    spec:
      {{- toYaml $pod | nindent 6 }}
{{- include "rocketmq@0.8.0.exporterPolicy" (merge (dict "name" $name) $) }}
---
{{- $name := printf "%s-recorder" (include "rocketmq@0.8.0.fullName" .) }}
{{ include "rocketmq@0.8.0.metricsService" (merge (dict "target" (print (include "rocketmq@0.8.0.fullName" $) "-recorder") "name" $name) $) }}
{{- end }}
