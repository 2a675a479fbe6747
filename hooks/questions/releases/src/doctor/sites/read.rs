//! Finds the releases of one cluster that may be linked to other sites, and queries their servers.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use futures::{StreamExt, stream};
use k8s_openapi::api::core::v1::{Node, Secret, Service};
use midships_client_redis::Information;
use midships_client_rocketmq::{Reply, Request};
use midships_model::desired::Desired;
use midships_model::model::release_reference;
use midships_model::{rabbitmq, redis, redis_cluster, redis_sentinel, rocketmq};
use midships_questions_rocketmq::Servers;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::addresses::{amqp_peer, of_services, peer};
use super::recordings;
use super::site::{FLAGS, Follower, LinkKind, Peer, Replication, Role, Site};
use crate::access::{Access, TLS_SECRET, text};
use crate::api::{Api, DynApi, Place, Refusal, Result, resources};
use crate::details::CLUSTER;
use crate::doctor::catalog::{Kind, Severity};
use crate::doctor::finding::Diagnosis;
use crate::doctor::observation::Observation;
use crate::doctor::{self, cluster_standby, rollout, workloads};
use crate::families;
use crate::inventory::{AT_ONCE, objects_of, own, with_values};
use crate::partial::{Unknown, known};
use crate::releases::Release;

/// How long one release may take, so that it does not hide the others.
const PATIENCE: Duration = Duration::from_secs(12);
/// The address that a standby announces to its primary.
const STANDBY: &str = "ip=127.0.0.1,";

/// The sites in one cluster.
#[derive(Clone, Debug, Default, JsonSchema, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Survey {
    /// The releases that connect to another site or that one could connect to.
    pub sites: Vec<Site>,
    /// What could not be read.
    pub unknown: Vec<Unknown>,
}

/// Reads the sites among listed releases. The future is not `Send`.
pub async fn survey(api: &impl Api, releases: &[Release]) -> Survey {
    read(api, releases).await
}

fn read<'a>(api: &'a dyn DynApi, releases: &'a [Release]) -> LocalBoxFuture<'a, Survey> {
    Box::pin(async move {
        let mut unknown = Vec::new();
        let mut releases = with_values(api, releases, &mut unknown).await;
        releases.retain(|(_, desired)| is_active(desired) || is_exposed(&desired.values));
        let listed: Vec<_> = releases.iter().map(|(release, _)| *release).collect();
        let services = objects_of::<Service>(api, CLUSTER, &listed, &mut unknown).await;
        let nodes = if listed.is_empty() {
            Vec::new()
        } else {
            node_addresses(api).await
        };
        let sites = stream::iter(&releases).map(async |(release, desired)| {
            let mut site = describe(api.context(), release, desired);
            let mut nodes = nodes.clone();
            let mut result = Ok(());
            if is_active(desired) {
                let late = |_| {
                    Err(Refusal::unusable(format!(
                        "no response within {} s",
                        PATIENCE.as_secs()
                    )))
                };
                let query = Box::pin(query(api, &mut site, &mut nodes));
                result = tokio::time::timeout(PATIENCE, query)
                    .await
                    .unwrap_or_else(late);
            }
            if let Err(refusal) = &result {
                site.obstacles
                    .push(format!("it could not be checked: {refusal}"));
            }
            site.addresses = of_services(
                own(&services, release),
                &nodes,
                &for_standbys(release, desired),
            );
            (site, result)
        });
        let sites: Vec<_> = sites.buffered(AT_ONCE).collect().await;
        let sites = sites.into_iter().map(|(site, result)| {
            known(
                &format!("release {}/{}", site.namespace, site.release),
                result,
                &mut unknown,
            );
            site
        });
        Survey {
            sites: sites.collect(),
            unknown,
        }
    })
}

fn items<'a>(values: &'a Value, pointer: &str) -> &'a [Value] {
    values
        .pointer(pointer)
        .and_then(Value::as_array)
        .map_or(&[], Vec::as_slice)
}

fn is_exposed(values: &Value) -> bool {
    let has_type = |pointer| !matches!(text(values, pointer), "" | "ClusterIP" | "None");
    has_type("/outside/type")
        || (values["haproxy"]["enabled"] == true && has_type("/haproxy/service/type"))
        || values["outside"]["loadBalancers"] == true
        || values["outside"]["nodePorts"] == true
}

/// Whether the values suggest a link. Only then are the servers queried.
fn is_active(desired: &Desired<Value>) -> bool {
    let values = &desired.values;
    match desired.chart.as_str() {
        rocketmq::CHART => text(values, "/nameServers/source") == "Addresses" || is_exposed(values),
        rabbitmq::CHART => {
            items(values, "/plugins").contains(&"rabbitmq_federation".into())
                || !items(values, "/topology/shovels").is_empty()
        }
        _ => matches!(text(values, "/replication/role"), "Primary" | "Standby"),
    }
}

/// The Services and the port that lead to a Redis release's master.
fn for_standbys(release: &Release, desired: &Desired<Value>) -> Vec<(String, &'static str)> {
    let port = if text(&desired.values, TLS_SECRET).is_empty() {
        "redis"
    } else {
        "tls"
    };
    let suffixes: &[&str] = match desired.chart.as_str() {
        redis::CHART => &["-outside", "-haproxy", ""],
        redis_sentinel::CHART => &["-haproxy"],
        _ => &[],
    };
    suffixes
        .iter()
        .map(|suffix| (format!("{}{suffix}", release.full_name), port))
        .collect()
}

/// Most callers may not list nodes. The nodes of a release's own pods are added later.
async fn node_addresses(api: &dyn DynApi) -> Vec<String> {
    let nodes = resources::<Node>(api, None)
        .list("")
        .await
        .unwrap_or_default();
    let addresses = nodes
        .into_iter()
        .filter_map(|node| node.status?.addresses)
        .flatten();
    addresses
        .filter(|it| it.type_.ends_with("IP"))
        .map(|it| it.address)
        .collect()
}

/// What the values say.
fn describe(cluster: Option<&str>, release: &Release, desired: &Desired<Value>) -> Site {
    let (values, replication) = (&desired.values, &desired.values["replication"]);
    let mut site = Site {
        cluster: cluster.unwrap_or_default().to_owned(),
        namespace: release.namespace.clone(),
        release: release_reference(&release.chart, &release.name, &release.full_name),
        full_name: release.full_name.clone(),
        chart: release.chart.clone(),
        role: serde_json::from_value(replication["role"].clone()).unwrap_or_default(),
        version: text(values, "/version").to_owned(),
        ..Site::default()
    };
    let port = replication["primaryPort"]
        .as_u64()
        .and_then(|port| port.try_into().ok());
    let primary = Some(text(values, "/replication/primaryHost")).filter(|host| !host.is_empty());
    let primary = primary.map(|host| {
        peer(
            LinkKind::Replication,
            &format!("{host}:{}", port.unwrap_or(redis::PORT)),
            0,
        )
    });
    match site.role {
        Role::Standby => site.peers.extend(primary),
        _ => site.former_primary = primary,
    }
    let confirmations = ["forcePromotion", "discardLocalData"]
        .into_iter()
        .filter(|name| replication[name] == true);
    site.confirmations = confirmations
        .map(|name| format!("replication.{name}"))
        .collect();
    if release.chart == redis_cluster::CHART && site.role != Role::None {
        recordings::describe(desired, &mut site);
    }
    if values["takeover"]["enabled"] == true {
        site.obstacles
            .push("takeover.enabled is true; finish the migration first".to_owned());
    }
    // An upstream's backlog matters most while the downstream is down and cannot report its cluster name.
    if release.chart == rabbitmq::CHART {
        site.identity = match text(values, "/tuning/configuration/cluster_name") {
            "" => format!("{}.{}", release.full_name, release.namespace),
            name => name.to_owned(),
        };
    }
    if text(values, "/nameServers/source") == "Addresses" && values["brokers"]["enabled"] != false {
        let addresses = items(values, "/nameServers/addresses")
            .iter()
            .filter_map(Value::as_str);
        site.peers
            .extend(addresses.map(|it| peer(LinkKind::NameServer, it, rocketmq::NAME_SERVER_PORT)));
        site.identity = match text(values, "/brokers/namePrefix") {
            "" => format!("{}_{}-broker", release.namespace, release.full_name),
            prefix => prefix.to_owned(),
        };
    }
    site
}

/// Adds what the release's objects and servers say.
async fn query(api: &dyn DynApi, site: &mut Site, nodes: &mut Vec<String>) -> Result<()> {
    let place = Place {
        namespace: site.namespace.clone(),
        full_name: site.full_name.clone(),
    };
    let mut found = Diagnosis::default();
    let observed = Box::pin(Observation::read(api, &place, &mut found)).await?;
    // The nodes that run the release are known to be up, so they come first.
    let hosts = observed
        .pods
        .iter()
        .filter_map(|pod| pod.status.as_ref()?.host_ip.clone());
    nodes.splice(..0, hosts);
    (site.upgrade, site.inspect) = (observed.upgrade(FLAGS), observed.cli("doctor", ""));
    if observed.is_stopped {
        site.obstacles.push("it is stopped".to_owned());
        return Ok(());
    }
    if site.chart == rabbitmq::CHART {
        site.peers = rabbitmq_peers(api, &place.namespace, &observed.desired.values).await?;
    } else if site.chart == rocketmq::CHART && observed.pods_of("name-server").next().is_none() {
        return Ok(());
    }
    let pods = observed
        .pods
        .iter()
        .filter(|pod| observed.dead_node(pod).is_none());
    let (_, access) = families::reach(
        api,
        &place,
        observed.desired.clone(),
        pods.cloned().collect(),
    )
    .await?;
    match site.chart.as_str() {
        rocketmq::CHART => site.followers = Some(registered_brokers(&access).await?),
        rabbitmq::CHART => query_rabbitmq(&access, site).await?,
        _ => {
            let reports = doctor::redis::query(&observed, &access, &[]).await?;
            let is_operating = rollout::examine(&observed, &mut found);
            workloads::examine(&observed, is_operating, &mut found);
            doctor::redis::examine(&observed, &reports, &mut found);
            cluster_standby::examine(&observed, &mut found);
            add_obstacles(&found.ranked(), site);
            let servers: Vec<_> = reports
                .servers
                .values()
                .flatten()
                .map(|it| &it.information)
                .collect();
            add_replication(&servers, site);
            recordings::add_status(&observed, site);
        }
    }
    Ok(())
}

fn add_obstacles(found: &Diagnosis, site: &mut Site) {
    let findings = found.findings.iter().filter(|finding| match finding.kind {
        Kind::OperationRunning => true,
        // Moving to the other site does not make these worse, and may be the remedy.
        Kind::SingleNode | Kind::MemoryHigh | Kind::ConnectionsHigh | Kind::PodCrashed => false,
        _ => finding.severity != Severity::Notice,
    });
    site.obstacles
        .extend(findings.map(|finding| format!("{} ({})", finding.title, finding.id)));
    site.obstacles.extend(
        found
            .unknown
            .iter()
            .map(|it| format!("{} could not be read", it.part)),
    );
}

pub(super) fn add_replication(servers: &[&Information], site: &mut Site) {
    let is_master = |server: &&&Information| server.text("role") == Some("master");
    let master = servers.iter().find(is_master);
    let Some(server) = master.or(servers.first()) else {
        return;
    };
    let offset = server.value("master_repl_offset").unwrap_or(0_u64);
    let standbys = |name: &'static str| {
        let lines = server
            .all()
            .filter(|(key, line)| key.starts_with("slave") && line.starts_with(STANDBY));
        lines.filter_map(move |(_, line)| {
            line.split(',')
                .find_map(|pair| pair.strip_prefix(name)?.parse::<u64>().ok())
        })
    };
    // Before its first sync, a server's previous ID is all zeros.
    let histories = ["master_replid", "master_replid2"]
        .into_iter()
        .filter_map(|name| server.text(name));
    site.replication = Some(Replication {
        histories: histories
            .filter(|id| id.contains(|it| it != '0'))
            .map(str::to_owned)
            .collect(),
        has_master: master.is_some(),
        offset,
        unacknowledged: standbys("offset=")
            .min()
            .map(|least| offset.saturating_sub(least)),
        silent_seconds: standbys("lag=").max(),
        used_memory: server.value("used_memory").unwrap_or(0),
        max_memory: server.value("maxmemory").filter(|bytes| *bytes > 0),
    });
    if servers
        .iter()
        .any(|server| server.value::<u64>("unexpected_error_replies") > Some(0))
        && master.is_none()
    {
        site.obstacles
            .push("it has rejected replicated commands, so its data differs".to_owned());
    }
    let is_linked = servers
        .iter()
        .all(|server| server.text("master_link_status") == Some("up"));
    for peer in &mut site.peers {
        peer.is_up = Some(is_linked);
    }
}

/// The broker name prefixes that every one of a release's name servers lists.
async fn registered_brokers(access: &Access) -> Result<Vec<Follower>> {
    let (pods, scope) = families::rocketmq::connect(access)?;
    let mut counts = BTreeMap::<String, usize>::new();
    for address in &scope.name_servers {
        let answer = pods.call(address, &Request::ClusterInfo).await;
        let Reply::ClusterInfo(listed) = answer
            .map_err(|error| Refusal::unusable(error.to_string()))?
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
    let followers = counts.into_iter().map(|(identity, count)| Follower {
        identity,
        is_connected: count == scope.name_servers.len(),
        waiting_messages: None,
    });
    Ok(followers.collect())
}

/// The servers in the URIs of the declared upstreams and shovels.
async fn rabbitmq_peers(api: &dyn DynApi, namespace: &str, values: &Value) -> Result<Vec<Peer>> {
    let mut peers = Vec::new();
    for (kind, pointer, [name, key]) in [
        (
            LinkKind::Federation,
            "/topology/federationUpstreams",
            ["secretName", "secretKey"],
        ),
        (
            LinkKind::Shovel,
            "/topology/shovels",
            ["sourceSecretName", "sourceSecretKey"],
        ),
        (
            LinkKind::Shovel,
            "/topology/shovels",
            ["destinationSecretName", "destinationSecretKey"],
        ),
    ] {
        for item in items(values, pointer) {
            let Some(name) = item[name].as_str().filter(|name| !name.is_empty()) else {
                continue;
            };
            let secret: Secret = resources(api, Some(namespace)).get(name).await?;
            let uri = secret
                .data
                .unwrap_or_default()
                .remove(item[key].as_str().unwrap_or("uri"));
            let found = uri.and_then(|uri| amqp_peer(kind, &String::from_utf8_lossy(&uri.0)));
            if let Some(found) = found.filter(|found| !peers.contains(found)) {
                peers.push(found);
            }
        }
    }
    Ok(peers)
}

async fn query_rabbitmq(access: &Access, site: &mut Site) -> Result<()> {
    let (client, scope) = families::rabbitmq::connect(access)?;
    let failed = |error: midships_client_rabbitmq::Error| Refusal::unusable(error.to_string());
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
        items(&queues, "/items")
            .iter()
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
pub(super) fn federation_queue(queue: &Value) -> Option<Follower> {
    let (_, downstream) = queue["name"].as_str()?.rsplit_once(" -> ")?;
    Some(Follower {
        identity: downstream.split(':').next()?.to_owned(),
        is_connected: queue["consumers"].as_u64()? > 0,
        waiting_messages: queue["messages"].as_u64(),
    })
}
