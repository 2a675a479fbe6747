//! Tests of the online settings against the values and rules of the chart.

use super::*;
use crate::fields::configuration::ConfigurationValue;
use crate::rocketmq::Values;
use crate::rocketmq::rules::{ACCESS_CONFIGURATION, OWNED_CONFIGURATION};

#[test]
fn keys_are_sorted_and_left_to_users() {
    assert!(ONLINE.is_sorted_by_key(|(key, _)| *key));
    for (key, _) in ONLINE {
        assert!(!OWNED_CONFIGURATION.contains(&key), "{key}");
        assert!(!ACCESS_CONFIGURATION.contains(&key), "{key}");
    }
}

#[test]
fn what_is_not_set_is_what_brokers_have_anyway() {
    let mut brokers = Values::default().brokers;
    let hours = ConfigurationValue::Number(48.into());
    brokers
        .configuration
        .insert("fileReservedTime".to_owned(), hours);
    let read = ConfigurationValue::Truth(true);
    brokers
        .configuration
        .insert("slaveReadEnable".to_owned(), read);
    brokers.configuration.insert(
        "brokerFastFailureEnable".to_owned(),
        ConfigurationValue::Truth(false),
    );
    let settings = brokers.online_settings();
    assert_eq!(settings.len(), ONLINE.len());
    assert_eq!(settings["fileReservedTime"], "48");
    assert_eq!(settings["slaveReadEnable"], "true");
    assert_eq!(settings["deleteWhen"], "04");
}
