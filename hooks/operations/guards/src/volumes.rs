//! Selects the PVCs to replace because of a new StorageClass or a smaller size.
//!
//! The pre-upgrade Job marks the PVCs, and deletes the StatefulSets while orphaning their pods. The
//! post-upgrade Job replaces only marked PVCs. An upgrade that skips the hooks therefore changes no
//! volume, and a PVC that an external resizer has expanded is never mistaken for one that should
//! shrink.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, PersistentVolumeClaimSpec};
use midships_client_kubernetes::growth::REPLACE_ANNOTATION;
use midships_engine::step::Problem;
use midships_model::fields::{ByteQuantity, StorageMode};

use crate::objects::ObjectMetadataAccess;
use crate::plans::claims::of_members;
use crate::rollout::{DeclaredStatefulSet, HelmRollout};
use crate::snapshot::ReleaseObjectSnapshot;
use crate::steps::{ObjectKind, TargetObject};

/// The StorageClass and size of a volume, in the notation of the Helm values.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct VolumeClassAndSize {
    /// `className`: empty for the cluster's default, and `-` for none.
    pub class: String,
    /// The requested size, in MiB.
    pub mebibytes: u64,
}

impl VolumeClassAndSize {
    fn of_spec(spec: &PersistentVolumeClaimSpec) -> Option<Self> {
        let size = spec.resources.as_ref()?.requests.as_ref()?.get("storage")?;
        let class = match spec.storage_class_name.as_deref() {
            None => "",
            Some("") => "-",
            Some(name) => name,
        };
        Some(Self {
            class: class.to_owned(),
            mebibytes: ByteQuantity(size.0.clone()).mebibytes()?,
        })
    }

    /// Returns the StorageClass and size of a PVC. A PVC without a class name has no class, not the
    /// default one.
    #[must_use]
    pub fn of_claim(claim: &PersistentVolumeClaim) -> Option<Self> {
        let mut shape = Self::of_spec(claim.spec.as_ref()?)?;
        if shape.class.is_empty() {
            shape.class.push('-');
        }
        Some(shape)
    }

    /// Returns the StorageClass and size of a StatefulSet's volume claim template.
    #[must_use]
    pub fn of_template(set: &StatefulSet) -> Option<Self> {
        let templates = set.spec.as_ref()?.volume_claim_templates.as_ref()?;
        Self::of_spec(templates.first()?.spec.as_ref()?)
    }

    fn of_values(rollout: &HelmRollout, workload: &DeclaredStatefulSet) -> Option<Self> {
        let storage = rollout.storage(workload);
        storage
            .mode()
            .is(StorageMode::StorageClass)
            .then_some(Self {
                class: storage.class_name()?.to_owned(),
                mebibytes: ByteQuantity(storage.size()?.to_owned()).mebibytes()?,
            })
    }

    fn mark(&self) -> String {
        format!("{}/{}Mi", self.class, self.mebibytes)
    }
}

/// The planned replacement of a PVC by one with another StorageClass or a smaller size.
#[derive(Clone, Debug)]
pub struct VolumeReplacement {
    /// The name of the pod that uses the PVC.
    pub pod: String,
    /// The UID of the PVC to replace.
    pub uid: String,
    /// The top-level key of the values that holds the PVC's `storage` settings.
    pub section: String,
    /// The StorageClass and size of the existing PVC.
    pub old: VolumeClassAndSize,
    /// The StorageClass and size of the new PVC.
    pub new: VolumeClassAndSize,
    /// Whether an earlier upgrade has already checked the PVC and annotated it for replacement.
    pub is_marked: bool,
    /// Whether the PVC would shrink although the size in the values is unchanged, because it was
    /// expanded outside the chart.
    pub loses_growth: bool,
}

fn is_bound(claim: &PersistentVolumeClaim) -> bool {
    claim
        .spec
        .as_ref()
        .is_some_and(|it| it.volume_name.is_some())
}

fn template(
    live: &ReleaseObjectSnapshot,
    workload: &DeclaredStatefulSet,
) -> Option<VolumeClassAndSize> {
    let set = live.sets.iter().find(|set| set.name() == workload.name)?;
    VolumeClassAndSize::of_template(set)
}

/// Returns the PVCs that the revision replaces. A rollback replaces none, because it must neither
/// be refused nor take hours.
#[must_use]
pub fn moves(rollout: &HelmRollout, live: &ReleaseObjectSnapshot) -> Vec<VolumeReplacement> {
    let moves = of_members(rollout, live).filter_map(|(workload, claim, ordinal)| {
        let (old, new) = (
            VolumeClassAndSize::of_claim(claim)?,
            VolumeClassAndSize::of_values(rollout, workload)?,
        );
        let (template, mark) = (
            template(live, workload),
            claim.annotation(REPLACE_ANNOTATION),
        );
        let is_resumed = mark == new.mark();
        let is_due = if rollout.applied.is_none() {
            // The new PVC is created from the volume claim template, so the template must already
            // match.
            is_resumed && template.as_ref() == Some(&new)
        } else {
            // The name of the cluster's default StorageClass is unknown here, so compare with the
            // template instead of the PVC.
            let changes_class = if new.class.is_empty() {
                template.as_ref().is_some_and(|it| !it.class.is_empty())
            } else {
                old.class != new.class
            };
            let is_lowered = template
                .as_ref()
                .is_some_and(|it| it.mebibytes > new.mebibytes);
            is_resumed
                || changes_class
                || (old.mebibytes > new.mebibytes && (is_lowered || !mark.is_empty()))
        };
        let is_allowed = rollout.claims(workload).replace_volumes && ordinal < workload.replicas;
        (is_due && is_allowed && !rollout.is_rollback && is_bound(claim)).then(|| {
            VolumeReplacement {
                pod: format!("{}-{ordinal}", workload.name),
                uid: claim.uid().to_owned(),
                section: workload.section(),
                is_marked: !mark.is_empty(),
                loses_growth: !is_resumed
                    && old.mebibytes > new.mebibytes
                    && template.is_some_and(|it| it.mebibytes == new.mebibytes),
                old,
                new,
            }
        })
    });
    moves.collect()
}

/// A StatefulSet with bound PVCs whose volume claim template gets another StorageClass, or a
/// smaller size through `replaceVolumes`.
#[derive(Clone, Debug)]
pub struct ClaimTemplateChange<'a> {
    /// The top-level key of the values that holds the StatefulSet's `storage` settings.
    pub section: String,
    /// The StorageClass and size in the live volume claim template.
    pub old: VolumeClassAndSize,
    set: &'a StatefulSet,
}

/// Refuses a change of the access mode. A StatefulSet that is recreated for a new size or
/// StorageClass would accept that change too, but its volumes may not support it.
fn check_access_mode(
    wanted: Option<&str>,
    section: &str,
    set: &StatefulSet,
    claims: &[&PersistentVolumeClaim],
) -> Result<(), Problem> {
    let templates = set.spec.iter().flat_map(|it| &it.volume_claim_templates);
    let modes: Vec<_> = templates
        .flatten()
        .chain(claims.iter().copied())
        .filter_map(|claim| claim.spec.as_ref()?.access_modes.as_ref()?.first())
        .collect();
    // Allow the change if no pod is ready: a StatefulSet whose pods have never run is recreated
    // with its PVCs.
    let is_serving = set.status.as_ref().and_then(|it| it.ready_replicas) > Some(0);
    match (wanted, modes.last()) {
        (Some(wanted), Some(old)) if is_serving && modes.iter().all(|mode| *mode != wanted) => {
            Err(Problem::new(
                format!("{section}.storage.accessMode"),
                format!(
                    "the PVCs of StatefulSet {} have the access mode {old}, which cannot be changed",
                    set.name()
                ),
                format!("set it back to {old}, or install another release and copy the data"),
            ))
        }
        _ => Ok(()),
    }
}

/// Returns the StatefulSets that must be recreated in order to replace their PVCs, or to revert
/// such a replacement. Returns none once the manifests are applied.
///
/// # Errors
/// When the StorageClass changes without `replaceVolumes`, or the access mode changes with the size or the StorageClass.
pub fn new_templates<'a>(
    rollout: &HelmRollout,
    live: &'a ReleaseObjectSnapshot,
) -> Result<Vec<ClaimTemplateChange<'a>>, Problem> {
    let (Some(applied), mut found) = (&rollout.applied, Vec::new()) else {
        return Ok(Vec::new());
    };
    for set in &live.sets {
        let shapes = rollout.workload(set).and_then(|workload| {
            Some((
                workload,
                VolumeClassAndSize::of_template(set)?,
                VolumeClassAndSize::of_values(rollout, workload)?,
            ))
        });
        let Some((workload, old, new)) = shapes else {
            continue;
        };
        let claims: Vec<_> = of_members(rollout, live)
            .filter(|(own, claim, _)| own.section() == workload.section() && is_bound(claim))
            .map(|(_, claim, _)| claim)
            .collect();
        let (section, is_allowed) = (workload.section(), rollout.claims(workload).replace_volumes);
        if old != new && !rollout.is_rollback {
            let wanted = rollout.storage(workload).access_mode();
            check_access_mode(wanted, &section, set, &claims)?;
        }
        if claims.is_empty()
            || (old.class == new.class && !(is_allowed && new.mebibytes < old.mebibytes))
        {
            continue;
        }
        // Detect a revert from the PVCs' replacement annotations too. `is_rollback` misses a Git
        // revert and an upgrade that reuses the last successful values, because neither has a lower
        // revision number.
        let is_unfinished = claims
            .iter()
            .any(|it| !it.annotation(REPLACE_ANNOTATION).is_empty());
        let is_return = rollout.is_rollback
            || ((applied.desired.as_ref()).is_some_and(|it| workload.claims(it).replace_volumes)
                && (applied.rendering.git_ops || is_unfinished));
        if !is_allowed && !is_return {
            return Err(Problem::new(
                format!("{section}.storage.className"),
                format!(
                    "StatefulSet {} was created with {:?}, and the StorageClass of a PVC cannot be changed",
                    set.name(),
                    old.class
                ),
                format!(
                    "set `{section}.storage.className` back to {:?}, or set `{section}.storage.replaceVolumes` to true to move the data to new PVCs",
                    old.class
                ),
            ));
        }
        found.push(ClaimTemplateChange { section, old, set });
    }
    Ok(found)
}

/// Annotates the PVCs that the revision replaces, and removes that annotation from all others. Has
/// an effect only before the manifests are applied.
pub(crate) fn mark(rollout: &HelmRollout, live: &ReleaseObjectSnapshot) -> Vec<TargetObject> {
    let moves = moves(rollout, live);
    let claims = of_members(rollout, live).filter(|_| rollout.applied.is_some());
    let marks = claims.map(|(_, claim, _)| {
        let own = moves.iter().find(|one| one.uid == claim.uid());
        let mark = own.map(|one| one.new.mark());
        TargetObject::new(ObjectKind::Claim, claim).annotated(REPLACE_ANNOTATION, mark.as_deref())
    });
    marks.collect()
}

/// Returns the StatefulSets to delete while orphaning their pods, so that the new manifests can
/// recreate them with the new volume claim template.
pub(crate) fn outdated_sets(
    rollout: &HelmRollout,
    live: &ReleaseObjectSnapshot,
) -> Vec<TargetObject> {
    let templates = new_templates(rollout, live).unwrap_or_default();
    let targets = templates
        .iter()
        .map(|it| TargetObject::new(ObjectKind::StatefulSet, it.set));
    targets.collect()
}

/// Returns the PVCs to delete because the previous StorageClass never provisioned them. They hold
/// no data, and their pods would stay Pending.
pub(crate) fn unprovisioned(
    rollout: &HelmRollout,
    live: &ReleaseObjectSnapshot,
) -> Vec<TargetObject> {
    let templates = new_templates(rollout, live).unwrap_or_default();
    let claims = of_members(rollout, live).filter(|(workload, claim, _)| {
        !is_bound(claim) && templates.iter().any(|it| it.set.name() == workload.name)
    });
    let targets = claims.map(|(_, claim, _)| TargetObject::new(ObjectKind::Claim, claim));
    targets.collect()
}
