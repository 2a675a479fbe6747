//! The rules for `accessControl.users`.

use super::rules::fields::HAS_ACL;
use crate::rules::prelude::*;

const USERS: &str = "accessControl.users";

pub(crate) const USERS_HAVE_ACL: Rule = Rule {
    id: "users-have-acl",
    allowed: "users only with ACL, and brokers of version 5.3.3 or newer in this release",
    hint: "enforce ACL or set accessControl.secretName; on RocketMQ 4, list the accounts in its key plain_acl.yml instead",
    check: first_of(&[
        report(USERS, literal("no administrator"))
            .when(&[HAS_ACL.not()])
            .because(&["accessControl.secretName"]),
        report(USERS, literal("no brokers"))
            .when(&[is_set("brokers.enabled").not()])
            .because(&["brokers.enabled"]),
        report(USERS, literal("RocketMQ 4"))
            .when(&[text("brokers.image.tag").starts_with(&["4."])])
            .because(&["brokers.image.tag"]),
    ])
    .when(&[is_set(USERS)]),
    sections: &[""],
    examples: &[
        accepted(r#"{"accessControl":{"secretName":"a","users":[{"name":"b","secretName":"b"}]}}"#),
        refused(
            r#"{"accessControl":{"enforced":false,"users":[{"name":"b","secretName":"b"}]}}"#,
            &[USERS],
        ),
    ],
};

pub(crate) const USERS_ARE_UNIQUE: Rule = Rule {
    id: "users-are-unique",
    allowed: "each name once",
    hint: "merge the entries, or rename one",
    check: each_keyed(USERS, ITEM_NAME, &reject(ITEM_NAME).when(&[IS_REPEATED])),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"accessControl":{"secretName":"a","users":[{"name":"b","secretName":"b"},{"name":"c","secretName":"b"}]}}"#,
        ),
        refused(
            r#"{"accessControl":{"secretName":"a","users":[{"name":"b","secretName":"b"},{"name":"b","secretName":"c"}]}}"#,
            &["accessControl.users[1].name"],
        ),
    ],
};
