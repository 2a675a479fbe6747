{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* The Job that migrates definitions and messages from another cluster. */}}
{{- if and .Values.migration.enabled (not .Values.stopped) }}
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
{{- $job := (include "rabbitmq@0.8.0.plainJob" . | fromYaml).spec }}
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
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-migrate")) $) | nindent 2 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-migrate")
          "userAnnotations" (include "rabbitmq@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-migrate")) $) | nindent 2 }}
rules:
  {{- include "rabbitmq@0.8.0.leaseRules" (merge (dict "target" $name) $) | nindent 2 }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-migrate"]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-migrate")) $) | nindent 2 }}
{{ include "rabbitmq@0.8.0.bindOwnRole" (merge (dict "role" (print $name "-migrate")) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rabbitmq@0.8.0.hookMetadata" (merge
        (dict "events" "post-install,post-upgrade" "hookName" (print $name "-migrate") "isJob" true "isTemporary" true "weight" 7)
        $) | nindent 2 }}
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
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "name" (print $name "-migrate-" $component)) $) | nindent 2 }}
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
