//! `recover_controllers`: registers a broker group with controllers that have lost their record of it.
//!
//! Controllers elect the first broker that registers, and grant IDs and epochs from 1 again. All brokers are therefore held back in
//! their start scripts, and return without their IDs and epochs, the best copy first.

use midships_client_rocketmq::{MasterElectionState, RegisteredBroker};
use midships_engine::step::{Problem, Verdict};
use midships_operations_workloads::discard::{self, DataLossRisk};
use midships_operations_workloads::verdict::act;

use super::vocabulary::{
    Assessment, BrokerVolumeState, Command, CommitLogExtent, CopyObservationReader, MissingInput,
};
use crate::desired::Broker;

/// The observed state of a broker that is running, or that its start script keeps stopped.
struct ObservedBroker<'a> {
    broker: &'a Broker,
    volume: &'a BrokerVolumeState,
    log: CommitLogExtent,
    is_master: bool,
    /// Whether this broker is the statically configured master of a group in which no broker has
    /// registered with the controllers yet.
    is_fixed_master: bool,
}

impl<'a> ObservedBroker<'a> {
    fn read(broker: &'a Broker, facts: CopyObservationReader<'a>) -> Result<Self, MissingInput> {
        let volume = facts.volume(broker)?;
        Ok(Self {
            broker,
            volume,
            is_master: is_master(broker, facts)?,
            is_fixed_master: false,
            log: volume.held.map_or_else(|| facts.log(broker), Ok)?,
        })
    }

    fn is_held(&self) -> bool {
        self.volume.held.is_some()
    }

    /// Whether this broker can join its group only if the hook registers it.
    fn needs_registration(&self) -> bool {
        self.is_held() || self.volume.has_fixed_role
    }

    fn is_among<'b>(&self, known: impl IntoIterator<Item = &'b RegisteredBroker>) -> bool {
        let mut known = known.into_iter();
        !self.is_held()
            && known.any(|it| Some(it.id) == self.volume.id && self.broker.is_at(&it.address))
    }

    /// The risk of data loss if this broker becomes a replica of the broker `holder`.
    fn risk(
        &self,
        holder: &Self,
        facts: CopyObservationReader<'_>,
    ) -> Result<Option<DataLossRisk>, MissingInput> {
        if self.broker == holder.broker || self.log.end == 0 {
            return Ok(None);
        }
        // Give a fixed master its broker ID, 0. The log comparison then also detects a replica that
        // diverged long ago.
        let mut other = holder.broker.clone();
        if holder.is_fixed_master && holder.is_master && !self.is_held() {
            other.id = Some(0);
        }
        let lineage = facts.lineage([(self.broker, self.log), (&other, holder.log)])?;
        let risk = discard::check(self.log.extent(), holder.log.extent(), lineage).err();
        // Always report a risk if this broker is a master. It accepts messages until it stops, so
        // its log may be longer than the length that was recorded when it was told to stop.
        Ok(risk.or((self.is_master || self.is_fixed_master).then_some(DataLossRisk::Unproven)))
    }
}

fn is_master(broker: &Broker, facts: CopyObservationReader<'_>) -> Result<bool, MissingInput> {
    Ok(facts.volume(broker)?.held.is_none() && facts.is_master(broker)?)
}

fn refusal(broker: &Broker, why: &str) -> Problem {
    Problem::new(
        format!("pod {}", broker.pod),
        why,
        "copy what you need from it. To give up those messages, run `recover-controllers` with --accept-data-loss",
    )
}

/// The order in which the brokers of one group are registered with the controllers: the master
/// first, then the replicas.
pub(super) struct RegistrationPlan<'a> {
    /// The broker whose log the group keeps.
    pub master: &'a Broker,
    /// Whether an earlier run has already registered the master with the controllers.
    pub is_registered: bool,
    /// Whether a broker still has its fixed role.
    pub is_conversion: bool,
    /// The brokers that register after the master, each with whether the user has accepted the loss
    /// of its messages.
    pub replicas: Vec<(&'a Broker, bool)>,
}

fn members<'a>(
    brokers: &[&'a Broker],
    facts: CopyObservationReader<'a>,
) -> Result<Vec<ObservedBroker<'a>>, MissingInput> {
    let mut ordered = Vec::new();
    for broker in brokers {
        ordered.push((is_master(broker, facts)?, *broker));
    }
    // A master's log is read last, so that no replica appears to be ahead of it.
    ordered.sort();
    let read = |(_, broker)| ObservedBroker::read(broker, facts);
    let mut members = ordered
        .into_iter()
        .map(read)
        .collect::<Result<Vec<_>, _>>()?;
    let is_unconverted = members.iter().all(|it| it.volume.id.is_none())
        && members.iter().any(|it| it.volume.has_fixed_role);
    for member in &mut members {
        member.is_fixed_master = is_unconverted && member.broker.fixed_id() == Some(0);
    }
    Ok(members)
}

/// The error that blocks a conversion to controller mode if a replica has messages that its fixed
/// master lacks. The check works without a running controller.
pub(super) fn sole_copy(
    brokers: &[&Broker],
    facts: CopyObservationReader<'_>,
) -> Result<Option<Problem>, MissingInput> {
    let members = members(brokers, facts)?;
    for master in members.iter().filter(|it| it.is_fixed_master) {
        for copy in &members {
            if let Some(risk) = copy.risk(master, facts)? {
                return Ok(Some(Problem::new(
                    format!("pod {}", copy.broker.pod),
                    risk.against(&master.broker.pod),
                    "repair the group as `doctor` advises, then enable the controllers",
                )));
            }
        }
    }
    Ok(None)
}

/// Whether the controllers have elected a master and know every broker's address.
fn is_complete(record: &MasterElectionState, brokers: &[&Broker]) -> bool {
    record.master.is_some() && brokers.iter().all(|broker| broker.is_known_to(record))
}

/// Plans a group's registration with the controllers. The master is the broker whose log has every
/// message that the others have.
pub(super) fn plan<'a>(
    brokers: &[&'a Broker],
    accepts_loss: bool,
    facts: CopyObservationReader<'a>,
) -> Result<Result<Option<RegistrationPlan<'a>>, Problem>, MissingInput> {
    let Some(first) = brokers.first() else {
        return Ok(Ok(None));
    };
    let record = facts.record(first)?;
    let members = match members(brokers, facts) {
        Err(MissingInput::Pending(_)) if record.is_some_and(|it| is_complete(it, brokers)) => {
            return Ok(Ok(None));
        }
        members => members?,
    };
    let is_known = |record: &&MasterElectionState| {
        let mut running = members
            .iter()
            .filter(|it| !it.is_held() && it.volume.id.is_some());
        running.all(|it| it.is_among(record.brokers()))
    };
    let record = record.filter(is_known);
    let is_electable =
        |member: &ObservedBroker<'_>| record.is_some_and(|it| member.is_among(&it.in_sync));
    if record.is_some() && !members.iter().any(ObservedBroker::needs_registration) {
        if members.iter().any(is_electable) {
            return Ok(Ok(None));
        }
        if !accepts_loss {
            return Ok(Err(Problem::new(
                format!("group {}", first.name),
                "none of its volumes is one that was in sync, so all may lack the newest messages",
                "bring back such a volume. To continue from the best remaining copy, run `recover-controllers` with --accept-data-loss",
            )));
        }
    }
    let mut candidates = Vec::new();
    for holder in &members {
        let mut risks = Vec::new();
        for copy in &members {
            risks.extend(copy.risk(holder, facts)?.map(|risk| (copy.broker, risk)));
        }
        let (is_whole, is_registered) =
            (risks.is_empty(), holder.is_master && is_electable(holder));
        let is_durable = is_whole && !facts.pod(holder.broker)?.is_claim_deleted;
        let (epoch, end) = (holder.volume.epoch, holder.log.end);
        // When choosing the master, prefer a broker that is already registered as master. Also
        // prefer the statically configured master, which has the newest topics and consumer
        // offsets.
        let is_first = is_registered || holder.is_fixed_master;
        let rank = (is_whole, is_durable, end > 0, is_first, epoch, end);
        candidates.push((rank, holder.broker, is_registered, risks));
    }
    let Some((_, master, is_registered, risks)) = candidates.into_iter().max_by_key(|it| it.0)
    else {
        return Ok(Ok(None));
    };
    if let Some((copy, risk)) = risks.first().filter(|_| !accepts_loss) {
        return Ok(Err(refusal(copy, &risk.against(&master.pod))));
    }
    let replicas = members
        .iter()
        .filter(|it| it.broker != master && (it.needs_registration() || !is_registered))
        .map(|it| (it.broker, risks.iter().any(|(copy, _)| *copy == it.broker)));
    Ok(Ok(Some(RegistrationPlan {
        master,
        is_registered,
        is_conversion: members.iter().any(|it| it.volume.has_fixed_role),
        replicas: replicas.collect(),
    })))
}

pub(super) fn hold(broker: &Broker, facts: CopyObservationReader<'_>) -> Assessment {
    if facts.volume(broker)?.held.is_some() {
        return Ok(Verdict::Done);
    }
    facts.require_scripts(broker)?;
    facts.require_conversion_scripts(broker)?;
    let command = Command::Hold(broker.clone(), facts.log(broker)?.boot);
    Ok(act([command], format!("stopping {}", broker.pod)))
}

/// Waits until a broker that was allowed to start again is ready and in sync.
fn await_sync(member: &ObservedBroker<'_>, facts: CopyObservationReader<'_>) -> Assessment {
    let is_in_sync = facts
        .record(member.broker)?
        .is_some_and(|it| member.is_among(&it.in_sync));
    if is_in_sync && facts.pod(member.broker)?.is_ready {
        return Ok(Verdict::Done);
    }
    Err(MissingInput::pending(
        member.broker,
        "it is not ready and in sync yet",
    ))
}

pub(super) fn register_master(master: &Broker, facts: CopyObservationReader<'_>) -> Assessment {
    let member = ObservedBroker::read(master, facts)?;
    if !member.is_held() {
        return await_sync(&member, facts);
    }
    match facts.record(master)? {
        None => Ok(act(
            [Command::Register(master.clone())],
            format!("registering {} as the master", master.pod),
        )),
        Some(record) if record.brokers().any(|it| it.alive) => Err(MissingInput::pending(
            master,
            "the controllers still consider a broker of its group alive",
        )),
        Some(record) => Ok(act(
            [Command::Forget(
                master.clone(),
                record.brokers().map(|it| it.id).collect(),
            )],
            format!("removing the controllers' record of {}", master.name),
        )),
    }
}

pub(super) fn register_replica(
    replica: &Broker,
    master: &Broker,
    is_given_up: bool,
    facts: CopyObservationReader<'_>,
) -> Assessment {
    let copy = ObservedBroker::read(replica, facts)?;
    if !copy.is_held() {
        return await_sync(&copy, facts);
    }
    let holder = ObservedBroker::read(master, facts)?;
    if let Some(risk) = copy
        .risk(&holder, facts)?
        .filter(|_| !is_given_up || holder.log.end == 0)
    {
        return Ok(Verdict::Fail(Problem::new(
            format!("pod {}", replica.pod),
            risk.against(&master.pod),
            "run `recover-controllers` again, to choose the best copy again",
        )));
    }
    // Start empty if the user has accepted the loss, or if the replica's log ends before the
    // master's starts: replication cannot continue from an offset that the master no longer has.
    let (command, how): (fn(Broker) -> Command, _) =
        if is_given_up || copy.log.end <= holder.log.start {
            (Command::Empty, "with an empty store")
        } else {
            (Command::Register, "with its messages")
        };
    Ok(act(
        [command(replica.clone())],
        format!("registering {} as a replica, {how}", replica.pod),
    ))
}
