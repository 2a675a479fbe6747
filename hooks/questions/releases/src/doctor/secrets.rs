//! Findings about Secrets that pods or applications need.

use std::collections::BTreeMap;

use kube::ResourceExt;
use midships_client_kubernetes::degradation;
use midships_model::input::INIT_PASSWORD;

use super::catalog::FindingKind;
use super::commands::quote;
use super::finding::{Diagnosis, Remedy};
use super::mounts::SecretMount;
use super::observation::ReleaseSnapshot;

pub(super) fn examine(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    for (name, secret) in &seen.secrets {
        let data = secret.as_ref().and_then(|secret| secret.data.as_ref());
        let mut missing: BTreeMap<&str, &SecretMount> = BTreeMap::new();
        for mount in seen.mounts.iter().filter(|mount| mount.secret == *name) {
            let has_key =
                mount.key.is_empty() || data.is_some_and(|data| data.contains_key(&mount.key));
            if secret.is_none() || !has_key {
                let known = missing.entry(&mount.key).or_insert(mount);
                if mount.file.is_some() && seen.is_ready(&mount.pod) {
                    *known = mount;
                }
            }
        }
        let state = match (secret, missing.keys().next()) {
            (None, _) => "does not exist".to_owned(),
            (Some(_), Some(key)) => format!("has no key {key}"),
            (Some(_), None) => continue,
        };
        if let Some(mount) = missing.values().next().filter(|_| awaits_first_start(seen)) {
            let evidence = format!(
                "Secret {name} {state}, so pod {} has not started",
                mount.pod
            );
            found.add_fix(FindingKind::SecretMissing, evidence, create(seen, name));
        } else if let Some(mount) = missing.values().next() {
            let evidence = format!(
                "Secret {name} {state}, so pod {} cannot start again",
                mount.pod
            );
            found.add_fix(
                FindingKind::SecretMissing,
                evidence,
                restore(seen, name, secret.is_some(), &missing),
            );
        } else if *name == seen.object("connection") {
            let remedy = seen.reconcile("Write it again.");
            found.add_fix(
                FindingKind::SecretMissing,
                format!("Secret {name} {state}"),
                remedy,
            );
        }
    }
}

/// Whether the install has not finished, and no pod has run with any Secret.
fn awaits_first_start(seen: &ReleaseSnapshot) -> bool {
    let mut phases = seen
        .pods
        .iter()
        .map(|pod| pod.status.as_ref()?.phase.as_deref());
    seen.lease(degradation::RECONCILED).is_none()
        && seen.desired.is_supported()
        && phases.all(|phase| phase == Some("Pending"))
}

fn create(seen: &ReleaseSnapshot, name: &str) -> Remedy {
    let job = seen.object(INIT_PASSWORD);
    let is_generated = ["password", "cookie", "hook"]
        .iter()
        .any(|suffix| seen.object(suffix) == name);
    if !is_generated {
        seen.list_pods("Create it, or correct its name in the values.")
    } else if seen.jobs.iter().any(|it| it.name_any() == job) {
        Remedy::inspect(
            "A Job generates it. If that Job has failed, remove the cause in its log, then run the install again as an upgrade.",
            seen.kubectl(&format!("logs job/{job}")),
        )
    } else {
        seen.reapply("Run the Job that generates it.", true)
    }
}

/// Suggests a command that restores a Secret's keys from the files in running pods. A new password
/// would lock the clients out.
fn restore(
    seen: &ReleaseSnapshot,
    name: &str,
    exists: bool,
    missing: &BTreeMap<&str, &SecretMount>,
) -> Remedy {
    let copies = missing.values().map(|mount| {
        let (container, path) = mount.file.as_ref().filter(|_| seen.is_ready(&mount.pod))?;
        let copy = seen.print_file(&mount.pod, container, path);
        Some(format!("{copy} >\"$keys\"/{}", quote(&mount.key)))
    });
    let Some(copies) = copies.collect::<Option<Vec<_>>>() else {
        return seen
            .list_pods("Create it again with the same content, and restart no pod until then.");
    };
    let mut store = seen.kubectl(&format!(
        "create secret generic {name} --from-file \"$keys\""
    ));
    if exists {
        let patch = seen.kubectl(&format!(
            "patch secret {name} --type merge --patch-file /dev/stdin"
        ));
        store = format!("{store} --dry-run=client -o json | {patch}");
    }
    Remedy::fix(
        "Do not restart the pods: they still have its content. Copy it back.",
        format!(
            "keys=$(mktemp -d) && {} && {store} && rm -r \"$keys\"",
            copies.join(" && ")
        ),
    )
}
