//! Tests of the online settings against the values of the charts.

use super::*;
use crate::redis::Values;
use crate::redis::persistence::PersistenceMode;
use crate::redis::rules_of_servers::is_owned;
use crate::redis::servers::ServerValues;
use crate::redis::version::Version;

#[test]
fn keys_are_sorted_and_left_to_users() {
    assert!(ONLINE.is_sorted_by_key(|(key, _)| *key));
    for (key, _) in ONLINE {
        assert!(!is_owned(key), "{key}");
    }
    let values = Values::default();
    for (key, _) in values.tuning.online_settings() {
        assert!(is_owned(key), "{key}");
    }
}

#[test]
fn each_setting_is_told_by_a_field_that_there_is() {
    let values = crate::redis_cluster::Values::default();
    let document = serde_json::to_value(&values).unwrap();
    for (key, _) in values.online_settings() {
        let told = field(&key);
        if ONLINE.iter().any(|(online, _)| *online == key) {
            assert_eq!(told, format!("tuning.configuration.{key}"));
            continue;
        }
        let pointer = format!("/{}", told.replace('.', "/"));
        assert!(document.pointer(&pointer).is_some(), "{key}: {told}");
    }
}

#[test]
fn what_is_not_set_is_what_servers_have_anyway() {
    let mut values = Values::default();
    let configuration = &mut values.tuning.configuration;
    for (key, value) in [
        ("lfu-decay-time", ConfigurationValue::Number(7.into())),
        ("activerehashing", ConfigurationValue::Truth(false)),
        ("rdbchecksum", ConfigurationValue::Truth(false)),
    ] {
        configuration.insert(key.to_owned(), value);
    }
    let settings = values.online_settings();
    assert_eq!(settings["lfu-decay-time"], "7");
    assert_eq!(settings["activerehashing"], "no");
    assert_eq!(settings["hz"], "10");
    assert_eq!(settings.get("rdbchecksum"), None);
    assert_eq!(settings["maxmemory"], "614mb");
    assert_eq!(settings["maxmemory-policy"], "noeviction");
}

#[test]
fn what_a_version_or_a_mode_has_not_is_not_set() {
    let mut values = Values {
        version: Version::Redis6_0,
        ..Values::default()
    };
    values.persistence.mode = PersistenceMode::Snapshots;
    let settings = values.online_settings();
    assert!(settings.contains_key("lazyfree-lazy-user-del"));
    assert!(!settings.contains_key("lazyfree-lazy-user-flush"));
    assert!(!settings.contains_key("appendfsync"));
    assert_eq!(settings["save"], "3600 1 300 100 60 10000");
    values.persistence.mode = PersistenceMode::AppendOnly;
    let settings = values.online_settings();
    assert_eq!(settings["save"], "");
    assert_eq!(settings["appendfsync"], "always");
}
