{{- include "rocketmq@0.8.0.prepare" . -}}
{{/*
Pods of 0.7 and older run their scripts from this ConfigMap, also for their probes. The kubelet removes the file of a missing key, and
then kills the server, so the data stays as it is for as long as anything mounts it. Without `lookup`, the hook Jobs keep the object.
*/}}
{{- $full := include "rocketmq@0.8.0.fullName" . }}
{{- $name := print $full "-scripts" }}
{{- $data := (lookup "v1" "ConfigMap" .Release.Namespace $name).data }}
{{- $isMounted := false }}
{{- if $data }}
{{- /* A StatefulSet may create another such pod until the new manifests are applied. */}}
{{- range $kind, $version := dict "Pod" "v1" "StatefulSet" "apps/v1" }}
{{- range (lookup $version $kind $.Release.Namespace "").items }}
{{- $pod := .spec.template | default . }}
{{- if eq (dig "metadata" "labels" "midships/cluster" "" $pod) $full }}
{{- range $pod.spec.volumes }}
{{- $isMounted = or $isMounted (and (eq .name "scripts") (eq (dig "configMap" "name" "" .) $name)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if $isMounted }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "name" $name) $) | nindent 2 }}
data: {{ toJson $data }}
{{- end }}
