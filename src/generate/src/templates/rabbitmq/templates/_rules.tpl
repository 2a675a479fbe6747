{{/* Cross-field validation. Each rule writes a line `path|found` per violation. */}}
<% for name, text in [
  ("reservedKeys", "^(" ~ reservedKeys ~ ")([.]|$)"),
  ("knownKeys", "^(" ~ knownKeys ~ ")([.]|$)"),
  ("bundledPlugins", "^rabbitmq_(" ~ bundledPlugins ~ ")$"),
  ("reservedVariables", reservedVariables),
  ("integerArguments", integerArguments),
] %>

{{- define "rabbitmq.<< name >>" -}}
<< text >>
{{- end }}
<% endfor %>
<% include "shared/rules" %>
