//! Copies subscription groups, topics, offsets and the order configuration from an existing broker
//! group to new ones.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rocketmq::{
    ConsumerOffsets, ProductVersion, Request, TopicConfiguration, topic_list,
};
use midships_engine::step::{Problem, RequestFailure, Verdict};
use midships_model::rocketmq::ORDER_CONFIGURATION;
use midships_operations_workloads::verdict::act;
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior};
use super::key_values::{self, order_queries};
use super::verdicts::BATCH;
use crate::desired::Broker;
use crate::metadata::{self, MARK, user_groups, user_topics};
use crate::query::Observation;
use crate::view::{ObservationReader, settings_query};
use crate::vocabulary::{Command, Query, tell};

/// The source and the targets of a scale-out copy.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct ScaleOutCopy {
    /// The master to copy from.
    pub source: Broker,
    /// The masters of the new groups.
    pub targets: Vec<Broker>,
    /// The replicas of the new groups. Only the users are copied to them.
    #[serde(default)]
    pub replicas: Vec<Broker>,
    /// The name servers that keep the order configuration.
    pub name_servers: Vec<String>,
    /// Whether ordered topics are copied as well.
    pub spread: bool,
}

/// One step of copying topics and subscription groups to new broker groups, named after the
/// condition that it establishes.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ScaleOutStepKind {
    /// The empty masters of these groups have the placeholder subscription group that marks an
    /// unfinished scale-out.
    GroupsMarked(Vec<String>),
    /// The brokers of this group have the users, and its master has the subscription groups.
    SubscriptionGroupsCopied(String),
    /// The new master of this group has the topics. Those that it lacked are read-only.
    TopicsCopied(String),
    /// On the new master of this group, each subscription group starts at the first message of
    /// every queue that it consumes.
    OffsetsBegun(String),
    /// Every new master has everything, including what was created in the meantime, and its topics
    /// have the same permissions as on the source.
    TopicsEqual,
    /// The order configuration of every name server names the new groups wherever it names the source.
    OrderConfigurationExtended,
    /// No new master still has the placeholder subscription group that marks an unfinished
    /// scale-out.
    MarksRemoved,
}

impl ScaleOutStepKind {
    /// The name of the condition.
    #[must_use]
    pub(crate) fn name(&self) -> String {
        match self {
            Self::GroupsMarked(_) => "groups_marked".to_owned(),
            Self::SubscriptionGroupsCopied(group) => format!("subscription_groups_copied/{group}"),
            Self::TopicsCopied(group) => format!("topics_copied/{group}"),
            Self::OffsetsBegun(group) => format!("offsets_begun/{group}"),
            Self::TopicsEqual => "topics_equal".to_owned(),
            Self::OrderConfigurationExtended => "order_configuration_extended".to_owned(),
            Self::MarksRemoved => "marks_removed".to_owned(),
        }
    }

    /// The stages of the copy that this part covers.
    fn stages(&self) -> &'static [CopyStage] {
        match self {
            Self::SubscriptionGroupsCopied(_) => &[CopyStage::Users, CopyStage::Groups],
            Self::TopicsCopied(_) => &[CopyStage::Topics],
            Self::OffsetsBegun(_) => &[CopyStage::Offsets],
            Self::TopicsEqual => &[
                CopyStage::Users,
                CopyStage::Groups,
                CopyStage::Topics,
                CopyStage::Offsets,
                CopyStage::Opening,
            ],
            Self::GroupsMarked(_) | Self::OrderConfigurationExtended | Self::MarksRemoved => &[],
        }
    }

    /// The new masters that this part covers.
    fn targets<'a>(&self, addition: &'a ScaleOutCopy) -> Vec<&'a Broker> {
        let only = match self {
            Self::SubscriptionGroupsCopied(group)
            | Self::TopicsCopied(group)
            | Self::OffsetsBegun(group) => Some(std::slice::from_ref(group)),
            Self::GroupsMarked(groups) => Some(groups.as_slice()),
            _ => None,
        };
        let targets = addition.targets.iter();
        targets
            .filter(|target| only.is_none_or(|groups| groups.contains(&target.name)))
            .collect()
    }
}

/// The stages of the copy, in order. A topic becomes writable only after its consumers have
/// users and offsets.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum CopyStage {
    Users,
    Groups,
    Topics,
    Offsets,
    Opening,
}

impl CopyStage {
    fn unit(self) -> &'static str {
        match self {
            Self::Users => "users",
            Self::Groups => "subscription groups",
            Self::Topics => "topics",
            Self::Offsets => "offsets",
            Self::Opening => "topic permissions",
        }
    }
}

/// Performs one step of copying topics and subscription groups to new broker groups.
pub(crate) struct ScaleOutCopyStep<'a> {
    pub addition: &'a ScaleOutCopy,
    pub part: &'a ScaleOutStepKind,
}

impl StepBehavior for ScaleOutCopyStep<'_> {
    /// The timeout is long because there may be thousands of topics, each of which is written to a
    /// broker's disk and registered with the name servers.
    fn seconds(&self) -> u64 {
        900
    }

    fn queries(&self, _: bool, view: ObservationReader<'_>) -> Vec<Query> {
        let Self { addition, part } = *self;
        let targets = part.targets(addition);
        let ask = |broker: &Broker, request: Request| Query::rocketmq(&broker.address, request);
        if matches!(
            part,
            ScaleOutStepKind::GroupsMarked(_) | ScaleOutStepKind::MarksRemoved
        ) {
            let masters = targets.into_iter();
            return masters
                .map(|target| ask(target, Request::SubscriptionGroups))
                .collect();
        }
        let stages = part.stages();
        // The order configuration step needs only the source's topics.
        let targets = if stages.is_empty() {
            Vec::new()
        } else {
            targets
        };
        let mut wanted = Vec::new();
        if stages.contains(&CopyStage::Users) {
            wanted.extend(
                targets
                    .iter()
                    .flat_map(|target| user_queries(addition, target, view)),
            );
        }
        for broker in targets.into_iter().chain([&addition.source]) {
            wanted.push(settings_query(broker));
            if stages != [CopyStage::Users, CopyStage::Groups] {
                wanted.push(ask(broker, Request::TopicConfigurations));
            }
            if stages.contains(&CopyStage::Groups) || stages.contains(&CopyStage::Offsets) {
                wanted.push(ask(broker, Request::SubscriptionGroups));
            }
            if stages.contains(&CopyStage::Offsets) {
                wanted.push(ask(broker, Request::ConsumerOffsets));
            }
        }
        if stages != [CopyStage::Users, CopyStage::Groups] {
            wanted.extend(order_queries(&addition.name_servers));
        }
        wanted
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let Self { addition, part } = *self;
        let view = ObservationReader::new(seen);
        Ok(updating(match part {
            ScaleOutStepKind::GroupsMarked(_) => marks(addition, part, true, view)?,
            ScaleOutStepKind::MarksRemoved => marks(addition, part, false, view)?,
            ScaleOutStepKind::OrderConfigurationExtended => match extended_order(addition, view)? {
                Ok(commands) => (commands, "order configuration entries"),
                Err(problem) => return Ok(Verdict::Fail(problem)),
            },
            _ => copied(addition, part, view)?,
        }))
    }

    /// Copied topics stay, because they may already hold messages.
    fn undoable(&self) -> bool {
        matches!(self.part, ScaleOutStepKind::GroupsMarked(_))
    }

    fn undo(&self, seen: &Observation) -> Assessment {
        if !self.undoable() {
            return Ok(Verdict::Done);
        }
        marks(
            self.addition,
            self.part,
            false,
            ObservationReader::new(seen),
        )
        .map(updating)
    }
}

/// Returns a verdict that runs the next batch of the commands. `unit` names the objects that they
/// update, for the progress message.
fn updating((mut commands, unit): (Vec<Command>, &str)) -> Verdict<Command> {
    let differing: usize = commands.iter().map(objects).sum();
    commands.truncate(BATCH);
    act(commands, format!("{differing} {unit} need to be updated"))
}
/// The number of objects that a command updates.
fn objects(command: &Command) -> usize {
    match command {
        Command::Rocketmq {
            request: Request::PutTopics { configurations },
            ..
        } => configurations.len(),
        _ => 1,
    }
}

type PendingCommands = Result<(Vec<Command>, &'static str), RequestFailure>;

fn marks(
    addition: &ScaleOutCopy,
    part: &ScaleOutStepKind,
    wanted: bool,
    view: ObservationReader<'_>,
) -> PendingCommands {
    let mut commands = Vec::new();
    for target in part.targets(addition) {
        let groups = view.subscription_groups(&target.address)?;
        let request = match (wanted, groups.contains_key(MARK)) {
            (true, false) => metadata::marking(MARK),
            (false, true) => metadata::unmarking(MARK),
            _ => continue,
        };
        commands.push(tell(target, request));
    }
    Ok((commands, "marks"))
}

/// The commands that copy what is still missing. For each new master, they cover only its first
/// unfinished [`CopyStage`].
fn copied(
    addition: &ScaleOutCopy,
    part: &ScaleOutStepKind,
    view: ObservationReader<'_>,
) -> PendingCommands {
    let mut commands = Vec::new();
    let mut unit = "";
    for target in part.targets(addition) {
        for stage in part.stages() {
            let missing = missing(addition, target, *stage, view)?;
            if !missing.is_empty() {
                unit = stage.unit();
                commands.extend(missing);
                break;
            }
        }
    }
    Ok((commands, unit))
}

/// The brokers of a new group, if it and the source both store users.
fn user_stores<'a>(
    addition: &'a ScaleOutCopy,
    target: &'a Broker,
    view: ObservationReader<'_>,
) -> Vec<&'a Broker> {
    let stores_users = |master: &Broker| {
        view.settings(&master.address)
            .is_ok_and(|it| it.stores_users())
    };
    if !stores_users(&addition.source) || !stores_users(target) {
        return Vec::new();
    }
    let replicas = addition
        .replicas
        .iter()
        .filter(|it| it.name == target.name && it.pod != target.pod);
    replicas.chain([target]).collect()
}

/// The queries that [`missing_users`] needs, once the settings of both masters are known.
pub(crate) fn user_queries(
    addition: &ScaleOutCopy,
    target: &Broker,
    view: ObservationReader<'_>,
) -> Vec<Query> {
    let pairs = user_stores(addition, target, view)
        .into_iter()
        .flat_map(|it| [&addition.source, it]);
    pairs
        .map(|broker| Query::Accounts(broker.address.clone()))
        .collect()
}

/// The commands that give the brokers of a new group the source's users.
pub(crate) fn missing_users(
    addition: &ScaleOutCopy,
    target: &Broker,
    view: ObservationReader<'_>,
) -> Result<Vec<Command>, RequestFailure> {
    let (from, mut commands) = (addition.source.address.as_str(), Vec::new());
    for broker in user_stores(addition, target, view) {
        commands.extend(
            view.accounts(from)?
                .copies(view.accounts(&broker.address)?, [from, &broker.address])
                .into_iter()
                .map(Command::CopyUser),
        );
    }
    Ok(commands)
}

fn missing(
    addition: &ScaleOutCopy,
    target: &Broker,
    stage: CopyStage,
    view: ObservationReader<'_>,
) -> Result<Vec<Command>, RequestFailure> {
    let source = &addition.source;
    let (from, to) = (version(source, view)?, version(target, view)?);
    let requests: Vec<Request> = match stage {
        CopyStage::Users => return missing_users(addition, target, view),
        CopyStage::Groups => {
            let found = view.subscription_groups(&target.address)?;
            user_groups(source, view)?
                .values()
                .filter_map(|group| metadata::group_like(group, found.get(&group.name), to < from))
                .collect()
        }
        CopyStage::Topics | CopyStage::Opening => {
            let found = view.topic_configurations(&target.address)?;
            let topics = copied_topics(addition, view)?;
            let likened = topics.into_iter().filter_map(|topic| {
                let there = found.get(&topic.name);
                let permission = match stage {
                    CopyStage::Topics
                        if there.is_none_or(|there| there.permission != topic.permission) =>
                    {
                        topic.permission & !TopicConfiguration::WRITE
                    }
                    _ => topic.permission,
                };
                metadata::topic_like(topic, permission, there, to)
            });
            topic_list::gathered(likened.collect(), to)
        }
        CopyStage::Offsets => offsets_to_begin(addition, target, view)?,
    };
    Ok(requests
        .into_iter()
        .map(|request| tell(target, request))
        .collect())
}

/// The version that a broker runs.
pub(crate) fn version(
    broker: &Broker,
    view: ObservationReader<'_>,
) -> Result<ProductVersion, RequestFailure> {
    let settings = view.settings(&broker.address)?;
    settings.check_master(broker)?;
    Ok(settings.version)
}

/// The requests that set offset 0 in each queue on the target, for every group that has an offset
/// for the topic on the source.
///
/// Without an offset, a group that is offline when the queue is created would start at its end and
/// skip the earlier messages.
fn offsets_to_begin(
    addition: &ScaleOutCopy,
    target: &Broker,
    view: ObservationReader<'_>,
) -> Result<Vec<Request>, RequestFailure> {
    let offsets: &ConsumerOffsets = view.consumer_offsets(&addition.source.address)?;
    let found = view.consumer_offsets(&target.address)?;
    let groups = view.subscription_groups(&target.address)?;
    let topics: BTreeMap<&str, u32> = copied_topics(addition, view)?
        .into_iter()
        .map(|topic| {
            (
                topic.name.as_str(),
                topic.read_queues.max(topic.write_queues),
            )
        })
        .collect();
    let mut requests = Vec::new();
    for (group, consumed) in &offsets.groups {
        if !groups.contains_key(group) || metadata::is_system_group(group) {
            continue;
        }
        for topic in consumed.keys() {
            let Some(queues) = topics.get(topic.as_str()) else {
                continue;
            };
            let lacking = (0..*queues).filter(|queue| found.offset(group, topic, *queue).is_none());
            requests.extend(lacking.map(|queue| Request::PutConsumerOffset {
                group: group.clone(),
                topic: topic.clone(),
                queue,
                offset: 0,
            }));
        }
    }
    Ok(requests)
}

/// The topics to copy. Excludes dead-letter topics, which brokers create on demand, and static
/// topics, whose queues are mapped to brokers. Ordered topics are copied only with `spread`.
pub(crate) fn copied_topics<'a>(
    addition: &ScaleOutCopy,
    view: ObservationReader<'a>,
) -> Result<Vec<&'a TopicConfiguration>, RequestFailure> {
    let ordered = names_in_order(addition, view)?;
    let fixed = metadata::static_topics(view.topic_table(&addition.source.address)?);
    let mut topics = user_topics(&addition.source, view)?;
    topics.retain(|topic| {
        let name = topic.name.as_str();
        let is_ordered = metadata::is_ordered(topic) || ordered.contains(name);
        !metadata::is_dead_letters(name)
            && !fixed.contains(name)
            && (addition.spread || !is_ordered)
    });
    Ok(topics)
}

/// The topics that have a queue list in the `ORDER_TOPIC_CONFIG` of any name server.
fn names_in_order<'a>(
    addition: &ScaleOutCopy,
    view: ObservationReader<'a>,
) -> Result<BTreeSet<&'a str>, RequestFailure> {
    let mut names = BTreeSet::new();
    for server in &addition.name_servers {
        let entries = view.key_values(server, ORDER_CONFIGURATION)?;
        names.extend(entries.keys().map(String::as_str));
    }
    Ok(names)
}

/// The commands that add the new groups to every order entry that lists the source, or the problem
/// if the name servers disagree.
fn extended_order(
    addition: &ScaleOutCopy,
    view: ObservationReader<'_>,
) -> Result<Result<Vec<Command>, Problem>, RequestFailure> {
    let agreed = match agreed_order(addition, view)? {
        Ok(agreed) => agreed,
        Err(problem) => return Ok(Err(problem)),
    };
    let topics: BTreeMap<&str, u32> = copied_topics(addition, view)?
        .into_iter()
        .map(|topic| (topic.name.as_str(), topic.write_queues))
        .collect();
    let mut commands = Vec::new();
    for (topic, entry) in &agreed {
        let Some(queues) = topics.get(topic.as_str()) else {
            continue;
        };
        let Some(wanted) = with_groups(entry, *queues, addition) else {
            continue;
        };
        for server in &addition.name_servers {
            let held = view.key_values(server, ORDER_CONFIGURATION)?;
            if held.get(topic) != Some(&wanted) {
                commands.push(key_values::put_command(
                    server,
                    ORDER_CONFIGURATION,
                    topic,
                    &wanted,
                ));
            }
        }
    }
    Ok(Ok(commands))
}

/// The order configuration that the name servers agree on. Entries are compared without the new
/// groups, because an interrupted run may have added them on only some name servers.
pub(crate) fn agreed_order(
    addition: &ScaleOutCopy,
    view: ObservationReader<'_>,
) -> Result<Result<BTreeMap<String, String>, Problem>, RequestFailure> {
    let mut agreed: BTreeMap<String, (String, &String)> = BTreeMap::new();
    for server in &addition.name_servers {
        for (topic, entry) in view.key_values(server, ORDER_CONFIGURATION)? {
            let entry = without_groups(entry, addition);
            match agreed.get(topic) {
                Some((known, first)) if *known != entry => {
                    return Ok(Err(key_values::disagreement(
                        ORDER_CONFIGURATION,
                        topic,
                        (first, known.as_str()),
                        (server.as_str(), entry.as_str()),
                    )));
                }
                Some(_) => {}
                None => {
                    agreed.insert(topic.clone(), (entry, server));
                }
            }
        }
    }
    let entries = agreed.into_iter();
    Ok(Ok(entries
        .map(|(topic, (entry, _))| (topic, entry))
        .collect()))
}

/// The group name in one element of an order entry, such as `broker-0:8`.
fn group_of(place: &str) -> &str {
    place.split(':').next().unwrap_or(place)
}

fn without_groups(entry: &str, addition: &ScaleOutCopy) -> String {
    let places = entry.split(';').filter(|place| {
        let is_new = |target: &Broker| target.name == group_of(place);
        !place.is_empty() && !addition.targets.iter().any(is_new)
    });
    places.collect::<Vec<_>>().join(";")
}

/// An ordered topic's queue list with the new broker groups appended. `None` if the list does not
/// name the source group.
fn with_groups(entry: &str, queues: u32, addition: &ScaleOutCopy) -> Option<String> {
    let mut places = entry.split(';');
    places
        .any(|place| group_of(place) == addition.source.name)
        .then(|| {
            let targets = addition.targets.iter();
            let places = targets.map(|target| format!("{}:{queues}", target.name));
            let places: Vec<String> = [entry.to_owned()].into_iter().chain(places).collect();
            places.join(";")
        })
}
