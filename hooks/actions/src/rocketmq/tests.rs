//! Resends and resets against a model of one broker, over generated messages and failures.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use midships_client_rocketmq::{
    Answer, BrokerGroup, CallError, ClientConnection, ClusterInfo, ConsumerConnections,
    ConsumerOffsets, MessageReply, MessageRequest, ProductVersion, QueueExtent, Reply, Request,
    StoredMessage, SubscriptionGroup, SubscriptionGroups, TopicConfiguration, TopicConfigurations,
    TopicStatistics,
};
use midships_engine::step::Problem;
use midships_questions_rocketmq::Scope;
use midships_questions_rocketmq::dead_letters::DeadLetters;
use midships_questions_rocketmq::masters::Brokers;
use midships_questions_rocketmq::search::{Messages, Search};

use super::resend::{Checkpoint, Job, Resend};
use super::reset::{Reset, Target};

const DEAD: &str = "%DLQ%billing";
const RETRY: &str = "%RETRY%billing";
const POP_RETRY: &str = "%RETRY%billing_orders";

#[derive(Default)]
struct Broker {
    /// One queue per topic.
    topics: RefCell<BTreeMap<String, Vec<StoredMessage>>>,
    groups: RefCell<BTreeMap<String, SubscriptionGroup>>,
    offsets: RefCell<ConsumerOffsets>,
    client: Cell<Option<bool>>,
    /// How many other broker groups are down.
    down: usize,
    requests: Cell<usize>,
    /// The request whose response is lost.
    lost: Cell<usize>,
    /// Whether that also kills the Job.
    kills: Cell<bool>,
    checkpoint: RefCell<Checkpoint>,
}

fn done<T>(work: impl Future<Output = T>) -> T {
    work.now_or_never().unwrap()
}

fn scope() -> Scope {
    Scope {
        name_servers: vec!["names:9876".to_owned()],
        ..Scope::default()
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
            let mut letter = StoredMessage::default();
            letter.body = index.to_string().into_bytes();
            letter.properties = [("RETRY_TOPIC", from), ("DELAY", "3"), ("KEYS", "k")]
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .into();
            broker.store(DEAD, letter);
        }
        broker
    }

    fn store(&self, topic: &str, mut message: StoredMessage) {
        let mut topics = self.topics.borrow_mut();
        let queue = topics.entry(topic.to_owned()).or_default();
        (message.topic, message.offset) = (topic.to_owned(), queue.len() as u64);
        queue.push(message);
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

    fn reset(&self, target: &Target) -> Reset {
        done(Reset::plan(self, &scope(), "billing", target)).unwrap()
    }
}

impl Brokers for Broker {
    fn groups(&self) -> usize {
        1 + self.down
    }

    fn request<'a>(
        &'a self,
        _: &'a str,
        request: &'a Request,
    ) -> LocalBoxFuture<'a, Result<Answer, CallError>> {
        let reply = match request {
            Request::ClusterInfo => {
                let only = BrokerGroup {
                    cluster: "c".to_owned(),
                    addresses: [(0, "a:10911".to_owned())].into(),
                };
                Reply::ClusterInfo(ClusterInfo {
                    brokers: [("a".to_owned(), only)].into(),
                    ..ClusterInfo::default()
                })
            }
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
                let queue = QueueExtent {
                    maximum_offset: self.read(topic).len().try_into().unwrap(),
                    ..QueueExtent::default()
                };
                Reply::TopicStatistics(TopicStatistics {
                    queues: vec![queue],
                    ..TopicStatistics::default()
                })
            }
            Request::ConsumerConnections { .. } => {
                Reply::ConsumerConnections(self.client.get().map(|_| ConsumerConnections {
                    clients: vec![ClientConnection::default()],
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
        _: &'a str,
        request: &'a MessageRequest,
    ) -> LocalBoxFuture<'a, Result<MessageReply, CallError>> {
        let reply = match request {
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

impl Job for Broker {
    fn checkpoint(&self) -> Checkpoint {
        self.checkpoint.borrow().clone()
    }

    fn save(&self, checkpoint: &Checkpoint) -> Result<(), Problem> {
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
    for (from, to) in [("orders", RETRY), (POP_RETRY, POP_RETRY)] {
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
    let reset = done(Reset::plan(&broker, &scope(), "billing", &Target::End));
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
        let reset = broker.reset(&Target::Time(time));
        done(reset.apply(&broker, &scope())).unwrap();
        assert_eq!(offset(), earlier as u64, "seed {seed}");
        let undo: Vec<_> = reset
            .undo()
            .iter()
            .map(|it| it.to_string().parse().unwrap())
            .collect();
        done(
            broker
                .reset(&Target::Offsets(undo))
                .apply(&broker, &scope()),
        )
        .unwrap();
        assert_eq!(offset(), before, "seed {seed}");

        let mut search = Search::default();
        (search.since, search.limit) = (Some(time), 40);
        let topic = Scope {
            topic: Some("orders".to_owned()),
            ..scope()
        };
        let found = done(Messages::ask(&broker, &topic, &search));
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
    let reset = broker.reset(&Target::End);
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
