//! The state that all phases of one migration run share.

use midships_backup::Result;
use midships_engine::task::Control;
use midships_model::rabbitmq::Values;

use super::cluster::Cluster;
use super::queues::{self, Queues};
use super::record::Record;
use super::report::Report;
use super::source::Source;

pub(super) struct Session<'a> {
    pub control: &'a Control,
    pub values: &'a Values,
    pub source: Source,
    pub target: Cluster,
    pub record: Record,
    pub report: Report,
}

impl Session<'_> {
    /// The queues of the source and of the target, in the migrated virtual hosts.
    pub async fn queues(&self) -> Result<(Queues, Queues)> {
        let settings = &self.values.migration;
        let mut source = queues::read(&self.source.cluster, settings).await?;
        queues::resolve_policies(&self.source.cluster, &mut source).await?;
        Ok((source, queues::read(&self.target, settings).await?))
    }
}
