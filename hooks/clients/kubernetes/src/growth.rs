//! Online PVC expansion, and the check before a StatefulSet is recreated with a larger claim
//! template.

use midships_engine::step::Problem;
use midships_model::input;
use serde::{Deserialize, Serialize};

use crate::objects::{Command, ConfigMap, Pod, Pvc, StatefulSet};

const MEBIBYTE: u64 = 1 << 20;

/// Marks a PVC that the post-upgrade Job replaces. Its value names the StorageClass and the size of the replacement.
pub const REPLACE_ANNOTATION: &str = "midships/replace-with";

/// A PVC and its desired minimum size.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct DesiredClaimSize {
    /// The name of the PVC.
    pub name: String,
    /// The desired size in MiB.
    pub mebibytes: u64,
}

impl DesiredClaimSize {
    /// The desired size for the data PVC of `pod`.
    #[must_use]
    pub fn of(pod: &str, mebibytes: u64) -> Self {
        Self {
            name: format!("data-{pod}"),
            mebibytes,
        }
    }

    /// Whether the PVC requests at least the desired size.
    #[must_use]
    pub fn is_asked(&self, claim: &Pvc) -> bool {
        claim
            .requested
            .is_some_and(|bytes| bytes >= self.mebibytes * MEBIBYTE)
    }

    /// Whether the PVC's capacity has reached the desired size.
    #[must_use]
    pub fn is_there(&self, claim: &Pvc) -> bool {
        claim
            .capacity
            .is_some_and(|bytes| bytes >= self.mebibytes * MEBIBYTE)
    }
}

/// A request to expand a PVC, which applies only if the PVC is unchanged since it was observed.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ClaimExpansionRequest {
    /// The name of the PVC.
    pub name: String,
    /// The UID that the PVC must have.
    pub uid: String,
    /// The `resourceVersion` that the PVC must have.
    pub version: String,
    /// The new storage request in MiB.
    pub mebibytes: u64,
}

impl ClaimExpansionRequest {
    /// The command that patches the PVC.
    #[must_use]
    pub fn command(&self) -> Command {
        Command::GrowClaim {
            name: self.name.clone(),
            uid: self.uid.clone(),
            version: self.version.clone(),
            mebibytes: self.mebibytes,
        }
    }
}

/// The progress of expanding a set of PVCs.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ClaimExpansionProgress {
    /// The PVCs whose storage request still has to be raised.
    pub told: Vec<ClaimExpansionRequest>,
    /// The PVCs that are expanding, each with the status that Kubernetes reports.
    pub under_way: Vec<String>,
}

/// Compares PVCs with their desired sizes.
///
/// # Errors
/// When one of the PVCs no longer exists.
pub fn growth(
    grown: &[DesiredClaimSize],
    claims: &[Pvc],
) -> Result<ClaimExpansionProgress, Problem> {
    let mut growth = ClaimExpansionProgress::default();
    for wanted in grown {
        let Some(claim) = claims.iter().find(|claim| claim.name == wanted.name) else {
            return Err(Problem {
                object: format!("PVC {}", wanted.name),
                why: "the PVC no longer exists".to_owned(),
                remedy: "find out why it was deleted, then retry the upgrade".to_owned(),
            });
        };
        if !wanted.is_asked(claim) {
            growth.told.push(ClaimExpansionRequest {
                name: claim.name.clone(),
                uid: claim.uid.clone(),
                version: claim.version.clone(),
                mebibytes: wanted.mebibytes,
            });
        } else if !wanted.is_there(claim) {
            let state = claim.growth.as_deref().unwrap_or("expansion requested");
            growth.under_way.push(format!("{} ({state})", claim.name));
        }
    }
    Ok(growth)
}

/// Permission to delete a StatefulSet, orphaning its pods. Only [`clear_room`] can create one.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct OrphanPermit {
    stateful_set: String,
    uid: String,
}

impl OrphanPermit {
    /// The name of the `StatefulSet`.
    #[must_use]
    pub fn stateful_set(&self) -> &str {
        &self.stateful_set
    }

    /// The command that deletes the StatefulSet and leaves its pods running.
    #[must_use]
    pub fn command(&self) -> Command {
        Command::OrphanPods {
            name: self.stateful_set.clone(),
            uid: self.uid.clone(),
        }
    }
}

/// Checks that a StatefulSet can be deleted for Helm to recreate it.
///
/// Every pod must be ready, because no controller would replace a lost one in the meantime. Every
/// PVC must already have the size of the new claim template.
///
/// # Errors
/// The reason to wait, with the pod or PVC involved.
pub fn clear_room(
    set: &StatefulSet,
    mebibytes: u64,
    pods: &[Pod],
    claims: &[Pvc],
) -> Result<OrphanPermit, String> {
    for ordinal in 0..set.replicas {
        let name = format!("{}-{ordinal}", set.name);
        match pods.iter().find(|pod| pod.name == name) {
            Some(pod) if pod.ready && !pod.terminating => {}
            Some(pod) => return Err(pod.described()),
            None => return Err(format!("pod {name} does not exist")),
        }
        let wanted = DesiredClaimSize::of(&name, mebibytes);
        let claim = claims.iter().find(|claim| claim.name == wanted.name);
        if !claim.is_some_and(|claim| wanted.is_there(claim)) {
            return Err(format!("PVC {} has not been expanded yet", wanted.name));
        }
    }
    Ok(OrphanPermit {
        stateful_set: set.name.clone(),
        uid: set.uid.clone(),
    })
}

/// A StatefulSet whose claim template differs from the desired size.
#[derive(Clone, Debug)]
pub struct ResizedStatefulSet<'a> {
    /// The StatefulSet as it was observed.
    pub set: &'a StatefulSet,
    /// The current size of its claim template, in MiB.
    pub before: u64,
    /// The desired size, in MiB.
    pub after: u64,
    /// The values field that sets the size.
    pub field: &'static str,
}

impl ResizedStatefulSet<'_> {
    /// Refuses a smaller size, because volumes cannot shrink. A rollback is allowed, and keeps the
    /// expanded volumes.
    #[must_use]
    pub fn refusal(&self, is_rollback: bool) -> Option<Problem> {
        let Self {
            set,
            before,
            after,
            field,
        } = self;
        (after < before && !is_rollback).then(|| Problem {
            object: (*field).to_owned(),
            why: format!(
                "StatefulSet {} has volumes of {before} MiB but the new values request {after} MiB: a volume cannot \
                 become smaller",
                set.name
            ),
            remedy: format!(
                "set `{field}` to at least {before}Mi, or set `{}` to true to move the data to smaller volumes",
                field.replace(".size", ".replaceVolumes")
            ),
        })
    }

    /// The PVCs of the StatefulSet that need expansion.
    #[must_use]
    pub fn growing(&self, claims: &[Pvc]) -> Vec<DesiredClaimSize> {
        let pods = (0..self.set.replicas).map(|ordinal| format!("{}-{ordinal}", self.set.name));
        let wanted = pods.map(|pod| DesiredClaimSize::of(&pod, self.after));
        let mut wanted: Vec<DesiredClaimSize> = wanted.collect();
        wanted.retain(|wanted| {
            let claim = claims.iter().find(|claim| claim.name == wanted.name);
            self.after > self.before && claim.is_some_and(|claim| !wanted.is_there(claim))
        });
        wanted
    }
}

/// Whether a smaller volume size is accepted, leaving the PVCs as they are. It is accepted in a
/// Helm rollback. It is also accepted if the `applied` ConfigMap records that Argo CD or Flux
/// manages the release: there, a rollback is a Git revert, which cannot be recognized by a lower
/// revision number.
#[must_use]
pub fn allows_smaller_size(wanted: Option<u64>, applied: Option<&ConfigMap>) -> bool {
    let input = input::HookInput::read(&|key| applied?.data.get(key).cloned());
    input.is_ok_and(|input| input.rendering.git_ops) || is_rollback(wanted, applied)
}

/// Whether the Helm revision `wanted` is older than the deployed revision. `stands` is the
/// ConfigMap that records the deployed revision.
#[must_use]
pub fn is_rollback(wanted: Option<u64>, stands: Option<&ConfigMap>) -> bool {
    let stands = input::revision(&|key| stands?.data.get(key).cloned());
    matches!((wanted, stands), (Some(wanted), Some(stands)) if wanted < stands)
}

#[cfg(test)]
mod tests {
    use super::*;

    const DESIRED: (&str, &str) = (
        input::DESIRED,
        r#"{"format": 1, "chart": "redis", "chartVersion": "0.2.0", "release": "r", "namespace": "shop", "fullName": "r",
            "templates": {}, "values": {}}"#,
    );

    #[test]
    fn a_current_chart_tells_of_gitops_in_its_rendering() {
        for is_gitops in [false, true] {
            let data = [
                (
                    "rendering.json".to_owned(),
                    format!(r#"{{"gitOps": {is_gitops}}}"#),
                ),
                (DESIRED.0.to_owned(), DESIRED.1.to_owned()),
            ]
            .into();
            let applied = ConfigMap {
                name: String::new(),
                version: String::new(),
                data,
            };
            assert_eq!(allows_smaller_size(Some(3), Some(&applied)), is_gitops);
        }
    }

    #[test]
    fn a_smaller_size_needs_a_rollback_or_gitops() {
        for (revision, gitops, expected) in [
            (3, "false", false),
            (1, "false", true),
            (2, "true", true),
            (3, "true", true),
        ] {
            let data = [("revision", "2"), ("gitops", gitops), DESIRED];
            let applied = ConfigMap {
                name: String::new(),
                version: String::new(),
                data: data
                    .map(|(key, value)| (key.to_owned(), value.to_owned()))
                    .into(),
            };
            assert_eq!(
                allows_smaller_size(Some(revision), Some(&applied)),
                expected
            );
        }
    }
}
