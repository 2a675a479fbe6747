//! The fields whose default must never change an existing release, because that could convert data, lock out a client or slow it much.
//!
//! Helm stores no defaults, so a new chart would apply its own to every field that the user has not set. `values.yaml` therefore omits
//! these fields, and the chart records which of them it has filled in. If such a field would change, the templates, the pre-upgrade
//! Job and the pods each refuse, until the user states a value.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::condition::{at, put};
use crate::description::ChartDescription;
use crate::redis::replication::Role;
use crate::rules::Finding;
use crate::view::ReleaseValues;

/// The start of a refusal. `midships upgrade` recognizes it, and reads the values that follow.
pub const REFUSAL: &str = "defaults-changed: a default of this chart differs from what the release has. Nothing was changed.";
/// Introduces the values that keep the release as it is.
pub const KEEP: &str =
    "To keep the release as it is, add these values (`midships upgrade` adds them for you):";
/// Introduces the steps that adopt the defaults.
pub const ADOPT: &str = "To adopt a default, state its value instead:";

const REDIS: &[&str] = &["redis", "redis-cluster", "redis-sentinel"];
const NO_NODE_PORTS: &str = "first check that your load balancer needs no NodePorts. A Service keeps those that it has until you remove them from it.";

/// A field whose default must not change an existing release.
#[derive(Debug)]
pub struct Pin {
    charts: &'static [&'static str],
    /// The dotted path of the field.
    pub path: &'static str,
    /// The value of a release or a volume that has no record of the field, as JSON.
    before: &'static str,
    /// What adopting the default does, and what to do first.
    pub adoption: &'static str,
    /// Whether a pod compares the field with its volume. That covers skipped hooks and installs on kept volumes. A volume does not
    /// show whether the field applied, so such a field is pinned even where it has no effect.
    pub is_checked_in_pod: bool,
}

const PINS: &[Pin] = &[
    Pin {
        charts: REDIS,
        path: "version",
        before: r#""Redis 7.0""#,
        adoption: "back up first. The servers restart, and an older version cannot read their files afterwards.",
        is_checked_in_pod: true,
    },
    Pin {
        charts: &["rabbitmq"],
        path: "version",
        before: r#""4.3""#,
        adoption: "first check the upgrade path and the clients. The nodes restart, and cannot return to an older version.",
        is_checked_in_pod: false,
    },
    Pin {
        charts: &["rabbitmq", "redis", "redis-cluster", "redis-sentinel"],
        path: "server.image.exactTag",
        before: "false",
        adoption: "a mirror needs the exact tag, and the servers restart. With your own repository or tag, nothing changes.",
        is_checked_in_pod: true,
    },
    Pin {
        charts: REDIS,
        path: "metrics.image.tag",
        before: r#""v1.67.0""#,
        adoption: "a mirror needs that tag, and the servers restart. The exporter then no longer reveals key names.",
        is_checked_in_pod: false,
    },
    Pin {
        charts: &["redis"],
        path: "persistence.flush",
        before: r#""EverySecond""#,
        adoption: "each write then waits for the disk. No pod restarts.",
        is_checked_in_pod: true,
    },
    Pin {
        charts: &["redis-cluster"],
        path: "shards.announceHostnames",
        before: "false",
        adoption: "first check that every client resolves cluster DNS names. No pod restarts.",
        is_checked_in_pod: true,
    },
    Pin {
        charts: &[
            "rabbitmq",
            "redis",
            "redis-cluster",
            "redis-sentinel",
            "rocketmq",
        ],
        path: "outside.omitNodePorts",
        before: "false",
        adoption: NO_NODE_PORTS,
        is_checked_in_pod: false,
    },
    Pin {
        charts: &["redis", "redis-sentinel"],
        path: "haproxy.service.omitNodePorts",
        before: "false",
        adoption: NO_NODE_PORTS,
        is_checked_in_pod: false,
    },
    Pin {
        charts: &["rabbitmq", "redis-cluster", "redis-sentinel", "rocketmq"],
        path: "spreadOverNodes",
        before: "false",
        adoption: "the servers restart. If two copies have local volumes on one node, first rebuild one of them elsewhere.",
        is_checked_in_pod: false,
    },
    Pin {
        charts: &["rocketmq"],
        path: "accessControl.enforced",
        before: "false",
        adoption: "first load keys with accessControl.secretName and give them to every client (docs/rocketmq/secure.md).",
        is_checked_in_pod: true,
    },
    Pin {
        charts: &["rocketmq"],
        path: "networkPolicy.namespaces",
        before: r#"["*"]"#,
        adoption: "list the other namespaces that have clients, or releases that share the name servers.",
        is_checked_in_pod: true,
    },
    Pin {
        charts: &["rocketmq"],
        path: "connectionSecret.enabled",
        before: "false",
        adoption: "applications then find the address, and with ACL the keys of a generated user, in a Secret.",
        is_checked_in_pod: false,
    },
    Pin {
        charts: &["rocketmq"],
        path: "connectionSecret.generateUser",
        before: "false",
        adoption: "the connection Secret then has an application's keys instead of the administrator's.",
        is_checked_in_pod: false,
    },
    Pin {
        charts: &["rocketmq"],
        path: "brokers.replicasPerGroup",
        before: "1",
        adoption: "each group gets another broker and volume.",
        is_checked_in_pod: false,
    },
    Pin {
        charts: &["rocketmq"],
        path: "brokers.replication",
        before: r#""Asynchronous""#,
        adoption: "the brokers restart, and each send then waits for a replica. Use two replicas, so that one can be down.",
        is_checked_in_pod: true,
    },
    Pin {
        charts: &["rocketmq"],
        path: "brokers.flush",
        before: r#""Asynchronous""#,
        adoption: "the brokers restart, and each send then waits for the disk.",
        is_checked_in_pod: true,
    },
    Pin {
        charts: &["rocketmq"],
        path: "controllers.requireReplica",
        before: "false",
        adoption: "the brokers restart, and a group of three or more then rejects sends while only its master is in sync.",
        is_checked_in_pod: false,
    },
];

impl Pin {
    /// The value of a release or a volume that has no record of the field.
    #[must_use]
    pub fn before(&self) -> Value {
        self.before.parse().unwrap_or_default()
    }
}

/// The pinned fields of a built-in chart.
pub fn of(chart: &str) -> impl Iterator<Item = &'static Pin> {
    PINS.iter().filter(move |pin| pin.charts.contains(&chart))
}

/// Sets `x-pinned` on the pinned fields of a chart's schema.
pub(crate) fn mark(chart: &str, schema: &mut Value) {
    for pin in of(chart) {
        let pointer = format!("/properties/{}", pin.path.replace('.', "/properties/"));
        if let Some(field) = schema.pointer_mut(&pointer) {
            field["x-pinned"] = json!(true);
        }
    }
}

/// Why an upgrade from `applied` to `desired` is refused, if it changes a field that is among the `defaulted` ones.
#[must_use]
pub fn refusal(
    description: &ChartDescription,
    [applied, desired]: [&Value; 2],
    defaulted: &BTreeSet<String>,
) -> Option<String> {
    let (mut kept, mut steps) = (json!({}), Vec::new());
    for pin in of(&description.chart).filter(|pin| defaulted.contains(pin.path)) {
        if let (Some(old), Some(new)) = (at(applied, pin.path), at(desired, pin.path))
            && old != new
            && (pin.is_checked_in_pod || description.condition(pin.path).holds(applied))
        {
            put(&mut kept, pin.path, old);
            steps.push(format!("{}={new}: {}", pin.path, pin.adoption));
        }
    }
    (!steps.is_empty()).then(|| format!("{KEEP} {kept} {ADOPT} {}", steps.join(" ")))
}

/// The error of a standby that leaves `version` to the default. With a newer version than its primary, it could not switch back.
#[must_use]
pub fn unstated_standby_version() -> Finding {
    Finding {
        path: "version".to_owned(),
        rule: "standby-states-version".to_owned(),
        found: "no value".to_owned(),
        allowed: "the version of the primary, when replication.role is Standby".to_owned(),
        hint: "set it, because the default can differ from what the primary runs".to_owned(),
        ..Finding::default()
    }
}

/// Whether these values must state `version`. A takeover never switches back.
#[must_use]
pub fn must_state_version(chart: &str, values: &Value) -> bool {
    REDIS.contains(&chart)
        && ReleaseValues::of(values)
            .replication()
            .role()
            .is(Role::Standby)
        && !ReleaseValues::of(values).takeover().enabled()
}
