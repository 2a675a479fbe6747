//! Typed access to one observation.
//!
//! A step or planner is a single function over an [`ObservedCluster`]. Reading something that has not been queried yet returns
//! [`PendingReason::Queries`], which the engine runs before it calls the function again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use midships_client_kubernetes::inventory::ReleaseInventory;
use midships_client_kubernetes::{ConfigMap, Pod, Pvc, StatefulSet};
use midships_client_rabbitmq::definitions::{DefinitionId, Definitions};
use midships_client_rabbitmq::{FeatureFlag, Queue};
use midships_engine::step::{Problem, RequestFailure, Responses};
use midships_model::rabbitmq::MAX_REPLICAS;

use crate::agent::{AgentReport, NodeMode, ServerView};
use crate::{
    AdditionalPodQuery, Answer, CommandActivity, NodeNames, PodQuery, Query, StreamReplica, health,
};

pub(crate) type Observation = Responses<Query, Answer>;

/// Why a step or planner has no result: it needs more queries, has to wait, or refuses.
#[derive(Debug)]
pub(crate) enum PendingReason {
    Queries(Vec<Query>),
    Wait(String),
    Refused(Problem),
}

pub(crate) type Result<T> = std::result::Result<T, PendingReason>;

impl From<RequestFailure> for PendingReason {
    fn from(RequestFailure { object, why }: RequestFailure) -> Self {
        Self::Wait(format!("{object}: {why}"))
    }
}

pub(crate) fn refuse<T>(
    object: &str,
    why: impl Into<String>,
    remedy: impl Into<String>,
) -> Result<T> {
    Err(PendingReason::Refused(Problem {
        object: object.to_owned(),
        why: why.into(),
        remedy: remedy.into(),
    }))
}

fn slow() -> PendingReason {
    PendingReason::Wait("a node is slow to respond".to_owned())
}

fn answer(seen: &Observation, query: Query) -> Result<&Answer> {
    match seen.answer(&query) {
        None => Err(PendingReason::Queries(vec![query])),
        Some(Ok(Answer::Slow)) => Err(slow()),
        Some(Ok(answer)) => Ok(answer),
        Some(Err(unanswered)) => Err(unanswered.clone().into()),
    }
}

/// Requests several queries in one round.
pub(crate) fn prefetch(seen: &Observation, queries: impl IntoIterator<Item = Query>) -> Result<()> {
    let missing = seen.unasked(queries);
    if missing.is_empty() {
        Ok(())
    } else {
        Err(PendingReason::Queries(missing))
    }
}

macro_rules! read {
    ($seen:expr, $query:expr, $variant:ident) => {
        match answer($seen, $query)? {
            Answer::$variant(value) => value,
            _ => {
                return Err(PendingReason::Wait(
                    "a response has the wrong type; this is a bug".to_owned(),
                ))
            }
        }
    };
}

/// The Kubernetes objects and agents of a release.
pub(crate) struct ObservedCluster<'a> {
    pub(crate) seen: &'a Observation,
    pub(crate) names: &'a NodeNames,
    /// The desired number of nodes.
    pub(crate) replicas: u32,
    pub(crate) activity: CommandActivity,
    pub(crate) inventory: &'a ReleaseInventory,
    /// The agents that responded.
    pub(crate) reports: BTreeMap<u32, &'a AgentReport>,
}

impl<'a> ObservedCluster<'a> {
    pub(crate) fn observe(
        seen: &'a Observation,
        names: &'a NodeNames,
        replicas: u32,
    ) -> Result<Self> {
        let activity = *read!(seen, Query::Activity, Activity);
        if activity.is_busy {
            return Err(PendingReason::Wait(
                "the last command is still running".to_owned(),
            ));
        }
        let inventory = read!(seen, Query::Inventory, Inventory);
        let existing =
            (0..MAX_REPLICAS).filter(|ordinal| inventory.member(&names.pod(*ordinal)).is_some());
        prefetch(
            seen,
            existing.map(|ordinal| Query::Pod(ordinal, PodQuery::Report)),
        )?;
        let mut reports = BTreeMap::new();
        for entry in &seen.answers {
            match entry {
                (Query::Pod(_, PodQuery::Report), Ok(Answer::Slow)) => return Err(slow()),
                (_, Ok(Answer::Report(report))) => {
                    reports.insert(report.ordinal, &**report);
                }
                _ => {}
            }
        }
        Ok(Self {
            seen,
            names,
            replicas,
            activity,
            inventory,
            reports,
        })
    }

    pub(crate) fn set(&self) -> Option<&'a StatefulSet> {
        Some(&self.inventory.workload(&self.names.stateful_set)?.set)
    }

    pub(crate) fn pod(&self, ordinal: u32) -> Option<&'a Pod> {
        Some(&self.inventory.member(&self.names.pod(ordinal))?.pod)
    }

    pub(crate) fn pods(&self) -> Vec<Pod> {
        self.inventory
            .members
            .iter()
            .map(|member| member.pod.clone())
            .collect()
    }

    pub(crate) fn claims(&self) -> Vec<Pvc> {
        self.inventory
            .volumes
            .iter()
            .map(|volume| volume.claim.clone())
            .collect()
    }

    pub(crate) fn applied(&self) -> Result<Option<&'a ConfigMap>> {
        Ok(read!(self.seen, Query::Applied, Applied).as_ref())
    }

    pub(crate) fn report(&self, ordinal: u32) -> Result<&'a AgentReport> {
        if self.pod(ordinal).is_none() {
            return Err(self.waiting_for(ordinal, "does not exist"));
        }
        Ok(read!(
            self.seen,
            Query::Pod(ordinal, PodQuery::Report),
            Report
        ))
    }

    /// The ordinals whose report satisfies a condition.
    pub(crate) fn matching(&self, condition: impl Fn(&AgentReport) -> bool) -> Vec<u32> {
        self.reports
            .iter()
            .filter(|(_, report)| condition(report))
            .map(|(ordinal, _)| *ordinal)
            .collect()
    }

    pub(crate) fn waiting_for(&self, ordinal: u32, why: &str) -> PendingReason {
        PendingReason::Wait(format!("pod {} {why}", self.names.pod(ordinal)))
    }

    /// Whether a node is one of the desired ones.
    pub(crate) fn stays(&self, node: &str) -> bool {
        self.names
            .ordinal(node)
            .is_some_and(|ordinal| ordinal < self.replicas)
    }

    /// Whether a node's agent confirms that it has no data.
    pub(crate) fn is_blank(&self, node: &str) -> bool {
        let report = self
            .names
            .ordinal(node)
            .and_then(|ordinal| self.reports.get(&ordinal));
        report.is_some_and(|report| !report.has_data())
    }

    /// Whether so many of the members report an empty volume that the rest can never be a majority.
    pub(crate) fn lost_majority(&self, members: &[String]) -> bool {
        let lost = members.iter().filter(|node| self.is_blank(node)).count();
        lost > 0 && 2 * lost >= members.len()
    }

    /// Explains why a pod is not serving, and how the user can fix that.
    pub(crate) fn explain(&self, report: &AgentReport) -> String {
        let node = self.names.node(report.ordinal);
        let servers = self
            .reports
            .values()
            .filter_map(|peer| peer.server.as_ref());
        let view = servers
            .flat_map(|server| &server.members)
            .find(|member| member.name == node);
        let why = health::unresponsive_problem(report, self.pod(report.ordinal), view);
        format!(
            "pod {} is not serving: {why}",
            self.names.pod(report.ordinal)
        )
    }

    /// Runs a query that does not need the management API.
    pub(crate) fn inspect(
        &self,
        ordinal: u32,
        inspection: AdditionalPodQuery,
    ) -> Result<&'a [String]> {
        let query = Query::Pod(ordinal, PodQuery::Inspect(inspection));
        Ok(read!(self.seen, query, Names))
    }

    /// The running server of one pod.
    pub(crate) fn broker(&self, ordinal: u32) -> Result<RunningServer<'a>> {
        let report = self.report(ordinal)?;
        let server = report.server.as_ref();
        let server = server.ok_or_else(|| PendingReason::Wait(self.explain(report)))?;
        Ok(RunningServer {
            seen: self.seen,
            ordinal,
            server,
        })
    }

    /// The first server that sees a majority. It receives the cluster-wide queries and commands.
    pub(crate) fn entry(&self) -> Result<RunningServer<'a>> {
        // Also accept a server without a majority if its only peer is being removed. In a scale-in
        // to one node, that peer is stopped before it is removed from the cluster.
        let leaving =
            self.matching(|report| report.record.mode == NodeMode::Leaving && report.has_data());
        let is_last_pair = |server: &ServerView| {
            server.members.len() == 2
                && leaving
                    .iter()
                    .any(|other| server.lists(&self.names.node(*other)))
        };
        let usable = self.matching(|report| {
            report
                .established()
                .is_some_and(|server| server.has_majority() || is_last_pair(server))
        });
        if let Some(ordinal) = usable.first() {
            return self.broker(*ordinal);
        }
        let silent = self.reports.values().find(|report| report.server.is_none());
        let cause = silent.map_or_else(
            || "check that the pods are running and can reach each other".to_owned(),
            |report| self.explain(report),
        );
        Err(PendingReason::Wait(format!(
            "no majority of the nodes is running; {cause}"
        )))
    }

    /// Waits until every desired node lists exactly the desired nodes, all running.
    pub(crate) fn agreed(&self) -> Result<()> {
        let brokers: Vec<_> = (0..self.replicas)
            .map(|ordinal| self.broker(ordinal))
            .collect::<Result<_>>()?;
        for RunningServer {
            ordinal, server, ..
        } in brokers
        {
            if let Some(problem) = health::membership_problem(self.names, self.replicas, server) {
                return Err(self.waiting_for(ordinal, &problem));
            }
            let is_stopping = self.pod(ordinal).is_none_or(|pod| pod.terminating);
            if is_stopping || self.report(ordinal)?.established().is_none() {
                return Err(self.waiting_for(ordinal, "is joining or restarting"));
            }
        }
        Ok(())
    }
}

/// One running server.
#[derive(Clone, Copy)]
pub(crate) struct RunningServer<'a> {
    seen: &'a Observation,
    pub(crate) ordinal: u32,
    pub(crate) server: &'a ServerView,
}

impl<'a> RunningServer<'a> {
    pub(crate) fn query(self, read: PodQuery) -> Query {
        Query::Pod(self.ordinal, read)
    }

    pub(crate) fn members(self) -> impl Iterator<Item = &'a String> {
        self.server.members.iter().map(|member| &member.name)
    }

    pub(crate) fn queues(self) -> Result<&'a [Queue]> {
        Ok(read!(self.seen, self.query(PodQuery::Queues), Queues))
    }

    pub(crate) fn depths(self) -> Result<&'a [Queue]> {
        Ok(read!(self.seen, self.query(PodQuery::Depths), Queues))
    }

    pub(crate) fn busy_queues(self) -> Result<&'a [Queue]> {
        let query = self.query(PodQuery::Inspect(AdditionalPodQuery::BusyQueues));
        Ok(read!(self.seen, query, Queues))
    }

    fn definitions(self, selection: AdditionalPodQuery) -> Result<&'a Definitions> {
        let query = self.query(PodQuery::Inspect(selection));
        Ok(read!(self.seen, query, Definitions))
    }

    /// The virtual hosts, and the hook's own permissions and parameters.
    pub(crate) fn bookkeeping(self) -> Result<&'a Definitions> {
        self.definitions(AdditionalPodQuery::Bookkeeping)
    }

    /// The definitions of those `ids` that exist.
    pub(crate) fn objects(
        self,
        ids: impl IntoIterator<Item = DefinitionId>,
    ) -> Result<&'a Definitions> {
        self.definitions(AdditionalPodQuery::Objects(Arc::new(
            ids.into_iter().collect(),
        )))
    }

    pub(crate) fn bindings(self, queues: BTreeSet<DefinitionId>) -> Result<&'a Definitions> {
        self.definitions(AdditionalPodQuery::Bindings(Arc::new(queues)))
    }

    pub(crate) fn flags(self) -> Result<&'a [FeatureFlag]> {
        Ok(read!(self.seen, self.query(PodQuery::Flags), Flags))
    }

    pub(crate) fn names(self, read: PodQuery) -> Result<&'a [String]> {
        Ok(read!(self.seen, self.query(read), Names))
    }

    pub(crate) fn stream_replicas(self, stream: &Queue) -> Result<&'a [StreamReplica]> {
        let read = PodQuery::StreamReplicas(stream.vhost.clone(), stream.name.clone());
        Ok(read!(self.seen, self.query(read), StreamReplicas))
    }
}
