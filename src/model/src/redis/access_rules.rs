//! Rules for ACL users, disabled commands and modules, shared by the Redis charts.

use super::features::{HAS_BUNDLED_MODULES, HAS_USERS, VERSION};
use crate::rules::prelude::*;

/// The commands that users may disable. This is an allowlist because Redis replicates many commands as different ones, such as `SPOP` as
/// `SREM`, and a replica that lacks the replicated command would silently diverge.
const OPTIONAL_COMMANDS: &[&str] = &[
    "DEBUG",
    "EVAL",
    "EVALSHA",
    "FCALL",
    "FLUSHALL",
    "FLUSHDB",
    "HKEYS",
    "HVALS",
    "KEYS",
    "LOLWUT",
    "MONITOR",
    "MOVE",
    "PFDEBUG",
    "PFSELFTEST",
    "RANDOMKEY",
    "SAVE",
    "SHUTDOWN",
    "SORT",
    "SWAPDB",
];

pub(crate) const DISABLED_COMMANDS_ARE_OPTIONAL: Rule = Rule {
    id: "disabled-commands-are-optional",
    allowed: "",
    hint: "replication or the hook Jobs may need other commands; deny them to applications in the rules of authentication.users",
    check: each(
        "tuning.disabledCommands",
        &reject(ITEM).when(&[ITEM.uppercase().is_in(OPTIONAL_COMMANDS).not()]),
    )
    .listing(OPTIONAL_COMMANDS),
    sections: &[""],
    examples: &[
        accepted(r#"{"tuning":{"disabledCommands":["FLUSHALL","keys"]}}"#),
        refused(
            r#"{"tuning":{"disabledCommands":["CONFIG","KEYS","FLUSHAL"]}}"#,
            &["tuning.disabledCommands[0]", "tuning.disabledCommands[2]"],
        ),
    ],
};

pub(crate) const BUNDLED_MODULES_EXIST: Rule = Rule {
    id: "bundled-modules-exist",
    allowed: "Enabled only on Redis 8.0 or newer",
    hint: "set tuning.bundledModules to Auto, and list the modules of a custom image in tuning.modules",
    check: report(
        "tuning.bundledModules",
        message!("Enabled with {}", VERSION),
    )
    .when(&[
        text("tuning.bundledModules").is("Enabled"),
        HAS_BUNDLED_MODULES.not(),
    ])
    .because(&["version"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"version":"Redis 8.0","tuning":{"bundledModules":"Enabled"}}"#),
        refused(
            r#"{"version":"Valkey 9.1","tuning":{"bundledModules":"Enabled"}}"#,
            &["tuning.bundledModules"],
        ),
    ],
};

/// ACL rules that change passwords. The spaces match word boundaries.
const PASSWORD_RULES: &[&str] = &[" >", " <", " #", " !", " nopass ", " resetpass ", " reset "];
const USER_RULES: Text = message!(" {} ", text("{item}.rules").lowercase());

pub(crate) const USERS_ARE_VALID: Rule = Rule {
    id: "acl-users-are-valid",
    allowed: "unique names other than default, rules without passwords, and version 6.0 or newer",
    hint: "give each user its own name, keep passwords in the Secret, and configure the default user with authentication.source",
    check: each_keyed(
        "authentication.users",
        ITEM_NAME,
        &first_of(&[
            report("{item}", message!("a user with {}", VERSION))
                .when(&[HAS_USERS.not()])
                .because(&["version"]),
            reject(ITEM_NAME).when(&[any(&[IS_REPEATED, ITEM_NAME.is("default")])]),
            report("{item}.rules", literal("a rule that changes passwords"))
                .when(&[USER_RULES.contains(PASSWORD_RULES)]),
        ]),
    ),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"authentication":{"users":[{"name":"shop","rules":"~a#* resetchannels +get","secretName":"shop"}]}}"#,
        ),
        refused(
            r#"{"authentication":{"users":[{"name":"a","rules":"on >secret","secretName":"s"},{"name":"a","rules":"+get","secretName":"s"},{"name":"default","rules":"+get","secretName":"s"}]}}"#,
            &[
                "authentication.users[0].rules",
                "authentication.users[1].name",
                "authentication.users[2].name",
            ],
        ),
        refused(
            r#"{"version":"Redis 5.0.6","authentication":{"users":[{"name":"a","rules":"+get","secretName":"s"}]}}"#,
            &["authentication.users[0]"],
        ),
    ],
};
