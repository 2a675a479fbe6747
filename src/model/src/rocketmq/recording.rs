//! The broker settings that keep state outside the commit log, where a continuous backup cannot see it.

use crate::backup::rules::with_destination;
use crate::rules::prelude::*;

/// Broker properties that must not be `true` for a continuous backup.
const SWITCHES: [&str; 8] = [
    "enableDLegerCommitLog",
    "enableLmq",
    "forceVerifyPropCRC",
    "indexRocksDBEnable",
    "popConsumerKVServiceEnable",
    "rocksdbCQDoubleWriteEnable",
    "timerRocksDBEnable",
    "transRocksDBEnable",
];
/// Broker properties that must have one of the [`DEFAULTS`].
const CHOICES: [&str; 2] = ["configManagerVersion", "storeType"];
const DEFAULTS: [&str; 2] = ["v1", "default"];
/// This property must be empty. A plugin such as tiered storage keeps messages that the commit log no longer has.
const PLUGIN: &str = "messageStorePlugIn";

/// Whether a broker with this setting supports continuous backup and restoring from one.
#[must_use]
pub fn is_recordable(key: &str, value: &str) -> bool {
    let value = value.to_lowercase();
    if CHOICES.contains(&key) {
        DEFAULTS.contains(&&*value)
    } else if key == PLUGIN {
        value.is_empty()
    } else {
        !SWITCHES.contains(&key) || value != "true"
    }
}

const VALUE: Text = ENTRY_VALUE.lowercase();

pub(crate) const STORE_IS_RECORDABLE: Rule = Rule {
    id: "store-is-recordable",
    allowed: "the default store, without RocksDB, light queues or tiered storage, while backup.continuous.enabled is true",
    hint: "set backup.continuous.enabled to false, or use a release without this key",
    check: each_entry(
        "brokers.configuration",
        &reject(KEY).when(&[
            is_set("backup.enabled"),
            is_set("backup.continuous.enabled"),
            any(&[
                all(&[KEY.is_in(&SWITCHES), VALUE.is("true")]),
                all(&[KEY.is_in(&CHOICES), VALUE.is_in(&DEFAULTS).not()]),
                all(&[KEY.is(PLUGIN), VALUE.is("").not()]),
            ]),
        ]),
    )
    .because(&["backup.continuous.enabled"]),
    sections: &[""],
    examples: &[
        accepted(with_destination!(
            r#""continuous":{"enabled":true}"#,
            r#","brokers":{"configuration":{"storeType":"default","timerRocksDBEnable":false}}"#
        )),
        refused(
            with_destination!(
                r#""continuous":{"enabled":true}"#,
                r#","brokers":{"configuration":{"messageStorePlugIn":"tiered","popConsumerKVServiceEnable":true,"storeType":"defaultRocksDB"}}"#
            ),
            &[
                "brokers.configuration.messageStorePlugIn",
                "brokers.configuration.popConsumerKVServiceEnable",
                "brokers.configuration.storeType",
            ],
        ),
    ],
};

pub(crate) const DRILL_HAS_RECORDING: Rule = Rule {
    id: "drill-has-recording",
    allowed: "false, unless backup.continuous.enabled is true",
    hint: "enable the continuous backup, which is what the drill restores",
    check: report("backup.drill.enabled", literal("true"))
        .when(&[
            is_set("backup.enabled"),
            is_set("backup.drill.enabled"),
            is_set("backup.continuous.enabled").not(),
        ])
        .because(&["backup.continuous.enabled"]),
    sections: &[""],
    examples: &[
        accepted(with_destination!(
            r#""continuous":{"enabled":true},"drill":{"enabled":true}"#
        )),
        refused(
            with_destination!(r#""drill":{"enabled":true}"#),
            &["backup.drill.enabled"],
        ),
    ],
};
