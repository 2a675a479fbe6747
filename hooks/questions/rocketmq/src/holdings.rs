//! Reads the topics, subscription groups and consumer offsets from one broker of each broker group.

use std::collections::BTreeMap;

use midships_answers::Problem;
use midships_client_rocketmq::{
    ConsumerOffsets, Reply, Request, SubscriptionGroup, TopicConfiguration,
};

use crate::ask::{AddressedRequest, AdminTransport, QuerySession, mismatched_response};
use crate::landscape::{Broker, Topology};

/// The metadata tables of one broker.
#[derive(Debug)]
pub(crate) struct BrokerTables {
    pub(crate) broker: Broker,
    /// Its topics by name.
    pub(crate) topics: BTreeMap<String, TopicConfiguration>,
    /// Its subscription groups by name.
    pub(crate) groups: BTreeMap<String, SubscriptionGroup>,
    /// The offsets of all groups.
    pub(crate) offsets: ConsumerOffsets,
}

/// Sends `requests` to one broker of each broker group.
///
/// A broker with any failed request is omitted and reported as a problem, because partial tables would give misleading results.
pub(crate) async fn fetch_tables<S: AdminTransport, const N: usize>(
    asking: &QuerySession<'_, S>,
    landscape: &mut Topology,
    requests: [Request; N],
) -> Vec<BrokerTables> {
    let sources = landscape.sources();
    let questions: Vec<AddressedRequest> = sources
        .iter()
        .flat_map(|broker| {
            requests
                .clone()
                .map(|request| AddressedRequest::new(&broker.address, request))
        })
        .collect();
    let mut answers = asking.all(&questions).await.into_iter();
    let mut holdings = Vec::new();
    for broker in sources {
        let mut holding = BrokerTables {
            broker,
            topics: BTreeMap::new(),
            groups: BTreeMap::new(),
            offsets: ConsumerOffsets::default(),
        };
        let mut whole = true;
        for answer in answers.by_ref().take(N) {
            if let Err(problem) = answer.and_then(|answer| holding.add_reply(answer.reply)) {
                landscape.problems.insert(problem);
                whole = false;
            }
        }
        if whole {
            holdings.push(holding);
        }
    }
    holdings
}

impl BrokerTables {
    fn add_reply(&mut self, reply: Reply) -> Result<(), Problem> {
        match reply {
            Reply::TopicConfigurations(table) => self.topics = table.topics,
            Reply::SubscriptionGroups(table) => self.groups = table.groups,
            Reply::ConsumerOffsets(offsets) => self.offsets = offsets,
            _ => return Err(mismatched_response(&self.broker.address)),
        }
        Ok(())
    }
}
