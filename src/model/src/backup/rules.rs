//! Validation rules of the `backup` section, for every chart that has it.

use crate::rules::Rule;
use crate::rules::checks::custom;
use crate::rules::schedule::{descending, descending_template};
use crate::rules::shared::{accepted, refused};

/// Example values with backups enabled, more `backup` fields, and optionally more top-level fields.
macro_rules! with_destination {
    ($backup:literal $(, $root:literal)?) => {
        concat!(r#"{"backup":{"enabled":true,"destination":{"type":"PVC","claimName":"backups"},"#, $backup, "}", $($root,)? "}")
    };
}
pub(crate) use with_destination;

/// Requires ascending cron ranges, because Kubernetes rejects a CronJob with a descending one.
pub(crate) const SCHEDULES_ASCEND: Rule = Rule {
    id: "backup-schedule-ranges-ascend",
    allowed: "cron ranges from a lower to a higher value",
    hint: "split a range that wraps around, such as 22-2, into 22-23,0-2",
    check: custom(
        |subject| {
            Some(
                ["backup.schedule", "backup.drill.schedule"]
                    .map(|path| descending(subject.values, path))
                    .concat(),
            )
        },
        concat!(
            descending_template!("(.Values.backup).schedule", "backup.schedule"),
            "\n",
            descending_template!("((.Values.backup).drill).schedule", "backup.drill.schedule"),
        ),
    ),
    sections: &[""],
    examples: &[
        accepted(with_destination!(r#""schedule":"""#)),
        refused(
            with_destination!(r#""schedule":"0 22-2 * * *""#),
            &["backup.schedule"],
        ),
    ],
};
