//! The values of the chart `rocketmq`: name servers, brokers, controllers, proxies, the console and the hook program.

pub mod access_control;
pub(crate) mod address;
pub mod advertising;
pub mod backup;
pub(crate) mod brokers;
mod configuration;
pub mod console;
mod constants;
pub mod controllers;
pub mod conversion;
mod defaults;
pub(crate) mod definition;
mod heap;
pub mod jvm;
pub mod name_server_settings;
pub(crate) mod name_servers;
pub mod names;
mod outside;
pub mod properties;
mod proxy;
pub mod recording;
mod risks;
pub(crate) mod rules;
pub mod settings;
pub mod tls;
pub mod topics;
mod user_rules;
mod values;
pub mod version;
mod zone_rules;

pub use self::address::NameServerAddress;
pub use self::brokers::{
    BrokerNamingScheme, Brokers, OrderedTopicPolicy, RetainedPvcPolicy, SyncMode,
};
pub(crate) use self::constants::LEAST_HEAP;
pub use self::constants::{
    BROKER_FAST_PORT, BROKER_MEMORY_BESIDE_HEAP, BROKER_PORT, BROKER_REPLICATION_PORT, CHART,
    DEADLINE_MARGIN_SECONDS, DRAIN_LOOK_SECONDS, DRAIN_MARGIN_SECONDS, LEAST_DEADLINE_SECONDS,
    METRICS_PORT, MOST_GROUPS, MOST_NAME_SERVERS, MOST_PROXIES, MOST_REPLICAS,
    NAME_SERVER_MEMORY_BESIDE_HEAP, NAME_SERVER_PORT, NODE_PORTS_OF_BROKER, OPERATION_SECONDS,
    ORDER_CONFIGURATION, PROXY_CALLS_SECONDS, PROXY_GRPC_PORT, PROXY_LEAVE_SECONDS,
    PROXY_MEMORY_BESIDE_HEAP, PROXY_REMOTING_PORT, RESTART_SECONDS, SHUTDOWN_SECONDS,
};
pub use self::name_servers::{NameServerReleaseRef, NameServerSource, NameServers};
pub use self::outside::ExternalAccess;
pub use self::proxy::{Proxy, ProxyService};
pub use self::values::{Desired, Metrics, Values, description};
