{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* The ConfigMaps of the server and of the agent. */}}
{{/* The chart's rabbitmq.conf settings, as YAML. tuning.configuration can override those that are not reserved. */}}
{{- define "rabbitmq@0.8.0.settings" -}}
{{- $memory := mul (include "rabbitmq@0.8.0.mebibytes" .Values.server.resources.limits.memory) 1048576 }}
{{- $watermark := mul (include "rabbitmq@0.8.0.watermarkMebibytes" .) 1048576 }}
{{- $diskFree := mul (include "rabbitmq@0.8.0.mebibytes" .Values.tuning.diskFreeLimit) 1048576 }}
cluster_name: {{ include "rabbitmq@0.8.0.fullName" . }}.{{ .Release.Namespace }}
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
management.tcp.port: 15672
{{- if has .Values.version (list "3.13" "4.0" "4.1" "4.2") }}
cluster_partition_handling: pause_minority
{{- else if .Values.tuning.permitDeprecatedFeatures }}
deprecated_features.permit.amqp_address_v1: true
deprecated_features.permit.amqp_filter_set_bug: true
deprecated_features.permit.global_qos: true
deprecated_features.permit.queue_master_locator: true
deprecated_features.permit.transient_nonexcl_queues: true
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
listeners.ssl.default: 5671
ssl_options.cacertfile: /etc/rabbitmq-tls/ca.crt
ssl_options.certfile: /etc/rabbitmq-tls/tls.crt
ssl_options.keyfile: /etc/rabbitmq-tls/tls.key
ssl_options.verify: {{ ternary "verify_peer" "verify_none" .Values.tls.verifyClients }}
ssl_options.fail_if_no_peer_cert: {{ .Values.tls.verifyClients }}
management.ssl.port: 15671
management.ssl.cacertfile: /etc/rabbitmq-tls/ca.crt
management.ssl.certfile: /etc/rabbitmq-tls/tls.crt
management.ssl.keyfile: /etc/rabbitmq-tls/tls.key
{{- end }}
{{- if contains "_mqtt" (join " " .Values.plugins) }}
{{- if .Values.tls.enforced }}
mqtt.listeners.tcp: none
{{- end }}
{{- if .Values.tls.secretName }}
mqtt.listeners.ssl.default: 8883
{{- end }}
{{- end }}
{{- if contains "_stomp" (join " " .Values.plugins) }}
{{- if .Values.tls.enforced }}
stomp.listeners.tcp: none
{{- end }}
{{- if .Values.tls.secretName }}
stomp.listeners.ssl.default: 61614
{{- end }}
{{- end }}
{{- if contains "_stream" (join " " .Values.plugins) }}
stream.advertised_host: $(MIDSHIPS_POD_NAME).{{ include "rabbitmq@0.8.0.nodeDomain" . }}
{{- if .Values.tls.enforced }}
stream.listeners.tcp: none
{{- end }}
{{- if .Values.tls.secretName }}
stream.listeners.ssl.default: 5551
{{- end }}
{{- end }}
{{- if contains "_web_mqtt" (join " " .Values.plugins) }}
{{- if .Values.tls.enforced }}
web_mqtt.tcp.listener: none
{{- end }}
{{- if .Values.tls.secretName }}
web_mqtt.ssl.port: 15676
web_mqtt.ssl.cacertfile: /etc/rabbitmq-tls/ca.crt
web_mqtt.ssl.certfile: /etc/rabbitmq-tls/tls.crt
web_mqtt.ssl.keyfile: /etc/rabbitmq-tls/tls.key
{{- end }}
{{- end }}
{{- if contains "_web_stomp" (join " " .Values.plugins) }}
{{- if .Values.tls.enforced }}
web_stomp.tcp.listener: none
{{- end }}
{{- if .Values.tls.secretName }}
web_stomp.ssl.port: 15673
web_stomp.ssl.cacertfile: /etc/rabbitmq-tls/ca.crt
web_stomp.ssl.certfile: /etc/rabbitmq-tls/tls.crt
web_stomp.ssl.keyfile: /etc/rabbitmq-tls/tls.key
{{- end }}
{{- end }}
{{- end }}

{{/* The files that a node reads at startup. They must not depend on the node count, the volume size or the topology. */}}
{{- define "rabbitmq@0.8.0.configuration" -}}
{{- $settings := include "rabbitmq@0.8.0.settings" . | fromYaml }}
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
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "server" "name" (print $name "-server")) $) | nindent 2 }}
data:
  {{- include "rabbitmq@0.8.0.configuration" . | nindent 2 }}
  inetrc-ipv6: |
    {inet6, true}.
  inter-node-tls.config: |
    [
      {server, [
        {cacertfile, "/etc/rabbitmq-tls/ca.crt"},
        {certfile, "/etc/rabbitmq-tls/tls.crt"},
        {keyfile, "/etc/rabbitmq-tls/tls.key"},
        {verify, verify_peer},
        {fail_if_no_peer_cert, true}]},
      {client, [
        {cacertfile, "/etc/rabbitmq-tls/ca.crt"},
        {certfile, "/etc/rabbitmq-tls/tls.crt"},
        {keyfile, "/etc/rabbitmq-tls/tls.key"},
        {verify, verify_peer},
        {customize_hostname_check, [{match_fun, fun erlang:'=/='/2}]}, {server_name_indication, disable}]}
    ].
  rabbitmq-env.conf: |
    {{- .Files.Get "scripts/environment.sh" | trim | replace "\n\n" "\n" | nindent 4 }}
  start.sh: |
    {{- .Files.Get "scripts/start.sh" | trim | replace "\n\n" "\n" | nindent 4 }}
  drain.sh: |
    {{- .Files.Get "scripts/drain.sh" | trim | replace "\n\n" "\n" | nindent 4 }}
  memory.sh: |
    {{- .Files.Get "scripts/memory.sh" | trim | replace "\n\n" "\n" | nindent 4 }}
  programs.sh: |
    {{- .Files.Get "scripts/programs.sh" | trim | replace "\n\n" "\n" | nindent 4 }}
  volume.sh: |
    {{- .Files.Get "scripts/volume.sh" | trim | replace "\n\n" "\n" | nindent 4 }}
---
# The agent rereads these files, so changing them restarts nothing.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "server" "name" (print $name "-agent")) $) | nindent 2 }}
data:
  replicas: {{ .Values.replicas | quote }}
  username: {{ .Values.authentication.username | quote }}
  version: {{ .Values.version | quote }}
  {{- $queueType := get .Values.tuning.configuration "default_queue_type" }}
  {{- range .Values.topology.vhosts }}
  {{- if eq .name "/" }}{{ $queueType = default "quorum" .defaultQueueType }}{{ end }}
  {{- end }}
  queue-type: {{ quote $queueType }}
