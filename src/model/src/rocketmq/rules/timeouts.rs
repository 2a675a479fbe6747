//! Rules for grace periods and the deadline of hook Jobs.

use crate::rocketmq::{DRAIN_LOOK_SECONDS, Proxy, SHUTDOWN_SECONDS, Values};
use crate::rules::common;
use crate::rules::prelude::*;

const GRACE_PERIOD: Int = int("{section}.pod.terminationGracePeriodSeconds");
const AFTER_DRAIN: Int = number((DRAIN_LOOK_SECONDS + SHUTDOWN_SECONDS) as u64);

pub(super) const PROXY_GRACE_PERIOD_COVERS_ITS_STOP: Rule = Rule {
    id: "proxy-grace-period-covers-its-stop",
    allowed: "0, or at least 60 seconds",
    hint: "set proxy.pod.terminationGracePeriodSeconds to 0 to derive it automatically",
    check: reject(GRACE_PERIOD).when(&[
        GRACE_PERIOD.is_set(),
        GRACE_PERIOD.below(&number(Proxy::stop_seconds() as u64)),
    ]),
    sections: &["proxy"],
    examples: &[
        accepted(r#"{"proxy":{"enabled":true,"pod":{"terminationGracePeriodSeconds":60}}}"#),
        refused(
            r#"{"proxy":{"enabled":true,"pod":{"terminationGracePeriodSeconds":59}}}"#,
            &["proxy.pod.terminationGracePeriodSeconds"],
        ),
    ],
};

pub(super) const GRACE_PERIOD_COVERS_DRAIN: Rule = Rule {
    id: "grace-period-covers-drain",
    allowed: "0, or at least brokers.clientRouteRefreshSeconds plus 105 seconds",
    hint: "set brokers.pod.terminationGracePeriodSeconds to 0 to derive it automatically",
    check: reject(GRACE_PERIOD)
        .when(&[
            GRACE_PERIOD.is_set(),
            GRACE_PERIOD.below(&helper("drainSeconds").plus(&AFTER_DRAIN)),
        ])
        .because(&["brokers.clientRouteRefreshSeconds"]),
    sections: &["brokers"],
    examples: &[
        accepted(r#"{"brokers":{"pod":{"terminationGracePeriodSeconds":135}}}"#),
        refused(
            r#"{"brokers":{"pod":{"terminationGracePeriodSeconds":134}}}"#,
            &["brokers.pod.terminationGracePeriodSeconds"],
        ),
    ],
};

pub(super) const DEADLINE_COVERS_ESTIMATE: Rule = common::deadline_covers_estimate!(
    helper("removalSeconds"),
    &[
        "brokers.groups",
        "brokers.replicasPerGroup",
        "brokers.clientRouteRefreshSeconds",
        "brokers.drainMinutes"
    ],
    &[
        accepted(r#"{"hook":{"deadlineSeconds":3840}}"#),
        accepted(r#"{"hook":{"deadlineSeconds":600},"brokers":{"enabled":false}}"#),
        accepted(
            r#"{"brokers":{"groups":32,"replicasPerGroup":4,"clientRouteRefreshSeconds":600}}"#,
        ),
        refused(
            r#"{"hook":{"deadlineSeconds":3839}}"#,
            &["hook.deadlineSeconds"],
        ),
        refused(
            r#"{"hook":{"deadlineSeconds":3600},"brokers":{"groups":10}}"#,
            &["hook.deadlineSeconds"],
        ),
    ]
);

/// Computes the numbers that the rules read with `helper(NAME)`. In the chart, Helm named templates
/// compute the same numbers.
pub(super) fn helpers(values: &Values, name: &str) -> Option<u64> {
    match name {
        "drainSeconds" => Some(values.brokers.drain_seconds().into()),
        "removalSeconds" => Some(values.removal_seconds().into()),
        _ => None,
    }
}
