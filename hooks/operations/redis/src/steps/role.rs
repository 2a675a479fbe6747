//! Makes a release a standby, or promotes it.

use midships_engine::step::Limits;

use super::condition::{Assessment, HANDING_OVER_SECONDS, StepBehavior, limits};
use crate::query::Observation;
use crate::standby::{self, ReplicationSite};
use crate::vocabulary::{Command, Query};

/// Changes the replication role of a site.
pub(crate) struct ChangeSiteRoleStep<'a>(pub &'a ReplicationSite);

impl StepBehavior for ChangeSiteRoleStep<'_> {
    fn limits(&self) -> Limits {
        limits(HANDING_OVER_SECONDS)
    }

    fn queries(&self, seen: &Observation) -> Vec<Query> {
        self.0.queries(seen)
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        Ok(standby::assess(self.0, seen))
    }

    fn relief(&self, seen: &Observation) -> Vec<Command> {
        self.0.unfence(seen)
    }
}
