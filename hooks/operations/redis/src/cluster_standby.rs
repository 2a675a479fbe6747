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
pub(crate) mod step;

use midships_client_redis::InfoFields;
use midships_engine::step::{Operation, OperationIdentity, Phase, PlanningOutcome};
use midships_model::redis::replication::Role;

use self::plans::{SiteOperation, SiteOperationKind};
use self::site::ClusterSite;
pub use self::site::configuration;
use crate::desired::{DesiredRelease, TopologyKind};
use crate::formats::ProductMinorVersion;
use crate::query::{Observation, Query};
use crate::release;
use crate::steps::RedisStep;

type Operations = Vec<Box<dyn Operation<Step = RedisStep>>>;

/// Returns the operations that the pre-upgrade or post-upgrade Job runs for any Redis release,
/// including cross-site role changes.
#[must_use]
pub fn operations(desired: &DesiredRelease, phase: Phase) -> Operations {
    let usual = release::operations(desired, phase);
    if desired.kind != TopologyKind::Cluster {
        return usual;
    }
    let site = ClusterSite::of(desired, &desired.site);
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
    let gated = |operation: Box<dyn Operation<Step = RedisStep>>| {
        if is_gated(operation.name()) {
            let site = site.clone();
            return Box::new(GatedOperation { operation, site }) as _;
        }
        operation
    };
    let mut all: Operations = usual.into_iter().map(gated).collect();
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
    let bind = |plan: &SiteOperationKind| -> Box<dyn Operation<Step = RedisStep>> {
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

/// Wraps an operation that is not specific to promotion or demotion, and skips it while the site is being promoted.
struct GatedOperation {
    operation: Box<dyn Operation<Step = RedisStep>>,
    site: ClusterSite,
}

impl Operation for GatedOperation {
    type Step = RedisStep;

    fn identity(&self) -> OperationIdentity {
        self.operation.identity()
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        let mut queries = seen.unasked(self.site.first_queries());
        if !self.site.is_being_promoted(seen) {
            queries.extend(self.operation.observe(seen));
        }
        queries
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RedisStep> {
        if self.site.is_being_promoted(seen) {
            return PlanningOutcome::Nothing {
                why: "the standby is being promoted".to_owned(),
            };
        }
        self.operation.plan(seen)
    }
}
