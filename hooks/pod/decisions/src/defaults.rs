//! Keeps a changed default away from a volume that ran with another value, when neither Helm nor a Job could refuse it.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

/// Values by their dotted paths.
pub type Values = BTreeMap<String, Value>;

/// A field whose default must not change an existing release, as the chart describes it to pods.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PinnedField {
    /// The value in the chart.
    pub value: Value,
    /// The value of a volume that has data, but no record of the field.
    pub before: Value,
    /// Whether the user has set the value, or the templates have compared it with the installed release.
    pub is_stated: bool,
}

/// The values that this pod would run with. `own` has those of its template, which can be older or newer than the ConfigMap.
#[must_use]
pub fn effective(fields: &BTreeMap<String, PinnedField>, own: &Values) -> Values {
    let value = |(path, field): (&String, &PinnedField)| {
        (path.clone(), own.get(path).unwrap_or(&field.value).clone())
    };
    fields.iter().map(value).collect()
}

/// The fields that would change unasked, with the values that the volume ran with. `recorded` is `None` for an empty volume.
#[must_use]
pub fn contradictions(
    fields: &BTreeMap<String, PinnedField>,
    own: &Values,
    recorded: Option<&Values>,
) -> Values {
    let wanted = effective(fields, own);
    let contradicted = fields.iter().filter_map(|(path, field)| {
        let (had, wanted) = (
            recorded?.get(path).unwrap_or(&field.before),
            wanted.get(path)?,
        );
        // A user who states the old value has not asked for the one in this pod's template.
        let is_asked_for = field.is_stated && field.value == *wanted;
        (had != wanted && !is_asked_for).then(|| (path.clone(), had.clone()))
    });
    contradicted.collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_volume_changes_its_value_only_to_a_stated_one() {
        let one = |value: u8| Values::from([("version".to_owned(), json!(value))]);
        for case in 0..64 {
            let [chart, own, had, is_stated, has_record, has_data] =
                [0, 1, 2, 3, 4, 5].map(|bit| case >> bit & 1);
            let field = PinnedField {
                value: json!(chart),
                before: json!(had),
                is_stated: is_stated == 1,
            };
            let record = if has_record == 1 {
                one(had)
            } else {
                Values::new()
            };
            let fields = BTreeMap::from([("version".to_owned(), field)]);
            let found = contradictions(&fields, &one(own), Some(&record).filter(|_| has_data == 1));
            let may_start = has_data == 0 || own == had || (is_stated == 1 && own == chart);
            assert_eq!(
                found,
                if may_start { Values::new() } else { one(had) },
                "{case:06b}"
            );
        }
    }
}
