{{/* The feeder of a standby, which reads the primary's recording and plays the master for every server. */}}
<% from "shared/macros" import bind, exporter_policy, metadata, metrics, scraped %>
<% from "shared/pods" import service_account %>
{{- $fullName := include "<< chart >>.fullName" . }}
{{- $name := print $fullName "-standby" }}
{{- if include "<< chart >>.siteRole" . }}
# The feeder and the hook Jobs keep the state of the site here.
apiVersion: v1
kind: ConfigMap
<< metadata("{{ $name }}", "hook") >>
{{- end }}
{{- if eq .Values.replication.role "Standby" }}
{{- $replication := .Values.replication }}
{{- $feed := dict "root" $ "command" "feed" "flags" (list "--port" "<< metricsPort >>") "account" $name "desired" (print $fullName "-after") "location" $replication.source "identity" $replication.identitySecretName "minutes" 0 }}
{{- $pod := set (include "<< chart >>.storeJob" $feed | fromYaml).template.spec "restartPolicy" "Always" }}
{{- $hook := set (first $pod.containers) "ports" (list (dict "name" "metrics" "containerPort" << metricsPort >>) (dict "name" "replication" "containerPort" << feederPort >>)) }}
{{- $_ := set $hook "readinessProbe" (dict "tcpSocket" (dict "port" "metrics")) }}
{{- /* The servers connect to it with TLS, so it needs the private key. */}}
{{- range $pod.volumes }}
{{- if eq .name "certificates" }}
{{- $_ := set .secret "items" (append .secret.items (dict "key" "<< tls.privateKey >>" "path" "<< tls.privateKey >>")) }}
{{- end }}
{{- end }}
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
apiVersion: v1
kind: Service
<< metadata("{{ $fullName }}-feeder", "hook") >>
spec:
  publishNotReadyAddresses: true
  selector:
    midships/metrics: {{ $name }}
  ports:
    - name: tcp-replication
      port: << feederPort >>
      targetPort: << feederPort >>
---
apiVersion: apps/v1
kind: Deployment
<< metadata("{{ $name }}", "hook") >>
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
        {{- $settings := list $replication.source $replication.primaryRelease (int $replication.delayMinutes) (int .Values.shards.count) (int .Values.shards.replicasPerShard) }}
        {{- merge (dict "midships/configuration" (toJson $settings | sha256sum)) .Values.hook.annotations | toYaml | nindent 8 }}
    spec:
      {{- toYaml $pod | nindent 6 }}
<< exporter_policy() >>
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata("{{ $fullName }}-feeder") >>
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
        - port: << feederPort >>
{{- end }}
---
<< metrics("-standby") >>
{{- end }}
