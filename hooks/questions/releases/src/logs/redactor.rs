//! Masks credentials and user data in text.

use std::borrow::Cow;

use base64::prelude::{BASE64_STANDARD_NO_PAD, Engine};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use regex::bytes::Regex;

use super::patterns::{MaskingPatterns, MaskingScope, PATTERNS};

/// The text that replaces a masked value.
pub(super) const MASK: &str = "[masked]";
/// The minimum length of a secret to mask. A shorter value would match all over a log.
const MIN_SECRET_BYTES: usize = 4;
/// The characters that URLs encode.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// Masks the secrets that it was given, and whatever looks like a credential or like user data.
#[derive(Clone, Default)]
pub struct Redactor {
    /// The secret values to mask, longest first, so that a secret that contains another is masked
    /// whole.
    secrets: Vec<String>,
}

impl std::fmt::Debug for Redactor {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Redactor").finish_non_exhaustive()
    }
}

/// The state that carries over from one log line to the next.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum MaskingState {
    /// The next line is not part of masked data.
    Outside,
    /// The next line may continue masked data that contains line breaks.
    InData,
}

impl Redactor {
    /// Adds a value from a Secret to the texts to mask, in its common encodings. If the value is a
    /// file of accounts, the credentials within it are added too.
    pub fn add_secret(&mut self, value: &[u8]) {
        let embedded = PATTERNS
            .iter()
            .flat_map(|patterns| patterns.embedded.captures_iter(value))
            .filter_map(|found| found.name("x").or(found.name("y")))
            .map(|found| String::from_utf8_lossy(found.as_bytes()));
        let text = String::from_utf8_lossy(value);
        let is_one_line = text.trim().lines().count() == 1;
        // Do not treat the short lines of a Secret's file as secrets, because they are syntax such
        // as `accounts:`.
        let lines = text
            .lines()
            .map(str::trim)
            .filter(|line| is_one_line || line.len() >= 32);
        for secret in embedded.chain(lines.map(Cow::from)) {
            if secret.len() >= MIN_SECRET_BYTES {
                let json = serde_json::Value::from(&*secret).to_string();
                self.secrets.extend([
                    BASE64_STANDARD_NO_PAD.encode(&*secret),
                    utf8_percent_encode(&secret, RESERVED).to_string(),
                    json[1..json.len() - 1].to_owned(),
                    secret.into_owned(),
                ]);
            }
        }
        self.secrets
            .sort_by(|left, right| (right.len(), left).cmp(&(left.len(), right)));
        self.secrets.dedup();
    }

    /// Redacts a log, the end of a log, or any other text.
    #[must_use]
    pub fn text(&self, text: &str) -> String {
        let starts_in_crash_report = text
            .split_once("BUG REPORT END")
            .is_some_and(|(before, _)| !before.contains("BUG REPORT START"));
        let mut position = if starts_in_crash_report {
            MaskingState::InData
        } else {
            MaskingState::Outside
        };
        let lines: Vec<_> = text
            .split('\n')
            .map(|line| self.line(line, &mut position))
            .collect();
        lines.join("\n")
    }

    /// Redacts one line, given without its line break.
    pub(super) fn line(&self, line: &str, position: &mut MaskingState) -> String {
        let Some(patterns) = PATTERNS.as_ref() else {
            return MASK.to_owned();
        };
        let start = patterns
            .timestamp
            .find(line.as_bytes())
            .map_or(0, |found| found.end());
        let (timestamp, line) = line.trim_end_matches('\r').split_at(start);
        if *position == MaskingState::InData && !line.is_empty() {
            if patterns.record.is_match(line.as_bytes()) {
                *position = MaskingState::Outside;
            } else if !patterns.frame.is_match(line.as_bytes()) {
                return format!("{timestamp}{MASK}");
            }
        }
        let line = self.without_secrets(line);
        let line = apply_rules(patterns, line.into_bytes(), position);
        // Replace control characters. Clients choose some of the logged text, and a terminal would
        // interpret their escape sequences.
        let line = String::from_utf8_lossy(&line)
            .replace(|letter: char| letter.is_control() && letter != '\t', " ");
        format!("{timestamp}{line}")
    }

    pub(super) fn without_secrets(&self, text: &str) -> String {
        let mut text = text.to_owned();
        for secret in &self.secrets {
            if text.contains(secret) {
                text = text.replace(secret, MASK);
            }
        }
        text
    }
}

fn apply_rules(
    patterns: &MaskingPatterns,
    mut line: Vec<u8>,
    position: &mut MaskingState,
) -> Vec<u8> {
    let is_erlang = patterns.erlang.is_match(&line);
    for rule in &patterns.rules {
        if (is_erlang || rule.scope != MaskingScope::Erlang) && rule.regex.is_match(&line) {
            let masked = mask(&rule.regex, &line);
            if rule.scope == MaskingScope::Record && masked != line {
                *position = MaskingState::InData;
            }
            line = masked;
        }
    }
    line
}

/// Replaces the group `x` of every match.
fn mask(regex: &Regex, line: &[u8]) -> Vec<u8> {
    let (mut masked, mut copied) = (Vec::new(), 0);
    for found in regex.captures_iter(line).filter_map(|all| all.name("x")) {
        masked.extend(&line[copied..found.start()]);
        masked.extend(MASK.as_bytes());
        copied = found.end();
    }
    masked.extend(&line[copied..]);
    masked
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Everything that must be masked is spelled `PLANTED`, or `80,76,65` as bytes.
    const PLANTED: &str = include_str!("planted.log");

    #[test]
    fn planted_credentials_and_data_are_masked_with_and_without_timestamps() {
        for prefix in ["", "2026-01-31T12:00:00.000000000Z "] {
            let lines: Vec<_> = PLANTED
                .lines()
                .map(|line| format!("{prefix}{line}"))
                .collect();
            let redacted = Redactor::default().text(&lines.join("\n"));
            for line in redacted.lines() {
                assert!(line.starts_with(prefix), "{line}");
                for planted in ["PLANTED", "80,76,65", "4445544e414c50"] {
                    assert!(!line.contains(planted), "{line}");
                }
            }
            assert_eq!(
                redacted.matches("KEPT").count(),
                PLANTED.matches("KEPT").count(),
                "{redacted}"
            );
            assert_eq!(Redactor::default().text(&redacted), redacted);
        }
    }

    #[test]
    fn a_log_that_starts_within_a_crash_report_is_masked_up_to_the_next_record() {
        let log =
            "rest of a value'\n\n------ MODULES INFO OUTPUT ------\n=== REDIS BUG REPORT END.\n";
        assert_eq!(
            Redactor::default().text(log),
            log.replace("rest of a value'", MASK)
        );
    }

    #[test]
    fn known_secrets_are_masked_in_any_context_and_encoding() {
        let mut redactor = Redactor::default();
        redactor.add_secret(b"p@ss \"word\"\n");
        redactor.add_secret(b"accounts:\n  - accessKey: shop-app\n    secretKey: 'from-yaml'\n");
        redactor.add_secret(b"user app on >from-acl ~*\nuser other off\n");
        redactor.add_secret(b"abc");
        let text = r#"p@ss "word" p%40ss%20%22word%22 p@ss \"word\" cEBzcyAid29yZCI= from-yaml from-acl abc accounts:"#;
        assert_eq!(
            redactor.text(text),
            "[masked] [masked] [masked] [masked]= [masked] [masked] abc accounts:"
        );
    }

    #[test]
    fn escape_sequences_do_not_reach_the_terminal() {
        assert_eq!(Redactor::default().text("a\x1b[2J\tb\r\n"), "a [2J\tb\n");
    }
}
