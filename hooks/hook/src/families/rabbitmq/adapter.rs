//! Connects the engine to Kubernetes and the RabbitMQ pods.
//!
//! The engine allows four seconds per call, so that it can renew its lease, but a CLI tool or a node with a dead peer can need longer.
//! Such a call continues in the background. At most one write runs at a time, and steps wait for it before they observe again.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use midships_client_kubernetes::{self as kubernetes, Client};
use midships_engine::step::{Problem, RequestFailure};
use midships_engine::world::CommandFault;
use midships_operations_rabbitmq::cli::CliCommand;
use midships_operations_rabbitmq::{
    AdditionalPodQuery, Answer, Command, CommandActivity, PodCommand, PodQuery, Query,
};

use super::nodes::NodeClient;
use crate::engine::adapter::{Adapter, PodRemoval};
use crate::engine::background::BackgroundRequest;
use crate::engine::log_saver::pods_removed_by;

/// How long the result of a slow read is reused, so that one observation can combine several of them.
const SLOW_READ_LIFETIME: Duration = Duration::from_secs(15);

type SlowRequest<T> = BackgroundRequest<Result<T, RequestFailure>>;

/// The engine adapter for a RabbitMQ release.
#[derive(Debug)]
pub(crate) struct RabbitmqAdapter {
    nodes: Arc<NodeClient>,
    slow_reads: RefCell<BTreeMap<(u32, PodQuery), SlowRequest<Answer>>>,
    slow_write: RefCell<Option<SlowRequest<()>>>,
    /// The failure of a slow write, which is reported in place of the next attempt.
    late_failure: RefCell<Option<RequestFailure>>,
    rebalances: Cell<u32>,
    access_attempts: RefCell<Vec<String>>,
}

fn about(nodes: &NodeClient, ordinal: u32, why: String) -> RequestFailure {
    RequestFailure {
        object: format!("pod {}", nodes.names.pod(ordinal)),
        why,
    }
}

impl RabbitmqAdapter {
    pub(crate) fn new(nodes: NodeClient) -> Self {
        Self {
            nodes: Arc::new(nodes),
            slow_reads: RefCell::default(),
            slow_write: RefCell::default(),
            late_failure: RefCell::default(),
            rebalances: Cell::default(),
            access_attempts: RefCell::default(),
        }
    }

    async fn activity(&self) -> CommandActivity {
        if let Some(mut write) = self.slow_write.take() {
            match write.result().await {
                Some(result) => *self.late_failure.borrow_mut() = result.err(),
                None => *self.slow_write.borrow_mut() = Some(write),
            }
        }
        CommandActivity {
            is_busy: self.slow_write.borrow().is_some(),
            rebalances: self.rebalances.get(),
        }
    }

    async fn read(
        &self,
        kubernetes: &Client,
        ordinal: u32,
        read: &PodQuery,
    ) -> Result<Answer, RequestFailure> {
        let key = (ordinal, read.clone());
        self.slow_reads
            .borrow_mut()
            .retain(|_, request| request.age().is_none_or(|age| age < SLOW_READ_LIFETIME));
        let known = self.slow_reads.borrow().get(&key).cloned();
        let mut request = known.unwrap_or_else(|| {
            let (nodes, kubernetes, read) =
                (Arc::clone(&self.nodes), kubernetes.clone(), read.clone());
            BackgroundRequest::spawn(async move {
                let result = Box::pin(nodes.read(&kubernetes, ordinal, &read)).await;
                result.map_err(|error| about(&nodes, ordinal, error.to_string()))
            })
        });
        let Some(result) = request.result().await else {
            self.slow_reads.borrow_mut().insert(key, request);
            return Ok(Answer::Slow);
        };
        result
    }

    async fn write(
        &self,
        kubernetes: &Client,
        ordinal: u32,
        writes: Vec<PodCommand>,
    ) -> Result<(), RequestFailure> {
        if let Some(failure) = self.late_failure.take() {
            return Err(failure);
        }
        if self.slow_write.borrow().is_some() {
            // Skip the rest of the batch while a slow write is still running. The step then
            // observes which writes are left, and issues them again.
            return Ok(());
        }
        self.rebalances
            .set(self.rebalances.get() + u32::from(writes.contains(&PodCommand::Rebalance)));
        if writes.contains(&PodCommand::Cli(CliCommand::RestoreAccess)) {
            self.access_attempts
                .borrow_mut()
                .push(self.nodes.names.pod(ordinal));
        }
        let (nodes, kubernetes) = (Arc::clone(&self.nodes), kubernetes.clone());
        let mut request: SlowRequest<()> = BackgroundRequest::spawn(async move {
            for write in &writes {
                let result = Box::pin(nodes.write(&kubernetes, ordinal, write)).await;
                result.map_err(|error| about(&nodes, ordinal, error.to_string()))?;
            }
            Ok(())
        });
        let result = request.result().await;
        *self.slow_write.borrow_mut() = result.is_none().then_some(request);
        result.unwrap_or(Ok(()))
    }
}

impl Adapter for RabbitmqAdapter {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    async fn ask(&self, kubernetes: &Client, query: &Query) -> Result<Answer, RequestFailure> {
        let answer = match query {
            Query::Pod(_, PodQuery::Inspect(AdditionalPodQuery::AccessAttempts)) => {
                Ok(Answer::Names(self.access_attempts.borrow().clone()))
            }
            Query::Pod(ordinal, read) => return self.read(kubernetes, *ordinal, read).await,
            Query::Activity => Ok(Answer::Activity(self.activity().await)),
            Query::Inventory => kubernetes
                .inventory(&self.nodes.full_name)
                .await
                .map(Answer::Inventory),
            Query::Applied => {
                let name = format!("{}-after", self.nodes.full_name);
                let answer = kubernetes.ask(&kubernetes::Query::ConfigMap { name }).await;
                answer.map(|answer| match answer {
                    kubernetes::Answer::ConfigMap(map) => Answer::Applied(map),
                    _ => Answer::Applied(None),
                })
            }
        };
        answer.map_err(|error| error.unanswered())
    }

    async fn stop_refusal(&self, client: &Client, command: &Command) -> Option<Problem> {
        Self::removed_pods(command)
            .deleted_files_refusal(client)
            .await
    }

    fn removed_pods(command: &Command) -> PodRemoval {
        match command {
            Command::Change(change) => pods_removed_by(change),
            _ => PodRemoval::NONE,
        }
    }

    async fn perform(&self, kubernetes: &Client, command: &Command) -> Result<(), CommandFault> {
        self.slow_reads.borrow_mut().clear();
        match command {
            Command::Kubernetes(command) => kubernetes.perform(command).await,
            Command::Change(change) => kubernetes.change(change).await,
            Command::Pod(ordinal, writes) => self
                .write(kubernetes, *ordinal, writes.clone())
                .await
                .map_err(CommandFault::Unanswered),
        }
    }
}
