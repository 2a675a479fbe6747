//! Lists the client connections of all servers.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use midships_answers::{
    Column, Problem, QueryResult, or_nothing, table, table_with_optional, with_problems,
};
use serde::Serialize;

use crate::TargetServers;
use crate::ask::{AddressedQueries, QuerySession, QueryTransport};
use crate::figures;
use crate::landscape::DiscoveredTopology;
use crate::query::Query;
use crate::reading::{number, read, text};

/// The connections of clients to all servers.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Clients {
    /// The connections grouped by host, name and kind, largest group first.
    pub totals: Vec<ConnectionTotals>,
    /// The connections, by descending output buffer size and then by descending idle time.
    pub connections: Vec<ClientConnection>,
    /// The total number of connections, including those beyond the limit.
    pub number: usize,
    /// The queries that failed.
    pub problems: Vec<Problem>,
}

/// The totals of the connections that share a host, a name and a kind.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ConnectionTotals {
    /// The client's host, without the port.
    pub host: String,
    /// The name set with `CLIENT SETNAME`.
    pub name: Option<String>,
    /// The kind of these connections.
    pub kind: ConnectionKind,
    /// The number of connections across all servers.
    pub connections: u64,
    /// The longest idle time among them.
    pub longest_idle_seconds: u64,
    /// The total size of their output buffers.
    pub output_bytes: u64,
}

/// The kind of a connection, from its flags in `CLIENT LIST`.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum ConnectionKind {
    /// A regular client.
    Client,
    /// A Pub/Sub subscriber.
    Subscriber,
    /// A client in a blocking command, such as `BLPOP`.
    Blocked,
    /// A client in `MONITOR` mode.
    Monitor,
    /// The replication link from a replica.
    Replica,
    /// The replication link to the server's master.
    Master,
}

/// One connection, from a line of `CLIENT LIST`.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ClientConnection {
    /// The address of the server.
    pub server: String,
    /// The client ID on that server.
    pub number: u64,
    /// The client's address and port.
    pub address: String,
    /// The name set with `CLIENT SETNAME`.
    pub name: Option<String>,
    /// The authenticated ACL user, since Redis 6.
    pub user: Option<String>,
    /// The kind of the connection.
    pub kind: ConnectionKind,
    /// The age of the connection.
    pub age_seconds: u64,
    /// The time since its last command.
    pub idle_seconds: u64,
    /// The selected database.
    pub database: u64,
    /// The command that it sent last.
    pub last_command: Option<String>,
    /// The bytes in its query buffer, which have been read but not yet executed.
    pub input_bytes: u64,
    /// The bytes in its output buffers.
    pub output_bytes: u64,
    /// The name and version of the client library, since Redis 7.2.
    pub library: Option<String>,
}

impl Clients {
    /// Lists the connections of all servers, and keeps the first `limit`.
    pub async fn ask<S: QueryTransport>(servers: &S, scope: &TargetServers, limit: usize) -> Self {
        let asking = QuerySession::new(servers);
        let landscape = DiscoveredTopology::ask(&asking, scope).await;
        let mut problems: Vec<Problem> = landscape.silent.values().cloned().collect();
        let servers: Vec<_> = landscape.with_keys().collect();
        let questions: Vec<AddressedQueries> = servers
            .iter()
            .map(|found| {
                (
                    found.reached.clone(),
                    vec![Query::OwnClient, Query::Clients],
                )
            })
            .collect();
        let mut connections = Vec::new();
        for (found, answers) in servers.iter().zip(asking.all(&questions).await) {
            let of_server = answers.and_then(|answers| {
                let mut answers = answers.into_iter();
                let own = read(found.address(), answers.next(), "a client ID", number)?;
                let lines = read(found.address(), answers.next(), "CLIENT LIST output", text)?;
                Ok(tabulate(found.address(), &lines, own))
            });
            match of_server {
                Ok(of_server) => connections.extend(of_server),
                Err(problem) => problems.push(problem),
            }
        }
        let totals = totals(&connections);
        let number = connections.len();
        connections.sort_by_key(|one| (Reverse(one.output_bytes), Reverse(one.idle_seconds)));
        connections.truncate(limit);
        Self {
            totals,
            connections,
            number,
            problems,
        }
    }
}

/// Parses `CLIENT LIST` output, without the connection whose ID is `own`.
#[must_use]
pub fn tabulate(server: &str, lines: &str, own: i64) -> Vec<ClientConnection> {
    let connections = lines.lines().map(|line| parse_line(server, line));
    let own = u64::try_from(own).unwrap_or_default();
    connections.filter(|one| one.number != own).collect()
}

/// Parses a line such as `id=3 addr=127.0.0.1:4711 name=`. Fields that a version lacks are empty or
/// zero.
fn parse_line(server: &str, line: &str) -> ClientConnection {
    let pairs = line.split(' ').filter_map(|pair| pair.split_once('='));
    let fields: BTreeMap<&str, &str> = pairs.collect();
    let word = |key: &str| {
        let word = fields.get(key).filter(|word| !word.is_empty());
        word.map(|word| (*word).to_owned())
    };
    let number = |key: &str| fields.get(key).and_then(|text| text.parse().ok());
    let library = word("lib-name").map(|name| match word("lib-ver") {
        Some(version) => format!("{name} {version}"),
        None => name,
    });
    ClientConnection {
        server: server.to_owned(),
        number: number("id").unwrap_or_default(),
        address: word("addr").unwrap_or_default(),
        name: word("name"),
        user: word("user"),
        kind: kind(fields.get("flags").copied().unwrap_or_default()),
        age_seconds: number("age").unwrap_or_default(),
        idle_seconds: number("idle").unwrap_or_default(),
        database: number("db").unwrap_or_default(),
        last_command: word("cmd").filter(|command| command != "NULL"),
        input_bytes: number("qbuf").unwrap_or_default(),
        // The fixed output buffer (`obl`) plus its overflow list (`omem`).
        output_bytes: number("omem").unwrap_or_default() + number("obl").unwrap_or_default(),
        library,
    }
}

/// Classifies a connection by its flags.
fn kind(flags: &str) -> ConnectionKind {
    let letters = [
        ('S', ConnectionKind::Replica),
        ('M', ConnectionKind::Master),
        ('O', ConnectionKind::Monitor),
        ('b', ConnectionKind::Blocked),
        ('P', ConnectionKind::Subscriber),
    ];
    let found = letters
        .into_iter()
        .find(|(letter, _)| flags.contains(*letter));
    found.map_or(ConnectionKind::Client, |(_, kind)| kind)
}

fn totals(connections: &[ClientConnection]) -> Vec<ConnectionTotals> {
    let mut totals: BTreeMap<(&str, Option<&String>, ConnectionKind), ConnectionTotals> =
        BTreeMap::new();
    for one in connections {
        let host = one
            .address
            .rsplit_once(':')
            .map_or(&*one.address, |(host, _)| host);
        let key = (host, one.name.as_ref(), one.kind);
        let total = totals.entry(key).or_insert_with(|| ConnectionTotals {
            host: host.to_owned(),
            name: one.name.clone(),
            kind: one.kind,
            connections: 0,
            longest_idle_seconds: 0,
            output_bytes: 0,
        });
        total.connections += 1;
        total.longest_idle_seconds = total.longest_idle_seconds.max(one.idle_seconds);
        total.output_bytes = total.output_bytes.saturating_add(one.output_bytes);
    }
    let mut totals: Vec<ConnectionTotals> = totals.into_values().collect();
    totals.sort_by_key(|total| Reverse(total.connections));
    totals
}

impl ConnectionKind {
    fn word(self) -> &'static str {
        match self {
            Self::Client => "client",
            Self::Subscriber => "subscriber",
            Self::Blocked => "blocked",
            Self::Monitor => "monitor",
            Self::Replica => "replica",
            Self::Master => "master",
        }
    }
}

impl QueryResult for Clients {
    fn text(&self) -> String {
        let columns = [
            Column::Text("HOST"),
            Column::Text("NAME"),
            Column::Text("KIND"),
            Column::Number("CONNECTIONS"),
            Column::Number("MAX IDLE"),
            Column::Number("OUTPUT"),
        ];
        let rows = self.totals.iter().map(|total| {
            [
                total.host.clone(),
                or_nothing(total.name.as_ref()),
                total.kind.word().to_owned(),
                total.connections.to_string(),
                figures::time(total.longest_idle_seconds),
                figures::bytes(total.output_bytes),
            ]
        });
        let totals = table(columns, &rows.collect::<Vec<_>>());
        let columns = [
            Column::Text("SERVER"),
            Column::Text("ADDRESS"),
            Column::Text("NAME"),
            Column::Text("USER"),
            Column::Text("KIND"),
            Column::Number("DB"),
            Column::Number("AGE"),
            Column::Number("IDLE"),
            Column::Number("INPUT"),
            Column::Number("OUTPUT"),
            Column::Text("LAST COMMAND"),
            Column::Text("LIBRARY"),
        ];
        let rows: Vec<_> = self.connections.iter().map(row).collect();
        let told = self.connections.len();
        let end = if told < self.number {
            format!(
                "\nshowing {told} of {}; raise --limit to see more\n",
                self.number
            )
        } else {
            String::new()
        };
        let connections = table_with_optional(
            columns,
            &rows,
            &["USER", "KIND", "OUTPUT", "AGE", "DB", "INPUT", "LIBRARY"],
        );
        let text = format!("{totals}\n{connections}{end}");
        with_problems(text, &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}

fn row(one: &ClientConnection) -> [String; 12] {
    [
        one.server.clone(),
        one.address.clone(),
        or_nothing(one.name.as_ref()),
        or_nothing(one.user.as_ref()),
        one.kind.word().to_owned(),
        one.database.to_string(),
        figures::time(one.age_seconds),
        figures::time(one.idle_seconds),
        figures::bytes(one.input_bytes),
        figures::bytes(one.output_bytes),
        or_nothing(one.last_command.as_ref()),
        or_nothing(one.library.as_ref()),
    ]
}
