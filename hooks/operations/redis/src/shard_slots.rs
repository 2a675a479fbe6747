//! The slots of one shard, as plans store them.

use midships_client_redis::Slots;
use serde::{Deserialize, Serialize};

/// Slots of a shard.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct ShardSlots {
    /// The shard's number.
    pub shard: u32,
    /// The slots.
    pub slots: Slots,
}
