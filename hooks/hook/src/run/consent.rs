//! Limits the `discard…` fields, which allow data loss, to the Helm change that set them.
//!
//! A field allows a scale-in to delete data in every Job that Helm runs. It allows the loss of
//! other data only in the change that turns it on, and in retries of that change within a day. The
//! lease records that change and the pods that were down then, because the post-upgrade Job cannot
//! see the previous values.

use std::collections::{BTreeMap, BTreeSet};

use midships_engine::journal::hash;
use midships_engine::remedy::Remedy::{Reapply, Upgrade};
use midships_engine::step::{Moment, Problem};
use midships_model::view::ReleaseValues;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::families;
use crate::families::registration::DataLossOptInField;

/// The lease key with the state of the chart's data loss field: [`OFF`], [`USED`] or the hash of
/// the values that turned it on.
pub(crate) const MARK: &str = "consent";
/// The lease key that stores the [`DataLossConsentScope`]. It is separate from [`MARK`], because older hook
/// versions compare that key's whole value.
const SCOPE: &str = "consentScope";
/// How long a retry counts as the same change.
const VALIDITY: Moment = 24 * 3_600_000;
const OFF: &str = "off";
const USED: &str = "used";

/// The `discard…` fields of a chart.
pub(crate) fn fields(chart: &str) -> impl Iterator<Item = &'static DataLossOptInField> {
    families::chart(chart)
        .into_iter()
        .flat_map(|chart| chart.discard_fields)
}

/// The event that started a run, as far as consent to data loss depends on it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum RunOrigin<'a> {
    /// The pre-upgrade hook, with the currently applied values if they are known.
    Upgrade(Option<&'a Value>),
    /// The pre-rollback hook.
    Rollback,
    /// A hook that runs after the apply.
    Applied,
    /// An action or self-healing.
    Other,
}

/// The inputs of the consent decision other than the values.
pub(crate) struct DataLossConsentInputs<'a> {
    /// Reads a key of the lease.
    pub mark: &'a dyn Fn(&str) -> Option<String>,
    pub now: Moment,
    /// The server pods that are missing or not ready.
    pub down: BTreeSet<String>,
}

/// The state of the release when the change recorded in [`MARK`] gave its consent.
#[derive(Debug, Default, Deserialize, Serialize)]
struct DataLossConsentScope {
    given: Moment,
    down: BTreeSet<String>,
    /// The sizes of the release, as read by [`DataLossOptInField::sizes`], that the running servers
    /// may still have. They are used to recognize a scale-in.
    sizes: [Option<u64>; 2],
}

/// The data loss that the `discard…` fields allow in one run.
#[derive(Debug, Default)]
pub(crate) struct DataLossConsent {
    /// The pods whose data the user has agreed to lose: those that were down when the chart's
    /// `discard…` field was turned on. `None` if the field allows no more than a scale-in.
    pub given_up: Option<BTreeSet<String>>,
    /// The `discard…` fields that are on but must have no effect in this run, by JSON pointer. Each
    /// maps to the "off" value that the operations see instead.
    pub withheld: BTreeMap<String, Value>,
    /// The lease keys that this run must write, with their values.
    pub marks: Vec<(&'static str, String)>,
    /// The `discard…` fields that are on, but whose effect is limited in this run.
    limited: Vec<(&'static DataLossOptInField, Value)>,
}

impl DataLossConsent {
    /// Determines which data loss this run may cause, from its values and the consent recorded in
    /// the lease.
    pub(crate) fn of(
        chart: &str,
        values: &Value,
        origin: RunOrigin<'_>,
        found: &DataLossConsentInputs<'_>,
    ) -> Self {
        let (mut consent, is_helm) = (Self::default(), !matches!(origin, RunOrigin::Other));
        for field in fields(chart) {
            if field.covers_loss && is_helm {
                let (mark, scope) = next_mark(field, values, origin, found);
                let stored = serde_json::to_string(&scope).unwrap_or_default();
                consent.given_up = (![OFF, USED].contains(&mark.as_str())).then_some(scope.down);
                // Write the details of the consent (`SCOPE`) before the key that identifies it
                // (`MARK`), so that a new consent is never paired with the details of an old one.
                consent.marks = vec![(SCOPE, stored), (MARK, mark)];
            }
            let Some(setting) = field
                .setting(values)
                .filter(|_| !(field.covers_loss && consent.given_up.is_some()))
            else {
                continue;
            };
            if !(field.covers_scale_in && is_helm) {
                let off = if setting.is_string() {
                    "".into()
                } else {
                    false.into()
                };
                consent.withheld.insert(field.pointer(), off);
            }
            if field.covers_loss || !is_helm {
                consent.limited.push((field, setting.clone()));
            }
        }
        // A `discard…` field that is in effect applies only to the pods that were down when it was
        // turned on. The run may still be refused because of another group, so list the field for
        // `explain` too.
        let active = fields(chart).filter(|field| {
            field.covers_loss && field.covers_scale_in && consent.given_up.is_some()
        });
        consent
            .limited
            .extend(active.map(|field| (field, true.into())));
        consent
    }

    /// Explains why a `discard…` field that is already on has not helped, if `problem` advises
    /// setting it.
    pub(crate) fn explain(&self, problem: &Problem) -> Option<String> {
        let advises = |(field, setting): &&(&DataLossOptInField, Value)| {
            problem.remedy.contains(field.path)
                && setting
                    .as_str()
                    .is_none_or(|text| problem.remedy.contains(text))
        };
        let (field, _) = self.limited.iter().find(advises)?;
        let path = field.path;
        Some(if field.covers_loss {
            format!(
                "`{path}` is set already, but it gives up only data that was lost before the upgrade that turns it on. For a later loss, \
                 {Upgrade} with it off, which may fail, and then with it on"
            )
        } else {
            format!(
                "`{path}` is set already, but it applies only to the hooks of an upgrade. To use it, {Reapply}"
            )
        })
    }

    /// The new value of the lease key [`MARK`] after the post-upgrade operations have succeeded,
    /// which records the consent as used. `None` if the key stays unchanged.
    pub(crate) fn mark_after_use(&self) -> Option<&'static str> {
        self.given_up.as_ref().map(|_| USED)
    }
}

fn next_mark(
    field: &DataLossOptInField,
    values: &Value,
    origin: RunOrigin<'_>,
    found: &DataLossConsentInputs<'_>,
) -> (String, DataLossConsentScope) {
    let sizes = |values: &Value| (field.sizes)(ReleaseValues::of(values));
    let (stored, change) = ((found.mark)(MARK), hash(&values.to_string()));
    let previous: Option<DataLossConsentScope> =
        (found.mark)(SCOPE).and_then(|text| serde_json::from_str(&text).ok());
    let is_scale_in = |before: [Option<u64>; 2]| {
        sizes(values)
            .iter()
            .zip(before)
            .any(|(now, before)| *now < before)
    };
    let mut scope = DataLossConsentScope {
        sizes: sizes(values),
        ..DataLossConsentScope::default()
    };
    let is_asked = match origin {
        RunOrigin::Upgrade(Some(applied)) => {
            // Keep the larger of the old and the new sizes, because this upgrade may never be
            // applied.
            scope.sizes =
                std::array::from_fn(|index| scope.sizes[index].max(sizes(applied)[index]));
            if field.setting(applied) == field.setting(values) {
                // The field is already on in the applied values. That is new consent only if these
                // same values were applied with the hooks skipped, so that the lease still records
                // the field as off.
                stored.as_deref() == Some(OFF)
                    && applied == values
                    && previous.as_ref().is_some_and(|it| !is_scale_in(it.sizes))
            } else {
                !is_scale_in(sizes(applied))
            }
        }
        _ => false,
    };
    let is_retry = |it: &DataLossConsentScope| {
        stored.as_ref() == Some(&change) && found.now < it.given + VALIDITY
    };
    match (origin, previous.filter(is_retry)) {
        _ if field.setting(values).is_none() => (OFF.to_owned(), scope),
        (RunOrigin::Upgrade(_) | RunOrigin::Applied, Some(earlier)) => (change, earlier),
        _ if is_asked => {
            (scope.given, scope.down) = (found.now, found.down.clone());
            (change, scope)
        }
        _ => (USED.to_owned(), scope),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// A lease, a clock, and the pods that are down.
    #[derive(Default)]
    struct Release {
        marks: BTreeMap<&'static str, String>,
        now: Moment,
        down: &'static str,
    }

    impl Release {
        fn run(&mut self, chart: &str, values: &Value, origin: RunOrigin<'_>) -> DataLossConsent {
            let found = DataLossConsentInputs {
                mark: &|key| self.marks.get(key).cloned(),
                now: self.now,
                down: [self.down.to_owned()].into(),
            };
            let consent = DataLossConsent::of(chart, values, origin, &found);
            self.marks.extend(consent.marks.clone());
            consent
        }
    }

    /// Runs both Jobs of an upgrade, and returns whether each may give up data.
    fn upgrade(release: &mut Release, old: &Value, new: &Value, succeeds: bool) -> [bool; 2] {
        [RunOrigin::Upgrade(Some(old)), RunOrigin::Applied].map(|origin| {
            let consent = release.run("rocketmq", new, origin);
            let used = consent
                .mark_after_use()
                .filter(|_| succeeds && matches!(origin, RunOrigin::Applied));
            release
                .marks
                .extend(used.map(|mark| (MARK, mark.to_owned())));
            consent.given_up.is_some()
        })
    }

    fn values(discards: bool, groups: u32, tag: &str) -> Value {
        json!({"brokers": {"discardUnreadMessages": discards, "groups": groups, "image": {"tag": tag}}})
    }

    #[test]
    fn a_loss_is_covered_by_the_change_that_sets_the_field_and_by_its_retries() {
        let (off, on, mut mark) = (
            values(false, 2, "a"),
            values(true, 2, "a"),
            Release::default(),
        );
        assert_eq!(upgrade(&mut mark, &off, &on, false), [true; 2]);
        assert_eq!(upgrade(&mut mark, &on, &on, true), [true; 2], "a retry");
        assert_eq!(
            upgrade(&mut mark, &on, &on, true),
            [false; 2],
            "a later sync"
        );
        assert_eq!(upgrade(&mut mark, &on, &off, false), [false; 2]);
        assert_eq!(
            upgrade(&mut mark, &on, &on, false),
            [true; 2],
            "after an apply without hooks"
        );
        assert_eq!(
            upgrade(&mut mark, &on, &values(true, 2, "b"), true),
            [false; 2],
            "another change"
        );
        assert_eq!(
            upgrade(&mut Release::default(), &on, &on, true),
            [false; 2],
            "left on under an older hook"
        );
    }

    #[test]
    fn a_field_that_is_set_with_a_scale_in_covers_only_that() {
        let (old, new, mut mark) = (
            values(false, 2, "a"),
            values(true, 1, "a"),
            Release::default(),
        );
        assert!(
            Release::default()
                .run("rocketmq", &new, RunOrigin::Upgrade(Some(&old)))
                .withheld
                .is_empty()
        );
        upgrade(&mut mark, &old, &old, true);
        assert_eq!(
            upgrade(&mut mark, &new, &new, false),
            [false; 2],
            "after an apply without hooks"
        );
        assert_eq!(upgrade(&mut mark, &old, &new, false), [false; 2]);
        assert_eq!(upgrade(&mut mark, &new, &new, true), [false; 2]);
    }

    #[test]
    fn a_retry_covers_the_pods_of_the_first_attempt_and_only_for_a_day() {
        let (off, on) = (values(false, 2, "a"), values(true, 2, "a"));
        let mut release = Release {
            down: "first",
            ..Release::default()
        };
        upgrade(&mut release, &off, &on, false);
        (release.down, release.now) = ("second", VALIDITY - 1);
        let retry = release.run("rocketmq", &on, RunOrigin::Upgrade(Some(&on)));
        assert_eq!(retry.given_up, Some(["first".to_owned()].into()));
        release.now = VALIDITY;
        assert_eq!(upgrade(&mut release, &on, &on, false), [false; 2]);
    }

    #[test]
    fn a_confirmation_text_applies_when_it_changes_and_never_to_an_action() {
        let [old, new] = ["a-1", "a-2"].map(|text| json!({"recovery": {"confirmation": text}}));
        let withheld = |origin| Release::default().run("rabbitmq", &new, origin).withheld;
        assert!(withheld(RunOrigin::Upgrade(Some(&old))).is_empty());
        for origin in [RunOrigin::Upgrade(Some(&new)), RunOrigin::Other] {
            assert_eq!(withheld(origin)["/recovery/confirmation"], "");
        }
    }

    #[test]
    fn every_discard_or_force_field_of_a_server_chart_is_limited() {
        fn collect(path: &str, value: &Value, found: &mut Vec<String>) {
            for (key, value) in value.as_object().into_iter().flatten() {
                let path = format!("{path}/{key}");
                found.extend(
                    (key.starts_with("discard") || key.starts_with("force")).then(|| path.clone()),
                );
                collect(&path, value, found);
            }
        }
        for chart in [
            "rocketmq",
            "rabbitmq",
            "redis",
            "redis-sentinel",
            "redis-cluster",
        ] {
            let (mut values, mut found) = (
                midships_model::charts::description(chart)
                    .unwrap()
                    .defaults()
                    .clone(),
                Vec::new(),
            );
            collect("", &values, &mut found);
            // These limit themselves: the standby's agent counts the second as used after one sync, and a standby cannot have the first.
            // The third only narrows `discardUnreadMessages`.
            found.retain(|path| {
                ![
                    "/replication/forcePromotion",
                    "/replication/discardLocalData",
                    "/brokers/discardGroups",
                ]
                .contains(&path.as_str())
            });
            for path in &found {
                *values.pointer_mut(path).unwrap() = json!(true);
            }
            let mut release = Release::default();
            release.run(chart, &values, RunOrigin::Upgrade(Some(&json!({}))));
            let withheld = release.run(chart, &values, RunOrigin::Other).withheld;
            let withheld: Vec<_> = withheld.into_keys().collect();
            found.sort();
            assert_eq!(withheld, found, "{chart}");
        }
    }
}
