//! Finds replicas of the target that still have the queues of a deleted topic, which the transfer would create again.
//!
//! A replica keeps them if it is older than 5.1.4, or missed the deletion. While its master is down, it would serve the old messages at
//! the offsets of the new ones, which consumers would then skip.

use std::collections::{BTreeMap, BTreeSet};

use midships_engine::step::{Problem, Unanswered};

use super::wish::Wish;
use crate::desired::Broker;
use crate::metadata::retry_topic;
use crate::steps::transfer::{consuming, replicas};
use crate::view::View;
use crate::vocabulary::Query;

/// A queue that the transfer would create, with one replica of its master.
pub(super) struct NewQueue<'a> {
    master: &'a Broker,
    replica: &'a str,
    topic: String,
    id: u32,
}

impl NewQueue<'_> {
    pub(super) fn queries(&self) -> [Query; 2] {
        [self.replica, &self.master.address]
            .map(|address| Query::queue_end(address, &self.topic, self.id))
    }
}

/// The queues of the topic and of its groups' retry topics, on the target's groups that lack them.
pub(super) fn new_queues<'a>(
    wish: &Wish,
    source: &[&Broker],
    target: &'a [Broker],
    view: View<'a>,
) -> Result<Vec<NewQueue<'a>>, Unanswered> {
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
        for replica in replicas(&wish.name_servers, master, view) {
            for (topic, count) in counts
                .iter()
                .filter(|(name, _)| !topics.contains_key(*name))
            {
                queues.extend((0..*count).map(|id| NewQueue {
                    master,
                    replica,
                    topic: topic.clone(),
                    id,
                }));
            }
        }
    }
    Ok(queues)
}

/// The refusal, if a replica is ahead of its master in one of the queues. A restart can index a deleted topic again on both.
pub(super) fn refusal(
    queues: &[NewQueue<'_>],
    view: View<'_>,
) -> Result<Option<Problem>, Unanswered> {
    let mut stale = BTreeSet::new();
    for queue in queues {
        let [of_replica, of_master] = queue.queries().map(|query| view.offset(&query));
        if of_replica? > of_master? {
            stale.insert(format!("{} on {}", queue.topic, queue.replica));
        }
    }
    Ok((!stale.is_empty()).then(|| {
        Problem::new(
            "target",
            format!(
                "replicas still have the queues of an earlier topic, and would serve its messages instead of the new ones: {}",
                Vec::from_iter(stale).join(", ")
            ),
            "run `kubectl midships rebuild RELEASE POD` for each replica, and retry the transfer. If midships did not install it, \
             stop it and delete the topic's directory in `store/consumequeue`",
        )
    }))
}
