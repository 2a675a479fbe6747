//! Examines the servers and Sentinels of Redis and Valkey.

use crate::api::Result;
use crate::doctor::examiner::{Examiner, SETTINGS, Servers, bounded};
use crate::doctor::finding::Diagnosis;
use crate::doctor::{redis, redis_drift, rollout, sites};
use crate::families;

pub(super) const EXAMINER: Examiner = Examiner {
    family: &families::redis::FAMILY,
    servers: |servers, found| Box::pin(examine(servers, found)),
    links: sites::redis::LINKS,
};

async fn examine(servers: Servers<'_>, found: &mut Diagnosis) -> Result<()> {
    let Servers { seen, access, .. } = servers;
    let wanted = found.known(SETTINGS, redis_drift::Wanted::of(seen));
    let names = wanted
        .as_ref()
        .map(redis_drift::Wanted::names)
        .unwrap_or_default();
    let reports = bounded(redis::query(seen, access, &names)).await?;
    redis::examine(seen, &reports, found);
    if let Some(wanted) = wanted.filter(|_| rollout::is_settled(seen, found)) {
        redis_drift::examine(seen, &wanted, &reports, found);
    }
    Ok(())
}
