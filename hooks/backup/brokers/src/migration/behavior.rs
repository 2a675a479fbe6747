//! Describes how queues and their messages behave differently after the move.

use midships_backup::Result;

use super::queues::{Queue, Queues};
use super::report::listed;
use super::session::MigrationSession;
use crate::rabbitmq::text;

/// The description of a behavior change, and a predicate on the source and target queue that says
/// whether the change applies.
type BehaviorChange = (&'static str, fn(&Queue, &Queue) -> bool);

const DELIVERY_LIMIT: &str = "these quorum queues get RabbitMQ 4's default delivery limit, and drop or dead-letter a message after 20 \
    redeliveries. To keep retrying, add `delivery-limit: -1` to their policy before you move the consumers";

const NO_DELIVERY_LIMIT: &str = "these quorum queues had the default delivery limit, and here dead-letter no message for its \
    redeliveries. To keep doing so, add `delivery-limit: 20` to their policy";
const CHANGES: [BehaviorChange; 5] = [
    ("moved messages get their whole TTL again in", |old, _| {
        old.limit("message-ttl").is_some()
    }),
    (
        "moved messages start their delivery count again in",
        |old, _| old.limit("delivery-limit").is_some(),
    ),
    (
        "message priorities work differently with the new queue type in",
        |old, new| old.kind != new.kind && old.limit("max-priority").is_some(),
    ),
    (
        "these classic queues are mirrored on the source, but have one copy here",
        |old, new| {
            old.setting("ha-mode").is_some()
                && new.kind == "classic"
                && new.setting("ha-mode").is_none()
        },
    ),
    (
        "stream offsets start again, so consumers must not resume from stored offsets in",
        |old, _| old.kind == "stream",
    ),
];

const EVERY_MESSAGE: &str = "moved messages queue up behind those that were published here, and an interruption can repeat or reorder \
    some. Their own `expiration` starts again, and their exchange is midships-migration-…; routing key, headers and body stay";
const VERSION_4: &str = "RabbitMQ 4 accepts messages of at most 16 MiB by default, instead of 128 MiB; raise max_message_size in \
    tuning.configuration if you need more";

/// Returns one report line per behavior change. `majors` are the major RabbitMQ versions of the
/// source and the target, and `is_lifted` says that the target has no default delivery limit.
fn describe(source: &Queues, target: &Queues, majors: [u32; 2], is_lifted: bool) -> Vec<String> {
    let affected = |applies: &dyn Fn(&Queue, &Queue) -> bool| -> Vec<String> {
        let pairs = source
            .iter()
            .filter_map(|(key, old)| Some((key, old, target.get(key)?)));
        pairs
            .filter(|(_, old, new)| applies(old, new))
            .map(|(key, ..)| key.to_string())
            .collect()
    };
    let has_default_limit = |queue: &Queue, major: u32| {
        major >= 4
            && queue.kind == "quorum"
            && queue.arguments["x-delivery-limit"].is_null()
            && queue.policy["delivery-limit"].is_null()
    };
    let limits = if is_lifted {
        let relies_on_limit = |old: &Queue, new: &Queue| {
            has_default_limit(old, majors[0])
                && old.setting("dead-letter-exchange").is_some()
                && new.limit("delivery-limit").is_none()
        };
        (NO_DELIVERY_LIMIT, affected(&relies_on_limit))
    } else {
        (
            DELIVERY_LIMIT,
            affected(&|old, new| {
                has_default_limit(new, majors[1]) && !has_default_limit(old, majors[0])
            }),
        )
    };
    let lists = CHANGES
        .iter()
        .map(|(change, applies)| (*change, affected(applies)));
    let lists = [limits]
        .into_iter()
        .chain(lists)
        .filter(|(_, queues)| !queues.is_empty());
    let mut lines: Vec<_> = lists
        .map(|(change, queues)| format!("{change}: {}", listed(&queues)))
        .collect();
    lines.extend((majors[0] < 4 && majors[1] >= 4).then(|| VERSION_4.to_owned()));
    lines.push(EVERY_MESSAGE.to_owned());
    lines
}

/// Adds the behavior changes to the report, and logs them before any message moves.
pub(super) async fn report(session: &mut MigrationSession<'_>) -> Result<()> {
    let (source, mut target) = session.queues().await?;
    super::queues::resolve_policies(&session.target, &mut target).await?;
    let mut majors = [0; 2];
    for (major, cluster) in majors
        .iter_mut()
        .zip([&session.source.cluster, &session.target])
    {
        let overview = cluster.get(&["overview"]).await?;
        *major = text(&overview, "rabbitmq_version")
            .split('.')
            .next()
            .and_then(|number| number.parse().ok())
            .unwrap_or(4);
    }
    let is_lifted =
        (session.target).call(async |client, address| client.lifts_delivery_limit(address).await);
    session.report.changes = describe(&source, &target, majors, is_lifted.await?);
    if session.values.migration.move_messages {
        session
            .report
            .changes
            .iter()
            .for_each(|change| session.control.log(&format!("CHANGES: {change}")));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::super::queues::QueueKey;
    use super::*;

    fn queues(kind: &str, policy: Value) -> Queues {
        let key = QueueKey::of(&json!({"vhost": "/", "name": "jobs"}));
        Queues::from([(
            key,
            Queue {
                kind: kind.to_owned(),
                policy,
                ..Queue::default()
            },
        )])
    }

    #[test]
    fn a_new_delivery_limit_is_announced() {
        let is_announced = |old: &Queues, new: &Queues, majors| {
            describe(old, new, majors, false)[0].contains("default delivery limit")
        };
        let (plain, unlimited) = (
            queues("quorum", json!({})),
            queues("quorum", json!({"delivery-limit": -1})),
        );
        assert!(is_announced(&plain, &plain, [3, 4]));
        assert!(is_announced(&queues("classic", json!({})), &plain, [4, 4]));
        assert!(is_announced(&unlimited, &plain, [4, 4]));
        assert!(!is_announced(&plain, &plain, [4, 4]));
        assert!(!is_announced(&plain, &plain, [3, 3]));
        assert!(!is_announced(&plain, &unlimited, [3, 4]));
    }

    #[test]
    fn a_lifted_limit_is_announced_where_it_made_dead_letters() {
        let dead_lettering = queues("quorum", json!({"dead-letter-exchange": "failed"}));
        for (queues, is_announced) in [(dead_lettering, true), (queues("quorum", json!({})), false)]
        {
            let lines = describe(&queues, &queues, [4, 4], true);
            assert_eq!(lines[0].contains("delivery limit"), is_announced);
        }
    }

    #[test]
    fn a_restarted_ttl_names_its_queue() {
        let timed = queues("classic", json!({"message-ttl": 5}));
        assert_eq!(
            describe(&timed, &timed, [4, 4], false),
            [
                r#"moved messages get their whole TTL again in: queue "jobs" in vhost "/""#,
                EVERY_MESSAGE
            ]
        );
    }
}
