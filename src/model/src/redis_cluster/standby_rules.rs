//! Rules about `replication` in `redis-cluster`, whose fields the values struct lacks.

use crate::redis::replication::{CONFIRMATIONS_MATCH_ROLE, ROLE};
use crate::redis::version::Version;
use crate::rules::prelude::*;

/// Builds example values for a rule's tests from a `replication.role`, extra `replication` fields
/// and extra top-level fields. The source is a fixed S3 bucket.
macro_rules! site {
    ($role:literal, $replication:literal, $others:literal) => {
        concat!(
            r#"{"replication":{"role":""#,
            $role,
            r#"","source":{"s3":{"bucket":"backups","secretName":"keys"}}"#,
            $replication,
            "}",
            $others,
            "}"
        )
    };
}

/// Whether `$field` has the same value in `replication.source` and in `backup.destination`.
macro_rules! is_shared {
    ($field:literal) => {
        text(concat!("replication.source.", $field))
            .equals(&text(concat!("backup.destination.", $field)))
    };
}

const HAS_ROLE: Bool = ROLE.is("None").not();
const VERSION: Text = text("version");
const MODE: Text = text("persistence.mode");

const SITES_RECORD_SEPARATELY: Rule = Rule {
    id: "sites-record-separately",
    allowed: "a prefix other than replication.source.prefix when both sites share the storage and the release name",
    hint: "give each site its own backup.destination.prefix, such as east and west, or set replication.primaryRelease",
    check: reject(text("backup.destination.prefix"))
        .when(&[
            ROLE.is("Standby"),
            is_set("backup.enabled"),
            is_set("replication.primaryRelease").not(),
            is_shared!("type"),
            is_shared!("prefix"),
            text("backup.destination.type").is("S3").select(
                &all(&[is_shared!("s3.bucket"), is_shared!("s3.endpoint")]),
                &is_shared!("claimName"),
            ),
        ])
        .because(&["replication.source.prefix"]),
    sections: &[""],
    examples: &[
        accepted(site!(
            "Standby",
            "",
            r#","backup":{"enabled":true,"destination":{"prefix":"west","s3":{"bucket":"backups","secretName":"keys"}}}"#
        )),
        refused(
            site!(
                "Standby",
                "",
                r#","backup":{"enabled":true,"destination":{"s3":{"bucket":"backups","secretName":"keys"}}}"#
            ),
            &["backup.destination.prefix"],
        ),
    ],
};

const CONFIRMATIONS: Rule = Rule {
    examples: &[
        accepted(site!("Primary", r#","forcePromotion":true"#, "")),
        refused(
            site!("Standby", r#","forcePromotion":true"#, ""),
            &["replication.forcePromotion"],
        ),
        refused(
            site!("Primary", r#","discardLocalData":true"#, ""),
            &["replication.discardLocalData"],
        ),
    ],
    ..CONFIRMATIONS_MATCH_ROLE
};

const PROMOTION_TIME_IS_FORCED: Rule = Rule {
    id: "promotion-time-is-forced",
    allowed: "empty, unless replication.forcePromotion is true",
    hint: "a promotion to a time leaves out later writes: set replication.forcePromotion to true, or clear the time",
    check: reject(text("replication.promoteAt"))
        .when(&[
            is_set("replication.promoteAt"),
            is_set("replication.forcePromotion").not(),
        ])
        .because(&["replication.forcePromotion"]),
    sections: &[""],
    examples: &[
        accepted(site!(
            "Primary",
            r#","forcePromotion":true,"promoteAt":"2026-01-31T14:02:30Z""#,
            ""
        )),
        refused(
            site!("Standby", r#","promoteAt":"2026-01-31T14:02:30Z""#, ""),
            &["replication.promoteAt"],
        ),
    ],
};

const ROLE_IS_POSSIBLE: Rule = Rule {
    id: "site-role-is-possible",
    allowed: "None, unless the version is 7.0 or later",
    hint: "upgrade the servers first, or set it to None",
    check: reject(ROLE)
        .when(&[
            HAS_ROLE,
            VERSION.is_in(&[
                Version::Redis5_0.name(),
                Version::Redis6_0.name(),
                Version::Redis6_2.name(),
            ]),
        ])
        .because(&["version"]),
    sections: &[""],
    examples: &[
        accepted(site!("Standby", "", r#","version":"Redis 7.0""#)),
        refused(
            site!("Standby", "", r#","version":"Redis 6.2""#),
            &["replication.role"],
        ),
    ],
};

const STANDBY_KEEPS_ITS_DATA: Rule = Rule {
    id: "standby-keeps-its-data",
    allowed: "any mode but None on a standby",
    hint: "choose another persistence.mode; a promotion restarts the servers from their files",
    check: reject(MODE)
        .when(&[ROLE.is("Standby"), MODE.is("None")])
        .because(&["replication.role"]),
    sections: &[""],
    examples: &[
        accepted(site!("None", "", r#","persistence":{"mode":"None"}"#)),
        refused(
            site!("Standby", "", r#","persistence":{"mode":"None"}"#),
            &["persistence.mode"],
        ),
    ],
};

const ROLE_CAN_RESTART_SERVERS: Rule = Rule {
    id: "site-role-can-restart-servers",
    allowed: "any optional command but SHUTDOWN while replication.role is set",
    hint: "a role change restarts the servers with SHUTDOWN; deny it to applications in the rules of authentication.users",
    check: each(
        "tuning.disabledCommands",
        &reject(ITEM).when(&[HAS_ROLE, ITEM.uppercase().is("SHUTDOWN")]),
    )
    .because(&["replication.role"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"tuning":{"disabledCommands":["SHUTDOWN"]}}"#),
        refused(
            site!(
                "Primary",
                "",
                r#","tuning":{"disabledCommands":["shutdown"]}"#
            ),
            &["tuning.disabledCommands[0]"],
        ),
    ],
};

pub(super) const RULES: &[Rule] = &[
    SITES_RECORD_SEPARATELY,
    CONFIRMATIONS,
    PROMOTION_TIME_IS_FORCED,
    ROLE_IS_POSSIBLE,
    STANDBY_KEEPS_ITS_DATA,
    ROLE_CAN_RESTART_SERVERS,
];
