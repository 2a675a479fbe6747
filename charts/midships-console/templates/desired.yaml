{{- include "midships-console.prepare" . -}}
{{/* What is desired of the release, for whoever looks at it. */}}
{{- $name := include "midships-console.fullName" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-desired
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "midships-console.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  # Lets the hook distinguish a rollback from an upgrade.
  revision: {{ .Release.Revision | quote }}
  {{- $input := merge (dict "gitOps" .midships.isGitOps "createsSecrets" .midships.createsSecrets) (dict) }}
  rendering.json: {{ toJson $input | quote }}
  {{- if .midships.mayHaveOlderHook }}
  # Hook images before 0.3.0 read these fields of rendering.json from keys of their own.
  gitops: {{ quote $input.gitOps }}
  creates-secrets: {{ quote $input.createsSecrets }}
  {{- with $input.connection }}
  connection.json: {{ toJson . | quote }}
  {{- end }}
  {{- end }}
  desired.json: {{ dict "format" 1 "chart" "midships-console" "chartVersion" "0.5.0" "release" .Release.Name "namespace" .Release.Namespace "fullName" $name "templates" dict "values" .midships.hookValues | toJson | quote }}
  # The changed values that only templates read, by path.
  manifest.json: {{ pick .midships "legacyDefaults" "fastStartup" | merge (dict "values" .midships.manifestValues) | toJson | quote }}
  # Defaults set when the chart was published. Tools that export the values omit them.
  defaults.json: "{\"console\":{\"image\":{\"repository\":\"midships/console\",\"tag\":\"0.5.0\",\"pullPolicy\":\"IfNotPresent\"}}}"
