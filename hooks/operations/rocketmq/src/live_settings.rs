//! Compares a broker's settings with the values, and decides which changes by hand must stay.

use std::collections::BTreeMap;

use midships_model::live_setting::LiveSetting;
use midships_model::risk::RiskKind;

use crate::desired::{Broker, DesiredRelease};

const FORCED_CLEANING: &str = "cleanFileForciblyEnable";
const DELETION_HOURS: &str = "deleteWhen";
/// The settings whose reset can delete messages. Except for the first two, a higher number keeps them longer.
pub const GUARDED: [&str; 5] = [
    FORCED_CLEANING,
    DELETION_HOURS,
    "diskMaxUsedSpaceRatio",
    "fileReservedTime",
    "transactionCheckMax",
];

/// Compares a broker setting with its wanted value. Brokers report values as Java prints them, so numbers are compared numerically and
/// text ignoring case.
#[must_use]
pub fn is_same(wanted: &str, live: &str) -> bool {
    match (wanted.parse::<f64>(), live.parse::<f64>()) {
        (Ok(wanted), Ok(live)) => wanted.total_cmp(&live).is_eq(),
        _ => wanted.eq_ignore_ascii_case(live),
    }
}

/// Whether the `live` value of a setting keeps messages that the `wanted` one would delete.
#[must_use]
pub fn protects_data(name: &str, wanted: &str, live: &str) -> bool {
    match name {
        FORCED_CLEANING => is_same("true", wanted) && !is_same("true", live),
        DELETION_HOURS => wanted
            .split(';')
            .any(|hour| !live.split(';').any(|it| is_same(hour, it))),
        _ => GUARDED.contains(&name) && live.parse::<i64>().ok() > wanted.parse().ok(),
    }
}

/// The differences of one broker, given its properties.
#[must_use]
pub fn of_broker(
    desired: &DesiredRelease,
    broker: &Broker,
    found: &BTreeMap<String, String>,
) -> Vec<LiveSetting> {
    let differences = desired.broker_settings.iter().filter_map(|(name, wanted)| {
        let live = found.get(name).filter(|live| !is_same(wanted, live))?;
        let protects = protects_data(name, wanted, live);
        Some(LiveSetting {
            pod: broker.pod.clone(),
            name: name.clone(),
            field: format!("brokers.configuration.{name}"),
            text: format!(
                "broker {} has {name}={live} instead of {wanted}",
                broker.pod
            ),
            risk: protects.then_some(RiskKind::DataLoss),
            is_kept: protects,
            blocks_restart: protects,
        })
    });
    differences.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_change_that_keeps_messages_longer_is_protected() {
        for (name, wanted, live, expected) in [
            ("fileReservedTime", "72", "240", true),
            ("fileReservedTime", "072", "72", false),
            ("fileReservedTime", "72", "1", false),
            (FORCED_CLEANING, "TRUE", "false", true),
            (FORCED_CLEANING, "false", "true", false),
            (DELETION_HOURS, "04", "25", true),
            (DELETION_HOURS, "04", "4;05", false),
            ("flushIntervalCommitLog", "500", "900", false),
        ] {
            assert_eq!(protects_data(name, wanted, live), expected, "{name}={live}");
        }
    }
}
