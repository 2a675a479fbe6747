//! How a server of a Sentinel release finds its master, and who becomes the master when the Sentinels cannot choose.
//!
//! A server starts isolated: it copies no master, serves no client and cannot be promoted. A server that does not respond may have the
//! newest data, however long it is silent, so it is passed over only on evidence or with consent.

use std::cmp::Reverse;

use super::history::{Age, Lineage, Origin, Position, Term};
use super::witness::{Sighting, TIME_SLACK, covers};

/// How many seconds a master that has returned waits for replicas, whose disks can have the last second that its own lacks.
const GRACE: u64 = 3;

/// For how many seconds a master counts a silent replica (`min-replicas-max-lag`).
const MAX_LAG: u64 = 10;

/// How many seconds a replica that stops tries to get the last writes.
const DEPARTURE: u64 = 3;

/// A server's role, as another pod sees it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Role {
    /// It does not respond.
    Silent,
    /// It has started, and not joined yet.
    Isolated,
    /// A replica that has joined since its start, so the Sentinels can promote it.
    Live {
        /// Whether it is connected to a master.
        is_linked: bool,
        /// Its replication offset.
        offset: u64,
        /// For how many seconds it has not heard from its master.
        silence: u64,
    },
    /// A master, which the Sentinels may or may not name.
    Master,
    /// It replicates from another release. Only a Job promotes it.
    Standby,
}

/// One server.
#[derive(Clone, Copy, Debug)]
pub struct Member {
    /// Its role.
    pub role: Role,
    /// How new its data is.
    pub age: Age,
    /// The term in which it last ran, if it was the master then.
    pub led: Option<Term>,
    /// [`History::origin`](super::history::History::origin), or the default if it has no history.
    pub origin: Origin,
    /// Whether it has restarted without writes that it had only in memory.
    pub has_lost_writes: bool,
    /// Whether a Job has found that its volume is new.
    pub is_blank: bool,
}

impl Member {
    /// Whether it responds, and has all that it had when it last replicated.
    fn is_whole(&self) -> bool {
        self.role != Role::Silent && self.age.is_intact() && !self.has_lost_writes
    }
}

/// The master that a Sentinel monitors.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Named {
    /// Its index among the members, or `None` for an address that is none of theirs.
    pub member: Option<usize>,
    /// The epoch in which it was chosen.
    pub epoch: u64,
}

/// The response of one Sentinel.
#[derive(Clone, Copy, Debug, Default)]
pub struct SentinelReport {
    /// Its master, if it has one.
    pub named: Option<Named>,
    /// Whether that server acts as a master, or a failover is in progress.
    pub expects_master: bool,
    /// What it remembers of the master's progress.
    pub seen: Option<Sighting>,
}

/// The responses of all Sentinels, with `None` for a silent one.
#[derive(Clone, Copy, Debug)]
pub struct Sentinels<'a>(pub &'a [Option<SentinelReport>]);

impl<'a> Sentinels<'a> {
    fn reports(self) -> impl Iterator<Item = &'a SentinelReport> {
        self.0.iter().flatten()
    }

    fn is_majority(self, count: usize) -> bool {
        count > self.0.len() / 2
    }

    /// Whether a majority responds.
    #[must_use]
    pub fn has_quorum(self) -> bool {
        self.is_majority(self.reports().count())
    }

    /// The master of the highest epoch, even if most have not heard of it yet. Within one epoch, the votes decide.
    #[must_use]
    pub fn named(self) -> Option<Named> {
        let all = || self.reports().filter_map(|report| report.named);
        all().max_by_key(|named| (named.epoch, all().filter(|other| other == named).count()))
    }

    /// The epoch in which a member is the master, if it is the newest choice and a majority names it.
    #[must_use]
    pub fn epoch_of(self, member: usize) -> Option<u64> {
        let votes = self
            .reports()
            .filter(|report| report.named.is_some_and(|it| it.member == Some(member)));
        let named = self.named().filter(|named| named.member == Some(member))?;
        self.is_majority(votes.count()).then_some(named.epoch)
    }

    /// The master that a Sentinel must be given, because a majority has chosen another since. Sentinels that have lost their
    /// volumes repeat epochs, and none revises its choice within one.
    #[must_use]
    pub fn correction_of(self, own: Named) -> Option<Named> {
        let named = self
            .named()
            .filter(|named| named.epoch >= own.epoch && named.member != own.member)?;
        self.epoch_of(named.member?).map(|_| named)
    }

    /// The highest epoch in which any Sentinel names a member, or 0. A master that has missed its predecessor's term must outrank it
    /// even without a majority.
    #[must_use]
    pub fn least_epoch_of(self, member: usize) -> u64 {
        let own = self
            .reports()
            .filter_map(|report| report.named)
            .filter(|named| named.member == Some(member));
        own.map(|named| named.epoch).max().unwrap_or(0)
    }

    fn sightings(self) -> impl Iterator<Item = Sighting> {
        self.reports().filter_map(|report| report.seen)
    }

    /// Whether no Sentinel has seen more than a copy has.
    fn admit(self, copy: Age) -> bool {
        self.sightings().all(|seen| covers(copy, seen.age))
    }

    /// Whether a majority remembers the master's progress, and a copy has all of it.
    fn vouch_for(self, copy: Age) -> bool {
        self.is_majority(self.sightings().count()) && self.admit(copy)
    }
}

/// All that a server's pod knows in one round.
#[derive(Clone, Copy, Debug)]
pub struct Survey<'a> {
    /// The index of this pod's server.
    pub me: usize,
    /// All servers, by ordinal.
    pub members: &'a [Member],
    /// The Sentinels.
    pub sentinels: Sentinels<'a>,
    /// The member from which this server replicates, if the link is up.
    pub follows: Option<usize>,
    /// `servers.minReplicas`.
    pub min_replicas: usize,
    /// Whether the servers persist nothing.
    pub is_cache: bool,
    /// For how many seconds [`Survey::is_masterless`] has held.
    pub masterless: u64,
    /// How many seconds the last master gets to return, or the Sentinels to fail over.
    pub patience: u64,
    /// The members that an operator has given up.
    pub given_up: &'a [usize],
}

/// What a server's pod does next.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Decision {
    /// Ask again.
    Wait,
    /// Ask again, and show the command that gives up these members.
    Await(Vec<usize>),
    /// Replicate from a member.
    Follow(usize),
    /// Have a majority of the Sentinels name a member, and then make it the master.
    Promote(Named),
    /// The server has joined, and may serve.
    Open,
}

impl Survey<'_> {
    fn having(&self, test: impl Fn(&Member) -> bool) -> impl Iterator<Item = usize> {
        let members = self.members.iter().enumerate();
        members.filter_map(move |(index, member)| test(member).then_some(index))
    }

    fn role(&self, member: usize) -> Role {
        self.members.get(member).map_or(Role::Silent, |it| it.role)
    }

    fn named(&self) -> Option<usize> {
        self.sentinels.named()?.member
    }

    /// Whether a majority of the Sentinels responds, and nothing shows that the master which they name is running.
    #[must_use]
    pub fn is_masterless(&self) -> bool {
        let named = self.named().map(|member| self.role(member));
        // This pod may be the only one that cannot reach it.
        let is_reached = self.sentinels.reports().any(|report| report.expects_master)
            || self.members.iter().any(|it| {
                matches!(
                    it.role,
                    Role::Live {
                        is_linked: true,
                        ..
                    }
                )
            });
        // The list of the servers may be outdated.
        let is_unlisted = self.sentinels.named().is_some_and(|it| it.member.is_none());
        self.sentinels.has_quorum()
            && named != Some(Role::Master)
            && !(is_unlisted
                && (is_reached || self.members.iter().any(|it| it.role == Role::Master)))
            && !(is_reached && named == Some(Role::Silent))
            && self.members.iter().all(|it| it.role != Role::Standby)
    }

    /// The next step of this pod.
    #[must_use]
    pub fn decide(&self) -> Decision {
        let named = self.named();
        if !self.sentinels.has_quorum() {
            return Decision::Wait;
        }
        if self.role(self.me) == Role::Master {
            return self
                .sentinels
                .epoch_of(self.me)
                .map_or(Decision::Wait, |_| Decision::Open);
        }
        if self.follows.is_some() && self.follows == named {
            return Decision::Open;
        }
        let masters: Vec<usize> = self.having(|it| it.role == Role::Master).collect();
        match (named, masters.as_slice()) {
            // Sentinels that have lost their memory find this master too.
            (_, &[only]) if self.sentinels.named().is_none() => Decision::Follow(only),
            _ if self.is_masterless() => self.elect(),
            (Some(named), _) if masters.contains(&named) => Decision::Follow(named),
            (Some(named), _)
                if self.members.iter().any(|it| {
                    matches!(
                        it.role,
                        Role::Live {
                            is_linked: true,
                            ..
                        }
                    )
                }) && named != self.me =>
            {
                Decision::Follow(named)
            }
            _ => Decision::Wait,
        }
    }

    fn lineages(&self) -> impl Iterator<Item = Lineage> {
        self.members.iter().filter_map(|it| it.origin.lineage)
    }

    /// A member's own account of its age, unless another member knows the term of its replication ID.
    fn placed(&self, member: usize) -> Age {
        let Member { age, origin, .. } = self.members[member];
        let position = origin.unplaced.and_then(|copy| {
            let known = self.lineages().filter(|it| it.id == copy.id);
            Some(Position {
                term: known.map(|it| it.term).max()?,
                offset: copy.offset,
            })
        });
        Age {
            position: position.or(age.position),
            ..age
        }
    }

    /// The term under which a master has recorded its last writes, if that may lack the epoch of its last election.
    fn open_term(&self, master: usize) -> Option<Term> {
        let own = self.lineages().filter(|it| it.leader == master);
        let last = own.max_by_key(|it| (it.term, it.is_confirmed))?;
        // A restored volume, or a replica that left long ago, may be from an earlier term of the same master.
        let is_current = |member| {
            let age = self.placed(member);
            age.position.is_some_and(|it| it.term == last.term) && self.sentinels.admit(age)
        };
        let is_open = !last.is_confirmed || self.members[master].led == Some(last.term);
        (is_open && (0..self.members.len()).any(is_current)).then_some(last.term)
    }

    /// A member's age. The last master may never have learned its epoch, but the Sentinels know it. It also holds for that master's
    /// replicas, which have the same term.
    fn age(&self, member: usize) -> Age {
        let mut age = self.placed(member);
        if let Some(Named {
            member: Some(master),
            epoch,
        }) = self.sentinels.named()
            && let Some(own) = &mut age.position
            && Some(own.term) == self.open_term(master)
        {
            own.term.epoch = own.term.epoch.max(epoch);
        }
        age
    }

    /// The responding member with the newest data.
    #[must_use]
    pub fn newest(&self) -> usize {
        let (named, age) = (self.named(), |member: usize| self.age(member));
        let responding = || self.having(|it| it.role != Role::Silent);
        let has_only_time =
            |member: usize| age(member).position.is_none() && age(member).is_intact();
        let rank = |&member: &usize| {
            let Age { time, position } = age(member);
            (
                position.filter(|_| age(member).is_intact()),
                time.min(2),
                Some(member) == named,
                Reverse(member),
            )
        };
        let best = responding()
            .filter(|member| !has_only_time(*member))
            .max_by_key(rank);
        if !responding().any(has_only_time) {
            return best.unwrap_or(self.me);
        }
        // Clocks compare only the best position with the copies that have none.
        let present =
            || responding().filter(|member| has_only_time(*member) || Some(*member) == best);
        // Times are inexact, so the live replica with the highest offset, or else the last master, wins unless another is clearly newer.
        let live = present().filter_map(|member| match self.role(member) {
            Role::Live { offset, .. } => Some((offset, Reverse(member))),
            _ => None,
        });
        let last_master = named.and_then(|named| {
            Some(named)
                .filter(|it| has_only_time(*it))
                .or(best.filter(|_| age(named).is_intact()))
        });
        let favorite = live
            .max()
            .map(|(_, Reverse(member))| member)
            .or(last_master);
        let latest = present()
            .max_by_key(|&member| (age(member).time, Reverse(member)))
            .unwrap_or(self.me);
        let is_close = |&member: &usize| {
            age(member).is_intact() && age(member).time + TIME_SLACK >= age(latest).time
        };
        present()
            .find(|&member| Some(member) == favorite)
            .filter(is_close)
            .unwrap_or(latest)
    }

    fn elect(&self) -> Decision {
        let (newest, named) = (self.newest(), self.named());
        let is_isolated = self.role(newest) == Role::Isolated;
        // An isolated server promotes itself. The Sentinels get their chance to promote any other, or to finish doing so.
        let is_contested = !is_isolated
            || self.sentinels.reports().any(|report| report.expects_master)
                && Some(newest) != named
            || self.members.iter().any(|it| it.role == Role::Master);
        if (is_isolated && newest != self.me) || (is_contested && self.masterless < self.patience) {
            return Decision::Wait;
        }
        let absent: Vec<usize> = self
            .having(|it| it.role == Role::Silent && !it.is_blank)
            .collect();
        if !absent.is_empty() {
            // A master whose volume was restored says nothing about what the absent replicas have.
            let has_master = named.is_some_and(|named| {
                self.members[named].is_whole() && self.sentinels.admit(self.placed(named))
            });
            if self.masterless < if has_master { GRACE } else { self.patience } {
                return Decision::Wait;
            }
            if !(self.is_cache
                || self.holds_everything(newest, has_master)
                || self.given_up == absent)
            {
                return Decision::Await(absent);
            }
        }
        let terms = self
            .members
            .iter()
            .filter_map(|it| Some(it.age.position?.term.epoch));
        let epoch = terms
            .chain(self.sentinels.named().map(|named| named.epoch))
            .max();
        // Two pods that do not see each other can both decide. A Sentinel keeps the first choice of an epoch, so each member has its own.
        let count = self.members.len() as u64;
        Decision::Promote(Named {
            member: Some(newest),
            epoch: (epoch.unwrap_or(0) / count + 1) * count + newest as u64,
        })
    }

    /// Whether the absent members can have no more than a failover would lose.
    fn holds_everything(&self, newest: usize, has_master: bool) -> bool {
        let named = self.named();
        let is_restored = |member| {
            self.sentinels
                .sightings()
                .any(|seen| seen.exposes(member, self.placed(member)))
        };
        let members = self.members.iter().enumerate();
        let unusable = members.filter_map(|(index, it)| {
            (!it.is_blank && (!it.is_whole() || is_restored(index))).then_some(index)
        });
        // The master accepted a write only with `min_replicas` replicas, and one of any so many is here.
        let has_replica =
            unusable.filter(|member| Some(*member) != named).count() < self.min_replicas;
        let (role, age) = (self.role(newest), self.placed(newest));
        // Promoting a running server loses no more than a failover, unless it has missed one, or lost its master much earlier.
        let epoch = self.sentinels.named().map_or(0, |named| named.epoch);
        let was_cut_off =
            matches!(role, Role::Live { silence, .. } if silence > self.masterless + MAX_LAG);
        let is_failover = role != Role::Isolated
            && !was_cut_off
            && self
                .age(newest)
                .position
                .is_none_or(|it| it.term.epoch >= epoch);
        named.is_some()
            && age.is_intact()
            && self.sentinels.vouch_for(age)
            && (has_master || has_replica || is_failover)
    }

    /// Whether a former master stays down for now, so that the Sentinels promote a replica that has the writes which its disk lacks.
    #[must_use]
    pub fn stands_back(&self) -> bool {
        let own = self.members[self.me].age.position;
        let is_heir = |it: &Member| {
            matches!(it.role, Role::Live { .. })
                && it.age.position.is_none_or(|its| Some(its) >= own)
        };
        self.sentinels.has_quorum()
            && self.named() == Some(self.me)
            && self.members.iter().any(is_heir)
    }
}

/// The next step of a replica that is about to stop.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Departure {
    /// Pause the master's writes for a moment, and note its offset.
    PauseMaster,
    /// Wait for that offset.
    CatchUp,
    /// Disconnect from the master.
    Detach,
}

/// A replica leaves during a pause, with every acknowledged write. If it was the last one, the master then accepts no more, so the
/// replicas may later start without the master. `paused_at` is the master's offset while the pause lasts.
#[must_use]
pub fn departure(offset: u64, paused_at: Option<u64>, seconds: u64) -> Departure {
    match paused_at {
        _ if seconds >= DEPARTURE => Departure::Detach,
        None => Departure::PauseMaster,
        Some(end) if offset < end => Departure::CatchUp,
        Some(_) => Departure::Detach,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(role: Role, time: u64, offset: Option<u64>) -> Member {
        let term = Term::default();
        Member {
            role,
            age: Age {
                time,
                position: offset.map(|offset| Position { term, offset }),
            },
            led: None,
            origin: Origin::default(),
            has_lost_writes: false,
            is_blank: false,
        }
    }

    fn naming(member: Option<usize>, expects_master: bool) -> [Option<SentinelReport>; 3] {
        [Some(SentinelReport {
            named: Some(Named { member, epoch: 1 }),
            expects_master,
            seen: None,
        }); 3]
    }

    fn survey<'a>(members: &'a [Member], reports: &'a [Option<SentinelReport>]) -> Survey<'a> {
        Survey {
            me: 0,
            members,
            sentinels: Sentinels(reports),
            follows: None,
            min_replicas: 0,
            is_cache: false,
            masterless: 0,
            patience: 0,
            given_up: &[],
        }
    }

    #[test]
    fn a_master_at_an_address_that_is_no_members_is_missing_only_if_none_responds() {
        // The role of the other server, and whether the Sentinels reach their master.
        for case @ (role, is_reached, is_masterless) in [
            (Role::Master, false, false),
            (Role::Silent, true, false),
            (Role::Silent, false, true),
        ] {
            let members = [Role::Isolated, role].map(|role| member(role, 1000, None));
            let reports = naming(None, is_reached);
            assert_eq!(
                survey(&members, &reports).is_masterless(),
                is_masterless,
                "{case:?}"
            );
        }
    }

    #[test]
    fn the_best_position_stands_in_for_the_last_master_against_a_copy_with_only_a_time() {
        let present = member(Role::Isolated, 1000, Some(10));
        // The last master, and the time of the copy without a position.
        for case @ (master, time, newest) in [
            (present, 1000 + TIME_SLACK, 1),
            (present, 1001 + TIME_SLACK, 2),
            (member(Role::Silent, 0, None), 1001, 2),
        ] {
            let members = [
                master,
                member(Role::Isolated, 1000, Some(20)),
                member(Role::Isolated, time, None),
            ];
            let reports = naming(Some(0), false);
            assert_eq!(survey(&members, &reports).newest(), newest, "{case:?}");
        }
    }
}
