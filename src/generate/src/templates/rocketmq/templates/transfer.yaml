<% from "shared/hooks" import journal, on_demand, writer %>
<% from "shared/macros" import hook_job %>
{{/* A topic moves to other brokers when a person asks for it, as a release of the chart rocketmq-topic-transfer does it. Whoever makes
     the Job says which topic, and where to. */}}
{{- define "rocketmq.transferJob" -}}
<< hook_job("after", "run, --phase, after, --desired, /etc/midships/desired.json", '{{ include "rocketmq.fullName" . }}-transfer', is_asked_for=true) >>
{{- end }}
{{- if .Values.brokers.enabled }}
{{- $name := include "rocketmq.fullName" . }}
<< writer("{{ $name }}-transfer", "{{ $name }}-transfer") >>
---
<< journal("{{ $name }}-transfer") >>
<< on_demand("transfer", "Transfers a topic to other brokers") >>
{{- end }}
