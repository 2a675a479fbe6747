//! What goes wrong with real servers is replayed at each step of an operation, which has to end as it does without.
//!
//! The answers of a busy and of a stopping broker are in `recordings`, with what records them.

#![allow(clippy::unwrap_used, reason = "part of tests")]

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use midships_client_rocketmq::recording::RecordedFrame;
use midships_client_rocketmq::{Frame, Reply, Request, decode};
use midships_engine::report::{Outcome, ProgressMessage};
use midships_engine::runner;
use midships_engine::simulation::{
    SharedState, SharedStateHandle, SimulatedWorld, Simulation, locked,
};
use midships_engine::step::{Moment, Operation, RequestFailure};
use midships_engine::world::{
    CommandFault, CommandPermit, Interrupted, LeaseRecord, RunnerIo, StoreFault, StoredJournal,
};
use midships_model::rocketmq::ORDER_CONFIGURATION;
use midships_operations_rocketmq::steps::RocketmqStep;
use midships_operations_rocketmq::steps::transfer::CLAIMS;
use midships_operations_rocketmq::{Answer, Command, Query};

/// For how long questions meet a fault, in milliseconds. Of commands the first one does.
const LASTING: Moment = 10_000;

/// Where a broker was before it came back, and where nobody is now.
const OLD_ADDRESS: &str = "192.0.2.1:10911";

/// The steps of a transfer that begin only while the topic is claimed.
const CLAIMED: [&str; 5] = [
    "groups_in_target",
    "topic_in_target",
    "source_closed",
    "source_drained",
    "topic_deleted",
];

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Fault {
    /// No answer comes in time, and what was told is done all the same.
    Timeout,
    /// Code 2.
    Busy,
    /// Code 1500.
    GoingAway,
    /// Name servers list the first broker where it is no more.
    OldAddress,
    /// A name server is without its keys and values, as one that has got an empty volume.
    KeysLost,
}

impl Fault {
    const ALL: [Self; 5] = [
        Self::Timeout,
        Self::Busy,
        Self::GoingAway,
        Self::OldAddress,
        Self::KeysLost,
    ];

    /// What the client makes of it in place of an answer, if it is such a fault.
    fn unanswered(self, address: &str, request: &Request) -> Option<RequestFailure> {
        let recorded = |text| {
            let wire: RecordedFrame = serde_json::from_str(text).unwrap();
            let frame = Frame::from_bytes(&wire.to_bytes().unwrap()).unwrap();
            decode(request, &frame).unwrap_err().to_string()
        };
        let why = match self {
            Self::Timeout => "did not answer: timed out".to_owned(),
            Self::Busy => recorded(include_str!("recordings/busy.json")),
            Self::GoingAway => recorded(include_str!("recordings/going-away.json")),
            Self::OldAddress | Self::KeysLost => return None,
        };
        let object = address.to_owned();
        Some(RequestFailure { object, why })
    }
}

/// A simulated cluster of RocketMQ.
pub(super) trait Rocketmq:
    Simulation<Query = Query, Answer = Answer, Command = Command>
{
}

impl<S: Simulation<Query = Query, Answer = Answer, Command = Command>> Rocketmq for S {}

/// The keys that a name server has in a namespace.
fn keys(ground: &mut SharedState<impl Rocketmq>, server: &str, namespace: &str) -> Vec<String> {
    let namespace = namespace.to_owned();
    let query = Query::rocketmq(server, Request::KeyValues { namespace });
    match ground.simulation.ask(ground.clock, &query) {
        Ok(Answer::Rocketmq(answer)) => match answer.reply {
            Reply::KeyValues(pairs) => pairs.into_keys().collect(),
            other => panic!("{server} answered {other:?}"),
        },
        _ => Vec::new(),
    }
}

/// Takes the keys of a namespace from a name server, and tells how many those were.
fn lose(ground: &mut SharedState<impl Rocketmq>, server: &str, namespace: &str) -> usize {
    let lost = keys(ground, server, namespace);
    for key in &lost {
        let (address, namespace, key) = (server.to_owned(), namespace.to_owned(), key.clone());
        let request = Request::DeleteKeyValue { namespace, key };
        let command = Command::Rocketmq { address, request };
        ground.simulation.perform(ground.clock, &command).unwrap();
    }
    lost.len()
}

/// The simulated world with a fault that begins with a step.
struct Faulty<'a, S> {
    world: SimulatedWorld<'a, S>,
    ground: SharedStateHandle<S>,
    /// The fault, and the step's position from 1.
    fault: Option<(Fault, usize)>,
    /// Since when it is there.
    since: Option<Moment>,
    has_met_a_command: bool,
    /// How many questions, commands or keys it has met.
    met: usize,
    /// The name servers that are known to be asked for keys. The last one loses them.
    name_servers: BTreeSet<String>,
}

impl<S: Rocketmq> Faulty<'_, S> {
    fn new(start: &S, fault: Option<(Fault, usize)>, name_servers: BTreeSet<String>) -> Self {
        let ground = Arc::new(Mutex::new(SharedState::new(start.clone())));
        Self {
            world: SimulatedWorld::new(&ground, "only"),
            ground,
            fault,
            since: None,
            has_met_a_command: false,
            met: 0,
            name_servers,
        }
    }

    /// The end of a run; after a loss without the order configuration of who has lost it, which is nobody's to bring back.
    fn end(&self, fault: Fault) -> String {
        let mut ground = locked(&self.ground);
        let whole = ground.simulation.clone();
        if let (Fault::KeysLost, Some(server)) = (fault, self.name_servers.last()) {
            lose(&mut ground, server, ORDER_CONFIGURATION);
        }
        std::mem::replace(&mut ground.simulation, whole).fingerprint()
    }

    fn begin_step(&mut self, index: usize, name: &str) {
        let mut ground = locked(&self.ground);
        for server in self.name_servers.iter().filter(|_| CLAIMED.contains(&name)) {
            if keys(&mut ground, server, CLAIMS).is_empty() {
                ground.violated(|| format!("{name} began while {server} had no claim"));
            }
        }
        let Some((fault, _)) = self
            .fault
            .filter(|(_, step)| *step == index && self.since.is_none())
        else {
            return;
        };
        self.since = Some(ground.clock);
        if let (Fault::KeysLost, Some(server)) = (fault, self.name_servers.last()) {
            self.met +=
                lose(&mut ground, server, ORDER_CONFIGURATION) + lose(&mut ground, server, CLAIMS);
        }
    }
}

/// The address at which an answer lists its first broker, if it is a list of brokers or a route.
fn first_listed(answer: &mut Result<Answer, RequestFailure>) -> Option<&mut String> {
    let Ok(Answer::Rocketmq(answer)) = answer else {
        return None;
    };
    let groups = match &mut answer.reply {
        Reply::ClusterInfo(listed) => &mut listed.brokers,
        Reply::Route(Some(route)) => &mut route.brokers,
        _ => return None,
    };
    groups.values_mut().next()?.addresses.values_mut().next()
}

impl<S: Rocketmq> RunnerIo for Faulty<'_, S> {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn ask(
        &mut self,
        queries: &[Query],
    ) -> Result<Vec<Result<Answer, RequestFailure>>, Interrupted> {
        let mut answers = self.world.ask(queries)?;
        let now = self.now();
        let lasting = self
            .fault
            .filter(|_| self.since.is_some_and(|since| now < since + LASTING));
        for (query, answer) in queries.iter().zip(&mut answers) {
            let Query::Rocketmq { address, request } = query else {
                continue;
            };
            if matches!(request, Request::KeyValues { .. }) {
                self.name_servers.insert(address.clone());
            }
            let Some((fault, _)) = lasting else { continue };
            if let Some(unanswered) = fault.unanswered(address, request) {
                *answer = Err(unanswered);
                self.met += 1;
            } else if let (Fault::OldAddress, Some(listed)) = (fault, first_listed(answer)) {
                OLD_ADDRESS.clone_into(listed);
                self.met += 1;
            }
        }
        Ok(answers)
    }

    fn perform(&mut self, command: &Command, permit: &CommandPermit) -> Result<(), CommandFault> {
        if let Command::Rocketmq { address, request } = command {
            assert_ne!(
                address, OLD_ADDRESS,
                "{request} went to where somebody else may be"
            );
            if let Some((fault, _)) = self
                .fault
                .filter(|_| self.since.is_some() && !self.has_met_a_command)
                && let Some(unanswered) = fault.unanswered(address, request)
            {
                self.has_met_a_command = true;
                self.met += 1;
                if fault != Fault::Timeout {
                    return Err(CommandFault::Declined(unanswered));
                }
                self.world.perform(command, permit)?;
                return Err(CommandFault::Unanswered(unanswered));
            }
        }
        self.world.perform(command, permit)
    }

    fn report(&mut self, report: &ProgressMessage) {
        if let ProgressMessage::StepStarted(place) = report {
            self.begin_step(place.index, &place.name);
        }
        self.world.report(report);
    }

    fn now(&mut self) -> Moment {
        self.world.now()
    }

    fn pause(&mut self, milliseconds: u64) -> Result<(), Interrupted> {
        self.world.pause(milliseconds)
    }

    fn read_journal(&mut self) -> Result<StoredJournal, StoreFault> {
        self.world.read_journal()
    }

    fn write_journal(&mut self, journal: &StoredJournal) -> Result<String, StoreFault> {
        self.world.write_journal(journal)
    }

    fn read_lease(&mut self) -> Result<LeaseRecord, StoreFault> {
        self.world.read_lease()
    }

    fn write_lease(&mut self, lease: &LeaseRecord) -> Result<LeaseRecord, StoreFault> {
        self.world.write_lease(lease)
    }
}

/// Runs an operation with each fault at each of its steps, and tells at how many of them a fault has met anything.
pub(super) fn replay(
    name: &str,
    start: &impl Rocketmq,
    operation: &impl Operation<Step = RocketmqStep>,
) {
    let mut undisturbed = Faulty::new(start, None, BTreeSet::new());
    runner::run(&mut undisturbed, operation, "only").unwrap();
    let steps = locked(&undisturbed.ground).plan.clone();
    // Other operations may do without keys, routes or any server.
    let is_transfer = steps.iter().any(|step| step == "topic_deleted");
    // An unoptimized build replays one fault per scenario; `cargo simulate` replays all of them.
    let stride = if cfg!(debug_assertions) {
        Fault::ALL.len()
    } else {
        1
    };
    for fault in Fault::ALL
        .into_iter()
        .skip(name.len() % stride)
        .step_by(stride)
    {
        let end = undisturbed.end(fault);
        let mut met = 0;
        for (index, step) in (1..).zip(&steps) {
            let mut world = Faulty::new(
                start,
                Some((fault, index)),
                undisturbed.name_servers.clone(),
            );
            let outcome = runner::run(&mut world, operation, "only");
            let case = format!("{name}: {fault:?} at {step}");
            assert_eq!(outcome, Ok(Outcome::Done { changed: true }), "{case}");
            assert!(world.since.is_some(), "{case}: the step never began");
            assert_eq!(locked(&world.ground).violation, None, "{case}");
            assert_eq!(world.end(fault), end, "{case}");
            met += usize::from(world.met > 0);
        }
        println!("{name}: {fault:?} met {met} of {} steps", steps.len());
        assert!(met > 0 || !is_transfer, "{name}: {fault:?} met nothing");
    }
}
