//! The schema of the free-form `configuration` maps of name servers, brokers and proxies.

use schemars::{Schema, SchemaGenerator};

use crate::fields::configuration::ConfigurationValue;

/// The schema of keys in the configuration files of brokers and proxies.
pub(super) fn configuration_schema(_: &mut SchemaGenerator) -> Schema {
    ConfigurationValue::by_keys("^[A-Za-z][A-Za-z0-9_.]*$")
}
