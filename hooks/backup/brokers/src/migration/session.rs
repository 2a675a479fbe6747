//! The state that all phases of one migration run share.

use midships_backup::Result;
use midships_engine::task::TaskHandle;
use midships_model::rabbitmq::Values;

use super::cluster::ManagementApi;
use super::queues::{self, Queues};
use super::record::MigrationState;
use super::report::MigrationReport;
use super::source::SourceCluster;

pub(super) struct MigrationSession<'a> {
    pub control: &'a TaskHandle,
    pub values: &'a Values,
    pub source: SourceCluster,
    pub target: ManagementApi,
    pub record: MigrationState,
    pub report: MigrationReport,
}

impl MigrationSession<'_> {
    /// The queues of the source and of the target, in the migrated virtual hosts.
    pub(crate) async fn queues(&self) -> Result<(Queues, Queues)> {
        let settings = &self.values.migration;
        let mut source = queues::read(&self.source.cluster, settings).await?;
        queues::resolve_policies(&self.source.cluster, &mut source).await?;
        Ok((source, queues::read(&self.target, settings).await?))
    }
}
