//! Keys and defaults whose effect in the source differs from that of the field with the same name.

use midships_import::KeyImportStatus::{Changed, NotNeeded, Unsupported};
use serde_json::json;

use crate::{imported, try_import};

const RABBITMQ: &str = "auth: {existingPasswordSecret: login}\n";

fn bitnami(rest: &str) -> crate::Outcome {
    imported(&format!("{RABBITMQ}{rest}"))
}

fn operator(spec: &str) -> String {
    format!("{{kind: RabbitmqCluster, metadata: {{name: bus}}, spec: {spec}}}")
}

#[test]
fn lost_defaults_count_like_keys() {
    imported("master: {count: 1}").unsupported(&["replica.replicaCount (default)"]);
}

#[test]
fn paths_and_credentials_in_erlang_terms_are_withheld() {
    for terms in [
        r#"{cacertfile, "/opt/bitnami/ca.pem"}"#,
        r#"{passcode, "s3cr3t"}"#,
    ] {
        bitnami(&format!("advancedConfiguration: '[{{a, [{terms}]}}].'"))
            .unsupported(&["advancedConfiguration"]);
    }
    bitnami("extraConfiguration: auth_http.user_path = https://a/u?key=s3cr3t")
        .advises("tuning.secretConfiguration", true);
    for variable in [
        "{name: DSN, value: 'u:s3cr3t@tcp(db)/x'}",
        "{name: CHAT_WEBHOOK_URL, value: 'https://a/s3cr3t'}",
    ] {
        bitnami(&format!("extraEnvVars: [{variable}]")).unsupported(&["extraEnvVars"]);
    }
}

#[test]
fn ldap_keeps_its_plugin_and_its_authorization() {
    bitnami("extraConfiguration: auth_backends.1 = ldap")
        .has("plugins: [rabbitmq_auth_backend_ldap]");
    for (version, backend) in [("chart-8.32.2", "ldap"), ("chart-12.0.0", "internal")] {
        let text = format!("{RABBITMQ}ldap: {{enabled: true, servers: [a]}}");
        let outcome = try_import(&[&text], |options| {
            options.source_version = Some(version.into());
        })
        .unwrap();
        assert_eq!(
            outcome.values["tuning"]["configuration"]["auth_backends.1.authz"],
            backend
        );
    }
}

#[test]
fn wider_access_is_reported() {
    bitnami("extraConfiguration: management.tcp.ip = 127.0.0.1")
        .unsupported(&["extraConfiguration[management.tcp.ip]"]);
    imported("auth: {tls: {enabled: true, existingSecret: a, sslOptionsVerify: verify_peer, failIfNoPeerCert: false}}")
        .unsupported(&["auth.tls.sslOptionsVerify"]);
    let text = "{architecture: standalone, master: {service: {type: LoadBalancer}}, networkPolicy: {allowExternal: false}}";
    try_import(&[text], |options| options.release = Some("a".into()))
        .unwrap()
        .reports("networkPolicy.allowExternal", Unsupported);
}

#[test]
fn both_tls_ports_of_sentinel_are_named() {
    imported("{sentinel: {enabled: true}, tls: {enabled: true, existingSecret: a}}")
        .advises("26380", true);
}

#[test]
fn the_operators_watermark_leaves_headroom() {
    imported(&operator("{image: 'rabbitmq:3.13.7'}")).has("tuning.memoryPercent: 32");
    imported(&operator("{resources: {limits: {memory: 4Gi}}, rabbitmq: {additionalConfig: vm_memory_high_watermark.relative = 0.9}}"))
        .has("tuning.memoryPercent: 72")
        .reports("spec.rabbitmq.additionalConfig[vm_memory_high_watermark.relative]", Changed);
}

#[test]
fn the_default_vhost_has_the_default_queue_type() {
    imported(&operator(
        r#"{rabbitmq: {additionalConfig: "default_vhost = a\ndefault_queue_type = quorum"}}"#,
    ))
    .has("topology.vhosts: [{name: a, defaultQueueType: quorum}]");
}

#[test]
fn the_operators_default_user_is_the_administrator() {
    try_import(
        &[
            &operator("{}"),
            "users: [{name: default_user_a, password_hash: s3cr3t}]",
        ],
        |_| {},
    )
    .unwrap()
    .has("{authentication.username: default_user_a, topology: null}");
}

#[test]
fn a_shovel_from_an_exchange_asks_for_no_secret() {
    imported("parameters: [{component: shovel, vhost: /, name: a, value: {src-exchange: amq.topic, dest-queue: q}}]")
        .unsupported(&["parameters"])
        .advises("Create the Secret", false);
}

#[test]
fn an_ot_cluster_keeps_the_images_settings() {
    imported("{kind: RedisCluster, metadata: {name: a}, spec: {storage: {volumeClaimTemplate: {spec: {storageClassName: a}}}, redisConfig: {additionalRedisConfig: b}}}")
        .has("{shards.requireFullCoverage: false, shards.nodeTimeoutMilliseconds: 5000, persistence.mode: Snapshots}")
        .reports("spec.redisConfig.additionalRedisConfig", NotNeeded);
}

#[test]
fn spotahome_applies_settings_one_by_one() {
    imported("{kind: RedisFailover, metadata: {name: a}, spec: {sentinel: {customConfig: [parallel-syncs 2]}, redis: {customConfig: [save 9 1, save 5 2]}}}")
        .has("{sentinels.downAfterMilliseconds: 30000, persistence.savePoints: [{seconds: 5, changes: 2}]}")
        .advises("scale its operator to zero", true);
}

#[test]
fn an_export_that_kubernetes_cannot_store_keeps_what_fits() {
    for (count, length) in [(3_500, 300), (3_000, 96)] {
        // The second export fits in a ConfigMap, but compresses too little for Helm's Secret.
        let key = |index: u64| {
            (0..length / 8)
                .map(|part| {
                    format!(
                        "{:08x}",
                        (index * 97 + part + 1)
                            .wrapping_mul(0x9e37_79b9_7f4a_7c15)
                            .rotate_left(17)
                            .wrapping_mul(index | 1)
                            >> 32
                    )
                })
                .collect::<Vec<_>>()
                .concat()
        };
        let bindings: Vec<_> = (0..count).map(|index| json!({"source": "amq.topic", "vhost": "/", "destination": "a", "routing_key": key(index)})).collect();
        imported(&json!({"rabbit_version": "4.1.3", "queues": [{"name": "a", "vhost": "/"}], "bindings": bindings}).to_string())
            .unsupported(&["bindings"])
            .has("topology.queues: [{name: a, vhost: /, type: classic}]");
    }
}

#[test]
fn pasted_text_is_named_as_the_cause() {
    for (text, cause) in [
        ("```yaml\nmaster: {}\n```", "Markdown"),
        ("master:\n\u{a0}\u{a0}count: 1", "non-breaking space"),
    ] {
        let error = try_import(&[text], |_| {}).err().unwrap().to_string();
        assert!(error.contains(cause), "{error}");
    }
}
