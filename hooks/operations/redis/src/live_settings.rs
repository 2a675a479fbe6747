//! Compares a server's settings with the values, and decides which changes by hand must stay.

use std::collections::BTreeMap;

use midships_client_redis::InfoFields;
use midships_model::live_setting::LiveSetting;
use midships_model::redis::settings::field;
use midships_model::risk::RiskKind;

use crate::desired::{DesiredRelease, Server};
use crate::fitting::{self, MEBIBYTE};
use crate::spelling;
use crate::steps::settings::{MEMORY, differing, is_less};

const POLICY: &str = "maxmemory-policy";
const NO_EVICTION: &str = "noeviction";
/// The settings whose reset can evict keys.
pub const GUARDED: [&str; 2] = [MEMORY, POLICY];
/// The share of `maxmemory` from which a server counts as full. Clients keep writing until the restart.
const FULL_PERCENT: i128 = 90;

/// The settings that are restored on a running server if they were changed manually.
///
/// The AOF is only ever turned on. Turning it off would leave a stale file, which the next start loads instead of the snapshot. The
/// standby of a cluster keeps no AOF.
#[must_use]
pub fn enforced_settings(desired: &DesiredRelease) -> BTreeMap<String, String> {
    let mut settings = desired.settings.clone();
    if settings.contains_key("appendfsync") && !desired.is_cluster_standby() {
        settings.insert("appendonly".to_owned(), "yes".to_owned());
    }
    settings
}

/// Whether the `live` value of a setting keeps keys that the desired one would evict, or admits writes that it would reject.
#[must_use]
pub fn protects_data(desired: &DesiredRelease, name: &str, live: &str) -> bool {
    let reach = |policy: &str| [policy != NO_EVICTION, policy.starts_with("allkeys")];
    match (name, desired.settings.get(name)) {
        (MEMORY, Some(wanted)) => {
            // A Job has set the value for a larger memory limit than the pod has now.
            let megabytes = live.parse::<u64>().unwrap_or(0) / MEBIBYTE;
            let is_for_other_limit =
                |(declared, limit)| megabytes == declared || megabytes >= limit;
            is_less(wanted, live)
                && !desired
                    .requirements
                    .lowered_memory
                    .is_some_and(is_for_other_limit)
        }
        (POLICY, Some(wanted)) => reach(wanted) > reach(live),
        _ => false,
    }
}

/// Whether the Jobs leave the `live` value of a setting.
pub(crate) fn is_kept(desired: &DesiredRelease, name: &str, live: &str) -> bool {
    desired.requirements.unchanged_settings.contains(name) && protects_data(desired, name, live)
}

/// The differences of one server, given its values of the enforced settings and its `INFO memory`.
#[must_use]
pub fn of_server(
    desired: &DesiredRelease,
    server: &Server,
    found: &BTreeMap<String, String>,
    memory: &InfoFields,
) -> Vec<LiveSetting> {
    let mut wanted = enforced_settings(desired);
    let evicts = wanted.get(POLICY).is_some_and(|it| it != NO_EVICTION);
    let limit = wanted.get(MEMORY).and_then(|it| spelling::bytes(it));
    let is_full =
        limit.is_some_and(|it| i128::from(fitting::used(memory)) * 100 >= it * FULL_PERCENT);
    // An older version may lack a setting of the new one.
    wanted.retain(|name, _| found.contains_key(name));
    let differences = differing(server, &wanted, found).unwrap_or_default();
    let describe = |(name, wanted, live): (&str, String, &str)| {
        let protects = protects_data(desired, name, live);
        let shown = match live.parse::<u64>() {
            Ok(bytes @ 1..) if name == MEMORY && bytes % MEBIBYTE == 0 => {
                format!("{}mb", bytes / MEBIBYTE)
            }
            _ => live.to_owned(),
        };
        LiveSetting {
            pod: server.pod.clone(),
            name: name.to_owned(),
            field: field(name),
            text: format!(
                "pod {} has {name} {shown:?} instead of {wanted:?}",
                server.pod
            ),
            risk: protects.then_some(if evicts {
                RiskKind::DataLoss
            } else {
                RiskKind::Downtime
            }),
            is_kept: protects,
            blocks_restart: protects && is_full,
        }
    };
    differences.into_iter().map(describe).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::simulation;

    fn release(policy: &str) -> DesiredRelease {
        let mut desired = simulation::single();
        let settings = [(MEMORY, "100mb"), (POLICY, policy)];
        desired.settings = settings
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .into();
        desired
    }

    #[test]
    fn only_a_change_that_keeps_more_keys_is_protected() {
        for (policy, name, live, expected) in [
            ("allkeys-lru", MEMORY, "0", true),
            ("allkeys-lru", MEMORY, "104857601", true),
            ("allkeys-lru", MEMORY, "104857600", false),
            ("allkeys-lru", MEMORY, "1", false),
            ("allkeys-lru", POLICY, "noeviction", true),
            ("allkeys-lru", POLICY, "volatile-ttl", true),
            ("allkeys-lru", POLICY, "allkeys-lfu", false),
            ("volatile-lru", POLICY, "noeviction", true),
            ("noeviction", POLICY, "allkeys-lru", false),
        ] {
            assert_eq!(
                protects_data(&release(policy), name, live),
                expected,
                "{policy}: {live}"
            );
        }
    }

    #[test]
    fn the_value_for_a_limit_that_was_lowered_is_not_protected() {
        let mut desired = release("allkeys-lru");
        desired.reduce_memory(64, 200);
        for (megabytes, expected) in [(100, false), (70, false), (50, true)] {
            assert_eq!(
                protects_data(&desired, MEMORY, &(megabytes * MEBIBYTE).to_string()),
                expected
            );
        }
    }

    #[test]
    fn only_data_that_needs_the_setting_blocks_a_restart() {
        let desired = release("allkeys-lru");
        let mut found = desired.settings.clone();
        found.insert(MEMORY.to_owned(), (200 * MEBIBYTE).to_string());
        for (used, blocks) in [(10, false), (95, true), (150, true)] {
            let memory = InfoFields::of(&format!("used_memory:{}\r\n", used * MEBIBYTE));
            let settings = of_server(&desired, &desired.shards[0].servers[0], &found, &memory);
            let [setting] = &settings[..] else {
                panic!("{settings:?}")
            };
            assert_eq!((setting.is_kept, setting.blocks_restart), (true, blocks));
            assert!(
                setting
                    .text
                    .ends_with(r#"maxmemory "200mb" instead of "100mb""#)
            );
        }
    }
}
