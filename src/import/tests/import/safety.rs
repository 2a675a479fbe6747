//! The guarantees that `try_import` asserts, on careless input.

use midships_import::SourceFormat;
use serde_json::{Value, json};

use crate::{imported, try_import, yaml};

#[test]
fn passwords_in_free_text_are_withheld() {
    imported(r#"
        auth: {password: s3cr3t-0, acl: {enabled: true, users: [{username: app, password: s3cr3t-1}]}}
        commonConfiguration: "masterauth s3cr3t-2\nuser a on >s3cr3t-3\ns3cr3t-4\nrename-command CONFIG s3cr3t-5\nrequirepass=s3cr3t x"
        extraDeploy: [{kind: Secret, stringData: {a: s3cr3t-6}}]
        master:
          password:s3cr3t: 1
          extraFlags: ["--requirepass 'a --s3cr3t b'", --masterauth, s3cr3t-7]
          podAnnotations: {checks: '{"password": "s3cr3t-8"}', copy: s3cr3t-0, team: web}
          extraEnvVars: [{name: DB_PASS, value: s3cr3t-9}, {name: PEER, value: 'redis://:s3cr3t@a'}, {name: TZ, value: UTC}]
          sidecars: [{name: a, image: b, args: [-a, s3cr3t]}]"#)
    .has("server.pod: {annotations: {team: web}, env: [{name: TZ, value: UTC}]}");
    imported(r#"
        auth: {erlangCookie: s3cr3t-0}
        extraConfiguration: "default_pass = s3cr3t-1\nmanagement.oauth_client_secret = s3cr3t-2"
        advancedConfiguration: '[{rabbitmq_auth_backend_ldap, [{other_bind, {"cn=a", "s3cr3t-3"}}]}].'"#)
    .unsupported(&["advancedConfiguration"]);
}

#[test]
fn syntax_errors_give_the_line_without_quoting_it() {
    for value in [
        "*s3cr3t",
        "@s3cr3t",
        "{{ s3cr3t }}",
        "s3cr3t: a",
        "!s3cr3t!a b",
        "\"s3cr3t\\q\"",
    ] {
        let error = try_import(&[&format!("auth:\n  password: {value}\n")], |_| {})
            .err()
            .unwrap();
        assert!(error.to_string().starts_with("0.yaml: line 2: "), "{error}");
    }
}

fn pointers(value: &Value, prefix: &str) -> Vec<String> {
    let fields = value.as_object().into_iter().flatten();
    fields
        .flat_map(|(name, value)| {
            let pointer = format!("{prefix}/{name}");
            [pointers(value, &pointer), vec![pointer]].concat()
        })
        .collect()
}

#[test]
fn a_nonsensical_value_anywhere_is_unsupported_and_the_rest_stays_valid() {
    let base = yaml(
        "
        sentinel: {enabled: true, quorum: 2}
        auth: {existingSecret: login}
        replica: {replicaCount: 3, resources: {limits: {memory: 1Gi}}, persistence: {size: 8Gi}}",
    );
    for pointer in pointers(&base, "") {
        for wrong in [json!(-1), json!("${A B}"), json!([{"a": 1}])] {
            let mut values = base.clone();
            *values.pointer_mut(&pointer).unwrap() = wrong;
            let outcome = try_import(&[&values.to_string()], |options| {
                options.from = Some(SourceFormat::BitnamiRedis);
            })
            .unwrap();
            assert!(
                !outcome.report.is_complete(),
                "{values}\n{}",
                outcome.report
            );
        }
    }
}
