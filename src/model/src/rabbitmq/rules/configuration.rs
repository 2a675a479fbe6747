//! Rules for `rabbitmq.conf` settings and plugins.

use crate::rabbitmq::configuration::{RESERVED, SECTIONS};
use crate::rabbitmq::plugins::BUNDLED;
use crate::rules::prelude::*;

/// Whether a custom image or a volume can provide plugins, and keys, that the official image lacks.
pub(super) const IS_EXTENDED: Bool = any(&[
    is_set("server.image.repository"),
    is_set("server.pod.volumeMounts"),
]);

const IS_BUNDLED: Bool = all(&[
    ITEM.starts_with(&["rabbitmq_"]),
    ITEM.trim_prefix(&literal("rabbitmq_"))
        .is_under(&literal(BUNDLED)),
]);

pub(super) const CONFIGURATION_IS_NOT_OWNED: Rule = Rule {
    id: "configuration-is-not-owned",
    allowed: "keys that the chart does not manage",
    hint: "remove the key; cluster formation, listeners and the hook Jobs depend on it",
    check: each_entry(
        "tuning.configuration",
        &reject(KEY).when(&[KEY.is_under(&literal(RESERVED))]),
    ),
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

pub(super) const CONFIGURATION_KEYS_EXIST: Rule = Rule {
    id: "configuration-keys-exist",
    allowed: "a rabbitmq.conf key",
    hint: "correct the key, because a node with an unknown key does not start; setting \
        server.image.repository skips this check",
    check: each_entry(
        "tuning.configuration",
        &reject(KEY).when(&[IS_EXTENDED.not(), KEY.is_under(&literal(SECTIONS)).not()]),
    ),
    sections: &[""],
    examples: &[
        accepted(r#"{"tuning":{"configuration":{"a":1}},"server":{"image":{"repository":"a"}}}"#),
        refused(
            r#"{"tuning":{"configuration":{"heart_beat":30}}}"#,
            &["tuning.configuration.heart_beat"],
        ),
    ],
};

pub(super) const CONFIGURATION_HAS_VALUES: Rule = Rule {
    id: "configuration-has-values",
    allowed: "a non-empty value",
    hint: "set a value or remove the key",
    check: each_entry(
        "tuning.configuration",
        &report("{entry}", literal("no value")).when(&[ENTRY_VALUE.is_blank()]),
    ),
    sections: &[""],
    examples: &[
        accepted(r#"{"tuning":{"configuration":{"heartbeat":0}}}"#),
        refused(
            r#"{"tuning":{"configuration":{"heartbeat":" "}}}"#,
            &["tuning.configuration.heartbeat"],
        ),
    ],
};

pub(super) const PLUGINS_EXIST: Rule = Rule {
    id: "plugins-exist",
    allowed: "a plugin of the official image, such as rabbitmq_mqtt, other than peer discovery",
    hint: "correct the name; for a community plugin, set server.image.repository to an \
        image that contains it",
    check: each(
        "plugins",
        &reject(ITEM).when(&[IS_EXTENDED.not(), IS_BUNDLED.not()]),
    ),
    sections: &[""],
    examples: &[
        accepted(r#"{"plugins":["rabbitmq_shovel"]}"#),
        refused(r#"{"plugins":["rabbitmq_mqtt","shovel"]}"#, &["plugins[1]"]),
    ],
};
