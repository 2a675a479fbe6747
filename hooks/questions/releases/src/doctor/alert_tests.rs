//! Every alert leads to `doctor`, so each must have a finding, or a reason why it cannot.

use std::collections::BTreeSet;

use midships_model::monitoring::catalog_of;

use super::catalog::Kind;

/// Alerts without their product's prefix, and the finding that reports the same fault.
const FINDINGS: &[(&[&str], Kind)] = &[
    (
        &["Down", "NameServersDown", "ProxiesDown"],
        Kind::ComponentDown,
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
        Kind::PodNotReady,
    ),
    (
        &["QuorumLost", "SentinelQuorumLost", "ControllerQuorumLost"],
        Kind::QuorumLost,
    ),
    (
        &["NoMaster", "MasterDown", "ClusterSlotsUnavailable"],
        Kind::NoMaster,
    ),
    (
        &[
            "MultipleMasters",
            "NetworkPartition",
            "RabbitMQClusterSplit",
        ],
        Kind::Partition,
    ),
    (
        &["SentinelsDisagree", "RedisClusterSplit"],
        Kind::TopologyProblem,
    ),
    (
        &["ReplicationBroken", "ReplicasMissing"],
        Kind::ReplicationBroken,
    ),
    (&["ReplicationLag"], Kind::ReplicationLag),
    (
        &["StandbyDisconnected", "ClusterStandbyInterrupted"],
        Kind::StandbyDisconnected,
    ),
    (
        &["WritesRejected", "NoWritableBroker", "ReplicationFailing"],
        Kind::WritesRejected,
    ),
    (&["BrokerReadOnly"], Kind::BrokerReadOnly),
    (&["PersistenceFailing"], Kind::PersistenceFailing),
    (&["FlushBehind"], Kind::FlushBehind),
    (&["MemoryAlarm"], Kind::MemoryFull),
    (&["MemoryHigh"], Kind::MemoryHigh),
    (&["DiskAlarm"], Kind::DiskFull),
    (&["VolumeFullSoon"], Kind::DiskFullSoon),
    (&["VolumeFillingUp"], Kind::DiskFilling),
    (
        &["ConnectionsHigh", "FileDescriptorsHigh"],
        Kind::ConnectionsHigh,
    ),
    (&["PodRestarting"], Kind::PodCrashed),
    (&["Backlog", "ConsumerLag"], Kind::Backlog),
    (
        &["NoConsumers", "ConsumerGroupOffline"],
        Kind::ConsumersMissing,
    ),
    (&["ConsumersStuck", "ConsumerDelay"], Kind::ConsumersStuck),
    (&["RedeliveryLoop"], Kind::RedeliveryLoop),
    (&["QueueFull"], Kind::QueueFull),
    (&["ShovelStopped"], Kind::ShovelStopped),
    (&["UnroutableMessages"], Kind::MessagesUnroutable),
    (&["DeadLetters"], Kind::DeadLetters),
    (&["HooksSkipped"], Kind::HooksSkipped),
    (&["OperationFailed"], Kind::OperationFailed),
    (&["BackupTooOld", "BackupNeverSucceeded"], Kind::BackupOld),
    (&["ClusterStandbyBehind"], Kind::ReplicationLag),
    (&["RecordingBehind"], Kind::RecordingBehind),
    (&["RecordingGap"], Kind::RecordingGap),
    (
        &["CertificateExpiring", "CertificateExpiryImminent"],
        Kind::CertificateExpiring,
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
