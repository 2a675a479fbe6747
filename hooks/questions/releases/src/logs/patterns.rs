//! Regular expressions for credentials and user data in the logs and settings of Redis, RabbitMQ,
//! RocketMQ and the hook.

use std::sync::LazyLock;

use regex::bytes::{Regex, RegexBuilder};

/// The pattern for the suffixes of names that denote a credential.
macro_rules! credential_name {
    () => {
        r"(?i:password|passwd|passphrase|[_.-]pass|[_.-]pwd|secret|token|signature|credentials?|cookie|authorization|(?:secret|access|api|private)[_.-]?key)"
    };
}

/// A regular expression whose capture group `x` is replaced with `[masked]` in logs.
pub(super) struct MaskingRule {
    pub(super) regex: Regex,
    pub(super) scope: MaskingScope,
}

/// The log lines to which a masking rule applies.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum MaskingScope {
    /// Any line.
    Line,
    /// The rule applies to any line. The matched data can contain line breaks, so the following
    /// lines are masked too, up to the next log record.
    Record,
    /// Only lines of RabbitMQ.
    Erlang,
}

/// The masking rules. Capture group `x` is masked, and a match of group `keep` is left unchanged.
const RULES: &[(MaskingScope, &str)] = &[
    // Redis crash reports: the current command, its key, and raw memory.
    (MaskingScope::Record, r"argv\[[1-9]\d*\](?::| =) (?<x>.*)"),
    (MaskingScope::Record, r"Object raw string content: (?<x>.*)"),
    (MaskingScope::Line, r"\([0-9a-f]{8,16}\) -> (?<x>[0-9a-f]+)"),
    (
        MaskingScope::Line,
        r"\b[A-Z][A-Z0-9 ]{1,2}:(?<x>[0-9a-f]{16})\b",
    ),
    // Redis protocol and replication errors quote commands. Redis and the hook quote key names.
    (
        MaskingScope::Record,
        r"(?:during protocol error:|with args beginning with:|Latest backlog is:|is sending an error to its \w+:|empty key:|key found in RDB:) (?<x>.*)",
    ),
    (MaskingScope::Record, r"\b[Kk]ey:? (?<x>'.*)"),
    (MaskingScope::Line, r#"\b[Kk]ey:? (?<x>".*)"#),
    (
        MaskingScope::Line,
        r"to keep both copies, for example (?<x>.*)",
    ),
    // RocketMQ prints whole requests and messages, as Java objects or as Protocol Buffers text.
    (
        MaskingScope::Record,
        r"(?<keep>db\d+:keys=)|\b(?:extFields=|properties=|body=|keys=|KEYS=|body is |string2Properties error |, data:)(?<x>.*)",
    ),
    (MaskingScope::Line, r#"\b(?:body|keys|value): (?<x>".*)"#),
    // Erlang terms hold payloads as binaries or strings. Long byte lists wrap over many lines.
    (
        MaskingScope::Line,
        r#"<<(?<x>(?:"(?:[^"\\]|\\.)*(?:"|\\?$)|[^>"])+)"#,
    ),
    (MaskingScope::Line, r"(?<x>(?:\d{1,3}, ?){7,}\d*|[\d,.]+>>)"),
    (
        MaskingScope::Erlang,
        r#"(?<keep>\{file,"[\w/.-]+\.erl")|(?:[\[{,>]|[=*]) *"(?<x>(?:[^"\\]|\\.)*)"#,
    ),
    (MaskingScope::Erlang, r"> +\[?(?<x>\d[\d,]*)\]*[},]*$"),
    // Strings in Erlang terms as RabbitMQ's JSON log formatter writes them, with escaped quotes.
    (MaskingScope::Line, r#""msg":"[^"]*\\"(?<x>.*)"#),
    // Redis configuration directives and ACL rules that contain a password.
    (
        MaskingScope::Line,
        r"\b(?:requirepass|masterauth|primaryauth|auth-pass|sentinel-pass|key-file-pass|rename-command \w+) (?<x>.*)",
    ),
    (
        MaskingScope::Line,
        r"(?i:\b(?:set)?user) \S+ (?:\S+ )*?[>#<](?<x>\S.*)",
    ),
    // Credentials in `NAME=VALUE` and similar forms. An unquoted value can contain anything, so the
    // rest of the line is masked.
    (MaskingScope::Line, ASSIGNMENT),
    (
        MaskingScope::Line,
        concat!(r"(?:\{\w*|key: \w*)", credential_name!(), r",(?<x>.*)"),
    ),
    (
        MaskingScope::Line,
        concat!(r"--[\w.-]*", credential_name!(), r" (?<x>.*)"),
    ),
    // URLs: user information, the query, and the paths of chat webhooks.
    (MaskingScope::Line, r"://(?<x>\S*)@"),
    (MaskingScope::Line, r#"://[^\s"'?]*\?(?<x>[^\s"']+)"#),
    (
        MaskingScope::Line,
        r#"://[^\s"']*/(?:hook|hooks\.slack\.com/services|webhookb2)/(?<x>[^\s"']+)"#,
    ),
    (
        MaskingScope::Line,
        r"\b(?:Bearer|Basic) (?<x>[\w.+/=~-]{12,})",
    ),
    (MaskingScope::Line, r"(?<x>eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*)"),
    (
        MaskingScope::Record,
        r"-----BEGIN [A-Z ]*PRIVATE KEY-----(?<x>.*)",
    ),
];

/// Matches an assignment to a credential. Messages about a Secret are exempt: they begin with the
/// Secret's name, which often ends with `password`.
const ASSIGNMENT: &str = concat!(
    r"(?<keep>Secret [a-z0-9.-]+: |\bSecret: )|",
    credential_name!(),
    r#"\\?["']? *(?:=>|[=:]) *(?<x>\S.*)"#
);

/// The start of a log record of Redis, RabbitMQ, RocketMQ or the hook, or of a part of a Redis crash report.
const RECORD: &str = r#"^(?:\d+:[A-Z] \d\d [A-Z][a-z]{2} |(?:\{"time":")?\d{4}-\d\d-\d\d[ T]\d\d:\d\d|------ [A-Z]|=== [A-Z]|argv\[\d|>>> [A-Z]+: )"#;

/// The compiled patterns.
pub(super) struct MaskingPatterns {
    pub(super) rules: Vec<MaskingRule>,
    /// The timestamp that the API server puts before each line.
    pub(super) timestamp: Regex,
    pub(super) record: Regex,
    /// Matches a frame of a Java stack trace. Frames continue a log record, but hold no user data,
    /// so they are not masked.
    pub(super) frame: Regex,
    /// Matches the log level and Erlang process ID that identify a RabbitMQ log line.
    pub(super) erlang: Regex,
    pub(super) credential_name: Regex,
    /// A credential within a Secret's file of accounts or ACL rules.
    pub(super) embedded: Regex,
}

/// `None` only if a pattern is invalid, which a test rules out.
pub(super) static PATTERNS: LazyLock<Option<MaskingPatterns>> = LazyLock::new(|| compile().ok());

fn compile() -> Result<MaskingPatterns, regex::Error> {
    let regex = |pattern| RegexBuilder::new(pattern).unicode(false).build();
    let rules = RULES
        .iter()
        .map(|&(scope, pattern)| regex(pattern).map(|regex| MaskingRule { regex, scope }));
    Ok(MaskingPatterns {
        rules: rules.collect::<Result<_, _>>()?,
        timestamp: regex(r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}(?:Z|[+-]\d\d:\d\d) ")?,
        record: regex(RECORD)?,
        frame: regex(r"^\tat [\w.$/<>]+\([\w .:]+\)")?,
        erlang: regex(r"\] <\d+\.\d+\.\d+>")?,
        credential_name: regex(concat!(
            r"(?:",
            credential_name!(),
            r"|^(?i:pass|pwd)|requirepass|masterauth|primaryauth)$"
        ))?,
        embedded: regex(concat!(
            r"(?m:^|\s)[>#](?<x>\S{4,})|",
            credential_name!(),
            r#"["']? *[=:] *["']?(?<y>[^\s"',}]+)"#
        ))?,
    })
}

/// Whether a field, variable or flag with this name holds a credential.
pub(super) fn is_credential(name: &str) -> bool {
    PATTERNS
        .as_ref()
        .is_none_or(|patterns| patterns.credential_name.is_match(name.as_bytes()))
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_pattern_compiles_and_has_a_group_to_mask() {
        for rule in super::compile().unwrap().rules {
            assert!(rule.regex.capture_names().any(|name| name == Some("x")));
        }
    }
}
