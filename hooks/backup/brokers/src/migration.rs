//! Migrates definitions and messages from a live RabbitMQ cluster.
//!
//! The source's management API is only read. Shovels on the target move the messages, and acknowledge each one to the source
//! after the target has confirmed it. Every run starts from what it observes, so it can be killed at any point.

mod behavior;
mod cluster;
mod decision;
mod definitions;
mod drain;
mod preflight;
mod queues;
mod record;
pub mod redrive;
mod report;
mod session;
mod shovels;
mod source;

use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_engine::task::TaskHandle;
use midships_model::rabbitmq::Values;

use self::cluster::ManagementApi;
use self::record::MigrationState;
use self::report::MigrationReport;
use self::session::MigrationSession;
use self::source::SourceCluster;
pub use self::source::SourceSecretMounts;
use crate::block_on;
use crate::rabbitmq::RabbitmqDefinitionsClient;

/// Runs the migration that the Helm values configure, unless it has already finished, and returns a
/// summary. `publish` receives the report, even after a failure.
///
/// # Errors
/// When the migration is refused or cancelled, or messages remain on the source.
pub fn run(
    control: &TaskHandle,
    (target, values): (&RabbitmqDefinitionsClient, &Values),
    mounts: &SourceSecretMounts,
    deadline: Instant,
    publish: &dyn Fn(&str) -> Result<()>,
) -> Result<String> {
    let target = ManagementApi::target(target);
    control.permit()?;
    // Remove the shovels that a killed Job left, because they may have outdated settings.
    block_on(shovels::remove_all(&target))?;
    let record = block_on(MigrationState::read(&target, &values.migration))?;
    if record.is_finished(&values.migration) {
        return Ok("the migration has already finished; nothing to do".to_owned());
    }
    let mut session = MigrationSession {
        control,
        values,
        source: SourceCluster::new(&values.migration, mounts)?,
        target,
        record,
        report: MigrationReport::default(),
    };
    let result = block_on(async {
        tokio::select! {
            result = Box::pin(migrate(&mut session, deadline)) => result,
            result = cancellation(control) => result,
        }
    });
    let removed = block_on(shovels::remove_all(&session.target)).inspect_err(|problem| {
        control.log(&format!(
            "WARNING: shovels may remain until the next upgrade: {}",
            problem.why
        ));
    });
    control.permit()?;
    let result = result.and_then(|summary| removed.map(|_| summary));
    let report = session.report.render(&result);
    report.lines().skip(1).for_each(|line| control.log(line));
    let published = publish(&report);
    let summary = result?;
    published?;
    session.record.finish(&values.migration);
    block_on(session.record.write(&session.target))?;
    Ok(summary)
}

async fn migrate(session: &mut MigrationSession<'_>, deadline: Instant) -> Result<String> {
    session.control.begin("checking both clusters", 0);
    preflight::check(session).await?;
    session.control.begin("copying definitions", 0);
    definitions::copy(session).await?;
    behavior::report(session).await?;
    if session.values.migration.move_messages {
        return drain::run(session, deadline).await;
    }
    drain::preview(session).await
}

async fn cancellation(control: &TaskHandle) -> Result<String> {
    loop {
        control.advance(0)?;
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

/// Deletes the shovels that a killed Job left, and returns their number. If `forgets` is true, also
/// deletes the migration's exchanges and stored state, so that the migration can run again.
///
/// # Errors
/// When a request fails.
pub fn clean_up(target: &RabbitmqDefinitionsClient, forgets: bool) -> Result<usize> {
    let target = ManagementApi::target(target);
    block_on(async {
        if !MigrationState::exists(&target).await? {
            return Ok(0);
        }
        let count = shovels::remove_all(&target).await?;
        if forgets {
            shovels::remove_exchanges(&target).await?;
            target.delete(&MigrationState::id()).await?;
        }
        Ok(count)
    })
}
