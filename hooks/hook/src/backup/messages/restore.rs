//! Restores the messages of a point in time into an empty RocketMQ release.
//!
//! The stores are staged while the empty brokers run read-only. Then all brokers restart at once,
//! and their start script swaps the stores. A broker never waits for this Job, so an interrupted
//! restore leaves a release that can be upgraded.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_backup::metadata::{MetadataBackupProvider, MetadataFile};
use midships_backup_brokers::messages::{
    BrokerEndpoints, BrokerGroupRestorePlan, BrokerStatus, ContinuousBackup, MessageRestorePlan,
    RestoreTime,
};
use midships_backup_brokers::rocketmq::RocketmqMetadataClient;
use midships_backup_redis::continuous::point::RecoveryTarget;
use midships_client_kubernetes::{Answer, Client, Query};
use midships_client_rocketmq::Request;
use midships_engine::step::Problem;
use midships_engine::task::{TaskHandle, TaskOptions};
use midships_operations_rocketmq::view::{OPEN, PERMISSION_SETTING, READ_ONLY};
use serde::{Deserialize, Serialize};

use super::fill::{self, BrokerGroupDestination, StoreWriter};
use crate::backup::arguments::{OverwriteMode, RestoreArguments};
use crate::families::rocketmq::backup;
use crate::families::rocketmq::store::files::BrokerFiles;
use crate::families::rocketmq::store::volume::StoreLocation;
use crate::families::rocketmq::wanted::ClusterValues;
use crate::input::times;
use crate::kubernetes::admission;
use crate::kubernetes::connection::Runtime;
use crate::output::context::job_name;
use crate::output::failure::Failure;
use crate::tasks::job::{ReleaseHandle, ReleaseSettings, mismatch, note};
use crate::tasks::storage;

const TASK: TaskOptions = TaskOptions {
    name: "restore_messages",
    yields: false,
    log: note,
};
const POLL: Duration = Duration::from_secs(1);
/// How long a ready broker may need to index the last restored messages. With controllers, a master
/// indexes them only after its replicas have them.
const INDEXING: Duration = Duration::from_mins(1);
const NEW_RELEASE: &str = "restore into a new release, and start its clients afterwards";

/// The state of the restore in the journal.
#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
struct MessageRestoreCheckpoint {
    /// The command-line flags with which the user can request the same restore again.
    request: String,
    point: Option<RestoreTime>,
    /// The Job that has chosen `point`.
    resolved_by: Option<String>,
    staged: Option<StagedStores>,
    /// The Job that has finished the restore.
    finished_by: Option<String>,
}

impl MessageRestoreCheckpoint {
    /// The restore point that `job` must reuse, if any. A new Job resolves the requested time
    /// again, unless brokers may already have loaded the earlier point.
    fn point_for(&self, job: Option<&String>) -> Option<RestoreTime> {
        let is_retry = job.is_some() && self.resolved_by.as_ref() == job;
        self.point.filter(|_| is_retry || self.staged.is_some())
    }
}

/// The stores that are completely staged on every volume.
#[derive(Clone, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
struct StagedStores {
    directory: String,
    /// The end and the file size of each group's commit log.
    logs: Vec<(u64, u64)>,
    summary: String,
}

struct RestoreJob<'a> {
    control: &'a TaskHandle,
    runtime: Runtime,
    release: &'a ReleaseHandle,
    kubernetes: Client,
    brokers: BrokerEndpoints,
    metadata: RocketmqMetadataClient,
    recording: ContinuousBackup,
}

pub(crate) fn run(
    arguments: &RestoreArguments,
    settings: &ReleaseSettings,
    moment: &RecoveryTarget,
) -> Result<(), Failure> {
    if !arguments.keys.is_empty() || !matches!(arguments.overwrite, OverwriteMode::Never) {
        return Err(Problem::new(
            "--keys, --overwrite",
            "RocketMQ messages are restored as a whole, and replace none",
            NEW_RELEASE,
        )
        .into());
    }
    let (release, backup, access) = (
        &settings.release,
        settings.backup()?.common,
        &arguments.selection.place.access,
    );
    let from = arguments
        .origin
        .from
        .clone()
        .unwrap_or_else(|| release.directory());
    let request = format!("--from={from} {}", times::as_flag(moment));
    release.run(&TASK, &|control| {
        // The release may have been upgraded while this Job waited for the lease.
        let applied = release.applied()?;
        let file =
            ClusterValues::read(&applied.as_ref().unwrap_or(settings).file).map_err(mismatch)?;
        let (runtime, brokers) = (fill::runtime()?, backup::brokers(&file, access)?);
        admission::wait(&brokers.groups.concat());
        let kubernetes = runtime.block_on(Client::connect(Some(&release.namespace)));
        let (store, identities) = (
            storage::mounted(&backup.destination)?,
            storage::mounted_identities(&backup.encryption.identity_secret_name)?,
        );
        let (time, target) = (fill::latest_time(moment), release.installation()?);
        let mut recording =
            ContinuousBackup::read(control, store.child(&from), identities, time, &target)?;
        runtime.block_on(recording.omit_tests_of(&brokers));
        let job = RestoreJob {
            control,
            runtime,
            release,
            kubernetes: kubernetes
                .map_err(|error| Problem::new("Kubernetes API", error, "retry"))?,
            brokers,
            metadata: backup::metadata(&file, access)?,
            recording,
        };
        job.run(&request, moment)
    })
}

fn not_empty(member: &BrokerStatus, earlier: Option<RestoreTime>) -> Problem {
    match earlier {
        Some(point) => Problem::new(
            &member.address,
            format!(
                "this broker has messages: the release was already restored to {}",
                point.time()
            ),
            "start its clients; to get another time, restore into a new release",
        ),
        None => Problem::new(
            &member.address,
            "this broker has messages, or has had some, from a client or on a kept volume",
            "restore into a new release before its clients run; to reuse this name, uninstall the release and delete its broker PVCs",
        ),
    }
}

fn require_fit(
    plan: &[BrokerGroupRestorePlan],
    groups: &[Vec<BrokerStatus>],
) -> Result<(), Problem> {
    if plan.len() != groups.len() {
        let why = format!(
            "the recording has {} broker groups at that time, but this release has {}",
            plan.len(),
            groups.len()
        );
        return Err(Problem::new(
            "brokers.groups",
            why,
            format!("set it to {}; you can scale after the restore", plan.len()),
        ));
    }
    for (recorded, member) in plan
        .iter()
        .zip(groups)
        .flat_map(|(plan, group)| group.iter().map(move |member| (plan, member)))
    {
        if member.version < recorded.version {
            let why = format!(
                "RocketMQ {} is older than the recorded brokers",
                member.version
            );
            return Err(Problem::new(
                "brokers.image.tag",
                why,
                format!("use {} or later", recorded.version),
            ));
        }
        if member.file_size() != recorded.file_size {
            let (why, megabytes) = (
                "the recorded commit log files have another size",
                recorded.file_size >> 20,
            );
            return Err(Problem::new(
                "brokers.commitLogFileMegabytes",
                why,
                format!("install a new release with {megabytes}"),
            ));
        }
        recorded.require_settings(member)?;
    }
    Ok(())
}

impl RestoreJob<'_> {
    fn run(&self, request: &str, moment: &RecoveryTarget) -> Result<String, Problem> {
        let (saved, earlier) = match self.control.checkpoint::<MessageRestoreCheckpoint>() {
            Some(it) if it.finished_by.is_some() && it.finished_by != job_name() => {
                (None, it.point)
            }
            saved => (saved, None),
        };
        let mut state = match saved {
            Some(saved) if saved.request == request => saved,
            Some(saved) if saved.staged.is_some() => {
                let remedy = format!("finish it: run `backup restore` with {}", saved.request);
                return Err(Problem::new(
                    "restore",
                    "an earlier one was interrupted while the brokers loaded it",
                    remedy,
                ));
            }
            _ => MessageRestoreCheckpoint {
                request: request.to_owned(),
                ..MessageRestoreCheckpoint::default()
            },
        };
        let point = state
            .point_for(job_name().as_ref())
            .map_or_else(|| fill::resolve(self.control, &self.recording, moment), Ok)?;
        let accounts = self.recording.accounts(self.control, point)?;
        let accounts = accounts.map(|text| {
            [MetadataFile {
                name: "accounts.json".to_owned(),
                content: text.into_bytes(),
                items: 0,
            }]
        });
        if state.staged.is_none() {
            (state.point, state.resolved_by) = (Some(point), job_name());
        } else if state.resolved_by != job_name() && matches!(moment, RecoveryTarget::Latest) {
            self.control.log(&format!(
                "WARNING: finishing the interrupted restore to {}; for a later time, {NEW_RELEASE}",
                point.time()
            ));
        }
        if state.staged.is_none() {
            self.empty_groups(earlier)?;
            accounts
                .iter()
                .try_for_each(|documents| self.metadata.check_accounts(documents))?;
        }
        let plan = self.recording.verify(self.control, point)?;
        let staged = if let Some(staged) = state.staged.clone() {
            staged
        } else {
            require_fit(&plan.groups, &self.empty_groups(earlier)?)?;
            let staged = self
                .permit(READ_ONLY)
                .and_then(|()| self.stage(&plan, point, &state));
            staged.inspect_err(|_| drop(self.permit(OPEN)))?
        };
        state.staged = Some(staged.clone());
        self.control.save(&state)?;
        let problem = match self.load(&staged)? {
            None => self.find_difference(&plan)?,
            problem => problem,
        };
        if let Some(problem) = problem {
            self.control.save(&MessageRestoreCheckpoint {
                staged: None,
                ..state
            })?;
            return Err(problem);
        }
        if let Some(documents) = accounts
            && let Some((_, warning)) = self.metadata.import(&documents)?.split_once("WARNING: ")
        {
            self.control.log(&format!("WARNING: {warning}"));
        }
        self.control.save(&MessageRestoreCheckpoint {
            finished_by: job_name(),
            ..state
        })?;
        Ok(format!(
            "restored the data of {}: {}",
            point.time(),
            staged.summary
        ))
    }

    fn members(&self) -> Vec<Vec<Result<BrokerStatus, Problem>>> {
        self.runtime.block_on(join_all(
            (0..self.brokers.groups.len()).map(|group| self.brokers.members(group)),
        ))
    }

    /// Returns the brokers of each group. Fails if a broker does not respond or already has a
    /// client's message. `earlier` is the restore point of a finished restore, for the error
    /// message.
    fn empty_groups(
        &self,
        earlier: Option<RestoreTime>,
    ) -> Result<Vec<Vec<BrokerStatus>>, Problem> {
        let groups: Vec<Vec<_>> = self
            .members()
            .into_iter()
            .map(Result::from_iter)
            .collect::<Result<_, _>>()?;
        for member in groups.iter().flatten() {
            if !self.runtime.block_on(self.brokers.is_unused(member))? {
                return Err(not_empty(member, earlier));
            }
            if let Some(setting) = member.unsupported_setting() {
                let why = format!("a store with {setting} cannot be restored into");
                return Err(Problem::new(
                    "brokers.configuration",
                    why,
                    "install a new release without that key",
                ));
            }
        }
        Ok(groups)
    }

    /// Sets the broker permission (read-only or writable) on every master. The setting lasts until
    /// the broker restarts.
    fn permit(&self, permission: &str) -> Result<(), Problem> {
        let request = Request::UpdateBrokerConfiguration {
            properties: [(PERMISSION_SETTING.to_owned(), permission.to_owned())].into(),
        };
        let set = |(number, members): (usize, &Vec<_>)| {
            let address = &BrokerStatus::master(members, number)?.address;
            let answer = self
                .runtime
                .block_on(self.brokers.client.call(address, &request));
            answer.map(drop).map_err(|error| {
                Problem::new(
                    address,
                    error.after_address(address),
                    "retry when every master is ready",
                )
            })
        };
        // Try every master, so that one failure does not leave the others read-only.
        self.members()
            .iter()
            .enumerate()
            .map(set)
            .fold(Ok(()), Result::and)
    }

    fn places(&self) -> impl Iterator<Item = Vec<StoreLocation<'_>>> {
        backup::groups(&self.metadata.desired).map(|group| {
            group
                .iter()
                .map(|broker| StoreLocation::Pod(BrokerFiles(&self.kubernetes, broker)))
                .collect()
        })
    }

    fn stage(
        &self,
        plan: &MessageRestorePlan<'_>,
        point: RestoreTime,
        state: &MessageRestoreCheckpoint,
    ) -> Result<StagedStores, Problem> {
        let mut targets = Vec::new();
        for ((number, members), places) in self.members().iter().enumerate().zip(self.places()) {
            let master = BrokerStatus::master(members, number)?;
            targets.push(BrokerGroupDestination {
                places,
                tables: self.runtime.block_on(self.brokers.tables(master))?,
                retention: master.retention(),
            });
        }
        self.control.save(state)?;
        let fill = StoreWriter {
            control: self.control,
            runtime: &self.runtime,
            plan,
            targets: &targets,
            point,
        };
        let (summary, _) = fill.run()?;
        for (number, members) in self.empty_groups(None)?.iter().enumerate() {
            if let Some(end @ 1..) = members.iter().map(|it| it.log.end).max() {
                fill.allow_replacing(number, end)?;
            }
        }
        Ok(StagedStores {
            directory: fill.stage(),
            logs: plan
                .groups
                .iter()
                .map(|group| (group.log.end, group.file_size))
                .collect(),
            summary,
        })
    }

    /// Restarts the brokers on their staged stores, and waits until they serve. Returns a problem
    /// if a broker can no longer load its staged store.
    fn load(&self, staged: &StagedStores) -> Result<Option<Problem>, Problem> {
        let places: Vec<_> = self
            .places()
            .zip(&staged.logs)
            .flat_map(|(places, (_, size))| places.into_iter().map(|it| (it, size.to_string())))
            .collect();
        let mut waiting: Vec<_> = places.iter().collect();
        self.control.begin("restarting the brokers", 0);
        while !waiting.is_empty() {
            self.control.permit()?;
            let offers = waiting.iter().map(async |(place, size)| {
                place.run(&["offer", &staged.directory, size], &[]).await
            });
            let states = self.runtime.block_on(join_all(offers));
            if states.iter().flatten().any(BTreeSet::is_empty) {
                let why = "one has lost its staged store, or has taken messages meanwhile";
                return Ok(Some(Problem::new(
                    "brokers",
                    why,
                    "run the same command again",
                )));
            }
            // Restart only after every broker has been offered its staged store. Otherwise a
            // restarted broker would connect to an empty peer.
            if states.iter().all(Result::is_ok) {
                self.runtime.block_on(join_all(
                    waiting
                        .iter()
                        .map(|(place, _)| place.run(&["load-replacement"], &[])),
                ));
            }
            let mut has_loaded = states
                .iter()
                .map(|state| state.as_ref().is_ok_and(|it| it.contains("store")));
            waiting.retain(|_| has_loaded.next() != Some(true));
            self.control.pause(POLL)?;
        }
        self.control.begin("waiting for the brokers to index the messages; that must take less than brokers.pod.startupSeconds", 0);
        loop {
            let groups = self.members();
            let mut members = groups
                .iter()
                .zip(&staged.logs)
                .flat_map(|(group, (end, _))| group.iter().flatten().map(move |it| (it, end)));
            if let Some((member, end)) = members.find(|(member, end)| member.log.end < **end) {
                let why = format!("its commit log ends at {} instead of {end}", member.log.end);
                return Ok(Some(Problem::new(
                    &member.address,
                    why,
                    format!("read the broker's log, and {NEW_RELEASE}"),
                )));
            }
            let is_complete = |(number, group): (usize, &Vec<Result<_, _>>)| {
                group.iter().all(Result::is_ok) && BrokerStatus::master(group, number).is_ok()
            };
            if groups.iter().enumerate().all(is_complete) && self.are_ready() {
                return Ok(None);
            }
            self.control.pause(POLL)?;
        }
    }

    /// Returns a problem if a broker does not serve every restored message.
    fn find_difference(&self, plan: &MessageRestorePlan<'_>) -> Result<Option<Problem>, Problem> {
        self.control
            .begin("comparing the queues of each broker with the recording", 0);
        for (group, addresses) in plan.groups.iter().zip(&self.brokers.groups) {
            for address in addresses {
                let deadline = Instant::now() + INDEXING;
                loop {
                    match self
                        .runtime
                        .block_on(self.brokers.difference(address, group, None))
                    {
                        Ok(None) => break,
                        _ if Instant::now() < deadline => self.control.pause(POLL)?,
                        Ok(Some(why)) => {
                            let remedy = format!("read the broker's log, and {NEW_RELEASE}");
                            return Ok(Some(Problem::new(address, why, remedy)));
                        }
                        Err(problem) => return Err(problem),
                    }
                }
            }
        }
        Ok(None)
    }

    fn are_ready(&self) -> bool {
        let query = Query::Pods {
            cluster: self.release.full_name.clone(),
        };
        let Ok(Answer::Pods(pods)) = self.runtime.block_on(self.kubernetes.ask(&query)) else {
            return false;
        };
        self.metadata
            .desired
            .brokers
            .iter()
            .all(|broker| pods.iter().any(|pod| pod.name == broker.pod && pod.ready))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_new_job_keeps_the_earlier_point_only_once_the_stores_are_staged() {
        let staged = json!({"directory": "restore/1", "logs": [], "summary": ""});
        for (resolved_by, staged, is_kept) in [
            (json!("this"), json!(null), true),
            (json!("earlier"), json!(null), false),
            (json!(null), json!(null), false),
            (json!("earlier"), staged, true),
        ] {
            let saved = json!({"point": {"time": 1}, "resolvedBy": resolved_by, "staged": staged});
            let checkpoint = MessageRestoreCheckpoint::deserialize(&saved).unwrap();
            assert_eq!(
                checkpoint.point_for(Some(&"this".to_owned())).is_some(),
                is_kept,
                "{saved}"
            );
        }
    }
}
