//! Helm's `--set` and its variants.

use serde_json::{Deserializer, Map, Value, json};

/// Helm's limits on a list index and on the depth of a key.
const MAX_INDEX: usize = 65_536;
const MAX_DEPTH: usize = 30;

/// How the text after `=` is read.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum ValueSyntax {
    /// `--set`: booleans, null and integers have their types.
    Typed,
    /// `--set-string`: every value is a string.
    Text,
    /// `--set-json`: the value is parsed as JSON.
    Json,
    /// `--set-file`: the value names a file, whose content is the string.
    File,
    /// `--set-literal`: the rest of the argument is the string.
    Literal,
}

#[derive(Debug)]
enum PathSegment {
    Key(String),
    Index(usize),
}

/// One `KEY=VALUE` pair from `--set` or one of its variants.
#[derive(Debug)]
pub(crate) struct SetFlagAssignment {
    path: Vec<PathSegment>,
    /// For `--set-file`, the name of the file.
    pub value: Value,
}

/// Parses the argument of one flag.
///
/// # Errors
/// When the argument is malformed. The message gives the fix, and does not quote values, which may be secret.
pub(crate) fn parse(mut text: &str, syntax: ValueSyntax) -> Result<Vec<SetFlagAssignment>, String> {
    let mut settings = Vec::new();
    if syntax == ValueSyntax::Json && text.trim_start().starts_with('{') {
        let object: Map<String, Value> =
            serde_json::from_str(text).map_err(|error| format!("invalid JSON: {error}"))?;
        let setting = |(key, value)| SetFlagAssignment {
            path: vec![PathSegment::Key(key)],
            value,
        };
        return Ok(object.into_iter().map(setting).collect());
    }
    if syntax == ValueSyntax::Literal {
        let (key, value) = text
            .split_once('=')
            .ok_or("a key has no value; write KEY=VALUE")?;
        // A backslash or a comma is an ordinary character in this flag's key too.
        let key = format!("{}=", key.replace('\\', r"\\").replace(',', r"\,"));
        let (path, value) = (path(&mut key.as_str())?, json!(value));
        return Ok(vec![SetFlagAssignment { path, value }]);
    }
    while !text.is_empty() {
        let path = path(&mut text)?;
        let value = value(&mut text, syntax)?;
        settings.push(SetFlagAssignment { path, value });
    }
    Ok(settings)
}

/// Consumes the text through the first unescaped character from `stops`. Returns the text before it, and that character.
fn take_until(text: &mut &str, stops: &str) -> (String, Option<char>) {
    let (mut taken, mut rest) = (String::new(), text.chars());
    let stop = loop {
        match rest.next() {
            Some('\\') => taken.extend(rest.next()),
            Some(letter) if !stops.contains(letter) => taken.push(letter),
            stop => break stop,
        }
    };
    *text = rest.as_str();
    (taken, stop)
}

fn path(text: &mut &str) -> Result<Vec<PathSegment>, String> {
    let mut path = Vec::new();
    while path.len() <= MAX_DEPTH {
        let (key, stop) = take_until(text, "=[,.");
        if !key.is_empty() {
            path.push(PathSegment::Key(key));
        } else if !matches!(path.last(), Some(PathSegment::Index(_))) {
            return Err("a key is empty; write KEY=VALUE".to_owned());
        }
        match stop {
            Some('=') => return Ok(path),
            Some('.') => {}
            Some('[') => {
                let index = take_until(text, "]")
                    .0
                    .parse()
                    .ok()
                    .filter(|index| *index <= MAX_INDEX);
                path.push(PathSegment::Index(index.ok_or(format!(
                    "a list index is not a number from 0 to {MAX_INDEX}"
                ))?));
            }
            _ => {
                return Err(
                    r"a key has no value; write KEY=VALUE, and a comma in a value as `\,`"
                        .to_owned(),
                );
            }
        }
    }
    Err(format!("a key has more than {MAX_DEPTH} parts"))
}

fn value(text: &mut &str, syntax: ValueSyntax) -> Result<Value, String> {
    let value = if syntax == ValueSyntax::Json && !text.is_empty() && !text.starts_with(',') {
        let mut values = Deserializer::from_str(text).into_iter();
        let value = values
            .next()
            .transpose()
            .map_err(|error| format!("invalid JSON: {error}"))?;
        *text = text[values.byte_offset()..].trim_start();
        value.unwrap_or_default()
    } else if let Some(rest) = text.strip_prefix('{') {
        *text = rest;
        let mut items = Vec::new();
        loop {
            let (item, stop) = take_until(text, ",}");
            items.push(scalar(item, syntax));
            if stop.ok_or("a list has no closing `}`")? == '}' {
                break Value::Array(items);
            }
        }
    } else {
        return Ok(scalar(take_until(text, ",").0, syntax));
    };
    *text = text.strip_prefix(',').unwrap_or(text);
    Ok(value)
}

fn scalar(text: String, syntax: ValueSyntax) -> Value {
    match (syntax, text.to_lowercase().as_str()) {
        (ValueSyntax::Text | ValueSyntax::File, _) => Value::String(text),
        (ValueSyntax::Json, _) | (_, "null") => Value::Null,
        (_, "true") => json!(true),
        (_, "false") => json!(false),
        (_, digits) if digits != "0" && digits.starts_with('0') => Value::String(text),
        (_, digits) => digits
            .parse::<i64>()
            .map_or(Value::String(text), Value::from),
    }
}

impl SetFlagAssignment {
    /// The dotted path up to the first list index.
    pub(crate) fn field(&self) -> String {
        self.keys().collect::<Vec<_>>().join(".")
    }

    /// Whether the path has a list index.
    pub(crate) fn has_index(&self) -> bool {
        self.keys().count() < self.path.len()
    }

    fn keys(&self) -> impl Iterator<Item = &str> {
        self.path.iter().map_while(|step| match step {
            PathSegment::Key(key) => Some(key.as_str()),
            PathSegment::Index(_) => None,
        })
    }
}

/// Builds a values document that applies the settings when it is merged over `files`. A list index changes one item of the list in `files`.
pub(crate) fn layer(settings: &[SetFlagAssignment], files: &Value) -> Value {
    let mut layer = json!({});
    for setting in settings {
        let (mut place, mut below) = (&mut layer, files);
        for step in &setting.path {
            place = match step {
                PathSegment::Key(key) => {
                    below = &below[key];
                    if !place.is_object() {
                        *place = json!({});
                    }
                    &mut place[key]
                }
                PathSegment::Index(index) => {
                    let items = place.as_array().or(below.as_array());
                    let mut items = items.cloned().unwrap_or_default();
                    items.resize(items.len().max(index + 1), Value::Null);
                    below = &Value::Null;
                    *place = Value::Array(items);
                    &mut place[index]
                }
            };
        }
        *place = setting.value.clone();
    }
    layer
}
