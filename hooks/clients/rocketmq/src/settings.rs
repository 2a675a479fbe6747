//! The broker settings that pods and Jobs change at run time.

/// The permission bits: read (4), write (2) and inherit (1).
pub const PERMISSION_SETTING: &str = "brokerPermission";
/// The permission of a readable and writable broker.
pub const OPEN: &str = "6";
/// The permission of a read-only broker.
pub const READ_ONLY: &str = "4";
/// The permission of a master that its pod has made read-only, because no replica confirms its sends. The inherit bit has no effect.
pub const ALONE: &str = "5";

/// Rejects sends until a Unix time in milliseconds, on the broker's clock.
///
/// The permission alone is not enough, because the broker still serves producers with stale routes.
pub const REFUSE_UNTIL_SETTING: &str = "startAcceptSendRequestTimeStamp";
/// The time that goes with [`ALONE`]. It is in the year 9999.
pub const UNTIL_REPLICA_RETURNS: u64 = 253_370_764_800_000;

/// The broker's ID, whether configured or assigned by the controllers.
pub const ID_SETTING: &str = "brokerId";
/// The broker's role: replica, or master with synchronous or asynchronous replication.
pub const ROLE_SETTING: &str = "brokerRole";
/// The role of a master whose sends wait for a replica.
pub const SYNCHRONOUS: &str = "SYNC_MASTER";

/// The write stop of a synchronous master during the restart of its only replica. The master's pod ends it.
pub mod pause {
    /// Tells such a pause from an administrator's write stop. A broker keeps an unknown setting that it has started with.
    pub const SETTING: &str = "midshipsPause";
    /// The master's pod would end a pause.
    pub const POSSIBLE: &str = "possible";
    /// The master is read-only for a pause.
    pub const BEGUN: &str = "begun";
}
