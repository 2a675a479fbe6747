//! A recorder on a thread, with a store that can be taken down.

use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

use jiff::Timestamp;
use midships_backup::Result;
use midships_backup::codec::{DecryptionKeys, Encoding};
use midships_backup::continuous::now;
use midships_backup::draft::BackupDestination;
use midships_backup::store::Store;
use midships_backup_redis::ServerEndpoints;
use midships_backup_redis::continuous::ContinuousBackup;
use midships_backup_redis::continuous::point::RecoveryTarget;
use midships_backup_redis::continuous::recorder::{
    self, RecorderEnvironment, RecorderLimits, RecordingStatus,
};
use midships_backup_redis::continuous::replay::{ReplayEnvironment, ReplayOptions, ReplayedBackup};
use midships_backup_redis::drill::RestoreDrillTarget;
use midships_backup_redis::restore::OverwritePolicy::Never;
use midships_model::redis::cluster_standby::StandbyRecord;
use tempfile::TempDir;

use crate::support::{Server, in_task, major, program, restore, servers, until};

pub(crate) struct Surroundings {
    servers: ServerEndpoints,
    settings: RecorderLimits,
    pub destination: Mutex<BackupDestination>,
    pub status: Mutex<RecordingStatus>,
    pub record: Mutex<StandbyRecord>,
    is_stopping: AtomicBool,
}

impl RecorderEnvironment for Surroundings {
    fn settings(&self) -> &RecorderLimits {
        &self.settings
    }

    fn servers(&self) -> Result<ServerEndpoints> {
        Ok(self.servers.clone())
    }

    fn destination(&self) -> Result<BackupDestination> {
        Ok(self.destination.lock().unwrap().clone())
    }

    fn site_record(&self) -> Option<StandbyRecord> {
        Some(self.record.lock().unwrap().clone())
    }

    fn is_stopping(&self) -> bool {
        self.is_stopping.load(Ordering::Relaxed)
    }

    fn report(&self, status: &RecordingStatus) {
        self.status.lock().unwrap().clone_from(status);
    }
}

pub(crate) struct Recorder {
    pub site: Arc<Surroundings>,
    thread: Option<JoinHandle<()>>,
    directory: TempDir,
}

impl Recorder {
    pub(crate) fn start(list: &[&Server], choose: impl FnOnce(&mut RecorderLimits)) -> Self {
        assert!(
            major() >= 7,
            "recording needs version 7.0; set MIDSHIPS_REDIS_SERVER, or pass `--skip continuous`"
        );
        let directory = tempfile::tempdir().unwrap();
        std::fs::create_dir(directory.path().join("up")).unwrap();
        std::fs::write(directory.path().join("down"), "").unwrap();
        let mut settings =
            RecorderLimits::new(directory.path().to_owned(), |line| println!("{line}"));
        settings.tick = Duration::from_millis(100);
        choose(&mut settings);
        let destination = BackupDestination {
            store: Store::directory(directory.path())
                .unwrap()
                .child("store/release"),
            encoding: Encoding::default(),
            installation: "first".to_owned(),
            trigger: "continuous",
        };
        let site = Surroundings {
            servers: servers(list),
            settings,
            destination: destination.into(),
            status: Mutex::default(),
            record: Mutex::default(),
            is_stopping: false.into(),
        };
        let mut recorder = Self {
            site: Arc::new(site),
            thread: None,
            directory,
        };
        recorder.set_store("up");
        recorder.resume();
        recorder
    }

    /// `down` makes a file of the store's directory, so that every request fails.
    pub(crate) fn set_store(&self, state: &str) {
        let next = self.directory.path().join("next");
        symlink(state, &next).unwrap();
        std::fs::rename(next, self.directory.path().join("store")).unwrap();
    }

    pub(crate) fn chains(&self) -> PathBuf {
        self.directory.path().join("up/release.continuous")
    }

    pub(crate) fn resume(&mut self) {
        let site = self.site.clone();
        site.is_stopping.store(false, Ordering::Relaxed);
        self.thread = Some(std::thread::spawn(move || {
            in_task(|control| recorder::run(control, &*site));
        }));
    }

    pub(crate) fn stop(&mut self) {
        self.site.is_stopping.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            thread.join().unwrap();
        }
    }

    /// As after SIGKILL, the store never gets what was buffered during `work`.
    pub(crate) fn kill_after(&mut self, work: impl FnOnce()) {
        self.set_store("down");
        work();
        self.stop();
        self.set_store("up");
    }

    /// Waits until all writes so far can be restored, and returns a moment after them.
    pub(crate) fn settle(&self) -> RecoveryTarget {
        let pass = || {
            let time = now();
            until(|| self.site.status.lock().unwrap().recoverable > Some(time));
            time
        };
        pass();
        RecoveryTarget::At(Timestamp::from_microsecond(pass()).unwrap())
    }

    /// Waits until a gap with this cause has closed.
    pub(crate) fn await_gap(&self, cause: &str) {
        until(|| {
            self.site
                .status
                .lock()
                .unwrap()
                .gap
                .as_ref()
                .is_some_and(|gap| gap.to.is_some() && gap.cause.contains(cause))
        });
        self.settle();
    }

    /// The end of the newest window, whatever it holds.
    pub(crate) fn end(&self) -> RecoveryTarget {
        let recording = self.recording();
        RecoveryTarget::EndOf(
            recording
                .timeline()
                .windows()
                .next_back()
                .unwrap()
                .0
                .id
                .clone(),
        )
    }

    pub(crate) fn recording(&self) -> ContinuousBackup {
        ContinuousBackup::read(
            &self.site.destination().unwrap().store,
            DecryptionKeys::default(),
        )
        .unwrap()
    }

    pub(crate) fn replay(&self, moment: &RecoveryTarget) -> Result<ReplayedBackup> {
        self.replay_with(moment, None, ReplayOptions::default())
    }

    /// Replays with the `redis.conf` of a release.
    pub(crate) fn replay_with(
        &self,
        moment: &RecoveryTarget,
        configuration: Option<&str>,
        choices: ReplayOptions,
    ) -> Result<ReplayedBackup> {
        let (recording, program) = (self.recording(), program());
        let workshop = ReplayEnvironment {
            program: Path::new(&program),
            scratch: self.directory.path(),
            release: configuration.map(|text| RestoreDrillTarget::new(text, 1)),
        };
        in_task(|control| {
            recording.replay_with(
                control,
                recording.resolve(control, moment)?,
                workshop,
                choices,
            )
        })
    }

    /// A new server with the data of a moment.
    pub(crate) fn restored(&self, moment: &RecoveryTarget) -> Result<Server> {
        let (replayed, server) = (self.replay(moment)?, Server::start(""));
        restore(&replayed.source, &server, Never).map(|_| server)
    }
}

impl Drop for Recorder {
    fn drop(&mut self) {
        self.stop();
    }
}

/// A master and its replicas, once they are in sync.
pub(crate) fn replicated(replicas: usize, settings: &str) -> Vec<Server> {
    let settings = format!("repl-diskless-sync-delay 0\nrepl-backlog-size 32mb\n{settings}");
    let mut list = vec![Server::start(&settings)];
    for _ in 0..replicas {
        list.push(Server::start(&format!(
            "{settings}\nreplicaof 127.0.0.1 {}",
            list[0].port
        )));
    }
    until(|| {
        list[1..]
            .iter()
            .all(|replica| replica.run("INFO").contains("master_link_status:up"))
    });
    list
}
