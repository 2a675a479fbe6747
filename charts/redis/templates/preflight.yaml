{{/* The hook Job that refuses what no server would start with, before anything is made or changed. It has the servers' image, which alone
     knows its settings, and no rights. */}}
{{- $secret := and (eq .Values.authentication.source "Secret") .Values.authentication.secretName }}
{{- if or $secret .Values.tuning.configuration }}
{{- $name := include "redis.fullName" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-preflight
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-7"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with $.Values.commonAnnotations }}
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
    {{- include "redis.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-6"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- $logs := $.Values.hook.outputLogs | default "Auto" }}
    {{- $apis := $.Capabilities.APIVersions }}
    {{- $flux := or ($apis.Has "helm.toolkit.fluxcd.io/v2") ($apis.Has "helm.toolkit.fluxcd.io/v2beta2") ($apis.Has "helm.toolkit.fluxcd.io/v2beta1") }}
    {{- if eq $logs "Always" }}
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
    {{- else if or (eq $logs "OnFailure") (and (eq $logs "Auto") (not $flux)) }}
    helm.sh/hook-output-log-policy: hook-failed
    {{- end }}
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ include "redis.deadlineSeconds" . }}
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        {{- include "redis.podLabels" . | nindent 8 }}
        midships/component: hook
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.hook.annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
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
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: hook
          image: {{ include "redis.serverImage" . | quote }}
          imagePullPolicy: {{ .Values.server.image.pullPolicy }}
          command:
            - sh
            - -c
            - |
              {{- .Files.Get "scripts/preflight.sh" | trim | replace "\n\n" "\n" | nindent 14 }}
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: MIDSHIPS_VERSION
              value: {{ .Values.version | quote }}
            - name: MIDSHIPS_SETTINGS
              value: {{ include "redis.namedSettings" (merge (dict "online" true) .) | trim | quote }}
            {{- if $secret }}
            - name: MIDSHIPS_AUTHENTICATION
              value: {{ printf "%s/%s" $secret .Values.authentication.secretKey | quote }}
            {{- end }}
          resources:
            {{- include "redis.resources" .Values.hook.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
      {{- if $secret }}
          volumeMounts:
            - name: secret
              mountPath: /config/secret
              readOnly: true
      volumes:
        # Its keys are listed; nobody may read what they hold.
        - name: secret
          secret:
            secretName: {{ $secret | quote }}
            optional: true
            defaultMode: 0400
      {{- end }}
{{- end }}
