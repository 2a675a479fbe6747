//! Findings that affect RocketMQ clients: routes, topic permissions, paused groups, slow flushes
//! and dead letters.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rocketmq::system::{DEAD_LETTER_PREFIX, RETRY_PREFIX};
use midships_client_rocketmq::{SubscriptionGroup, TopicConfiguration};
use midships_model::monitoring::rocketmq::Thresholds;
use midships_model::rocketmq::topics::Permission;
use midships_model::view;
use midships_operations_rocketmq::Broker;
use midships_operations_rocketmq::metadata::{is_system_group, is_system_topic};

use super::catalog::{FindingKind, Severity};
use super::commands::quote;
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;
use super::rocketmq_survey::ClusterSnapshot;

const READ: u32 = 4;
const WRITE: u32 = TopicConfiguration::WRITE;
/// How long a dead letter counts as recent. The alert `DeadLetters` uses the same window.
const DEAD_LETTER_MILLISECONDS: i64 = 15 * 60 * 1000;

pub(super) fn examine(seen: &ReleaseSnapshot, survey: &ClusterSnapshot, found: &mut Diagnosis) {
    let mut groups: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for master in survey.masters() {
        groups.entry(&master.name).or_default().push(&master.pod);
        paused_groups(seen, survey, master, found);
        store(seen, survey, master, found);
    }
    for (group, pods) in groups.into_iter().filter(|(_, pods)| pods.len() > 1) {
        let remedy = if found.has(FindingKind::GroupUnregistered) {
            Remedy::fix(
                "Register the group with the controllers again.",
                seen.cli("recover-controllers", ""),
            )
        } else {
            seen.list_pods("Restore the network between the brokers and the controllers.")
        };
        found.add(
            FindingKind::Partition,
            format!(
                "broker group {group} has several masters: {}",
                pods.join(", ")
            ),
            remedy,
        );
    }
    topics(seen, survey, found);
    if !found.has_cause() {
        routes(seen, survey, found);
    }
}

/// Returns a topic's effective permission bits: reading or writing also needs at least one queue.
fn usable(permission: u32, read_queues: u32, write_queues: u32) -> u32 {
    permission & ((READ * read_queues.min(1)) | (WRITE * write_queues.min(1)))
}

fn missing_access(bits: u32) -> &'static str {
    if bits & WRITE == 0 {
        "readable"
    } else {
        "writable"
    }
}

/// Finds the topics that are not writable on any master, or not readable on some master.
fn topics(seen: &ReleaseSnapshot, survey: &ClusterSnapshot, found: &mut Diagnosis) {
    let view = survey.view();
    let mut copies: BTreeMap<&str, Vec<(&Broker, &TopicConfiguration)>> = BTreeMap::new();
    for master in survey.masters() {
        let (Ok(topics), Ok(settings)) = (
            view.topic_configurations(&master.address),
            view.settings(&master.address),
        ) else {
            continue;
        };
        for topic in topics.values().filter(|topic| {
            !is_system_topic(&topic.name, master, &settings)
                && ![RETRY_PREFIX, DEAD_LETTER_PREFIX]
                    .iter()
                    .any(|prefix| topic.name.starts_with(prefix))
        }) {
            copies.entry(&topic.name).or_default().push((master, topic));
        }
    }
    let declared: BTreeMap<_, _> = survey
        .desired
        .declared
        .topics
        .iter()
        .map(|it| (it.name.as_str(), it))
        .collect();
    for (name, copies) in copies {
        let needed = match declared.get(name).and_then(|topic| topic.permission) {
            Some(Permission::ReadOnly) => READ,
            Some(Permission::WriteOnly) => WRITE,
            _ => READ | WRITE,
        };
        let bits = |topic: &TopicConfiguration| {
            usable(topic.permission, topic.read_queues, topic.write_queues)
        };
        // One writable master is enough: producers use the other masters, for example during a
        // transfer.
        let anywhere = copies
            .iter()
            .fold(0, |all, (_, topic)| all | (bits(topic) & WRITE));
        for (master, topic) in &copies {
            let missing = needed & !(bits(topic) | anywhere);
            if missing == 0 {
                continue;
            }
            let evidence = format!(
                "topic {name} is not {} on master {} (perm={})",
                missing_access(missing),
                master.pod,
                topic.permission
            );
            let remedy = match declared.get(name) {
                Some(declared)
                    if declared.permission.is_some() || topic.permission & needed == needed =>
                {
                    seen.reconcile("Restore the declared topic.")
                }
                _ => Remedy::fix(
                    "Open it again. If it is meant to be closed, declare its permission in topics.",
                    update(seen, master, topic, READ | WRITE),
                ),
            };
            // Lower the severity for a topic that the Helm values do not declare, because it may
            // have been retired on purpose.
            let severity = if declared.contains_key(name) {
                Severity::Critical
            } else {
                Severity::Notice
            };
            found.add_as((FindingKind::TopicUnavailable, severity), evidence, remedy);
        }
    }
    for name in declared.keys().filter(|name| {
        let mut tables = survey
            .masters()
            .map(|master| view.topic_configurations(&master.address))
            .peekable();
        tables.peek().is_some()
            && tables.all(|topics| topics.is_ok_and(|topics| !topics.contains_key(**name)))
    }) {
        if !found.has(FindingKind::HooksSkipped) && !found.has_cause() {
            let remedy = seen.reconcile("Create the declared topic.");
            found.add_as(
                (FindingKind::TopicUnavailable, Severity::Critical),
                format!("no master has topic {name}"),
                remedy,
            );
        }
    }
}

fn update(
    seen: &ReleaseSnapshot,
    master: &Broker,
    topic: &TopicConfiguration,
    permission: u32,
) -> String {
    let [permission, read, write] = [
        permission,
        topic.read_queues.max(1),
        topic.write_queues.max(1),
    ]
    .map(|it| it.to_string());
    let order = topic.order.to_string();
    let words = [
        "updateTopic",
        "-b",
        &master.address,
        "-t",
        &topic.name,
        "-p",
        &permission,
        "-r",
        &read,
        "-w",
        &write,
        "-o",
        &order,
    ];
    seen.client(&master.pod, "broker", &words)
}

/// Finds the name servers whose routes lack a permission that the master grants.
fn routes(seen: &ReleaseSnapshot, survey: &ClusterSnapshot, found: &mut Diagnosis) {
    let view = survey.view();
    for server in &survey.desired.name_servers {
        let pod = server.split('.').next().unwrap_or_default();
        for (topic, master) in survey
            .desired
            .declared
            .topics
            .iter()
            .flat_map(|topic| survey.masters().map(move |master| (&topic.name, master)))
        {
            let own = view
                .topic_configurations(&master.address)
                .ok()
                .and_then(|topics| topics.get(topic));
            let (Some(own), Ok(route)) = (own, view.topic_route(server, topic)) else {
                continue;
            };
            let routed = route.and_then(|route| route.queues.get(&master.name));
            let offered = routed.map_or(0, |queues| {
                usable(queues.permission, queues.read_queues, queues.write_queues)
            });
            let open = view
                .settings(&master.address)
                .ok()
                .and_then(|it| it.permission().parse().ok())
                .unwrap_or(0);
            let missing =
                usable(own.permission & open, own.read_queues, own.write_queues) & !offered;
            if missing == 0 {
                continue;
            }
            let remedy = if routed.is_some() && missing == WRITE {
                let words = ["addWritePerm", "-n", server, "-b", &master.name];
                Remedy::fix(
                    "Restore the route.",
                    seen.client(&master.pod, "broker", &words),
                )
            } else {
                // Suggest updating the topic, because that makes the broker register its topics
                // with the name servers again.
                Remedy::fix(
                    "Register the topic again.",
                    update(seen, master, own, own.permission),
                )
            };
            let evidence = format!(
                "name server {pod} has no {} route of topic {topic} to {}",
                missing_access(missing),
                master.pod
            );
            found.add_as(
                (FindingKind::TopicUnavailable, Severity::Critical),
                evidence,
                remedy,
            );
        }
    }
}

fn paused_groups(
    seen: &ReleaseSnapshot,
    survey: &ClusterSnapshot,
    master: &Broker,
    found: &mut Diagnosis,
) {
    let groups = survey
        .view()
        .subscription_groups(&master.address)
        .into_iter()
        .flat_map(BTreeMap::values);
    for group in groups.filter(|group| !group.consume_enabled && !is_system_group(&group.name)) {
        let severity = match survey
            .desired
            .declared
            .groups
            .iter()
            .find(|it| it.name == group.name)
        {
            // Skip a consumer group whose `paused` field is set in the Helm values. Its pause is
            // either intended, or reported by the drift check.
            Some(declared) if declared.paused.is_some() => continue,
            Some(_) => Severity::Warning,
            None => Severity::Notice,
        };
        let evidence = format!(
            "master {} delivers nothing to group {}",
            master.pod, group.name
        );
        found.add_as(
            (FindingKind::GroupPaused, severity),
            evidence,
            resume(seen, master, group),
        );
    }
}

/// Suggests the command that resumes a paused consumer group. It repeats the group's settings,
/// because `updateSubGroup` resets those that it is not given.
fn resume(seen: &ReleaseSnapshot, master: &Broker, group: &SubscriptionGroup) -> Remedy {
    let mut words = [
        "updateSubGroup",
        "-b",
        &master.address,
        "-g",
        &group.name,
        "-s",
        "true",
    ]
    .map(str::to_owned)
    .to_vec();
    for (flag, field) in [
        ("-r", "retryMaxTimes"),
        ("-d", "consumeBroadcastEnable"),
        ("-m", "consumeFromMinEnable"),
        ("-q", "retryQueueNums"),
        ("-o", "consumeMessageOrderly"),
    ] {
        words.extend(
            group
                .other
                .get(field)
                .into_iter()
                .flat_map(|value| [flag.to_owned(), value.to_string()]),
        );
    }
    let words: Vec<_> = words.iter().map(String::as_str).collect();
    Remedy::fix(
        "Resume it. If it is meant to be paused, declare that in consumerGroups.",
        seen.client(&master.pod, "broker", &words),
    )
}

fn store(seen: &ReleaseSnapshot, survey: &ClusterSnapshot, master: &Broker, found: &mut Diagnosis) {
    let (view, pod) = (survey.view(), &master.pod);
    let unflushed = view
        .runtime(&master.address)
        .ok()
        .and_then(|table| table.get("remainHowManyDataToFlush"));
    let limit = seen.threshold(
        view::Thresholds::flush_behind_megabytes,
        Thresholds::default().flush_behind_megabytes,
    );
    if let Some(amount) = unflushed.filter(|amount| mebibytes(amount) > limit) {
        let remedy = seen.read_log(
            "A crash of its node would lose them. Check the speed of its disk.",
            pod,
        );
        found.add(
            FindingKind::FlushBehind,
            format!("master {pod} has {amount} of unflushed messages"),
            remedy,
        );
    }
    let topics = view
        .topic_configurations(&master.address)
        .into_iter()
        .flat_map(BTreeMap::keys);
    let recent: BTreeSet<_> = topics
        .filter(|topic| {
            view.topic_statistics(&master.address, topic)
                .is_ok_and(|statistics| {
                    statistics.queues.iter().any(|queue| {
                        seen.now.as_millisecond() - queue.updated < DEAD_LETTER_MILLISECONDS
                    })
                })
        })
        .filter_map(|topic| topic.strip_prefix(DEAD_LETTER_PREFIX))
        .collect();
    for group in recent {
        let command = seen.cli(
            "rocketmq dead-letters",
            &format!("--group={}", quote(group)),
        );
        found.add(
            FindingKind::DeadLetters,
            format!("group {group} exhausted the retries of a message in the last 15 minutes"),
            Remedy::inspect(
                "Correct the consumer that fails, then run `rocketmq resend`.",
                command,
            ),
        );
    }
}

/// Converts an amount such as `1.5 GiB` to whole MiB.
fn mebibytes(amount: &str) -> u64 {
    let (number, unit) = amount.split_once(' ').unwrap_or_default();
    let tenths: u64 = number.replace(['.', ','], "").parse().unwrap_or(0);
    match unit {
        "MiB" => tenths / 10,
        "GiB" | "TiB" => tenths * 1024 / 10,
        _ => 0,
    }
}
