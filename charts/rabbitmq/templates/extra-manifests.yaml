{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* Only strings are templates, so that braces in an object, such as those of a Prometheus rule, stay text. */}}
{{- range .Values.extraManifests }}
---
{{ if kindIs "string" . }}{{ tpl (regexReplaceAll (first $.midships.includes) . (last $.midships.includes)) $ }}{{ else }}{{ toYaml . }}{{ end }}
{{- end }}
