//! The role of a Redis Cluster among sites that share only a bucket.
//!
//! The servers of a standby are plain replicas of its feeder, the process that streams them the
//! primary's data from the bucket. A role change restarts them, and the sites check each other
//! through their recordings, the write logs that each site stores in the bucket. The operations
//! here surround the usual ones of [`crate::release`], and share their journal.

mod command;
mod demotion;
mod following;
mod joining;
mod plans;
mod promotion;
mod saving;
mod site;
mod step;

use midships_client_redis::InfoFields;
use midships_engine::step::{Limits, Operation, Phase, PlanningOutcome};
use midships_model::redis::replication::Role;
use midships_model::redis_cluster::replication::ClusterReplication;

pub use self::command::SiteCommand;
use self::plans::{SiteOperation, SiteOperationKind};
use self::site::ClusterSite;
pub use self::site::configuration;
pub use self::step::{RoleChangeStep, SiteStep};
use crate::desired::{DesiredRelease, TopologyKind};
use crate::formats::ProductMinorVersion;
use crate::query::{Observation, Query};
use crate::release;
use crate::steps::RedisStep;

type Operations = Vec<Box<dyn Operation<Step = SiteStep>>>;

/// Returns the operations that the pre-upgrade or post-upgrade Job runs for any Redis release,
/// including cross-site role changes.
#[must_use]
pub fn operations(
    desired: &DesiredRelease,
    replication: &ClusterReplication,
    phase: Phase,
) -> Operations {
    let usual = release::operations(desired, phase);
    if desired.kind != TopologyKind::Cluster {
        return wrap(usual, |_| None);
    }
    let site = ClusterSite::of(desired, replication);
    // Until their promotion, the servers are not cluster nodes, so run only the operations that
    // also work on a standby.
    let mut as_standby = desired.clone();
    as_standby.requirements.replication.role = Role::Standby;
    let neutral: Vec<_> = release::operations(&as_standby, phase)
        .iter()
        .map(|it| it.name())
        .collect();
    let is_gated = |name: &str| {
        phase == Phase::Before && site.role == Role::Primary && !neutral.contains(&name)
    };
    let mut all = wrap(usual, |name| is_gated(name).then(|| site.clone()));
    let (early, late): (&[SiteOperationKind], &[SiteOperationKind]) = match (site.role, phase) {
        (Role::None, _) => (&[SiteOperationKind::RefuseStandby], &[]),
        (Role::Primary, Phase::Before) => {
            (&[SiteOperationKind::Promote, SiteOperationKind::Join], &[])
        }
        (Role::Primary, Phase::After) => (
            &[SiteOperationKind::Promote, SiteOperationKind::Join],
            &[SiteOperationKind::Join],
        ),
        (Role::Standby, Phase::Before) => (&[SiteOperationKind::Demote], &[]),
        (Role::Standby, Phase::After) => (
            &[SiteOperationKind::Demote],
            &[SiteOperationKind::Demote, SiteOperationKind::Follow],
        ),
    };
    let bind = |plan: &SiteOperationKind| -> Box<dyn Operation<Step = SiteStep>> {
        Box::new(SiteOperation {
            plan: *plan,
            desired: desired.clone(),
            site: site.clone(),
            phase,
        })
    };
    // Insert the role change after the operations that replace broken pods and rotate passwords,
    // because the Job may not reach the servers before then.
    let place = all
        .iter()
        .position(|it| it.name() == "rotate_passwords")
        .map_or(0, |index| index + 1);
    all.splice(place..place, early.iter().map(bind));
    all.extend(late.iter().map(bind));
    all
}

/// Returns the operations of a scheduled self-healing run. They never promote or demote a site.
#[must_use]
pub fn repairs(desired: &DesiredRelease) -> Operations {
    wrap(release::repairs(desired), |_| None)
}

/// Why a running server cannot load the files of a product and version, if it cannot.
#[must_use]
pub fn incompatibility(server: &InfoFields, product: &str, version: &str) -> Option<String> {
    let (reader, writer) = (
        ProductMinorVersion::running(server)?,
        ProductMinorVersion::recorded(product, version)?,
    );
    (!reader.reads(writer))
        .then(|| format!("the primary runs {writer}, whose files {reader} cannot load"))
}

fn wrap(
    usual: Vec<Box<dyn Operation<Step = RedisStep>>>,
    gate: impl Fn(&str) -> Option<ClusterSite>,
) -> Operations {
    let wrap =
        |operation: Box<dyn Operation<Step = RedisStep>>| -> Box<dyn Operation<Step = SiteStep>> {
            Box::new(GatedOperation {
                gate: gate(operation.name()),
                operation,
            })
        };
    usual.into_iter().map(wrap).collect()
}

/// Wraps an operation that is not specific to promotion or demotion, and skips it while the site in
/// `gate` is being promoted.
struct GatedOperation {
    operation: Box<dyn Operation<Step = RedisStep>>,
    gate: Option<ClusterSite>,
}

impl GatedOperation {
    fn is_skipped(&self, seen: &Observation) -> bool {
        self.gate
            .as_ref()
            .is_some_and(|site| site.is_being_promoted(seen))
    }
}

impl Operation for GatedOperation {
    type Step = SiteStep;

    fn name(&self) -> &'static str {
        self.operation.name()
    }

    fn phase(&self) -> &'static str {
        self.operation.phase()
    }

    fn fingerprint(&self) -> String {
        self.operation.fingerprint()
    }

    fn limits(&self) -> Limits {
        self.operation.limits()
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        let mut queries = seen.unasked(self.gate.iter().flat_map(ClusterSite::first_queries));
        if !self.is_skipped(seen) {
            queries.extend(self.operation.observe(seen));
        }
        queries
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<SiteStep> {
        if self.is_skipped(seen) {
            return PlanningOutcome::Nothing {
                why: "the standby is being promoted".to_owned(),
            };
        }
        match self.operation.plan(seen) {
            PlanningOutcome::Steps(steps) => {
                PlanningOutcome::Steps(steps.into_iter().map(SiteStep::Usual).collect())
            }
            PlanningOutcome::Nothing { why } => PlanningOutcome::Nothing { why },
            PlanningOutcome::Absent { why } => PlanningOutcome::Absent { why },
            PlanningOutcome::Wait { why, otherwise } => PlanningOutcome::Wait { why, otherwise },
            PlanningOutcome::Refused(problem) => PlanningOutcome::Refused(problem),
        }
    }
}
