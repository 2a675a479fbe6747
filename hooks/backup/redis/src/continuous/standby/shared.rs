//! The state that the feeder's threads share.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Shutdown, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Instant;

use midships_backup::codec::DecryptionKeys;
use midships_backup::continuous::{BaseBackup, LogChain};
use midships_engine::step::Problem;
use midships_model::redis::other_site::SiteStatus;

use super::log::SegmentCache;
use super::site::StandbyEnvironment;
use crate::threads::locked;
use crate::usage::detail;

/// The last known state of the primary's recording.
#[derive(Clone, Default)]
pub(super) struct RecordingState {
    /// The primary's chains, oldest first.
    pub chains: Vec<Arc<LogChain>>,
    pub presence: Option<SiteStatus>,
    pub identities: DecryptionKeys,
    /// When the last successful listing of all chains began.
    pub listed: Option<Instant>,
    /// Why the last attempt to read the recording failed.
    pub problem: Option<Problem>,
    /// The error of an unreadable recording or base backup, if there is one.
    pub damage: Option<Problem>,
}

/// The replication offset of one shard's snapshot.
pub(super) fn offset_in(base: &BaseBackup, shard: usize) -> u64 {
    let object = base.manifest.contents.objects.get(shard);
    object
        .and_then(|it| detail(it, "replicationOffset"))
        .unwrap_or(0)
}

/// The coordinator's instructions for one tick to the threads that send data to the standby
/// servers.
pub(super) struct ReplicationInstructions {
    pub chain: Arc<LogChain>,
    /// The standby servers are sent the recorded writes up to this time.
    pub goal: i64,
    /// The servers whose data must be replaced, by member index, each with the base to load.
    pub loads: BTreeMap<usize, BaseBackup>,
    /// The servers in `loads` that may drop their data now.
    pub commits: BTreeSet<usize>,
}

impl ReplicationInstructions {
    pub(crate) fn new(chain: Arc<LogChain>, goal: i64) -> Self {
        Self {
            chain,
            goal,
            loads: BTreeMap::new(),
            commits: BTreeSet::new(),
        }
    }

    pub(crate) fn shards(&self) -> usize {
        self.chain.head.cursors.len()
    }
}

/// The position that a server has acknowledged on its current link.
#[derive(Clone, Debug)]
pub(super) struct AppliedPosition {
    pub chain: String,
    pub time: i64,
    pub offset: u64,
}

/// The state of one standby server's replication connection.
#[derive(Clone, Debug, Default)]
pub(super) struct ReplicationLinkState {
    /// The server's replication connection; `None` while the server is not connected.
    pub socket: Option<Arc<TcpStream>>,
    /// Since when the server has been disconnected.
    pub unlinked: Option<Instant>,
    /// The ID of the base backup that the server has stored, but not loaded yet.
    pub staged: Option<String>,
    /// Whether the server may load the base backup in `staged`, which replaces its data.
    pub is_committed: bool,
    /// The ID of the base backup that the server loaded last.
    pub loaded: Option<String>,
    pub applied: Option<AppliedPosition>,
    /// Why the recording cannot be sent, and since when.
    pub failure: Option<(Problem, Instant)>,
    /// When the server was first found to have rejected a command, in Unix microseconds.
    pub diverged: Option<i64>,
}

pub(super) struct SharedState<'a> {
    pub site: &'a dyn StandbyEnvironment,
    pub log: SegmentCache,
    /// The primary's recording; `None` until the first attempt to read it has ended.
    pub recording: Mutex<Option<Arc<RecordingState>>>,
    /// The state of each standby server's link, by member index.
    pub links: Mutex<Vec<ReplicationLinkState>>,
    plan: Mutex<Option<Arc<ReplicationInstructions>>>,
    wants_listing: AtomicBool,
}

impl<'a> SharedState<'a> {
    pub(crate) fn new(site: &'a dyn StandbyEnvironment) -> Self {
        let settings = site.settings();
        Self {
            site,
            log: SegmentCache::new(settings.directory.clone()),
            recording: Mutex::default(),
            links: Mutex::new(vec![
                ReplicationLinkState::default();
                settings.members.len()
            ]),
            plan: Mutex::default(),
            wants_listing: AtomicBool::new(false),
        }
    }

    pub(crate) fn plan(&self) -> Option<Arc<ReplicationInstructions>> {
        locked(&self.plan).clone()
    }

    /// Publishes the coordinator's instructions. All permissions to load a base backup take effect
    /// under one lock, so that later instructions cannot stop some shards after others have dropped
    /// their data.
    pub(crate) fn publish(&self, plan: Option<ReplicationInstructions>) {
        let mut links = locked(&self.links);
        for (&server, base) in plan.iter().flat_map(|plan| {
            plan.loads
                .iter()
                .filter(|(it, _)| plan.commits.contains(it))
        }) {
            links[server].is_committed |= links[server].staged.as_ref() == Some(&base.manifest.id);
        }
        *locked(&self.plan) = plan.map(Arc::new);
    }

    pub(crate) fn identities(&self) -> DecryptionKeys {
        locked(&self.recording)
            .as_ref()
            .map(|it| it.identities.clone())
            .unwrap_or_default()
    }

    pub(crate) fn request_listing(&self) {
        self.wants_listing.store(true, Ordering::Relaxed);
    }

    pub(crate) fn take_listing_request(&self) -> bool {
        self.wants_listing.swap(false, Ordering::Relaxed)
    }

    pub(crate) fn disconnect_all(&self) {
        for socket in locked(&self.links)
            .iter_mut()
            .filter_map(|link| link.socket.take())
        {
            let _ = socket.shutdown(Shutdown::Both);
        }
    }
}
