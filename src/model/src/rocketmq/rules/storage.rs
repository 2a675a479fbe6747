//! Rules for the volumes of brokers and controllers.

use super::fields::HAS_CONTROLLERS;
use crate::rules::prelude::*;

const MODE: Text = text("{section}.storage.mode");
const SIZE: Text = text("brokers.storage.size");
const FILE_SIZE: Int = int("brokers.commitLogFileMegabytes");
const RETENTION: Text = text("{section}");
const RETENTION_DIFFERS: Bool = RETENTION.equals(&text("brokers.storage.onUninstall")).not();

pub(super) const ELECTED_BROKERS_KEEP_THEIR_IDENTITY: Rule = Rule {
    id: "elected-brokers-keep-their-identity",
    allowed: "StorageClass or HostPath while controllers.enabled is true",
    hint: "set the storage mode to StorageClass; broker IDs and the Raft log must survive pod recreation",
    check: reject(MODE)
        .when(&[HAS_CONTROLLERS, MODE.is("EmptyDir")])
        .because(&["controllers.enabled"]),
    sections: &["brokers", "controllers"],
    examples: &[
        accepted(r#"{"brokers":{"storage":{"mode":"EmptyDir"}}}"#),
        accepted(
            r#"{"controllers":{"enabled":true,"storage":{"mode":"HostPath","hostPath":"/srv"}}}"#,
        ),
        refused(
            r#"{"controllers":{"enabled":true,"storage":{"mode":"EmptyDir"}},"brokers":{"storage":{"mode":"EmptyDir"}}}"#,
            &["brokers.storage.mode", "controllers.storage.mode"],
        ),
    ],
};

pub(super) const CONTROLLERS_ARE_KEPT_LIKE_BROKERS: Rule = Rule {
    id: "controllers-are-kept-like-brokers",
    allowed: "the same as brokers.storage.onUninstall",
    hint: "set controllers.storage.onUninstall and brokers.storage.onUninstall to the same value; elections need the broker IDs on both sets of volumes",
    check: reject(RETENTION)
        .when(&[HAS_CONTROLLERS, RETENTION_DIFFERS])
        .because(&["controllers.enabled", "brokers.storage.onUninstall"]),
    sections: &["controllers.storage.onUninstall"],
    examples: &[
        accepted(
            r#"{"controllers":{"enabled":true,"storage":{"onUninstall":"Delete"}},"brokers":{"storage":{"onScaleIn":"Delete","onUninstall":"Delete"}}}"#,
        ),
        accepted(r#"{"controllers":{"storage":{"onUninstall":"Delete"}}}"#),
        refused(
            r#"{"controllers":{"enabled":true,"storage":{"onUninstall":"Delete"}}}"#,
            &["controllers.storage.onUninstall"],
        ),
    ],
};

pub(super) const BROKER_VOLUMES_ARE_KEPT_ALIKE: Rule = Rule {
    id: "broker-volumes-are-kept-alike",
    allowed: "the same as brokers.storage.onUninstall",
    hint: "set brokers.storage.onScaleIn and brokers.storage.onUninstall to the same value; scale-in deletes a broker's StatefulSet, just as uninstall does",
    check: reject(RETENTION)
        .when(&[RETENTION_DIFFERS])
        .because(&["brokers.storage.onUninstall"]),
    sections: &["brokers.storage.onScaleIn"],
    examples: &[
        accepted(r#"{"brokers":{"storage":{"onScaleIn":"Delete","onUninstall":"Delete"}}}"#),
        refused(
            r#"{"brokers":{"storage":{"onScaleIn":"Delete"}}}"#,
            &["brokers.storage.onScaleIn"],
        ),
    ],
};

pub(super) const COMMIT_LOG_FITS_VOLUME: Rule = Rule {
    id: "commit-log-fits-volume",
    allowed: "files of at most a fifth of brokers.storage.size",
    hint: "raise brokers.storage.size or lower brokers.commitLogFileMegabytes",
    check: report(
        "brokers.commitLogFileMegabytes",
        message!("{} MB on a volume of {}", FILE_SIZE, SIZE),
    )
    .when(&[
        MODE.is("HostPath").not(),
        FILE_SIZE.times(&number(5)).above(&SIZE.mebibytes()),
    ])
    .because(&["brokers.storage.size"]),
    sections: &["brokers"],
    examples: &[
        accepted(r#"{"brokers":{"commitLogFileMegabytes":64,"storage":{"size":"320Mi"}}}"#),
        accepted(r#"{"brokers":{"storage":{"mode":"HostPath","hostPath":"/srv","size":"1Mi"}}}"#),
        refused(
            r#"{"brokers":{"storage":{"size":"4Gi"}}}"#,
            &["brokers.commitLogFileMegabytes"],
        ),
    ],
};
