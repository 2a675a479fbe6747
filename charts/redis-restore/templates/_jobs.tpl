{{/* The data of the ConfigMap that a hook Job reads. $.digests has the digest of each pod template. */}}
{{- define "redis-restore@0.8.0.hookInput" -}}
data:
  # Lets the hook distinguish a rollback from an upgrade.
  revision: {{ .Release.Revision | quote }}
  {{- $input := merge (dict "gitOps" .midships.isGitOps "createsSecrets" .midships.createsSecrets
        "legacyDefaults" .midships.legacyDefaults "defaulted" (keys .midships.defaulted | sortAlpha)
        "hasAllManifests" .midships.hasAllManifests) $.rendering }}
  {{- if not .Chart.IsRoot }}{{ $_ := set $input "valuesPath" (.Template.BasePath | trimSuffix "/templates" | splitList "/charts/" | rest) }}{{ end }}
  rendering.json: {{ toJson $input | quote }}
  desired.json: {{ dict "format" 1 "chart" "redis-restore" "chartVersion" "0.8.0" "release" .Release.Name
      "namespace" .Release.Namespace "fullName" $.name "templates" $.digests "values" .midships.hookValues | toJson | quote }}
  # Defaults set when the chart was published. Tools that export the values omit them.
  defaults.json: {{ "{\"hook\":{\"image\":{\"repository\":\"midships/hook\",\"tag\":\"0.8.0\",\"pullPolicy\":\"IfNotPresent\"}}}" | quote }}
{{- end }}

{{/* The spec of a Job that runs the hook program. It takes the arguments of hookPod. */}}
{{- define "redis-restore@0.8.0.hookJob" -}}
backoffLimit: 3
{{- if $.placement }}
activeDeadlineSeconds: {{ ternary (include "redis-restore@0.8.0.deadlineSeconds" .) 360 .midships.isLive }}
{{- else }}
activeDeadlineSeconds: {{ include "redis-restore@0.8.0.deadlineSeconds" . }}
{{- end }}
{{- if not $.isOnDemand }}
# Helm deletes a successful Job. A failed one is kept for a day.
ttlSecondsAfterFinished: 86400
{{- end }}
# Retry only crashes. With this policy, a pod is replaced only after it has terminated.
podFailurePolicy:
  rules:
    - action: FailJob
      onExitCodes:
        containerName: hook
        operator: In
        values: [10, 11, 12, 13, 64, 70]
    - action: Ignore
      onPodConditions:
        - type: DisruptionTarget
          status: "True"
template:
  {{- include "redis-restore@0.8.0.hookPodMetadata" $ | nindent 2 }}
  spec:
    {{- include "redis-restore@0.8.0.hookPod" $ | nindent 4 }}
{{- end }}

{{/* The spec of a pod that runs the hook program with $.args. With $.phase, it reads the values of that ConfigMap. */}}
{{- define "redis-restore@0.8.0.hookPod" -}}
{{ include "redis-restore@0.8.0.hookPodStart" $ }}
{{- $security := dict "root" $ "overrides" $.Values.hook "user" 65532 "group" 65532 }}
{{- include "redis-restore@0.8.0.resolveSecurity" $security }}
securityContext:
  {{- include "redis-restore@0.8.0.podSecurityContext" $security | nindent 2 }}
{{- $sources := and $.phase (include "redis-restore@0.8.0.sourceSecrets" $ | fromYaml) | default (dict) }}
containers:
  - name: hook
    image: {{ include "redis-restore@0.8.0.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
    imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
    args: [{{ $.args }}
      {{- if and $.phase (include "redis-restore@0.8.0.passwordSecret" $) }}, --credentials, /etc/midships-credentials{{ end }}
      {{- if and $.phase $.Values.tls.secretName }}, --tls, /etc/midships-tls{{ end }}]
    env:
      - name: MIDSHIPS_IDENTITY
        valueFrom:
          fieldRef:
            fieldPath: metadata.name
      {{- if or $.phase (hasSuffix "-init-password" $.account) }}
      - name: MIDSHIPS_JOB
        valueFrom:
          fieldRef:
            fieldPath: metadata.labels['job-name']
      {{- end }}
      {{- if $.phase }}
      - name: MIDSHIPS_LOG
        value: {{ eq ($.Values.hook.outputLogs | default "Auto") "Always" | ternary "full" "brief" }}
      {{- if not $.midships.isLive }}
      - name: MIDSHIPS_RENDERED_OFFLINE
        value: "true"
      {{- end }}
      {{- end }}
    terminationMessagePolicy: FallbackToLogsOnError
    resources:
      {{- include "redis-restore@0.8.0.resources" $.Values.hook.resources | nindent 6 }}
    securityContext:
      {{- include "redis-restore@0.8.0.containerSecurityContext" $security | nindent 6 }}
{{- if $.phase }}
    volumeMounts:
      - name: desired
        mountPath: /etc/midships
        readOnly: true
      {{- if include "redis-restore@0.8.0.passwordSecret" $ }}
      - name: credentials
        mountPath: /etc/midships-credentials
        readOnly: true
      {{- end }}
      {{- if $.Values.tls.secretName }}
      - name: certificates
        mountPath: /etc/midships-tls
        readOnly: true
      {{- end }}
      {{- range $part, $_ := $sources }}
      - name: source-{{ $part }}
        mountPath: /etc/midships-source/{{ $part }}
        readOnly: true
      {{- end }}
volumes:
  - name: desired
    configMap:
      name: {{ include "redis-restore@0.8.0.fullName" $ }}-{{ $.phase }}
  {{- range $part, $secret := $sources }}
  - name: source-{{ $part }}
    secret:
      {{- set $secret "optional" true | toYaml | nindent 6 }}
  {{- end }}
  {{- with include "redis-restore@0.8.0.passwordSecret" $ }}
  # Optional, so that the hook starts and reports a missing Secret.
  - name: credentials
    secret:
      secretName: {{ . | quote }}
      {{- if not $.awaitsPassword }}
      optional: true
      items:
        - key: {{ $.Values.authentication.secretKey | quote }}
          path: password
      {{- end }}
  {{- end }}
  {{- with $.Values.tls.secretName }}
  - name: certificates
    secret:
      secretName: {{ . | quote }}
      optional: true
      items:
        - key: ca.crt
          path: ca.crt
        - key: tls.crt
          path: tls.crt

        {{- if $.hasPrivateKey }}
        - key: tls.key
          path: tls.key
        {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The labels and annotations of a hook Job's pod. */}}
{{- define "redis-restore@0.8.0.hookPodMetadata" -}}
metadata:
  labels:
    {{- include "redis-restore@0.8.0.podLabels" . | nindent 4 }}
    midships/component: hook
    {{- with .Values.hook.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with include "redis-restore@0.8.0.jobAnnotations" (dict "root" . "annotations" .Values.hook.annotations) }}
  annotations:
    {{- . | nindent 4 }}
  {{- end }}
{{- end }}

{{/* The account and nodes of a pod that runs the hook program. */}}
{{- define "redis-restore@0.8.0.hookPodStart" -}}
restartPolicy: {{ ternary "Never" "Always" (not $.restarts) }}
{{- with $.Values.imagePullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
serviceAccountName: {{ $.account }}
automountServiceAccountToken: {{ not (not $.hasToken) }}
enableServiceLinks: false
terminationGracePeriodSeconds: 20
{{- with ($.placement | default $.Values.hook).nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with ($.placement | default $.Values.hook).tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
