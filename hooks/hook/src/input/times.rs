//! Parses times on the command line. A time without a clear zone is refused, because a wrong guess
//! would restore the wrong hour.

use std::path::Path;

use jiff::civil::{DateTime, Time};
use jiff::fmt::temporal::Pieces;
use jiff::tz::TimeZone;
use jiff::{Span, Timestamp};
use midships_backup_redis::continuous::point::RecoveryTarget;

const ZONES: &str = "/usr/share/zoneinfo";
const EXAMPLES: &str = r#"write it like "2026-01-31 14:03:00 UTC", "14:03 +08:00", "14:03 Asia/Shanghai" or "10m ago""#;

/// Parses the value of `--to`.
pub(crate) fn moment(text: &str) -> Result<RecoveryTarget, String> {
    let is_id =
        |(time, suffix): (&str, &str)| time.len() == 16 && time.ends_with('Z') && suffix.len() == 6;
    match text {
        "latest" => Ok(RecoveryTarget::Latest),
        "before-delete" => Ok(RecoveryTarget::BeforeDeletion(Vec::new())),
        id if id.split_once('-').is_some_and(is_id) => Ok(RecoveryTarget::EndOf(id.to_owned())),
        time => parse(time).map(RecoveryTarget::At),
    }
}

/// Formats a restore target as a flag value that has the same meaning on any machine and at any
/// later time.
pub(crate) fn as_flag(moment: &RecoveryTarget) -> String {
    match moment {
        RecoveryTarget::At(time) => format!("--to={time}"),
        RecoveryTarget::EndOf(id) => format!("--to={id}"),
        RecoveryTarget::Before(point) => format!("--before={point}"),
        RecoveryTarget::BeforeDeletion(_) => "--to=before-delete".to_owned(),
        RecoveryTarget::Latest => "--to=latest".to_owned(),
    }
}

/// Parses an absolute time with a zone, a Unix timestamp, or a relative time such as `10m ago`.
pub(crate) fn parse(text: &str) -> Result<Timestamp, String> {
    parse_at(text.trim(), Timestamp::now())
}

fn parse_at(text: &str, now: Timestamp) -> Result<Timestamp, String> {
    let invalid = || format!("not a time; {EXAMPLES}");
    let unix = text.trim_start_matches('@');
    match (unix.len(), unix.parse()) {
        (10, Ok(seconds)) => return Timestamp::from_second(seconds).map_err(|_| invalid()),
        (13, Ok(milliseconds)) => {
            return Timestamp::from_millisecond(milliseconds).map_err(|_| invalid());
        }
        _ => {}
    }
    if text.ends_with(" ago") {
        let then = text
            .parse::<Span>()
            .and_then(|span| now.to_zoned(TimeZone::UTC).checked_add(span));
        return then.map(|time| time.timestamp()).map_err(|_| invalid());
    }
    if let Ok(time) = text.parse() {
        return Ok(time);
    }
    let (clock, zone) = split_zone(text);
    let clock = clock.replace('/', "-");
    let (date_time, time) = (clock.parse::<DateTime>().ok(), clock.parse::<Time>().ok());
    if time.is_none() || !clock.contains(':') {
        return Err(invalid());
    }
    let zone = zone_of(zone).ok_or_else(|| {
        let why = if zone.is_empty() { "it has no time zone".to_owned() } else { format!("the zone {zone} is unknown or ambiguous") };
        let local = read_zone(Path::new("/etc/localtime")).map(|zone| now.to_zoned(zone).strftime("%:z").to_string());
        let local = local.filter(|offset| offset != "+00:00").map(|offset| format!(r#", or "{clock} {offset}" as on this machine"#));
        format!(r#"{why}. Do you mean "{clock} UTC"{}? Any offset or a name such as Asia/Shanghai works too"#, local.unwrap_or_default())
    })?;
    let here = now.to_zoned(zone.clone()).datetime();
    let date_time = date_time
        .or_else(|| recent(time?, here))
        .ok_or("that time of day is not within the last 12 hours; add the date")?;
    let found = zone.to_ambiguous_timestamp(date_time).unambiguous();
    found.map_err(|_| {
        "the clocks changed at that time in this zone; write it with an offset, such as +02:00"
            .to_owned()
    })
}

/// Resolves a time of day to a date and time within the last 12 hours. Returns `None` for an
/// earlier time, which is more likely given in the wrong time zone than meant as yesterday.
fn recent(time: Time, now: DateTime) -> Option<DateTime> {
    let days = [now.date(), now.date().yesterday().ok()?];
    let is_recent = |then: &DateTime| *then <= now && now.duration_since(*then).as_hours() < 12;
    days.into_iter()
        .map(|day| day.to_datetime(time))
        .find(is_recent)
}

/// Splits a text into the date and time, and the zone that follows them.
fn split_zone(text: &str) -> (&str, &str) {
    let start = text.find(':').unwrap_or(text.len());
    let length = text[start..].find(|it: char| !it.is_ascii_digit() && !matches!(it, ':' | '.'));
    let (clock, zone) = text.split_at(length.map_or(text.len(), |length| start + length));
    (clock, zone.trim_matches([' ', '[', ']']))
}

fn zone_of(name: &str) -> Option<TimeZone> {
    // Keep only the offset in a text such as `+0100 CET`. Go and kubectl print the zone's
    // abbreviation after the offset.
    let name = name
        .split(' ')
        .next()
        .filter(|first| first.starts_with(['+', '-']))
        .unwrap_or(name);
    if ["Z", "UTC", "GMT"]
        .iter()
        .any(|utc| name.eq_ignore_ascii_case(utc))
    {
        return Some(TimeZone::UTC);
    }
    if let Some((sign, digits)) = name
        .trim_start_matches("UTC")
        .trim_start_matches("GMT")
        .split_at_checked(1)
        .filter(|it| "+-".contains(it.0))
    {
        let padding = if digits.split(':').next()?.len() == 1 {
            "0"
        } else {
            ""
        };
        let text = format!("2000-01-01T00:00{sign}{padding}{digits}");
        return Pieces::parse(&text)
            .ok()?
            .to_numeric_offset()
            .map(TimeZone::fixed);
    }
    let is_region = name.contains('/') && !name.starts_with('/') && !name.contains('.');
    is_region.then(|| read_zone(&Path::new(ZONES).join(name)))?
}

fn read_zone(file: &Path) -> Option<TimeZone> {
    TimeZone::tzif("local", &std::fs::read(file).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<String, String> {
        parse_at(text, "2026-01-31T07:03:00Z".parse().unwrap()).map(|time| time.to_string())
    }

    #[test]
    fn the_usual_spellings_name_the_same_instant() {
        for text in [
            "2026-01-31T06:03:00Z",
            "2026-01-31 06:03 UTC",
            "2026-01-31 06:03:00.000 utc",
            "2026/01/31 14:03:00 +08:00",
            "2026-01-31 14:03:00 +0800 CST",
            "2026-01-31T01:03-05:00",
            "20260131T060300Z",
            "14:03 UTC+8",
            "06:03Z",
            "22:03 -08:00",
            "1h ago",
            "60 minutes ago",
            "1769839380",
            "@1769839380000",
        ] {
            assert_eq!(read(text).as_deref(), Ok("2026-01-31T06:03:00Z"), "{text}");
        }
        assert_eq!(read("23:00 UTC").unwrap(), "2026-01-30T23:00:00Z");
    }

    #[test]
    fn an_unclear_time_gets_a_question() {
        for (text, part) in [
            ("2026-01-31 14:03", r#"Do you mean "2026-01-31 14:03 UTC""#),
            ("14:03 CST", "CST is unknown or ambiguous"),
            ("2026-01-31", "not a time"),
            ("14:03 UTC", "add the date"),
            ("yesterday", "not a time"),
            ("25:00 UTC", "not a time"),
        ] {
            assert!(read(text).unwrap_err().contains(part), "{text}");
        }
    }

    #[test]
    fn a_job_reads_the_moment_that_the_user_meant() {
        for text in [
            "latest",
            "before-delete",
            "20260131T020000Z-0013fa",
            "10m ago",
        ] {
            let parsed = moment(text).unwrap();
            assert_eq!(moment(&as_flag(&parsed)["--to=".len()..]), Ok(parsed));
        }
    }
}
