//! Runs a switchover, a rebuild or a write stop under the lease, in a journal section of its own.

use std::collections::BTreeSet;
use std::rc::Rc;

use midships_actions::ACTION_JOURNAL;
use midships_actions::checks::open_plan;
use midships_client_kubernetes::{Client, Store};
use midships_engine::journal::Journal;
use midships_engine::runner;
use midships_engine::step::{Planning, Problem};
use midships_engine::world::{StoreFault, World};
use midships_model::desired::Desired;
use midships_operations_members::{Group, Kind, MemberOperation, MemberStep, Request, Role};
use serde_json::Value;

use crate::engine::execution::Execution;
use crate::engine::log_saver::LogSaver;
use crate::engine::members::{InSync, Members, Servers, unbroken_since, was_seen};
use crate::engine::world::RealWorld;
use crate::families::registration::Release;
use crate::input::arguments::{Access, job_name};
use crate::kubernetes::connection::with_client;
use crate::output::failure::Failure;

/// The lease key with the [`InSync`] record.
const IN_SYNC: &str = "inSync";
/// The longest log that a Job with a short deadline reads for that record.
const QUICK_COMPARISON: u64 = 4 << 30;

/// The members of one release, as a Job operates on them.
pub struct Actions<'a> {
    pub desired: &'a Desired<Value>,
    pub servers: Rc<dyn Servers>,
    pub release: &'a dyn Release,
    pub access: &'a Access,
    pub execution: Execution<'a>,
}

impl Actions<'_> {
    fn world(&self, request: &Request, is_preview: bool) -> Result<RealWorld<Members>, Failure> {
        let members = Members {
            is_preview,
            cluster: self.desired.full_name.clone(),
            servers: self.servers.clone(),
            evicted: request
                .claims()
                .into_iter()
                .map(|(pod, _)| pod.clone())
                .collect(),
            in_sync: if request.claims().is_empty() {
                InSync::new()
            } else {
                self.in_sync()
            },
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

    /// The pods of the masters whose place a request may give to a replica.
    fn leaving(&self, request: &Request) -> Result<Vec<String>, Failure> {
        let is_claimed = |pod: &String| request.claims().iter().any(|(named, _)| *named == pod);
        let is_leaving = |group: &Group, master: &String| match (request, group.kind) {
            (Request::Switchover(None) | Request::Stop, Kind::Elected) => true,
            (Request::Switchover(Some(to)), Kind::Elected) => {
                to != master && group.member(to).is_some()
            }
            // In the other kinds, the log holds everything.
            (_, kind) => matches!(kind, Kind::Elected | Kind::Fixed) && is_claimed(master),
        };
        let find = |groups: Vec<Group>, role| -> Vec<String> {
            let members = groups.iter().flat_map(|group| {
                group
                    .members
                    .iter()
                    .filter(|it| it.role == role && is_leaving(group, &it.pod))
            });
            members.map(|member| member.pod.clone()).collect()
        };
        let candidates = find(self.servers.groups(), Role::Unknown);
        if candidates.is_empty() {
            return Ok(candidates);
        }
        Ok(find(
            self.observe(&candidates.iter().map(String::as_str).collect::<Vec<_>>())?,
            Role::Master,
        ))
    }

    /// Carries out a request, after the repairs and comparisons that it depends on.
    pub fn run(&self, request: &Request) -> Result<(), Failure> {
        let (namespace, claims) = (&self.desired.namespace, request.claims());
        let open_plan = if claims.is_empty() {
            None
        } else {
            with_client(namespace, async |client| {
                unfinished(client, &self.desired.full_name, None).await
            })?
        };
        let leaving = self.leaving(request)?;
        if !leaving.is_empty() && open_plan.is_none() {
            self.release
                .align_replicas(self.access, request, &leaving, &self.execution)?;
        }
        with_client(namespace, async |client| {
            for (pod, _) in &claims {
                self.servers.compare(client, pod).await;
                self.servers.inspect(client, pod).await;
            }
            for pod in claims
                .iter()
                .map(|(pod, _)| *pod)
                .chain(&leaving)
                .collect::<BTreeSet<_>>()
            {
                self.servers
                    .compare_state(client, pod, leaving.contains(pod))
                    .await;
            }
            Ok(())
        })?;
        let (operation, mut world) = (
            self.operation(request).during(open_plan),
            self.world(request, false)?,
        );
        world.log_saver = Some(LogSaver::new(
            &self.desired.full_name,
            self.access.credentials.as_deref(),
        ));
        self.execution.supervise(world, |world, identity| {
            runner::run(world, &operation, identity)
        })
    }

    /// What a request would do now. It takes no lease and writes nothing.
    pub fn preview(&self, request: &Request) -> Result<Planning<MemberStep>, Failure> {
        for (pod, _) in request.claims() {
            with_client(&self.desired.namespace, async |client| {
                self.servers.inspect(client, pod).await;
                Ok(())
            })?;
        }
        let mut world = self.world(request, true)?;
        world.glance();
        runner::plan_once(&mut world, &self.operation(request))
            .map_err(|interrupted| Failure::Crash(interrupted.why))
    }

    /// Reopens the masters that a request has left fenced, and abandons the plan of an interrupted replacement of volumes, which a
    /// later upgrade makes again. A release whose journal has no request needs no query.
    pub fn reopen(&self) -> Result<(), Failure> {
        let stored = self.world(&Request::Reopen, false)?.read_journal().ok();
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
            self.servers.compare_state(client, pod, false).await;
            Ok(())
        })
    }

    /// The state of the groups of these pods, as far as they respond.
    pub fn observe(&self, pods: &[&str]) -> Result<Vec<Group>, Failure> {
        let mut groups = self.servers.groups();
        groups.retain(|group| pods.iter().any(|pod| group.member(pod).is_some()));
        let names: Vec<_> = groups.into_iter().map(|group| group.name).collect();
        let observed = self
            .world(&Request::Reopen, false)?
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

    /// The groups with only what Kubernetes knows about their members.
    fn objects(&self, mut groups: Vec<Group>) -> Result<Vec<Group>, Failure> {
        with_client(&self.desired.namespace, async |client| {
            Ok(Members::read_objects(client, &self.desired.full_name, &mut groups).await?)
        })?;
        Ok(groups)
    }

    /// The members that are not ready.
    pub fn unready(&self) -> Result<BTreeSet<String>, Failure> {
        let members = self
            .objects(self.servers.groups())?
            .into_iter()
            .flat_map(|group| group.members);
        Ok(members
            .filter(|member| !member.is_ready)
            .map(|member| member.pod)
            .collect())
    }

    /// A record that cannot be read is no evidence.
    fn in_sync(&self) -> InSync {
        let stored = self
            .execution
            .tenure
            .and_then(|tenure| tenure.mark(IN_SYNC));
        stored
            .and_then(|text| serde_json::from_str(&text).ok())
            .unwrap_or_default()
    }

    /// Compares the logs of a group with fixed roles, unless its master has provably lost nothing since the `old` record.
    fn compare_after_restart(
        &self,
        group: &Group,
        old: &InSync,
        is_thorough: bool,
    ) -> Result<(), Failure> {
        let Some(pod) = group
            .members
            .iter()
            .find(|it| !it.has_kept_writes)
            .map(|it| &it.pod)
        else {
            return Ok(());
        };
        with_client(&self.desired.namespace, async |client| {
            self.servers.inspect(client, pod).await;
            let mut group = group.clone();
            let is_whole = group.members.iter().all(|it| it.is_ready)
                && self.servers.observe(&mut group).await.is_ok();
            let master = group
                .members
                .iter()
                .find(|it| is_whole && it.role == Role::Master);
            if let Some(master) = master.filter(|it| {
                !was_seen(old, it) && (is_thorough || it.log_bytes <= QUICK_COMPARISON)
            }) {
                self.servers.compare(client, &master.pod).await;
            }
            Ok(())
        })
    }

    /// Records the groups that are in sync. If a replica is lost later, this proves that it had nothing which a restart has taken from
    /// its master. Only groups with a server that has started since the last record are queried.
    pub fn record_in_sync(&self, is_thorough: bool) -> Result<(), Failure> {
        let mut groups = self.servers.groups();
        groups.retain(|group| group.members.len() > 1 && group.kind != Kind::Voters);
        let Some(tenure) = self.execution.tenure.filter(|_| !groups.is_empty()) else {
            return Ok(());
        };
        let (groups, old) = (self.objects(groups)?, self.in_sync());
        for group in groups.iter().filter(|group| group.kind == Kind::Fixed) {
            self.compare_after_restart(group, &old, is_thorough)?;
        }
        let members = || groups.iter().flat_map(|group| &group.members);
        let started = members().filter(|member| member.is_ready && !was_seen(&old, member));
        let observed = self.observe(
            &started
                .map(|member| member.pod.as_str())
                .collect::<Vec<_>>(),
        )?;
        let mut new = old.clone();
        new.retain(|pod, _| members().any(|member| member.pod == *pod));
        for member in observed
            .into_iter()
            .filter(Group::is_in_sync)
            .flat_map(|group| group.members)
        {
            new.extend(unbroken_since(&member).map(|start| (member.pod, start)));
        }
        if new != old {
            tenure.leave_mark(IN_SYNC, &serde_json::json!(new).to_string());
        }
        Ok(())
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
