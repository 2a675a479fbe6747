{{/* Names, sizes, ports and credentials that several templates share. */}}

<% include "shared/names" %>
{{- define "rabbitmq.serverSelector" -}}
midships/cluster: {{ include "rabbitmq.fullName" . }}
midships/component: server
{{- end }}

{{/* The DNS domain of the pods. It is part of the node names, so it can never change. */}}
{{- define "rabbitmq.nodeDomain" -}}
{{ include "rabbitmq.fullName" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "rabbitmq.watermarkMebibytes" -}}
{{- $limit := include "rabbitmq.mebibytes" .Values.server.resources.limits.memory | int }}
{{- $hasFloor := and (ge $limit << smallNode.minLimit >>) (ge (int .Values.tuning.memoryPercent) << smallNode.minPercent >>) }}
{{- div (mul $limit .Values.tuning.memoryPercent) 100 | max (ternary << smallNode.watermark >> 0 $hasFloor) }}
{{- end }}

{{- define "rabbitmq.stopSeconds" -}}
{{- int .Values.server.pod.terminationGracePeriodSeconds | default << stopSeconds >> }}
{{- end }}

{{/* The estimated duration of the longest operation, a rolling restart. */}}
{{- define "rabbitmq.estimateSeconds" -}}
{{- add << operationSeconds >> (mul .Values.replicas (add (include "rabbitmq.stopSeconds" .) .Values.server.pod.startupSeconds)) }}
{{- end }}

{{- define "rabbitmq.deadlineSeconds" -}}
{{- int .Values.hook.deadlineSeconds | default (max << leastDeadline >> (add (include "rabbitmq.estimateSeconds" .) << deadlineMargin >>)) }}
{{- end }}

<% macro ports(plain_name, plain, tls_name, tls) %>
{{- if not .Values.tls.enforced }}
<< plain_name >>: << plain >>
{{- end }}
{{- if .Values.tls.secretName }}
<< tls_name >>: << tls >>
{{- end }}
<%- endmacro %>
{{/* The ports of the enabled messaging protocols, by name. */}}
{{- define "rabbitmq.messagingPorts" -}}
<< ports("amqp", amqpPort, "amqps", amqpTlsPort) >>
<% for protocol in protocols %>
{{- if contains "_<< protocol.name >>" (join " " .Values.plugins) }}
<% set port_name = protocol.name | replace("_", "-") %>
<< ports(port_name, protocol.port, port_name ~ "-tls", protocol.tlsPort) >>
{{- end }}
<% endfor %>
{{- end }}

{{/* The same, with the management ports. */}}
{{- define "rabbitmq.clientPorts" -}}
{{- include "rabbitmq.messagingPorts" . }}
<< ports("management", managementPort, "management-tls", managementTlsPort) >>
{{- end }}

{{/* The Secret name and key of each credential that the agent reads, by file name. */}}
{{- define "rabbitmq.credentials" -}}
{{- $name := include "rabbitmq.fullName" . }}
hook-password: [{{ $name }}-hook, << passwordKey >>]
<% for file, group in [("password", "authentication"), ("cookie", "cookie")] %>
{{- if eq .Values.<< group >>.source "Secret" }}
<< file >>: {{ list .Values.<< group >>.secretName .Values.<< group >>.secretKey | toJson }}
{{- else }}
<< file >>: [{{ $name }}-<< file >>, << passwordKey >>]
{{- end }}
<% endfor %>
{{- end }}

{{/* The names of the Secrets that a Job generates, as a JSON list. */}}
{{- define "rabbitmq.generatedSecrets" -}}
{{- $names := list }}
{{- range $secret, $source := dict "hook" "Generated" "password" .Values.authentication.source "cookie" .Values.cookie.source }}
{{- if eq $source "Generated" }}
{{- $names = append $names (print (include "rabbitmq.fullName" $) "-" $secret) }}
{{- end }}
{{- end }}
{{- toJson $names }}
{{- end }}

{{/* A projected volume. Takes a dict of such files, whether they are optional, and the Secrets that are required anyway. */}}
{{- define "rabbitmq.projectedSecrets" -}}
projected:
  sources:
    {{- range $path, $secret := .files }}
    - secret:
        name: {{ first $secret | quote }}
        optional: {{ and $.optional (not (has (first $secret) (default (list) $.required))) }}
        items:
          - key: {{ last $secret | quote }}
            path: {{ $path }}
    {{- end }}
{{- end }}

{{/* Hook Jobs also read the Secrets of the declared topology. */}}
{{- define "rabbitmq.hookSecrets" -}}
{{- $files := include "rabbitmq.credentials" . | fromYaml }}
{{- range $index, $_ := .Values.topology.users }}
{{- if .secretName }}
{{- $_ := set $files (print "user-" $index) (list .secretName (default "<< passwordKey >>" .secretKey)) }}
{{- end }}
{{- end }}
{{- range $index, $_ := .Values.tuning.secretConfiguration }}
{{- $_ := set $files (print "setting-" $index) (list .secretName (default "<< passwordKey >>" .secretKey)) }}
{{- end }}
{{- range $index, $_ := .Values.topology.shovels }}
<% for side in ["source", "destination"] %>
{{- if .<< side >>SecretName }}
{{- $_ := set $files (print "<< side >>-" $index) (list .<< side >>SecretName (default "uri" .<< side >>SecretKey)) }}
{{- end }}
<% endfor %>
{{- end }}
{{- with .Values.topology.definitions.secretName }}
{{- $_ := set $files "definitions" (list . $.Values.topology.definitions.key) }}
{{- end }}
{{- range $index, $_ := .Values.topology.federationUpstreams }}
{{- $_ := set $files (print "upstream-" $index) (list .secretName (default "uri" .secretKey)) }}
{{- end }}
{{- toJson $files }}
{{- end }}

{{- define "rabbitmq.hookCredentials" -}}
{{- $required := ternary (include "rabbitmq.generatedSecrets" . | fromJsonArray) (list) (not (empty .awaitsPassword)) }}
{{- include "rabbitmq.projectedSecrets" (dict "files" (include "rabbitmq.hookSecrets" . | fromJson) "optional" true "required" $required) }}
    {{- with .Values.topology.definitions.configMapName }}
    - configMap:
        name: {{ quote . }}
        optional: true
        items:
          - key: {{ quote $.Values.topology.definitions.key }}
            path: definitions
    {{- end }}
{{- end }}
