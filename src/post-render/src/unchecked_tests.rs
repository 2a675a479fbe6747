//! Tests of the warnings about values that a deny rule does not catch.

use crate::{Policy, PostRenderer};

fn warnings(rule: &str, stream: &str) -> Vec<String> {
    let policy = Policy::read(&format!("deny: [{{name: a, {rule}}}]")).unwrap();
    let renderer = PostRenderer::new(policy, None, None);
    assert!(renderer.render(stream.into()).is_ok(), "{stream}");
    renderer
        .mistakes(stream.as_bytes())
        .into_iter()
        .map(|it| it.message)
        .collect()
}

#[test]
fn an_empty_required_value_passes_with_a_warning() {
    for (value, count) in [
        ("{}", 1),
        ("[]", 1),
        ("''", 1),
        ("\"\"", 1),
        ("{a: ''}", 0),
        ("0", 0),
    ] {
        let stream = format!("apiVersion: a.test/v1\nkind: Cache\nspec:\n  owner: {value}\n");
        let found = warnings("required: [{path: spec.owner}]", &stream);
        assert_eq!(found.len(), count, "{value}: {found:?}");
    }
}

#[test]
fn a_refused_image_of_a_custom_resource_passes_with_a_warning() {
    for (spec, count) in [
        ("{image: 'old/a:1'}", 1),
        (
            "{imageName: 'old/a:1', pools: [{exporterImage: 'old/b:1'}]}",
            2,
        ),
        ("{image: 'new/a:1', imagePullPolicy: Always}", 0),
    ] {
        let stream = format!("apiVersion: a.test/v1\nkind: Cache\nspec: {spec}\n");
        for rule in [
            "images: {forbidden: ['old/*']}",
            "images: {allowed: ['new/*']}",
        ] {
            assert_eq!(warnings(rule, &stream).len(), count, "{rule} {spec}");
        }
    }
}
