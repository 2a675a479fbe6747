{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* The Services of extraServices. They only select pods, so they need no hook and restart nothing. */}}
{{- $fullName := include "rabbitmq@0.8.0.fullName" . }}
{{- range $index, $service := .Values.extraServices }}
{{- /* Adopting a Service would merge its selector with this one, and the result matches no pod. */}}
{{- with lookup "v1" "Service" $.Release.Namespace .name }}
{{- if ne (dig "metadata" "labels" "midships/cluster" "" .) $fullName }}
{{- fail (printf (print
        "extraServices[%d].name: the Service %s already exists and is not part of this release. Remove the entry until the "
        "cutover. To move its clients now, run `kubectl delete service -n %s %s` and retry.") $index $service.name
      $.Release.Namespace $service.name) }}
{{- end }}
{{- end }}
{{- $component := "server" }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge
        (dict "name" (quote .name) "userAnnotations" (merge (dict) (default (dict) .annotations) $.Values.commonAnnotations)) $) |
      nindent 2 }}
spec:
  selector:
    midships/cluster: {{ $fullName }}
    {{- with $component }}
    midships/component: {{ . }}
    {{- end }}
  ports:
    {{- range $name, $port := include "rabbitmq@0.8.0.clientPorts" $ | fromYaml }}
    - name: {{ $name }}
      port: {{ $port }}
      targetPort: {{ $name }}
      appProtocol: {{ get (dict "management" "http" "management-tls" "https") $name | default "tcp" }}
    {{- end }}
{{- end }}
