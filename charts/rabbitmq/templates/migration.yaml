{{- include "rabbitmq.prepare" . -}}
{{/* The Job that migrates definitions and messages from another cluster. */}}
{{- if and .Values.migration.enabled (not .Values.stopped) }}
{{- $name := include "rabbitmq.fullName" . }}
{{- $job := (include "rabbitmq.plainJob" . | fromYaml).spec }}
{{- $pod := $job.template.spec }}
{{- $hook := first $pod.containers }}
{{- /* The Job needs time to remove its shovels after its own timeout. */}}
{{- $_ := set $job "activeDeadlineSeconds" (mul 60 (add .Values.migration.timeoutMinutes 2)) }}
{{- $_ := set $pod "serviceAccountName" (print $name "-migrate") }}
{{- $_ := set $hook "args" (prepend $hook.args "rabbitmq-migrate") }}
{{- $keys := list (dict "key" .Values.migration.secretKey "path" "password") (dict "key" "username" "path" "username") }}
{{- $secrets := dict "source" (dict "secretName" .Values.migration.secretName "items" $keys) "source-tls" (dict "secretName" .Values.migration.tlsSecretName) }}
{{- range $volume, $secret := $secrets }}
{{- if $secret.secretName }}
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" $volume "secret" (set $secret "optional" true))) }}
{{- $_ := set $hook "volumeMounts" (append $hook.volumeMounts (dict "name" $volume "mountPath" (print "/etc/midships-" $volume) "readOnly" true)) }}
{{- end }}
{{- end }}
# The Job writes its report here, because Helm deletes the log of a successful Job.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-migrate
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-migrate
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with include "rabbitmq.serviceAccountAnnotations" $ | fromJson }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-migrate
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-journal", "{{ $name }}-operations"]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-after"]
    verbs: [get]
  # To yield to Helm's hook Jobs.
  - apiGroups: [batch]
    resources: [jobs]
    resourceNames: ["{{ $name }}-before", "{{ $name }}-after"]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-migrate"]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-migrate
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-migrate
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-migrate
    namespace: {{ $.Release.Namespace | quote }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-migrate
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "7"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- $logs := $.Values.hook.outputLogs | default "Auto" }}
    {{- if eq $logs "Always" }}
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
    {{- else if or (eq $logs "OnFailure") (and (eq $logs "Auto") (not $.midships.hasFlux)) }}
    helm.sh/hook-output-log-policy: hook-failed
    {{- end }}
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- toYaml $job | nindent 2 }}
{{- if .Values.networkPolicy.egress.enabled }}
{{- $management := .Values.migration.managementUrl }}
{{- $amqp := .Values.migration.amqpUrl | default (ternary "amqps://source" "amqp://source" (hasPrefix "https:" $management)) }}
{{- range $component, $url := dict "hook" (urlParse $management) "server" (urlParse $amqp) }}
---
# A NetworkPolicy cannot name a host, so this allows the source's port at any address.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-migrate-{{ $component }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  policyTypes:
    - Egress
  podSelector:
    matchLabels:
      midships/cluster: {{ $name }}
      midships/component: {{ $component }}
  egress:
    - ports:
        - port: {{ regexFind ":[0-9]+$" $url.host | trimPrefix ":" | default (get (dict "http" 80 "https" 443 "amqp" 5672 "amqps" 5671) $url.scheme) }}
{{- end }}
{{- end }}
{{- end }}
