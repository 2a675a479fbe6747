//! Rules for `rabbitmq.conf` settings and plugins.

use crate::description::is_within;
use crate::rabbitmq::configuration::{RESERVED, SECTIONS};
use crate::rabbitmq::plugins::BUNDLED;
use crate::rabbitmq::values::Values;
use crate::rules::Rule;
use crate::rules::shared::{accepted, one_if, refused, refused_keys};

/// Whether a custom image or a volume can provide plugins, and keys, that the official image lacks.
pub(super) fn is_extended(values: &Values) -> bool {
    !values.server.image.repository.is_empty() || !values.server.pod.volume_mounts.is_empty()
}

pub(super) fn is_under(key: &str, prefixes: &str) -> bool {
    prefixes.split(' ').any(|prefix| is_within(key, prefix))
}

pub(super) const CONFIGURATION_IS_NOT_OWNED: Rule<Values> = Rule {
    id: "configuration-is-not-owned",
    allowed: "keys that the chart does not manage",
    hint: "remove the key; cluster formation, listeners and the hook Jobs depend on it",
    check: |subject| {
        refused_keys("tuning", &subject.values.tuning.configuration, |key| {
            is_under(key, RESERVED)
        })
    },
    template: r#"{{- range $key, $_ := .Values.tuning.configuration }}
{{- if regexMatch (include "<< chart >>.reservedKeys" $) $key }}
tuning.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(r#"{"tuning":{"configuration":{"default_users.a.tags":"monitoring"}}}"#),
        refused(
            r#"{"tuning":{"configuration":{"default_user":"a","listeners.tcp.1":1}}}"#,
            &[
                "tuning.configuration.default_user",
                "tuning.configuration.listeners.tcp.1",
            ],
        ),
    ],
};

pub(super) const CONFIGURATION_KEYS_EXIST: Rule<Values> = Rule {
    id: "configuration-keys-exist",
    allowed: "a rabbitmq.conf key",
    hint: "correct the key, because a node with an unknown key does not start; setting \
        server.image.repository skips this check",
    check: |subject| {
        refused_keys("tuning", &subject.values.tuning.configuration, |key| {
            !is_extended(subject.values) && !is_under(key, SECTIONS)
        })
    },
    template: r#"{{- range $key, $_ := .Values.tuning.configuration }}
{{- if not (or $.Values.server.image.repository $.Values.server.pod.volumeMounts (regexMatch (include "<< chart >>.knownKeys" $) $key)) }}
tuning.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(r#"{"tuning":{"configuration":{"a":1}},"server":{"image":{"repository":"a"}}}"#),
        refused(
            r#"{"tuning":{"configuration":{"heart_beat":30}}}"#,
            &["tuning.configuration.heart_beat"],
        ),
    ],
};

pub(super) const CONFIGURATION_HAS_VALUES: Rule<Values> = Rule {
    id: "configuration-has-values",
    allowed: "a non-empty value",
    hint: "set a value or remove the key",
    check: |subject| {
        subject
            .values
            .tuning
            .configuration
            .iter()
            .flat_map(|(key, value)| {
                let path = format!("tuning.configuration.{key}");
                one_if(value.to_string().trim().is_empty(), &path, "no value")
            })
            .collect()
    },
    template: r"{{- range $key, $value := .Values.tuning.configuration }}
{{- if not (toString $value | trim) }}
tuning.configuration.{{ $key }}|no value
{{- end }}
{{- end }}",
    sections: &[""],
    examples: &[
        accepted(r#"{"tuning":{"configuration":{"heartbeat":0}}}"#),
        refused(
            r#"{"tuning":{"configuration":{"heartbeat":" "}}}"#,
            &["tuning.configuration.heartbeat"],
        ),
    ],
};

pub(super) const PLUGINS_EXIST: Rule<Values> = Rule {
    id: "plugins-exist",
    allowed: "a plugin of the official image, such as rabbitmq_mqtt, other than peer discovery",
    hint: "correct the name; for a community plugin, set server.image.repository to an \
        image that contains it",
    check: |subject| {
        subject
            .values
            .plugins
            .iter()
            .enumerate()
            .flat_map(|(index, plugin)| {
                let name = plugin.strip_prefix("rabbitmq_").unwrap_or_default();
                let exists = is_extended(subject.values) || is_under(name, BUNDLED);
                one_if(!exists, &format!("plugins[{index}]"), plugin)
            })
            .collect()
    },
    template: r#"{{- range $index, $plugin := .Values.plugins }}
{{- if not (or $.Values.server.image.repository $.Values.server.pod.volumeMounts (regexMatch (include "<< chart >>.bundledPlugins" $) $plugin)) }}
plugins[{{ $index }}]|{{ $plugin }}
{{- end }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(r#"{"plugins":["rabbitmq_shovel"]}"#),
        refused(r#"{"plugins":["rabbitmq_mqtt","shovel"]}"#, &["plugins[1]"]),
    ],
};
