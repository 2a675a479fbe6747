{{/* The Services of extraServices. They only select pods, so they need no hook and restart nothing. */}}
<% from "shared/macros" import metadata %>
{{- $fullName := include "<< chart >>.fullName" . }}
{{- range $index, $service := .Values.extraServices }}
{{- /* Adopting a Service would merge its selector with this one, and the result matches no pod. */}}
{{- with lookup "v1" "Service" $.Release.Namespace .name }}
{{- if ne (dig "metadata" "labels" "midships/cluster" "" .) $fullName }}
{{- fail (printf "extraServices[%d].name: the Service %s already exists and is not part of this release. Remove the entry until the cutover. To move its clients now, run `kubectl delete service -n %s %s` and retry." $index $service.name $.Release.Namespace $service.name) }}
{{- end }}
{{- end }}
<% include "parts/service-component" %>
---
apiVersion: v1
kind: Service
<< metadata("{{ quote .name }}", passed="merge (dict) (default (dict) .annotations) $.Values.commonAnnotations") >>
spec:
  selector:
    midships/cluster: {{ $fullName }}
    {{- with $component }}
    midships/component: {{ . }}
    {{- end }}
  ports:
<% include "parts/service-ports" %>
{{- end }}
