//! A recorded cluster, and a standby whose feeder runs on a thread.

use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

use midships_backup::Result;
use midships_backup::codec::DecryptionKeys;
use midships_backup::continuous::now;
use midships_backup::store::Store;
use midships_backup_redis::continuous::standby::{
    self, ReplicaConnection, StandbyEnvironment, StandbyServer, StandbySettings,
};
use midships_client_redis::{Client, InfoFields};
use midships_model::redis::cluster_standby::{
    StandbyProblem, StandbyRecord, StandbyStatus, StopRequest, StopResponse,
};

use crate::continuous::recorder::Recorder;
use crate::support::{Server, cluster, in_task, until};

pub(crate) struct Surroundings {
    settings: StandbySettings,
    store: Store,
    pub record: Mutex<StandbyRecord>,
    is_stopping: AtomicBool,
}

impl StandbyEnvironment for Surroundings {
    fn settings(&self) -> &StandbySettings {
        &self.settings
    }

    fn client(&self) -> Result<Client> {
        Ok(Client::default())
    }

    fn source(&self) -> Result<(Store, DecryptionKeys)> {
        Ok((self.store.clone(), DecryptionKeys::default()))
    }

    fn secure(&self, socket: TcpStream) -> Result<Box<dyn ReplicaConnection>> {
        Ok(Box::new(socket))
    }

    fn incompatibility(&self, _: &InfoFields, _: &str, _: &str) -> Option<String> {
        None
    }

    fn record(&self) -> Option<StandbyRecord> {
        Some(self.record.lock().unwrap().clone())
    }

    fn report(&self, status: &StandbyStatus) {
        self.record.lock().unwrap().status = Some(status.clone());
    }

    fn is_stopping(&self) -> bool {
        self.is_stopping.load(Ordering::Relaxed)
    }
}

pub(crate) struct Pair {
    pub recorder: Recorder,
    pub nodes: Vec<Server>,
    /// Shard by shard.
    pub servers: Vec<Server>,
    pub site: Arc<Surroundings>,
    listener: Arc<TcpListener>,
    thread: Option<JoinHandle<()>>,
}

impl Pair {
    /// A primary of two shards with some keys. The feeder is not running yet.
    pub(crate) fn new(
        shards: usize,
        per_shard: usize,
        delay: Duration,
        base_interval: Duration,
    ) -> Self {
        Self::recorded_with(shards, per_shard, delay, |settings| {
            settings.base_interval = base_interval;
        })
    }

    pub(crate) fn recorded_with(
        shards: usize,
        per_shard: usize,
        delay: Duration,
        choose: impl FnOnce(&mut midships_backup_redis::continuous::recorder::RecorderLimits),
    ) -> Self {
        let nodes = cluster(2);
        for node in &nodes {
            node.run("CONFIG SET repl-diskless-sync-delay 0 repl-backlog-size 32mb");
        }
        let recorder = Recorder::start(&nodes.iter().collect::<Vec<_>>(), choose);
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        let start = |index| {
            Server::start(&format!(
                "replicaof 127.0.0.1 {port}\nreplica-announce-ip pod-{index}\nrepl-timeout 86400\nrepl-diskless-load disabled"
            ))
        };
        let servers: Vec<_> = (0..shards * per_shard).map(start).collect();
        let members = servers.iter().enumerate().map(|(index, it)| {
            StandbyServer::new(format!("pod-{index}"), it.address(), index / per_shard)
        });
        let directory = servers[0].directory.path().to_owned();
        let mut settings = StandbySettings::new(
            members.collect(),
            ("127.0.0.1".to_owned(), port),
            directory,
            |line| println!("feeder: {line}"),
        );
        (settings.tick, settings.delay) = (Duration::from_millis(200), delay);
        let store = recorder.site.destination.lock().unwrap().store.clone();
        let site = Surroundings {
            settings,
            store,
            record: Mutex::default(),
            is_stopping: false.into(),
        };
        let pair = Self {
            recorder,
            nodes,
            servers,
            site: Arc::new(site),
            listener: Arc::new(listener),
            thread: None,
        };
        (0..200).for_each(|number| pair.write(&format!("SET key:{number} {number}")));
        pair
    }

    pub(crate) fn following(per_shard: usize) -> Self {
        let mut pair = Self::new(2, per_shard, Duration::ZERO, Duration::from_hours(1));
        pair.resume();
        pair.await_equal();
        pair
    }

    pub(crate) fn write(&self, command: &str) {
        let is_accepted = |node: &Server| {
            !["MOVED", "EXECABORT"]
                .iter()
                .any(|error| node.run(command).starts_with(error))
        };
        assert!(self.nodes.iter().any(is_accepted), "{command}");
    }

    pub(crate) fn resume(&mut self) {
        let (site, listener) = (self.site.clone(), self.listener.clone());
        site.is_stopping.store(false, Ordering::Relaxed);
        self.thread = Some(std::thread::spawn(move || {
            in_task(|control| standby::run(control, &*site, &listener));
        }));
    }

    pub(crate) fn stop(&mut self) {
        self.site.is_stopping.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            thread.join().unwrap();
        }
    }

    pub(crate) fn status(&self) -> StandbyStatus {
        self.site
            .record
            .lock()
            .unwrap()
            .status
            .clone()
            .unwrap_or_default()
    }

    pub(crate) fn await_trouble(&self, text: &str) -> StandbyProblem {
        let mut found = None;
        until(|| {
            found = self.status().trouble.filter(|it| it.why.contains(text));
            found.is_some()
        });
        found.unwrap()
    }

    /// The digest of each standby server.
    pub(crate) fn digests(&self) -> Vec<String> {
        self.servers
            .iter()
            .map(|it| it.run("DEBUG DIGEST"))
            .collect()
    }

    /// The digests that a current standby would have.
    pub(crate) fn expected(&self) -> Vec<String> {
        self.site
            .settings
            .members
            .iter()
            .map(|it| self.nodes[it.shard].run("DEBUG DIGEST"))
            .collect()
    }

    pub(crate) fn await_equal(&self) {
        let time = now();
        until(|| {
            let status = self.status();
            status.is_synced && status.applied > Some(time) && self.digests() == self.expected()
        });
    }

    /// Asks for a promotion, and returns the final response.
    pub(crate) fn request_stop(&self, is_forced: bool, time: Option<i64>) -> StopResponse {
        let mut stop = StopRequest::default();
        (stop.id, stop.is_forced) = (fastrand::u64(..), is_forced);
        stop.time = time
            .map(midships_backup::continuous::shown)
            .unwrap_or_default();
        self.site.record.lock().unwrap().stop = Some(stop.clone());
        let response = || {
            self.status()
                .stop
                .filter(|it| it.id == stop.id && it.is_final)
        };
        until(|| response().is_some());
        response().unwrap()
    }

    /// The directory of the newest chain.
    pub(crate) fn chain(&self) -> PathBuf {
        std::fs::read_dir(self.recorder.chains())
            .unwrap()
            .map(|it| it.unwrap().path())
            .max()
            .unwrap()
    }

    /// Ends the chain by moving an empty slot, and waits for the next one.
    pub(crate) fn start_new_chain(&self, slot: u16) {
        let (old, owner) = (self.chain(), self.nodes[1].run("CLUSTER MYID"));
        for node in self.nodes.iter().rev() {
            assert_eq!(
                node.run(&format!("CLUSTER SETSLOT {slot} NODE {owner}")),
                "OK"
            );
        }
        until(|| self.chain() != old);
        self.recorder.settle();
    }
}

impl Drop for Pair {
    fn drop(&mut self) {
        self.stop();
    }
}
