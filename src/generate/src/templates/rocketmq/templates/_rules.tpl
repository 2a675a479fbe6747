{{/* What the schema cannot say: each rule writes a line `path|found` for what it refuses. */}}
<% for section in ["brokers", "nameServers", "proxy"] %>

{{/* The Java type of a key of << section >>.configuration. Empty if RocketMQ has no such property. */}}
{{- define "rocketmq.propertyType.<< section >>" -}}
{{- regexFind (printf "(?m)^%s [a-z]+" (regexQuoteMeta .)) `
<% for key, type in rocketmq_properties(section) %>
<< key >> << type >>
<% endfor %>
` | splitList " " | last }}
{{- end }}
<% endfor %>
<% include "shared/rules" %>
