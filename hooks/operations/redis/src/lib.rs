//! The stateful operations on running Redis and Valkey servers: standalone, with Sentinels, or in a
//! cluster.
//!
//! An operation compares the [`DesiredRelease`] state of a release with an observation, and plans
//! [`steps::RedisStep`]s. The engine runs each step until its condition holds. Operations and steps
//! do no I/O: they return [`Query`] and [`Command`] values, and read each [`Answer`] through a
//! [`view::ObservationReader`].
//!
//! Start with [`release::operations`], which lists the operations of an upgrade in order. Then read
//! a small one, such as [`restart_nodes`], and its step in [`steps`]. [`guard`] decides when a pod
//! is safe to restart. [`standby`] and [`cluster_standby`] handle replication between sites, and
//! [`simulation`] is the in-memory release that the tests use.

mod adjust_workloads;
pub mod announce_addresses;
pub mod announcement;
mod atomic;
mod await_pods;
pub mod change_replicas;
mod change_role;
mod check_access;
mod check_data;
pub mod cluster_standby;
mod compatibility;
pub mod configure_servers;
mod copy_definitions;
pub mod create_cluster;
mod departure;
pub mod desired;
mod fitting;
pub mod flushing;
mod formats;
pub mod grow_volumes;
pub mod guard;
mod imports;
pub mod layout;
pub mod live_settings;
mod moving;
pub mod place_slots;
mod planner;
mod query;
mod raise_memory;
pub mod readiness;
pub mod release;
mod repair_members;
pub mod repair_slots;
mod replace_pods;
pub mod requirements;
pub mod restart_nodes;
pub mod restart_servers;
pub mod rotate_passwords;
mod shard_slots;
pub mod simulation;
pub mod spelling;
mod spread_masters;
pub mod standby;
pub mod steps;
mod survey;
pub mod view;
pub mod vocabulary;
mod waits;

pub use desired::{
    DesiredRelease, ExternalAccess, ProvidedPasswords, Server, Shard, TopologyKind, Watch,
};
pub use vocabulary::{Answer, Command, Query};

/// Exports the data that the journal stores for the step `pods_replaced`, which replaces Pending
/// and crash-looping pods.
pub mod dead_pods {
    pub use crate::steps::dead_pods::ReleasePods;
}

/// Exports the data that the journal stores for the step `watched_master_stays`, which prepares the
/// scale-in of a Sentinel release.
pub mod leaving {
    pub use crate::steps::leaving::SentinelScaleIn;
}

/// Exports the data that the journal stores for the step `workloads_adjusted`, which edits or
/// deletes StatefulSets.
pub mod workloads {
    pub use crate::steps::workloads::StatefulSetChange;
}
