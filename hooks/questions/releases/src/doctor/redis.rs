//! Findings from the servers and Sentinels of a Redis release.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt, stream};
use midships_answers::{Problem, ProblemKind};
use midships_client_redis::{CallError, InfoFields, SLOTS};
use midships_model::monitoring::redis::Thresholds;
use midships_model::redis::persistence::PersistenceMode;
use midships_model::redis::replication::Role;
use midships_model::{redis_sentinel, view};
use midships_questions_redis::topology::{ReplicationRole, Server};
use midships_questions_redis::{Query, QueryTransport, Topology};
use midships_risks::stop_risk::StopRisk;

use super::catalog::{FindingKind, Severity};
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;
use super::redis_inspection::{self, ServerInspection, WriteOutcome};
use super::{absence, cluster_standby};
use crate::access::ReleaseConnectionInfo;
use crate::api::Result;
use crate::details::component_of;
use crate::families::redis::{connect, sentinels, with_sentinels};

const AT_ONCE: usize = 16;
const UNASSIGNED: &str = "All servers run, so let the post-upgrade Job assign the slots. It refuses if the cluster has keys. In that case, \
restore the server that owned the slots, or give up their keys with shards.discardLostSlots.";

/// The responses of the Redis servers and Sentinels. Addresses of the release's pods are replaced
/// by pod names.
pub(super) struct ServerReports {
    pub topology: Topology,
    /// The state of each server, by pod name.
    pub servers: BTreeMap<String, std::result::Result<ServerInspection, CallError>>,
    /// The Sentinels' error message, if none of them could authorize a failover.
    pub without_quorum: Option<String>,
}

/// Queries the servers and the Sentinels. `settings` names the configuration parameters to read.
pub(super) async fn query(
    seen: &ReleaseSnapshot,
    access: &ReleaseConnectionInfo,
    settings: &[String],
) -> Result<ServerReports> {
    let ((pods, scope), places) = (connect(access)?, access.places());
    let servers = stream::iter(&scope.servers).map(async |address| {
        let pod = address.rsplit_once(':').unwrap_or_default().0.to_owned();
        (pod, redis_inspection::query(&pods, address, settings).await)
    });
    let (sentinels, master) = (sentinels(access), seen.values().master_name());
    let quorums = stream::iter(&sentinels).map(async |address| {
        let answers = pods.ask(address, &[Query::Quorum(master.to_owned())]).await;
        answers.map(|mut answers| answers.pop())
    });
    let (mut topology, servers, quorums) = futures::join!(
        with_sentinels(access, &pods, scope.clone()),
        servers.buffered(AT_ONCE).collect(),
        quorums.buffered(AT_ONCE).collect::<Vec<_>>()
    );
    let name = |address: &mut String| places.pod_of(address).map(|pod| *address = pod).is_some();
    topology.servers.retain_mut(|server| {
        server.master.as_mut().map(name);
        name(&mut server.address)
    });
    topology
        .sentinels
        .retain_mut(|sentinel| name(&mut sentinel.address));
    topology.problems.retain_mut(|problem| {
        name(&mut problem.object) || ["the cluster", master].contains(&problem.object.as_str())
    });
    let verdicts: Vec<_> = quorums.into_iter().flatten().flatten().collect();
    let refusal = verdicts
        .first()
        .and_then(|verdict| verdict.as_ref().err())
        .filter(|_| verdicts.iter().all(std::result::Result::is_err));
    Ok(ServerReports {
        topology,
        servers,
        without_quorum: refusal.map(ToString::to_string),
    })
}

pub(super) fn is_standby(seen: &ReleaseSnapshot) -> bool {
    seen.values().replication().role().is(Role::Standby) || cluster_standby::is_standby(seen)
}

/// Nodes cache different images under one minor tag. Some patches of 8.8 and 8.10 cannot read the files of later ones (redis/redis#16109).
fn patch_versions(topology: &Topology, found: &mut Diagnosis) {
    let versions: BTreeSet<_> = topology
        .servers
        .iter()
        .filter_map(|it| it.version.as_deref())
        .collect();
    let series: BTreeSet<_> = versions
        .iter()
        .map(|it| it.rsplit_once('.').map(|(series, _)| series))
        .collect();
    if versions.len() > 1 && series.len() == 1 {
        found.add(
            FindingKind::MixedPatchVersions,
            format!("the servers run {}", Vec::from_iter(versions).join(", ")),
            Remedy::advise("Set server.image.exactTag to true, or server.image.tag to the newest of them, so that every node runs the same version."),
        );
    }
}

pub(super) fn examine(seen: &ReleaseSnapshot, reports: &ServerReports, found: &mut Diagnosis) {
    for (pod, inspection) in &reports.servers {
        match inspection {
            Ok(ServerInspection { information, .. }) => {
                connections(seen, pod, information, found);
                memory(seen, pod, information, found);
                writes(seen, pod, information, found);
            }
            Err(error) => unresponsive(seen, pod, error, found),
        }
    }
    patch_versions(&reports.topology, found);
    let servers = reports
        .servers
        .iter()
        .filter_map(|(pod, it)| Some((pod.as_str(), &it.as_ref().ok()?.information)));
    if cluster_standby::examine_roles(seen, servers, found) {
        return;
    }
    for server in reports
        .topology
        .servers
        .iter()
        .filter(|server| server.part == ReplicationRole::Replica)
    {
        replica(seen, server, found);
    }
    if let Some(why) = &reports.without_quorum {
        let remedy = seen.list_pods("A failed master would not be replaced. Restore the Sentinels and the network between them.");
        found.add(
            FindingKind::QuorumLost,
            format!("no Sentinel can authorize a failover: {why}"),
            remedy,
        );
    }
    let hides_masters = [
        FindingKind::CredentialsRejected,
        FindingKind::ConnectionsFull,
        FindingKind::ScriptBusy,
    ];
    if !hides_masters.into_iter().any(|kind| found.has(kind)) {
        masters(seen, reports, found);
    }
    // Do not report rejected writes during an operation or on a standby, where writes are blocked
    // on purpose.
    if !found.has(FindingKind::OperationRunning) && !is_standby(seen) {
        for (pod, inspection) in &reports.servers {
            if let Some(inspection) = inspection.as_ref().ok().filter(|_| seen.is_ready(pod)) {
                write(seen, pod, &inspection.write, found);
            }
        }
    }
    if !found.has_cause()
        && !found.has(FindingKind::OperationRunning)
        && !found.has(FindingKind::PersistenceFailing)
    {
        // Memory was already evaluated above, together with the eviction policy.
        let is_other = |problem: &&Problem| problem.kind != Some(ProblemKind::MemoryFull);
        for problem in reports.topology.problems.iter().filter(is_other) {
            found.add(
                FindingKind::TopologyProblem,
                problem,
                seen.reconcile("Let the post-upgrade Job repair it."),
            );
        }
    }
}

fn write(seen: &ReleaseSnapshot, pod: &str, write: &WriteOutcome, found: &mut Diagnosis) {
    match write {
        WriteOutcome::Fine => {}
        WriteOutcome::Paused => found.add_fix(
            FindingKind::WritesPaused,
            format!("a write to master {pod} waits, as after CLIENT PAUSE"),
            Remedy::fix(
                "If nobody is performing a failover, end the pause.",
                seen.cli("redis unpause", "--yes"),
            ),
        ),
        WriteOutcome::Refused(refusal) => {
            let causes: &[_] = match refusal.code.as_str() {
                "OOM" => &[FindingKind::MemoryFull],
                "MISCONF" => &[FindingKind::PersistenceFailing],
                "CLUSTERDOWN" => &[FindingKind::NoMaster, FindingKind::QuorumLost],
                _ => &[],
            };
            if !causes.iter().any(|kind| found.has(*kind)) {
                let evidence = format!("master {pod} answers a write with {refusal}");
                found.add(
                    FindingKind::WritesRejected,
                    evidence,
                    seen.read_log("Read its log.", pod),
                );
            }
        }
    }
}

fn connections(seen: &ReleaseSnapshot, pod: &str, information: &InfoFields, found: &mut Diagnosis) {
    let limit = information
        .value::<u64>("maxclients")
        .or(seen.values().tuning().max_clients());
    let percent = seen.threshold(
        view::Thresholds::connections_percent,
        Thresholds::default().connections_percent,
    );
    if let Some((used, limit)) = information.value::<u64>("connected_clients").zip(limit)
        && used * 100 > limit * percent
    {
        found.add(
            FindingKind::ConnectionsHigh,
            format!("pod {pod} has {used} of {limit} connections"),
            Remedy::inspect(
                "Close leaked connections, or raise tuning.maxClients.",
                seen.cli("redis clients", ""),
            ),
        );
    }
}

fn unresponsive(seen: &ReleaseSnapshot, pod: &str, error: &CallError, found: &mut Diagnosis) {
    if let CallError::Refused { refusal, .. } | CallError::NotLetIn { refusal, .. } = error
        && refusal.code == "BUSY"
    {
        let remedy = Remedy::fix(
            "End it. If it has already written, that is refused: delete the pod, which loses the script's writes and, without an AOF or a replica, all writes since the last snapshot.",
            seen.cli("redis kill-script", "--yes"),
        );
        found.add_fix(
            FindingKind::ScriptBusy,
            format!("pod {pod} answers every command with {refusal}"),
            remedy,
        );
    } else if error.is_connection_limit() {
        let limit = seen.values().tuning().max_clients().unwrap_or_default();
        found.add(
            FindingKind::ConnectionsFull,
            error,
            seen.set_value(
                "No Job can connect, so first stop some clients or close leaked connections. Then raise the limit. If maxclients was lowered by hand, delete the pod instead.",
                "tuning.maxClients",
                &(2 * limit).to_string(),
            ),
        );
    } else if matches!(error, CallError::NotLetIn { .. }) {
        let advice = "New clients cannot log in. Put the old password in the Secret's key previous-password, then apply the new one. Until a server restarts, its file /run/redis/password has the password that it started with.";
        found.add(
            FindingKind::CredentialsRejected,
            error,
            seen.reconcile(advice),
        );
    } else if seen.is_ready(pod) {
        found.add(
            FindingKind::ServerUnresponsive,
            error,
            seen.read_log("Read its log.", pod),
        );
    }
}

fn memory(seen: &ReleaseSnapshot, pod: &str, information: &InfoFields, found: &mut Diagnosis) {
    let number = |name| information.value::<u64>(name).unwrap_or(0);
    let (limit, policy) = (
        number("maxmemory"),
        information.text("maxmemory_policy").unwrap_or_default(),
    );
    let used = number("used_memory").saturating_sub(number("mem_not_counted_for_evict"));
    if limit == 0
        || policy.starts_with("allkeys")
        || used * 100
            < limit
                * seen.threshold(
                    view::Thresholds::memory_percent,
                    Thresholds::default().common.memory_percent,
                )
    {
        return;
    }
    let has_expiring_keys = information.all().any(|(name, keys)| {
        name.starts_with("db") && keys.starts_with("keys=") && !keys.contains("expires=0,")
    });
    // Count 99% of the limit as full. A full server stays just below its limit, because it frees
    // the buffers of the commands that it rejects.
    let is_full = used * 100 >= limit * 99
        && (policy == "noeviction" || !has_expiring_keys)
        && information.text("role") == Some("master");
    let (kind, effect) = if is_full {
        (FindingKind::MemoryFull, ", so writes fail with OOM")
    } else {
        (FindingKind::MemoryHigh, "")
    };
    let evidence = format!(
        "pod {pod} uses {} of {} MiB with the policy {policy}{effect}",
        used >> 20,
        limit >> 20
    );
    found.add(
        kind,
        evidence,
        seen.double(
            "Delete keys, or raise the memory limit.",
            "server.resources.limits.memory",
        ),
    );
}

fn writes(seen: &ReleaseSnapshot, pod: &str, information: &InfoFields, found: &mut Diagnosis) {
    let is_master = information.text("role") == Some("master");
    let has_failed = |field| information.text(field) == Some("err");
    let persistence = seen.values().persistence();
    let has_save_points = matches!(
        persistence.mode().known(),
        Some(PersistenceMode::Snapshots | PersistenceMode::Both)
    );
    let is_blocking = is_master
        && (has_failed("aof_last_write_status")
            || (has_failed("rdb_last_bgsave_status") && has_save_points));
    let advice = if !persistence.is_volatile() && StopRisk::of_redis_restart(information).is_some()
    {
        "Do not restart it: recent data may exist only in memory. Its log gives the cause."
    } else {
        "Its log gives the cause."
    };
    for field in [
        "aof_last_write_status",
        "rdb_last_bgsave_status",
        "aof_last_bgrewrite_status",
    ] {
        if has_failed(field) {
            let is_first = !found.has(FindingKind::PersistenceFailing);
            let finding = found.add(
                FindingKind::PersistenceFailing,
                format!("pod {pod} {}", StopRisk::Unsaved(field).evidence()),
                seen.read_log(advice, pod),
            );
            if is_blocking || is_first {
                finding.severity = if is_blocking {
                    Severity::Critical
                } else {
                    Severity::Warning
                };
            }
        }
    }
    let servers = seen.values().servers();
    let needed = servers.min_replicas().min(servers.replicas()).unwrap_or(0);
    if let Some(good) = information
        .value::<u64>("min_slaves_good_slaves")
        .filter(|good| is_master && *good < needed)
    {
        let evidence = format!(
            "master {pod} has {good} of {needed} required replicas, so writes fail with NOREPLICAS"
        );
        found.add(
            FindingKind::WritesRejected,
            evidence,
            seen.list_pods("Restore a replica."),
        );
    }
}

fn replica(seen: &ReleaseSnapshot, server: &Server, found: &mut Diagnosis) {
    let (pod, master) = (
        &server.address,
        server.master.as_deref().unwrap_or("its master"),
    );
    let limit = seen.threshold(
        view::Thresholds::replication_lag_seconds,
        Thresholds::default().replication_lag_seconds,
    );
    if server.is_linked == Some(false) && server.is_synchronizing != Some(true) {
        let kind = if is_standby(seen) {
            FindingKind::StandbyDisconnected
        } else {
            FindingKind::ReplicationBroken
        };
        // A pod starts with this address, until it knows its master.
        let (evidence, advice) = if master == "127.0.0.1:1" {
            (
                format!("pod {pod} has not joined a master yet"),
                "Its log names the pods that it waits for, after about a minute.",
            )
        } else {
            (
                format!("pod {pod} has no link to {master}"),
                "Its log gives the reason. If that is a password that was changed by hand, run `reconcile`.",
            )
        };
        found.add(kind, evidence, seen.read_log(advice, pod));
    } else if let Some(seconds) = server.heard_seconds.filter(|seconds| *seconds > limit) {
        let evidence = format!(
            "pod {pod} last acknowledged {seconds} s ago, and lacks {} bytes",
            server.behind_bytes.unwrap_or(0)
        );
        found.add(
            FindingKind::ReplicationLag,
            evidence,
            Remedy::inspect(
                "Check its CPU, its network and slow commands.",
                seen.cli("redis slow-log", ""),
            ),
        );
    }
}

fn masters(seen: &ReleaseSnapshot, reports: &ServerReports, found: &mut Diagnosis) {
    let answers = reports
        .servers
        .iter()
        .filter_map(|(pod, server)| Some((pod.as_str(), &server.as_ref().ok()?.information)));
    let responding: Vec<_> = answers.clone().map(|(pod, _)| pod).collect();
    let masters: Vec<_> = answers
        .filter(|(_, information)| information.text("role") == Some("master"))
        .map(|(pod, _)| pod)
        .collect();
    let inspect = |advice| Remedy::inspect(advice, seen.cli("topology", ""));
    let sets = seen.sets.iter().flatten();
    let wanted: i32 = sets
        .filter(|set| component_of(&set.metadata).as_deref() == Some("server"))
        .filter_map(|set| set.spec.as_ref()?.replicas)
        .sum();
    let advice = if i32::try_from(responding.len()).is_ok_and(|count| count < wanted) {
        "Restore the missing servers with their volumes."
    } else if seen.desired.chart == redis_sentinel::CHART {
        "All servers respond, so the Sentinels must elect one. Restore a majority of them and their network, and read their logs. Do not run REPLICAOF NO ONE."
    } else {
        "All servers respond. Their logs say why none has taken over."
    };
    match reports.topology.slots_served {
        Some(served) if served < SLOTS => {
            absence::examine_shards(seen, &masters, &responding, found);
            let remedy =
                if seen.is_complete() && reports.servers.values().all(std::result::Result::is_ok) {
                    seen.reconcile(UNASSIGNED)
                } else {
                    inspect(advice)
                };
            found.add(
                FindingKind::NoMaster,
                format!("{served} of {SLOTS} slots are served"),
                remedy,
            );
        }
        Some(_) => {
            for problem in reports.topology.problems.iter().filter(|problem| {
                problem.kind == Some(ProblemKind::NotServing) && seen.is_ready(&problem.object)
            }) {
                found.add(
                    FindingKind::QuorumLost,
                    problem,
                    inspect("Restore a majority of the masters, and the cluster bus between them."),
                );
            }
        }
        None if is_standby(seen) || seen.values().takeover().enabled() => {}
        None if masters.is_empty() => {
            found.add(
                FindingKind::NoMaster,
                "no server responds as a master",
                inspect(advice),
            );
        }
        None if masters.len() > 1 => {
            let advice = "All but one will lose their recent writes. Save what you need from them, and restore the network.";
            found.add(
                FindingKind::Partition,
                format!("several servers are masters: {}", masters.join(", ")),
                inspect(advice),
            );
        }
        None => {}
    }
}
