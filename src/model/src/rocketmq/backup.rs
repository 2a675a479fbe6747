//! The rule that metadata backups and restores need a release with brokers.

use crate::rules::prelude::*;

pub(super) const NEEDS_BROKERS: Spec = Spec {
    id: "backup-needs-brokers",
    allowed: "backup and restore only in a release with brokers",
    hint: "enable it in the brokers' release, which also covers the name servers' KV config",
    check: report("{section}.enabled", literal("true without brokers"))
        .when(&[is_set("{section}.enabled"), is_set("brokers.enabled").not()])
        .because(&["brokers.enabled"]),
    sections: &["backup", "restore"],
    examples: &[
        accepted(r#"{"restore":{"enabled":true,"source":{"type":"PVC","claimName":"a"}}}"#),
        refused(
            r#"{"brokers":{"enabled":false},"restore":{"enabled":true,"source":{"type":"PVC","claimName":"a"}}}"#,
            &["restore.enabled"],
        ),
    ],
};
