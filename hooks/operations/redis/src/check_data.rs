//! `check_data`: refuses values under which the servers could not load or keep their data.
//!
//! It runs before Helm applies anything, and again just before the rolling restart, because clients write and slots move in between.

use midships_client_kubernetes::{DataVolume, StatefulSet, growth};
use midships_engine::step::{PlanningOutcome, Problem};
use midships_model::fields::StorageMode;
use midships_operations_workloads::reset::changed_storage_field;

use crate::compatibility;
use crate::desired::{Server, Shard};
use crate::fitting::{self, MEBIBYTE};
use crate::live_settings::is_kept;
use crate::planner::{PlanInput, Planner};
use crate::query::Observation;
use crate::spelling;
use crate::steps::RedisStep;
use crate::survey::{OperationTrigger, absent, nothing};
use crate::view::{
    ObservationReader, ask_config_map, ask_keyspace, ask_memory, ask_stateful_sets,
    describe_failures,
};
use crate::vocabulary::Query;

/// The memory that a container needs besides `used_memory`: the program, the probes and the allocator's overhead.
const OVERHEAD: u64 = 8 * MEBIBYTE;

pub(crate) const CHECK_DATA: Planner = Planner {
    name: "check_data",
    waits_for_servers: false,
    observe,
    plan,
};

fn observe(job: &PlanInput, seen: &Observation) -> Vec<Query> {
    let cluster = &job.desired.full_name;
    let mut queries = vec![ask_stateful_sets(cluster)];
    if job.run == OperationTrigger::Before {
        queries.push(ask_config_map(&job.desired.after_config_map()));
    }
    let sets = ObservationReader::new(seen).stateful_sets(cluster);
    let standing = job.desired.standing(sets.unwrap_or_default());
    queries.extend(scaled_out(job, &standing).flat_map(compatibility::queries));
    for shard in standing {
        queries.extend(
            shard
                .servers
                .iter()
                .flat_map(|server| [ask_keyspace(server), ask_memory(server)]),
        );
    }
    seen.unasked(queries)
}

fn plan(job: &PlanInput, seen: &Observation) -> PlanningOutcome<RedisStep> {
    let view = ObservationReader::new(seen);
    let sets = match view.stateful_sets(&job.desired.full_name) {
        Ok(sets) => sets,
        Err(unanswered) => return absent(&describe_failures(&[unanswered])),
    };
    let standing = job.desired.standing(sets);
    // Skip servers that are down instead of waiting for them, because they may need the new values
    // to start.
    let problem = standing.iter().find_map(|shard| {
        let reloads = shard.servers.len() > 1 || !job.desired.requirements.is_ephemeral;
        let mut servers = shard.servers.iter().filter(|_| reloads);
        directory(job, shard, view).or_else(|| {
            servers.find_map(|server| {
                databases(job, server, view).or_else(|| memory(job, server, standing.len(), view))
            })
        })
    });
    let indexes = |server| compatibility::broken_indexes(&job.desired, server, true, view).ok()?;
    let problem = problem.or_else(|| scaled_out(job, &standing).find_map(indexes));
    let problem = problem.or_else(|| sets.iter().find_map(|set| claim_template(job, set)));
    problem.map_or_else(
        || nothing("the data fits the new values"),
        PlanningOutcome::Refused,
    )
}

/// The servers that would give slots to new shards. Those move only after the apply, when a refusal would come too late.
fn scaled_out<'a>(job: &PlanInput, standing: &'a [Shard]) -> impl Iterator<Item = &'a Server> {
    let grows = job.run == OperationTrigger::Before && standing.len() < job.desired.shards.len();
    standing
        .iter()
        .filter(move |_| grows)
        .flat_map(|shard| &shard.servers)
}

fn databases(job: &PlanInput, server: &Server, view: ObservationReader<'_>) -> Option<Problem> {
    let databases = job.desired.requirements.databases?;
    let (highest, keys) = view.keyspace(server).ok()?.pop_last()?;
    (highest >= databases).then(|| Problem {
        object: "tuning.databases".to_owned(),
        why: format!(
            "{databases} would remove database {highest}, which has {keys} keys on pod {}",
            server.pod
        ),
        remedy: format!(
            "set tuning.databases to at least {}, or first move or delete the keys of \
             databases {databases} and higher",
            highest + 1
        ),
    })
}

/// Checks that a server's data fits the new memory limit. `shards` is the current number of shards:
/// after a scale-out, each server will hold less.
fn memory(
    job: &PlanInput,
    server: &Server,
    shards: usize,
    view: ObservationReader<'_>,
) -> Option<Problem> {
    let desired = &job.desired;
    let memory = view.memory(server).ok()?;
    let wanted = u64::try_from(desired.shards.len()).ok()?;
    let used = fitting::used(memory)
        .saturating_mul(u64::try_from(shards).ok()?.min(wanted))
        .checked_div(wanted)?;
    let holds = format!(
        "pod {} needs {} MiB for its data",
        server.pod,
        used.div_ceil(MEBIBYTE)
    );
    let maxmemory = u64::try_from(spelling::bytes(desired.settings.get("maxmemory")?)?).ok()?;
    let live = fitting::number(memory, "maxmemory");
    let is_lowered = maxmemory < live && !is_kept(desired, "maxmemory", &live.to_string());
    let limit = desired.requirements.memory_mebibytes?;
    // Add the overhead only if the limit is lowered, so that a server that already runs under this
    // limit passes. An eviction policy does not help, because Redis evicts no keys while it loads
    // its data.
    let needed = used.saturating_add(if is_lowered { OVERHEAD } else { 0 });
    if needed > limit.saturating_mul(MEBIBYTE) {
        return Some(Problem {
            object: "server.resources.limits.memory".to_owned(),
            why: format!("{limit}Mi is too low: {holds} and would be OOM-killed while loading it"),
            remedy: "keep a higher limit, or first shrink the data: delete keys, or lower \
                     memory.percent under an eviction policy"
                .to_owned(),
        });
    }
    let evicts = desired
        .settings
        .get("maxmemory-policy")
        .is_some_and(|policy| policy != "noeviction")
        && !(memory.text("maxmemory_policy") == Some("noeviction")
            && is_kept(desired, "maxmemory-policy", "noeviction"));
    let is_rollback = growth::is_rollback(
        desired.revision,
        view.config_map(&desired.after_config_map()).ok().flatten(),
    );
    (job.run == OperationTrigger::Before
        && !is_rollback
        && !evicts
        && is_lowered
        && used > maxmemory)
        .then(|| Problem {
            object: "memory.percent".to_owned(),
            why: format!(
                "maxmemory would be {} MiB, but {holds} and would reject every write",
                maxmemory / MEBIBYTE
            ),
            remedy: "raise server.resources.limits.memory or memory.percent, delete keys, or \
                     choose a memory.policy that evicts"
                .to_owned(),
        })
}

/// Detects a change to the immutable volume claim template early. Kubernetes would reject it only
/// after the release's other objects have been applied.
fn claim_template(job: &PlanInput, set: &StatefulSet) -> Option<Problem> {
    let desired = &job.desired;
    let stays = |shard: &Shard| desired.stateful_set(shard.number) == set.name;
    let (section, storage) = if desired.shards.iter().any(stays) {
        ("persistence", desired.requirements.storage.as_ref()?)
    } else if desired.watch()?.stateful_set == set.name {
        ("sentinels", desired.requirements.sentinel_storage.as_ref()?)
    } else {
        return None;
    };
    let (field, old) = match (&set.data, storage.mode == StorageMode::StorageClass) {
        // A changed size or StorageClass is left to the upgrade guards (`midships-operations-guards`), which can see the PVCs.
        (DataVolume::Claim { access_modes, .. }, true)
            if changed_storage_field(&set.data, storage) == Some("accessMode") =>
        {
            ("accessMode", access_modes.concat())
        }
        (DataVolume::Claim { .. }, false) => ("mode", "StorageClass".to_owned()),
        (DataVolume::EmptyDir, true) => ("mode", "EmptyDir".to_owned()),
        (DataVolume::HostPath { .. }, true) => ("mode", "HostPath".to_owned()),
        _ => return None,
    };
    // Allow the change if no pod is ready: a StatefulSet whose pods have never run is deleted and
    // recreated with the new volume claim template.
    (job.run == OperationTrigger::Before && set.ready_replicas > 0 && !set.deleting).then(|| {
        Problem::new(
            format!("{section}.storage.{field}"),
            format!(
                "StatefulSet {} was created with {old}, and its PVC template cannot be changed",
                set.name
            ),
            format!("set it back to {old}, or install another release and copy the data"),
        )
    })
}

/// Detects that a shard's only server would lose its HostPath data directory. Kubernetes rejects
/// changes of a volume claim template, but would accept this change and restart the server on an
/// empty directory.
fn directory(job: &PlanInput, shard: &Shard, view: ObservationReader<'_>) -> Option<Problem> {
    let [server] = shard.servers.as_slice() else {
        return None;
    };
    let name = job.desired.stateful_set(shard.number);
    let set = view
        .stateful_sets(&job.desired.full_name)
        .ok()?
        .iter()
        .find(|set| set.name == name)?;
    let DataVolume::HostPath { path } = &set.data else {
        return None;
    };
    let storage = job.desired.requirements.storage.as_ref()?;
    let keys: u64 = view.keyspace(server).ok()?.values().sum();
    (keys > 0 && (storage.mode != StorageMode::HostPath || storage.host_path != *path)).then(|| {
        Problem {
            object: "persistence.storage".to_owned(),
            why: format!(
                "pod {} stores {keys} keys under {path} and has no replica, so it would \
                 restart empty",
                server.pod
            ),
            remedy: format!(
                "keep mode HostPath and hostPath {path}; to change the storage, install \
                 another release and copy the data"
            ),
        }
    })
}
