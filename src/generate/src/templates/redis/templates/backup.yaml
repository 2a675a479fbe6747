{{/* Backups, the restore at install time, `backup restore`, and the restore drill. */}}
<% from "shared/backup" import account, backup_objects, cron_job, server_job %>
<% set configuration %>
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" "backup-server" "configMap" (dict "name" (print (include "<< chart >>.fullName" .) "-configuration")))) }}
{{- $_ := set $hook "volumeMounts" (append $hook.volumeMounts (dict "name" "backup-server" "mountPath" "/backup/server" "readOnly" true)) }}
<%- endset %>
<< server_job("server", 'include "' ~ chart ~ '.serverImage" .', configuration) >>
{{- /* A serverJob whose server runs in a sidecar. That executes what the storage holds, so it gets no token and no Secret. */}}
{{- define "<< chart >>.sandboxedJob" -}}
{{- $job := include "<< chart >>.serverJob" . | fromYaml }}
{{- $pod := set $job.template.spec "automountServiceAccountToken" false }}
{{- $hook := first $pod.containers }}
{{- $shared := dict "name" "backup-sandbox" "mountPath" "/backup/sandbox" }}
{{- $server := dict "name" "server" "restartPolicy" "Always" "args" (list "backup" "sandbox") "workingDir" $shared.mountPath }}
{{- $_ := set $server "resources" (include "<< chart >>.resources" .root.Values.server.resources | fromYaml) }}
{{- $_ := set $server "volumeMounts" (list $shared (dict "name" "scratch" "mountPath" "/tmp" "readOnly" true)) }}
{{- $_ := set $pod "initContainers" (append $pod.initContainers (merge $server (pick $hook "image" "imagePullPolicy" "command" "securityContext"))) }}
{{- /* The limit stays, because the scratch files that the hook writes can count towards it. */}}
{{- $resources := include "<< chart >>.resources" .root.Values.hook.resources | fromYaml }}
{{- $_ := set $resources.limits "memory" $hook.resources.limits.memory }}
{{- $_ := set $hook "resources" $resources }}
{{- $authority := dict "name" "kube-root-ca.crt" "items" (list (dict "key" "ca.crt" "path" "ca.crt")) }}
{{- $namespace := dict "items" (list (dict "path" "namespace" "fieldRef" (dict "fieldPath" "metadata.namespace"))) }}
{{- $token := list (dict "serviceAccountToken" (dict "path" "token")) (dict "configMap" $authority) (dict "downwardAPI" $namespace) }}
{{- $_ := set $pod "volumes" (concat $pod.volumes (list (dict "name" $shared.name "emptyDir" (dict)) (dict "name" "backup-token" "projected" (dict "sources" $token)))) }}
{{- $mount := dict "name" "backup-token" "mountPath" "/var/run/secrets/kubernetes.io/serviceaccount" "readOnly" true }}
{{- $_ := set $hook "volumeMounts" (concat $hook.volumeMounts (list (merge (dict "readOnly" true) $shared) $mount)) }}
{{- toYaml $job }}
{{- end }}
<< backup_objects() >>
{{- if and $backup.enabled $backup.drill.enabled }}
{{- $drill := include "<< chart >>.serverJob" (set $create "command" "drill") | fromYaml }}
{{- $_ := set $drill.template.spec "automountServiceAccountToken" false }}
<< cron_job("drill", "Restores the newest backup into a temporary server", "$backup.drill.schedule", "toYaml $drill") >>
{{- end }}
{{- if $backup.enabled }}
{{- $replay := dict "root" $ "command" "restore" "flags" (list "--on-request") "account" (print $name "-replay") "desired" $create.desired "location" $create.location "identity" $create.identity "minutes" $restore.timeoutMinutes }}
<< account("{{ $name }}-replay", "{{ $name }}", true, backs_up_first=true) >>
<< cron_job("replay", "Template for midships-hook backup restore; never scheduled", '""', 'include "' ~ chart ~ '.sandboxedJob" $replay') >>
{{- end }}
