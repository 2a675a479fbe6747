{{/* The ConfigMaps of the server and of the agent. */}}
<% from "shared/macros" import metadata %>
<% macro certificates(prefix) %>
<< prefix >>.cacertfile: /etc/rabbitmq-tls/<< tls.authorities >>
<< prefix >>.certfile: /etc/rabbitmq-tls/<< tls.certificate >>
<< prefix >>.keyfile: /etc/rabbitmq-tls/<< tls.privateKey >>
<%- endmacro %>
{{/* The chart's rabbitmq.conf settings, as YAML. tuning.configuration can override those that are not reserved. */}}
{{- define "rabbitmq.settings" -}}
{{- $memory := mul (include "rabbitmq.mebibytes" .Values.server.resources.limits.memory) 1048576 }}
{{- $watermark := mul (include "rabbitmq.watermarkMebibytes" .) 1048576 }}
{{- $diskFree := mul (include "rabbitmq.mebibytes" .Values.tuning.diskFreeLimit) 1048576 }}
cluster_name: {{ include "rabbitmq.fullName" . }}.{{ .Release.Namespace }}
log.console: true
log.console.use_colors: "off"
{{- if .Values.logFiles.enabled }}
# Not log.dir, which would also move erl_crash.dump to the data volume.
log.file: /var/lib/rabbitmq/logs/rabbit.log
log.file.rotation.size: {{ mul .Values.logFiles.sizeMegabytes 262144 }}
log.file.rotation.count: 3
{{- else }}
log.file: false
{{- end }}
loopback_users.guest: false
total_memory_available_override_value: {{ $memory }}
vm_memory_high_watermark.absolute: {{ $watermark }}
disk_free_limit.absolute: {{ $diskFree }}
# The write-ahead log is also held in memory, so its default of 512 MiB would raise the memory alarm on small nodes.
raft.wal_max_size_bytes: {{ div $watermark 8 | min 536870912 }}
management.tcp.port: << managementPort >>
{{- if has .Values.version (list<% for version in mnesiaVersions %> "<< version >>"<% endfor %>) }}
cluster_partition_handling: pause_minority
{{- else if .Values.tuning.permitDeprecatedFeatures }}
<% for feature in deprecatedFeatures %>
deprecated_features.permit.<< feature >>: true
<% endfor %>
{{- end }}
{{- if semverCompare ">=4.4" .Values.version }}
# The hook lists the declared objects in a global parameter, which can exceed the default of 128 KiB.
runtime_parameters.global.max_value_size: 16MB
{{- end }}
{{- with trimSuffix "/" .Values.management.pathPrefix }}
management.path_prefix: {{ quote . }}
{{- end }}
{{- if .Values.tls.enforced }}
listeners.tcp: none
{{- end }}
{{- if .Values.tls.secretName }}
listeners.ssl.default: << amqpTlsPort >>
<< certificates("ssl_options") >>
ssl_options.verify: {{ ternary "verify_peer" "verify_none" .Values.tls.verifyClients }}
ssl_options.fail_if_no_peer_cert: {{ .Values.tls.verifyClients }}
management.ssl.port: << managementTlsPort >>
<< certificates("management.ssl") >>
{{- end }}
<% for protocol in protocols %>
<% set is_web = protocol.name[:4] == "web_" %>
{{- if contains "_<< protocol.name >>" (join " " .Values.plugins) }}
<% if protocol.name == "stream" %>
stream.advertised_host: $(MIDSHIPS_POD_NAME).{{ include "rabbitmq.nodeDomain" . }}
<% endif %>
{{- if .Values.tls.enforced }}
<< protocol.name >>.<< "tcp.listener" if is_web else "listeners.tcp" >>: none
{{- end }}
{{- if .Values.tls.secretName }}
<% if is_web %>
<< protocol.name >>.ssl.port: << protocol.tlsPort >>
<< certificates(protocol.name ~ ".ssl") >>
<% else %>
<< protocol.name >>.listeners.ssl.default: << protocol.tlsPort >>
<% endif %>
{{- end }}
{{- end }}
<% endfor %>
{{- end }}

{{/* The files that a node reads at startup. They must not depend on the node count, the volume size or the topology. */}}
{{- define "rabbitmq.configuration" -}}
{{- $settings := include "rabbitmq.settings" . | fromYaml }}
{{- range $key, $value := .Values.tuning.configuration }}{{ $_ := set $settings $key $value }}{{ end }}
{{- range $index, $_ := .Values.tuning.secretConfiguration }}{{ $_ := set $settings .key (printf "$(MIDSHIPS_SETTING_%d)" $index) }}{{ end }}
{{- $plugins := append .Values.plugins "rabbitmq_management" }}
{{- if .Values.metrics.enabled }}{{ $plugins = append $plugins "rabbitmq_prometheus" }}{{ end -}}
enabled_plugins: |
  [{{ $plugins | uniq | sortAlpha | join "," }}].
rabbitmq.conf: |
  {{- range $key, $value := $settings }}
  {{- $text := ternary $value (toJson $value) (kindIs "string" $value) }}
  {{- /* Without quotes, # starts a comment. */}}
  {{ $key }} = {{ if regexMatch "^([^'].*)?#" $text }}'{{ replace "'" `\'` $text }}'{{ else }}{{ $text }}{{ end }}
  {{- end }}
{{- with .Values.tuning.advancedConfig }}
advanced.config: {{ print . "\n" | toJson }}
{{- end }}
{{- end }}
{{- $name := include "rabbitmq.fullName" . }}
apiVersion: v1
kind: ConfigMap
<< metadata("{{ $name }}-server", "server") >>
data:
  {{- include "rabbitmq.configuration" . | nindent 2 }}
  inetrc-ipv6: |
    {inet6, true}.
<# All nodes share one certificate, so its CA and the cookie identify them, not their host names. Stream replication
   always checks a name, and allows only a named function here: `=/=` is true for any expected and presented name. #>
  inter-node-tls.config: |
    [
<% for side, option in [("server", "{fail_if_no_peer_cert, true}]},"), ("client", "{customize_hostname_check, [{match_fun, fun erlang:'=/='/2}]}, {server_name_indication, disable}]}")] %>
      {<< side >>, [
        {cacertfile, "/etc/rabbitmq-tls/<< tls.authorities >>"},
        {certfile, "/etc/rabbitmq-tls/<< tls.certificate >>"},
        {keyfile, "/etc/rabbitmq-tls/<< tls.privateKey >>"},
        {verify, verify_peer},
        << option >>
<% endfor %>
    ].
<% for file, script in [("rabbitmq-env.conf", "environment.sh"), ("start.sh", "start.sh"), ("drain.sh", "drain.sh"), ("memory.sh", "memory.sh"), ("programs.sh", "programs.sh"), ("volume.sh", "volume.sh")] %>
  << file >>: |
    {{- .Files.Get "scripts/<< script >>" | trim | replace "\n\n" "\n" | nindent 4 }}
<% endfor %>
---
# The agent rereads these files, so changing them restarts nothing.
apiVersion: v1
kind: ConfigMap
<< metadata("{{ $name }}-agent", "server") >>
data:
  replicas: {{ .Values.replicas | quote }}
  username: {{ .Values.authentication.username | quote }}
  version: {{ .Values.version | quote }}
  {{- $queueType := get .Values.tuning.configuration "default_queue_type" }}
  {{- range .Values.topology.vhosts }}
  {{- if eq .name "/" }}{{ $queueType = default "quorum" .defaultQueueType }}{{ end }}
  {{- end }}
  queue-type: {{ quote $queueType }}
