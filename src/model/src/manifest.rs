//! Public re-exports for the manifest fields: the values that a chart has in addition to its values struct. Each field is declared beside
//! the group that it extends.

pub use crate::definitions::{strip, strip_defaults};
pub use crate::fields::certificates::{CERTIFICATE_NAME_PATTERN, KIND_PATTERN, with_issued_secret};
pub use crate::fields::kubernetes::MANIFEST_PATTERN;
pub use crate::fields::volume_size::with_minimum_volume_size;
pub use crate::input::manifest_values::restore;
pub use crate::midships_console::fleet::describe_fleet_pattern;

/// The manifest fields that the hook reads, in addition to the templates.
pub mod values {
    pub use crate::backup::continuous::{ContinuousBackupFields, ContinuousBackupSettings};
    pub use crate::fields::claims::PvcFields;
    pub use crate::fields::self_healing::SelfHealingRestartFields;
    pub use crate::fields::servers::ReleaseStopFields;
    pub use crate::input::manifest_values::ManifestValues;
    pub use crate::rabbitmq::topology::TopologyFields;
    pub use crate::redis_cluster::replication::{ClusterReplication, TIME_PATTERN};
    pub use crate::redis_cluster::shards::ClientRedirectFields;
    pub use crate::rocketmq::access_control::{DeclaredUser, DeclaredUsers};
    pub use crate::rocketmq::brokers::{BrokerFields, BrokerNamingScheme};
    pub use crate::rocketmq::name_servers::ExtraNameServers;
}
