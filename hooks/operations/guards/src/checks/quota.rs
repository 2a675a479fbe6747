//! Computes how much of a `ResourceQuota` pods and PVCs use.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Container, Pod};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use midships_model::fields::quantity::thousandths;

use crate::objects::spec;

/// Quantities by resource name, in thousandths of a unit.
pub(crate) type ResourceAmounts = BTreeMap<String, u128>;

const ONE: u128 = 1000;

fn add(sum: &mut ResourceAmounts, more: impl IntoIterator<Item = (String, u128)>) {
    for (name, amount) in more {
        *sum.entry(name).or_default() += amount;
    }
}

fn parse<'a>(all: impl Iterator<Item = &'a BTreeMap<String, Quantity>>) -> ResourceAmounts {
    let amounts = all.flatten();
    amounts
        .map(|(name, amount)| (name.clone(), thousandths(&amount.0).unwrap_or(0)))
        .collect()
}

/// Sums the resources of `pods` as the scheduler and a quota do. `side` is `requests` or `limits`.
pub(crate) fn total<'a>(pods: impl IntoIterator<Item = &'a Pod>, side: &str) -> ResourceAmounts {
    // Read the limits first and let the requests override them, because a missing request defaults
    // to its limit.
    let own = |container: &Container| {
        parse(container.resources.iter().flat_map(|resources| {
            let requests = resources.requests.iter().filter(|_| side == "requests");
            resources.limits.iter().chain(requests)
        }))
    };
    let mut sum = ResourceAmounts::new();
    for pod in pods.into_iter().map(spec) {
        // Compute the usage during each init container separately, because an init container runs
        // concurrently only with the sidecars that precede it.
        let (mut running, mut phases) = (ResourceAmounts::new(), Vec::new());
        for container in pod.init_containers.iter().flatten() {
            let mut phase = running.clone();
            add(&mut phase, own(container));
            if container.restart_policy.as_deref() == Some("Always") {
                running = phase;
            } else {
                phases.push(phase);
            }
        }
        add(&mut running, pod.containers.iter().flat_map(own));
        for (name, amount) in phases.into_iter().flatten() {
            let largest = running.entry(name).or_default();
            *largest = amount.max(*largest);
        }
        add(&mut sum, running);
    }
    sum
}

/// Returns the quota usage of `pods`, by the resource names of a `ResourceQuota`.
pub(crate) fn of_pods<'a>(pods: impl IntoIterator<Item = &'a Pod>) -> ResourceAmounts {
    let mut share = ResourceAmounts::new();
    for pod in pods {
        add(
            &mut share,
            ["pods", "count/pods"].map(|name| (name.to_owned(), ONE)),
        );
        for (prefix, side) in [
            ("", "requests"),
            ("requests.", "requests"),
            ("limits.", "limits"),
        ] {
            let amounts = total([pod], side)
                .into_iter()
                .chain(parse(spec(pod).overhead.iter()));
            add(
                &mut share,
                amounts.map(|(name, amount)| (format!("{prefix}{name}"), amount)),
            );
        }
    }
    share
}

/// Returns the quota usage of a PVC. `size` is in thousandths of a byte.
pub(crate) fn of_claim(class: &str, size: u128) -> ResourceAmounts {
    let mut share = ResourceAmounts::from([("count/persistentvolumeclaims".to_owned(), ONE)]);
    for prefix in [
        String::new(),
        format!("{class}.storageclass.storage.k8s.io/"),
    ] {
        share.insert(format!("{prefix}persistentvolumeclaims"), ONE);
        share.insert(format!("{prefix}requests.storage"), size);
    }
    share
}

/// Whether the quota in an `exceeded quota` message is still exceeded once `freed` is released.
/// Returns `true` if the message cannot be parsed.
pub(crate) fn is_exceeded(message: &str, freed: &ResourceAmounts) -> bool {
    let list = |title: &str| -> Option<ResourceAmounts> {
        let entries = message.split_once(title)?.1.split(' ').next()?;
        let entries = entries.split_terminator(',').map(|entry| {
            let (name, amount) = entry.split_once('=')?;
            Some((name.to_owned(), thousandths(amount)?))
        });
        entries.collect()
    };
    let [Some(requested), Some(used), Some(limited)] =
        ["requested: ", "used: ", "limited: "].map(list)
    else {
        return true;
    };
    requested.iter().any(|(name, amount)| {
        let of = |amounts: &ResourceAmounts| amounts.get(name).copied().unwrap_or(0);
        amount + of(&used) > of(&limited) + of(freed)
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_init_container_counts_only_where_it_exceeds_the_others() {
        let container = |cpu, memory| json!({"name": "", "resources": {"limits": {"cpu": cpu, "memory": memory}}});
        let pod = json!({"spec": {"initContainers": [container("3", "1")], "containers": [container("1", "1"), container("1", "1")]}});
        let share = of_pods([&crate::objects::parse(pod)]);
        assert_eq!(
            [share["limits.cpu"], share["memory"], share["pods"]],
            [3000, 2000, 1000]
        );
    }
}
