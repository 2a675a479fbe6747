{{/* The input of the connection Secret. The hook Jobs write that Secret, because a template cannot read the password. */}}
<% from "shared/macros" import metadata %>
<% from "shared/hooks" import object %>
{{/* The volume with the credentials of the application's user. Empty if the Secret holds the administrator's. */}}
{{- define "<< chart >>.connectionLogin" -}}
{{- if .Values.connectionSecret.enabled }}
<% if chart == "rocketmq" %>
{{- with .Values.connectionSecret.accountSecretName }}
secretName: {{ quote . }}
items: [{key: << accessKey >>, path: username}, {key: << secretKey >>, path: password}]
{{- end }}
<% else %>
{{- range .Values.<< "topology" if chart == "rabbitmq" else "authentication" >>.users }}
{{- if eq (toString .name) $.Values.connectionSecret.user }}
secretName: {{ quote .secretName }}
items: [{key: {{ .secretKey | default "<< passwordKey >>" | quote }}, path: password}]
{{- end }}
{{- end }}
<% endif %>
{{- end }}
{{- end }}
{{- define "<< chart >>.connection" -}}
<% set login = "/etc/midships-connection" %>
{{- $hasLogin := include "<< chart >>.connectionLogin" . }}
{{- $name := include "<< chart >>.fullName" . }}
{{- $domain := print .Release.Namespace ".svc"<% if chart != "redis" %> "." .Values.clusterDomain<% endif %> }}
{{- $isTls := .Values.tls.enforced }}
secret: {{ $name }}-connection
labels: {{ toJson .Values.commonLabels }}
{{- if .midships.isLive }}
earlyOwner: {{ $name }}-connection-owner
{{- end }}
<% if chart == "rocketmq" %>
{{- $list := include "rocketmq.nameServerList" . }}
{{- $first := splitList ";" $list | first | splitList ":" }}
{{- if $hasLogin }}
files: {username: << login >>/username, password: << login >>/password}
{{- else if .Values.accessControl.secretName }}
files: {username: << accessKey >>, password: << secretKey >>}
{{- end }}
data:
  host: {{ eq .Values.nameServers.source "Own" | ternary (print $name "-name-server." $domain) (first $first) | quote }}
  port: {{ last $first | quote }}
  uri: {{ quote $list }}
<# The Go client accepts a host name only after this scheme. #>
  nameServerUrls: {{ print "http://" (replace ";" ";http://" $list) | quote }}
  {{- if .Values.proxy.enabled }}
  proxy: {{ include "rocketmq.proxyHost" . }}:<< proxyGrpcPort >>
  {{- end }}
<% elif chart == "rabbitmq" %>
scheme: {{ ternary "amqps" "amqp" $isTls }}
{{- $vhosts := list }}
{{- range .Values.topology.permissions }}
{{- if and $hasLogin (eq (toString .user) $.Values.connectionSecret.user) }}
{{- $vhosts = append $vhosts (.vhost | default "/" | toString) }}
{{- end }}
{{- end }}
{{- $vhost := first $vhosts | default "/" }}
path: {{ print "/" (urlquery $vhost | replace "+" "%20") | quote }}
files: {password: {{ if $hasLogin }}<< login >>/{{ end }}password}
data:
  host: {{ $name }}.{{ $domain }}
  port: {{ ternary << amqpTlsPort >> << amqpPort >> $isTls | quote }}
  username: {{ .Values.connectionSecret.user | default .Values.authentication.username | quote }}
  {{- if $hasLogin }}
  vhost: {{ quote $vhost }}
  {{- end }}
<% else %>
{{- $hasPassword := include "<< chart >>.passwordSecret" . }}
{{- $scheme := ternary "rediss" "redis" $isTls }}
{{- $port := ternary << tlsPort >> << port >> $isTls }}
{{- if $hasLogin }}
files: {password: << login >>/password}
{{- else if $hasPassword }}
files: {password: << passwordKey >>}
{{- end }}
<% if isSentinel %>
{{- $name = print $name (ternary "-haproxy" "-sentinel" .Values.haproxy.enabled) }}
{{- if not .Values.haproxy.enabled }}
{{- $scheme = print $scheme "+sentinel" }}
{{- $port = ternary << sentinelTlsPort >> << sentinelPort >> $isTls }}
path: /{{ .Values.masterName }}
{{- end }}
<% endif %>
scheme: {{ $scheme }}
data:
  host: {{ $name }}.{{ $domain }}
  port: {{ quote $port }}
  {{- if $hasLogin }}
  username: {{ quote .Values.connectionSecret.user }}
  {{- else if and $hasPassword (include "<< chart >>.implied" . | fromYaml).<< "hasSentinelNames" if isSentinel else "hasUsers" >> }}
  username: default
  {{- end }}
<% if isSentinel %>
  masterName: {{ quote .Values.masterName }}
  {{- $set := print (include "<< chart >>.fullName" .) "-sentinel" }}
  {{- $sentinels := list }}
  {{- range until (int .Values.sentinels.count) }}
  {{- $sentinels = append $sentinels (printf "%s-%d.%s-pods.%s:%d" $set . $set $domain (ternary << sentinelTlsPort >> << sentinelPort >> $isTls)) }}
  {{- end }}
  sentinels: {{ join "," $sentinels | quote }}
<% endif %>
<% endif %>
  tls: {{ quote $isTls }}
{{- end }}
{{- if .Values.connectionSecret.enabled }}
{{- if .midships.hasFirstHook }}
{{- fail "connectionSecret.enabled: the hook image of version 0.1 cannot write this Secret. Upgrade with --reset-then-reuse-values, and remove hook.image.tag if you set it." }}
{{- end }}
# Owns the Secret of the same name, so that Kubernetes deletes both together.
apiVersion: v1
kind: ConfigMap
<< metadata('{{ include "' ~ chart ~ '.fullName" $ }}-connection') >>
data:
  {{- (include "<< chart >>.connection" . | fromYaml).data | toYaml | nindent 2 }}
{{- if .midships.isLive }}
{{- $name := include "<< chart >>.fullName" . }}
---
# The pre-install Job creates this ConfigMap as the Secret's first owner, so that undoing a failed install deletes the Secret.
apiVersion: v1
kind: ConfigMap
<< object("connection-owner", "post-delete", 5, policy="before-hook-creation,hook-succeeded") >>
{{- end }}
{{- end }}
