//! `transfer_topic`: moves a topic between broker groups while producers and consumers keep
//! running.
//!
//! Planning finds the masters of both sides through the name servers, and all name servers through
//! those masters. It checks the topic, its consumer groups and its backlog, and refuses an unsafe
//! transfer before anything changes. The findings are stored in the plan. See `steps::transfer` for
//! the order of the steps and its reasons.
//!
//! Start reading at `plan.rs`, which calls `discovery.rs` and then `checks.rs`.

mod checks;
mod discovery;
mod plan;
mod queries;
mod refusal;
mod stale_queues;
#[cfg(test)]
mod tests;
pub mod wish;

use std::collections::BTreeSet;

use midships_client_rocketmq::ClusterInfo;

use self::refusal::{EarlyPlanningOutcome, refused};
use self::wish::TransferRequest;
use crate::desired::Broker;
use crate::steps::transfer::UnreadMessagePolicy;
use crate::view::{ObservationReader, list_of};

/// Moves one topic between broker groups, as a `rocketmq-topic-transfer` release requests.
#[derive(Clone, Debug)]
pub struct TransferTopic {
    wish: TransferRequest,
}

impl TransferTopic {
    /// Creates the operation for a requested transfer.
    #[must_use]
    pub fn new(wish: TransferRequest) -> Self {
        Self { wish }
    }

    /// The broker lists of the configured name servers that responded.
    fn lists<'a>(&self, view: ObservationReader<'a>) -> Vec<&'a ClusterInfo> {
        let servers = self.wish.name_servers.iter();
        servers
            .filter_map(|server| view.cluster_info(server).ok())
            .collect()
    }

    /// The listed masters of the source and of the target.
    fn sides(&self, view: ObservationReader<'_>) -> (Vec<Broker>, Vec<Broker>) {
        let lists = self.lists(view);
        (
            self.wish.source.masters(&lists),
            self.wish.target.masters(&lists),
        )
    }

    /// All name servers that the values list, or that one of `masters` uses.
    fn name_servers(&self, masters: &[Broker], view: ObservationReader<'_>) -> Vec<String> {
        let mut found: BTreeSet<String> = self.wish.name_servers.iter().cloned().collect();
        for master in masters {
            if let Ok(settings) = view.settings(&master.address) {
                found.extend(
                    list_of(settings.name_servers())
                        .into_iter()
                        .map(str::to_owned),
                );
            }
        }
        found.into_iter().collect()
    }

    /// Filters `masters` to those that report the topic being transferred.
    fn masters_with_topic<'b>(
        &self,
        masters: &'b [Broker],
        view: ObservationReader<'_>,
    ) -> Vec<&'b Broker> {
        let has = |master: &&Broker| {
            view.topic_configurations(&master.address)
                .is_ok_and(|topics| topics.contains_key(&self.wish.topic))
        };
        masters.iter().filter(has).collect()
    }

    fn refused(&self, why: String, remedy: &str) -> EarlyPlanningOutcome {
        refused(format!("topic {}", self.wish.topic), why, remedy)
    }

    fn unread(&self) -> UnreadMessagePolicy {
        if self.wish.discard_unread {
            UnreadMessagePolicy::Discard
        } else if self.wish.keeps_source {
            UnreadMessagePolicy::Keep
        } else {
            UnreadMessagePolicy::Block
        }
    }
}
