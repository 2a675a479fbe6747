//! Findings about the flow of messages through a RabbitMQ release: consumers, full queues, routing and shovels.

use std::collections::BTreeSet;

use futures::future::join_all;
use midships_client_rabbitmq::Client;
use midships_client_rabbitmq::export::without_uris;
use midships_model::monitoring::rabbitmq::Thresholds;
use midships_model::view;
use serde_json::Value;

use super::catalog::{FindingKind, Severity};
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;
use super::rabbitmq::{pod_of, ready_nodes};
use crate::access::{ReleaseConnectionInfo, items, text};
use crate::api::{Result, UserFacingError};
use crate::families::rabbitmq::MAX_QUEUES;

/// The maximum number of queues or exchanges to inspect in detail. Each costs a request.
const MAX_SUSPECTS: usize = 8;
/// The number of unacknowledged messages from which consumers may be stuck, as in the alert
/// `ConsumersStuck`. A consumer with a long task holds only a few.
const HOARD: u64 = 100;
const COLUMNS: &str = "vhost,name,type,node,consumers,messages_ready,messages_unacknowledged,message_bytes_ready,arguments,\
    effective_policy_definition,message_stats.publish_details,message_stats.ack_details,message_stats.redeliver_details";
const LAST_MINUTE: [(&str, &str); 4] = [
    ("msg_rates_age", "60"),
    ("msg_rates_incr", "5"),
    ("lengths_age", "60"),
    ("lengths_incr", "5"),
];

/// A queue's virtual host and name.
type QueueId = (String, String);

/// The queue, rate and shovel statistics from the management API.
#[derive(Debug, Default)]
pub(super) struct MessageFlowStatistics {
    /// All queues except streams, which keep their messages after delivery.
    pub queues: Vec<Value>,
    /// The queues whose consumers have held messages for a minute and acknowledged none.
    pub stuck: BTreeSet<QueueId>,
    /// The queues that are bound to a dead-letter exchange.
    pub behind_dead_letter_exchanges: BTreeSet<QueueId>,
    /// The cluster's message rates over the last minute.
    pub rates: Value,
    /// The state of each shovel; null without the plugin `rabbitmq_shovel_management`.
    pub shovels: Value,
}

fn name(queue: &Value) -> QueueId {
    (
        text(queue, "/vhost").to_owned(),
        text(queue, "/name").to_owned(),
    )
}

fn count(queue: &Value, field: &str) -> u64 {
    queue[field].as_u64().unwrap_or(0)
}

fn rate(queue: &Value, event: &str) -> f64 {
    queue["message_stats"][format!("{event}_details")]["rate"]
        .as_f64()
        .unwrap_or(0.0)
}

/// Returns a queue setting from the queue's argument `x-KEY`, or else from its effective policy.
fn setting<'a>(queue: &'a Value, key: &str) -> &'a Value {
    queue["arguments"]
        .get(format!("x-{key}"))
        .unwrap_or(&queue["effective_policy_definition"][key])
}

pub(super) async fn query(
    seen: &ReleaseSnapshot,
    access: &ReleaseConnectionInfo,
) -> Result<MessageFlowStatistics> {
    let (client, nodes) = ready_nodes(seen, access)?;
    let address = nodes
        .values()
        .next()
        .ok_or_else(|| UserFacingError::conflict("no node is ready"))?;
    let mut queues = Vec::new();
    let listed = client.for_each(address, &["queues"], &[("columns", COLUMNS)], |queue| {
        if queue["type"] != "stream" && queues.len() < MAX_QUEUES {
            queues.push(queue);
        }
    });
    let (listed, overview, shovels) = futures::join!(
        listed,
        client.get::<Value>(address, &["overview"], &LAST_MINUTE),
        client.get::<Value>(address, &["shovels"], &[])
    );
    let mut overview = listed
        .and(overview)
        .map_err(|error| UserFacingError::unusable(error.to_string()))?;
    let held = |queue: &Value| count(queue, "messages_unacknowledged");
    let mut suspects: Vec<_> = queues
        .iter()
        .filter(|queue| {
            rate(queue, "ack") <= 0.0
                && (held(queue) >= HOARD || (held(queue) > 0 && count(queue, "messages_ready") > 0))
        })
        .collect();
    suspects.sort_by_key(|queue| std::cmp::Reverse(held(queue) + count(queue, "messages_ready")));
    let checks = suspects.into_iter().take(MAX_SUSPECTS).map(async |queue| {
        let (leader, (vhost, name)) = (nodes.get(pod_of(text(queue, "/node")))?, name(queue));
        let history: Value = client
            .get(leader, &["queues", &vhost, &name], &LAST_MINUTE)
            .await
            .ok()?;
        is_stuck(&history).then_some((vhost, name))
    });
    let (stuck, bound) = futures::join!(
        join_all(checks),
        dead_letter_bindings(&client, address, &queues)
    );
    Ok(MessageFlowStatistics {
        stuck: stuck.into_iter().flatten().collect(),
        behind_dead_letter_exchanges: bound,
        queues,
        rates: overview["message_stats"].take(),
        shovels: shovels.unwrap_or_default(),
    })
}

fn is_stuck(history: &Value) -> bool {
    let acknowledged = history["message_stats"]["ack_details"]["avg_rate"]
        .as_f64()
        .unwrap_or(0.0);
    let mut samples = items(&history["messages_unacknowledged_details"]["samples"]).peekable();
    acknowledged <= 0.0 && samples.peek().is_some() && samples.all(|it| count(it, "sample") > 0)
}

async fn dead_letter_bindings(
    client: &Client,
    address: &str,
    queues: &[Value],
) -> BTreeSet<QueueId> {
    if !queues.iter().any(is_unattended) {
        return BTreeSet::new();
    }
    let exchanges: BTreeSet<_> = queues
        .iter()
        .filter_map(|queue| {
            Some((
                text(queue, "/vhost"),
                setting(queue, "dead-letter-exchange").as_str()?,
            ))
        })
        .filter(|(_, exchange)| !exchange.is_empty())
        .collect();
    let lists = exchanges
        .into_iter()
        .take(4 * MAX_SUSPECTS)
        .map(async |(vhost, exchange)| {
            let path = ["exchanges", vhost, exchange, "bindings", "source"];
            client
                .get::<Vec<Value>>(address, &path, &[])
                .await
                .unwrap_or_default()
        });
    let bindings = join_all(lists).await.into_iter().flatten();
    bindings
        .map(|binding| {
            (
                text(&binding, "/vhost").to_owned(),
                text(&binding, "/destination").to_owned(),
            )
        })
        .collect()
}

fn is_unattended(queue: &Value) -> bool {
    count(queue, "messages_ready") > 0 && queue["consumers"] == 0
}

pub(super) fn examine(seen: &ReleaseSnapshot, flow: &MessageFlowStatistics, found: &mut Diagnosis) {
    let inspect = |advice| Remedy::inspect(advice, seen.cli("rabbitmq queues", ""));
    let limit = seen.threshold(
        view::Thresholds::backlog_messages,
        Thresholds::default().backlog_messages,
    );
    let has_consumers = flow
        .queues
        .iter()
        .any(|queue| count(queue, "consumers") > 0);
    // Ignore delay queues. They use dead-lettering to return messages to a work queue, which does
    // not make the work queue a dead-letter queue.
    let is_delay = |queue: &Value| {
        !setting(queue, "message-ttl").is_null()
            && !setting(queue, "dead-letter-exchange").is_null()
    };
    let mut dead_letters = flow.behind_dead_letter_exchanges.clone();
    dead_letters.extend(
        flow.queues
            .iter()
            .filter(|queue| !is_delay(queue))
            .filter_map(|queue| {
                let target = setting(queue, "dead-letter-routing-key").as_str();
                let target = target.filter(|_| setting(queue, "dead-letter-exchange") == "")?;
                Some((text(queue, "/vhost").to_owned(), target.to_owned()))
            }),
    );
    for queue in &flow.queues {
        let (own, ready) = (name(queue), count(queue, "messages_ready"));
        let place = format!("queue {} in vhost {}", own.1, own.0);
        let waiting = format!("{ready} messages wait in {place}");
        if flow.stuck.contains(&own) {
            let held = count(queue, "messages_unacknowledged");
            let evidence = format!(
                "the consumers of {place} hold {held} messages and have acknowledged none for a minute; {ready} more wait"
            );
            found.add(
                FindingKind::ConsumersStuck,
                evidence,
                Remedy::inspect(
                    "Find the blocked consumer. Restart it, or run `rabbitmq close-connection`.",
                    seen.cli("rabbitmq consumers", ""),
                ),
            );
        }
        let (redelivered, acknowledged) = (rate(queue, "redeliver"), rate(queue, "ack"));
        if redelivered >= 1.0 && redelivered > 2.0 * acknowledged {
            let evidence = format!(
                "{place} redelivers {redelivered:.0} messages a second, and {acknowledged:.0} are acknowledged"
            );
            let advice = "Correct the consumer that requeues them, and set a delivery limit with a dead-letter exchange.";
            found.add(FindingKind::RedeliveryLoop, evidence, inspect(advice));
        }
        if let Some((severity, effect)) = overflow(queue) {
            let remedy = inspect("Add consumers, or raise its length limit.");
            found.add_as(
                (FindingKind::QueueFull, severity),
                format!("{place} is at its length limit, so {effect}"),
                remedy,
            );
        }
        if ready > limit {
            found.add(FindingKind::Backlog, &waiting, inspect("Add consumers."));
        }
        if !is_unattended(queue) || is_delay(queue) {
            continue;
        }
        if dead_letters.contains(&own) {
            let remedy = Remedy::advise(
                "Find out why they failed. Then move them back with `rabbitmq redrive`, or run `rabbitmq purge`.",
            );
            found.add_as(
                (FindingKind::DeadLetters, Severity::Notice),
                waiting,
                remedy,
            );
        } else {
            // Lower the severity if other queues have consumers, because applications may then poll
            // this queue, or park messages in it on purpose.
            let severity = if has_consumers {
                Severity::Notice
            } else {
                Severity::Warning
            };
            found.add_as(
                (FindingKind::ConsumersMissing, severity),
                waiting,
                inspect("Start the consumers."),
            );
        }
    }
    default_delivery_limit(seen, flow, found);
    unroutable(seen, flow, found);
    shovels(seen, flow, found);
}

/// Reports the quorum queues that have RabbitMQ 4's default delivery limit and no dead-letter target. A new queue has no statistics yet.
fn default_delivery_limit(
    seen: &ReleaseSnapshot,
    flow: &MessageFlowStatistics,
    found: &mut Diagnosis,
) {
    let mut dropping = flow.queues.iter().filter(|queue| {
        queue["type"] == "quorum"
            && !queue["effective_policy_definition"].is_null()
            && ["delivery-limit", "dead-letter-exchange"]
                .iter()
                .all(|key| setting(queue, key).is_null())
    });
    if let Some((vhost, name)) = dropping
        .next()
        .map(name)
        .filter(|_| seen.values().version() != "3.13")
    {
        let evidence = format!(
            "queue {name} in vhost {vhost} and {} more drop a message after 20 redeliveries",
            dropping.count()
        );
        let advice = "Give them a dead-letter target, or lift the limit as docs/rabbitmq/topology.md describes.";
        found.add(FindingKind::DeliveryLimit, evidence, Remedy::advise(advice));
    }
}

/// How a queue that is at its length limit treats further messages.
fn overflow(queue: &Value) -> Option<(Severity, &'static str)> {
    let (ready, bytes) = (
        count(queue, "messages_ready"),
        count(queue, "message_bytes_ready"),
    );
    // If an argument and a policy both set a limit, the lower one applies.
    let limit = |key: &str| {
        let limits = [
            &queue["arguments"][format!("x-{key}")],
            &queue["effective_policy_definition"][key],
        ];
        limits.into_iter().filter_map(Value::as_u64).min()
    };
    let is_full = limit("max-length").is_some_and(|limit| ready >= limit)
        || limit("max-length-bytes").is_some_and(|limit| bytes + bytes / ready.max(1) > limit);
    if !is_full {
        None
    } else if setting(queue, "overflow")
        .as_str()
        .is_some_and(|it| it.starts_with("reject-publish"))
    {
        Some((Severity::Warning, "it rejects new messages"))
    } else if rate(queue, "publish") > 0.0
        && ready > 1
        && setting(queue, "dead-letter-exchange").is_null()
    {
        Some((Severity::Warning, "it drops its oldest messages"))
    } else {
        Some((Severity::Notice, "new messages displace its oldest"))
    }
}

fn unroutable(seen: &ReleaseSnapshot, flow: &MessageFlowStatistics, found: &mut Diagnosis) {
    let samples =
        items(&flow.rates["drop_unroutable_details"]["samples"]).map(|it| count(it, "sample"));
    let samples: Vec<_> = samples.collect();
    // The samples of the counter are in descending order of time.
    let dropped = samples
        .first()
        .zip(samples.last())
        .map_or(0, |(newest, oldest)| newest.saturating_sub(*oldest));
    if dropped > 0 {
        found.add(
            FindingKind::MessagesUnroutable,
            format!("{dropped} messages matched no binding in the last minute"),
            Remedy::inspect(
                "Correct the routing key or the bindings, or configure an alternate exchange.",
                seen.cli("rabbitmq bindings", ""),
            ),
        );
    }
}

fn shovels(seen: &ReleaseSnapshot, flow: &MessageFlowStatistics, found: &mut Diagnosis) {
    if flow.shovels.is_null() && !seen.values().topology().shovels().is_empty() {
        let why = "their state needs rabbitmq_shovel_management in plugins";
        found.value_or_record::<()>("shovels", Err(UserFacingError::absent(why)));
    }
    for shovel in
        items(&flow.shovels).filter(|it| !["running", "flow"].contains(&text(it, "/state")))
    {
        let (vhost, name) = name(shovel);
        let reason: String = without_uris(text(shovel, "/reason"))
            .chars()
            .take(200)
            .collect();
        let evidence = format!(
            "shovel {name} in vhost {vhost} is {} {reason}",
            text(shovel, "/state")
        );
        let command = seen.cli("rabbitmq shovels", "");
        let advice = "Correct its URIs or credentials, or restore the other cluster. It reconnects by itself.";
        found.add(
            FindingKind::ShovelStopped,
            evidence.trim_end(),
            Remedy::inspect(advice, command),
        );
    }
}
