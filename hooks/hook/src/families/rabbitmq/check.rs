//! `rabbitmq-check`: the `helm test` check. It queries every node and sends a message through each.

use midships_client_rabbitmq::definitions::DefinitionId;
use midships_client_rabbitmq::{Client, Error, INTERNAL_USER};
use midships_model::rabbitmq::MANAGEMENT_PORT;
use midships_operations_rabbitmq::{DesiredRelease, NodeNames, health};
use serde_json::json;

use super::credentials::{self, HOOK_PASSWORD};
use super::nodes::{self, READ_TIMEOUT};
use crate::input::arguments::JobInput;
use crate::input::desired::DesiredFile;
use crate::input::expiry;
use crate::kubernetes::connection::runtime;
use crate::output::exit::Exit;
use crate::output::log;

/// Runs the check.
pub(crate) fn run(arguments: &JobInput) -> Exit {
    let failure = check(arguments).err().map(|error| error.to_string());
    let expiry = expiry::problem(arguments.access.tls.as_deref(), jiff::Timestamp::now());
    let mut exit = Exit::Done;
    for problem in failure
        .into_iter()
        .chain(expiry.as_ref().map(log::format_problem))
    {
        log::complain(&problem);
        exit = Exit::Failed;
    }
    exit
}

fn check(arguments: &JobInput) -> Result<(), Box<dyn std::error::Error>> {
    let DesiredRelease { names, values, .. } = DesiredRelease::new(
        &DesiredFile::read(&arguments.desired)?.typed()?,
        None,
        String::new(),
    );
    let password = credentials::read(credentials::directory(&arguments.access), HOOK_PASSWORD)?;
    let check = HealthCheck {
        client: Client::new(INTERNAL_USER, password, READ_TIMEOUT)?,
        names,
        replicas: values.replicas,
    };
    let addresses: Vec<_> = (0..check.replicas)
        .map(|ordinal| check.address(ordinal))
        .collect();
    crate::kubernetes::admission::wait(&addresses);
    let runtime = runtime()?;
    let problems = runtime.block_on(futures::future::join_all(
        (0..check.replicas).map(|ordinal| check.problem(ordinal)),
    ));
    let problems: Vec<String> = problems.into_iter().flatten().collect();
    if !problems.is_empty() {
        return Err(problems.join("\n").into());
    }
    log::say(&format!(
        "all {} nodes list the same members, all running, without partitions or alarms",
        check.replicas
    ));
    runtime
        .block_on(check.deliver())
        .map_err(|error| format!("the test message was not delivered: {error}"))?;
    log::say("published and consumed a message through every node");
    Ok(())
}

struct HealthCheck {
    client: Client,
    names: NodeNames,
    replicas: u32,
}

impl HealthCheck {
    fn address(&self, ordinal: u32) -> String {
        self.names.address(ordinal % self.replicas, MANAGEMENT_PORT)
    }

    async fn problem(&self, ordinal: u32) -> Option<String> {
        let problem = match nodes::server(&self.client, &self.address(ordinal)).await {
            Ok(server) => health::membership_problem(&self.names, self.replicas, &server)
                .or_else(|| health::alarm(&server))?,
            Err(error) => format!("cannot be queried: {error}"),
        };
        Some(format!("pod {} {problem}", self.names.pod(ordinal)))
    }

    async fn deliver(&self) -> Result<(), Error> {
        let queue = format!("midships-test-{}", jiff::Timestamp::now().as_millisecond());
        let id = DefinitionId::Queue("/".to_owned(), queue.clone());
        // The queue expires by itself if this process is killed.
        let fields =
            json!({"durable": true, "arguments": {"x-queue-type": "quorum", "x-expires": 600_000}});
        for ordinal in 0..self.replicas {
            // Declare the queue on every node, so that each node knows it before routing a message
            // to it.
            self.client
                .declare(&self.address(ordinal), &id, &fields)
                .await?;
        }
        let delivered = self.relay(&queue).await;
        delivered.and(self.client.delete(&self.address(0), &id).await)
    }

    /// Publishes on each node, with a publisher confirm, and consumes on the next one.
    async fn relay(&self, queue: &str) -> Result<(), Error> {
        let get = json!({"count": 1, "ackmode": "ack_requeue_false", "encoding": "auto"});
        for ordinal in 0..self.replicas {
            let pod = self.names.pod(ordinal);
            let message = json!({"routing_key": queue, "payload": pod, "payload_encoding": "string", "properties": {}});
            self.client
                .post(
                    &self.address(ordinal),
                    &["exchanges", "/", "amq.default", "publish"],
                    &message,
                )
                .await?;
            let received = self
                .client
                .post(
                    &self.address(ordinal + 1),
                    &["queues", "/", queue, "get"],
                    &get,
                )
                .await?;
            if received[0]["payload"] != pod {
                return Err(Error::Invalid {
                    why: format!(
                        "it was published on pod {pod}, but the next node returned {received}"
                    ),
                });
            }
        }
        Ok(())
    }
}
