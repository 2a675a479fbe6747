//! The link between RocketMQ brokers and the name servers of another site.

use std::collections::BTreeMap;

use midships_client_rocketmq::{Reply, Request};
use midships_model::desired::DesiredRelease;
use midships_model::rocketmq::{self, NameServerSource};
use midships_questions_rocketmq::AdminTransport;
use serde_json::Value;

use super::addresses::peer;
use super::links::{LinkDiscovery, LinkedRelease, is_exposed};
use super::site::{LinkKind, RemoteConsumer, Site};
use crate::access::ReleaseConnectionInfo;
use crate::api::{Result, UserFacingError};
use crate::families;

pub(in crate::doctor) const LINKS: LinkDiscovery = LinkDiscovery {
    is_active: |values| {
        values
            .name_servers()
            .source()
            .is(NameServerSource::Addresses)
            || is_exposed(values)
    },
    describe,
    entrances: |_| Vec::new(),
    query: |linked, site| Box::pin(query(linked, site)),
};

fn describe(desired: &DesiredRelease<Value>, site: &mut Site) {
    let values = desired.view();
    if values
        .name_servers()
        .source()
        .is(NameServerSource::Addresses)
        && values.brokers().enabled() != Some(false)
    {
        let addresses = values.name_servers().addresses().into_iter().flatten();
        site.peers
            .extend(addresses.map(|it| peer(LinkKind::NameServer, it, rocketmq::NAME_SERVER_PORT)));
        site.identity = match values.brokers().name_prefix() {
            "" => format!("{}_{}-broker", site.namespace, site.full_name),
            prefix => prefix.to_owned(),
        };
    }
}

async fn query(linked: LinkedRelease<'_>, site: &mut Site) -> Result<()> {
    if linked.observed.pods_of("name-server").next().is_some() {
        let access = linked.observed.reach(linked.api, &linked.place).await?;
        site.followers = Some(registered_brokers(&access).await?);
    }
    Ok(())
}

/// The broker name prefixes that every one of a release's name servers lists.
async fn registered_brokers(access: &ReleaseConnectionInfo) -> Result<Vec<RemoteConsumer>> {
    let (pods, scope) = families::rocketmq::connect(access)?;
    let mut counts = BTreeMap::<String, usize>::new();
    for address in &scope.name_servers {
        let answer = pods.call(address, &Request::ClusterInfo).await;
        let Reply::ClusterInfo(listed) = answer
            .map_err(|error| UserFacingError::unusable(error.to_string()))?
            .reply
        else {
            continue;
        };
        let prefixes = listed
            .brokers
            .keys()
            .filter_map(|name| Some(name.rsplit_once('-')?.0));
        for prefix in prefixes.collect::<std::collections::BTreeSet<_>>() {
            *counts.entry(prefix.to_owned()).or_default() += 1;
        }
    }
    let followers = counts.into_iter().map(|(identity, count)| RemoteConsumer {
        identity,
        is_connected: count == scope.name_servers.len(),
        waiting_messages: None,
    });
    Ok(followers.collect())
}
