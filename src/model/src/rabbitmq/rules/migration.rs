//! Rules for the migration from another cluster.

use crate::rules::prelude::*;

const IS_ENABLED: Bool = is_set("migration.enabled");
const PLUGINS: ListKeyIndex = ListKeyIndex {
    name: "plugins",
    list: "plugins",
    key: ITEM,
};

pub(super) const HAS_SHOVELS: Rule = Rule {
    id: "migration-has-shovels",
    allowed: "a migration with the plugin rabbitmq_shovel_management",
    hint: "add rabbitmq_shovel_management to plugins",
    check: report("plugins", literal("no rabbitmq_shovel_management"))
        .when(&[
            IS_ENABLED,
            PLUGINS
                .contains(&literal("rabbitmq_shovel_management"))
                .not(),
        ])
        .because(&["migration.enabled"]),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"plugins":["rabbitmq_shovel_management"],
            "migration":{"enabled":true,"managementUrl":"http://old:15672","secretName":"old"}}"#,
        ),
        refused(
            r#"{"migration":{"enabled":true,"managementUrl":"http://old:15672","secretName":"old"}}"#,
            &["plugins"],
        ),
    ],
};

const URL: Text = text("migration.{section}");

pub(super) const HAS_CA: Rule = Rule {
    id: "migration-has-ca",
    allowed: "an https or amqps URL only with the source's CA",
    hint: "set migration.tlsSecretName to a Secret with the CA in ca.crt, even if it is a public CA",
    check: reject(URL)
        .when(&[
            IS_ENABLED,
            URL.starts_with(&["https:", "amqps:"]),
            is_set("migration.tlsSecretName").not(),
        ])
        .because(&["migration.tlsSecretName"]),
    sections: &["managementUrl", "amqpUrl"],
    examples: &[
        accepted(
            r#"{"plugins":["rabbitmq_shovel_management"],"migration":{"enabled":true,
            "managementUrl":"https://old:15671","secretName":"old","tlsSecretName":"ca"}}"#,
        ),
        refused(
            r#"{"plugins":["rabbitmq_shovel_management"],"migration":{"enabled":true,
            "managementUrl":"http://old:15672","amqpUrl":"amqps://old","secretName":"old"}}"#,
            &["migration.amqpUrl"],
        ),
    ],
};

const ON_UNINSTALL: Text = text("persistence.storage.onUninstall");

pub(super) const KEEPS_VOLUMES: Rule = Rule {
    id: "migration-keeps-volumes",
    allowed: "Retain while messages are moved, because Helm or Flux may uninstall a failed release",
    hint: "set persistence.storage.onUninstall to Retain until the migration is disabled",
    check: reject(ON_UNINSTALL)
        .when(&[
            IS_ENABLED,
            is_set("migration.moveMessages"),
            text("persistence.storage.mode").is("StorageClass"),
            ON_UNINSTALL.is("Delete"),
        ])
        .because(&["migration.moveMessages"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"persistence":{"storage":{"onUninstall":"Delete"}}}"#),
        refused(
            r#"{"plugins":["rabbitmq_shovel_management"],"persistence":{"storage":{"onUninstall":"Delete"}},
            "migration":{"enabled":true,"managementUrl":"http://old:15672","secretName":"old","moveMessages":true}}"#,
            &["persistence.storage.onUninstall"],
        ),
    ],
};
