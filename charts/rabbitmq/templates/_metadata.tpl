{{/* The metadata of a Helm hook for $.events. With $.isTemporary, Helm deletes it after success. */}}
{{- define "rabbitmq@0.8.0.hookMetadata" -}}
name: {{ $.hookName }}
namespace: {{ $.Release.Namespace | quote }}
labels:
  {{- include "rabbitmq@0.8.0.labels" $ | nindent 2 }}
  midships/component: hook
annotations:
  helm.sh/hook: {{ $.events }}
  helm.sh/hook-weight: "{{ int $.weight }}"
  helm.sh/hook-delete-policy: before-hook-creation{{ if $.isTemporary }},hook-succeeded{{ end }}
  {{- if $.isJob }}
  {{- with include "rabbitmq@0.8.0.logPolicy" $ }}{{ . | nindent 2 }}{{ end }}
  {{- end }}
  {{- /* As a PostSync hook, the Job would wait for the pods that only it can replace. In their wave, it follows the StatefulSets. */}}
  {{- range $key, $value := dict "argocd.argoproj.io/hook" "Sync" "argocd.argoproj.io/sync-wave" "0" }}
  {{- if and $.isInSyncWave (not (hasKey (default (dict) $.Values.commonAnnotations) $key)) }}
  {{ $key }}: {{ quote $value }}
  {{- end }}
  {{- end }}
  {{- /* A sync wave would override the weights that order the PreSync hooks. */}}
  {{- with omit $.Values.commonAnnotations (ternary "argocd.argoproj.io/sync-wave" "" (contains "pre-" $.events)) }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{/* The metadata of an object. $.labels and $.annotations are lines, and $.userAnnotations replaces commonAnnotations. */}}
{{- define "rabbitmq@0.8.0.metadata" -}}
name: {{ $.name }}
{{- if not $.isClusterScoped }}
namespace: {{ $.Release.Namespace | quote }}
{{- end }}
labels:
  {{- include "rabbitmq@0.8.0.labels" $ | nindent 2 }}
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
  {{- if $.printsLog }}
  {{- with include "rabbitmq@0.8.0.logPolicy" $ }}{{ . | nindent 2 }}{{ end }}
  {{- end }}
  {{- with $user }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}
{{- end }}
