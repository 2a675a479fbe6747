//! Masks secrets in values, source text and findings, because previews and error reports end up in CI logs.
//!
//! A secret is the value of a key that is named like a credential, the data of a Secret, a literal environment variable, or a password
//! in a URL, a command line or an ACL rule. Matching is textual, so that it also works on invalid YAML and on templates.

use std::ops::Range;
use std::sync::LazyLock;

use base64::prelude::{BASE64_STANDARD, Engine};
use midships_model::rules::Finding;
use regex::Regex;
use serde_json::Value;

/// The endings of keys and variable names whose value is a credential.
const NAMES: &str = r"(?:pass(?:words?|wd|phrase)?|masterauth|primaryauth|cli_auth|client_?secret|[?&]sig|token|cookie|authorization|[_.-]secret|(?:secret_?(?:access_?)?|private_?|api[_-]?)key)";
/// The programs that take a password after `-a`.
const CLIENT: &str = "(?:redis|valkey)-cli";
/// The shortest secret that is also masked where it is only quoted. A shorter one occurs in any message.
const SHORTEST: usize = 4;

type Pattern = LazyLock<Option<Regex>>;

static NAME: Pattern = LazyLock::new(|| Regex::new(&format!("(?i){NAMES}$")).ok());
/// Matches the text before a credential: a key, an `env` entry, a flag or a Redis directive.
static PREFIX: Pattern = LazyLock::new(|| {
    let key = format!(r#"{NAMES}["']?(?:[ \t]*[:=]|,?\s*["']?value["']?:)"#);
    let flag = format!(r#"(?:\B--?[\w.-]*{NAMES}|{CLIENT}(?s:.){{0,200}}?\B-a)["']?(?:,|\s+- | )"#);
    Regex::new(&format!(
        r"(?i)(?:{key}|{flag}|(?:requirepass|masterauth) )[ \t]*"
    ))
    .ok()
});
static COLLECTION: Pattern =
    LazyLock::new(|| Regex::new(r#"\b(stringData|data|env|httpHeaders)["']?:[ \t]*"#).ok());
static VALUE: Pattern = LazyLock::new(|| Regex::new(r#"\bvalue["']?:[ \t]*"#).ok());
static ASSIGNMENT: Pattern = LazyLock::new(|| Regex::new(r"\w=").ok());
static IS_CLIENT: Pattern = LazyLock::new(|| Regex::new(CLIENT).ok());
static SECRET_KIND: Pattern = LazyLock::new(|| Regex::new(r#"\bkind["']?:\s*["']?Secret\b"#).ok());
static QUOTED: Pattern =
    LazyLock::new(|| Regex::new(r#"^(?:"(?:[^"\\]|\\.)*"|'(?:[^']|'')*')"#).ok());
/// Captures a password in a URL or an ACL rule, or the path of a chat webhook.
static EMBEDDED: Pattern = LazyLock::new(|| {
    Regex::new(concat!(
        r"://[^\s:/@]*:([^\s/]+)@",
        // A password can have a slash, but not after what may be a port.
        r#"|://[^\s:/@]*:(\d*[^\s/\d"',][^\s@"',]*)@"#,
        r#"|:/[^\s"']*/(?:hook|hooks\.slack\.com/services|webhookb2)/([^\s"']+)"#,
        r#"|(?:\bon|\brules["']?:|\buser)[^\n>]*[ "']>([^\s"'>+-](?:[^\n"']* [<>])?[^\s"']*)"#
    ))
    .ok()
});

fn matches(pattern: &Pattern, text: &str) -> bool {
    pattern
        .as_ref()
        .is_none_or(|pattern| pattern.is_match(text))
}

/// The byte ranges of the secrets in a text, in order and without overlaps.
fn secrets(text: &str) -> Vec<Range<usize>> {
    let values_after = |pattern: &Pattern, within: Range<usize>| -> Vec<_> {
        let prefixes = pattern
            .iter()
            .flat_map(|it| it.find_iter(&text[within.clone()]));
        prefixes
            .map(|prefix| value_at(text, within.start + prefix.end()))
            .collect()
    };
    let mut found = values_after(&PREFIX, 0..text.len());
    let has_secret = matches(&SECRET_KIND, text);
    for key in COLLECTION.iter().flat_map(|it| it.captures_iter(text)) {
        let content = || collection_at(text, key.get_match().end());
        match &key[1] {
            "data" if !has_secret => {}
            "data" | "stringData" => found.push(content()),
            // Variables are often written by mistake as a mapping, or as a list of assignments.
            "env" if is_without_names(&text[content()]) => found.push(content()),
            _ => found.extend(
                [&VALUE, &ASSIGNMENT]
                    .into_iter()
                    .flat_map(|it| values_after(it, content())),
            ),
        }
    }
    found.extend(embedded(text));
    found.retain(|range| !["", "\"\"", "''", "{}"].contains(&text[range.clone()].trim()));
    found.sort_by_key(|range| range.start);
    found.dedup_by(|later, earlier| {
        let overlaps = later.start < earlier.end;
        if overlaps {
            earlier.end = earlier.end.max(later.end);
        }
        overlaps
    });
    found
}

/// Whether this is a collection with content, but without the `name` that Kubernetes requires of an entry.
fn is_without_names(text: &str) -> bool {
    text.starts_with(['{', '[', '\r', '\n']) && text.contains([':', '=']) && !text.contains("name")
}

fn embedded(text: &str) -> impl Iterator<Item = Range<usize>> {
    let matches = EMBEDDED.iter().flat_map(|it| it.captures_iter(text));
    matches.filter_map(|it| Some(it.iter().skip(1).flatten().next()?.range()))
}

/// The extent of the scalar that begins at `start`.
fn value_at(text: &str, start: usize) -> Range<usize> {
    let (before, after) = text.split_at(start);
    let before = before.rsplit('\n').next().unwrap_or_default();
    let mut lines = after.split_inclusive('\n');
    let line = lines.next().unwrap_or_default();
    // A generated password can begin with a brace too.
    let is_mapping = line.starts_with('{') && (line.contains([':', '}']) || line.trim() == "{");
    let length = if let Some(quoted) = QUOTED.as_ref().and_then(|quoted| quoted.find(line)) {
        quoted.len()
    } else if line.starts_with(['|', '>']) {
        let depth = before.len() - before.trim_start_matches([' ', '-']).len();
        let indent = " ".repeat(depth + 1);
        let block = lines.take_while(|line| line.starts_with(&indent) || line.trim().is_empty());
        line.len() + block.map(str::len).sum::<usize>()
    } else if line.starts_with('#') || is_mapping {
        0
    } else if before.contains('{') && !line.starts_with('[') {
        line.find([',', '}']).unwrap_or(line.len())
    } else {
        line.len()
    };
    // Switches such as `usePassword` are not credentials.
    let is_switch = matches!(after[..length].trim(), "true" | "false");
    start..start + if is_switch { 0 } else { length }
}

/// The extent of the mapping or list that begins at `start`, after its key. One that is never closed ends with the text.
fn collection_at(text: &str, start: usize) -> Range<usize> {
    let (before, after) = text.split_at(start);
    if after.starts_with(['{', '[']) {
        let (mut depth, mut rest) = (0, after);
        while let Some(next) = rest.chars().next() {
            depth += i32::from("{[".contains(next)) - i32::from("}]".contains(next));
            let quoted = QUOTED.as_ref().and_then(|quoted| quoted.find(rest));
            rest = &rest[quoted.map_or(next.len_utf8(), |quoted| quoted.len())..];
            if depth == 0 {
                break;
            }
        }
        return start..text.len() - rest.len();
    }
    let before = before.rsplit('\n').next().unwrap_or_default();
    let depth = before.len() - before.trim_start_matches([' ', '-']).len();
    let is_inside = |line: &&str| {
        let content = line.trim_start();
        let indent = line.len() - content.len();
        content.is_empty()
            || content.starts_with(['#', '{'])
            || indent > depth
            || (indent == depth && content.starts_with("- "))
    };
    let mut lines = after.split_inclusive('\n');
    let length =
        lines.next().map_or(0, str::len) + lines.take_while(is_inside).map(str::len).sum::<usize>();
    start..start + after[..length].trim_end().len()
}

/// Masks the secrets in source text. Byte offsets and line numbers stay valid.
pub(crate) fn source(text: &str) -> String {
    let mut bytes = text.as_bytes().to_vec();
    for index in secrets(text).into_iter().flatten() {
        if !bytes[index].is_ascii_whitespace() {
            bytes[index] = b'*';
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Replaces each secret with a mask such as `[secret 1]`. Equal secrets get equal masks, so that a comparison still shows a change.
#[derive(Debug, Default)]
pub struct Masker(Vec<String>);

impl Masker {
    fn mask(&mut self, secret: &str) -> String {
        let index = self
            .0
            .iter()
            .position(|known| known == secret)
            .unwrap_or_else(|| {
                self.0.push(secret.to_owned());
                self.0.len() - 1
            });
        format!("[secret {}]", index + 1)
    }

    fn replace(&mut self, text: &str, ranges: impl IntoIterator<Item = Range<usize>>) -> String {
        let (mut masked, mut end) = (String::new(), 0);
        for range in ranges {
            masked += &text[end..range.start];
            end = range.start + text[range.clone()].trim_end().len();
            masked += &self.mask(text[range].trim().trim_matches(['"', '\'']));
        }
        masked + &text[end..]
    }

    /// Returns the value at a dotted path without its secrets.
    #[must_use]
    pub fn value(&mut self, path: &str, value: &Value) -> Value {
        let key = path.rsplit('.').next().unwrap_or(path);
        // These fields name a key of a Secret.
        let is_reference = key == "secretKey"
            && ["authentication.", "accessControl."]
                .iter()
                .any(|group| path.contains(group));
        let is_variable = path.split_once(".pod.env").is_some_and(|(_, rest)| {
            rest.is_empty()
                || (rest.starts_with('.') && rest != ".name" && !rest.starts_with(".valueFrom"))
        });
        let is_secret = (matches(&NAME, key) && !is_reference)
            || is_variable
            || [".stringData.", ".secretData."]
                .iter()
                .any(|part| path.contains(part))
            || [".env.value", ".httpHeaders.value"]
                .iter()
                .any(|end| path.ends_with(end));
        match value {
            Value::Object(members) => {
                let has_secrets = members.get("kind").is_none_or(|kind| kind == "Secret")
                    && path.ends_with("extraManifests");
                let members = members.iter().map(|(key, member)| {
                    let step = if has_secrets && key == "data" {
                        "secretData"
                    } else {
                        key
                    };
                    (key.clone(), self.value(&format!("{path}.{step}"), member))
                });
                members.collect()
            }
            Value::Array(items) => {
                // The argument after a flag such as `--password` is that flag's value.
                let has_client =
                    (items.iter().filter_map(Value::as_str)).any(|it| matches(&IS_CLIENT, it));
                let flags = items.iter().map(|item| match item.as_str()? {
                    "-a" if has_client => Some("--password"),
                    flag => (flag.starts_with('-') && matches(&NAME, flag)).then_some(flag),
                });
                let items = items.iter().zip([None].into_iter().chain(flags));
                items
                    .map(|(item, flag)| self.value(flag.unwrap_or(path), item))
                    .collect()
            }
            Value::String(text) if is_secret && !text.is_empty() => self.mask(text).into(),
            Value::Number(number) if is_secret => self.mask(&number.to_string()).into(),
            // The key tells an ACL rule from other text.
            Value::String(text) if ["rules", "user"].contains(&key) => {
                let line = format!("user {text}");
                self.replace(&line, secrets(&line))["user ".len()..].into()
            }
            Value::String(text) => self.replace(text, secrets(text)).into(),
            other => other.clone(),
        }
    }

    /// Masks a message, which may quote the secrets of the values that this masker has seen.
    #[must_use]
    pub fn message(&mut self, text: &str) -> String {
        let mut lines: Vec<_> = (self.0.iter().enumerate())
            .flat_map(|(index, secret)| {
                // Kubernetes quotes the `stringData` of a Secret in base64.
                let encoded = (secret.len() >= SHORTEST).then(|| BASE64_STANDARD.encode(secret));
                let lines = secret.lines().map(|line| line.trim().to_owned());
                lines.chain(encoded).map(move |line| (line, index + 1))
            })
            .filter(|(line, _)| line.len() >= SHORTEST)
            .collect();
        lines.sort_by_key(|(line, _)| usize::MAX - line.len());
        let text = (lines.into_iter()).fold(text.to_owned(), |text, (line, number)| {
            text.replace(&line, &format!("[secret {number}]"))
        });
        self.replace(&text, embedded(&text).collect::<Vec<_>>())
    }
}

/// Whether the value at a dotted path holds a secret.
#[must_use]
pub fn has_secret(path: &str, value: &Value) -> bool {
    Masker::default().value(path, value) != *value
}

/// Removes the secrets that findings quote from `text`, their source. A suggestion is dropped instead, because tools apply it.
pub fn mask_findings(findings: &mut [Finding], text: &str) {
    let all = if findings.is_empty() {
        Vec::new()
    } else {
        secrets(text)
    };
    for finding in findings {
        let place = finding.place.map_or(0..0, |place| place.start..place.end);
        let mut masker = Masker::default();
        let quoted: Vec<_> = all
            .iter()
            .filter(|it| it.start < place.end && place.start < it.end)
            .cloned()
            .collect();
        if quoted
            .iter()
            .any(|it| it.start <= place.start && place.end <= it.end)
        {
            // What Helm reads from the secret, or its length, would reveal it too.
            "a secret that is not valid here".clone_into(&mut finding.found);
        }
        if !all.is_empty() && finding.found.starts_with(['{', '[']) {
            // The finding points at a key, and quotes all that is below it.
            let is_list = finding.found.starts_with('[');
            (if is_list { "a list" } else { "a mapping" }).clone_into(&mut finding.found);
        }
        if !quoted.is_empty() {
            finding.suggestion = None;
        }
        masker.replace(text, quoted);
        for message in [&mut finding.found, &mut finding.allowed, &mut finding.hint] {
            *message = masker.message(message);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_masked_in_place() {
        for (text, expected) in [
            ("password: a,b}\r\nx: 1", "password: ****\r\nx: 1"),
            ("a: {erlangCookie: é, b: 1}", "a: {erlangCookie: **, b: 1}"),
            (r#"{"token":"a\",","b":1}"#, r#"{"token":******,"b":1}"#),
            ("\tsecretAccessKey: 'ab", "\tsecretAccessKey: ***"),
            (
                "- privateKey: |\n    ab\n  c: 1",
                "- privateKey: *\n    **\n  c: 1",
            ),
            (
                "- name: A_PASSWORD\n  value: ab",
                "- name: A_PASSWORD\n  value: **",
            ),
            (
                "[{name: A_TOKEN, value: ab}]",
                "[{name: A_TOKEN, value: **}]",
            ),
            (
                "requirepass ab\ndefault_pass = c",
                "requirepass **\ndefault_pass = *",
            ),
            ("url: https://me:a/b@host/x", "url: https://me:***@host/x"),
            ("password: {ab", "password: ***"),
            ("rules: on >a +get >b +set", "rules: on >* **** ** +set"),
            ("uri: amqp://me:a@b@host/x", "uri: amqp://me:***@host/x"),
        ] {
            assert_eq!(source(text), expected);
        }
    }

    #[test]
    fn a_message_does_not_show_a_secret_in_base64() {
        let mut masker = Masker::default();
        drop(masker.value("password", &"hunter2".into()));
        assert_eq!(masker.message("x: aHVudGVyMg=="), "x: [secret 1]");
    }

    #[test]
    fn other_values_stay_readable() {
        let text = "usePassword: true\npasswordSecret: a\npassword:\n  secretName: b\ntoken: {name: c}\nurl: http://host:80/a@b\n";
        assert_eq!(source(text), text);
    }
}
