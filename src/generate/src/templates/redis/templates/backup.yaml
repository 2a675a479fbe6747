{{/* Backups, the restore at install time, and the restore drill. */}}
<% from "shared/backup" import backup_objects, cron_job %>
<< backup_objects() >>
{{- if and $backup.enabled $backup.drill.enabled }}
{{- /* The drill runs the hook program in the server's image, where it starts a server of its own. */}}
{{- $drill := include "<< chart >>.storeJob" (set $create "command" "drill") | fromYaml }}
{{- $pod := $drill.template.spec }}
{{- $hook := first $pod.containers }}
{{- $mount := dict "name" "scratch" "mountPath" "/tmp" }}
{{- $copy := pick $hook "image" "imagePullPolicy" "resources" "securityContext" }}
{{- $_ := set $pod "initContainers" (list (merge (dict "name" "copy" "args" (list "place" "/tmp") "volumeMounts" (list $mount)) $copy)) }}
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" "scratch" "emptyDir" (dict))) }}
{{- $_ := set $pod "automountServiceAccountToken" false }}
{{- $resources := include "<< chart >>.resources" .Values.server.resources | fromYaml }}
{{- $memory := add (include "<< chart >>.mebibytes" .Values.server.resources.limits.memory) (include "<< chart >>.mebibytes" .Values.hook.resources.limits.memory) }}
{{- $_ := set $resources.limits "memory" (printf "%dMi" $memory) }}
{{- $_ := set $hook "resources" $resources }}
{{- $_ := set $hook "image" (include "<< chart >>.serverImage" .) }}
{{- $_ := set $hook "imagePullPolicy" .Values.server.image.pullPolicy }}
{{- $_ := set $hook "command" (list "/tmp/midships-hook") }}
{{- $_ := set $hook "volumeMounts" (append $hook.volumeMounts $mount) }}
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" "backup-server" "configMap" (dict "name" (print $name "-configuration")))) }}
{{- $_ := set $hook "volumeMounts" (append $hook.volumeMounts (dict "name" "backup-server" "mountPath" "/backup/server" "readOnly" true)) }}
<< cron_job("drill", "Restores the newest backup into a temporary server", "$backup.drill.schedule", "toYaml $drill") >>
{{- end }}
