//! Affinity and topology spread. Selectors for the source's own pods are rewritten, because the new pods have other labels.

use crate::prelude::*;

const HOSTNAME: &str = "kubernetes.io/hostname";
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";
/// The pod label that rewritten selectors match. The chart's own labels cannot be used, because
/// they contain the new release name, which is not known yet.
const LABEL: &str = "affinity-group";
const SINGLE: &str = "the chart runs a single pod";

/// The values group that holds a component's `antiAffinity` and `topologySpread`. `None` for the
/// single-pod `redis` chart.
fn placement(draft: &ValuesDraft, component: &str) -> Option<String> {
    match (draft.chart, component) {
        ("redis", _) => None,
        ("redis-sentinel", "server") => Some("servers".to_owned()),
        ("redis-cluster", _) => Some("shards".to_owned()),
        _ => Some(format!("{component}.pod")),
    }
}

/// Labels the component's pods, and returns a selector for them.
fn own_selector(draft: &mut ValuesDraft, component: &str) -> Value {
    let value = format!("{:.50}-{component}", draft.name);
    draft.assume(
        &format!("{component}.pod.labels/{LABEL}"),
        value.as_str(),
        "selected by the rewritten affinity",
    );
    json!({"matchLabels": {LABEL: value}})
}

fn selects_itself(draft: &ValuesDraft, term: &InputKey) -> bool {
    let selector = term
        .at("podAffinityTerm.labelSelector labelSelector")
        .value()
        .to_string();
    let words = match draft.chart {
        "rabbitmq" => "*rabbit*",
        "rocketmq" => "*rocketmq* *broker* *name_service* *controller*",
        _ => "*redis* *valkey* *sentinel* *\"master\"* *\"primary\"* *\"replica\"* *\"node\"*",
    };
    is_one_of(&selector, &format!("{words} *{{{{* *\"{}*", draft.name))
}

pub(crate) fn affinity(draft: &mut ValuesDraft, key: &InputKey, component: &str) {
    if key.value().is_string() {
        return key.unsupported("templates are not evaluated; write the result as a mapping");
    }
    let anti = key.child("podAntiAffinity");
    let terms: Vec<_> = [REQUIRED, PREFERRED]
        .into_iter()
        .flat_map(|kind| anti.child(kind).items())
        .collect();
    if let ([term], Some(group)) = (&terms[..], placement(draft, component))
        && key.at("nodeAffinity podAffinity").is_empty()
        && selects_itself(draft, term)
        && term
            .at("podAffinityTerm.topologyKey topologyKey")
            .is(HOSTNAME)
    {
        return set_anti_affinity(
            draft,
            &group,
            if anti.child(REQUIRED).is_empty() {
                "Soft"
            } else {
                "Hard"
            },
            term,
        );
    }
    for (name, rules) in key.fields().iter().filter(|field| !field.1.is_empty()) {
        let (mut value, mut note) = (rules.value().clone(), "");
        for (kind, inner) in [(REQUIRED, ""), (PREFERRED, "/podAffinityTerm")] {
            for (index, term) in rules.child(kind).children() {
                if let Some(selector) =
                    value.pointer_mut(&format!("/{kind}/{index}{inner}/labelSelector"))
                    && selects_itself(draft, &term)
                {
                    *selector = own_selector(draft, component);
                    note = "selectors for the source's pods now select the new pods";
                }
            }
        }
        draft.change(
            &format!("{component}.pod.affinity/{name}"),
            value,
            rules,
            note,
        );
    }
}

pub(crate) fn set_anti_affinity(draft: &mut ValuesDraft, group: &str, value: &str, key: &InputKey) {
    let note = if is_one_of(group, "shards brokers.pod") && key.is_given() {
        "applies within each shard or broker group"
    } else {
        ""
    };
    draft.change(&format!("{group}.antiAffinity"), value, key, note);
}

/// Maps Bitnami's affinity presets in the section `key`.
pub(crate) fn presets(draft: &mut ValuesDraft, key: &InputKey, component: &str) {
    let (node, anti) = (
        key.child("nodeAffinityPreset"),
        key.child("podAntiAffinityPreset").or("soft"),
    );
    if !key.child("affinity").is_empty() {
        return apply(
            draft,
            key,
            &[(
                "*AffinityPreset",
                NotNeeded("the source ignores presets when affinity is set"),
            )],
            "",
        );
    }
    key.child("podAffinityPreset")
        .unsupported("the chart does not place replicas together");
    let term = json!({"matchExpressions": [{"key": node.child("key").text(), "operator": "In", "values": node.child("values").value()}]});
    let field = format!("{component}.pod.affinity/nodeAffinity");
    match node.child("type").text().as_str() {
        "hard" => draft.set(
            &field,
            json!({REQUIRED: {"nodeSelectorTerms": [term]}}),
            &node,
        ),
        "soft" => draft.set(
            &field,
            json!({PREFERRED: [{"weight": 1, "preference": term}]}),
            &node,
        ),
        _ => node.not_needed("no preset type is selected"),
    }
    match (placement(draft, component), anti.text().as_str()) {
        (None, _) => anti.not_needed(SINGLE),
        // In the midships chart, setting `pod.affinity` replaces the rules that `antiAffinity`
        // generates, so add the anti-affinity rule to `pod.affinity` explicitly.
        (_, word @ ("hard" | "soft")) if draft.assigned(&field).is_some() => {
            let term =
                json!({"labelSelector": own_selector(draft, component), "topologyKey": HOSTNAME});
            let rules = if word == "hard" {
                json!({REQUIRED: [term]})
            } else {
                json!({PREFERRED: [{"weight": 1, "podAffinityTerm": term}]})
            };
            draft.set(
                &format!("{component}.pod.affinity/podAntiAffinity"),
                rules,
                &anti,
            );
        }
        (_, "soft") if !anti.is_given() => {}
        (Some(group), "hard") => set_anti_affinity(draft, &group, "Hard", &anti),
        (Some(group), "soft") => set_anti_affinity(draft, &group, "Soft", &anti),
        (Some(group), _) => set_anti_affinity(draft, &group, "None", &anti),
    }
}

pub(crate) fn spread(draft: &mut ValuesDraft, key: &InputKey, component: &str) {
    let Some(group) = placement(draft, component) else {
        return key.not_needed(SINGLE);
    };
    for item in key.items() {
        apply(
            draft,
            &item,
            &[
                (
                    "labelSelector matchLabelKeys",
                    Changed("the chart selects its own pods"),
                ),
                ("minDomains node*", Unsupported(NO_EQUIVALENT)),
            ],
            "",
        );
        let constraint = json!({
            "topologyKey": item.child("topologyKey").text(),
            "maxSkew": item.child("maxSkew").count(1),
            "whenUnsatisfiable": item.child("whenUnsatisfiable").or("DoNotSchedule").text(),
        });
        draft.set(&format!("{group}.topologySpread[]"), constraint, &item);
    }
}
