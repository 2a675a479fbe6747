{{/* The agent of a standby. It is not a sidecar, so that a role change restarts no server. */}}
<% from "shared/macros" import bind, hook_pod, metadata %>
{{- if include "<< chart >>.hasAgent" . }}
{{- $name := print (include "<< chart >>.fullName" .) "-standby" }}
# The agent stores its state here.
apiVersion: v1
kind: ConfigMap
<< metadata("{{ $name }}", "hook") >>
---
apiVersion: v1
kind: ServiceAccount
<< metadata("{{ $name }}", "hook") >>
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
<< metadata("{{ $name }}", "hook") >>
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
<< metadata("{{ $name }}", "hook") >>
<< bind("{{ $name }}") >>
---
apiVersion: apps/v1
kind: Deployment
<< metadata("{{ $name }}", "hook") >>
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
        {{- include "<< chart >>.podLabels" . | nindent 8 }}
        midships/component: hook
        midships/agent: {{ $name }}
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- merge (dict "midships/configuration" (toJson .midships.hookValues | sha256sum)) .Values.hook.annotations | toYaml | nindent 8 }}
    spec:
<< hook_pod(6, "after", "redis-agent, --desired, /etc/midships/desired.json", "{{ $name }}", "true", restarts=true) >>
{{- end }}
