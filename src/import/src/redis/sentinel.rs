//! Server and Sentinel counts, and `sentinel.conf` settings.

use crate::directives;
use crate::prelude::*;

/// The settings under their names in Bitnami's values, the OT operator and `sentinel.conf`.
pub(super) const SETTINGS: Table = &[
    ("masterSet primarySet masterGroupName", To("masterName")),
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
    (
        "*Hostnames *-hostnames announce-* auth-pass",
        NotNeeded("the chart configures how Sentinels reach the servers"),
    ),
];

pub(super) const NEEDS_PASSWORD: &str =
    "Sentinels require the servers' password; set it as the Sentinel password in the clients";

/// `total` includes the master.
pub(super) fn servers(draft: &mut Draft, total: u32, key: &Key) {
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

pub(super) fn count(draft: &mut Draft, wanted: u32, key: &Key) {
    let count = wanted.clamp(3, 9) | 1;
    let note = if count == wanted {
        String::new()
    } else {
        format!("{count} Sentinels, because the count must be odd and from 3 to 9")
    };
    draft.change("sentinels.count", count, key, &note);
}

/// Accepts `sentinel NAME MASTER VALUE` and `NAME VALUE`.
pub(super) fn configuration(draft: &mut Draft, key: &Key, _: &str) {
    for directive in directives::parse(key, &[' ', '\t']) {
        let line = format!("{} {}", directive.name, directive.key.text());
        let words: Vec<_> = line
            .split_whitespace()
            .skip_while(|word| word.eq_ignore_ascii_case("sentinel"))
            .collect();
        if let [name, .., value] = words[..] {
            apply(
                draft,
                &directive.key.parsed(value.into()).nested(name),
                SETTINGS,
                "",
            );
        }
        directive.key.unsupported(NO_EQUIVALENT);
    }
}

/// Sentinels always have PVCs, and the cluster may have no default storage class.
pub(super) fn storage(draft: &mut Draft) {
    let class = draft.get("persistence.storage.className").clone();
    if draft.assigned("sentinels.storage.mode").is_none() {
        crate::kubernetes::storage::ephemeral(draft, &Key::default(), "sentinels.storage");
    }
    if class != "" && draft.assigned("sentinels.storage.className").is_none() {
        draft.assume(
            "sentinels.storage.className",
            class,
            "the class of the data volumes",
        );
    }
}
