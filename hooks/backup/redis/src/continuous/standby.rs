//! The feeder of a Redis Cluster standby. It acts as the master of every standby server, and sends it the primary's recording.
//!
//! One thread polls the recording, and one thread per server (a link) sends that server its shard's data. Once per tick, the
//! coordinator compares the servers with the recording, and publishes a plan of what the links may send. Its decisions are
//! functions without I/O.

mod choice;
mod link;
mod loads;
mod log;
mod observation;
mod shared;
mod site;
mod source;
mod status;
mod stop;

use std::net::TcpListener;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use midships_backup::continuous::{now, shown};
use midships_engine::task::TaskHandle;
use midships_model::redis::cluster_standby::{StandbyRecord, StandbyStatus};

use self::observation::{ObservedServer, StandbyObservation};
use self::shared::{ReplicationInstructions, SharedState};
pub use self::site::{ReplicaConnection, StandbyEnvironment, StandbyServer, StandbySettings};
use crate::threads::locked;

const POLL: Duration = Duration::from_millis(50);

/// Feeds the servers that connect to `listener`, until [`StandbyEnvironment::is_stopping`] returns
/// true. Every failure is reported in the status and retried.
pub fn run(control: &TaskHandle, site: &dyn StandbyEnvironment, listener: &TcpListener) {
    let shared = &SharedState::new(site);
    thread::scope(|scope| {
        scope.spawn(|| source::watch(shared));
        scope.spawn(move || {
            let _ = listener.set_nonblocking(true);
            while !site.is_stopping() {
                match listener.accept() {
                    Ok((socket, _)) => {
                        drop(scope.spawn(move || link::serve(control, shared, socket)));
                    }
                    Err(_) => thread::sleep(POLL),
                }
            }
        });
        let mut coordinator = None;
        while !site.is_stopping() {
            let mut pause = site.settings().tick;
            if let Some(record) = site.record() {
                let coordinator =
                    coordinator.get_or_insert_with(|| StandbyCoordinator::new(shared, &record));
                coordinator.tick(&record);
                if coordinator
                    .status
                    .stop
                    .as_ref()
                    .is_some_and(|stop| !stop.is_final)
                {
                    pause /= 5;
                }
            }
            thread::sleep(pause);
        }
        shared.disconnect_all();
    });
}

struct StandbyCoordinator<'a> {
    shared: &'a SharedState<'a>,
    status: StandbyStatus,
    /// The ID of the current stop request, and when it was first seen.
    requested: Option<(u64, Instant)>,
}

impl<'a> StandbyCoordinator<'a> {
    /// Starts from the previous process's status, so that a promotion in progress keeps its stop time across a restart.
    fn new(shared: &'a SharedState<'a>, record: &StandbyRecord) -> Self {
        Self {
            shared,
            status: record.status.clone().unwrap_or_default(),
            requested: None,
        }
    }

    fn tick(&mut self, record: &StandbyRecord) {
        let site = self.shared.site;
        let id = record.stop.as_ref().map(|stop| stop.id);
        if self.requested.map(|(known, _)| known) != id {
            self.requested = id.map(|id| (id, Instant::now()));
            self.shared.request_listing();
        }
        self.status.stop.take_if(|stopped| Some(stopped.id) != id);
        let servers = ObservedServer::observe_all(self.shared);
        let recording = locked(&self.shared.recording).clone();
        let Some(recording) = recording.or_else(|| id.map(|_| Arc::default())) else {
            return;
        };
        let previous = self.shared.plan();
        let seen = StandbyObservation {
            site,
            now: now(),
            recording: &recording,
            servers: &servers,
            record,
            approved: previous.as_ref().map(|plan| plan.chain.id.as_str()),
            status: &self.status,
        };
        let (choice, stopped) = stop::decide(&seen, self.requested.map(|(_, since)| since));
        let is_frozen = stopped
            .as_ref()
            .is_some_and(|it| it.is_final && it.refusal.is_none());
        let plan = choice.chain.map(|chain| {
            let mut plan = ReplicationInstructions::new(chain.clone(), choice.goal);
            if !is_frozen {
                loads::assign(&seen, &mut plan);
            }
            plan
        });
        let mut status = status::of(&seen, &choice, plan.as_ref());
        status.stop = stopped;
        // While servers do not respond, an earlier problem cannot be checked and may still exist,
        // so do not log it as resolved.
        let is_hidden = status.trouble.is_none() && choice.is_undecided;
        if status.trouble != self.status.trouble && !is_hidden {
            (site.settings().log)(&status.trouble.as_ref().map_or_else(
                || "no replication problem".to_owned(),
                |it| format!("WARNING: {}: {}; {}", it.object, it.why, it.remedy),
            ));
        }
        if is_frozen && status.stop != self.status.stop {
            let time = status.stop.as_ref().and_then(|it| it.time);
            (site.settings().log)(&format!(
                "stopped for a promotion at {}",
                time.map_or("an unknown time".to_owned(), shown)
            ));
        }
        self.shared.publish(plan);
        site.report(&status);
        self.status = status;
    }
}
