<% from "shared/macros" import hook_job, require %>
<% from "shared/hooks" import passing_account %>
<% from "shared/hooks" import object %>
{{/* The hook Jobs that refuse pods which must keep apart and have too few nodes for it, before anything is made or changed. Each has as
     many pods as it stands in for, with the same choice of nodes. */}}
{{- $name := include "<< chart >>.fullName" . }}
<% set events = "pre-install,pre-upgrade" %>
<% macro counted(component, field, pod, wanted, weight) %>
<% set job = component ~ "-nodes" %>
{{- if and (eq .Values.<< field >> "Hard") (not .Values.<< pod >>.affinity) (gt (<< wanted >>) 1) }}
{{- $wanted := << wanted >> }}
---
<< passing_account(job, events, weight, "pods", "list") >>
---
apiVersion: batch/v1
kind: Job
<< object(job, events, weight + 3, policy="before-hook-creation,hook-succeeded", job=true) >>
<< hook_job("", "count-nodes, {{ $wanted | quote }}, --field, " ~ field ~ ", --component, " ~ component ~ ", --namespace, {{ .Release.Namespace | quote }}, --cluster, {{ $name }}, --identity, $(MIDSHIPS_IDENTITY)", "{{ $name }}-" ~ job, placed=pod) >>

      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
<< require(["batch.kubernetes.io/job-name: {{ $name }}-" ~ job]) >>
  parallelism: {{ $wanted }}
  completions: {{ $wanted }}
{{- end }}
<%- endmacro %>
<% if isCluster %>
<< counted("server", "shards.antiAffinity", "server.pod", "add (int .Values.shards.replicasPerShard) 1", -11) >>
<% else %>
<< counted("server", "servers.antiAffinity", "server.pod", "add (int .Values.servers.replicas) 1", -15) >>
<< counted("sentinel", "sentinels.pod.antiAffinity", "sentinels.pod", "int .Values.sentinels.count", -11) >>
<% endif %>
