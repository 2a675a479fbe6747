//! A Sentinel release and one remote server, for role changes. Clients write to every master that accepts writes.

mod takeover;

use std::sync::{Arc, Mutex};

use midships_client_kubernetes::{self as kubernetes, ConfigMap};
use midships_client_redis::role::{ANNOUNCED_IP, MIN_REPLICAS};
use midships_client_redis::{InfoFields, Request};
use midships_engine::harness::{Scenario, exercise_sampled};
use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::simulation::{BEGINNING, SharedState, SimulatedWorld, Simulation, locked};
use midships_engine::step::RequestFailure;
use midships_engine::world::CommandFault;
use midships_model::redis::replication::Role::{self, Primary, Standby};

use super::*;
use crate::change_role::CHANGE_ROLE;
use crate::survey::OperationTrigger;
use crate::vocabulary::{Answer, Command, Query};

const REMOTE: &str = "remote:6379";

#[derive(Clone, Debug)]
struct SimulatedSiteServer {
    /// The host that it replicates from.
    master: Option<String>,
    is_standby: bool,
    is_fenced: bool,
    history: &'static str,
    offset: u64,
    max_memory: u64,
    link: &'static str,
    rejected: u64,
    /// Extra `INFO` lines that override fields of the status that this server reports.
    extra: &'static str,
}

#[derive(Clone, Debug)]
struct TwoSiteSimulation {
    now: Moment,
    applied: Role,
    members: BTreeMap<String, SimulatedSiteServer>,
    monitoring: BTreeSet<String>,
    /// Whether replication has stalled, so that standby servers receive no writes.
    is_stalled: bool,
    agent: crate::standby::agent::StandbyAgentState,
    breach: Option<String>,
}

/// The `min-replicas-to-write` value that a server reports, with or without its writes blocked.
/// Remote servers are configured with 1, which must still be recoverable from the blocking value.
fn min_replicas(address: &str, is_fenced: bool) -> &'static str {
    match (address.starts_with("remote"), is_fenced) {
        (true, true) => "900001",
        (true, false) => "1",
        (false, true) => "999999",
        (false, false) => "0",
    }
}

fn local(index: usize) -> String {
    watched(2).shards[0].servers[index].address.clone()
}

impl TwoSiteSimulation {
    /// A local site in a role, and a remote standby that replicates from it.
    fn new(applied: Role) -> Self {
        let member = |master: Option<&str>, is_standby| SimulatedSiteServer {
            master: master.map(|address| address.replace(":6379", "")),
            is_standby,
            is_fenced: false,
            history: "first",
            offset: 100,
            max_memory: 0,
            link: "up",
            rejected: 0,
            extra: "",
        };
        let first = local(0);
        let mut members = BTreeMap::from([(REMOTE.to_owned(), member(Some(&first), true))]);
        members.extend((0..3).map(|index| match applied {
            Standby => (local(index), member(Some(REMOTE), true)),
            _ => (
                local(index),
                member((index > 0).then_some(first.as_str()), false),
            ),
        }));
        Self {
            now: BEGINNING - TICK,
            applied,
            members,
            monitoring: BTreeSet::new(),
            is_stalled: false,
            agent: crate::standby::agent::StandbyAgentState::default(),
            breach: None,
        }
    }

    fn with(mut self, address: &str, edit: impl Fn(&mut SimulatedSiteServer)) -> Self {
        edit(self.members.get_mut(address).unwrap());
        self
    }

    fn writable(&self) -> Vec<String> {
        let writable = self
            .members
            .iter()
            .filter(|(_, one)| one.master.is_none() && !one.is_fenced);
        writable.map(|(address, _)| address.clone()).collect()
    }

    fn run(self, desired: DesiredRelease, run: OperationTrigger) -> (Outcome, Self) {
        let ground = Arc::new(Mutex::new(SharedState::new(self)));
        let mut world = SimulatedWorld::new(&ground, "job");
        let outcome = runner::run(&mut world, &CHANGE_ROLE.bind(desired, run), "job").unwrap();
        (outcome, locked(&ground).simulation.clone())
    }

    /// Asserts that both the pre-upgrade and the post-upgrade Job refuse `desired` with a message
    /// that contains `text`.
    fn assert_refuses(&self, desired: &DesiredRelease, text: &str) {
        for run in [OperationTrigger::Before, OperationTrigger::After] {
            let (outcome, end) = self.clone().run(desired.clone(), run);
            assert!(
                matches!(outcome, Outcome::Refused(_)) && outcome.to_string().contains(text),
                "{outcome}"
            );
            assert_eq!(end.writable(), self.writable());
        }
    }

    fn status(&self, address: &str) -> Option<String> {
        if address.ends_with(":26379") {
            return Some(format!(
                "sentinel_masters:{}",
                u8::from(self.monitoring.contains(address))
            ));
        }
        let one = self.members.get(address)?;
        let role = one.master.as_ref().map_or("master".to_owned(), |host| {
            format!("slave\nmaster_host:{host}\nmaster_port:6379\nmaster_link_status:{}\nunexpected_error_replies:{}", one.link, one.rejected)
        });
        let announced = if one.is_standby { "127.0.0.1" } else { "" };
        let min_replicas = min_replicas(address, one.is_fenced);
        Some(format!(
            "run_id:{address}\nrole:{role}\nmaster_replid:{}\nmaster_repl_offset:{}\ndb0:keys=5\n\
             {ANNOUNCED_IP}:{announced}\n{MIN_REPLICAS}:{min_replicas}\nused_memory:2000000\nmaxmemory:{}\nrdb_changes_since_last_save:{1}\n{}",
            one.history, one.offset, one.max_memory, one.extra
        ))
    }
}

impl Simulation for TwoSiteSimulation {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn ask(&mut self, now: Moment, query: &Query) -> Result<Answer, RequestFailure> {
        self.advance(now);
        let answer = match query {
            Query::Redis { address, .. } => self
                .status(address)
                .map(|text| Answer::Redis(redis::Answer::Information(InfoFields::of(&text)))),
            Query::Kubernetes(kubernetes::Query::ConfigMap { name }) => {
                let file = serde_json::json!({"values": {"replication": {"role": self.applied}}});
                let file = file.to_string();
                let applied = [
                    ("desired.json", Some(file.as_str())),
                    ("revision", Some("5")),
                ];
                let entries = applied.into_iter().chain(self.agent.entries());
                let data = entries
                    .filter_map(|(key, text)| Some((key.to_owned(), text?.to_owned())))
                    .collect();
                let map = ConfigMap {
                    name: name.clone(),
                    version: "1".to_owned(),
                    data,
                };
                Some(Answer::Kubernetes(kubernetes::Answer::ConfigMap(Some(map))))
            }
            Query::Kubernetes(kubernetes::Query::StatefulSets { .. }) => {
                let set = midships_client_kubernetes::StatefulSet {
                    name: watched(2).stateful_set(0),
                    replicas: 3,
                    ..Default::default()
                };
                Some(Answer::Kubernetes(kubernetes::Answer::StatefulSets(vec![
                    set,
                ])))
            }
            _ => None,
        };
        answer.ok_or_else(|| RequestFailure {
            object: format!("{query:?}"),
            why: "cannot be reached".to_owned(),
        })
    }

    fn perform(&mut self, now: Moment, command: &Command) -> Result<(), CommandFault> {
        self.advance(now);
        let Command::Redis { address, request } = command else {
            panic!("unexpected {command:?}")
        };
        let remote = self.members.get(REMOTE).map_or(0, |one| one.offset);
        match (request, self.members.get_mut(address)) {
            (Request::StopMonitoring(_), None) => {
                self.monitoring.remove(address);
            }
            (Request::Configure { value, .. }, Some(one)) => {
                one.is_fenced = value == min_replicas(address, true);
                assert_eq!(value, min_replicas(address, one.is_fenced));
            }
            (Request::ChangeRole(role), Some(one)) => {
                let loses_writes = match (&one.master, &role.master) {
                    (None, Some(_)) => remote < one.offset,
                    (Some(_), None) => one.offset < remote,
                    _ => false,
                };
                if loses_writes {
                    self.breach = Some(format!("the role change of {address} lost writes"));
                }
                if role.master.is_none() {
                    one.extra = "master_replid2:first";
                }
                one.master = role.master.clone().map(|(host, _)| host);
                (one.is_standby, one.is_fenced) =
                    (role.settings[ANNOUNCED_IP] == "127.0.0.1", false);
            }
            _ => panic!("unexpected {command:?}"),
        }
        Ok(())
    }

    fn advance(&mut self, to: Moment) {
        self.now = self.now.max(to.saturating_sub(10 * TICK));
        while self.now + TICK <= to {
            self.now += TICK;
            let before = self.members.clone();
            for (address, one) in &mut self.members {
                let Some(host) = &one.master else {
                    one.offset += u64::from(!one.is_fenced);
                    if address != REMOTE && self.monitoring.len() < 3 {
                        let sentinels = watched(2).watch().unwrap().sentinels.clone();
                        self.monitoring
                            .extend(sentinels.into_iter().map(|one| one.address));
                    }
                    continue;
                };
                // Replicas are one tick behind a master, and get nothing from another replica.
                if let Some(master) = before.get(&format!("{host}:6379"))
                    && master.master.is_none()
                    && !(self.is_stalled && one.is_standby)
                {
                    (one.history, one.offset) = (master.history, master.offset);
                }
            }
        }
    }

    fn fingerprint(&self) -> String {
        let roles: Vec<_> = self
            .members
            .values()
            .map(|one| (&one.master, one.is_standby, one.is_fenced))
            .collect();
        format!("{roles:?} {:?} {:?}", self.writable(), self.monitoring)
    }

    fn invariant(&self) -> Result<(), String> {
        let split =
            (self.writable().len() > 1).then(|| format!("two primaries: {:?}", self.writable()));
        self.breach.clone().or(split).map_or(Ok(()), Err)
    }
}

fn wanted(role: Role, is_confirmed: bool) -> DesiredRelease {
    let mut desired = watched(2);
    let replication = &mut desired.requirements.replication;
    (replication.role, replication.primary_host) = (role, "remote".to_owned());
    (replication.force_promotion, replication.discard_local_data) = (is_confirmed, is_confirmed);
    desired
}

#[test]
fn both_halves_of_a_switchover_survive_crashes_without_loss() {
    let lagging = TwoSiteSimulation::new(Standby).with(&local(0), |one| one.offset = 90);
    for (name, start, role, writable) in [
        ("demote", TwoSiteSimulation::new(Primary), Standby, vec![]),
        ("promote", lagging, Primary, vec![local(1)]),
    ] {
        let (outcome, end) = start
            .clone()
            .run(wanted(role, false), OperationTrigger::After);
        assert_eq!(
            (outcome, end.writable()),
            (Outcome::Done { changed: true }, writable)
        );
        assert_eq!(end.monitoring.is_empty(), role == Standby);
        let operation = &CHANGE_ROLE.bind(wanted(role, false), OperationTrigger::After);
        let scenario = Scenario {
            name,
            start,
            operation,
            cannot_act: &[],
            cannot_undo: &["role_changed"],
            schedules: 40,
            only: None,
        };
        if let Err(failure) = exercise_sampled(scenario) {
            panic!("{failure}");
        }
    }
}

#[test]
fn an_unsafe_promotion_is_refused_even_if_the_role_was_only_omitted() {
    for role in [Primary, Role::None] {
        let refuses = |edit: fn(&mut SimulatedSiteServer), text| {
            TwoSiteSimulation::new(Standby)
                .with(REMOTE, edit)
                .assert_refuses(&wanted(role, false), text);
        };
        refuses(|one| one.master = None, "is still a primary");
        refuses(|one| one.offset = 107, "7 bytes behind");
        refuses(|one| one.history = "second", "replication ID differs");
    }
}

#[test]
fn a_lost_primary_needs_a_confirmation_that_a_rollback_does_not_give() {
    let mut sites = TwoSiteSimulation::new(Standby);
    sites.members.remove(REMOTE);
    sites.assert_refuses(&wanted(Primary, false), "cannot be reached");
    let (unchanged, _) = sites
        .clone()
        .run(wanted(Standby, false), OperationTrigger::After);
    assert_eq!(unchanged, Outcome::Done { changed: false });
    let rollback = DesiredRelease {
        revision: Some(2),
        ..wanted(Primary, true)
    };
    assert!(matches!(
        sites.clone().run(rollback, OperationTrigger::Before).0,
        Outcome::Refused(_)
    ));
    assert!(
        sites
            .clone()
            .run(wanted(Primary, true), OperationTrigger::Scheduled)
            .1
            .writable()
            .is_empty()
    );
    assert_eq!(
        sites
            .run(wanted(Primary, true), OperationTrigger::After)
            .1
            .writable(),
        [local(0)]
    );
}

#[test]
fn diverged_data_is_replaced_only_when_confirmed() {
    let sites = TwoSiteSimulation::new(Primary)
        .with(REMOTE, |one| (one.master, one.history) = (None, "second"));
    sites.assert_refuses(&wanted(Standby, false), "replication.discardLocalData");
    assert_eq!(
        sites
            .run(wanted(Standby, true), OperationTrigger::After)
            .1
            .writable(),
        [REMOTE]
    );
}

#[test]
fn a_confirmation_that_was_used_does_not_cover_another_primary() {
    let mut sites = TwoSiteSimulation::new(Primary)
        .with(REMOTE, |one| (one.master, one.history) = (None, "second"));
    sites.agent.is_confirmation_used = true;
    sites.assert_refuses(&wanted(Standby, true), "in a second upgrade");
}

#[test]
fn writes_resume_when_the_standby_does_not_catch_up() {
    let sites = TwoSiteSimulation {
        is_stalled: true,
        ..TwoSiteSimulation::new(Primary)
    };
    let (outcome, end) = sites.run(wanted(Standby, false), OperationTrigger::After);
    assert!(outcome.to_string().contains("bytes behind"), "{outcome}");
    assert_eq!(end.writable(), [local(0)]);
}

#[test]
fn a_switchover_to_a_standby_that_would_evict_keys_is_refused() {
    let sites = |bytes| TwoSiteSimulation::new(Primary).with(REMOTE, |one| one.max_memory = bytes);
    sites(1_999_999).assert_refuses(&wanted(Standby, false), "maxmemory");
    let (outcome, end) = sites(2_000_000).run(wanted(Standby, false), OperationTrigger::After);
    assert!(end.writable().is_empty(), "{outcome}");
}

#[test]
fn a_switchover_to_a_standby_that_rejected_commands_is_refused() {
    TwoSiteSimulation::new(Primary)
        .with(REMOTE, |one| one.rejected = 1)
        .assert_refuses(&wanted(Standby, false), "tuning.disabledCommands");
}

#[test]
fn neither_a_restart_nor_a_rollback_destroys_the_last_copy() {
    let sites = TwoSiteSimulation::new(Standby).with(&local(0), |one| one.link = "down");
    let mut restart = wanted(Standby, false);
    restart.requirements.templates = [("server".to_owned(), "new".to_owned())].into();
    assert!(
        sites
            .clone()
            .run(restart.clone(), OperationTrigger::Before)
            .0
            .problem()
            .is_none()
    );
    restart.requirements.is_ephemeral = true;
    sites.assert_refuses(&restart, "last copy");
    let rollback = DesiredRelease {
        revision: Some(2),
        ..wanted(Standby, true)
    };
    assert!(
        sites
            .run(rollback, OperationTrigger::Before)
            .0
            .to_string()
            .contains("this rollback")
    );
}
