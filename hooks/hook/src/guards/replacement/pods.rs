//! Builds the probe pods. Their command does not exist, so no process ever runs in them.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_kubernetes::dynamic::name_of;
use midships_model::fields::quantity::thousandths;
use serde_json::{Value, json};

use crate::objects::{items, text};

/// Thousandths of each resource.
pub type Amounts = BTreeMap<String, u128>;

const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
/// The container runtime needs these limits to get as far as the missing command.
const MINIMUM_LIMITS: [(&str, u128); 2] = [("cpu", 100), ("memory", 32_000 << 20)];

/// A pod that is about to be created.
#[derive(Clone, Debug)]
pub struct Replacement<'a> {
    pub component: String,
    pub template: Value,
    /// The pod that it replaces; null in a first install.
    pub old: &'a Value,
    /// The pods that the same revision removes.
    pub removed: Vec<&'a Value>,
}

/// The sum of the `requests` or `limits` of the long-running containers of some pods.
pub fn total<'a>(pods: impl IntoIterator<Item = &'a Value>, side: &str) -> Amounts {
    let mut sum = Amounts::new();
    for pod in pods {
        let sidecars = items(&pod["spec"]["initContainers"])
            .iter()
            .filter(|container| container["restartPolicy"] == "Always");
        for container in items(&pod["spec"]["containers"]).iter().chain(sidecars) {
            // A request defaults to its limit.
            let given = ["limits", side].into_iter().flat_map(|side| {
                container["resources"][side]
                    .as_object()
                    .into_iter()
                    .flatten()
            });
            for (name, amount) in given.collect::<BTreeMap<_, _>>() {
                *sum.entry(name.clone()).or_default() +=
                    thousandths(amount.to_string().trim_matches('"')).unwrap_or(0);
            }
        }
    }
    sum
}

fn containers(pod: &Value) -> impl Iterator<Item = &Value> {
    items(&pod["spec"]["containers"])
        .iter()
        .chain(items(&pod["spec"]["initContainers"]))
}

fn data_volume(pod: &Value) -> &Value {
    items(&pod["spec"]["volumes"])
        .iter()
        .find(|volume| volume["name"] == "data")
        .unwrap_or(&Value::Null)
}

fn pick(object: &Value, keys: &[&str]) -> Value {
    keys.iter()
        .filter_map(|key| Some((*key, object.get(key)?.clone())))
        .collect()
}

fn resources(mut requests: Amounts) -> Value {
    let mut limits = requests.clone();
    for (name, minimum) in MINIMUM_LIMITS {
        limits.insert(
            name.to_owned(),
            minimum.max(*requests.entry(name.to_owned()).or_default()),
        );
    }
    let quantities = |amounts: Amounts| {
        amounts
            .into_iter()
            .map(|(name, amount)| (name, format!("{amount}m")))
            .collect::<Value>()
    };
    json!({"requests": quantities(requests), "limits": quantities(limits)})
}

/// The pod that a StatefulSet creates from a template. Only for a dry run.
pub fn complete(template: &Value) -> Value {
    let mut pod = template.clone();
    if data_volume(template).is_null() {
        let claim = json!({"name": "data", "persistentVolumeClaim": {"claimName": "data"}});
        pod["spec"]["volumes"] = items(&template["spec"]["volumes"])
            .iter()
            .cloned()
            .chain([claim])
            .collect();
    }
    pod
}

impl Replacement<'_> {
    /// The `requests` or `limits` that are released before the new pod is created.
    pub fn freed(&self, side: &str) -> Amounts {
        total(self.removed.iter().copied().chain([self.old]), side)
    }

    /// The requests beyond what is released.
    fn growth(&self) -> Amounts {
        let (mut requests, freed) = (total([&self.template], "requests"), self.freed("requests"));
        requests.retain(|name, amount| {
            *amount = amount.saturating_sub(freed.get(name).copied().unwrap_or(0));
            *amount > 0
        });
        requests
    }

    /// Whether the current node may no longer be eligible.
    fn may_move(&self) -> bool {
        let differs = |pointer| {
            self.template
                .pointer(pointer)
                .is_some_and(|new| Some(new) != self.old.pointer(pointer))
        };
        let is_dropped = |toleration: &Value| {
            !text(&toleration["key"]).starts_with("node.kubernetes.io/")
                && !items(&self.template["spec"]["tolerations"]).contains(toleration)
        };
        differs("/spec/nodeSelector")
            || differs("/spec/affinity/nodeAffinity")
            || items(&self.old["spec"]["tolerations"])
                .iter()
                .any(is_dropped)
    }

    /// Whether the new pod needs anything that the old one does not have.
    pub fn needs_scheduling(&self) -> bool {
        self.may_move() || !self.growth().is_empty()
    }

    /// Whether the template names a pull Secret that the old pod does not.
    pub fn has_new_pull_secret(&self) -> bool {
        let secrets = items(&self.template["spec"]["imagePullSecrets"]);
        secrets
            .iter()
            .any(|secret| !items(&self.old["spec"]["imagePullSecrets"]).contains(secret))
    }

    /// A pod that no Service or PodDisruptionBudget of the release selects. It has no `PriorityClass`, so it preempts no server.
    fn probe(&self, images: &[&Value], requests: &Amounts, is_pinned: bool) -> Value {
        let source = &self.template["spec"];
        let mut spec = pick(
            source,
            &[
                "serviceAccountName",
                "imagePullSecrets",
                "nodeSelector",
                "tolerations",
                "securityContext",
            ],
        );
        let containers = images.iter().enumerate().map(|(index, container)| {
            let mut probe = pick(container, &["image", "imagePullPolicy"]);
            probe["name"] = json!(format!("probe-{index}"));
            probe["command"] = json!(["/midships-probe-runs-nothing"]);
            probe["securityContext"] = source["containers"][0]["securityContext"].clone();
            probe["resources"] = resources(requests.clone());
            probe
        });
        spec["containers"] = containers.collect();
        spec["restartPolicy"] = json!("Never");
        spec["terminationGracePeriodSeconds"] = json!(0);
        spec["automountServiceAccountToken"] = json!(false);
        let mut terms =
            items(&source["affinity"]["nodeAffinity"][REQUIRED]["nodeSelectorTerms"]).to_vec();
        if let Some(node) = self.old["spec"]["nodeName"].as_str().filter(|_| is_pinned) {
            terms.resize(terms.len().max(1), json!({}));
            for term in &mut terms {
                let pin = json!({"key": "metadata.name", "operator": "In", "values": [node]});
                term["matchFields"] = items(&term["matchFields"])
                    .iter()
                    .cloned()
                    .chain([pin])
                    .collect();
            }
        }
        if !terms.is_empty() {
            spec["affinity"] = json!({"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": terms}}});
        }
        let mut labels = self.template["metadata"]["labels"]
            .as_object()
            .cloned()
            .unwrap_or_default();
        labels.retain(|key, _| !key.starts_with("midships/"));
        labels.insert("sidecar.istio.io/inject".to_owned(), json!("false"));
        json!({"metadata": {"labels": labels, "annotations": {"linkerd.io/inject": "disabled"}}, "spec": spec})
    }

    /// Fits if the new pod fits on the node of the old one, which still holds its own share.
    pub fn in_place(&self) -> Option<Value> {
        Some(self.probe(&[containers(self.old).next()?], &self.growth(), true))
    }

    /// Fits if the new pod fits on another node that can reach its volume. The volume is never mounted.
    pub fn elsewhere(&self, claims: &[Value]) -> Option<Value> {
        let volume = data_volume(self.old);
        let mut requests = total([&self.template], "requests");
        for (name, freed) in total(self.removed.iter().copied(), "requests") {
            requests
                .entry(name)
                .and_modify(|amount| *amount = amount.saturating_sub(freed));
        }
        let mut pod = self.probe(&[containers(&self.template).next()?], &requests, false);
        let claim = claims
            .iter()
            .find(|claim| volume["persistentVolumeClaim"]["claimName"] == name_of(claim));
        if claim.is_some_and(|claim| claim["spec"]["accessModes"][0] != "ReadWriteOncePod") {
            pod["spec"]["volumes"] = json!([volume]);
        }
        volume.get("hostPath").is_none().then_some(pod)
    }

    /// Pulls the new images and, with `mounts`, needs the same Secrets and ConfigMaps. `None` if there is nothing to find out.
    pub fn starting(&self, mounts: bool) -> Option<Value> {
        let mut known: BTreeSet<_> = containers(self.old)
            .filter(|_| !mounts)
            .map(|container| text(&container["image"]))
            .collect();
        let images: Vec<_> = containers(&self.template)
            .filter(|container| known.insert(text(&container["image"])))
            .collect();
        let mut pod =
            (!images.is_empty()).then(|| self.probe(&images, &Amounts::new(), !self.may_move()))?;
        if mounts {
            let mut volumes = items(&self.template["spec"]["volumes"]).to_vec();
            volumes.retain(|volume| {
                ["secret", "configMap", "projected"]
                    .iter()
                    .any(|source| volume.get(source).is_some())
            });
            let sources = containers(&self.template)
                .flat_map(|container| items(&container["env"]))
                .map(|variable| &variable["valueFrom"]);
            let sources = sources.filter(|source| {
                source
                    .get("secretKeyRef")
                    .or_else(|| source.get("configMapKeyRef"))
                    .is_some()
            });
            let first = &mut pod["spec"]["containers"][0];
            first["env"] = sources.enumerate().map(|(index, source)| json!({"name": format!("PROBE_{index}"), "valueFrom": source})).collect();
            first["envFrom"] = containers(&self.template)
                .flat_map(|container| items(&container["envFrom"]))
                .cloned()
                .collect();
            first["volumeMounts"] = volumes.iter().map(|volume| json!({"name": volume["name"], "mountPath": format!("/probe/{}", text(&volume["name"]))})).collect();
            pod["spec"]["volumes"] = volumes.into();
        }
        Some(pod)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod(cpu: &str, image: &str) -> Value {
        json!({
            "metadata": {"labels": {"midships/cluster": "r", "team": "shop"}},
            "spec": {"nodeName": "node1", "priorityClassName": "high", "containers": [{"image": image, "resources": {"requests": {"cpu": cpu}}}]},
        })
    }

    fn replacing(old: &Value, template: Value) -> Replacement<'_> {
        Replacement {
            component: "server".to_owned(),
            template,
            old,
            removed: Vec::new(),
        }
    }

    #[test]
    fn a_full_node_needs_room_only_for_the_growth() {
        let old = pod("3", "a");
        assert!(!replacing(&old, pod("3000m", "b")).needs_scheduling());
        let mut larger = replacing(&old, pod("3.5", "a"));
        let cpu = |pod: Option<Value>| {
            pod.unwrap()["spec"]["containers"][0]["resources"]["requests"]["cpu"].take()
        };
        assert_eq!(
            [cpu(larger.in_place()), cpu(larger.elsewhere(&[]))],
            ["500m", "3500m"]
        );
        larger.removed.push(&old);
        assert!(!larger.needs_scheduling());
    }

    #[test]
    fn a_probe_gets_no_traffic_and_preempts_nothing() {
        let old = pod("1", "a");
        assert_eq!(replacing(&old, pod("2", "a")).starting(false), None);
        let probe = replacing(&old, pod("1", "b")).starting(false).unwrap();
        assert_eq!(
            probe["metadata"]["labels"],
            json!({"team": "shop", "sidecar.istio.io/inject": "false"})
        );
        assert_eq!(probe["spec"].get("priorityClassName"), None);
    }
}
