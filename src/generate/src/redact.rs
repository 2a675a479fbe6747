//! Masks credentials in quoted source text, because error reports end up in CI logs.
//!
//! Matching is textual, so that it also works on invalid YAML.

use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

/// The endings of keys and variable names whose value is a credential.
const NAMES: &str =
    r"(?:pass(?:words?|wd|phrase)?|masterauth|token|cookie|(?:secret_?(?:access_?)?|private_?)key)";

/// Matches the text before a credential: a key, an `env` entry or a Redis directive.
static PREFIX: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let key = format!(r#"{NAMES}["']?(?:[ \t]*[:=]|,?\s*["']?value["']?:)"#);
    Regex::new(&format!(r"(?i)(?:{key}|(?:requirepass|masterauth) )[ \t]*")).ok()
});

static QUOTED: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"^(?:"(?:[^"\\]|\\.)*"|'(?:[^']|'')*')"#).ok());

static URL_PASSWORD: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"://[^\s:/@]*:([^\s/]+)@").ok());

/// Masks the values of credential keys and the passwords in URLs. Byte offsets and line numbers stay valid.
pub(crate) fn source(text: &str) -> String {
    let prefixes = PREFIX.iter().flat_map(|prefix| prefix.find_iter(text));
    let values = prefixes.map(|prefix| value_at(text, prefix.end()));
    urls(&mask(text, values))
}

/// Masks only the passwords in URLs.
pub(crate) fn urls(text: &str) -> String {
    let urls = URL_PASSWORD.iter().flat_map(|url| url.captures_iter(text));
    mask(text, urls.filter_map(|url| Some(url.get(1)?.range())))
}

/// The extent of the scalar that begins at `start`.
fn value_at(text: &str, start: usize) -> Range<usize> {
    let (before, after) = text.split_at(start);
    let before = before.rsplit('\n').next().unwrap_or_default();
    let mut lines = after.split_inclusive('\n');
    let line = lines.next().unwrap_or_default();
    let length = if let Some(quoted) = QUOTED.as_ref().and_then(|quoted| quoted.find(line)) {
        quoted.len()
    } else if line.starts_with(['|', '>']) {
        let depth = before.len() - before.trim_start_matches([' ', '-']).len();
        let indent = " ".repeat(depth + 1);
        let block = lines.take_while(|line| line.starts_with(&indent) || line.trim().is_empty());
        line.len() + block.map(str::len).sum::<usize>()
    } else if line.starts_with(['{', '#']) {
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

fn mask(text: &str, ranges: impl Iterator<Item = Range<usize>>) -> String {
    let mut bytes = text.as_bytes().to_vec();
    for index in ranges.flatten() {
        if !bytes[index].is_ascii_whitespace() {
            bytes[index] = b'*';
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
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
            ("uri: amqp://me:a@b@host/x", "uri: amqp://me:***@host/x"),
        ] {
            assert_eq!(source(text), expected);
        }
    }

    #[test]
    fn other_values_stay_readable() {
        let text = "usePassword: true\npasswordSecret: a\npassword:\n  secretName: b\ntoken: {name: c}\nurl: http://host:80/a@b\n";
        assert_eq!(source(text), text);
    }
}
