//! The condition for metadata backups.

use super::Values;
use crate::rules::Rule;
use crate::rules::shared::{accepted, because, one_if, refused};

pub(super) const NEEDS_BROKERS: Rule<Values> = Rule {
    id: "backup-needs-brokers",
    allowed: "backup and restore only in a release with brokers",
    hint: "enable it in the brokers' release, which also covers the name servers' KV config",
    check: |subject| {
        let values = subject.values;
        let check = |path, is_enabled: bool| {
            one_if(
                is_enabled && !values.brokers.enabled,
                path,
                "true without brokers",
            )
        };
        let violations = [
            check("backup.enabled", values.backup.enabled),
            check("restore.enabled", values.restore.enabled),
        ];
        because(violations.concat(), &["brokers.enabled"])
    },
    template: r"{{- if and .Values.<< section >>.enabled (not .Values.brokers.enabled) }}
<< section >>.enabled|true without brokers
{{- end }}",
    sections: &["backup", "restore"],
    examples: &[
        accepted(r#"{"restore":{"enabled":true,"source":{"type":"PVC","claimName":"a"}}}"#),
        refused(
            r#"{"brokers":{"enabled":false},"restore":{"enabled":true,"source":{"type":"PVC","claimName":"a"}}}"#,
            &["restore.enabled"],
        ),
    ],
};
