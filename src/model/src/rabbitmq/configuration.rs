//! The `rabbitmq.conf` keys that exist, and those that the chart reserves.

pub(super) const KEY_PATTERN: &str = "^[a-z][A-Za-z0-9_.-]*$";

/// Keys that the chart or the agent sets, or that would break the hook. Each also reserves the keys below it.
pub(crate) const RESERVED: &str = "\
    cluster_formation cluster_partition_handling default_pass default_permissions default_user \
    default_user_tags default_vhost definitions disk_free_limit distribution.listener listeners \
    load_definitions management.disable_basic_auth management.disable_stats management.listener \
    management.load_definitions management.path_prefix management.ssl.cacertfile \
    management.ssl.certfile management.ssl.keyfile management.ssl.port management.tcp \
    management_agent.disable_metrics_collector mqtt.listeners prometheus.path prometheus.tcp \
    quorum_queue.continuous_membership_reconciliation ssl_options.cacertfile \
    ssl_options.certfile ssl_options.fail_if_no_peer_cert ssl_options.keyfile ssl_options.verify \
    stomp.listeners stream.listeners total_memory_available_override_value \
    vm_memory_high_watermark web_mqtt.ssl.port web_mqtt.tcp.listener web_mqtt.tcp.port \
    web_stomp.ssl.port web_stomp.tcp.listener web_stomp.tcp.port";

/// Reserved keys with the field to use instead.
pub(super) const REPLACEMENTS: &[(&str, &str)] = &[
    ("default_pass", "authentication.secretName"),
    ("default_user", "authentication.username"),
    ("default_vhost", "topology.vhosts"),
    ("disk_free_limit.absolute", "tuning.diskFreeLimit"),
    ("disk_free_limit.relative", "tuning.diskFreeLimit"),
    ("listeners.ssl.default", "tls.secretName"),
    ("listeners.tcp", "tls.enforced"),
    ("load_definitions", "topology.definitions"),
    ("management.load_definitions", "topology.definitions"),
    ("management.path_prefix", "management.pathPrefix"),
    ("ssl_options.certfile", "tls.secretName"),
    ("ssl_options.fail_if_no_peer_cert", "tls.verifyClients"),
    ("ssl_options.verify", "tls.verifyClients"),
    ("vm_memory_high_watermark.absolute", "tuning.memoryPercent"),
    ("vm_memory_high_watermark.relative", "tuning.memoryPercent"),
];

/// The first segment of every key in the `priv/schema` files of the supported versions and their bundled plugins.
/// A node with an unknown key does not start.
pub(crate) const SECTIONS: &str = "\
    amqp10_client amqp1_0 amqp_client anonymous_login_pass anonymous_login_user auth_backends \
    auth_cache auth_http auth_ldap auth_mechanisms auth_oauth2 aws background_gc_enabled \
    background_gc_target_interval channel_interceptor channel_max channel_max_per_node \
    channel_tx_message_max classic_queue cluster_exchange_limit cluster_formation \
    cluster_keepalive_interval cluster_name cluster_partition_handling cluster_queue_limit \
    cluster_tags collect_statistics collect_statistics_interval connection_max \
    consumer_disconnected_timeout consumer_max_per_channel consumer_timeout \
    consumer_timeout_response credential_validator \
    credentials_obfuscation default_limits default_pass default_permissions default_policies \
    default_queue_type default_user default_user_tags default_users default_vhost \
    default_worker_pool_size definitions delegate_count deprecated_features disk_free_limit \
    distribution erlang event_exchange exchange_types federation frame_max handshake_timeout \
    heartbeat hipe_compile http_dispatch initial_frame_max link_max_per_session listeners \
    load_definitions log loopback_users management management_agent max_channels_per_connection \
    max_connections max_message_size memory_monitor_interval message_interceptors \
    message_store_shutdown_timeout metadata_store mirroring_sync_batch_size \
    mirroring_sync_max_throughput mnesia_table_loading_retry_limit \
    mnesia_table_loading_retry_timeout motd_file mqtt net_ticktime node_tags num_acceptors \
    password_hashing_module policies prevent_startup_if_node_was_reset product prometheus proxy_protocol \
    queue_index_embed_msgs_below queue_leader_locator queue_master_locator queue_types \
    quorum_queue raft ranch_connection_max reverse_dns_lookups runtime_parameters \
    session_max_per_connection shovel socket_writer sole_connection ssl_allow_poodle_attack ssl_cert_login_from \
    ssl_cert_login_san_index ssl_cert_login_san_type ssl_handshake_timeout ssl_options stomp \
    stream sysmon_handler tcp_listen_options total_memory_available_override_value tracing \
    trust_store vhost_max vhost_restart_strategy vm_memory_calculation_strategy \
    vm_memory_high_watermark vm_memory_high_watermark_paging_ratio web_mqtt web_stomp";

/// The deprecated features that RabbitMQ 4.3 denies unless they are permitted.
pub const DEPRECATED_FEATURES: &[&str] = &[
    "amqp_address_v1",
    "amqp_filter_set_bug",
    "global_qos",
    "queue_master_locator",
    "transient_nonexcl_queues",
];
