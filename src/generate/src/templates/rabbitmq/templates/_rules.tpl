{{/* Cross-field validation. Each rule writes a line `path|found` per violation. */}}

{{- define "rabbitmq.integerArguments" -}}
<< integerArguments >>
{{- end }}
<% include "shared/rules" %>
