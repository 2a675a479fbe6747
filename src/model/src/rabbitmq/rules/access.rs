//! Rules for authentication and for the values that come from Secrets.

use super::configuration::IS_EXTENDED;
use crate::rabbitmq::configuration::{RESERVED, SECTIONS};
use crate::rabbitmq::values::Values;
use crate::rules::prelude::*;
use crate::rules::shared::one_if;

const SETTING: Text = text("{item}.key");
const IS_PASSWORDLESS: Bool = is_set("{item}.passwordless");

/// Whether the authentication backend in the `rabbitmq.conf` setting `key` lets a user of
/// RabbitMQ's internal database log in with a password.
fn admits_internal_user(values: &Values, key: &str) -> bool {
    let backend = |key: &str| {
        let value = values.tuning.configuration.get(key);
        value.map(ToString::to_string).unwrap_or_default()
    };
    let is_internal = |key| backend(key).ends_with("internal");
    let is_cached = backend(key).ends_with("cache")
        && [
            "auth_cache.cached_backend",
            "auth_cache.cached_backend.authn",
        ]
        .into_iter()
        .any(is_internal);
    !key.contains(".authz") && (is_internal(key) || is_cached)
}

pub(super) const HOOK_CAN_LOG_IN: Rule = Rule {
    id: "hook-can-log-in",
    allowed: "settings that let the internal user midships log in with its password",
    hint: "add the internal backend, as in auth_backends.2: internal, and do not restrict \
        midships to loopback; upgrades and rollbacks need that user",
    check: custom(
        |subject| {
            let values: &Values = subject.typed()?;
            let configuration = &values.tuning.configuration;
            let is_backend = |key: &String| key.starts_with("auth_backends.");
            let has_internal = configuration
                .keys()
                .any(|key| is_backend(key) && admits_internal_user(values, key));
            Some(
                configuration
                    .iter()
                    .flat_map(|(key, value)| {
                        let wrong = (is_backend(key) && !has_internal)
                            || (key == "loopback_users.midships" && value.to_string() == "true");
                        one_if(wrong, &format!("tuning.configuration.{key}"), key)
                    })
                    .collect(),
            )
        },
        r#"{{- $all := .Values.tuning.configuration }}
{{- $isCached := or (get $all "auth_cache.cached_backend" | toString | hasSuffix "internal") (get $all "auth_cache.cached_backend.authn" | toString | hasSuffix "internal") }}
{{- $hasInternal := false }}
{{- range $key, $value := $all }}
{{- if and (hasPrefix "auth_backends." $key) (not (contains ".authz" $key)) }}
{{- $hasInternal = or $hasInternal (toString $value | hasSuffix "internal") (and $isCached (toString $value | hasSuffix "cache")) }}
{{- end }}
{{- end }}
{{- range $key, $value := $all }}
{{- if or (and (hasPrefix "auth_backends." $key) (not $hasInternal)) (and (eq $key "loopback_users.midships") (eq (toString $value) "true")) }}
tuning.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}"#,
    ),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"tuning":{"configuration":{"auth_backends.1":"ldap",
            "auth_backends.2":"rabbit_auth_backend_internal"}}}"#,
        ),
        accepted(
            r#"{"tuning":{"configuration":{"auth_backends.1":"cache",
            "auth_cache.cached_backend":"internal"}}}"#,
        ),
        refused(
            r#"{"tuning":{"configuration":{"auth_backends.1.authn":"ldap",
            "auth_backends.1.authz":"internal","loopback_users.midships":true}}}"#,
            &[
                "tuning.configuration.auth_backends.1.authn",
                "tuning.configuration.auth_backends.1.authz",
                "tuning.configuration.loopback_users.midships",
            ],
        ),
    ],
};

pub(super) const SECRET_SETTINGS_ARE_VALID: Rule = Rule {
    id: "secret-settings-are-valid",
    allowed: "a rabbitmq.conf key that the chart does not manage and that is set only once",
    hint: "correct the key, or remove its other entry",
    check: each_keyed(
        "tuning.secretConfiguration",
        SETTING,
        &reject(SETTING).when(&[any(&[
            IS_REPEATED,
            json("tuning.configuration").has_key(&SETTING),
            SETTING.is_under(&literal(RESERVED)),
            any(&[IS_EXTENDED, SETTING.is_under(&literal(SECTIONS))]).not(),
        ])]),
    ),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"tuning":{"secretConfiguration":[
            {"key":"management.oauth_client_secret","secretName":"a"}]}}"#,
        ),
        refused(
            r#"{"tuning":{"secretConfiguration":[{"key":"default_pass","secretName":"a"}]}}"#,
            &["tuning.secretConfiguration[0].key"],
        ),
    ],
};

pub(super) const USERS_HAVE_ONE_LOGIN: Rule = Rule {
    id: "users-have-one-login",
    allowed: "a user with either secretName or passwordless",
    hint: "set secretName to a Secret with the password, or set only passwordless to true",
    check: each(
        "topology.users",
        &report(
            "{item}.secretName",
            IS_PASSWORDLESS.select(&literal("both"), &literal("neither")),
        )
        .when(&[is_set("{item}.secretName").equals(&IS_PASSWORDLESS)]),
    ),
    sections: &[""],
    examples: &[
        accepted(r#"{"topology":{"users":[{"name":"CN=a","passwordless":true}]}}"#),
        refused(
            r#"{"topology":{"users":[{"name":"a"}]}}"#,
            &["topology.users[0].secretName"],
        ),
    ],
};

pub(super) const DEFINITIONS_HAVE_ONE_SOURCE: Rule = Rule {
    id: "definitions-have-one-source",
    allowed: "empty when topology.definitions.secretName is set",
    hint: "keep the file in either a Secret or a ConfigMap",
    check: reject(text("topology.definitions.configMapName")).when(&[
        is_set("topology.definitions.secretName"),
        is_set("topology.definitions.configMapName"),
    ]),
    sections: &[""],
    examples: &[
        accepted(r#"{"topology":{"definitions":{"configMapName":"a"}}}"#),
        refused(
            r#"{"topology":{"definitions":{"secretName":"a","configMapName":"a"}}}"#,
            &["topology.definitions.configMapName"],
        ),
    ],
};

pub(super) const INTER_NODE_TLS_HAS_CERTIFICATES: Rule = Rule {
    id: "inter-node-tls-has-certificates",
    allowed: "false without tls.secretName",
    hint: "set tls.secretName to a Secret with tls.crt, tls.key and ca.crt",
    check: reject(is_set("tls.interNode"))
        .when(&[is_set("tls.interNode"), is_set("tls.secretName").not()]),
    sections: &[""],
    examples: &[
        accepted(r#"{"tls":{"secretName":"tls","interNode":true}}"#),
        refused(r#"{"tls":{"interNode":true}}"#, &["tls.interNode"]),
    ],
};

pub(super) const INGRESS_HAS_TLS: Rule = Rule {
    id: "ingress-has-tls",
    allowed: "a certificate, because requests to the management UI carry passwords",
    hint: "set it, or set ingress.allowPlaintext to true if TLS is terminated elsewhere",
    check: report("ingress.tlsSecretName", literal("no value")).when(&[
        is_set("ingress.enabled"),
        is_set("ingress.tlsSecretName").not(),
        is_set("ingress.allowPlaintext").not(),
    ]),
    sections: &[""],
    examples: &[
        accepted(r#"{"ingress":{"enabled":true,"host":"a.example","tlsSecretName":"a"}}"#),
        accepted(r#"{"ingress":{"enabled":true,"host":"a.example","allowPlaintext":true}}"#),
        refused(
            r#"{"ingress":{"enabled":true,"host":"a.example"}}"#,
            &["ingress.tlsSecretName"],
        ),
    ],
};
