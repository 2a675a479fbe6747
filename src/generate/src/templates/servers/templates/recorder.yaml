{{/* The recorder for point-in-time recovery. It is not a sidecar, so that enabling it restarts no server. */}}
<% from "shared/macros" import bind, exporter_policy, metadata, metrics, scraped %>
<% from "shared/pods" import service_account %>
{{- if and .Values.backup.enabled .Values.backup.continuous.enabled }}
{{- $fullName := include "<< chart >>.fullName" . }}
{{- $name := print $fullName "-recorder" }}
{{- $record := dict "root" $ "command" "record" "flags" (list "--port" "<< metricsPort >>") "account" $name "desired" (print $fullName "-after") "location" .Values.backup.destination "minutes" 0 }}
{{- $pod := set (include "<< chart >>.storeJob" $record | fromYaml).template.spec "restartPolicy" "Always" }}
{{- $hook := set (first $pod.containers) "ports" (list (dict "name" "metrics" "containerPort" << metricsPort >>)) }}
{{- $_ := set $hook "readinessProbe" (dict "tcpSocket" (dict "port" "metrics")) }}
# The recorder publishes its status here.
apiVersion: v1
kind: ConfigMap
<< metadata("{{ $name }}", "hook") >>
---
<< service_account("{{ $name }}", "hook") >>
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
<< metadata("{{ $name }}", "hook") >>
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
<% if "brokers.groups" in fields %>
  # To learn of a new broker group before it takes messages.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $fullName }}-after"]
    verbs: [get]
<% elif "replication.source" in fields %>
  {{- if include "<< chart >>.siteRole" . }}
  # It names the recording that a promoted standby continues.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $fullName }}-standby"]
    verbs: [get]
  {{- end }}
<% endif %>
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
<< metadata("{{ $name }}", "hook") >>
<< bind("{{ $name }}") >>
---
apiVersion: apps/v1
kind: Deployment
<< metadata("{{ $name }}", "hook") >>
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
        {{- include "<< chart >>.podLabels" . | nindent 8 }}
        midships/component: hook
        midships/metrics: {{ $name }}
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- if not .Values.metrics.serviceMonitor.enabled }}
        << scraped() | indent(8) >>
        {{- end }}
        {{- /* The recorder follows other changes without a restart. */}}
        {{- $settings := pick .Values.backup "destination" "compression" "encryption" }}
        {{- $_ := set $settings "continuous" .Values.backup.continuous }}
        {{- merge (dict "midships/configuration" (toJson $settings | sha256sum)) .Values.hook.annotations | toYaml | nindent 8 }}
    spec:
      {{- toYaml $pod | nindent 6 }}
<< exporter_policy() >>
---
<< metrics("-recorder") >>
{{- end }}
