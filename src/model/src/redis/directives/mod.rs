//! The `redis.conf` directives of each server version, and the values that they accept.
//!
//! `ci/redis-directives` records the table from real servers. A version that the table lacks is
//! validated against the nearest older and newer versions in it.

mod syntax;

pub use syntax::{amount, join, split};

use super::version::Version;

/// The ID of the rule about directives that the server does not have.
pub const DIRECTIVE_IS_KNOWN: &str = "directive-is-known";
/// The ID of the rule about values that the server rejects.
pub(crate) const DIRECTIVE_VALUE_PARSES: &str = "directive-value-parses";

/// Security fixes add directives with this prefix to old Redis versions, so a server may accept
/// them even if the directive table lacks them.
const BACKPORTED: &str = "lua-enable-";
const BUFFER_LIMIT: &str = "client-output-buffer-limit";

/// Why a server does not start with a directive.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct DirectiveProblem {
    /// [`DIRECTIVE_IS_KNOWN`] or [`DIRECTIVE_VALUE_PARSES`].
    pub rule: &'static str,
    /// A description of the values that the server accepts.
    pub allowed: String,
    /// Whether the directive table proves that the version's official image rejects the directive.
    pub is_certain: bool,
}

fn lines() -> impl Iterator<Item = &'static str> {
    let lines = include_str!("table.txt").lines();
    lines.filter(|line| !line.starts_with('#'))
}

/// The rows of the directive table: the directive's name, one byte per version (`y` if that version
/// accepts it), and the kind of value.
fn rows() -> impl Iterator<Item = (&'static str, &'static [u8], &'static str)> {
    lines().skip(1).filter_map(|line| {
        let (name, rest) = line.split_once(' ')?;
        let (marks, kind) = rest.split_once(' ')?;
        Some((name, marks.as_bytes(), kind))
    })
}

fn column(version: Version) -> Option<usize> {
    let product = version.name().split(' ').next()?;
    let (major, minor) = version.number();
    let title = format!("{product}-{major}.{minor}");
    lines().next()?.split(' ').position(|name| name == title)
}

/// The directive table's columns for the nearest version at or before `version`, and at or after
/// it. Both are the same if `version` has its own column.
fn neighbors(version: Version) -> [Option<usize>; 2] {
    let all = Version::SUPPORTED.iter();
    let series = all.filter(|other| other.is_valkey() == version.is_valkey());
    let older = series
        .clone()
        .filter(|one| one.number() <= version.number());
    let mut newer = series.filter(|one| one.number() >= version.number());
    [
        older.rev().find_map(|one| column(*one)),
        newer.find_map(|one| column(*one)),
    ]
}

fn kind(column: usize, name: &str) -> Option<&'static str> {
    let mut own = rows().filter(|row| row.0 == name);
    Some(own.find(|row| row.1.get(column) == Some(&b'y'))?.2)
}

/// Whether any version has a directive.
#[must_use]
pub fn exists(name: &str) -> bool {
    rows().any(|row| row.0 == name)
}

/// Whether a version is known to have a directive.
#[must_use]
pub fn is_known(version: Version, name: &str) -> bool {
    let mut columns = neighbors(version).into_iter().flatten();
    columns.all(|column| kind(column, name).is_some())
}

/// Whether a directive takes one of several words, whose case the server ignores.
#[must_use]
pub fn has_choices(name: &str) -> bool {
    rows().any(|row| row.0 == name && row.2.starts_with("choice "))
}

/// The directives of all versions. A name can occur several times.
pub fn names() -> impl Iterator<Item = &'static str> {
    rows().map(|row| row.0)
}

/// Validates a line of `redis.conf`. Free-form values, such as paths and lists, are checked only for their quotes.
#[must_use]
pub fn problem(version: Version, name: &str, value: &str) -> Option<DirectiveProblem> {
    let judge = |column: Option<usize>| match kind(column?, name) {
        None => Some((
            DIRECTIVE_IS_KNOWN,
            format!("directives that {} is known to have", version.name()),
        )),
        Some(_) if name == BUFFER_LIMIT => {
            Some((DIRECTIVE_VALUE_PARSES, buffer_limits(version, value)?))
        }
        Some(kind) => Some((DIRECTIVE_VALUE_PARSES, validate_value(kind, value)?)),
    };
    let [older, newer] = neighbors(version).map(judge);
    let is_certain = older.is_some() && newer.is_some() && !name.starts_with(BACKPORTED);
    let (rule, allowed) = older.or(newer)?;
    Some(DirectiveProblem {
        rule,
        allowed,
        is_certain,
    })
}

/// Checks a value against its kind. Returns a description of the allowed values if it is invalid.
fn validate_value(kind: &str, value: &str) -> Option<String> {
    let Some(words) = split(value) else {
        return Some("a value with balanced quotes".to_owned());
    };
    let word = match &words[..] {
        [word] => word.as_str(),
        _ => "",
    };
    let (kind, details) = kind.split_once(' ').unwrap_or((kind, ""));
    let limits = details.split_once(' ');
    let range = limits.map_or_else(String::new, |(min, max)| format!(" from {min} to {max}"));
    let is_in_range = |number: i128| {
        limits.is_none_or(|(min, max)| (amount(min)..=amount(max)).contains(&Some(number)))
    };
    let is_size =
        amount(word).is_some_and(|size| (size >= 0 || limits.is_some()) && is_in_range(size));
    let (is_valid, allowed) = match kind {
        "choice" => (
            details.split(' ').any(|one| one.eq_ignore_ascii_case(word)),
            format!("one of {}", details.replace(' ', ", ")),
        ),
        // The server rejects a plus sign and leading zeros.
        "integer" => (
            word.parse::<i64>()
                .is_ok_and(|number| number.to_string() == word && is_in_range(number.into())),
            format!("a whole number{range}"),
        ),
        "bytes" => (is_size, format!("a size in bytes{range}, such as 64mb")),
        "bytes-or-percent" => (
            is_size
                || word
                    .strip_suffix('%')
                    .is_some_and(|percent| percent.parse().is_ok_and(|share: u8| share <= 100)),
            "a size such as 64mb, or a percentage".to_owned(),
        ),
        "word" => (
            words.len() == 1,
            "one argument, in double quotes if it is empty or has spaces".to_owned(),
        ),
        _ => (!words.is_empty(), "at least one argument".to_owned()),
    };
    (!is_valid).then_some(allowed)
}

/// Whether one `client-output-buffer-limit` line can set several client classes.
#[must_use]
pub const fn joins_buffer_limits(version: Version) -> bool {
    version.number().0 >= 7
}

fn buffer_limits(version: Version, value: &str) -> Option<String> {
    let joins = joins_buffer_limits(version);
    let words = match split(value).unwrap_or_default() {
        words if joins && words.len() == 1 => split(&words[0]).unwrap_or_default(),
        words => words,
    };
    let is_limit = |limit: &[String]| {
        let class = limit[0].to_ascii_lowercase();
        limit.len() == 4 && ["normal", "replica", "slave", "pubsub"].contains(&class.as_str())
    };
    let is_valid =
        !words.is_empty() && (joins || words.len() == 4) && words.chunks(4).all(is_limit);
    let classes = if joins {
        "client classes"
    } else {
        "one client class"
    };
    (!is_valid).then(|| {
        format!("{classes} with a hard limit, a soft limit and seconds, such as pubsub 32mb 8mb 60")
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis::settings::ONLINE;

    #[test]
    fn every_version_accepts_the_defaults_of_the_runtime_settings() {
        for &version in Version::SUPPORTED {
            assert!(neighbors(version)[0].is_some(), "{version:?}");
            for (name, value) in ONLINE.iter().filter(|row| row.0 != BUFFER_LIMIT) {
                assert_eq!(problem(version, name, value), None, "{version:?} {name}");
            }
        }
    }

    #[test]
    fn a_version_without_a_column_is_certain_only_where_its_neighbors_agree() {
        let certainty = |version, name| problem(version, name, "1").map(|one| one.is_certain);
        assert_eq!(certainty(Version::Redis8_2, "hz"), None);
        assert_eq!(certainty(Version::Redis8_2, "maxheap"), Some(true));
        assert_eq!(
            certainty(Version::Redis8_2, "stream-idmp-duration"),
            Some(false)
        );
        assert_eq!(certainty(Version::Redis8_10, "maxheap"), Some(false));
    }
}
