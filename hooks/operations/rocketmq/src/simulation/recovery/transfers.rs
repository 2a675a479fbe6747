//! Topic transfers with unread messages, and with a target that goes down.

use std::ops::Range;
use std::sync::{Arc, Mutex};

use midships_client_rocketmq::{Request, TopicConfiguration};
use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::simulation::{BEGINNING, SharedState, SimulatedWorld, Simulation, locked};
use midships_engine::step::{Moment, RequestFailure};
use midships_engine::world::CommandFault;
use midships_model::rocketmq_topic_transfer::{SourceTopicPolicy, Values};

use crate::simulation::scenario::version;
use crate::simulation::topics::{TOPIC, TopicTransferSimulation, values, wish};
use crate::transfer_topic::TransferTopic;
use crate::{Answer, Command, Query};

/// A simulated topic transfer in which the target brokers do not respond for some time.
#[derive(Clone)]
struct TargetOutageSimulation {
    topics: TopicTransferSimulation,
    /// When the target is down, in seconds since the start of the simulation.
    down: Range<u64>,
    /// The second at which the source topic was deleted.
    deleted: Option<u64>,
}

impl Simulation for TargetOutageSimulation {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn ask(&mut self, now: Moment, query: &Query) -> Result<Answer, RequestFailure> {
        if query.object().starts_with("new-0") && self.down.contains(&((now - BEGINNING) / 1_000)) {
            return Err(RequestFailure {
                object: query.object(),
                why: "connection refused".to_owned(),
            });
        }
        self.topics.ask(now, query)
    }

    fn perform(&mut self, now: Moment, command: &Command) -> Result<(), CommandFault> {
        if matches!(command, Command::Rocketmq { address, request: Request::DeleteTopic { topic } } if address.starts_with("old-0") && topic == TOPIC)
        {
            self.deleted = Some((now - BEGINNING) / 1_000);
        }
        self.topics.perform(now, command)
    }

    fn advance(&mut self, to: Moment) {
        self.topics.advance(to);
    }

    fn fingerprint(&self) -> String {
        self.topics.fingerprint()
    }

    fn invariant(&self) -> Result<(), String> {
        self.topics.invariant()
    }
}

fn source() -> TopicTransferSimulation {
    TopicTransferSimulation::of(&[("new-0", "new"), ("old-0", "old")], version("5.5.0"))
        .with_topic("old-0", TopicConfiguration::plain(TOPIC, 1))
}

fn transfer(
    topics: TopicTransferSimulation,
    values: Values,
    down: Range<u64>,
) -> (Outcome, TargetOutageSimulation) {
    let ground = Arc::new(Mutex::new(SharedState::new(TargetOutageSimulation {
        topics,
        down,
        deleted: None,
    })));
    let operation = TransferTopic::new(wish(values, false));
    let outcome = runner::run(&mut SimulatedWorld::new(&ground, "job"), &operation, "job").unwrap();
    let ground = locked(&ground);
    assert_eq!(ground.violation, None);
    (outcome, ground.simulation.clone())
}

#[test]
fn transfer_unread() {
    let unread = source().with_group("old-0", "billing", 3).at_work();
    let (outcome, after) = transfer(unread.clone(), values(), 0..0);
    assert!(
        matches!(&outcome, Outcome::Refused(problem) if problem.why.contains("60 unread messages")),
        "{outcome:?}"
    );
    assert_eq!(after.fingerprint(), unread.fingerprint());
    let (outcome, after) = transfer(
        unread.clone(),
        Values {
            afterwards: SourceTopicPolicy::KeepReadOnly,
            ..values()
        },
        0..0,
    );
    assert_eq!(
        (outcome, after.deleted),
        (Outcome::Done { changed: true }, None)
    );
    for topics in [
        unread,
        source().with_absent("old-0", "billing", &[TOPIC]).at_work(),
    ] {
        let (outcome, after) = transfer(
            topics,
            Values {
                discard_unread_messages: true,
                ..values()
            },
            0..0,
        );
        assert_eq!(
            (outcome, after.deleted.is_some()),
            (Outcome::Done { changed: true }, true)
        );
    }
}

#[test]
fn transfer_dead_target() {
    let busy = source()
        .with_consumer("old-0", "billing", &[TOPIC], 0)
        .at_work();
    let deleted = transfer(busy.clone(), values(), 0..0).1.deleted.unwrap();
    // Take the target down during each of the steps `topic_deleted`, `source_drained` and
    // `source_closed`.
    for start in [deleted, deleted - 3, deleted - 20] {
        let (outcome, after) = transfer(busy.clone(), values(), start..u64::MAX);
        assert_eq!(after.deleted, None, "{outcome:?}");
        assert!(
            after
                .topics
                .state()
                .contains("orders at new-0 6 1, old-0 6 1"),
            "{}",
            after.topics.state()
        );
        let (outcome, after) = transfer(busy.clone(), values(), start..start + 30);
        if start == deleted {
            assert!(matches!(outcome, Outcome::Unwound(_)), "{outcome:?}");
        } else {
            assert_eq!(outcome, Outcome::Done { changed: true });
            assert!(
                after.deleted >= Some(start + 30 + 20),
                "producers need time to switch again"
            );
        }
    }
}
