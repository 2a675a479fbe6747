//! Tracks whether a replica can take the place of its master. The two are compared in full before
//! the master is fenced (made to reject writes). After that, only their metadata tables are
//! compared.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use futures::{StreamExt, stream};
use midships_client_kubernetes::Client;
use midships_client_rocketmq::system::is_system_group;
use midships_operations_members::GroupMember;
use midships_operations_rocketmq::Broker;
use midships_operations_rocketmq::copies::comparison::{ReplicaComparison, ReplicaMismatchKind};
use midships_operations_rocketmq::copies::queue_ends::CommittedOffset;
use midships_questions_releases::replicas::BrokerMetadata;

use super::adapter::RocketmqAdapter;
use super::store::files::{CopyResult, fault};
use super::store::queues;
use crate::output::log;

/// The longest time until a replica fetches the metadata tables from its master again, which it
/// does at least every 63 seconds.
const FETCH: Duration = Duration::from_secs(70);
/// How long the delivery progress of scheduled messages counts as current after a replica has
/// fetched it. A busy master's progress changes constantly, so the two are never equal.
const CURRENT: Duration = Duration::from_secs(8);
const POLL: Duration = Duration::from_secs(3);
const AT_ONCE: usize = 16;

/// The observations of a replica since its master was fenced.
struct ReplicaCatchUpProgress {
    since: Instant,
    /// The master's timer message progress when it was fenced.
    timers: Option<[i64; 2]>,
    delays: BTreeMap<u32, i64>,
    delays_fetched: Option<Instant>,
    offsets_copied: Option<Instant>,
}

impl ReplicaCatchUpProgress {
    /// Whether the replica would deliver scheduled messages again that the master has delivered.
    fn repeats(
        &mut self,
        master: &BrokerMetadata,
        replica: &BrokerMetadata,
        current: Duration,
    ) -> bool {
        if self.delays != replica.delays {
            (self.delays, self.delays_fetched) = (replica.delays.clone(), Some(Instant::now()));
        }
        let has_delays = master.delays.iter().all(|(level, next)| replica.delays.get(level).unwrap_or(&0) >= next)
            // Accept progress that the replica fetched recently. After a whole fetch interval,
            // accept any fetch since the fence: replicas fetch at different times, so they may
            // never all be current together.
            || self.delays_fetched.is_some_and(|time| time.elapsed() < current || self.since.elapsed() > FETCH)
            // Fencing the master changes its metadata version, so equal versions prove that the
            // replica has fetched since then.
            || (master.fetched_version.is_some() && master.fetched_version == replica.fetched_version);
        let lacks_timers = self
            .timers
            .zip(replica.timers)
            .is_some_and(|(own, copy)| copy[0] < own[0] || copy[1] < own[1]);
        !has_delays || lacks_timers
    }
}

#[derive(Default)]
struct SwitchoverState {
    /// The start times of both brokers at their comparison, and its result.
    compared: Option<([u64; 2], Result<ReplicaComparison, String>)>,
    /// A difference that was found after the comparison, and that prevents a switchover.
    obstacle: Option<String>,
    fenced: Option<ReplicaCatchUpProgress>,
    waiting_since: Option<Instant>,
}

impl SwitchoverState {
    /// Refuses the switchover if the replica still lacks metadata after two fetch intervals. It
    /// will not catch up then, so the master must not stay read-only for it.
    fn limit_wait(&mut self, member: &mut GroupMember) {
        if self
            .waiting_since
            .get_or_insert_with(Instant::now)
            .elapsed()
            > FETCH * 2
        {
            self.obstacle = self.obstacle.take().or(member.backlog.take());
        }
    }
}

/// The switchover readiness of each pair of replica and master in one Job, keyed by their pods.
pub(crate) struct SwitchoverTracker {
    servers: RocketmqAdapter,
    pairs: RefCell<BTreeMap<[String; 2], SwitchoverState>>,
    /// The pods whose volume or role depends on a comparison.
    examined: RefCell<BTreeSet<String>>,
}

impl SwitchoverTracker {
    pub(crate) fn new(servers: RocketmqAdapter) -> Self {
        Self {
            servers,
            pairs: RefCell::default(),
            examined: RefCell::default(),
        }
    }

    /// Requires a comparison for every pair of replica and master that includes this pod. Such a
    /// pair counts as uncompared until [`Self::compare`] has succeeded for it.
    pub(crate) fn require(&self, pod: &str) {
        self.examined.borrow_mut().insert(pod.to_owned());
    }

    /// Whether a pair needs a comparison and has none. A switchover reverses a pair, but the
    /// earlier comparison still covers the former master.
    fn lacks_comparison(&self, [replica, master]: [&Broker; 2]) -> bool {
        let (pairs, examined) = (self.pairs.borrow(), self.examined.borrow());
        let is_compared = |pair: [&Broker; 2]| {
            let handover = pairs.get(&pair.map(|it| it.pod.clone()));
            handover.is_some_and(|it| it.compared.is_some())
        };
        (examined.contains(&replica.pod) || examined.contains(&master.pod))
            && !is_compared([replica, master])
            && !is_compared([master, replica])
    }

    fn with<T>(&self, pair: [&Broker; 2], work: impl FnOnce(&mut SwitchoverState) -> T) -> T {
        work(
            self.pairs
                .borrow_mut()
                .entry(pair.map(|it| it.pod.clone()))
                .or_default(),
        )
    }

    async fn tables(&self, [replica, master]: [&Broker; 2]) -> Result<[BrokerMetadata; 2], String> {
        let servers = self.servers.pooled();
        let read = async |broker| {
            Box::pin(BrokerMetadata::read(servers.peer(broker)))
                .await
                .map_err(|refusal| format!("cannot be compared: {refusal}"))
        };
        Ok([read(replica).await?, read(master).await?])
    }

    /// Lets a replica fetch the tables while its master still accepts sends.
    pub(crate) async fn await_tables(&self, pair: [&Broker; 2]) {
        let started = Instant::now();
        while started.elapsed() < FETCH
            && let Ok([copy, own]) = self.tables(pair).await
            && let Some(text) = own.compare(&copy).describe(ReplicaMismatchKind::Lagging)
        {
            log::note(&format!("waiting: pod {} {text}", pair[0].pod));
            tokio::time::sleep(POLL).await;
        }
    }

    /// Compares the queues and the metadata, if both brokers respond.
    pub(crate) async fn compare(&self, client: &Client, pair @ [replica, master]: [&Broker; 2]) {
        let mut compared = None;
        if let (Ok(copy), Ok(own)) = (
            self.servers.commit_log(replica).await,
            self.servers.commit_log(master).await,
        ) {
            log::note(&format!(
                "comparing the queues and metadata of {} and {}",
                replica.pod, master.pod
            ));
            compared = Some((
                [copy.boot, own.boot],
                self.servers
                    .compare(client, replica, master)
                    .await
                    .map_err(|it| it.why),
            ));
        }
        self.with(pair, |state| {
            *state = SwitchoverState {
                compared,
                ..SwitchoverState::default()
            }
        });
    }

    /// Records in `member` how a replica differs from its master. The comparison is valid only if
    /// the two brokers' current start times, `boots`, are those at which they were compared.
    /// Returns a description of the data that is never replicated from the master.
    pub(crate) fn describe(
        &self,
        pair: [&Broker; 2],
        boots: [u64; 2],
        member: &mut GroupMember,
    ) -> Option<String> {
        member.uncompared = self.lacks_comparison(pair).then(|| {
            "has not been compared with its master, because one of them did not respond".to_owned()
        });
        self.with(pair, |handover| {
            member.mismatch =
                Some("has not been compared with its master since both have started".to_owned());
            match handover.compared.as_ref()? {
                (_, Err(why)) => {
                    (member.mismatch, member.uncompared) = (Some(why.clone()), Some(why.clone()));
                    None
                }
                (compared, Ok(found)) => {
                    member.surplus = found.describe(ReplicaMismatchKind::Surplus);
                    member.uncompared = found
                        .unlisted
                        .as_ref()
                        .map(|why| format!("cannot be compared with its master: {why}"));
                    if *compared == boots {
                        // If the replica has messages that its master has lost, the master must be
                        // restored from it. Repairing the replica first would overwrite them, so
                        // differences that clients cannot see yet must not block that restore.
                        let lasting = if member.surplus.is_some() {
                            found.repairable(false)
                        } else {
                            found.obstacle()
                        };
                        member.mismatch = lasting.or_else(|| handover.obstacle.clone());
                    }
                    found.describe(ReplicaMismatchKind::Unreplicated)
                }
            }
        })
    }

    /// If the master `is_fenced`, records in `member` which of its metadata the replica still
    /// lacks.
    pub(crate) async fn follow(
        &self,
        pair: [&Broker; 2],
        is_fenced: bool,
        member: &mut GroupMember,
    ) {
        if !is_fenced {
            return self.with(pair, |it| (it.fenced, it.waiting_since) = (None, None));
        }
        let started = Instant::now();
        let [copy, own] = match self.tables(pair).await {
            Ok(tables) => tables,
            Err(why) => {
                member.backlog = Some(why);
                return self.with(pair, |it| it.limit_wait(member));
            }
        };
        // Extend the time for which the replica's progress counts as current, because the tables
        // are read a few more times before the next command.
        let (found, current) = (own.compare(&copy), CURRENT + started.elapsed() * 6);
        self.with(pair, |handover| {
            let fenced = handover
                .fenced
                .get_or_insert_with(|| ReplicaCatchUpProgress {
                    since: started,
                    timers: own.timers,
                    delays: copy.delays.clone(),
                    delays_fetched: None,
                    offsets_copied: None,
                });
            let repeats = fenced
                .repeats(&own, &copy, current)
                .then(|| "has not fetched which scheduled messages are delivered".to_owned());
            member.backlog = found.describe(ReplicaMismatchKind::Lagging).or(repeats);
            member.lacks_offsets = fenced
                .offsets_copied
                .is_none_or(|time| time.elapsed() > current)
                && !own.unfetched_offsets(&copy).is_empty();
            handover.obstacle = handover.obstacle.take().or_else(|| found.repairable(false));
            handover.limit_wait(member);
        });
    }

    /// Commits the master's consumer offsets on a replica, which would otherwise fetch them up to a minute later.
    pub(crate) async fn copy_offsets(&self, pair @ [replica, _]: [&Broker; 2]) -> CopyResult {
        let [copy, own] = self.tables(pair).await.map_err(|why| fault(replica, why))?;
        let (servers, positions) = (self.servers.pooled(), own.unfetched_offsets(&copy));
        let commit = async |position: &CommittedOffset| {
            // Ignore failures for system consumer groups, because a broker accepts no commit for
            // some of them.
            let committed = queues::commit(&servers, replica, position, position.offset).await;
            committed
                .err()
                .filter(|_| !is_system_group(&position.group))
        };
        let faults: Vec<_> = stream::iter(&positions)
            .map(commit)
            .buffer_unordered(AT_ONCE)
            .collect()
            .await;
        if let Some(fault) = faults.into_iter().flatten().next() {
            return Err(fault);
        }
        self.with(pair, |state| {
            state
                .fenced
                .as_mut()
                .map(|fenced| fenced.offsets_copied = Some(Instant::now()))
        });
        Ok(())
    }
}
