//! Desired states for tests: a release `shop` with any number of name servers, groups and replicas.

use std::collections::BTreeMap;

use midships_client_rocketmq::ProductVersion;
use midships_model::fields::StorageMode;
use midships_model::rocketmq::controllers::CONTROLLER_PORT;
use midships_model::rocketmq::{
    BROKER_PORT, NAME_SERVER_PORT, ORDER_CONFIGURATION, OrderedTopicPolicy, RetainedPvcPolicy,
};

use crate::creation::{CreateOnlySettings, DesiredStorage};
use crate::desired::{Broker, DeclaredMetadata, DesiredRelease, DrainSettings};

/// A release `shop`, whose clients refresh their routes every 5 seconds.
#[must_use]
pub fn desired(
    name_servers: u32,
    groups: u32,
    replicas: u32,
    allow_restart: bool,
) -> DesiredRelease {
    let full_name = "shop-rocketmq";
    let zone = "test.svc.cluster.local";
    let own: Vec<String> = (0..name_servers)
        .map(|ordinal| format!("{full_name}-name-server-{ordinal}"))
        .collect();
    let broker = |group: u32, id: u32| {
        let role = if id == 0 {
            "master".to_owned()
        } else {
            format!("replica-{id}")
        };
        let pod = format!("{full_name}-broker-{group}-{role}-0");
        Broker {
            address: format!("{pod}.{full_name}-broker.{zone}:{BROKER_PORT}"),
            pod,
            cluster: full_name.to_owned(),
            name: format!("{full_name}-broker-{group}"),
            id: Some(id.into()),
        }
    };
    let place = DesiredStorage {
        mode: StorageMode::StorageClass,
        mebibytes: Some(10_240),
        class: None,
        access_mode: "ReadWriteOnce".to_owned(),
        host_path: String::new(),
    };
    DesiredRelease {
        full_name: full_name.to_owned(),
        dns_zone: zone.to_owned(),
        name_servers: own
            .iter()
            .map(|pod| format!("{pod}.{full_name}-name-server.{zone}:{NAME_SERVER_PORT}"))
            .collect(),
        own_name_servers: own,
        brokers: (0..groups)
            .flat_map(|group| (0..=replicas).map(move |id| (group, id)))
            .map(|(group, id)| broker(group, id))
            .collect(),
        allow_restart,
        route_refresh_seconds: 5,
        patience_seconds: 600,
        key_value_namespaces: vec![ORDER_CONFIGURATION.to_owned()],
        controllers: Vec::new(),
        seen_ids: BTreeMap::new(),
        fixed: CreateOnlySettings {
            consensus: "DLedger".to_owned(),
            controller_data: place.clone(),
            name_server_data: place.clone(),
            broker_data: place,
            first_node_port: 30_000,
            commit_log_file_mebibytes: 1_024,
        },
        encrypted: false,
        synchronous: false,
        name_server_tag: "5.4.0".to_owned(),
        broker_tag: "5.4.0".to_owned(),
        name_server_template: Some("n1".to_owned()),
        broker_template: Some("b1".to_owned()),
        unchanged_settings: std::collections::BTreeSet::new(),
        broker_settings: [("fileReservedTime".to_owned(), "72".to_owned())].into(),
        source_group: format!("{full_name}-broker-0"),
        ordered_topics: OrderedTopicPolicy::Leave,
        kept_volumes: RetainedPvcPolicy::Refuse,
        drain: DrainSettings {
            seconds: 300,
            discard_dead_letters: false,
            discard_unread: false,
        },
        host_paths: Vec::new(),
        declared: DeclaredMetadata::default(),
        revision: Some(1),
        digest: format!("{name_servers} {groups} {replicas} {allow_restart}"),
    }
}

/// Enables controllers, which elect the masters.
#[must_use]
pub fn elected(mut desired: DesiredRelease) -> DesiredRelease {
    let full_name = &desired.full_name;
    for broker in &mut desired.brokers {
        let number = broker.id.take().unwrap_or_default();
        broker.pod = format!("{}-{number}-0", broker.name);
        broker.address = format!(
            "{}-{number}.{}:{BROKER_PORT}",
            broker.name, desired.dns_zone
        );
    }
    desired.controllers = (0..3)
        .map(|number| {
            format!(
                "{full_name}-controller-{number}.{}:{CONTROLLER_PORT}",
                desired.dns_zone
            )
        })
        .collect();
    desired.digest = format!("{} elected", desired.digest);
    desired
}

/// Sets the brokers' pod template and image tag.
#[must_use]
pub fn with_template(mut desired: DesiredRelease, template: &str, tag: &str) -> DesiredRelease {
    desired.broker_template = Some(template.to_owned());
    tag.clone_into(&mut desired.broker_tag);
    desired.digest = format!("{} {template} {tag}", desired.digest);
    desired
}

/// Enables or disables TLS for all servers, and changes their pod templates to match.
#[must_use]
pub fn with_encryption(desired: DesiredRelease, encrypted: bool) -> DesiredRelease {
    let number = if encrypted { "with" } else { "without" };
    let tag = desired.broker_tag.clone();
    let desired = with_template(desired, &format!("b-{number}"), &tag);
    let mut desired = with_name_server_template(desired, &format!("n-{number}"));
    desired.encrypted = encrypted;
    desired
}

/// Sets the name servers' pod template.
#[must_use]
pub fn with_name_server_template(mut desired: DesiredRelease, template: &str) -> DesiredRelease {
    desired.name_server_template = Some(template.to_owned());
    desired.digest = format!("{} {template}", desired.digest);
    desired
}

/// Sets the brokers' volume size, and the revision that requests it.
#[must_use]
pub fn with_size(mut desired: DesiredRelease, mebibytes: u64, revision: u64) -> DesiredRelease {
    desired.fixed.broker_data.mebibytes = Some(mebibytes);
    desired.revision = Some(revision);
    desired.digest = format!("{} {mebibytes} MiB", desired.digest);
    desired
}

/// Sets a broker setting that can change at runtime.
#[must_use]
pub fn with_setting(mut desired: DesiredRelease, key: &str, value: &str) -> DesiredRelease {
    desired
        .broker_settings
        .insert(key.to_owned(), value.to_owned());
    desired.digest = format!("{} {key} {value}", desired.digest);
    desired
}

/// Parses a RocketMQ version such as `4.9.3`. Invalid text gives an unknown version.
#[must_use]
pub fn version(release: &str) -> ProductVersion {
    let mut parts = release.split('.').map(|part| part.parse().unwrap_or(-1));
    let mut next = || parts.next().unwrap_or(-1);
    ProductVersion::of_release(next(), next(), next()).unwrap_or_default()
}
