//! Finds the data that a scale-in would lose. The check runs at planning, and again until Helm may delete the brokers.

use std::collections::BTreeSet;

use midships_client_rocketmq::Request;
use midships_engine::remedy::Remedy::Upgrade;
use midships_engine::step::{Problem, RequestFailure};
use midships_operations_workloads::discard::{self, LogComparison, LogRange};
use serde::{Deserialize, Serialize};

use crate::desired::Broker;
use crate::lag;
use crate::metadata::{is_dead_letters, user_topics};
use crate::view::{ObservationReader, ask_log_end, settings_query};
use crate::vocabulary::Query;

/// The maximum number of topics that an error message lists.
const NAMED: usize = 5;

/// The inputs of a scale-in's checks against data loss, stored in the plan so that the checks can
/// be repeated.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
pub struct ScaleInSafeguards {
    /// The remaining brokers that are or may become masters. Empty in plans written before this field existed.
    pub remaining: Vec<Broker>,
    /// The replicas that are removed from remaining groups, each with its master.
    pub replicas: Vec<(Broker, Broker)>,
    /// Whether dead-letter messages block the scale-in.
    pub keep_dead_letters: bool,
    /// Whether messages that no connected consumer is reading may be deleted.
    pub discard_unread: bool,
}

impl ScaleInSafeguards {
    pub(crate) fn queries(&self, removed: &[Broker], view: ObservationReader<'_>) -> Vec<Query> {
        let mut wanted = Vec::new();
        for broker in self.remaining.iter().chain(removed) {
            wanted.push(settings_query(broker));
            wanted.push(Query::rocketmq(
                &broker.address,
                Request::TopicConfigurations,
            ));
        }
        for master in removed {
            let topics = user_topics(master, view).unwrap_or_default().into_iter();
            let letters = topics
                .map(|topic| topic.name.clone())
                .filter(|name| is_dead_letters(name));
            wanted.extend(
                letters.map(|topic| {
                    Query::rocketmq(&master.address, Request::TopicStatistics { topic })
                }),
            );
        }
        for (replica, master) in &self.replicas {
            wanted.extend(replica_queries(replica, master, view));
        }
        wanted
    }

    /// Repeats the scale-in's checks against data loss, and returns the first one that fails.
    pub(crate) fn violation(
        &self,
        removed: &[Broker],
        view: ObservationReader<'_>,
    ) -> Result<Option<Problem>, RequestFailure> {
        let is_writable = |broker: &&Broker| {
            view.settings(&broker.address)
                .is_ok_and(|found| found.takes_sends() && found.check_master(broker).is_ok())
        };
        let writable: Vec<&Broker> = self.remaining.iter().filter(is_writable).collect();
        for master in removed {
            if !self.remaining.is_empty()
                && let Some(problem) = check_topics_remain_writable(master, &writable, view)?
            {
                let remedy = "make sure that a remaining group is up and accepts writes to these \
                              topics, then retry the upgrade"
                    .to_owned();
                return Ok(Some(Problem { remedy, ..problem }));
            }
            if self.keep_dead_letters
                && let Some(problem) = dead_letters(master, view)?
            {
                return Ok(Some(problem));
            }
        }
        self.replicas
            .iter()
            .find_map(|(replica, master)| replica_ahead(replica, master, view).transpose())
            .transpose()
    }
}

/// The queries for [`replica_ahead`]. The master is queried last, because its commit log keeps
/// growing.
pub(crate) fn replica_queries(
    replica: &Broker,
    master: &Broker,
    view: ObservationReader<'_>,
) -> Vec<Query> {
    let mut wanted = ask_log_end(replica, view);
    if wanted.iter().all(|query| view.is_asked(query)) {
        wanted.extend(ask_log_end(master, view));
    }
    wanted
}

/// Refuses to remove a replica that has messages which its master lacks. A replica that is down is
/// not checked, because the user may be removing it for being broken.
pub(crate) fn replica_ahead(
    replica: &Broker,
    master: &Broker,
    view: ObservationReader<'_>,
) -> Result<Option<Problem>, RequestFailure> {
    let Ok(end @ 1..) = view.log_end(&replica.address) else {
        return Ok(None);
    };
    let extent = |end: i64| LogRange::new(0, end.max(0).unsigned_abs());
    // Only the log ends are compared here. The hook Job has compared the contents of the logs
    // before it runs the operations.
    let checked = discard::check(
        extent(end),
        extent(view.log_end(&master.address)?),
        LogComparison::Shared,
    );
    Ok(checked
        .err()
        .map(|risk| only_copy(replica, risk.against(&master.pod))))
}

/// The error that blocks the removal of a replica that may hold the only copy of some messages.
pub(crate) fn only_copy(replica: &Broker, why: String) -> Problem {
    Problem {
        object: format!("broker {}", replica.pod),
        why,
        remedy: "keep this replica and restore its master, or set `brokers.discardUnreadMessages: \
                 true` to remove it anyway"
            .to_owned(),
    }
}

/// Refuses while a master has messages in topics without a consumer group: no drain would ever deliver them.
pub(crate) fn unread(
    master: &Broker,
    view: ObservationReader<'_>,
) -> Result<Option<Problem>, RequestFailure> {
    let mut found = Vec::new();
    for topic in user_topics(master, view)? {
        found.extend(lag::without_consumer(master, topic, view)?);
    }
    found.sort_by_key(|unread| std::cmp::Reverse(unread.count));
    let total: i64 = found.iter().map(|unread| unread.count).sum();
    let mut named: Vec<String> = found
        .iter()
        .take(NAMED)
        .map(|unread| format!("{}: {}", unread.topic, unread.count))
        .collect();
    if found.len() > NAMED {
        named.push(format!("{} more topics", found.len() - NAMED));
    }
    Ok((total > 0).then(|| Problem {
        object: format!("broker {}", master.pod),
        why: format!(
            "scale-in would delete {total} unread messages that no consumer group has read ({})",
            named.join(", ")
        ),
        remedy: format!(
            "consume them first, or {Upgrade} with `brokers.discardUnreadMessages: \
                 true` to delete them"
        ),
    }))
}

/// Refuses if a topic is writable on this master and on no remaining one.
pub(crate) fn check_topics_remain_writable(
    master: &Broker,
    staying: &[&Broker],
    view: ObservationReader<'_>,
) -> Result<Option<Problem>, RequestFailure> {
    let mut elsewhere = BTreeSet::new();
    for other in staying {
        let topics = view.topic_configurations(&other.address)?.values();
        elsewhere.extend(
            topics
                .filter(|topic| topic.is_written())
                .map(|topic| &topic.name),
        );
    }
    let topics = user_topics(master, view)?;
    let only: Vec<&str> = topics
        .into_iter()
        .filter(|topic| topic.is_written() && !elsewhere.contains(&topic.name))
        .map(|topic| topic.name.as_str())
        // Brokers create retry and dead-letter topics on demand.
        .filter(|name| !name.starts_with('%'))
        .collect();
    Ok((!only.is_empty()).then(|| Problem {
        object: format!("broker {}", master.pod),
        why: format!(
            "{} topics are writable only on groups that would be removed: {}",
            only.len(),
            only.iter()
                .take(NAMED)
                .copied()
                .collect::<Vec<_>>()
                .join(", ")
        ),
        remedy: "create these topics on a remaining group (mqadmin updateTopic -b) or delete \
                 them, then retry the upgrade"
            .to_owned(),
    }))
}

/// Refuses if this master holds dead-letter messages.
pub(crate) fn dead_letters(
    master: &Broker,
    view: ObservationReader<'_>,
) -> Result<Option<Problem>, RequestFailure> {
    for topic in user_topics(master, view)? {
        if !is_dead_letters(&topic.name) {
            continue;
        }
        let places = &view.topic_statistics(&master.address, &topic.name)?.queues;
        let count: i64 = places
            .iter()
            .map(|place| place.maximum_offset - place.minimum_offset)
            .sum();
        if count > 0 {
            return Ok(Some(Problem {
                object: format!("topic {}", topic.name),
                why: format!(
                    "scale-in would delete {count} messages in this dead-letter queue on {}",
                    master.pod
                ),
                remedy: "export them and delete the topic, or set `brokers.discardDeadLetters: \
                         true` to delete them with the broker"
                    .to_owned(),
            }));
        }
    }
    Ok(None)
}
