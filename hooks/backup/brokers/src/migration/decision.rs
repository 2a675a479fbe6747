//! Decides whether a queue's messages can move without loss. A target confirms even the messages that it is about to drop.

use midships_model::rabbitmq::migration::Migration;

use super::queues::{Queue, QueueKey};
use super::shovels::prefetch;

/// Whether the messages of one source queue can move to the target now.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum MoveDecision {
    Move,
    /// Move only this many messages, because the target has a length limit.
    Batch(u64),
    /// The target queue's length limit leaves no room for another batch.
    Full,
    /// The messages cannot move in parts, and together they exceed the length limit of an empty target.
    Oversized,
    /// The queue does not exist on the target.
    Missing,
    /// Moving is unsafe at the moment.
    Wait(&'static str),
    /// Moving is impossible, or requires different Helm values.
    Never(&'static str),
    Skip,
}

impl MoveDecision {
    pub(crate) fn obstacle(self) -> Option<&'static str> {
        Some(match self {
            Self::Move | Self::Batch(_) => return None,
            Self::Full => {
                "they exceed the queue's length limit here; raise the limit, or let consumers make room"
            }
            Self::Oversized => {
                "they must move at once, and exceed the queue's length limit here even when it is empty; raise the limit"
            }
            Self::Missing => {
                "the queue cannot be created here; it may need tuning.permitDeprecatedFeatures=true"
            }
            Self::Wait(why) | Self::Never(why) => why,
            Self::Skip => "it is in migration.skipQueues",
        })
    }
}

pub(super) fn decide(
    settings: &Migration,
    key: &QueueKey,
    source: &Queue,
    target: Option<&Queue>,
) -> MoveDecision {
    if settings.skips(&key.name) {
        return MoveDecision::Skip;
    }
    if let Some(why) = source.temporary {
        return MoveDecision::Never(why);
    }
    if !matches!(&*source.kind, "classic" | "quorum") {
        return MoveDecision::Never("a stream or a plugin's queue cannot be drained");
    }
    let Some(target) = target else {
        return MoveDecision::Missing;
    };
    if target.temporary.is_some() || target.kind == "stream" {
        return MoveDecision::Never("the queue is exclusive, auto-delete or a stream here");
    }
    if target.kind != source.kind && !settings.allow_type_change {
        return MoveDecision::Never(
            "the queue has another type here; set migration.allowTypeChange=true",
        );
    }
    let Some(waiting) = source.messages else {
        return MoveDecision::Wait("the queue does not respond on the source");
    };
    let Some(held) = target.messages.filter(|_| !target.policy.is_null()) else {
        return MoveDecision::Wait("the queue reports no statistics here");
    };
    if target.limit("expires").is_some() && !target.has_consumers {
        return MoveDecision::Wait(
            "the queue would expire here with its messages; start its consumers",
        );
    }
    if let Some(ttl) = target.limit("message-ttl") {
        if source
            .limit("message-ttl")
            .is_none_or(|original| ttl < original)
        {
            return MoveDecision::Never(
                "the queue has a shorter message TTL here; change its policy",
            );
        }
        if source.setting("dead-letter-exchange").is_some()
            && target.setting("dead-letter-exchange").is_none()
        {
            return MoveDecision::Never(
                "the queue has no dead-letter exchange here; change its policy",
            );
        }
    }
    fit_to_length_limits(source, waiting, target, held)
}

/// Limits the move to the messages that fit within the target's length limits. An overflow loses
/// messages in either mode: `drop-head` discards the excess, and `reject-publish` makes the shovel
/// requeue it until the source's delivery limit discards it.
fn fit_to_length_limits(source: &Queue, waiting: u64, target: &Queue, held: u64) -> MoveDecision {
    let incoming = [source.bytes(), source.limit("max-length-bytes")]
        .into_iter()
        .flatten()
        .min();
    let (most, most_bytes) = (target.limit("max-length"), target.limit("max-length-bytes"));
    if most_bytes.is_some() && incoming.is_none() {
        return MoveDecision::Wait(
            "the queue has a length limit in bytes here, and the source reports no message sizes",
        );
    }
    let by_count = most.map(|limit| limit.saturating_sub(held));
    // Under a byte limit, move either all waiting messages or none. Message sizes vary, so only the
    // size of the whole backlog is known.
    let by_size = most_bytes.map(|limit| {
        let fits = incoming
            .zip(target.bytes())
            .is_some_and(|(new, old)| new.saturating_add(old) <= limit);
        if fits { waiting } else { 0 }
    });
    let is_oversized = most_bytes.is_some_and(|limit| incoming > Some(limit))
        || (source.has_low_delivery_limit() && most.is_some_and(|limit| waiting > limit));
    match by_count.into_iter().chain(by_size).min() {
        None => MoveDecision::Move,
        Some(room) if room >= waiting => MoveDecision::Batch(waiting),
        Some(_) if is_oversized => MoveDecision::Oversized,
        Some(room) if room == 0 || source.has_low_delivery_limit() => MoveDecision::Full,
        Some(room) => MoveDecision::Batch(room),
    }
}

/// Estimates how many messages of average size fit into a target queue with a byte limit. Returns
/// `None` if a wrong estimate could lose messages.
///
/// The caller must stop after a batch that the target has partly rejected, because each rejection counts toward the source's
/// delivery limit.
pub(super) fn estimate(source: &Queue, target: &Queue) -> Option<u64> {
    let (limit, size) = (target.limit("max-length-bytes")?, source.message_size?);
    if !target.rejects_overflow() || size > limit {
        return None;
    }
    let free = target.bytes().map_or(0, |held| limit.saturating_sub(held));
    // Fill only half of the free bytes, to allow for messages that are larger than the average.
    let by_size = free.checked_div(size)?.div_ceil(2);
    let by_count = target
        .limit("max-length")
        .zip(target.messages)
        .map(|(limit, held)| limit.saturating_sub(held));
    // Limit the batch to the shovel's prefetch count, so that each message is offered to the target
    // only once. Repeated rejections would use up the source's delivery limit, which classic queues
    // do not have.
    let at_once = (source.kind != "classic").then(|| prefetch(source, true));
    [Some(by_size), by_count, at_once]
        .into_iter()
        .flatten()
        .min()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn queue(messages: u64, policy: Value) -> Queue {
        Queue {
            kind: "classic".to_owned(),
            messages: Some(messages),
            message_size: Some(10),
            policy,
            ..Queue::default()
        }
    }

    fn decided(source: &Queue, target: &Queue) -> MoveDecision {
        decide(
            &Migration::default(),
            &QueueKey::of(&Value::Null),
            source,
            Some(target),
        )
    }

    #[test]
    fn a_limited_queue_receives_only_what_fits() {
        for (held, policy, expected) in [
            (9, json!({}), MoveDecision::Move),
            (0, json!({"max-length": 50}), MoveDecision::Batch(20)),
            (45, json!({"max-length": 50}), MoveDecision::Batch(5)),
            (51, json!({"max-length": 50}), MoveDecision::Full),
            (5, json!({"max-length-bytes": 250}), MoveDecision::Batch(20)),
            (0, json!({"max-length-bytes": 199}), MoveDecision::Oversized),
            (
                6,
                json!({"max-length-bytes": 250, "max-length": 50}),
                MoveDecision::Full,
            ),
        ] {
            assert_eq!(
                decided(&queue(20, json!({})), &queue(held, policy)),
                expected
            );
        }
        let fragile = queue(20, json!({"delivery-limit": 1}));
        for (held, limit, expected) in
            [(0, 5, MoveDecision::Oversized), (9, 25, MoveDecision::Full)]
        {
            let target = queue(held, json!({"max-length": limit}));
            assert_eq!(decided(&fragile, &target), expected);
        }
    }

    #[test]
    fn nothing_moves_to_a_queue_that_could_drop_it() {
        let settings = json!({"message-ttl": 9, "dead-letter-exchange": ""});
        let source = queue(1, settings.clone());
        for (policy, why) in [
            (Value::Null, "no statistics"),
            (json!({"expires": 1}), "would expire"),
            (json!({"message-ttl": 8}), "shorter message TTL"),
            (json!({"message-ttl": 9}), "no dead-letter exchange"),
        ] {
            assert!(
                decided(&source, &queue(0, policy))
                    .obstacle()
                    .unwrap()
                    .contains(why),
                "{why}"
            );
        }
        let used = Queue {
            has_consumers: true,
            ..queue(0, json!({"expires": 1}))
        };
        assert_eq!(decided(&source, &used), MoveDecision::Move);
        assert_eq!(decided(&source, &queue(0, settings)), MoveDecision::Move);
        let down = Queue {
            messages: None,
            ..source
        };
        assert!(matches!(decided(&down, &used), MoveDecision::Wait(_)));
    }
}
