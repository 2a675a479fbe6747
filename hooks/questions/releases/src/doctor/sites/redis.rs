//! The link between a Redis primary and its standby.

use midships_client_redis::InfoFields;
use midships_model::desired::DesiredRelease;
use midships_model::redis::replication::Role as DeclaredRole;
use midships_model::{redis, redis_cluster, redis_sentinel};
use serde_json::Value;

use super::addresses::peer;
use super::links::{LinkDiscovery, LinkedRelease, StandbyServicePort};
use super::recordings;
use super::site::{LinkKind, Replication, Role, Site};
use crate::api::Result;
use crate::doctor::catalog::{FindingKind, Severity};
use crate::doctor::finding::Diagnosis;
use crate::doctor::{cluster_standby, redis as servers, rollout, workloads};

/// The address that a standby announces to its primary.
const STANDBY: &str = "ip=127.0.0.1,";

pub(in crate::doctor) const LINKS: LinkDiscovery = LinkDiscovery {
    is_active: |values| {
        matches!(
            values.replication().role().known(),
            Some(DeclaredRole::Primary | DeclaredRole::Standby)
        )
    },
    describe,
    entrances,
    query: |linked, site| Box::pin(query(linked, site)),
};

/// The Services and the port that lead to a Redis release's master.
fn entrances(desired: &DesiredRelease<Value>) -> Vec<StandbyServicePort> {
    let port = if desired.view().has_tls() {
        "tls"
    } else {
        "redis"
    };
    let suffixes: &[&str] = match desired.chart.as_str() {
        redis::CHART => &["-outside", "-haproxy", ""],
        redis_sentinel::CHART => &["-haproxy"],
        _ => &[],
    };
    suffixes
        .iter()
        .map(|suffix| (format!("{}{suffix}", desired.full_name), port))
        .collect()
}

fn describe(desired: &DesiredRelease<Value>, site: &mut Site) {
    let (values, replication) = (desired.view(), desired.view().replication());
    site.role = match replication.role().known() {
        Some(DeclaredRole::Primary) => Role::Primary,
        Some(DeclaredRole::Standby) => Role::Standby,
        Some(DeclaredRole::None) | None => Role::None,
    };
    let port = replication.primary_port();
    let primary = Some(replication.primary_host()).filter(|host| !host.is_empty());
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
    let confirmations = [
        ("forcePromotion", replication.force_promotion()),
        ("discardLocalData", replication.discard_local_data()),
    ];
    site.confirmations = confirmations
        .into_iter()
        .filter(|(_, is_set)| *is_set)
        .map(|(name, _)| format!("replication.{name}"))
        .collect();
    if desired.chart == redis_cluster::CHART && site.role != Role::None {
        recordings::describe(desired, site);
    }
    if values.takeover().enabled() {
        site.obstacles
            .push("takeover.enabled is true; finish the migration first".to_owned());
    }
}

async fn query(linked: LinkedRelease<'_>, site: &mut Site) -> Result<()> {
    let (observed, mut found) = (linked.observed, linked.found);
    let access = observed.reach(linked.api, &linked.place).await?;
    let reports = servers::query(&observed, &access, &[]).await?;
    let is_operating = rollout::examine(&observed, &mut found);
    workloads::examine(&observed, is_operating, &mut found);
    servers::examine(&observed, &reports, &mut found);
    cluster_standby::examine(&observed, &mut found);
    add_obstacles(&found.ranked(), site);
    let responses = reports.servers.values().flatten();
    add_replication(
        &responses.map(|it| &it.information).collect::<Vec<_>>(),
        site,
    );
    recordings::add_status(&observed, site);
    Ok(())
}

fn add_obstacles(found: &Diagnosis, site: &mut Site) {
    let findings = found.findings.iter().filter(|finding| match finding.kind {
        FindingKind::OperationRunning => true,
        // These findings do not block a switchover, because it does not make them worse and may fix
        // them.
        FindingKind::SingleNode
        | FindingKind::MemoryHigh
        | FindingKind::ConnectionsHigh
        | FindingKind::PodCrashed => false,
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

pub(super) fn add_replication(servers: &[&InfoFields], site: &mut Site) {
    let is_master = |server: &&&InfoFields| server.text("role") == Some("master");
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
    // Collect the current and the previous replication ID. Skip an ID of all zeros, which a server
    // reports as its previous ID before its first sync.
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
