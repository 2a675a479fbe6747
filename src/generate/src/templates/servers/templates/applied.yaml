{{/*
Lists the release's objects, so that `doctor` can tell that one was deleted. With access to the cluster, Helm's own record does that.
The name of this file sorts first, so Helm renders it last, and reports an error in the template that has it.
*/}}
<% from "shared/macros" import metadata %>
{{- if not .midships.isLive }}
{{- $objects := list }}
{{- range list<% for file in objectTemplates %> "<< file >>"<% endfor %> }}
{{- range include (print $.Template.BasePath "/" .) $ | splitList "\n---" }}
{{- if and (contains "\nmetadata:\n" .) (not (contains "\n    helm.sh/hook:" .)) }}
{{- $words := list (regexFind `(?m)^apiVersion: .+` .) (regexFind `(?m)^kind: .+` .) (regexFind `(?m)^  name: .+` .) }}
{{- $objects = append $objects (regexReplaceAll `(apiVersion|kind| +name): |"` (join " " $words) " " | trim) }}
{{- end }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
<< metadata('{{ include "' ~ chart ~ '.fullName" $ }}-objects') >>
data:
  objects: {{ regexReplaceAll " +" (join "\n" $objects) " " | quote }}
{{- end }}
