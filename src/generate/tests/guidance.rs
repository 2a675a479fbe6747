//! Forms and hints tell users what they need to choose and fix their values.
#![cfg(test)]

use std::collections::BTreeSet;

use midships_generate::{
    InstallPortal, Offering, OfferingReadResult, PortalForm, charts, validate,
};

const PORTALS: [InstallPortal; 4] = [
    InstallPortal::OpenShift,
    InstallPortal::KubeSphere,
    InstallPortal::KubeGems,
    InstallPortal::Rancher,
];

fn offering(chart: &str, rest: &str) -> Offering {
    let text = format!(
        "chart: {chart}\nname: plan\nversion: 1.0.0\ntitle: Plan\ndescription: A plan.\n{rest}"
    );
    match Offering::read(&text, None, &[]).unwrap() {
        OfferingReadResult::Offering(offering) => *offering,
        OfferingReadResult::Refused(findings) => panic!("{findings:#?}"),
    }
}

#[test]
fn every_portal_explains_sizes_and_names_unmaintained_versions() {
    let plan = offering(
        "redis",
        "others: Locked
exposed: [{path: version, choices: [Redis 7.0, Redis 7.2]}]
sizes:
  default: small
  choices:
    - {name: small, help: For tests, helpZh: 用于测试, values: {server: {resources: {limits: {memory: 2Gi}}}}}
    - {name: large, help: For production., values: {server: {resources: {limits: {memory: 4Gi}}}}}
",
    );
    let english = [
        "small: For tests. large: For production.",
        "Without security fixes: Redis 7.0.",
    ];
    let chinese = [
        "small：用于测试。large：For production.",
        "已无安全修复：Redis 7.0。",
    ];
    let readme = &plan.chart().unwrap().files["README.md"];
    assert!(String::from_utf8_lossy(readme).contains(english[0]));
    for portal in PORTALS {
        for (is_chinese, texts) in [(false, english), (true, chinese)] {
            let mut form = PortalForm::new(portal);
            form.is_chinese = is_chinese;
            let chart = plan.clone().for_portal(Some(form)).chart().unwrap();
            let shown = if portal == InstallPortal::Rancher {
                String::from_utf8_lossy(&chart.files["questions.yaml"]).into_owned()
            } else {
                let schema: serde_json::Value =
                    serde_json::from_slice(&chart.files["values.schema.json"]).unwrap();
                schema["properties"].to_string()
            };
            for text in texts {
                assert!(shown.contains(text), "{portal:?}: {shown}");
            }
        }
    }
}

#[test]
fn a_required_field_without_an_input_is_named() {
    let plan = offering(
        "redis",
        "exposed: [{path: commonLabels, required: true}, {path: commonAnnotations}]",
    );
    for portal in PORTALS {
        let expected = Vec::from_iter((portal != InstallPortal::Rancher).then_some("commonLabels"));
        assert_eq!(
            PortalForm::new(portal).missing_inputs(plan.form()),
            expected
        );
    }
}

#[test]
fn labels_do_not_repeat_their_group_and_stay_unique() {
    for chart in charts().unwrap() {
        let text = String::from_utf8_lossy(&chart.files["questions.yaml"]);
        assert!(!text.contains("Requests: CPU request") && !text.contains("Storage: Storage"));
        let form: serde_json::Value = serde_yaml::from_str(&text).unwrap();
        let mut seen = BTreeSet::new();
        for question in form["questions"].as_array().unwrap() {
            let label = format!("{} {}", question["group"], question["label"]);
            assert!(seen.insert(label), "{}: {question}", chart.name);
        }
    }
}

#[test]
fn a_hint_keeps_only_the_remedies_that_an_offering_allows() {
    let hint = |plan: &Offering, values: &str| plan.validate(values, None).remove(0).hint;
    let values = "brokers: {configuration: {flushDiskType: SYNC_FLUSH}}";
    let exposed = "exposed: [{path: brokers.configuration}]";
    let open = offering(
        "rocketmq",
        &format!("{exposed}\nlocked: {{brokers: {{enabled: true}}}}"),
    );
    assert_eq!(
        hint(&open, values),
        "remove the key and set brokers.flush instead"
    );
    let locked = offering(
        "rocketmq",
        &format!("{exposed}\nlocked: {{brokers: {{enabled: true, flush: Asynchronous}}}}"),
    );
    assert!(hint(&locked, values).starts_with("undo this setting"));

    let locked = offering(
        "redis",
        "exposed: [{path: version}]\nlocked: {imageRegistry: a.test}",
    );
    assert_eq!(
        hint(&locked, "server: {image: {registry: b.test}}"),
        "start server.image.repository with the registry"
    );
}

#[test]
fn a_hint_does_not_lead_to_another_image() {
    for (values, hint) in [
        ("version: 8.1", "write the full name"),
        ("server: {image: {digest: 'sha256:1'}}", "server.image.tag"),
        ("server: {image: {registry: a.test}}", "set imageRegistry"),
    ] {
        let finding = validate("redis", values, None).unwrap().remove(0);
        assert!(
            finding.hint.contains(hint) && finding.suggestion.is_none(),
            "{finding:?}"
        );
    }
}
