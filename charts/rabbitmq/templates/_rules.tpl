{{/*
What the schema cannot check. Each rule prints a line `path|found` per violation, and rules.json has its message. A rule that applies to
several fields runs once for each, with its path in $.section and its value in $.field.
*/}}

{{- define "rabbitmq@0.8.0.rule.replicas-are-odd" -}}
{{- if and (ne (int $.field) 0) (eq (mod (int $.field) 2) 0) }}
{{ $.section }}|{{ int $.field }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.majority-survives-zone-loss" -}}
{{- if and $.Values.zones.enabled (ge (mul (div (add (int $.Values.replicas) (int $.Values.zones.count) -1) (int $.Values.zones.count)) 2) (int $.Values.replicas)) }}
replicas|{{ printf "%v of %v members in one of %v zones"
    (div (add (int $.Values.replicas) (int $.Values.zones.count) -1) (int $.Values.zones.count)) (int $.Values.replicas)
    (int $.Values.zones.count) }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.queues-survive-zone-loss" -}}
{{- if and $.Values.zones.enabled (ne (int $.Values.queues.replicas) 0)
    (ge (mul (div (add (int $.Values.replicas) (int $.Values.zones.count) -1) (int $.Values.zones.count)) 2)
      (int $.Values.queues.replicas)) }}
queues.replicas|{{ printf "%v with %v nodes in one zone" (int $.Values.queues.replicas)
    (div (add (int $.Values.replicas) (int $.Values.zones.count) -1) (int $.Values.zones.count)) }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.cluster-needs-persistent-volumes" -}}
{{- if and (gt (int $.Values.replicas) 1) (eq $.Values.persistence.storage.mode "EmptyDir") }}
persistence.storage.mode|{{ $.Values.persistence.storage.mode }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.volume-exceeds-free-limit" -}}
{{- if lt (include "rabbitmq@0.8.0.mebibytes" $.Values.persistence.storage.size | int) (mul (include "rabbitmq@0.8.0.mebibytes" $.Values.tuning.diskFreeLimit | int) 2) }}
persistence.storage.size|{{ $.Values.persistence.storage.size }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.watermark-exceeds-idle-memory" -}}
{{- if and (lt (include "rabbitmq@0.8.0.watermarkMebibytes" $ | int) 200)
    (or (lt (include "rabbitmq@0.8.0.mebibytes" $.Values.server.resources.limits.memory | int) 256)
      (lt (int $.Values.tuning.memoryPercent) 60)) }}
server.resources.limits.memory|{{ printf "a watermark of %vMi" (include "rabbitmq@0.8.0.watermarkMebibytes" $ | int) }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.khepri-needs-version-4" -}}
{{- if and $.Values.featureFlags.khepri (eq $.Values.version "3.13") }}
featureFlags.khepri|{{ $.Values.featureFlags.khepri }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.image-matches-version" -}}
{{- $name := trimPrefix "v" .Values.server.image.tag }}
{{- if and (regexMatch "^([345]|latest|alpine|management)([.@-]|$)" $name) (ne (regexFind "^[0-9]+[.][0-9]+" $name) .Values.version) }}
server.image.tag|{{ .Values.server.image.tag }} with version {{ .Values.version }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.client-verification-needs-tls" -}}
{{- if and $.Values.tls.verifyClients (or (not $.Values.tls.secretName)
      (or (contains "_web_mqtt" (toRawJson $.Values.plugins)) (contains "_web_stomp" (toRawJson $.Values.plugins)))) }}
tls.verifyClients|{{ $.Values.tls.verifyClients }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.node-ports-are-valid" -}}
{{- if and (ne (int $.field) 0) (or (and (ne (int $.field) 0) (lt (int $.field) 30000)) (eq (int $.Values.outside.nodePort) (int $.Values.outside.tlsNodePort))) }}
{{ $.section }}|{{ int $.field }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.deadline-covers-estimate" -}}
{{- if and (ne (int $.Values.hook.deadlineSeconds) 0) (lt (int $.Values.hook.deadlineSeconds) (include "rabbitmq@0.8.0.estimateSeconds" $ | int)) }}
hook.deadlineSeconds|{{ printf "%v s with an estimate of %v s" (int $.Values.hook.deadlineSeconds) (include "rabbitmq@0.8.0.estimateSeconds" $ | int) }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.names-fit" -}}
{{- if gt (len (printf "%v-server" (include "rabbitmq@0.8.0.fullName" $))) 52 }}
Release.Name|{{ printf "%v with %v characters" (printf "%v-server" (include "rabbitmq@0.8.0.fullName" $)) (len (printf "%v-server" (include "rabbitmq@0.8.0.fullName" $))) }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.configuration-is-not-owned" -}}
{{- range $key, $value := $.Values.tuning.configuration }}
{{- if regexMatch (print "^(" (regexQuoteMeta (print
          "cluster_formation cluster_partition_handling default_pass default_permissions default_user default_user_tags "
          "default_vhost definitions disk_free_limit distribution.listener listeners load_definitions "
          "management.disable_basic_auth management.disable_stats management.listener management.load_definitions "
          "management.path_prefix management.ssl.cacertfile management.ssl.certfile management.ssl.keyfile management.ssl.port "
          "management.tcp management_agent.disable_metrics_collector mqtt.listeners prometheus.path prometheus.tcp "
          "quorum_queue.continuous_membership_reconciliation ssl_options.cacertfile ssl_options.certfile "
          "ssl_options.fail_if_no_peer_cert ssl_options.keyfile ssl_options.verify stomp.listeners stream.listeners "
          "total_memory_available_override_value vm_memory_high_watermark web_mqtt.ssl.port web_mqtt.tcp.listener "
          "web_mqtt.tcp.port web_stomp.ssl.port web_stomp.tcp.listener web_stomp.tcp.port") | replace " " "|") ")([.]|$)") $key }}
tuning.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.configuration-keys-exist" -}}
{{- range $key, $value := $.Values.tuning.configuration }}
{{- if and (not (or $.Values.server.image.repository $.Values.server.pod.volumeMounts))
    (not (regexMatch (print "^(" (regexQuoteMeta (print
              "amqp10_client amqp1_0 amqp_client anonymous_login_pass anonymous_login_user auth_backends auth_cache auth_http "
              "auth_ldap auth_mechanisms auth_oauth2 aws background_gc_enabled background_gc_target_interval channel_interceptor "
              "channel_max channel_max_per_node channel_tx_message_max classic_queue cluster_exchange_limit cluster_formation "
              "cluster_keepalive_interval cluster_name cluster_partition_handling cluster_queue_limit cluster_tags collect_statistics "
              "collect_statistics_interval connection_max consumer_disconnected_timeout consumer_max_per_channel consumer_timeout "
              "consumer_timeout_response credential_validator credentials_obfuscation default_limits default_pass default_permissions "
              "default_policies default_queue_type default_user default_user_tags default_users default_vhost "
              "default_worker_pool_size definitions delegate_count deprecated_features disk_free_limit distribution erlang "
              "event_exchange exchange_types federation frame_max handshake_timeout heartbeat hipe_compile http_dispatch "
              "initial_frame_max link_max_per_session listeners load_definitions log loopback_users management management_agent "
              "max_channels_per_connection max_connections max_message_size memory_monitor_interval message_interceptors "
              "message_store_shutdown_timeout metadata_store mirroring_sync_batch_size mirroring_sync_max_throughput "
              "mnesia_table_loading_retry_limit mnesia_table_loading_retry_timeout motd_file mqtt net_ticktime node_tags "
              "num_acceptors password_hashing_module policies prevent_startup_if_node_was_reset product prometheus proxy_protocol "
              "queue_index_embed_msgs_below queue_leader_locator queue_master_locator queue_types quorum_queue raft "
              "ranch_connection_max reverse_dns_lookups runtime_parameters session_max_per_connection shovel socket_writer "
              "sole_connection ssl_allow_poodle_attack ssl_cert_login_from ssl_cert_login_san_index ssl_cert_login_san_type "
              "ssl_handshake_timeout ssl_options stomp stream sysmon_handler tcp_listen_options total_memory_available_override_value "
              "tracing trust_store vhost_max vhost_restart_strategy vm_memory_calculation_strategy vm_memory_high_watermark "
              "vm_memory_high_watermark_paging_ratio web_mqtt web_stomp") | replace " " "|") ")([.]|$)") $key)) }}
tuning.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.configuration-has-values" -}}
{{- range $key, $value := $.Values.tuning.configuration }}
{{- if not (trim (toString $value)) }}
tuning.configuration.{{ $key }}|no value
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.plugins-exist" -}}
{{- range $index, $item := $.Values.plugins }}
{{- if and (not (or $.Values.server.image.repository $.Values.server.pod.volumeMounts))
    (not (and (hasPrefix "rabbitmq_" (default "" $item | toString))
        (regexMatch (print "^(" (regexQuoteMeta (print
                "amqp1_0 auth_backend_cache auth_backend_http auth_backend_internal_loopback auth_backend_ldap auth_backend_oauth2 "
                "auth_mechanism_ssl consistent_hash_exchange event_exchange exchange_federation federation federation_management "
                "federation_prometheus jms_topic_exchange management management_agent mqtt prometheus queue_federation random_exchange "
                "recent_history_exchange sharding shovel shovel_management shovel_prometheus stomp stream stream_management top tracing "
                "trust_store web_dispatch web_mqtt web_mqtt_examples web_stomp web_stomp_examples") | replace " " "|") ")([.]|$)")
          (trimPrefix "rabbitmq_" (default "" $item | toString))))) }}
plugins[{{ $index }}]|{{ default "" $item | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.topology-entries-are-unique" -}}
{{- $seen := dict }}
{{- range $index, $item := index $.Values.topology $.section }}
{{- $identity := printf "%v\n%v" (default "/" (default "" $item.vhost | toString))
    (default (printf "%v\n%v" (default "" $item.user | toString) (default "" $item.exchange | toString))
      (default "" $item.name | toString)) }}
{{- if hasKey $seen $identity }}
{{- if eq $.section "permissions" "topicPermissions" }}
topology.{{ $.section }}[{{ $index }}].user|{{ default "" $item.user | toString }}
{{- else }}
topology.{{ $.section }}[{{ $index }}].name|{{ default "" $item.name | toString }}
{{- end }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.vhosts-are-declared" -}}
{{- $vhosts := dict }}
{{- range $index, $item := $.Values.topology.vhosts }}
{{- $_ := set $vhosts (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := index $.Values.topology $.section }}
{{- if and (ne (default "/" (default "" $item.vhost | toString)) "/") (not (hasKey $vhosts (default "/" (default "" $item.vhost | toString)))) }}
topology.{{ $.section }}[{{ $index }}].vhost|{{ default "/" (default "" $item.vhost | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.users-are-declared" -}}
{{- $users := dict }}
{{- range $index, $item := $.Values.topology.users }}
{{- $_ := set $users (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := index $.Values.topology $.section }}
{{- if not (hasKey $users (default "" $item.user | toString)) }}
topology.{{ $.section }}[{{ $index }}].user|{{ default "" $item.user | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.binding-ends-are-declared" -}}
{{- $queues := dict }}
{{- range $index, $item := $.Values.topology.queues }}
{{- $_ := set $queues (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.name | toString)) 1 }}
{{- end }}
{{- $exchanges := dict }}
{{- range $index, $item := $.Values.topology.exchanges }}
{{- $_ := set $exchanges (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.name | toString)) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.bindings }}
{{- if not (ternary (hasKey $queues
        (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" (index $item $.section) | toString)))
      (or (hasKey $exchanges
          (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" (index $item $.section) | toString)))
        (eq (default "" (index $item $.section) | toString) "amq.direct" "amq.fanout" "amq.headers" "amq.match" "amq.topic")
        (hasPrefix "amq.rabbitmq." (default "" (index $item $.section) | toString)))
      (not (or (eq $.section "source") (eq (default "" $item.destinationType | toString) "exchange")))) }}
topology.bindings[{{ $index }}].{{ $.section }}|{{ default "" (index $item $.section) | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.usernames-are-not-reserved" -}}
{{- range $index, $item := $.Values.topology.users }}
{{- if or (eq (default "" $item.name | toString) "midships") (eq (default "" $item.name | toString) $.Values.authentication.username) }}
topology.users[{{ $index }}].name|{{ default "" $item.name | toString }}
{{- end }}
{{- end }}
{{- if eq $.Values.authentication.username "midships" }}
authentication.username|{{ $.Values.authentication.username }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.names-are-not-reserved" -}}
{{- range $index, $item := index $.Values.topology $.section }}
{{- if or (hasPrefix "amq." (default "" $item.name | toString)) (gt (len (default "" $item.name | toString)) 255) }}
topology.{{ $.section }}[{{ $index }}].name|{{ default "" $item.name | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.arguments-are-integers" -}}
{{- $field := ternary "definition" "arguments" (eq $.section "policies") }}
{{- $keys := $.midships.rules.tables.integerArguments }}
{{- range $index, $entry := index .Values.topology $.section }}
{{- range $key, $value := get $entry $field | default (dict) }}
{{- $text := toRawJson $value | trimAll `"` }}
{{- if and (has (trimPrefix "x-" $key) $keys) (not (regexMatch "^[+]?[0-9]+$" $text)) (not (and (hasSuffix "delivery-limit" $key) (eq $text "-1"))) }}
topology.{{ $.section }}[{{ $index }}].{{ $field }}.{{ $key }}|{{ $text }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.queue-type-is-consistent" -}}
{{- range $index, $item := $.Values.topology.queues }}
{{- if and (hasKey (default (dict) $item.arguments) "x-queue-type")
    (ne (toRawJson (get $item.arguments "x-queue-type")) (printf "\"%v\"" (default "quorum" (default "" $item.type | toString)))) }}
topology.queues[{{ $index }}].arguments.x-queue-type|{{ toRawJson (get $item.arguments "x-queue-type") }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.policy-keys-are-valid" -}}
{{- range $index, $item := $.Values.topology.policies }}
{{- if not $item.definition }}
topology.policies[{{ $index }}].definition|no keys
{{- end }}
{{- range $key, $value := $item.definition }}
{{- if or (hasPrefix "x-" $key) (and (hasPrefix "ha-" $key) (ne $.Values.version "3.13")) }}
topology.policies[{{ $index }}].definition.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.upstreams-are-declared" -}}
{{- $upstreams := dict }}
{{- range $index, $item := $.Values.topology.federationUpstreams }}
{{- $_ := set $upstreams (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (toRawJson $item.name)) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.policies }}
{{- if and (hasKey (default (dict) $item.definition) "federation-upstream")
    (not (hasKey $upstreams (printf "%v\n%v" (default "/" (default "" $item.vhost | toString))
          (toRawJson (get $item.definition "federation-upstream"))))) }}
topology.policies[{{ $index }}].definition.federation-upstream|{{ toRawJson (get $item.definition "federation-upstream") }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.topology-plugins-are-enabled" -}}
{{- range $index, $_ := index .Values.topology $.section }}
{{- $needed := "" }}
{{- if or (eq $.section "federationUpstreams") (hasKey (default (dict) .definition) "federation-upstream-set") }}
{{- $needed = "rabbitmq_federation" }}
{{- else if eq $.section "shovels" }}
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
topology.{{ $.section }}[{{ $index }}]|an entry that needs {{ $needed }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.delivery-limit-applies" -}}
{{- range $index, $item := $.Values.topology.queues }}
{{- if or (and (ne (int $item.deliveryLimit) 0) (ne (default "quorum" (default "" $item.type | toString)) "quorum"))
    (and (lt (int $item.deliveryLimit) 0) (eq $.Values.version "3.13")) }}
topology.queues[{{ $index }}].deliveryLimit|{{ int $item.deliveryLimit }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.dead-letters-have-a-target" -}}
{{- $bound := dict }}
{{- range $index, $item := $.Values.topology.bindings }}
{{- $_ := set $bound (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.source | toString)) 1 }}
{{- end }}
{{- $queues := dict }}
{{- range $index, $item := $.Values.topology.queues }}
{{- $_ := set $queues (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.name | toString)) 1 }}
{{- end }}
{{- range $index, $item := $.Values.topology.queues }}
{{- if and (default "" $item.deadLetterExchange | toString) (or
      (eq (default "quorum" (default "" $item.type | toString)) "stream")
      (not (hasKey $bound
          (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.deadLetterExchange | toString))))) }}
topology.queues[{{ $index }}].deadLetterExchange|{{ default "" $item.deadLetterExchange | toString }}
{{- end }}
{{- if and (default "" $item.deadLetterRoutingKey | toString) (not (default "" $item.deadLetterExchange | toString))
    (or (eq (default "quorum" (default "" $item.type | toString)) "stream")
      (eq (default "" $item.deadLetterRoutingKey | toString) (default "" $item.name | toString))
      (not (hasKey $queues
          (printf "%v\n%v" (default "/" (default "" $item.vhost | toString)) (default "" $item.deadLetterRoutingKey | toString))))) }}
topology.queues[{{ $index }}].deadLetterRoutingKey|{{ default "" $item.deadLetterRoutingKey | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.shovels-have-a-destination" -}}
{{- range $index, $item := $.Values.topology.shovels }}
{{- if or (and (not $item.sourceSecretName) (not $item.destinationSecretName)
      (eq (default "" $item.destinationQueue | toString) (default "" $item.sourceQueue | toString)))
    (eq (not $item.destinationQueue) (not $item.destinationExchange)) }}
topology.shovels[{{ $index }}]|{{ default "" $item.name | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.migration-has-shovels" -}}
{{- $plugins := dict }}
{{- range $index, $item := $.Values.plugins }}
{{- $_ := set $plugins (default "" $item | toString) 1 }}
{{- end }}
{{- if and $.Values.migration.enabled (not (hasKey $plugins "rabbitmq_shovel_management")) }}
plugins|no rabbitmq_shovel_management
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.migration-has-ca" -}}
{{- if and $.Values.migration.enabled
    (or (hasPrefix "https:" (index $.Values.migration $.section)) (hasPrefix "amqps:" (index $.Values.migration $.section)))
    (not $.Values.migration.tlsSecretName) }}
migration.{{ $.section }}|{{ index $.Values.migration $.section }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.migration-keeps-volumes" -}}
{{- if and $.Values.migration.enabled $.Values.migration.moveMessages (eq $.Values.persistence.storage.mode "StorageClass")
    (eq $.Values.persistence.storage.onUninstall "Delete") }}
persistence.storage.onUninstall|{{ $.Values.persistence.storage.onUninstall }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.hook-can-log-in" -}}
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

{{- define "rabbitmq@0.8.0.rule.secret-settings-are-valid" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.tuning.secretConfiguration }}
{{- $identity := default "" $item.key | toString }}
{{- if or (hasKey $seen $identity) (hasKey (default (dict) $.Values.tuning.configuration) (default "" $item.key | toString))
    (regexMatch (print "^(" (regexQuoteMeta (print
            "cluster_formation cluster_partition_handling default_pass default_permissions default_user default_user_tags "
            "default_vhost definitions disk_free_limit distribution.listener listeners load_definitions "
            "management.disable_basic_auth management.disable_stats management.listener management.load_definitions "
            "management.path_prefix management.ssl.cacertfile management.ssl.certfile management.ssl.keyfile management.ssl.port "
            "management.tcp management_agent.disable_metrics_collector mqtt.listeners prometheus.path prometheus.tcp "
            "quorum_queue.continuous_membership_reconciliation ssl_options.cacertfile ssl_options.certfile "
            "ssl_options.fail_if_no_peer_cert ssl_options.keyfile ssl_options.verify stomp.listeners stream.listeners "
            "total_memory_available_override_value vm_memory_high_watermark web_mqtt.ssl.port web_mqtt.tcp.listener "
            "web_mqtt.tcp.port web_stomp.ssl.port web_stomp.tcp.listener web_stomp.tcp.port") | replace " " "|") ")([.]|$)")
      (default "" $item.key | toString)) (not (or (or $.Values.server.image.repository $.Values.server.pod.volumeMounts)
        (regexMatch (print "^(" (regexQuoteMeta (print
                "amqp10_client amqp1_0 amqp_client anonymous_login_pass anonymous_login_user auth_backends auth_cache auth_http "
                "auth_ldap auth_mechanisms auth_oauth2 aws background_gc_enabled background_gc_target_interval channel_interceptor "
                "channel_max channel_max_per_node channel_tx_message_max classic_queue cluster_exchange_limit cluster_formation "
                "cluster_keepalive_interval cluster_name cluster_partition_handling cluster_queue_limit cluster_tags collect_statistics "
                "collect_statistics_interval connection_max consumer_disconnected_timeout consumer_max_per_channel consumer_timeout "
                "consumer_timeout_response credential_validator credentials_obfuscation default_limits default_pass default_permissions "
                "default_policies default_queue_type default_user default_user_tags default_users default_vhost "
                "default_worker_pool_size definitions delegate_count deprecated_features disk_free_limit distribution erlang "
                "event_exchange exchange_types federation frame_max handshake_timeout heartbeat hipe_compile http_dispatch "
                "initial_frame_max link_max_per_session listeners load_definitions log loopback_users management management_agent "
                "max_channels_per_connection max_connections max_message_size memory_monitor_interval message_interceptors "
                "message_store_shutdown_timeout metadata_store mirroring_sync_batch_size mirroring_sync_max_throughput "
                "mnesia_table_loading_retry_limit mnesia_table_loading_retry_timeout motd_file mqtt net_ticktime node_tags "
                "num_acceptors password_hashing_module policies prevent_startup_if_node_was_reset product prometheus proxy_protocol "
                "queue_index_embed_msgs_below queue_leader_locator queue_master_locator queue_types quorum_queue raft "
                "ranch_connection_max reverse_dns_lookups runtime_parameters session_max_per_connection shovel socket_writer "
                "sole_connection ssl_allow_poodle_attack ssl_cert_login_from ssl_cert_login_san_index ssl_cert_login_san_type "
                "ssl_handshake_timeout ssl_options stomp stream sysmon_handler tcp_listen_options total_memory_available_override_value "
                "tracing trust_store vhost_max vhost_restart_strategy vm_memory_calculation_strategy vm_memory_high_watermark "
                "vm_memory_high_watermark_paging_ratio web_mqtt web_stomp") | replace " " "|") ")([.]|$)")
          (default "" $item.key | toString)))) }}
tuning.secretConfiguration[{{ $index }}].key|{{ default "" $item.key | toString }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.users-have-one-login" -}}
{{- range $index, $item := $.Values.topology.users }}
{{- if eq (not $item.secretName) (not $item.passwordless) }}
topology.users[{{ $index }}].secretName|{{ ternary "neither" "both" (not $item.passwordless) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.definitions-have-one-source" -}}
{{- if and $.Values.topology.definitions.secretName $.Values.topology.definitions.configMapName }}
topology.definitions.configMapName|{{ $.Values.topology.definitions.configMapName }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.inter-node-tls-has-certificates" -}}
{{- if and $.Values.tls.interNode (not $.Values.tls.secretName) }}
tls.interNode|{{ $.Values.tls.interNode }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.tls-has-certificates" -}}
{{- if and $.Values.tls.enforced (not $.Values.tls.secretName) }}
tls.secretName|no Secret
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.release-name-makes-services" -}}
{{- if or (not (regexMatch "^[a-z]" $.Release.Name)) (contains "." $.Release.Name) }}
Release.Name|{{ $.Release.Name }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.requests-are-within-limits" -}}
{{- $resources := $.field.resources }}
{{- if gt (include "rabbitmq@0.8.0.mebibytes" $resources.requests.memory | int) (include "rabbitmq@0.8.0.mebibytes" $resources.limits.memory | int) }}
{{ $.section }}.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "rabbitmq@0.8.0.quantity" $request | float64) (include "rabbitmq@0.8.0.quantity" $limit | float64)) }}
{{ $.section }}.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "rabbitmq@0.8.0.thousandths" $resources.requests.cpu | int) (include "rabbitmq@0.8.0.thousandths" $resources.limits.cpu | int) }}
{{ $.section }}.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.labels-are-not-owned" -}}
{{- range $key, $value := $.field }}
{{- if or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by") }}
{{ $.section }}.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.annotations-are-not-hooks" -}}
{{- range $key, $value := $.field }}
{{- if or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key) }}
{{ $.section }}.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.network-clients-select" -}}
{{- range $index, $item := $.Values.networkPolicy.clients }}
{{- if and (not $item.namespaces) (not $item.pods) (not $item.cidr) }}
networkPolicy.clients[{{ $index }}]|no labels
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.environment-is-distinct" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.server.pod.env }}
{{- $identity := default "" $item.name | toString }}
{{- if or (hasKey $seen $identity) (hasPrefix "MIDSHIPS_" (default "" $item.name | toString))
    (has (default "" $item.name | toString) (get $.midships.rules.tables "environment-is-distinct"))
    (and (hasKey (default (dict) $item) "value") (hasKey (default (dict) $item) "valueFrom")) }}
server.pod.env[{{ $index }}]|{{ default "" $item.name | toString }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.volumes-are-distinct" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.server.pod.volumes }}
{{- $identity := default "" $item.name | toString }}
{{- if or (hasKey $seen $identity) (eq (default "" $item.name | toString) "data" "run" "tmp" "logs" "configuration" "agent" "credentials" "certificates") }}
server.pod.volumes[{{ $index }}]|{{ default "" $item.name | toString }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.mounted-volumes-exist" -}}
{{- $volumes := dict }}
{{- range $index, $item := $.Values.server.pod.volumes }}
{{- $_ := set $volumes (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.server.pod.volumeMounts }}
{{- if not (hasKey $volumes (default "" $item.name | toString)) }}
server.pod.volumeMounts[{{ $index }}]|{{ default "" $item.name | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.mounts-are-not-owned" -}}
{{- range $index, $item := $.Values.server.pod.volumeMounts }}
{{- if eq (regexReplaceAll "/+$" (default "" $item.mountPath | toString) "") "/var/lib/rabbitmq" "/var/log/rabbitmq" "/run/midships" "/tmp" "/etc/rabbitmq" "/etc/rabbitmq-tls" }}
server.pod.volumeMounts[{{ $index }}]|{{ default "" $item.mountPath | toString }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.text-is-printable" -}}
{{- include "rabbitmq@0.8.0.unprintable" (list "" (omit .Values "global")) }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.alerts-need-metrics" -}}
{{- if and $.Values.alerts.enabled (not $.Values.metrics.enabled) }}
alerts.enabled|{{ $.Values.alerts.enabled }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.alerts-need-recent-samples" -}}
{{- if and $.Values.alerts.enabled (gt (int $.Values.metrics.serviceMonitor.intervalSeconds) 120) }}
metrics.serviceMonitor.intervalSeconds|{{ int $.Values.metrics.serviceMonitor.intervalSeconds }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.alert-labels-are-not-reserved" -}}
{{- range $key, $value := $.Values.alerts.labels }}
{{- if has $key (get $.midships.rules.tables "alert-labels-are-not-reserved") }}
alerts.labels.{{ $key }}|a reserved label
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.backup-schedule-ranges-ascend" -}}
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

{{- define "rabbitmq@0.8.0.rule.schedule-ranges-ascend" -}}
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

{{- define "rabbitmq@0.8.0.rule.service-names-are-free" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.extraServices }}
{{- $identity := default "" $item.name | toString }}
{{- if or (hasKey $seen $identity) (or (eq (default "" $item.name | toString) (include "rabbitmq@0.8.0.fullName" $))
      (and (ne (trimPrefix (printf "%v-" (include "rabbitmq@0.8.0.fullName" $)) (default "" $item.name | toString))
          (default "" $item.name | toString)) (eq (splitList "-"
            (trimPrefix (printf "%v-" (include "rabbitmq@0.8.0.fullName" $)) (default "" $item.name | toString)) | first)
          "metrics" "nodes" "outside"))) }}
extraServices[{{ $index }}].name|{{ default "" $item.name | toString }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.env-from-has-one-source" -}}
{{- range $index, $item := $.Values.server.pod.envFrom }}
{{- if eq (not $item.secretRef) (not $item.configMapRef) }}
server.pod.envFrom[{{ $index }}]|{{ ternary "no source" "two sources" (not $item.secretRef) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.service-account-is-free" -}}
{{- if and (ne (trimPrefix (printf "%v-" (include "rabbitmq@0.8.0.fullName" $)) $.Values.serviceAccount.name)
      $.Values.serviceAccount.name) (has
      (splitList "-" (trimPrefix (printf "%v-" (include "rabbitmq@0.8.0.fullName" $)) $.Values.serviceAccount.name) | first)
      (get $.midships.rules.tables "service-account-is-free")) }}
serviceAccount.name|{{ $.Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.issuer-kind-exists" -}}
{{- if and (eq $.Values.tls.issuerRef.group "" "cert-manager.io") (not (eq $.Values.tls.issuerRef.kind "Issuer" "ClusterIssuer")) }}
tls.issuerRef.kind|{{ $.Values.tls.issuerRef.kind }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.connection-user-is-declared" -}}
{{- $users := dict }}
{{- range $index, $item := $.Values.topology.users }}
{{- $_ := set $users (ternary "" (default "" $item.name | toString) (not $item.secretName)) 1 }}
{{- end }}
{{- $permitted := dict }}
{{- range $index, $item := $.Values.topology.permissions }}
{{- $_ := set $permitted (default "" $item.user | toString) 1 }}
{{- end }}
{{- if and $.Values.connectionSecret.user (not (and (hasKey $users $.Values.connectionSecret.user) (hasKey $permitted $.Values.connectionSecret.user))) }}
connectionSecret.user|{{ $.Values.connectionSecret.user }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.stop-keeps-data" -}}
{{- if and $.Values.stopped (not $.Values.allowDataLossOnStop) (eq $.Values.persistence.storage.mode "EmptyDir") }}
stopped|{{ $.Values.stopped }}
{{- end }}
{{- end }}

{{- define "rabbitmq@0.8.0.rule.ingress-has-tls" -}}
{{- if and $.Values.ingress.enabled (not $.Values.ingress.tlsSecretName) (not $.Values.ingress.allowPlaintext) }}
ingress.tlsSecretName|no value
{{- end }}
{{- end }}

{{/* Runs the rules of a list from rules.json, and prints their violations as a JSON list of paths and messages. */}}
{{- define "rabbitmq@0.8.0.violations" -}}
{{- $context := omit .root "field" }}
{{- $violations := list }}
{{- range $rule := .rules }}
  {{- range $section := $rule.sections }}
    {{- $field := $context.Values }}
    {{- range splitList "." $section }}{{ $field = and (kindIs "map" $field) (index $field .) }}{{ end }}
    {{- $_ := set (set $context "section" $section) "field" $field }}
    {{- range include (print "rabbitmq@0.8.0.rule." $rule.id) $context | splitList "\n" }}
      {{- with trim . }}
      {{- $parts := splitn "|" 2 . }}
      {{- $path := $parts._0 }}
      {{- $hint := get $rule.hints $path | default $rule.hint }}
      {{- if and (eq $rule.id "names-fit") (or $context.Values.nameOverride $context.Values.fullnameOverride) }}
        {{- $path = ternary "nameOverride" "fullnameOverride" (empty $context.Values.fullnameOverride) }}
        {{- $hint = "choose a shorter name" }}
      {{- end }}
      {{- $violations = append $violations (list $path (print $path ": found " $parts._1 "; allowed: " $rule.allowed "; " $hint)) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- toJson $violations }}
{{- end }}

{{/* The value at a dotted path, as JSON. Takes a list of the root and the path. */}}
{{- define "rabbitmq@0.8.0.valueAt" -}}
{{- $value := (first .).Values }}
{{- range last . | splitList "." }}{{ $value = and (kindIs "map" $value) (index $value .) }}{{ end }}
{{- toJson $value }}
{{- end }}

{{/* Prints the fields that fail a condition from rules.json. Takes a list of the root and the condition. */}}
{{- define "rabbitmq@0.8.0.unmet" -}}
{{- range $path, $values := last . }}
{{- if not (has (include "rabbitmq@0.8.0.valueAt" (list (first $) $path) | trimAll `"`) $values) }}{{ $path }}{{ end }}
{{- end }}
{{- end }}

{{/* A default never changes what a release already has. rules.json lists the fields, and `prepare` those that it has filled in. */}}

{{/* A field's value in the applied revision, as JSON. Takes a list of the root and the path. */}}
{{- define "rabbitmq@0.8.0.appliedValue" -}}
{{- $root := first . }}
{{- $path := last . }}
{{- $value := $root.midships.applied }}
{{- range splitList "." $path }}{{ $value = ternary $value (dict) (kindIs "map" $value) }}{{ $value = index $value . }}{{ end }}
{{- /* Up to 0.7, newer fields are in manifest.json if they differ from their defaults. */}}
{{- $changed := dig "data" "manifest.json" "{}" $root.midships.installed | fromJson | dig "values" (dict) }}
{{- if not (kindIs "invalid" $value) }}{{ toJson $value }}
{{- else if hasKey $changed $path }}{{ get $changed $path | toJson }}
{{- else }}{{ dig $path "before" (include "rabbitmq@0.8.0.valueAt" .) $root.midships.rules.pins }}
{{- end }}
{{- end }}

{{/* Without `lookup`, the pre-upgrade Job and the pods make this check. */}}
{{- define "rabbitmq@0.8.0.refuseNewDefaults" -}}
{{- $kept := dict }}
{{- $steps := list }}
{{- $locked := list }}
{{- range $path, $source := ternary .midships.defaulted (dict) (not (empty .midships.applied)) }}
  {{- $pin := get $.midships.rules.pins $path }}
  {{- $old := include "rabbitmq@0.8.0.appliedValue" (list $ $path) }}
  {{- $new := include "rabbitmq@0.8.0.valueAt" (list $ $path) }}
  {{- $changes := ne $old $new }}
  {{- range $other, $values := $pin.when }}
    {{- $changes = and $changes (has (include "rabbitmq@0.8.0.appliedValue" (list $ $other) | trimAll `"`) $values) }}
  {{- end }}
  {{- if $changes }}
    {{- $group := $kept }}
    {{- range splitList "." $path | initial }}{{ $group = get (merge $group (dict . (dict))) . }}{{ end }}
    {{- $_ := set $group (splitList "." $path | last) (mustFromJson $old) }}
    {{- $steps = append $steps (printf "- %s=%s: %s" $path $new $pin.adoption) }}
    {{- if eq $source "locked" }}{{ $locked = append $locked $path }}{{ end }}
  {{- end }}
{{- end }}
{{- $choices := printf "%s\n%s\n%s" (toYaml $kept | indent 2) "To adopt a default, state its value instead:" (join "\n" $steps) }}
{{- if $locked }}
{{- fail (printf (print
        "This offering locks %s without stating a value, and the default differs from what the release has. Nothing was "
        "changed.\nTo keep the release as it is, the offering's author adds these values under `locked` or `presets`:\n%s")
      (join ", " $locked) $choices) }}
{{- else if $steps }}
{{- fail (printf "%s\n%s\n%s" "defaults-changed: a default of this chart differs from what the release has. Nothing was changed."
      "To keep the release as it is, add these values (`midships upgrade` adds them for you):" $choices) }}
{{- end }}
{{- end }}

{{/* The ConfigMap keys from which a pod compares the defaults with a volume. */}}
{{- define "rabbitmq@0.8.0.pinFiles" -}}
{{- $all := list }}
{{- $defaulted := list }}
{{- range $path, $pin := .midships.rules.pins }}
{{- if $pin.isCheckedInPod }}
  {{- $value := include "rabbitmq@0.8.0.valueAt" (list $ $path) }}
  {{- $all = append $all (printf "%s=%s\n" $path $value) }}
  {{- if hasKey $.midships.defaulted $path }}{{ $defaulted = append $defaulted (printf "%s=%s\n" $path $pin.before) }}{{ end }}
{{- end }}
{{- end -}}
pins: {{ join "" $all | quote }}
defaulted: {{ join "" $defaulted | quote }}
compared: {{ ternary "" "true" (empty .midships.applied) | quote }}
{{- end }}

{{/* The violated advisories, as a JSON object of messages by path. Reads only the values. */}}
{{- define "rabbitmq@0.8.0.advisories" -}}
{{- $found := dict }}
{{- range include "rabbitmq@0.8.0.violations" (dict "root" . "rules" .midships.rules.advisories) | fromJsonArray }}
{{- $_ := set $found (first .) (last .) }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{/*
The violations that this install or upgrade introduces. `helm template` and Argo CD report every render as an install and cannot
look anything up, so the pre-upgrade Job refuses them there. With a cluster, a list lookup is never empty, even if it has no items.
*/}}
{{- define "rabbitmq@0.8.0.newViolations" -}}
{{- $found := include "rabbitmq@0.8.0.advisories" . | fromJson }}
{{- $new := dict }}
{{- if $found }}
{{- $stored := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-after" (include "rabbitmq@0.8.0.fullName" .)) }}
{{- $old := get (dig "data" "desired.json" "{}" $stored | fromJson) "values" }}
{{- if $old }}
{{- $new = $found }}
{{- range $path, $_ := include "rabbitmq@0.8.0.advisories" (dict "Values" $old "midships" .midships) | fromJson }}
{{- $new = omit $new $path }}
{{- end }}
{{- else if and .Release.IsInstall (lookup "v1" "ConfigMap" .Release.Namespace "") }}
{{- $new = $found }}
{{- end }}
{{- end }}
{{- toJson $new }}
{{- end }}

{{/* Reports characters that would not stay text. Takes a list of a path and its value. */}}
{{- define "rabbitmq@0.8.0.unprintable" -}}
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
{{- include "rabbitmq@0.8.0.unprintable" (list $path $key) }}
{{- include "rabbitmq@0.8.0.unprintable" (list (print $path "." $key | trimPrefix ".") $member) }}
{{- else }}
{{- include "rabbitmq@0.8.0.unprintable" (list (printf "%s[%d]" $path $key) $member) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Everything that is refused, at once. What does not matter with these values is not looked at. */}}
{{- define "rabbitmq@0.8.0.refuse" -}}
{{- $findings := list }}
{{- $data := .midships.rules }}
{{- range $data.required }}
  {{- if and (not (include "rabbitmq@0.8.0.unmet" (list $ .when))) (has (include "rabbitmq@0.8.0.valueAt" (list $ .path)) (list `""` "[]" "{}" "null" "false")) }}
    {{- $findings = append $findings .finding }}
  {{- end }}
{{- end }}
{{- $violations := include "rabbitmq@0.8.0.violations" (dict "root" . "rules" $data.rules) | fromJsonArray }}
{{- range $pod, $taken := $data.containers.reserved }}
  {{- range $list, $containers := pick (include "rabbitmq@0.8.0.valueAt" (list $ $pod) | fromJson) "initContainers" "sidecars" }}
    {{- range $index, $container := $containers }}
      {{- $path := printf "%s.%s[%d].name" $pod $list $index }}
      {{- if has .name $taken }}
        {{- $violations = append $violations (list $path (print $path ": found " .name "; allowed: " $data.containers.allowed "; " $data.containers.hint)) }}
      {{- end }}
      {{- $taken = append $taken .name }}
    {{- end }}
  {{- end }}
{{- end }}
{{- range $violation := $violations }}
  {{- $path := first $violation }}
  {{- $matters := not (and $.Values.fullnameOverride (eq $path "Release.Name")) }}
  {{- range $data.conditions }}
    {{- if and (or (eq $path .path) (hasPrefix (print .path ".") $path) (hasPrefix (print .path "[") $path)) (include "rabbitmq@0.8.0.unmet" (list $ .when)) }}
      {{- $matters = false }}
    {{- end }}
  {{- end }}
  {{- if $matters }}
    {{- $findings = append $findings (last $violation) }}
  {{- end }}
{{- end }}
{{- $findings = concat $findings (.midships.unstated | default (list)) }}
{{- if not $findings }}
{{- $findings = include "rabbitmq@0.8.0.newViolations" . | fromJson | values }}
{{- end }}
{{- if $findings }}
{{- fail (printf "invalid values:\n%s" (join "\n" (sortAlpha $findings))) }}
{{- end }}
{{- end }}
