//! Online volume expansion.
//!
//! A StatefulSet's claim template is immutable. The PVCs are therefore expanded first, and then the StatefulSet is deleted, orphaning
//! its pods, so that Helm can recreate it with the new size.

use midships_client_kubernetes::growth::{
    self, ClaimExpansionRequest, DesiredClaimSize, OrphanPermit, ResizedStatefulSet,
};
use midships_client_kubernetes::inventory::WorkloadChange;
use midships_client_kubernetes::{ConfigMap, DataVolume, Pod, Pvc, StatefulSet};
use midships_engine::step::{Memory, PlanningOutcome, Progress, Verdict};
use midships_model::fields::ByteQuantity;

use crate::verdict::{act, wait};

/// Describes the resize if the size in a StatefulSet's claim template differs from `mebibytes`.
/// `field` is the Helm value that requests the new size.
#[must_use]
pub(crate) fn resized<'a>(
    set: &'a StatefulSet,
    mebibytes: u64,
    field: &'static str,
) -> Option<ResizedStatefulSet<'a>> {
    let DataVolume::Claim { size, .. } = &set.data else {
        return None;
    };
    let before = ByteQuantity(size.clone()).mebibytes()?;
    (before != mebibytes).then_some(ResizedStatefulSet {
        set,
        before,
        after: mebibytes,
        field,
    })
}

/// Whether any PVC of a StatefulSet is bound. Otherwise the StatefulSet is reset instead of expanded.
#[must_use]
pub fn has_bound_claim(set: &StatefulSet, claims: &[Pvc]) -> bool {
    let prefix = format!("data-{}-", set.name);
    claims
        .iter()
        .any(|claim| claim.name.starts_with(&prefix) && claim.capacity.is_some())
}

/// Plans the expansion of a release's volumes. Each product implements it to supply the desired
/// sizes and its own step type.
pub trait ExpansionPlanner {
    /// The product's step type.
    type Step;

    /// The desired volume size of a StatefulSet in MiB, and the values field that sets it. Returns
    /// `None` if the revision removes the StatefulSet, because Helm would not recreate it.
    fn wanted(&self, set: &StatefulSet) -> Option<(u64, &'static str)>;

    /// The step that expands PVCs.
    fn expand(&self, claims: Vec<DesiredClaimSize>) -> Self::Step;

    /// The step that deletes a StatefulSet and keeps its pods.
    fn orphan(&self, resized: &ResizedStatefulSet<'_>) -> Self::Step;

    /// The StatefulSets whose claim templates have another size.
    fn resized<'a>(
        &self,
        sets: impl IntoIterator<Item = &'a StatefulSet>,
    ) -> Vec<ResizedStatefulSet<'a>> {
        let all = sets.into_iter().filter_map(|set| {
            let (mebibytes, field) = self.wanted(set)?;
            resized(set, mebibytes, field)
        });
        all.collect()
    }

    /// Plans the expansion of the StatefulSets that no other operation deletes and recreates.
    /// `applied` is the hook ConfigMap of the Helm revision that `revision` replaces.
    fn grow<'a>(
        &self,
        sets: impl IntoIterator<Item = &'a StatefulSet>,
        claims: &[Pvc],
        (revision, applied): (Option<u64>, Option<&ConfigMap>),
    ) -> PlanningOutcome<Self::Step> {
        let resized = self.resized(sets);
        if resized.is_empty() {
            let why = UNCHANGED.to_owned();
            return PlanningOutcome::Nothing { why };
        }
        let allows_smaller = growth::allows_smaller_size(revision, applied);
        let (expand, orphan) = (
            |it| self.expand(it),
            |it: &ResizedStatefulSet<'_>| self.orphan(it),
        );
        plan(&resized, claims, allows_smaller, expand, orphan)
    }
}

/// The reason to report when no volume needs to grow.
pub const UNCHANGED: &str = "volume sizes are unchanged";

/// Plans one `expand` step for all bound PVCs and one `orphan` step per StatefulSet.
/// With `allows_smaller`, as in a rollback, a smaller size changes only the claim template.
#[must_use]
pub(crate) fn plan<S>(
    resized: &[ResizedStatefulSet<'_>],
    claims: &[Pvc],
    allows_smaller: bool,
    expand: impl FnOnce(Vec<DesiredClaimSize>) -> S,
    orphan: impl FnMut(&ResizedStatefulSet<'_>) -> S,
) -> PlanningOutcome<S> {
    if let Some(problem) = resized.iter().find_map(|one| one.refusal(allows_smaller)) {
        return PlanningOutcome::Refused(problem);
    }
    let mut bound = claims.to_vec();
    bound.retain(|claim| claim.capacity.is_some());
    let growing: Vec<_> = resized.iter().flat_map(|one| one.growing(&bound)).collect();
    let expansion = (!growing.is_empty()).then(|| expand(growing));
    PlanningOutcome::Steps(
        expansion
            .into_iter()
            .chain(resized.iter().map(orphan))
            .collect(),
    )
}

/// Whether the pod `name` is missing or not ready.
#[must_use]
pub fn is_down(name: &str, pods: &[Pod]) -> bool {
    !pods.iter().any(|pod| pod.name == name && pod.ready)
}

/// Whether any pod of a StatefulSet is missing or not ready.
#[must_use]
pub fn has_pod_down(set: &StatefulSet, pods: &[Pod]) -> bool {
    (0..set.replicas).any(|ordinal| is_down(&format!("{}-{ordinal}", set.name), pods))
}

/// Evaluates the step that expands PVCs. If `is_deferred` returns true for a pod, the step only
/// requests its PVC's new size and does not wait, because a file system grows only while it is
/// mounted.
#[must_use]
pub fn expand(
    wanted: &[DesiredClaimSize],
    claims: &[Pvc],
    is_deferred: impl Fn(&str) -> bool,
) -> Verdict<ClaimExpansionRequest> {
    let mut wanted = wanted.to_vec();
    wanted.retain(|one| {
        let is_requested = claims
            .iter()
            .any(|claim| claim.name == one.name && one.is_asked(claim));
        !(is_requested && one.name.strip_prefix("data-").is_some_and(&is_deferred))
    });
    let growth = match growth::growth(&wanted, claims) {
        Ok(growth) => growth,
        Err(problem) => return Verdict::Fail(problem),
    };
    let total = wanted.len();
    if !growth.told.is_empty() || growth.under_way.is_empty() {
        let why = format!("expanding {} of {total} PVCs", growth.told.len());
        return act(growth.told, why);
    }
    Verdict::Wait {
        why: format!("PVCs are expanding: {}", growth.under_way.join("; ")),
        progress: Some(Progress {
            done: (total - growth.under_way.len()) as u64,
            total: total as u64,
            unit: "volumes".to_owned(),
        }),
        memory: Memory::new(),
    }
}

/// Evaluates the step that deletes a resized StatefulSet and keeps its pods. It waits until the
/// pods are healthy, unless `needs_new_values` says that a pod needs the new Helm values to start.
#[must_use]
pub fn orphan<C: From<OrphanPermit> + From<WorkloadChange>>(
    set: &StatefulSet,
    mebibytes: u64,
    pods: &[Pod],
    claims: &[Pvc],
    needs_new_values: bool,
) -> Verdict<C> {
    let name = &set.name;
    if set.deleting {
        return wait(format!("StatefulSet {name} is being deleted"));
    }
    match growth::clear_room(set, mebibytes, pods, claims) {
        Ok(room) => act(
            [room.into()],
            format!(
                "deleting StatefulSet {name}, orphaning its pods, so that Helm can apply the new volume size"
            ),
        ),
        Err(why) if needs_new_values => act(
            [WorkloadChange::OrphanPods(set.clone()).into()],
            format!(
                "recreating StatefulSet {name} without waiting, because a pod may need the new values: {why}"
            ),
        ),
        Err(why) => wait(why),
    }
}
