//! Connections, consumers, bindings and shovels.

use std::collections::BTreeMap;

use midships_answers::{
    Column, NOTHING, Problem, QueryResult, printable, table_with_optional, with_problems,
};
use midships_client_rabbitmq::Client;
use midships_client_rabbitmq::export::without_uris;
use serde::Serialize;
use serde_json::{Map, Value};

use crate::queues::{failed, require_vhost, responsive};
use crate::scope::{TargetNodes, short_name};

/// The type of object that a [`ResourceListing`] contains.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ListedResource {
    /// Client connections.
    Connections,
    /// The consumers of queues, with their connections and prefetch counts.
    Consumers,
    /// Bindings, except those of the default exchange.
    Bindings,
    /// Dynamic shovels, with their state, source and destination.
    Shovels,
}

/// A column, its key in the JSON output, and its JSON pointer in the server's response. No other part of a response is shown.
type ColumnMapping = (Column, &'static str, &'static str);

const VHOST: ColumnMapping = (Column::Text("VHOST"), "vhost", "/vhost");
const CONNECTIONS: [ColumnMapping; 9] = [
    VHOST,
    (Column::Text("NAME"), "name", "/name"),
    (Column::Text("USER"), "user", "/user"),
    (Column::Text("CLIENT"), "client", "/user_provided_name"),
    (Column::Text("PROTOCOL"), "protocol", "/protocol"),
    (Column::Text("TLS"), "tls", "/ssl"),
    (Column::Text("STATE"), "state", "/state"),
    (Column::Number("CHANNELS"), "channels", "/channels"),
    (Column::Text("NODE"), "node", "/node"),
];
const CONSUMERS: [ColumnMapping; 8] = [
    VHOST,
    (Column::Text("QUEUE"), "queue", "/queue/name"),
    (
        Column::Text("CONNECTION"),
        "connection",
        "/channel_details/connection_name",
    ),
    (Column::Text("USER"), "user", "/channel_details/user"),
    (Column::Text("TAG"), "tag", "/consumer_tag"),
    (Column::Number("PREFETCH"), "prefetch", "/prefetch_count"),
    (Column::Text("ACKS"), "acknowledges", "/ack_required"),
    (Column::Text("ACTIVE"), "active", "/active"),
];
const BINDINGS: [ColumnMapping; 6] = [
    VHOST,
    (Column::Text("EXCHANGE"), "exchange", "/source"),
    (Column::Text("DESTINATION"), "destination", "/destination"),
    (Column::Text("TYPE"), "destinationType", "/destination_type"),
    (Column::Text("ROUTING KEY"), "routingKey", "/routing_key"),
    (Column::Text("ARGUMENTS"), "arguments", "/arguments"),
];
const SHOVELS: [ColumnMapping; 5] = [
    VHOST,
    (Column::Text("NAME"), "name", "/name"),
    (Column::Text("STATE"), "state", "/state"),
    (Column::Text("SOURCE"), "source", "/src"),
    (Column::Text("DESTINATION"), "destination", "/dest"),
];

/// The result of listing the objects of one [`ListedResource`] type. In JSON, the entries are under the name of that
/// type.
#[derive(Clone, Debug, Default, Serialize)]
pub struct ResourceListing {
    #[serde(flatten)]
    entries: BTreeMap<&'static str, Vec<Map<String, Value>>>,
    problems: Vec<Problem>,
    #[serde(skip)]
    table: String,
}

impl ResourceListing {
    /// Reads up to `limit` entries from the first node that responds.
    pub async fn ask(
        client: &Client,
        scope: &TargetNodes,
        kind: ListedResource,
        vhost: Option<&str>,
        limit: usize,
    ) -> Self {
        let mut list = Self::default();
        let found = list.read(client, scope, kind, vhost, limit).await;
        let found = found.unwrap_or_else(|problem| {
            list.problems.push(problem);
            Vec::new()
        });
        list.fill(kind, found);
        list
    }

    async fn read(
        &mut self,
        client: &Client,
        scope: &TargetNodes,
        kind: ListedResource,
        vhost: Option<&str>,
        limit: usize,
    ) -> Result<Vec<Map<String, Value>>, Problem> {
        let (endpoint, _) = responsive(client, &scope.endpoints).await?;
        if let Some(vhost) = vhost {
            require_vhost(client, endpoint, vhost).await?;
        }
        let (mut found, mut is_truncated, mut statuses) = (Vec::new(), false, Vec::new());
        if kind == ListedResource::Shovels {
            // Ignore errors: without the `rabbitmq_shovel_management` plugin, this endpoint does not exist, and the
            // shovel states stay unknown.
            statuses = client
                .get(&endpoint.address, &["shovels"], &[])
                .await
                .unwrap_or_default();
        }
        let visit = |mut entry: Value| {
            if kind == ListedResource::Consumers {
                entry["vhost"] = entry["queue"]["vhost"].clone();
            }
            let is_wanted = vhost.is_none_or(|vhost| entry["vhost"] == vhost)
                && (kind != ListedResource::Bindings || entry["source"] != "")
                && (kind != ListedResource::Shovels || entry["component"] == "shovel");
            if is_wanted && found.len() == limit {
                is_truncated = true;
            } else if is_wanted {
                if kind == ListedResource::Shovels {
                    self.problems.extend(describe_shovel(&mut entry, &statuses));
                }
                found.push(kind.select(&entry));
            }
        };
        let path = if kind == ListedResource::Shovels {
            "parameters"
        } else {
            kind.name()
        };
        client
            .for_each(&endpoint.address, &[path], &[], visit)
            .await
            .map_err(|error| failed(endpoint, &error))?;
        if is_truncated {
            let why = format!(
                "is truncated; run `kubectl midships rabbitmq {}` to see all",
                kind.name()
            );
            self.problems.push(Problem::new("the list", why));
        }
        Ok(found)
    }

    fn fill(&mut self, kind: ListedResource, mut found: Vec<Map<String, Value>>) {
        found.sort_by_cached_key(|entry| {
            let cells = kind.fields().iter().map(|field| cell(entry, field));
            cells.collect::<Vec<_>>()
        });
        self.table = match kind {
            ListedResource::Connections => tabulate(CONNECTIONS, &found),
            ListedResource::Consumers => tabulate(CONSUMERS, &found),
            ListedResource::Bindings => tabulate(BINDINGS, &found),
            ListedResource::Shovels => tabulate(SHOVELS, &found),
        };
        self.entries.insert(kind.name(), found);
    }
}

impl ListedResource {
    fn name(self) -> &'static str {
        match self {
            Self::Connections => "connections",
            Self::Consumers => "consumers",
            Self::Bindings => "bindings",
            Self::Shovels => "shovels",
        }
    }

    fn fields(self) -> &'static [ColumnMapping] {
        match self {
            Self::Connections => &CONNECTIONS,
            Self::Consumers => &CONSUMERS,
            Self::Bindings => &BINDINGS,
            Self::Shovels => &SHOVELS,
        }
    }

    fn select(self, entry: &Value) -> Map<String, Value> {
        let fields = self.fields().iter();
        fields
            .map(|(_, key, pointer)| {
                (
                    (*key).to_owned(),
                    entry.pointer(pointer).cloned().unwrap_or_default(),
                )
            })
            .collect()
    }
}

fn tabulate<const N: usize>(fields: [ColumnMapping; N], entries: &[Map<String, Value>]) -> String {
    let rows = entries
        .iter()
        .map(|entry| fields.map(|field| cell(entry, &field)));
    table_with_optional(
        fields.map(|field| field.0),
        &rows.collect::<Vec<_>>(),
        &["NODE", "CHANNELS", "TLS", "PROTOCOL", "TAG"],
    )
}

fn cell(entry: &Map<String, Value>, (_, key, _): &ColumnMapping) -> String {
    match entry.get(*key).unwrap_or(&Value::Null) {
        Value::Null => NOTHING.to_owned(),
        Value::String(node) if *key == "node" => printable(short_name(node)),
        Value::String(text) => printable(text),
        other => printable(other.to_string()),
    }
}

/// Adds the state, source and destination to a shovel's parameter. Only the host of each URI is used, because a URI may contain a
/// password.
fn describe_shovel(entry: &mut Value, statuses: &[Value]) -> Option<Problem> {
    for end in ["src", "dest"] {
        let setting = |name: &str| &entry["value"][format!("{end}-{name}")];
        let object = ["queue", "exchange", "address"]
            .into_iter()
            .find_map(|kind| Some(format!("{kind} {}", setting(kind).as_str()?)));
        let uri = setting("uri").as_str().or(setting("uri")[0].as_str());
        let authority = uri.and_then(|uri| uri.split(['/', '?']).nth(2));
        let host = authority
            .and_then(|it| it.rsplit('@').next())
            .filter(|host| !host.is_empty());
        let place = host.map(|host| format!(" at {host}")).unwrap_or_default();
        entry[end] = format!(
            "{}{place}",
            object.as_deref().unwrap_or("the original exchange")
        )
        .into();
    }
    let status = statuses
        .iter()
        .find(|it| it["vhost"] == entry["vhost"] && it["name"] == entry["name"])?;
    entry["state"] = status["state"].clone();
    (status["state"] == "terminated").then(|| {
        let reason = without_uris(status["reason"].as_str().unwrap_or("no reason is known"));
        Problem::new(
            printable(format!("shovel {}", entry["name"])),
            printable(format!("has stopped: {reason}")),
        )
    })
}

impl QueryResult for ResourceListing {
    fn text(&self) -> String {
        with_problems(self.table.clone(), &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_shovel_shows_neither_passwords_nor_control_characters() {
        let mut entry = json!({"vhost": "/", "name": "a\u{1b}[2J", "value": {
            "src-uri": ["amqps://user:s3cret@old:5671/%2F?password=x@s3cret"], "src-queue": "in",
            "dest-uri": "amqp://", "dest-exchange": "out",
        }});
        let status = json!({"vhost": "/", "name": entry["name"], "state": "terminated", "reason": "no amqp://u:s3cret@old"});
        let mut list = ResourceListing::default();
        list.problems.extend(describe_shovel(&mut entry, &[status]));
        list.fill(
            ListedResource::Shovels,
            vec![ListedResource::Shovels.select(&entry)],
        );
        let (json, text) = (json!(list), list.text());
        assert_eq!(
            json["shovels"],
            json!([{"vhost": "/", "name": "a\u{1b}[2J", "state": "terminated", "source": "queue in at old:5671", "destination": "exchange out"}])
        );
        assert!(text.contains("has stopped: no URI"), "{text}");
        assert!(!text.contains('\u{1b}') && !format!("{text}{json}").contains("s3cret"));
    }
}
