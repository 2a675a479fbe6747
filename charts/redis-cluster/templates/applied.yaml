{{- include "redis-cluster@0.8.0.prepare" . -}}
{{/*
Lists the release's objects, so that `doctor` can tell that one was deleted. With access to the cluster, Helm's own record does that.
The name of this file sorts first, so Helm renders it last, and reports an error in the template that has it.
*/}}
{{- if not .midships.isLive }}
{{- $objects := list }}
{{- range list "egress-policy.yaml" "mesh-policy.yaml" "certificate-expiry.yaml" "certificate.yaml" "connection.yaml"
    "extra-services.yaml" "old-scripts.yaml" "post-upgrade.yaml" "reconcile.yaml" "receivers.yaml" "recorder.yaml" "backup.yaml"
    "check.yaml" "configuration.yaml" "hooks.yaml" "metrics.yaml" "monitoring.yaml" "network-policy.yaml" "operations.yaml"
    "password.yaml" "preflight.yaml" "service-account.yaml" "feeder.yaml" "outside.yaml" "servers.yaml" "nodes.yaml" }}
{{- range include (print $.Template.BasePath "/" .) $ | splitList "\n---" }}
{{- if and (contains "\nmetadata:\n" .) (not (contains "\n    helm.sh/hook:" .)) }}
{{- $words := list (regexFind `(?m)^apiVersion: .+` .) (regexFind `(?m)^kind: .+` .) (regexFind `(?m)^  name: .+` .) }}
{{- $objects = append $objects (regexReplaceAll `(apiVersion|kind| +name): |"` (join " " $words) " " | trim) }}
{{- end }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "name" (print (include "redis-cluster@0.8.0.fullName" $) "-objects")) $) | nindent 2 }}
data:
  objects: {{ regexReplaceAll " +" (join "\n" $objects) " " | quote }}
{{- end }}
