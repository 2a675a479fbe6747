//! Rules for features that depend on the RocketMQ version.

use super::fields::HAS_ACL;
use super::fields::{HAS_BROKERS, HAS_CONTROLLERS, HAS_PROXY, REPLICAS};
use crate::rocketmq::access_control::READS_ACCOUNTS;
use crate::rules::prelude::*;

/// Tag prefixes of proxies that lack features the chart configures: the remoting protocol before 5.1.0, client ports before 5.1.1.
const OLD_PROXIES: [&str; 3] = ["4.", "5.0.", "5.1.0"];

/// Tag prefixes of versions for which the chart does not set up ACL, because they log credentials.
///
/// Up to 5.2.0, brokers log the keys of all accounts (`PlainPermissionManager.load`; in RocketMQ 4 this can be disabled). Up to 5.3.2, they
/// log keys that are too short (`PlainPermissionManager.checkPlainAccessConfig`).
const OLD_ACCESS: [&str; 6] = ["5.0.", "5.1.", "5.2.", "5.3.0", "5.3.1", "5.3.2"];

/// Tag prefixes of versions before 5.2.0. The first controllers identified brokers by address, and the choice of Raft implementation
/// arrived in 5.2.0.
const OLD_CONTROLLERS: [&str; 3] = ["4.", "5.0.", "5.1."];

/// The tag prefix of the version whose replicas cannot sync consumer offsets from their master
/// (<https://github.com/apache/rocketmq/issues/10284>). A consumer group that is offline during a failover may then miss messages.
const FORGETFUL_REPLICAS: &str = "5.5.0";

const TAG: Text = text("{section}.image.tag");
const BROKER_TAG: Text = text("brokers.image.tag");
const PROXY_TAG: Text = text("proxy.image.tag");

pub(super) const PROXY_SERVES_BROKERS_OF_VERSION_5: Rule = Rule {
    id: "proxy-serves-brokers-of-version-5",
    allowed: "brokers in this release at version 5.0 or newer, and proxies at 5.1.1 or newer",
    hint: "set brokers.enabled to true and raise brokers.image.tag and proxy.image.tag, or set proxy.enabled to false",
    check: group(&[
        report("proxy.enabled", literal("no brokers")).when(&[HAS_BROKERS.not()]),
        reject(PROXY_TAG).when(&[PROXY_TAG.starts_with(&OLD_PROXIES)]),
        reject(BROKER_TAG).when(&[HAS_BROKERS, BROKER_TAG.starts_with(&["4."])]),
    ])
    .when(&[HAS_PROXY])
    .because(&["proxy.enabled", "brokers.enabled"]),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"accessControl":{"enforced":false},"proxy":{"enabled":true,"image":{"tag":"5.1.1"}}}"#,
        ),
        refused(
            r#"{"accessControl":{"enforced":false},"proxy":{"enabled":true,"image":{"tag":"5.1.0"}}}"#,
            &["proxy.image.tag"],
        ),
        accepted(
            r#"{"accessControl":{"enforced":false},"proxy":{"image":{"tag":"4.9.7"}},"brokers":{"image":{"tag":"4.9.7"}}}"#,
        ),
        refused(
            r#"{"accessControl":{"enforced":false},"proxy":{"enabled":true},"brokers":{"image":{"tag":"4.9.7"}}}"#,
            &["brokers.image.tag"],
        ),
        refused(
            r#"{"accessControl":{"enforced":false},"proxy":{"enabled":true,"image":{"tag":"4.9.7"}},"brokers":{"enabled":false}}"#,
            &["proxy.enabled", "proxy.image.tag"],
        ),
    ],
};

pub(super) const METRICS_ARE_OF_VERSION_5_1: Rule = Rule {
    id: "metrics-are-of-version-5-1",
    allowed: "broker version 5.1 or newer while metrics.enabled is true",
    hint: "raise brokers.image.tag, or set metrics.enabled to false",
    check: reject(BROKER_TAG)
        .when(&[
            is_set("metrics.enabled"),
            HAS_BROKERS,
            BROKER_TAG.starts_with(&["4.", "5.0."]),
        ])
        .because(&["metrics.enabled"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"accessControl":{"enforced":false},"brokers":{"image":{"tag":"4.9.7"}}}"#),
        refused(
            r#"{"accessControl":{"enforced":false},"metrics":{"enabled":true},"brokers":{"image":{"tag":"5.0.0"}}}"#,
            &["brokers.image.tag"],
        ),
    ],
};

pub(super) const CONTROLLERS_ARE_OF_VERSION_5_2: Rule = Rule {
    id: "controllers-are-of-version-5-2",
    allowed: "broker and controller version 5.2.0 or newer",
    hint: "raise brokers.image.tag and controllers.image.tag, or set controllers.enabled to false",
    check: reject(TAG)
        .when(&[HAS_CONTROLLERS, TAG.starts_with(&OLD_CONTROLLERS)])
        .because(&["controllers.enabled"]),
    sections: &["brokers", "controllers"],
    examples: &[
        accepted(
            r#"{"accessControl":{"enforced":false},"controllers":{"enabled":true},"brokers":{"image":{"tag":"5.2.0"}}}"#,
        ),
        accepted(r#"{"accessControl":{"enforced":false},"controllers":{"image":{"tag":"5.1.4"}}}"#),
        refused(
            r#"{"accessControl":{"enforced":false},"controllers":{"enabled":true,"image":{"tag":"5.1.4"}},"brokers":{"image":{"tag":"4.9.7"}}}"#,
            &["brokers.image.tag", "controllers.image.tag"],
        ),
    ],
};

pub(super) const ELECTED_BROKERS_KNOW_HOW_FAR_CONSUMERS_ARE: Rule = Rule {
    id: "elected-brokers-know-how-far-consumers-are",
    allowed: "a version other than 5.5.0 while controllers.enabled is true",
    hint: "set brokers.image.tag to 5.4.0; 5.5.0 does not replicate consumer offsets, so consumers can miss messages after a failover",
    check: reject(BROKER_TAG)
        .when(&[
            HAS_CONTROLLERS,
            BROKER_TAG.starts_with(&[FORGETFUL_REPLICAS]),
        ])
        .because(&["controllers.enabled"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"controllers":{"enabled":true},"brokers":{"image":{"tag":"5.5.1"}}}"#),
        accepted(r#"{"brokers":{"image":{"tag":"5.5.0"}}}"#),
        refused(
            r#"{"controllers":{"enabled":true},"brokers":{"image":{"tag":"5.5.0"}}}"#,
            &["brokers.image.tag"],
        ),
    ],
};

pub(super) const ACCESS_CONTROL_IS_OF_VERSION_4_OR_5_3_3: Rule = Rule {
    id: "access-control-is-of-version-4-or-5-3-3",
    allowed: "with ACL, brokers at version 4, or brokers and proxies at version 5.3.3 or newer",
    hint: "raise the image tag to 5.3.3 or newer, or set accessControl.enforced to false without a secretName",
    check: reject(TAG)
        .when(&[
            HAS_ACL,
            is_set("{section}.enabled"),
            TAG.starts_with(&OLD_ACCESS),
        ])
        .because(&["accessControl.enforced", "accessControl.secretName"]),
    sections: &["brokers", "proxy"],
    examples: &[
        accepted(
            r#"{"accessControl":{"secretName":"administrator"},"brokers":{"image":{"tag":"5.3.3"}}}"#,
        ),
        accepted(r#"{"accessControl":{"enforced":false},"brokers":{"image":{"tag":"5.1.4"}}}"#),
        accepted(
            r#"{"accessControl":{"secretName":"administrator"},"brokers":{"image":{"tag":"4.9.7"},"replicasPerGroup":0}}"#,
        ),
        refused(
            r#"{"accessControl":{"secretName":"administrator"},"brokers":{"image":{"tag":"5.3.2"}}}"#,
            &["brokers.image.tag"],
        ),
        refused(
            r#"{"accessControl":{"secretName":"administrator"},"proxy":{"enabled":true,"image":{"tag":"5.1.4"}}}"#,
            &["proxy.image.tag"],
        ),
    ],
};

pub(super) const ACCESS_CONTROL_OF_VERSION_4_HAS_NO_REPLICAS: Rule = Rule {
    id: "access-control-of-version-4-has-no-replicas",
    allowed: "0 with ACL on RocketMQ 4, whose replicas do not sign requests to their master",
    hint: "set brokers.replicasPerGroup to 0, raise brokers.image.tag to 5.3.3 or newer, or set accessControl.enforced to false without a secretName",
    check: reject(REPLICAS)
        .when(&[
            HAS_ACL,
            HAS_BROKERS,
            BROKER_TAG.starts_with(&[READS_ACCOUNTS]),
            REPLICAS.is_set(),
        ])
        .because(&[
            "accessControl.enforced",
            "accessControl.secretName",
            "brokers.image.tag",
        ]),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"accessControl":{"secretName":"administrator"},"brokers":{"image":{"tag":"4.5.0"},"replicasPerGroup":0}}"#,
        ),
        accepted(
            r#"{"accessControl":{"enforced":false},"brokers":{"image":{"tag":"4.9.7"},"replicasPerGroup":1}}"#,
        ),
        refused(
            r#"{"accessControl":{"secretName":"administrator"},"brokers":{"image":{"tag":"4.9.7"},"replicasPerGroup":2}}"#,
            &["brokers.replicasPerGroup"],
        ),
    ],
};
