//! Closes Redis client connections, kills a running script, or ends a pause.
//!
//! A busy server refuses `INFO`, so servers are not discovered: the caller names each one. The
//! command is sent on the same connection as the preview, so a client ID cannot refer to a
//! different client after a server restart.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

use futures::future::{LocalBoxFuture, join_all};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_answers::{Column, printable, table};
use midships_client_kubernetes::UserFacingError;
use midships_client_kubernetes::caller::Result;
use midships_client_kubernetes::fields::component_of;
use midships_client_redis::connection::add;
use midships_client_redis::{CallError, Connection};
use midships_questions_redis::clients::{ClientConnection, ConnectionKind, tabulate};
use redis::{Pipeline, Value};
use serde::Serialize;
use serde_json::json;

use crate::write::Preview;

/// A server that delays a trivial script for this long counts as paused. A wrong guess only costs a
/// needless `CLIENT UNPAUSE`.
const PAUSED_AFTER: Duration = Duration::from_secs(2);
/// How many rows of a preview are printed.
const SHOWN: usize = 30;

/// The kind of Redis activity to stop.
#[derive(Clone, Debug)]
pub enum Intervention {
    /// Close the client connections that match the selector.
    KillClient(ClientSelector),
    /// Kill the scripts and functions that block their server.
    KillScript,
    /// End a `CLIENT PAUSE … WRITE`.
    Unpause,
}

/// Selects connections. All fields that are set must match.
#[derive(Clone, Debug, Default)]
pub struct ClientSelector {
    /// The client's `IP` or `IP:PORT`.
    pub address: Option<String>,
    /// The name from `CLIENT SETNAME`.
    pub name: Option<String>,
    /// The ACL user.
    pub user: Option<String>,
}

impl ClientSelector {
    fn matches(&self, client: &ClientConnection) -> bool {
        let is_at = |address: &String| {
            *address == client.address
                || ip(client).is_some_and(|ip| address.trim_matches(['[', ']']).parse() == Ok(ip))
        };
        self.address.as_ref().is_none_or(is_at)
            && (self.name.is_none() || self.name == client.name)
            && (self.user.is_none() || self.user == client.user)
    }
}

fn ip(client: &ClientConnection) -> Option<IpAddr> {
    let (host, _) = client.address.rsplit_once(':')?;
    Some(
        host.trim_matches(['[', ']'])
            .parse::<IpAddr>()
            .ok()?
            .to_canonical(),
    )
}

/// The release's own connections and pauses, which `kill-client` and `unpause` must leave alone.
/// Replication links are always left alone, even with the default value, which protects nothing
/// else.
#[derive(Debug, Default)]
pub struct ProtectedClients {
    is_on: bool,
    /// The IPs of the release's pods. `jobs` is the subset that belongs to Jobs.
    pods: BTreeSet<IpAddr>,
    jobs: BTreeSet<IpAddr>,
    terminating: BTreeSet<String>,
}

impl ProtectedClients {
    /// Protects the connections of Sentinels, and of all processes in the release's `pods`.
    #[must_use]
    pub fn of(pods: &[Pod]) -> Self {
        let mut own = Self {
            is_on: true,
            ..Self::default()
        };
        // Skip HAProxy, because applications connect through it. Skip finished pods, because an
        // application may have their IP by now.
        for pod in pods
            .iter()
            .filter(|pod| component_of(&pod.metadata).as_deref() != Some("haproxy"))
        {
            let status = pod
                .status
                .iter()
                .filter(|status| !matches!(status.phase.as_deref(), Some("Succeeded" | "Failed")));
            let ips = status
                .flat_map(|status| status.pod_ips.iter().flatten())
                .filter_map(|it| it.ip.parse::<IpAddr>().ok());
            // Protect the loopback addresses too, because sidecars and port-forwarding connect from
            // within a pod.
            let loopback: [IpAddr; 2] = [Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()];
            own.pods.extend(ips.clone().chain(loopback));
            own.jobs
                .extend(ips.filter(|_| pod.labels().contains_key("job-name")));
            own.terminating.extend(
                pod.metadata
                    .deletion_timestamp
                    .as_ref()
                    .map(|_| pod.name_any()),
            );
        }
        own
    }

    /// Protects only what no operator may end: replication links, and the pause of a switchover.
    #[must_use]
    pub fn essential(self) -> Self {
        Self {
            terminating: self.terminating,
            ..Self::default()
        }
    }

    fn reason_to_skip(&self, client: &ClientConnection) -> Option<&'static str> {
        if matches!(
            client.kind,
            ConnectionKind::Replica | ConnectionKind::Master
        ) {
            return Some("is a replication link, which is never closed");
        }
        // A server's own pod connects through the Unix socket, so it has no IP.
        let is_own = ip(client).is_none_or(|ip| self.pods.contains(&ip))
            || client
                .name
                .as_ref()
                .is_some_and(|name| name.starts_with("sentinel-"));
        (self.is_on && is_own).then_some(
            "belongs to a Sentinel or to the release's own pods; to close it, pass --include-own",
        )
    }

    /// Why the server's pause may be the release's own. A terminating master pauses writes so that
    /// its switchover loses none, and a backup Job pauses them so that the shards are consistent.
    fn reason_for_pause(&self, server: &str, clients: &[ClientConnection]) -> Option<&'static str> {
        let pod = server.split(':').next().unwrap_or_default();
        if self.terminating.contains(pod) {
            return Some(
                "is terminating, and would lose the writes that it accepted; wait until it has stopped",
            );
        }
        (clients.iter().filter_map(ip))
            .any(|ip| self.jobs.contains(&ip))
            .then_some("serves a Job of the release, whose pause ends by itself; wait, or pass --include-own")
    }
}

/// A connection, script or pause to end, with the Redis command that ends it.
#[derive(Debug, Serialize)]
struct PlannedCommand {
    server: String,
    description: String,
    command: Vec<String>,
}

/// The Redis commands that will close connections, kill scripts or end pauses, before they are
/// sent.
#[derive(Debug)]
pub struct InterventionPlan {
    /// The wording for messages: the Event's reason, the summary's verb, and the plural noun for
    /// the targets.
    words: [&'static str; 3],
    servers: Vec<(Connection, Vec<PlannedCommand>)>,
    /// One message for each server or connection that is skipped, with the reason.
    skipped: Vec<String>,
}

/// Opens a new connection to a server.
pub type Connect<'a> = &'a dyn Fn(&'a str) -> LocalBoxFuture<'a, Result<Connection, CallError>>;

/// The targets found on one server, and the messages about those that are skipped.
type ServerFindings = (Vec<PlannedCommand>, Vec<String>);

impl Intervention {
    /// Connects to `servers`, and finds the connections, scripts or pauses to end. Changes nothing.
    pub fn plan<'a>(
        &'a self,
        servers: &'a [String],
        connect: Connect<'a>,
        protection: &'a ProtectedClients,
    ) -> LocalBoxFuture<'a, InterventionPlan> {
        let examine = move |name: &'a String| async move {
            let mut connection = connect(name)
                .await
                .map_err(|error| explain(name, name, &error))?;
            match self
                .examine(name, &mut connection, connect, protection)
                .await
            {
                Ok(findings) => Ok((connection, findings)),
                Err(error) => Err(explain(name, connection.address(), &error)),
            }
        };
        let words = match self {
            Self::KillClient(_) => ["KillClient", "Close", "client connections"],
            Self::KillScript => ["KillScript", "Kill", "running scripts or functions"],
            Self::Unpause => ["Unpause", "End", "write pauses"],
        };
        Box::pin(async move {
            let mut plan = InterventionPlan {
                words,
                servers: Vec::new(),
                skipped: Vec::new(),
            };
            let distinct: BTreeSet<_> = servers.iter().collect();
            for result in join_all(distinct.into_iter().map(examine)).await {
                match result {
                    Ok((connection, (targets, skipped))) => {
                        plan.servers
                            .extend((!targets.is_empty()).then_some((connection, targets)));
                        plan.skipped.extend(skipped);
                    }
                    Err(why) => plan.skipped.push(why),
                }
            }
            plan
        })
    }

    async fn examine<'a>(
        &self,
        server: &'a str,
        connection: &mut Connection,
        connect: Connect<'a>,
        protection: &ProtectedClients,
    ) -> Result<ServerFindings, CallError> {
        let (mut targets, mut skipped) = ServerFindings::default();
        let mut target = |description: String, command: &[&str]| {
            targets.push(PlannedCommand {
                server: server.to_owned(),
                description: printable(description),
                command: command.iter().map(|word| (*word).to_owned()).collect(),
            });
        };
        match self {
            Self::KillClient(selector) => {
                for client in clients(server, connection)
                    .await?
                    .iter()
                    .filter(|client| selector.matches(client))
                {
                    let [name, user] =
                        [&client.name, &client.user].map(|it| it.as_deref().unwrap_or("-"));
                    let description = format!("{} (name {name}, user {user})", client.address);
                    match protection.reason_to_skip(client) {
                        Some(why) => {
                            skipped.push(printable(format!("{server}: {description} {why}")));
                        }
                        None => target(
                            description,
                            &["CLIENT", "KILL", "ID", &client.number.to_string()],
                        ),
                    }
                }
            }
            Self::KillScript => match connection.ask(&["PING"]).await {
                Err(CallError::Refused { refusal, .. })
                    if refusal.code == "BUSY" && refusal.text.contains(" KILL") =>
                {
                    let kind = if refusal.text.contains("FUNCTION KILL") {
                        "FUNCTION"
                    } else {
                        "SCRIPT"
                    };
                    target(
                        format!("a {} blocks the server", kind.to_lowercase()),
                        &[kind, "KILL"],
                    );
                }
                response => drop(response?),
            },
            Self::Unpause => {
                let clients = clients(server, connection).await?;
                let blocked = clients
                    .iter()
                    .filter(|client| client.kind == ConnectionKind::Blocked)
                    .count();
                if !is_paused(connect(server).await?).await {
                    return Ok(ServerFindings::default());
                }
                if let Some(why) = protection.reason_for_pause(server, &clients) {
                    skipped.push(format!("{server} {why}"));
                } else {
                    target(
                        format!("writes appear to be paused, and {blocked} clients are blocked"),
                        &["CLIENT", "UNPAUSE"],
                    );
                }
            }
        }
        Ok((targets, skipped))
    }
}

/// Detects a write pause with a trivial script. Most Redis versions do not report a pause, but all
/// delay scripts during one. The script may block the connection, so this function consumes it.
async fn is_paused(mut connection: Connection) -> bool {
    let response = tokio::time::timeout(PAUSED_AFTER, connection.ask(&["EVAL", "return 1", "0"]));
    // Treat an error as a pause too: if `EVAL` is disabled, a pause cannot be ruled out.
    !matches!(response.await, Ok(Ok(_)))
}

async fn clients(
    server: &str,
    connection: &mut Connection,
) -> Result<Vec<ClientConnection>, CallError> {
    let own = match connection.ask(&["CLIENT", "ID"]).await? {
        Value::Int(id) => id,
        _ => 0,
    };
    Ok(tabulate(
        server,
        &connection.text(&["CLIENT", "LIST"]).await?,
        own,
    ))
}

/// Formats an error with advice on how to fix it. `address` is the server's address as it appears
/// in `error`.
fn explain(server: &str, address: &str, error: &CallError) -> String {
    let advice = match error {
        CallError::Refused { refusal, .. } if refusal.code == "BUSY" => {
            "; run `redis kill-script` first"
        }
        CallError::NoAnswer { .. } => {
            "; no command ends `CLIENT PAUSE … ALL` or a slow built-in command, so wait or restart the server"
        }
        _ => "",
    };
    printable(format!("{server} {}{advice}", error.after_address(address)))
}

impl InterventionPlan {
    /// Describes the planned commands without running them.
    ///
    /// # Errors
    /// When there is nothing to do, but something was skipped.
    pub fn preview(&self) -> Result<Preview> {
        let targets: Vec<_> = self
            .servers
            .iter()
            .flat_map(|(_, targets)| targets)
            .collect();
        let skipped: Vec<_> = self
            .skipped
            .iter()
            .take(SHOWN)
            .map(|why| format!("skipped: {why}"))
            .collect();
        if targets.is_empty() && !skipped.is_empty() {
            return Err(UserFacingError::conflict(format!(
                "nothing can be changed\n{}",
                skipped.join("\n")
            )));
        }
        let [action, verb, things] = self.words;
        let summary = format!(
            "{verb} {} {things} on {} servers.",
            targets.len(),
            self.servers.len()
        );
        let rows: Vec<_> = targets
            .iter()
            .take(SHOWN)
            .map(|it| [it.server.clone(), it.description.clone()])
            .collect();
        let mut text = table([Column::Text("SERVER"), Column::Text("TARGET")], &rows);
        if targets.len() > SHOWN || self.skipped.len() > SHOWN {
            text.push_str("The list is cut off; --output json shows all.\n");
        }
        let details = json!({"targets": targets, "skipped": self.skipped});
        Ok(Preview::new(action, targets.len() as u64, summary)
            .with(text + &skipped.join("\n"), details))
    }

    /// Runs the planned commands on every server, and returns a summary. Fails if they fail on any
    /// server.
    #[must_use]
    pub fn apply(&self) -> LocalBoxFuture<'_, Result<String>> {
        Box::pin(async move {
            let (mut done, mut gone, mut failures) = (0, 0, Vec::new());
            for (connection, targets) in &self.servers {
                let mut commands = Pipeline::new();
                for target in targets {
                    add(
                        &mut commands,
                        &target
                            .command
                            .iter()
                            .map(String::as_str)
                            .collect::<Vec<_>>(),
                    );
                }
                let server = targets.first().map_or("", |target| &target.server);
                let responses = connection.send(&commands).await.unwrap_or_else(|error| {
                    failures.push(explain(server, connection.address(), &error));
                    Vec::new()
                });
                for response in responses {
                    match response {
                        Ok(Value::Int(0)) => gone += 1,
                        Ok(_) => done += 1,
                        Err(refusal) if refusal.code == "NOTBUSY" => gone += 1,
                        Err(refusal) if refusal.code == "UNKILLABLE" => failures.push(format!(
                            "{server} cannot kill a script that has written or that came from its master; wait for it, or run \
                             `SHUTDOWN NOSAVE` there, which loses the writes that are neither persisted nor replicated"
                        )),
                        Err(refusal) => failures.push(printable(format!("{server} returned an error: {refusal}"))),
                    }
                }
            }
            let result = format!("Ended {done} {}; {gone} had already ended.", self.words[2]);
            failures.dedup();
            if failures.is_empty() {
                return Ok(result);
            }
            Err(UserFacingError::unusable(format!(
                "{}\n{result}",
                failures.join("\n")
            )))
        })
    }
}

#[cfg(test)]
mod tests;
