<% from "shared/hooks" import told, writer %>
<% from "shared/macros" import hook_job, metadata %>
<# The Job that takes a transfer back has the name of the one that carries it out, so that Helm stops that one first. It stands
   before it: who reads the output as a list of objects, as Argo CD and `kubectl apply` do, goes by the last of a name.
   Where names must be unique, it deletes the running Job itself. #>
<% macro job(events) %>
<% set suffix = '{{ ternary "undo" "transfer" $.midships.uniqueObjects }}' if events == "pre-delete" else "transfer" %>
<< metadata("{{ $name }}-" ~ suffix, "hook", annotations=["helm.sh/hook: " ~ events, 'helm.sh/hook-weight: "1"', "helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded"], prints_log=true) >>
<%- endmacro %>
{{/* The Jobs that carry a transfer out and take it back, with exactly the rights that they need: two ConfigMaps of their own. */}}
{{- $name := include "rocketmq-topic-transfer.fullName" . }}
<< writer("{{ $name }}-transfer", "{{ $name }}") >>
---
apiVersion: v1
kind: ConfigMap
<< metadata("{{ $name }}-transfer", "hook") >>
<< told("dict") >>
<% for phase, events in [("delete", "pre-delete"), ("after", "post-install,post-upgrade,post-rollback")] %>
---
apiVersion: batch/v1
kind: Job
<< job(events) >>
<< hook_job("transfer", "run, --phase, " ~ phase ~ ", --desired, /etc/midships/desired.json", "{{ $name }}-transfer") >>
<% endfor %>
