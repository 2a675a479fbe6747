//! Tests of the unread message counts, against the simulator.

use midships_client_rocketmq::{Reply, TimerMessageCount, TopicConfiguration};
use midships_engine::simulation::Simulation;
use midships_engine::step::{Memory, Responses};

use super::*;
use crate::desired::DesiredRelease;
use crate::simulation::SimulatedCluster;
use crate::simulation::scenario::{desired, version};
use crate::vocabulary::Answer;

const POD: &str = "shop-rocketmq-broker-0-master-0";

/// What is left at the only master, with all that is asked for it.
fn told(cluster: SimulatedCluster) -> MasterBacklog {
    told_with(cluster, |_| {})
}

/// The same, after `edit` has changed each reply.
fn told_with(mut cluster: SimulatedCluster, edit: impl Fn(&mut Reply)) -> MasterBacklog {
    let DesiredRelease { brokers, .. } = desired(1, 1, 0, true);
    let now = cluster.now();
    let mut seen = Responses::new(now, Memory::new());
    loop {
        let view = ObservationReader::new(&seen);
        let queries = view.unasked(queries(&brokers[0], false, view));
        if queries.is_empty() {
            return lag(&brokers[0], false, ObservationReader::new(&seen)).unwrap();
        }
        for query in queries {
            let mut answer = cluster.ask(now, &query);
            if let Ok(Answer::Rocketmq(answer)) = &mut answer {
                edit(&mut answer.reply);
            }
            seen.answers.insert(query, answer);
        }
    }
}

fn standing(release: &str) -> SimulatedCluster {
    SimulatedCluster::standing(&desired(1, 1, 0, true), version(release))
        .with_closed(POD)
        .with_consumer(POD, "audit", "payments", 9)
}

fn words(lag: &MasterBacklog) -> Vec<String> {
    lag.remainders.iter().map(ToString::to_string).collect()
}

#[test]
fn a_group_that_is_behind_is_named_with_topic_queue_and_number() {
    let cluster = standing("5.4.0")
        .with_consumer(POD, "billing", "orders", 4)
        .with_stopped("billing")
        .with_messages(POD, "orders", 9);
    let words = words(&told(cluster));
    let expected = format!("5 messages for group billing in topic orders queue 0 at {POD}");
    assert_eq!(words, [expected]);
}

#[test]
fn retried_and_delayed_messages_are_left_and_dead_letters_are_not() {
    let cluster = standing("4.9.7")
        .with_topic(POD, TopicConfiguration::plain("%RETRY%billing", 1))
        .with_topic(POD, TopicConfiguration::plain("%DLQ%billing", 1))
        .with_consumer(POD, "billing", "%RETRY%billing", 0)
        .with_stopped("billing")
        .with_messages(POD, "%RETRY%billing", 2)
        .with_messages(POD, "%DLQ%billing", 7)
        .with_delayed(POD, 40);
    let words = words(&told(cluster)).join("; ");
    assert!(
        words.contains("2 messages for group billing in topic %RETRY%billing"),
        "{words}"
    );
    assert!(words.contains("delay level 3"), "{words}");
    assert!(!words.contains("DLQ"), "{words}");
}

#[test]
fn queues_that_are_only_read_are_told_by_every_version() {
    for release in ["4.9.7", "5.4.0"] {
        let narrowed = TopicConfiguration {
            write_queues: 4,
            ..TopicConfiguration::plain("orders", 8)
        };
        let cluster = standing(release)
            .with_consumer(POD, "billing", "orders", 0)
            .with_stopped("billing")
            .with_queue(POD, "orders", 6, 3)
            .with_topic(POD, narrowed);
        let words = words(&told(cluster));
        let expected = format!("3 messages for group billing in topic orders queue 6 at {POD}");
        // Others are of messages that were sent before the master was closed.
        assert!(words.contains(&expected), "{release}: {words:?}");
    }
}

#[test]
fn those_who_each_get_all_are_named_and_not_waited_for() {
    let cluster = standing("5.4.0")
        .with_broadcast(POD, "prices", "orders")
        .with_messages(POD, "orders", 9);
    let lag = told(cluster);
    assert_eq!(lag.broadcast, ["prices".to_owned()].into());
    assert_eq!(words(&lag), [""; 0]);
}

#[test]
fn of_notes_about_pop_the_last_one_counts_that_was_gone_by() {
    let lag = told(standing("5.4.0").with_handed_out(POD, 5, 2));
    let counts: Vec<i64> = lag.handed_out.iter().map(|noted| noted.count).collect();
    // The broker has gone by the first one.
    assert_eq!(counts, [6]);
    assert!(lag.goes_by);
    let off = standing("5.4.0").with_setting(POD, "timerWheelEnable", "false");
    assert!(!told(off).goes_by);
}

#[test]
fn an_empty_timer_wheel_overrules_a_stale_count_of_revive_entries() {
    let revive = format!("{}shop", REVIVED.0);
    for (topic, in_wheel, in_rocksdb, is_awaited) in [
        (&*revive, Some("0"), "false", false),
        (&*revive, Some("1"), "false", true),
        (&*revive, None, "false", true),
        (&*revive, Some("0"), "true", true),
        ("orders", Some("0"), "false", true),
    ] {
        let cluster = standing("5.4.0").with_setting(POD, ROCKSDB_TIMER_SETTING, in_rocksdb);
        let lag = told_with(cluster, |reply| match reply {
            Reply::Runtime(table) => {
                table.extend(in_wheel.map(|count| (IN_WHEEL.to_owned(), count.to_owned())));
            }
            Reply::TimerMetrics(metrics) => {
                let stale = TimerMessageCount {
                    count: 53,
                    changed: 0,
                };
                metrics.topics.insert(topic.to_owned(), stale);
            }
            _ => {}
        });
        let found = lag.remainders.iter().any(|left| left.topic == topic);
        assert_eq!(found, is_awaited, "{topic} {in_wheel:?} {in_rocksdb}");
    }
}

#[test]
fn a_timer_message_that_no_topic_counts_is_still_awaited() {
    let lag = told_with(standing("5.4.0"), |reply| {
        if let Reply::Runtime(table) = reply {
            table.insert(IN_WHEEL.to_owned(), "2".to_owned());
        }
    });
    let in_wheel = lag.remainders.iter().filter(|left| left.topic == WHEEL);
    assert_eq!(in_wheel.map(|left| left.count).sum::<i64>(), 2);
}
