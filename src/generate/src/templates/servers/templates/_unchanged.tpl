<% from "shared/hooks" import told %>
{{/* The data of the hook ConfigMaps. Takes the root with the pod template digests. */}}
{{- define "<< chart >>.hookData" }}
{{- $name := include "<< chart >>.fullName" . }}
<< told(".digests") >>
{{- end }}

{{/*
"true" if this upgrade repeats the applied values, the last hooks finished and all pods are ready. That leaves the pre-upgrade Job
nothing to check or take over. Empty wherever lookup finds nothing, as under Argo CD. Takes the root with the pod template digests.
*/}}
{{- define "<< chart >>.isUnchanged" -}}
{{- if .Release.IsUpgrade }}
{{- $name := include "<< chart >>.fullName" . }}
{{- $namespace := .Release.Namespace }}
{{- $desired := pick (include "<< chart >>.hookData" . | fromYaml).data "desired.json" "manifest.json" }}
{{- $applied := pick (lookup "v1" "ConfigMap" $namespace (print $name "-after") | dig "data" dict) "desired.json" "manifest.json" }}
<# The pre-upgrade backup mounts the ConfigMap of the pre-upgrade Job. #>
{{- if and (deepEqual $desired $applied) (not (get $desired "desired.json" | fromJson | dig "values" "backup" "beforeUpgrade" false)) }}
{{- $lease := lookup "v1" "ConfigMap" $namespace (print $name "-operations") | dig "data" dict }}
{{- $journal := lookup "v1" "ConfigMap" $namespace (print $name "-journal") }}
{{- $isIdle := and $journal (not (dig "data" "plan" "" $journal)) (not $lease.holder) (eq (toString $lease.upgradePending) "false") }}
<# With --wait, the post-upgrade Job starts only when all pods are ready, so it cannot repair one. #>
<% if chart != "rocketmq" %>
{{- $sets := 0 }}
{{- $claims := 0 }}
<% endif %>
{{- range (lookup "apps/v1" "StatefulSet" $namespace "").items }}
{{- if eq (dig "metadata" "labels" "midships/cluster" "" .) $name }}
<% if chart != "rocketmq" %>
{{- $sets = add1 $sets }}
{{- $claims = add $claims (mul .spec.replicas (len (.spec.volumeClaimTemplates | default list))) }}
<% endif %>
{{- $isIdle = and $isIdle (eq (int .status.readyReplicas) (int .spec.replicas)) (eq (int .status.updatedReplicas) (int .spec.replicas)) }}
{{- end }}
{{- end }}
<% if chart == "rocketmq" %>
<# An upgrade without hooks leaves the brokers that it removed for this Job to drain. #>
{{- range $group, $number := dict "0" (add1 .Values.brokers.replicasPerGroup | int) (ternary .Values.brokers.groups 0 .Values.brokers.enabled | toString) 0 }}
{{- $set := printf "%s-broker-%s-%s" $name $group (include "rocketmq.brokerRole" (dict "root" $ "number" $number)) }}
{{- $isIdle = and $isIdle (not (lookup "apps/v1" "StatefulSet" $namespace $set)) }}
{{- end }}
<% else %>
<# A scale-in without hooks leaves a StatefulSet or a PVC for this Job to deal with. Other storage modes leave no such trace. #>
{{- range (lookup "v1" "PersistentVolumeClaim" $namespace "").items }}
{{- if eq (dig "metadata" "labels" "midships/cluster" "" .) $name }}
{{- $claims = sub $claims 1 }}
{{- end }}
{{- end }}
{{- $wanted := << {"redis-cluster": "int .Values.shards.count", "redis-sentinel": 2}[chart] | default(1) >> }}
{{- $isIdle = and $isIdle (eq .Values.persistence.storage.mode "StorageClass") (eq $claims 0) (eq $sets $wanted) }}
<% endif %>
<# Helm deletes a hook Job that succeeds, so one that exists has failed or is still running. #>
{{- if and $isIdle (not (lookup "batch/v1" "Job" $namespace (print $name "-before"))) (not (lookup "batch/v1" "Job" $namespace (print $name "-after"))) -}}
true
{{- end }}
{{- end }}
{{- end }}
{{- end }}
