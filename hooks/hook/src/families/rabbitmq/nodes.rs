//! Sends the operations' reads and writes to a pod's agent, management API or CLI tools.

use std::time::Duration;

use midships_client_kubernetes as kubernetes;
use midships_client_rabbitmq::{Client, Error, INTERNAL_USER, passwords};
use midships_model::live_setting::LiveSetting;
use midships_model::rabbitmq::{AGENT_PORT, MANAGEMENT_PORT, Values};
use midships_operations_rabbitmq::agent::{AgentReport, ServerView};
use midships_operations_rabbitmq::cli::{self, CliCommand};
use midships_operations_rabbitmq::live_settings::of_cluster;
use midships_operations_rabbitmq::redundancy::UNKNOWN_COUNT;
use midships_operations_rabbitmq::{
    AdditionalPodCommand, AdditionalPodQuery, Answer, NodeNames, PodCommand, PodQuery, health,
    topology,
};
use serde_json::{Value, json};

use super::credentials::Credentials;
use super::declaration::{declare, without_secrets};
use super::loss;

/// The read timeout. It is long because a node responds slowly while it tries to reach a member
/// that is down.
pub(crate) const READ_TIMEOUT: Duration = Duration::from_secs(30);
/// The write timeout. It exceeds the node's own timeouts, because a node aborts a membership change
/// when its client disconnects.
const WRITE_TIMEOUT: Duration = Duration::from_mins(3);
const CONTAINER: &str = "rabbitmq";

/// Parses the output of an Erlang expression that returns a count. A count of 0 gives an empty
/// list.
fn parse_count(output: &str) -> Result<Answer, Error> {
    if output.trim() == "unknown" {
        return Ok(Answer::Names(vec![UNKNOWN_COUNT.to_owned()]));
    }
    let count: u64 = serde_json::from_str(output)?;
    let count = (count > 0).then(|| count.to_string());
    Ok(Answer::Names(Vec::from_iter(count)))
}

/// Reads a server's version and members.
pub(crate) async fn server(client: &Client, address: &str) -> Result<ServerView, Error> {
    let (overview, members) = tokio::try_join!(client.overview(address), client.nodes(address))?;
    let server = ServerView {
        version: overview.rabbitmq_version,
        members,
    };
    if server.sees(&overview.node) {
        Ok(server)
    } else {
        Err(Error::Unreachable {
            why: "the node is starting or stopping".to_owned(),
        })
    }
}

/// Reads the report of a pod's agent.
pub(crate) async fn report(
    client: &Client,
    names: &NodeNames,
    ordinal: u32,
) -> Result<AgentReport, Error> {
    let report: AgentReport = client
        .get(&names.address(ordinal, AGENT_PORT), &["report"], &[])
        .await?;
    if report.ordinal == ordinal {
        Ok(report)
    } else {
        Err(Error::Unreachable {
            why: "its DNS record is stale and points to another pod".to_owned(),
        })
    }
}

/// Reads from and writes to the RabbitMQ nodes of one release.
#[derive(Debug)]
pub(crate) struct NodeClient {
    pub full_name: String,
    pub names: NodeNames,
    pub reader: Client,
    writer: Client,
    credentials: Credentials,
}

fn unsupported() -> Error {
    Error::Invalid {
        why: "the request is not implemented; this is a bug".to_owned(),
    }
}

impl NodeClient {
    pub(crate) fn new(
        full_name: String,
        names: NodeNames,
        credentials: Credentials,
    ) -> Result<Self, Error> {
        let client =
            |timeout| Client::new(INTERNAL_USER, credentials.hook_password.clone(), timeout);
        Ok(Self {
            full_name,
            names,
            reader: client(READ_TIMEOUT)?,
            writer: client(WRITE_TIMEOUT)?,
            credentials,
        })
    }

    /// Whether no node with data uses the Erlang cookie whose digest is `cookie`, which means that
    /// a rotation to that cookie has not begun. Returns false if no node reports data.
    pub(crate) async fn have_other_cookie(&self, replicas: u32, cookie: &str) -> bool {
        let reports = (0..replicas).map(|ordinal| report(&self.reader, &self.names, ordinal));
        let reports = futures::future::join_all(reports).await;
        let mut holders = reports
            .iter()
            .flatten()
            .filter(|it| it.has_data())
            .peekable();
        holders.peek().is_some() && holders.all(|it| it.cookie != cookie)
    }

    /// The version that last ran on each pod's volume, from the agents that respond.
    pub(crate) async fn versions(&self, replicas: u32) -> Vec<(String, String)> {
        let reports = (0..replicas).map(|ordinal| report(&self.reader, &self.names, ordinal));
        let reports = futures::future::join_all(reports)
            .await
            .into_iter()
            .flatten();
        reports
            .filter(AgentReport::has_data)
            .map(|it| (self.names.pod(it.ordinal), it.record.version))
            .collect()
    }

    /// The declared definitions in which the cluster differs, according to the first node that responds.
    pub(crate) async fn live_settings(&self, values: &Values) -> Option<Vec<LiveSetting>> {
        let declared = topology::declared(values);
        let ids = declared.keys().cloned().collect();
        for ordinal in 0..values.replicas {
            let address = &self.names.address(ordinal, MANAGEMENT_PORT);
            if let Ok((found, bookkeeping)) = tokio::try_join!(
                self.reader.objects(address, &ids),
                self.reader.bookkeeping(address)
            ) {
                let found = without_secrets(&self.credentials, found);
                return Some(of_cluster(&declared, &found, &bookkeeping));
            }
        }
        None
    }

    pub(crate) async fn read(
        &self,
        kubernetes: &kubernetes::Client,
        ordinal: u32,
        read: &PodQuery,
    ) -> Result<Answer, Error> {
        let (client, address) = (&self.reader, &self.names.address(ordinal, MANAGEMENT_PORT));
        Ok(match read {
            PodQuery::Report => {
                Answer::Report(Box::new(self.verified_report(ordinal, address).await?))
            }
            PodQuery::Inspect(inspection) => {
                Box::pin(self.inspect(kubernetes, ordinal, inspection)).await?
            }
            PodQuery::Queues => Answer::Queues(client.queue_placement(address).await?),
            PodQuery::Depths => Answer::Queues(client.classic_queue_depths(address).await?),
            PodQuery::Definitions => Answer::Definitions(without_secrets(
                &self.credentials,
                client.definitions(address).await?,
            )),
            PodQuery::Flags => Answer::Flags(client.feature_flags(address).await?),
            PodQuery::Deprecated => Answer::Names(
                [
                    client.deprecated_features_in_use(address).await?,
                    client.deprecated_client_features(address).await?,
                ]
                .concat(),
            ),
            PodQuery::Critical => Answer::Names(client.quorum_critical(address).await?),
            PodQuery::Voters(vhost, queue) => {
                Answer::Names(client.voters(address, vhost, queue).await?)
            }
            PodQuery::StreamReplicas(vhost, stream) => {
                let output = self
                    .run(
                        kubernetes,
                        ordinal,
                        CliCommand::StreamStatus(vhost.clone(), stream.clone()).arguments(),
                    )
                    .await?;
                let rows: Vec<Value> = serde_json::from_str(&output)?;
                // Skip the rows that do not parse, because a replica that is down has no offset.
                Answer::StreamReplicas(
                    rows.into_iter()
                        .filter_map(|row| serde_json::from_value(row).ok())
                        .collect(),
                )
            }
        })
    }

    pub(crate) async fn write(
        &self,
        kubernetes: &kubernetes::Client,
        ordinal: u32,
        write: &PodCommand,
    ) -> Result<(), Error> {
        let (client, address) = (&self.writer, &self.names.address(ordinal, MANAGEMENT_PORT));
        match write {
            PodCommand::Order(order) => self
                .reader
                .post(
                    &self.names.address(ordinal, AGENT_PORT),
                    &["orders"],
                    &json!(order),
                )
                .await
                .map(drop),
            PodCommand::Cli(command) => self
                .run(kubernetes, ordinal, command.arguments())
                .await
                .map(drop),
            PodCommand::Declare(id, fields) => {
                declare(client, &self.credentials, address, id, fields.clone()).await
            }
            PodCommand::Act(AdditionalPodCommand::RecordLoss { pod, cause, queues }) => {
                let recorded = loss::record(kubernetes, &self.full_name, pod, cause, queues).await;
                recorded.map_err(|error| Error::Unreachable {
                    why: error.to_string(),
                })
            }
            PodCommand::Delete(id) => client.delete(address, id).await,
            PodCommand::DeleteIfEmpty(vhost, queue) => {
                client.delete_empty_queue(address, vhost, queue).await
            }
            PodCommand::AddReplica(vhost, queue, node) => {
                client.add_replica(address, vhost, queue, node).await
            }
            PodCommand::RemoveReplica(vhost, queue, node) => {
                client.remove_replica(address, vhost, queue, node).await
            }
            PodCommand::EnableFlag(name) => client.enable_feature_flag(address, name).await,
            PodCommand::Rebalance => client.rebalance(address).await,
        }
    }

    /// Reads an agent's report, and checks that the hook can log in too. The agent logs in over
    /// loopback, so a setting can admit the agent and still reject the hook.
    async fn verified_report(&self, ordinal: u32, address: &str) -> Result<AgentReport, Error> {
        let mut report = report(&self.reader, &self.names, ordinal).await?;
        if report.server.is_some()
            && let Err(error) = self.reader.get::<Value>(address, &["whoami"], &[]).await
        {
            (report.server, report.is_locked_out) = (None, error.status() == Some(401));
        }
        Ok(report)
    }

    async fn inspect(
        &self,
        kubernetes: &kubernetes::Client,
        ordinal: u32,
        inspection: &AdditionalPodQuery,
    ) -> Result<Answer, Error> {
        let (client, address) = (&self.reader, &self.names.address(ordinal, MANAGEMENT_PORT));
        let count = |expression: &'static str| async move {
            let arguments = ["rabbitmqctl", "eval", expression].map(str::to_owned);
            parse_count(&self.run(kubernetes, ordinal, arguments.into()).await?)
        };
        Ok(match inspection {
            AdditionalPodQuery::Bookkeeping => {
                Answer::Definitions(client.bookkeeping(address).await?)
            }
            AdditionalPodQuery::Objects(ids) => Answer::Definitions(without_secrets(
                &self.credentials,
                client.objects(address, ids).await?,
            )),
            AdditionalPodQuery::Bindings(queues) => {
                Answer::Definitions(client.bindings_to(address, queues, |_| true).await?)
            }
            AdditionalPodQuery::BusyQueues => Answer::Queues(client.busy_queues(address).await?),
            AdditionalPodQuery::UnsynchronizedQueues => {
                Answer::Names(client.mirror_sync_critical(address).await?)
            }
            AdditionalPodQuery::RetainedMessages => count(cli::COUNT_RETAINED).await?,
            AdditionalPodQuery::UncoordinatedNodes => count(cli::COUNT_UNCOORDINATED).await?,
            AdditionalPodQuery::StopObstacles => count(cli::COUNT_CRITICAL).await?,
            AdditionalPodQuery::AccessAttempts => return Err(unsupported()),
        })
    }

    /// Returns warnings that do not fail an upgrade: alarms, and a `guest` user with the default
    /// password.
    pub(crate) async fn warnings(&self) -> Vec<String> {
        let address = &self.names.address(0, MANAGEMENT_PORT);
        let server = server(&self.reader, address).await.unwrap_or_default();
        let alarm = health::alarm(&server).map(|alarm| format!("the cluster {alarm}"));
        let guest = self
            .reader
            .get(address, &["users", "guest"], &[])
            .await
            .unwrap_or_default();
        let guest = passwords::matches(&guest, &"guest".into()).then(|| {
            "the user guest has its default password and can log in from anywhere; run `rabbitmqctl delete_user guest`".to_owned()
        });
        alarm.into_iter().chain(guest).collect()
    }

    async fn run(
        &self,
        kubernetes: &kubernetes::Client,
        ordinal: u32,
        arguments: Vec<String>,
    ) -> Result<String, Error> {
        let pod = self.names.pod(ordinal);
        let output = kubernetes
            .exec(&pod, CONTAINER, &arguments, WRITE_TIMEOUT)
            .await;
        let output = output.map_err(|error| Error::Unreachable {
            why: error.unanswered().why,
        })?;
        let Some(failure) = output.failure else {
            return Ok(output.stdout);
        };
        let words: Vec<_> = output.stderr.split_whitespace().take(40).collect();
        let reason = if words.is_empty() {
            failure
        } else {
            words.join(" ")
        };
        Err(Error::Invalid {
            why: format!("{} failed: {reason}", arguments[..2].join(" ")),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_count_of_zero_is_empty() {
        for (output, expected) in [
            ("0\n", &[][..]),
            ("7\n", &["7"]),
            ("unknown\n", &[UNKNOWN_COUNT]),
        ] {
            assert!(matches!(parse_count(output), Ok(Answer::Names(names)) if names == expected));
        }
        assert!(parse_count("").is_err());
    }
}
