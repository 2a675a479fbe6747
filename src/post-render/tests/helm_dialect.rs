//! The policy sees manifests as Helm reads them: merge keys, aliases, tags and YAML 1.1 syntax.

#![cfg(test)]

use midships_post_render::{Policy, PostRenderer};
use serde_json::{Value, json};

const DENY: &str = "deny: [{name: no-privileges, forbidden: [{path: container.securityContext.privileged, values: [true]}]}]";
const MIRROR: &str = "images: {mirrors: [{from: docker.io, to: mirror.test}]}";
const MERGE_KEYS: [&str; 6] = [
    "<<",
    "!!merge <<",
    "!!merge '<<'",
    "! \"<<\"",
    "!<tag:yaml.org,2002:merge> <<",
    "!!merge \"\\x3c<\"",
];

fn render(policy: &str, text: &str) -> Result<String, String> {
    let renderer = PostRenderer::new(Policy::read(policy).unwrap(), None, None);
    renderer
        .render(text.into())
        .map(|bytes| String::from_utf8(bytes).unwrap())
        .map_err(|refusal| refusal.to_string())
}

fn pod(container: &str) -> String {
    format!("apiVersion: v1\nkind: Pod\nspec:\n  containers:\n  - image: nginx\n    {container}\n")
}

fn assert_denied(text: &str) {
    let refusal = render(DENY, text).expect_err(text);
    assert!(
        refusal.contains("rule `no-privileges`"),
        "{text}: {refusal}"
    );
}

fn container(text: &str) -> Value {
    serde_yaml::from_str::<Value>(text).unwrap()["spec"]["containers"][0].clone()
}

#[test]
fn merges_are_denied_and_rewritten_at_every_level() {
    let template = "(apiVersion: v1, kind: List, items: [(apiVersion: apps/v1, kind: Deployment, spec: (template: (spec: \
                    (containers: [(image: nginx, securityContext: (privileged: true))]))))])";
    for key in MERGE_KEYS {
        for (open, close) in [("{", "}}"), ("[{}, {", "}]}")] {
            // Each bit decides whether one of the seven nested mappings gets its fields through a merge.
            for levels in 1..128 {
                let (mut text, mut depth) = (String::new(), 0);
                for character in template.chars() {
                    depth -= usize::from(character == ')');
                    match (character, levels >> depth & 1 == 1) {
                        ('(', true) => text.extend(["{", key, ": ", open]),
                        (')', true) => text.push_str(close),
                        ('(', false) => text.push('{'),
                        (')', false) => text.push('}'),
                        _ => text.push(character),
                    }
                    depth += usize::from(character == '(');
                }
                assert_denied(&text);
                let output = render(MIRROR, &text).unwrap();
                assert!(
                    output.contains("image: mirror.test/library/nginx") && !output.contains("<<"),
                    "{output}"
                );
            }
        }
    }
}

#[test]
fn precedence_is_helms() {
    for context in [
        "{privileged: false, <<: {privileged: true}}",
        "{<<: {privileged: false}, privileged: true}",
        "{<<: {privileged: false}, <<: {privileged: true}}",
        "{<<: [{privileged: true}, {privileged: false}]}",
        "{<<: {privileged: false, privileged: true}}",
        "{a: &a {privileged: true}, b: &b {<<: *a}, <<: [*b]}",
        "{a: &a privileged, b: &b true, *a : *b}",
        "{!!binary cHJpdmlsZWdlZA==: true}",
    ] {
        for key in MERGE_KEYS {
            assert_denied(&pod(&format!(
                "securityContext: {}",
                context.replace("<<", key)
            )));
        }
    }
    let overridden = pod("securityContext: {!!merge <<: {privileged: true}, privileged: false}");
    assert_eq!(render(DENY, &overridden).unwrap(), overridden);
}

#[test]
fn a_merge_that_other_parsers_would_read_as_a_violation_is_expanded() {
    let output = render(
        DENY,
        &pod("securityContext: {privileged: true, <<: {privileged: false}}"),
    )
    .unwrap();
    assert_eq!(
        container(&output)["securityContext"],
        json!({"privileged": false})
    );
    let harmless = pod("securityContext: {runAsUser: 1, <<: {runAsUser: 2}}");
    assert_eq!(render(DENY, &harmless).unwrap(), harmless);
}

#[test]
fn a_string_key_never_becomes_a_merge_key() {
    for key in ["'<<'", "!!str <<", "*key "] {
        let text = pod(&format!(
            "securityContext: {{a: &key <<, {key}: {{privileged: true}}}}"
        ));
        let output = render(MIRROR, &text).unwrap();
        assert!(output.contains("\"<<\":"), "{output}");
        assert_eq!(render(DENY, &output).unwrap(), output);
    }
}

#[test]
fn aliases_and_merges_that_helm_tokenizes_differently_are_refused() {
    for (context, expected) in [
        ("{?<<: {privileged: true}}", "ambiguous `?`"),
        (
            "\n      a: &k:true x\n      b: &k privileged\n      <<: {*k:true}",
            "invalid anchor name",
        ),
    ] {
        let refusal = render(DENY, &pod(&format!("securityContext: {context}"))).unwrap_err();
        assert!(refusal.contains(expected), "{refusal}");
    }
}

#[test]
fn tagged_values_are_resolved() {
    let output = render(
        MIRROR,
        &pod("name: a").replace("nginx", "!!binary cmVkaXM="),
    )
    .unwrap();
    assert_eq!(container(&output)["image"], "mirror.test/library/redis");
    let refusal = render(
        "deny: [{name: a, required: [{path: container.resources}]}]",
        &pod("resources: !!null ''"),
    )
    .unwrap_err();
    assert!(refusal.contains("resources` is missing"), "{refusal}");
}

#[test]
fn a_legacy_line_break_cannot_hide_a_field() {
    for line_break in ['\u{85}', '\u{2028}', '\u{2029}'] {
        let text = pod(&format!(
            "# comment{line_break}    securityContext: {{privileged: true}}"
        ));
        assert!(render(DENY, &text).unwrap_err().contains("as a line break"));
        let quoted = pod(&format!("name: \"a{line_break}b\""));
        assert_eq!(render(DENY, &quoted).unwrap(), quoted);
    }
}

#[test]
fn helm_only_syntax_is_accepted_and_lookalikes_are_untouched() {
    let lookalikes = "\n    a: '[-] \\'\n    b: x]#y]#z [-]\n    c: \"#fff \\\\'\"\n    d: |\n      \"\\'\"# [-]";
    for (written, meaning) in [
        ("[\n\t{\n\t\ta: \"b\tc\"}\n\t]", json!([{"a": "b\tc"}])),
        ("[&k a, {*k: b*k:c}]", json!(["a", {"a": "b*k:c"}])),
        ("[cat, -]", json!(["cat", "-"])),
        ("[-, --, {a: -}]", json!(["-", "--", {"a": "-"}])),
        ("[\"it\\'s\"]", json!(["it's"])),
        ("\"a\"# comment", json!("a")),
        ("['#a']# comment", json!(["#a"])),
        ("|-# comment\n      a", json!("a")),
    ] {
        let text = pod(&format!("args: {written}{lookalikes}"));
        assert_eq!(render(DENY, &text).as_ref(), Ok(&text));
        let output = render(MIRROR, &text).unwrap();
        assert_eq!(container(&output)["args"], meaning);
        assert_eq!(container(&output)["image"], "mirror.test/library/nginx");
        assert!(
            written.contains('&') || output.contains(lookalikes),
            "{output}"
        );
        assert_eq!(render(MIRROR, &output).unwrap(), output);
        assert_denied(&format!(
            "{text}    securityContext: {{privileged: true}}\n"
        ));
    }
}

#[test]
fn every_item_of_a_long_list_is_rewritten_and_reported() {
    let list = format!(
        "apiVersion: v1\nkind: PodList\nitems:\n{}",
        "- args: [-]\n".repeat(5_000)
    );
    assert_eq!(
        render("labels: [{set: {a: b}}]", &list)
            .unwrap()
            .matches("a: b\n")
            .count(),
        5_000
    );
    assert_eq!(
        render("deny: [{name: all}]", &list)
            .unwrap_err()
            .matches("rule `all`")
            .count(),
        5_000
    );
}

#[test]
fn policy_errors_name_the_field_in_plain_words() {
    let policies = [
        "annotations: [{set: {note: }}]",
        "labels: {set: {a: b}}",
        "images: [a]",
        "labels: [{set: {a: [b]}}]",
        "labels: [{set: {a: b}, podTemplates: maybe}]",
        "placement: [{tolerations: [{tolerationSeconds: long}]}]",
        "deny: [{advice: a}]",
        "keep: []\nkeep: []",
        "keep: []\n---\ndeny: []",
        "keep: [",
    ];
    insta::assert_snapshot!(
        policies
            .map(|policy| Policy::read(policy).unwrap_err().to_string())
            .join("\n")
    );
}
