//! Tests of the survey: what is refused, with whom and what it names, and what is planned.

use std::sync::{Arc, Mutex};

use midships_client_rocketmq::TopicConfiguration;
use midships_engine::journal::{Journal, PlanOutcome};
use midships_engine::runner::{self, Outcome, PlanningTime};
use midships_engine::simulation::{Fault, SharedState, SimulatedWorld, Simulation, locked};
use midships_engine::step::{Memory, Operation, PlanningOutcome, RequestFailure, Responses, Step};
use midships_engine::world::RunnerIo;
use midships_model::rocketmq_topic_transfer::{
    BroadcastConsumerPolicy, OrderedTopicPolicy, PendingMessagePolicy, SourceTopicPolicy, Values,
};
use serde_json::json;

use super::{TransferRequest, TransferTopic};
use crate::simulation::scenario::version;
use crate::simulation::topics::{OTHER_TOPIC, TOPIC, TopicTransferSimulation, file, values, wish};
use crate::steps::RocketmqStep;
use crate::steps::transfer::CLAIMS;
use crate::vocabulary::Query;

const MASTERS: [(&str, &str); 3] = [("new-0", "new"), ("old-0", "old"), ("old-1", "old")];

fn standing() -> TopicTransferSimulation {
    TopicTransferSimulation::of(&MASTERS, version("5.5.0"))
        .with_topic("old-0", TopicConfiguration::plain(TOPIC, 4))
        .with_topic("old-1", TopicConfiguration::plain(TOPIC, 4))
        .with_group("old-1", "billing", 3)
        .with_consumer("old-0", "billing", &[TOPIC], 0)
}

#[test]
fn a_group_that_differs_between_the_brokers_of_the_source_is_refused() {
    let differing = standing().with_group("old-1", "billing", 9);
    is_refused(
        differing,
        values(),
        &["subscription group billing", "its settings on old-1 differ"],
    );
}

#[test]
fn a_target_that_could_reject_the_clients_is_refused() {
    let mut open_source = standing();
    open_source.accounts = open_source.accounts.enforcing("new-0:10911");
    is_refused(
        open_source.clone(),
        values(),
        &["cannot be copied from old-0", "clientsHaveAccess"],
    );
    let mut same_name = open_source;
    for (broker, key) in [
        ("old-0:10911", "key"),
        ("old-1:10911", "key"),
        ("new-0:10911", "other"),
    ] {
        same_name.accounts = same_name.accounts.with_user(broker, ["shop", key], &["*"]);
    }
    is_refused(same_name, values(), &["user shop with another secret key"]);
}

/// What is planned, with every question answered.
fn planned(
    world: TopicTransferSimulation,
    values: Values,
    takes_back: bool,
) -> PlanningOutcome<RocketmqStep> {
    planned_without(world, values, takes_back, "")
}

/// Plans a transfer while the server at the address `silent` does not respond.
fn planned_without(
    world: TopicTransferSimulation,
    values: Values,
    takes_back: bool,
    silent: &str,
) -> PlanningOutcome<RocketmqStep> {
    let operation = TransferTopic::new(wish(values, takes_back));
    let mut world = world.at_work();
    let now = world.now();
    let mut seen = Responses::new(now, Memory::new());
    for _ in 0..operation.identity().limits.rounds {
        for query in operation.observe(&seen) {
            let answer = match &query {
                Query::Rocketmq { address, .. } | Query::QueueEnd { address, .. }
                    if address == silent =>
                {
                    Err(RequestFailure {
                        object: address.clone(),
                        why: "timed out".to_owned(),
                    })
                }
                _ => world.ask(now, &query),
            };
            seen.answers.insert(query, answer);
        }
    }
    assert!(operation.observe(&seen).is_empty(), "too many rounds");
    operation.plan(&seen)
}

/// The problem with which a transfer is refused, in one line.
fn refusal(world: TopicTransferSimulation, values: Values) -> String {
    match planned(world, values, false) {
        PlanningOutcome::Refused(problem)
        | PlanningOutcome::Wait {
            otherwise: problem, ..
        } => format!("{}: {}; {}", problem.object, problem.why, problem.remedy),
        other => panic!("{other:?}"),
    }
}

fn is_refused(world: TopicTransferSimulation, values: Values, parts: &[&str]) {
    let told = refusal(world, values);
    for part in parts {
        assert!(told.contains(part), "{told} lacks `{part}`");
    }
}

fn steps(planning: PlanningOutcome<RocketmqStep>) -> Vec<RocketmqStep> {
    match planning {
        PlanningOutcome::Steps(steps) => steps,
        other => panic!("{other:?}"),
    }
}

#[test]
fn sides_must_exist_differ_and_share_their_name_servers() {
    let mut unknown = values();
    "nowhere".clone_into(&mut unknown.target.cluster);
    let expected = [
        "target: ",
        "cluster nowhere",
        "old-0 of cluster old",
        "clients use only one list",
    ];
    is_refused(standing(), unknown, &expected);
    let mut lacking = values();
    lacking.source.groups = vec!["old-0".to_owned(), "old-7".to_owned()];
    is_refused(standing(), lacking, &["source: ", "group old-7"]);
    let mut same = values();
    "old".clone_into(&mut same.target.cluster);
    same.target.groups = vec!["old-1".to_owned()];
    is_refused(standing(), same, &["shares groups with the source: old-1"]);
    let apart = standing().with_unlisted("n1:9876", "new-0");
    let expected = [
        "different name servers",
        "n1:9876 does not list new-0",
        "could not follow",
    ];
    is_refused(apart, values(), &expected);
}

#[test]
fn only_topics_that_somebody_has_made_are_moved() {
    let named = |topic: &str| {
        let mut values = values();
        topic.clone_into(&mut values.topic);
        values
    };
    is_refused(
        standing(),
        named("unheard"),
        &[
            "topic unheard",
            "does not exist on any source master (cluster old)",
        ],
    );
    is_refused(
        standing(),
        named("SELF_TEST_TOPIC"),
        &["system, retry or dead-letter topic"],
    );
    let differing = standing().with_topic("old-1", TopicConfiguration::plain(TOPIC, 8));
    is_refused(
        differing,
        values(),
        &["its settings on old-1 differ from those on old-0"],
    );
    let closed = TopicConfiguration {
        permission: 4,
        ..TopicConfiguration::plain(TOPIC, 4)
    };
    let closed = standing()
        .with_topic("old-0", closed.clone())
        .with_topic("old-1", closed);
    is_refused(closed, values(), &["(permission 4)", "updateTopicPerm"]);
}

#[test]
fn what_the_target_has_otherwise_is_refused() {
    let topic = standing().with_topic("new-0", TopicConfiguration::plain(TOPIC, 8));
    let expected = [
        "target broker new-0 with different settings: 8 read queues",
        "on the source: 4 read queues",
    ];
    is_refused(topic, values(), &expected);
    let group = standing().with_group("new-0", "billing", 7);
    is_refused(
        group,
        values(),
        &[
            "subscription group billing",
            "target broker new-0 with different settings",
        ],
    );
    let equal = standing()
        .with_topic("new-0", TopicConfiguration::plain(TOPIC, 4))
        .with_group("new-0", "billing", 3);
    let steps = steps(planned(equal, values(), false));
    let RocketmqStep::TopicTransferred { transfer, .. } = &steps[0] else {
        panic!("{steps:?}");
    };
    assert!(transfer.new_at.is_empty());
    assert!(transfer.groups[0].new_at.is_empty());
}

#[test]
fn a_target_that_is_too_old_for_an_attribute_is_refused() {
    let mut topic = TopicConfiguration::plain(TOPIC, 4);
    topic
        .other
        .insert("attributes".to_owned(), json!({"message.type": "DELAY"}));
    let old = TopicTransferSimulation::of(&MASTERS, version("4.9.7")).with_topic("old-0", topic);
    is_refused(
        old,
        values(),
        &["attribute `message.type`", "broker new-0", "4.9.7"],
    );
}

#[test]
fn policies_refuse_what_they_say() {
    let broadcasting = || standing().with_broadcasting();
    let expected = [
        "subscription group billing",
        "broadcasting",
        "consumers.broadcasting: Ignore",
    ];
    is_refused(broadcasting(), values(), &expected);
    let mut ignoring = values();
    ignoring.consumers.broadcasting = BroadcastConsumerPolicy::Ignore;
    steps(planned(broadcasting(), ignoring, false));
    let delayed = || standing().with_delayed("old-0", 90);
    let mut refusing = values();
    refusing.messages.delayed = PendingMessagePolicy::Refuse;
    is_refused(
        delayed(),
        refusing,
        &[
            "delay level 3",
            "may belong to it",
            "messages.delayed: Wait",
        ],
    );
    steps(planned(delayed(), values(), false));
    let ordered = || standing().with_key("ORDER_TOPIC_CONFIG", TOPIC, "old-0:4;old-1:4");
    is_refused(
        ordered(),
        values(),
        &["ordered topic", "orderedTopics: Move"],
    );
    let mut moving = values();
    moving.ordered_topics = OrderedTopicPolicy::Move;
    let steps = steps(planned(ordered(), moving, false));
    let RocketmqStep::TopicTransferred { transfer, .. } = &steps[0] else {
        panic!("{steps:?}");
    };
    let entry = transfer.entry.clone().unwrap();
    assert_eq!(entry.both, "old-0:4;old-1:4;new-0:4");
    assert_eq!(entry.wanted, "new-0:4");
}

#[test]
fn a_topic_that_somebody_else_moves_is_refused_and_an_own_claim_is_gone_on_with() {
    let claimed = |text: &str| standing().with_key(CLAIMS, TOPIC, text);
    let expected = [
        "release shop/other is already transferring it",
        "helm uninstall",
        "deleteKvConfig",
    ];
    is_refused(claimed(r#"{"owner":"shop/other"}"#), values(), &expected);
    is_refused(
        claimed("nonsense"),
        values(),
        &["release nonsense is already transferring it"],
    );
    let first = steps(planned(standing(), values(), false));
    let RocketmqStep::TopicTransferred { transfer, .. } = &first[0] else {
        panic!("{first:?}");
    };
    let text = serde_json::to_string(transfer).unwrap();
    // Whatever the topic is like by now, what was found at first is what counts.
    let later = claimed(&text).with_topic("new-0", TopicConfiguration::plain(TOPIC, 4));
    let again = steps(planned(later, values(), false));
    assert_eq!(again, first);
    match planned(claimed(&text), values(), true) {
        PlanningOutcome::Refused(problem) => assert!(problem.remedy.contains("action: Transfer")),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_topic_that_was_moved_needs_nothing() {
    let moved = TopicTransferSimulation::of(&MASTERS, version("5.5.0"))
        .with_topic("new-0", TopicConfiguration::plain(TOPIC, 4))
        .with_topic("old-0", TopicConfiguration::plain(OTHER_TOPIC, 4));
    let planning = planned(moved, values(), false);
    assert!(
        matches!(planning, PlanningOutcome::Nothing { .. }),
        "{planning:?}"
    );
    let planning = planned(standing(), values(), true);
    assert!(
        matches!(planning, PlanningOutcome::Absent { .. }),
        "{planning:?}"
    );
}

#[test]
fn a_group_that_is_away_is_waited_for_while_messages_are_left_to_it() {
    let away = || standing().with_absent("old-0", "archive", &[TOPIC]);
    let expected = [
        "subscription group archive",
        "no consumer is connected",
        "deleteSubGroup",
    ];
    is_refused(away(), values(), &expected);
}

#[test]
fn clients_miss_nothing_while_a_topic_goes() {
    let start = standing()
        .with_absent("old-1", "billing", &[TOPIC])
        .with_absent("old-1", "audit", &[TOPIC])
        .with_consumer("old-0", "audit", &[TOPIC], 25)
        .at_work();
    let ground = Arc::new(Mutex::new(SharedState::new(start)));
    let outcome = runner::run(
        &mut SimulatedWorld::new(&ground, "only"),
        &TransferTopic::new(wish(values(), false)),
        "only",
    );
    assert_eq!(outcome, Ok(Outcome::Done { changed: true }));
    assert_eq!(locked(&ground).violation, None);
}

#[test]
fn replicas_lose_the_deleted_topics_too_and_old_ones_do_not_block_a_transfer() {
    for (release, accepts) in [("4.9.7", false), ("5.1.4", true), ("5.5.0", true)] {
        let start = TopicTransferSimulation::of(&MASTERS[..2], version(release))
            .with_topic("old-0", TopicConfiguration::plain(TOPIC, 4))
            .with_consumer("old-0", "billing", &[TOPIC], 0)
            .with_replicas()
            .at_work();
        let ground = Arc::new(Mutex::new(SharedState::new(start)));
        let outcome = runner::run(
            &mut SimulatedWorld::new(&ground, "only"),
            &TransferTopic::new(wish(values(), false)),
            "only",
        );
        assert_eq!(outcome, Ok(Outcome::Done { changed: true }), "{release}");
        let state = locked(&ground).simulation.state();
        assert!(!accepts || !state.contains("a replica keeps"), "{state}");
    }
}

#[test]
fn no_topic_is_created_over_the_stale_queues_of_a_replica() {
    for topic in [TOPIC, "%RETRY%billing"] {
        let world = standing().with_stale_queues("new-0", topic);
        is_refused(
            world,
            values(),
            &["target: ", topic, "replica-of-", "rebuild"],
        );
    }
    let created = standing()
        .with_group("new-0", "billing", 3)
        .with_stale_queues("new-0", TOPIC)
        .with_topic("new-0", TopicConfiguration::plain(TOPIC, 4));
    is_refused(created, values(), &["queues of an earlier topic"]);
    let unrelated = standing().with_stale_queues("new-0", OTHER_TOPIC);
    assert_eq!(steps(planned(unrelated, values(), false)).len(), 9);
}

#[test]
fn a_transfer_waits_for_a_listed_replica_of_the_target_and_then_refuses() {
    let replica = "replica-of-new-0:10911";
    let planning = planned_without(standing().with_replicas(), values(), false, replica);
    let PlanningOutcome::Wait { otherwise, .. } = planning else {
        panic!("{planning:?}");
    };
    assert!(otherwise.object.contains(replica), "{otherwise:?}");
    assert_eq!(
        steps(planned(standing().with_replicas(), values(), false)).len(),
        9
    );
}

#[test]
fn only_the_removal_cannot_be_taken_back() {
    let steps = steps(planned(standing(), values(), false));
    let names: Vec<String> = steps.iter().map(Step::name).collect();
    assert_eq!(names.len(), 9);
    let reversible = steps.iter().take_while(|step| step.undoable()).count();
    assert_eq!(names[reversible], "topic_deleted");
    let mut keeping = values();
    keeping.afterwards = SourceTopicPolicy::KeepReadOnly;
    assert_eq!(self::steps(planned(standing(), keeping, false)).len(), 7);
}

#[test]
fn a_list_is_checked_first_and_resumes_at_the_interrupted_topic() {
    let start = TopicTransferSimulation::of(&MASTERS[..2], version("5.5.0"))
        .with_topic("old-0", TopicConfiguration::plain(TOPIC, 1))
        .with_topic("old-0", TopicConfiguration::plain(OTHER_TOPIC, 1))
        .with_consumer("old-0", "shared", &[TOPIC, OTHER_TOPIC], 0)
        .at_work();
    let ground = Arc::new(Mutex::new(SharedState::new(start)));
    let run = |name: &str, second: &str, crash_at| {
        let listed = Values {
            topics: vec![second.to_owned(), TOPIC.to_owned()],
            ..values()
        };
        let transfers: Vec<_> = TransferRequest::each(&file(listed), false)
            .into_iter()
            .map(TransferTopic::new)
            .collect();
        let operations: Vec<&dyn Operation<Step = RocketmqStep>> =
            transfers.iter().map(|it| it as _).collect();
        let mut world = SimulatedWorld::new(&ground, name).with_fault(crash_at, Fault::CrashBefore);
        runner::run_all(&mut world, &operations, PlanningTime::First, name)
    };
    let journal = || {
        Journal::verify(
            &SimulatedWorld::new(&ground, "reader")
                .read_journal()
                .unwrap(),
        )
        .unwrap()
    };
    assert!(matches!(
        run("typo", "missing", 1_000_000),
        Ok(Outcome::Refused(_))
    ));
    assert!(journal().history().is_empty() && journal().open().is_none());

    let mut second_was_interrupted = false;
    let outcome = (1..200).find_map(|attempt| {
        second_was_interrupted |= journal().history().len() == 1
            && journal()
                .open()
                .is_some_and(|open| open.reversible() && open.effective() > 0);
        run(&format!("job-{attempt}"), OTHER_TOPIC, 10 * attempt).ok()
    });
    assert!(
        matches!(outcome, Some(Outcome::Done { .. })) && second_was_interrupted,
        "{outcome:?}"
    );
    let endings: Vec<_> = journal().history().iter().map(|plan| plan.ending).collect();
    assert_eq!(endings, [PlanOutcome::Done; 2]);
    assert_eq!(locked(&ground).violation, None);
}
