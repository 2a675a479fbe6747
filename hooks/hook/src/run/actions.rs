//! Runs a switchover, a rebuild or a write stop under the lease, in a journal section of its own.

use std::collections::BTreeSet;
use std::path::Path;
use std::rc::Rc;

use midships_actions::ACTION_JOURNAL;
use midships_actions::checks::open_plan;
use midships_client_kubernetes::{Client, Store};
use midships_engine::journal::Journal;
use midships_engine::runner;
use midships_engine::step::{Planning, Problem};
use midships_engine::world::{StoreFault, World};
use midships_model::desired::Desired;
use midships_operations_members::{Group, MemberOperation, MemberStep, Request, Role};
use serde_json::Value;

use crate::engine::execution::Execution;
use crate::engine::log_saver::LogSaver;
use crate::engine::members::{Members, Servers};
use crate::engine::world::RealWorld;
use crate::input::arguments::job_name;
use crate::kubernetes::connection::with_client;
use crate::output::failure::Failure;

/// The members of one release, as a Job operates on them.
pub struct Actions<'a> {
    pub desired: &'a Desired<Value>,
    pub servers: Rc<dyn Servers>,
    pub credentials: Option<&'a Path>,
    pub execution: Execution<'a>,
}

impl Actions<'_> {
    fn world(&self, request: &Request) -> Result<RealWorld<Members>, Failure> {
        let members = Members {
            cluster: self.desired.full_name.clone(),
            servers: self.servers.clone(),
            evicted: request
                .claims()
                .into_iter()
                .map(|(pod, _)| pod.clone())
                .collect(),
        };
        let store = |client| Store::new(client, &self.desired.full_name).section(ACTION_JOURNAL);
        RealWorld::connect(
            self.execution.clock,
            &self.desired.namespace,
            store,
            members,
        )
    }

    fn operation(&self, request: &Request) -> MemberOperation {
        let job = fingerprint(&job_name().unwrap_or_default(), request);
        MemberOperation::new(request.clone(), self.servers.groups(), &job)
    }

    /// Carries out a request.
    pub fn run(&self, request: &Request) -> Result<(), Failure> {
        let mut operation = self.operation(request);
        if !request.claims().is_empty() {
            operation = operation.during(with_client(&self.desired.namespace, async |client| {
                let unfinished = unfinished(client, &self.desired.full_name, None).await?;
                for (pod, _) in request.claims() {
                    self.servers.compare(client, pod).await;
                }
                Ok(unfinished)
            })?);
        }
        let mut world = self.world(request)?;
        world.log_saver = Some(LogSaver::new(&self.desired.full_name, self.credentials));
        self.execution.supervise(world, |world, identity| {
            runner::run(world, &operation, identity)
        })
    }

    /// What a request would do now. It takes no lease and writes nothing.
    pub fn preview(&self, request: &Request) -> Result<Planning<MemberStep>, Failure> {
        let mut world = self.world(request)?;
        world.glance();
        runner::plan_once(&mut world, &self.operation(request))
            .map_err(|interrupted| Failure::Crash(interrupted.why))
    }

    /// Reopens the masters that a request has left fenced, and abandons the plan of an interrupted replacement of volumes, which a
    /// later upgrade makes again. A release whose journal has no request needs no query.
    pub fn reopen(&self) -> Result<(), Failure> {
        let stored = self.world(&Request::Reopen)?.read_journal().ok();
        let Some(stored) = stored.filter(|stored| !stored.data.is_empty()) else {
            return Ok(());
        };
        let is_interrupted = Journal::verify(&stored).is_ok_and(|journal| {
            journal
                .open()
                .is_some_and(|open| open.plan.fingerprint.contains('/'))
        });
        if is_interrupted || matches!(self.preview(&Request::Reopen)?, Planning::Steps(_)) {
            self.run(&Request::Reopen)?;
        }
        Ok(())
    }

    /// Compares the data of a pod's group, for a preview that depends on it.
    pub fn compare(&self, pod: &str) -> Result<(), Failure> {
        with_client(&self.desired.namespace, async |client| {
            self.servers.compare(client, pod).await;
            Ok(())
        })
    }

    /// The state of the groups of these pods, as far as they respond.
    pub fn observe(&self, pods: &[&str]) -> Result<Vec<Group>, Failure> {
        let mut groups = self.servers.groups();
        groups.retain(|group| pods.iter().any(|pod| group.member(pod).is_some()));
        let names: Vec<_> = groups.into_iter().map(|group| group.name).collect();
        let observed = self
            .world(&Request::Reopen)?
            .ask(&names)
            .map_err(|interrupted| Failure::Crash(interrupted.why))?;
        Ok(observed.into_iter().flatten().collect())
    }

    /// Whether a pod's server replicates from a master, or tries to.
    pub fn is_replica(&self, pod: &str) -> Result<bool, Failure> {
        let groups = self.observe(&[pod])?;
        let mut members = groups.iter().filter_map(|group| group.member(pod));
        Ok(members.any(|member| matches!(member.role, Role::Replica { .. })))
    }

    /// The members that are not ready.
    pub fn unready(&self) -> Result<BTreeSet<String>, Failure> {
        with_client(&self.desired.namespace, async |client| {
            let mut groups: Vec<Group> = self.servers.groups();
            Members::read_objects(client, &self.desired.full_name, &mut groups).await?;
            Ok(groups
                .into_iter()
                .flat_map(|group| group.members)
                .filter(|member| !member.is_ready)
                .map(|member| member.pod)
                .collect())
        })
    }
}

/// Identifies a Job's request. One Job replaces several volumes, and must not resume the plan for one as that for another.
pub fn fingerprint(job: &str, request: &Request) -> String {
    match request {
        Request::Discard(_, claim) => format!("{job}/{claim}"),
        _ => job.to_owned(),
    }
}

/// The refusal of an action under an unfinished plan, unless the name of its operation starts with `own`.
pub async fn unfinished(
    client: &Client,
    full_name: &str,
    own: Option<&str>,
) -> Result<Option<Problem>, Failure> {
    match Store::new(client.clone(), full_name).read_journal().await {
        Ok(stored) => Ok(open_plan(&stored, own)),
        Err(StoreFault::Missing { .. }) => Ok(None),
        Err(fault) => Err(Failure::Crash(format!(
            "cannot read the journal: {fault:?}"
        ))),
    }
}
