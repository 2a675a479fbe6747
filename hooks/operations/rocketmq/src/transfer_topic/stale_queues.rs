//! Finds brokers of the target that still have the queues of a deleted topic, which the transfer would use again.
//!
//! A replica keeps them if it is older than 5.1.4, or missed the deletion. While its master is down, it would serve the old messages at
//! the offsets of the new ones, which consumers would then skip. A restart can also index a deleted topic again, even on a master.

use std::collections::{BTreeMap, BTreeSet};

use midships_engine::step::RequestFailure;

use super::wish::TransferRequest;
use crate::desired::Broker;
use crate::metadata::retry_topic;
use crate::steps::transfer::{consuming, replicas};
use crate::view::ObservationReader;
use crate::vocabulary::Query;

/// The advice to the user on how to remove stale queues. It includes sending a message to another
/// topic, because a starting broker indexes the end of its log again, which could recreate the
/// queues. It avoids `mqadmin deleteTopic`, which acts on a whole cluster and so may affect the
/// source.
pub(super) const REMEDY: &str = "for a master, run `mqadmin cleanUnusedTopic -b ADDRESS`. For a replica, run `midships rebuild \
    RELEASE POD`; if midships did not install it, send a message to another topic of its group, stop it, and delete the topic's \
    directory in `store/consumequeue`. Then retry the transfer";

/// A queue that the transfer would use, on one broker of the target.
pub(super) struct TargetQueue<'a> {
    master: &'a Broker,
    address: &'a str,
    topic: String,
    id: u32,
    /// Whether the master has the topic already.
    exists: bool,
}

impl TargetQueue<'_> {
    /// The queries for the queue's end offset on this broker and on its master.
    pub(super) fn queries(&self) -> [Query; 2] {
        [self.address, &self.master.address].map(|address| Query::QueueEnd {
            address: address.to_owned(),
            topic: self.topic.clone(),
            queue: self.id,
        })
    }
}

/// The queues of the topic and of its groups' retry topics, on every listed broker of the target.
pub(super) fn target_queues<'a>(
    wish: &TransferRequest,
    source: &[&Broker],
    target: &'a [Broker],
    view: ObservationReader<'a>,
) -> Result<Vec<TargetQueue<'a>>, RequestFailure> {
    let mut counts = BTreeMap::new();
    for master in source {
        let topics = view.topic_configurations(&master.address)?;
        let groups = consuming(&wish.topic, master, view)?.into_iter();
        for topic in groups.map(retry_topic).chain([wish.topic.clone()]) {
            if let Some(found) = topics.get(&topic) {
                counts.insert(topic, found.read_queues.max(found.write_queues));
            }
        }
    }
    let mut queues = Vec::new();
    for master in target {
        let topics = view.topic_configurations(&master.address)?;
        let replicas = replicas(&wish.name_servers, master, view).into_iter();
        for address in replicas.chain([&master.address]) {
            for (topic, count) in &counts {
                queues.extend((0..*count).map(|id| TargetQueue {
                    master,
                    address,
                    topic: topic.clone(),
                    id,
                    exists: topics.contains_key(topic),
                }));
            }
        }
    }
    Ok(queues)
}

/// Names each topic and broker with stale queues. Queues that are in use on the master are skipped,
/// because their offsets do not show whether they are stale. The `doctor` command compares their
/// messages instead.
pub(super) fn stale(
    queues: &[TargetQueue<'_>],
    view: ObservationReader<'_>,
) -> Result<Vec<String>, RequestFailure> {
    let mut found = BTreeSet::new();
    for queue in queues {
        let [own, of_master] = queue.queries().map(|query| view.queue_end(&query));
        let is_in_use = queue.exists && of_master? > 0;
        if !is_in_use && own? > 0 {
            let TargetQueue {
                master,
                address,
                topic,
                ..
            } = queue;
            let role = if *address == master.address {
                "master"
            } else {
                "replica"
            };
            found.insert(format!(
                "{topic} on the {role} {address} of {}",
                master.name
            ));
        }
    }
    Ok(Vec::from_iter(found))
}
