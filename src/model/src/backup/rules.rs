//! Validation rules of the `backup` section, for every chart that has it.

use serde::Serialize;

use crate::rules::schedule::{descending, descending_template};
use crate::rules::select::select;
use crate::rules::shared::{accepted, refused};
use crate::rules::{Rule, RuleInput, Violation};

/// Example values with backups enabled, more `backup` fields, and optionally more top-level fields.
macro_rules! with_destination {
    ($backup:literal $(, $root:literal)?) => {
        concat!(r#"{"backup":{"enabled":true,"destination":{"type":"PVC","claimName":"backups"},"#, $backup, "}", $($root,)? "}")
    };
}
pub(crate) use with_destination;

/// Requires ascending cron ranges, because Kubernetes rejects a CronJob with a descending one. Build `check` from [`descending_ranges`].
#[must_use]
pub(crate) const fn ranges_ascend<V>(check: fn(&RuleInput<V>) -> Vec<Violation>) -> Rule<V> {
    Rule {
        id: "backup-schedule-ranges-ascend",
        allowed: "cron ranges from a lower to a higher value",
        hint: "split a range that wraps around, such as 22-2, into 22-23,0-2",
        check,
        template: concat!(
            descending_template!("(.Values.backup).schedule", "backup.schedule"),
            "\n",
            descending_template!("((.Values.backup).drill).schedule", "backup.drill.schedule"),
        ),
        sections: &[""],
        examples: const {
            &[
                accepted(with_destination!(r#""schedule":"""#)),
                refused(
                    with_destination!(r#""schedule":"0 22-2 * * *""#),
                    &["backup.schedule"],
                ),
            ]
        },
    }
}

/// [`ranges_ascend`] for any chart with a `backup` section.
pub(crate) const fn schedules_ascend<V: Serialize>() -> Rule<V> {
    ranges_ascend(|subject| {
        let backup = select(subject.values, "backup");
        let schedule = backup["schedule"].as_str().unwrap_or_default();
        descending_ranges(schedule, backup["drill"]["schedule"].as_str())
    })
}

/// Reports descending cron ranges in the backup schedule and, if the chart has one, in the schedule
/// of the restore drill.
#[must_use]
pub(crate) fn descending_ranges(backup: &str, drill: Option<&str>) -> Vec<Violation> {
    let mut violations = descending("backup.schedule", backup);
    violations.extend(descending(
        "backup.drill.schedule",
        drill.unwrap_or_default(),
    ));
    violations
}
