//! Writes the hook Jobs' keys in the ConfigMap that holds the cross-site replication state of a
//! Redis Cluster.

use k8s_openapi::api::core::v1::ConfigMap;
use midships_client_kubernetes::{Client, Error, JournalAndLeaseStore};
use midships_model::redis::cluster_standby::{PROMOTED, STATUS, SUFFIX};
use serde_json::{Value, json};

use crate::kubernetes::connection::identity;
use crate::output::clock::Clock;
use crate::output::log;

/// Sets or removes keys in the ConfigMap with the cross-site replication state. A promotion is also
/// published as an Event, because Helm deletes the Job of a successful upgrade, with its log.
pub(crate) async fn write(
    client: &Client,
    cluster: &str,
    entries: &[(String, Option<String>)],
) -> Result<(), Error> {
    let name = format!("{cluster}-{SUFFIX}");
    let entries: Vec<_> = entries
        .iter()
        .map(|(key, value)| (key.as_str(), value.as_deref()))
        .collect();
    if entries.contains(&(STATUS, None)) {
        // The status of `backup feed` is being removed, so also clear the reason for a degradation
        // that it recorded with that status.
        return client.record_degradation(&name, None, &entries).await;
    }
    let data: Value = entries.iter().copied().collect();
    client
        .resources::<ConfigMap>()
        .patch(&name, json!({"data": data}))
        .await?;
    if let Some(report) = data[PROMOTED]
        .as_str()
        .and_then(|text| serde_json::from_str::<String>(text).ok())
    {
        log::note(&format!("The standby was {report}"));
        let store = JournalAndLeaseStore::new(client.clone(), cluster);
        // The ConfigMap keeps the report, so a lost Event does not fail the step.
        let _ = store
            .create_warning("StandbyPromoted", &report, &identity(Clock::start()))
            .await;
    }
    Ok(())
}
