{{/* Metadata backups, the restore at install time, `backup restore`, and the restore drill. */}}
<% from "shared/backup" import account, backup_objects, cron_job, server_job %>
<% set broker %>
{{- /* Some images let only the brokers' user read RocketMQ. */}}
{{- $broker := (include "rocketmq.brokerTemplate" (merge (dict "group" 0 "number" 0) .) | fromYaml).spec }}
{{- $_ := set $pod "securityContext" $broker.securityContext }}
{{- range $broker.initContainers }}
{{- if eq .name "program" }}{{ $_ := set $pod "initContainers" (append $pod.initContainers .) }}{{ end }}
{{- end }}
{{- range prepend $pod.initContainers $hook }}
{{- $_ := set . "securityContext" (first $broker.containers).securityContext }}
{{- end }}
{{- $_ := set $pod "volumes" (concat $pod.volumes (list (dict "name" "home" "emptyDir" (dict)) (dict "name" "scripts" "emptyDir" (dict)))) }}
{{- $_ := set $hook "volumeMounts" (concat $hook.volumeMounts (list (dict "name" "home" "mountPath" "/var/rocketmq") (dict "name" "scripts" "mountPath" "/scripts" "readOnly" true))) }}
{{- $limit := dict "resourceFieldRef" (dict "resource" "limits.ephemeral-storage" "divisor" "1") }}
{{- $_ := set $hook "env" (append $hook.env (dict "name" "MIDSHIPS_EPHEMERAL_STORAGE" "valueFrom" $limit)) }}
{{- range (first $broker.containers).env }}
{{- if has .name (list "MIDSHIPS_HEAP_MEGABYTES" "MIDSHIPS_DIRECT_MEMORY_MEGABYTES" "MIDSHIPS_OVERHEAD_MEGABYTES" "MIDSHIPS_JVM_OPTIONS" "JAVA_HOME" "JAVA_TOOL_OPTIONS" "ROCKETMQ_HOME") }}
{{- $_ := set $hook "env" (append $hook.env .) }}
{{- end }}
{{- end }}
<%- endset %>
<% set stores %>
  # To fill the brokers' volumes, and to wait for their pods. WebSocket requests need both verbs.
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames:
      {{- range $group := until (int $.Values.brokers.groups) }}
      {{- range $number := until (add (int $.Values.brokers.replicasPerGroup) 1 | int) }}
      - {{ $name }}-broker-{{ $group }}-{{ include "rocketmq.brokerRole" (dict "root" $ "number" $number) }}-0
      {{- end }}
      {{- end }}
    verbs: [get, create]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
<%- endset %>
<< server_job("brokers", 'include "rocketmq.image" (dict "root" . "image" .Values.brokers.image)', broker) >>
<< backup_objects() >>
{{- if and $backup.enabled $.Values.brokers.enabled }}
{{- $replay := dict "root" $ "command" "restore" "flags" (list "--on-request") "account" (print $name "-replay") "desired" $create.desired "location" $create.location "identity" $create.identity "minutes" $restore.timeoutMinutes }}
<< account("{{ $name }}-replay", "{{ $name }}", true, rules=stores) >>
<< cron_job("replay", "Template for midships-hook backup restore; never scheduled", '""', 'include "rocketmq.storeJob" $replay') >>
{{- if $backup.drill.enabled }}
{{- $drill := include "rocketmq.serverJob" (set $create "command" "drill") | fromYaml }}
{{- $_ := set $drill.template.spec "automountServiceAccountToken" false }}
<< cron_job("drill", "Restores the newest window into a temporary broker", "$backup.drill.schedule", "toYaml $drill") >>
{{- end }}
{{- end }}
