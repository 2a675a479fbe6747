//! What servers refuse while something is wrong with them is replayed at each step that sends what they refuse: once, and for good.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use midships_client_redis::migration::SlotMigrationTask;
use midships_client_redis::{FailoverMode, PasswordHolder, Request, Slots};
use midships_engine::report::{Outcome, ProgressMessage};
use midships_engine::runner;
use midships_engine::simulation::{SharedState, SimulatedWorld, Simulation, locked};
use midships_engine::step::{Moment, Operation, Phase, RequestFailure};
use midships_engine::world::{
    CommandFault, CommandPermit, Interrupted, LeaseRecord, RunnerIo, StoreFault, StoredJournal,
};
use midships_operations_redis::announce_addresses::AnnounceAddresses;
use midships_operations_redis::change_replicas::ChangeReplicas;
use midships_operations_redis::configure_servers::ConfigureServers;
use midships_operations_redis::create_cluster::CreateCluster;
use midships_operations_redis::grow_volumes::GrowVolumes;
use midships_operations_redis::place_slots::{MigrateSlotsOperation, MigrationPurpose};
use midships_operations_redis::repair_slots::RepairSlots;
use midships_operations_redis::restart_nodes::RestartNodes;
use midships_operations_redis::restart_servers::RestartServers;
use midships_operations_redis::rotate_passwords::RotatePasswords;
use midships_operations_redis::simulation::{SimulatedCluster, desired, watched};
use midships_operations_redis::steps::RedisStep;
use midships_operations_redis::{Answer, Command, DesiredRelease, ProvidedPasswords, Query};

use crate::recorded::{Part, Refusal, refusals};
use crate::{LAST, at_nodes, left_open, of_set};

/// Who gets a request.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum To {
    Servers,
    Masters,
    Sentinels,
}

/// A request, who sends it, and what it is refused with while something is wrong with the server that gets it.
struct Row {
    request: &'static str,
    to: To,
    /// Steps, and operations whose surveys send it, where nothing has gone wrong before.
    sent_by: &'static [&'static str],
    refused: &'static [&'static str],
    /// Why with nothing else.
    why: &'static str,
}

const WITHOUT_KEYS: &str = "it names no key, so that nobody looks at who has a slot, or at what a server lacks that keys need";
const ALWAYS: &str = "servers answer it whatever is wrong with them";
const OF_SENTINELS: &str = "they have no keys, load nothing and copy nobody";
const OF_MOVES: &str = "a server sends the keys of a slot that is on its way whoever has them, and says neither ASK nor TRYAGAIN; those that are there are \
     replaced, so that nobody says BUSYKEY; and who copies a master of a cluster says MOVED, not READONLY";

/// What can be wrong at which request of which step.
const TABLE: &[Row] = &[
    Row {
        request: "nodes",
        to: To::Servers,
        sent_by: &[
            "address_announced",
            "announce_addresses",
            "change_replicas",
            "cluster_serving",
            "create_cluster",
            "drain_shards",
            "masters_stay",
            "node_restarted",
            "nodes_forgotten",
            "nodes_met",
            "rebalance_slots",
            "repair_slots",
            "replicas_attached",
            "restart_nodes",
            "shards_emptied",
            "slots_assigned",
            "slots_placed",
            "slots_repaired",
        ],
        refused: &["LOADING", "MASTERDOWN"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "cluster",
        to: To::Servers,
        sent_by: &[
            "address_announced",
            "cluster_serving",
            "masters_stay",
            "node_restarted",
            "repair_slots",
            "shards_emptied",
            "slots_placed",
            "slots_repaired",
        ],
        refused: &["LOADING", "MASTERDOWN"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "keys",
        to: To::Servers,
        sent_by: &["create_cluster", "nodes_forgotten"],
        refused: &["LOADING", "MASTERDOWN"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "key counts",
        to: To::Masters,
        sent_by: &["repair_slots", "slots_placed", "slots_repaired"],
        refused: &["LOADING"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "information",
        to: To::Servers,
        sent_by: &[
            "address_announced",
            "change_replicas",
            "cluster_serving",
            "drain_shards",
            "masters_stay",
            "node_restarted",
            "rebalance_slots",
            "restart_servers",
            "server_restarted",
            "watched_master_stays",
        ],
        refused: &[],
        why: ALWAYS,
    },
    Row {
        request: "configuration",
        to: To::Servers,
        sent_by: &[
            "address_announced",
            "announce_addresses",
            "change_replicas",
            "configure_servers",
            "nodes_forgotten",
            "servers_configured",
            "shards_emptied",
            "slots_placed",
            "slots_repaired",
            "watched_master_stays",
        ],
        refused: &[],
        why: ALWAYS,
    },
    Row {
        request: "passwords",
        to: To::Servers,
        sent_by: &["passwords_rotated", "rotate_passwords"],
        refused: &[],
        why: ALWAYS,
    },
    Row {
        request: "quorum",
        to: To::Sentinels,
        sent_by: &[
            "change_replicas",
            "sentinel_restarted",
            "server_restarted",
            "watched_master_stays",
        ],
        refused: &[],
        why: OF_SENTINELS,
    },
    Row {
        request: "replicas",
        to: To::Sentinels,
        sent_by: &[
            "change_replicas",
            "sentinel_restarted",
            "server_restarted",
            "watched_master_stays",
        ],
        refused: &[],
        why: OF_SENTINELS,
    },
    Row {
        request: "set epoch",
        to: To::Masters,
        sent_by: &["slots_assigned"],
        refused: &["LOADING"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "add slots",
        to: To::Masters,
        sent_by: &["slots_assigned"],
        refused: &["LOADING"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "meet",
        to: To::Servers,
        sent_by: &["nodes_met", "replicas_attached"],
        refused: &["LOADING", "MASTERDOWN"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "replicate",
        to: To::Servers,
        sent_by: &["replicas_attached"],
        refused: &["LOADING", "MASTERDOWN"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "forget",
        to: To::Servers,
        sent_by: &["nodes_forgotten"],
        refused: &["LOADING", "MASTERDOWN"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "failover",
        to: To::Servers,
        sent_by: &["masters_stay", "node_restarted"],
        refused: &["LOADING", "MASTERDOWN"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "open",
        to: To::Masters,
        sent_by: &[],
        refused: &["LOADING"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "recognize",
        to: To::Masters,
        sent_by: &[],
        refused: &["LOADING"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "settle",
        to: To::Masters,
        sent_by: &[],
        refused: &["LOADING"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "move",
        to: To::Masters,
        sent_by: &["shards_emptied", "slots_placed", "slots_repaired"],
        refused: &[
            "CLUSTERDOWN",
            "IOERR",
            "LOADING",
            "MISCONF",
            "MOVED",
            "NOREPLICAS",
            "OOM",
        ],
        why: OF_MOVES,
    },
    Row {
        request: "slot migrations",
        to: To::Servers,
        sent_by: &[
            "repair_slots",
            "shards_emptied",
            "slots_placed",
            "slots_repaired",
        ],
        refused: &["LOADING", "MASTERDOWN"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "migrate slots",
        to: To::Masters,
        sent_by: &["slots_placed"],
        refused: &["LOADING"],
        why: WITHOUT_KEYS,
    },
    Row {
        request: "configure together",
        to: To::Servers,
        sent_by: &["address_announced"],
        refused: &[],
        why: ALWAYS,
    },
    Row {
        request: "take passwords",
        to: To::Servers,
        sent_by: &["passwords_rotated"],
        refused: &[],
        why: ALWAYS,
    },
    Row {
        request: "show password",
        to: To::Servers,
        sent_by: &["passwords_rotated"],
        refused: &[],
        why: ALWAYS,
    },
    Row {
        request: "configure",
        to: To::Servers,
        sent_by: &[
            "servers_configured",
            "shards_emptied",
            "slots_placed",
            "slots_repaired",
            "watched_master_stays",
        ],
        refused: &[],
        why: ALWAYS,
    },
];

/// The name of a request in the table.
fn name(request: &Request) -> &'static str {
    match request {
        Request::Nodes => "nodes",
        Request::Users => "users",
        Request::CancelImport(_) => "cancel import",
        Request::RoleStatus => "role status",
        Request::ChangeRole(_) => "change role",
        Request::StopMonitoring(_) => "stop monitoring",
        Request::Libraries => "libraries",
        Request::Modules => "modules",
        Request::SearchIndexes => "search indexes",
        Request::SlotSizes(_) => "slot sizes",
        Request::CopyUsers { .. } => "copy users",
        Request::CopyLibraries { .. } => "copy libraries",
        Request::ResetReplica => "reset replica",
        Request::Cluster => "cluster",
        Request::Information(_) => "information",
        Request::Keys => "keys",
        Request::KeyCounts(_) => "key counts",
        Request::Configuration(_) => "configuration",
        Request::Passwords(_) => "passwords",
        Request::Quorum(_) => "quorum",
        Request::Replicas(_) => "replicas",
        Request::SetEpoch(_) => "set epoch",
        Request::AddSlots(_) => "add slots",
        Request::Meet { .. } => "meet",
        Request::Replicate(_) => "replicate",
        Request::Forget(_) => "forget",
        Request::Failover(_) => "failover",
        Request::Open { .. } => "open",
        Request::Recognize { .. } => "recognize",
        Request::Settle(_) => "settle",
        Request::TakePasswords { .. } => "take passwords",
        Request::ShowPassword(_) => "show password",
        Request::Configure { .. } => "configure",
        Request::ConfigureTogether(_) => "configure together",
        Request::SlotMigrations => "slot migrations",
        Request::MigrateSlots { .. } => "migrate slots",
    }
}

/// One of each request that a server that has keys gets.
fn examples() -> Vec<Request> {
    let slots: Slots = "5061".parse().unwrap();
    let id = || "0".repeat(40).parse().unwrap();
    let text = |text: &str| text.to_owned();
    vec![
        Request::Nodes,
        Request::Cluster,
        Request::Information("replication"),
        Request::Keys,
        Request::KeyCounts(slots.clone()),
        Request::Configuration(vec![text("maxmemory")]),
        Request::Passwords(PasswordHolder::Server),
        Request::SlotMigrations,
        Request::SetEpoch(1),
        Request::AddSlots(slots.clone()),
        Request::Meet {
            host: text("192.0.2.1"),
            port: 6379,
            bus_port: 16379,
        },
        Request::Replicate(id()),
        Request::Forget(id()),
        Request::Failover(FailoverMode::Agreed),
        Request::Open {
            slots: slots.clone(),
            to: id(),
        },
        Request::Recognize {
            slots: slots.clone(),
            master: id(),
        },
        Request::Settle(slots.clone()),
        Request::MigrateSlots { slots, to: id() },
        Request::TakePasswords {
            holder: PasswordHolder::Server,
            only: true,
        },
        Request::ShowPassword(PasswordHolder::Server),
        Request::Configure {
            name: text("maxmemory"),
            value: text("0"),
        },
        Request::ConfigureTogether(BTreeMap::from([(text("maxmemory"), text("0"))])),
    ]
}

/// How long a server refuses questions that is well again soon, in milliseconds. A command it refuses once.
const SOON: Moment = 3_000;

/// What a server refuses at a step, and whether that ends.
struct Fault {
    spot: String,
    request: &'static str,
    refusal: Refusal,
    lasts: bool,
    /// The address of the server, and since when it refuses.
    struck: Option<(String, Moment)>,
}

impl Fault {
    /// Whether a request meets it that is sent for a step.
    fn strikes(
        &mut self,
        spot: &str,
        sent: &Sent<'_>,
        ground: &SharedState<SimulatedCluster>,
    ) -> bool {
        if sent.request != self.request {
            return false;
        }
        if let Some((struck, since)) = &self.struck {
            let is_over = !self.lasts && (sent.is_command || ground.clock > since + SOON);
            return struck == sent.address && !is_over;
        }
        // Only a replica lacks its master.
        let masters = ground.simulation.masters();
        let can = self.refusal.word != "MASTERDOWN" || !masters.contains(&pod(sent.address));
        let strikes = can && spot == self.spot;
        if strikes {
            self.struck = Some((sent.address.to_owned(), ground.clock));
        }
        strikes
    }
}

/// A request to a server.
struct Sent<'a> {
    request: &'static str,
    address: &'a str,
    is_command: bool,
}

/// The pod at an address.
fn pod(address: &str) -> &str {
    address.split('.').next().unwrap_or(address)
}

/// The simulated world with a server that refuses something.
struct Refusing<'a> {
    world: SimulatedWorld<'a, SimulatedCluster>,
    ground: Arc<Mutex<SharedState<SimulatedCluster>>>,
    /// The step that is at work, or else the operation.
    spot: String,
    /// What was sent, and by whom.
    sent: BTreeSet<(String, &'static str)>,
    fault: Option<Fault>,
}

impl Refusing<'_> {
    /// What a server refuses a request with, if it does.
    fn meets(&mut self, sent: &Sent<'_>) -> Option<Refusal> {
        self.sent.insert((self.spot.clone(), sent.request));
        let fault = self.fault.as_mut()?;
        let strikes = fault.strikes(&self.spot, sent, &locked(&self.ground));
        strikes.then(|| fault.refusal.clone())
    }

    /// What becomes of a move: it is refused when slots are on their way and some keys have arrived.
    fn moves(&mut self, tasks: &[SlotMigrationTask]) -> Option<CommandFault> {
        for task in tasks {
            let part = self
                .fault
                .as_ref()
                .map_or(Part::Source, |fault| fault.refusal.part);
            let address = match part {
                Part::Source => &task.from.address,
                Part::Target => &task.to.address,
                Part::Other => task.others.first().unwrap_or(&task.from.address),
            };
            let sent = Sent {
                request: "move",
                address,
                is_command: true,
            };
            if let Some(refusal) = self.meets(&sent) {
                let mut ground = locked(&self.ground);
                let (from, to) = (&task.from.address, &task.to.address);
                let cluster = ground.simulation.clone();
                ground.simulation = cluster.with_open(pod(from), pod(to), &task.slots);
                let others = task.others.first().map_or("", String::as_str);
                let told = refusal
                    .told
                    .replace("{0}", from)
                    .replace("{1}", to)
                    .replace("{2}", others);
                return Some(CommandFault::Unanswered(RequestFailure {
                    object: from.clone(),
                    why: told,
                }));
            }
        }
        None
    }
}

impl RunnerIo for Refusing<'_> {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn now(&mut self) -> Moment {
        self.world.now()
    }

    fn pause(&mut self, milliseconds: u64) -> Result<(), Interrupted> {
        self.world.pause(milliseconds)
    }

    fn ask(
        &mut self,
        queries: &[Query],
    ) -> Result<Vec<Result<Answer, RequestFailure>>, Interrupted> {
        let mut answers = self.world.ask(queries)?;
        for (query, answer) in queries.iter().zip(&mut answers) {
            let Query::Redis { address, request } = query else {
                continue;
            };
            let sent = Sent {
                request: name(request),
                address,
                is_command: false,
            };
            if let Some(refusal) = self.meets(&sent) {
                *answer = Err(RequestFailure {
                    object: address.clone(),
                    why: refusal.told,
                });
            }
        }
        Ok(answers)
    }

    fn perform(&mut self, command: &Command, permit: &CommandPermit) -> Result<(), CommandFault> {
        let fault = match command {
            Command::Redis { address, request } => {
                let sent = Sent {
                    request: name(request),
                    address,
                    is_command: true,
                };
                self.meets(&sent).map(|refusal| {
                    let fault = RequestFailure {
                        object: address.clone(),
                        why: refusal.told,
                    };
                    if refusal.is_doubtful {
                        CommandFault::Unanswered(fault)
                    } else {
                        CommandFault::Declined(fault)
                    }
                })
            }
            Command::Move(tasks) => self.moves(tasks),
            Command::Restart(_)
            | Command::Order { .. }
            | Command::Record { .. }
            | Command::GrowClaim(_)
            | Command::MakeRoom(_)
            | Command::Change(_) => None,
        };
        fault.map_or_else(|| self.world.perform(command, permit), Err)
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

    fn report(&mut self, report: &ProgressMessage) {
        match report {
            ProgressMessage::SurveyStarted { operation, .. } => self.spot.clone_from(operation),
            ProgressMessage::StepStarted(place) => {
                let name = place.name.split('/').next();
                name.unwrap_or_default().clone_into(&mut self.spot);
            }
            _ => {}
        }
        self.world.report(report);
    }
}

/// An operation, and a cluster at which it has something to do.
struct Scenario {
    name: &'static str,
    start: SimulatedCluster,
    operation: Box<dyn Operation<Step = RedisStep> + Send + Sync>,
}

impl Scenario {
    fn new(
        name: &'static str,
        start: SimulatedCluster,
        operation: impl Operation<Step = RedisStep> + Send + Sync + 'static,
    ) -> Self {
        Self {
            name,
            start,
            operation: Box::new(operation),
        }
    }
}

/// Scenarios with each operation, and with each step at which it commands something.
fn scenarios() -> Vec<Scenario> {
    let (two, three, after) = (desired(2, 1), desired(3, 1), Phase::After);
    let with = |mut wanted: DesiredRelease, change: &dyn Fn(&mut DesiredRelease)| {
        change(&mut wanted);
        wanted
    };
    let beside = two.clone().showing(ProvidedPasswords::WithPrevious);
    let first = two.servers().next().unwrap().pod.clone();
    let standing = SimulatedCluster::standing(&two);
    let larger = with(two.clone(), &|wanted| wanted.volume_mebibytes = Some(2_048));
    vec![
        Scenario::new(
            "creation",
            SimulatedCluster::fresh(&two),
            CreateCluster::new(two.clone(), after),
        ),
        Scenario::new(
            "repair",
            left_open(),
            RepairSlots::new(desired(3, 0), after),
        ),
        Scenario::new(
            "rebalance",
            SimulatedCluster::standing(&three).with_owners(&two),
            MigrateSlotsOperation::new(three.clone(), MigrationPurpose::RebalanceSlots, after),
        ),
        Scenario::new(
            "rebalance by servers",
            SimulatedCluster::standing(&three)
                .with_owners(&two)
                .with_slot_migrations(0),
            MigrateSlotsOperation::new(three.clone(), MigrationPurpose::RebalanceSlots, after),
        ),
        Scenario::new(
            "drain",
            SimulatedCluster::standing(&three),
            MigrateSlotsOperation::new(two.clone(), MigrationPurpose::DrainShards, Phase::Before),
        ),
        Scenario::new(
            "fewer replicas",
            SimulatedCluster::standing(&desired(2, 2)).with_successor(LAST),
            ChangeReplicas::new(two.clone(), Phase::Before),
        ),
        Scenario::new(
            "fewer replicas of a set",
            SimulatedCluster::standing(&watched(3)).with_successor(&of_set(3)),
            ChangeReplicas::new(watched(2), Phase::Before),
        ),
        Scenario::new(
            "restart",
            standing.clone().with_new_template(),
            RestartNodes::new(two.clone(), after),
        ),
        Scenario::new(
            "restart of a set",
            SimulatedCluster::standing(&watched(2)).with_new_template(),
            RestartServers::new(watched(2), after),
        ),
        Scenario::new(
            "settings",
            standing
                .clone()
                .with_setting("maxmemory-policy", "allkeys-lru"),
            ConfigureServers::new(two.clone(), after),
        ),
        Scenario::new(
            "passwords beside",
            SimulatedCluster::standing(&beside).with_former_password(),
            RotatePasswords::new(beside, after),
        ),
        Scenario::new(
            "passwords alone",
            standing.clone().with_password_left(&first),
            RotatePasswords::new(two.clone(), after),
        ),
        Scenario::new(
            "volumes",
            standing.clone(),
            GrowVolumes::new(larger, Phase::Before),
        ),
        Scenario::new(
            "addresses",
            standing.applied(&at_nodes(30_000)),
            AnnounceAddresses::new(at_nodes(30_000), after),
        ),
    ]
}

/// A run of an operation, and what it left.
struct Run {
    outcome: Outcome,
    ground: Arc<Mutex<SharedState<SimulatedCluster>>>,
    sent: BTreeSet<(String, &'static str)>,
    /// The server that refused something.
    struck: Option<String>,
}

fn run(
    ground: &Arc<Mutex<SharedState<SimulatedCluster>>>,
    operation: &dyn Operation<Step = RedisStep>,
    fault: Option<Fault>,
) -> Run {
    let mut world = Refusing {
        world: SimulatedWorld::new(ground, "only"),
        ground: Arc::clone(ground),
        spot: String::new(),
        sent: BTreeSet::new(),
        fault,
    };
    let outcome = runner::run(&mut world, operation, "only").unwrap();
    Run {
        outcome,
        ground: Arc::clone(ground),
        sent: world.sent,
        struck: world
            .fault
            .and_then(|fault| fault.struck)
            .map(|(address, _)| address),
    }
}

impl Run {
    /// What the cluster is like, unless something was lost on the way.
    fn fingerprint(&self) -> Result<String, String> {
        let ground = locked(&self.ground);
        match &ground.violation {
            Some(violation) => Err(violation.clone()),
            None => Ok(ground.simulation.fingerprint()),
        }
    }

    fn ended_well(&self, end: &str) -> Result<(), String> {
        if !matches!(self.outcome, Outcome::Done { .. }) {
            return Err(format!("it ended {}", self.outcome));
        }
        if self.fingerprint()? != end {
            return Err("it ended otherwise than without the fault".to_owned());
        }
        Ok(())
    }
}

/// A fault that is over soon. Whether there was one.
fn passing(scenario: &Scenario, fault: Fault, end: &str) -> Result<bool, String> {
    let ground = Arc::new(Mutex::new(SharedState::new(scenario.start.clone())));
    let run = run(&ground, &*scenario.operation, Some(fault));
    if run.struck.is_some() {
        run.ended_well(end)?;
    }
    Ok(run.struck.is_some())
}

/// A fault for good, and the operation once more when it is over.
fn lasting(scenario: &Scenario, fault: Fault, end: &str) -> Result<bool, String> {
    let said = fault.refusal.said.trim_end_matches('.').to_owned();
    let ground = Arc::new(Mutex::new(SharedState::new(scenario.start.clone())));
    let first = run(&ground, &*scenario.operation, Some(fault));
    let Some(struck) = &first.struck else {
        return Ok(false);
    };
    let Some(problem) = first.outcome.problem() else {
        return first.ended_well(end).map(|()| true);
    };
    first.fingerprint()?;
    let told = format!("{}: {}", problem.object, problem.why);
    if !told.contains(pod(struck)) || !told.contains(&said) || problem.remedy.is_empty() {
        return Err(format!(
            "it does not tell of {} and `{said}`: {}",
            pod(struck),
            first.outcome
        ));
    }
    // What somebody else finds who only repairs slots.
    let (left, clock) = {
        let ground = locked(&ground);
        (ground.simulation.clone(), ground.clock)
    };
    if left.open() > 0 {
        let mut repaired = SharedState::new(left);
        repaired.clock = clock;
        let repaired = Arc::new(Mutex::new(repaired));
        let shards = locked(&repaired).simulation.desired().clone();
        let repair = run(&repaired, &RepairSlots::new(shards, Phase::After), None);
        repair.fingerprint()?;
        let open = locked(&repaired).simulation.open();
        if !matches!(repair.outcome, Outcome::Done { .. }) || open > 0 {
            return Err(format!("{open} slots stay open: {}", repair.outcome));
        }
    }
    let again = run(&ground, &*scenario.operation, None);
    let again = match again.outcome {
        // What had been begun was taken back first.
        Outcome::Unwound(_) => run(&ground, &*scenario.operation, None),
        _ => again,
    };
    again
        .ended_well(end)
        .map_err(|why| format!("{why}; first it ended {}", first.outcome))?;
    Ok(true)
}

/// What each request is refused with, by the word for it and whose fault it is: versions differ in a word or two.
fn recorded() -> BTreeMap<&'static str, BTreeMap<(String, Part), Refusal>> {
    let requests = examples();
    let requests = requests
        .iter()
        .map(|request| (name(request), Some(request)));
    let by_word = |refusals: BTreeSet<Refusal>| {
        let refusals = refusals.into_iter();
        refusals
            .map(|refusal| ((refusal.word.clone(), refusal.part), refusal))
            .collect()
    };
    requests
        .chain([("move", None)])
        .map(|(name, request)| (name, by_word(refusals(request))))
        .collect()
}

#[test]
fn what_servers_refuse_is_in_the_table() {
    for (request, refusals) in recorded() {
        let row = TABLE.iter().find(|row| row.request == request).unwrap();
        let words: BTreeSet<&str> = refusals
            .keys()
            .map(|(word, _)| word.as_str())
            .filter(|word| row.to == To::Servers || *word != "MASTERDOWN")
            .collect();
        assert!(words.iter().eq(row.refused), "{request}: {words:?}");
    }
}

#[test]
#[cfg_attr(
    debug_assertions,
    ignore = "too slow unoptimized; run `cargo simulate`"
)]
fn operations_get_over_what_servers_refuse() {
    let recorded = recorded();
    let (sent, tried) = (Mutex::new(BTreeSet::new()), Mutex::new(BTreeSet::new()));
    let failures = Mutex::new(Vec::new());
    std::thread::scope(|scope| {
        for scenario in scenarios() {
            let (sent, tried, failures, recorded) = (&sent, &tried, &failures, &recorded);
            scope.spawn(move || {
                let ground = Arc::new(Mutex::new(SharedState::new(scenario.start.clone())));
                let undisturbed = run(&ground, &*scenario.operation, None);
                let end = undisturbed.fingerprint().unwrap();
                for (spot, request) in &undisturbed.sent {
                    locked(sent).insert((spot.clone(), *request));
                    let Some(refusals) = recorded.get(request) else {
                        continue;
                    };
                    for ((word, part), refusal) in refusals {
                        for lasts in [false, true] {
                            let fault = Fault {
                                spot: spot.clone(),
                                request,
                                refusal: refusal.clone(),
                                lasts,
                                struck: None,
                            };
                            let result = if lasts {
                                lasting(&scenario, fault, &end)
                            } else {
                                passing(&scenario, fault, &end)
                            };
                            match result {
                                Ok(true) => {
                                    locked(tried).insert((spot.clone(), *request));
                                }
                                Ok(false) => {}
                                Err(why) => locked(failures).push(format!(
                                    "{}: {spot}: {request}: {word} {part:?} lasts={lasts}: {why}",
                                    scenario.name
                                )),
                            }
                        }
                    }
                }
            });
        }
    });
    let failures = failures.into_inner().unwrap();
    assert!(failures.is_empty(), "{} {failures:#?}", failures.len());
    let (sent, tried) = (sent.into_inner().unwrap(), tried.into_inner().unwrap());
    for row in TABLE {
        let all = |pairs: &BTreeSet<(String, &str)>| -> BTreeSet<String> {
            let own = pairs.iter().filter(|(_, request)| *request == row.request);
            own.map(|(spot, _)| spot.clone()).collect()
        };
        let (sent_by, refused_to) = (all(&sent), all(&tried));
        assert!(
            sent_by.iter().eq(row.sent_by),
            "{}: {sent_by:?}",
            row.request
        );
        if !row.refused.is_empty() {
            assert_eq!(refused_to, sent_by, "{}, {}", row.request, row.why);
        }
    }
}
