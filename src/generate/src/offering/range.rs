//! An offering's minimum and maximum for a Kubernetes quantity. JSON Schema cannot compare
//! quantities, so the chart's templates and `midships check` enforce these bounds.

use midships_model::condition::{at, word};
use midships_model::fields::quantity::{
    BYTES_OR_ZERO_PATTERN, BYTES_PATTERN, CPU_PATTERN, thousandths,
};
use midships_model::rules::Finding;
use serde_json::{Value, json};

const HINT: &str = "choose a value in this range";

/// The bounds of a memory, CPU or volume size field.
#[derive(Clone, Debug)]
pub(super) struct QuantityRange {
    pub path: String,
    pub minimum: Option<String>,
    pub maximum: Option<String>,
}

/// Whether a field is a quantity.
pub(super) fn is_quantity(schema: &Value) -> bool {
    matches!(
        schema["pattern"].as_str(),
        Some(BYTES_PATTERN | BYTES_OR_ZERO_PATTERN | CPU_PATTERN)
    )
}

impl QuantityRange {
    /// Whether a value is within the bounds. Zero and the empty string mean "unlimited", so they
    /// are always out of bounds.
    pub(super) fn admits(&self, value: &Value) -> bool {
        let bound = |bound: &Option<String>| bound.as_deref().and_then(thousandths);
        let range =
            bound(&self.minimum).unwrap_or(0).max(1)..=bound(&self.maximum).unwrap_or(u128::MAX);
        thousandths(&word(value)).is_some_and(|amount| range.contains(&amount))
    }

    /// Whether this range allows every value that `other` allows.
    pub(super) fn contains(&self, other: &Self) -> bool {
        [
            (&self.minimum, &other.minimum),
            (&self.maximum, &other.maximum),
        ]
        .iter()
        .all(|(own, other)| {
            own.is_none()
                || other
                    .as_ref()
                    .is_some_and(|bound| self.admits(&json!(bound)))
        })
    }

    /// The bounds in English and in Chinese.
    pub(super) fn words(&self) -> (String, String) {
        match (&self.minimum, &self.maximum) {
            (Some(least), Some(most)) => {
                (format!("{least} to {most}"), format!("{least} 至 {most}"))
            }
            (Some(least), None) => (format!("at least {least}"), format!("至少 {least}")),
            (None, Some(most)) => (
                format!("more than 0 and at most {most}"),
                format!("大于 0 且不超过 {most}"),
            ),
            (None, None) => ("more than 0".to_owned(), "大于 0".to_owned()),
        }
    }

    /// Adds the bounds to the help of a field.
    pub(super) fn describe(&self, schema: &mut Value) {
        let (english, chinese) = self.words();
        let (english, chinese) = (format!(" Range: {english}."), format!("范围：{chinese}。"));
        for (key, text) in [
            ("description", &english),
            ("x-summary", &english),
            ("x-help-zh", &chinese),
            ("x-summary-zh", &chinese),
        ] {
            if let Some(Value::String(help)) = schema.get_mut(key) {
                // Remove the help sentences about leaving the field empty, because a field with
                // bounds must have a value.
                let sentences = help
                    .split_inclusive(['.', '。'])
                    .filter(|sentence| !sentence.contains("empty") && !sentence.contains("留空"));
                *help = sentences.chain([text.as_str()]).collect();
            }
        }
        schema["x-bounded"] = json!(true);
    }

    /// Returns an error if this field's quantity in `values` is outside the bounds.
    pub(super) fn finding(&self, values: &Value) -> Option<Finding> {
        let value = at(values, &self.path).filter(|value| !self.admits(value))?;
        Some(Finding {
            path: self.path.clone(),
            rule: "offering-bound".to_owned(),
            found: json!(word(value)).to_string(),
            allowed: self.words().0,
            hint: HINT.to_owned(),
            ..Finding::default()
        })
    }

    /// Returns the Helm template that checks these bounds. It parses quantities as [`thousandths`]
    /// does.
    pub(super) fn template(&self, chart: &str) -> String {
        let amount = |of: &str| format!("(mulf (include \"{chart}.quantity\" {of}) 1000 | ceil)");
        let value = format!(".Values.{}", self.path);
        let mut tests = vec!["(le $amount 0.0)".to_owned()];
        for (operator, bound) in [("lt", &self.minimum), ("gt", &self.maximum)] {
            let test =
                |bound| format!("({operator} $amount {})", amount(&json!(bound).to_string()));
            tests.extend(bound.as_ref().map(test));
        }
        let message = json!(format!(
            "{}: found %q; allowed: {}; {HINT}",
            self.path,
            self.words().0
        ));
        let actions = [
            format!("$amount := {}", amount(&value)),
            format!("if or {}", tests.join(" ")),
            format!("fail (printf {message} (toString {value}))"),
            "end".to_owned(),
        ];
        actions
            .map(|action| format!("{{{{- {action} }}}}\n"))
            .concat()
    }
}
