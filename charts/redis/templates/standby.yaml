{{- include "redis@0.8.0.prepare" . -}}
{{/* The agent of a standby. It is not a sidecar, so that a role change restarts no server. */}}
{{- if include "redis@0.8.0.hasAgent" . }}
{{- $name := print (include "redis@0.8.0.fullName" .) "-standby" }}
# The agent stores its state here.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis@0.8.0.metadata" (merge (dict "component" "hook" "name" $name) $) | nindent 2 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis@0.8.0.metadata" (merge (dict "component" "hook" "name" $name) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "redis@0.8.0.metadata" (merge (dict "component" "hook" "name" $name) $) | nindent 2 }}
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
  {{- include "redis@0.8.0.metadata" (merge (dict "component" "hook" "name" $name) $) | nindent 2 }}
{{ include "redis@0.8.0.bindOwnRole" (merge (dict "role" $name) $) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "redis@0.8.0.metadata" (merge (dict "component" "hook" "name" $name) $) | nindent 2 }}
spec:
  replicas: {{ ternary 0 1 $.Values.stopped }}
  # Two agents with different values would undo each other's decisions.
  strategy:
    type: Recreate
  selector:
    matchLabels:
      midships/agent: {{ $name }}
  template:
    metadata:
      labels:
        {{- include "redis@0.8.0.podLabels" . | nindent 8 }}
        midships/component: hook
        midships/agent: {{ $name }}
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- merge (dict "midships/configuration" (toJson .midships.hookValues | sha256sum)) .Values.hook.annotations | toYaml | nindent 8 }}
    spec:
      {{- include "redis@0.8.0.hookPod" (merge (dict "account" $name "args" "redis-agent, --desired, /etc/midships/desired.json"
              "hasToken" true "phase" "after" "restarts" true) $) | nindent 6 }}
{{- end }}
