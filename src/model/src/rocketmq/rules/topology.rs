//! Rules for the components of a release and their sizes.

use super::fields::{HAS_BROKERS, HAS_CONTROLLERS, REPLICAS};
use crate::rocketmq::ORDER_CONFIGURATION;
use crate::rules::prelude::*;

const GROUPS: Int = int("brokers.groups");
const SOURCE_GROUP: Int = int("brokers.newGroupsFrom");

pub(super) const SOMETHING_IS_INSTALLED: Rule = Rule {
    id: "something-is-installed",
    allowed: "name servers, brokers or both",
    hint: "set brokers.enabled to true, or nameServers.source to Own",
    check: report(
        "brokers.enabled",
        literal("false with external name servers"),
    )
    .when(&[
        HAS_BROKERS.not(),
        text("nameServers.source").is("Own").not(),
    ])
    .because(&["nameServers.source"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"brokers":{"enabled":false}}"#),
        refused(
            r#"{"brokers":{"enabled":false},"nameServers":{"source":"Addresses","addresses":["a:9876"]}}"#,
            &["brokers.enabled"],
        ),
    ],
};

pub(super) const OTHER_RELEASE_IS_ANOTHER: Rule = Rule {
    id: "other-release-is-another",
    allowed: "the name of another release",
    hint: "set nameServers.release.name to the release that runs the name servers, or set nameServers.source to Own",
    check: report(
        "nameServers.release.name",
        literal("the name of this release"),
    )
    .when(&[
        RELEASE_NAME.equals(&text("nameServers.release.name")),
        RELEASE_NAMESPACE.equals(&text("nameServers.release.namespace").or(&RELEASE_NAMESPACE)),
    ]),
    sections: &[""],
    examples: &[
        accepted(r#"{"nameServers":{"source":"Release","release":{"name":"base"}}}"#),
        accepted(
            r#"{"nameServers":{"source":"Release","release":{"name":"orders","namespace":"base"}}}"#,
        ),
        accepted(r#"{"nameServers":{"release":{"name":"orders"}}}"#),
        refused(
            r#"{"nameServers":{"source":"Release","release":{"name":"orders"}}}"#,
            &["nameServers.release.name"],
        ),
    ],
};

pub(super) const ADDRESSES_ARE_DISTINCT: Rule = Rule {
    id: "addresses-are-distinct",
    allowed: "each name server once, ignoring case",
    hint: "remove the duplicate address",
    check: each_keyed(
        "nameServers.addresses",
        ITEM.lowercase(),
        &reject(ITEM).when(&[IS_REPEATED]).because(&["{first}"]),
    ),
    sections: &[""],
    examples: &[
        accepted(r#"{"nameServers":{"source":"Addresses","addresses":["a:9876","a:9877"]}}"#),
        refused(
            r#"{"nameServers":{"source":"Addresses","addresses":["a:9876","b:9876","A:9876"]}}"#,
            &["nameServers.addresses[2]"],
        ),
    ],
};

pub(super) const KEY_VALUE_NAMESPACES_ARE_ADDITIONAL: Rule = Rule {
    id: "key-value-namespaces-are-additional",
    allowed: "namespaces other than ORDER_TOPIC_CONFIG",
    hint: "remove the entry; ORDER_TOPIC_CONFIG is always copied",
    check: each(
        "nameServers.keyValueNamespaces",
        &reject(ITEM).when(&[ITEM.is(ORDER_CONFIGURATION)]),
    ),
    sections: &[""],
    examples: &[
        accepted(r#"{"nameServers":{"keyValueNamespaces":["shop","MQ_INST%orders"]}}"#),
        refused(
            r#"{"nameServers":{"keyValueNamespaces":["shop","ORDER_TOPIC_CONFIG"]}}"#,
            &["nameServers.keyValueNamespaces[1]"],
        ),
    ],
};

pub(super) const CONTROLLERS_ARE_ODD: Rule = Rule {
    id: "controllers-are-odd",
    allowed: "an odd number: 1, 3, 5 or 7",
    hint: "set controllers.count to 3; an even count tolerates no additional failure",
    check: reject(int("controllers.count")).when(&[int("controllers.count").is_even()]),
    sections: &[""],
    examples: &[
        accepted(r#"{"controllers":{"enabled":true,"count":5}}"#),
        accepted(r#"{"controllers":{"count":2}}"#),
        refused(
            r#"{"controllers":{"enabled":true,"count":2}}"#,
            &["controllers.count"],
        ),
    ],
};

pub(super) const CONTROLLERS_HAVE_SOMEBODY_TO_ELECT: Rule = Rule {
    id: "controllers-have-somebody-to-elect",
    allowed: "brokers in this release, with at least one replica per group",
    hint: "set brokers.enabled to true and brokers.replicasPerGroup to at least 1, or controllers.enabled to false",
    check: first_of(&[
        report("controllers.enabled", literal("no brokers")).when(&[HAS_BROKERS.not()]),
        report("controllers.enabled", literal("no replicas")).when(&[REPLICAS.is_zero()]),
    ])
    .when(&[HAS_CONTROLLERS])
    .because(&["brokers.enabled", "brokers.replicasPerGroup"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"controllers":{"enabled":true}}"#),
        refused(
            r#"{"controllers":{"enabled":true},"brokers":{"enabled":false}}"#,
            &["controllers.enabled"],
        ),
        refused(
            r#"{"controllers":{"enabled":true},"brokers":{"replicasPerGroup":0}}"#,
            &["controllers.enabled"],
        ),
    ],
};

pub(super) const SOURCE_GROUP_EXISTS: Rule = Rule {
    id: "source-group-exists",
    allowed: "less than brokers.groups",
    hint: "set brokers.newGroupsFrom to the index of an existing group, starting at 0",
    check: report(
        "brokers.newGroupsFrom",
        message!("{} with {} groups", SOURCE_GROUP, GROUPS),
    )
    .when(&[HAS_BROKERS, SOURCE_GROUP.at_least(&GROUPS)])
    .because(&["brokers.groups"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"brokers":{"groups":3,"newGroupsFrom":2}}"#),
        accepted(r#"{"brokers":{"enabled":false,"groups":1,"newGroupsFrom":2}}"#),
        refused(
            r#"{"brokers":{"groups":3,"newGroupsFrom":3}}"#,
            &["brokers.newGroupsFrom"],
        ),
    ],
};
