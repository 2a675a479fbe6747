//! The checks that run before the migration changes anything.

use midships_backup::Result;
use midships_client_rabbitmq::portability::default_queue_type;
use midships_client_rabbitmq::{INTERNAL_USER, Node};
use midships_engine::step::Problem;
use midships_model::rabbitmq::Values;
use midships_model::rabbitmq::migration::Migration;
use midships_model::rabbitmq::topology::DEFAULT_VHOST;
use midships_model::rabbitmq::version::Version;
use serde_json::Value;

use super::decision::{MoveDecision, decide};
use super::queues::Queues;
use super::report::listed;
use super::session::MigrationSession;
use crate::rabbitmq::{adopts_queue_type, entries, text};

/// An estimate of the disk space for a message's properties and index entry.
const MESSAGE_OVERHEAD: u64 = 256;

pub(super) async fn check(session: &MigrationSession<'_>) -> Result<()> {
    let settings = &session.values.migration;
    // Read the permissions first: for a user who is not an administrator, this request fails,
    // whereas most lists are silently incomplete.
    let permissions = session.source.cluster.list(&["permissions"]).await?;
    let nodes = check_nodes(session).await?;
    let vhosts = session.source.cluster.list(&["vhosts"]).await?;
    let names: Vec<_> = vhosts
        .iter()
        .map(|vhost| text(vhost, "name").to_owned())
        .collect();
    if let Some(unknown) = settings.vhosts.iter().find(|name| !names.contains(name)) {
        let why = format!("the source has no vhost {unknown:?}");
        return Err(Problem::new(
            "migration.vhosts",
            why,
            format!("choose from: {}", listed(&names)),
        ));
    }
    let (source, target) = session.queues().await?;
    let mut vhosts = vhosts;
    vhosts.retain(|vhost| source.keys().any(|key| vhost["name"] == key.vhost));
    check_access(session, &vhosts, &permissions).await?;
    if !settings.allow_type_change {
        check_types(session, &vhosts, &source, &target).await?;
    }
    check_mirroring(session.values, &source, &target)?;
    if !settings.move_messages {
        return Ok(());
    }
    let cluster = &session.source.cluster;
    check_plugin_stores(
        settings,
        &cluster.find(&["overview"]).await?,
        &cluster.list(&["exchanges"]).await?,
    )?;
    let needed = source
        .iter()
        .filter(|(key, queue)| decide(settings, key, queue, None) == MoveDecision::Missing)
        .map(|(_, queue)| {
            queue.bytes().unwrap_or(0) + queue.messages.unwrap_or(0) * MESSAGE_OVERHEAD
        });
    check_capacity(&nodes, needed.sum())
}

/// Checks that all source nodes are up and that the source is not the target itself, and returns
/// the target's nodes. The migration repeats this check, because the source's Service can be
/// pointed at the target at any time.
pub(super) async fn check_nodes(session: &MigrationSession<'_>) -> Result<Vec<Node>> {
    let (source, target) = (&session.source.cluster, &session.target);
    let (theirs, ours) = (source.nodes().await?, target.nodes().await?);
    // RabbitMQ clusters in different Kubernetes clusters can have the same node names, so also
    // compare the internal user's salted password hash.
    let user = ["users", INTERNAL_USER];
    if theirs
        .iter()
        .any(|node| ours.iter().any(|own| own.name == node.name))
        && source.find(&user).await?["password_hash"] == target.find(&user).await?["password_hash"]
    {
        return Err(Problem::new(
            "migration.managementUrl",
            "the address leads to this release itself",
            "use a Service that selects only the old pods, such as their headless Service",
        ));
    }
    if let Some(node) = theirs
        .iter()
        .find(|node| !node.running || !node.partitions.is_empty())
    {
        return Err(Problem::new(
            "migration.managementUrl",
            format!(
                "source node {} is down or partitioned, so its queues cannot be counted",
                node.name
            ),
            "start it, or remove it with `rabbitmqctl forget_cluster_node`, and upgrade again",
        ));
    }
    Ok(ours)
}

async fn check_access(
    session: &MigrationSession<'_>,
    vhosts: &[Value],
    permissions: &[Value],
) -> Result<()> {
    let user = session.source.username.as_str();
    let can_read = |vhost: &Value| {
        let mut own = permissions
            .iter()
            .filter(|one| one["user"] == user && one["vhost"] == vhost["name"]);
        own.any(|one| !matches!(text(one, "read"), "" | "^$"))
    };
    let closed: Vec<_> = vhosts
        .iter()
        .filter(|vhost| !can_read(vhost))
        .map(|vhost| vhost["name"].to_string())
        .collect();
    // Also accept a user that the source's user database lacks, such as an LDAP or OAuth 2 user.
    // The management API does not list the permissions of such users.
    if closed.is_empty()
        || session
            .source
            .cluster
            .find(&["users", user])
            .await?
            .is_null()
    {
        return Ok(());
    }
    Err(Problem::new(
        "migration.username",
        format!(
            "user {user:?} cannot read the queues in these vhosts of the source: {}",
            listed(&closed)
        ),
        "grant access there with `rabbitmqctl set_permissions`, or list the other vhosts in migration.vhosts",
    ))
}

/// Refuses queue types that differ between the clusters. A client that declares an existing queue
/// with a different type, explicitly or by default, gets `PRECONDITION_FAILED`.
async fn check_types(
    session: &MigrationSession<'_>,
    vhosts: &[Value],
    source: &Queues,
    target: &Queues,
) -> Result<()> {
    let mut changes = Vec::new();
    let queues = target
        .keys()
        .filter(|key| key.vhost == DEFAULT_VHOST && target[key].temporary.is_none());
    let adopts = adopts_queue_type(session.values, queues.map(|key| &*key.name));
    let mut own = session.target.list(&["vhosts"]).await?;
    own.retain(|vhost| !(adopts && vhost["name"] == DEFAULT_VHOST));
    for own in own {
        let new = default_queue_type(&own);
        let old = vhosts
            .iter()
            .find(|vhost| vhost["name"] == own["name"])
            .map_or(new, default_queue_type);
        changes.extend((old != new).then(|| {
            format!(
                "vhost {} defaults to {old} on the source and {new} here",
                own["name"]
            )
        }));
    }
    for (key, queue) in source {
        let (old, new) = (&queue.kind, &target.get(key).unwrap_or(queue).kind);
        if old != new && !session.values.migration.skips(&key.name) {
            changes.push(format!("{key} is {old} on the source and {new} here"));
        }
    }
    if changes.is_empty() {
        return Ok(());
    }
    Err(Problem::new(
        "migration.allowTypeChange",
        listed(&changes),
        "set topology.vhosts[].defaultQueueType and topology.queues[].type as on the source, and delete the differing queues \
         here; or, if the clients accept the new types, set migration.allowTypeChange=true",
    ))
}

/// Refuses to turn mirrored queues into queues with one copy. RabbitMQ 4 has no mirroring.
fn check_mirroring(values: &Values, source: &Queues, target: &Queues) -> Result<()> {
    let mirrored = source.iter().filter(|(key, queue)| {
        queue.setting("ha-mode").is_some()
            && queue.temporary.is_none()
            && target.get(key).unwrap_or(queue).kind == "classic"
    });
    let mirrored: Vec<_> = mirrored.map(|(key, _)| key.to_string()).collect();
    if mirrored.is_empty()
        || values.migration.allow_single_copy
        || values.replicas == 1
        || values.version == Version::V3_13
    {
        return Ok(());
    }
    Err(Problem::new(
        "migration.allowSingleCopy",
        format!(
            "these queues are mirrored on the source, and would have one copy here: {}",
            listed(&mirrored)
        ),
        "declare them as quorum queues in topology.queues and set migration.allowTypeChange=true, or set migration.allowSingleCopy=true",
    ))
}

/// Refuses a source that may hold messages outside its queues. They can be neither counted nor moved.
fn check_plugin_stores(settings: &Migration, overview: &Value, exchanges: &[Value]) -> Result<()> {
    let delaying = exchanges
        .iter()
        .filter(|it| it["type"] == "x-delayed-message" && settings.includes(text(it, "vhost")));
    let mut stores: Vec<_> = delaying
        .map(|it| format!("messages that exchange {} delays", it["name"]))
        .collect();
    if entries(overview, "listeners")
        .iter()
        .any(|it| text(it, "protocol").contains("mqtt"))
    {
        stores.push("MQTT retained messages".to_owned());
    }
    if stores.is_empty() || settings.leave_plugin_messages {
        return Ok(());
    }
    Err(Problem::new(
        "migration.leavePluginMessages",
        format!(
            "the source may hold messages that cannot move: {}",
            listed(&stores)
        ),
        "wait until the delays have passed, and publish the retained messages again here; then set migration.leavePluginMessages=true",
    ))
}

pub(super) fn alarm(nodes: &[Node]) -> Option<String> {
    let node = nodes
        .iter()
        .find(|node| node.mem_alarm || node.disk_free_alarm)?;
    let resource = if node.mem_alarm { "memory" } else { "disk" };
    Some(format!("node {} has a {resource} alarm", node.name))
}

/// Checks that no node has an alarm, and that every node has disk space for all messages. A single
/// node can host all classic queues and a replica of each quorum queue.
fn check_capacity(nodes: &[Node], needed: u64) -> Result<()> {
    if let Some(why) = alarm(nodes) {
        return Err(Problem::new(
            "RabbitMQ",
            why,
            "raise server.resources.limits.memory or persistence.storage.size",
        ));
    }
    let free = nodes
        .iter()
        .filter_map(|node| Some(node.disk_free?.saturating_sub(node.disk_free_limit?)));
    match free.min() {
        Some(free) if free < needed => Err(Problem::new(
            "persistence.storage.size",
            format!(
                "the messages need about {} MiB, but a node has {} MiB until its disk alarm",
                needed.div_ceil(1 << 20),
                free >> 20
            ),
            "raise it, or move fewer messages at once with migration.skipQueues",
        )),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::queues::{Queue, QueueKey};
    use super::*;

    #[test]
    fn a_mirrored_queue_loses_its_copies_only_with_consent() {
        let queues = |kind: &str, policy| -> Queues {
            let queue = Queue {
                kind: kind.to_owned(),
                policy,
                ..Queue::default()
            };
            [(QueueKey::of(&json!({"name": "orders"})), queue)].into()
        };
        let (mut values, none) = (Values::default(), Queues::new());
        let mirrored = queues("classic", json!({"ha-mode": "all"}));
        assert!(check_mirroring(&values, &mirrored, &none).is_err());
        assert_eq!(
            check_mirroring(&values, &mirrored, &queues("quorum", json!({}))),
            Ok(())
        );
        assert_eq!(
            check_mirroring(&values, &queues("classic", json!({})), &none),
            Ok(())
        );
        values.migration.allow_single_copy = true;
        assert_eq!(check_mirroring(&values, &mirrored, &none), Ok(()));
    }

    #[test]
    fn messages_outside_queues_stay_behind_only_with_consent() {
        let mut settings = Migration::default();
        let [amqp, mqtt] = ["amqp", "mqtt/ssl"].map(|it| json!({"listeners": [{"protocol": it}]}));
        let delayed = [json!({"vhost": "/", "name": "later", "type": "x-delayed-message"})];
        assert_eq!(check_plugin_stores(&settings, &amqp, &[]), Ok(()));
        assert!(check_plugin_stores(&settings, &mqtt, &[]).is_err());
        assert!(check_plugin_stores(&settings, &amqp, &delayed).is_err());
        settings.leave_plugin_messages = true;
        assert_eq!(check_plugin_stores(&settings, &mqtt, &delayed), Ok(()));
    }

    #[test]
    fn the_fullest_node_must_have_room_and_no_alarm() {
        let mut nodes = [900, 300].map(|free| Node {
            disk_free: Some(free),
            disk_free_limit: Some(100),
            ..Node::default()
        });
        assert_eq!(check_capacity(&nodes, 200), Ok(()));
        assert_eq!(
            check_capacity(&nodes, 201).unwrap_err().object,
            "persistence.storage.size"
        );
        nodes[0].mem_alarm = true;
        assert!(
            check_capacity(&nodes, 0)
                .unwrap_err()
                .why
                .contains("memory alarm")
        );
    }
}
