//! `change_role`: makes a release a standby, or promotes it.
//!
//! The pre-upgrade Job only validates. Roles change after Helm has applied the release, when a recreated pod starts in the new role too.

use midships_client_kubernetes::growth;
use midships_engine::remedy::Remedy::Upgrade;
use midships_engine::step::{PlanningOutcome, Problem, Verdict};
use midships_model::redis::replication::Role;
use midships_model::redis::takeover::SourceWritePolicy;
use midships_model::view::{EnumFieldValue, ReleaseValues};

use crate::desired::Server;
use crate::planner::{PlanInput, Planner};
use crate::query::Observation;
use crate::standby::{self, ReplicationSite, TakeoverMigration};
use crate::steps::RedisStep;
use crate::survey::{OperationTrigger, absent, nothing};
use crate::view::{ObservationReader, ask_config_map, describe_failures};
use crate::vocabulary::Query;

pub(crate) const CHANGE_ROLE: Planner = Planner {
    name: "change_role",
    waits_for_servers: true,
    observe,
    plan,
};

fn observe(job: &PlanInput, seen: &Observation) -> Vec<Query> {
    let site = site(job, ObservationReader::new(seen));
    let mut queries = if site.is_involved(seen) {
        site.queries(seen)
    } else {
        site.local_queries()
    };
    if cutover(job, &site, seen).is_some() {
        queries.extend(standby::source::queries(&site, seen));
    }
    if job.run == OperationTrigger::Before {
        queries.push(ask_config_map(&job.desired.after_config_map()));
    }
    seen.unasked(queries)
}

fn plan(job: &PlanInput, seen: &Observation) -> PlanningOutcome<RedisStep> {
    let site = site(job, ObservationReader::new(seen));
    if let Some(problem) = check_last_copy(job, &site, seen) {
        return PlanningOutcome::Refused(problem);
    }
    if job.run == OperationTrigger::Before {
        return validate(job, &site, seen);
    }
    if let Some(writes) = cutover(job, &site, seen) {
        return take_over(job, &site, writes, seen);
    }
    // A scheduled self-healing run never promotes or demotes the release. It only attaches servers
    // that missed an earlier promotion.
    let is_allowed =
        job.run == OperationTrigger::After || (!site.is_standby() && site.has_master(seen));
    match (is_allowed && site.is_involved(seen)).then(|| standby::assess(&site, seen)) {
        None | Some(Verdict::Done) => nothing("no server has to change its replication role"),
        Some(Verdict::Fail(problem)) => PlanningOutcome::Refused(problem),
        Some(Verdict::Wait { why, memory, .. }) if memory.is_empty() => absent(&why),
        Some(_) => PlanningOutcome::Steps(vec![RedisStep::RoleChanged { site }]),
    }
}

/// How writes to the external master are stopped, if this run promotes the standby of a master that
/// midships does not manage. Otherwise `None`.
fn cutover(
    job: &PlanInput,
    site: &ReplicationSite,
    seen: &Observation,
) -> Option<SourceWritePolicy> {
    let promotes = !site.is_standby() && site.is_involved(seen) && !site.has_master(seen);
    let takeover = job.desired.requirements.takeover.as_ref()?;
    (promotes && job.run != OperationTrigger::Scheduled && !site.replication.force_promotion)
        .then_some(takeover.source_writes)
}

fn take_over(
    job: &PlanInput,
    site: &ReplicationSite,
    writes: SourceWritePolicy,
    seen: &Observation,
) -> PlanningOutcome<RedisStep> {
    if let Some(why) = site.unknown(seen, |_| false) {
        return absent(&why);
    }
    // Do not promote while a pod restart is due. The pod program persists the promotion, so a pod
    // that restarts before its next probe would come back as a standby.
    let view = ObservationReader::new(seen);
    if job.desired.servers().any(|server| {
        changes_template(job, server, view) == Some(true) || site.is_outdated(server, view)
    }) {
        return PlanningOutcome::Refused(Problem::new(
            "replication.role",
            "the cutover cannot be combined with a rolling restart",
            "apply the other changes while the role is still Standby, then promote",
        ));
    }
    match TakeoverMigration::plan(site, writes, seen) {
        Err(problem) => PlanningOutcome::Refused(problem),
        Ok(_) if job.run == OperationTrigger::Before => nothing("the source can be taken over"),
        Ok(takeover) => PlanningOutcome::Steps(vec![
            RedisStep::SourceFenced {
                takeover: takeover.clone(),
            },
            RedisStep::StandbyPromoted { takeover },
            RedisStep::RoleChanged { site: site.clone() },
        ]),
    }
}

fn site(job: &PlanInput, view: ObservationReader<'_>) -> ReplicationSite {
    let mut site = ReplicationSite::of(&job.desired);
    let applied = view
        .config_map(&job.desired.after_config_map())
        .ok()
        .flatten();
    // Ignore fields that confirm data loss in a rollback or a scheduled run. The user set them for
    // one upgrade only.
    if job.run == OperationTrigger::Scheduled || growth::is_rollback(job.desired.revision, applied)
    {
        site.replication.force_promotion = false;
        site.replication.discard_local_data = false;
    }
    site
}

fn validate(
    job: &PlanInput,
    site: &ReplicationSite,
    seen: &Observation,
) -> PlanningOutcome<RedisStep> {
    let (view, name) = (ObservationReader::new(seen), job.desired.after_config_map());
    if let Err(unanswered) = view.config_map(&name) {
        return absent(&describe_failures(&[unanswered]));
    }
    let applied = ReleaseValues::of(&view.applied(&name)).replication().role();
    let changes = applied.is(Role::Standby) != site.is_standby();
    if changes && let Some(problem) = obstacle(job, site, applied, seen) {
        return PlanningOutcome::Refused(problem);
    }
    if let Some(writes) = cutover(job, site, seen) {
        return take_over(job, site, writes, seen);
    }
    match site.is_involved(seen).then(|| standby::assess(site, seen)) {
        Some(Verdict::Fail(problem)) => PlanningOutcome::Refused(problem),
        // Make the role change wait while the state of a server is unknown. Until it is known,
        // writes must not be stopped and no pod may restart as a master.
        Some(Verdict::Wait { why, memory, .. })
            if changes
                && memory.is_empty()
                && site.has_response(seen)
                && site.is_standby() == site.has_master(seen) =>
        {
            absent(&why)
        }
        _ => nothing("replication.role can be applied"),
    }
}

/// Refuses an upgrade of a standby that would destroy what may be the last copy of the data.
fn check_last_copy(job: &PlanInput, site: &ReplicationSite, seen: &Observation) -> Option<Problem> {
    let (view, required) = (ObservationReader::new(seen), &job.desired.requirements);
    let server = site
        .stranded(seen)
        .filter(|_| site.is_standby() && job.run != OperationTrigger::Scheduled)?;
    let is_used = site.agent(view).is_confirmation_used;
    if required.replication.discard_local_data && !is_used {
        // Refuse a rollback that turns `discardLocalData` on again. The standby's replication agent
        // would take it for a new confirmation to discard the data.
        return (!site.replication.discard_local_data).then(|| {
            Problem::new(
                "replication.discardLocalData",
                format!(
                    "this rollback would set it again while pod {} is not replicating",
                    server.pod
                ),
                format!("{Upgrade} instead"),
            )
        });
    }
    let is_changed = changes_template(job, server, view)?;
    // Refuse only if the pod is certain to restart. If the pod is outdated and the values also
    // change the template, the upgrade may be returning to the pod's own template, which needs no
    // restart.
    (required.is_ephemeral && is_changed != site.is_outdated(server, view)).then(|| Problem::new(
        "persistence",
        format!("pod {} is not replicating and does not persist its data, so restarting it could lose the last copy", server.pod),
        "keep the pod's settings until replication resumes, or set replication.discardLocalData to true",
    ))
}

/// Whether the values differ from the pod template of a server's StatefulSet, if that exists.
fn changes_template(job: &PlanInput, server: &Server, view: ObservationReader<'_>) -> Option<bool> {
    let sets = view.stateful_sets(&job.desired.full_name).ok()?;
    let set = sets.iter().find(|set| set.name == server.stateful_set())?;
    Some(set.template.as_ref() != job.desired.requirements.templates.get("server"))
}

/// Finds a reason to refuse a role change, using only the checks that need no response from the
/// other site.
fn obstacle(
    job: &PlanInput,
    site: &ReplicationSite,
    applied: EnumFieldValue<Role>,
    seen: &Observation,
) -> Option<Problem> {
    let desired = &job.desired;
    let sets = ObservationReader::new(seen)
        .stateful_sets(&desired.full_name)
        .unwrap_or_default();
    let is_scaled = desired
        .standing(sets)
        .iter()
        .any(|shard| !desired.shards.contains(shard));
    let (why, remedy) = if !site.has_response(seen) {
        // No server responded, but becoming a standby is still safe: the pod program keeps a
        // new standby from overwriting its data.
        if site.is_standby() || site.replication.force_promotion {
            return None;
        }
        (
            "no server responds, so the promotion cannot be verified",
            "keep the role Standby until the servers run, or set replication.forcePromotion",
        )
    } else if is_scaled {
        (
            "the role cannot change together with servers.replicas",
            "use two upgrades",
        )
    } else if desired.watch().is_some()
        && site.has_master(seen)
        && !applied.is_other_than(Role::None)
    {
        (
            "the running Sentinels and HAProxy are not prepared for a standby",
            "upgrade with replication.role set to Primary first",
        )
    } else {
        return None;
    };
    Some(Problem {
        object: "replication.role".to_owned(),
        why: why.to_owned(),
        remedy: remedy.to_owned(),
    })
}
