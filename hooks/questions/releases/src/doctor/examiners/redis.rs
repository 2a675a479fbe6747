//! Examines the servers and Sentinels of Redis and Valkey.

use crate::api::Result;
use crate::doctor::examiner::{ProductChecks, SETTINGS, ServerQueryContext, with_server_timeout};
use crate::doctor::finding::Diagnosis;
use crate::doctor::{redis, redis_drift, rollout, sites};
use crate::families;

pub(super) const EXAMINER: ProductChecks = ProductChecks {
    family: &families::redis::FAMILY,
    servers: |servers, found| Box::pin(examine(servers, found)),
    links: sites::redis::LINKS,
};

async fn examine(servers: ServerQueryContext<'_>, found: &mut Diagnosis) -> Result<()> {
    let ServerQueryContext { seen, access, .. } = servers;
    let wanted = found.value_or_record(SETTINGS, redis_drift::WantedSettings::of(seen));
    let names = wanted
        .as_ref()
        .map(redis_drift::WantedSettings::names)
        .unwrap_or_default();
    let reports = with_server_timeout(redis::query(seen, access, &names)).await?;
    redis::examine(seen, &reports, found);
    if let Some(wanted) = wanted.filter(|_| rollout::is_settled(seen, found)) {
        redis_drift::examine(seen, &wanted, &reports, found);
    }
    Ok(())
}
