//! Reads and compares a broker's metadata: everything that it stores outside its commit log and
//! queues.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};

use midships_client_rocketmq::fastjson::{self, Value};
use midships_client_rocketmq::system::{is_system_group, is_system_topic, is_temporary};
use midships_client_rocketmq::{ConsumerOffsets, DataVersion, ProductVersion, Reply, Request};
use midships_operations_rocketmq::copies::comparison::{ReplicaComparison, ReplicaMismatchKind};
use midships_operations_rocketmq::copies::queue_ends::CommittedOffset;

use super::peer::BrokerConnection;
use crate::api::Result;

const TIMER_TOPIC: &str = "rmq_sys_wheel_timer";
/// For a broker's user table and ACL table: the display name, the request code that lists it, the
/// broker setting that enables it, and the field that identifies an entry.
const ACCOUNT_TABLES: [(&str, i32, &str, &str); 2] = [
    ("user", 3005, "authenticationMetadataProvider", "username"),
    ("ACL", 3010, "authorizationMetadataProvider", "subject"),
];
const REQUEST_MODES: i32 = 402;

/// A hash of each entry of a broker's metadata table, by name. Hashes keep 10,000 topics small in
/// memory, and keep passwords out of reports.
type DigestTable = BTreeMap<String, u64>;

fn digest(value: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(value)
}

fn digest_of(value: &Value) -> u64 {
    digest(value.clone().sorted().to_standard())
}

/// The names whose entries differ, or exist in only one table.
fn differing<'a>(one: &'a DigestTable, other: &'a DigestTable) -> BTreeSet<&'a String> {
    let names = one.keys().chain(other.keys());
    names
        .filter(|name| one.get(*name) != other.get(*name) && !is_temporary(name))
        .collect()
}

/// A broker's metadata.
#[derive(Debug, Default)]
pub struct BrokerMetadata {
    /// The offset of the next message to deliver in each delay level. A RocketMQ 4.x replica
    /// reports the offsets that it had at startup.
    pub delays: BTreeMap<u32, i64>,
    /// Set if the broker retains timer messages: the time up to which they are delivered, and the
    /// number that have entered the timer wheel.
    pub timers: Option<[i64; 2]>,
    /// On 4.x, the version of the topic table, which a replica adopts when it fetches the tables.
    pub fetched_version: Option<DataVersion>,
    pub(super) version: i32,
    /// When the topic table last changed, or 0 if that is unknown.
    changed: i64,
    pub(super) settings: BTreeMap<String, String>,
    /// The number of queues of each topic.
    pub(super) queues: BTreeMap<String, u32>,
    pub(super) static_topics: DigestTable,
    pub(super) offsets: ConsumerOffsets,
    pub(super) topics: DigestTable,
    groups: DigestTable,
    request_modes: u64,
    has_forbidden_reads: bool,
    accounts: BTreeMap<&'static str, DigestTable>,
}

impl BrokerMetadata {
    /// Reads a broker's metadata, one table at a time.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn read(peer: BrokerConnection<'_>) -> Result<Self> {
        let answer = peer
            .client
            .call(peer.address, &Request::BrokerConfiguration)
            .await;
        let answer = answer.map_err(|error| peer.failure(&error))?;
        let mut tables = Self {
            version: answer.version.0,
            ..Self::default()
        };
        tables.absorb(answer.reply);
        for request in [
            Request::TopicConfigurations,
            Request::SubscriptionGroups,
            Request::ConsumerOffsets,
            Request::DelayOffsets,
        ] {
            tables.absorb(peer.call(request).await?);
        }
        if tables.is_at_least(5, 0) {
            let modes = peer
                .body(REQUEST_MODES, "reading the request modes")
                .await?;
            tables.request_modes =
                digest_of(&fastjson::parse(&modes).map_err(|_| peer.unreadable("request modes"))?);
            tables.read_timers(peer).await?;
        }
        if tables.is_at_least(5, 3) {
            tables.read_accounts(peer).await?;
        }
        Ok(tables)
    }

    /// The number of consumer groups that users have created.
    pub(super) fn user_groups(&self) -> usize {
        self.groups.keys().filter(|it| !is_temporary(it)).count()
    }

    pub(super) fn is_at_least(&self, major: i32, minor: i32) -> bool {
        ProductVersion::of_release(major, minor, 0).is_some_and(|first| self.version >= first.0)
    }

    /// Whether no topic has been deleted since a message was `stored`. Every deletion changes the topic table.
    pub(super) fn rules_out_deletion(&self, stored: Option<i64>) -> bool {
        self.changed > 0 && stored > Some(self.changed)
    }

    pub(super) fn has(&self, setting: &str, value: &str) -> bool {
        self.settings.get(setting).is_some_and(|it| it == value)
    }

    fn absorb(&mut self, reply: Reply) {
        match reply {
            Reply::Configuration(settings) => self.settings = settings,
            Reply::ConsumerOffsets(offsets) => self.offsets = offsets,
            Reply::DelayOffsets(offsets) => self.delays = offsets.levels,
            Reply::TopicConfigurations(table) => {
                let mappings = table
                    .other
                    .get("topicQueueMappingDetailMap")
                    .and_then(|it| it.as_object());
                for (name, mapping) in mappings.into_iter().flatten() {
                    self.static_topics
                        .insert(name.clone(), digest_of(&mapping.into()));
                }
                for (name, topic) in table
                    .topics
                    .into_iter()
                    .filter(|(name, _)| !is_temporary(name))
                {
                    if !is_system_topic(&name, |candidate| {
                        self.has("brokerName", candidate)
                            || self.has("brokerClusterName", candidate)
                    }) {
                        self.topics
                            .insert(name.clone(), digest_of(&topic.to_value()));
                    }
                    self.queues
                        .insert(name, topic.read_queues.max(topic.write_queues));
                }
                self.changed = table.data_version.timestamp;
                self.fetched_version = (!self.is_at_least(5, 0)).then_some(table.data_version);
            }
            Reply::SubscriptionGroups(table) => {
                let forbidden = table
                    .other
                    .get("forbiddenTable")
                    .and_then(|it| it.as_object());
                self.has_forbidden_reads = forbidden.is_some_and(|it| !it.is_empty());
                let groups = table
                    .groups
                    .into_iter()
                    .filter(|(name, _)| !is_system_group(name));
                self.groups = groups
                    .map(|(name, group)| (name, digest_of(&group.to_value())))
                    .collect();
            }
            _ => {}
        }
    }

    async fn read_timers(&mut self, peer: BrokerConnection<'_>) -> Result<()> {
        if !self.has("timerWheelEnable", "true") {
            return Ok(());
        }
        let end = peer.bound(TIMER_TOPIC, 0, true).await?;
        if end <= peer.bound(TIMER_TOPIC, 0, false).await? {
            return Ok(());
        }
        let runtime = peer.runtime().await?;
        let number = |key: &str| {
            runtime
                .get(key)
                .and_then(|it| it.parse::<i64>().ok())
                .ok_or_else(|| peer.unreadable("timer progress"))
        };
        // Prefer the reported timer lag, which does not depend on the broker's clock. A broker on
        // IPv6 does not report it, so read its timer checkpoint instead.
        let delivered = if let Ok(delay) = number("timerReadBehind") {
            jiff::Timestamp::now().as_second() - delay
        } else {
            let checkpoint = peer.timer_checkpoint().await?;
            i64::from_be_bytes(
                *checkpoint
                    .first_chunk()
                    .ok_or_else(|| peer.unreadable("timer progress"))?,
            ) / 1000
        };
        self.timers = Some([delivered, end - number("timerOffsetBehind")?]);
        Ok(())
    }

    async fn read_accounts(&mut self, peer: BrokerConnection<'_>) -> Result<()> {
        for (what, code, provider, key) in ACCOUNT_TABLES {
            if self.settings.get(provider).is_none_or(String::is_empty) {
                continue;
            }
            let body = peer.body(code, "listing users and ACLs").await?;
            let Ok(Value::Array(entries)) =
                fastjson::parse(if body.is_empty() { b"[]" } else { &body })
            else {
                return Err(peer.unreadable("users"));
            };
            let table = self.accounts.entry(what).or_default();
            for entry in entries {
                let Some(Value::Text(name)) = entry.get(key) else {
                    return Err(peer.unreadable("users"));
                };
                table.insert(
                    name.trim_start_matches("User:").to_owned(),
                    digest_of(&entry),
                );
            }
        }
        Ok(())
    }

    /// The group, topic, queue and value of each committed offset.
    pub(super) fn commits(&self) -> impl Iterator<Item = (&String, &String, u32, i64)> {
        self.offsets.groups.iter().flat_map(|(group, topics)| {
            let topics = topics.iter().filter(|(topic, _)| !is_temporary(topic));
            topics.flat_map(move |(topic, queues)| {
                queues
                    .iter()
                    .map(move |(id, offset)| (group, topic, *id, *offset))
            })
        })
    }

    /// Whether a group and a topic exist. Deleted ones leave their offsets behind.
    fn serves(&self, group: &str, topic: &str) -> bool {
        self.queues.contains_key(topic)
            && (self.groups.contains_key(group) || is_system_group(group))
    }

    /// Returns this master's committed consumer offsets that are different or missing on the
    /// replica.
    #[must_use]
    pub fn unfetched_offsets(&self, replica: &Self) -> Vec<CommittedOffset> {
        self.commits()
            .filter(|(group, topic, id, offset)| {
                self.serves(group, topic)
                    && replica.offsets.offset(group, topic, *id) != Some(*offset)
            })
            .filter_map(|(group, topic, id, offset)| {
                Some(CommittedOffset::new(
                    group,
                    (topic.clone(), id),
                    offset.try_into().ok()?,
                    0..0,
                ))
            })
            .collect()
    }

    /// The users for which only a replica has an entry or an ACL.
    pub(super) fn extra_users(&self, replica: &Self) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        for (what, own) in &self.accounts {
            let copies = replica
                .accounts
                .get(what)
                .into_iter()
                .flat_map(DigestTable::keys);
            names.extend(copies.filter(|name| !own.contains_key(*name)).cloned());
        }
        names
    }

    /// Compares this master's tables with a replica's. The replica must have been read first, so that it cannot appear to be ahead.
    #[must_use]
    pub fn compare(&self, replica: &Self) -> ReplicaComparison {
        let mut found = ReplicaComparison::default();
        found.has_timers = self.timers.is_some();
        for (what, own, copy) in [
            ("topic", &self.topics, &replica.topics),
            ("group", &self.groups, &replica.groups),
        ] {
            for name in differing(own, copy) {
                // Broker versions store different fields, so across versions compare only whether
                // the entry exists.
                if self.version == replica.version
                    || own.contains_key(name) != copy.contains_key(name)
                {
                    found.add(
                        ReplicaMismatchKind::Lagging,
                        format!("has not fetched the last change of {what} {name}"),
                    );
                }
            }
        }
        if self.version == replica.version && self.request_modes != replica.request_modes {
            found.add(
                ReplicaMismatchKind::Lagging,
                "has not fetched which groups use pop consumption".to_owned(),
            );
        }
        for name in differing(&self.static_topics, &replica.static_topics) {
            found.add(
                ReplicaMismatchKind::Stale,
                format!("lacks the current mapping of static topic {name}"),
            );
        }
        for (what, own) in &self.accounts {
            let names = replica.accounts.get(what).map(|copy| differing(own, copy));
            for name in names
                .into_iter()
                .flatten()
                .filter(|name| own.contains_key(*name))
            {
                found.add(
                    ReplicaMismatchKind::Stale,
                    format!("lacks the master's version of {what} {name}"),
                );
            }
        }
        // Find the consumer offsets that only the replica has. A replica copies its master's
        // offsets for each group and topic, but never deletes any.
        for (group, topic, ..) in replica
            .commits()
            .filter(|(group, .., offset)| *offset > 0 && !is_system_group(group))
        {
            if self
                .offsets
                .groups
                .get(group)
                .is_none_or(|topics| !topics.contains_key(topic))
            {
                let text = format!("still has a deleted offset of group {group} in topic {topic}");
                found.add_latent(!self.serves(group, topic), ReplicaMismatchKind::Stale, text);
            }
        }
        if replica.has_forbidden_reads && !self.has_forbidden_reads {
            found.add(
                ReplicaMismatchKind::Stale,
                "still forbids a group to read a topic".to_owned(),
            );
        }
        for (is_used, what) in [
            (
                self.has_forbidden_reads,
                "the topics that groups are forbidden to read",
            ),
            (
                self.has("popConsumerKVServiceEnable", "true"),
                "the unacknowledged messages of `popConsumerKVServiceEnable`",
            ),
        ] {
            if is_used {
                found.add(ReplicaMismatchKind::Unreplicated, what.to_owned());
            }
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Change = fn(&mut BrokerMetadata);

    fn tables(change: Change) -> BrokerMetadata {
        let one = |name: &str| DigestTable::from([(name.to_owned(), 1)]);
        let mut tables = BrokerMetadata {
            queues: [("t".to_owned(), 1)].into(),
            topics: one("t"),
            groups: one("g"),
            static_topics: one("t"),
            accounts: [("user", one("u"))].into(),
            ..BrokerMetadata::default()
        };
        tables
            .offsets
            .groups
            .insert("g".to_owned(), [("t".to_owned(), [(0, 5)].into())].into());
        change(&mut tables);
        tables
    }

    #[test]
    fn each_change_on_the_master_is_found_with_what_repairs_it() {
        let replica = tables(|_| {});
        assert_eq!(replica.compare(&replica), ReplicaComparison::default());
        let cases: [(Change, ReplicaMismatchKind); 7] = [
            (
                |it| it.topics.extend([("t".to_owned(), 2)]),
                ReplicaMismatchKind::Lagging,
            ),
            (
                |it| it.groups.extend([("new".to_owned(), 1)]),
                ReplicaMismatchKind::Lagging,
            ),
            (|it| it.request_modes = 1, ReplicaMismatchKind::Lagging),
            (|it| it.static_topics.clear(), ReplicaMismatchKind::Stale),
            (|it| it.offsets.groups.clear(), ReplicaMismatchKind::Stale),
            (
                |it| it.accounts.extend([("user", [("u".to_owned(), 2)].into())]),
                ReplicaMismatchKind::Stale,
            ),
            (
                |it| it.has_forbidden_reads = true,
                ReplicaMismatchKind::Unreplicated,
            ),
        ];
        for (change, kind) in cases {
            let found = tables(change).compare(&replica);
            assert!(found.describe(kind).is_some(), "{kind:?}: {found:?}");
            assert_eq!(
                found.obstacle().is_some(),
                kind == ReplicaMismatchKind::Stale
            );
        }
    }

    #[test]
    fn only_a_message_from_after_the_last_change_of_the_table_rules_out_a_deletion() {
        for (changed, stored, expected) in [
            (5, Some(6), true),
            (5, Some(5), false),
            (5, None, false),
            (0, Some(6), false),
        ] {
            let tables = BrokerMetadata {
                changed,
                ..BrokerMetadata::default()
            };
            assert_eq!(tables.rules_out_deletion(stored), expected);
        }
    }

    #[test]
    fn only_the_offsets_of_existing_groups_are_handed_over() {
        let replica = tables(|it| it.offsets.groups.clear());
        assert_eq!(
            tables(|_| {}).unfetched_offsets(&replica),
            [CommittedOffset::new("g", ("t".to_owned(), 0), 5, 0..0)]
        );
        assert_eq!(
            tables(|it| it.groups.clear()).unfetched_offsets(&replica),
            []
        );
    }
}
