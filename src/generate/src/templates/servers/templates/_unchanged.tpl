<% from "shared/hooks" import told %>
{{/* The data of the hook ConfigMaps. Takes the root with the pod template digests. */}}
{{- define "rocketmq.hookData" }}
{{- $name := include "rocketmq.fullName" . }}
<< told(".digests") >>
{{- end }}

{{/*
"true" if this upgrade repeats the applied values and the last hooks finished, which leaves the pre-upgrade Job nothing to check
or take over. Empty wherever lookup finds nothing, as under Argo CD. Takes the root with the pod template digests.
*/}}
{{- define "rocketmq.isUnchanged" -}}
{{- if .Release.IsUpgrade }}
{{- $name := include "rocketmq.fullName" . }}
{{- $namespace := .Release.Namespace }}
{{- $desired := include "rocketmq.hookData" . | fromYaml | dig "data" "desired.json" "" }}
{{- $applied := lookup "v1" "ConfigMap" $namespace (print $name "-after") | dig "data" "desired.json" "" }}
<# The pre-upgrade backup mounts the ConfigMap of the pre-upgrade Job. #>
{{- if and $applied (eq $desired $applied) (not (fromJson $applied | dig "values" "backup" "beforeUpgrade" false)) }}
{{- $lease := lookup "v1" "ConfigMap" $namespace (print $name "-operations") | dig "data" dict }}
{{- $journal := lookup "v1" "ConfigMap" $namespace (print $name "-journal") }}
{{- $isIdle := and $journal (not (dig "data" "plan" "" $journal)) (not $lease.holder) (eq (toString $lease.upgradePending) "false") }}
<# An upgrade without hooks leaves the brokers that it removed for this Job to drain. #>
{{- range $group, $number := dict "0" (add1 .Values.brokers.replicasPerGroup | int) (ternary .Values.brokers.groups 0 .Values.brokers.enabled | toString) 0 }}
{{- $set := printf "%s-broker-%s-%s" $name $group (include "rocketmq.brokerRole" (dict "root" $ "number" $number)) }}
{{- $isIdle = and $isIdle (not (lookup "apps/v1" "StatefulSet" $namespace $set)) }}
{{- end }}
<# Helm deletes a hook Job that succeeds, so one that exists has failed or is still running. #>
{{- if and $isIdle (not (lookup "batch/v1" "Job" $namespace (print $name "-before"))) (not (lookup "batch/v1" "Job" $namespace (print $name "-after"))) -}}
true
{{- end }}
{{- end }}
{{- end }}
{{- end }}
