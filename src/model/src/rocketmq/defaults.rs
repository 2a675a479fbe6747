//! The default values of the `rocketmq` chart.

use std::collections::BTreeMap;

use super::access_control::AccessControl;
use super::advertising::AdvertisedHostSource;
use super::brokers::{Brokers, OrderedTopicPolicy, RetainedPvcPolicy, SyncMode};
use super::console::Console;
use super::constants::APP_VERSION;
use super::controllers::{ConsensusImplementation, Controllers};
use super::name_servers::{NameServerReleaseRef, NameServerSource, NameServers};
use super::outside::ExternalAccess;
use super::proxy::{Proxy, ProxyService};
use super::tls::Tls;
use super::values::{Metrics, Values};
use crate::backup::Restore;
use crate::fields::defaults::{hook, image, resources, storage};
use crate::fields::monitoring::ServiceMonitor;
use crate::fields::network::{FIRST_NODE_PORT, NetworkPolicy, ServiceType};
use crate::fields::self_healing::SelfHealing;
use crate::fields::servers::{ConnectionSecret, ServerChartValues};
use crate::fields::{AntiAffinity, PodSettings};
use crate::monitoring::rocketmq::RocketmqAlerts;
use crate::monitoring::values::GrafanaDashboard;
use crate::zones::Zones;

impl Default for Values {
    /// The single source of the chart's defaults, from which `values.yaml` is generated.
    fn default() -> Self {
        Self {
            image_registry: String::new(),
            image_pull_secrets: Vec::new(),
            cluster_domain: "cluster.local".to_owned(),
            common_labels: BTreeMap::new(),
            common_annotations: BTreeMap::new(),
            network_policy: NetworkPolicy {
                namespaces: Some(Vec::new()),
                ..NetworkPolicy::default()
            },
            name_servers: default_name_servers(),
            brokers: default_brokers(),
            topics: Vec::new(),
            consumer_groups: Vec::new(),
            controllers: Controllers::default(),
            proxy: Proxy {
                enabled: false,
                replicas: 2,
                configuration: BTreeMap::new(),
                service: ProxyService {
                    kind: ServiceType::ClusterIP,
                    grpc_node_port: 0,
                    load_balancer_class: String::new(),
                    annotations: BTreeMap::new(),
                },
                remoting_host: String::new(),
                jvm_options: Vec::new(),
                image: image("apache/rocketmq", APP_VERSION),
                resources: resources("100m", "512Mi", "1Gi"),
                heap_megabytes: 0,
                pod: PodSettings::default(),
            },
            console: Console::default(),
            outside: ExternalAccess {
                load_balancers: false,
                load_balancer_class: String::new(),
                source_ranges: Vec::new(),
                node_ports: false,
                first_node_port: FIRST_NODE_PORT,
                advertise: AdvertisedHostSource::ClusterDNS,
                host: String::new(),
                external_dns: false,
                allow_unauthenticated: false,
                omit_node_ports: true,
                annotations: BTreeMap::new(),
            },
            access_control: AccessControl::default(),
            tls: Tls::default(),
            metrics: Metrics {
                enabled: false,
                service_monitor: ServiceMonitor {
                    enabled: false,
                    interval_seconds: 30,
                    labels: BTreeMap::new(),
                },
            },
            alerts: RocketmqAlerts::default(),
            grafana_dashboard: GrafanaDashboard::default(),
            zones: Zones::default(),
            self_healing: SelfHealing::default(),
            backup: super::backup::MessageBackup::default(),
            restore: Restore::default(),
            hook: hook(),
            shared: ServerChartValues {
                connection_secret: ConnectionSecret {
                    enabled: true,
                    user: None,
                    account_secret_name: Some(String::new()),
                    generate_user: Some(true),
                },
                ..ServerChartValues::default()
            },
        }
    }
}

impl Default for Controllers {
    /// Controllers are disabled by default. If enabled, there are three, with soft anti-affinity.
    fn default() -> Self {
        Self {
            enabled: false,
            count: 3,
            require_replica: true,
            consensus: ConsensusImplementation::DLedger,
            image: image("apache/rocketmq", APP_VERSION),
            resources: resources("50m", "256Mi", "512Mi"),
            heap_megabytes: 0,
            jvm_options: Vec::new(),
            storage: storage("2Gi"),
            pod: PodSettings {
                anti_affinity: AntiAffinity::Soft,
                ..PodSettings::default()
            },
        }
    }
}

fn default_name_servers() -> NameServers {
    NameServers {
        extra_addresses: Vec::new(),
        source: NameServerSource::Own,
        count: 2,
        release: NameServerReleaseRef {
            name: String::new(),
            namespace: String::new(),
            count: 2,
        },
        addresses: Vec::new(),
        key_value_namespaces: Vec::new(),
        configuration: BTreeMap::new(),
        jvm_options: Vec::new(),
        image: image("apache/rocketmq", APP_VERSION),
        resources: resources("100m", "256Mi", "512Mi"),
        heap_megabytes: 0,
        storage: storage("1Gi"),
        pod: PodSettings::default(),
    }
}

fn default_brokers() -> Brokers {
    Brokers {
        discard_groups: Vec::new(),
        naming: super::brokers::BrokerNamingScheme::Auto,
        enabled: true,
        cluster_name: String::new(),
        name_prefix: String::new(),
        groups: 2,
        replicas_per_group: 2,
        replication: SyncMode::Synchronous,
        flush: SyncMode::Synchronous,
        allow_restart: true,
        new_groups_from: 0,
        ordered_topics: OrderedTopicPolicy::Leave,
        kept_volumes: RetainedPvcPolicy::Refuse,
        drain_minutes: 30,
        discard_dead_letters: false,
        discard_unread_messages: false,
        client_route_refresh_seconds: 30,
        commit_log_file_megabytes: 1024,
        configuration: BTreeMap::new(),
        image: image("apache/rocketmq", APP_VERSION),
        resources: resources("250m", "1Gi", "2Gi"),
        heap_megabytes: 0,
        direct_memory_megabytes: 0,
        jvm_options: Vec::new(),
        storage: storage("20Gi"),
        pod: PodSettings {
            anti_affinity: AntiAffinity::Soft,
            ..PodSettings::default()
        },
    }
}
