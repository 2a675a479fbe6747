//! Limits the `discard…` fields to what a Helm change asked for.
//!
//! A field covers a scale-in in every Job that Helm runs. It covers the loss of other data only in the change that turns it on, and in
//! retries of that change. The lease records that change, because the post-upgrade Job cannot see the previous values.

use std::collections::BTreeMap;

use midships_engine::journal::hash;
use midships_engine::remedy::Remedy::{Reapply, Upgrade};
use midships_engine::step::Problem;
use serde_json::Value;

/// The lease key with the state of the chart's field for losses: [`OFF`], [`USED`] or the hash of the values that turned it on.
pub const MARK: &str = "consent";
const OFF: &str = "off";
const USED: &str = "used";

/// A switch, or a confirmation text, that allows deleting data.
#[derive(Debug)]
pub struct Field {
    chart: &'static str,
    /// Its path in the values.
    pub path: &'static str,
    /// Whether it allows a scale-in to delete data.
    pub covers_scale_in: bool,
    /// Whether it allows giving up data after the loss of a volume.
    pub covers_loss: bool,
}

/// The other such fields limit themselves: the standby's agent counts `replication.discardLocalData` as used after one sync, and a
/// standby cannot have `replication.forcePromotion`.
pub const FIELDS: [Field; 5] = [
    Field {
        chart: "rabbitmq",
        path: "recovery.confirmation",
        covers_scale_in: false,
        covers_loss: true,
    },
    Field {
        chart: "rocketmq",
        path: "brokers.discardUnreadMessages",
        covers_scale_in: true,
        covers_loss: true,
    },
    Field {
        chart: "rocketmq",
        path: "brokers.discardDeadLetters",
        covers_scale_in: true,
        covers_loss: false,
    },
    Field {
        chart: "rabbitmq",
        path: "scaleIn.discardMessages",
        covers_scale_in: true,
        covers_loss: false,
    },
    Field {
        chart: "redis-cluster",
        path: "shards.discardLostSlots",
        covers_scale_in: false,
        covers_loss: true,
    },
];

/// A change that lowers one of these values sets the field for that scale-in.
const SIZES: [&str; 2] = ["/brokers/groups", "/brokers/replicasPerGroup"];

impl Field {
    /// Its JSON pointer in the values.
    pub fn pointer(&self) -> String {
        format!("/{}", self.path.replace('.', "/"))
    }

    /// Its value, unless that is false or empty.
    fn setting<'a>(&self, values: &'a Value) -> Option<&'a Value> {
        values
            .pointer(&self.pointer())
            .filter(|value| **value == true || value.as_str().is_some_and(|text| !text.is_empty()))
    }
}

/// The fields of a chart.
pub fn fields(chart: &str) -> impl Iterator<Item = &'static Field> {
    FIELDS.iter().filter(move |field| field.chart == chart)
}

/// What started a run.
#[derive(Clone, Copy, Debug)]
pub enum Origin<'a> {
    /// Helm, before it replaces these values, if they are known.
    Upgrade(Option<&'a Value>),
    /// Helm, before it returns to an older revision.
    Rollback,
    /// Helm, after the apply.
    Applied,
    /// An action or self-healing.
    Other,
}

/// What the `discard…` fields allow in one run.
#[derive(Debug, Default)]
pub struct Consent {
    /// Whether the chart's field allows giving up data that no scale-in removes.
    pub covers_loss: bool,
    /// The JSON pointers of the fields that are on and allow nothing, each with the value that the operations get instead.
    pub withheld: BTreeMap<String, Value>,
    /// The new [`MARK`], if this run decides it.
    pub mark: Option<String>,
    /// The fields that are on and do not allow all that they could.
    limited: Vec<(&'static Field, Value)>,
}

impl Consent {
    /// Decides from the run's values and the stored [`MARK`].
    pub fn of(chart: &str, values: &Value, origin: Origin<'_>, stored: Option<&str>) -> Self {
        let (mut consent, is_helm) = (Self::default(), !matches!(origin, Origin::Other));
        for field in fields(chart) {
            if field.covers_loss && is_helm {
                let mark = next_mark(field, values, origin, stored);
                consent.covers_loss = ![OFF, USED].contains(&mark.as_str());
                consent.mark = Some(mark);
            }
            let Some(setting) = field
                .setting(values)
                .filter(|_| !(field.covers_loss && consent.covers_loss))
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
        consent
    }

    /// Explains why a field that is on has not helped, if `problem` advises setting it.
    pub fn explain(&self, problem: &Problem) -> Option<String> {
        let advises = |(field, setting): &&(&Field, Value)| {
            problem.remedy.contains(field.path)
                && setting
                    .as_str()
                    .is_none_or(|text| problem.remedy.contains(text))
        };
        let (field, _) = self.limited.iter().find(advises)?;
        let path = field.path;
        Some(if field.covers_loss {
            format!(
                "`{path}` is set already, but it gives up lost data only in the upgrade that turns it on. To use it, {Upgrade} with \
                 it off, which may fail, and then with it on"
            )
        } else {
            format!(
                "`{path}` is set already, but it applies only to the hooks of an upgrade. To use it, {Reapply}"
            )
        })
    }

    /// The [`MARK`] after the post-upgrade operations have succeeded, if it changes.
    pub fn mark_after_use(&self) -> Option<&'static str> {
        self.covers_loss.then_some(USED)
    }
}

fn next_mark(field: &Field, values: &Value, origin: Origin<'_>, stored: Option<&str>) -> String {
    if field.setting(values).is_none() {
        return OFF.to_owned();
    }
    let change = hash(&values.to_string());
    let is_retry = stored == Some(change.as_str());
    let is_asked = match origin {
        Origin::Upgrade(Some(applied)) if field.setting(applied) != field.setting(values) => {
            let size = |values: &Value, pointer| values.pointer(pointer).and_then(Value::as_u64);
            !SIZES
                .iter()
                .any(|pointer| size(values, pointer) < size(applied, pointer))
        }
        // The same values were applied without hooks.
        Origin::Upgrade(Some(applied)) => is_retry || (stored == Some(OFF) && applied == values),
        Origin::Upgrade(None) | Origin::Applied => is_retry,
        Origin::Rollback | Origin::Other => false,
    };
    if is_asked { change } else { USED.to_owned() }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Runs both Jobs of an upgrade, and returns whether each may give up data.
    fn upgrade(mark: &mut Option<String>, old: &Value, new: &Value, succeeds: bool) -> [bool; 2] {
        [Origin::Upgrade(Some(old)), Origin::Applied].map(|origin| {
            let consent = Consent::of("rocketmq", new, origin, mark.as_deref());
            let used = consent
                .mark_after_use()
                .filter(|_| succeeds && matches!(origin, Origin::Applied));
            *mark = used.map(str::to_owned).or(consent.mark);
            consent.covers_loss
        })
    }

    fn values(discards: bool, groups: u32, tag: &str) -> Value {
        json!({"brokers": {"discardUnreadMessages": discards, "groups": groups, "image": {"tag": tag}}})
    }

    #[test]
    fn a_loss_is_covered_by_the_change_that_sets_the_field_and_by_its_retries() {
        let (off, on, mut mark) = (values(false, 2, "a"), values(true, 2, "a"), None);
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
            upgrade(&mut None, &on, &on, true),
            [false; 2],
            "left on under an older hook"
        );
    }

    #[test]
    fn a_field_that_is_set_with_a_scale_in_covers_only_that() {
        let (old, new, mut mark) = (
            values(false, 2, "a"),
            values(true, 1, "a"),
            Some(OFF.to_owned()),
        );
        assert!(
            Consent::of("rocketmq", &new, Origin::Upgrade(Some(&old)), None)
                .withheld
                .is_empty()
        );
        assert_eq!(upgrade(&mut mark, &old, &new, false), [false; 2]);
        assert_eq!(upgrade(&mut mark, &new, &new, true), [false; 2]);
    }

    #[test]
    fn a_confirmation_text_applies_when_it_changes_and_never_to_an_action() {
        let [old, new] = ["a-1", "a-2"].map(|text| json!({"recovery": {"confirmation": text}}));
        assert!(
            Consent::of("rabbitmq", &new, Origin::Upgrade(Some(&old)), Some(USED))
                .withheld
                .is_empty()
        );
        for origin in [Origin::Upgrade(Some(&new)), Origin::Other] {
            assert_eq!(
                Consent::of("rabbitmq", &new, origin, Some(USED)).withheld["/recovery/confirmation"],
                ""
            );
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
                (crate::families::chart(chart).unwrap().defaults)(),
                Vec::new(),
            );
            collect("", &values, &mut found);
            found.retain(|path| {
                ![
                    "/replication/forcePromotion",
                    "/replication/discardLocalData",
                ]
                .contains(&path.as_str())
            });
            for path in &found {
                *values.pointer_mut(path).unwrap() = json!(true);
            }
            let withheld: Vec<_> = Consent::of(
                chart,
                &values,
                Origin::Other,
                Some(&hash(&values.to_string())),
            )
            .withheld
            .into_keys()
            .collect();
            found.sort();
            assert_eq!(withheld, found, "{chart}");
        }
    }
}
