//! The shared state of a Redis Cluster standby. Times are Unix microseconds.
//!
//! The primary site's *recorder* writes a continuous backup, made of *chains*: unbroken logs of the
//! writes to all shards. The standby's *feeder* replays a chain to its servers by acting as their
//! master.
//!
//! Each key of the ConfigMap `FULLNAME-standby` holds JSON, and has one writer: the feeder writes
//! [`STATUS`], and the hook Jobs the others.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The name suffix of the standby's ConfigMap, and of the Deployment that replays the primary
/// site's backup to its servers.
pub const SUFFIX: &str = "standby";
/// The name suffix of the Service that the servers replicate from.
pub const FEEDER_SERVICE: &str = "feeder";
/// The port on which the feeder, which replays the primary site's backup to the standby's servers,
/// answers `PSYNC`.
pub const FEEDER_PORT: u16 = 6390;
/// The `save` setting of a standby. It keeps an RDB file and no AOF, because only that file stores the replication offset.
pub const SAVE_POINTS: &str = "300 1";
/// The smallest `min-replicas-to-write` value with which a demotion blocks (fences) writes. The exact value identifies the demotion
/// attempt.
pub const FIRST_FENCE: u64 = 1_000_000_000;

/// The key of [`StandbyRecord::status`].
pub const STATUS: &str = "status";
/// The key of [`StandbyRecord::intent`].
pub const INTENT: &str = "intent";
/// The key of [`StandbyRecord::stop`].
pub const STOP: &str = "stop";
/// The key of [`StandbyRecord::handover`].
pub const HANDOVER: &str = "handover";
/// The key of [`StandbyRecord::promotion`].
pub const PROMOTION: &str = "promotion";
/// The key of [`StandbyRecord::accepted`].
pub const ACCEPTED: &str = "accepted";
/// The key of [`StandbyRecord::origin`].
pub const ORIGIN: &str = "origin";
/// The key of [`StandbyRecord::promoted`].
pub const PROMOTED: &str = "promoted";
/// A wildcard for [`StandbyRecord::accepted`]. It confirms that local data that was not
/// replicated from the other site may be replaced by any of that site's backup logs.
pub const ANY_CHAIN: &str = "any";
/// A key of the continuous backup's ConfigMap. Its value is `FENCE CHAIN`, and means that the
/// backup log with the ID `CHAIN` has every write from before a demotion blocked writes with the
/// value `FENCE`.
pub const DRAINED: &str = "drained";
/// A key of the continuous backup's ConfigMap. It holds the ID of the backup log (chain) that tells
/// the other site that this site has become a standby.
pub const SEALED: &str = "sealed";
/// A key of the continuous backup's ConfigMap. It holds the ID of the promotion
/// ([`StandbyRecord::intent`]) that has been published to the backup storage for the other site.
pub const ANNOUNCED: &str = "announced";

/// The parsed content of the ConfigMap `FULLNAME-standby`.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct StandbyRecord {
    /// The last replication status from the process that feeds the standby's servers.
    pub status: Option<StandbyStatus>,
    /// The ID of a promotion that must be announced to the other site through the backup storage.
    pub intent: Option<u64>,
    /// A request to stop replicating to all shards at the same point in time.
    pub stop: Option<StopRequest>,
    /// The data that the servers had when they were demoted.
    pub handover: Option<SiteDataset>,
    /// The data that is being promoted. It is removed when every server has joined the cluster.
    pub promotion: Option<SiteDataset>,
    /// The ID of the backup log (chain) that `discardLocalData` allowed to replace the local data.
    /// Any value means that this confirmation has been used.
    pub accepted: Option<String>,
    /// The ID of the other site's backup log (chain) that the last promotion included completely.
    pub origin: Option<String>,
    /// Describes the last promotion, with the time of its data.
    pub promoted: Option<String>,
}

impl StandbyRecord {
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

/// The standby's replication status, written periodically by the process that feeds its servers.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct StandbyStatus {
    /// A digest of the Helm values that the reporting process runs with.
    pub configuration: String,
    /// When this status was written, in Unix microseconds.
    pub updated: i64,
    /// The ID of the backup log (chain) that the standby replays; empty before the first sync.
    pub chain: String,
    /// The slots of each shard, for each backup log (chain) whose data the servers hold. They are
    /// kept here because a promotion needs them even if the backup storage is lost.
    pub layouts: BTreeMap<String, Vec<String>>,
    /// Every shard has the writes up to this time.
    pub applied: Option<i64>,
    /// The time up to which the primary site's continuous backup reaches.
    pub recorded: Option<i64>,
    /// Whether every server replicates from the current backup log and is up to date.
    pub is_synced: bool,
    /// Whether the primary site has been demoted, so that this site can be promoted without data loss.
    pub is_primary_demoted: bool,
    /// Whether this site has been demoted, and the other site has written no continuous backup
    /// since.
    pub awaits_promotion: bool,
    /// Why the standby is not a current copy.
    pub trouble: Option<StandbyProblem>,
    /// The response to [`StandbyRecord::stop`].
    pub stop: Option<StopResponse>,
}

impl StandbyStatus {
    /// The age in microseconds after which a status is stale. It is rewritten at least three times
    /// within this period.
    const MAX_AGE: i64 = 30_000_000;

    /// Whether the status is recent enough to show that the process that writes it is still
    /// running.
    #[must_use]
    pub fn is_current(&self, now: i64) -> bool {
        now - self.updated < Self::MAX_AGE
    }
}

/// The class of a [`StandbyProblem`], which determines the action that it needs.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub enum ProblemCause {
    /// The values or a Secret must be corrected.
    Misconfigured,
    /// A sync or a promotion was declined because it could lose data. It needs the user's confirmation.
    Declined,
    /// The primary site's continuous backup has stopped. The standby recovers when it resumes.
    #[serde(other)]
    Interrupted,
}

/// Why a standby is not a current copy, or cannot be promoted.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct StandbyProblem {
    /// The category, which determines the action needed.
    pub cause: ProblemCause,
    /// The values field or Kubernetes object that has the problem.
    pub object: String,
    /// A description of the problem for the user.
    pub why: String,
    /// Instructions for fixing the problem.
    pub remedy: String,
    /// The ID of the backup log (chain) that the standby declined to sync from, because that would
    /// lose data.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub chain: String,
}

impl StandbyProblem {
    /// Creates a problem report with an empty `chain`.
    #[must_use]
    pub fn new(
        cause: ProblemCause,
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
pub struct StopRequest {
    /// The ID of this promotion attempt.
    pub id: u64,
    /// Whether the user has forced the promotion (`replication.forcePromotion`).
    pub is_forced: bool,
    /// The point in time at which to stop replicating (`replication.promoteAt`).
    pub time: String,
}

/// The response to a [`StopRequest`], from the process that feeds the standby's servers.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct StopResponse {
    /// The ID of the request.
    pub id: u64,
    /// False while the shards are still catching up.
    pub is_final: bool,
    /// Why the standby must not be promoted.
    pub refusal: Option<StandbyProblem>,
    /// The point in time at which all shards stop replicating, in Unix microseconds.
    pub time: Option<i64>,
    /// The ID of the backup log (chain) that the shards replay. It is empty, as is `offsets`, if
    /// the servers keep their current data.
    pub chain: String,
    /// The replication offset of each shard at `time`.
    pub offsets: Vec<u64>,
    /// Whether the shards have every write of the old primary.
    pub is_complete: bool,
}

/// One complete copy of the data.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct SiteDataset {
    /// Identifies the demotion or the promotion.
    pub id: u64,
    /// The ID of a backup log (chain). In a promotion, it is the log that the servers replay. In a
    /// demotion, it is this site's own log, if that has all of the data.
    pub chain: String,
    /// The point in time that the data represents, in Unix microseconds, if known.
    pub time: Option<i64>,
    /// Whether every shard's data is from exactly `time`.
    pub is_exact: bool,
    /// Whether the promoted masters have formed a cluster.
    pub is_serving: bool,
    /// One server for each shard that has slots.
    pub holders: Vec<ShardServer>,
}

/// The server that has one shard of a [`SiteDataset`].
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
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

/// The origin of a standby server's data, as encoded in its replication ID: the continuous backup,
/// the log (chain) within it, and the shard. Redis stores the ID with its data, so it also
/// identifies the content of a volume.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct DataOrigin {
    /// The ID of the chain, an unbroken log within the continuous backup. IDs sort by time.
    pub chain: String,
    /// The index of the shard.
    pub shard: usize,
    /// The number of shards in the backup log.
    pub shards: usize,
    source: u32,
}

impl DataOrigin {
    const MAGIC: &str = "fee0";

    /// Identifies one shard of the log `chain` in the continuous backup that `source` names.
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

    /// Whether this stream belongs to the continuous backup that `source` names.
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
        let stream = DataOrigin::new("east/shop/orders", "20260131T020000Z-0013fa", 2, 3);
        // Volumes store this text.
        assert_eq!(stream.id()[12..], *"202601310200000013fa00020003");
        assert_eq!(DataOrigin::new("a", "", 0, 1).source, 0xe40c_292c);
        let parsed = DataOrigin::parse(&stream.id()).unwrap();
        assert!(parsed == stream && parsed.is_of("east/shop/orders") && !parsed.is_of("west"));
        assert_eq!(DataOrigin::parse(&"fee0".repeat(10)), None);
    }
}
