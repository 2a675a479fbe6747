//! Findings about RocketMQ settings, topics, groups and certificates that differ from the values.

use jiff::SignedDuration;
use midships_client_tls::Validity;
use midships_model::fields::certificates::CERTIFICATE_KEY;
use midships_operations_rocketmq::Broker;
use midships_operations_rocketmq::live_settings::{is_same, protects_data};
use midships_operations_rocketmq::view::{
    BrokerSettings, NAME_SERVER_SETTING, PERMISSION_SETTING, READ_ONLY, REFUSE_UNTIL_SETTING,
};

use super::catalog::FindingKind;
use super::finding::{Diagnosis, KEPT, Remedy, UNDO};
use super::observation::ReleaseSnapshot;
use super::rocketmq_survey::ClusterSnapshot;
use crate::inventory::certificates;

/// Broker settings that controllers and operations change at run time, so they are not drift.
const ASSIGNED: [&str; 5] = [
    "brokerId",
    "brokerRole",
    "allAckInSyncStateSet",
    PERMISSION_SETTING,
    NAME_SERVER_SETTING,
];
/// The time in which the kubelet updates a mounted Secret, and a server reloads it.
const RELOAD: SignedDuration = SignedDuration::from_mins(5);

pub(super) fn examine(seen: &ReleaseSnapshot, survey: &ClusterSnapshot, found: &mut Diagnosis) {
    for broker in survey
        .desired
        .brokers
        .iter()
        .filter(|broker| seen.is_current(&broker.pod))
    {
        if let Ok(live) = survey.view().settings(&broker.address) {
            settings(seen, survey, broker, live, found);
        }
    }
    // Compare the declared topics and consumer groups with the brokers. Ignore an error: it occurs
    // if a master is missing, which other findings report.
    for difference in survey
        .declaration()
        .differences(&survey.answers)
        .unwrap_or_default()
    {
        found.add_fix(FindingKind::ServerDrift, difference, seen.reconcile(UNDO));
    }
    stale_certificates(seen, survey, found);
}

fn settings(
    seen: &ReleaseSnapshot,
    survey: &ClusterSnapshot,
    broker: &Broker,
    live: BrokerSettings<'_>,
    found: &mut Diagnosis,
) {
    let Broker { pod, address, .. } = broker;
    let command = |key, value| {
        seen.client(
            pod,
            "broker",
            &["updateBrokerConfig", "-b", address, "-k", key, "-v", value],
        )
    };
    let update = |key, value| Remedy::fix(UNDO, command(key, value));
    let online = &survey.desired.broker_settings;
    let mut wanted = seen.settings("brokers", "broker.conf");
    wanted.retain(|key, value| !ASSIGNED.contains(key) && !value.contains(['$', '\\']));
    wanted.extend(
        online
            .iter()
            .map(|(key, value)| (key.as_str(), value.as_str())),
    );
    for (key, value) in wanted {
        let Some(own) = live.properties.get(key).filter(|own| !is_same(value, own)) else {
            continue;
        };
        let remedy = if protects_data(key, value, own) {
            Remedy::inspect(KEPT, command(key, value))
        } else if online.contains_key(key) {
            seen.reconcile(UNDO)
        } else {
            update(key, value)
        };
        found.add_fix(
            FindingKind::ServerDrift,
            format!("broker {pod} has {key}={own} instead of {value}"),
            remedy,
        );
    }
    let unknown = survey
        .desired
        .name_servers
        .iter()
        .find(|server| !live.name_servers().contains(*server));
    if let Some(server) = unknown {
        let evidence = format!("broker {pod} lacks {server} in {NAME_SERVER_SETTING}");
        found.add_fix(FindingKind::ServerDrift, evidence, seen.reconcile(UNDO));
    }
    if live.id() != Some(0) {
        return;
    }
    // Skip a read-only master, which another check reports.
    if !live.is_open() && live.permission() != READ_ONLY {
        let evidence = format!(
            "master {pod} has {PERMISSION_SETTING}={}",
            live.permission()
        );
        found.add_fix(FindingKind::ServerDrift, evidence, seen.reconcile(UNDO));
    }
    if i64::try_from(live.refuses_until()).is_ok_and(|until| until > seen.now.as_millisecond()) {
        let evidence = format!("master {pod} refuses sends because of its {REFUSE_UNTIL_SETTING}");
        found.add_fix(
            FindingKind::WritesRejected,
            evidence,
            update(REFUSE_UNTIL_SETTING, "0"),
        );
    }
}

fn stale_certificates(seen: &ReleaseSnapshot, survey: &ClusterSnapshot, found: &mut Diagnosis) {
    let chain = seen
        .tls
        .as_ref()
        .map(|secret| certificates(secret, CERTIFICATE_KEY))
        .unwrap_or_default();
    let Some((current, validity)) = chain
        .first()
        .and_then(|own| Some((own, Validity::of(own)?)))
    else {
        return;
    };
    for (pod, presented) in &survey.certificates {
        let (kind, suffix) = if pod.starts_with(&seen.object("controller")) {
            ("statefulset", "controller")
        } else {
            ("deployment", "proxy")
        };
        if presented != current
            && (suffix == "controller" || seen.now.duration_since(validity.start) > RELOAD)
        {
            let remedy = Remedy::fix(
                "These servers read the certificate only at their start. Restart them, or let selfHealing.restarts do that.",
                seen.kubectl(&format!("rollout restart {kind} {}", seen.object(suffix))),
            );
            let evidence = format!("pod {pod} presents another certificate than the Secret has");
            found.add_fix(FindingKind::CertificateStale, evidence, remedy);
        }
    }
}
