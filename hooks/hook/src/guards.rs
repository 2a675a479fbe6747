//! Kubernetes-level checks and protections that run around the operations of every family.
//!
//! They need no journal: each is idempotent, and one that is interrupted leaves data protected.

mod chart_update;
mod claims;
mod foreign_services;
mod pruning;
mod rename;
mod replacement;
mod revisions;
pub mod rollout;
mod snapshot;

use midships_client_kubernetes::Client;
use midships_client_kubernetes::dynamic::Kind;
use serde_json::json;

use self::rollout::Rollout;
use self::snapshot::Snapshot;
use crate::deployer;
use crate::desired::File;
use crate::failure::Failure;
use crate::objects::{label, reference};

/// The guards of one run.
pub struct Guards {
    rollout: Rollout,
    /// The workloads before the operations.
    snapshot: Snapshot,
}

impl Guards {
    /// Protects the workloads and refuses a rename. Adjusts `file` so that the operations do not mistake a new chart for new values.
    pub async fn start(
        client: &Client,
        mut rollout: Rollout,
        file: &mut File,
    ) -> Result<Self, Failure> {
        if rollout.rendering.owns_hook_objects {
            own_hook_objects(client, &rollout).await?;
        }
        let mut snapshot = Snapshot::read(client, &rollout).await?;
        if snapshot
            .sets
            .iter()
            .any(|set| !label(set, "helm.toolkit.fluxcd.io/name").is_empty())
        {
            deployer::set_flux();
        }
        pruning::protect(client, &rollout, &snapshot).await?;
        revisions::keep_pods(client, &rollout, &mut snapshot).await?;
        if rollout.applied.is_some() && deployer::is_offline() {
            rename::check(client, &rollout, &snapshot).await?;
        }
        if snapshot.sets.is_empty() && snapshot.pods.is_empty() {
            foreign_services::check(client, &rollout).await?;
        }
        chart_update::prepare(client, &mut rollout, &snapshot, file).await?;
        Ok(Self { rollout, snapshot })
    }

    /// Whether some pods were on an outdated revision when the run started.
    pub fn has_outdated_pods(&self) -> bool {
        self.snapshot.outdated().next().is_some()
    }

    /// Whether the rolling restart gives the servers a Secret that they do not mount yet.
    pub fn mounts_new_secret(&self) -> bool {
        self.snapshot.mounts_new_secret()
    }

    /// Refuses pod templates that cannot be admitted, scheduled or pulled.
    pub async fn check_replacements(&self, client: &Client) -> Result<(), Failure> {
        replacement::check(client, &self.rollout, &self.snapshot).await
    }

    /// After the operations have succeeded, releases or deletes what they have drained.
    pub async fn finish(&self, client: &Client) -> Result<(), Failure> {
        let rollout = &self.rollout;
        if rollout.applied.is_some() {
            claims::mark(client, rollout, &self.snapshot).await?;
            pruning::release(client, rollout, &self.snapshot).await?;
            return chart_update::replace_claim_templates(client, rollout, &self.snapshot).await;
        }
        claims::delete(client, rollout).await?;
        if pruning::clean_up(client, rollout, &self.snapshot).await?
            && rollout.rendering.records_success
        {
            // The alert HooksSkipped compares this ConfigMap's resourceVersion with that of the applied values.
            let patch = json!({"data": {"time": jiff::Timestamp::now().to_string()}});
            client
                .objects(Kind::CONFIG_MAP)
                .patch(&rollout.object("synced"), patch)
                .await?;
        }
        Ok(())
    }
}

/// Helm does not delete hook objects at uninstall. Owned by the pre-upgrade Job, they are deleted with it.
async fn own_hook_objects(client: &Client, rollout: &Rollout) -> Result<(), Failure> {
    let name = rollout.object("before");
    if let Some(job) = client.objects(Kind::JOB).get(&name).await? {
        for kind in [
            Kind::CONFIG_MAP,
            Kind::SERVICE_ACCOUNT,
            Kind::ROLE,
            Kind::ROLE_BINDING,
        ] {
            if let Err(error) = client
                .objects(kind)
                .patch(
                    &name,
                    json!({"metadata": {"ownerReferences": [reference(&job)]}}),
                )
                .await
            {
                crate::log::note(&format!(
                    "WARNING: an uninstall may leave this object: {error}"
                ));
            }
        }
    }
    Ok(())
}
