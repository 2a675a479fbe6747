//! Builds the probe pods that test whether a replacement pod could be scheduled and started. Their
//! command does not exist, so no process ever runs in them.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{
    Affinity, Container, EnvVar, NodeAffinity, NodeSelector, NodeSelectorRequirement,
    PersistentVolumeClaim, PersistentVolumeClaimVolumeSource, Pod, PodSpec, ResourceRequirements,
    Toleration, Volume, VolumeMount,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use midships_model::fields::quantity::thousandths;

use crate::checks::quota::{self, ResourceAmounts, total};
use crate::objects::{ObjectMetadataAccess, spec};

/// The smallest limits with which the container runtime gets as far as trying to run the probe's
/// command.
const MINIMUM_LIMITS: [(&str, u128); 2] = [("cpu", 100), ("memory", 32_000 << 20)];

/// A server pod that is about to be created, with the pod that it replaces.
#[derive(Clone, Debug)]
pub struct ReplacementPod<'a> {
    /// The chart component, such as `server` or `broker`.
    pub component: String,
    /// The pod that the new template describes.
    pub template: Pod,
    /// The pod that the live StatefulSet would create.
    pub current: Option<Pod>,
    /// The running pod that is replaced, or `None` in a first install.
    pub(crate) old: Option<&'a Pod>,
    /// The pods that the same revision removes.
    pub(crate) removed: Vec<&'a Pod>,
}

fn subtract(mut requests: ResourceAmounts, freed: &ResourceAmounts) -> ResourceAmounts {
    requests.retain(|name, amount| {
        *amount = amount.saturating_sub(freed.get(name).copied().unwrap_or(0));
        *amount > 0
    });
    requests
}

pub(super) fn containers(pod: &Pod) -> impl Iterator<Item = &Container> {
    spec(pod)
        .containers
        .iter()
        .chain(spec(pod).init_containers.iter().flatten())
}

fn data_volume(pod: &Pod) -> Option<&Volume> {
    spec(pod)
        .volumes
        .iter()
        .flatten()
        .find(|volume| volume.name == "data")
}

pub(super) fn node_affinity(pod: &PodSpec) -> Option<&NodeAffinity> {
    pod.affinity.as_ref()?.node_affinity.as_ref()
}

fn resources(mut requests: ResourceAmounts) -> ResourceRequirements {
    let mut limits = requests.clone();
    for (name, minimum) in MINIMUM_LIMITS {
        limits.insert(
            name.to_owned(),
            minimum.max(*requests.entry(name.to_owned()).or_default()),
        );
    }
    let [requests, limits] = [requests, limits].map(|amounts| {
        Some(
            amounts
                .into_iter()
                .map(|(name, amount)| (name, Quantity(format!("{amount}m"))))
                .collect(),
        )
    });
    ResourceRequirements {
        requests,
        limits,
        claims: None,
    }
}

/// Raises a probe pod's resources to the minimums and ratios in `message`, a `LimitRange` denial.
/// Returns `None` if nothing changes.
#[must_use]
pub fn within_limit_range(probe: &Pod, message: &str) -> Option<Pod> {
    let mut pod = probe.clone();
    let containers = pod.spec.iter_mut().flat_map(|spec| &mut spec.containers);
    for own in containers.filter_map(|container| container.resources.as_mut()) {
        let (requests, limits) = own.requests.as_mut().zip(own.limits.as_mut())?;
        for (name, request) in requests {
            let minimum = ["Container", "Pod"].into_iter().filter_map(|scope| {
                let (_, rest) =
                    message.split_once(&format!("minimum {name} usage per {scope} is "))?;
                thousandths(rest.split([',', ' ']).next()?.trim_end_matches('.'))
            });
            let limit = limits.get_mut(name)?;
            let (mut low, high) = (thousandths(&request.0)?, thousandths(&limit.0)?);
            if message.contains(&format!("{name} max limit to request ratio")) {
                low = high;
            }
            let low = minimum.fold(low, u128::max);
            (request.0, limit.0) = (format!("{low}m"), format!("{}m", high.max(low)));
        }
    }
    (pod != *probe).then_some(pod)
}

/// Adds the `data` volume to a pod template, as a StatefulSet does. The PVC name is a placeholder,
/// so use the result only for a dry run.
#[must_use]
pub fn complete(template: &Pod) -> Pod {
    let mut pod = template.clone();
    if data_volume(template).is_none() {
        let claim = PersistentVolumeClaimVolumeSource {
            claim_name: "data".to_owned(),
            read_only: None,
        };
        let volume = Volume {
            name: "data".to_owned(),
            persistent_volume_claim: Some(claim),
            ..Volume::default()
        };
        pod.spec
            .get_or_insert_default()
            .volumes
            .get_or_insert_default()
            .push(volume);
    }
    pod
}

impl ReplacementPod<'_> {
    /// Returns the quota usage that is released before the new pod is created.
    pub(crate) fn freed(&self) -> ResourceAmounts {
        quota::of_pods(self.removed.iter().copied().chain(self.old))
    }

    /// Returns how much more the new pod requests than the replaced and removed pods release.
    fn growth(&self) -> ResourceAmounts {
        let freed = total(self.removed.iter().copied().chain(self.old), "requests");
        subtract(total([&self.template], "requests"), &freed)
    }

    /// Whether new node selectors, affinity or tolerations may exclude the old pod's node.
    fn may_move(&self) -> bool {
        let (new, old) = (spec(&self.template), self.old.map(spec));
        let is_dropped = |toleration: &Toleration| {
            !toleration
                .key
                .as_ref()
                .is_some_and(|key| key.starts_with("node.kubernetes.io/"))
                && new
                    .tolerations
                    .iter()
                    .flatten()
                    .all(|kept| kept != toleration)
        };
        new.node_selector.as_ref().is_some_and(|selector| {
            Some(selector) != old.and_then(|old| old.node_selector.as_ref())
        }) || node_affinity(new)
            .is_some_and(|affinity| Some(affinity) != old.and_then(node_affinity))
            || old.is_some_and(|old| old.tolerations.iter().flatten().any(is_dropped))
    }

    /// Whether the new pod requests more resources than are released, or may need another node.
    #[must_use]
    pub fn needs_scheduling(&self) -> bool {
        self.may_move() || !self.growth().is_empty()
    }

    /// Whether the post-upgrade Job must check the pod again, because a post-renderer may have made
    /// it differ from `chart`, the pod that the pre-upgrade Job checked.
    pub(super) fn needs_second_check(&self, chart: &Pod) -> bool {
        let requests = |pod| total([pod], "requests");
        self.may_move()
            || self.starting(false).is_some()
            || requests(&self.template) != requests(chart)
    }

    /// Whether the template names a pull Secret that the old pod does not.
    #[must_use]
    pub fn has_new_pull_secret(&self) -> bool {
        let old = self
            .old
            .and_then(|old| spec(old).image_pull_secrets.as_deref())
            .unwrap_or_default();
        spec(&self.template)
            .image_pull_secrets
            .iter()
            .flatten()
            .any(|secret| !old.contains(secret))
    }

    /// Builds a probe pod that no Service or PodDisruptionBudget of the release selects. `edit`
    /// completes its spec.
    fn probe(
        &self,
        images: &[&Container],
        requests: &ResourceAmounts,
        is_pinned: bool,
        edit: impl FnOnce(&mut PodSpec),
    ) -> Pod {
        let source = spec(&self.template).clone();
        let containers = images
            .iter()
            .enumerate()
            .map(|(index, container)| Container {
                name: format!("probe-{index}"),
                image: container.image.clone(),
                image_pull_policy: container.image_pull_policy.clone(),
                command: Some(vec!["/midships-probe-runs-nothing".to_owned()]),
                security_context: source
                    .containers
                    .first()
                    .and_then(|first| first.security_context.clone()),
                resources: Some(resources(requests.clone())),
                ..Container::default()
            });
        let required = node_affinity(&source).and_then(|affinity| {
            affinity
                .required_during_scheduling_ignored_during_execution
                .clone()
        });
        let mut terms = required.unwrap_or_default().node_selector_terms;
        if let Some(node) = self
            .old
            .and_then(|old| spec(old).node_name.clone())
            .filter(|_| is_pinned)
        {
            let pin = NodeSelectorRequirement {
                key: "metadata.name".to_owned(),
                operator: "In".to_owned(),
                values: Some(vec![node]),
            };
            terms.resize_with(terms.len().max(1), Default::default);
            for term in &mut terms {
                term.match_fields.get_or_insert_default().push(pin.clone());
            }
        }
        let node_affinity = (!terms.is_empty()).then_some(NodeAffinity {
            required_during_scheduling_ignored_during_execution: Some(NodeSelector {
                node_selector_terms: terms,
            }),
            ..NodeAffinity::default()
        });
        let mut pod = Pod::default();
        edit(pod.spec.insert(PodSpec {
            containers: containers.collect(),
            affinity: Some(Affinity {
                node_affinity,
                ..Affinity::default()
            }),
            service_account_name: source.service_account_name,
            image_pull_secrets: source.image_pull_secrets,
            node_selector: source.node_selector,
            tolerations: source.tolerations,
            security_context: source.security_context,
            restart_policy: Some("Never".to_owned()),
            termination_grace_period_seconds: Some(0),
            automount_service_account_token: Some(false),
            ..PodSpec::default()
        }));
        let labels = pod
            .metadata
            .labels
            .insert(self.template.metadata.labels.clone().unwrap_or_default());
        labels.retain(|key, _| !key.starts_with("midships/"));
        labels.insert("sidecar.istio.io/inject".to_owned(), "false".to_owned());
        pod.metadata.annotations =
            Some([("linkerd.io/inject".to_owned(), "disabled".to_owned())].into());
        pod
    }

    /// Builds a probe that can be scheduled only if the new pod fits on the old pod's node. It
    /// requests only the increase, because the old pod still holds its resources.
    #[must_use]
    pub fn in_place(&self) -> Option<Pod> {
        Some(self.probe(
            &[containers(self.old?).next()?],
            &self.growth(),
            true,
            |_| (),
        ))
    }

    /// Builds a probe that can be scheduled only if the new pod fits on another node that can reach
    /// its volume. The volume is never mounted.
    #[must_use]
    pub fn elsewhere(&self, claims: &[PersistentVolumeClaim]) -> Option<Pod> {
        let volume = self.old.and_then(data_volume);
        let name = volume
            .and_then(|volume| Some(volume.persistent_volume_claim.as_ref()?.claim_name.as_str()));
        let modes = claims
            .iter()
            .find(|claim| Some(claim.name()) == name)
            .and_then(|claim| claim.spec.as_ref()?.access_modes.as_ref());
        let shared = volume.filter(|_| {
            modes.is_some_and(|modes| modes.iter().all(|mode| mode != "ReadWriteOncePod"))
        });
        let requests = subtract(
            total([&self.template], "requests"),
            &total(self.removed.iter().copied(), "requests"),
        );
        let image = containers(&self.template)
            .next()
            .filter(|_| volume.is_none_or(|volume| volume.host_path.is_none()))?;
        Some(self.probe(&[image], &requests, false, |probe| {
            probe.volumes = shared.map(|volume| vec![volume.clone()]);
        }))
    }

    /// Builds a probe that pulls the new images. With `mounts`, it also uses the pod's Secrets and
    /// ConfigMaps. Returns `None` if there is nothing to test.
    #[must_use]
    pub fn starting(&self, mounts: bool) -> Option<Pod> {
        let mut known: BTreeSet<_> = self
            .old
            .into_iter()
            .flat_map(containers)
            .filter(|_| !mounts)
            .map(|container| &container.image)
            .collect();
        let images: Vec<_> = containers(&self.template)
            .filter(|container| known.insert(&container.image))
            .collect();
        (!images.is_empty()).then(|| {
            self.probe(
                &images,
                &ResourceAmounts::new(),
                !self.may_move(),
                |probe| {
                    if mounts {
                        self.add_mounts(probe);
                    }
                },
            )
        })
    }

    fn add_mounts(&self, probe: &mut PodSpec) {
        let volumes = probe
            .volumes
            .insert(spec(&self.template).volumes.clone().unwrap_or_default());
        volumes.retain(|volume| {
            volume.secret.is_some() || volume.config_map.is_some() || volume.projected.is_some()
        });
        let mount = |volume: &Volume| VolumeMount {
            name: volume.name.clone(),
            mount_path: format!("/probe/{}", volume.name),
            ..VolumeMount::default()
        };
        let sources = containers(&self.template)
            .flat_map(|container| container.env.iter().flatten())
            .filter_map(|variable| variable.value_from.clone());
        let sources = sources
            .filter(|source| source.secret_key_ref.is_some() || source.config_map_key_ref.is_some())
            .enumerate();
        if let Some(first) = probe.containers.first_mut() {
            first.volume_mounts = Some(volumes.iter().map(mount).collect());
            first.env = Some(
                sources
                    .map(|(index, source)| EnvVar {
                        name: format!("PROBE_{index}"),
                        value: None,
                        value_from: Some(source),
                    })
                    .collect(),
            );
            first.env_from = Some(
                containers(&self.template)
                    .filter_map(|container| container.env_from.clone())
                    .flatten()
                    .collect(),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::objects::parse;

    fn pod(cpu: &str, image: &str) -> Pod {
        parse(json!({
            "metadata": {"labels": {"midships/cluster": "r", "team": "shop"}},
            "spec": {"nodeName": "node1", "priorityClassName": "high", "containers": [{"image": image, "resources": {"requests": {"cpu": cpu}}}]},
        }))
    }

    fn replacing(old: &Pod, template: Pod) -> ReplacementPod<'_> {
        ReplacementPod {
            component: "server".to_owned(),
            template,
            current: None,
            old: Some(old),
            removed: Vec::new(),
        }
    }

    #[test]
    fn a_full_node_needs_room_only_for_the_growth() {
        let old = pod("3", "a");
        assert!(!replacing(&old, pod("3000m", "b")).needs_scheduling());
        let mut larger = replacing(&old, pod("3.5", "a"));
        let cpu = |pod: Option<Pod>| {
            json!(pod)["spec"]["containers"][0]["resources"]["requests"]["cpu"].take()
        };
        assert_eq!(
            [cpu(larger.in_place()), cpu(larger.elsewhere(&[]))],
            ["500m", "3500m"]
        );
        larger.removed.push(&old);
        assert!(!larger.needs_scheduling());
    }

    #[test]
    fn a_probe_gets_no_traffic_and_no_priority_class() {
        let old = pod("1", "a");
        assert_eq!(replacing(&old, pod("2", "a")).starting(false), None);
        let probe = replacing(&old, pod("1", "b")).starting(false).unwrap();
        assert_eq!(
            json!(probe.metadata.labels),
            json!({"team": "shop", "sidecar.istio.io/inject": "false"})
        );
        assert_eq!(spec(&probe).priority_class_name, None);
    }

    #[test]
    fn a_probe_is_raised_to_the_minimums_of_a_limit_range() {
        let probe: Pod = crate::objects::parse(
            serde_json::json!({"spec": {"containers": [{"name": "a", "resources": resources(ResourceAmounts::new())}]}}),
        );
        let message = "[minimum cpu usage per Container is 10m, but request is 0, minimum memory usage per Container is 64Mi, but request is 0]";
        let raised = within_limit_range(&probe, message).unwrap();
        let [requests, limits] = ["requests", "limits"].map(|side| total([&raised], side));
        assert_eq!([requests["cpu"], limits["cpu"]], [10, 100]);
        assert_eq!([requests["memory"], limits["memory"]], [64_000 << 20; 2]);
        assert_eq!(within_limit_range(&probe, "exceeded quota"), None);
    }
}
