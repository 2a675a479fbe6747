{{/* The Services of extraServices. They only select pods, so they need no hook and restart nothing. */}}
<% from "shared/macros" import metadata %>
<# Clients that used TLS on the standard port keep that port once plaintext is off. `target` and `tls_target` name container ports. #>
<% macro redis_ports(name, number, target, tls_name, tls_number, tls_target) %>
    - name: << name >>
      port: << number >>
      targetPort: {{ ternary << tls_target >> << target >> $.Values.tls.enforced }}
    {{- if $.Values.tls.secretName }}
    - name: << tls_name >>
      port: << tls_number >>
      targetPort: {{ << tls_target >> }}
    {{- end }}
<%- endmacro %>
{{- $fullName := include "<< chart >>.fullName" . }}
{{- range $index, $service := .Values.extraServices }}
{{- /* Adopting a Service would merge its selector with this one, and the result matches no pod. */}}
{{- with lookup "v1" "Service" $.Release.Namespace .name }}
{{- if ne (dig "metadata" "labels" "midships/cluster" "" .) $fullName }}
{{- fail (printf "extraServices[%d].name: the Service %s already exists and is not part of this release. Remove the entry until the cutover. To move its clients now, run `kubectl delete service -n %s %s` and retry." $index $service.name $.Release.Namespace $service.name) }}
{{- end }}
{{- end }}
<% if chart == "rocketmq" %>
{{- $component := kebabcase .role }}
<% elif chart == "redis-sentinel" %>
{{- /* Client selects all pods. Each port reaches only those that have a container port of that name. */}}
{{- $component := get (dict "Master" "haproxy" "Replicas" (ternary "haproxy" "server" $.Values.haproxy.enabled) "Sentinel" "sentinel") .role }}
<% else %>
{{- $component := "server" }}
<% endif %>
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
<% if chart == "rocketmq" %>
    {{- range $name, $port := ternary (dict "grpc" << proxyGrpcPort >> "remoting" << proxyRemotingPort >>) (dict "name-server" << nameServerPort >>) (eq .role "Proxy") }}
    - name: {{ $name }}
      port: {{ $port }}
      targetPort: {{ $name }}
    {{- end }}
<% elif chart == "rabbitmq" %>
    {{- range $name, $port := include "rabbitmq.clientPorts" $ | fromYaml }}
    - name: {{ $name }}
      port: {{ $port }}
      targetPort: {{ $name }}
      appProtocol: {{ get (dict "management" "http" "management-tls" "https") $name | default "tcp" }}
    {{- end }}
<% elif chart == "redis-sentinel" %>
    {{- if and (eq .role "Replicas") $.Values.haproxy.enabled }}
<< redis_ports("redis", port, '"read"', "tls", tlsPort, '"read-tls"') >>
    {{- else if ne .role "Sentinel" }}
<< redis_ports("redis", port, '"redis"', "tls", tlsPort, '"tls"') >>
    {{- end }}
    {{- if eq .role "Sentinel" "Client" }}
<< redis_ports("sentinel", sentinelPort, '"sentinel"', "sentinel-tls", sentinelTlsPort, '"sentinel-tls"') >>
    {{- end }}
<% else %>
<< redis_ports("redis", port, '"redis"', "tls", tlsPort, '"tls"') >>
<% endif %>
{{- end }}
