//! Applies declared definitions and enables feature flags.

use midships_client_rabbitmq::definitions::DefinitionId;
use midships_operations_workloads::verdict::{act, wait};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::condition::{Assessment, StepBehavior, require};
use crate::PodCommand;
use crate::cluster::ObservedCluster;
use crate::live_settings::owned;
use crate::names::listed;
use crate::topology::{RuntimeParameterList, difference, is_pruned};

/// The step that creates or updates the `declared` definitions, and deletes the `removed` ones.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ApplyDefinitionsStep {
    pub(crate) declared: Vec<(DefinitionId, Value)>,
    pub(crate) removed: Vec<DefinitionId>,
    /// The index of this step among the steps that a long list of definitions is split into.
    #[serde(default)]
    pub(crate) part: usize,
}

impl StepBehavior for ApplyDefinitionsStep {
    fn name(&self) -> String {
        match self.part {
            0 => "definitions_applied".to_owned(),
            part => format!("definitions_applied/{part}"),
        }
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let entry = cluster.entry()?;
        let ids = self.declared.iter().map(|(id, _)| id).chain(&self.removed);
        let found = entry.objects(ids.cloned())?;
        // A definition is added to the list of hook-managed definitions before it is created, and
        // removed from the list after it is deleted. An interrupted run therefore leaves nothing
        // untracked.
        let mut owned = owned(entry.bookkeeping()?);
        let known = owned.len();
        owned.extend(
            self.declared
                .iter()
                .map(|(id, _)| id.clone())
                .filter(is_pruned),
        );
        let claim = (owned.len() > known).then(|| RuntimeParameterList::OWNED.write(&owned));
        let differing = self.declared.iter().filter(|(id, wanted)| {
            found
                .get(id)
                .is_none_or(|found| difference(id, wanted, found).is_some())
        });
        let names = listed(differing.clone().map(|(id, _)| id));
        let writes = claim
            .into_iter()
            .chain(differing.map(|(id, fields)| PodCommand::Declare(id.clone(), fields.clone())));
        require!(act(
            writes.map(|write| write.on(entry.ordinal)),
            format!("declaring {names}"),
        ));
        owned.retain(|id| !self.removed.contains(id));
        let release = (owned.len() < known).then(|| RuntimeParameterList::OWNED.write(&owned));
        let deletions = self
            .removed
            .iter()
            .rev()
            .filter(|id| found.contains_key(id))
            .cloned()
            .map(PodCommand::Delete);
        Ok(act(
            deletions
                .chain(release)
                .map(|write| write.on(entry.ordinal)),
            format!("deleting {}", listed(&self.removed)),
        ))
    }

    /// Fail early, because retrying does not fix a definition that the server rejects.
    fn failures(&self) -> u32 {
        8
    }
}

/// The step that enables the listed feature flags, in order.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct EnableFeatureFlagsStep {
    pub(crate) flags: Vec<String>,
}

impl StepBehavior for EnableFeatureFlagsStep {
    fn name(&self) -> String {
        "feature_flags_enabled".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let entry = cluster.entry()?;
        let flags = entry.flags()?;
        let mut missing = self.flags.clone();
        missing.retain(|name| {
            flags
                .iter()
                .any(|flag| flag.name == *name && flag.state != "enabled")
        });
        if !missing.is_empty()
            && let Some(node) = entry.members().find(|node| !entry.server.sees(node))
        {
            if let Some(ordinal) = cluster.names.ordinal(node) {
                cluster.broker(ordinal)?;
            }
            return Ok(wait(format!(
                "feature flags need all nodes, but {node} is not running"
            )));
        }
        let why = format!("enabling feature flags: {}", listed(&missing));
        Ok(act(
            missing
                .into_iter()
                .map(|flag| PodCommand::EnableFlag(flag).on(entry.ordinal)),
            why,
        ))
    }
}
