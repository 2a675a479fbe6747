//! Starts, watches and deletes the migration's shovels on the target.

use std::collections::BTreeMap;
use std::time::{Duration, Instant, SystemTime};

use midships_backup::Result;
use midships_client_rabbitmq::definitions::{Binding, DefinitionId, MIGRATION_PREFIX};
use midships_engine::journal::hash;
use midships_model::rabbitmq::version::Version;
use serde_json::{Value, json};

use super::cluster::{CURRENT, ManagementApi};
use super::queues::{Queue, QueueKey};
use super::session::MigrationSession;
use super::source::encode;
use crate::rabbitmq::text;

/// How long to wait for message counts to be current. This exceeds the interval at which queues
/// update them.
pub(super) const SETTLE: Duration = Duration::from_secs(12);
const CONNECT: Duration = Duration::from_secs(30);
/// How often a queue's shovel may fail. Each attempt counts toward the delivery limit of the
/// messages in flight, so automatic reconnection is disabled.
const ATTEMPTS: u32 = 3;
/// A shovel that ran for this long was working, so its failure does not count as a failed attempt.
const HEALTHY: Duration = Duration::from_mins(2);
/// The memory budget for the message bodies that one shovel prefetches, in bytes.
const PREFETCH_BYTES: u64 = 4 << 20;
/// The prefetch limit for a batch from a quorum queue. A channel holds back acknowledgements while
/// 32 are pending, and loses them when a shovel ends its batch. The queue would then keep messages
/// that have already moved.
const QUORUM_BATCH_PREFETCH: u64 = 30;

#[allow(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub(super) struct Shovel {
    id: DefinitionId,
    started: Instant,
    may_retry: bool,
    names_wildcard: bool,
    pub is_batch: bool,
    pub is_connected: bool,
}

#[derive(Default)]
pub(super) struct Shovels {
    pub active: BTreeMap<QueueKey, Shovel>,
    ended: BTreeMap<QueueKey, Instant>,
    failures: BTreeMap<QueueKey, (u32, String)>,
    /// Whether new shovels expect the source to have a wildcard certificate. A connection failure
    /// toggles this.
    names_wildcard: bool,
}

/// Lists the objects in a section of the management API whose names start with `prefix`.
pub(super) async fn own(
    target: &ManagementApi,
    section: &str,
    prefix: &str,
) -> Result<Vec<DefinitionId>> {
    let mut ids = Vec::new();
    let mut visit = |fields: Value| {
        ids.extend(
            DefinitionId::of(section, &fields)
                .filter(|_| text(&fields, "name").starts_with(prefix)),
        );
    };
    target.scan(section, &[CURRENT], &mut visit).await?;
    Ok(ids)
}

/// Deletes the shovels of all migration runs, and returns their number. The source requeues their
/// unacknowledged messages.
pub(super) async fn remove_all(target: &ManagementApi) -> Result<usize> {
    remove(target, "parameters", MIGRATION_PREFIX).await
}

/// Deletes the objects in a section of the management API whose names start with `prefix`, and
/// returns their number.
pub(super) async fn remove(target: &ManagementApi, section: &str, prefix: &str) -> Result<usize> {
    let ids = own(target, section, prefix).await?;
    let mut result = Ok(ids.len());
    for id in &ids {
        result = target.delete(id).await.and(result);
    }
    result
}

pub(super) async fn remove_exchanges(target: &ManagementApi) -> Result<()> {
    remove(target, "exchanges", MIGRATION_PREFIX)
        .await
        .map(drop)
}

pub(super) fn name(prefix: &str, seed: &str) -> String {
    format!("{prefix}{:.24}", hash(seed))
}

/// Returns a unique shovel ID. Names are never reused, because RabbitMQ 3.13 keeps the status of a
/// deleted shovel.
pub(super) fn new_id(prefix: &str, key: &QueueKey) -> DefinitionId {
    DefinitionId::Shovel(
        key.vhost.clone(),
        name(prefix, &format!("{key} {:?}", SystemTime::now())),
    )
}

/// The URI of a virtual host of the cluster that runs the shovel.
pub(super) fn local_uri(vhost: &str) -> String {
    format!("amqp:///{}", encode(vhost))
}

/// Returns the maximum number of unconfirmed messages that a shovel may take from a queue.
pub(super) fn prefetch(source: &Queue, is_batch: bool) -> u64 {
    let most = if source.has_low_delivery_limit() {
        1
    } else if is_batch && source.kind == "quorum" {
        QUORUM_BATCH_PREFETCH
    } else {
        200
    };
    source
        .message_size
        .map_or(20, |size| PREFETCH_BYTES / size.max(1))
        .clamp(1, most)
}

/// Builds the definition of a shovel from the queue `key` at `uri` to a local exchange. With
/// `batch`, the shovel deletes itself after that many messages.
pub(super) fn definition(
    (uri, key, source): (&str, &QueueKey, &Queue),
    exchange: &str,
    batch: Option<u64>,
    version: Version,
) -> Value {
    let mut value = json!({
        "src-uri": uri,
        "src-queue": key.name,
        "src-prefetch-count": prefetch(source, batch.is_some()).min(batch.unwrap_or(u64::MAX)).max(1),
        "src-delete-after": batch.map_or(json!("never"), Value::from),
        "dest-uri": local_uri(&key.vhost),
        "dest-exchange": exchange,
        "ack-mode": "on-confirm",
        "reconnect-delay": 0,
    });
    if version >= Version::V4_0 {
        // Tell the shovel not to declare its source queue. Otherwise it would recreate a queue that
        // has just been deleted.
        value["src-predeclared"] = true.into();
    }
    json!({"value": value})
}

/// Creates a fanout exchange for one queue. The default exchange would replace the routing key, and copy a message to the queues in
/// its `CC` header. The exchange is deleted with the queue, which stops the shovel.
pub(super) async fn destination(
    target: &ManagementApi,
    prefix: &str,
    key: &QueueKey,
) -> Result<String> {
    let exchange = name(prefix, &key.name);
    let fields = json!({"type": "fanout", "durable": true, "auto_delete": true});
    target
        .declare(
            &DefinitionId::Exchange(key.vhost.clone(), exchange.clone()),
            &fields,
        )
        .await?;
    let binding = Binding {
        vhost: key.vhost.clone(),
        source: exchange.clone(),
        destination: key.name.clone(),
        to_queue: true,
        routing_key: String::new(),
        arguments: "{}".to_owned(),
    };
    target
        .declare(&DefinitionId::Binding(Box::new(binding)), &Value::Null)
        .await?;
    Ok(exchange)
}

impl Shovels {
    /// Returns the last error, if a queue's shovel has failed too often to be retried.
    pub(crate) fn failure(&self, key: &QueueKey) -> Option<&str> {
        self.failures
            .get(key)
            .filter(|(count, _)| *count >= ATTEMPTS)
            .map(|(_, why)| why.as_str())
    }

    /// Whether a queue may get a new shovel: it has none, it has attempts left, and its counts
    /// reflect the previous shovel's work.
    pub(crate) fn may_start(&self, key: &QueueKey) -> bool {
        !self.active.contains_key(key)
            && self.failure(key).is_none()
            && self.ended.get(key).is_none_or(|end| end.elapsed() > SETTLE)
    }

    pub(crate) async fn start(
        &mut self,
        session: &MigrationSession<'_>,
        key: &QueueKey,
        source: &Queue,
        batch: Option<u64>,
    ) -> Result<()> {
        session.control.permit()?;
        let exchange = destination(&session.target, MIGRATION_PREFIX, key).await?;
        let uri = session.source.uri(&key.vhost, self.names_wildcard);
        let fields = definition(
            (&uri, key, source),
            &exchange,
            batch,
            session.values.version,
        );
        let id = new_id(MIGRATION_PREFIX, key);
        // Track the shovel before declaring it, because a failed request may still take effect.
        let shovel = Shovel {
            id: id.clone(),
            started: Instant::now(),
            may_retry: !source.has_low_delivery_limit(),
            names_wildcard: self.names_wildcard,
            is_batch: batch.is_some(),
            is_connected: false,
        };
        self.active.insert(key.clone(), shovel);
        session
            .target
            .declare(&id, &fields)
            .await
            .map_err(|mut problem| {
                problem.why = session.source.redact(&problem.why);
                self.fail(session, key, 1, &problem.why);
                problem
            })
    }

    pub(crate) async fn stop(&mut self, target: &ManagementApi, key: &QueueKey) -> Result<()> {
        if let Some(shovel) = self.active.get(key) {
            target.delete(&shovel.id).await?;
            self.active.remove(key);
            self.ended.insert(key.clone(), Instant::now());
        }
        Ok(())
    }

    fn fail(
        &mut self,
        session: &MigrationSession<'_>,
        key: &QueueKey,
        attempts: u32,
        reason: &str,
    ) {
        let reason = reason
            .split_whitespace()
            .take(30)
            .collect::<Vec<_>>()
            .join(" ");
        let advice = if reason.contains("message size") {
            "raise max_message_size in tuning.configuration"
        } else {
            "check migration.amqpUrl, the user's permissions and the source's NetworkPolicy"
        };
        let (count, why) = self.failures.entry(key.clone()).or_default();
        *count += attempts;
        *why = format!("its shovel failed ({reason}); {advice}");
        session.control.log(&format!("WARNING: {key}: {why}"));
    }

    /// Forgets the shovels that have finished their batch, and deletes those that have failed.
    pub(crate) async fn refresh(&mut self, session: &MigrationSession<'_>) -> Result<()> {
        let statuses = session.target.list(&["shovels"]).await?;
        let declared = own(&session.target, "parameters", MIGRATION_PREFIX).await?;
        let mut ended = Vec::new();
        for (key, shovel) in &mut self.active {
            let is_own = |status: &&Value| matches!(&shovel.id, DefinitionId::Shovel(_, name) if status["name"] == *name);
            let status = statuses.iter().find(is_own).unwrap_or(&Value::Null);
            shovel.is_connected = matches!(text(status, "state"), "running" | "flow" | "blocked");
            let age = shovel.started.elapsed();
            if !declared.contains(&shovel.id) {
                ended.push((key.clone(), None));
            } else if status["state"] == "terminated" || (!shovel.is_connected && age > CONNECT) {
                let reason = status["reason"]
                    .as_str()
                    .unwrap_or("failed to connect to source");
                let is_final = !shovel.may_retry || reason.contains("message size");
                let may_be_name = session.source.has_tls() && reason.contains("connect");
                if may_be_name {
                    self.names_wildcard = !shovel.names_wildcard;
                }
                let attempts = if may_be_name {
                    1
                } else if is_final {
                    ATTEMPTS
                } else {
                    u32::from(age < HEALTHY)
                };
                ended.push((key.clone(), Some((attempts, reason))));
            }
        }
        for (key, failure) in ended {
            self.stop(&session.target, &key).await?;
            if let Some((attempts, reason)) = failure {
                self.fail(session, &key, attempts, &session.source.redact(reason));
            }
        }
        Ok(())
    }
}
