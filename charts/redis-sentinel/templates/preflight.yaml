{{- include "redis-sentinel.prepare" . -}}
{{/* The hook Job that refuses what no server would start with, before anything is made or changed. It has the servers' image, which alone
     knows its settings, and no rights. It is empty if there is nothing to check. */}}
{{- define "redis-sentinel.preflightJob" -}}
{{- $secret := and (eq .Values.authentication.source "Secret") .Values.authentication.secretName }}
{{- $users := .Values.authentication.users }}
{{- $needsBundled := eq (toString .Values.tuning.bundledModules) "Enabled" }}
{{- if or $secret $users $needsBundled .Values.tuning.modules .Values.tuning.configuration }}
{{- $name := include "redis-sentinel.fullName" . }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ ternary (include "redis-sentinel.deadlineSeconds" .) 240 .midships.isLive }}
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        {{- include "redis-sentinel.podLabels" . | nindent 8 }}
        midships/component: hook
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with include "redis-sentinel.jobAnnotations" (dict "root" . "annotations" .Values.hook.annotations) }}
      annotations:
        {{- . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      serviceAccountName: {{ $name }}-preflight
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 20
      {{- with $.Values.hook.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.hook.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      {{- $containerSecurity := deepCopy $containerDefaults }}
      {{- include "redis-sentinel.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.hook.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (65532) "runAsGroup" (65532) "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "redis-sentinel.override" (list $podSecurity $.Values.podSecurityContext $.Values.hook.securityContext) }}
      securityContext:
        {{- if ne (toJson $podSecurity) (toJson $podDefaults) }}
        {{- toYaml $podSecurity | nindent 8 }}
        {{- else }}
        runAsNonRoot: true
        runAsUser: {{ 65532 }}
        runAsGroup: {{ 65532 }}
        seccompProfile:
          type: RuntimeDefault
        {{- end }}
      containers:
        - name: hook
          image: {{ include "redis-sentinel.serverImage" . | quote }}
          imagePullPolicy: {{ .Values.server.image.pullPolicy }}
          command:
            - sh
            - -c
            - |
              {{- print (.Files.Get "scripts/modules.sh") (.Files.Get "scripts/preflight.sh") | trim | replace "\n\n" "\n" | nindent 14 }}
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: MIDSHIPS_VERSION
              value: {{ .Values.version | quote }}
            - name: MIDSHIPS_SETTINGS
              value: {{ include "redis-sentinel.namedSettings" (merge (dict "online" true) .) | trim | quote }}
            - name: MIDSHIPS_MODULES
              value: {{ include "redis-sentinel.moduleSettings" . | trim | quote }}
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
            {{- include "redis-sentinel.resources" .Values.hook.resources | nindent 12 }}
          securityContext:
            {{- if not (deepEqual $containerSecurity $containerDefaults) }}
            {{- toYaml $containerSecurity | nindent 12 }}
            {{- else }}
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
            {{- end }}
      {{- $secrets := dict }}
      {{- if $secret }}
      {{- $_ := set $secrets "secret" $secret }}
      {{- end }}
      {{- range $index, $user := $users }}
      {{- $_ := set $secrets (printf "users/%d" $index) $user.secretName }}
      {{- end }}
      {{- if $secrets }}
          volumeMounts:
            {{- range $path, $_ := $secrets }}
            - name: {{ replace "/" "-" $path }}
              mountPath: /config/{{ $path }}
              readOnly: true
            {{- end }}
      volumes:
        # The script lists the keys, but cannot read their values.
        {{- range $path, $secretName := $secrets }}
        - name: {{ replace "/" "-" $path }}
          secret:
            secretName: {{ $secretName | quote }}
            optional: true
            defaultMode: 0400
        {{- end }}
      {{- end }}
{{- end }}
{{- end }}

{{/* Helm does not print the log of an init container, so this is an ordinary one. It gets no token, and a rollback skips its check. */}}
{{- define "redis-sentinel.beforeJobWithPreflight" -}}
{{- $job := include "redis-sentinel.beforeJob" . | fromYaml }}
{{- $pod := $job.spec.template.spec }}
{{- $own := (include "redis-sentinel.preflightJob" . | fromYaml).spec.template.spec }}
{{- $check := set (first $own.containers) "name" "preflight" }}
{{- $_ := set $check "command" (append (initial $check.command) (print "[ ! -e /config/applied/revision ] || exit 0\n" (last $check.command))) }}
{{- $mounts := list (dict "name" "applied" "mountPath" "/config/applied" "readOnly" true) (dict "name" "no-token" "mountPath" "/var/run/secrets/kubernetes.io/serviceaccount" "readOnly" true) }}
{{- $volumes := list (dict "name" "applied" "configMap" (dict "name" (print (include "redis-sentinel.fullName" .) "-after") "optional" true)) (dict "name" "no-token" "emptyDir" (dict)) }}
{{- $_ := set $pod "containers" (append $pod.containers (set $check "volumeMounts" (concat $check.volumeMounts $mounts))) }}
{{- $_ := set $pod "volumes" (concat $pod.volumes $own.volumes $volumes) }}
{{- $_ := unset (first $job.spec.podFailurePolicy.rules).onExitCodes "containerName" }}
{{- toYaml $job }}
{{- end }}
{{- with include "redis-sentinel.preflightJob" . }}
{{- $name := include "redis-sentinel.fullName" $ }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-preflight
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if not $.midships.mergesPreflight }}pre-install,{{ end }}pre-upgrade
    helm.sh/hook-weight: "-7"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
automountServiceAccountToken: false
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-preflight
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if not $.midships.mergesPreflight }}pre-install,{{ end }}pre-upgrade
    helm.sh/hook-weight: "-6"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- $logs := $.Values.hook.outputLogs | default "Auto" }}
    {{- if eq $logs "Always" }}
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
    {{- else if or (eq $logs "OnFailure") (and (eq $logs "Auto") (not $.midships.hasFlux)) }}
    helm.sh/hook-output-log-policy: hook-failed
    {{- end }}
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- . }}
{{- end }}
