{{/* Cross-field validation. Each rule writes a line `path|found` per violation. */}}

{{- define "rabbitmq.integerArguments" -}}
consumer-timeout delivery-limit expires initial-cluster-size max-length max-length-bytes max-priority message-ttl quorum-initial-group-size stream-filter-size-bytes stream-max-segment-size-bytes target-group-size
{{- end }}

{{- define "rabbitmq.rule.replicas-are-odd.replicas" -}}
{{- if (and (ne (int $.Values.replicas) 0) (eq (mod (int $.Values.replicas) 2) 0)) }}
replicas|{{ (int $.Values.replicas) }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.replicas-are-odd.queues.replicas" -}}
{{- if (and (ne (int $.Values.queues.replicas) 0) (eq (mod (int $.Values.queues.replicas) 2) 0)) }}
queues.replicas|{{ (int $.Values.queues.replicas) }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.majority-survives-zone-loss.replicas" -}}
{{- if (and $.Values.zones.enabled (ge (mul (div (add (int $.Values.replicas) (int $.Values.zones.count) -1) (int $.Values.zones.count)) 2) (int $.Values.replicas))) }}
replicas|{{ (printf "%v of %v members in one of %v zones" (div (add (int $.Values.replicas) (int $.Values.zones.count) -1) (int $.Values.zones.count)) (int $.Values.replicas) (int $.Values.zones.count)) }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.queues-survive-zone-loss" -}}
{{- if (and $.Values.zones.enabled (ne (int $.Values.queues.replicas) 0) (ge (mul (div (add (int $.Values.replicas) (int $.Values.zones.count) -1) (int $.Values.zones.count)) 2) (int $.Values.queues.replicas))) }}
queues.replicas|{{ (printf "%v with %v nodes in one zone" (int $.Values.queues.replicas) (div (add (int $.Values.replicas) (int $.Values.zones.count) -1) (int $.Values.zones.count))) }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.cluster-needs-persistent-volumes" -}}
{{- if (and (gt (int $.Values.replicas) 1) (eq $.Values.persistence.storage.mode "EmptyDir")) }}
persistence.storage.mode|{{ $.Values.persistence.storage.mode }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.volume-exceeds-free-limit" -}}
{{- if (lt (include "rabbitmq.mebibytes" $.Values.persistence.storage.size | int) (mul (include "rabbitmq.mebibytes" $.Values.tuning.diskFreeLimit | int) 2)) }}
persistence.storage.size|{{ $.Values.persistence.storage.size }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.watermark-exceeds-idle-memory" -}}
{{- if (and (lt (include "rabbitmq.watermarkMebibytes" $ | int) 200) (or (lt (include "rabbitmq.mebibytes" $.Values.server.resources.limits.memory | int) 256) (lt (int $.Values.tuning.memoryPercent) 60))) }}
server.resources.limits.memory|{{ (printf "a watermark of %vMi" (include "rabbitmq.watermarkMebibytes" $ | int)) }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.khepri-needs-version-4" -}}
{{- if (and $.Values.featureFlags.khepri (eq $.Values.version "3.13")) }}
featureFlags.khepri|{{ $.Values.featureFlags.khepri }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.image-matches-version" -}}
{{- $name := trimPrefix "v" .Values.server.image.tag }}
{{- if and (regexMatch "^([345]|latest|alpine|management)([.@-]|$)" $name) (ne (regexFind "^[0-9]+[.][0-9]+" $name) .Values.version) }}
server.image.tag|{{ .Values.server.image.tag }} with version {{ .Values.version }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.client-verification-needs-tls" -}}
{{- if (and $.Values.tls.verifyClients (or (not $.Values.tls.secretName) (or (contains "_web_mqtt" (toRawJson $.Values.plugins)) (contains "_web_stomp" (toRawJson $.Values.plugins))))) }}
tls.verifyClients|{{ $.Values.tls.verifyClients }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.node-ports-are-valid.outside.nodePort" -}}
{{- if (and (ne (int $.Values.outside.nodePort) 0) (or (and (ne (int $.Values.outside.nodePort) 0) (lt (int $.Values.outside.nodePort) 30000)) (eq (int $.Values.outside.nodePort) (int $.Values.outside.tlsNodePort)))) }}
outside.nodePort|{{ (int $.Values.outside.nodePort) }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.node-ports-are-valid.outside.tlsNodePort" -}}
{{- if (and (ne (int $.Values.outside.tlsNodePort) 0) (or (and (ne (int $.Values.outside.tlsNodePort) 0) (lt (int $.Values.outside.tlsNodePort) 30000)) (eq (int $.Values.outside.nodePort) (int $.Values.outside.tlsNodePort)))) }}
outside.tlsNodePort|{{ (int $.Values.outside.tlsNodePort) }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.deadline-covers-estimate" -}}
{{- if (and (ne (int $.Values.hook.deadlineSeconds) 0) (lt (int $.Values.hook.deadlineSeconds) (include "rabbitmq.estimateSeconds" $ | int))) }}
hook.deadlineSeconds|{{ (printf "%v s with an estimate of %v s" (int $.Values.hook.deadlineSeconds) (include "rabbitmq.estimateSeconds" $ | int)) }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.names-fit" -}}
{{- if (gt (len (printf "%v-server" (include "rabbitmq.fullName" $))) 52) }}
Release.Name|{{ (printf "%v with %v characters" (printf "%v-server" (include "rabbitmq.fullName" $)) (len (printf "%v-server" (include "rabbitmq.fullName" $)))) }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.configuration-is-not-owned" -}}
{{- range $key, $value := $.Values.tuning.configuration }}
{{- if (regexMatch (print "^(" (regexQuoteMeta "cluster_formation cluster_partition_handling default_pass default_permissions default_user default_user_tags default_vhost definitions disk_free_limit distribution.listener listeners load_definitions management.disable_basic_auth management.disable_stats management.listener management.load_definitions management.path_prefix management.ssl.cacertfile management.ssl.certfile management.ssl.keyfile management.ssl.port management.tcp management_agent.disable_metrics_collector mqtt.listeners prometheus.path prometheus.tcp quorum_queue.continuous_membership_reconciliation ssl_options.cacertfile ssl_options.certfile ssl_options.fail_if_no_peer_cert ssl_options.keyfile ssl_options.verify stomp.listeners stream.listeners total_memory_available_override_value vm_memory_high_watermark web_mqtt.ssl.port web_mqtt.tcp.listener web_mqtt.tcp.port web_stomp.ssl.port web_stomp.tcp.listener web_stomp.tcp.port" | replace " " "|") ")([.]|$)") $key) }}
tuning.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.configuration-keys-exist" -}}
{{- range $key, $value := $.Values.tuning.configuration }}
{{- if (and (not (or $.Values.server.image.repository $.Values.server.pod.volumeMounts)) (not (regexMatch (print "^(" (regexQuoteMeta "amqp10_client amqp1_0 amqp_client anonymous_login_pass anonymous_login_user auth_backends auth_cache auth_http auth_ldap auth_mechanisms auth_oauth2 aws background_gc_enabled background_gc_target_interval channel_interceptor channel_max channel_max_per_node channel_tx_message_max classic_queue cluster_exchange_limit cluster_formation cluster_keepalive_interval cluster_name cluster_partition_handling cluster_queue_limit cluster_tags collect_statistics collect_statistics_interval connection_max consumer_disconnected_timeout consumer_max_per_channel consumer_timeout credential_validator credentials_obfuscation default_limits default_pass default_permissions default_policies default_queue_type default_user default_user_tags default_users default_vhost default_worker_pool_size definitions delegate_count deprecated_features disk_free_limit distribution erlang event_exchange exchange_types federation frame_max handshake_timeout heartbeat hipe_compile http_dispatch initial_frame_max link_max_per_session listeners load_definitions log loopback_users management management_agent max_channels_per_connection max_connections max_message_size memory_monitor_interval message_interceptors message_store_shutdown_timeout metadata_store mirroring_sync_batch_size mirroring_sync_max_throughput mnesia_table_loading_retry_limit mnesia_table_loading_retry_timeout motd_file mqtt net_ticktime node_tags num_acceptors password_hashing_module prevent_startup_if_node_was_reset product prometheus proxy_protocol queue_index_embed_msgs_below queue_leader_locator queue_master_locator queue_types quorum_queue raft ranch_connection_max reverse_dns_lookups runtime_parameters session_max_per_connection shovel socket_writer ssl_allow_poodle_attack ssl_cert_login_from ssl_cert_login_san_index ssl_cert_login_san_type ssl_handshake_timeout ssl_options stomp stream sysmon_handler tcp_listen_options total_memory_available_override_value tracing trust_store vhost_max vhost_restart_strategy vm_memory_calculation_strategy vm_memory_high_watermark vm_memory_high_watermark_paging_ratio web_mqtt web_stomp" | replace " " "|") ")([.]|$)") $key))) }}
tuning.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.configuration-has-values" -}}
{{- range $key, $value := $.Values.tuning.configuration }}
{{- if (not (trim (toString $value))) }}
tuning.configuration.{{ $key }}|{{ "no value" }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.plugins-exist" -}}
{{- range $index, $item := $.Values.plugins }}
{{- if (and (not (or $.Values.server.image.repository $.Values.server.pod.volumeMounts)) (not (and (or (hasPrefix "rabbitmq_" (default "" $item | toString))) (regexMatch (print "^(" (regexQuoteMeta "amqp1_0 auth_backend_cache auth_backend_http auth_backend_internal_loopback auth_backend_ldap auth_backend_oauth2 auth_mechanism_ssl consistent_hash_exchange event_exchange exchange_federation federation federation_management federation_prometheus jms_topic_exchange management management_agent mqtt prometheus queue_federation random_exchange recent_history_exchange sharding shovel shovel_management shovel_prometheus stomp stream stream_management top tracing trust_store web_dispatch web_mqtt web_mqtt_examples web_stomp web_stomp_examples" | replace " " "|") ")([.]|$)") (trimPrefix "rabbitmq_" (default "" $item | toString)))))) }}
plugins[{{ $index }}]|{{ (default "" $item | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.topology-entries-are-unique.vhosts" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.topology.vhosts }}
{{- $identity := (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default (printf "%v\n%v" (default "" $item.user | toString) (default "" $item.exchange | toString)) (default "" $item.name | toString))) }}
{{- if (hasKey $seen $identity) }}
{{- if (eq "vhosts" "permissions" "topicPermissions") }}
topology.vhosts[{{ $index }}].user|{{ (default "" $item.user | toString) }}
{{- else if true }}
topology.vhosts[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.topology-entries-are-unique.users" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.topology.users }}
{{- $identity := (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default (printf "%v\n%v" (default "" $item.user | toString) (default "" $item.exchange | toString)) (default "" $item.name | toString))) }}
{{- if (hasKey $seen $identity) }}
{{- if (eq "users" "permissions" "topicPermissions") }}
topology.users[{{ $index }}].user|{{ (default "" $item.user | toString) }}
{{- else if true }}
topology.users[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.topology-entries-are-unique.permissions" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.topology.permissions }}
{{- $identity := (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default (printf "%v\n%v" (default "" $item.user | toString) (default "" $item.exchange | toString)) (default "" $item.name | toString))) }}
{{- if (hasKey $seen $identity) }}
{{- if (eq "permissions" "permissions" "topicPermissions") }}
topology.permissions[{{ $index }}].user|{{ (default "" $item.user | toString) }}
{{- else if true }}
topology.permissions[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.topology-entries-are-unique.policies" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.topology.policies }}
{{- $identity := (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default (printf "%v\n%v" (default "" $item.user | toString) (default "" $item.exchange | toString)) (default "" $item.name | toString))) }}
{{- if (hasKey $seen $identity) }}
{{- if (eq "policies" "permissions" "topicPermissions") }}
topology.policies[{{ $index }}].user|{{ (default "" $item.user | toString) }}
{{- else if true }}
topology.policies[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.topology-entries-are-unique.exchanges" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.topology.exchanges }}
{{- $identity := (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default (printf "%v\n%v" (default "" $item.user | toString) (default "" $item.exchange | toString)) (default "" $item.name | toString))) }}
{{- if (hasKey $seen $identity) }}
{{- if (eq "exchanges" "permissions" "topicPermissions") }}
topology.exchanges[{{ $index }}].user|{{ (default "" $item.user | toString) }}
{{- else if true }}
topology.exchanges[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.topology-entries-are-unique.queues" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.topology.queues }}
{{- $identity := (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default (printf "%v\n%v" (default "" $item.user | toString) (default "" $item.exchange | toString)) (default "" $item.name | toString))) }}
{{- if (hasKey $seen $identity) }}
{{- if (eq "queues" "permissions" "topicPermissions") }}
topology.queues[{{ $index }}].user|{{ (default "" $item.user | toString) }}
{{- else if true }}
topology.queues[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.topology-entries-are-unique.federationUpstreams" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.topology.federationUpstreams }}
{{- $identity := (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default (printf "%v\n%v" (default "" $item.user | toString) (default "" $item.exchange | toString)) (default "" $item.name | toString))) }}
{{- if (hasKey $seen $identity) }}
{{- if (eq "federationUpstreams" "permissions" "topicPermissions") }}
topology.federationUpstreams[{{ $index }}].user|{{ (default "" $item.user | toString) }}
{{- else if true }}
topology.federationUpstreams[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.topology-entries-are-unique.topicPermissions" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.topology.topicPermissions }}
{{- $identity := (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default (printf "%v\n%v" (default "" $item.user | toString) (default "" $item.exchange | toString)) (default "" $item.name | toString))) }}
{{- if (hasKey $seen $identity) }}
{{- if (eq "topicPermissions" "permissions" "topicPermissions") }}
topology.topicPermissions[{{ $index }}].user|{{ (default "" $item.user | toString) }}
{{- else if true }}
topology.topicPermissions[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.topology-entries-are-unique.shovels" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.topology.shovels }}
{{- $identity := (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default (printf "%v\n%v" (default "" $item.user | toString) (default "" $item.exchange | toString)) (default "" $item.name | toString))) }}
{{- if (hasKey $seen $identity) }}
{{- if (eq "shovels" "permissions" "topicPermissions") }}
topology.shovels[{{ $index }}].user|{{ (default "" $item.user | toString) }}
{{- else if true }}
topology.shovels[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.vhosts-are-declared.permissions" -}}
{{- $vhosts := dict }}
{{- range $index, $item := $.Values.topology.vhosts }}
{{- $_ := set $vhosts (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.permissions }}
{{- if (and (not (eq (default "/" (default "" $item.vhost | toString)) "/")) (not (hasKey $vhosts (default "/" (default "" $item.vhost | toString))))) }}
topology.permissions[{{ $index }}].vhost|{{ (default "/" (default "" $item.vhost | toString)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.vhosts-are-declared.policies" -}}
{{- $vhosts := dict }}
{{- range $index, $item := $.Values.topology.vhosts }}
{{- $_ := set $vhosts (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.policies }}
{{- if (and (not (eq (default "/" (default "" $item.vhost | toString)) "/")) (not (hasKey $vhosts (default "/" (default "" $item.vhost | toString))))) }}
topology.policies[{{ $index }}].vhost|{{ (default "/" (default "" $item.vhost | toString)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.vhosts-are-declared.exchanges" -}}
{{- $vhosts := dict }}
{{- range $index, $item := $.Values.topology.vhosts }}
{{- $_ := set $vhosts (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.exchanges }}
{{- if (and (not (eq (default "/" (default "" $item.vhost | toString)) "/")) (not (hasKey $vhosts (default "/" (default "" $item.vhost | toString))))) }}
topology.exchanges[{{ $index }}].vhost|{{ (default "/" (default "" $item.vhost | toString)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.vhosts-are-declared.queues" -}}
{{- $vhosts := dict }}
{{- range $index, $item := $.Values.topology.vhosts }}
{{- $_ := set $vhosts (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.queues }}
{{- if (and (not (eq (default "/" (default "" $item.vhost | toString)) "/")) (not (hasKey $vhosts (default "/" (default "" $item.vhost | toString))))) }}
topology.queues[{{ $index }}].vhost|{{ (default "/" (default "" $item.vhost | toString)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.vhosts-are-declared.bindings" -}}
{{- $vhosts := dict }}
{{- range $index, $item := $.Values.topology.vhosts }}
{{- $_ := set $vhosts (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.bindings }}
{{- if (and (not (eq (default "/" (default "" $item.vhost | toString)) "/")) (not (hasKey $vhosts (default "/" (default "" $item.vhost | toString))))) }}
topology.bindings[{{ $index }}].vhost|{{ (default "/" (default "" $item.vhost | toString)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.vhosts-are-declared.federationUpstreams" -}}
{{- $vhosts := dict }}
{{- range $index, $item := $.Values.topology.vhosts }}
{{- $_ := set $vhosts (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.federationUpstreams }}
{{- if (and (not (eq (default "/" (default "" $item.vhost | toString)) "/")) (not (hasKey $vhosts (default "/" (default "" $item.vhost | toString))))) }}
topology.federationUpstreams[{{ $index }}].vhost|{{ (default "/" (default "" $item.vhost | toString)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.vhosts-are-declared.topicPermissions" -}}
{{- $vhosts := dict }}
{{- range $index, $item := $.Values.topology.vhosts }}
{{- $_ := set $vhosts (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.topicPermissions }}
{{- if (and (not (eq (default "/" (default "" $item.vhost | toString)) "/")) (not (hasKey $vhosts (default "/" (default "" $item.vhost | toString))))) }}
topology.topicPermissions[{{ $index }}].vhost|{{ (default "/" (default "" $item.vhost | toString)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.vhosts-are-declared.shovels" -}}
{{- $vhosts := dict }}
{{- range $index, $item := $.Values.topology.vhosts }}
{{- $_ := set $vhosts (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.shovels }}
{{- if (and (not (eq (default "/" (default "" $item.vhost | toString)) "/")) (not (hasKey $vhosts (default "/" (default "" $item.vhost | toString))))) }}
topology.shovels[{{ $index }}].vhost|{{ (default "/" (default "" $item.vhost | toString)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.users-are-declared.permissions" -}}
{{- $users := dict }}
{{- range $index, $item := $.Values.topology.users }}
{{- $_ := set $users (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.permissions }}
{{- if (not (hasKey $users (default "" $item.user | toString))) }}
topology.permissions[{{ $index }}].user|{{ (default "" $item.user | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.users-are-declared.topicPermissions" -}}
{{- $users := dict }}
{{- range $index, $item := $.Values.topology.users }}
{{- $_ := set $users (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.topicPermissions }}
{{- if (not (hasKey $users (default "" $item.user | toString))) }}
topology.topicPermissions[{{ $index }}].user|{{ (default "" $item.user | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.binding-ends-are-declared.source" -}}
{{- $queues := dict }}
{{- range $index, $item := $.Values.topology.queues }}
{{- $_ := set $queues (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.name | toString)) 1 }}
{{- end }}
{{- $exchanges := dict }}
{{- range $index, $item := $.Values.topology.exchanges }}
{{- $_ := set $exchanges (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.name | toString)) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.bindings }}
{{- if (not (ternary (hasKey $queues (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.source | toString))) (or (hasKey $exchanges (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.source | toString))) (eq (default "" $item.source | toString) "amq.direct" "amq.fanout" "amq.headers" "amq.match" "amq.topic") (or (hasPrefix "amq.rabbitmq." (default "" $item.source | toString)))) (not (or (eq "source" "source") (eq (default "" $item.destinationType | toString) "exchange"))))) }}
topology.bindings[{{ $index }}].source|{{ (default "" $item.source | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.binding-ends-are-declared.destination" -}}
{{- $queues := dict }}
{{- range $index, $item := $.Values.topology.queues }}
{{- $_ := set $queues (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.name | toString)) 1 }}
{{- end }}
{{- $exchanges := dict }}
{{- range $index, $item := $.Values.topology.exchanges }}
{{- $_ := set $exchanges (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.name | toString)) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.bindings }}
{{- if (not (ternary (hasKey $queues (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.destination | toString))) (or (hasKey $exchanges (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.destination | toString))) (eq (default "" $item.destination | toString) "amq.direct" "amq.fanout" "amq.headers" "amq.match" "amq.topic") (or (hasPrefix "amq.rabbitmq." (default "" $item.destination | toString)))) (not (or (eq "destination" "source") (eq (default "" $item.destinationType | toString) "exchange"))))) }}
topology.bindings[{{ $index }}].destination|{{ (default "" $item.destination | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.usernames-are-not-reserved" -}}
{{- range $index, $item := $.Values.topology.users }}
{{- if (or (eq (default "" $item.name | toString) "midships") (eq (default "" $item.name | toString) $.Values.authentication.username)) }}
topology.users[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- if (eq $.Values.authentication.username "midships") }}
authentication.username|{{ $.Values.authentication.username }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.names-are-not-reserved.exchanges" -}}
{{- range $index, $item := $.Values.topology.exchanges }}
{{- if (or (or (hasPrefix "amq." (default "" $item.name | toString))) (gt (len (default "" $item.name | toString)) 255)) }}
topology.exchanges[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.names-are-not-reserved.queues" -}}
{{- range $index, $item := $.Values.topology.queues }}
{{- if (or (or (hasPrefix "amq." (default "" $item.name | toString))) (gt (len (default "" $item.name | toString)) 255)) }}
topology.queues[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.arguments-are-integers.policies" -}}
{{- $field := ternary "definition" "arguments" (eq "policies" "policies") }}
{{- $keys := include "rabbitmq.integerArguments" . | splitList " " }}
{{- range $index, $entry := .Values.topology.policies }}
{{- range $key, $value := get $entry $field | default (dict) }}
{{- $text := toRawJson $value | trimAll `"` }}
{{- if and (has (trimPrefix "x-" $key) $keys) (not (regexMatch "^[+]?[0-9]+$" $text)) (not (and (hasSuffix "delivery-limit" $key) (eq $text "-1"))) }}
topology.policies[{{ $index }}].{{ $field }}.{{ $key }}|{{ $text }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.arguments-are-integers.queues" -}}
{{- $field := ternary "definition" "arguments" (eq "queues" "policies") }}
{{- $keys := include "rabbitmq.integerArguments" . | splitList " " }}
{{- range $index, $entry := .Values.topology.queues }}
{{- range $key, $value := get $entry $field | default (dict) }}
{{- $text := toRawJson $value | trimAll `"` }}
{{- if and (has (trimPrefix "x-" $key) $keys) (not (regexMatch "^[+]?[0-9]+$" $text)) (not (and (hasSuffix "delivery-limit" $key) (eq $text "-1"))) }}
topology.queues[{{ $index }}].{{ $field }}.{{ $key }}|{{ $text }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.queue-type-is-consistent" -}}
{{- range $index, $item := $.Values.topology.queues }}
{{- if (and (hasKey (default (dict) $item.arguments) "x-queue-type") (not (eq (toRawJson (get $item.arguments "x-queue-type")) (printf "\"%v\"" (default "quorum" (default "" $item.type | toString)))))) }}
topology.queues[{{ $index }}].arguments.x-queue-type|{{ (toRawJson (get $item.arguments "x-queue-type")) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.policy-keys-are-valid" -}}
{{- range $index, $item := $.Values.topology.policies }}
{{- if (not $item.definition) }}
topology.policies[{{ $index }}].definition|{{ "no keys" }}
{{- end }}
{{- range $key, $value := $item.definition }}
{{- if (or (or (hasPrefix "x-" $key)) (and (or (hasPrefix "ha-" $key)) (not (eq $.Values.version "3.13")))) }}
topology.policies[{{ $index }}].definition.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.upstreams-are-declared" -}}
{{- $upstreams := dict }}
{{- range $index, $item := $.Values.topology.federationUpstreams }}
{{- $_ := set $upstreams (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (toRawJson $item.name)) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.policies }}
{{- if (and (hasKey (default (dict) $item.definition) "federation-upstream") (not (hasKey $upstreams (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (toRawJson (get $item.definition "federation-upstream")))))) }}
topology.policies[{{ $index }}].definition.federation-upstream|{{ (toRawJson (get $item.definition "federation-upstream")) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.topology-plugins-are-enabled.exchanges" -}}
{{- range $index, $_ := .Values.topology.exchanges }}
{{- $needed := "" }}
{{- if or (eq "exchanges" "federationUpstreams") (hasKey (default (dict) .definition) "federation-upstream-set") }}
{{- $needed = "rabbitmq_federation" }}
{{- else if eq "exchanges" "shovels" }}
{{- $needed = "rabbitmq_shovel" }}
{{- else if and (eq (default "" .type) "x-modulus-hash") (semverCompare "<4.3" $.Values.version) }}
{{- $needed = "rabbitmq_sharding" }}
{{- else if eq (default "" .type) "x-modulus-hash" "x-local-random" }}
{{- else if eq (default "" .type) "x-message-deduplication" }}
{{- $needed = "rabbitmq_message_deduplication" }}
{{- else if hasPrefix "x-" (default "" .type) }}
{{- $needed = printf "rabbitmq_%s_exchange" (trimPrefix "x-" .type | replace "-" "_") }}
{{- end }}
{{- if not (contains (print " " $needed) (print " " (join " " $.Values.plugins))) }}
topology.exchanges[{{ $index }}]|an entry that needs {{ $needed }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.topology-plugins-are-enabled.policies" -}}
{{- range $index, $_ := .Values.topology.policies }}
{{- $needed := "" }}
{{- if or (eq "policies" "federationUpstreams") (hasKey (default (dict) .definition) "federation-upstream-set") }}
{{- $needed = "rabbitmq_federation" }}
{{- else if eq "policies" "shovels" }}
{{- $needed = "rabbitmq_shovel" }}
{{- else if and (eq (default "" .type) "x-modulus-hash") (semverCompare "<4.3" $.Values.version) }}
{{- $needed = "rabbitmq_sharding" }}
{{- else if eq (default "" .type) "x-modulus-hash" "x-local-random" }}
{{- else if eq (default "" .type) "x-message-deduplication" }}
{{- $needed = "rabbitmq_message_deduplication" }}
{{- else if hasPrefix "x-" (default "" .type) }}
{{- $needed = printf "rabbitmq_%s_exchange" (trimPrefix "x-" .type | replace "-" "_") }}
{{- end }}
{{- if not (contains (print " " $needed) (print " " (join " " $.Values.plugins))) }}
topology.policies[{{ $index }}]|an entry that needs {{ $needed }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.topology-plugins-are-enabled.federationUpstreams" -}}
{{- range $index, $_ := .Values.topology.federationUpstreams }}
{{- $needed := "" }}
{{- if or (eq "federationUpstreams" "federationUpstreams") (hasKey (default (dict) .definition) "federation-upstream-set") }}
{{- $needed = "rabbitmq_federation" }}
{{- else if eq "federationUpstreams" "shovels" }}
{{- $needed = "rabbitmq_shovel" }}
{{- else if and (eq (default "" .type) "x-modulus-hash") (semverCompare "<4.3" $.Values.version) }}
{{- $needed = "rabbitmq_sharding" }}
{{- else if eq (default "" .type) "x-modulus-hash" "x-local-random" }}
{{- else if eq (default "" .type) "x-message-deduplication" }}
{{- $needed = "rabbitmq_message_deduplication" }}
{{- else if hasPrefix "x-" (default "" .type) }}
{{- $needed = printf "rabbitmq_%s_exchange" (trimPrefix "x-" .type | replace "-" "_") }}
{{- end }}
{{- if not (contains (print " " $needed) (print " " (join " " $.Values.plugins))) }}
topology.federationUpstreams[{{ $index }}]|an entry that needs {{ $needed }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.topology-plugins-are-enabled.shovels" -}}
{{- range $index, $_ := .Values.topology.shovels }}
{{- $needed := "" }}
{{- if or (eq "shovels" "federationUpstreams") (hasKey (default (dict) .definition) "federation-upstream-set") }}
{{- $needed = "rabbitmq_federation" }}
{{- else if eq "shovels" "shovels" }}
{{- $needed = "rabbitmq_shovel" }}
{{- else if and (eq (default "" .type) "x-modulus-hash") (semverCompare "<4.3" $.Values.version) }}
{{- $needed = "rabbitmq_sharding" }}
{{- else if eq (default "" .type) "x-modulus-hash" "x-local-random" }}
{{- else if eq (default "" .type) "x-message-deduplication" }}
{{- $needed = "rabbitmq_message_deduplication" }}
{{- else if hasPrefix "x-" (default "" .type) }}
{{- $needed = printf "rabbitmq_%s_exchange" (trimPrefix "x-" .type | replace "-" "_") }}
{{- end }}
{{- if not (contains (print " " $needed) (print " " (join " " $.Values.plugins))) }}
topology.shovels[{{ $index }}]|an entry that needs {{ $needed }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.delivery-limit-applies" -}}
{{- range $index, $item := $.Values.topology.queues }}
{{- if (or (and (ne (int $item.deliveryLimit) 0) (not (eq (default "quorum" (default "" $item.type | toString)) "quorum"))) (and (lt (int $item.deliveryLimit) 0) (eq $.Values.version "3.13"))) }}
topology.queues[{{ $index }}].deliveryLimit|{{ (int $item.deliveryLimit) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.dead-letters-have-a-target" -}}
{{- $bound := dict }}
{{- range $index, $item := $.Values.topology.bindings }}
{{- $_ := set $bound (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.source | toString)) 1 }}
{{- end }}
{{- $queues := dict }}
{{- range $index, $item := $.Values.topology.queues }}
{{- $_ := set $queues (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.name | toString)) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.queues }}
{{- if (and (default "" $item.deadLetterExchange | toString) (or (eq (default "quorum" (default "" $item.type | toString)) "stream") (not (hasKey $bound (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.deadLetterExchange | toString)))))) }}
topology.queues[{{ $index }}].deadLetterExchange|{{ (default "" $item.deadLetterExchange | toString) }}
{{- end }}
{{- if (and (default "" $item.deadLetterRoutingKey | toString) (not (default "" $item.deadLetterExchange | toString)) (or (eq (default "quorum" (default "" $item.type | toString)) "stream") (eq (default "" $item.deadLetterRoutingKey | toString) (default "" $item.name | toString)) (not (hasKey $queues (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.deadLetterRoutingKey | toString)))))) }}
topology.queues[{{ $index }}].deadLetterRoutingKey|{{ (default "" $item.deadLetterRoutingKey | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.shovels-have-a-destination" -}}
{{- range $index, $item := $.Values.topology.shovels }}
{{- if (or (and (not $item.sourceSecretName) (not $item.destinationSecretName) (eq (default "" $item.destinationQueue | toString) (default "" $item.sourceQueue | toString))) (eq (not $item.destinationQueue) (not $item.destinationExchange))) }}
topology.shovels[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.migration-has-shovels" -}}
{{- $plugins := dict }}
{{- range $index, $item := $.Values.plugins }}
{{- $_ := set $plugins (default "" $item | toString) 1 }}
{{- end }}
{{- if (and $.Values.migration.enabled (not (hasKey $plugins "rabbitmq_shovel_management"))) }}
plugins|{{ "no rabbitmq_shovel_management" }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.migration-has-ca.managementUrl" -}}
{{- if (and $.Values.migration.enabled (or (hasPrefix "https:" $.Values.migration.managementUrl) (hasPrefix "amqps:" $.Values.migration.managementUrl)) (not $.Values.migration.tlsSecretName)) }}
migration.managementUrl|{{ $.Values.migration.managementUrl }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.migration-has-ca.amqpUrl" -}}
{{- if (and $.Values.migration.enabled (or (hasPrefix "https:" $.Values.migration.amqpUrl) (hasPrefix "amqps:" $.Values.migration.amqpUrl)) (not $.Values.migration.tlsSecretName)) }}
migration.amqpUrl|{{ $.Values.migration.amqpUrl }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.migration-keeps-volumes" -}}
{{- if (and $.Values.migration.enabled $.Values.migration.moveMessages (eq $.Values.persistence.storage.mode "StorageClass") (eq $.Values.persistence.storage.onUninstall "Delete")) }}
persistence.storage.onUninstall|{{ $.Values.persistence.storage.onUninstall }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.hook-can-log-in" -}}
{{- $all := .Values.tuning.configuration }}
{{- $isCached := or (get $all "auth_cache.cached_backend" | toString | hasSuffix "internal") (get $all "auth_cache.cached_backend.authn" | toString | hasSuffix "internal") }}
{{- $hasInternal := false }}
{{- range $key, $value := $all }}
{{- if and (hasPrefix "auth_backends." $key) (not (contains ".authz" $key)) }}
{{- $hasInternal = or $hasInternal (toString $value | hasSuffix "internal") (and $isCached (toString $value | hasSuffix "cache")) }}
{{- end }}
{{- end }}
{{- range $key, $value := $all }}
{{- if or (and (hasPrefix "auth_backends." $key) (not $hasInternal)) (and (eq $key "loopback_users.midships") (eq (toString $value) "true")) }}
tuning.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.secret-settings-are-valid" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.tuning.secretConfiguration }}
{{- $identity := (default "" $item.key | toString) }}
{{- if (or (hasKey $seen $identity) (hasKey (default (dict) $.Values.tuning.configuration) (default "" $item.key | toString)) (regexMatch (print "^(" (regexQuoteMeta "cluster_formation cluster_partition_handling default_pass default_permissions default_user default_user_tags default_vhost definitions disk_free_limit distribution.listener listeners load_definitions management.disable_basic_auth management.disable_stats management.listener management.load_definitions management.path_prefix management.ssl.cacertfile management.ssl.certfile management.ssl.keyfile management.ssl.port management.tcp management_agent.disable_metrics_collector mqtt.listeners prometheus.path prometheus.tcp quorum_queue.continuous_membership_reconciliation ssl_options.cacertfile ssl_options.certfile ssl_options.fail_if_no_peer_cert ssl_options.keyfile ssl_options.verify stomp.listeners stream.listeners total_memory_available_override_value vm_memory_high_watermark web_mqtt.ssl.port web_mqtt.tcp.listener web_mqtt.tcp.port web_stomp.ssl.port web_stomp.tcp.listener web_stomp.tcp.port" | replace " " "|") ")([.]|$)") (default "" $item.key | toString)) (not (or (or $.Values.server.image.repository $.Values.server.pod.volumeMounts) (regexMatch (print "^(" (regexQuoteMeta "amqp10_client amqp1_0 amqp_client anonymous_login_pass anonymous_login_user auth_backends auth_cache auth_http auth_ldap auth_mechanisms auth_oauth2 aws background_gc_enabled background_gc_target_interval channel_interceptor channel_max channel_max_per_node channel_tx_message_max classic_queue cluster_exchange_limit cluster_formation cluster_keepalive_interval cluster_name cluster_partition_handling cluster_queue_limit cluster_tags collect_statistics collect_statistics_interval connection_max consumer_disconnected_timeout consumer_max_per_channel consumer_timeout credential_validator credentials_obfuscation default_limits default_pass default_permissions default_policies default_queue_type default_user default_user_tags default_users default_vhost default_worker_pool_size definitions delegate_count deprecated_features disk_free_limit distribution erlang event_exchange exchange_types federation frame_max handshake_timeout heartbeat hipe_compile http_dispatch initial_frame_max link_max_per_session listeners load_definitions log loopback_users management management_agent max_channels_per_connection max_connections max_message_size memory_monitor_interval message_interceptors message_store_shutdown_timeout metadata_store mirroring_sync_batch_size mirroring_sync_max_throughput mnesia_table_loading_retry_limit mnesia_table_loading_retry_timeout motd_file mqtt net_ticktime node_tags num_acceptors password_hashing_module prevent_startup_if_node_was_reset product prometheus proxy_protocol queue_index_embed_msgs_below queue_leader_locator queue_master_locator queue_types quorum_queue raft ranch_connection_max reverse_dns_lookups runtime_parameters session_max_per_connection shovel socket_writer ssl_allow_poodle_attack ssl_cert_login_from ssl_cert_login_san_index ssl_cert_login_san_type ssl_handshake_timeout ssl_options stomp stream sysmon_handler tcp_listen_options total_memory_available_override_value tracing trust_store vhost_max vhost_restart_strategy vm_memory_calculation_strategy vm_memory_high_watermark vm_memory_high_watermark_paging_ratio web_mqtt web_stomp" | replace " " "|") ")([.]|$)") (default "" $item.key | toString))))) }}
tuning.secretConfiguration[{{ $index }}].key|{{ (default "" $item.key | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.users-have-one-login" -}}
{{- range $index, $item := $.Values.topology.users }}
{{- if (eq (not $item.secretName) (not $item.passwordless)) }}
topology.users[{{ $index }}].secretName|{{ (ternary "neither" "both" (not $item.passwordless)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.definitions-have-one-source" -}}
{{- if (and $.Values.topology.definitions.secretName $.Values.topology.definitions.configMapName) }}
topology.definitions.configMapName|{{ $.Values.topology.definitions.configMapName }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.inter-node-tls-has-certificates" -}}
{{- if (and $.Values.tls.interNode (not $.Values.tls.secretName)) }}
tls.interNode|{{ $.Values.tls.interNode }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.tls-has-certificates.tls" -}}
{{- if (and $.Values.tls.enforced (not $.Values.tls.secretName)) }}
tls.secretName|{{ "no Secret" }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.release-name-makes-services" -}}
{{- if (or (not (regexMatch "^[a-z]" $.Release.Name)) (or (contains "." $.Release.Name))) }}
Release.Name|{{ $.Release.Name }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.requests-are-within-limits.server" -}}
{{- $resources := .Values.server.resources }}
{{- if gt (include "rabbitmq.mebibytes" $resources.requests.memory | int) (include "rabbitmq.mebibytes" $resources.limits.memory | int) }}
server.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "rabbitmq.quantity" $request | float64) (include "rabbitmq.quantity" $limit | float64)) }}
server.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "rabbitmq.thousandths" $resources.requests.cpu | int) (include "rabbitmq.thousandths" $resources.limits.cpu | int) }}
server.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.requests-are-within-limits.agent" -}}
{{- $resources := .Values.agent.resources }}
{{- if gt (include "rabbitmq.mebibytes" $resources.requests.memory | int) (include "rabbitmq.mebibytes" $resources.limits.memory | int) }}
agent.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "rabbitmq.quantity" $request | float64) (include "rabbitmq.quantity" $limit | float64)) }}
agent.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "rabbitmq.thousandths" $resources.requests.cpu | int) (include "rabbitmq.thousandths" $resources.limits.cpu | int) }}
agent.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.requests-are-within-limits.hook" -}}
{{- $resources := .Values.hook.resources }}
{{- if gt (include "rabbitmq.mebibytes" $resources.requests.memory | int) (include "rabbitmq.mebibytes" $resources.limits.memory | int) }}
hook.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "rabbitmq.quantity" $request | float64) (include "rabbitmq.quantity" $limit | float64)) }}
hook.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "rabbitmq.thousandths" $resources.requests.cpu | int) (include "rabbitmq.thousandths" $resources.limits.cpu | int) }}
hook.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.labels-are-not-owned.commonLabels" -}}
{{- range $key, $value := $.Values.commonLabels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
commonLabels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.labels-are-not-owned.server.pod.labels" -}}
{{- range $key, $value := $.Values.server.pod.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
server.pod.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.labels-are-not-owned.metrics.serviceMonitor.labels" -}}
{{- range $key, $value := $.Values.metrics.serviceMonitor.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
metrics.serviceMonitor.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.labels-are-not-owned.hook.labels" -}}
{{- range $key, $value := $.Values.hook.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
hook.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.annotations-are-not-hooks.commonAnnotations" -}}
{{- range $key, $value := $.Values.commonAnnotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
commonAnnotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.annotations-are-not-hooks.server.pod.annotations" -}}
{{- range $key, $value := $.Values.server.pod.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
server.pod.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.annotations-are-not-hooks.outside.annotations" -}}
{{- range $key, $value := $.Values.outside.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
outside.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.annotations-are-not-hooks.ingress.annotations" -}}
{{- range $key, $value := $.Values.ingress.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
ingress.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.annotations-are-not-hooks.hook.annotations" -}}
{{- range $key, $value := $.Values.hook.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
hook.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.network-clients-select" -}}
{{- range $index, $item := $.Values.networkPolicy.clients }}
{{- if (and (not $item.namespaces) (not $item.pods) (not $item.cidr)) }}
networkPolicy.clients[{{ $index }}]|{{ "no labels" }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.environment-is-distinct.server" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.server.pod.env }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (or (hasPrefix "MIDSHIPS_" (default "" $item.name | toString))) (eq (default "" $item.name | toString) "HOME" "RABBITMQ_NODENAME" "RABBITMQ_NODE_PORT" "RABBITMQ_DIST_PORT" "RABBITMQ_USE_LONGNAME" "RABBITMQ_MNESIA_BASE" "RABBITMQ_MNESIA_DIR" "RABBITMQ_CONFIG_FILE" "RABBITMQ_CONFIG_FILES" "RABBITMQ_ERLANG_COOKIE" "RABBITMQ_DEFAULT_USER" "RABBITMQ_DEFAULT_PASS" "RABBITMQ_DEFAULT_VHOST" "RABBITMQ_ENABLED_PLUGINS" "RABBITMQ_ENABLED_PLUGINS_FILE" "RABBITMQ_FEATURE_FLAGS" "RABBITMQ_VM_MEMORY_HIGH_WATERMARK") (and (hasKey (default (dict) $item) "value") (hasKey (default (dict) $item) "valueFrom"))) }}
server.pod.env[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.volumes-are-distinct.server" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.server.pod.volumes }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (eq (default "" $item.name | toString) "data" "run" "tmp" "logs" "configuration" "agent" "credentials" "certificates")) }}
server.pod.volumes[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.mounted-volumes-exist.server" -}}
{{- $volumes := dict }}
{{- range $index, $item := $.Values.server.pod.volumes }}
{{- $_ := set $volumes (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.server.pod.volumeMounts }}
{{- if (not (hasKey $volumes (default "" $item.name | toString))) }}
server.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.mounts-are-not-owned.server" -}}
{{- range $index, $item := $.Values.server.pod.volumeMounts }}
{{- if (eq (regexReplaceAll "/+$" (default "" $item.mountPath | toString) "") "/var/lib/rabbitmq" "/var/log/rabbitmq" "/run/midships" "/tmp" "/etc/rabbitmq" "/etc/rabbitmq-tls") }}
server.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.mountPath | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.text-is-printable" -}}
{{- include "rabbitmq.unprintable" (list "" (omit .Values "global")) }}
{{- end }}

{{- define "rabbitmq.rule.alerts-need-metrics" -}}
{{- if (and $.Values.alerts.enabled (not $.Values.metrics.enabled)) }}
alerts.enabled|{{ $.Values.alerts.enabled }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.alerts-need-recent-samples" -}}
{{- if (and $.Values.alerts.enabled (gt (int $.Values.metrics.serviceMonitor.intervalSeconds) 120)) }}
metrics.serviceMonitor.intervalSeconds|{{ (int $.Values.metrics.serviceMonitor.intervalSeconds) }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.alert-labels-are-not-reserved" -}}
{{- range $key, $value := $.Values.alerts.labels }}
{{- if (eq $key "alertname" "alertstate" "severity" "namespace" "release" "chart" "midships_cluster" "pod" "persistentvolumeclaim" "job_name" "node_id" "topic" "consumer_group") }}
alerts.labels.{{ $key }}|{{ "a reserved label" }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.backup-schedule-ranges-ascend" -}}
{{- $schedule := (.Values.backup).schedule | default "" }}
{{- $numbers := dict "sun" 0 "mon" 1 "tue" 2 "wed" 3 "thu" 4 "fri" 5 "sat" 6 "jan" 1 "feb" 2 "mar" 3 "apr" 4 "may" 5 "jun" 6 "jul" 7 "aug" 8 "sep" 9 "oct" 10 "nov" 11 "dec" 12 }}
{{- $descends := false }}
{{- range regexFindAll "[a-z0-9]+-[a-z0-9]+" (lower $schedule) -1 }}
{{- $ends := split "-" . }}
{{- $descends = or $descends (gt (get $numbers $ends._0 | default (atoi $ends._0)) (get $numbers $ends._1 | default (atoi $ends._1))) }}
{{- end }}
{{- if $descends }}
backup.schedule|{{ $schedule }}
{{- end }}
{{- $schedule := ((.Values.backup).drill).schedule | default "" }}
{{- $numbers := dict "sun" 0 "mon" 1 "tue" 2 "wed" 3 "thu" 4 "fri" 5 "sat" 6 "jan" 1 "feb" 2 "mar" 3 "apr" 4 "may" 5 "jun" 6 "jul" 7 "aug" 8 "sep" 9 "oct" 10 "nov" 11 "dec" 12 }}
{{- $descends := false }}
{{- range regexFindAll "[a-z0-9]+-[a-z0-9]+" (lower $schedule) -1 }}
{{- $ends := split "-" . }}
{{- $descends = or $descends (gt (get $numbers $ends._0 | default (atoi $ends._0)) (get $numbers $ends._1 | default (atoi $ends._1))) }}
{{- end }}
{{- if $descends }}
backup.drill.schedule|{{ $schedule }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.schedule-ranges-ascend" -}}
{{- $schedule := (.Values.selfHealing).schedule | default "" }}
{{- $numbers := dict "sun" 0 "mon" 1 "tue" 2 "wed" 3 "thu" 4 "fri" 5 "sat" 6 "jan" 1 "feb" 2 "mar" 3 "apr" 4 "may" 5 "jun" 6 "jul" 7 "aug" 8 "sep" 9 "oct" 10 "nov" 11 "dec" 12 }}
{{- $descends := false }}
{{- range regexFindAll "[a-z0-9]+-[a-z0-9]+" (lower $schedule) -1 }}
{{- $ends := split "-" . }}
{{- $descends = or $descends (gt (get $numbers $ends._0 | default (atoi $ends._0)) (get $numbers $ends._1 | default (atoi $ends._1))) }}
{{- end }}
{{- if $descends }}
selfHealing.schedule|{{ $schedule }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.service-names-are-free" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.extraServices }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (or (eq (default "" $item.name | toString) (include "rabbitmq.fullName" $)) (and (not (eq (trimPrefix (printf "%v-" (include "rabbitmq.fullName" $)) (default "" $item.name | toString)) (default "" $item.name | toString))) (eq (splitList "-" (trimPrefix (printf "%v-" (include "rabbitmq.fullName" $)) (default "" $item.name | toString)) | first) "metrics" "nodes" "outside")))) }}
extraServices[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.env-from-has-one-source.server" -}}
{{- range $index, $item := $.Values.server.pod.envFrom }}
{{- if (eq (not $item.secretRef) (not $item.configMapRef)) }}
server.pod.envFrom[{{ $index }}]|{{ (ternary "no source" "two sources" (not $item.secretRef)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.service-account-is-free" -}}
{{- if (and (not (eq (trimPrefix (printf "%v-" (include "rabbitmq.fullName" $)) $.Values.serviceAccount.name) $.Values.serviceAccount.name)) (eq (splitList "-" (trimPrefix (printf "%v-" (include "rabbitmq.fullName" $)) $.Values.serviceAccount.name) | first) "after" "backup" "before" "failure" "make" "pre" "preflight" "restore" "standby" "transfer")) }}
serviceAccount.name|{{ $.Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.issuer-kind-exists" -}}
{{- if (and (eq $.Values.tls.issuerRef.group "" "cert-manager.io") (not (eq $.Values.tls.issuerRef.kind "Issuer" "ClusterIssuer"))) }}
tls.issuerRef.kind|{{ $.Values.tls.issuerRef.kind }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.connection-user-is-declared" -}}
{{- $users := dict }}
{{- range $index, $item := $.Values.topology.users }}
{{- $_ := set $users (ternary "" (default "" $item.name | toString) (not $item.secretName)) 1 }}
{{- end }}
{{- $permitted := dict }}
{{- range $index, $item := $.Values.topology.permissions }}
{{- $_ := set $permitted (default "" $item.user | toString) 1 }}
{{- end }}
{{- if (and $.Values.connectionSecret.user (not (and (hasKey $users $.Values.connectionSecret.user) (hasKey $permitted $.Values.connectionSecret.user)))) }}
connectionSecret.user|{{ $.Values.connectionSecret.user }}
{{- end }}
{{- end }}

{{- define "rabbitmq.rule.stop-keeps-data" -}}
{{- if (and $.Values.stopped (not $.Values.allowDataLossOnStop) (eq $.Values.persistence.storage.mode "EmptyDir")) }}
stopped|{{ $.Values.stopped }}
{{- end }}
{{- end }}

{{/* Reports characters that would not stay text. Takes a list of a path and its value. */}}
{{- define "rabbitmq.unprintable" -}}
{{- $path := first . }}
{{- $value := last . }}
{{- if kindIs "string" $value }}
{{- $verbatim := ternary `\x00-\x08\x0a-\x1f` "" (regexMatch `^[^.]+\.configuration(\.|$)` $path) }}
{{- with regexFind (printf `[%s\x7f-\x9f\x{2028}\x{2029}\x{fffe}\x{ffff}]` $verbatim) $value }}
{{ $path }}|the character {{ printf "%+q" . }}
{{- end }}
{{- else if regexMatch `[\\\x7f-\x9f\x{fffe}\x{ffff}]` (toJson $value) }}
{{- range $key, $member := $value }}
{{- if kindIs "string" $key }}
{{- include "rabbitmq.unprintable" (list $path $key) }}
{{- include "rabbitmq.unprintable" (list (print $path "." $key | trimPrefix ".") $member) }}
{{- else }}
{{- include "rabbitmq.unprintable" (list (printf "%s[%d]" $path $key) $member) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Everything that is refused, at once. What does not matter with these values is not looked at. */}}
{{- define "rabbitmq.refuse" -}}
{{- $findings := list }}
{{- $hidden := list }}
{{- if not (and true (has (toString (.Values.persistence).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "persistence.storage.className" }}
{{- end }}
{{- if not (and true (has (toString (.Values.persistence).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "persistence.storage.accessMode" }}
{{- end }}
{{- if not (and true (has (toString (.Values.persistence).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "persistence.storage.onScaleIn" }}
{{- end }}
{{- if not (and true (has (toString (.Values.persistence).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "persistence.storage.onUninstall" }}
{{- end }}
{{- if not (and true (has (toString (.Values.authentication).source) (list "Secret"))) }}
{{- $hidden = append $hidden "authentication.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.authentication).source) (list "Secret"))) }}
{{- $hidden = append $hidden "authentication.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.cookie).source) (list "Secret"))) }}
{{- $hidden = append $hidden "cookie.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.cookie).source) (list "Secret"))) }}
{{- $hidden = append $hidden "cookie.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.networkPolicy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "networkPolicy.clients" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).type) (list "NodePort"))) }}
{{- $hidden = append $hidden "outside.nodePort" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).type) (list "NodePort"))) }}
{{- $hidden = append $hidden "outside.tlsNodePort" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).type) (list "LoadBalancer"))) }}
{{- $hidden = append $hidden "outside.loadBalancerClass" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).type) (list "LoadBalancer"))) }}
{{- $hidden = append $hidden "outside.sourceRanges" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).type) (list "NodePort" "LoadBalancer"))) }}
{{- $hidden = append $hidden "outside.annotations" }}
{{- end }}
{{- if not (and true (has (toString (.Values.ingress).enabled) (list "true"))) }}
{{- $hidden = append $hidden "ingress.className" }}
{{- end }}
{{- if not (and true (has (toString (.Values.ingress).enabled) (list "true"))) }}
{{- $hidden = append $hidden "ingress.host" }}
{{- end }}
{{- if not (and true (has (toString (.Values.ingress).enabled) (list "true"))) }}
{{- $hidden = append $hidden "ingress.tlsSecretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.ingress).enabled) (list "true"))) }}
{{- $hidden = append $hidden "ingress.annotations" }}
{{- end }}
{{- if not (and true (has (toString (.Values.metrics).enabled) (list "true"))) }}
{{- $hidden = append $hidden "metrics.serviceMonitor" }}
{{- end }}
{{- if not (and true (has (toString (.Values.metrics).enabled) (list "true")) (has (toString (.Values.metrics).serviceMonitor.enabled) (list "true"))) }}
{{- $hidden = append $hidden "metrics.serviceMonitor.intervalSeconds" }}
{{- end }}
{{- if not (and true (has (toString (.Values.metrics).enabled) (list "true")) (has (toString (.Values.metrics).serviceMonitor.enabled) (list "true"))) }}
{{- $hidden = append $hidden "metrics.serviceMonitor.labels" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.format" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.resourceLabels" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.labels" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.annotations" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.runbookUrl" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.disabled" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.severities" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.durations" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.thresholds" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.webhook" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).webhook.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.webhook.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).webhook.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.webhook.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).webhook.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.webhook.minimumSeverity" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.dingTalk" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).dingTalk.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.dingTalk.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).dingTalk.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.dingTalk.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).dingTalk.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.dingTalk.minimumSeverity" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.feishu" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).feishu.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.feishu.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).feishu.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.feishu.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).feishu.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.feishu.minimumSeverity" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.weCom" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).weCom.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.weCom.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).weCom.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.weCom.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).weCom.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.weCom.minimumSeverity" }}
{{- end }}
{{- if not (and true (has (toString (.Values.grafanaDashboard).enabled) (list "true"))) }}
{{- $hidden = append $hidden "grafanaDashboard.labels" }}
{{- end }}
{{- if not (and true (has (toString (.Values.grafanaDashboard).enabled) (list "true"))) }}
{{- $hidden = append $hidden "grafanaDashboard.annotations" }}
{{- end }}
{{- if not (and true (has (toString (.Values.zones).enabled) (list "true"))) }}
{{- $hidden = append $hidden "zones.count" }}
{{- end }}
{{- if not (and true (has (toString (.Values.selfHealing).enabled) (list "true"))) }}
{{- $hidden = append $hidden "selfHealing.schedule" }}
{{- end }}
{{- if not (and true (has (toString (.Values.selfHealing).enabled) (list "true"))) }}
{{- $hidden = append $hidden "selfHealing.restarts" }}
{{- end }}
{{- if not (and true (has (toString (.Values.selfHealing).enabled) (list "true"))) }}
{{- $hidden = append $hidden "selfHealing.rebuildAfterNodeLoss" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.schedule" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.beforeUpgrade" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.destination" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3"))) }}
{{- $hidden = append $hidden "backup.destination.s3" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "Secret"))) }}
{{- $hidden = append $hidden "backup.destination.s3.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "backup.destination.s3.roleArn" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "backup.destination.s3.stsEndpoint" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "backup.destination.s3.audience" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "PVC"))) }}
{{- $hidden = append $hidden "backup.destination.claimName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.retention" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.compression" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.encryption" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.timeoutMinutes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.source" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3"))) }}
{{- $hidden = append $hidden "restore.source.s3" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "Secret"))) }}
{{- $hidden = append $hidden "restore.source.s3.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "restore.source.s3.roleArn" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "restore.source.s3.stsEndpoint" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "restore.source.s3.audience" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "PVC"))) }}
{{- $hidden = append $hidden "restore.source.claimName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.release" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.backup" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.files" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.identitySecretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.timeoutMinutes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.migration).enabled) (list "true"))) }}
{{- $hidden = append $hidden "migration.managementUrl" }}
{{- end }}
{{- if not (and true (has (toString (.Values.migration).enabled) (list "true"))) }}
{{- $hidden = append $hidden "migration.amqpUrl" }}
{{- end }}
{{- if not (and true (has (toString (.Values.migration).enabled) (list "true"))) }}
{{- $hidden = append $hidden "migration.username" }}
{{- end }}
{{- if not (and true (has (toString (.Values.migration).enabled) (list "true"))) }}
{{- $hidden = append $hidden "migration.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.migration).enabled) (list "true"))) }}
{{- $hidden = append $hidden "migration.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.migration).enabled) (list "true"))) }}
{{- $hidden = append $hidden "migration.moveMessages" }}
{{- end }}
{{- if not (and true (has (toString (.Values.migration).enabled) (list "true"))) }}
{{- $hidden = append $hidden "migration.vhosts" }}
{{- end }}
{{- if not (and true (has (toString (.Values.migration).enabled) (list "true"))) }}
{{- $hidden = append $hidden "migration.skipQueues" }}
{{- end }}
{{- if not (and true (has (toString (.Values.migration).enabled) (list "true"))) }}
{{- $hidden = append $hidden "migration.allowTypeChange" }}
{{- end }}
{{- if not (and true (has (toString (.Values.migration).enabled) (list "true"))) }}
{{- $hidden = append $hidden "migration.ignoreClients" }}
{{- end }}
{{- if not (and true (has (toString (.Values.migration).enabled) (list "true"))) }}
{{- $hidden = append $hidden "migration.timeoutMinutes" }}
{{- end }}
{{- if not (and true (has (toString .Values.stopped) (list "true"))) }}
{{- $hidden = append $hidden "allowDataLossOnStop" }}
{{- end }}
{{- if not (and true (has (toString (.Values.connectionSecret).enabled) (list "true"))) }}
{{- $hidden = append $hidden "connectionSecret.user" }}
{{- end }}
{{- if not (and true (has (toString (.Values.logFiles).enabled) (list "true"))) }}
{{- $hidden = append $hidden "logFiles.sizeMegabytes" }}
{{- end }}
{{- if and (and true (has (toString (.Values.authentication).source) (list "Secret"))) (empty .Values.authentication.secretName) }}
{{- $findings = append $findings "authentication.secretName: found no value; allowed: a value when authentication.source == Secret; set the field, or change authentication.source" }}
{{- end }}
{{- if and (and true (has (toString (.Values.cookie).source) (list "Secret"))) (empty .Values.cookie.secretName) }}
{{- $findings = append $findings "cookie.secretName: found no value; allowed: a value when cookie.source == Secret; set the field, or change cookie.source" }}
{{- end }}
{{- if and (and true (has (toString (.Values.ingress).enabled) (list "true"))) (empty .Values.ingress.host) }}
{{- $findings = append $findings "ingress.host: found no value; allowed: a value when ingress.enabled == true; set the field, or change ingress.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).webhook.enabled) (list "true"))) (empty .Values.alerts.webhook.secretName) }}
{{- $findings = append $findings "alerts.webhook.secretName: found no value; allowed: a value when alerts.enabled == true && alerts.webhook.enabled == true; set the field, or change alerts.webhook.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).dingTalk.enabled) (list "true"))) (empty .Values.alerts.dingTalk.secretName) }}
{{- $findings = append $findings "alerts.dingTalk.secretName: found no value; allowed: a value when alerts.enabled == true && alerts.dingTalk.enabled == true; set the field, or change alerts.dingTalk.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).feishu.enabled) (list "true"))) (empty .Values.alerts.feishu.secretName) }}
{{- $findings = append $findings "alerts.feishu.secretName: found no value; allowed: a value when alerts.enabled == true && alerts.feishu.enabled == true; set the field, or change alerts.feishu.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).weCom.enabled) (list "true"))) (empty .Values.alerts.weCom.secretName) }}
{{- $findings = append $findings "alerts.weCom.secretName: found no value; allowed: a value when alerts.enabled == true && alerts.weCom.enabled == true; set the field, or change alerts.weCom.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3"))) (empty .Values.backup.destination.s3.bucket) }}
{{- $findings = append $findings "backup.destination.s3.bucket: found no value; allowed: a value when backup.enabled == true && backup.destination.type == S3; set the field, or change backup.destination.type" }}
{{- end }}
{{- if and (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "Secret"))) (empty .Values.backup.destination.s3.secretName) }}
{{- $findings = append $findings "backup.destination.s3.secretName: found no value; allowed: a value when backup.enabled == true && backup.destination.type == S3 && backup.destination.s3.authentication == Secret; set the field, or change backup.destination.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "WebIdentity"))) (empty .Values.backup.destination.s3.roleArn) }}
{{- $findings = append $findings "backup.destination.s3.roleArn: found no value; allowed: a value when backup.enabled == true && backup.destination.type == S3 && backup.destination.s3.authentication == WebIdentity; set the field, or change backup.destination.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "PVC"))) (empty .Values.backup.destination.claimName) }}
{{- $findings = append $findings "backup.destination.claimName: found no value; allowed: a value when backup.enabled == true && backup.destination.type == PVC; set the field, or change backup.destination.type" }}
{{- end }}
{{- if and (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3"))) (empty .Values.restore.source.s3.bucket) }}
{{- $findings = append $findings "restore.source.s3.bucket: found no value; allowed: a value when restore.enabled == true && restore.source.type == S3; set the field, or change restore.source.type" }}
{{- end }}
{{- if and (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "Secret"))) (empty .Values.restore.source.s3.secretName) }}
{{- $findings = append $findings "restore.source.s3.secretName: found no value; allowed: a value when restore.enabled == true && restore.source.type == S3 && restore.source.s3.authentication == Secret; set the field, or change restore.source.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "WebIdentity"))) (empty .Values.restore.source.s3.roleArn) }}
{{- $findings = append $findings "restore.source.s3.roleArn: found no value; allowed: a value when restore.enabled == true && restore.source.type == S3 && restore.source.s3.authentication == WebIdentity; set the field, or change restore.source.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "PVC"))) (empty .Values.restore.source.claimName) }}
{{- $findings = append $findings "restore.source.claimName: found no value; allowed: a value when restore.enabled == true && restore.source.type == PVC; set the field, or change restore.source.type" }}
{{- end }}
{{- if and (and true (has (toString (.Values.migration).enabled) (list "true"))) (empty .Values.migration.managementUrl) }}
{{- $findings = append $findings "migration.managementUrl: found no value; allowed: a value when migration.enabled == true; set the field, or change migration.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.migration).enabled) (list "true"))) (empty .Values.migration.secretName) }}
{{- $findings = append $findings "migration.secretName: found no value; allowed: a value when migration.enabled == true; set the field, or change migration.enabled" }}
{{- end }}
{{- $violations := list }}
{{- $taken := list }}
{{- $taken = list "rabbitmq" "agent" "owner" "program" }}
{{- range $list, $containers := pick .Values.server.pod "initContainers" "sidecars" }}
{{- range $index, $container := $containers }}
{{- $path := printf "server.pod.%s[%d].name" $list $index }}
{{- if has .name $taken }}
{{- $violations = append $violations (list $path (print $path ": found " .name "; allowed: each name once, and none that the chart's own containers use; rename the container")) }}
{{- end }}
{{- $taken = append $taken .name }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.replicas-are-odd.replicas" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 1, 3, 5 or 7; use an odd number; an even one tolerates no more failures and can split into halves without a majority" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.replicas-are-odd.queues.replicas" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 1, 3, 5 or 7; use an odd number; an even one tolerates no more failures and can split into halves without a majority" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.majority-survives-zone-loss.replicas" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: fewer than half of the voting members in any one zone; use at least 3 zones with 3, or 5 or more, members; two data centers cannot fail over automatically (see docs/disaster-recovery.md)" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.queues-survive-zone-loss" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or more than twice the number of nodes in one zone; set queues.replicas to 0; RabbitMQ places queue replicas without regard to zones" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.cluster-needs-persistent-volumes" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: StorageClass when replicas is above 1; set persistence.storage.mode to StorageClass, or set replicas to 1" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.volume-exceeds-free-limit" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at least twice tuning.diskFreeLimit; increase the volume size or lower tuning.diskFreeLimit; otherwise the disk alarm blocks publishers" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.watermark-exceeds-idle-memory" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a memory high watermark of at least 200Mi, or a limit of at least 256Mi with the default tuning.memoryPercent; raise the memory limit or tuning.memoryPercent; otherwise even an idle node can block publishers" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.khepri-needs-version-4" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: false on version 3.13; upgrade to 4.2 first; a 3.13 cluster that uses Khepri can never be upgraded" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.image-matches-version" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a tag of the release series that the version field names; set version to match the image, or clear server.image.tag; upgrade checks rely on the version field" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.client-verification-needs-tls" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: false without tls.secretName, and with the Web MQTT or Web STOMP plugin; set tls.secretName and remove those plugins, which would accept clients without a certificate, or set tls.verifyClients to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.node-ports-are-valid.outside.nodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or a port from 30000 to 32767 that no other field uses; choose another port, or set it to 0 to let Kubernetes assign one" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.node-ports-are-valid.outside.tlsNodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or a port from 30000 to 32767 that no other field uses; choose another port, or set it to 0 to let Kubernetes assign one" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.deadline-covers-estimate" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or at least the estimated duration of the longest operation; set hook.deadlineSeconds to 0 to derive it automatically" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.names-fit" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: StatefulSet names of at most 52 characters; choose a shorter release name; the suffix -rabbitmq is omitted if the name already contains rabbitmq" }}
{{- if or $.Values.nameOverride $.Values.fullnameOverride }}
{{- $parts = dict "_0" (ternary "nameOverride" "fullnameOverride" (empty $.Values.fullnameOverride)) "_1" $parts._1 }}
{{- $advice = print "; allowed: " "StatefulSet names of at most 52 characters" "; choose a shorter name" }}
{{- end }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.configuration-is-not-owned" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that the chart does not manage; remove the key; cluster formation, listeners and the hook Jobs depend on it" }}
{{- $advice = get (dict
  "tuning.configuration.default_pass" "; allowed: keys that the chart does not manage; remove the key and set authentication.secretName instead"
  "tuning.configuration.default_user" "; allowed: keys that the chart does not manage; remove the key and set authentication.username instead"
  "tuning.configuration.default_vhost" "; allowed: keys that the chart does not manage; remove the key and set topology.vhosts instead"
  "tuning.configuration.disk_free_limit.absolute" "; allowed: keys that the chart does not manage; remove the key and set tuning.diskFreeLimit instead"
  "tuning.configuration.disk_free_limit.relative" "; allowed: keys that the chart does not manage; remove the key and set tuning.diskFreeLimit instead"
  "tuning.configuration.listeners.ssl.default" "; allowed: keys that the chart does not manage; remove the key and set tls.secretName instead"
  "tuning.configuration.listeners.tcp" "; allowed: keys that the chart does not manage; remove the key and set tls.enforced instead"
  "tuning.configuration.load_definitions" "; allowed: keys that the chart does not manage; remove the key and set topology.definitions instead"
  "tuning.configuration.management.load_definitions" "; allowed: keys that the chart does not manage; remove the key and set topology.definitions instead"
  "tuning.configuration.management.path_prefix" "; allowed: keys that the chart does not manage; remove the key and set management.pathPrefix instead"
  "tuning.configuration.ssl_options.certfile" "; allowed: keys that the chart does not manage; remove the key and set tls.secretName instead"
  "tuning.configuration.ssl_options.fail_if_no_peer_cert" "; allowed: keys that the chart does not manage; remove the key and set tls.verifyClients instead"
  "tuning.configuration.ssl_options.verify" "; allowed: keys that the chart does not manage; remove the key and set tls.verifyClients instead"
  "tuning.configuration.vm_memory_high_watermark.absolute" "; allowed: keys that the chart does not manage; remove the key and set tuning.memoryPercent instead"
  "tuning.configuration.vm_memory_high_watermark.relative" "; allowed: keys that the chart does not manage; remove the key and set tuning.memoryPercent instead"
) $parts._0 | default $advice }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.configuration-keys-exist" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a rabbitmq.conf key; correct the key, because a node with an unknown key does not start; setting server.image.repository skips this check" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.configuration-has-values" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a non-empty value; set a value or remove the key" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.plugins-exist" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a plugin of the official image, such as rabbitmq_mqtt, other than peer discovery; correct the name; for a community plugin, set server.image.repository to an image that contains it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.topology-entries-are-unique.vhosts" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: one entry per name and virtual host; remove or rename the duplicate" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.topology-entries-are-unique.users" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: one entry per name and virtual host; remove or rename the duplicate" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.topology-entries-are-unique.permissions" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: one entry per name and virtual host; remove or rename the duplicate" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.topology-entries-are-unique.policies" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: one entry per name and virtual host; remove or rename the duplicate" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.topology-entries-are-unique.exchanges" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: one entry per name and virtual host; remove or rename the duplicate" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.topology-entries-are-unique.queues" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: one entry per name and virtual host; remove or rename the duplicate" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.topology-entries-are-unique.federationUpstreams" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: one entry per name and virtual host; remove or rename the duplicate" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.topology-entries-are-unique.topicPermissions" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: one entry per name and virtual host; remove or rename the duplicate" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.topology-entries-are-unique.shovels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: one entry per name and virtual host; remove or rename the duplicate" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.vhosts-are-declared.permissions" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: / or a name in topology.vhosts; correct the name, or add the virtual host to topology.vhosts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.vhosts-are-declared.policies" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: / or a name in topology.vhosts; correct the name, or add the virtual host to topology.vhosts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.vhosts-are-declared.exchanges" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: / or a name in topology.vhosts; correct the name, or add the virtual host to topology.vhosts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.vhosts-are-declared.queues" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: / or a name in topology.vhosts; correct the name, or add the virtual host to topology.vhosts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.vhosts-are-declared.bindings" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: / or a name in topology.vhosts; correct the name, or add the virtual host to topology.vhosts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.vhosts-are-declared.federationUpstreams" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: / or a name in topology.vhosts; correct the name, or add the virtual host to topology.vhosts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.vhosts-are-declared.topicPermissions" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: / or a name in topology.vhosts; correct the name, or add the virtual host to topology.vhosts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.vhosts-are-declared.shovels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: / or a name in topology.vhosts; correct the name, or add the virtual host to topology.vhosts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.users-are-declared.permissions" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a name in topology.users; correct the name, or add the user to topology.users; the administrator needs no entry" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.users-are-declared.topicPermissions" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a name in topology.users; correct the name, or add the user to topology.users; the administrator needs no entry" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.binding-ends-are-declared.source" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: an exchange or queue that is declared in the binding's virtual host, or a built-in exchange; correct the name, vhost or destinationType, or add the object to topology.exchanges or topology.queues" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.binding-ends-are-declared.destination" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: an exchange or queue that is declared in the binding's virtual host, or a built-in exchange; correct the name, vhost or destinationType, or add the object to topology.exchanges or topology.queues" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.usernames-are-not-reserved" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a name that neither the internal user midships nor the administrator already has; choose another name" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.names-are-not-reserved.exchanges" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a name of at most 255 bytes that does not begin with amq.; choose another name; built-in exchanges can be bound without declaring them" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.names-are-not-reserved.queues" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a name of at most 255 bytes that does not begin with amq.; choose another name; built-in exchanges can be bound without declaring them" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.arguments-are-integers.policies" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a non-negative integer, or -1 for no delivery limit; write durations in milliseconds and sizes in bytes, without a unit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.arguments-are-integers.queues" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a non-negative integer, or -1 for no delivery limit; write durations in milliseconds and sizes in bytes, without a unit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.queue-type-is-consistent" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the same value as the queue's type field, which defaults to quorum; remove the argument and set type instead" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.policy-keys-are-valid" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at least one key, none with the prefix x-, and mirroring keys (ha-*) only on version 3.13; write message-ttl instead of x-message-ttl, and replace mirrored queues with quorum queues" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.upstreams-are-declared" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the name of an upstream in the policy's virtual host; correct the name, or add the upstream to topology.federationUpstreams" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.topology-plugins-are-enabled.exchanges" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: entries whose plugin is enabled; add the named plugin to plugins" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.topology-plugins-are-enabled.policies" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: entries whose plugin is enabled; add the named plugin to plugins" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.topology-plugins-are-enabled.federationUpstreams" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: entries whose plugin is enabled; add the named plugin to plugins" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.topology-plugins-are-enabled.shovels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: entries whose plugin is enabled; add the named plugin to plugins" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.delivery-limit-applies" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a limit on a quorum queue only, and -1 only from version 4.0; remove deliveryLimit; other queue types and version 3.13 have no limit by default" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.dead-letters-have-a-target" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: an exchange with a declared binding, or else another declared queue, in the same virtual host; streams have no dead letters; correct the name, or declare the target, because unroutable dead letters are dropped" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.shovels-have-a-destination" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a shovel with either a destination queue other than its source, or an exchange; set destinationQueue or destinationExchange; for another cluster, also set sourceSecretName or destinationSecretName" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.migration-has-shovels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a migration with the plugin rabbitmq_shovel_management; add rabbitmq_shovel_management to plugins" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.migration-has-ca.managementUrl" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: an https or amqps URL only with the source's CA; set migration.tlsSecretName to a Secret with the CA in ca.crt, even if it is a public CA" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.migration-has-ca.amqpUrl" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: an https or amqps URL only with the source's CA; set migration.tlsSecretName to a Secret with the CA in ca.crt, even if it is a public CA" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.migration-keeps-volumes" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: Retain while messages are moved, because Helm or Flux may uninstall a failed release; set persistence.storage.onUninstall to Retain until the migration is disabled" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.hook-can-log-in" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: settings that let the internal user midships log in with its password; add the internal backend, as in auth_backends.2: internal, and do not restrict midships to loopback; upgrades and rollbacks need that user" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.secret-settings-are-valid" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a rabbitmq.conf key that the chart does not manage and that is set only once; correct the key, or remove its other entry" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.users-have-one-login" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a user with either secretName or passwordless; set secretName to a Secret with the password, or set only passwordless to true" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.definitions-have-one-source" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: empty when topology.definitions.secretName is set; keep the file in either a Secret or a ConfigMap" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.inter-node-tls-has-certificates" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: false without tls.secretName; set tls.secretName to a Secret with tls.crt, tls.key and ca.crt" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.tls-has-certificates.tls" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a Secret with a certificate while tls.enforced is true; set tls.secretName or tls.issuerRef.name, or set tls.enforced to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.release-name-makes-services" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: lower-case letters, digits and dashes, beginning with a letter; choose another release name; it must be valid as a Service name" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.requests-are-within-limits.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.requests-are-within-limits.agent" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.requests-are-within-limits.hook" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.labels-are-not-owned.commonLabels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.labels-are-not-owned.server.pod.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.labels-are-not-owned.metrics.serviceMonitor.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.labels-are-not-owned.hook.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.annotations-are-not-hooks.commonAnnotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.annotations-are-not-hooks.server.pod.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.annotations-are-not-hooks.outside.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.annotations-are-not-hooks.ingress.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.annotations-are-not-hooks.hook.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.network-clients-select" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: namespace labels, pod labels or a CIDR; add labels under namespaces or pods, set cidr, or remove the entry; an empty networkPolicy.clients allows all pods in the cluster" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.environment-is-distinct.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, with value or valueFrom, and no variable that overrides the node name, ports, directories, credentials or configuration; remove or rename the variable" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.volumes-are-distinct.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, and none of the reserved names data, run, tmp, logs, configuration, agent, credentials, certificates; rename the volume and its mounts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.mounted-volumes-exist.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the name of a volume in pod.volumes; add the volume to pod.volumes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.mounts-are-not-owned.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: directories other than /var/lib/rabbitmq, /var/log/rabbitmq, /run/midships, /tmp, /etc/rabbitmq and /etc/rabbitmq-tls; change mountPath; the chart already mounts a volume there" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.text-is-printable" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: text without control characters or Unicode line separators; remove the character; it is usually invisible, so retype the value" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.alerts-need-metrics" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: true only while metrics.enabled is true; set metrics.enabled to true, or alerts.enabled to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.alerts-need-recent-samples" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most 120 while alerts.enabled is true; shorten the scrape interval" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.alert-labels-are-not-reserved" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: names other than alertname, alertstate, severity, namespace, release, chart, midships_cluster, pod, persistentvolumeclaim, job_name, node_id, topic, consumer_group; rename the label; use alerts.severities to change a severity, and alerts.resourceLabels to match the ruleSelector of Prometheus" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.backup-schedule-ranges-ascend" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: cron ranges from a lower to a higher value; split a range that wraps around, such as 22-2, into 22-23,0-2" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.schedule-ranges-ascend" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: cron ranges from a lower to a higher value; split a range that wraps around, such as 22-2, into 22-23,0-2" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.service-names-are-free" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, and none that the chart uses for its own Services; remove the entry or choose another name; to free the name in a new release, set fullnameOverride" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.env-from-has-one-source.server" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: either configMapRef or secretRef in each entry; write one entry for each ConfigMap or Secret" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.service-account-is-free" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a name that the chart does not use for its Jobs; choose another name, or leave it empty" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.issuer-kind-exists" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: Issuer or ClusterIssuer in the group cert-manager.io; correct the kind, or set tls.issuerRef.group to that of the external issuer" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.connection-user-is-declared" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a name in topology.users that has a password and an entry in topology.permissions; correct the name or declare the user; leave it empty for the administrator" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rabbitmq.rule.stop-keeps-data" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: true only if the data is on volumes that outlive the pods; keep the release running, or set allowDataLossOnStop to true to start empty later" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $violation := $violations }}
{{- $path := first $violation }}
{{- $matters := not (and $.Values.fullnameOverride (eq $path "Release.Name")) }}
{{- range $place := $hidden }}
{{- if or (eq $path $place) (hasPrefix (print $place ".") $path) (hasPrefix (print $place "[") $path) }}
{{- $matters = false }}
{{- end }}
{{- end }}
{{- if $matters }}
{{- $findings = append $findings (last $violation) }}
{{- end }}
{{- end }}
{{- if $findings }}
{{- fail (printf "invalid values:\n%s" (join "\n" (sortAlpha $findings))) }}
{{- end }}
{{- end }}
