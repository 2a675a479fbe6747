//! A RocketMQ master with a fixed role and up to two replicas, of version 4 or 5, with synchronous replication.
//!
//! Safety: the master never starts without a message that a replica has, unless a failover would have lost that too. It takes no send for
//! more than five seconds without a replica, and never lifts a person's write stop.
//! Liveness: it starts and takes sends once its replicas are back and have nothing that it lacks.

use fastrand::Rng;
use midships_pod_decisions::rocketmq::start::{
    self, Facts, MARGIN, Replica, SHORT_ABSENCE, Verdict,
};
use midships_pod_decisions::rocketmq::write_stop::{Lock, Progress, Settings, Watch};

use crate::note;

const CLOSED: Settings = Settings {
    permission: Lock::Alone,
    refusal: Lock::Alone,
    is_paused: false,
    waits: true,
};

#[derive(Clone, Copy, Debug, Default)]
struct Volume {
    end: u64,
    /// When the broker last ran or, for a replica, last had its master.
    time: u64,
    last_message: u64,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Link {
    Down,
    Up,
    /// Its node is dead, but its connection is still open.
    Frozen,
}

#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
struct World {
    random: Rng,
    now: u64,
    reports_times: bool,
    master: Option<Volume>,
    snapshot: Option<Volume>,
    is_created: bool,
    /// The settings of the running master.
    settings: Option<Settings>,
    watch: Watch,
    replicas: Vec<(Volume, Link)>,
    has_person_closed: bool,
    accepts_single_copy: bool,
    /// The sends that no replica has: where each ends in the log, and when it came.
    held: Vec<(u64, u64)>,
}

type Outcome = Result<(), String>;

impl World {
    fn start(&mut self) -> Outcome {
        let volume = self.master.unwrap_or_default();
        let own = Facts {
            is_empty: self.master.is_none(),
            last_run: volume.time,
            ..Facts::default()
        };
        let report = |(replica, link): &(Volume, Link)| {
            let seen_at = self.reports_times.then_some(replica.time);
            (*link == Link::Up).then_some(Replica {
                has_more: replica.end > volume.end,
                seen_at,
            })
        };
        if start::master(
            &own,
            &self.replicas.iter().map(report).collect::<Vec<_>>(),
            self.now,
        ) != Verdict::Start
        {
            return Ok(());
        }
        note(format_args!(
            "{}: the master starts with {:?} beside {:?}",
            self.now, self.master, self.replicas
        ));
        for (replica, link) in &mut self.replicas {
            let is_seen = own.is_empty
                || own.was_absent(self.now)
                || (*link == Link::Up && self.reports_times);
            if replica.end > volume.end
                && is_seen
                && (own.is_empty || replica.last_message > volume.time + MARGIN)
            {
                return Err(format!(
                    "the master has started without the messages of {replica:?}"
                ));
            }
            // A Job repairs a replica that has diverged.
            replica.end = replica.end.min(volume.end);
        }
        self.master = Some(volume);
        self.settings = Some(if self.replicas.is_empty() {
            Settings {
                permission: Lock::Open,
                refusal: Lock::Open,
                waits: false,
                ..CLOSED
            }
        } else {
            CLOSED
        });
        (
            self.watch,
            self.has_person_closed,
            self.accepts_single_copy,
            self.held,
        ) = (Watch::default(), false, false, Vec::new());
        Ok(())
    }

    fn tick(&mut self) -> Outcome {
        self.now += 1;
        let (Some(found), Some(master)) = (self.settings, &mut self.master) else {
            return if self.is_created {
                self.start()
            } else {
                Ok(())
            };
        };
        master.time = self.now;
        let is_sent = found.refusal == Lock::Open && self.random.u8(..4) > 0;
        if is_sent {
            (master.end, master.last_message) = (master.end + 1, self.now);
            self.held.push((master.end, self.now));
        }
        for (replica, _) in self
            .replicas
            .iter_mut()
            .filter(|(_, link)| *link == Link::Up)
        {
            // A replica that is far behind needs some time.
            *replica = Volume {
                end: master.end.min(replica.end + 20),
                ..*master
            };
            self.held.retain(|(end, _)| *end > replica.end);
        }
        if !found.waits || found.refusal != Lock::Open {
            self.held.clear();
        } else if self.held.iter().any(|(_, since)| self.now - since >= 5) {
            return Err("sends have been held for five seconds".to_owned());
        }
        let connected = self.replicas.iter().filter(|(_, link)| *link != Link::Down);
        let progress = Progress {
            end: master.end,
            confirmed: connected.map(|(replica, _)| replica.end).max(),
        };
        let wanted = self
            .watch
            .decide(self.now * 1000, found, progress, self.accepts_single_copy);
        self.accepts_single_copy &= !wanted.waits;
        if wanted != found {
            note(format_args!("{}: {wanted:?} at {progress:?}", self.now));
        }
        if self.has_person_closed && wanted.permission != Lock::Other {
            return Err("a person's write stop was lifted".to_owned());
        } else if !wanted.waits && !self.accepts_single_copy && !self.replicas.is_empty() {
            return Err("sends do not wait for a replica".to_owned());
        }
        self.settings = Some(wanted);
        Ok(())
    }

    fn accident(&mut self) -> Outcome {
        let (kind, replica) = (self.random.u8(..14), self.random.usize(..2));
        note(format_args!("{}: accident {kind} for {replica}", self.now));
        match (kind, &mut self.settings, self.replicas.get_mut(replica)) {
            (0..=2, _, Some((_, link))) => {
                *link = [Link::Up, Link::Down, Link::Frozen][usize::from(kind)];
            }
            (3, _, Some((volume, link))) => (*volume, *link) = (Volume::default(), Link::Up),
            (4, ..) => (self.settings, self.is_created) = (None, false),
            (5, ..) => self.is_created = true,
            (6, Some(_), _) => self.snapshot = self.master,
            (7, None, _) => self.master = self.snapshot,
            (8, ..) => {
                self.now += self.random.u64(..2 * SHORT_ABSENCE);
                self.held.clear();
            }
            (9, Some(settings), _) if !settings.is_paused => {
                (settings.permission, self.has_person_closed) = (Lock::Other, true);
            }
            (10, Some(settings), Some(_)) if settings.permission == Lock::Open => {
                (settings.permission, settings.is_paused) = (Lock::Other, true);
            }
            (11, Some(settings), _) if settings.refusal == Lock::Alone => {
                self.accepts_single_copy = true;
            }
            (12, Some(_), _) => (self.watch, self.held) = (Watch::default(), Vec::new()),
            // A power loss takes the last message from the master.
            (13, Some(_), _) => {
                self.master = self.master.map(|it| Volume {
                    end: it.end.saturating_sub((it.last_message == self.now).into()),
                    ..it
                });
                self.settings = None;
            }
            _ => {}
        }
        (0..self.random.u8(1..8)).try_for_each(|_| self.tick())
    }
}

pub(crate) fn history(seed: u64) -> Outcome {
    let mut random = Rng::with_seed(seed);
    let mut world = World {
        now: 10_000,
        reports_times: random.bool(),
        replicas: vec![(Volume::default(), Link::Up); random.usize(..3)],
        random,
        master: None,
        snapshot: None,
        is_created: true,
        settings: None,
        watch: Watch::default(),
        has_person_closed: false,
        accepts_single_copy: false,
        held: Vec::new(),
    };
    (0..world.random.u8(1..30)).try_for_each(|_| world.accident())?;
    world.is_created = true;
    world
        .replicas
        .iter_mut()
        .for_each(|(_, link)| *link = Link::Up);
    (0..15).try_for_each(|_| world.tick())?;
    // A pause for a replica that never restarted ends by itself.
    world.now += 300;
    (0..2).try_for_each(|_| world.tick())?;
    let has_all = world
        .replicas
        .iter()
        .all(|(replica, _)| replica.end <= world.master.unwrap_or_default().end);
    let permission = if world.has_person_closed {
        Lock::Other
    } else {
        Lock::Open
    };
    let serving = Settings {
        permission,
        refusal: Lock::Open,
        is_paused: false,
        waits: !world.replicas.is_empty(),
    };
    if has_all && world.settings != Some(serving) {
        return Err(format!("the master has {:?}", world.settings));
    }
    Ok(())
}
