//! Every alert leads to `doctor`, so each must have a finding, or a reason why it cannot.

use std::collections::BTreeSet;

use midships_model::monitoring::catalog_of;

use super::catalog::FindingKind;

/// Alerts without their product's prefix, and the finding that reports the same fault.
const FINDINGS: &[(&[&str], FindingKind)] = &[
    (
        &["Down", "NameServersDown", "ProxiesDown"],
        FindingKind::ComponentDown,
    ),
    (
        &[
            "ServersMissing",
            "SentinelsMissing",
            "NodesMissing",
            "BrokersMissing",
            "NameServersMissing",
            "ControllersMissing",
            "ProxiesMissing",
        ],
        FindingKind::PodNotReady,
    ),
    (
        &["QuorumLost", "SentinelQuorumLost", "ControllerQuorumLost"],
        FindingKind::QuorumLost,
    ),
    (
        &["NoMaster", "MasterDown", "ClusterSlotsUnavailable"],
        FindingKind::NoMaster,
    ),
    (
        &[
            "MultipleMasters",
            "NetworkPartition",
            "RabbitMQClusterSplit",
        ],
        FindingKind::Partition,
    ),
    (
        &["SentinelsDisagree", "RedisClusterSplit"],
        FindingKind::TopologyProblem,
    ),
    (
        &["ReplicationBroken", "ReplicasMissing"],
        FindingKind::ReplicationBroken,
    ),
    (&["ReplicationLag"], FindingKind::ReplicationLag),
    (
        &["StandbyDisconnected", "ClusterStandbyInterrupted"],
        FindingKind::StandbyDisconnected,
    ),
    (
        &[
            "WritesRejected",
            "NoWritableBroker",
            "ReplicaAwaited",
            "ReplicationFailing",
        ],
        FindingKind::WritesRejected,
    ),
    (&["BrokerReadOnly"], FindingKind::BrokerReadOnly),
    (&["PersistenceFailing"], FindingKind::PersistenceFailing),
    (&["FlushBehind"], FindingKind::FlushBehind),
    (&["MemoryAlarm"], FindingKind::MemoryFull),
    (&["MemoryHigh"], FindingKind::MemoryHigh),
    (&["DiskAlarm"], FindingKind::DiskFull),
    (&["VolumeFullSoon"], FindingKind::DiskFullSoon),
    (&["VolumeFillingUp"], FindingKind::DiskFilling),
    (
        &["ConnectionsHigh", "FileDescriptorsHigh"],
        FindingKind::ConnectionsHigh,
    ),
    (&["PodRestarting"], FindingKind::PodCrashed),
    (&["Backlog", "ConsumerLag"], FindingKind::Backlog),
    (
        &["NoConsumers", "ConsumerGroupOffline"],
        FindingKind::ConsumersMissing,
    ),
    (
        &["ConsumersStuck", "ConsumerDelay"],
        FindingKind::ConsumersStuck,
    ),
    (&["RedeliveryLoop"], FindingKind::RedeliveryLoop),
    (&["QueueFull"], FindingKind::QueueFull),
    (&["ShovelStopped"], FindingKind::ShovelStopped),
    (&["UnroutableMessages"], FindingKind::MessagesUnroutable),
    (&["DeadLetters"], FindingKind::DeadLetters),
    (&["HooksSkipped"], FindingKind::HooksSkipped),
    (&["OperationFailed"], FindingKind::OperationFailed),
    (
        &["BackupTooOld", "BackupNeverSucceeded"],
        FindingKind::BackupOld,
    ),
    (&["ClusterStandbyBehind"], FindingKind::ReplicationLag),
    (&["RecordingBehind"], FindingKind::RecordingBehind),
    (&["RecordingGap"], FindingKind::RecordingGap),
    (
        &["CertificateExpiring", "CertificateExpiryImminent"],
        FindingKind::CertificateExpiring,
    ),
];

/// Alerts without a finding of their own. The manual has the same reasons.
const REASONS: &[(&str, &str)] = &[
    (
        "ContainerMemoryHigh",
        "only the kubelet's metrics have a container's memory; the kill is `pod-crashed`",
    ),
    (
        "CertificateUnmonitored",
        "it is about Prometheus, and `doctor` reads the Secret itself",
    ),
    (
        "RabbitMQConfirmsStalled",
        "only metrics have the rate; its causes are `queue-unavailable` and the alarms",
    ),
    (
        "RabbitMQDeliveryLimitDrops",
        "only metrics count them; the redeliveries before are `redelivery-loop`",
    ),
    (
        "RocketMQSendsFailing",
        "only metrics count error responses; `--probe` sends a message",
    ),
];

#[test]
fn every_alert_has_a_finding_or_a_reason() {
    let findings = FINDINGS.iter().flat_map(|(alerts, _)| *alerts);
    let listed: BTreeSet<&str> = findings
        .chain(REASONS.iter().map(|(alert, _)| alert))
        .copied()
        .collect();
    let mut unused = listed.clone();
    for catalog in ["redis", "rocketmq", "rabbitmq"].map(|chart| catalog_of(chart).unwrap()) {
        for alert in catalog.alerts.iter().chain(catalog.common_alerts) {
            let name = catalog.name_of(alert);
            let entry = listed.get(name.as_str()).or(listed.get(alert.name));
            unused.remove(entry.unwrap_or_else(|| panic!("add a finding for {name}, or a reason")));
        }
    }
    assert_eq!(unused, BTreeSet::new(), "these alerts do not exist");
}

#[test]
fn the_manual_names_the_alerts_without_a_finding() {
    let manual = include_str!("../../../../../docs/diagnose.md");
    for (alert, _) in REASONS {
        assert!(manual.contains(&format!("`{alert}`")), "{alert}");
    }
}
