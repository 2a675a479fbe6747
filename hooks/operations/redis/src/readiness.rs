//! `restore_readiness`: corrects the settings that keep a Sentinel release's server unready, before anything waits for that server.

use std::collections::BTreeMap;

use midships_client_redis::InfoFields;
use midships_engine::step::PlanningOutcome;
use midships_model::redis::replication::Role;

use crate::desired::{DesiredRelease, Server};
use crate::guard::sole_master;
use crate::planner::{PlanInput, Planner};
use crate::query::Observation;
use crate::spelling;
use crate::steps::RedisStep;
use crate::steps::leaving::PRIORITY;
use crate::survey::nothing;
use crate::view::{ObservationReader, ask_configuration, ask_pods, ask_replication};
use crate::vocabulary::Query;

/// The name of the operation.
pub const RESTORE_READINESS: &str = "restore_readiness";

const MIN_REPLICAS: &str = "min-replicas-to-write";
/// The setting that limits output buffers. It affects readiness, because with too small a buffer a
/// master disconnects each replica that tries to sync.
const BUFFER: &str = "client-output-buffer-limit";

pub(crate) const PLANNER: Planner = Planner {
    name: RESTORE_READINESS,
    waits_for_servers: false,
    observe,
    plan,
};

/// The settings that affect readiness, as a server with this `INFO replication` should have them.
/// The pod program deliberately uses other values until a server has joined replication, so a
/// replica's settings are corrected only after its first sync.
#[must_use]
pub fn settings(desired: &DesiredRelease, replication: &InfoFields) -> BTreeMap<String, String> {
    let mut settings = BTreeMap::new();
    if desired.watch().is_none() || desired.is_standby() {
        return settings;
    }
    if replication.text("master_link_status") == Some("up") {
        settings.insert(PRIORITY.to_owned(), "100".to_owned());
    } else if replication.text("role") == Some("master") {
        // Restore `min-replicas-to-write` only if the release has no cross-site role, because a
        // demotion uses that setting to block writes.
        let is_alone = desired.requirements.replication.role == Role::None;
        let own = desired.settings.iter();
        let own = own.filter(|(name, _)| *name == BUFFER || (*name == MIN_REPLICAS && is_alone));
        settings.extend(own.map(|(name, value)| (name.clone(), value.clone())));
    }
    settings
}

fn names() -> [String; 3] {
    [PRIORITY, MIN_REPLICAS, BUFFER].map(str::to_owned)
}

/// Whether a server's pod runs without being ready.
fn has_unready_server(desired: &DesiredRelease, view: ObservationReader<'_>) -> bool {
    let pods = view.pods(&desired.full_name).unwrap_or_default();
    pods.iter().any(|pod| {
        pod.phase == "Running"
            && !pod.ready
            && desired.servers().any(|server| server.pod == pod.name)
    })
}

/// Whether a server's pod is terminating. The pod may be blocking writes for a switchover.
fn is_terminating(desired: &DesiredRelease, server: &Server, view: ObservationReader<'_>) -> bool {
    let pods = view.pods(&desired.full_name).unwrap_or_default();
    (pods.iter()).any(|pod| pod.name == server.pod && pod.terminating)
}

fn observe(PlanInput { desired, .. }: &PlanInput, seen: &Observation) -> Vec<Query> {
    let mut wanted = vec![ask_pods(&desired.full_name)];
    if has_unready_server(desired, ObservationReader::new(seen)) {
        wanted.extend(ask_replication(desired.servers()));
        wanted.extend(
            desired
                .servers()
                .map(|server| ask_configuration(server, &names())),
        );
    }
    seen.unasked(wanted)
}

fn plan(PlanInput { desired, .. }: &PlanInput, seen: &Observation) -> PlanningOutcome<RedisStep> {
    let view = ObservationReader::new(seen);
    let servers: Vec<_> = desired.servers().cloned().collect();
    let is_settled = has_unready_server(desired, view) && sole_master(&servers, view).is_ok();
    let steps = servers
        .into_iter()
        .filter(|server| is_settled && !is_terminating(desired, server, view))
        .filter_map(|server| {
            let live = view.configuration(&server, &names()).ok()?;
            let mut settings = settings(desired, view.replication(&server).ok()?);
            settings.retain(|name, wanted| {
                live.get(name)
                    .is_some_and(|live| is_obstacle(name, wanted, live))
            });
            (!settings.is_empty()).then(|| RedisStep::ServersConfigured {
                servers: vec![server],
                settings,
            })
        });
    match steps.collect::<Vec<_>>() {
        steps if steps.is_empty() => nothing("no setting keeps a server from being ready"),
        steps => PlanningOutcome::Steps(steps),
    }
}

/// Whether one of the [`settings`] has a value that can keep a server unready. Only a
/// `replica-priority` of 0 counts, because operations set other priorities on purpose.
#[must_use]
pub fn is_obstacle(name: &str, wanted: &str, live: &str) -> bool {
    match name {
        PRIORITY => live == "0",
        MIN_REPLICAS => live == "1000000",
        _ => !spelling::is_same(name, wanted, live),
    }
}
