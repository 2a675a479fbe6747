//! Membership, health checks and feature flags.

use reqwest::{Method, StatusCode};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::client::{execute, send};
use crate::{Client, Error};

const NODE_COLUMNS: &str = "name,running,being_drained,partitions,mem_alarm,disk_free_alarm,\
                            mem_used,mem_limit,disk_free,disk_free_limit,uptime";

/// A cluster member, as one node sees it. Statistics are absent for a member that is down or has just started.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[allow(clippy::struct_excessive_bools, reason = "mirrors the API response")]
pub struct Node {
    /// The node name, `rabbit@HOST`.
    pub name: String,
    /// Whether RabbitMQ is running on this member and is reachable.
    pub running: bool,
    /// Whether the member is in maintenance mode.
    pub being_drained: bool,
    /// The nodes from which it is partitioned. Only Mnesia reports any.
    pub partitions: Vec<String>,
    /// Whether its memory alarm blocks publishers.
    pub mem_alarm: bool,
    /// Whether its disk alarm blocks publishers.
    pub disk_free_alarm: bool,
    /// Memory in use, in bytes.
    #[serde(deserialize_with = "number")]
    pub mem_used: Option<u64>,
    /// The memory watermark, in bytes.
    #[serde(deserialize_with = "number")]
    pub mem_limit: Option<u64>,
    /// Free disk space, in bytes.
    #[serde(deserialize_with = "number")]
    pub disk_free: Option<u64>,
    /// The free disk space at which the alarm is raised, in bytes.
    #[serde(deserialize_with = "number")]
    pub disk_free_limit: Option<u64>,
    /// Time since the start, in milliseconds.
    #[serde(deserialize_with = "number")]
    pub uptime: Option<u64>,
}

/// Reads a statistic as `None` if it is not a number. The server reports unknown values as a word,
/// such as `NaN`.
fn number<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    Ok(Value::deserialize(deserializer)?.as_u64())
}

/// The identity of the responding node.
#[derive(Clone, Debug, Default, Eq, PartialEq, Deserialize)]
#[serde(default)]
pub struct Overview {
    /// The node name of the responding node.
    pub node: String,
    /// The name of its cluster.
    pub cluster_name: String,
    /// Its RabbitMQ version.
    pub rabbitmq_version: String,
    /// Its Erlang version.
    pub erlang_version: String,
    /// Cluster-wide counts.
    pub object_totals: ObjectTotals,
}

/// Cluster-wide counts.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Deserialize)]
#[serde(default)]
pub struct ObjectTotals {
    /// The number of queues and streams.
    pub queues: u64,
    /// The number of exchanges.
    pub exchanges: u64,
    /// The number of client connections.
    pub connections: u64,
}

/// A RabbitMQ feature flag and its state in the cluster.
#[derive(Clone, Debug, Eq, PartialEq, Deserialize)]
pub struct FeatureFlag {
    /// The name of the feature flag.
    pub name: String,
    /// `enabled`, `disabled`, `state_changing` or `unavailable`.
    pub state: String,
    /// `required`, `stable` or `experimental`.
    pub stability: String,
}

impl Client {
    /// Lists the members that a node knows.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn nodes(&self, address: &str) -> Result<Vec<Node>, Error> {
        self.get(address, &["nodes"], &[("columns", NODE_COLUMNS)])
            .await
    }

    /// Reads a node's name and version.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn overview(&self, address: &str) -> Result<Overview, Error> {
        self.get(address, &["overview"], &[("disable_stats", "true")])
            .await
    }

    /// Names the queues and internal components that lose their quorum, or their last synchronized mirror, if this node stops.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn quorum_critical(&self, address: &str) -> Result<Vec<String>, Error> {
        let mut critical = self
            .failing_queues(address, "node-is-quorum-critical")
            .await?;
        critical.extend(self.mirror_sync_critical(address).await?);
        Ok(critical)
    }

    /// Names the mirrored classic queues on this node that have no synchronized mirror.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn mirror_sync_critical(&self, address: &str) -> Result<Vec<String>, Error> {
        match self
            .failing_queues(address, "node-is-mirror-sync-critical")
            .await
        {
            // RabbitMQ 4.0 removed mirrored queues.
            Err(error) if error.status() == Some(404) => Ok(Vec::new()),
            mirrored => mirrored,
        }
    }

    async fn failing_queues(&self, address: &str, check: &str) -> Result<Vec<String>, Error> {
        let response =
            execute(self.request(Method::GET, address, &["health", "checks", check])?).await?;
        let (status, body) = (response.status(), response.text().await?);
        if status.is_success() {
            return Ok(Vec::new());
        }
        let failure: Value = serde_json::from_str(&body).unwrap_or_default();
        let queues = field_of_each(&failure["queues"], "readable_name");
        if status != StatusCode::SERVICE_UNAVAILABLE || queues.is_empty() {
            return Err(Error::rejected(status, &body));
        }
        Ok(queues)
    }

    /// Lists the feature flags.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn feature_flags(&self, address: &str) -> Result<Vec<FeatureFlag>, Error> {
        self.get(address, &["feature-flags"], &[]).await
    }

    /// Enables a feature flag on all nodes. This cannot be undone.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn enable_feature_flag(&self, address: &str, name: &str) -> Result<(), Error> {
        let request = self.request(Method::PUT, address, &["feature-flags", name, "enable"])?;
        send(request.json(&json!({}))).await.map(drop)
    }

    /// Names the deprecated features whose use the server can detect and has detected.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn deprecated_features_in_use(&self, address: &str) -> Result<Vec<String>, Error> {
        let used = self
            .get(address, &["deprecated-features", "used"], &[])
            .await?;
        Ok(field_of_each(&used, "name"))
    }
}

fn field_of_each(list: &Value, field: &str) -> Vec<String> {
    let items = list.as_array().into_iter().flatten();
    items
        .filter_map(|item| item[field].as_str().map(str::to_owned))
        .collect()
}
