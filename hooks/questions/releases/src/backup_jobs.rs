//! The names of a release's backup Jobs.

use k8s_openapi::api::batch::v1::Job;
use kube::ResourceExt;
use midships_client_kubernetes::fields::main_container;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The action that a backup Job performs.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum BackupAction {
    /// Create a backup.
    Create,
    /// List the stored backups.
    List,
    /// Download a backup and check its checksums and content.
    Verify,
    /// Load the newest backup into a temporary server.
    Drill,
}

impl BackupAction {
    /// All actions.
    pub const ALL: [Self; 4] = [Self::Create, Self::List, Self::Verify, Self::Drill];

    /// The name of the `CronJob` that the Job is created from.
    #[must_use]
    pub fn template(self, full_name: &str) -> String {
        let kind = if self == Self::Drill {
            "drill"
        } else {
            "backup"
        };
        format!("{full_name}-{kind}")
    }

    /// The name of the on-demand Job. It is fixed, so that only one runs at a time.
    #[must_use]
    pub fn job(self, full_name: &str) -> String {
        let suffix = match self {
            Self::Create | Self::Drill => "now",
            Self::List => "list",
            Self::Verify => "verify",
        };
        format!("{}-{suffix}", self.template(full_name))
    }

    /// Returns the action that a scheduled or on-demand backup Job performs. Returns `None` for any
    /// other Job, including the backup hook of an upgrade.
    #[must_use]
    pub fn of_job(full_name: &str, job: &Job) -> Option<Self> {
        // Also recognize a Job by its owning CronJob, because `kubectl create job --from` accepts
        // any Job name, but always sets the owner.
        let is_owned = |action: &Self| {
            job.owner_references()
                .iter()
                .any(|owner| owner.name == action.template(full_name))
        };
        let on_demand = Self::ALL
            .into_iter()
            .find(|action| action.job(full_name) == job.name_any());
        on_demand.or_else(|| {
            let action = match subcommand(job) {
                // These subcommands only read the backup storage, so their Jobs must not count as a
                // backup.
                Some("list" | "history" | "keys") => Self::List,
                Some("verify") => Self::Verify,
                _ => Self::Create,
            };
            [action, Self::Drill].into_iter().find(is_owned)
        })
    }
}

/// Returns the subcommand that a backup Job runs: the container argument after `backup`.
#[must_use]
pub fn subcommand(job: &Job) -> Option<&str> {
    let pod = job.spec.as_ref()?.template.spec.as_ref()?;
    let arguments = main_container(pod)?.args.as_ref()?;
    arguments.get(1).map(String::as_str)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_job_with_any_name_is_recognized_by_its_owner_and_arguments() {
        for (owner, subcommand, expected) in [
            ("carts-backup", "create", Some(BackupAction::Create)),
            ("carts-backup", "list", Some(BackupAction::List)),
            ("carts-backup", "keys", Some(BackupAction::List)),
            ("carts-drill", "drill", Some(BackupAction::Drill)),
            ("carts-after", "create", None),
        ] {
            let job = json!({
                "metadata": {"name": "any", "ownerReferences": [{"name": owner}]},
                "spec": {"template": {"spec": {"containers": [{"args": ["backup", subcommand]}]}}}
            });
            let job: Job = serde_json::from_value(job).unwrap();
            assert_eq!(BackupAction::of_job("carts", &job), expected);
        }
    }
}
