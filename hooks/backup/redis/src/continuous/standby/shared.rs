//! The state that the feeder's threads share.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Shutdown, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Instant;

use midships_backup::codec::Identities;
use midships_backup::continuous::{Base, Chain};
use midships_engine::step::Problem;
use midships_model::redis::other_site::Presence;

use super::log::Log;
use super::site::Site;
use crate::threads::locked;
use crate::usage::detail;

/// The last known state of the primary's recording.
#[derive(Clone, Default)]
pub(super) struct Recording {
    /// Oldest first.
    pub chains: Vec<Arc<Chain>>,
    pub presence: Option<Presence>,
    pub identities: Identities,
    /// When the last complete listing began.
    pub listed: Option<Instant>,
    /// Why the last attempt to read it failed.
    pub problem: Option<Problem>,
    /// A chain or a base that is unreadable.
    pub damage: Option<Problem>,
}

/// The replication offset of one shard's snapshot.
pub(super) fn offset_in(base: &Base, shard: usize) -> u64 {
    let object = base.manifest.contents.objects.get(shard);
    object
        .and_then(|it| detail(it, "replicationOffset"))
        .unwrap_or(0)
}

/// What the links may send.
pub(super) struct Plan {
    pub chain: Arc<Chain>,
    /// They send the frames up to this time.
    pub goal: i64,
    /// The servers whose data a base replaces.
    pub loads: BTreeMap<usize, Base>,
    /// Those of them that may drop their data now.
    pub commits: BTreeSet<usize>,
}

impl Plan {
    pub fn new(chain: Arc<Chain>, goal: i64) -> Self {
        Self {
            chain,
            goal,
            loads: BTreeMap::new(),
            commits: BTreeSet::new(),
        }
    }

    pub fn shards(&self) -> usize {
        self.chain.head.cursors.len()
    }
}

/// What a server has confirmed on its current link.
#[derive(Clone, Debug)]
pub(super) struct Applied {
    pub chain: String,
    pub time: i64,
    pub offset: u64,
}

/// The state of one server's link.
#[derive(Clone, Debug, Default)]
pub(super) struct Progress {
    /// `None` while it has no link.
    pub socket: Option<Arc<TcpStream>>,
    /// Since when it has had none.
    pub unlinked: Option<Instant>,
    /// The base that it has stored without loading it.
    pub staged: Option<String>,
    /// Whether it may load that base.
    pub is_committed: bool,
    /// The base that it loaded last.
    pub loaded: Option<String>,
    pub applied: Option<Applied>,
    /// Why the recording cannot be sent, and since when.
    pub failure: Option<(Problem, Instant)>,
    /// When it was first seen to have rejected a command.
    pub diverged: Option<i64>,
}

pub(super) struct Shared<'a> {
    pub site: &'a dyn Site,
    pub log: Log,
    /// `None` until the first attempt to read it has ended.
    pub recording: Mutex<Option<Arc<Recording>>>,
    /// One per member.
    pub links: Mutex<Vec<Progress>>,
    plan: Mutex<Option<Arc<Plan>>>,
    wants_listing: AtomicBool,
}

impl<'a> Shared<'a> {
    pub fn new(site: &'a dyn Site) -> Self {
        let settings = site.settings();
        Self {
            site,
            log: Log::new(settings.directory.clone()),
            recording: Mutex::default(),
            links: Mutex::new(vec![Progress::default(); settings.members.len()]),
            plan: Mutex::default(),
            wants_listing: AtomicBool::new(false),
        }
    }

    pub fn plan(&self) -> Option<Arc<Plan>> {
        locked(&self.plan).clone()
    }

    /// Commits take effect under one lock, so that no later plan can hold back some of the shards.
    pub fn publish(&self, plan: Option<Plan>) {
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

    pub fn identities(&self) -> Identities {
        locked(&self.recording)
            .as_ref()
            .map(|it| it.identities.clone())
            .unwrap_or_default()
    }

    pub fn request_listing(&self) {
        self.wants_listing.store(true, Ordering::Relaxed);
    }

    pub fn take_listing_request(&self) -> bool {
        self.wants_listing.swap(false, Ordering::Relaxed)
    }

    pub fn disconnect_all(&self) {
        for socket in locked(&self.links)
            .iter_mut()
            .filter_map(|link| link.socket.take())
        {
            let _ = socket.shutdown(Shutdown::Both);
        }
    }
}
