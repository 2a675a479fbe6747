//! Whether a Redis pair can switch over now, and the commands that do it.

use std::fmt;

use schemars::JsonSchema;
use serde::Serialize;

use super::recordings;
use super::site::{ListenAddress, Role, ServiceExposure, Site};

/// The largest replication lag that allows a switchover. The Job stops writes for at most 30
/// seconds, in which the standby must catch up.
const MOST_BYTES: u64 = 64 << 20;
/// The maximum time since a standby's last acknowledgment that still allows a switchover. A healthy
/// standby acknowledges every second.
const MOST_SILENT_SECONDS: u64 = 5;

/// One upgrade of a switchover.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "SwitchoverStep")]
pub struct Step {
    /// The release to upgrade, as `CLUSTER/NAMESPACE/RELEASE`.
    pub site: String,
    /// The values to set, as `FIELD=VALUE`.
    pub values: Vec<String>,
    /// The Helm command; null if another tool or a parent chart deploys the release.
    pub command: Option<String>,
}

/// A switchover from the primary to one standby.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Switchover {
    /// The standby that becomes the primary.
    pub to: String,
    /// Whether no obstacle was found. The Jobs check again before they stop writes.
    pub is_safe: bool,
    /// Why it should not start now.
    pub obstacles: Vec<String>,
    /// The upgrades, in order. Each must succeed before the next. Empty unless it is safe.
    pub steps: Vec<Step>,
}

impl fmt::Display for Switchover {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.is_safe {
            writeln!(formatter, "A switchover to {} is not safe now:", self.to)?;
            return self
                .obstacles
                .iter()
                .try_for_each(|why| writeln!(formatter, "  - {why}"));
        }
        writeln!(
            formatter,
            "A switchover to {} is safe now. Run each step after the previous one has succeeded:",
            self.to
        )?;
        for (index, step) in self.steps.iter().enumerate() {
            let by_hand = || {
                format!(
                    "# Deploy these values with their hooks: {}",
                    step.values.join(", ")
                )
            };
            let command = step.command.clone().unwrap_or_else(by_hand);
            writeln!(formatter, "  {}. {}\n    {command}", index + 1, step.site)?;
        }
        writeln!(formatter, "  Then point the clients at the new primary.")
    }
}

/// Returns the address at which the site `from` can reach the Redis master of the site `to`.
fn route<'a>(from: &Site, to: &'a Site) -> Option<&'a ListenAddress> {
    let mut usable = to
        .addresses
        .iter()
        .filter(|address| address.is_for_standbys);
    usable.find(|address| address.reach != ServiceExposure::Cluster || from.cluster == to.cluster)
}

fn step(site: &Site, values: &[String]) -> Step {
    let (values, command) = site.change(values);
    Step {
        site: site.label(),
        values,
        command,
    }
}

/// Returns the upgrade that makes `site` a standby of `primary`, or `None` if it cannot reach
/// `primary`.
fn follow(site: &Site, primary: &Site) -> Option<Step> {
    if let Some((own, theirs)) = site.recordings.as_ref().zip(primary.recordings.as_ref()) {
        return Some(step(site, &recordings::follow(own, theirs)));
    }
    let ListenAddress { host, port, .. } = route(site, primary)?;
    let values = [
        "role=Standby".to_owned(),
        format!("primaryHost={host}"),
        format!("primaryPort={port}"),
    ];
    Some(step(
        site,
        &values.map(|value| format!("replication.{value}")),
    ))
}

pub(super) fn plan(primary: &Site, standby: &Site, standbys: &[&Site]) -> Switchover {
    let own = [primary, standby].into_iter().flat_map(|site| {
        site.obstacles
            .iter()
            .map(|why| format!("{}: {why}", site.label()))
    });
    let mut obstacles: Vec<_> = own.collect();
    obstacles.extend(mismatch(primary, standby));
    obstacles.extend(recordings::obstacle(primary, standby));
    let others = standbys
        .iter()
        .filter(|other| !std::ptr::eq(**other, standby));
    let steps = [
        follow(primary, standby),
        Some(step(standby, &["replication.role=Primary".to_owned()])),
    ];
    let steps: Option<Vec<_>> = steps
        .into_iter()
        .chain(others.map(|other| follow(other, standby)))
        .collect();
    if steps.is_none() {
        let field = if standby.chart == midships_model::redis::CHART {
            "outside.type"
        } else {
            "haproxy.enabled and haproxy.service.type"
        };
        obstacles.push(format!(
            "{} has no address that the other sites can reach; set {field}",
            standby.label()
        ));
    }
    let is_safe = obstacles.is_empty();
    Switchover {
        to: standby.label(),
        is_safe,
        obstacles,
        steps: steps.filter(|_| is_safe).unwrap_or_default(),
    }
}

/// Why the standby cannot replace the primary now.
fn mismatch(primary: &Site, standby: &Site) -> Option<String> {
    if primary.role != Role::Primary {
        return Some(format!(
            "{} has no role; set its replication.role to Primary first",
            primary.label()
        ));
    }
    let Some((old, new)) = primary
        .replication
        .as_ref()
        .zip(standby.replication.as_ref())
    else {
        return Some("the servers of both sites must respond".to_owned());
    };
    let is_linked = standby
        .upstream()
        .is_some_and(|peer| peer.is_up == Some(true));
    let needed = old
        .max_memory
        .map_or(old.used_memory, |limit| limit.min(old.used_memory));
    Some(if !old.has_master || new.has_master {
        "the servers do not have the roles in their values; reconcile both releases".to_owned()
    } else if !is_linked || old.histories.first() != new.histories.first() {
        "the standby is not replicating from this primary".to_owned()
    } else if primary.version != standby.version {
        format!(
            "the primary runs {} and the standby {}; upgrade both to the same version",
            primary.version, standby.version
        )
    } else if let Some(limit) = new.max_memory.filter(|limit| *limit < needed) {
        format!(
            "the data needs {} MiB, but the standby's maxmemory is {} MiB",
            needed.div_ceil(1 << 20),
            limit >> 20
        )
    } else if let Some(bytes) = old.unacknowledged.filter(|bytes| *bytes > MOST_BYTES) {
        format!("a standby is {} MiB behind", bytes >> 20)
    } else {
        let seconds = old
            .silent_seconds
            .filter(|seconds| *seconds > MOST_SILENT_SECONDS)?;
        format!("a standby last responded {seconds} s ago")
    })
}
