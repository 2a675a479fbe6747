//! The patterns of Redis fields, with the words that validation errors use for them.

pub(super) const USER: &str = "^[A-Za-z0-9_][A-Za-z0-9_.@-]*$";
pub(super) const ACL_RULES: &str = r#"^[^"'\\\r\n\t]+$"#;
pub(super) const MODULE: &str = "^/[A-Za-z0-9_./+-]+( [A-Za-z0-9_./:=,+-]+)*$";
pub(super) const COMMAND: &str = "^[A-Za-z_]+$";
pub(crate) const HOST: &str =
    "^([A-Za-z0-9][A-Za-z0-9.-]*|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]+)?$";

/// Describes a pattern of a Redis field in words, for validation errors.
#[must_use]
pub fn describe(pattern: &str) -> Option<&'static str> {
    Some(match pattern {
        USER => "a name of letters, digits and the characters _ . @ -",
        ACL_RULES => "one line of ACL rules without quotes or backslashes",
        MODULE => "an absolute path, optionally followed by arguments",
        COMMAND => "one command name, such as FLUSHALL",
        HOST => "a DNS name or an IP address, without a scheme, port or brackets",
        _ => return None,
    })
}
