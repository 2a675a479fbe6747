//! Read-only queries of any RabbitMQ cluster.

use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use midships_client_rabbitmq::{Client, MANAGEMENT_PORT};
use midships_questions_rabbitmq::lists::{ListedResource, ResourceListing};
use midships_questions_rabbitmq::queues::Filter;
use midships_questions_rabbitmq::{Queues, Status, TargetNodes};
use midships_questions_releases::families::rabbitmq::{TIMEOUT, connect};

use crate::kubernetes::connection::run_command;
use crate::kubernetes::lookup;
use crate::output::context::OutputFormat;
use crate::output::exit::Exit;
use crate::output::log;
use crate::output::response::print;

/// A RabbitMQ query.
#[derive(Debug, Subcommand)]
pub(crate) enum Query {
    /// Query every node, and report stopped nodes, differing member lists, partitions and alarms.
    Status(ClusterArguments),
    /// List queues and streams with type, depth, consumers, replicas and leader.
    Queues {
        /// The cluster to query
        #[command(flatten)]
        target: ClusterArguments,
        /// Show only this virtual host
        #[arg(long, value_name = "NAME")]
        vhost: Option<String>,
        /// Show only queues with this name
        #[arg(long, value_name = "NAME")]
        queue: Option<String>,
    },
    /// List client connections with their user, state and number of channels.
    Connections(ListArguments),
    /// List consumers with their queue, connection and prefetch count.
    Consumers(ListArguments),
    /// List bindings, except those of the default exchange.
    Bindings(ListArguments),
    /// List shovels with their source, destination and state.
    Shovels(ListArguments),
}

/// The options of the subcommands that print a list.
#[derive(Args, Debug)]
pub(crate) struct ListArguments {
    /// The cluster to query
    #[command(flatten)]
    target: ClusterArguments,
    /// Show only this virtual host
    #[arg(long, value_name = "NAME")]
    vhost: Option<String>,
}

/// The cluster to query, and the output format.
#[derive(Args, Debug)]
pub(crate) struct ClusterArguments {
    /// Helm release name. Pod IPs and credentials are read from Kubernetes
    #[arg(value_name = "RELEASE", required_unless_present_any = ["nodes", "release"], conflicts_with_all = ["nodes", "credentials"])]
    name: Option<String>,
    /// The same as RELEASE
    #[arg(long, value_name = "NAME", conflicts_with_all = ["name", "nodes", "credentials"])]
    release: Option<String>,
    /// Namespace of the release [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE", conflicts_with = "nodes")]
    namespace: Option<String>,
    /// Management API addresses (HTTP; comma-separated or repeated). `status` discovers the other members
    #[arg(long, value_delimiter = ',', value_parser = address, requires = "credentials", value_name = "HOST[:PORT]")]
    nodes: Vec<String>,
    /// Directory with the files `username` and `password` of a user with the `monitoring` tag
    #[arg(long, value_name = "DIRECTORY")]
    credentials: Option<PathBuf>,
    /// Output format
    #[arg(long, short, value_enum, default_value_t = OutputFormat::Text)]
    output: OutputFormat,
}

impl Query {
    /// Runs the query and prints the result.
    pub(crate) fn run(&self) -> Exit {
        let (Self::Status(target)
        | Self::Queues { target, .. }
        | Self::Connections(ListArguments { target, .. })
        | Self::Consumers(ListArguments { target, .. })
        | Self::Bindings(ListArguments { target, .. })
        | Self::Shovels(ListArguments { target, .. })) = self;
        if let Some(release) = target.name.as_ref().or(target.release.as_ref()) {
            return lookup::query_family(
                midships_model::rabbitmq::CHART,
                target.namespace.as_deref(),
                release,
                async |access| {
                    let (client, scope) = connect(access)?;
                    Ok(self.ask(&client, &scope).await)
                },
            );
        }
        let client = match client(&target.credentials.clone().unwrap_or_default()) {
            Ok(client) => client,
            Err(why) => {
                log::complain(&why);
                return Exit::Usage;
            }
        };
        run_command(async {
            Ok(self
                .ask(&client, &TargetNodes::from_addresses(&target.nodes))
                .await)
        })
    }

    async fn ask(&self, client: &Client, scope: &TargetNodes) -> Exit {
        let (kind, listing) = match self {
            Self::Status(target) => return print(&Status::ask(client, scope).await, target.output),
            Self::Queues {
                target,
                vhost,
                queue,
            } => {
                let filter = Filter {
                    vhost: vhost.clone(),
                    queue: queue.clone(),
                    limit: None,
                };
                return print(&Queues::ask(client, scope, &filter).await, target.output);
            }
            Self::Connections(listing) => (ListedResource::Connections, listing),
            Self::Consumers(listing) => (ListedResource::Consumers, listing),
            Self::Bindings(listing) => (ListedResource::Bindings, listing),
            Self::Shovels(listing) => (ListedResource::Shovels, listing),
        };
        let list = ResourceListing::ask(client, scope, kind, listing.vhost.as_deref(), usize::MAX);
        print(&list.await, listing.target.output)
    }
}

fn client(directory: &Path) -> Result<Client, String> {
    let read = |name: &str| {
        let path = directory.join(name);
        let text = std::fs::read_to_string(&path).map_err(|error| {
            format!("--credentials: cannot read {}: {error}; pass a directory with the files `username` and `password`", path.display())
        })?;
        Ok::<_, String>(text.trim_end_matches('\n').to_owned())
    };
    Client::new(&read("username")?, read("password")?.into(), TIMEOUT)
        .map_err(|error| error.to_string())
}

fn address(text: &str) -> Result<String, &'static str> {
    let text = text
        .strip_prefix("http://")
        .unwrap_or(text)
        .trim_end_matches('/');
    let authority = text.parse::<http::uri::Authority>().ok();
    match authority.filter(|authority| !authority.host().is_empty() && !text.contains(['@', ';'])) {
        Some(authority) if authority.host() == text => Ok(format!("{text}:{MANAGEMENT_PORT}")),
        Some(authority) if authority.port_u16().is_some_and(|port| port > 0) => Ok(text.to_owned()),
        _ => Err("expected HOST[:PORT] of the plain HTTP management API, such as rabbitmq:15672"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_defaults_to_the_management_port() {
        assert_eq!(address("node").unwrap(), "node:15672");
        assert_eq!(address("[::1]").unwrap(), "[::1]:15672");
        assert_eq!(address("http://node:80/").unwrap(), "node:80");
        for wrong in [
            "", ":1", "a:0", "a:x", "a:70000", "a;b", "u@a:1", "amqp://a", "a/api",
        ] {
            assert!(address(wrong).is_err(), "{wrong}");
        }
    }
}
