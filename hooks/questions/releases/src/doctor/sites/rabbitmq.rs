//! The federation links and shovels of RabbitMQ.

use k8s_openapi::api::core::v1::Secret;
use midships_model::desired::DesiredRelease;
use midships_model::view::ReleaseValues;
use serde_json::Value;

use super::addresses::amqp_peer;
use super::links::{LinkDiscovery, LinkedRelease};
use super::site::{LinkKind, RemoteAddress, RemoteConsumer, Site};
use crate::access::{items, text};
use crate::api::{Api, Result, UserFacingError, resources};
use crate::families;

pub(in crate::doctor) const LINKS: LinkDiscovery = LinkDiscovery {
    is_active: |values| {
        values.plugins().contains(&"rabbitmq_federation") || !values.topology().shovels().is_empty()
    },
    describe,
    entrances: |_| Vec::new(),
    query: |linked, site| Box::pin(query(linked, site)),
};

/// Sets the site's RabbitMQ cluster name from the Helm values instead of querying it. The name
/// identifies the site's backlog on an upstream, which matters most while the site is down.
fn describe(desired: &DesiredRelease<Value>, site: &mut Site) {
    let configuration = desired.view().tuning().configuration();
    site.identity = match text(configuration, "/cluster_name") {
        "" => format!("{}.{}", site.full_name, site.namespace),
        name => name.to_owned(),
    };
}

/// The servers in the URIs of the declared upstreams and shovels.
async fn peers(
    api: &dyn Api,
    namespace: &str,
    values: ReleaseValues<'_>,
) -> Result<Vec<RemoteAddress>> {
    let (upstreams, shovels) = (
        values.topology().federation_upstreams(),
        values.topology().shovels(),
    );
    let upstreams = upstreams
        .iter()
        .map(|it| (LinkKind::Federation, it.secret_name(), it.secret_key()));
    let sources = shovels.iter().map(|it| {
        (
            LinkKind::Shovel,
            it.source_secret_name(),
            it.source_secret_key(),
        )
    });
    let destinations = shovels.iter().map(|it| {
        (
            LinkKind::Shovel,
            it.destination_secret_name(),
            it.destination_secret_key(),
        )
    });
    let mut references: Vec<_> = upstreams.chain(sources).chain(destinations).collect();
    references.retain(|(_, name, _)| !name.is_empty());
    let mut peers = Vec::new();
    for (kind, name, key) in references {
        let secret: Secret = resources(api, Some(namespace)).get(name).await?;
        let uri = secret.data.unwrap_or_default().remove(key.unwrap_or("uri"));
        let found = uri.and_then(|uri| amqp_peer(kind, &String::from_utf8_lossy(&uri.0)));
        if let Some(found) = found.filter(|found| !peers.contains(found)) {
            peers.push(found);
        }
    }
    Ok(peers)
}

async fn query(linked: LinkedRelease<'_>, site: &mut Site) -> Result<()> {
    let (api, observed) = (linked.api, linked.observed);
    site.peers = peers(api, &linked.place.namespace, observed.values()).await?;
    let access = observed.reach(api, &linked.place).await?;
    let (client, scope) = families::rabbitmq::connect(&access)?;
    let failed =
        |error: midships_client_rabbitmq::Error| UserFacingError::unusable(error.to_string());
    let attempts = scope.endpoints.iter().map(|endpoint| {
        Box::pin(async { Ok((client.overview(&endpoint.address).await?, &endpoint.address)) })
    });
    let ((overview, address), _) = futures::future::select_ok(attempts).await.map_err(failed)?;
    site.identity = overview.cluster_name;
    let filter = [
        ("name", "^federation: "),
        ("use_regex", "true"),
        ("page", "1"),
        ("page_size", "500"),
        ("columns", "name,messages,consumers"),
    ];
    let queues: Value = client
        .get(address, &["queues"], &filter)
        .await
        .map_err(failed)?;
    site.followers = Some(
        items(&queues["items"])
            .filter_map(federation_queue)
            .collect(),
    );
    // These endpoints exist only with the management plugins of federation and shovels.
    for (kind, endpoint, state, uris) in [
        (
            LinkKind::Federation,
            "federation-links",
            "status",
            &["uri"][..],
        ),
        (
            LinkKind::Shovel,
            "shovels",
            "state",
            &["src_uri", "dest_uri"],
        ),
    ] {
        let links: Vec<Value> = client
            .get(address, &[endpoint], &[])
            .await
            .unwrap_or_default();
        for peer in site.peers.iter_mut().filter(|peer| peer.kind == kind) {
            let leads_there = |link: &&Value| {
                let mut servers = uris
                    .iter()
                    .filter_map(|key| amqp_peer(kind, link[key].as_str()?));
                servers.any(|server| server.address() == peer.address())
            };
            let states = links
                .iter()
                .filter(leads_there)
                .map(|link| link[state] == "running" || link[state] == "flow");
            peer.is_up = states.reduce(|all, one| all && one);
        }
    }
    Ok(())
}

/// An upstream buffers messages in the queue `federation: EXCHANGE -> CLUSTER`, which may end in `:VHOST:EXCHANGE`.
pub(super) fn federation_queue(queue: &Value) -> Option<RemoteConsumer> {
    let (_, downstream) = queue["name"].as_str()?.rsplit_once(" -> ")?;
    Some(RemoteConsumer {
        identity: downstream.split(':').next()?.to_owned(),
        is_connected: queue["consumers"].as_u64()? > 0,
        waiting_messages: queue["messages"].as_u64(),
    })
}
