{{/* The data of the hook ConfigMaps. Takes the root with the pod template digests. */}}
{{- define "redis.hookData" }}
{{- $name := include "redis.fullName" . }}
data:
  # Lets the hook distinguish a rollback from an upgrade.
  revision: {{ .Release.Revision | quote }}
  gitops: {{ .midships.isGitOps | quote }}
  creates-secrets: {{ .midships.createsSecrets | quote }}
  desired.json: {{ dict "format" 1 "chart" "redis" "chartVersion" "0.2.0" "release" .Release.Name "namespace" .Release.Namespace "fullName" $name "templates" .digests "values" .midships.hookValues | toJson | quote }}
  # The changed values that only templates read, by path.
  manifest.json: {{ dict "legacyDefaults" .midships.legacyDefaults "values" .midships.manifestValues | toJson | quote }}
  # Defaults set when the chart was published. Tools that export the values omit them.
  defaults.json: "{\"hook\":{\"image\":{\"repository\":\"midships/hook\",\"tag\":\"0.2.0\",\"pullPolicy\":\"IfNotPresent\"}}}"
{{- end }}

{{/*
"true" if this upgrade repeats the applied values, the last hooks finished and all pods are ready. That leaves the pre-upgrade Job
nothing to check or take over. Empty wherever lookup finds nothing, as under Argo CD. Takes the root with the pod template digests.
*/}}
{{- define "redis.isUnchanged" -}}
{{- if .Release.IsUpgrade }}
{{- $name := include "redis.fullName" . }}
{{- $namespace := .Release.Namespace }}
{{- $desired := pick (include "redis.hookData" . | fromYaml).data "desired.json" "manifest.json" }}
{{- $applied := pick (lookup "v1" "ConfigMap" $namespace (print $name "-after") | dig "data" dict) "desired.json" "manifest.json" }}
{{- if and (deepEqual $desired $applied) (not (get $desired "desired.json" | fromJson | dig "values" "backup" "beforeUpgrade" false)) }}
{{- $lease := lookup "v1" "ConfigMap" $namespace (print $name "-operations") | dig "data" dict }}
{{- $journal := lookup "v1" "ConfigMap" $namespace (print $name "-journal") }}
{{- $isIdle := and $journal (not (dig "data" "plan" "" $journal)) (not $lease.holder) (eq (toString $lease.upgradePending) "false") }}
{{- $sets := 0 }}
{{- $claims := 0 }}
{{- range (lookup "apps/v1" "StatefulSet" $namespace "").items }}
{{- if eq (dig "metadata" "labels" "midships/cluster" "" .) $name }}
{{- $sets = add1 $sets }}
{{- $claims = add $claims (mul .spec.replicas (len (.spec.volumeClaimTemplates | default list))) }}
{{- $isIdle = and $isIdle (eq (int .status.readyReplicas) (int .spec.replicas)) (eq (int .status.updatedReplicas) (int .spec.replicas)) }}
{{- end }}
{{- end }}
{{- range (lookup "v1" "PersistentVolumeClaim" $namespace "").items }}
{{- if eq (dig "metadata" "labels" "midships/cluster" "" .) $name }}
{{- $claims = sub $claims 1 }}
{{- end }}
{{- end }}
{{- $wanted := 1 }}
{{- $isIdle = and $isIdle (eq .Values.persistence.storage.mode "StorageClass") (eq $claims 0) (eq $sets $wanted) }}
{{- if and $isIdle (not (lookup "batch/v1" "Job" $namespace (print $name "-before"))) (not (lookup "batch/v1" "Job" $namespace (print $name "-after"))) -}}
true
{{- end }}
{{- end }}
{{- end }}
{{- end }}
