//! The console chart's fields that are declared outside its values struct, and their validation
//! rules.

use super::fleet::FleetRoot;
use super::{CHART, fleet_rules};
use crate::definition::ChartDefinition;
use crate::extension::ValuesExtensions;
use crate::fields::network::Policy;
use crate::fields::root::Root;

pub(crate) const DEFINITION: ChartDefinition = ChartDefinition {
    name: CHART,
    extensions: || {
        ValuesExtensions::default()
            .add::<Root>(&[""])
            .add::<FleetRoot>(&[""])
            .add::<Policy>(&["networkPolicy"])
            .pods(&["console.pod"])
            .resources(&["console"])
    },
    rules: fleet_rules::rules,
    servers: None,
};
