//! A client for the management API of the source or the target cluster.

use std::cell::Cell;

use midships_backup::Result;
use midships_client_rabbitmq::definitions::DefinitionId;
use midships_client_rabbitmq::export::without_uris;
use midships_client_rabbitmq::{Client, Error, Node};
use midships_engine::step::Problem;
use serde_json::Value;

use crate::rabbitmq::RabbitmqDefinitionsClient;

/// The query parameter that requests live values instead of statistics, which can be stale or
/// disabled.
pub(super) const CURRENT: (&str, &str) = ("disable_stats", "true");

pub(super) struct ManagementApi {
    client: Client,
    addresses: Vec<String>,
    /// The index of the node in use. Requests stay on one node while it responds, so that reads see
    /// earlier writes.
    current: Cell<usize>,
    explain: fn(&Error) -> Problem,
}

impl ManagementApi {
    pub(crate) fn new(
        client: Client,
        addresses: Vec<String>,
        explain: fn(&Error) -> Problem,
    ) -> Self {
        Self {
            client,
            addresses,
            current: Cell::new(0),
            explain,
        }
    }

    pub(crate) fn target(release: &RabbitmqDefinitionsClient) -> Self {
        Self::new(release.client.clone(), release.addresses.clone(), |error| {
            let why = without_uris(&error.to_string());
            let remedy = if why.contains("deprecated") {
                "set tuning.permitDeprecatedFeatures=true and upgrade again"
            } else {
                "fix the cause and upgrade again to continue the migration"
            };
            Problem::new("RabbitMQ", why, remedy)
        })
    }

    /// Sends an idempotent request, and repeats it on the other nodes if there is no response.
    pub(crate) async fn call<T>(
        &self,
        mut send: impl AsyncFnMut(&Client, &str) -> std::result::Result<T, Error>,
    ) -> Result<T> {
        let mut attempts = self.addresses.len();
        loop {
            let address = self
                .addresses
                .get(self.current.get())
                .map_or("", String::as_str);
            match send(&self.client, address).await {
                Err(Error::Unreachable { .. }) if attempts > 1 => attempts -= 1,
                result => return result.map_err(|error| (self.explain)(&error)),
            }
            self.current
                .set((self.current.get() + 1) % self.addresses.len());
        }
    }

    pub(crate) async fn get(&self, path: &[&str]) -> Result<Value> {
        self.call(async |client, address| client.get(address, path, &[CURRENT]).await)
            .await
    }

    /// Reads an object, or null if it does not exist.
    pub(crate) async fn find(&self, path: &[&str]) -> Result<Value> {
        self.call(
            async |client, address| match client.get(address, path, &[]).await {
                Err(error) if error.status() == Some(404) => Ok(Value::Null),
                result => result,
            },
        )
        .await
    }

    pub(crate) async fn list(&self, path: &[&str]) -> Result<Vec<Value>> {
        self.call(async |client, address| client.get(address, path, &[CURRENT]).await)
            .await
    }

    /// Streams a long list from the management API, and calls `visit` for each entry.
    pub(crate) async fn scan(
        &self,
        list: &str,
        query: &[(&str, &str)],
        visit: &mut dyn FnMut(Value),
    ) -> Result<()> {
        self.call(async |client, address| {
            client.for_each(address, &[list], query, &mut *visit).await
        })
        .await
    }

    pub(crate) async fn nodes(&self) -> Result<Vec<Node>> {
        self.call(async |client, address| client.nodes(address).await)
            .await
    }

    pub(crate) async fn export(&self) -> Result<String> {
        self.call(async |client, address| client.export_definitions(address).await)
            .await
    }

    pub(crate) async fn declare(&self, id: &DefinitionId, fields: &Value) -> Result<()> {
        self.call(async |client, address| client.declare(address, id, fields).await)
            .await
    }

    pub(crate) async fn delete(&self, id: &DefinitionId) -> Result<()> {
        self.call(async |client, address| client.delete(address, id).await)
            .await
    }
}
