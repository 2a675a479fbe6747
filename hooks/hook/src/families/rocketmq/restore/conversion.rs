//! Finds the broker groups that have not been converted for controllers yet.

use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_client_kubernetes::{Answer, Client, Query};
use midships_operations_rocketmq::DesiredRelease;

use crate::families::rocketmq::backup::groups;
use crate::families::rocketmq::store::files::BrokerFiles;
use crate::families::rocketmq::store::volume;
use crate::output::failure::Failure;
use crate::output::log;

/// The progress of the conversion to controllers, as read from the brokers' volumes.
#[derive(Default)]
pub(crate) struct ControllerConversionStatus {
    /// Whether the conversion is still needed, because some volume belongs to a broker with a fixed
    /// role (master or replica) instead of an elected one.
    pub is_due: bool,
    /// Whether a volume could not be read.
    pub has_silent_pod: bool,
    /// The number of groups in which the conversion has stopped a broker, but has converted no volume.
    pub held_groups: usize,
    /// Whether no volume of some group could be read.
    has_unknown_group: bool,
    /// The groups whose conversion has not begun: all their readable volumes still have a fixed
    /// role, and none of their brokers has been stopped for the conversion.
    pub fixed_groups: Vec<String>,
}

/// Reads the conversion state from each broker's volume, without waiting.
pub(crate) async fn survey(
    client: &Client,
    desired: &DesiredRelease,
) -> ControllerConversionStatus {
    let mut survey = ControllerConversionStatus::default();
    for group in groups(desired) {
        let reports = join_all(
            group
                .iter()
                .map(|broker| BrokerFiles(client, broker).run(&["volume"])),
        )
        .await;
        let volumes: Vec<_> = reports.iter().flatten().map(volume::parse).collect();
        survey.is_due |= volumes.iter().any(|it| it.has_fixed_role);
        survey.has_silent_pod |= volumes.len() < group.len();
        survey.has_unknown_group |= volumes.is_empty();
        let is_unconverted = !volumes.is_empty() && volumes.iter().all(|it| it.has_fixed_role);
        let is_held = volumes.iter().any(|it| it.held.is_some());
        survey.held_groups += usize::from(is_unconverted && is_held);
        if is_unconverted && !is_held {
            survey.fixed_groups.push(group[0].name.clone());
        }
    }
    survey
}

/// Waits until each group has a running pod, as after an install or a start. The other operations report a group that stays down.
pub(crate) async fn await_survey(
    client: &Client,
    desired: &DesiredRelease,
) -> ControllerConversionStatus {
    let started = Instant::now();
    loop {
        let found = survey(client, desired).await;
        if !found.has_unknown_group || started.elapsed().as_secs() > desired.patience_seconds {
            return found;
        }
        log::note("waiting for a pod of each broker group to run");
        tokio::time::sleep(Duration::from_secs(5)).await;
    }
}

/// Whether the apply enables or disables the controllers of existing brokers.
pub(crate) async fn changes_mode(
    client: &Client,
    desired: &DesiredRelease,
) -> Result<bool, Failure> {
    let cluster = desired.full_name.clone();
    let answer = client.ask(&Query::StatefulSets { cluster }).await?;
    Ok(matches!(answer, Answer::StatefulSets(sets) if desired.changes_mode(&sets)))
}
