//! Declared topics on a simulated cluster.

use midships_client_rocketmq::{Reply, Request, TopicConfiguration};
use midships_engine::simulation::Simulation;
use midships_engine::step::Verdict;
use serde_json::{Value, from_value, json};

use super::*;
use crate::recovery::{RecoveryOperation, RecoveryTask};
use crate::simulation::SimulatedCluster;
use crate::simulation::scenario::{desired, elected, version};
use crate::surveying::{assessed, nothing, refusal, surveyed};
use crate::vocabulary::Command;

const FIRST: &str = "shop-rocketmq-broker-0-master-0";

fn declaring(topics: Value) -> DesiredRelease {
    let mut wanted = desired(2, 2, 1, true);
    wanted.declared.topics = from_value(topics).unwrap();
    wanted
}

/// Plans again after every command, like a Job that is killed each time. Returns the requests in order.
fn converge(
    operation: &impl Operation<Step = RocketmqStep>,
    cluster: &mut SimulatedCluster,
) -> Vec<Request> {
    let mut requests = Vec::new();
    while let PlanningOutcome::Steps(steps) = surveyed(operation, cluster) {
        let Verdict::Act { commands, .. } = assessed(&steps[0], cluster) else {
            panic!("the planned step has nothing to do");
        };
        cluster.perform(cluster.now(), &commands[0]).unwrap();
        if let Command::Rocketmq { request, .. } = &commands[0] {
            requests.push(request.clone());
        }
        assert!(requests.len() < 50, "no convergence: {requests:?}");
    }
    nothing(&surveyed(operation, cluster));
    requests
}

fn apply(wanted: &DesiredRelease, cluster: &mut SimulatedCluster) -> Vec<Request> {
    converge(&DeclareTopics::new(wanted.clone(), Phase::After), cluster)
}

fn reply(cluster: &mut SimulatedCluster, address: &str, request: Request) -> Reply {
    match cluster.ask(cluster.now(), &Query::rocketmq(address, request)) {
        Ok(Answer::Rocketmq(answer)) => answer.reply,
        other => panic!("{other:?}"),
    }
}

/// The readable and writable queues of the topic `events` on both masters.
fn queues(wanted: &DesiredRelease, cluster: &mut SimulatedCluster) -> [Option<(u32, u32)>; 2] {
    [0, 2].map(|index| {
        let address = &wanted.brokers[index].address;
        let Reply::TopicConfigurations(table) =
            reply(cluster, address, Request::TopicConfigurations)
        else {
            panic!("no topics");
        };
        table
            .topics
            .get("events")
            .map(|topic| (topic.read_queues, topic.write_queues))
    })
}

fn assert_order(wanted: &DesiredRelease, cluster: &mut SimulatedCluster, entry: &str) {
    for server in &wanted.name_servers {
        let namespace = ORDER_CONFIGURATION.to_owned();
        let expected = Reply::KeyValues([("events".to_owned(), entry.to_owned())].into());
        assert_eq!(
            reply(cluster, server, Request::KeyValues { namespace }),
            expected
        );
    }
}

fn with_events(wanted: &DesiredRelease, queues: u32) -> SimulatedCluster {
    SimulatedCluster::standing(wanted, version("4.9.7"))
        .with_topic(FIRST, TopicConfiguration::plain("events", queues))
}

#[test]
fn an_interrupted_creation_still_reaches_every_group() {
    let mut wanted = declaring(json!([{"name": "events", "ordered": true}]));
    wanted.declared.groups =
        from_value(json!([{"name": "mail", "maxRetries": 3, "ordered": true}])).unwrap();
    for (wanted, release) in [(wanted.clone(), "4.5.0"), (elected(wanted), "5.4.0")] {
        let mut cluster = SimulatedCluster::standing(&wanted, version(release));
        assert_eq!(apply(&wanted, &mut cluster).len(), 6);
        assert_eq!(queues(&wanted, &mut cluster), [Some((8, 8)); 2]);
        assert_order(
            &wanted,
            &mut cluster,
            "shop-rocketmq-broker-0:8;shop-rocketmq-broker-1:8",
        );
    }
}

#[test]
fn adopting_shrinking_and_removing_keep_every_queue_readable() {
    let wanted = declaring(json!([{"name": "events"}]));
    let mut cluster = with_events(&wanted, 16);
    apply(&wanted, &mut cluster);
    assert_eq!(queues(&wanted, &mut cluster), [Some((16, 16)); 2]);
    apply(
        &declaring(json!([{"name": "events", "queues": 2}])),
        &mut cluster,
    );
    assert_eq!(apply(&declaring(json!([])), &mut cluster), []);
    assert_eq!(queues(&wanted, &mut cluster), [Some((16, 2)); 2]);
}

#[test]
fn a_new_queue_has_offsets_before_it_is_writable() {
    let wanted = declaring(json!([{"name": "events", "queues": 3}]));
    let mut cluster = with_events(&wanted, 2).with_consumer(FIRST, "mail", "events", 7);
    let requests = apply(&wanted, &mut cluster);
    let [
        Request::PutTopic {
            configuration: staged,
            ..
        },
        Request::PutConsumerOffset {
            queue: 2,
            offset: 0,
            ..
        },
        Request::PutTopic {
            configuration: opened,
            ..
        },
        ..,
    ] = requests.as_slice()
    else {
        panic!("{requests:?}");
    };
    assert_eq!(
        (staged.read_queues, staged.write_queues, opened.write_queues),
        (3, 2, 3)
    );
}

#[test]
fn keys_of_an_ordered_topic_move_only_with_spread() {
    let mut wanted = declaring(json!([{"name": "events", "ordered": true, "queues": 4}]));
    let mut cluster = with_events(&wanted, 2);
    let before = DeclareTopics::new(wanted.clone(), Phase::Before);
    assert!(refusal(&surveyed(&before, &mut cluster)).contains("break their order"));
    apply(&wanted, &mut cluster);
    assert_eq!(queues(&wanted, &mut cluster), [Some((2, 2)), None]);
    assert_order(&wanted, &mut cluster, "shop-rocketmq-broker-0:2");
    wanted.ordered_topics = OrderedTopicPolicy::Spread;
    nothing(&surveyed(
        &DeclareTopics::new(wanted.clone(), Phase::Before),
        &mut cluster,
    ));
    apply(&wanted, &mut cluster);
    assert_eq!(queues(&wanted, &mut cluster), [Some((4, 4)); 2]);
    assert_order(
        &wanted,
        &mut cluster,
        "shop-rocketmq-broker-0:4;shop-rocketmq-broker-1:4",
    );
}

#[test]
fn reserved_names_are_refused() {
    for name in ["TBW102", "rmq_sys_x", "shop-rocketmq"] {
        let problem = reserved_name(&declaring(json!([{"name": name}]))).unwrap();
        assert!(problem.why.contains(name));
    }
}

#[test]
fn running_name_servers_start_serving_the_order() {
    let wanted = declaring(json!([]));
    let mut cluster = with_events(&wanted, 2);
    let operation = RecoveryOperation::new(RecoveryTask::ServeOrder, wanted, Phase::After);
    let properties = [("orderMessageEnable".to_owned(), "true".to_owned())].into();
    assert_eq!(
        converge(&operation, &mut cluster),
        vec![Request::UpdateNameServerConfiguration { properties }; 2]
    );
}
