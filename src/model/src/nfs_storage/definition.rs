//! The fields of the `nfs-storage` chart that are declared outside its values struct.

use super::CHART;
use crate::definition::ChartDefinition;
use crate::extension::ValuesExtensions;
use crate::fields::network::NetworkPolicyFields;
use crate::fields::root::CommonTopLevelFields;

pub(crate) const DEFINITION: ChartDefinition = ChartDefinition {
    name: CHART,
    extensions: || {
        ValuesExtensions::default()
            .add::<CommonTopLevelFields>(&[""])
            .add::<NetworkPolicyFields>(&["networkPolicy"])
            .pods(&["provisioner.pod"])
            .resources(&["provisioner"])
    },
    rules: Vec::new,
    servers: None,
};
