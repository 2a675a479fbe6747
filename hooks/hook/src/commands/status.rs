//! `status`: prints a release's journal and lease holder.

use clap::Args;
use midships_client_kubernetes::{JournalAndLeaseStore, degradation};
use midships_engine::journal;
use midships_engine::journal::ACTION_JOURNAL;
use midships_engine::world::LeaseRecord;
use midships_questions_releases::ReleaseRef;
use midships_questions_releases::doctor::{DiagnosisDepth, examine_to};

use crate::kubernetes::connection::run_command;
use crate::kubernetes::lookup::{
    self, COPIES_JOURNAL, GUARD_JOURNAL, RESTORE_JOURNAL, UserKubernetesClient, absent, read,
};
use crate::output::exit::Exit;
use crate::output::log;

/// The options of `status`, which select the release whose journal is printed.
#[derive(Args, Debug)]
pub(crate) struct StatusArguments {
    /// Helm release name
    #[arg(value_name = "RELEASE", required_unless_present = "release")]
    name: Option<String>,
    /// The same as RELEASE
    #[arg(long, value_name = "NAME", conflicts_with = "name")]
    release: Option<String>,
    /// Namespace of the release [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
}

/// Prints the journal of each cluster of a release.
pub(crate) fn status(arguments: &StatusArguments) -> Exit {
    run_command(async {
        let release = arguments
            .name
            .as_deref()
            .or(arguments.release.as_deref())
            .unwrap_or_default();
        let Some(text) = describe(arguments.namespace.as_deref(), release).await? else {
            log::complain(&absent(release));
            return Ok(Exit::Refused);
        };
        log::say(&text);
        Ok(Exit::Done)
    })
}

async fn describe(
    namespace: Option<&str>,
    release: &str,
) -> Result<Option<String>, Box<dyn std::error::Error>> {
    let (client, found) = lookup::find(namespace, release).await?;
    let mut parts = Vec::new();
    for full_name in &found {
        let (stored, lease) = read(&client, full_name).await?;
        parts.push(format!(
            "cluster {full_name}, namespace {}\n{}\n{}",
            client.namespace(),
            held(&lease),
            journal::describe(&stored).trim_end()
        ));
        for section in [
            GUARD_JOURNAL,
            RESTORE_JOURNAL,
            COPIES_JOURNAL,
            ACTION_JOURNAL,
        ] {
            let stored = JournalAndLeaseStore::new(client.clone(), full_name)
                .section(section)
                .read_journal()
                .await
                .ok();
            let title = section.trim_end_matches('.');
            parts.extend(
                stored
                    .filter(|stored| !stored.data.is_empty())
                    .map(|stored| format!("{title}:\n{}", journal::describe(&stored).trim_end())),
            );
        }
        let maps = client.config_maps_of_cluster(full_name).await?;
        parts.extend(
            maps.iter()
                .filter_map(|map| Some(format!("DEGRADED: {}", map.data.get(degradation::KEY)?))),
        );
        let losses = maps
            .iter()
            .flat_map(|map| &map.data)
            .filter(|(key, _)| key.starts_with(degradation::LOSS_PREFIX));
        parts.extend(losses.map(|(_, text)| format!("DATA LOSS: {text}")));
        let place = ReleaseRef {
            namespace: client.namespace().to_owned(),
            full_name: full_name.clone(),
        };
        // Ignore a failed diagnosis. The journal may belong to a topic transfer, which has no
        // release to examine, or the caller may be allowed to read only ConfigMaps.
        let diagnosis = Box::pin(examine_to(
            &UserKubernetesClient::of(client.clone()),
            &place,
            DiagnosisDepth::Objects,
        ))
        .await
        .unwrap_or_default();
        let sites = diagnosis
            .findings
            .iter()
            .filter(|finding| finding.is_about_site());
        parts.extend(sites.map(|finding| format!("SITE: {}", finding.evidence.join("; "))));
        let pending = diagnosis
            .findings
            .iter()
            .filter(|finding| finding.is_pending());
        parts.extend(pending.map(|finding| {
            format!(
                "PENDING: {}: {}",
                finding.title,
                finding.evidence.join("; ")
            )
        }));
    }
    Ok((!parts.is_empty()).then(|| parts.join("\n\n")))
}

/// Describes who holds a lease, and its epoch, which increases each time the lease is taken.
fn held(lease: &LeaseRecord) -> String {
    let LeaseRecord {
        holder,
        epoch,
        renewal,
        ..
    } = lease;
    match holder {
        Some(holder) => format!("lease: held by {holder}, epoch {epoch}, last renewed {renewal}"),
        None => format!("lease: free, epoch {epoch}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lease_is_told_with_its_holder() {
        let mut lease = LeaseRecord {
            version: "1".to_owned(),
            holder: None,
            epoch: 3,
            duration: 15_000,
            renewal: "2026-01-31T12:00:00Z".to_owned(),
        };
        assert_eq!(held(&lease), "lease: free, epoch 3");
        lease.holder = Some("a-pod".to_owned());
        assert_eq!(
            held(&lease),
            "lease: held by a-pod, epoch 3, last renewed 2026-01-31T12:00:00Z"
        );
    }
}
