//! The console chart's fields that are declared outside its values struct, and their validation
//! rules.

use super::fleet::FleetTopLevelField;
use super::{CHART, fleet_rules};
use crate::definition::ChartDefinition;
use crate::extension::ValuesExtensions;
use crate::fields::network::NetworkPolicyFields;
use crate::fields::root::CommonTopLevelFields;

pub(crate) const DEFINITION: ChartDefinition = ChartDefinition {
    name: CHART,
    extensions: || {
        ValuesExtensions::default()
            .add::<CommonTopLevelFields>(&[""])
            .add::<FleetTopLevelField>(&[""])
            .add::<NetworkPolicyFields>(&["networkPolicy"])
            .pods(&["console.pod"])
            .resources(&["console"])
    },
    rules: fleet_rules::rules,
    servers: None,
};
