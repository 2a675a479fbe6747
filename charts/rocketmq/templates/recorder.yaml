{{- include "rocketmq.prepare" . -}}
{{/* The recorder for point-in-time recovery. It is not a sidecar, so that enabling it restarts no server. */}}
{{- if and .Values.backup.enabled .Values.backup.continuous.enabled }}
{{- if or (has .midships.hookVersion (list "0.3" "0.4")) .midships.hasOlderHook }}
{{- fail "backup.continuous.enabled: the hook image is too old to record. Upgrade with --reset-then-reuse-values instead of --reuse-values, and remove hook.image.tag if you set it." }}
{{- end }}
{{- $fullName := include "rocketmq.fullName" . }}
{{- $name := print $fullName "-recorder" }}
{{- $record := dict "root" $ "command" "record" "flags" (list "--port" "5557") "account" $name "desired" (print $fullName "-after") "location" .Values.backup.destination "minutes" 0 }}
{{- $pod := set (include "rocketmq.storeJob" $record | fromYaml).template.spec "restartPolicy" "Always" }}
{{- $hook := set (first $pod.containers) "ports" (list (dict "name" "metrics" "containerPort" 5557)) }}
{{- $_ := set $hook "readinessProbe" (dict "tcpSocket" (dict "port" "metrics")) }}
# The recorder publishes its status here.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with include "rocketmq.serviceAccountAnnotations" $ | fromJson }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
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
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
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
        {{- include "rocketmq.podLabels" . | nindent 8 }}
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
        {{- $settings := pick .Values.backup "continuous" "destination" "compression" "encryption" }}
        {{- merge (dict "midships/configuration" (toJson $settings | sha256sum)) .Values.hook.annotations | toYaml | nindent 8 }}
    spec:
      {{- toYaml $pod | nindent 6 }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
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
      midships/metrics: {{ $name }}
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
    # Istio ambient mode rewrites the source of kubelet probes to these addresses.
    - from:
        - ipBlock:
            cidr: 169.254.7.127/32
        - ipBlock:
            cidr: fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128
    {{- end }}
{{- end }}
---
{{- $name := printf "%s-recorder" (include "rocketmq.fullName" .) }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/metrics: {{ include "rocketmq.fullName" $ }}-recorder
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  clusterIP: None
  selector:
    midships/metrics: {{ include "rocketmq.fullName" . }}-recorder
  ports:
    - name: metrics
      port: 5557
      targetPort: 5557
{{- if .Values.metrics.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (dict) .Values.metrics.serviceMonitor.labels (include "rocketmq.labels" . | fromYaml) | toYaml | nindent 4 }}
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
      midships/metrics: {{ include "rocketmq.fullName" . }}-recorder
{{- end }}
{{- end }}
