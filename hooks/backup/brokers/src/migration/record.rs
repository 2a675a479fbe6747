//! The migration's state. It is a global parameter of the target, so it lasts exactly as long as the moved messages.

use std::collections::BTreeMap;

use midships_backup::Result;
use midships_client_rabbitmq::definitions::DefinitionId;
use midships_engine::journal::hash;
use midships_model::rabbitmq::migration::Migration;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::cluster::ManagementApi;
use crate::rabbitmq::text;

const NAME: &str = "midships-migration";

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
pub(super) struct MigrationState {
    /// A hash of the source URL and the virtual hosts, which identifies the migration.
    request: String,
    has_definitions: bool,
    /// The value of `skipQueues` with which the source was emptied.
    drained_except: Option<Vec<String>>,
    /// The number of definitions created.
    pub created: usize,
    /// The largest number of messages seen in each source queue.
    pub backlog: BTreeMap<String, u64>,
}

impl MigrationState {
    pub(crate) fn id() -> DefinitionId {
        DefinitionId::Parameter(NAME.to_owned())
    }

    pub(crate) async fn exists(target: &ManagementApi) -> Result<bool> {
        Ok(!target.find(&["global-parameters", NAME]).await?.is_null())
    }

    /// Reads the stored state. Returns an empty state if there is none, or it belongs to another
    /// migration.
    pub(crate) async fn read(target: &ManagementApi, settings: &Migration) -> Result<Self> {
        let request = hash(&json!([settings.management_url, settings.vhosts]).to_string());
        let stored = target.find(&["global-parameters", NAME]).await?;
        Ok(match serde_json::from_str::<Self>(text(&stored, "value")) {
            Ok(record) if record.request == request => record,
            _ => Self {
                request,
                ..Self::default()
            },
        })
    }

    pub(crate) async fn write(&self, target: &ManagementApi) -> Result<()> {
        target
            .declare(&Self::id(), &json!({"value": json!(self).to_string()}))
            .await
    }

    pub(crate) fn is_finished(&self, settings: &Migration) -> bool {
        if !settings.move_messages {
            return self.has_definitions;
        }
        let skipped = self.drained_except.as_ref();
        skipped.is_some_and(|names| names.iter().all(|name| settings.skip_queues.contains(name)))
    }

    pub(crate) fn finish(&mut self, settings: &Migration) {
        self.has_definitions = true;
        if settings.move_messages {
            self.drained_except = Some(settings.skip_queues.clone());
            self.backlog.clear();
        }
    }
}
