//! Sends the operations' reads and writes to a pod's agent, management API or CLI tools.

use std::time::Duration;

use midships_client_kubernetes as kubernetes;
use midships_client_rabbitmq::definitions::{Definitions, Id};
use midships_client_rabbitmq::{Client, Error, INTERNAL_USER, passwords};
use midships_model::rabbitmq::{AGENT_PORT, MANAGEMENT_PORT};
use midships_operations_rabbitmq::agent::{Report, Server};
use midships_operations_rabbitmq::cli::Cli;
use midships_operations_rabbitmq::topology::MATCHES_SECRET;
use midships_operations_rabbitmq::{Answer, Names, Read, Write};
use secrecy::{ExposeSecret, SecretString};
use serde_json::{Value, json};

use super::credentials::Credentials;

/// A node responds slowly while it tries to reach a member that is down.
pub const READ_TIMEOUT: Duration = Duration::from_secs(30);
/// A node aborts a membership change when its client disconnects, so this exceeds the node's own timeouts.
const WRITE_TIMEOUT: Duration = Duration::from_mins(3);
const CONTAINER: &str = "rabbitmq";

/// Reads a server's version and members.
pub async fn server(client: &Client, address: &str) -> Result<Server, Error> {
    let (overview, members) = tokio::try_join!(client.overview(address), client.nodes(address))?;
    let server = Server {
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
pub async fn report(client: &Client, names: &Names, ordinal: u32) -> Result<Report, Error> {
    let report: Report = client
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

/// The pods of one release.
#[derive(Debug)]
pub struct Nodes {
    pub names: Names,
    reader: Client,
    writer: Client,
    credentials: Credentials,
}

fn uris(secret: &SecretString) -> Value {
    match secret
        .expose_secret()
        .split_whitespace()
        .collect::<Vec<_>>()
        .as_slice()
    {
        [single] => json!(single),
        several => json!(several),
    }
}

impl Nodes {
    pub fn new(names: Names, credentials: Credentials) -> Result<Self, Error> {
        let client =
            |timeout| Client::new(INTERNAL_USER, credentials.hook_password.clone(), timeout);
        Ok(Self {
            names,
            reader: client(READ_TIMEOUT)?,
            writer: client(WRITE_TIMEOUT)?,
            credentials,
        })
    }

    pub async fn read(
        &self,
        kubernetes: &kubernetes::Client,
        ordinal: u32,
        read: &Read,
    ) -> Result<Answer, Error> {
        let (client, address) = (&self.reader, &self.names.address(ordinal, MANAGEMENT_PORT));
        Ok(match read {
            Read::Report => Answer::Report(Box::new(report(client, &self.names, ordinal).await?)),
            Read::Queues => Answer::Queues(client.queue_placement(address).await?),
            Read::Depths => Answer::Queues(client.classic_queue_depths(address).await?),
            Read::Definitions => {
                Answer::Definitions(self.without_secrets(client.definitions(address).await?))
            }
            Read::Flags => Answer::Flags(client.feature_flags(address).await?),
            Read::Deprecated => Answer::Names(client.deprecated_features_in_use(address).await?),
            Read::Critical => Answer::Names(client.quorum_critical(address).await?),
            Read::Voters(vhost, queue) => {
                Answer::Names(client.voters(address, vhost, queue).await?)
            }
            Read::StreamReplicas(vhost, stream) => {
                let output = self
                    .run(
                        kubernetes,
                        ordinal,
                        &Cli::StreamStatus(vhost.clone(), stream.clone()),
                    )
                    .await?;
                let rows: Vec<Value> = serde_json::from_str(&output)?;
                // A replica that is down has no offset.
                Answer::StreamReplicas(
                    rows.into_iter()
                        .filter_map(|row| serde_json::from_value(row).ok())
                        .collect(),
                )
            }
        })
    }

    pub async fn write(
        &self,
        kubernetes: &kubernetes::Client,
        ordinal: u32,
        write: &Write,
    ) -> Result<(), Error> {
        let (client, address) = (&self.writer, &self.names.address(ordinal, MANAGEMENT_PORT));
        match write {
            Write::Order(order) => self
                .reader
                .post(
                    &self.names.address(ordinal, AGENT_PORT),
                    &["orders"],
                    &json!(order),
                )
                .await
                .map(drop),
            Write::Cli(command) => self.run(kubernetes, ordinal, command).await.map(drop),
            Write::Declare(id, fields) => self.declare(address, id, fields.clone()).await,
            Write::Delete(id) => client.delete(address, id).await,
            Write::DeleteIfEmpty(vhost, queue) => {
                client.delete_empty_queue(address, vhost, queue).await
            }
            Write::AddReplica(vhost, queue, node) => {
                client.add_replica(address, vhost, queue, node).await
            }
            Write::RemoveReplica(vhost, queue, node) => {
                client.remove_replica(address, vhost, queue, node).await
            }
            Write::EnableFlag(name) => client.enable_feature_flag(address, name).await,
            Write::Rebalance => client.rebalance(address).await,
        }
    }

    async fn declare(&self, address: &str, id: &Id, mut fields: Value) -> Result<(), Error> {
        match (id, self.credentials.declared.get(id)) {
            (Id::User(_), Some(password)) => passwords::set(&mut fields, password),
            (Id::Upstream(..), Some(uri)) => fields["value"]["uri"] = uris(uri),
            _ => {}
        }
        if let Some(fields) = fields.as_object_mut() {
            fields.remove(MATCHES_SECRET);
        }
        self.writer
            .declare(address, id, &fields)
            .await
            .map_err(|error| Error::Invalid {
                why: match (id, error.status()) {
                    // The server's message can quote the URI with its password.
                    (Id::Upstream(..), Some(status)) => {
                        format!("{id}: HTTP {status}; check its settings and the URI in its Secret")
                    }
                    _ => format!("{id}: {error}"),
                },
            })
    }

    /// Replaces password hashes and URIs with whether they match their Secrets.
    fn without_secrets(&self, mut definitions: Definitions) -> Definitions {
        for (id, fields) in &mut definitions {
            let secret = self.credentials.declared.get(id);
            match id {
                Id::User(_) => {
                    let matches =
                        secret.is_some_and(|password| passwords::matches(fields, password));
                    *fields = json!({"tags": fields["tags"], MATCHES_SECRET: matches});
                }
                Id::Upstream(..) => {
                    let uri = fields["value"]
                        .as_object_mut()
                        .and_then(|settings| settings.remove("uri"));
                    fields[MATCHES_SECRET] = Value::Bool(uri == secret.map(uris));
                }
                _ => {}
            }
        }
        definitions
    }

    async fn run(
        &self,
        kubernetes: &kubernetes::Client,
        ordinal: u32,
        command: &Cli,
    ) -> Result<String, Error> {
        let (pod, arguments) = (self.names.pod(ordinal), command.arguments());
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
