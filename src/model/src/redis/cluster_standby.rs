//! What the feeder of a Redis Cluster standby, the recorder and the hook Jobs store for each other. Times are Unix microseconds.
//!
//! Each key of the ConfigMap `FULLNAME-standby` holds JSON, and has one writer: the feeder writes [`STATUS`], and the Jobs the others.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// Follows the full name in the names of the ConfigMap and the feeder's Deployment.
pub const SUFFIX: &str = "standby";
/// Follows the full name in the name of the Service that the servers replicate from.
pub const FEEDER_SERVICE: &str = "feeder";
/// The port on which the feeder answers `PSYNC`.
pub const FEEDER_PORT: u16 = 6390;
/// The `save` setting of a standby. It keeps an RDB file and no AOF, because only that file stores the replication offset.
pub const SAVE_POINTS: &str = "300 1";
/// A demotion sets `min-replicas-to-write` to a number from this one on, which identifies the attempt.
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
/// As [`Record::accepted`], it confirms the loss of data that no feeder has sent, whichever chain replaces it.
pub const ANY_CHAIN: &str = "any";
/// In the recorder's ConfigMap: the fence under which every write is stored, a space, and the chain.
pub const DRAINED: &str = "drained";
/// In the recorder's ConfigMap: the chain that tells the other site that this one is a standby.
pub const SEALED: &str = "sealed";
/// In the recorder's ConfigMap: the [`Record::intent`] that the other site can read in the storage.
pub const ANNOUNCED: &str = "announced";

/// The content of the ConfigMap.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
#[non_exhaustive]
pub struct Record {
    /// The feeder's last report.
    pub status: Option<Status>,
    /// Identifies a promotion that the recorder must announce to the other site.
    pub intent: Option<u64>,
    /// Asks the feeder to stop all shards at one time.
    pub stop: Option<Stop>,
    /// The data that the servers had when they were demoted.
    pub handover: Option<Dataset>,
    /// The data that is being promoted. It is removed when every server has joined the cluster.
    pub promotion: Option<Dataset>,
    /// The chain that `discardLocalData` has confirmed. Any value means that the confirmation is used up.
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

/// What the feeder reports.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
#[non_exhaustive]
pub struct Status {
    /// A digest of the values that the feeder runs with.
    pub configuration: String,
    /// When it wrote this.
    pub updated: i64,
    /// The chain that it follows; empty before the first sync.
    pub chain: String,
    /// The slots of each shard, for the chains that servers hold. A promotion needs them even if the storage is lost.
    pub layouts: BTreeMap<String, Vec<String>>,
    /// Every shard has the writes up to this time.
    pub applied: Option<i64>,
    /// The end of the recording.
    pub recorded: Option<i64>,
    /// Whether every server follows the chain and is up to date.
    pub is_synced: bool,
    /// Whether the site that it follows has been demoted, so that this one can be promoted without a loss.
    pub is_primary_demoted: bool,
    /// Whether this site has been demoted, and the other one has not recorded anything since.
    pub awaits_promotion: bool,
    /// Why the standby is not a current copy.
    pub trouble: Option<Trouble>,
    /// The response to [`Record::stop`].
    pub stop: Option<Stopped>,
}

impl Status {
    /// The feeder writes its status at least three times within this period.
    const MAX_AGE: i64 = 30_000_000;

    /// Whether a running feeder has written it.
    #[must_use]
    pub fn is_current(&self, now: i64) -> bool {
        now - self.updated < Self::MAX_AGE
    }
}

/// What kind of action a [`Trouble`] needs.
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
pub struct Trouble {
    /// Its kind.
    pub cause: Cause,
    /// The field or object that it is about.
    pub object: String,
    /// What was found.
    pub why: String,
    /// What to do.
    pub remedy: String,
    /// The chain that was declined.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub chain: String,
}

impl Trouble {
    /// A trouble that names no chain.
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
    /// `replication.forcePromotion`.
    pub is_forced: bool,
    /// `replication.promoteAt`.
    pub time: String,
}

/// The feeder's response to a [`Stop`].
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
#[non_exhaustive]
pub struct Stopped {
    /// The ID of the request.
    pub id: u64,
    /// False while the shards are still catching up.
    pub is_final: bool,
    /// Why the standby must not be promoted.
    pub refusal: Option<Trouble>,
    /// The time at which the shards stop.
    pub time: Option<i64>,
    /// Their chain, and the offset of each shard at that time. Both are empty if the servers stay as they are.
    pub chain: String,
    /// See `chain`.
    pub offsets: Vec<u64>,
    /// Whether they have every write of the old primary.
    pub is_complete: bool,
}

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
    pub holders: Vec<Holder>,
}

/// The server that has one shard of a [`Dataset`].
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
#[non_exhaustive]
pub struct Holder {
    /// Its pod.
    pub pod: String,
    /// The slots; empty if they are not known.
    pub slots: String,
    /// The number of keys without an expiry.
    pub keys: u64,
    /// Its replication offset.
    pub offset: u64,
}

/// What the replication ID of a standby server encodes. The server stores that ID with its data, so a volume identifies itself.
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
        // FNV-1a, which will not change between releases.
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

    /// Whether it belongs to the recording that `source` names.
    #[must_use]
    pub fn is_of(&self, source: &str) -> bool {
        *self == Self::new(source, &self.chain, self.shard, self.shards)
    }

    /// The 40 hexadecimal digits.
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

    /// Decodes an ID, unless a server has chosen it.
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
