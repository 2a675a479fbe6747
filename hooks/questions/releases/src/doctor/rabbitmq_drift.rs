//! Findings about RabbitMQ definitions and limits that differ from the values.

use kube::ResourceExt;
use midships_client_rabbitmq::definitions::{DefinitionId, Definitions};
use midships_client_rabbitmq::passwords;
use midships_model::monitoring::rabbitmq::Thresholds;
use midships_model::rabbitmq::{Values, small_node};
use midships_model::redis::authentication::PasswordSource;
use midships_model::view;
use midships_operations_rabbitmq::live_settings::protects_data;
use midships_operations_rabbitmq::topology::{self, MATCHES_SECRET};
use serde_json::Value;

use super::catalog::{FindingKind, Severity};
use super::commands::quote;
use super::finding::{Diagnosis, KEPT, Remedy, UNDO};
use super::observation::ReleaseSnapshot;
use super::rabbitmq::{pod_of, ready_nodes};
use crate::access::{ReleaseConnectionInfo, items, text};
use crate::api::{Result, UserFacingError};
use crate::memory_limits::LoweredLimit;

/// Limits that can be changed on a running node: the key in `rabbitmq.conf`, the field in the
/// management API, and the `rabbitmqctl` command.
const LIMITS: [(&str, &str, &str); 2] = [
    (
        "vm_memory_high_watermark",
        "mem_limit",
        "set_vm_memory_high_watermark absolute",
    ),
    ("disk_free_limit", "disk_free_limit", "set_disk_free_limit"),
];

/// The declared definitions, and the live definitions and limits that one node reported.
#[derive(Debug, Default)]
pub(super) struct DefinitionsSnapshot {
    pub declared: Definitions,
    /// The live state of the declared definitions that exist.
    pub live: Definitions,
    pub nodes: Value,
    /// The limits of virtual hosts and of users.
    pub limits: Vec<Value>,
    /// All policies, also those that the values do not declare.
    pub policies: Vec<Value>,
    pub topic_permissions: Vec<Value>,
}

pub(super) async fn query(
    seen: &ReleaseSnapshot,
    access: &ReleaseConnectionInfo,
) -> Result<DefinitionsSnapshot> {
    let (client, nodes) = ready_nodes(seen, access)?;
    let address = nodes
        .values()
        .next()
        .ok_or_else(|| UserFacingError::conflict("no node is ready"))?;
    let declared = topology::declared(&seen.typed::<Values>()?.values);
    let ids = declared.keys().cloned().collect();
    let (live, nodes, vhosts, users, policies, topic_permissions) = futures::try_join!(
        client.objects(address, &ids),
        client.get(
            address,
            &["nodes"],
            &[("columns", "name,mem_limit,disk_free_limit,fd_used,fd_total")]
        ),
        client.get::<Vec<Value>>(address, &["vhost-limits"], &[]),
        client.get::<Vec<Value>>(address, &["user-limits"], &[]),
        client.get(address, &["policies"], &[]),
        client.get(address, &["topic-permissions"], &[]),
    )
    .map_err(|error| UserFacingError::unusable(error.to_string()))?;
    Ok(DefinitionsSnapshot {
        declared,
        live,
        nodes,
        limits: [vhosts, users].concat(),
        policies,
        topic_permissions,
    })
}

pub(super) fn examine(seen: &ReleaseSnapshot, survey: &DefinitionsSnapshot, found: &mut Diagnosis) {
    for (id, wanted) in &survey.declared {
        let live = survey.live.get(id);
        if let DefinitionId::Policy(vhost, name) = id
            && protects_data(id, wanted, &survey.live, true)
        {
            let why = live.and_then(|live| topology::difference(id, wanted, live));
            let pod = seen.object("server-0");
            let command = format!(
                "rabbitmqctl set_policy -p {} --priority {} --apply-to {} -- {} {} {}",
                quote(vhost),
                wanted["priority"],
                quote(text(wanted, "/apply-to")),
                quote(name),
                quote(text(wanted, "/pattern")),
                quote(&wanted["definition"].to_string())
            );
            let evidence =
                why.map_or_else(|| format!("{id} is missing"), |why| format!("{id}: {why}"));
            found.add_fix(
                FindingKind::ServerDrift,
                evidence,
                Remedy::inspect(KEPT, seen.exec(&pod, "rabbitmq", &command)),
            );
        } else {
            definition(seen, id, wanted, live, found);
        }
    }
    for node in items(&survey.nodes) {
        limits(seen, node, found);
    }
    let ready = items(&survey.nodes)
        .map(|node| pod_of(text(node, "/name")))
        .find(|pod| seen.is_ready(pod));
    for ((evidence, command), pod) in additions(survey).into_iter().zip(ready.into_iter().cycle()) {
        let remedy = Remedy::fix(
            "If that is not intended, remove it.",
            seen.exec(pod, "rabbitmq", &format!("rabbitmqctl {command}")),
        );
        found.add_fix(FindingKind::ServerDrift, evidence, remedy);
    }
    for (limit, pod) in survey
        .limits
        .iter()
        .filter(|it| it["value"]["max-connections"] == 0)
        .zip(ready.into_iter().cycle())
    {
        let (owner, command) = if let Some(user) = limit["user"].as_str() {
            (
                format!("user {user}"),
                format!("clear_user_limits {} max-connections", quote(user)),
            )
        } else {
            let (vhost, mut rest) = (text(limit, "/vhost"), limit["value"].clone());
            rest["max-connections"] = (-1).into();
            (
                format!("vhost {vhost}"),
                format!(
                    "set_vhost_limits -p {} {}",
                    quote(vhost),
                    quote(&rest.to_string())
                ),
            )
        };
        let remedy = Remedy::fix(
            "If that is not intended, lift the limit.",
            seen.exec(pod, "rabbitmq", &format!("rabbitmqctl {command}")),
        );
        found.add_fix(
            FindingKind::ConnectionsFull,
            format!("{owner} has max-connections 0"),
            remedy,
        );
    }
}

/// The undeclared policies and topic permissions that make a declared queue or user useless, each with the command that removes it.
fn additions(survey: &DefinitionsSnapshot) -> Vec<(String, String)> {
    let policies = survey.policies.iter().filter_map(|policy| {
        let [vhost, name, pattern, target] =
            ["/vhost", "/name", "/pattern", "/apply-to"].map(|field| text(policy, field));
        let definition = &policy["definition"];
        let key = ["message-ttl", "max-length", "max-length-bytes"]
            .into_iter()
            .find(|key| definition[key] == 0 && definition["dead-letter-exchange"].is_null());
        let key = key.or(definition.get("expires").map(|_| "expires"))?;
        let pattern = regex::Regex::new(pattern)
            .ok()
            .filter(|_| target != "exchanges")?;
        if survey
            .declared
            .contains_key(&DefinitionId::Policy(vhost.to_owned(), name.to_owned()))
        {
            return None;
        }
        let queue = survey.declared.keys().find(
            |id| matches!(id, DefinitionId::Queue(own, queue) if own == vhost && pattern.is_match(queue)),
        )?;
        let evidence = format!(
            "the undeclared policy {name} matches {queue}, and sets {key} to {}",
            definition[key]
        );
        Some((
            evidence,
            format!("clear_policy -p {} {}", quote(vhost), quote(name)),
        ))
    });
    let permissions = survey.topic_permissions.iter().filter_map(|permission| {
        let [vhost, user, exchange] = ["/vhost", "/user", "/exchange"].map(|field| text(permission, field));
        let denies_all = ["/write", "/read"].iter().all(|field| ["", "^$"].contains(&text(permission, field)));
        (denies_all && survey.declared.contains_key(&DefinitionId::User(user.to_owned()))).then(|| {
            let evidence = format!("a topic permission denies user {user} every routing key of exchange {exchange} in vhost {vhost}");
            (evidence, format!("clear_topic_permissions -p {} {} {}", quote(vhost), quote(user), quote(exchange)))
        })
    });
    policies.chain(permissions).collect()
}

fn definition(
    seen: &ReleaseSnapshot,
    id: &DefinitionId,
    wanted: &Value,
    live: Option<&Value>,
    found: &mut Diagnosis,
) {
    let mut add = |evidence: String, remedy: Remedy| {
        found.add_fix(FindingKind::ServerDrift, evidence, remedy);
        // These differences break applications immediately, so they are critical.
        let is_vital = match id {
            DefinitionId::Vhost(_)
            | DefinitionId::Exchange(..)
            | DefinitionId::Queue(..)
            | DefinitionId::Binding(_) => live.is_none(),
            DefinitionId::User(_) | DefinitionId::Permission(..) => true,
            _ => false,
        };
        if is_vital {
            found.set_severity(FindingKind::ServerDrift, Severity::Critical);
        }
    };
    let Some(live) = live else {
        return add(format!("{id} is missing"), seen.reconcile(UNDO));
    };
    if let DefinitionId::User(name) = id
        && password(seen, name).is_some_and(|password| !passwords::matches(live, &password.into()))
    {
        add(
            format!("{id} has another password than its Secret"),
            seen.reconcile(UNDO),
        );
    }
    // Leave URIs and secret files out of the comparison. Only the hook Job can compare them with
    // their Secrets, and they must not appear in the output.
    let mut live = live.clone();
    if let Some(fields) = live.as_object_mut() {
        fields.insert(MATCHES_SECRET.to_owned(), true.into());
        if let Some(settings) = fields.get_mut("value").and_then(Value::as_object_mut) {
            settings.retain(|key, _| !key.ends_with("uri"));
        }
    }
    if let Some(why) = topology::difference(id, wanted, &live) {
        let remedy = match id {
            DefinitionId::Queue(..) | DefinitionId::Exchange(..) => Remedy::inspect(
                "It is immutable, and upgrades are refused. Declare it as it is, or drain and delete it, and run `reconcile`.",
                seen.cli("rabbitmq queues", ""),
            ),
            _ => seen.reconcile(UNDO),
        };
        add(format!("{id}: {why}"), remedy);
    }
}

/// The password in the Secret of the administrator or of a declared user.
fn password<'a>(seen: &'a ReleaseSnapshot, user: &str) -> Option<&'a str> {
    let administrator = seen.values().authentication();
    let is_administrator = administrator.username() == Some(user);
    if is_administrator && administrator.source().is(PasswordSource::Generated) {
        return seen.secret(&seen.object("password"), "password");
    }
    let users = seen.values().topology().users();
    let (secret, key) = match users.iter().find(|own| own.name() == user) {
        Some(own) => (own.secret_name(), own.secret_key()),
        None if is_administrator => (administrator.secret_name(), administrator.secret_key()),
        None => return None,
    };
    seen.secret(secret, key.unwrap_or("password"))
}

fn limits(seen: &ReleaseSnapshot, node: &Value, found: &mut Diagnosis) {
    let (pod, settings) = (
        pod_of(text(node, "/name")),
        seen.settings("server", "rabbitmq.conf"),
    );
    let own = seen.pods.iter().filter(|it| it.name_any() == pod);
    let lowered = LoweredLimit::lowest(&seen.desired.values, own);
    for (key, field, command) in LIMITS {
        let wanted = settings
            .get(&*format!("{key}.absolute"))
            .and_then(|bytes| bytes.parse::<u64>().ok())
            .map(|bytes| match lowered {
                Some(limit) if field == "mem_limit" => {
                    // Compute the watermark as the start script does for a lowered memory limit.
                    let has_floor = limit.real >= small_node::MIN_LIMIT;
                    let floor = bytes.min(u64::from(has_floor) * (small_node::WATERMARK << 20));
                    floor.max(bytes.saturating_mul(limit.real) / limit.declared)
                }
                _ => bytes,
            });
        if let Some((wanted, live)) = wanted.zip(node[field].as_u64())
            && wanted != live
            && !settings.contains_key(&*format!("{key}.relative"))
            && seen.is_current(pod)
        {
            let remedy = Remedy::fix(
                UNDO,
                seen.exec(pod, "rabbitmq", &format!("rabbitmqctl {command} {wanted}")),
            );
            found.add_fix(
                FindingKind::ServerDrift,
                format!("pod {pod} has a {key} of {live} bytes instead of {wanted}"),
                remedy,
            );
        }
    }
    let percent = seen.threshold(
        view::Thresholds::file_descriptors_percent,
        Thresholds::default().file_descriptors_percent,
    );
    if let Some((used, limit)) = node["fd_used"].as_u64().zip(node["fd_total"].as_u64())
        && used * 100 > limit.saturating_mul(percent)
    {
        let command = seen.cli("rabbitmq connections", "");
        found.add(
            FindingKind::ConnectionsHigh,
            format!("pod {pod} uses {used} of {limit} file descriptors"),
            Remedy::inspect("Close leaked connections.", command),
        );
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_additions_that_disable_a_declared_object_are_drift() {
        let declared = [
            DefinitionId::Queue("shop".to_owned(), "orders".to_owned()),
            DefinitionId::User("shop".to_owned()),
        ];
        let policy = |name, pattern, definition| json!({"vhost": "shop", "name": name, "pattern": pattern, "apply-to": "queues", "definition": definition});
        let permission = |user, read| json!({"vhost": "shop", "user": user, "exchange": "events", "write": "^$", "read": read});
        let survey = DefinitionsSnapshot {
            declared: declared.map(|id| (id, Value::Null)).into(),
            policies: vec![
                policy("drops", ".*", json!({"message-ttl": 0})),
                policy("deletes", "^ord", json!({"expires": 1000})),
                policy("harmless", ".*", json!({"message-ttl": 60_000})),
                policy("elsewhere", "^reply", json!({"expires": 1000})),
            ],
            topic_permissions: vec![
                permission("shop", "^$"),
                permission("shop", ".*"),
                permission("other", "^$"),
            ],
            ..DefinitionsSnapshot::default()
        };
        let commands: Vec<_> = additions(&survey)
            .into_iter()
            .map(|(_, command)| command)
            .collect();
        assert_eq!(
            commands,
            [
                "clear_policy -p shop drops",
                "clear_policy -p shop deletes",
                "clear_topic_permissions -p shop shop events"
            ]
        );
    }
}
