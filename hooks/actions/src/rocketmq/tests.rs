//! Resends and resets against a model of a broker, over generated messages and failures.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use midships_client_rocketmq::{
    Answer, BrokerGroup, CallError, ClientConnection, ClusterInfo, ConsumerConnections,
    ConsumerOffsets, MessageReply, MessageRequest, ProductVersion, QueueOffsetRange, Reply,
    Request, StoredMessage, SubscriptionGroup, SubscriptionGroups, TopicConfiguration,
    TopicConfigurations, TopicStatistics,
};
use midships_engine::step::Problem;
use midships_questions_rocketmq::QueryScope;
use midships_questions_rocketmq::dead_letters::DeadLetters;
use midships_questions_rocketmq::masters::BrokerTransport;
use midships_questions_rocketmq::search::{
    ConsumptionState, FoundMessage, SearchCriteria, SearchResult,
};

use super::destination::ConsumerType;
use super::resend::{Resend, ResendCheckpoint, ResendJobContext};
use super::reset::{OffsetReset, ResetTarget};

const DEAD: &str = "%DLQ%billing";
const RETRY: &str = "%RETRY%billing";
const POP_RETRY: &str = "%RETRY%billing_orders";
const NEWER_POP_RETRY: &str = "%RETRY%billing+orders";

#[derive(Default)]
struct Broker {
    /// One queue per topic.
    topics: RefCell<BTreeMap<String, Vec<StoredMessage>>>,
    groups: RefCell<BTreeMap<String, SubscriptionGroup>>,
    offsets: RefCell<ConsumerOffsets>,
    client: Cell<Option<bool>>,
    settings: BTreeMap<String, String>,
    /// How far the key-value pop service has delivered `orders`.
    popped: Cell<Option<u64>>,
    /// A second broker group.
    other: Option<Box<Self>>,
    /// How many other broker groups are down.
    down: usize,
    requests: Cell<usize>,
    /// The request whose response is lost.
    lost: Cell<usize>,
    /// Whether that also kills the Job.
    kills: Cell<bool>,
    checkpoint: RefCell<ResendCheckpoint>,
}

fn done<T>(work: impl Future<Output = T>) -> T {
    work.now_or_never().unwrap()
}

fn scope() -> QueryScope {
    QueryScope {
        name_servers: vec!["names:9876".to_owned()],
        ..QueryScope::default()
    }
}

fn group(name: &str) -> SubscriptionGroup {
    SubscriptionGroup {
        name: name.to_owned(),
        consume_enabled: true,
        other: serde_json::Map::new(),
    }
}

impl Broker {
    fn with_dead_letters(count: usize, from: &str) -> Self {
        let broker = Self::default();
        broker
            .groups
            .borrow_mut()
            .insert("billing".to_owned(), group("billing"));
        broker
            .topics
            .borrow_mut()
            .insert(from.to_owned(), Vec::new());
        for index in 0..count {
            let letter = StoredMessage {
                body: index.to_string().into_bytes(),
                properties: [("RETRY_TOPIC", from), ("DELAY", "3"), ("KEYS", "k")]
                    .map(|(name, value)| (name.to_owned(), value.to_owned()))
                    .into(),
                ..StoredMessage::default()
            };
            broker.store(DEAD, letter);
        }
        broker
    }

    fn store(&self, topic: &str, mut message: StoredMessage) {
        let mut topics = self.topics.borrow_mut();
        let queue = topics.entry(topic.to_owned()).or_default();
        (message.topic, message.offset) = (topic.to_owned(), queue.len() as u64);
        message.offset_id = format!("7F00000100002A9F{:08X}{:08X}", topic.len(), queue.len());
        queue.push(message);
    }

    fn with_settings(mut self, settings: &[(&str, bool)]) -> Self {
        let setting = |(name, value): &(&str, bool)| ((*name).to_owned(), value.to_string());
        self.settings = settings.iter().map(setting).collect();
        self
    }

    fn with_topic(self, name: &str) -> Self {
        self.topics.borrow_mut().entry(name.to_owned()).or_default();
        self
    }

    fn at(&self, address: &str) -> Option<&Self> {
        self.other.as_deref().filter(|_| address.starts_with("b:"))
    }

    fn cluster(&self) -> ClusterInfo {
        let names = ["a"].into_iter().chain(self.other.as_ref().map(|_| "b"));
        let group = |name: &str| BrokerGroup {
            cluster: "c".to_owned(),
            addresses: [(0, format!("{name}:10911"))].into(),
        };
        ClusterInfo {
            brokers: names.map(|name| (name.to_owned(), group(name))).collect(),
            ..ClusterInfo::default()
        }
    }

    fn find(&self, id: Option<&str>, key: Option<&str>) -> Vec<FoundMessage> {
        let mut search = SearchCriteria::default();
        (search.id, search.key) = (id.map(str::to_owned), key.map(str::to_owned));
        search.limit = 50;
        let found = done(SearchResult::ask(self, &scope(), &search));
        assert_eq!(found.problems, []);
        found.messages
    }

    fn commit(&self, group: &str, topic: &str, offset: u64) {
        let mut offsets = self.offsets.borrow_mut();
        let topics = offsets.groups.entry(group.to_owned()).or_default();
        topics
            .entry(topic.to_owned())
            .or_default()
            .insert(0, offset.try_into().unwrap());
    }

    fn read(&self, topic: &str) -> Vec<StoredMessage> {
        self.topics.borrow().get(topic).cloned().unwrap_or_default()
    }

    fn respond<'a, T: 'a>(&self, response: T) -> LocalBoxFuture<'a, Result<T, CallError>> {
        self.requests.set(self.requests.get() + 1);
        let lost = CallError::NoAnswer {
            address: String::new(),
            request: String::new(),
            source: std::io::ErrorKind::TimedOut.into(),
        };
        let result = if self.requests.get() == self.lost.get() {
            Err(lost)
        } else {
            Ok(response)
        };
        Box::pin(async { result })
    }

    fn resend(&self, is_repeat: bool) -> Resend {
        done(Resend::plan(self, &scope(), "billing", is_repeat)).unwrap()
    }

    fn run(&self, resend: &Resend) -> Result<String, Problem> {
        done(resend.run_in(self, &scope(), self))
    }

    fn reset(&self, target: &ResetTarget) -> OffsetReset {
        done(OffsetReset::plan(self, &scope(), "billing", target)).unwrap()
    }
}

impl BrokerTransport for Broker {
    fn groups(&self) -> usize {
        1 + self.down
    }

    fn request<'a>(
        &'a self,
        address: &'a str,
        request: &'a Request,
    ) -> LocalBoxFuture<'a, Result<Answer, CallError>> {
        if let Some(other) = self.at(address) {
            return other.request(address, request);
        }
        let reply = match request {
            Request::ClusterInfo => Reply::ClusterInfo(self.cluster()),
            Request::BrokerConfiguration => Reply::Configuration(self.settings.clone()),
            Request::TopicConfigurations => {
                let topic = |name: &String| TopicConfiguration {
                    name: name.clone(),
                    read_queues: 1,
                    write_queues: 1,
                    permission: 6,
                    order: false,
                    other: serde_json::Map::new(),
                };
                let topics = self
                    .topics
                    .borrow()
                    .keys()
                    .map(|name| (name.clone(), topic(name)))
                    .collect();
                Reply::TopicConfigurations(TopicConfigurations {
                    topics,
                    ..TopicConfigurations::default()
                })
            }
            Request::SubscriptionGroups => Reply::SubscriptionGroups(SubscriptionGroups {
                groups: self.groups.borrow().clone(),
                ..SubscriptionGroups::default()
            }),
            Request::ConsumerOffsets => Reply::ConsumerOffsets(self.offsets.borrow().clone()),
            Request::TopicStatistics { topic } => {
                let queue = QueueOffsetRange {
                    maximum_offset: self.read(topic).len().try_into().unwrap(),
                    ..QueueOffsetRange::default()
                };
                Reply::TopicStatistics(TopicStatistics {
                    queues: vec![queue],
                    ..TopicStatistics::default()
                })
            }
            Request::ConsumerConnections { .. } => {
                Reply::ConsumerConnections(self.client.get().map(|_| ConsumerConnections {
                    clients: vec![ClientConnection::default()],
                    subscriptions: [(RETRY.to_owned(), true.into())].into_iter().collect(),
                    ..ConsumerConnections::default()
                }))
            }
            Request::PutConsumerOffset {
                group,
                topic,
                offset,
                ..
            } => {
                self.commit(group, topic, *offset);
                Reply::Accepted
            }
            Request::PutTopic { configuration, .. } => {
                self.topics
                    .borrow_mut()
                    .entry(configuration.name.clone())
                    .or_default();
                Reply::Accepted
            }
            Request::PutSubscriptionGroup { group } => {
                self.groups
                    .borrow_mut()
                    .insert(group.name.clone(), group.clone());
                Reply::Accepted
            }
            Request::DeleteSubscriptionGroup { group, .. } => {
                self.groups.borrow_mut().remove(group);
                Reply::Accepted
            }
            other => unreachable!("{other}"),
        };
        self.respond(Answer {
            version: ProductVersion::FIRST_OF_FIVE,
            reply,
        })
    }

    fn request_messages<'a>(
        &'a self,
        address: &'a str,
        request: &'a MessageRequest,
    ) -> LocalBoxFuture<'a, Result<MessageReply, CallError>> {
        if let Some(other) = self.at(address) {
            return other.request_messages(address, request);
        }
        let reply = match request {
            MessageRequest::Query { topic, key, .. } => {
                let mut messages = self.read(topic);
                messages.retain(|it| {
                    it.property("UNIQ_KEY") == key
                        || it.property("KEYS").split(' ').any(|own| own == key)
                });
                MessageReply::Messages(messages)
            }
            MessageRequest::View { log_offset } => {
                let mut messages = self.read("orders");
                messages.retain(|it| it.offset_id.ends_with(&format!("{log_offset:016X}")));
                MessageReply::Messages(messages)
            }
            MessageRequest::ResetOffset {
                group,
                topic,
                offset,
                ..
            } => {
                assert_eq!(self.settings["useServerSideResetOffset"], "true");
                self.commit(group, topic, *offset);
                self.popped.set(None);
                MessageReply::Stored
            }
            MessageRequest::Pull {
                topic,
                offset,
                count,
                ..
            } => {
                let mut messages = self.read(topic);
                messages.retain(|it| (*offset..offset + count).contains(&it.offset));
                MessageReply::Messages(messages)
            }
            // As 4.9 does: the nearest message, and any of several.
            MessageRequest::Search { topic, time, .. } => {
                let nearest = self
                    .read(topic)
                    .into_iter()
                    .min_by_key(|it| ((it.stored - time).abs(), it.offset * 7 % 5));
                MessageReply::Offset(nearest.map_or(0, |it| it.offset))
            }
            MessageRequest::Send(message) => {
                assert!(!message.topic.contains('+'), "brokers reject this name");
                assert!(
                    self.groups
                        .borrow()
                        .contains_key(message.topic.strip_prefix("%RETRY%").unwrap())
                );
                self.store(&message.topic, (**message).clone());
                MessageReply::Stored
            }
            MessageRequest::IsOrdered { .. } => MessageReply::IsOrdered(self.client.get().unwrap()),
            other => unreachable!("{other}"),
        };
        self.respond(reply)
    }
}

impl ResendJobContext for Broker {
    fn checkpoint(&self) -> ResendCheckpoint {
        self.checkpoint.borrow().clone()
    }

    fn save(&self, checkpoint: &ResendCheckpoint) -> Result<(), Problem> {
        self.checkpoint.replace(checkpoint.clone());
        Ok(())
    }

    fn permit(&self) -> Result<(), Problem> {
        Ok(())
    }

    fn report(&self, _: &str) {}

    fn pause(&self) -> Result<(), Problem> {
        if self.kills.get() {
            Err(Problem::new("Job", "killed", "retry"))
        } else {
            Ok(())
        }
    }
}

#[test]
fn a_resend_that_fails_at_any_request_loses_nothing_and_repeats_at_most_a_batch() {
    const COUNT: usize = 70;
    for (from, to) in [
        ("orders", RETRY),
        (POP_RETRY, POP_RETRY),
        (NEWER_POP_RETRY, POP_RETRY),
    ] {
        for (kills, is_repeat) in [(false, false), (true, false), (true, true)] {
            for lost in 1.. {
                let broker = Broker::with_dead_letters(COUNT, from);
                broker.commit("TOOLS_CONSUMER", DEAD, if is_repeat { 50 } else { 0 });
                let resend = broker.resend(is_repeat);
                assert_eq!(resend.preview().count, COUNT as u64);
                broker.store(DEAD, StoredMessage::default());
                broker.lost.set(broker.requests.get() + lost);
                broker.kills.set(kills);
                let summary = broker
                    .run(&resend)
                    .or_else(|_| broker.run(&resend))
                    .unwrap();
                assert_eq!(
                    summary,
                    "70 dead letters of group billing are resent; 1 new dead letters wait"
                );
                let copies = broker.read(to);
                for index in 0..COUNT {
                    assert!(
                        copies
                            .iter()
                            .any(|it| it.body == index.to_string().as_bytes()),
                        "{lost}: {index}"
                    );
                }
                assert!(copies.len() <= COUNT + 32, "{lost}: {}", copies.len());
                assert!(copies.iter().all(|it| [
                    it.property("RETRY_TOPIC"),
                    it.property("DELAY"),
                    it.property("KEYS")
                ] == ["orders", "", "k"]));
                assert_eq!(broker.groups.borrow().len(), 1, "{lost}");
                let has_failed = broker.requests.get() >= broker.lost.replace(0);
                let left = done(DeadLetters::ask(&broker, &scope(), "billing", 5, false));
                assert_eq!((left.waiting, left.resent), (1, 70));
                if !has_failed {
                    assert_eq!(copies.len(), COUNT);
                    break;
                }
            }
        }
    }
}

#[test]
fn a_second_resend_sends_nothing_again() {
    let broker = Broker::with_dead_letters(5, "orders");
    let (first, second) = (broker.resend(false), broker.resend(false));
    broker.run(&first).unwrap();
    broker.run(&second).unwrap();
    assert_eq!(
        (
            broker.read(RETRY).len(),
            broker.resend(false).preview().count
        ),
        (5, 0)
    );
}

#[test]
fn a_group_whose_name_looks_like_a_pop_retry_topic_receives_nothing() {
    for (from, is_sent) in [("orders", true), (POP_RETRY, false)] {
        let broker = Broker::with_dead_letters(3, from);
        broker
            .topics
            .borrow_mut()
            .insert(POP_RETRY.to_owned(), Vec::new());
        broker
            .groups
            .borrow_mut()
            .insert("billing_orders".to_owned(), group("billing_orders"));
        assert_eq!(broker.run(&broker.resend(false)).is_ok(), is_sent);
        assert_eq!(
            (broker.read(POP_RETRY).len(), broker.groups.borrow().len()),
            (0, 2)
        );
    }
}

#[test]
fn ordered_running_and_unknown_groups_are_refused() {
    let broker = Broker::with_dead_letters(1, "orders");
    broker.commit("billing", "orders", 0);
    broker.client.set(Some(true));
    let resend = |group| {
        done(Resend::plan(&broker, &scope(), group, false))
            .unwrap_err()
            .detail
    };
    assert!(resend("billing").contains("consumes in order"));
    assert!(resend("biling").contains("does not exist"));
    let reset = done(OffsetReset::plan(
        &broker,
        &scope(),
        "billing",
        &ResetTarget::End,
    ));
    assert!(reset.unwrap_err().detail.contains("stop them first"));
}

#[test]
fn resets_and_searches_start_exactly_at_their_time_and_the_undo_restores_the_offset() {
    for seed in 0..300 {
        let mut random = fastrand::Rng::with_seed(seed);
        let broker = Broker::with_dead_letters(0, "orders");
        let mut message = StoredMessage::default();
        for _ in 0..random.usize(0..60) {
            message.stored += random.choice([0, 0, 1, 10]).unwrap();
            broker.store("orders", message.clone());
        }
        let all = broker.read("orders");
        let (time, before) = (
            random.i64(-1..message.stored + 3),
            random.u64(0..=all.len() as u64),
        );
        let earlier = all.iter().filter(|it| it.stored < time).count();
        broker.commit("billing", "orders", before);
        let offset = || {
            broker
                .offsets
                .borrow()
                .offset("billing", "orders", 0)
                .unwrap()
                .unsigned_abs()
        };
        let reset = broker.reset(&ResetTarget::Time(time));
        done(reset.apply(&broker, &scope())).unwrap();
        assert_eq!(offset(), earlier as u64, "seed {seed}");
        let undo: Vec<_> = reset
            .undo()
            .iter()
            .map(|it| it.to_string().parse().unwrap())
            .collect();
        done(
            broker
                .reset(&ResetTarget::Offsets(undo))
                .apply(&broker, &scope()),
        )
        .unwrap();
        assert_eq!(offset(), before, "seed {seed}");

        let mut search = SearchCriteria::default();
        (search.since, search.limit) = (Some(time), 40);
        let topic = QueryScope {
            topic: Some("orders".to_owned()),
            ..scope()
        };
        let found = done(SearchResult::ask(&broker, &topic, &search));
        let offsets: Vec<_> = found.messages.iter().map(|it| it.message.offset).collect();
        let expected: Vec<_> = all[earlier..].iter().take(40).map(|it| it.offset).collect();
        assert_eq!(
            (offsets, found.is_cut_off),
            (expected, all.len() - earlier > 40),
            "seed {seed}"
        );
    }
}

#[test]
fn a_reset_is_refused_if_the_group_has_run_since_the_preview() {
    let broker = Broker::with_dead_letters(0, "orders");
    (0..3).for_each(|_| broker.store("orders", StoredMessage::default()));
    broker.commit("billing", "orders", 1);
    let reset = broker.reset(&ResetTarget::End);
    broker.commit("billing", "orders", 2);
    assert!(done(reset.apply(&broker, &scope())).is_err());
    assert_eq!(
        broker.offsets.borrow().offset("billing", "orders", 0),
        Some(2)
    );
}

#[test]
fn a_confirmed_resend_leaves_out_what_its_preview_did_not_have() {
    let queues = [("a", 2, 9), ("b", 5, 9), ("c", 0, 9), ("d", 0, 1)]
        .map(|(broker, start, end)| serde_json::json!({"broker": broker, "queue": 0, "start": start, "end": end}));
    let plan =
        serde_json::json!({"group": "g", "planned": "", "isRepeat": false, "queues": queues});
    let plan: super::resend::Resend = serde_json::from_value(plan).unwrap();
    let preview = plan
        .up_to(|broker, _| (broker != "c").then_some(5))
        .preview();
    assert_eq!(
        (
            preview.count,
            preview.details["queues"].as_array().unwrap().len()
        ),
        (4, 2)
    );
}

#[test]
fn a_broker_group_that_is_not_registered_is_reported_and_refuses_writes() {
    let broker = Broker {
        down: 1,
        ..Broker::with_dead_letters(2, "orders")
    };
    let listed = done(DeadLetters::ask(&broker, &scope(), "billing", 5, false));
    assert_eq!((listed.waiting, listed.problems.len()), (2, 1));
    let refusal = done(Resend::plan(&broker, &scope(), "billing", false)).unwrap_err();
    assert!(refusal.detail.contains("only 1 of 2 broker groups"));
}

fn message(id: &str, keys: &str) -> StoredMessage {
    StoredMessage {
        properties: [("UNIQ_KEY", id), ("KEYS", keys)]
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .into(),
        ..StoredMessage::default()
    }
}

#[test]
fn a_dead_letter_is_found_on_any_broker() {
    let broker = Broker {
        other: Some(Box::default()),
        ..Broker::default()
    };
    let other = broker.other.as_deref().unwrap();
    broker.store("orders", message("A1", ""));
    broker.commit("billing", "orders", 1);
    let state = || broker.find(Some("A1"), None)[0].groups["billing"];
    assert_eq!(state(), ConsumptionState::Consumed);
    for holder in [other, &broker, other] {
        holder.store(DEAD, message("A1", ""));
        assert_eq!(state(), ConsumptionState::DeadLetter);
        holder.commit("TOOLS_CONSUMER", DEAD, holder.read(DEAD).len() as u64);
        assert_eq!(state(), ConsumptionState::Resent);
    }
    // A resend takes this dead letter again, because the offset belongs to messages that the broker has lost.
    other.commit("TOOLS_CONSUMER", DEAD, 9);
    assert_eq!(state(), ConsumptionState::DeadLetter);
}

#[test]
fn ids_and_keys_are_found_as_clients_log_them() {
    let broker = Broker::default();
    for (id, keys) in [("A1", "lot one"), ("A2", "lot two"), ("B,3", "")] {
        broker.store("orders", message(id, keys));
    }
    let stored = broker.read("orders");
    let offset_ids = format!("{},{}", stored[0].offset_id, stored[1].offset_id);
    for (id, key, expected) in [
        (Some("A1,A2"), None, vec!["A1", "A2"]),
        (Some("a2, a1,a2,"), None, vec!["A1", "A2"]),
        (Some(offset_ids.as_str()), None, vec!["A1", "A2"]),
        (Some("B,3"), None, vec!["B,3"]),
        (Some(","), None, vec![]),
        (None, Some("lot"), vec!["A1", "A2"]),
        (None, Some("lot two"), vec!["A2"]),
        (None, Some(" "), vec![]),
    ] {
        let found = broker.find(id, key);
        let ids: Vec<_> = found.iter().map(|it| it.message.id.as_str()).collect();
        assert_eq!(ids, expected, "{id:?} {key:?}");
    }
}

#[test]
fn a_resend_goes_to_the_retry_topic_of_its_preview() {
    use ConsumerType::{Pop, Push};
    for (existing, has_push_consumer, stated, expected) in [
        (RETRY, false, None, RETRY),
        (RETRY, true, Some(Pop), POP_RETRY),
        (POP_RETRY, false, None, POP_RETRY),
        (POP_RETRY, true, None, RETRY),
        (POP_RETRY, false, Some(Push), RETRY),
        (NEWER_POP_RETRY, false, None, POP_RETRY),
        (NEWER_POP_RETRY, true, None, RETRY),
    ] {
        let case = format!("{existing} {has_push_consumer} {stated:?}");
        let broker = Broker::with_dead_letters(3, "orders").with_topic(existing);
        broker.client.set(has_push_consumer.then_some(false));
        let plan = done(Resend::plan_for(
            &broker,
            &scope(),
            "billing",
            false,
            stated,
        ))
        .unwrap();
        let preview = plan.preview();
        let shown = preview.details["queues"][0]["retryTopics"][0]
            .as_str()
            .unwrap();
        assert_eq!(shown.replace("TOPIC", "orders"), expected, "{case}");
        assert!(preview.text.contains(shown), "{case}");

        let request = serde_json::to_string(&plan).unwrap();
        broker.client.set(None);
        broker
            .run(&serde_json::from_str(&request).unwrap())
            .unwrap();
        assert_eq!(broker.read(expected).len(), 3, "{case}");
        let start = broker.offsets.borrow().offset("billing", POP_RETRY, 0);
        assert_eq!(start, (expected == POP_RETRY).then_some(0), "{case}");
    }
}

#[test]
fn nothing_is_resent_to_a_retry_topic_that_the_broker_does_not_read() {
    for setting in ["enableRetryTopicV2", "popConsumerKVServiceEnable"] {
        let broker = Broker::with_dead_letters(3, "orders").with_topic(NEWER_POP_RETRY);
        let earlier = broker.resend(false);
        let broker = broker.with_settings(&[
            (setting, true),
            ("retrieveMessageFromPopRetryTopicV1", false),
        ]);
        let refusal = done(Resend::plan(&broker, &scope(), "billing", false)).unwrap_err();
        assert!(refusal.detail.contains("PopRetryTopicV1=false"));
        assert!(broker.run(&earlier).is_err() && broker.read(POP_RETRY).is_empty());
        let push = Some(ConsumerType::Push);
        let plan = done(Resend::plan_for(&broker, &scope(), "billing", false, push));
        assert_eq!(plan.unwrap().preview().count, 3);
    }
}

#[test]
fn a_reset_reaches_the_key_value_pop_service_or_is_refused() {
    let broker = |resets| {
        let settings = [
            ("popConsumerKVServiceEnable", true),
            ("useServerSideResetOffset", resets),
        ];
        let broker = Broker::with_dead_letters(0, "orders").with_settings(&settings);
        (0..3).for_each(|_| broker.store("orders", StoredMessage::default()));
        broker.popped.set(Some(3));
        broker
    };
    // The committed offset trails the service's position, so it can already be at the target.
    for committed in [0, 2] {
        let broker = broker(true);
        broker.commit("billing", "orders", committed);
        done(broker.reset(&ResetTarget::Start).apply(&broker, &scope())).unwrap();
        let offset = broker.offsets.borrow().offset("billing", "orders", 0);
        assert_eq!((broker.popped.get(), offset), (None, Some(0)));
    }
    let broker = broker(false);
    broker.commit("billing", "orders", 2);
    let refusal = done(OffsetReset::plan(
        &broker,
        &scope(),
        "billing",
        &ResetTarget::Start,
    ))
    .unwrap_err();
    assert!(refusal.detail.contains("set useServerSideResetOffset"));
}
