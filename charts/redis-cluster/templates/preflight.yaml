{{- include "redis-cluster@0.8.0.prepare" . -}}
{{/* The hook Job that refuses what no server would start with, before anything is made or changed. It has the servers' image, which alone
     knows its settings, and no rights. It is empty if there is nothing to check. */}}
{{- define "redis-cluster@0.8.0.preflightJob" -}}
{{- $secret := and (eq .Values.authentication.source "Secret") .Values.authentication.secretName }}
{{- $users := .Values.authentication.users }}
{{- $needsBundled := eq (toString .Values.tuning.bundledModules) "Enabled" }}
{{- if or $secret $users $needsBundled .Values.tuning.modules .Values.tuning.configuration }}
{{- $name := include "redis-cluster@0.8.0.fullName" . }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ ternary (include "redis-cluster@0.8.0.deadlineSeconds" .) 240 .midships.isLive }}
  ttlSecondsAfterFinished: 86400
  template:
    {{- include "redis-cluster@0.8.0.hookPodMetadata" $ | nindent 4 }}
    spec:
      {{- include "redis-cluster@0.8.0.hookPodStart" (merge (dict "account" (print $name "-preflight")) $) | nindent 6 }}
      {{- $security := dict "root" $ "overrides" $.Values.hook "user" 65532 "group" 65532 }}
      {{- include "redis-cluster@0.8.0.resolveSecurity" $security }}
      securityContext:
        {{- include "redis-cluster@0.8.0.podSecurityContext" $security | nindent 8 }}
      initContainers:
        {{- include "redis-cluster@0.8.0.programContainer" (merge (dict "resources" $.Values.hook.resources "security" $security) $) | nindent 8 }}
      containers:
        - name: hook
          image: {{ include "redis-cluster@0.8.0.serverImage" . | quote }}
          imagePullPolicy: {{ .Values.server.image.pullPolicy }}
          command: ["/scripts/midships-pod", "preflight"]
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: MIDSHIPS_VERSION
              value: {{ .Values.version | quote }}
            - name: MIDSHIPS_SETTINGS
              value: {{ include "redis-cluster@0.8.0.namedSettings" (merge (dict "online" true) .) | trim | quote }}
            - name: MIDSHIPS_MODULES
              value: {{ include "redis-cluster@0.8.0.moduleSettings" . | trim | quote }}
            {{- $lines := list }}
            {{- range $index, $user := $users }}
            {{- $lines = append $lines (printf "%d %s %s %s" $index .secretName (.secretKey | default "password") .rules) }}
            {{- end }}
            - name: MIDSHIPS_USERS
              value: {{ join "\n" $lines | quote }}
            {{- range $flag, $isSet := dict "NEEDS_BUNDLED" $needsBundled "HAS_MOUNTS" .Values.server.pod.volumeMounts "CREATES_SECRETS" .midships.createsSecrets }}
            {{- if $isSet }}
            - name: MIDSHIPS_{{ $flag }}
              value: "true"
            {{- end }}
            {{- end }}
            {{- if $secret }}
            - name: MIDSHIPS_AUTHENTICATION
              value: {{ printf "%s/%s" $secret .Values.authentication.secretKey | quote }}
            {{- end }}
          resources:
            {{- include "redis-cluster@0.8.0.resources" .Values.hook.resources | nindent 12 }}
          securityContext:
            {{- include "redis-cluster@0.8.0.containerSecurityContext" $security | nindent 12 }}
      {{- $secrets := dict }}
      {{- if $secret }}
      {{- $_ := set $secrets "secret" $secret }}
      {{- end }}
      {{- range $index, $user := $users }}
      {{- $_ := set $secrets (printf "users/%d" $index) $user.secretName }}
      {{- end }}
          volumeMounts:
            - name: scripts
              mountPath: /scripts
              readOnly: true
            {{- range $path, $_ := $secrets }}
            - name: {{ replace "/" "-" $path }}
              mountPath: /config/{{ $path }}
              readOnly: true
            {{- end }}
      volumes:
        - name: scripts
          emptyDir:
            sizeLimit: 128Mi
        {{- range $path, $secretName := $secrets }}
        # The check lists the keys, but cannot read their values.
        - name: {{ replace "/" "-" $path }}
          secret:
            secretName: {{ $secretName | quote }}
            optional: true
            defaultMode: 0400
        {{- end }}
{{- end }}
{{- end }}

{{/* Helm does not print the log of an init container, so this is an ordinary one. It gets no token. It skips its check if
     /config/applied/revision exists, as in a rollback. */}}
{{- define "redis-cluster@0.8.0.beforeJobWithPreflight" -}}
{{- $job := include "redis-cluster@0.8.0.beforeJob" . | fromYaml }}
{{- $pod := $job.spec.template.spec }}
{{- $own := (include "redis-cluster@0.8.0.preflightJob" . | fromYaml).spec.template.spec }}
{{- $check := set (first $own.containers) "name" "preflight" }}
{{- $mounts := list (dict "name" "applied" "mountPath" "/config/applied" "readOnly" true)
    (dict "name" "no-token" "mountPath" "/var/run/secrets/kubernetes.io/serviceaccount" "readOnly" true) }}
{{- $volumes := list
    (dict "name" "applied" "configMap" (dict "name" (print (include "redis-cluster@0.8.0.fullName" .) "-after") "optional" true))
    (dict "name" "no-token" "emptyDir" (dict)) }}
{{- $_ := set $pod "containers" (append $pod.containers (set $check "volumeMounts" (concat $check.volumeMounts $mounts))) }}
{{- $_ := set $pod "initContainers" $own.initContainers }}
{{- $_ := set $pod "volumes" (concat $pod.volumes $own.volumes $volumes) }}
{{- $_ := unset (first $job.spec.podFailurePolicy.rules).onExitCodes "containerName" }}
{{- toYaml $job }}
{{- end }}
{{- with include "redis-cluster@0.8.0.preflightJob" . }}
{{- $name := include "redis-cluster@0.8.0.fullName" $ }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata" (merge (dict
          "events" (ternary "pre-install,pre-upgrade" "pre-upgrade" (not $.midships.mergesPreflight))
          "hookName" (print $name "-preflight") "isTemporary" true "weight" -7) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "redis-cluster@0.8.0.hookMetadata" (merge (dict
          "events" (ternary "pre-install,pre-upgrade" "pre-upgrade" (not $.midships.mergesPreflight))
          "hookName" (print $name "-preflight") "isJob" true "isTemporary" true "weight" -6) $) | nindent 2 }}
{{- . }}
{{- end }}
