//! Server and Sentinel counts, and `sentinel.conf` settings.

use super::accounts::{self, AclUser};
use crate::directives;
use crate::kubernetes::pod;
use crate::prelude::*;
use crate::protection::SENTINEL_PASSWORD;
use crate::report::KeyImportStatus;

/// The mapping table for Sentinel settings. It covers their names in Bitnami's values, in the
/// OT-CONTAINER-KIT operator and in `sentinel.conf`.
pub(super) const SETTINGS: Table = &[
    (
        "masterSet primarySet masterGroupName masterName",
        To("masterName"),
    ),
    ("quorum", To("sentinels.quorum")),
    (
        "downAfterMilliseconds down-after-milliseconds",
        To("sentinels.downAfterMilliseconds"),
    ),
    (
        "failoverTimeout failover-timeout",
        To("sentinels.failoverTimeoutMilliseconds"),
    ),
    (
        "parallelSyncs parallel-syncs",
        To("sentinels.parallelSyncs"),
    ),
    ("master-reboot-down-after-period", Only("0", NO_EQUIVALENT)),
    ("requirepass", With(password, "")),
    ("auth-pass", With(server_password, "")),
    (
        "bind dir daemonize pidfile logfile loglevel protected-mode acllog-max-len maxclients",
        Changed("the chart configures how Sentinels run"),
    ),
    (
        "port",
        Only("26379", "Sentinels use port 26379; change the clients"),
    ),
    (
        "*Hostnames *-hostnames announce-* auth-user myid *-epoch known-* deny-scripts-reconfig",
        NotNeeded("the chart configures how Sentinels reach the servers"),
    ),
];

/// The HAProxy settings of redis-ha and of the Valkey project's chart.
pub(super) const HAPROXY: Table = &[
    ("replicas", To(".replicas")),
    (
        "image",
        Changed("the chart has its own HAProxy image; see haproxy.image"),
    ),
    (
        "servicePort containerPort",
        Only("6379", crate::kubernetes::service::FIXED_PORTS),
    ),
    (
        "timeout check* config stickyBalancing *AntiAffinity podDisruptionBudget metrics",
        Changed("the chart configures HAProxy itself"),
    ),
    (
        "serviceAccount* init tests IPv6 deploymentStrategy",
        NotNeeded("internal to the source's chart"),
    ),
    (".", Group(pod::POD, ".")),
];

/// Sets the quorum and timeouts that the imported chart or operator uses by default. Reports the
/// input keys in `switches` as the ones that selected the Sentinel chart.
pub(super) fn defaults(
    draft: &mut ValuesDraft,
    (down, failover): (u32, u32),
    switches: &[&InputKey],
) {
    let defaults = json!({"quorum": 2, "downAfterMilliseconds": down, "failoverTimeout": failover});
    apply(draft, &InputKey::implied(defaults), SETTINGS, "");
    for key in switches {
        key.mark(KeyImportStatus::Mapped, "", "selects the chart");
    }
}

pub(super) const PROTECTED: &str = "the source's Sentinels require a password";

/// Handles a Sentinel password in the input. If one is set, the generated values must require a
/// password too.
pub(super) fn password(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    draft.protection = Some(PROTECTED);
    key.changed("Sentinels use the password of the servers");
}

fn server_password(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    draft.protection = Some("the source's Sentinels use a password for the servers");
    key.not_needed("the chart configures how Sentinels reach the servers");
}

/// Chooses the midships chart: `redis-sentinel` if the imported deployment has Sentinel, or if it
/// has replicas and the user passed `--sentinel`. Otherwise `redis`.
pub(super) fn chart(
    context: &ImportContext<'_>,
    has_sentinel: bool,
    replicas: u32,
) -> &'static str {
    if has_sentinel || (context.options.sentinel && replicas > 0) {
        "redis-sentinel"
    } else {
        "redis"
    }
}

/// Maps the replicas of a source without Sentinel. The `redis` chart has no replicas, so they are
/// reported as lost unless `--sentinel` was passed.
///
/// `switch` is the key that enables replication, and `path` is the name of `count` in the report.
/// Returns the values group of the master's Service.
pub(super) fn plain_replicas(
    draft: &mut ValuesDraft,
    replicas: u32,
    switch: &InputKey,
    (count, path): (&InputKey, &str),
) -> &'static str {
    const DROPPED: &str = "the chart runs no replicas without Sentinel; pass --sentinel to keep them, with Sentinel and HAProxy";
    if draft.chart == "redis-sentinel" {
        draft.change(
            "haproxy.enabled",
            true,
            switch,
            "Sentinel and HAProxy are added; clients need no Sentinel support",
        );
        servers(draft, replicas + 1, count);
        return "haproxy.service";
    }
    if replicas > 0 {
        switch.changed(DROPPED);
        draft.report_lost(count, path, DROPPED);
        draft.step(format!(
            "Decide whether you need the source's read replicas ({replicas}): {DROPPED}."
        ));
    }
    switch.mark(KeyImportStatus::Mapped, "", "selects the chart");
    count.not_needed("the source has no replicas");
    "outside"
}

/// Copies the servers' scheduling settings in `section` to the Sentinels, which are sidecars of the
/// servers in the source.
pub(super) fn place_like_servers(draft: &mut ValuesDraft, section: &InputKey) -> InputKey {
    let placement = InputKey::implied(section.value().clone());
    for name in [
        "nodeSelector",
        "tolerations",
        "priorityClassName",
        "affinity",
        "topologySpreadConstraints",
    ] {
        apply(
            draft,
            &placement.child(name).nested(name),
            pod::POD,
            "sentinels",
        );
    }
    placement
}

/// Adds a report entry if the imported servers have a password but their Sentinels do not. The
/// chart's Sentinels require the password, so Sentinel clients must be reconfigured.
pub(super) fn require_password(draft: &mut ValuesDraft, key: &InputKey, path: &str, default: bool) {
    if !key.switch(default) && draft.get("authentication.source") != "None" {
        draft.report_lost(key, path, SENTINEL_PASSWORD);
    }
    key.not_needed("Sentinels authenticate like the servers");
}

/// Sets the replica count from `total`, which includes the master.
pub(super) fn servers(draft: &mut ValuesDraft, total: u32, key: &InputKey) {
    let note = if total < 2 {
        "raised to a master and one replica, which failover needs"
    } else {
        ""
    };
    if total > 9 {
        key.unsupported("the chart runs at most 8 replicas");
    }
    draft.change("servers.replicas", total.clamp(2, 9) - 1, key, note);
}

pub(super) fn count(draft: &mut ValuesDraft, wanted: u32, key: &InputKey) {
    let count = wanted.clamp(3, 9) | 1;
    let note = if count == wanted {
        String::new()
    } else {
        format!("{count} Sentinels, because the count must be odd and from 3 to 9")
    };
    draft.change("sentinels.count", count, key, &note);
}

/// Maps `sentinel.conf` text. Accepts both `sentinel NAME MASTER VALUE` and `NAME VALUE`.
pub(super) fn configuration(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    for directive in directives::parse(key, &[' ', '\t']) {
        if directive.name.eq_ignore_ascii_case("user")
            && AclUser::of(&directive.key).closes_server()
        {
            draft.protection = Some(PROTECTED);
        }
        let arguments = accounts::words(&directive.key);
        let words: Vec<_> = std::iter::once(&directive.name)
            .chain(&arguments)
            .map(String::as_str)
            .skip_while(|word| word.eq_ignore_ascii_case("sentinel"))
            .collect();
        if let [command, name, _, _, quorum] = words[..]
            && command.eq_ignore_ascii_case("monitor")
        {
            draft.set("masterName", name, &directive.key);
            draft.copy("sentinels.quorum", &InputKey::implied(quorum));
        } else if let [name, .., value] = words[..] {
            apply(
                draft,
                &directive
                    .key
                    .parsed(value.into())
                    .nested(&name.to_ascii_lowercase()),
                SETTINGS,
                "",
            );
        }
        directive.key.unsupported(NO_EQUIVALENT);
    }
}

/// Gives the Sentinels the StorageClass of the data volumes. They always have PVCs, and the cluster
/// may have no default class.
pub(super) fn storage(draft: &mut ValuesDraft) {
    let class = draft.get("persistence.storage.className").clone();
    if draft.assigned("sentinels.storage.mode").is_none() {
        crate::kubernetes::storage::ephemeral(draft, &InputKey::default(), "sentinels.storage");
    }
    if class != "" && draft.assigned("sentinels.storage.className").is_none() {
        draft.assume(
            "sentinels.storage.className",
            class,
            "the class of the data volumes",
        );
    }
}
