//! Runs a switchover, a rebuild or a write stop under the lease, in a journal section of its own.

use std::collections::BTreeSet;
use std::rc::Rc;

use midships_engine::journal::ACTION_JOURNAL;
use midships_engine::journal::Journal;
use midships_engine::step::PlanningOutcome;
use midships_operations_members::{
    GroupKind, MemberOperation, MemberRequest, MemberStep, ReplicationGroup, ReplicationRole,
};

use super::checks::unfinished;
use crate::engine::execution::PhaseExecution;
use crate::engine::members::{
    InSyncRecord, ReplicaGroupClient, SwitchoverAndRebuildAdapter, unbroken_since, was_seen,
};
use crate::engine::tenure::LeaseOwnership;
use crate::input::arguments::Phase;
use crate::kubernetes::connection::block_on;
use crate::output::failure::Failure;

use crate::output::log::format_problem;
use crate::run::environment::{DataInspection, Environment};
use crate::run::job::JobRun;

/// The lease key that stores the [`InSyncRecord`].
const IN_SYNC: &str = "inSync";
/// The size in bytes of the largest commit log that a Job with a short deadline compares in order
/// to update the [`InSyncRecord`].
const QUICK_COMPARISON: u64 = 4 << 30;

/// Runs switchovers, rebuilds and write stops on the members of one release.
pub(crate) struct SwitchoverAndRebuildRunner<'a, E> {
    run: &'a JobRun<'a, E>,
    pub servers: Rc<dyn ReplicaGroupClient>,
    execution: PhaseExecution<'a>,
}

/// Makes fenced masters writable again. A failure is only logged: the next stage reports the same
/// cause more precisely, and may fix it.
pub(crate) fn reopen(run: &JobRun<'_, impl Environment>, execution: PhaseExecution<'_>) {
    let reopened = SwitchoverAndRebuildRunner::of(run).and_then(|members| {
        SwitchoverAndRebuildRunner {
            execution,
            ..members
        }
        .reopen()
    });
    if let Some(problem) = reopened.as_ref().err().and_then(Failure::problem) {
        run.env.log(&format!(
            "WARNING: a master may still be read-only: {}",
            format_problem(problem)
        ));
    }
}

/// Makes fenced masters writable again after a failed stage. It does not yield to a newer Job,
/// because that Job may fail before it does the same.
pub(crate) fn reopen_after_failure(run: &JobRun<'_, impl Environment>) {
    if run.env.hold() == Some(LeaseOwnership::Held) {
        reopen(
            run,
            PhaseExecution {
                succession: None,
                ends_on_stall: false,
                ..run.execution()
            },
        );
    }
}

/// Records the groups that are in sync. A failure does not fail the run, because without the record
/// a later rebuild only requires consent.
pub(crate) fn record_in_sync(run: &JobRun<'_, impl Environment>) {
    let is_thorough = run.requested.action.is_some();
    if SwitchoverAndRebuildRunner::of(run)
        .and_then(|members| members.record_in_sync(is_thorough))
        .is_err()
    {
        run.env
            .log("WARNING: cannot record which replicas are in sync; `reconcile` tries again");
    }
}

impl<'a, E: Environment> SwitchoverAndRebuildRunner<'a, E> {
    /// Reads the credentials for the servers.
    pub(crate) fn of(run: &'a JobRun<'a, E>) -> Result<Self, Failure> {
        Ok(Self {
            run,
            servers: run
                .release
                .members(run.access, run.file.desired.is_stopped())?,
            execution: run.execution(),
        })
    }

    fn adapter(&self, request: &MemberRequest, is_preview: bool) -> SwitchoverAndRebuildAdapter {
        let claims = request.claims();
        SwitchoverAndRebuildAdapter {
            is_preview,
            // Check admission only after Helm has applied the manifests. Until then, the
            // StatefulSets do not have the templates for the replacement pods.
            checks_admission: self.execution.checks_admission
                && self.execution.phase == Phase::After,
            cluster: self.run.file.desired.full_name.clone(),
            servers: self.servers.clone(),
            evicted: claims.iter().map(|(pod, _)| (*pod).clone()).collect(),
            in_sync: if claims.is_empty() {
                InSyncRecord::new()
            } else {
                self.in_sync()
            },
        }
    }

    /// Creates the operation for a switchover, rebuild or write stop. When it discards a volume,
    /// the hash that identifies its plan includes the PVC, so that a Job which replaces several
    /// volumes never resumes the plan of the wrong one.
    fn operation(&self, request: &MemberRequest) -> MemberOperation {
        let fingerprint = match request {
            MemberRequest::Discard(_, claim) => format!("{}/{claim}", self.run.env.job_name()),
            _ => self.run.env.job_name(),
        };
        MemberOperation::new(request.clone(), self.servers.groups(), &fingerprint)
    }

    fn examine(&self, all: &[DataInspection<'_>]) -> Result<(), Failure> {
        Ok(self.run.env.examine(&*self.servers, all)?)
    }

    /// The pods of the masters that a request may replace with a replica.
    fn leaving(&self, request: &MemberRequest) -> Result<Vec<String>, Failure> {
        let is_claimed = |pod: &String| request.claims().iter().any(|(named, _)| *named == pod);
        let is_leaving = |group: &ReplicationGroup, master: &String| match (request, group.kind) {
            (MemberRequest::Switchover(None) | MemberRequest::Stop, GroupKind::Elected) => true,
            (MemberRequest::Switchover(Some(to)), GroupKind::Elected) => {
                to != master && group.member(to).is_some()
            }
            // Only RocketMQ's groups (`Elected` and `Fixed`) need an extra comparison. In other
            // groups, the replicated log holds all state.
            (_, kind) => {
                matches!(kind, GroupKind::Elected | GroupKind::Fixed) && is_claimed(master)
            }
        };
        let find = |groups: Vec<ReplicationGroup>, role| -> Vec<String> {
            let members = groups.iter().flat_map(|group| {
                group
                    .members
                    .iter()
                    .filter(|it| it.role == role && is_leaving(group, &it.pod))
            });
            members.map(|member| member.pod.clone()).collect()
        };
        let candidates = find(self.servers.groups(), ReplicationRole::Unknown);
        if candidates.is_empty() {
            return Ok(candidates);
        }
        Ok(find(
            self.observe(&candidates.iter().map(String::as_str).collect::<Vec<_>>())?,
            ReplicationRole::Master,
        ))
    }

    /// Carries out a request, after the repairs and comparisons that it depends on.
    pub(crate) fn run(&self, request: &MemberRequest) -> Result<(), Failure> {
        let (
            JobRun {
                env,
                release,
                access,
                ..
            },
            claims,
        ) = (self.run, request.claims());
        let open_plan = if claims.is_empty() {
            None
        } else {
            unfinished(*env, None)?
        };
        let leaving = self.leaving(request)?;
        if !leaving.is_empty() && open_plan.is_none() {
            release.align_replicas(access, request, &leaving, &self.execution)?;
        }
        let discarded = || claims.iter().map(|(pod, _)| *pod);
        let data =
            discarded().flat_map(|pod| [DataInspection::Log(pod), DataInspection::SoleData(pod)]);
        let affected: BTreeSet<_> = discarded().chain(&leaving).collect();
        let states = affected.into_iter().map(|pod| DataInspection::State {
            pod,
            is_leaving: leaving.contains(pod),
        });
        self.examine(&data.chain(states).collect::<Vec<_>>())?;
        let operation = self.operation(request).during(open_plan);
        env.run_members(self.adapter(request, false), &operation, &self.execution)
    }

    /// Plans a request without taking the lease or changing anything.
    pub(crate) fn preview(
        &self,
        request: &MemberRequest,
    ) -> Result<PlanningOutcome<MemberStep>, Failure> {
        for (pod, _) in request.claims() {
            self.examine(&[DataInspection::SoleData(pod)])?;
        }
        let operation = self.operation(request);
        self.run
            .env
            .plan_members(self.adapter(request, true), &operation)
    }

    /// Makes the masters that a request has left fenced writable again. It also abandons the plan
    /// of an interrupted volume replacement, which a later upgrade plans again. If the action
    /// journal is empty, no server is queried.
    fn reopen(&self) -> Result<(), Failure> {
        let stored = self.run.env.journal(ACTION_JOURNAL).ok();
        let Some(stored) = stored.filter(|stored| !stored.data.is_empty()) else {
            return Ok(());
        };
        let is_interrupted = Journal::verify(&stored).is_ok_and(|journal| {
            journal
                .open()
                .is_some_and(|open| open.plan.fingerprint.contains('/'))
        });
        if is_interrupted
            || matches!(
                self.preview(&MemberRequest::Reopen)?,
                PlanningOutcome::Steps(_)
            )
        {
            self.run(&MemberRequest::Reopen)?;
        }
        Ok(())
    }

    /// Compares the data of a pod's group, for a preview that depends on it.
    pub(crate) fn compare(&self, pod: &str) -> Result<(), Failure> {
        let is_leaving = false;
        self.examine(&[
            DataInspection::Log(pod),
            DataInspection::State { pod, is_leaving },
        ])
    }

    /// Queries the state of the groups that contain these pods. Servers that do not respond stay
    /// unknown.
    pub(crate) fn observe(&self, pods: &[&str]) -> Result<Vec<ReplicationGroup>, Failure> {
        let mut groups = self.servers.groups();
        groups.retain(|group| pods.iter().any(|pod| group.member(pod).is_some()));
        let names: Vec<_> = groups.into_iter().map(|group| group.name).collect();
        self.run
            .env
            .observe_members(self.adapter(&MemberRequest::Reopen, false), &names)
    }

    /// Whether a pod's server replicates from a master, or tries to.
    pub(crate) fn is_replica(&self, pod: &str) -> Result<bool, Failure> {
        let groups = self.observe(&[pod])?;
        let mut members = groups.iter().filter_map(|group| group.member(pod));
        Ok(members.any(|member| matches!(member.role, ReplicationRole::Replica { .. })))
    }

    /// Fills in the members of the groups from Kubernetes only, without querying the servers.
    fn objects(&self, mut groups: Vec<ReplicationGroup>) -> Result<Vec<ReplicationGroup>, Failure> {
        self.run.env.describe_members(&mut groups)?;
        Ok(groups)
    }

    /// The members that are not ready.
    pub(crate) fn unready(&self) -> Result<BTreeSet<String>, Failure> {
        let members = self
            .objects(self.servers.groups())?
            .into_iter()
            .flat_map(|group| group.members);
        Ok(members
            .filter(|member| !member.is_ready)
            .map(|member| member.pod)
            .collect())
    }

    /// Reads the in-sync record from the lease. An unreadable record counts as empty.
    fn in_sync(&self) -> InSyncRecord {
        let stored = self.run.env.mark(IN_SYNC);
        stored
            .and_then(|text| serde_json::from_str(&text).ok())
            .unwrap_or_default()
    }

    /// Compares the logs of a group with fixed roles, unless its master has provably lost nothing since the `old` record.
    fn compare_after_restart(
        &self,
        group: &ReplicationGroup,
        old: &InSyncRecord,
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
        self.examine(&[DataInspection::SoleData(pod)])?;
        let mut group = group.clone();
        let is_whole = group.members.iter().all(|it| it.is_ready)
            && block_on(self.servers.observe(&mut group))?.is_ok();
        let master = group
            .members
            .iter()
            .find(|it| is_whole && it.role == ReplicationRole::Master);
        if let Some(master) = master
            .filter(|it| !was_seen(old, it) && (is_thorough || it.log_bytes <= QUICK_COMPARISON))
        {
            self.examine(&[DataInspection::Log(&master.pod)])?;
        }
        Ok(())
    }

    /// Records the groups that are in sync. If a replica is lost later, the record proves that it
    /// held no data which its master lost in a restart. Only groups with a server that has started
    /// since the last record are queried.
    fn record_in_sync(&self, is_thorough: bool) -> Result<(), Failure> {
        let mut groups = self.servers.groups();
        groups.retain(|group| group.members.len() > 1 && group.kind != GroupKind::Voters);
        if groups.is_empty() || self.run.env.hold().is_none() {
            return Ok(());
        }
        let (groups, old) = (self.objects(groups)?, self.in_sync());
        for group in groups.iter().filter(|group| group.kind == GroupKind::Fixed) {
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
            .filter(ReplicationGroup::is_in_sync)
            .flat_map(|group| group.members)
        {
            new.extend(unbroken_since(&member).map(|start| (member.pod, start)));
        }
        if new != old {
            self.run
                .env
                .leave_mark(IN_SYNC, &serde_json::json!(new).to_string());
        }
        Ok(())
    }
}
