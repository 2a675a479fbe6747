//! Runs one restore: resolves its source, and keeps its checkpoint.

use std::sync::OnceLock;

use midships_backup::catalog::BackupCatalog;
use midships_backup::codec::DecryptionKeys;
use midships_backup::continuous::{RecordingDirectory, now, shown};
use midships_backup::manifest::taken;
use midships_backup::metadata::{self, MetadataBackupProvider};
use midships_backup::source::RestoreSource;
use midships_backup::store::Store;
use midships_backup_redis::ServerEndpoints;
use midships_backup_redis::continuous::ContinuousBackup;
use midships_backup_redis::continuous::point::{LogPosition, RecoveryTarget};
use midships_backup_redis::live::WriteCounters;
use midships_backup_redis::restore::{
    self, OverwritePolicy, Restore, RestoreCounts, RestoreOptions,
};
use midships_engine::journal::TaskRecord;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_model::backup as values;
use midships_model::redis_restore::LiveSource;
use serde::{Deserialize, Serialize};

use super::live_copy::{self, LiveCopyAttempt};
use super::running;
use super::workshop::TemporaryServerSetup;
use super::{arguments as flags, receipt, undo};
use crate::families::redis;
use crate::input::arguments::SecretMounts;
use crate::tasks::job::{LOCAL_PATIENCE, ReleaseHandle, expect_progress};
use crate::tasks::storage;
use crate::tasks::subject::BackupOrRestoreServers;

/// The tasks that keep a [`RestoreCheckpoint`] in the target's journal.
pub(crate) mod task_names {
    pub(crate) const AT_INSTALL: &str = "restore_at_install";
    pub(crate) const ON_DEMAND: &str = "restore_backup";
    pub(crate) const SOME_KEYS: &str = "restore_keys";
    pub(super) const ALL: [&str; 3] = [AT_INSTALL, ON_DEMAND, SOME_KEYS];
}

/// The state of a restore in the target's journal.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub(crate) struct RestoreCheckpoint {
    /// Identifies the initiator of the restore: the installation of a `redis-restore` release, or a
    /// Job.
    pub owner: String,
    /// A digest of the request. It excludes credentials and endpoints, so that changing them does
    /// not trigger another restore.
    pub request: String,
    /// The bucket or PVC, and the prefix.
    pub location: String,
    /// The ID that `latest` resolved to.
    pub backup: Option<String>,
    /// The position in the continuous backup that the requested time resolved to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub point: Option<String>,
    pub position: Option<restore::RestoreCheckpoint>,
    /// Instructions for restoring the overwritten data.
    pub undo: Option<String>,
    /// The write counters of a live source before the snapshot that `position` belongs to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub activity: Option<WriteCounters>,
    /// The summary, once finished.
    pub result: Option<String>,
    /// When the restore began to change the target, and when it ended, in Unix microseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub began: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended: Option<i64>,
}

impl RestoreCheckpoint {
    /// Whether the restore has begun to write and has not finished.
    pub(crate) fn is_unfinished(&self) -> bool {
        self.position.is_some() && self.result.is_none()
    }

    /// Whether the target held only a part of the data at this time.
    fn was_writing_at(&self, time: i64) -> bool {
        self.began.is_none_or(|began| began <= time)
            && (self.is_unfinished() || Some(time) < self.ended)
    }
}

/// The directory of the source, relative to the prefix.
pub(crate) fn directory(target: &ReleaseHandle, wanted: &values::Restore) -> String {
    match wanted.release.as_str() {
        _ if !wanted.files.is_empty() => String::new(),
        "" => target.directory(),
        release => release.to_owned(),
    }
}

#[expect(
    clippy::struct_excessive_bools,
    reason = "each is an independent option"
)]
pub(crate) struct RestoreRequest<'a> {
    subject: BackupOrRestoreServers,
    store: Store,
    backup: &'a str,
    files: &'a [String],
    identities: DecryptionKeys,
    overwrite: OverwritePolicy,
    /// The patterns of the keys to restore; empty for all. `None` if a chart requests the restore,
    /// because charts cannot select keys.
    keys: Option<&'a [String]>,
    /// The moment to restore instead of a backup.
    moment: Option<(RecoveryTarget, TemporaryServerSetup)>,
    pub skip_memory_check: bool,
    allow_missing_slots: bool,
    skip_failed_commands: bool,
    /// Whether the source is the target's own storage.
    is_own: bool,
    /// The servers to copy instead of a backup. The store is then scratch space.
    pub live: Option<&'a LiveSource>,
    /// The release to back up before an overwrite.
    pub backup_first: Option<&'a ReleaseHandle>,
    /// The release whose record of an earlier finished restore is cleared before the first write.
    pub revokes: Option<&'a ReleaseHandle>,
}

impl<'a> RestoreRequest<'a> {
    pub(crate) fn local(arguments: &'a flags::RestoreArguments) -> Result<Self, Problem> {
        let flags::BackupSelection {
            place,
            backup,
            identity,
        } = &arguments.selection;
        Self {
            subject: redis::backup::servers(
                arguments.addresses.servers.clone(),
                &place.access,
                LOCAL_PATIENCE,
            )?,
            store: super::local_store::open(place, None)?
                .spooling(storage::spool_directory(), u64::MAX),
            skip_failed_commands: false,
            is_own: false,
            allow_missing_slots: arguments.allow_missing_slots,
            skip_memory_check: false,
            live: None,
            backup_first: None,
            revokes: None,
            backup,
            files: &arguments.file,
            identities: storage::local_identities(identity.as_deref())?,
            overwrite: arguments.overwrite.into(),
            keys: None,
            moment: None,
        }
        .with(arguments)
    }

    /// Adds the options that only the command line has.
    pub(crate) fn with(self, arguments: &'a flags::RestoreArguments) -> Result<Self, Problem> {
        self.overwrite.check(&arguments.keys)?;
        let tools = TemporaryServerSetup::of(
            &arguments.selection.place,
            arguments.server_program.as_deref(),
        )?;
        Ok(Self {
            keys: Some(&arguments.keys),
            moment: arguments.moment()?.map(|moment| (moment, tools)),
            skip_memory_check: arguments.skip_memory_check,
            skip_failed_commands: arguments.skip_failed_commands,
            ..self
        })
    }

    pub(crate) fn of_release(
        target: &ReleaseHandle,
        wanted: &'a values::Restore,
        overwrite: OverwritePolicy,
        access: &SecretMounts,
    ) -> Result<Self, Problem> {
        if crate::input::desired::is_offline() {
            crate::input::late_secrets::wait(|| {
                storage::missing_secret().or_else(redis::source::missing_secret)
            });
        }
        Ok(Self {
            subject: running::servers(target, access)?,
            store: storage::mounted(&wanted.source)?.child(&directory(target, wanted)),
            backup: &wanted.backup,
            files: &wanted.files,
            allow_missing_slots: wanted.allow_missing_slots == Some(true),
            skip_failed_commands: false,
            is_own: directory(target, wanted) == target.directory(),
            identities: storage::mounted_identities(&wanted.identity_secret_name)?,
            overwrite,
            keys: None,
            moment: None,
            skip_memory_check: false,
            live: None,
            backup_first: None,
            revokes: None,
        })
    }

    /// Whether a new Job may resolve `--to latest` again after an unfinished restore. This has two
    /// conditions. The source must not have recorded that restore's writes, and the overwrite mode
    /// must remove all keys that it wrote.
    pub(crate) fn can_move_on(&self) -> bool {
        matches!(self.moment, Some((RecoveryTarget::Latest, _)))
            && !self.is_own
            && self.overwrite == OverwritePolicy::Everything
    }

    /// The number of keys that a Redis target has now.
    pub(crate) fn target_keys(&self, control: &TaskHandle) -> Result<u64, Problem> {
        match &self.subject {
            BackupOrRestoreServers::Redis(servers) => servers.keys(control),
            BackupOrRestoreServers::Metadata(_) => Ok(0),
        }
    }

    /// Resets the server limits that killed restores raised and never lowered again. The limits of
    /// `resumed`, the restore that this run continues, stay raised.
    fn reset_limits(&self, control: &TaskHandle, resumed: Option<&restore::RestoreCheckpoint>) {
        let BackupOrRestoreServers::Redis(servers) = &self.subject else {
            return;
        };
        let checkpoints = task_names::ALL
            .map(|task| TaskRecord::checkpoint::<RestoreCheckpoint>(control.journal(), task));
        let unfinished = checkpoints
            .into_iter()
            .flatten()
            .filter(RestoreCheckpoint::is_unfinished);
        for position in unfinished
            .filter_map(|it| it.position)
            .filter(|it| Some(it) != resumed)
        {
            // A failure is logged, and must not prevent this restore.
            let _ = position.reset_limits(control, servers);
        }
    }

    /// Runs the restore. It resumes from the saved checkpoint if that belongs to the same request
    /// as `fresh`, and otherwise starts from `fresh`.
    pub(crate) fn run(
        &self,
        control: &TaskHandle,
        fresh: RestoreCheckpoint,
    ) -> Result<String, Problem> {
        let saved = control
            .checkpoint::<RestoreCheckpoint>()
            .filter(|it| it.owner == fresh.owner && it.request == fresh.request);
        let mut state = saved.unwrap_or_else(|| fresh.clone());
        if let Some(result) = state.result {
            return Ok(result);
        }
        if state.location != fresh.location {
            (state.location, state.backup) = (fresh.location, None);
        }
        if let BackupOrRestoreServers::Redis(_) = self.subject {
            expect_progress(control);
        }
        self.reset_limits(control, state.position.as_ref());
        let summary = match (self.live, &self.moment, &self.subject) {
            (_, Some((moment, tools)), BackupOrRestoreServers::Redis(target)) => {
                self.restore_moment(control, moment, tools, target, &mut state)
            }
            (Some(live), _, BackupOrRestoreServers::Redis(target)) => {
                self.copy_live(control, live, target, &mut state)
            }
            _ => self.restore_stored(control, &mut state),
        };
        let summary = summary.inspect_err(|_| self.reset_limits(control, None))?;
        let undo = state.undo.as_ref().map(|advice| format!("; {advice}"));
        let result = format!("{summary}{}", undo.unwrap_or_default());
        control.save(&RestoreCheckpoint {
            result: Some(result.clone()),
            ended: state.began.map(|_| now()),
            ..state
        })?;
        Ok(result)
    }

    fn restore_stored(
        &self,
        control: &TaskHandle,
        state: &mut RestoreCheckpoint,
    ) -> Result<String, Problem> {
        let id = state.backup.as_deref().unwrap_or(self.backup);
        if id == "latest" && self.files.is_empty() {
            check_latest_backup(&self.store)?;
        }
        let source = match self.files {
            [] => RestoreSource::backup(&self.store, id, self.identities.clone())?,
            files => RestoreSource::files(&self.store, files, self.identities.clone())?,
        };
        state.backup = source.manifest.as_ref().map(|manifest| manifest.id.clone());
        let summary = match &self.subject {
            // A Redis backup is read twice, first to check it and then to write it, so keep local
            // copies of its files.
            BackupOrRestoreServers::Redis(servers) => {
                self.restore_keys(control, servers, &source.clone().keeping_copies(), state)?
            }
            BackupOrRestoreServers::Metadata(family) => import(control, &**family, &source, state)?,
        };
        Ok(format!("restored {}: {summary}", source.name()))
    }

    fn restore_moment(
        &self,
        control: &TaskHandle,
        moment: &RecoveryTarget,
        tools: &TemporaryServerSetup,
        target: &ServerEndpoints,
        state: &mut RestoreCheckpoint,
    ) -> Result<String, Problem> {
        let mut recording = ContinuousBackup::read(&self.store, self.identities.clone())?;
        // A retry reuses the saved restore point instead of resolving `latest` again, because the
        // continuous backup also records the writes of the restore itself.
        let pinned = state.point.as_deref().and_then(LogPosition::parse);
        if let Some(point) = pinned.filter(|_| *moment == RecoveryTarget::Latest) {
            control.log(&format!(
                "WARNING: an earlier attempt has begun to write the data of {}, so later writes are not restored",
                point.time()
            ));
        }
        let pinned = pinned.map(RecoveryTarget::Before);
        let moment = pinned.as_ref().unwrap_or(moment);
        match moment {
            RecoveryTarget::At(time) => recording = recording.caught_up(control, Some(*time))?,
            RecoveryTarget::Latest | RecoveryTarget::BeforeDeletion(_) => {
                recording = recording.caught_up(control, None)?;
            }
            _ => {}
        }
        // Check first whether the continuous backup ends in the middle of an earlier restore. The
        // other errors for `latest` advise restoring to that end, which would then yield partial
        // data.
        if *moment == RecoveryTarget::Latest
            && self.is_own
            && let Some((newest, _)) = recording.timeline().windows().next_back()
        {
            require_no_restore_at(control, newest.head.until)?;
        }
        let point = recording.resolve(control, moment)?;
        let time = jiff::Timestamp::from_microsecond(point.microsecond()).ok();
        control.log(&format!("source: the recording, {}", taken(time)));
        state.point = Some(point.to_string());
        if self.overwrite == OverwritePolicy::Never
            && self.keys.is_none_or(<[_]>::is_empty)
            && state.position.is_none()
            && target.keys(control)? > 0
        {
            let remedy = "restore into an empty release, restore only some keys with --keys, or discard its data with --overwrite everything";
            return Err(Problem::new("the target", "it is not empty", remedy));
        }
        let mut choices = tools.choices();
        choices.skip_failed_commands = self.skip_failed_commands;
        let replayed = recording.replay_with(control, point, tools.workshop(), choices)?;
        let summary = self.restore_keys(control, target, &replayed.source, state)?;
        let skipped = replayed.skipped().map(|text| format!("; WARNING: {text}"));
        Ok(format!(
            "restored the data of {}: {summary}{}",
            point.time(),
            skipped.unwrap_or_default()
        ))
    }

    fn copy_live(
        &self,
        control: &TaskHandle,
        live: &LiveSource,
        target: &ServerEndpoints,
        state: &mut RestoreCheckpoint,
    ) -> Result<String, Problem> {
        let copy = LiveCopyAttempt::start(control, live, target)?;
        // If the source has changed since an interrupted attempt, the keys that the attempt copied
        // may be outdated. Replacing them requires `overwrite`.
        if let Some(change) = state
            .activity
            .as_ref()
            .and_then(|earlier| copy.activity.since(earlier))
            && self.overwrite == OverwritePolicy::Never
            && target.keys(control)? > 0
        {
            return Err(Problem::new(
                "overwrite",
                format!(
                    "the target has keys from an earlier attempt, and since then the source {change}"
                ),
                "set it to Everything to copy again",
            ));
        }
        let source = copy.capture(&self.store)?;
        state.activity = Some(copy.activity.clone());
        let summary = self.restore_keys(control, target, &source, state)?;
        Ok(format!(
            "copied {}: {summary}; {}",
            live_copy::address(live),
            copy.conclude()?
        ))
    }

    fn restore_keys(
        &self,
        control: &TaskHandle,
        servers: &ServerEndpoints,
        source: &RestoreSource,
        state: &mut RestoreCheckpoint,
    ) -> Result<String, Problem> {
        let (resumed, advice, revoked) = (state.position.take(), OnceLock::new(), OnceLock::new());
        let began = state.began.map_or_else(OnceLock::new, OnceLock::from);
        let undo = || advice.get().cloned().or_else(|| state.undo.clone());
        let save = |position: &restore::RestoreCheckpoint| {
            revoked
                .get_or_init(|| self.revokes.map_or(Ok(()), receipt::revoke))
                .clone()?;
            control.save(&RestoreCheckpoint {
                position: Some(position.clone()),
                undo: undo(),
                began: Some(*began.get_or_init(now)),
                ..state.clone()
            })
        };
        let back_up = || {
            if let Some(target) = self.backup_first
                && let Some(text) = undo::back_up(control, target, self.keys)?
            {
                advice.get_or_init(|| text);
            }
            Ok(())
        };
        let options = RestoreOptions {
            skip_memory_check: self.skip_memory_check,
            allow_missing_slots: self.allow_missing_slots,
            is_retaken: self.live.is_some() || self.moment.is_some(),
            keys: self.keys.unwrap_or_default(),
            before_overwrite: Some(&back_up),
        };
        let result = Restore {
            control,
            servers,
            source,
            overwrite: self.overwrite,
            save: &save,
        }
        .run_with(resumed, options);
        (state.undo, state.began) = (undo(), began.get().copied());
        let report = result.map_err(|mut problem| {
            problem
                .remedy
                .extend(state.undo.iter().flat_map(|advice| ["; ", advice]));
            problem
        })?;
        let RestoreCounts {
            keys,
            expired,
            functions,
            ..
        } = report.restored;
        let what = match (options.keys, self.overwrite) {
            ([], _) => format!("{keys} keys and {functions} function libraries"),
            (_, OverwritePolicy::Never) => {
                format!("{keys} matching keys, except any that already existed")
            }
            _ => format!("{keys} matching keys"),
        };
        let mut parts = vec![what, format!("{expired} keys had expired")];
        if let evicted @ 1.. = report.evicted {
            parts.push(format!(
                "the target is full, and has since evicted {evicted} keys"
            ));
        }
        if self.moment.is_none() {
            parts.push(taken(report.created));
        }
        Ok(parts.join("; "))
    }
}

/// Before the backup `latest` is restored, checks it against the continuous backup, if there is
/// one.
pub(crate) fn check_latest_backup(store: &Store) -> Result<(), Problem> {
    // Ignore an unreadable recording, because the credentials may be limited to the release's
    // backup directory.
    let timeline = RecordingDirectory::beside(store).and_then(|archive| archive.timeline());
    timeline
        .unwrap_or_default()
        .check_latest_backup(&BackupCatalog::read(store)?)
}

/// Refuses to restore to `end` if the release was only partly restored at that time.
fn require_no_restore_at(control: &TaskHandle, end: i64) -> Result<(), Problem> {
    let last =
        TaskRecord::checkpoint::<RestoreCheckpoint>(control.journal(), task_names::ON_DEMAND);
    let Some(last) = last.filter(|it| it.was_writing_at(end)) else {
        return Ok(());
    };
    let before = last
        .began
        .map(|time| format!(", such as one before {}", shown(time)));
    Err(Problem::new(
        "--to latest",
        format!(
            "the newest window ends at {}, during an unfinished restore",
            shown(end)
        ),
        format!(
            "name a time{}, or a window or a backup from `backup list`",
            before.unwrap_or_default()
        ),
    ))
}

fn import(
    control: &TaskHandle,
    family: &dyn MetadataBackupProvider,
    source: &RestoreSource,
    state: &RestoreCheckpoint,
) -> Result<String, Problem> {
    let manifest = source.manifest.as_ref();
    let age = taken(manifest.and_then(|it| it.created_at.parse().ok()));
    let items = manifest.and_then(|it| Some(format!("{} definitions, ", it.items()?)));
    control.log(&format!(
        "source {}: {}{age}",
        source.name(),
        items.unwrap_or_default()
    ));
    let documents = metadata::read(control, source)?;
    // An import only adds, so a retry may use a newer `latest` in which a rejected definition is corrected.
    control.save(&RestoreCheckpoint {
        backup: None,
        ..state.clone()
    })?;
    control.permit()?;
    Ok(format!("{}; {age}", family.import(&documents)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_time_of_the_writes_shows_a_half_restored_release() {
        let unfinished = RestoreCheckpoint {
            position: Some(restore::RestoreCheckpoint::default()),
            began: Some(10),
            ..RestoreCheckpoint::default()
        };
        let finished = RestoreCheckpoint {
            result: Some(String::new()),
            ended: Some(20),
            ..unfinished.clone()
        };
        let of_older_version = RestoreCheckpoint {
            began: None,
            ended: None,
            ..finished.clone()
        };
        let damaged = |checkpoint: &RestoreCheckpoint| {
            [5, 15, 25].map(|time| checkpoint.was_writing_at(time))
        };
        assert_eq!(damaged(&unfinished), [false, true, true]);
        assert_eq!(damaged(&finished), [false, true, false]);
        assert_eq!(damaged(&of_older_version), [false; 3]);
    }
}
