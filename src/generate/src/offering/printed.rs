//! Tracks the user input from an offering's own fields through template functions, and finds the
//! actions whose output YAML would not read as plain text.

use midships_model::condition::word;
use midships_model::rules::Severity;
use serde_json::{Value, json};

use super::own_fields::OfferingDefinedField;
use super::pattern::may_contain;
use super::placement::YamlOutputPosition;
use crate::template::actions::Operand;

/// The functions whose result contains none of their input text.
const OPAQUE: &str = "b64enc sha256sum sha1sum len eq ne not empty contains hasPrefix hasSuffix has hasKey regexMatch";
/// The template functions that do not change how YAML reads a value: they neither add nor remove
/// quotes.
const NEUTRAL: &str = "coalesce default lower or required toString trim upper";
/// The character sequences that can end or split a YAML scalar.
const HAZARDS: [&str; 6] = ["'", ": ", " #", ",", "]", "}"];
/// The line length above which `toYaml` continues a string on the next line.
const FOLD_WIDTH: usize = 80;
const QUOTE: &str = "end the action with `| quote`";
const QUOTE_ALL: &str =
    r#"print the whole value in one action, as in `{{ printf "team-%s" .Values.team | quote }}`"#;

/// The user input, from the fields that an offering adds, that a template expression can contain.
/// The variants are ordered from the least to the most likely to break the YAML.
#[derive(Clone, Debug, Default)]
pub(super) enum TrackedUserInput {
    /// The expression contains no user input.
    #[default]
    Nothing,
    /// One of these choices, numbers or booleans.
    OneOf(Vec<Value>),
    /// Free text that has been quoted. The string is a worst-case sample of the text that the field
    /// allows.
    Quoted(String),
    /// Free text that has passed through `toYaml`, and has not been indented yet.
    Yaml(String),
    /// Free text that has not been quoted or escaped.
    Raw(String),
}

/// A problem with a template action: its description, the fix and the severity.
pub(super) type Problem = (String, &'static str, Severity);

impl TrackedUserInput {
    /// Describes the input that users can give for `field`, whose JSON Schema is `schema`.
    pub(super) fn of(field: &OfferingDefinedField, schema: &Value) -> Self {
        if !field.is_free_text() {
            return Self::OneOf(field.known_values());
        }
        let patterns = OfferingDefinedField::patterns(schema);
        let is_allowed = |part: &&str| {
            (part.chars()).all(|one| patterns.iter().all(|pattern| may_contain(pattern, one)))
        };
        let mut worst: String = HAZARDS.into_iter().filter(is_allowed).collect();
        if is_allowed(&" ") && schema["maxLength"].as_u64() > u64::try_from(FOLD_WIDTH).ok() {
            worst += &" a".repeat(FOLD_WIDTH);
        }
        Self::Raw(format!("a{worst}a"))
    }

    /// Returns whichever of the two inputs is more likely to break the YAML.
    pub(super) fn or(self, other: Self) -> Self {
        let danger = |printed: &Self| match printed {
            Self::Nothing => (0, 0),
            Self::OneOf(values) => (1, values.len()),
            Self::Quoted(worst) => (2, worst.len()),
            Self::Yaml(worst) => (3, worst.len()),
            Self::Raw(worst) => (4, worst.len()),
        };
        std::cmp::max_by_key(self, other, danger)
    }

    /// Whether the input can contain a `{{ }}` action, which Helm's `tpl` function would execute.
    pub(super) fn may_be_template(&self) -> bool {
        match self {
            Self::Raw(_) => true,
            Self::Quoted(worst) | Self::Yaml(worst) => worst.contains('}'),
            Self::Nothing | Self::OneOf(_) => false,
        }
    }

    /// Describes this input after it has passed through a template `command`, such as `quote`.
    pub(super) fn after(self, command: &[Operand]) -> Self {
        let is = |names: &str| {
            let mut names = names.split(' ');
            names.any(|name| command.first().is_some_and(|first| first.is(name)))
        };
        let is_call = matches!(command.first(), Some(Operand::Word(word)) if word.starts_with(char::is_alphabetic));
        let format = command
            .get(1)
            .and_then(Operand::string)
            .filter(|_| is("printf"));
        let is_quoting = is("quote toJson mustToJson toRawJson") || format == Some("%q");
        match self {
            _ if is(OPAQUE) => Self::Nothing,
            _ if !is_call || is(NEUTRAL) => self,
            Self::OneOf(values)
                if is("quote") || is_quoting && values.iter().any(Value::is_string) =>
            {
                Self::Quoted("a".to_owned())
            }
            Self::Raw(worst) | Self::Yaml(worst) | Self::Quoted(worst) if is_quoting => {
                Self::Quoted(worst)
            }
            Self::Raw(worst) if is("toYaml") => Self::Yaml(worst),
            Self::Yaml(worst) | Self::Quoted(worst) if is("indent nindent") => Self::Quoted(worst),
            Self::OneOf(values) => match format {
                Some(format)
                    if format.matches('%').count() == 1 && !format.contains(['\\', '\'']) =>
                {
                    let format = format.replace("%v", "%s");
                    let texts = values
                        .iter()
                        .map(|value| json!(format.replace("%s", &word(value))));
                    Self::OneOf(texts.filter(|_| format.contains("%s")).collect())
                }
                _ => Self::Nothing,
            },
            // Treat the input as unquoted if `printf` puts it inside a word, because YAML reads
            // quotes there as ordinary characters.
            Self::Quoted(worst) if format.is_some_and(is_in_word) => Self::Raw(worst),
            Self::Raw(_) => self,
            Self::Nothing | Self::Quoted(_) | Self::Yaml(_) => Self::Nothing,
        }
    }

    /// Returns the problem, if any, with printing this input at `place` in a manifest. `place` is
    /// `None` if the position is unknown.
    pub(super) fn problem(&self, place: Option<&YamlOutputPosition>) -> Option<Problem> {
        let is_whole = place.is_none_or(YamlOutputPosition::is_whole);
        let hint = if is_whole { QUOTE } else { QUOTE_ALL };
        match self {
            Self::Nothing => None,
            Self::Raw(_) => {
                let found = "where a user's text could become YAML";
                Some((found.to_owned(), hint, Severity::Error))
            }
            Self::Yaml(worst) if worst.len() > FOLD_WIDTH => {
                let found = "which breaks a long text into lines without indentation";
                let hint = "use `quote` or `toJson` instead of `toYaml`, or add `nindent`";
                Some((found.to_owned(), hint, Severity::Warning))
            }
            Self::Quoted(worst) | Self::Yaml(worst) => {
                let place = place.filter(|_| !is_whole)?;
                // The quotes are only part of a longer scalar. That is not always an error, because
                // an embedded script or JSON document can need them.
                let quotes = "whose quotes would become part of the text";
                let (found, severity) = match (place.is_in_block(), place.is_in_word()) {
                    (true, false) => return None,
                    (false, true) => (quotes, Severity::Error),
                    (false, false) if !place.keeps(r#""a""#) => {
                        ("whose quotes would end the YAML scalar", Severity::Error)
                    }
                    (false, false) if !place.keeps(&json!(worst).to_string()) => (
                        "where a value with `'`, `: ` or ` #` would end the YAML scalar",
                        Severity::Warning,
                    ),
                    _ => (quotes, Severity::Warning),
                };
                Some((found.to_owned(), hint, severity))
            }
            Self::OneOf(values) => {
                let place = place?;
                let problems = values
                    .iter()
                    .filter_map(|value| changed(value, place, hint));
                problems.min_by_key(|problem| problem.2 != Severity::Error)
            }
        }
    }
}

/// Whether a `printf` format inserts one of its arguments into a longer word, as `team-%s` does.
fn is_in_word(format: &str) -> bool {
    let is_word = |one: char| one.is_alphanumeric() || "-_./@".contains(one);
    let mut verbs = format
        .match_indices('%')
        .map(|(start, _)| format.split_at(start));
    verbs.any(|(before, verb)| {
        before.ends_with(is_word) && !before.ends_with(r"\n")
            || verb.chars().nth(2).is_some_and(is_word)
    })
}

/// Returns a problem if YAML would change `value` when it is printed without quotes at `place`. A
/// number or a boolean is allowed where it can be intended, as in `replicas`.
fn changed(value: &Value, place: &YamlOutputPosition, hint: &'static str) -> Option<Problem> {
    let text = word(value);
    if text.is_empty() || place.keeps(&text) {
        return None;
    }
    let Some(read) = place.read(&text) else {
        return Some((
            format!("where YAML does not read {value} as text"),
            hint,
            Severity::Error,
        ));
    };
    let found = format!("where YAML reads {} as {read}", json!(text));
    if read.is_string() || place.needs_text() {
        Some((found, hint, Severity::Error))
    } else {
        value
            .is_string()
            .then_some((found, hint, Severity::Warning))
    }
}
