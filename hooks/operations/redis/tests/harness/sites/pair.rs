//! Two sites that share a bucket. Their Jobs and the rule for a promotion are the real ones; recorders and feeders are simulated.

use midships_engine::simulation::Simulation;
use midships_engine::step::{Moment, RequestFailure};
use midships_engine::world::CommandFault;
use midships_model::redis::cluster_standby::{
    ProblemCause, STATUS, StandbyProblem, StandbyStatus, StopResponse,
};
use midships_model::redis::other_site::{self, ReplayCoverage, SiteStatus};
use midships_operations_redis::Command;
use midships_operations_redis::{Answer, Query};

use super::simulator::{Site, TICK};

/// How long a recorder needs to begin a chain.
const FIRST_BASE: u64 = 8_000;

#[derive(Clone, Debug, Default)]
struct Chain {
    id: String,
    writes: Vec<u64>,
    origin: Option<String>,
    is_drained: bool,
    is_standby: bool,
}

/// What one site has stored.
#[derive(Clone, Debug, Default)]
struct Recording {
    newest: Option<Chain>,
    presence: Option<SiteStatus>,
    /// Since when its recorder has seen a cluster for which it has no chain.
    beginning: Option<Moment>,
}

#[derive(Clone, Debug)]
pub(crate) struct Pair {
    pub sites: [Site; 2],
    /// The site whose Job is running.
    pub active: usize,
    /// Whether each site's `replication.source` names the other.
    pub has_right_source: [bool; 2],
    recordings: [Recording; 2],
    acknowledged: Vec<u64>,
    chains: u32,
    breach: Option<String>,
}

fn microseconds(moment: Moment) -> i64 {
    i64::try_from(moment * 1_000).unwrap()
}

impl Pair {
    /// A primary, and a standby that has yet to sync.
    pub(crate) fn new(primary: Site, mut standby: Site) -> Self {
        standby.state.clear();
        for server in &mut standby.servers {
            (server.is_fed, server.writes, server.saved) = (false, 0, 0);
        }
        Self {
            acknowledged: primary.acknowledged.clone(),
            sites: [primary, standby],
            active: 0,
            has_right_source: [true; 2],
            recordings: Default::default(),
            chains: 0,
            breach: None,
        }
    }

    fn record(&mut self, own: usize) {
        let (site, recording) = (&mut self.sites[own], &mut self.recordings[own]);
        let record = site.record();
        let up = || site.servers.iter().filter(|it| site.is_up(it));
        if up().any(|it| it.is_standby) {
            let presence = SiteStatus::of(&record, microseconds(site.now));
            let is_standby = up().filter(|it| it.is_standby).count() == site.servers.len();
            if let Some(chain) = recording
                .newest
                .as_mut()
                .filter(|_| is_standby && !presence.is_promoted)
            {
                (chain.is_standby, site.is_sealed) = (true, chain.is_drained);
            }
            if presence.is_promoted || is_standby {
                (recording.presence, site.announced) = (Some(presence), record.intent);
            }
            recording.beginning = None;
            return;
        }
        let masters: Vec<_> = up().filter(|it| !it.slots.is_empty()).collect();
        if masters.len() != self.acknowledged.len() {
            return;
        }
        let writes: Vec<_> = masters.iter().map(|it| it.writes).collect();
        let fence = Some(masters[0].fence)
            .filter(|fence| *fence > 0 && masters.iter().all(|it| it.fence == *fence));
        match recording.newest.as_mut().filter(|chain| !chain.is_standby) {
            Some(chain) => {
                site.drained = fence.map(|fence| (fence, writes.clone()));
                (chain.writes, chain.is_drained) = (writes, fence.is_some());
            }
            None if site.now >= *recording.beginning.get_or_insert(site.now) + FIRST_BASE => {
                self.chains += 1;
                site.own_chain = format!("20260131T020000Z-{:06x}", self.chains);
                (site.is_sealed, site.drained) = (false, None);
                recording.newest = Some(Chain {
                    id: site.own_chain.clone(),
                    writes,
                    origin: record.origin,
                    ..Chain::default()
                });
            }
            None => {}
        }
    }

    fn feed(&mut self, own: usize) {
        let source = if self.has_right_source[own] {
            self.recordings[1 - own].clone()
        } else if self.chains.is_multiple_of(2) {
            Recording::default()
        } else {
            // The standby of another cluster.
            let mut presence = SiteStatus::default();
            (presence.follows, presence.updated) =
                ("unrelated".to_owned(), microseconds(self.sites[own].now));
            Recording {
                presence: Some(presence),
                ..Recording::default()
            }
        };
        let site = &mut self.sites[own];
        let (record, now, mut status) = (site.record(), site.now, StandbyStatus::default());
        let is_fed = site.servers.iter().any(|it| it.is_fed);
        let handover = record.handover.as_ref().map(|it| &it.chain);
        // Data that no feeder has sent is replaced only by a chain that continues it.
        let chain = source
            .newest
            .as_ref()
            .filter(|chain| is_fed || handover.is_none() || chain.origin.as_ref() == handover);
        let previous = record.status.as_ref().and_then(|it| it.stop.clone());
        let previous =
            previous.filter(|it| Some(it.id) == record.stop.as_ref().map(|stop| stop.id));
        let is_frozen = previous.as_ref().is_some_and(|it| it.refusal.is_none());
        let is_ready = site
            .servers
            .iter()
            .all(|it| it.is_standby && it.up_from <= now);
        if let Some(chain) =
            chain.filter(|chain| !is_frozen && (is_ready || (is_fed && chain.id == site.followed)))
        {
            site.followed.clone_from(&chain.id);
            for server in site
                .servers
                .iter_mut()
                .filter(|it| it.is_standby && it.up_from <= now)
            {
                (server.is_fed, server.writes) = (true, chain.writes[server.shard]);
            }
        }
        let is_fed = site.servers.iter().any(|it| it.is_fed);
        (status.updated, status.configuration) = (microseconds(now), site.configuration.clone());
        if is_fed {
            (status.chain, status.applied, status.is_synced) =
                (site.followed.clone(), Some(1), true);
            status
                .layouts
                .insert(site.followed.clone(), site.slots.clone());
        }
        let is_visible = match &source.presence {
            Some(other) => chain.is_some() || !other.follows_another(&record),
            None => source.newest.is_some(),
        };
        status.awaits_promotion = !is_fed && is_visible;
        status.trouble = (!is_visible).then(|| {
            StandbyProblem::new(
                ProblemCause::Misconfigured,
                "replication.source",
                "empty",
                "correct it",
            )
        });
        let followed = chain.filter(|chain| is_fed && chain.id == site.followed);
        status.stop = previous.or_else(|| {
            let mut stopped = StopResponse::default();
            (stopped.id, stopped.is_final) = (record.stop.as_ref()?.id, true);
            let following = match followed {
                Some(chain) if chain.is_standby && chain.is_drained => ReplayCoverage::Everything,
                None if chain.is_none() && !(is_fed && self.has_right_source[own]) => {
                    ReplayCoverage::Nothing
                }
                _ => ReplayCoverage::Part,
            };
            let is_recording = source.newest.as_ref().is_some_and(|it| !it.is_standby);
            let presence = source.presence.as_ref();
            stopped.refusal = other_site::check_promotion(
                &record,
                presence,
                is_recording,
                following,
                status.updated,
            )
            .err();
            if let Some(chain) = followed {
                (stopped.chain, stopped.offsets) = (chain.id.clone(), chain.writes.clone());
                (stopped.time, stopped.is_complete) = (Some(1), true);
            }
            Some(stopped)
        });
        site.state
            .insert(STATUS.to_owned(), serde_json::to_string(&status).unwrap());
    }

    fn tick(&mut self) {
        let writable = self.sites.each_ref().map(Site::writable);
        if writable.iter().all(|servers| !servers.is_empty()) {
            self.breach = Some("both sites accept writes".to_owned());
        }
        for (own, servers) in writable.iter().enumerate() {
            for server in servers.iter().map(|index| &self.sites[own].servers[*index]) {
                if server.writes < self.acknowledged[server.shard] {
                    self.breach = Some(format!("site {own} serves without acknowledged writes"));
                }
                self.acknowledged[server.shard] = server.writes + 1;
            }
            self.sites[own].serve();
            if !self.sites[own].is_recorder_stuck {
                self.record(own);
            }
            if self.sites[own].has_feeder {
                self.feed(own);
            }
        }
    }
}

/// Each site is given its own time, so that it never simulates a recorder or a feeder itself.
impl Simulation for Pair {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn ask(&mut self, now: Moment, query: &Query) -> Result<Answer, RequestFailure> {
        self.advance(now);
        let site = &mut self.sites[self.active];
        site.ask(site.now, query)
    }

    fn perform(&mut self, now: Moment, command: &Command) -> Result<(), CommandFault> {
        self.advance(now);
        let site = &mut self.sites[self.active];
        site.perform(site.now, command)
    }

    fn requests(&self, command: &Command) -> usize {
        self.sites[self.active].requests(command)
    }

    fn perform_partly(&mut self, now: Moment, command: &Command, requests: usize) {
        self.advance(now);
        let site = &mut self.sites[self.active];
        site.perform_partly(site.now, command, requests);
    }

    fn advance(&mut self, to: Moment) {
        while self.sites[0].now + TICK <= to {
            self.sites.iter_mut().for_each(|site| site.now += TICK);
            self.tick();
        }
    }

    fn fingerprint(&self) -> String {
        String::new()
    }

    fn invariant(&self) -> Result<(), String> {
        let servers = || self.sites.iter().flat_map(|site| &site.servers);
        for (shard, writes) in self.acknowledged.iter().enumerate() {
            if servers().all(|it| it.shard != shard || it.writes < *writes) {
                return Err(format!("shard {shard} has lost acknowledged writes"));
            }
        }
        let mut breaches = self
            .sites
            .iter()
            .map(|site| &site.breach)
            .chain([&self.breach]);
        breaches.find_map(Clone::clone).map_or(Ok(()), Err)
    }
}
