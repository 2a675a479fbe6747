{{/* The metadata of an object. $.labels and $.annotations are lines, and $.userAnnotations replaces commonAnnotations. */}}
{{- define "nfs-storage@0.8.0.metadata" -}}
name: {{ $.name }}
{{- if not $.isClusterScoped }}
namespace: {{ $.Release.Namespace | quote }}
{{- end }}
labels:
  {{- include "nfs-storage@0.8.0.labels" $ | nindent 2 }}
  {{- with $.component }}
  midships/component: {{ . }}
  {{- end }}
  {{- range $.labels }}
  {{ . }}
  {{- end }}
{{- $user := ternary $.userAnnotations $.Values.commonAnnotations (hasKey $ "userAnnotations") }}
{{- if or $.annotations $user }}
annotations:
  {{- range $.annotations }}
  {{ . }}
  {{- end }}
  {{- with $user }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}
{{- end }}
