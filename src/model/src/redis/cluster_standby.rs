//! The state that the feeder of a Redis Cluster standby, the recorder and the hook Jobs share. Times are Unix microseconds.
//!
//! Each key of the ConfigMap `FULLNAME-standby` holds JSON, and has one writer: the feeder writes [`STATUS`], and the Jobs the others.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The name suffix of the ConfigMap and of the feeder's Deployment.
pub const SUFFIX: &str = "standby";
/// The name suffix of the Service that the servers replicate from.
pub const FEEDER_SERVICE: &str = "feeder";
/// The port on which the feeder answers `PSYNC`.
pub const FEEDER_PORT: u16 = 6390;
/// The `save` setting of a standby. It keeps an RDB file and no AOF, because only that file stores the replication offset.
pub const SAVE_POINTS: &str = "300 1";
/// The smallest fence value. A demotion fences writes by setting `min-replicas-to-write` to this or more; the exact number identifies the
/// attempt.
pub const FIRST_FENCE: u64 = 1_000_000_000;

/// The key of [`Record::status`].
pub const STATUS: &str = "status";
/// The key of [`Record::intent`].
pub const INTENT: &str = "intent";
/// The key of [`Record::stop`].
pub const STOP: &str = "stop";
/// The key of [`Record::handover`].
pub const HANDOVER: &str = "handover";
/// The key of [`Record::promotion`].
pub const PROMOTION: &str = "promotion";
/// The key of [`Record::accepted`].
pub const ACCEPTED: &str = "accepted";
/// The key of [`Record::origin`].
pub const ORIGIN: &str = "origin";
/// The key of [`Record::promoted`].
pub const PROMOTED: &str = "promoted";
/// A wildcard for [`Record::accepted`]: it confirms discarding data that did not come from a feeder, whichever chain replaces that data.
pub const ANY_CHAIN: &str = "any";
/// A key of the recorder's ConfigMap. Its value is `FENCE CHAIN`, and means that the chain has every write from before that fence.
pub const DRAINED: &str = "drained";
/// A key of the recorder's ConfigMap. It names the chain that marks this site as a standby for the other site.
pub const SEALED: &str = "sealed";
/// A key of the recorder's ConfigMap. It holds the [`Record::intent`] that has been published to the backup storage for the other site.
pub const ANNOUNCED: &str = "announced";

/// The parsed content of the ConfigMap `FULLNAME-standby`.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
#[non_exhaustive]
pub struct Record {
    /// The feeder's last report.
    pub status: Option<Status>,
    /// Identifies a promotion that the recorder must announce to the other site.
    pub intent: Option<u64>,
    /// A request for the feeder to stop all shards at the same point in time.
    pub stop: Option<Stop>,
    /// The data that the servers had when they were demoted.
    pub handover: Option<Dataset>,
    /// The data that is being promoted. It is removed when every server has joined the cluster.
    pub promotion: Option<Dataset>,
    /// The chain that `discardLocalData` allowed to replace the local data. Any value means that the confirmation has been used.
    pub accepted: Option<String>,
    /// The other site's chain that the last promotion included completely.
    pub origin: Option<String>,
    /// Describes the last promotion, with the time of its data.
    pub promoted: Option<String>,
}

impl Record {
    /// Reads the data of the ConfigMap.
    #[must_use]
    pub fn read(data: &BTreeMap<String, String>) -> Self {
        fn key<T: DeserializeOwned>(data: &BTreeMap<String, String>, key: &str) -> Option<T> {
            serde_json::from_str(data.get(key)?).ok()
        }
        Self {
            status: key(data, STATUS),
            intent: key(data, INTENT),
            stop: key(data, STOP),
            handover: key(data, HANDOVER),
            promotion: key(data, PROMOTION),
            accepted: key(data, ACCEPTED),
            origin: key(data, ORIGIN),
            promoted: key(data, PROMOTED),
        }
    }
}

/// The replication status that the feeder writes periodically.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
#[non_exhaustive]
pub struct Status {
    /// A digest of the values that the feeder runs with.
    pub configuration: String,
    /// When the feeder wrote this status.
    pub updated: i64,
    /// The chain that the feeder follows; empty before the first sync.
    pub chain: String,
    /// The slots of each shard, for the chains that servers hold. A promotion needs them even if the storage is lost.
    pub layouts: BTreeMap<String, Vec<String>>,
    /// Every shard has the writes up to this time.
    pub applied: Option<i64>,
    /// The end of the recording.
    pub recorded: Option<i64>,
    /// Whether every server follows the chain and is up to date.
    pub is_synced: bool,
    /// Whether the primary site has been demoted, so that this site can be promoted without data loss.
    pub is_primary_demoted: bool,
    /// Whether this site has been demoted, and the other one has not recorded anything since.
    pub awaits_promotion: bool,
    /// Why the standby is not a current copy.
    pub trouble: Option<StandbyProblem>,
    /// The response to [`Record::stop`].
    pub stop: Option<StopResponse>,
}

impl Status {
    /// The feeder writes its status at least three times within this period.
    const MAX_AGE: i64 = 30_000_000;

    /// Whether the status is recent enough to show that the feeder is running.
    #[must_use]
    pub fn is_current(&self, now: i64) -> bool {
        now - self.updated < Self::MAX_AGE
    }
}

/// The class of a [`StandbyProblem`], which determines the action that it needs.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[non_exhaustive]
pub enum Cause {
    /// The values or a Secret must be corrected.
    Misconfigured,
    /// A sync would lose data, and needs a confirmation.
    Declined,
    /// The recording does not continue. The standby recovers when it does.
    #[serde(other)]
    Interrupted,
}

/// Why a standby is not a current copy, or cannot be promoted.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[non_exhaustive]
pub struct StandbyProblem {
    /// The category, which determines the action needed.
    pub cause: Cause,
    /// The values field or Kubernetes object that has the problem.
    pub object: String,
    /// A description of the problem for the user.
    pub why: String,
    /// Instructions for fixing the problem.
    pub remedy: String,
    /// The chain that was declined.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub chain: String,
}

/// The former name of [`StandbyProblem`].
pub use self::StandbyProblem as Trouble;

impl StandbyProblem {
    /// Creates a problem report with an empty `chain`.
    #[must_use]
    pub fn new(
        cause: Cause,
        object: &str,
        why: impl Into<String>,
        remedy: impl Into<String>,
    ) -> Self {
        Self {
            cause,
            object: object.to_owned(),
            why: why.into(),
            remedy: remedy.into(),
            chain: String::new(),
        }
    }
}

/// The request that begins a promotion.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
#[non_exhaustive]
pub struct Stop {
    /// Identifies the attempt.
    pub id: u64,
    /// Whether the user has forced the promotion (`replication.forcePromotion`).
    pub is_forced: bool,
    /// The point in time at which to stop replicating (`replication.promoteAt`).
    pub time: String,
}

/// The feeder's response to a [`Stop`].
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
#[non_exhaustive]
pub struct StopResponse {
    /// The ID of the request.
    pub id: u64,
    /// False while the shards are still catching up.
    pub is_final: bool,
    /// Why the standby must not be promoted.
    pub refusal: Option<StandbyProblem>,
    /// The time at which the shards stop.
    pub time: Option<i64>,
    /// The chain that the shards follow. It is empty, as is `offsets`, if the servers keep their current data.
    pub chain: String,
    /// The replication offset of each shard at `time`.
    pub offsets: Vec<u64>,
    /// Whether the shards have every write of the old primary.
    pub is_complete: bool,
}

/// The former name of [`StopResponse`].
pub use self::StopResponse as Stopped;

/// One complete copy of the data.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
#[non_exhaustive]
pub struct Dataset {
    /// Identifies the demotion or the promotion.
    pub id: u64,
    /// In a promotion, the chain that the servers follow. In a handover, this site's chain, if that has all of the data.
    pub chain: String,
    /// The time of the data, if it is known.
    pub time: Option<i64>,
    /// Whether all shards are at exactly that time.
    pub is_exact: bool,
    /// Whether the promoted masters have formed a cluster.
    pub is_serving: bool,
    /// One server for each shard that has slots.
    pub holders: Vec<ShardServer>,
}

/// The server that has one shard of a [`Dataset`].
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
#[non_exhaustive]
pub struct ShardServer {
    /// The name of the server's pod.
    pub pod: String,
    /// The slots; empty if they are not known.
    pub slots: String,
    /// The number of keys without an expiry.
    pub keys: u64,
    /// The server's replication offset.
    pub offset: u64,
}

/// The former name of [`ShardServer`].
pub use self::ShardServer as Holder;

/// The recording, chain and shard encoded in a standby server's replication ID. Redis stores the ID with its data, so it identifies a
/// volume.
#[derive(Clone, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub struct Stream {
    /// The ID of the chain. IDs sort by time.
    pub chain: String,
    /// The index of the shard.
    pub shard: usize,
    /// The number of shards in the chain.
    pub shards: usize,
    source: u32,
}

impl Stream {
    const MAGIC: &str = "fee0";

    /// One shard of a chain in the recording that `source` names.
    #[must_use]
    pub fn new(source: &str, chain: &str, shard: usize, shards: usize) -> Self {
        // Hash with FNV-1a, because the result must not change between releases.
        let source = source.bytes().fold(0x811c_9dc5_u32, |hash, byte| {
            (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193)
        });
        Self {
            chain: chain.to_owned(),
            shard,
            shards,
            source,
        }
    }

    /// Whether this stream belongs to the recording that `source` names.
    #[must_use]
    pub fn is_of(&self, source: &str) -> bool {
        *self == Self::new(source, &self.chain, self.shard, self.shards)
    }

    /// Encodes the stream as a replication ID of 40 hexadecimal digits.
    #[must_use]
    pub fn id(&self) -> String {
        let chain = self.chain.replace(['T', 'Z', '-'], "");
        let Self {
            source,
            shard,
            shards,
            ..
        } = self;
        format!("{}{source:08x}{chain}{shard:04x}{shards:04x}", Self::MAGIC)
    }

    /// Decodes a replication ID. Returns `None` for one that a server generated itself.
    #[must_use]
    pub fn parse(id: &str) -> Option<Self> {
        let id = id
            .strip_prefix(Self::MAGIC)
            .filter(|id| id.len() == 36 && id.is_ascii())?;
        let number = |range: std::ops::Range<usize>| usize::from_str_radix(&id[range], 16).ok();
        let stream = Self {
            source: u32::from_str_radix(&id[..8], 16).ok()?,
            chain: format!("{}T{}Z-{}", &id[8..16], &id[16..22], &id[22..28]),
            shard: number(28..32)?,
            shards: number(32..36)?,
        };
        (id[8..22].bytes().all(|digit| digit.is_ascii_digit()) && stream.shard < stream.shards)
            .then_some(stream)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replication_id_names_its_source_chain_and_shard() {
        let stream = Stream::new("east/shop/orders", "20260131T020000Z-0013fa", 2, 3);
        // Volumes store this text.
        assert_eq!(stream.id()[12..], *"202601310200000013fa00020003");
        assert_eq!(Stream::new("a", "", 0, 1).source, 0xe40c_292c);
        let parsed = Stream::parse(&stream.id()).unwrap();
        assert!(parsed == stream && parsed.is_of("east/shop/orders") && !parsed.is_of("west"));
        assert_eq!(Stream::parse(&"fee0".repeat(10)), None);
    }
}
