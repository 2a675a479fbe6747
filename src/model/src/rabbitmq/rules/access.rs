//! Rules for authentication and for the values that come from Secrets.

use super::configuration::{is_extended, is_under};
use crate::rabbitmq::configuration::{RESERVED, SECTIONS};
use crate::rabbitmq::values::Values;
use crate::rules::Rule;
use crate::rules::shared::{accepted, one_if, refused};

/// Whether a setting lets the internal user log in with its password.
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

pub(super) const HOOK_CAN_LOG_IN: Rule<Values> = Rule {
    id: "hook-can-log-in",
    allowed: "settings that let the internal user midships log in with its password",
    hint: "add the internal backend, as in auth_backends.2: internal, and do not restrict \
        midships to loopback; upgrades and rollbacks need that user",
    check: |subject| {
        let configuration = &subject.values.tuning.configuration;
        let is_backend = |key: &String| key.starts_with("auth_backends.");
        let has_internal = configuration
            .keys()
            .any(|key| is_backend(key) && admits_internal_user(subject.values, key));
        configuration
            .iter()
            .flat_map(|(key, value)| {
                let wrong = (is_backend(key) && !has_internal)
                    || (key == "loopback_users.midships" && value.to_string() == "true");
                one_if(wrong, &format!("tuning.configuration.{key}"), key)
            })
            .collect()
    },
    template: r#"{{- $all := .Values.tuning.configuration }}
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

pub(super) const SECRET_SETTINGS_ARE_VALID: Rule<Values> = Rule {
    id: "secret-settings-are-valid",
    allowed: "a rabbitmq.conf key that the chart does not manage and that is set only once",
    hint: "correct the key, or remove its other entry",
    check: |subject| {
        let tuning = &subject.values.tuning;
        let mut seen: Vec<_> = tuning.configuration.keys().collect();
        let mut violations = Vec::new();
        for (index, setting) in tuning.secret_configuration.iter().enumerate() {
            let key = &setting.key;
            let exists = is_extended(subject.values) || is_under(key, SECTIONS);
            let wrong = !exists || is_under(key, RESERVED) || seen.contains(&key);
            let path = format!("tuning.secretConfiguration[{index}].key");
            violations.extend(one_if(wrong, &path, key));
            seen.push(key);
        }
        violations
    },
    template: r#"{{- $seen := keys .Values.tuning.configuration }}
{{- range $index, $_ := .Values.tuning.secretConfiguration }}
{{- $exists := or $.Values.server.image.repository $.Values.server.pod.volumeMounts (regexMatch (include "<< chart >>.knownKeys" $) .key) }}
{{- if or (not $exists) (regexMatch (include "<< chart >>.reservedKeys" $) .key) (has .key $seen) }}
tuning.secretConfiguration[{{ $index }}].key|{{ .key }}
{{- end }}
{{- $seen = append $seen .key }}
{{- end }}"#,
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

pub(super) const USERS_HAVE_ONE_LOGIN: Rule<Values> = Rule {
    id: "users-have-one-login",
    allowed: "a user with either secretName or passwordless",
    hint: "set secretName to a Secret with the password, or set only passwordless to true",
    check: |subject| {
        let users = subject.values.topology.users.iter().enumerate();
        users
            .flat_map(|(index, user)| {
                let path = format!("topology.users[{index}].secretName");
                let found = if user.passwordless { "both" } else { "neither" };
                one_if(
                    user.secret_name.is_empty() != user.passwordless,
                    &path,
                    found,
                )
            })
            .collect()
    },
    template: r#"{{- range $index, $_ := .Values.topology.users }}
{{- if eq (empty .secretName) (empty .passwordless) }}
topology.users[{{ $index }}].secretName|{{ empty .passwordless | ternary "neither" "both" }}
{{- end }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(r#"{"topology":{"users":[{"name":"CN=a","passwordless":true}]}}"#),
        refused(
            r#"{"topology":{"users":[{"name":"a"}]}}"#,
            &["topology.users[0].secretName"],
        ),
    ],
};

pub(super) const DEFINITIONS_HAVE_ONE_SOURCE: Rule<Values> = Rule {
    id: "definitions-have-one-source",
    allowed: "empty when topology.definitions.secretName is set",
    hint: "keep the file in either a Secret or a ConfigMap",
    check: |subject| {
        let file = &subject.values.topology.definitions;
        let wrong = !file.secret_name.is_empty() && !file.config_map_name.is_empty();
        one_if(
            wrong,
            "topology.definitions.configMapName",
            &file.config_map_name,
        )
    },
    template: r"{{- if and .Values.topology.definitions.secretName .Values.topology.definitions.configMapName }}
topology.definitions.configMapName|{{ .Values.topology.definitions.configMapName }}
{{- end }}",
    sections: &[""],
    examples: &[
        accepted(r#"{"topology":{"definitions":{"configMapName":"a"}}}"#),
        refused(
            r#"{"topology":{"definitions":{"secretName":"a","configMapName":"a"}}}"#,
            &["topology.definitions.configMapName"],
        ),
    ],
};

pub(super) const INTER_NODE_TLS_HAS_CERTIFICATES: Rule<Values> = Rule {
    id: "inter-node-tls-has-certificates",
    allowed: "false without tls.secretName",
    hint: "set tls.secretName to a Secret with tls.crt, tls.key and ca.crt",
    check: |subject| {
        let tls = &subject.values.tls;
        one_if(
            tls.inter_node && tls.secret_name.is_empty(),
            "tls.interNode",
            true,
        )
    },
    template: r"{{- if and .Values.tls.interNode (empty .Values.tls.secretName) }}
tls.interNode|true
{{- end }}",
    sections: &[""],
    examples: &[
        accepted(r#"{"tls":{"secretName":"tls","interNode":true}}"#),
        refused(r#"{"tls":{"interNode":true}}"#, &["tls.interNode"]),
    ],
};
