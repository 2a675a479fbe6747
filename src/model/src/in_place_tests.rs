//! Which changes of TLS and of the controllers a release can make in place.

use serde_json::json;

use crate::change::ChangeEffect;

/// Whether a change is refused. Each side lists the values that differ from the defaults.
fn is_refused(
    chart: &str,
    old: &[(&str, serde_json::Value)],
    new: &[(&str, serde_json::Value)],
) -> bool {
    let model = crate::charts::model(chart).unwrap();
    let description = model.description().unwrap();
    let mut values = description.defaults().clone();
    let [old, new] = [old, new].map(|changes| {
        for (pointer, value) in changes {
            *values.pointer_mut(pointer).unwrap() = value.clone();
        }
        values.clone()
    });
    let changes = model.assess(&old, &new, &description).changes;
    changes.iter().any(|it| it.effect == ChangeEffect::Refused)
}

#[test]
fn tls_between_servers_changes_only_across_a_stop() {
    let (secret, stop) = (("/tls/secretName", json!("a")), ("/stopped", json!(true)));
    for (chart, start, change) in [
        ("redis-sentinel", vec![], secret.clone()),
        ("redis-cluster", vec![], secret.clone()),
        (
            "redis-cluster",
            vec![secret.clone()],
            ("/tls/secretName", json!("")),
        ),
        ("rabbitmq", vec![secret], ("/tls/interNode", json!(true))),
    ] {
        assert!(is_refused(chart, &start, std::slice::from_ref(&change)));
        assert!(!is_refused(chart, &start, &[change.clone(), stop.clone()]));
        let stopped = [start, vec![stop.clone()]].concat();
        assert!(!is_refused(
            chart,
            &stopped,
            &[change, ("/stopped", json!(false))]
        ));
    }
}

#[test]
fn a_stop_does_not_help_while_other_servers_need_the_old_settings() {
    let (secret, stop) = (("/tls/secretName", json!("a")), ("/stopped", json!(true)));
    let (both, controllers) = (
        [secret, stop.clone()],
        ("/controllers/enabled", json!(true)),
    );
    assert!(is_refused(
        "redis",
        &[("/replication/role", json!("Primary"))],
        &both
    ));
    assert!(is_refused(
        "rocketmq",
        &[("/nameServers/source", json!("Release"))],
        &both
    ));
    assert!(is_refused(
        "rocketmq",
        std::slice::from_ref(&controllers),
        &both
    ));
    assert!(!is_refused("rocketmq", &[controllers, stop], &both));
}

#[test]
fn controllers_are_enabled_alone_and_without_a_rename() {
    let model = crate::charts::model("rocketmq").unwrap();
    let description = model.description().unwrap();
    let values = |(enabled, naming, groups): (bool, &str, u32)| {
        let mut values = description.defaults().clone();
        values["controllers"]["enabled"] = json!(enabled);
        values["controllers"]["count"] = json!(if enabled { 5 } else { 3 });
        values["brokers"]["naming"] = json!(naming);
        values["brokers"]["groups"] = json!(groups);
        values
    };
    for (old, new, expected) in [
        ((false, "Auto", 2), (true, "Roles", 2), None),
        ((false, "Auto", 2), (false, "Roles", 2), None),
        (
            (false, "Auto", 2),
            (true, "Auto", 2),
            Some("controllers.enabled"),
        ),
        (
            (false, "Auto", 2),
            (true, "Roles", 3),
            Some("brokers.groups"),
        ),
        ((true, "Roles", 2), (true, "Roles", 3), None),
        (
            (true, "Roles", 2),
            (true, "Auto", 2),
            Some("brokers.naming"),
        ),
        (
            (true, "Auto", 2),
            (true, "Roles", 2),
            Some("brokers.naming"),
        ),
        (
            (true, "Roles", 2),
            (false, "Roles", 2),
            Some("controllers.enabled"),
        ),
    ] {
        let changes = model
            .assess(&values(old), &values(new), &description)
            .changes;
        let refused = changes.iter().find(|it| it.effect == ChangeEffect::Refused);
        assert_eq!(
            refused.map(|it| it.path.as_str()),
            expected,
            "{old:?} {new:?}"
        );
    }
}
