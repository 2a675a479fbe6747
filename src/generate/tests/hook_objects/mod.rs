//! The order, lifetime and deadline of hook objects.

use std::collections::{BTreeMap, BTreeSet};

use midships_model::rocketmq::Values;

use super::{checkout, helms, render, sampled_helms};

/// A hook object: when it is made, and what removes it.
#[derive(Debug, PartialEq)]
pub(super) struct Hook {
    events: Vec<String>,
    weight: i32,
    policy: String,
    pub(super) name: (String, String),
}

/// Renders the post-delete hooks, as Helm does when it has a cluster.
const WITH_CLEANUP_HOOKS: &str = "{platform: {uniqueObjects: Disabled}, accessControl: {enforced: false}, connectionSecret: {enabled: false}}";

/// What a rendering makes, in its order: hooks, and the kinds and names of what is none.
pub(super) fn objects(rendered: &str) -> (Vec<Hook>, Vec<(String, String)>) {
    let line = |document: &str, start: &str| {
        let line = document
            .lines()
            .find(|line| line.trim_start().starts_with(start));
        line.map(|line| {
            let value = line.trim().trim_start_matches(start).trim();
            value.trim_matches('"').to_owned()
        })
        .unwrap_or_default()
    };
    let (mut hooks, mut templates) = (Vec::new(), Vec::new());
    for document in rendered
        .split("---\n")
        // With a cluster, Helm does not render the hooks that are only for Argo CD.
        .filter(|document| {
            document.contains("kind:") && !document.contains("argocd.argoproj.io/hook: SyncFail")
        })
    {
        let name = (line(document, "kind:"), line(document, "name:"));
        if document.contains("helm.sh/hook:") {
            let events = line(document, "helm.sh/hook:");
            hooks.push(Hook {
                events: events.split(',').map(str::to_owned).collect(),
                weight: line(document, "helm.sh/hook-weight:").parse().unwrap(),
                policy: line(document, "helm.sh/hook-delete-policy:"),
                name,
            });
        } else {
            templates.push(name);
        }
    }
    (hooks, templates)
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn what_a_running_job_needs_is_not_removed_and_nothing_stays_after_an_uninstall() {
    let root = checkout();
    let (hooks, templates) = objects(&render(&helms()[0], root.path(), WITH_CLEANUP_HOOKS));
    let name = |kind: &str, suffix: &str| (kind.to_owned(), format!("orders-rocketmq-{suffix}"));
    let hook = |events: &[&str], weight, policy: &str, name| Hook {
        events: events.iter().map(|event| (*event).to_owned()).collect(),
        weight,
        policy: policy.to_owned(),
        name,
    };
    let before = ["pre-upgrade", "pre-rollback"];
    let removed = "before-hook-creation,hook-succeeded";
    for (weight, kind) in (1..).zip(["ServiceAccount", "Role", "RoleBinding", "ConfigMap"]) {
        let stays = hook(
            &before,
            weight,
            "before-hook-creation",
            name(kind, "before"),
        );
        assert!(hooks.contains(&stays), "{stays:?}: {hooks:#?}");
        let goes = hook(&["post-delete"], weight, removed, name(kind, "before"));
        assert!(hooks.contains(&goes), "{goes:?}: {hooks:#?}");
        assert!(templates.contains(&name(kind, "after")), "{kind}");
    }
    let after = ["post-install", "post-upgrade", "post-rollback"];
    assert!(hooks.contains(&hook(&before, 5, removed, name("Job", "before"))));
    assert!(hooks.contains(&hook(&after, 5, removed, name("Job", "after"))));
    let jobs = hooks.iter().filter(|hook| hook.name.0 == "Job").count();
    assert!(hooks.contains(&hook(&["test"], 1, removed, name("Pod", "check"))));
    assert_eq!((jobs, hooks.len()), (2, 11), "{hooks:#?}");
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn who_plays_helms_hooks_in_another_order_finds_every_object_once() {
    let root = checkout();
    for program in sampled_helms() {
        let (hooks, templates) = objects(&render(&program, root.path(), WITH_CLEANUP_HOOKS));
        let once: BTreeSet<_> = templates.iter().collect();
        assert_eq!(once.len(), templates.len(), "{templates:#?}");
        // Argo CD does not apply the kind Lease unless it is told to.
        assert!(templates.iter().all(|(kind, _)| kind != "Lease"));
        let mut weights = BTreeMap::new();
        for hook in &hooks {
            assert!(!once.contains(&hook.name), "{hook:?}");
            for event in &hook.events {
                // Helm orders hooks of one weight by their names, and Argo CD by their kinds.
                let other = weights.insert((event, hook.weight), &hook.name);
                assert_eq!(other, None, "{event} of weight {}", hook.weight);
            }
            // Argo CD and `kubectl apply` go by the last object of a name; that of a removal must not be it.
            let last = hooks.iter().rfind(|other| other.name == hook.name).unwrap();
            assert!(!last.events.contains(&"post-delete".to_owned()), "{last:?}");
        }
        let rank = |kind: &str| {
            [
                "ServiceAccount",
                "Role",
                "RoleBinding",
                "ConfigMap",
                "Job",
                "Pod",
            ]
            .iter()
            .position(|known| *known == kind)
        };
        for ((event, weight), (kind, _)) in &weights {
            let later = weights.range((*event, weight + 1)..).next();
            if let Some(((next, _), (after, _))) = later
                && next == event
            {
                assert!(rank(kind) < rank(after), "{event}: {kind} before {after}");
            }
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_jobs_time_follows_from_the_estimate() {
    let root = checkout();
    let mut given = Values::default();
    given.brokers.replicas_per_group = 1;
    for (groups, seconds) in [(1, 3600), (8, 4440 + 1800 + 600), (32, 15960 + 1800 + 600)] {
        given.brokers.groups = groups;
        assert_eq!(given.deadline_seconds(), seconds);
        let values = serde_json::to_string(&given).unwrap();
        let rendered = render(&helms()[0], root.path(), &values);
        let line = format!("activeDeadlineSeconds: {seconds}\n");
        // Of three Jobs, and of the two CronJobs that a person starts.
        assert_eq!(rendered.matches(&line).count(), 5, "{groups} groups");
    }
}
