//! What exists of a release when a run starts, and the checks that depend on it. The same for every family.

use std::path::Path;

use midships_client_kubernetes::{Answer, Client, Error, Query};
use midships_engine::step::{Moment, Problem};
use midships_model::change::Change;
use midships_model::description::Description;
use midships_model::desired::Desired;
use midships_model::model::Model;
use serde_json::Value;

use crate::arguments::Phase;
use crate::desired::File;
use crate::guards::rollout::Rollout;
use crate::registration::Workload;
use crate::secrets::{Flaw, SecretReference};
use crate::succession::{Succession, Trigger};
use crate::{deployer, families, late_secrets};

/// A release of a cluster chart.
#[derive(Debug)]
pub struct Installation {
    /// The revision that this run belongs to.
    pub desired: Desired<Value>,
    /// This Job's place among the release's Jobs.
    pub succession: Option<Succession>,
    /// What Helm applied earlier. Only the pre-upgrade phase reads it.
    pub applied: Option<Applied>,
    /// The number of the revision that was rendered; a rollback repeats an old one.
    revision: Option<u64>,
}

/// The state that the pre-upgrade phase finds.
#[derive(Debug, Default)]
pub struct Applied {
    /// The revision whose manifests are in the cluster.
    pub revision: Option<u64>,
    /// Whether both the journal and the lease exist.
    pub has_store: bool,
    /// The applied `desired.json`, or null.
    desired: Value,
    /// The applied `manifest.json`, or null.
    manifest: Value,
    has_workloads: bool,
    secret: Option<SecretReference>,
}

impl Applied {
    async fn read(client: &Client, full_name: &str) -> Result<Self, Error> {
        let data = async |suffix: &str| {
            let name = format!("{full_name}-{suffix}");
            Ok::<_, Error>(match client.ask(&Query::ConfigMap { name }).await? {
                Answer::ConfigMap(map) => map.map(|map| map.data),
                _ => None,
            })
        };
        let last = data("after").await?.unwrap_or_default();
        let parse = |key: &str| {
            last.get(key)
                .and_then(|text| serde_json::from_str::<Value>(text).ok())
                .unwrap_or_default()
        };
        let desired = parse("desired.json");
        let sets = client
            .ask(&Query::StatefulSets {
                cluster: full_name.to_owned(),
            })
            .await?;
        Ok(Self {
            revision: last.get("revision").and_then(|text| text.parse().ok()),
            has_store: data("journal").await?.is_some() && data("operations").await?.is_some(),
            has_workloads: sets != Answer::StatefulSets(Vec::new()),
            secret: desired["chart"]
                .as_str()
                .and_then(|chart| families::secret(chart, &desired["values"])),
            manifest: parse("manifest.json"),
            desired,
        })
    }
}

/// Replaces defaults with stored values, which may lack newer fields.
fn overlay(defaults: &mut Value, values: &Value) {
    match defaults.as_object_mut().filter(|fields| !fields.is_empty()) {
        Some(fields) => {
            for (key, default) in fields {
                if let Some(value) = values.get(key) {
                    overlay(default, value);
                }
            }
        }
        None => defaults.clone_from(values),
    }
}

impl Installation {
    /// Reads the release from the Kubernetes API.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn read(
        client: &Client,
        desired: Desired<Value>,
        revision: Option<u64>,
        phase: Phase,
        now: Moment,
    ) -> Result<Self, Error> {
        let applied = match phase {
            Phase::Before => Some(Applied::read(client, &desired.full_name).await?),
            Phase::After | Phase::Delete => None,
        };
        let succession = Succession::discover(client, &desired.full_name, now).await?;
        Ok(Self {
            desired,
            succession,
            applied,
            revision,
        })
    }

    /// What started this Job.
    pub fn trigger(&self) -> Option<Trigger> {
        self.succession.as_ref().map(|job| job.trigger)
    }

    /// Whether nothing was applied yet: a first install or sync, or the upgrade after a refused install.
    pub fn is_new(&self) -> bool {
        self.applied
            .as_ref()
            .is_some_and(|applied| !applied.has_store && !applied.has_workloads)
    }

    /// Checks the credentials Secret mounted at `directory`, and returns a warning if there is one.
    ///
    /// # Errors
    /// When the run must be refused.
    pub fn check_secret(&self, directory: &Path) -> Result<Option<Problem>, Problem> {
        let secret = families::secret(&self.desired.chart, &self.desired.values);
        let Some((flaw, problem)) = secret.as_ref().and_then(|secret| secret.check(directory))
        else {
            return Ok(None);
        };
        let was_in_use = self.applied.as_ref().is_none_or(|applied| {
            let is_rollback = self.revision.is_some() && self.revision < applied.revision;
            applied.secret == secret || is_rollback
        });
        match flaw {
            // A parent chart may create the Secret in the same install.
            Flaw::Missing if self.is_new() => Ok(None),
            Flaw::TrailingNewline if was_in_use => Ok(Some(problem)),
            _ => Err(problem),
        }
    }

    /// Whether the pre-upgrade phase runs for an older revision than the applied one.
    pub fn is_rollback(&self) -> bool {
        let applied = self.applied.as_ref().and_then(|applied| applied.revision);
        self.revision.is_some() && self.revision < applied
    }

    /// The input of the guards. `None` for an older chart.
    pub fn rollout(&self, file: &File, workloads: Vec<Workload>) -> Option<Rollout> {
        Some(Rollout {
            rendering: file.sibling_json("rendering.json")?,
            desired: self.desired.clone(),
            defaults: (families::chart(&self.desired.chart)?.defaults)(),
            workloads,
            applied: self
                .applied
                .as_ref()
                .map(|applied| [applied.desired.clone(), applied.manifest.clone()]),
            creates_objects: late_secrets::are_expected(file),
        })
    }

    /// Calls `compare` with the applied and the desired values, if the applied ones are known.
    fn compare<T>(&self, compare: impl Fn(&Model, &Value, &Value, &Description) -> T) -> Option<T> {
        let chart = families::chart(&self.desired.chart)?;
        let mut old = (chart.defaults)();
        if !self.is_new() {
            overlay(&mut old, self.applied.as_ref()?.desired.get("values")?);
        }
        let mut new = (chart.defaults)();
        overlay(&mut new, &self.desired.values);
        Some(compare(
            &chart.model,
            &old,
            &new,
            &chart.model.description().ok()?,
        ))
    }

    /// The fields that this upgrade changes.
    pub fn changes(&self) -> Result<Vec<Change>, Problem> {
        let unknown = || {
            Problem::new(
                format!("ConfigMap {}-after", self.desired.full_name),
                "the applied values are missing",
                "create the Secrets first",
            )
        };
        self.compare(Model::assess)
            .map(|assessment| assessment.changes)
            .ok_or_else(unknown)
    }

    /// Refuses new violations of advisory rules, which the templates can tell from existing ones only with `lookup`.
    pub fn check_advisories(&self) -> Result<(), Problem> {
        let findings: Vec<_> = self
            .compare(Model::new_violations)
            .iter()
            .flatten()
            .map(ToString::to_string)
            .collect();
        if findings.is_empty() {
            return Ok(());
        }
        Err(Problem::new(
            "invalid values",
            findings.join("; "),
            "correct these values and sync again",
        ))
    }

    /// How to unblock the deployment tool if this hook fails.
    ///
    /// Helm runs the same hook for upgrades and rollbacks and does not say which, so the advice is conditional.
    pub fn advice(&self) -> Option<String> {
        if deployer::is_offline() && self.trigger() == Some(Trigger::PostUpgrade) {
            return Some(deployer::SYNC_ADVICE.to_owned());
        }
        if deployer::is_gitops() || self.is_new() || !self.trigger().is_some_and(Trigger::is_hook) {
            return None;
        }
        let Desired {
            release, namespace, ..
        } = &self.desired;
        let (revision, which) = match self.applied.as_ref().and_then(|applied| applied.revision) {
            Some(revision) => (revision.to_string(), "the revision that is applied now"),
            None => (
                "REVISION".to_owned(),
                "a working revision from `helm history`",
            ),
        };
        Some(format!(
            "a failed rollback leaves the release pending-rollback, which blocks upgrades. In that case run \
             `helm rollback {release} {revision} -n {namespace}` ({which}) or `midships-hook unlock {release} -n {namespace}`"
        ))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn values(secret: &str) -> Value {
        json!({"authentication": {"source": "Secret", "secretName": secret, "secretKey": "password"}})
    }

    fn running(revision: u64, secret: &str) -> Applied {
        Applied {
            revision: Some(revision),
            has_store: true,
            has_workloads: true,
            secret: families::secret("redis", &values(secret)),
            ..Applied::default()
        }
    }

    /// The result for revision 2, which names the Secret `mine`.
    fn verdict(applied: Applied, password: Option<&str>) -> &'static str {
        let mut document = crate::desired::tests::document();
        document["chart"] = json!("redis");
        document["values"] = values("mine");
        let installation = Installation {
            desired: serde_json::from_value(document).unwrap(),
            succession: None,
            applied: Some(applied),
            revision: Some(2),
        };
        let directory = tempfile::tempdir().unwrap();
        if let Some(password) = password {
            std::fs::write(directory.path().join("password"), password).unwrap();
        }
        match installation.check_secret(directory.path()) {
            Ok(None) => "accepted",
            Ok(Some(_)) => "warning",
            Err(_) => "refused",
        }
    }

    #[test]
    fn a_trailing_newline_is_refused_unless_the_release_already_ran_with_the_secret() {
        assert_eq!(verdict(Applied::default(), Some("a\n")), "refused");
        assert_eq!(verdict(running(1, "other"), Some("a\n")), "refused");
        assert_eq!(verdict(running(1, "mine"), Some("a\n")), "warning");
        assert_eq!(verdict(running(3, "other"), Some("a\n")), "warning");
        assert_eq!(verdict(running(1, "mine"), Some("a\nb")), "refused");
    }

    #[test]
    fn the_secret_may_be_missing_only_before_the_first_install() {
        assert_eq!(verdict(Applied::default(), None), "accepted");
        assert_eq!(verdict(running(1, "other"), None), "refused");
    }
}
