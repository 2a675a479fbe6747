//! Before a healthy server stops, checks that its replacement can be admitted, scheduled and started.
//!
//! A Job may not read nodes or admission policies, so it asks Kubernetes with a short-lived probe pod. Only a definite no is a refusal.

mod evidence;
mod pods;
mod probe;

use std::collections::BTreeMap;

use midships_client_kubernetes::Client;
use midships_client_kubernetes::dynamic::{Kind, name_of};
use midships_engine::step::Problem;
use serde_json::{Value, json};

use self::evidence::Evidence;
use self::pods::Replacement;
use self::probe::Probe;
use super::rollout::Rollout;
use super::snapshot::{Snapshot, is_outdated};
use crate::failure::Failure;
use crate::objects::{DIGEST, annotation, is_ready, ordinal, reference};
use crate::{deployer, log};

/// The pods that the revision replaces, one for each component and node.
fn replacements<'a>(
    rollout: &Rollout,
    snapshot: &'a Snapshot,
    templates: &BTreeMap<String, Value>,
) -> Vec<Replacement<'a>> {
    if snapshot.sets.is_empty() && snapshot.pods.is_empty() {
        // Helm ends a first install at its timeout. Argo CD would wait for the pods indefinitely.
        let first =
            templates
                .iter()
                .filter(|_| deployer::is_offline())
                .map(|(component, template)| {
                    let mut template = template.clone();
                    template["spec"]["serviceAccountName"] = json!(rollout.object("before"));
                    Replacement {
                        component: component.clone(),
                        template,
                        old: &Value::Null,
                        removed: Vec::new(),
                    }
                });
        return first.collect();
    }
    let (mut found, mut removed) = (BTreeMap::new(), Vec::new());
    for (set, pod) in snapshot.members() {
        let Some(workload) = rollout
            .workload(set)
            .filter(|workload| ordinal(pod, &workload.name) < Some(workload.replicas))
        else {
            removed.push(pod);
            continue;
        };
        let changes = rollout.applied.as_ref().is_some_and(|[old, _]| {
            match rollout.desired.templates.get(workload.component) {
                Some(digest) => digest != annotation(set, DIGEST),
                None => {
                    old["values"][workload.section()] != rollout.desired.values[workload.section()]
                }
            }
        });
        if changes || is_outdated(set, pod) {
            // A refusal would block the repair. Unhealthy pods are replaced first, so they test the template anyway.
            if !is_ready(pod) {
                return Vec::new();
            }
            let template = templates
                .get(workload.component)
                .unwrap_or(&set["spec"]["template"]);
            found.insert(
                (workload.component, pod["spec"]["nodeName"].as_str()),
                (template, pod),
            );
        }
    }
    let found = found.into_iter();
    found
        .map(|((component, _), (template, old))| Replacement {
            component: component.to_owned(),
            template: template.clone(),
            old,
            removed: removed.clone(),
        })
        .collect()
}

/// Runs the checks, unless the values turn them off.
pub async fn check(client: &Client, rollout: &Rollout, snapshot: &Snapshot) -> Result<(), Failure> {
    let replacements = rollout
        .rendering
        .pods
        .as_ref()
        .map(|templates| replacements(rollout, snapshot, templates))
        .unwrap_or_default();
    if replacements.is_empty() {
        return Ok(());
    }
    let is_before = rollout.applied.is_some();
    let job = client
        .objects(Kind::JOB)
        .get(&rollout.object(if is_before { "before" } else { "after" }))
        .await?;
    let probe = Probe {
        client,
        name: rollout.object("probe"),
        owners: job.iter().map(reference).collect(),
        is_early: is_before && rollout.creates_objects,
    };
    probe.remove().await?;
    for component in replacements.chunk_by(|left, right| left.component == right.component) {
        let first = &component[0];
        log::note(&format!(
            "checking that new {} pods can be admitted, scheduled and started",
            first.component
        ));
        let current = snapshot
            .members()
            .find(|(_, pod)| name_of(pod) == name_of(first.old))
            .map(|(set, _)| &set["spec"]["template"]);
        conclude(first, "admitted", probe.admit(first, current).await?)?;
        for replacement in component
            .iter()
            .filter(|replacement| replacement.needs_scheduling())
        {
            conclude(replacement, "scheduled", probe.schedule(replacement).await?)?;
        }
        conclude(first, "started", probe.start(first, !is_before).await?)?;
    }
    Ok(())
}

fn conclude(
    Replacement { component, .. }: &Replacement<'_>,
    stage: &str,
    evidence: Evidence,
) -> Result<(), Problem> {
    match evidence {
        Evidence::Yes => {}
        Evidence::Unknown(why) => log::note(&format!(
            "could not confirm that new {component} pods can be {stage}: {why}"
        )),
        Evidence::No(finding) => {
            return Err(Problem::new(
                format!("new {component} pods"),
                format!(
                    "they cannot be {stage}, so no server was stopped: {}: {}",
                    finding.reason, finding.message
                ),
                format!(
                    "{}; to skip this check, set checkReplacements to false",
                    finding.remedy()
                ),
            ));
        }
    }
    Ok(())
}
