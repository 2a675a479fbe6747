//! Checks that the topic, its consumer groups and its backlog can be transferred safely.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rocketmq::{
    ConsumerConnections, ProductVersion, SubscriptionGroup, TopicConfiguration,
};
use midships_engine::step::{PlanningOutcome, Problem};
use midships_model::rocketmq::ORDER_CONFIGURATION;
use midships_model::rocketmq_topic_transfer::{
    BroadcastConsumerPolicy, DeadLetterPolicy, OrderedTopicPolicy, PendingMessagePolicy,
    PopConsumerPolicy,
};

use super::TransferTopic;
use super::discovery::DiscoveredServers;
use super::refusal::{CheckResult, EarlyPlanningOutcome, abbreviated_list, refused};
use crate::desired::Broker;
use crate::lag::{self, BROADCASTING, MasterBacklog};
use crate::metadata::{self, dead_letter_topic, retry_topic};
use crate::steps::key_values;
use crate::steps::transfer::{
    OrderEntryStages, POP, TransferredConsumerGroup, UnreadMessagePolicy, consuming, timed,
};
use crate::survey::{nothing, waiting};
use crate::view::ObservationReader;

/// The source masters that have the topic, its configuration there, and their lowest RocketMQ version.
pub(super) struct SourceTopic<'a, 'b> {
    pub(super) masters: Vec<&'b Broker>,
    pub(super) configuration: &'a TopicConfiguration,
    pub(super) version: ProductVersion,
}

impl TransferTopic {
    pub(super) fn check_source<'a, 'b>(
        &self,
        found: &'b DiscoveredServers<'a>,
    ) -> CheckResult<SourceTopic<'a, 'b>> {
        let view = found.view;
        let name = self.wish.topic.as_str();
        for master in found.source.iter().chain(&found.target) {
            let settings = view.settings(&master.address)?;
            if metadata::is_system_topic(name, master, &settings) || name.starts_with('%') {
                return Err(self.refused(
                    "it is a system, retry or dead-letter topic".to_owned(),
                    "set `topic` to an application topic",
                ));
            }
            view.topic_configurations(&master.address)?;
        }
        let there = self.masters_with_topic(&found.source, view);
        let Some(configuration) = there
            .first()
            .and_then(|master| view.topic_configurations(&master.address).ok()?.get(name))
        else {
            return Err(self.missing_on_source(found));
        };
        let mut version = ProductVersion(i32::MAX);
        for master in &there {
            let table = view.topic_table(&master.address)?;
            if metadata::static_topics(table).contains(name) {
                return Err(self.refused(
                    "it is a static topic, whose queues are mapped to specific brokers".to_owned(),
                    "move it with `mqadmin remappingStaticTopic`",
                ));
            }
            version = version.min(view.settings(&master.address)?.version);
            let here = table.topics.get(name);
            if here.is_some_and(|here| !is_alike(here, configuration)) {
                return Err(self.refused(
                    format!(
                        "its settings on {} differ from those on {}",
                        master.name, there[0].name
                    ),
                    "use the same settings on all source groups (mqadmin updateTopic)",
                ));
            }
        }
        if configuration.permission & TopicConfiguration::WRITE == 0 {
            return Err(self.read_only_on_source(found, configuration));
        }
        if metadata::is_compacted(configuration) && !self.wish.keeps_source {
            return Err(self.refused(
                "it is a compacted topic that keeps the last message of each key, and a transfer does not copy messages".to_owned(),
                "set `afterwards: KeepReadOnly`, or republish its messages to another topic",
            ));
        }
        if configuration.read_queues > configuration.write_queues
            && version < ProductVersion::FIRST_OF_FIVE
        {
            return Err(self.refused(
                format!(
                    "it has {} read queues but {} write queues, and RocketMQ {version} does not report offsets for \
                     read-only queues",
                    configuration.read_queues, configuration.write_queues
                ),
                "wait until the read-only queues are consumed, then make the read and write queue counts equal (mqadmin \
                 updateTopic)",
            ));
        }
        Ok(SourceTopic {
            masters: there,
            configuration,
            version,
        })
    }

    /// The planning result when the source lacks the topic: nothing to do if the target has it, and
    /// an error otherwise.
    fn missing_on_source(&self, found: &DiscoveredServers<'_>) -> EarlyPlanningOutcome {
        let there = self.masters_with_topic(&found.target, found.view);
        if there.len() == found.target.len() {
            return EarlyPlanningOutcome::from(nothing(format!(
                "topic {} is already on the target and no longer on the source",
                self.wish.topic
            )));
        }
        self.refused(
            format!(
                "it does not exist on any source master ({})",
                self.wish.source.described()
            ),
            "correct `topic` or `source`; `midships-hook rocketmq topics` lists the topics",
        )
    }

    /// The planning result when the topic is read-only on the source: nothing to do if it was
    /// already transferred, and an error otherwise.
    fn read_only_on_source(
        &self,
        found: &DiscoveredServers<'_>,
        configuration: &TopicConfiguration,
    ) -> EarlyPlanningOutcome {
        let is_moved = |master: &Broker| {
            let topics = found.view.topic_configurations(&master.address);
            let there = topics.ok().and_then(|topics| topics.get(&self.wish.topic));
            there.is_some_and(|there| {
                there.is_written()
                    && there.read_queues == configuration.read_queues
                    && there.write_queues == configuration.write_queues
            })
        };
        if self.wish.keeps_source && found.target.iter().all(is_moved) {
            return EarlyPlanningOutcome::from(nothing(format!(
                "topic {} is already on the target and read-only on the source",
                self.wish.topic
            )));
        }
        self.refused(
            format!(
                "it is read-only on the source (permission {})",
                configuration.permission
            ),
            "make it writable (mqadmin updateTopicPerm -p 6), then retry the transfer",
        )
    }

    /// Validates the target, and returns the names of its masters that lack the topic.
    pub(super) fn check_target(
        &self,
        found: &DiscoveredServers<'_>,
        configuration: &TopicConfiguration,
    ) -> CheckResult<BTreeSet<String>> {
        let mut new_at = BTreeSet::new();
        for master in &found.target {
            let version = found.view.settings(&master.address)?.version;
            let topics = found.view.topic_configurations(&master.address)?;
            match topics.get(&self.wish.topic) {
                Some(there) if !is_alike(there, configuration) => {
                    return Err(self.refused(
                        format!(
                            "it exists on target broker {} with different settings: {}; on the source: {}",
                            master.name,
                            describe_topic(there),
                            describe_topic(configuration)
                        ),
                        "apply the source's settings on the target (mqadmin updateTopic), or delete it there if its \
                         messages are not needed",
                    ));
                }
                Some(_) => {}
                None => {
                    new_at.insert(master.name.clone());
                }
            }
            let newest = ProductVersion(i32::MAX);
            if let Some(attribute) = metadata::unknown_attribute(configuration, newest, version) {
                return Err(self.refused(
                    format!(
                        "it has the attribute `{attribute}`, which target broker {} (RocketMQ {version}) does not support",
                        master.name
                    ),
                    "upgrade the target to the source's version, or remove the attribute (mqadmin updateTopic -a)",
                ));
            }
        }
        Ok(new_at)
    }

    /// The subscription groups that consume the topic. Refuses if their settings differ between
    /// brokers.
    pub(super) fn groups(
        &self,
        found: &DiscoveredServers<'_>,
        source: &SourceTopic<'_, '_>,
    ) -> CheckResult<Vec<TransferredConsumerGroup>> {
        let view = found.view;
        let mut known: BTreeMap<&str, (&SubscriptionGroup, Option<&TopicConfiguration>)> =
            BTreeMap::new();
        for master in &source.masters {
            let groups = view.subscription_groups(&master.address)?;
            let topics = view.topic_configurations(&master.address)?;
            for name in consuming(&self.wish.topic, master, view)? {
                let Some(group) = groups.get(name) else {
                    continue;
                };
                let entry = known.entry(name).or_insert((group, None));
                entry.1 = entry.1.or(topics.get(&retry_topic(name)));
                if metadata::group_like(entry.0, Some(group), false).is_some() {
                    return Err(refused(
                        format!("subscription group {name}"),
                        format!(
                            "its settings on {} differ from those on another source group",
                            master.name
                        ),
                        "use the same settings on all source groups (mqadmin updateSubGroup)",
                    ));
                }
            }
        }
        let mut moved = Vec::new();
        for (name, (group, retry)) in known {
            let mut new_at = BTreeSet::new();
            let mut retry_new_at = BTreeSet::new();
            for master in &found.target {
                let groups = view.subscription_groups(&master.address)?;
                let topics = view.topic_configurations(&master.address)?;
                let older = view.settings(&master.address)?.version < source.version;
                match groups.get(name) {
                    None => {
                        new_at.insert(master.name.clone());
                    }
                    there if metadata::group_like(group, there, older).is_some() => {
                        return Err(refused(
                            format!("subscription group {name}"),
                            format!(
                                "it exists on target broker {} with different settings than on the source",
                                master.name
                            ),
                            "use the same settings on the source and the target (mqadmin updateSubGroup)",
                        ));
                    }
                    Some(_) => {}
                }
                if !topics.contains_key(&retry_topic(name)) {
                    retry_new_at.insert(master.name.clone());
                }
            }
            moved.push(TransferredConsumerGroup {
                configuration: group.clone(),
                new_at,
                retry: retry.cloned(),
                retry_new_at,
            });
        }
        Ok(moved)
    }

    /// Refuses a topic that has messages but no consumer group: no drain would ever deliver them.
    pub(super) fn check_unread(
        &self,
        source: &SourceTopic<'_, '_>,
        view: ObservationReader<'_>,
    ) -> CheckResult<()> {
        if self.unread() != UnreadMessagePolicy::Block {
            return Ok(());
        }
        let (mut total, mut counts) = (0, Vec::new());
        for master in &source.masters {
            if let Some(unread) = lag::without_consumer(master, source.configuration, view)? {
                total += unread.count;
                counts.push(format!("{}: {}", master.name, unread.count));
            }
        }
        if total == 0 {
            return Ok(());
        }
        Err(self.refused(format!("the transfer would delete {total} unread messages that no consumer group has read ({})", abbreviated_list(&counts)),
"start the consumers first, set `afterwards: KeepReadOnly` to keep the messages on the source, or set \
             `discardUnreadMessages: true` to delete them"))
    }

    /// Refuses consumer groups whose consumption mode the `consumers` policies do not allow.
    pub(super) fn check_consumers(
        &self,
        source: &SourceTopic<'_, '_>,
        view: ObservationReader<'_>,
    ) -> CheckResult<()> {
        for master in &source.masters {
            for group in consuming(&self.wish.topic, master, view)? {
                let members = view.consumer_connections(&master.address, group)?;
                match members {
                    Some(members) => self.check_members(group, members)?,
                    None if self.wish.discard_unread => {}
                    None => self.check_absent(group, master, view)?,
                }
            }
        }
        Ok(())
    }

    /// Waits for the consumers of a group that has unread messages. Without them the source would
    /// never drain, and a rollback could not drain the target either.
    fn check_absent(
        &self,
        group: &str,
        master: &Broker,
        view: ObservationReader<'_>,
    ) -> CheckResult<()> {
        let topics = view.topic_configurations(&master.address)?;
        let Some(topic) = topics.get(&self.wish.topic) else {
            return Ok(());
        };
        let version = view.settings(&master.address)?.version;
        let behind = lag::behind(master, topic, group, version, view)?;
        let count: i64 = behind.iter().map(|(_, count)| count).sum();
        if count == 0 {
            return Ok(());
        }
        let why = format!(
            "it has {count} unread messages of the topic on {}, and no consumer is connected",
            master.name
        );
        Err(EarlyPlanningOutcome::from(waiting(Problem {
                object: format!("subscription group {group}"),
                why,
                remedy: "start its consumers and retry the transfer, delete the group with its offsets (mqadmin \
                 deleteSubGroup), or set `discardUnreadMessages: true`"
                    .to_owned(),
            })))
    }

    fn check_members(&self, group: &str, members: &ConsumerConnections) -> CheckResult<()> {
        let policy = &self.wish.consumers;
        let broadcasting = members.message_model.as_deref() == Some(BROADCASTING);
        let (why, remedy) = if broadcasting
            && policy.broadcasting == BroadcastConsumerPolicy::Refuse
        {
            (
                "it uses broadcasting mode, so the brokers do not know its offsets",
                "stop its consumers once they have caught up, or set `consumers.broadcasting: Ignore` to transfer the \
                 topic without waiting for them",
            )
        } else if members.consume_type.as_deref() == Some(POP)
            && policy.pop == PopConsumerPolicy::Refuse
        {
            (
                "it uses POP consumption",
                "set `consumers.pop: Wait` to wait for unacknowledged messages",
            )
        } else {
            return Ok(());
        };
        let count = members.clients.len();
        Err(refused(
            format!("subscription group {group}"),
            format!("{why}; {count} consumers are connected"),
            remedy,
        ))
    }

    /// Refuses pending messages that the `messages` policies do not allow.
    pub(super) fn check_messages(
        &self,
        source: &SourceTopic<'_, '_>,
        groups: &[TransferredConsumerGroup],
        view: ObservationReader<'_>,
    ) -> CheckResult<()> {
        let policy = &self.wish.messages;
        for master in &source.masters {
            let topics = view.topic_configurations(&master.address)?;
            let mut found = Vec::new();
            if policy.delayed == PendingMessagePolicy::Refuse {
                let delayed = lag::delayed(master, view)?;
                found.extend(
                    delayed
                        .into_iter()
                        .map(|(_, _, remainder)| ("messages.delayed", remainder)),
                );
                let timed = timed(master, view)?;
                let own = timed
                    .into_iter()
                    .filter(|timed| timed.topic == self.wish.topic);
                found.extend(own.map(|remainder| ("messages.delayed", remainder)));
            }
            if policy.half == PendingMessagePolicy::Refuse {
                let mut own = MasterBacklog::default();
                lag::internal(master, view, &mut own)?;
                let open = own.remainders.into_iter();
                found.extend(open.map(|remainder| ("messages.half", remainder)));
            }
            if let Some((field, remainder)) = found.first() {
                return Err(self.refused(
                    format!("{remainder} may belong to it"),
                    &format!("wait until they are delivered, or set `{field}: Wait`"),
                ));
            }
            if policy.dead_letters != DeadLetterPolicy::Refuse {
                continue;
            }
            for group in groups {
                let topic = dead_letter_topic(&group.configuration.name);
                if !topics.contains_key(&topic) {
                    continue;
                }
                let places = view.topic_statistics(&master.address, &topic)?;
                let count: i64 = places
                    .queues
                    .iter()
                    .map(|place| place.maximum_offset - place.minimum_offset)
                    .sum();
                if count > 0 {
                    return Err(refused(
                        format!("topic {topic}"),
                        format!(
                            "this dead-letter queue has {count} messages on {}",
                            master.name
                        ),
                        "export them and delete the topic, or set `messages.deadLetters: Keep` to leave them on the source",
                    ));
                }
            }
        }
        Ok(())
    }

    /// The queue lists of an ordered topic before, during and after the transfer. Refuses an
    /// ordered topic unless the values allow moving it.
    pub(super) fn entry(
        &self,
        found: &DiscoveredServers<'_>,
        configuration: &TopicConfiguration,
    ) -> CheckResult<Option<OrderEntryStages>> {
        let agreed = key_values::agreed(&found.name_servers, ORDER_CONFIGURATION, found.view)?;
        let agreed = agreed
            .map_err(|problem| EarlyPlanningOutcome::from(PlanningOutcome::Refused(problem)))?;
        let entry = agreed.get(&self.wish.topic);
        if self.wish.ordered == OrderedTopicPolicy::Refuse
            && (entry.is_some() || metadata::is_ordered(configuration))
        {
            return Err(self.refused(
                "it is an ordered topic, and messages with the same key could be consumed out of order during the transfer"
                    .to_owned(),
                "set `orderedTopics: Move`; to preserve the order, first stop its producers until all messages are consumed",
            ));
        }
        Ok(entry.map(|previous| Self::moved_entry(previous, found, configuration)))
    }

    fn moved_entry(
        previous: &str,
        found: &DiscoveredServers<'_>,
        configuration: &TopicConfiguration,
    ) -> OrderEntryStages {
        let places: Vec<String> = previous.split(';').map(str::to_owned).collect();
        let group_of = |place: &str| place.split(':').next().unwrap_or(place).to_owned();
        let named: BTreeSet<String> = places.iter().map(|place| group_of(place)).collect();
        let added: Vec<String> = found
            .target
            .iter()
            .filter(|master| !named.contains(&master.name))
            .map(|master| format!("{}:{}", master.name, configuration.write_queues))
            .collect();
        let leaves = |place: &String| {
            found
                .source
                .iter()
                .any(|master| master.name == group_of(place))
        };
        let stay: Vec<String> = places
            .iter()
            .filter(|place| !leaves(place))
            .cloned()
            .collect();
        OrderEntryStages {
            previous: previous.to_owned(),
            both: [places, added.clone()].concat().join(";"),
            wanted: [stay, added].concat().join(";"),
        }
    }
}

/// Whether two configurations of a topic have the same queues, permission, flags and attributes.
fn is_alike(one: &TopicConfiguration, other: &TopicConfiguration) -> bool {
    let attributes = |topic: &TopicConfiguration| topic.attributes().unwrap_or_default();
    one.read_queues == other.read_queues
        && one.write_queues == other.write_queues
        && one.permission == other.permission
        && one.order == other.order
        && one.filter_type() == other.filter_type()
        && one.system_flag() == other.system_flag()
        && attributes(one) == attributes(other)
}

fn describe_topic(topic: &TopicConfiguration) -> String {
    let attributes: Vec<String> = topic
        .attributes()
        .unwrap_or_default()
        .into_iter()
        .map(|(name, value)| format!("{name}={value}"))
        .collect();
    format!(
        "{} read queues, {} write queues, permission {}, order {}, flag {}, attributes {}",
        topic.read_queues,
        topic.write_queues,
        topic.permission,
        topic.order,
        topic.system_flag(),
        if attributes.is_empty() {
            "none".to_owned()
        } else {
            attributes.join(", ")
        }
    )
}
